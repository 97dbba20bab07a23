/* capture.h - the process that watches etcd and records the change log.
 *
 * It resumes where this node's last file ended. It reads a small backlog
 * through its watch (backlog.h), and a large or compacted one from a snapshot
 * (backfill.h). If the history is lost or differs, it begins a new chain of
 * files, which becomes usable with the next snapshot. */
#pragma once

#include <stdatomic.h>

#include "snapshotd/conf/settings.h"
#include "util/process/child.h"

/* The state of the process, in memory shared with the daemon. */
struct capture_state {
	/* The number of chains begun. The newest one belongs to `cluster_id`,
	 * and starts after revision `since`. */
	_Atomic unsigned chains;
	_Atomic uint64_t since;
	_Atomic uint64_t cluster_id;
	_Atomic uint32_t timeline;      /* the number of its timeline */
	/* When it began (monotonic clock), and etcd's database size then or at
	 * a later snapshot. */
	_Atomic int64_t began_ms;
	_Atomic uint64_t db_bytes;
	_Atomic unsigned connections;   /* how often it began to follow etcd */
	_Atomic uint64_t revision;      /* the last revision on disk */
	_Atomic uint64_t row_bytes;     /* recorded since the daemon started */
	_Atomic uint64_t gaps;          /* chains that could not be resumed */
	/* Everything that etcd had committed by this time (monotonic clock) is
	 * on disk. It is 0 before the first write. */
	_Atomic int64_t safe_ms;
	/* The Unix time in milliseconds up to which the files on disk allow a
	 * recovery.  On an idle etcd, it advances less often than `safe_ms`. */
	_Atomic int64_t until_ms;
	/* capture_mark() of the file being written; 0 if unknown. */
	_Atomic uint64_t file;
	/* Failed or costly attempts to catch up with etcd since the change log
	 * was last up to date. After a few, the missed revisions are given up
	 * and a new chain begins, which leaves a gap. */
	_Atomic unsigned attempts;
	_Atomic bool new_chain;              /* do not resume the last chain */
};

struct capture_task {
	const struct settings *settings;
	size_t endpoint;                /* index, modulo the endpoint count */
	struct disk_space_rule space;
	uint64_t snapshot_bytes;        /* also kept free, for the next one */
	struct capture_state *state;
	int event;                      /* eventfd, signalled after startup */
};

/* Record changes until an error occurs or the process is stopped. */
void capture_run(const struct capture_task *task, struct child_result *out);
/* Return a nonzero hash of a file name. */
uint64_t capture_mark(const char *name);
/* Check whether `name` is a change log file written by `node`. */
bool capture_is_own(const char *node, const char *name);
