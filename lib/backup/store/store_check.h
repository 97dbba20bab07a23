/* store_check.h - test that a store will accept backups. */
#pragma once

#include "backup/store/store.h"

#define STORE_CHECK_NAME ".lifeboat-check"

/* A test upload of this size exceeds every segment of a change log. */
enum { STORE_CHECK_BYTES = 2 * STORE_BYTES_MAX };

struct store_check {
	bool deletes, appends;          /* test these operations too */
	/* The size of the test upload, at least 1.  It is reduced to the
	 * largest request of a real upload. */
	uint64_t bytes;
	/* Set if a passed test was incomplete, or could not clean up. */
	struct err warning;
};

/* Test listing, reading and writing.  Existing files are not changed. */
int store_check_run(struct store *s, struct store_check *c,
                    struct err *e) MUST_USE;
