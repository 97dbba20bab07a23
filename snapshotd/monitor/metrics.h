/* metrics.h - the daemon's state, as served by its HTTP endpoints.
 *
 * Monitoring systems read /metrics, /livez, /healthz and /healthz.json;
 * operators read / and /status. The daemon keeps a struct metrics up to date,
 * and refreshes `now` and the free space before it serves a request. */
#pragma once

#include "backup/catalog/catalog.h"
#include "backup/changelog/recovery_points.h"
#include "backup/retention/retention.h"
#include "backup/schedule/schedule.h"
#include "db/etcd/disk_space.h"
#include "snapshotd/conf/destinations.h"
#include "snapshotd/monitor/database_status.h"
#include "snapshotd/upload/inventory.h"
#include "util/base/buf.h"
#include "util/base/err.h"
#include "util/net/httpd.h"

enum {
#define X(kind, word, code, passes, text) + 1
	METRICS_CAUSE_N = 0 ERR_KINDS(X),
#undef X
	METRICS_STEPS = 10,             /* buckets of the duration histogram */
	METRICS_NAME = 100,             /* bytes of a destination name */
	METRICS_ERROR = 240,            /* bytes of an error message */
	METRICS_SNAPSHOTS = 50,         /* listed on the status page */
	METRICS_GRACE_S = 900,          /* the grace period */
};

/* The copy of the change log in one destination. */
struct metrics_shipped {
	bool on;
	int64_t every_ms;       /* the upload interval */
	int64_t at_risk_ms;     /* how far the copy may lag behind etcd */
	char why[METRICS_ERROR];
};

/* The copies of snapshots in one destination. */
struct metrics_destination {
	char name[METRICS_NAME];
	int64_t verified;       /* time of the newest verified one; 0: none */
	uint64_t copied, removed;
	uint64_t failures;      /* consecutive */
	char error[METRICS_ERROR];      /* of the last attempt, or "" */
	/* The contents have not been read since a reload or an error.  That is
	 * tolerated until the monotonic time `unknown_until_s`. */
	bool is_unknown;
	int64_t unknown_until_s;
	/* What the last reconciliation found, at the Unix time `checked`, or 0.
	 * While `is_current`, each upload of the change log extends it. */
	struct inventory inventory;
	int64_t checked;
	bool is_current;
	bool awaits_snapshot;   /* this node had none to copy yet */
	int64_t lag_ms;         /* the changes that a restore would lack */
	/* Files that were uploaded again, when that last happened, and those
	 * that are still missing or damaged. */
	uint64_t repaired, unrepaired;
	int64_t repaired_at;
	char data_loss[600];    /* as in struct metrics, but found here */
	struct metrics_shipped changes;
};

/* The node's certificate that expires first. */
struct metrics_certificate {
	int64_t until;                  /* 0: none is known */
	char warning[420];              /* "" until it is due for renewal */
};

/* The last restore drill (drill.h). */
struct metrics_drill {
	int64_t at, took_ms;    /* 0: none yet */
	bool ok;
	char why[160];
};

/* The pings to a dead man's switch service (ping.h). */
struct metrics_ping {
	bool on;
	int64_t at;             /* time of the last delivered one; 0: none */
	uint64_t failures;      /* consecutive */
	char why[METRICS_ERROR];
};

/* The local change log (capture.h). */
struct metrics_changelog {
	bool on;
	const char *off;        /* why it is disabled; NULL if not known */
	int64_t at_risk_ms;     /* how far it may lag behind etcd */
	uint64_t revision;      /* the last revision on disk */
	uint64_t gaps;          /* since the daemon started */
	char why[METRICS_ERROR];   /* the last error; "" after recovery */
	/* Whether a replay reproduced the last snapshot.  MANIFEST_SKIPPED with
	 * a note means that only the checksums could be verified. */
	enum manifest_result verified;
	char verify_note[240];
};

/* One snapshot on the status page. */
struct metrics_snapshot {
	int64_t taken;
	enum verdict verdict;
	uint64_t revision, bytes;
	char name[128];         /* possibly truncated */
};

