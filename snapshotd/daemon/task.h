/* task.h - the daemon's tasks, each of which runs in a child process.
 *
 * A task type says when its task is due, what the child does, and what the
 * daemon does with the result.  task.c has the table of all types, and starts,
 * collects and stops their processes. */
#pragma once

#include "backup/changelog/changelog_verify.h"
#include "snapshotd/drill/drill.h"
#include "snapshotd/monitor/metrics.h"
#include "snapshotd/repository/consistency_wait.h"
#include "snapshotd/repository/node_changes.h"
#include "snapshotd/upload/reconcile.h"
#include "util/base/log.h"
#include "util/base/wait.h"
#include "util/process/child.h"

#define TASK_NEVER INT64_MAX

/* Tasks are started, collected and stopped in this order.  Capture is first, so
 * that its change log covers the first snapshot, and so that TASK_SHIP can
 * upload its last section during shutdown. */
enum task_id {
	TASK_CAPTURE, TASK_SNAPSHOT, TASK_SHIP, TASK_UPLOAD, TASK_VERIFY_LOG,
	TASK_DRILL, TASK_CONSISTENCY, TASK_QUOTA, TASK_USAGE, TASK_PING,
	TASK_NODE_FILES, TASK_CERTS, TASK_FRESH, TASK_TYPES,
};

struct task_snapshot_result {
	bool ok;                        /* a snapshot was published */
	struct err err;
	enum verdict verdict;
	uint64_t revision, file_bytes;
	uint64_t db_bytes, needed_bytes;        /* as in struct take_result */
	unsigned different;             /* members with different data */
	char file[256];
	char warnings[1024];            /* one per line */
};

/* The last known quota of each etcd member.  Unused entries are zero. */
struct task_quotas {
	struct {
		uint64_t member_id, bytes;
	} of[ETCD_CLIENT_ENDPOINTS_MAX];
};

/* Every member begins with the fields of struct child_result.  If the process
 * dies or cannot be started, only the error is set. */
union task_result {
	struct child_result any;
	struct task_snapshot_result snapshot;
	struct reconcile_result reconcile;
	struct drill_result drill;
	struct consistency_wait_result consistency;
	struct {
		bool ok;
		struct err err;
		struct changelog_verify check;
	} verify_log;
	struct {
		bool ok;
		struct err err;
		struct database_status database;
		struct task_quotas known;
	} quota;
	struct {
		bool ok;
		struct err err;
		struct database_status_parts parts;
	} usage;
	struct {
		bool ok;
		struct err err;
		struct node_changes now;
		bool saved;             /* the newest snapshot has them */
	} files;
	struct {
		bool ok;
		struct err err;
		struct metrics_certificate first;
	} certs;
};

struct task {
	const struct task_type *type;
	struct daemon *daemon;
	size_t index;                   /* of its destination, if it has one */
	struct child child;
	int64_t started_ms, due_ms;     /* monotonic; see task_type.wait_ms */
	unsigned failures;              /* consecutive */
	char error[METRICS_ERROR];      /* see task_note_error() */
};

struct task_type {
	bool per_destination;
	enum { TASK_NORMAL, TASK_CONFIGURABLE, TASK_LOW } priority;
	/* When stopped, the task gets WAIT_LAST_CHANGES to finish its
	 * uploads. */
	bool flushes;
	/* After startup and after each reload, task_reset() is applied if
	 * `resets` is set, and then the optional `configure` runs. */
	bool resets;
	void (*configure)(struct daemon *d);
	/* Return the time until an idle task is due, or TASK_NEVER.  It is
	 * started if the result is not positive. */
	int64_t (*wait_ms)(struct task *t);
	/* Runs in the child, on a copy of the daemon's state. */
	void (*run)(const struct task *t, union task_result *out);
	/* Optional: runs in the daemon after each attempt to fork. */
	void (*started)(struct task *t);
	void (*finish)(struct task *t, union task_result *r);
	/* Optional: update the metrics before a request is served. */
	void (*refresh)(struct task *t);
	/* Optional: report unfinished work when the daemon exits. */
	void (*at_exit)(const struct task *t);
};

extern const struct task_type task_capture, task_snapshot, task_ship,
	task_upload, task_verify_log, task_drill, task_consistency, task_quota,
	task_usage, task_ping, task_node_files, task_certs, task_fresh;

/* ---- for the event loop ---- */

enum { TASK_SLOTS = TASK_TYPES * DESTINATIONS_MAX };

/* Call this before anything else. */
void task_init_all(struct daemon *d);
/* Apply the current settings.  Only the snapshot task may be running. */
void task_configure_all(struct daemon *d);
/* Start the due tasks.  Return the time until the next one, at most `ms`. */
int64_t task_start_all(struct daemon *d, int64_t ms);
/* Start the idle tasks of one type, whether or not they are due. */
void task_start(struct daemon *d, enum task_id id);
/* Fill in the poll() entries, and collect the tasks that poll() reported. */
void task_poll_all(const struct daemon *d, struct pollfd out[TASK_SLOTS]);
void task_finish_all(struct daemon *d, const struct pollfd fds[TASK_SLOTS]);
void task_refresh_all(struct daemon *d);
/* Stop the processes of one type, and discard their results. */
void task_stop(struct daemon *d, enum task_id id);
/* Call this last, after all tasks have been stopped. */
void task_exit_all(const struct daemon *d);

/* ---- for the task types ---- */

/* Return the time until t->due_ms. */
int64_t task_until_due(struct task *t);
/* Make the tasks of a type due now, or one task not due until then. */
void task_wake(struct daemon *d, enum task_id id);
void task_sleep(struct task *t);
/* Like task_wake(), and forget earlier failures. */
void task_reset(struct daemon *d, enum task_id id);
/* Count a failure, and delay the task.  The delay starts at `first_ms` and
 * doubles with each consecutive failure, up to `max_ms`. */
void task_back_off(struct task *t, int64_t first_ms, int64_t max_ms);
/* Remember `e`, and return whether it differs from the previous error. */
bool task_note_error(struct task *t, const struct err *e);
/* Back off after a long-running task has failed, and log `event` unless the
 * error is the same as last time. */
void task_restart(struct task *t, int64_t max_ms, const char *event,
                  const struct err *e);
/* Clear the failures if the last process made progress, at `good_ms`. */
void task_note_progress(struct task *t, int64_t good_ms);
/* Log an error, and name the destination if `t` has one.  `t` may be NULL. */
void task_log_error(const struct task *t, enum log_level level,
                    const char *event, const struct err *e);
