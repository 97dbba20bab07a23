/* changelog_retention.c - delete change log files that are no longer needed. */
#include "snapshotd/repository/changelog_retention.h"

#include "backup/catalog/recency.h"
#include "backup/changelog/changelog_index.h"
#include "util/base/log.h"

/* Never delete a file that was modified this recently. The file being written
 * receives heartbeats, but its modification time may look a minute old. */
enum { WRITTEN_S = 300 };

static bool is_base(const struct retention_entry *en)
{
	return en->keep && !en->foreign && !en->is_extra &&
	       en->verdict == VERDICT_VERIFIED;
}

/* Return true if no snapshot after `before` has been pruned, or if unproven
 * ones lead up to `since`. The distance to the window is then due to an outage,
 * and only the change log covers it. */
static bool precedes_outage(const struct prune_plan *plan, int64_t before,
                            int64_t since)
{
	for (size_t i = 0; i < plan->count; i++) {
		const struct retention_entry *en = &plan->entries[i];

		if (en->keep && en->time >= before && en->time <= since &&
		    (en->is_recent || (en->verdict == VERDICT_UNPROVEN &&
		                       since - en->time <= plan->pause_s)))
			return true;
	}
	return false;
}

/* Return the earliest time from `from` on at which a node took its last
 * snapshot up to `until`. Any node's snapshot can then start the replay, which
 * matters if one of them is damaged or has a wrong date. */
static int64_t earliest_base(const struct prune_plan *plan, int64_t from,
                             int64_t until)
{
	const struct retention_entry *all = plan->entries;
	int64_t earliest = until;

	for (size_t i = 0; i < plan->count; i++) {
		bool is_last = is_base(&all[i]) && all[i].time >= from &&
		               all[i].time < earliest;

		/* Corrected dates are not in the order of the entries. */
		for (size_t k = 0; is_last && k < plan->count; k++)
			is_last = !is_base(&all[k]) || all[k].time > until ||
			          all[k].time <= all[i].time ||
			          !retention_is_same_node(all[i].node,
			                                  all[k].node);
		if (is_last)
			earliest = all[i].time;
	}
	return earliest;
}

/* Without a verified snapshot, the window starts from an unproven one. Return
 * the time of the oldest one from `from` on, if that is before `end`. */
static int64_t earliest_unproven(const struct prune_plan *plan, int64_t from,
                                 int64_t end)
{
	for (size_t i = 0; i < plan->count; i++) {
		const struct retention_entry *en = &plan->entries[i];

		if (en->keep && !en->foreign && en->time >= from &&
		    en->verdict == VERDICT_UNPROVEN && en->time < end)
			end = en->time;
	}
	return end;
}

int64_t changelog_retention_end(const struct prune_plan *plan, int64_t now,
                                int64_t keep_s, int64_t gap_s)
{
	int64_t since = keep_s > 0 ? now - keep_s : INT64_MIN;
	int64_t after = INT64_MAX, before = INT64_MIN, end;

	for (size_t i = 0; i < plan->count; i++) {
		const struct retention_entry *en = &plan->entries[i];

		if (!is_base(en))
			continue;
		if (en->time > since && en->time < after)
			after = en->time;
		if (en->time <= since && en->time > before)
			before = en->time;
	}
	/* Without a snapshot, keep everything. */
	if (before == INT64_MIN && after == INT64_MAX)
		return INT64_MIN;
	end = after;
	/* Always keep the latest state recoverable. */
	if (before != INT64_MIN &&
	    (after == INT64_MAX || since - before <= gap_s ||
	     precedes_outage(plan, before, since)))
		end = earliest_base(plan, before - gap_s, before);
	else if (keep_s > 0)
		end = earliest_unproven(plan, since - gap_s, end);
	return end < now - WRITTEN_S ? end : now - WRITTEN_S;
}

