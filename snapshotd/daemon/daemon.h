/* daemon.h - the state that the daemon's event loop and its tasks share. */
#pragma once

#include "snapshotd/capture/capture.h"
#include "snapshotd/capture/changelog_upload.h"
#include "snapshotd/daemon/debounce.h"
#include "snapshotd/daemon/maintenance_window.h"
#include "snapshotd/daemon/task.h"
#include "snapshotd/monitor/health.h"
#include "util/base/notify.h"
#include "util/files/lock.h"
#include "util/net/host_dns.h"

/* Memory that the children write and the daemon reads. */
struct daemon_shared {
	struct capture_state capture;
	struct changelog_upload_state ship[DESTINATIONS_MAX];
	struct reconcile_memory reconcile[DESTINATIONS_MAX];
	/* Of the snapshot directory.  Here, its unused pages cost nothing. */
	struct changelog_links links;
};

/* The state of TASK_UPLOAD for one destination. */
struct daemon_upload {
	bool was_woken;                 /* by a snapshot or a reload */
	bool prunes;                    /* until such a run has succeeded */
	bool is_full;                   /* TASK_SHIP asks for a prune */
	/* The last snapshot, whether a task has begun to upload it, and what
	 * TASK_FRESH has uploaded for the next run to report. */
	char fresh[STORE_NAME_MAX + 1];
	bool is_fresh_begun;
	uint64_t fresh_copied, fresh_bytes;
	bool may_repair, reads_back;    /* in the next or the current run */
	int64_t read_back_ms;           /* when that is due */
	int64_t failed_drill_at;        /* the last one that was followed up */
	/* The wall time of the last run that found the destination unavailable,
	 * or 0, and whether this outage has had its early retry. */
	int64_t outage_ms;
	bool has_retried;
	struct throttle repairs;
	unsigned rechecks;              /* since the destination was complete */
	/* The change log when the last run began. */
	unsigned chains;
	uint64_t since, shipped, logs_repaired;
	bool is_catching_up;            /* it had not been uploaded yet */
	uint64_t repaired, unrepaired;  /* snapshots */
};

struct daemon {
	struct settings *settings;
	struct metrics metrics;
	char hostname[256];             /* metrics.node may point here */
	struct daemon_shared *shared;
	struct task tasks[TASK_TYPES][DESTINATIONS_MAX];
	/* Each child process closes its copies of the next four fields. */
	struct lock lock;
	struct notify notify;
	struct httpd *httpd;            /* NULL if 'listen' is off */
	int signals;                    /* signalfd */

	struct {
		/* The last revision in the change log when it was read. */
		uint64_t logged;
		/* Of the newest verified snapshot, or zeros. */
		uint64_t cluster_id, revision;
		uint32_t timeline;
		/* The newest intact snapshot, or "". */
		char newest[STORE_NAME_MAX + 1];
		int64_t newest_at;
		/* This node's newest snapshot has other recipients. */
		bool has_former_keys;
		uint32_t checksum;      /* of the listing */
		int64_t watch_ms;       /* when to compare that again */
	} dir;
	struct daemon_upload uploads[DESTINATIONS_MAX];
	struct task_quotas quotas;
	struct {
		/* dir.newest when the task was last started. */
		char tried[STORE_NAME_MAX + 1];
		bool unfinished;
	} usage;
	struct {
		struct debounce all, keys;
		/* The checksum of the files that were last found in a
		 * snapshot, and dir.newest at that time. */
		char saved[DIGEST_HEX + 1], newest[STORE_NAME_MAX + 1];
		/* Of the keys that are saved, or about to be. */
		char handled_keys[DIGEST_HEX + 1];
		int64_t unsaved_ms;     /* since when they differ, or 0 */
		int64_t requested_ms, retry_ms;
		int64_t started_ns;     /* see node_backup_confirm() */
		bool had_api_server, warned;
	} files;
	struct {
		struct schedule schedule;
		struct schedule_state state;
		struct schedule_plan plan;      /* as last logged */
		bool planned;
		struct maintenance_window window;
		bool requested;         /* by SIGUSR1 */
		bool files_changed;     /* requested by TASK_NODE_FILES */
		bool withheld;          /* requested by TASK_UPLOAD */
		/* When the newest snapshot or the current recovery window was
		 * found lost, or 0. */
		int64_t lost_ms;
		bool is_needed;         /* to complete a destination */
		struct throttle replacements;   /* for these two reasons */
		/* Requested by the maintenance window. */
		bool full_compare;
		int64_t taken_ms;       /* the last success */
		/* Its start, and when the settings were last applied. */
		int64_t begun_ms, configured_ms;
		unsigned chains;        /* chains that have a base snapshot */
		unsigned deferred;      /* the last chain logged as deferred */
		/* The last attempt found no member to read from. */
		bool missed_etcd;
		unsigned connections;   /* of the change log, at its start */
	} snapshot;
	struct {
		bool is_next;           /* only an extra snapshot is due */
		bool was_last;
		uint64_t row_bytes;     /* recorded before the last attempt */
		int64_t duration_ms;    /* of that attempt */
	} extra;
	struct {
		/* Of a snapshot that waits for disk space, or 0. */
		uint64_t needed_bytes;
		int64_t check_ms, prune_ms;     /* when each is allowed again */
		bool warned;
	} space;
	struct {
		int event;              /* eventfd, signalled after startup */
		size_t endpoint;        /* incremented to try another member */
		int64_t first_ms;       /* when the daemon started */
	} capture;
	struct {
		struct health health;   /* as last evaluated */
		struct lock lock;       /* PING_LOCK, held until exit */
	} ping;
	struct {
		struct host_dns host;
		bool failing;
	} dns;
	/* The destination of each shared->ship entry, or "" if it does not
	 * receive the change log. */
	char ship_names[DESTINATIONS_MAX][METRICS_NAME];
};
