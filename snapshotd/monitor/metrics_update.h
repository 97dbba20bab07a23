/* metrics_update.h - update the metrics from the snapshot directory. */
#pragma once

#include "backup/catalog/catalog.h"
#include "snapshotd/conf/settings.h"
#include "snapshotd/monitor/metrics.h"

/* Return the current time on both clocks. */
struct schedule_time metrics_update_now(void);
/* Refresh the time and the free space before serving a request. */
void metrics_update_refresh(struct metrics *m);
/* Update the archive counts and the newest verified snapshot. */
void metrics_update_dir(struct metrics *m, const struct catalog *list);
/* Update the recovery windows and the data loss alarm. Fails if a change log is
 * unusable, but still updates the rest. `links` may be NULL. */
int metrics_update_windows(struct metrics *m, struct store *store,
                           const struct catalog *list,
                           struct changelog_links *links,
                           struct err *e) MUST_USE;
/* Without a daemon, fill in what the snapshot directory shows.  `m` borrows
 * from `s` and `node`.  An unusable change log only sets `warning`. */
int metrics_update_read(struct metrics *m, const struct settings *s,
                        char node[256], struct err *warning,
                        struct err *e) MUST_USE;
/* Return the time of the newest managed snapshot, or 0 if there is none or it
 * is dated in the future. */
int64_t metrics_update_newest(const struct catalog *list);
