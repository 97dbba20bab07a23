/* timelines.c - group snapshots and change logs into timelines. */
#include "backup/catalog/timelines.h"

#include "util/base/array.h"
#include "util/base/crc32c.h"

int timelines_add(struct timelines *t, const struct timelines_item *item,
                  struct err *e)
{
	if (ARRAY_RESERVE(t->items, t->item_count, t->item_room, e) < 0)
		return -1;
	t->items[t->item_count] = *item;
	t->items[t->item_count++].timeline = NULL;
	return 0;
}

void timelines_clear(struct timelines *t)
{
	for (size_t i = 0; i < t->count; i++)
		free(t->list[i]);
	for (size_t o = 0; o < TIMELINES_ORDERS; o++)
		free(t->sorted[o]);
	free(t->list);
	free(t->replaced);
	free(t->items);
	*t = (struct timelines)TIMELINES_INIT;
}

/* ---- evidence that two files are from different histories ---- */

static struct timeline_position position(const struct timelines_item *it)
{
	return (struct timeline_position){ it->last, it->raft_index };
}

bool timelines_can_compare(const struct timelines_item *a,
                           const struct timelines_item *b)
{
	return a->hash != 0 && b->hash != 0 && a->last == b->last &&
	       a->hash_compact_revision == b->hash_compact_revision;
}

/* Are the dates of one node's snapshots `a` and `b` in the opposite order of
 * their Raft indexes?  Then `a` is dated too early, or `b` too late. */
static bool is_inverted(const struct timelines_item *a,
                        const struct timelines_item *b)
{
	return a->usable && b->usable && timeline_is_set(a->id) &&
	       timeline_is_same(a->id, b->id) && a->from_ms < b->from_ms &&
	       a->raft_index > b->raft_index;
}

/* Has the node of `it` gone past `other`, in both time and Raft index, without
 * leaving its timeline? */
static bool overtakes(const struct timelines *t,
                      const struct timelines_item *it,
                      const struct timelines_item *other)
{
	for (size_t i = 0; timeline_is_set(it->id) && i < t->item_count; i++) {
		const struct timelines_item *next = &t->items[i];

		if (next->usable && timeline_is_same(next->id, it->id) &&
		    next->from_ms > other->from_ms &&
		    next->raft_index >= other->raft_index)
			return true;
	}
	return false;
}

/* A snapshot existed when it was stored, whatever its node's clock said. */
static int64_t existed_ms(const struct timelines_item *it)
{
	return it->stored_ms != 0 && it->stored_ms < it->from_ms
	       ? it->stored_ms : it->from_ms;
}

/* Return true if the later snapshot has less than half the Raft index of the
 * earlier one, which indicates a restore. This relies on dates, because a node
 * that was added after the restore has no record of the old timeline.
 *
 * The dates do not count if they are contradicted: by the times of storage, by
 * one node's own Raft indexes, or because each node has a further snapshot that
 * is newer than the other node's in both date and Raft index. */
static bool log_restarted(const struct timelines *t,
                          const struct timelines_item *earlier,
                          const struct timelines_item *later)
{
	if (earlier->from_ms >= later->from_ms ||
	    existed_ms(earlier) > existed_ms(later) || later->raft_index == 0 ||
	    later->raft_index >= earlier->raft_index / 2)
		return false;
	for (size_t i = 0; i < t->item_count; i++)
		if (is_inverted(earlier, &t->items[i]) ||
		    is_inverted(&t->items[i], later))
			return false;
	return !overtakes(t, earlier, later) || !overtakes(t, later, earlier);
}

static bool snapshots_conflict(const struct timelines *t,
                               const struct timelines_item *a,
                               const struct timelines_item *b)
{
	if (a->restored != b->restored && strcmp(a->node, b->node) == 0)
		return true;
	/* A diverged member differs without being on another timeline. */
	if (!a->usable || !b->usable)
		return false;
	return timeline_contradicts(position(a), position(b)) ||
	       log_restarted(t, a, b) || log_restarted(t, b, a) ||
	       (timelines_can_compare(a, b) && a->hash != b->hash);
}

