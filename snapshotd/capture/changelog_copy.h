/* changelog_copy.h - extend or repair the copy of one change log file. */
#pragma once

#include "snapshotd/capture/changelog_upload.h"

struct changelog_copy {
	char name[STORE_NAME_MAX + 1];
	uint64_t sent;                  /* bytes at the destination */
	uint64_t confirmed;             /* `sent` after the last upload */
	/* The copy has lost confirmed bytes, or cannot be extended. */
	bool is_short, is_damaged;
	/* `sent` was initialised from the destination's listing. */
	bool known;
	bool in_pieces;
	bool done;                      /* nothing more can be uploaded */
	/* The file is complete, and changelog_repair.h has taken over. */
	bool is_finished, is_due;
	bool differs;                   /* as found by reading it back */
	bool is_unrepaired;
	bool seen;                      /* it still exists locally */
	/* Consecutive comparisons that found a later file, but not this. */
	unsigned absences;
};

/* An open destination. */
struct changelog_copy_target {
	const struct changelog_upload_task *task;
	struct store *to;
	int dir;                        /* the snapshot directory, or -1 */
	struct store_list remote;       /* if `to` was listed */
	const char *last_remote;        /* this node's last upload, or NULL */
	unsigned char *bytes;           /* STORE_BYTES_MAX */
	/* Only the background thread joins and repairs finished files, and only
	 * the uploader writes to the growing one. */
	bool is_background, may_repair, has_repaired, reads_back;
};

/* Open or reopen the target.  Close it even on failure. */
int changelog_copy_open(struct changelog_copy_target *t, bool lists,
                        struct err *e) MUST_USE;
void changelog_copy_close(struct changelog_copy_target *t);
/* Upload what the copy lacks.  A copy that is not `known` is compared first.
 * It is not an error if it cannot be repaired now, or if the local file has
 * just been pruned. */
int changelog_copy_update(struct changelog_copy_target *t,
                          struct changelog_copy *f, bool grows,
                          struct err *e) MUST_USE;
