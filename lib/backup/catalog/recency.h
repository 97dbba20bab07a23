/* recency.h - the shared definition of the newest snapshot, used by drills,
 * restores, uploads, schedules, retention and health checks.
 *
 * A timestamp in the future means that a clock is wrong, so such a snapshot
 * ranks last. A restore starts a new history, usually with a new cluster ID.
 * Snapshots of the current history rank first, and the newest snapshot
 * determines which history is current. */
#ifndef CATALOG_RECENCY_H
#define CATALOG_RECENCY_H

#include <stdint.h>

#include "backup/archive/timeline.h"

enum { RECENCY_SLACK = 600 };           /* tolerated clock skew in seconds */

struct recency {
	int64_t now;                    /* seconds since 1970 */
	int64_t taken;
	uint64_t history;               /* the current history; 0: unknown */
	struct timeline_id timeline;
};

/* Return the history ID of a snapshot: the cluster ID, or a value derived from
 * it if etcd was later restored under the same ID. */
uint64_t recency_history(uint64_t cluster_id, bool restored);

bool recency_is_future(int64_t taken, int64_t now);
/* Return true if time `a` ranks as newer than time `b`. */
bool recency_is_newer(int64_t a, int64_t b, int64_t now);

/* Step 1: starting with only `now` set, call this for every snapshot with a
 * known history. On equal times the later call wins. A later timeline of the
 * same directory wins regardless of the time. */
void recency_see(struct recency *n, int64_t taken, uint64_t history,
                 struct timeline_id timeline);
/* Step 2: call this for every snapshot that is not marked as predating a
 * restore. If its cluster also has marked snapshots, the unmarked ones become
 * the current history, regardless of their times. */
void recency_mark_current(struct recency *n, uint64_t cluster_id);
/* Step 3: return true if snapshot `a` ranks before `b`. */
bool recency_is_first(const struct recency *n, int64_t a, uint64_t a_history,
                      int64_t b, uint64_t b_history);

#endif
