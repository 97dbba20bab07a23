/* recorder.h - the output of the capture process: sections, files, and what is
 * known about the time of each change.
 *
 * The process keeps asking etcd for its current revision. Once that revision is
 * on disk, the log is complete up to the time of the request, and every later
 * change is known to have happened after it. A section whose changes arrive
 * long after the last such checkpoint is marked as late. */
#pragma once

#include "backup/changelog/changelog_reader.h"
#include "backup/changelog/changelog_writer.h"
#include "snapshotd/capture/capture.h"
#include "snapshotd/capture/lease_queue.h"

/* etcd had no revision above `revision` when the request was sent. */
struct recorder_checkpoint {
	uint64_t revision;              /* 0: none is pending */
	int64_t wall_ms, monotonic_ms;
};

/* Start with all zeros and set the first two fields; end with
 * recorder_close(). */
struct recorder {
	const struct capture_task *task;
	struct changelog_writer_options o;  /* of the next file */
	struct recorder_checkpoint checkpoint;
	struct lease_queue leases;
	struct changelog_writer *out;
	/* Monotonic times at which the file and its last section were
	 * written. */
	int64_t file_ms, section_ms;
	uint64_t last;                  /* revision of the last row... */
	int64_t last_ms;                /* ...and when it was received */
	int64_t complete_ms;            /* of the last checkpoint on disk */
	uint64_t backlog_until;         /* revisions up to this one are late */
};

/* Begin a chain after the checkpoint's revision, whose rows have `crc`. */
int recorder_begin(struct recorder *r, uint32_t crc, struct err *e) MUST_USE;
/* Continue the chain of `log` in a new file.  The revisions up to
 * `backlog_until` were missed, so their times are unknown. */
int recorder_resume(struct recorder *r,
                    const struct changelog_reader_extent *log,
                    uint64_t backlog_until, struct err *e) MUST_USE;
/* Add the next row, received at `at_ms`.  May write a section before it. */
int recorder_row(struct recorder *r, const struct revision *at,
                 const void *value, size_t len, int64_t at_ms,
                 struct err *e) MUST_USE;
/* Write what is pending, or a heartbeat if one is due or `force` is set.  Call
 * it only between revisions.  It clears a checkpoint that is now on disk. */
int recorder_flush(struct recorder *r, bool force, struct err *e) MUST_USE;
/* ERR_REFUSED when the remaining disk space is reserved for snapshots. */
int recorder_check_space(const struct recorder *r, struct err *e) MUST_USE;
void recorder_close(struct recorder *r);
