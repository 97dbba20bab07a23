/* store_url.h - open a destination given as a directory, "s3://bucket/prefix",
 * "azure://container/prefix" or "ssh://host/directory". */
#pragma once

#include "backup/store/s3.h"
#include "backup/store/store.h"

/* Only `at` is required. */
struct store_url {
	const char *at;
	struct login_options login;     /* without `azure` and `stop` */
	enum s3_style style;
	struct s3_sse sse;
	bool hurry;                     /* see s3.h */
	const char *notes;              /* see s3_store.h */
	/* Read a versioned bucket as it was at this time, and refuse to change
	 * it; 0: as it is. Other stores fail with ERR_USAGE. */
	int64_t versions_at_ms;
};

/* Return true for a URL, and false for a local path. */
bool store_url_is_remote(const char *text);
/* Return true for S3 and for Azure. */
bool store_url_is_bucket(const char *text);
bool store_url_is_azure(const char *text);
/* Check the syntax without connecting. Fails with ERR_USAGE. */
int store_url_check(const char *text, struct err *e) MUST_USE;
/* Check the URL and open its store. An SFTP store connects at once, an S3 store
 * on first use. `stop` may be NULL. */
int store_url_open(struct store **out, const struct store_url *a,
                   const volatile sig_atomic_t *stop, struct err *e) MUST_USE;
