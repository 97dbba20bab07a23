/* login.h - the endpoint and the credentials of an object store.
 *
 * What a destination does not set is resolved as the cloud's own CLI does it.
 * login_open() only chooses the source of the credentials. login_refresh() gets
 * them, and gets them again before they expire. */
#pragma once

#include "backup/auth/s3_sign.h"
#include "util/formats/json.h"
#include "util/net/proxy.h"

/* Every field is optional. */
struct login_options {
	bool azure;
	/* "s3.example.org:9000", with "http://" to disable TLS. */
	const char *endpoint;
	const char *region, *account, *ca_file;
	struct proxy proxy;
	/* The destination's own credentials; the first that is set applies. The
	 * AWS profile is then ignored, unless `uses_profile` is set. */
	struct s3_keys keys;
	const char *file;               /* private to its owner */
	bool machine;                   /* instance role or managed identity */
	bool uses_profile;
	const char *config;             /* the file that has these, for hints */
	const volatile sig_atomic_t *stop;
};

struct login {
	struct login_options o;         /* resolved */
	const char *addressing;         /* of the AWS profile, or NULL */
	struct s3_keys keys;            /* valid until the next refresh */
	int64_t expires;                /* Unix time; 0: never, or unknown */
	char source[400];               /* of the credentials, for messages */

	int (*fetch)(struct login *l, struct err *e);   /* calls login_set() */
	int64_t fetch_at;
	struct err failure;             /* the result until then */
	struct http *sts;               /* it may outlive the CA's file */
	struct strvec command;          /* for login_run() */
	struct strvec strings, secrets; /* the storage of `o` and `keys` */
};
#define LOGIN_INIT { .fetch = NULL }

/* All strings are copied. Call login_close() even on failure. */
int login_open(struct login *l, const struct login_options *o,
               struct err *e) MUST_USE;
/* Get credentials if that is due at the Unix time `now`. This may send requests
 * or run a program. A failed renewal is an error only after the expiry. */
int login_refresh(struct login *l, int64_t now, struct err *e) MUST_USE;
/* Call both of these. */
int login_get(struct login *l, const struct login_options *o,
              struct err *e) MUST_USE;
/* Add the source of the credentials to an error that they may have caused. */
void login_explain(const struct login *l, struct err *e);
/* Append the credentials in the format of `file`. Fails with ERR_REFUSED if
 * they belong to a session. */
int login_print(const struct login *l, struct buf *out, struct err *e) MUST_USE;
void login_close(struct login *l);

/* ---- for the sources of credentials ---- */

#define LOGIN_METADATA "http://169.254.169.254"
/* The Azure CLI's variables, which a credentials file sets as well. */
#define AZURE_KEYS_SAS "AZURE_STORAGE_SAS_TOKEN"
#define AZURE_KEYS_KEY "AZURE_STORAGE_KEY"

/* For login_open(): complete `l->o`, and set the credentials or `l->fetch`. */
int aws_keys_choose(struct login *l, struct err *e) MUST_USE;
int azure_keys_choose(struct login *l, struct err *e) MUST_USE;

/* Set a string of `l->o` to a copy of `value`, unless it is set already. */
void login_default(struct login *l, const char **setting, const char *value);
/* Replace the credentials with a copy of `k`. */
int login_set(struct login *l, const struct s3_keys *k, int64_t expires,
              struct err *e) MUST_USE;
/* Run `l->command`, which may prompt the user, and parse its output. */
int login_run(const struct login *l, struct json **out, struct err *e) MUST_USE;
/* Send a request to an instance metadata service, without a proxy. Replaces the
 * content of `out`, and returns the HTTP status or -1. */
int login_ask_metadata(const struct login *l, const char *method,
                       const char *url, const char *header, struct buf *out,
                       struct err *e) MUST_USE;
