/* manifest_database.c - copies the results of a database check to a manifest.
 */
#include "backup/archive/manifest_database.h"

void manifest_database_fill(struct manifest *m, const struct db_check *check)
{
	const struct db_check_summary *s = &check->sum;

	manifest_set(m, &m->cluster_version, s->cluster_version);
	manifest_set(m, &m->storage_version, s->storage_version);
	m->fork = timeline_fork_parse(s->fork);
	m->revision = s->revision;
	m->compact_revision = s->compact_revision;
	m->raft_index = s->consistent_index;
	m->raft_term = s->term;
	m->total_keys = s->entries;
	m->live_keys = s->rows.live_keys;
	m->image_size = check->scan.image_size;
	m->status_hash = s->status_hash;
	for (unsigned i = 0; i < s->n_buckets; i++)
		manifest_add_bucket(m, s->buckets[i].name,
		                    s->buckets[i].entries);
}
