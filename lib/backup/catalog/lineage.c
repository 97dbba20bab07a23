/* lineage.c - order the timelines of a store, and link them. */
#include "backup/catalog/lineage.h"

#include "backup/catalog/recency.h"

/* Working clocks differ by less than this, and a restore takes longer. */
enum { SKEW_MS = 10000 };

/* ---- order by date ---- */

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

/* Keep the files with the latest dates of two different nodes in `top`. */
static void keep_latest(const struct timelines_item *top[2],
                        const struct timelines_item *it)
{
	const bool is_other = top[0] == NULL ||
	                      strcmp(top[0]->node, it->node) != 0;

	if (top[0] == NULL || it->from_ms > top[0]->from_ms) {
		if (is_other)
			top[1] = top[0];
		top[0] = it;
	} else if (is_other &&
	           (top[1] == NULL || it->from_ms > top[1]->from_ms)) {
		top[1] = it;
	}
}

/* Return the time of the timeline's first file, or that of the second node if
 * the first node's clock was slow: two nodes date a lower revision after the
 * end of one of its files. */
static int64_t start_ms(const struct timelines *t,
                        const struct timelines_one *one)
{
	const struct timelines_item *first = find_edge(t, one, false, NULL);
	struct timelines_item **lower = t->sorted[TIMELINES_BY_FIRST];
	const struct timelines_item *top[2] = { NULL, NULL };

	for (size_t i = 0, k = 0; t->count > 1 && i < t->item_count; i++) {
		const struct timelines_item *it =
			t->sorted[TIMELINES_BY_LAST][i];

		if (it->timeline != one || strcmp(it->node, first->node) != 0)
			continue;
		for (; k < t->item_count && lower[k]->first < it->last; k++)
			if (lower[k]->timeline == one)
				keep_latest(top, lower[k]);
		if (top[1] != NULL && recency_is_future(top[1]->from_ms / 1000,
		                                        it->until_ms / 1000))
			return edge_ms(t, one, false);
	}
	return first->from_ms;
}

bool lineage_is_after(const struct timelines *t,
                      const struct timelines_one *later,
                      const struct timelines_one *one)
{
	const int64_t end_ms = edge_ms(t, one, true);

	return edge_ms(t, later, false) + SKEW_MS >= end_ms &&
	       edge_ms(t, later, true) >= end_ms;
}

/* ---- order by the records of the nodes ---- */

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

/* Did a node go to `later` from `one`?  For files without an ID, only their
 * verification records show that. */
