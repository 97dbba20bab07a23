/* node_report.c - describes node files, and selects a snapshot by them. */
#include "restore/cmd/node_report.h"

#include "backup/catalog/lineage.h"
#include "cluster/plan/node_inspect.h"

static void fill(char *out, size_t size, const char *text)
{
	if (out[0] == '\0')
		(void)snprintf(out, size, "%.*s", (int)size - 1, text);
}

int node_report_complete(struct catalog_node *n, const struct buf *tar,
                         struct err *e)
{
	AUTO(strvec_clear) struct strvec missing = STRVEC_INIT;
	AUTO(node_tar_clear) struct node_tar t = NODE_TAR_INIT;
	struct node_inspect_owner owner;
	int rc;

	if (tar->len == 0)
		return 0;
	if (node_tar_parse(&t, tar->data, tar->len, e) < 0)
		return -1;
	node_inspect_owner(&t, &owner);
	fill(n->name, sizeof(n->name), owner.name);
	fill(n->name, sizeof(n->name), "(unknown)");
	fill(n->address, sizeof(n->address), owner.address);
	rc = node_inspect_missing(&t, &missing, e);
	if (n->missing[0] == '\0' && missing.count > 0)
		(void)snprintf(n->missing, sizeof(n->missing), "%.140s%s",
		               missing.list[0],
		               missing.count > 1 ? " and others" : "");
	return rc;
}

int node_report_newest(struct backup_set *set, const char *node,
                       struct snapshot_file *out, struct err *e)
{
	const struct catalog_entry *latest, *en = NULL;
	const struct catalog *c = &set->snapshots;
	AUTO(timelines_clear) struct timelines t = TIMELINES_INIT;
	const struct timelines_one *own;

	if (backup_set_find(set, NULL, &latest, e) < 0 ||
	    catalog_timelines(c, &t, e) < 0)
		return -1;
	own = t.items[latest - c->entries].timeline;
	while ((en = catalog_newest(c, ~0U, en)) != NULL) {
		if (!catalog_node_is(&en->files, node) ||
		    !lineage_has_node_files(t.items[en - c->entries].timeline,
		                            own))
			continue;
		backup_set_file(set, en->store, en->name, out);
		if (catalog_is_usable(en))
			break;
		notice_send(set->notice, "warning: skipping the newer snapshot "
		            "%s, which is %s", out->label,
		            verdict_word(en->verdict));
	}
	if (en == NULL && backup_set_deepen(set, NULL))
		return node_report_newest(set, node, out, e);
	if (catalog_check_latest(c, en, set->label, e) < 0)
		return -1;
	if (en == NULL) {
		(void)err_set(e, ERR_MISSING, "no intact snapshot of the "
		              "current cluster in '%s' has the files of node "
		              "%s", set->label, node);
		(void)err_hint(e, "'lifeboat snapshot list' shows the nodes");
		return backup_set_miss(set, e);
	}
	notice_send(set->notice, "using the newest snapshot of node %s, %s "
	            "(%s); later changes are not part of it", node, out->label,
	            verdict_word(en->verdict));
	return 0;
}