/* A node can leave a timeline and come back to it: a restore is rolled back, or
 * a wiped member rejoins.  Its Raft log then continues where it had been.  The
 * log of a restored etcd can reach that index too, but its rows differ. */
static bool resumes(const struct timelines_item *earlier,
                    const struct timelines_item *later)
{
	if (later->id.number - earlier->id.number < 2 ||
	    later->first < earlier->last ||
	    (later->differs & timeline_differs_bit(earlier->id, later->id)))
		return false;
	if (!earlier->usable || !later->usable)
		return true;
	return (earlier->origin == TIMELINE_RESET) ==
	       (later->origin == TIMELINE_RESET) &&
	       later->raft_index >= earlier->raft_index +
	                            (later->last - earlier->last);
}

/* Was etcd empty on a node after that node had logged changes?  If the earlier
 * snapshots are of a new etcd too, nothing else shows the loss. */
static bool has_lost(const struct timelines_item *log,
                     const struct timelines_item *snapshot)
{
	return snapshot->origin == TIMELINE_RESET &&
	       snapshot->last < log->last &&
	       snapshot->from_ms > log->until_ms &&
	       strcmp(snapshot->node, log->node) == 0;
}

static bool conflict(const struct timelines *t, const struct timelines_item *a,
                     const struct timelines_item *b, bool may_resume)
{
	if (timeline_precedes(a->id, b->id))
		return !may_resume || !resumes(a, b);
	if (timeline_precedes(b->id, a->id))
		return !may_resume || !resumes(b, a);
	if (timeline_is_set(a->id) && timeline_is_same(a->id, b->id))
		return false;
	if (a->is_log != b->is_log)
		return a->is_log ? has_lost(a, b) : has_lost(b, a);
	if (!a->is_log)
		return snapshots_conflict(t, a, b);
	/* A node logs each revision of a timeline only once, so its change logs
	 * are from different timelines if their revisions overlap, unless they
	 * are copies in two stores. */
	return a->first < b->last && b->first < a->last &&
	       strcmp(a->node, b->node) == 0 && strcmp(a->name, b->name) != 0;
}

/* Snapshots come first, because they hold more evidence than change logs. */
static int compare(const void *a, const void *b, void *order)
{
	const struct timelines_item *x = *(struct timelines_item *const *)a;
	const struct timelines_item *y = *(struct timelines_item *const *)b;
	const enum timelines_order o = *(enum timelines_order *)order;

	if (o == TIMELINES_BY_FIRST && x->first != y->first)
		return x->first < y->first ? -1 : 1;
	if (o == TIMELINES_BY_LAST && x->last != y->last)
		return x->last < y->last ? -1 : 1;
	if (x->is_log != y->is_log)
		return x->is_log - y->is_log;
	if (x->from_ms != y->from_ms)
		return x->from_ms < y->from_ms ? -1 : 1;
	return (x > y) - (x < y);
}

/* Merge the files of two leaders in one order, and compare each with the last
 * ones of each kind from the other leader.  Revisions and Raft indexes only
 * grow under one ID, so distant files conflict only if nearer ones do too. */
static bool neighbours_conflict(const struct timelines *t,
                                struct timelines_item *at[2],
                                enum timelines_order o, bool may_resume)
{
	enum { KINDS = 3, NEAR = 8, SLOTS = KINDS * NEAR };
	const struct timelines_item *seen[2][SLOTS] = { { NULL } };
	size_t count[2][KINDS] = { { 0 } };

