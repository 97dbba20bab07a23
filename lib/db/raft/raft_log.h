/* raft_log.h - the entries of a member's whole WAL, by Raft index.
 *
 * Reading resumes after damage, so a log may have gaps.  Every entry that is
 * present has a correct checksum and was not overwritten by a later leader.
 * The segments are mapped, and each entry takes 32 bytes of memory. */
#pragma once

#include "util/base/err.h"

/* The first leader of a cluster is elected in the term after this one. */
enum { RAFT_LOG_INITIAL_TERM = 1 };

struct raft_log_entry {
	uint64_t index, term;
	const unsigned char *request;   /* in the mapping */
	uint32_t len;                   /* 0 if the entry has no request */
	bool changes_members;           /* it is a configuration change */
	uint16_t change_len;            /* of that change's start, which
	                                 * `request` points to */
};

struct raft_log_segment {
	void *map;
	size_t size;
};

struct raft_log {
	struct raft_log_entry *entries; /* in ascending order */
	size_t count, capacity;
	struct raft_log_segment *segments;
	size_t segment_count, segment_capacity;
	uint64_t cluster_id, member_id; /* 0: unknown */
	uint64_t last_index, last_term; /* of an entry or a Raft snapshot */
	uint64_t commit_index;          /* entries up to here are committed */
	uint64_t known_index;           /* highest index known to be committed,
	                                 * which may be after the last entry */
	int64_t modified_ms;            /* of the last segment's file */
	unsigned faults;                /* damaged areas and missing segments */
	bool damaged_end;               /* no entry follows the last fault */
	bool has_discarded;             /* an entry has replaced another */
	/* The cluster may have started with data that is not in the log, as it
	 * does after a restore. */
	bool may_be_restored;
	uint64_t restored_index;        /* of the Raft snapshot that a restore
	                                 * wrote; 0: the log does not have it */
};
#define RAFT_LOG_INIT { .entries = NULL }

/* Read the files in `wal_dir` that end in `suffix`.  A missing directory has
 * none.  Call raft_log_close() afterwards, even on failure. */
int raft_log_read(struct raft_log *log, const char *wal_dir, const char *suffix,
                  struct err *e) MUST_USE;
/* Add the next segment to a struct raft_log.  The caller still owns `fd`. */
int raft_log_read_segment(void *arg, int fd, struct err *e) MUST_USE;

/* Return the position of the first entry whose index is at least `index`. */
size_t raft_log_position(const struct raft_log *log, uint64_t index);
/* Returns NULL if the log lacks that entry. */
const struct raft_log_entry *raft_log_find(const struct raft_log *log,
                                           uint64_t index);
/* Return whether the log has all entries from `first` to `last`. */
bool raft_log_is_whole(const struct raft_log *log, uint64_t first,
                       uint64_t last);
/* Return the position from which the entries before `end` have no gap. */
size_t raft_log_run_start(const struct raft_log *log, size_t end);
/* Return whether `a` would win an election against `b`. */
bool raft_log_is_newer(const struct raft_log *a, const struct raft_log *b);
enum raft_log_relation {
	RAFT_LOG_APART,                 /* the logs alone do not show it */
	RAFT_LOG_OVERLAPPING,           /* they share their requests */
	RAFT_LOG_FORCED,                /* until --force-new-cluster discarded
	                                 * entries that may have been applied */
	RAFT_LOG_CONFLICTING,           /* one cluster cannot have written both
	                                 */
};
enum raft_log_relation raft_log_compare(const struct raft_log *a,
                                        const struct raft_log *b);
/* Add the missing entries that Raft guarantees to be the same in `other`, which
 * must stay open.  Logs that share no request are never joined without a gap.
 */
int raft_log_fill(struct raft_log *log, const struct raft_log *other,
                  struct err *e) MUST_USE;
void raft_log_close(struct raft_log *log);
