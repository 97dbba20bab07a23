/* metrics_update.c - update the metrics from the snapshot directory. */
#include "snapshotd/monitor/metrics_update.h"

#include "backup/catalog/consistency_pending.h"
#include "backup/catalog/recency.h"
#include "backup/catalog/timeline_select.h"
#include "snapshotd/repository/node_backup.h"
#include "snapshotd/repository/repository.h"
#include "util/base/str.h"

struct schedule_time metrics_update_now(void)
{
	struct timespec wall, boot;

	(void)clock_gettime(CLOCK_REALTIME, &wall);
	(void)clock_gettime(CLOCK_BOOTTIME, &boot);
	return (struct schedule_time){ .wall = wall.tv_sec,
	                               .mono = boot.tv_sec };
}

void metrics_update_refresh(struct metrics *m)
{
	struct err ignored = ERR_INIT;  /* listing the directory reports it */
	struct disk_space space;

	m->now = metrics_update_now();
	if (disk_space_read(&m->space_rule, m->dir, &space, &ignored) < 0)
		return;
	m->free_bytes = space.free_bytes;
	m->total_bytes = space.total_bytes;
	m->reserve_bytes = space.reserve_bytes;
	(void)disk_space_warns(&space, m->verified_bytes, m->space_warning);
}

/* Return true if `m` should keep its last verified snapshot: it is still
 * verified, and `newest` has no higher revision. If this process took it, its
 * age is known on the monotonic clock, which is immune to clock changes. */
static bool is_known(const struct metrics *m, const struct catalog *list,
                     const struct catalog_entry *newest)
{
	const struct catalog_entry *seen = catalog_find(list, m->verified_name);

	return m->verified.wall != 0 && seen != NULL &&
	       seen->verdict == VERDICT_VERIFIED &&
	       (seen == newest || !seen->is_former) &&
	       seen->revision >= newest->revision;
}

static void note_newest(struct metrics *m, const struct catalog_entry *newest)
{
	m->verified = (struct schedule_time){ .wall = newest->taken,
	                                      .mono = -1 };
	m->verified_revision = newest->revision;
	m->verified_bytes = newest->size;
	STR_COPY(m->verified_name, newest->name);
}

/* A divergence is reported until a later comparison finds none. */
static void note_divergence(struct metrics *m, const struct catalog *list)
{
	const struct catalog_entry *en = catalog_newest(
		list, CATALOG_VERIFIED | 1U << VERDICT_DIVERGED, NULL);

	m->members_diverged = 0;
	if (en == NULL || en->is_former)
		return;
	m->members_diverged = en->different;
	STR_COPY(m->diverged_note, en->note);
}

static void note_node_files(struct metrics *m, const struct catalog *list)
{
	const struct catalog_entry *en = NULL;
	bool is_needed = false;

	/* The search is slow among many snapshots of other nodes. */
	for (size_t i = 0; i < list->count; i++)
		is_needed |= list->entries[i].files.missing[0] != '\0';
	if (is_needed)
		en = node_backup_newest(list, m->node);
	STR_COPY(m->missing_files, en != NULL ? en->files.missing : "");
}

/* The snapshots of a large etcd are intact, but may wait a day for one of them
 * to be compared. */
static void note_own_newest(struct metrics *m, const struct catalog *list)
{
	const struct catalog_entry *en = catalog_newest(list, CATALOG_INTACT,
	                                                NULL);

	if (catalog_cluster_id(list) != 0)
		(void)snprintf(m->cluster_id, sizeof(m->cluster_id), "%" PRIx64,
		               catalog_cluster_id(list));
	m->deferred_at = en != NULL && catalog_is_deferred(en) ? en->taken : 0;
	(void)strcpy(m->member, en != NULL ? en->member : "");
	(void)strcpy(m->members, en != NULL ? en->members : "");
}

static void note_snapshot(struct metrics_snapshot *s,
                          const struct catalog_entry *en)
{
	*s = (struct metrics_snapshot){
		.taken = en->taken, .verdict = en->verdict,
		.revision = en->revision, .bytes = en->size,
	};
	str_copy_upto(s->name, sizeof(s->name), en->name, strlen(en->name));
}

