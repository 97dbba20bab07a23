/* maintenance_window.h - the time of day at which a full comparison may run.
 *
 * Most snapshots are compared with the members by hash. A large etcd that
 * stores no hashes (before 3.5.5), or that is never compacted, must be read in
 * full instead. This is done at most once a day, and only if no snapshot was
 * verified since the previous window. */
#pragma once

#include "backup/schedule/schedule.h"
#include "snapshotd/conf/settings.h"
#include "snapshotd/monitor/metrics.h"

struct maintenance_window {
	struct schedule schedule;
	int64_t next;                   /* Unix time; 0: never */
};

int maintenance_window_init(struct maintenance_window *w,
                            const struct settings *s, struct err *e) MUST_USE;
/* Return the longest time that can pass between two full comparisons, or 0 if
 * they are off. */
int64_t maintenance_window_gap_s(const struct maintenance_window *w);
/* Return true once per window, if a full comparison is needed. */
bool maintenance_window_is_due(struct maintenance_window *w,
                               const struct metrics *m, int64_t now);
