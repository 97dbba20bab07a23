/* key_check.h - checks that a set of keys decrypts Kubernetes' objects.
 *
 * Every encrypted value is decrypted, because operators reuse key names.  The
 * result says nothing about a snapshot's integrity. */
#pragma once

#include "backup/datadir/database.h"
#include "backup/keys/key_set.h"

enum key_check_result {
	KEY_CHECK_UNNEEDED,             /* nothing is encrypted */
	KEY_CHECK_PASSED,
	KEY_CHECK_UNKNOWN,              /* KMS, or the keys are unknown */
	KEY_CHECK_FAILED,
};

enum { KEY_CHECK_TEXT = 400 };

/* Set `keys`, and leave the rest zero. */
struct key_check {
	const struct key_set *keys;
	uint64_t readable, unreadable, unchecked;
	bool is_shared;                 /* the etcd has several clusters */
	uint64_t foreign;               /* unchecked for that reason */
	int64_t first_revision;         /* of the oldest unreadable value */
	char problem[140];              /* why that value is unreadable */
};

/* Could the check of this database have any result but "unneeded"? */
bool key_check_is_needed(const struct key_set *keys,
                         const struct db_check_summary *sum);
/* Open a view of the verified, decrypted snapshot `fd` that has only the values
 * to check.  Call database_close() even on failure. */
int key_check_open(struct database *d, int fd, struct err *e) MUST_USE;
/* Check values.  These functions fail only if the check cannot continue. */
int key_check_record(struct key_check *c, const struct record *r,
                     struct err *e) MUST_USE;
int key_check_view(struct key_check *c, const struct keyspace *v,
                   struct err *e) MUST_USE;
/* Return the result so far, and describe it in one line. */
enum key_check_result key_check_describe(const struct key_check *c,
                                         char out[KEY_CHECK_TEXT]);