void metrics_update_dir(struct metrics *m, const struct catalog *list)
{
	const struct catalog_entry *newest =
	        catalog_newest(list, CATALOG_VERIFIED, NULL);

	m->archives_before = 0;
	m->snapshot_count = 0;
	(void)memset(m->archives, 0, sizeof(m->archives));
	(void)memset(m->archive_bytes, 0, sizeof(m->archive_bytes));
	for (size_t i = 0; i < list->count; i++) {
		const struct catalog_entry *en = &list->entries[i];

		/* A damaged or truncated archive may have lost its manifest. */
		if (!en->ours && en->kind != CATALOG_DAMAGED &&
		    en->kind != CATALOG_NO_INDEX)
			continue;
		m->archives_before += en->cluster_id != 0 && en->is_former;
		if (m->snapshot_count == METRICS_SNAPSHOTS)
			(void)memmove(m->snapshots, m->snapshots + 1,
			              --m->snapshot_count *
			              sizeof(m->snapshots[0]));
		note_snapshot(&m->snapshots[m->snapshot_count++], en);
		m->archives[en->verdict]++;
		m->archive_bytes[en->verdict] += en->size;
	}
	note_divergence(m, list);
	note_node_files(m, list);
	note_own_newest(m, list);
	m->had_verified |= newest != NULL;
	m->waiting = consistency_pending_count(list);
	if (newest == NULL)
		m->verified = (struct schedule_time)SCHEDULE_NEVER;
	else if (!is_known(m, list, newest))
		note_newest(m, newest);
}

static void note_data_loss(struct metrics *m, const struct timelines *t)
{
	struct err e = ERR_INIT;

	if (timeline_select_check_loss(t, &e) < 0)
		err_join_hints(&e);
	(void)err_format(&e, m->data_loss, sizeof(m->data_loss));
}

static void note_latest(struct metrics *m, const struct timelines *t)
{
	const struct timeline_select_request latest = { .name = NULL };
	const struct timelines_one *one;
	struct err e = ERR_INIT;

	m->latest_error[0] = '\0';
	if (timeline_select(t, &latest, &one, &e) < 0)
		(void)err_brief(&e, m->latest_error, sizeof(m->latest_error));
}

int metrics_update_windows(struct metrics *m, struct store *store,
                           const struct catalog *list,
                           struct changelog_links *links, struct err *e)
{
	AUTO(recovery_points_clear) struct recovery_points all =
		RECOVERY_POINTS_INIT;
	int rc;

	if (recovery_points_read(&all, store, list, e) < 0)
		return -1;
	rc = changelog_links_check(&all.changes, links, e);
	inventory_local_history(&m->history, &all);
	note_data_loss(m, &all.timelines);
	note_latest(m, &all.timelines);
	return rc < 0 ? -1 : changelog_index_check_skipped(&all.changes, e);
}

int metrics_update_read(struct metrics *m, const struct settings *s,
                        char node[256], struct err *warning, struct err *e)
{
	AUTO(repository_close) struct repository repo = REPOSITORY_INIT;
	struct schedule schedule;

	m->dir = s->dir;
	m->space_rule = settings_space_rule(s, 0);
	m->node = settings_node(s, node);
	m->started = metrics_update_now();
	recipients_from_list(&m->recipients, s->recipients,
	                     s->signing_key_file);
	metrics_update_refresh(m);
	if (repository_open(&repo, s, e) < 0 ||
	    settings_schedule(s, &schedule, e) < 0 ||
	    schedule_allows_age(&schedule, m->now.wall, &m->max_age_s, e) < 0)
		return -1;
	metrics_update_dir(m, &repo.list);
	if (metrics_update_windows(m, repo.store, &repo.list, NULL, e) < 0)
		*warning = *e;
	return 0;
}

int64_t metrics_update_newest(const struct catalog *list)
{
	const struct catalog_entry *en = catalog_newest(list, CATALOG_INTACT,
	                                                NULL);
	int64_t now = metrics_update_now().wall;

	while (en != NULL && en->is_extra)
		en = catalog_newest(list, CATALOG_INTACT, en);
	/* Tolerate a little clock skew, but no date far in the future. */
	if (en == NULL || recency_is_future(en->taken, now))
		return 0;
	return en->taken < now ? en->taken : now;
}
