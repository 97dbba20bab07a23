/* other_cluster.c - compare a store's timelines with this node's. */
#include "snapshotd/upload/other_cluster.h"

#include "backup/catalog/lineage.h"
#include "backup/store/store_recent.h"
#include "snapshotd/repository/repository.h"

bool other_cluster_find(const struct timelines *t,
                        const struct timelines_one *one,
                        char out[OTHER_CLUSTER_TEXT])
{
	for (size_t i = t->count; i-- > 0; ) {
		const struct timelines_one *other = t->list[i];

		if (other->newest == NULL || !lineage_is_foreign(t, one, other))
			continue;
		(void)snprintf(out, OTHER_CLUSTER_TEXT, "it has backups of "
		               "another cluster (ID %" PRIx64 ", node %.64s), "
		               "so 'latest' is ambiguous; "
		               OTHER_CLUSTER_ADVICE, other->cluster_id,
		               other->newest->node);
		return true;
	}
	return false;
}

/* Only a snapshot can show whether etcd was restored from these backups. */
static bool find_by_id(const struct timelines *t, uint64_t cluster_id,
                       char out[OTHER_CLUSTER_TEXT])
{
	const struct timelines_one *last = NULL;

	for (size_t i = t->count; i-- > 0; ) {
		const struct timelines_one *one = t->list[i];

		if (one->newest == NULL)
			continue;
		if (cluster_id == 0 || one->cluster_id == cluster_id)
			return other_cluster_find(t, one, out);
		if (last == NULL)
			last = one;
	}
	if (last == NULL)
		return false;
	(void)snprintf(out, OTHER_CLUSTER_TEXT, "it has backups of another "
	               "cluster (ID %" PRIx64 ", node %.64s); unless etcd was "
	               "restored from them, give each cluster its own prefix",
	               last->cluster_id, last->newest->node);
	return true;
}

static int read_once(const struct settings *s, struct store *store,
                     uint64_t cluster_id, char out[OTHER_CLUSTER_TEXT],
                     struct err *e)
{
	AUTO(repository_close) struct repository local = REPOSITORY_INIT;
	AUTO(catalog_clear) struct catalog remote = CATALOG_INIT;
	AUTO(timelines_clear) struct timelines t = TIMELINES_INIT;
	const struct timelines_one *one = NULL;
	const struct catalog_entry *own;

	/* The local snapshots come first, so their items have their indexes. */
	if (repository_open(&local, s, e) < 0 ||
	    catalog_read_copies(&remote, store, &local.list, e) < 0 ||
	    catalog_add_timelines(&local.list, &t, e) < 0)
		return -1;
	/* Only the store's files may count as another cluster. */
	for (size_t i = 0; i < local.list.count; i++)
		if (local.list.entries[i].is_former)
			t.items[i].cluster_id = 0;
	if (catalog_timelines(&remote, &t, e) < 0)
		return -1;
	own = catalog_newest(&local.list, CATALOG_USABLE, NULL);
	if (own != NULL && (cluster_id == 0 || own->cluster_id == cluster_id))
		one = t.items[own - local.list.entries].timeline;
	return one != NULL ? other_cluster_find(&t, one, out)
	                   : find_by_id(&t, cluster_id, out);
}

int other_cluster_read(const struct settings *s, struct store *store,
                       uint64_t cluster_id, char out[OTHER_CLUSTER_TEXT],
                       struct err *e)
{
	int rc;

	store_recent_limit(store, 0);
	do
		rc = read_once(s, store, cluster_id, out, e);
	while (rc == 1 && store_recent_widen(store));
	return rc;
}
