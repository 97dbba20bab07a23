/* inventory_nodes.c - what each node has contributed to a store. */

#include "snapshotd/upload/inventory.h"
#include "util/base/str.h"

/* A change log may trail the others by this much more than two uploads. */
enum { LOG_SLACK_MS = 300000 };

const struct inventory_node *inventory_nodes_find(const struct inventory *v,
                                                  const char *name)
{
	char own[NAME_NODE_MAX + 1];

	name_node(name, own);
	for (size_t i = 0; i < v->node_count; i++)
		if (strcmp(v->nodes[i].name, own) == 0)
			return &v->nodes[i];
	return NULL;
}

/* Find or add a node.  Returns NULL if the list is full. */
static struct inventory_node *add(struct inventory *v, const char *name)
{
	const struct inventory_node *found = inventory_nodes_find(v, name);

	if (found != NULL)
		return &v->nodes[found - v->nodes];
	if (v->node_count == INVENTORY_NODES)
		return NULL;
	v->nodes[v->node_count] = (struct inventory_node){ .snapshot_at = 0 };
	name_node(name, v->nodes[v->node_count].name);
	return &v->nodes[v->node_count++];
}

static void add_logs(struct inventory *v, const struct recovery_points *m,
                     const struct timelines_one *one)
{
	for (size_t i = 0; i < m->changes.count; i++) {
		const struct changelog_index_chain *c = &m->changes.chains[i];
		struct inventory_node *n =
			recovery_points_timeline(m, c) == one ? add(v, c->node)
			                                      : NULL;

		if (n == NULL || (n->until_ms != 0 && c->last <= n->last))
			continue;
		n->after = c->after;
		n->last = c->last;
		n->until_ms = c->until_ms;
		n->is_damaged = c->damaged;
	}
}

/* Return the members that the newest snapshot lists. */
static const char *add_snapshots(struct inventory *v,
                                 const struct recovery_points *m,
                                 const struct timelines_one *one)
{
	const char *members = NULL;

	for (size_t i = m->snapshots->count; i-- > 0; ) {
		const struct catalog_entry *en = &m->snapshots->entries[i];
		struct inventory_node *n;

		if (m->timelines.items[i].timeline != one || !en->ours ||
		    !catalog_is_usable(en))
			continue;
		if (members == NULL)
			members = en->members;
		n = add(v, en->node);
		if (n == NULL || n->snapshot_at != 0)
			continue;
		n->snapshot_at = en->taken;
		n->verdict = en->verdict;
		n->recipients = en->recipients;
		n->files = en->files;
		(void)strcpy(n->member, en->member);
	}
	return members != NULL ? members : "";
}

/* Compare the nodes with each other, because all of them may be lost. */
static size_t mark_active(struct inventory *v,
                          const struct inventory_options *o)
{
	size_t count = 0;

	for (struct inventory_node *n = v->nodes; n < v->nodes + v->node_count;
	     n++) {
		if (n->until_ms != 0)
			n->is_active = v->until_ms - n->until_ms <=
			               LOG_SLACK_MS + 2 * o->upload_every_ms;
		else
			n->is_active = v->snapshot_at - n->snapshot_at <=
			               o->snapshot_slack_s;
		count += n->is_active;
	}
	return count;
}

static bool has_member(const struct inventory *v, const char *name)
{
	for (size_t i = 0; i < v->node_count; i++)
		if (strcmp(v->nodes[i].member, name) == 0)
			return true;
	return inventory_nodes_find(v, name) != NULL;
}

/* A single node that is not evidently a member's host may be a pod or a job
 * that backs up the whole cluster. */
static bool runs_on_members(const struct inventory *v, const char *members)
{
	return v->node_count != 1 || v->nodes[0].files.name[0] != '\0' ||
	       str_list_has(members, ",", v->nodes[0].name);
}

/* Drop the nodes that have left the cluster, and add the members that have no
 * backups.  Nodes need not be named like their members, so names decide only if
 * there are fewer active nodes than members. */
static void match_members(struct inventory *v, const char *members,
                          size_t active)
{
	const char *at = members, *item;
	size_t len, count = 0, kept = 0;
	char name[64];

	for (size_t i = 0; i < v->node_count; i++)
		if (v->nodes[i].is_active ||
		    str_list_has(members, ",", v->nodes[i].name) ||
		    str_list_has(members, ",", v->nodes[i].member))
			v->nodes[kept++] = v->nodes[i];
	v->node_count = kept;
	if (!runs_on_members(v, members))
		return;
	while (str_list_next(&at, ",", &item, &len))
		count++;
	for (at = members;
	     active < count && str_list_next(&at, ",", &item, &len); ) {
		str_copy_upto(name, sizeof(name), item, len);
		if (!has_member(v, name))
			(void)add(v, name);
	}
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct inventory_node *)a)->name,
	              ((const struct inventory_node *)b)->name);
}

void inventory_nodes_read(struct inventory *out,
                          const struct recovery_points *m,
                          const struct timelines_one *one,
                          const struct inventory_options *o)
{
	const char *members;

	add_logs(out, m, one);
	members = add_snapshots(out, m, one);
	match_members(out, members, mark_active(out, o));
	qsort(out->nodes, out->node_count, sizeof(out->nodes[0]), by_name);
}

unsigned inventory_nodes_turn(const struct inventory *v, const char *name,
                              unsigned *out_turn)
{
	char own[NAME_NODE_MAX + 1];
	unsigned count = 1;

	name_node(name, own);
	*out_turn = 0;
	for (size_t i = 0; i < v->node_count; i++) {
		const int order = strcmp(v->nodes[i].name, own);

		count += v->nodes[i].is_active && order != 0;
		*out_turn += v->nodes[i].is_active && order < 0;
	}
	return count;
}

bool inventory_nodes_disagree(const struct inventory *v,
                              const struct inventory_node *out[2])
{
	for (size_t i = 0; i < v->node_count; i++)
		for (size_t k = 0; k < i; k++) {
			out[0] = &v->nodes[k];
			out[1] = &v->nodes[i];
			if (out[0]->is_active && out[0]->snapshot_at != 0 &&
			    out[1]->is_active && out[1]->snapshot_at != 0 &&
			    recipients_differ(&out[0]->recipients,
			                      &out[1]->recipients))
				return true;
		}
	return false;
}

const struct inventory_node *
inventory_nodes_incomplete(const struct inventory *v)
{
	const struct inventory_node *found = NULL;

	for (size_t i = 0; i < v->node_count; i++) {
		if (!v->nodes[i].is_active || v->nodes[i].files.name[0] == '\0')
			continue;
		found = &v->nodes[i];
		if (found->files.missing[0] == '\0')
			return NULL;
	}
	return found;
}
