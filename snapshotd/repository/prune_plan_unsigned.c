/* prune_plan_unsigned.c - let the snapshots from before signing expire.  They
 * are never counted, so a forged one cannot displace another. */
#include "snapshotd/repository/prune_plan.h"

#include <stdlib.h>
#include <string.h>

#include "backup/archive/name.h"

/* Do the signed snapshots alone fill every rule, so that any older one would
 * expire?  Returns 1 or 0. */
static int fills_rules(const struct prune_plan *plan,
                       const struct prune_plan_input *in, struct err *e)
{
	AUTO_FREE struct retention_entry *all =
		calloc(plan->count + 1, sizeof(*all));
	struct retention_sum sum;

	if (all == NULL)
		return err_nomem(e);
	all[0] = (struct retention_entry){
		.name = "", .time = 1, .stored = 1, .verdict = VERDICT_VERIFIED,
	};
	(void)memcpy(all + 1, plan->entries, plan->count * sizeof(*all));
	if (retention_plan(all, plan->count + 1, in->rules, plan->now, &sum,
	                   e) < 0)
		return -1;
	return !all[0].keep;
}

/* Is `en` from before the first signed snapshot, and of the same timeline? */
static bool precedes_signed(const struct prune_scope *s,
                            const struct catalog_entry *en)
{
	if (s->own == NULL || en->kind != CATALOG_UNSIGNED ||
	    en->taken >= s->list->entries[s->first].taken)
		return false;
	for (size_t i = s->first; i < s->end; i++)
		if (prune_scope_owner(s, i) == PRUNE_SCOPE_OWN &&
		    timeline_is_set(en->timeline) &&
		    timeline_is_same(en->timeline,
		                     s->list->entries[i].timeline))
			return true;
	return false;
}

int prune_plan_unsigned_expire(struct prune_plan *plan,
                               const struct prune_plan_input *in, struct err *e)
{
	int is_full = 0;

	for (size_t i = 0, k = 0; i < in->list->count && k < plan->count; i++) {
		const struct catalog_entry *en = &in->list->entries[i];
		struct retention_entry *r = &plan->entries[k];

		if (r->name != en->name)
			continue;
		k++;
		if (r->pinned || !precedes_signed(&plan->scope, en) ||
		    name_is_given(en->name) ||
		    plan->now - en->taken <= in->rules->age_ms / 1000)
			continue;
		if (!is_full && (is_full = fills_rules(plan, in, e)) <= 0)
			return is_full;
		prune_plan_overrule(plan, r, "replaced by signed snapshots");
	}
	return 0;
}