struct expiry {
	const struct prune_plan *plan;
	const struct prune_scope *scope;
	struct store *store;
	int64_t keep_s;
	/* For each snapshot in the list, the time before which the change logs
	 * with its timeline ID have expired. */
	int64_t *ends;
	int64_t own_end, latest_end;
};

/* Return the end for the snapshots on the timeline of `like`, or with
 * `same_id` for those of its node alone. `bases` has room for the plan's
 * entries. */
static int64_t end_for(const struct expiry *x,
                       const struct timelines_item *like, bool same_id,
                       struct retention_entry *bases)
{
	const struct prune_plan *plan = x->plan;
	const struct timelines *t = &x->scope->timelines;
	struct prune_plan part = { .entries = bases, .pause_s = plan->pause_s };
	const int64_t gap_s = plan->pause_s > x->keep_s ? plan->pause_s
	                                                : x->keep_s;
	int64_t by_nodes, by_store;

	/* The plan has the order of the list, and borrows its names. */
	for (size_t i = 0, k = 0; i < t->item_count && k < plan->count; i++) {
		const struct timelines_item *it = &t->items[i];

		if (plan->entries[k].name != it->name)
			continue;
		if (it->timeline == like->timeline && x->ends[i] != INT64_MIN &&
		    (!same_id || timeline_is_same(it->id, like->id)))
			bases[part.count++] = plan->entries[k];
		k++;
	}
	by_nodes = changelog_retention_end(&part, plan->now, x->keep_s, gap_s);
	/* A copy that was stored before its date is from a fast clock. */
	for (size_t i = 0; x->scope->local != NULL && i < part.count; i++)
		if (bases[i].stored > 0 && bases[i].stored < bases[i].time)
			bases[i].time = bases[i].stored;
	by_store = changelog_retention_end(&part, plan->now, x->keep_s, gap_s);
	return by_store < by_nodes ? by_store : by_nodes;
}

/* A node's logs must also have expired by the dates of its own snapshots, if it
 * has any, because another node's dates may be wrong. */
static void find_end(struct expiry *x, const struct timelines_item *like,
                     struct retention_entry *bases)
{
	const struct timelines *t = &x->scope->timelines;
	const int64_t of_node = end_for(x, like, true, bases);
	int64_t end = end_for(x, like, false, bases);

	if (like->timeline == x->scope->own)
		x->own_end = end;
	if (end > x->latest_end)
		x->latest_end = end;
	if (of_node != INT64_MIN && of_node < end)
		end = of_node;
	for (size_t i = 0; i < t->item_count; i++)
		if (t->items[i].timeline == like->timeline &&
		    timeline_is_same(t->items[i].id, like->id) &&
		    end < x->ends[i])
			x->ends[i] = end;
}

/* Nothing confirms the date of a new timeline's first snapshot. Wait for
 * another node, or for the next scheduled snapshot. */
static bool is_established(const struct expiry *x)
{
	const struct prune_scope *s = x->scope;
	const struct catalog_entry *first = &s->list->entries[s->first];

	for (size_t i = s->first + 1; i < s->end; i++) {
		const struct catalog_entry *en = &s->list->entries[i];
		const int64_t later_s = en->taken - first->taken;

		if (prune_scope_owner(s, i) == PRUNE_SCOPE_OWN &&
		    (!retention_is_same_node(en->node, first->node) ||
		     later_s >= x->keep_s || later_s >= x->plan->pause_s / 3))
			return true;
	}
	return false;
}

/* Return true if the timeline has snapshots of more than one node. */
static bool is_shared(const struct prune_scope *s,
                      const struct timelines_one *one)
{
	const char *first = NULL;

	for (size_t i = 0; i < s->list->count; i++) {
		const char *node = s->list->entries[i].node;

		if (s->timelines.items[i].timeline != one)
			continue;
		if (first == NULL)
			first = node;
		if (!retention_is_same_node(first, node))
			return true;
	}
	return false;
}

/* A fast clock can put a node on a timeline of its own, which seems to have
 * replaced the one that the other nodes are still on. */