static bool moved_to(const struct timelines *t,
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
		if (t->items[i].timeline == later && t->items[i].leads &&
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
static void sort(struct timelines *t)
{
	for (size_t i = 0; i < t->count; i++)
		t->list[i]->order_ms = start_ms(t, t->list[i]);
	for (size_t i = 1; i < t->count; i++)
		for (size_t k = i; k > 0 &&
		     t->list[k]->order_ms < t->list[k - 1]->order_ms; k--)
			swap(t, k, k - 1);
	for (size_t i = 0; i < t->count; i++)
		for (size_t k = i + 1; k < t->count; k++)
			if (moved_to(t, t->list[i], t->list[k]))
				swap(t, i, k);
	for (size_t i = 0; i < t->count; i++)
		t->list[i]->position = i;
}

/* ---- cause ---- */

static bool has_same_data(const struct timelines *t,
                          const struct timelines_one *one,
                          const struct timelines_item *snapshot)
{
	for (size_t i = 0; i < t->item_count; i++) {
		const struct timelines_item *it = &t->items[i];

		if (it->timeline == one && it->hash == snapshot->hash &&
		    timelines_can_compare(it, snapshot))
			return snapshot->keys > 0;
	}
	return false;
}

static bool share_node(const struct timelines *t,
                       const struct timelines_one *a,
                       const struct timelines_one *b)
{
	for (size_t i = 0; i < t->item_count; i++) {
		const struct timelines_item *it = &t->items[i];
		const struct timelines_item *next = it->next[TIMELINES_BY_TIME];

		if (it->timeline != a || it->node[0] == '\0' ||
		    (next != NULL && strcmp(it->node, next->node) == 0))
			continue;
		for (size_t k = 0; k < t->item_count; k++)
			if (t->items[k].timeline == b &&
			    strcmp(it->node, t->items[k].node) == 0)
				return true;
	}
	return false;
}

/* A restore changes the cluster ID, and so does running `kubeadm init` on
 * another node. The node names then link the two timelines. */
static bool share_hosts(const struct timelines *t,
                        const struct timelines_one *earlier,
                        const struct timelines_one *later)
{
	if (earlier->cluster_id == later->cluster_id)
		return true;
	if (earlier->newest == NULL || later->oldest == NULL ||
	    earlier->newest->from_ms > later->oldest->from_ms)
		return false;
	if (!timelines_is_restore(earlier) &&
	    !timelines_is_other_kubernetes(t, earlier, later->oldest))
		return false;
	return share_node(t, earlier, later);
}

static bool began_empty(const struct timelines *t,
                        const struct timelines_one *one,
                        const struct timelines_one *before)
{
	const struct timelines_item *first = one->oldest;

	/* A new Kubernetes cluster may already be larger than the lost one. */
	if (timelines_is_other_kubernetes(t, before, first))
		return before->newest->from_ms <= first->from_ms;
	return first->keys < before->newest->keys &&
	       timeline_is_reset(first->last, first->keys, before->last,
	                         before->newest->keys);
}

/* Infer from the snapshots whether a timeline began with a restore or a loss of
 * data. The daemon records this when it sees a timeline begin, but files from
 * older releases or from a new node lack that record. */
static void infer_origin(const struct timelines *t, size_t at)
{
	struct timelines_one *one = t->list[at];
	const struct timelines_item *first = one->oldest;
	const struct timelines_one *before = NULL;

	/* Find the preceding timeline. Check the times and IDs too, because a
	 * resumed timeline is listed after one that began later. A second empty
	 * restart does not undo the first, so skip those that began empty. */
	for (size_t i = 0; i < at; i++)
		if (share_hosts(t, t->list[i], one) &&
		    t->list[i]->order_ms <= one->order_ms &&
		    !timeline_precedes(one->id, t->list[i]->id) &&
		    t->list[i]->origin != TIMELINE_RESET &&
		    t->list[i]->newest != NULL)
			before = t->list[i];
	if (one->origin != TIMELINE_UNKNOWN || first == NULL || before == NULL)
		return;
	if (timelines_is_restore(one) || has_same_data(t, before, first))
		one->origin = TIMELINE_RESTORE;
	else if (began_empty(t, one, before))
		one->origin = TIMELINE_RESET;
}

/* ---- kinship ---- */

static bool is_loss(const struct timelines_one *one)
{
	return one->origin == TIMELINE_RESET ||
	       one->origin == TIMELINE_ACCEPTED;
}

/* Follow the parents for which there is at least that evidence. */
static const struct timelines_one *root_of(const struct timelines_one *one,
                                           enum timelines_evidence least)
{
	while (one->parent_evidence >= least)
		one = one->parent;
	return one;
}

static bool ran_alone(const struct timelines *t,
                      const struct timelines_one *one)
{
	for (size_t i = 0; i < t->count; i++)
		if (t->list[i]->cluster_id != one->cluster_id &&
		    !lineage_is_after(t, t->list[i], one) &&
		    !lineage_is_after(t, one, t->list[i]))
			return false;
	return true;
}

static enum timelines_evidence guess_if(bool condition)
{
	return condition ? TIMELINES_GUESSED : TIMELINES_UNRELATED;
}

/* This is the table in lineage.h. */
static enum timelines_evidence kinship(const struct timelines *t,
                                       const struct timelines_one *a,
                                       const struct timelines_one *b)
{
	const struct timelines_item *last = a->newest, *first = b->oldest;
	const bool is_restore = timelines_is_restore(b);
	const bool same_id = a->cluster_id == b->cluster_id;

	if (first == NULL)
		return TIMELINES_UNRELATED;
	if (is_loss(b))
		return guess_if(share_hosts(t, a, b));
	if (root_of(a, TIMELINES_RECORDED) == root_of(b, TIMELINES_RECORDED))
		return TIMELINES_RECORDED;
	if (is_restore && a->origin == TIMELINE_RESET)
		return TIMELINES_GUESSED;
	if (last != NULL && last->kube_uid_crc != 0 &&
	    first->kube_uid_crc != 0) {
		if (last->kube_uid_crc != first->kube_uid_crc)
			return TIMELINES_UNRELATED;
		return is_restore ? TIMELINES_PROVEN : TIMELINES_GUESSED;
	}
	if (!is_restore)
		return guess_if(same_id && (last == NULL ||
		                            2 * first->keys >= last->keys));
	if (has_same_data(t, a, first))
		return TIMELINES_PROVEN;
	return guess_if(same_id || ran_alone(t, a) || share_node(t, a, b));
}

/* ---- parents ---- */

/* A link that would close a circle is dropped. */
static void set_parent(struct timelines_one *one,
                       const struct timelines_one *parent,
                       enum timelines_evidence evidence)
{
	if (parent == NULL || root_of(parent, TIMELINES_GUESSED) == one)
		return;
	one->parent = parent;
	one->parent_evidence = evidence;
}

/* A record has the ID that one node gave to the parent, or none after a rescue.
 * Without that node's files, the cluster ID must leave only one candidate.  The
 * real parent may have no files here, so a node must also have come from that
 * candidate, or a rescue must continue it. */
static const struct timelines_one *
find_recorded(const struct timelines *t, const struct timelines_one *one)
{
	const struct timeline_fork *f = &one->fork;
	const struct timelines_one *found = NULL;
	size_t candidates = 0;

	for (size_t i = 0; i < t->count; i++) {
		const struct timelines_one *other = t->list[i];

		if (other == one || other->cluster_id != f->cluster_id)
			continue;
		if (timeline_is_set(f->parent) &&
		    timelines_has_id(t, other, f->parent))
			return other;
		if (i < one->position && other->origin != TIMELINE_RESET &&
		    other->id.series != f->parent.series &&
		    !timelines_is_other_kubernetes(t, other, one->oldest)) {
			found = other;
			candidates++;
		}
	}
	if (candidates != 1)
		return NULL;
	if (!timeline_is_set(f->parent) && found->last <= f->revision)
		return found;
	return moved_to(t, one, found) ? found : NULL;
}

/* Another tool's restore copies the record with the data.  The record describes
 * only the first timeline that has it. */
static void link_recorded(const struct timelines *t, struct timelines_one *one)
{
	for (size_t i = 0; i < one->position; i++)
		if (timeline_fork_is_same(&t->list[i]->fork, &one->fork))
			return;
	if (one->fork.start != 0)
		set_parent(one, find_recorded(t, one), TIMELINES_RECORDED);
}

static void link_inferred(const struct timelines *t, struct timelines_one *one)
{
	enum timelines_evidence best = TIMELINES_UNRELATED;
	const struct timelines_one *parent = NULL;

	if (one->parent != NULL || is_loss(one))
		return;
	for (size_t i = one->position; i-- > 0; ) {
		const enum timelines_evidence kin = kinship(t, t->list[i], one);

		if (kin > best && t->list[i]->origin != TIMELINE_RESET) {
			best = kin;
			parent = t->list[i];
		}
	}
	set_parent(one, parent, best);
}

/* ---- replacement ---- */

static unsigned char *cell(const struct timelines *t, size_t one, size_t by)
{
	return &t->replaced[one * t->count + by];
}

static enum timelines_evidence replaced_directly(const struct timelines *t,
                                                 const struct timelines_one *a,
                                                 const struct timelines_one *b)
{
	if (moved_to(t, b, a))
		return TIMELINES_RECORDED;
	/* Files from before a fork precede it, whatever their dates are. */
	if (moved_to(t, a, b) || !lineage_is_after(t, b, a) ||
	    b->first <= lineage_shared_until(b, a))
		return TIMELINES_UNRELATED;
	return kinship(t, a, b);
}

/* With equal times, each seems to follow the other, and the list decides. */
static void compare(struct timelines *t, size_t earlier, size_t later)
{
	struct timelines_one *a = t->list[earlier], *b = t->list[later];
	unsigned char *forward = cell(t, earlier, later);
	unsigned char *back = cell(t, later, earlier);

	*forward = (unsigned char)replaced_directly(t, a, b);
	if (*forward == TIMELINES_UNRELATED)
		*back = (unsigned char)replaced_directly(t, b, a);
	a->abandoned |= moved_to(t, b, a);
	a->is_replaced |= *forward != TIMELINES_UNRELATED;
	b->is_replaced |= *back != TIMELINES_UNRELATED;
}

/* One round of the Floyd-Warshall algorithm, for the strongest chain. */
static void chain_through(struct timelines *t, size_t via)
{
	for (size_t i = 0; i < t->count; i++)
		for (size_t k = 0; k < t->count; k++) {
			const unsigned char in = *cell(t, i, via);
			const unsigned char out = *cell(t, via, k);
			const unsigned char weakest = in < out ? in : out;

			if (i != k && weakest > *cell(t, i, k))
				*cell(t, i, k) = weakest;
		}
}

int lineage_build(struct timelines *t, int64_t now_ms, struct err *e)
{
	t->now_ms = now_ms;
	if (timelines_group(t, e) < 0)
		return -1;
	t->replaced = calloc(t->count + 1, t->count + 1);
	if (t->replaced == NULL)
		return err_nomem(e);
	sort(t);
	for (size_t i = 0; i < t->count; i++) {
		infer_origin(t, i);
		link_recorded(t, t->list[i]);
	}
	for (size_t i = 0; i < t->count; i++) {
		link_inferred(t, t->list[i]);
		for (size_t k = 0; k < i; k++)
			compare(t, k, i);
	}
	for (size_t i = 0; i < t->count; i++)
		chain_through(t, i);
	return 0;
}

/* ---- queries ---- */

enum timelines_evidence lineage_replaced(const struct timelines *t,
                                         const struct timelines_one *one,
                                         const struct timelines_one *by)
{
	if (one == NULL || by == NULL)
		return TIMELINES_UNRELATED;
	return *cell(t, one->position, by->position);
}

bool lineage_may_expire(const struct timelines *t,
                        const struct timelines_one *one,
                        const struct timelines_one *own)
{
	return lineage_replaced(t, one, own) >= TIMELINES_PROVEN &&
	       own->origin != TIMELINE_RESET;
}

bool lineage_has_node_files(const struct timelines_one *one,
                            const struct timelines_one *own)
{
	if (one == NULL || own == NULL)
		return one == own;
	if (lineage_shared_until(one, own) != 0)
		return true;
	return one->position <= own->position &&
	       root_of(one, TIMELINES_PROVEN) == root_of(own, TIMELINES_PROVEN);
}

uint64_t lineage_shared_until(const struct timelines_one *one,
                              const struct timelines_one *own)
{
	uint64_t until = UINT64_MAX;

	for (; own != one; own = own->parent) {
		if (own->parent_evidence != TIMELINES_RECORDED)
			return 0;
		if (own->fork.revision < until)
			until = own->fork.revision;
	}
	return until;
}

bool lineage_is_foreign(const struct timelines *t,
                        const struct timelines_one *one,
                        const struct timelines_one *other)
{
	if (other == one || other->is_replaced ||
	    lineage_replaced(t, one, other) != TIMELINES_UNRELATED)
		return false;
	/* A node that watched a damaged member leaves only a change log. */
	return other->newest != NULL || (other->cluster_id != one->cluster_id &&
	                                 !share_node(t, one, other));
}

/* Can `one` be the current timeline? If it has change logs but no usable
 * snapshot, it may belong to another cluster that shares the store, so it
 * qualifies only if it has replaced an earlier timeline. */
static bool is_candidate(const struct timelines *t,
                         const struct timelines_one *one)
{
	if (one->abandoned)
		return false;
	if (one->newest != NULL)
		return true;
	for (size_t i = 0; i < t->item_count; i++)
		if (timeline_precedes(t->items[i].id, one->id) &&
		    t->items[i].timeline != NULL &&
		    t->items[i].timeline->abandoned)
			return true;
	return false;
}

/* A timeline that was replaced seems newer only if a clock was wrong. */
static bool ranks_before(const struct timelines *t,
                         const struct timelines_item *a,
                         const struct timelines_item *b)
{
	if (a->timeline->is_replaced != b->timeline->is_replaced)
		return b->timeline->is_replaced;
	return recency_is_newer(a->until_ms / 1000, b->until_ms / 1000,
	                        t->now_ms / 1000);
}

const struct timelines_one *lineage_current(const struct timelines *t)
{
	const struct timelines_item *best = NULL;

	for (size_t i = t->count; i-- > 0; ) {
		if (!is_candidate(t, t->list[i]))
			continue;
		for (size_t k = 0; k < t->item_count; k++)
			if (t->items[k].timeline == t->list[i] &&
			    (best == NULL ||
			     ranks_before(t, &t->items[k], best)))
				best = &t->items[k];
	}
	return best != NULL ? best->timeline : NULL;
}

const struct timelines_one *
lineage_last_with_data(const struct timelines *t,
                       const struct timelines_one *lost, bool any)
{
	for (size_t i = t->count; i-- > 0; ) {
		const struct timelines_one *one = t->list[i];

		if (one != lost && one->newest != NULL &&
		    one->origin != TIMELINE_RESET &&
		    (any || share_hosts(t, one, lost) ||
		     moved_to(t, lost, one)))
			return one;
	}
	return NULL;
}
