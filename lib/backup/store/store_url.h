/* store_url.h - open a destination given as a directory, "s3://bucket/prefix"
 * or "ssh://host/directory". */
#ifndef STORE_STORE_URL_H
#define STORE_STORE_URL_H

#include <signal.h>

#include "backup/auth/aws_keys.h"
#include "backup/store/s3.h"
#include "backup/store/store.h"

/* Only `at` is required. Missing S3 settings are taken from the environment
 * variables and files that the AWS tools use. */
struct store_url {
	const char *at;
	const char *endpoint, *region, *ca_file;
	struct proxy proxy;
	struct s3_keys keys;
	const char *keys_file;          /* in the format of
	                                 * ~/.aws/credentials */
	bool machine_role;              /* use the instance's IAM role */
	enum s3_style style;
	struct s3_sse sse;
	bool hurry;                     /* see s3.h */
	const char *notes;              /* see s3_store.h */
	/* Read a versioned bucket as it was at this time, and refuse to change
	 * it; 0: as it is. Other stores fail with ERR_USAGE. */
	int64_t versions_at_ms;
};

/* Return true for an S3 or SFTP URL, and false for a local path. */
bool store_url_is_remote(const char *text);
bool store_url_is_bucket(const char *text);
/* Return true for a bucket that uses plain HTTP. `endpoint` may be NULL. */
bool store_url_lacks_tls(const char *text, const char *endpoint);
/* Check the syntax without connecting. Fails with ERR_USAGE. */
int store_url_check(const char *text, struct err *e) MUST_USE;
/* Get the settings, except for the bucket, that an S3 URL is opened with. They
 * borrow from `a` and from `found`, which the caller clears. */
int store_url_resolve(const struct store_url *a,
                      const volatile sig_atomic_t *stop, struct aws_keys *found,
                      struct s3_options *out, struct err *e) MUST_USE;
/* Check the URL and open its store. An SFTP store connects at once, an S3 store
 * on first use. `stop` may be NULL. */
int store_url_open(struct store **out, const struct store_url *a,
                   const volatile sig_atomic_t *stop, struct err *e) MUST_USE;

#endif
