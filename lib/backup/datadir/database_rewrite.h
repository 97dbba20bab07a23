/* database_rewrite.h - write a checked and patched copy of a snapshot's
 * database.
 *
 * A data directory and an exported snapshot both get their database from here.
 * The caller syncs and publishes the file, or discards it after a failure. */
#pragma once

#include "backup/datadir/database_extract.h"
#include "backup/datadir/revision_bump.h"
#include "db/mvcc/membership_reset.h"

struct database_rewrite {
	struct database_extract *in;    /* open, and not yet read; borrowed */
	int fd;                         /* an empty file; borrowed */
	const char *name;               /* of that file, for messages */
	bool compact;                   /* defragment the database */
	struct revision_bump bump;
	/* Its `bump_revision` and `live` are filled in. */
	struct membership_reset_options changes;
	/* The record to store.  Its revisions are filled in, and so is the
	 * parent if that is unknown.  An unchanged copy gets no record. */
	struct timeline_fork fork;
	/* Optional.  It is called once with the input, before the changes are
	 * read, and may fill in their members. */
	int (*prepare)(void *arg, struct tree *t, struct err *e);
	void *arg;
	/* The results. */
	struct membership_reset reset;
	uint64_t old_revision, size_bytes;
};

/* Copy the database with the bump and the changes, and without its digest.
 * Fails as database_extract_judge() does.  Afterwards, w->in->image describes
 * the input.  Close w->reset even on failure. */
int database_rewrite_run(struct database_rewrite *w, struct err *e) MUST_USE;
/* Append the warnings about the input, alarms and revision, one per line. */
void database_rewrite_warnings(const struct database_rewrite *w,
                               struct buf *lines);

/* Append the SHA-256 digest of everything in `out`, as in a snapshot saved by
 * etcdctl, and flush it. */
int database_rewrite_add_digest(struct outfile *out, struct err *e) MUST_USE;
