/* database_loan.h - reach two revisions from one pass over a snapshot.
 *
 * A streamed database with `lends` set keeps the snapshot's selected rows and
 * its row index.  The next database that names it as `lender` takes them, if it
 * needs the same snapshot.  Its rows then point into the lender, which must
 * stay open while they are read.  Only database.c calls these functions. */
#ifndef DATADIR_DATABASE_LOAN_H
#define DATADIR_DATABASE_LOAN_H

#include "backup/archive/snapshot_file.h"
#include "db/mvcc/keyspace.h"
#include "db/mvcc/row_index.h"

struct database_loan {
	bool has_rows, has_index;
	struct keyspace rows;           /* as they were before a replay */
	struct row_index index;
};

struct database;

/* Call this after the snapshot is read, and before a replay. */
int database_loan_keep_rows(struct database *d, struct err *e) MUST_USE;
/* Call this after the replay. */
void database_loan_keep_index(struct database *d);
/* Returns 1 if `d` is now as if it had streamed `file`, 0 if it must read the
 * file, or -1.  The loan ends in each case. */
int database_loan_take(struct database *d, const struct snapshot_file *file,
                       struct err *e) MUST_USE;
/* Accepts a zeroed struct. */
void database_loan_close(struct database_loan *l);

#endif
