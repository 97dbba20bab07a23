/* retention_clock.c - confirm a node's clock with the dates of snapshots. */
#include "backup/retention/retention_clock.h"

#include "backup/catalog/recency.h"

static _Bool is_evidence(const struct retention_clock *c,
                         const struct retention_entry *r)
{
	return !r->foreign && r->spared == NULL && r->time > 0 &&
	       r->verdict != VERDICT_DIVERGED &&
	       !recency_is_future(r->time, c->now);
}

/* Order two snapshots without the clocks of their nodes. */
static _Bool precedes(const struct retention_entry *a,
                      const struct retention_entry *b)
{
	if (a->revision != b->revision)
		return a->revision < b->revision;
	return a->stored < b->stored;
}

static const struct retention_entry *
last_of_peers(const struct retention_clock *c, const struct retention_entry *v,
              size_t n)
{
	const struct retention_entry *last = NULL;

	for (size_t i = 0; i < n; i++)
		if (is_evidence(c, &v[i]) &&
		    !retention_is_same_node(v[i].node, c->node) &&
		    (last == NULL || !precedes(&v[i], last)))
			last = &v[i];
	return last;
}

/* Return for how long snapshots were taken after `peer`. The longest interval
 * is omitted, because it may be a clock jump. */
static int64_t time_alone_s(const struct retention_clock *c,
                            const struct retention_entry *v, size_t n,
                            const struct retention_entry *peer)
{
	int64_t previous = 0, sum = 0, longest = 0, interval;

	for (size_t i = 0; i < n; i++) {
		if (!is_evidence(c, &v[i]) || !precedes(peer, &v[i]))
			continue;
		interval = previous != 0 ? v[i].time - previous : 0;
		sum += interval;
		if (interval > longest)
			longest = interval;
		previous = v[i].time;
	}
	return sum - longest;
}

/* Snapshots from a script follow no configured schedule, so an interval is also
 * compared with the one before it. */
static _Bool is_pause(const struct retention_clock *c, int64_t interval,
                      int64_t interval_before)
{
	return interval > c->pause_s && interval / 2 > interval_before;
}

static int64_t confirm_alone(const struct retention_clock *c,
                             const struct retention_entry *v, size_t n)
{
	int64_t previous = 0, interval = 0, paused = 0, resumed = 0;

	for (size_t i = 0; i < n; i++) {
		if (!is_evidence(c, &v[i]) || v[i].time == previous)
			continue;
		if (previous == 0)
			previous = v[i].time;
		if (is_pause(c, v[i].time - previous, interval)) {
			paused = previous;
			resumed = v[i].time;
		}
		interval = v[i].time - previous;
		previous = v[i].time;
	}
	if (paused != 0 && previous - resumed < c->pause_s)
		return paused;
	if (previous != 0 && is_pause(c, c->now - previous, interval))
		return previous;
	return c->now;
}

int64_t retention_clock_confirm(const struct retention_clock *c,
                                const struct retention_entry *v, size_t n)
{
	const struct retention_entry *peer = last_of_peers(c, v, n);
	int64_t limit;

	if (peer != NULL && time_alone_s(c, v, n, peer) < c->pause_s)
		limit = peer->time;
	else
		limit = confirm_alone(c, v, n);
	return recency_is_future(c->now, limit) ? limit : c->now;
}