	while (at[0] != NULL || at[1] != NULL) {
		const bool side = at[0] == NULL ||
			(at[1] != NULL && compare(&at[0], &at[1], &o) > 0);
		const struct timelines_item *it = at[side];
		const size_t kind = it->is_log ? 2 : it->usable;

		for (size_t i = 0; i < SLOTS; i++)
			if (seen[!side][i] != NULL &&
			    conflict(t, it, seen[!side][i], may_resume))
				return true;
		seen[side][kind * NEAR + count[side][kind]++ % NEAR] = it;
		at[side] = it->next[o];
	}
	return false;
}

static bool groups_conflict(const struct timelines *t,
                            const struct timelines_item *a,
                            const struct timelines_item *b, bool may_resume)
{
	if (a->next[TIMELINES_BY_TIME] == NULL &&
	    b->next[TIMELINES_BY_TIME] == NULL)
		return conflict(t, a, b, may_resume);
	for (enum timelines_order o = 0; o < TIMELINES_ORDERS; o++) {
		struct timelines_item *at[] = { a->head[o], b->head[o] };

		if (neighbours_conflict(t, at, o, may_resume))
			return true;
	}
	return false;
}

/* ---- grouping ---- */

/* Files with the same timeline ID are assigned to a timeline as a group.
 * `leader` is the file that represents the group. */
static bool goes_with(const struct timelines_item *it,
                      const struct timelines_item *leader)
{
	return it == leader || (timeline_is_set(leader->id) &&
	                        timeline_is_same(it->id, leader->id) &&
	                        it->cluster_id == leader->cluster_id);
}

bool timelines_has_id(const struct timelines *t,
                      const struct timelines_one *one, struct timeline_id id)
{
	for (size_t i = 0; i < t->item_count; i++)
		if (t->items[i].timeline == one &&
		    timeline_is_same(t->items[i].id, id))
			return true;
	return false;
}

bool timelines_is_restore(const struct timelines_one *one)
{
	return one->origin == TIMELINE_RESTORE ||
	       (one->oldest != NULL &&
	        timeline_is_seeded(position(one->oldest)));
}

/* These restores use a new token each time, so their record is unique. */
static bool is_same_cluster_restore(const struct timeline_fork *a,
                                    const struct timeline_fork *b)
{
	return timeline_fork_is_same(a, b) &&
	       (strcmp(a->cause, "cluster") == 0 ||
	        strcmp(a->cause, "rebuild") == 0);
}

/* May the files of `leader`, which have a newer timeline ID, rejoin the earlier
 * timeline `one`? Only a Raft index can show that etcd returned to it. A usable
 * snapshot records that index. A change log instead records the daemon's
 * conclusion in `resumed`, because a shared destination may lack that node's
 * snapshots.
 *
 * If `one` began with a restore, the index is not enough: a second restore to
 * an earlier revision reaches the same revisions with a higher index. The fork
 * record or another node's files must then show that `one` continued: to a
 * higher revision or, if etcd is idle, to a later time. */
static bool can_resume(const struct timelines *t,
                       const struct timelines_one *one,
                       const struct timelines_item *leader)
{
	const struct timeline_id resumed = {
		leader->id.series, leader->resumed,
	};

	if (leader->usable)
		return !timelines_is_restore(one) ||
		       one->last > leader->last ||
		       (one->last == leader->last &&
		        one->until_ms > leader->from_ms) ||
		       is_same_cluster_restore(&one->fork, &leader->fork);
	return timeline_is_set(resumed) && timelines_has_id(t, one, resumed);
}

/* One match is enough, because the UID also changes if all keys are deleted. */
bool timelines_is_other_kubernetes(const struct timelines *t,
                                   const struct timelines_one *one,
                                   const struct timelines_item *leader)
{
	const struct timelines_item *all = t->items;
	uint32_t checked = 0;
	bool differs = false;

	for (size_t i = 0; i < t->item_count; i++) {
		if (all[i].kube_uid_crc == 0 || !goes_with(&all[i], leader) ||
		    all[i].kube_uid_crc == checked)
			continue;
		checked = all[i].kube_uid_crc;
		for (size_t k = 0; k < t->item_count; k++) {
			if (all[k].kube_uid_crc == 0 || all[k].timeline != one)
				continue;
			if (all[k].kube_uid_crc == all[i].kube_uid_crc)
				return false;
			differs = true;
		}
	}
	return differs;
}

