/* capture_run.h - internal state shared by the capture*.c files. */
#pragma once

#include "db/etcd/watch_thread.h"
#include "snapshotd/capture/recorder.h"
#include "util/base/wait.h"
#include "util/files/lock.h"

/* What became of the chain that the last file belongs to. */
enum chain {
	CHAIN_NONE,             /* there is none to continue */
	CHAIN_CONTINUES,
	/* Revisions are missing, or cannot be compared.  etcd's history may
	 * well be the same. */
	CHAIN_GAP,
	/* etcd's history provably differs: another cluster ID, a lower
	 * revision, or other rows at the last logged revision. */
	CHAIN_DIVERGED,
};

struct capture {
	const struct capture_task *task;
	struct etcd_client_options etcd;
	struct etcd_client *client;
	size_t endpoint;
	struct watch_thread *watch;
	struct watch_thread_rows rows;
	struct lock lock;
	int dir;
	struct recorder recorder;
	struct changelog_reader_extent last;  /* the last file at the start */
	enum chain chain;
	struct err chain_error;           /* why it does not continue */
	uint64_t baseline;              /* see backlog.h */
	uint64_t baseline_revision;
	int64_t baseline_ms;
	struct wait deadline;           /* for progress from this member */
	struct err why;                 /* the member's last error */
	bool leases_fail;               /* the last TTL request failed */
};

/* ---- capture_watch.c ---- */

/* Ask for etcd's current revision, and make it the recorder's checkpoint. */
int capture_watch_checkpoint(struct capture *f, struct err *e) MUST_USE;
/* Start a watch at revision `from`, replacing any earlier watch. If `from` is
 * 0, the watch starts after the member's current revision, which becomes the
 * recorder's checkpoint. */
int capture_watch_from(struct capture *f, uint64_t from,
                       struct err *e) MUST_USE;
/* Watch from `revision` and compute the CRC of its rows.  Later rows stay in
 * f->rows. */
int capture_watch_after(struct capture *f, uint64_t revision,
                        uint32_t *out_crc, struct err *e) MUST_USE;
/* Does etcd have all rows of `revision`?  A compaction at a revision may remove
 * its deletions.  Revision 1 is the empty store, which has no rows. */
int capture_watch_is_whole(struct capture *f, uint64_t revision, bool *out,
                           struct err *e) MUST_USE;
/* Set the error for a member that sends nothing. */
int capture_watch_silent(const struct capture *f, struct err *e);

/* ---- capture_resume.c ---- */

/* Continue the chain of this node's last file, if possible.  Fails if another
 * attempt may succeed; otherwise f->chain has the outcome, and the recorder has
 * the timeline.  With CHAIN_CONTINUES, the watch is running and the recorder
 * has a file. */
int capture_resume(struct capture *f, struct err *e) MUST_USE;
