/* timeline_lineage.c - decide which timelines continue one cluster. */
#include "backup/catalog/timeline_lineage.h"

#include <string.h>

#include "backup/catalog/timeline_order.h"

static bool ran_alone(const struct timelines *t,
                      const struct timelines_one *one)
{
	for (size_t i = 0; i < t->count; i++)
		if (t->list[i]->cluster_id != one->cluster_id &&
		    !timeline_order_is_after(t, t->list[i], one) &&
		    !timeline_order_is_after(t, one, t->list[i]))
			return false;
	return true;
}

static bool share_node(const struct timelines *t,
                       const struct timelines_one *a,
                       const struct timelines_one *b)
{
	for (size_t i = 0; i < t->item_count; i++)
		for (size_t k = 0;
		     t->items[i].timeline == a && k < t->item_count; k++)
			if (t->items[k].timeline == b &&
			    strcmp(t->items[i].node, t->items[k].node) == 0)
				return true;
	return false;
}

/* New nodes have no record of the timeline before theirs.  The Kubernetes UID
 * then identifies the cluster.  Without it, a restored etcd continues the
 * cluster on the same hosts, or the only one that was running. */
static bool continues(const struct timelines *t,
                      const struct timelines_one *later,
                      const struct timelines_one *one)
{
	const struct timelines_item *first = later->oldest, *last = one->newest;
	const bool restored = later->origin == TIMELINE_RESTORE ||
		timeline_is_seeded((struct timeline_position){
			first->last, first->raft_index });

	/* timeline_select_check_loss() reports a recognised loss. */
	if (later->origin == TIMELINE_RESET ||
	    later->origin == TIMELINE_ACCEPTED)
		return timelines_share_hosts(t, one, later);
	if (restored && one->origin == TIMELINE_RESET)
		return true;
	if (last != NULL && last->kube_uid_crc != 0 && first->kube_uid_crc != 0)
		return last->kube_uid_crc == first->kube_uid_crc;
	if (restored)
		return later->cluster_id == one->cluster_id ||
		       share_node(t, one, later) || ran_alone(t, one);
	return later->cluster_id == one->cluster_id &&
	       (last == NULL || 2 * first->keys >= last->keys);
}

/* A copy that runs at the same time as its original is another cluster. */
static bool succeeds(const struct timelines *t,
                     const struct timelines_one *later,
                     const struct timelines_one *one)
{
	return later->oldest != NULL &&
	       timeline_order_is_after(t, later, one) &&
	       continues(t, later, one) &&
	       !timeline_order_replaces(t, one, later);
}

bool timeline_lineage_has_successor(const struct timelines *t,
                                    const struct timelines_one *one)
{
	bool is_listed_later = false;   /* decides between equal times */

	for (size_t i = 0; !one->abandoned && i < t->count; i++)
		if (t->list[i] == one)
			is_listed_later = true;
		else if (succeeds(t, t->list[i], one) &&
		         (is_listed_later || !succeeds(t, one, t->list[i])))
			return true;
	return one->abandoned;
}

bool timeline_lineage_is_foreign(const struct timelines *t,
                                 const struct timelines_one *one,
                                 const struct timelines_one *other)
{
	/* A node that watched a damaged member leaves only a change log. */
	if (other == one ||
	    (other->newest == NULL && (other->cluster_id == one->cluster_id ||
	                               share_node(t, one, other))))
		return false;
	return !timeline_lineage_has_successor(t, other) &&
	       !timeline_order_replaces(t, other, one) &&
	       !(timeline_lineage_has_successor(t, one) &&
	         succeeds(t, other, one));
}
