/* timeline_order.c - order timelines by their dates and IDs. */
#include "backup/catalog/timeline_order.h"

#include <string.h>

#include "backup/catalog/recency.h"

/* Working clocks differ by less than this, and a restore takes longer. */
enum { SKEW_MS = 10000 };

/* ---- by date ---- */

/* The last or first file of a timeline, ignoring those of the node `except`. */
static const struct timelines_item *find_edge(const struct timelines *t,
                                              const struct timelines_one *one,
                                              bool last, const char *except)
{
	const struct timelines_item *best = NULL;

	for (size_t i = 0; i < t->item_count; i++) {
		const struct timelines_item *it = &t->items[i];

		if (it->timeline != one ||
		    (except != NULL && strcmp(it->node, except) == 0))
			continue;
		if (best == NULL || (last ? it->until_ms > best->until_ms
		                          : it->from_ms < best->from_ms))
			best = it;
	}
	return best;
}

/* Use the second node's time, so that one wrong clock has no effect. */
static int64_t edge_ms(const struct timelines *t,
                       const struct timelines_one *one, bool last)
{
	const struct timelines_item *first = find_edge(t, one, last, NULL);
	const struct timelines_item *it = find_edge(t, one, last, first->node);

	if (it == NULL)
		it = first;
	return last ? it->until_ms : it->from_ms;
}

/* Do two nodes date a lower revision of its timeline after the file's end? */
static bool is_backdated(const struct timelines *t,
                         const struct timelines_item *it)
{
	const char *witness = NULL;

	for (size_t i = 0; i < t->item_count; i++) {
		const struct timelines_item *w = &t->items[i];

		if (w->timeline != it->timeline || w->first >= it->last ||
		    !recency_is_future(w->from_ms / 1000, it->until_ms / 1000))
			continue;
		if (witness != NULL && strcmp(witness, w->node) != 0)
			return true;
		witness = w->node;
	}
	return false;
}

/* Return the time of the timeline's first file, or that of the second node if
 * the first node's clock was slow. */
static int64_t start_ms(const struct timelines *t,
                        const struct timelines_one *one)
{
	const struct timelines_item *first = find_edge(t, one, false, NULL);

	for (size_t i = 0; i < t->item_count; i++) {
		const struct timelines_item *it = &t->items[i];

		if (it->timeline == one && strcmp(it->node, first->node) == 0 &&
		    is_backdated(t, it))
			return edge_ms(t, one, false);
	}
	return first->from_ms;
}

bool timeline_order_is_after(const struct timelines *t,
                             const struct timelines_one *later,
                             const struct timelines_one *one)
{
	const int64_t end_ms = edge_ms(t, one, true);

	return edge_ms(t, later, false) + SKEW_MS >= end_ms &&
	       edge_ms(t, later, true) >= end_ms;
}

/* ---- by the records of the nodes ---- */

static bool is_all_restored(const struct timelines *t,
                            const struct timelines_one *one)
{
	for (size_t i = 0; i < t->item_count; i++)
		if (t->items[i].timeline == one && !t->items[i].is_log &&
		    !t->items[i].restored)
			return false;
	return one->newest != NULL;
}

/* Return true if the snapshot directory that issued `id` was on the timeline
 * `one` before that, and never returned to it. */
static bool was_left_for(const struct timelines *t,
                         const struct timelines_one *one,
                         struct timeline_id id)
{
	bool before = false;

	for (size_t i = 0; i < t->item_count; i++) {
		if (t->items[i].timeline != one)
			continue;
		if (timeline_precedes(id, t->items[i].id))
			return false;
		before |= timeline_precedes(t->items[i].id, id);
	}
	return before;
}

bool timeline_order_replaces(const struct timelines *t,
                             const struct timelines_one *later,
                             const struct timelines_one *one)
{
	/* If `later` has no usable snapshot and `one` continued long after it
	 * began, `later` probably comes from a node that watched a damaged
	 * member. */
	if (later->newest == NULL &&
	    one->until_ms > later->from_ms + RECENCY_SLACK * INT64_C(1000))
		return false;
	for (size_t i = 0; i < t->item_count; i++)
		if (t->items[i].timeline == later &&
		    was_left_for(t, one, t->items[i].id))
			return true;
	return later->cluster_id == one->cluster_id && later->newest != NULL &&
	       is_all_restored(t, one) && !is_all_restored(t, later);
}

static void swap(struct timelines *t, size_t i, size_t k)
{
	struct timelines_one *one = t->list[i];

	t->list[i] = t->list[k];
	t->list[k] = one;
}

/* Sort by time, and then correct the order wherever a clock was wrong. */
void timeline_order_sort(struct timelines *t)
{
	for (size_t i = 0; i < t->count; i++)
		t->list[i]->order_ms = start_ms(t, t->list[i]);
	for (size_t i = 1; i < t->count; i++)
		for (size_t k = i; k > 0 &&
		     t->list[k]->order_ms < t->list[k - 1]->order_ms; k--)
			swap(t, k, k - 1);
	for (size_t i = 0; i < t->count; i++)
		for (size_t k = i + 1; k < t->count; k++)
			if (timeline_order_replaces(t, t->list[i], t->list[k]))
				swap(t, i, k);
	for (size_t i = 0; i < t->count; i++)
		for (size_t k = i + 1; k < t->count; k++)
			t->list[i]->abandoned |= timeline_order_replaces(
				t, t->list[k], t->list[i]);
}