static bool is_outnumbered(const struct prune_scope *s, size_t i)
{
	return s->local != NULL && !is_shared(s, s->own) &&
	       is_shared(s, s->timelines.items[i].timeline);
}

static int find_ends(struct expiry *x, struct err *e)
{
	const struct timelines *t = &x->scope->timelines;
	const bool prunes_ancestors = is_established(x);
	AUTO_FREE struct retention_entry *bases = NULL;

	x->ends = calloc(t->item_count + 1, sizeof(*x->ends));
	bases = calloc(x->plan->count + 1, sizeof(*bases));
	if (x->ends == NULL || bases == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < t->item_count; i++) {
		enum prune_scope_owner owner = prune_scope_owner(x->scope, i);

		x->ends[i] = INT64_MIN;
		if (owner == PRUNE_SCOPE_OWN ||
		    (owner == PRUNE_SCOPE_ANCESTOR && prunes_ancestors &&
		     !is_outnumbered(x->scope, i)))
			x->ends[i] = INT64_MAX;
	}
	for (size_t i = 0; i < t->item_count; i++)
		if (x->ends[i] == INT64_MAX)
			find_end(x, &t->items[i], bases);
	return 0;
}

/* Return the end for a change log whose timeline ID is in no snapshot. It is
 * kept as long as any timeline that it may belong to needs it. */
static int64_t end_of_unmatched(const struct expiry *x,
                                const struct changelog_format_head *head)
{
	const struct prune_scope *s = x->scope;
	const bool is_own = head->cluster_id == s->anchor->cluster_id;
	const int64_t began = s->list->entries[s->first].taken + WRITTEN_S;
	const bool is_recent = is_own && head->time_ms / 1000 > began;
	int64_t end = x->own_end;

	if (!is_recent && prune_scope_is_lost(s))
		return INT64_MIN;
	if (!is_own && s->local != NULL &&
	    !timeline_precedes(head->timeline, s->anchor->timeline))
		return INT64_MIN;
	for (size_t i = is_recent ? s->first : 0; i < s->list->count; i++)
		if (s->list->entries[i].cluster_id == head->cluster_id &&
		    prune_scope_owner(s, i) != PRUNE_SCOPE_OWN &&
		    x->ends[i] < end)
			end = x->ends[i];
	return end;
}

static int64_t end_of(const struct expiry *x,
                      const struct changelog_format_head *head)
{
	const struct catalog *list = x->scope->list;

	for (size_t i = 0; i < list->count; i++)
		if (timeline_is_set(head->timeline) &&
		    list->entries[i].cluster_id == head->cluster_id &&
		    timeline_is_same(list->entries[i].timeline, head->timeline))
			return x->ends[i];
	return end_of_unmatched(x, head);
}

/* Return the latest time that the change log `en` can reach. In S3, the listed
 * modification time may be that of the first upload of a growing file. So in a
 * destination, also use the start time in the file's name. Do the same if the
 * clock was set back while the file was open. */
static int64_t reach_of(const struct expiry *x, const struct catalog_entry *en,
                        const struct name *n)
{
	const int64_t full = n->time + CHANGELOG_RETENTION_FILE_S + WRITTEN_S;

	if (recency_is_future(n->time, en->mtime))
		return full;
	return x->scope->local != NULL && full > en->mtime ? full : en->mtime;
}

/* In the snapshot directory, a slow clock also sets the modification times.
 * Return true if the log begins at a higher revision than a snapshot that is
 * dated from `end` on. The log is then newer than its times claim. */
static bool is_backdated(const struct expiry *x,
                         const struct changelog_format_head *head, int64_t end)
{
	const struct catalog *list = x->scope->list;

	for (size_t i = 0; x->scope->local == NULL && i < list->count; i++) {
		const struct catalog_entry *en = &list->entries[i];

		if (catalog_is_usable(en) && timeline_is_set(en->timeline) &&
		    timeline_is_same(en->timeline, head->timeline) &&
		    en->revision < head->after && en->taken >= end &&
		    !recency_is_future(en->taken, x->plan->now))
			return true;
	}
	return false;
}