/* A missing record proves nothing, because older releases omit it. */
static bool is_other_restore(const struct timelines *t,
                             const struct timelines_one *one,
                             const struct timeline_fork *f)
{
	if (one->fork.start != 0)
		return f->start != 0 && !timeline_fork_is_same(&one->fork, f);
	return timeline_is_set(f->parent) &&
	       timelines_has_id(t, one, f->parent);
}

/* Did the node of `leader` leave `one` for data that it has now lost?  One
 * emptied etcd looks like another, down to its cluster ID. */
static bool is_later_loss(const struct timelines *t,
                          const struct timelines_one *one,
                          const struct timelines_item *leader)
{
	bool was_on = false, has_lost_more = false;

	if (!leader->usable || leader->origin == TIMELINE_RESTORE)
		return false;
	for (size_t i = 0; i < t->item_count; i++) {
		const struct timelines_item *it = &t->items[i];

		if (it->timeline == NULL || strcmp(it->node, leader->node) != 0)
			continue;
		was_on |= it->timeline == one;
		has_lost_more |= it->from_ms > one->until_ms &&
		                 it->from_ms < leader->from_ms &&
		                 it->keys > 2 * leader->keys &&
		                 !timeline_precedes(it->id, one->id);
	}
	return was_on && has_lost_more;
}

static bool fits(const struct timelines *t, const struct timelines_one *one,
                 const struct timelines_item *leader)
{
	const bool may_resume = can_resume(t, one, leader);

	if (one->cluster_id != leader->cluster_id ||
	    is_other_restore(t, one, &leader->fork) ||
	    is_later_loss(t, one, leader) ||
	    timelines_is_other_kubernetes(t, one, leader))
		return false;
	for (size_t i = 0; i < t->item_count; i++)
		if (t->items[i].timeline == one && t->items[i].leads &&
		    groups_conflict(t, leader, &t->items[i], may_resume))
			return false;
	return true;
}

/* Count the snapshots of `one` that were taken while `log` was written.  The
 * clock only ranks the candidates here; the rows decide during a replay. */
static size_t count_within(const struct timelines *t,
                           const struct timelines_one *one,
                           const struct timelines_item *log)
{
	size_t n = 0;

	for (size_t i = 0; i < t->item_count; i++) {
		const struct timelines_item *it = &t->items[i];

		n += it->timeline == one && !it->is_log &&
		     it->last >= log->first && it->last <= log->last &&
		     it->from_ms + 999 >= log->from_ms &&
		     it->from_ms <= log->until_ms;
	}
	return n;
}

static struct timelines_one *find_timeline(const struct timelines *t,
                                           const struct timelines_item *leader)
{
	struct timelines_one *best = NULL;
	size_t best_score = 0;

	for (size_t i = 0; i < t->count; i++) {
		struct timelines_one *one = t->list[i];
		size_t score = 0;

		if (!fits(t, one, leader))
			continue;
		if (leader->is_log)
			score = 2 * count_within(t, one, leader) +
			        (one->from_ms <= leader->until_ms);
		/* The later one wins a tie.  IDs are surer than dates. */
		if (best == NULL || score > best_score ||
		    (score == best_score &&
		     !timeline_precedes(one->id, best->id))) {
			best = one;
			best_score = score;
		}
	}
	return best;
}

/* Start a timeline. Until a file with an ID joins it, its ID is derived from
 * the name of its first file. */
