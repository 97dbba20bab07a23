/* retention_clock.h - the time that retention may rely on.
 *
 * A clock that has jumped forward makes every backup look expired, so one clock
 * alone never advances retention by more than the schedule explains:
 *
 * - If several nodes use the store, the time stops at the last snapshot of
 *   another node. That limit ends once this node alone has taken snapshots for
 *   `pause_s`, which shows that the others are gone.
 * - For a single node, the time stops before an unusually long pause, until the
 *   snapshots after that pause span `pause_s`.
 *
 * A difference within RECENCY_SLACK is tolerated. */
#ifndef RETENTION_RETENTION_CLOCK_H
#define RETENTION_RETENTION_CLOCK_H

#include "backup/retention/retention.h"

struct retention_clock {
	const char *node;       /* whose clock it is */
	int64_t now;
	int64_t pause_s;        /* the longest normal time without a snapshot */
};

/* Return the confirmed time, which is at most c->now. The entries must be
 * sorted by time, oldest first. Foreign and exempt ones are ignored. */
int64_t retention_clock_confirm(const struct retention_clock *c,
                                const struct retention_entry *v, size_t n);

#endif
