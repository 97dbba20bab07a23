/* prune_plan.c - apply the retention rules to the catalog of a store. */
#include "snapshotd/repository/prune_plan.h"

#include <stdlib.h>
#include <string.h>

#include "backup/archive/name.h"
#include "backup/catalog/recency.h"
#include "backup/retention/retention_clock.h"
#include "util/base/clock.h"

const char *prune_plan_exemption(const struct settings *s,
                                 const struct prune_scope *scope, size_t i)
{
	return prune_scope_reason(scope, i, s->delete_named);
}

static void add_entry(struct prune_plan *plan,
                      const struct prune_plan_input *in, size_t i)
{
	const struct catalog_entry *en = &in->list->entries[i];
	const struct catalog_entry *original =
		in->local != NULL ? catalog_find(in->local, en->name) : NULL;
	const char *spared = prune_plan_exemption(in->settings, &plan->scope,
	                                          i);

	if (spared == NULL && plan->scope.own == NULL)
		spared = "this node has no intact snapshot of its current "
		         "timeline here";
	plan->entries[plan->count++] = (struct retention_entry){
		.name = en->name, .time = en->taken, .stored = en->mtime,
		.node = en->node, .revision = en->revision, .size = en->size,
		.foreign = !en->ours, .verdict = en->verdict, .spared = spared,
		.is_deferred = catalog_is_deferred(en),
		.pinned = en->pinned || (original != NULL && original->pinned),
	};
}

static int confirm_time(struct prune_plan *plan,
                        const struct prune_plan_input *in, struct err *e)
{
	const struct catalog_entry *anchor = plan->scope.anchor;
	struct retention_clock clock = {
		.node = anchor != NULL ? anchor->node : NULL,
		.now = in->now != 0 ? in->now : clock_wall_ns() / CLOCK_NS,
	};
	struct schedule schedule;

	if (settings_schedule(in->settings, &schedule, e) < 0 ||
	    schedule_allows_age(&schedule, clock.now, &clock.pause_s, e) < 0)
		return -1;
	plan->pause_s = clock.pause_s;
	plan->now = clock.now;
	if (in->trusts_clock)
		return 0;
	plan->now = retention_clock_confirm(&clock, plan->entries, plan->count);
	for (size_t i = 0; i < plan->count; i++) {
		struct retention_entry *r = &plan->entries[i];

		if (r->spared == NULL &&
		    recency_is_future(r->time, plan->now) &&
		    !recency_is_future(r->time, clock.now))
			r->spared = "not counted until other snapshots confirm "
			            "its date";
	}
	return 0;
}

int prune_plan_make(struct prune_plan *out, const struct prune_plan_input *in,
                    struct err *e)
{
	*out = (struct prune_plan)PRUNE_PLAN_INIT;
	if (prune_scope_find(&out->scope, in->list, in->local, e) < 0)
		return -1;
	out->entries = calloc(in->list->count + 1, sizeof(*out->entries));
	if (out->entries == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < in->list->count; i++)
		if (in->list->entries[i].kind != CATALOG_HELPER &&
		    in->list->entries[i].kind != CATALOG_LEFTOVER)
			add_entry(out, in, i);
	if (confirm_time(out, in, e) < 0)
		return -1;
	return retention_plan(out->entries, out->count, in->rules, out->now,
	                      &out->sum, e);
}

/* Has the node of `en` stored a later verified snapshot of its timeline? */
static _Bool is_superseded(const struct catalog *stored,
                           const struct catalog_entry *en)
{
	for (size_t i = 0; i < stored->count; i++) {
		const struct catalog_entry *copy = &stored->entries[i];

		if (copy->verdict == VERDICT_VERIFIED &&
		    timeline_is_set(copy->timeline) &&
		    timeline_is_same(copy->timeline, en->timeline) &&
		    copy->revision > en->revision)
			return 1;
	}
	return 0;
}

/* Is `revision` older than all snapshots that the count or the age keeps? One
 * that was stored before its date only seems recent, due to a fast clock. */
static _Bool precedes_recent(const struct prune_plan *plan, uint64_t revision)
{
	for (size_t i = 0; i < plan->count; i++) {
		const struct retention_entry *r = &plan->entries[i];

		if (r->is_recent && r->revision <= revision &&
		    !recency_is_future(r->time, r->stored))
			return 0;
	}
	return 1;
}

/* A misdated copy expires together with the snapshots that show its true age.
 * Later plans lack those and would keep it, so revisions decide instead. */
_Bool prune_plan_wants_copy(const struct prune_plan *plan,
                            const struct catalog *stored,
                            const struct catalog_entry *en)
{
	for (size_t i = 0; i < plan->count; i++) {
		const struct retention_entry *r = &plan->entries[i];

		if (strcmp(r->name, en->name) != 0)
			continue;
		if (r->is_doubtful && is_superseded(stored, en))
			return !precedes_recent(plan, en->revision);
		return r->keep;
	}
	return 0;
}

/* The nodes' clocks and rounds differ slightly.  Another node may therefore
 * have pruned the oldest copy that this node's count or age still keeps, and
 * with it any others from the same second. */
_Bool prune_plan_was_pruned(const struct prune_plan *plan,
                            const struct catalog *stored,
                            const struct catalog_entry *en)
{
	const struct retention_entry *r = plan->entries;
	const struct retention_entry *end = r + plan->count;
	_Bool has_own = 0, has_other = 0;

	while (r < end &&
	       !(r->is_recent && retention_is_same_node(r->node, en->node)))
		r++;
	if (r == end || en->pinned || r->time != en->taken)
		return 0;
	for (size_t i = 0; i < stored->count; i++) {
		const struct catalog_entry *copy = &stored->entries[i];

		if (!copy->ours || !catalog_is_usable(copy) ||
		    copy->taken < en->taken)
			continue;
		if (retention_is_same_node(copy->node, en->node))
			has_own = 1;
		else
			has_other = 1;
	}
	/* If this node has missed the oldest round that is kept, its copy from
	 * the round before seems to belong to that one. */
	return has_other && (has_own || r->ends_count);
}

int prune_plan_apply(const struct prune_plan *plan, struct store *store,
                     uint64_t *removed, struct err *e)
{
	struct err one = ERR_INIT;
	int rc = 0;

	for (size_t i = 0; i < plan->count; i++) {
		const char *name = plan->entries[i].name;

		if (plan->entries[i].keep)
			continue;
		/* This store has newer verified snapshots of the same timeline,
		 * and it refuses if the file was pinned after the listing. */
		if (store_remove(store, name, &one) == 0) {
			(*removed)++;
			continue;
		}
		if (rc == 0 && one.kind != ERR_MISSING) {
			*e = one;
			rc = err_wrap(e, "prune '%s'", name);
		}
		if (one.kind == ERR_REMOTE || one.kind == ERR_STOPPED)
			break;
	}
	return rc;
}

void prune_plan_clear(struct prune_plan *plan)
{
	prune_scope_clear(&plan->scope);
	free(plan->entries);
	*plan = (struct prune_plan)PRUNE_PLAN_INIT;
}
