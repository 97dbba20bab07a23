/* database_open.h - open the database of a backup at a recovery target.
 *
 * Each of these modules calls only those below it:
 *
 *	database_open     combines the others, and retries with other files
 *	pitr              chooses the files, and replays the change log
 *	database          gives random access to one file
 *	database_extract  reads and checks one file in a single pass */
#pragma once

#include "backup/datadir/database.h"
#include "backup/datadir/pitr.h"

/* Open `ref` and index the keys that `o` selects.  `notice` receives the
 * warnings of this and later calls.  With `o->filter`, do not use `d->tree`,
 * and expect only the selected rows in any view.  Call database_close() even on
 * failure. */
int database_open(struct database *d, const struct backup_ref *ref,
                  const struct keyspace_options *o, notice_fn notice,
                  struct err *e) MUST_USE;
/* The same for an open, unencrypted snapshot that has been verified. */
int database_open_verified(struct database *d, int fd,
                           const struct keyspace_options *o,
                           struct err *e) MUST_USE;
/* Like database_open(), but only `d->tree` is set up. */
int database_open_tree(struct database *d, const struct backup_ref *ref,
                       notice_fn notice, struct err *e) MUST_USE;
/* Reach `in->target`, and call database_extract_open() for the result. */
int database_open_input(struct database_extract *in,
                        const struct backup_ref *ref, bool skip_hash_check,
                        int scratch, struct err *e) MUST_USE;