static struct timelines_one *begin(struct timelines *t,
                                   const struct timelines_item *leader)
{
	struct timelines_one *one, **list = array_grow(
		t->list, t->count, &t->room, sizeof(struct timelines_one *));

	if (list == NULL)
		return NULL;
	t->list = list;
	one = malloc(sizeof(*one));
	if (one == NULL)
		return NULL;
	*one = (struct timelines_one){
		.id.series = crc32c_update(0, leader->name,
		                           strlen(leader->name)),
		.cluster_id = leader->cluster_id,
		.first = leader->first, .last = leader->last,
		.from_ms = leader->from_ms, .until_ms = leader->until_ms,
	};
	list[t->count++] = one;
	return one;
}

static void join(struct timelines_one *one, struct timelines_item *it)
{
	const bool has_data = it->usable || it->is_log;

	it->timeline = one;
	if (!timeline_is_set(one->id) && timeline_is_set(it->id))
		one->id = it->id;
	/* A diverged member can be at any revision. */
	if (has_data && it->first < one->first)
		one->first = it->first;
	if (has_data && it->last > one->last)
		one->last = it->last;
	if (it->from_ms < one->from_ms)
		one->from_ms = it->from_ms;
	if (it->until_ms > one->until_ms)
		one->until_ms = it->until_ms;
	/* A node that returns to a timeline does not change how it began. */
	if (it->origin > one->origin && (it->origin != TIMELINE_RESTORE ||
	                                 !timeline_precedes(one->id, it->id)))
		one->origin = it->origin;
	if (!it->usable)
		return;
	if (one->fork.start == 0)
		one->fork = it->fork;
	/* An etcd that started empty has no record. */
	if (one->fork.start != 0)
		one->origin = TIMELINE_RESTORE;
	if (one->oldest == NULL || it->last < one->oldest->last)
		one->oldest = it;
	if (one->newest == NULL || it->last >= one->newest->last)
		one->newest = it;
}

static struct timelines_item *link_group(const struct timelines *t,
                                         struct timelines_item *leader,
                                         enum timelines_order o)
{
	struct timelines_item *head = NULL;

	if (!timeline_is_set(leader->id))
		return leader;
	for (size_t i = t->item_count; i-- > 0; )
		if (goes_with(t->sorted[o][i], leader)) {
			t->sorted[o][i]->next[o] = head;
			head = t->sorted[o][i];
		}
	return head;
}

static int assign(struct timelines *t, struct timelines_item *leader,
                  struct err *e)
{
	struct timelines_one *one;

	for (enum timelines_order o = 0; o < TIMELINES_ORDERS; o++)
		leader->head[o] = link_group(t, leader, o);
	one = find_timeline(t, leader);
	if (one == NULL)
		one = begin(t, leader);
	if (one == NULL)
		return err_nomem(e);
	leader->leads = true;
	for (size_t i = 0; i < t->item_count; i++)
		if (goes_with(&t->items[i], leader))
			join(one, &t->items[i]);
	return 0;
}

int timelines_group(struct timelines *t, struct err *e)
{
	const size_t size = sizeof(struct timelines_item *);

	for (enum timelines_order o = 0; o < TIMELINES_ORDERS; o++) {
		t->sorted[o] = calloc(t->item_count + 1, size);
		if (t->sorted[o] == NULL)
			return err_nomem(e);
		for (size_t i = 0; i < t->item_count; i++)
			t->sorted[o][i] = &t->items[i];
		qsort_r(t->sorted[o], t->item_count, size, compare, &o);
	}
	for (size_t i = 0; i < t->item_count; i++) {
		struct timelines_item *it = t->sorted[TIMELINES_BY_TIME][i];

		if (it->cluster_id != 0 && it->timeline == NULL &&
		    assign(t, it, e) < 0)
			return -1;
	}
	return 0;
}

size_t timelines_in_cluster(const struct timelines *t, uint64_t cluster_id)
{
	size_t n = 0;

	for (size_t i = 0; i < t->count; i++)
		n += t->list[i]->cluster_id == cluster_id;
	return n;
}
