/* destination.h - a location that snapshots are copied to: one entry of
 * `destinations` in snapshotd.yml. */
#pragma once

#include "backup/auth/login.h"
#include "backup/retention/retention.h"
#include "backup/store/store.h"
#include "util/cli/cli.h"

#define DESTINATION_KEY "destinations"
#define DESTINATION_KEY_ALIAS "places"

struct destination {
	char *name;                     /* NULL: use the URL */
	char *at;                       /* URL or directory */
	char *endpoint, *region, *account, *ca, *keys;
	char *sse, *sse_kms_key_id;     /* see s3.h */
	char *proxy, *proxy_password_file;
	int addressing;
	struct retention_rules keep;    /* if empty, the directory's rules */
	int64_t changes_ms;             /* upload interval; 0: automatic */
	bool append_only, snapshots_only, machine_role;
	int64_t versions_at_ms;         /* not a key; see store_url.h */
	const char *config;             /* not a key; see login.h */
	bool uses_profile;              /* likewise */
};

/* The YAML keys of a destination. */
extern const struct cli_opt destination_options[];

/* Return the name used in logs, in metrics and with --destination. */
const char *destination_name(const struct destination *p);
struct proxy destination_proxy(const struct destination *p);
/* Replace a setting of every bucket that the command opens.  Only `endpoint`,
 * `ca_file`, `region` and `file` count, and are borrowed. */
void destination_override(const struct login_options *o);
/* The result borrows from `p`. */
struct login_options destination_login(const struct destination *p);
/* Check the settings without connecting.  Fails with ERR_USAGE. */
int destination_check(const struct destination *p, struct err *e) MUST_USE;
/* Open the destination. `notes` is the local directory in which S3 multipart
 * uploads are tracked (s3_multipart_log.h). `notes` and `stop` may be NULL. */
int destination_open(struct store **out, const struct destination *p,
                     const char *notes, const volatile sig_atomic_t *stop,
                     struct err *e) MUST_USE;
/* Look up a destination by name in the configuration file `path`.  Return 1, or
 * 0 if there is none.  Call destination_clear() afterwards, even on failure. */
int destination_find(struct destination *out, const char *path,
                     const char *name, struct err *e) MUST_USE;
/* Like destination_find(), but by URL. It is an error if several destinations
 * have that URL. */
int destination_find_url(struct destination *out, const char *path,
                         const char *url, struct err *e) MUST_USE;
/* Return 0 if the URLs are equal apart from trailing slashes. */
int destination_compare_urls(const char *a, const char *b);
/* Fail because `url` does not identify one destination. */
int destination_refuse_shared_url(const char *url, struct err *e);
void destination_clear(struct destination *p);