struct metrics {
	const char *node, *dir;
	const char *cluster_name;       /* the setting, or NULL */
	char cluster_id[17];            /* of the newest snapshot, or "" */
	struct schedule_time now;
	struct schedule_time started;
	/* The last verified snapshot; `wall` is 0 if there is none. */
	struct schedule_time verified;
	uint64_t verified_revision, verified_bytes;
	char verified_name[256];        /* of its file */
	bool had_verified;              /* at any time since the start */
	/* When the newest snapshot was taken, if its comparison is deferred. */
	int64_t deferred_at;
	/* The setting, and what this node's newest snapshot records. */
	struct recipients recipients;
	char member[64], members[CATALOG_MEMBERS_MAX];
	char unreachable[METRICS_ERROR];        /* why no daemon answers */
	bool is_running;                /* but one has locked the directory */
	/* the schedule */
	struct schedule_time configured;        /* the last start or reload */
	/* The longest time between two full comparisons; 0 if they are off. */
	int64_t compare_gap_s;
	int64_t max_age_s;      /* schedule_allows_age() */
	int64_t grace_s;        /* until the first snapshot */
	int64_t next_at;        /* 0: not known */
	/* attempts */
	uint64_t taken[VERDICT_N];              /* snapshots, by verdict */
	uint64_t failures[METRICS_CAUSE_N];     /* by enum err_kind */
	uint64_t consecutive_failures;
	char last_error[240];   /* of the last attempt, if it failed */
	char refused[240];      /* a permanent error; "": none */
	char data_loss[600];    /* etcd has restarted empty; "": it has not */
	uint64_t steps[METRICS_STEPS + 1];      /* durations, not cumulative */
	double duration_sum_s, duration_last_s;
	uint64_t hashkv_mismatches;
	/* Members that differed in the last comparison, and their names. */
	unsigned members_diverged;
	char diverged_note[CATALOG_NOTE_MAX];
	/* The essential files that this node's newest snapshot lacks, or "". */
	char missing_files[160];
	/* the snapshot directory */
	char dir_error[METRICS_ERROR];  /* why it cannot be listed, or "" */
	char latest_error[METRICS_ERROR];       /* why "latest" is refused */
	struct inventory_history history;
	uint64_t free_bytes, total_bytes, reserve_bytes;
	struct disk_space_rule space_rule;
	char space_warning[DISK_SPACE_TEXT];    /* "": there is enough */
	uint64_t archives[VERDICT_N];   /* by verdict */
	uint64_t archive_bytes[VERDICT_N];
	uint64_t archives_before;       /* from other clusters, or
	                                 * pre-restore */
	uint64_t pruned;
	uint64_t waiting;               /* with a deferred consistency check */
	struct metrics_destination dests[DESTINATIONS_MAX];
	size_t destination_count;
	struct database_status database;
	struct metrics_drill drill;
	struct metrics_certificate certificate;
	struct metrics_ping ping;
	struct metrics_changelog changes;
	struct metrics_snapshot snapshots[METRICS_SNAPSHOTS]; /* oldest first */
	size_t snapshot_count;
};

/* Count an attempt that took `seconds`. `cause` is the reason for a failure, or
 * ERR_NONE if a snapshot with `verdict` was taken. */
void metrics_count(struct metrics *m, enum err_kind cause,
                   enum verdict verdict, double seconds);
/* Return the maximum healthy age of the last verified snapshot. It is extended
 * while a consistency check waits for etcd's next compactions, and while
 * snapshots are on time but only a full comparison can verify one. */
int64_t metrics_max_age(const struct metrics *m);
/* Return true in the latter case. */
bool metrics_is_deferring(const struct metrics *m);
/* Return the lag that a destination's upload interval allows, or without a
 * change log, the schedule. */
int64_t metrics_max_lag_ms(const struct metrics *m,
                           const struct metrics_destination *d);
/* Describe the loss of etcd's data that the snapshot directory or a destination
 * shows, or return NULL. */
const char *metrics_data_loss(const struct metrics *m);
/* Return the cluster's name, or else its ID, or "" if both are unknown. */
const char *metrics_cluster(const struct metrics *m);
/* Append all metrics in the Prometheus text format, version 0.0.4. */
void metrics_print(const struct metrics *m, struct buf *b);

/* The routes for httpd_open(), whose context must be the struct metrics. */
extern const struct httpd_route metrics_routes[];
