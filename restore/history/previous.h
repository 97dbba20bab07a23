/* previous.h - the previous version of each key, while `log` walks the rows.
 *
 * The change log holds only new values. A key that has not changed since the
 * walk began is looked up in a snapshot, which is opened on first use. */
#pragma once

#include "backup/datadir/database.h"
#include "backup/query/field_manager.h"
#include "restore/history/log_walk.h"
#include "restore/objects/secret_keys.h"

/* It begins with its record, for records_compare(). */
struct previous_version {
	struct record record;           /* without a value, unless kept */
	bool ending;                    /* the object is being deleted */
	bool is_readable;               /* it was decrypted, if necessary */
	bool is_plain_key;              /* see selector_is_plain_key() */
	const struct field_manager_mark *marks;
	size_t n_marks;
};

struct previous {
	bool keeps_values;
	const struct log_walk *walk;
	const char *identity;           /* decrypts the snapshot, or NULL */
	struct keyspace_options keys;   /* selects the snapshot's keys */

	void *versions;                 /* a tsearch() tree */
	size_t bytes;                   /* of the values in it */
	struct database snapshot;
	bool is_open, has_failed;       /* the snapshot */
};

/* Return the last version that was stored for the key of `r`, or NULL.  It is
 * valid until the next change to `p`. */
struct previous_version *previous_find(const struct previous *p,
                                       const struct record *r);
/* Store a copy of `v`.  ERR_LIMIT if the values take too much memory. */
int previous_store(struct previous *p, const struct previous_version *v,
                   struct err *e) MUST_USE;
void previous_remove(struct previous *p, const struct record *r);
/* Find the version before `row`, whose record is `r`, in a snapshot.  Return 1,
 * or 0 if no snapshot has it.  An unreadable snapshot causes one warning. */
int previous_from_snapshot(struct previous *p, const struct log_walk_row *row,
                           const struct record *r, struct record *out,
                           struct err *e) MUST_USE;
/* Load the keys that a server token unlocks from the newest snapshot, because
 * the change log usually lacks the bootstrap data.  Call this before the
 * walk. */
int previous_load_keys(struct previous *p, struct secret_keys *keys,
                       struct err *e) MUST_USE;
/* Forget everything, because rows were skipped or the walk is over. */
void previous_clear(struct previous *p);
