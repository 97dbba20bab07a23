/* database.h - open the database of a snapshot for random access.
 *
 * A plain database is read in place while a thread checks it. A database in an
 * archive is checked while it is read. With a filter, only the selected rows of
 * the archive and of its change log are kept. Without one, the whole database
 * is extracted to an anonymous file. */
#pragma once

#include "backup/datadir/database_extract.h"
#include "db/mvcc/keyspace.h"
#include "db/mvcc/row_index.h"
#include "util/files/tempfile.h"

/* A streamed database with `lends` set keeps the snapshot's selected rows and
 * its row index.  The next database that names it as `lender` takes them, if it
 * needs the same snapshot.  Its rows then point into the lender, which must
 * stay open while they are read. */
struct database_loan {
	bool has_rows, has_index;
	struct keyspace rows;           /* as they were before a replay */
	struct row_index index;
};

struct database {
	struct database_extract in;
	struct tempfile copy;           /* the extracted database */
	int scratch;                    /* the directory that holds the copy */
	bool judged;
	/* Set this before opening if `in.image.sum` and `in.form` must describe
	 * the database after a replay. The filter must not drop any key. */
	bool needs_summary;
	/* Optional, and set before opening. */
	bool lends;
	struct database *lender;
	struct database_loan loan;
	bool streamed;                  /* `subset` is used instead of `tree` */
	struct keyspace_subset subset;
	struct tree tree;
	struct keyspace view;
};
#define DATABASE_INIT \
	{ \
		.in = DATABASE_EXTRACT_INIT, .copy = TEMPFILE_INIT, \
		.scratch = -1, .tree = TREE_INIT, .view = KEYSPACE_INIT, \
		.subset = KEYSPACE_SUBSET_INIT \
	}

/* Open the temporary directory as `d->scratch`. */
int database_find_scratch(struct database *d, struct err *e) MUST_USE;
/* Set up `d->tree` for the open input `d->in`.  Call database_close() even on
 * failure.  Most callers use database_open.h instead. */
int database_load(struct database *d, struct err *e) MUST_USE;
/* The same for `file`.  The target is ignored. */
int database_load_file(struct database *d, const struct snapshot_file *file,
                       notice_fn notice, struct err *e) MUST_USE;
/* Open another view of an open database, like keyspace_open(). */
int database_view(struct database *d, struct keyspace *v,
                  const struct keyspace_options *o, struct err *e) MUST_USE;
/* Pass the rows of an open database to `take`, like keyspace_each(). */
int database_each_row(struct database *d, keyspace_row_fn take, void *arg,
                      struct err *e) MUST_USE;
/* An upper bound for the total size of those rows, in bytes. */
size_t database_size(const struct database *d);
/* For pitr.c: check the snapshot `file` and fill `d->subset`, whose filter must
 * be set. The row index in `d->in.image` remains open. */
int database_stream(struct database *d, const struct snapshot_file *file,
                    struct err *e) MUST_USE;
/* Finish loading with a filter.  `file` is read unless it has been streamed. */
int database_load_filtered(struct database *d, const struct snapshot_file *file,
                           struct err *e) MUST_USE;
/* Reading the tree failed with `why`. If the database is damaged, report the
 * error from the check instead, which locates the damage. */
int database_explain(struct database *d, const struct err *why, struct err *e);
/* Wait for the integrity check; ERR_CORRUPT describes the damage. Call this
 * before printing anything that the user may apply to a cluster. */
int database_check(struct database *d, struct err *e) MUST_USE;
/* Call this after the last read. Like database_check(), but also fails with
 * ERR_REFUSED if the file was modified in the meantime. */
int database_done(struct database *d, struct err *e) MUST_USE;
/* After database_done(): free the extracted database.  Only `d->in` remains. */
void database_drop_copy(struct database *d);
void database_close(struct database *d);
/* A notice_fn for callers that show no notices. */
void database_no_notice(const char *line);
