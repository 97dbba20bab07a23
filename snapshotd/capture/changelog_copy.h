/* changelog_copy.h - extend or repair the copy of one change log file. */
#ifndef SNAPSHOTD_CHANGELOG_COPY_H
#define SNAPSHOTD_CHANGELOG_COPY_H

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
	bool seen;                      /* it still exists locally */
	/* Consecutive comparisons that found a later file, but not this. */
	unsigned absences;
};

/* An open destination. */
struct changelog_copy_target {
	const struct changelog_upload_task *task;
	struct store *to;
	struct store_list remote;       /* the last listing */
	const char *last_remote;        /* this node's last upload, or NULL */
	unsigned char *bytes;           /* STORE_BYTES_MAX */
	bool may_repair, has_repaired;  /* since the last listing */
	unsigned read_backs;            /* attempts to compare the content */
};

/* Upload what the copy lacks of the local file `fd`.  A copy that is not
 * `known` is first compared with the listing.  One that cannot be repaired now
 * is counted in the task's state, and is not an error. */
int changelog_copy_update(struct changelog_copy_target *t,
                          struct changelog_copy *f, int fd, bool grows,
                          struct err *e) MUST_USE;

#endif
