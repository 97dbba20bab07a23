/* upload_run.h - the state that the steps of one upload share. */
#pragma once

#include "snapshotd/repository/prune_plan.h"
#include "snapshotd/upload/upload.h"

struct upload {
	const struct settings *s;
	const struct destination *dest;
	struct store *from, *to;
	struct catalog local, remote;
	struct catalog expected;        /* `remote` and what it lacks */
	/* The copies that the destination had at the last reconciliation. */
	struct catalog earlier;
	bool may_repair, prunes, is_full;
	bool is_compared;               /* upload_repair_run() has succeeded */
	/* The entry of `local` whose copy could not be read back, or NULL. */
	const struct catalog_entry *unread;
	struct err unread_error;
	struct prune_plan plan;
	struct upload_result *out;
};

/* Open both stores, and list the snapshot directory. */
int upload_open(struct upload *w, struct err *e) MUST_USE;
/* Record the result in w->out, and release everything but `earlier`. */
void upload_finish(struct upload *w, int rc, const struct err *e);
/* Find a file by its exact name, or return NULL. */
const struct catalog_entry *upload_find(const struct catalog *list,
                                        const char *name);
/* Do the manifests describe one snapshot?  A name does not show that, because
 * it can be given again, or on several nodes. */
bool upload_is_same(const struct catalog_entry *a,
                    const struct catalog_entry *b);
/* Upload a snapshot whose copy is gone, and count and log the repair.  Does
 * nothing if the original was deleted after the listing. */
int upload_again(struct upload *w, const struct catalog_entry *en,
                 const char *reason, struct err *e) MUST_USE;
/* Upload a new snapshot without a listing.  Fails only if the destination is
 * unavailable: upload_synchronise() handles all other errors. */
int upload_fresh(struct upload *w, const char *name, struct err *e) MUST_USE;
/* Once `remote` is listed, copy the missing snapshots that the destination's
 * retention policy would keep, newest first, and the local pins.  With
 * `prunes`, then delete the expired copies of this node's timeline. */
int upload_synchronise(struct upload *w, struct err *e) MUST_USE;

/* Check the copies that differ from their originals or have changed, and with
 * `reads_back` also the newest one.  Damaged copies are marked, and replaced if
 * that is allowed.  Returns 1 if `remote` is out of date, or else 0 or -1. */
int upload_repair_run(struct upload *w, bool reads_back,
                      struct err *e) MUST_USE;
