/* wal_tail.h - the end of a member's write-ahead log: the entries after a
 * given Raft index.
 *
 * The log may be damaged.  Reading resumes after a damaged record, and the
 * result says whether the damage may hide entries after that index.  A torn
 * last record is not damage: it was never synced, so never acknowledged. */
#pragma once

#include "util/base/err.h"

struct wal_tail_entry {
	uint64_t index;
	/* The request, valid during the call.  Empty for a configuration change
	 * and for the first entry of a term. */
	const unsigned char *request;
	size_t len;
};

struct wal_tail {
	/* Set by the caller.  `entry` receives the entries after `after` in the
	 * order in which they were written.  An entry replaces all earlier ones
	 * with the same or a higher index. */
	uint64_t after;
	int (*entry)(void *arg, const struct wal_tail_entry *entry,
	             struct err *e);
	void *arg;
	/* Results, which must be zero before the first call. */
	size_t segments;                /* number of segments read */
	uint64_t last_index;
	uint64_t commit_index;          /* as recorded; the real one may be
	                                 * higher */
	uint64_t snapshot_index;        /* of the newest Raft snapshot */
	bool has_gap;                   /* entries after `after` are missing */
	bool damaged_end;               /* no entry follows the last damage */
};

/* Read the segments in `wal_dir` that can hold entries after t->after.
 * If the directory is missing or has no segments, t->segments stays 0. */
int wal_tail_read(struct wal_tail *t, const char *wal_dir,
                  struct err *e) MUST_USE;
/* Read one segment into a struct wal_tail.  The caller still owns `fd`. */
int wal_tail_read_segment(void *tail, int fd, struct err *e) MUST_USE;
