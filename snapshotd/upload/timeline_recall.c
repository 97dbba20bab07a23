/* timeline_recall.c - replay a node's snapshots into a timeline record. */
#include "snapshotd/upload/timeline_recall.h"

#include "db/etcd/etcd_maintenance.h"
#include "snapshotd/conf/destinations.h"
#include "snapshotd/conf/discovery.h"
#include "snapshotd/repository/node_backup.h"
#include "snapshotd/repository/timeline_state.h"
#include "util/base/array.h"

static int add_snapshot(struct timeline_state *s,
                        const struct catalog_entry *en, struct err *e)
{
	const struct timeline_position p = { en->revision, en->raft_index };

	if (en->timeline.number > s->id.number &&
	    timeline_state_begin(s, s->position.revision, en->cluster_id, p,
	                         e) < 0)
		return -1;
	s->id = en->timeline;
	if (en->origin > s->origin)
		s->origin = en->origin;
	if (en->revision < s->position.revision)
		return 0;
	s->has_snapshot = true;
	s->differs = en->timeline_differs;
	s->position = p;
	s->revision_crc = en->revision_crc;
	s->keys = en->keys;
	return 0;
}

/* Not by date, because the clock may have been set back. */
static int by_history(const void *a, const void *b)
{
	const struct catalog_entry *x = a, *y = b;

	if (x->timeline.number != y->timeline.number)
		return x->timeline.number < y->timeline.number ? -1 : 1;
	return (x->revision > y->revision) - (x->revision < y->revision);
}

struct recalled {
	struct timeline_state state;
	int64_t taken;                  /* of the node's newest copy */
};

/* Replace `best` if the destination has a newer copy. */
static int read_destination(const struct settings *s, size_t i,
                            const char *node, struct recalled *best,
                            struct err *e)
{
	AUTO(catalog_clear) struct catalog list = CATALOG_INIT;
	AUTO_STORE struct store *store = NULL;
	const struct catalog_entry *newest;
	uint32_t series;

	if (destinations_open(&store, s, destinations_at(s, i), &settings_stop,
	                      e) < 0 || catalog_read(&list, store, e) < 0)
		return -1;
	newest = node_backup_newest(&list, node);
	if (newest == NULL || newest->taken <= best->taken ||
	    !timeline_is_set(newest->timeline))
		return 0;
	*best = (struct recalled){ .taken = newest->taken };
	series = newest->timeline.series;
	ARRAY_SORT(list.entries, list.count, by_history);
	for (size_t k = 0; k < list.count; k++) {
		const struct catalog_entry *en = &list.entries[k];

		if (catalog_is_usable(en) && en->timeline.series == series &&
		    add_snapshot(&best->state, en, e) < 0)
			return -1;
	}
	return 0;
}

int timeline_recall_run(const struct settings *s, const char *node,
                        struct err *e)
{
	struct err ignored = ERR_INIT;  /* the snapshot or upload reports it */
	struct etcd_maintenance_status etcd;
	struct recalled best = { .taken = 0 };
	struct timeline_state local;

	if (timeline_state_read(s->dir, &local, e) < 0)
		return -1;
	if (timeline_is_set(local.id))
		return 0;
	/* An outdated record would give two timelines the same ID. */
	for (size_t i = 0; i < s->dests.count; i++)
		if (read_destination(s, i, node, &best, &ignored) < 0)
			return 0;
	/* Another cluster may use the same prefix and node name by mistake. */
	if (best.taken == 0 || discovery_probe(s, &etcd, &ignored) < 0 ||
	    etcd.cluster_id != best.state.cluster_id)
		return 0;
	if (timeline_state_replace(s->dir, local.id, &best.state, e) < 0)
		return -1;
	return 0;
}
