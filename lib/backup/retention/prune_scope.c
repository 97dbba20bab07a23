/* prune_scope.c - find this node's timeline among the files of a store. */
#include "backup/retention/prune_scope.h"

#include "backup/archive/name.h"
#include "backup/catalog/lineage.h"
#include "backup/catalog/recency.h"
#include "backup/catalog/timeline_select.h"
#include "backup/retention/retention.h"

/* Return the store's cluster ID if it has only one, or else 0. */
static uint64_t only_cluster_id(const struct catalog *list)
{
	uint64_t only = 0;

	for (size_t i = 0; i < list->count; i++) {
		const struct catalog_entry *en = &list->entries[i];
		uint64_t id = en->restored ? 0 : en->cluster_id;

		if (only != 0 && id != 0 && id != only)
			return 0;
		only = id != 0 ? id : only;
	}
	return only;
}

/* Does `en` have this node's cluster ID, and no restore marker? */
static bool has_own_id(const struct prune_scope *s,
                       const struct catalog_entry *en)
{
	return s->cluster_id != 0 && en->cluster_id == s->cluster_id &&
	       !en->restored;
}

/* Find the last snapshot with the timeline ID of the newest one in `source`. */
static const struct catalog_entry *find_anchor(const struct prune_scope *s,
                                               const struct catalog *source)
{
	const struct catalog_entry *own = catalog_newest(source, CATALOG_USABLE,
	                                                 NULL);

	if (own == NULL || !has_own_id(s, own))
		return NULL;
	for (size_t i = s->list->count; i-- > 0; ) {
		const struct catalog_entry *en = &s->list->entries[i];

		if (has_own_id(s, en) &&
		    timeline_is_same(en->timeline, own->timeline) &&
		    (timeline_is_set(own->timeline) ||
		     strcmp(en->name, own->name) == 0))
			return en;
	}
	return NULL;
}

/* A diverged member can be at any revision. */
static bool is_on_timeline(const struct prune_scope *s, size_t i)
{
	return s->timelines.items[i].timeline == s->own &&
	       s->list->entries[i].verdict != VERDICT_DIVERGED;
}

/* Did any node follow the timeline both before entry `at` and from it on? */
static bool is_bridged(const struct prune_scope *s, size_t at)
{
	const struct catalog_entry *all = s->list->entries;

	for (size_t i = at; i-- > 0; )
		for (size_t k = at; is_on_timeline(s, i) && k < s->list->count;
		     k++)
			if (is_on_timeline(s, k) &&
			    timeline_is_same(all[i].timeline, all[k].timeline))
				return true;
	return false;
}

/* Grouping joins files unless they contradict each other, which is not enough
 * for a deletion. Where all nodes were replaced at once, also end the range if
 * the revision fell, or if a snapshot that might show this is unreadable. */
static void find_range(struct prune_scope *s)
{
	uint64_t reached = 0;
	bool unreadable = false;

	for (size_t i = 0; i < s->list->count; i++) {
		const struct catalog_entry *en = &s->list->entries[i];

		unreadable |= catalog_is_unknown(en) ||
		              en->kind == CATALOG_DAMAGED ||
		              en->kind == CATALOG_NO_INDEX;
		if (!is_on_timeline(s, i))
			continue;
		if (reached == 0 || ((unreadable || en->revision < reached) &&
		                     !is_bridged(s, i))) {
			if (en > s->anchor) {
				s->end = i;
				return;
			}
			s->first = i;
		}
		reached = en->revision;
		unreadable = false;
	}
}

static bool is_own(const struct prune_scope *s, size_t i)
{
	if (s->own == NULL || s->timelines.items[i].timeline != s->own)
		return false;
	return !is_on_timeline(s, i) || (i >= s->first && i < s->end);
}

/* Have other nodes found etcd empty since this node's last snapshot? */
static bool has_missed_loss(const struct prune_scope *s)
{
	const struct timelines_one *empty = timeline_select_lost(&s->timelines);

	return s->local != NULL && empty != NULL && !prune_scope_is_lost(s) &&
	       empty->cluster_id == s->anchor->cluster_id &&
	       empty->from_ms / 1000 > s->anchor->taken;
}