static bool has_expired(const struct expiry *x, const struct catalog_entry *en)
{
	const struct prune_scope *s = x->scope;
	struct err why = ERR_INIT;
	struct changelog_format_head head;
	struct store_item it;
	struct name n;

	if (!name_parse_changelog(en->name, &n) ||
	    reach_of(x, en, &n) >= x->latest_end)
		return false;
	/* A file that still exists locally could be uploaded again. */
	if (s->local != NULL && !x->plan->shortens_window &&
	    catalog_find(s->local, en->name) != NULL)
		return false;
	if (store_stat(x->store, en->name, &it, &why) == 0 &&
	    changelog_index_head(x->store, &it, &head, &why) == 0) {
		const int64_t end = end_of(x, &head);

		return reach_of(x, en, &n) < end &&
		       !is_backdated(x, &head, end);
	}
	/* Without its header, the file is kept unless it can have only one
	 * owner. Listings and `verify` report the error. */
	return why.kind == ERR_CORRUPT && s->local == NULL &&
	       s->timelines.count == 1 && !prune_scope_is_lost(s);
}

static int remove_expired(const struct expiry *x, uint64_t *out_removed,
                          struct err *e)
{
	struct err one = ERR_INIT;
	int rc = 0;

	for (size_t i = 0; i < x->scope->list->count; i++) {
		const struct catalog_entry *en = &x->scope->list->entries[i];

		if (!has_expired(x, en))
			continue;
		/* The file ends before the snapshot from which its timeline's
		 * recovery window is replayed. */
		if (store_remove(x->store, en->name, &one) == 0) {
			(*out_removed)++;
		} else if (rc == 0 && one.kind != ERR_MISSING) {
			*e = one;
			rc = -1;
		}
	}
	return rc;
}

static int begin(struct expiry *x, const struct settings *s,
                 const struct prune_plan *plan, bool shortens, struct err *e)
{
	*x = (struct expiry){
		.plan = plan, .scope = &plan->scope,
		.keep_s = s->changes_ms / 1000,
		.own_end = INT64_MIN, .latest_end = INT64_MIN,
	};
	if (shortens)
		x->keep_s = PRUNE_PLAN_WINDOW_S;
	return plan->scope.own != NULL ? find_ends(x, e) : 0;
}

int changelog_retention_own_end(const struct settings *s,
                                const struct prune_plan *plan, int64_t *out,
                                struct err *e)
{
	const struct catalog *list = plan->scope.list;
	struct expiry x, least = { .ends = NULL };
	int rc = begin(&x, s, plan, false, e);
	struct name n;

	if (rc == 0)
		rc = begin(&least, s, plan, s->is_default_window, e);
	free(x.ends);
	free(least.ends);
	if (rc < 0)
		return -1;
	/* A lack of space may have removed the files before the oldest one. */
	*out = least.own_end;
	for (size_t i = 0; i < list->count; i++)
		if (name_parse_changelog(list->entries[i].name, &n) &&
		    n.time >= x.own_end && n.time + WRITTEN_S < *out &&
		    retention_is_same_node(n.node, plan->scope.anchor->node))
			*out = n.time + WRITTEN_S;
	return 0;
}

int changelog_retention_remove(const struct settings *s, struct store *store,
                               const struct prune_plan *plan,
                               uint64_t *out_removed, struct err *e)
{
	struct expiry x;
	int rc = begin(&x, s, plan, plan->shortens_window, e);

	x.store = store;
	if (rc == 0 && plan->scope.own != NULL)
		rc = remove_expired(&x, out_removed, e);
	if (plan->shortens_window && *out_removed > 0)
		log_say(LOG_WARN_LINE, "window-shortened", LOG_TEXT("location",
		        store->path != NULL ? store->path : "a destination"));
	free(x.ends);
	return rc;
}
