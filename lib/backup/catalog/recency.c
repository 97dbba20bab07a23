/* recency.c - order snapshots by history and time. */
#include "backup/catalog/recency.h"

uint64_t recency_history(uint64_t cluster_id, bool restored)
{
	return restored && cluster_id != 0 ? ~cluster_id : cluster_id;
}

bool recency_is_future(int64_t taken, int64_t now)
{
	return taken > now && taken - now > RECENCY_SLACK;
}

bool recency_is_newer(int64_t a, int64_t b, int64_t now)
{
	bool wrong = recency_is_future(a, now);

	return wrong != recency_is_future(b, now) ? !wrong : a > b;
}

void recency_see(struct recency *n, int64_t taken, uint64_t history,
                 struct timeline_id timeline)
{
	if (history == 0 || timeline_precedes(timeline, n->timeline))
		return;
	if (n->history != 0 && !timeline_precedes(n->timeline, timeline) &&
	    recency_is_newer(n->taken, taken, n->now))
		return;
	n->taken = taken;
	n->history = history;
	n->timeline = timeline;
}

void recency_mark_current(struct recency *n, uint64_t cluster_id)
{
	if (cluster_id != 0 && n->history == recency_history(cluster_id, true))
		n->history = cluster_id;
}

bool recency_is_first(const struct recency *n, int64_t a, uint64_t a_history,
                      int64_t b, uint64_t b_history)
{
	bool current = a_history == n->history;

	return current != (b_history == n->history) ? current
	       : recency_is_newer(a, b, n->now);
}