int prune_scope_find(struct prune_scope *out, const struct catalog *list,
                     const struct catalog *local, struct err *e)
{
	const struct catalog *source = local != NULL ? local : list;

	*out = (struct prune_scope){
		.list = list, .local = local, .end = list->count,
		.cluster_id = catalog_cluster_id(source),
	};
	if (catalog_timelines(list, &out->timelines, e) < 0)
		return -1;
	if (out->cluster_id == 0) {
		out->cluster_id = only_cluster_id(list);
		source = list;
	}
	out->anchor = find_anchor(out, source);
	if (out->anchor == NULL)
		return 0;
	out->own = out->timelines.items[out->anchor - list->entries].timeline;
	if (has_missed_loss(out)) {
		out->anchor = NULL;
		out->own = NULL;
		return 0;
	}
	find_range(out);
	for (size_t i = 0; i < list->count; i++)
		out->shares_id |= has_own_id(out, &list->entries[i]) &&
		                  !is_own(out, i);
	return 0;
}

void prune_scope_clear(struct prune_scope *s)
{
	timelines_clear(&s->timelines);
	*s = (struct prune_scope)PRUNE_SCOPE_INIT;
}

bool prune_scope_is_lost(const struct prune_scope *s)
{
	return s->own != NULL && s->own->origin == TIMELINE_RESET;
}

enum prune_scope_owner prune_scope_owner(const struct prune_scope *s, size_t i)
{
	const struct timelines_one *one = s->timelines.items[i].timeline;

	if (is_own(s, i))
		return PRUNE_SCOPE_OWN;
	if (!lineage_may_expire(&s->timelines, one, s->own))
		return PRUNE_SCOPE_OTHER;
	/* In a destination, other nodes may have stayed on that timeline. */
	if (s->local != NULL &&
	    recency_is_future(one->until_ms / 1000, s->own->from_ms / 1000))
		return PRUNE_SCOPE_OTHER;
	return PRUNE_SCOPE_ANCESTOR;
}

const char *prune_scope_exemption(const struct prune_scope *s, size_t i)
{
	const struct catalog_entry *en = &s->list->entries[i];

	if (!en->ours || s->cluster_id == 0)
		return NULL;
	if (en->cluster_id == 0)
		return s->timelines.count > 1 || s->shares_id
		       ? "its cluster is unknown" : NULL;
	if (has_own_id(s, en) && (s->own == NULL || is_own(s, i)))
		return NULL;
	return en->restored ? PRUNE_SCOPE_BEFORE_RESTORE
	                    : PRUNE_SCOPE_OTHER_CLUSTER;
}

/* Nodes on their first timeline did not see the loss themselves. */
static bool loss_is_inferred(const struct prune_scope *s)
{
	return s->timelines.count > 1 && s->own->id.number <= 1 &&
	       (s->own->origin == TIMELINE_RESET ||
	        s->own->origin == TIMELINE_ACCEPTED);
}

/* Without the snapshots that show how this timeline began, a new cluster that
 * has outgrown a lost one would look like its continuation.  Keep the first of
 * each node that was there at the start, so that one lost object does not
 * remove the evidence, and the first that records the acceptance of a loss. */
static bool marks_start(const struct prune_scope *s, size_t i)
{
	const struct catalog_entry *all = s->list->entries;
	bool starts = all[i].taken - all[s->first].taken <= RETENTION_ROUND_S;
	bool accepts = all[i].origin == TIMELINE_ACCEPTED;

	if (!is_own(s, i) || (!s->shares_id && !loss_is_inferred(s)))
		return false;
	for (size_t k = s->first; k < i; k++) {
		if (!is_own(s, k) || !catalog_is_usable(&all[k]))
			continue;
		starts &= strcmp(all[k].node, all[i].node) != 0;
		accepts &= all[k].origin != TIMELINE_ACCEPTED;
	}
	return starts || accepts;
}

const char *prune_scope_reason(const struct prune_scope *s, size_t i,
                               bool deletes_named)
{
	const struct catalog_entry *en = &s->list->entries[i];
	const char *reason = prune_scope_exemption(s, i);

	if (reason != NULL || !en->ours)
		return reason;
	if (name_is_given(en->name) && !deletes_named)
		return "named";
	return marks_start(s, i) ? "first of its timeline" : NULL;
}

const char *prune_scope_spared(const char *reason)
{
	if (reason != NULL && strcmp(reason, PRUNE_SCOPE_BEFORE_RESTORE) == 0)
		return "of before a restore";
	if (reason != NULL && strcmp(reason, PRUNE_SCOPE_OTHER_CLUSTER) == 0)
		return "of another cluster";
	return reason;
}
