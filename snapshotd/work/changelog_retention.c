/* changelog_retention.c - delete change log files that are no longer needed. */
#include "snapshotd/work/changelog_retention.h"

#include "backup/changelog/changelog_index.h"
#include "backup/snapshot/timeline_select.h"
#include "util/base/clock.h"

/* Never delete a file that was modified this recently. The file being written
 * receives heartbeats, but its modification time may look a minute old. */
enum { WRITTEN_S = 300 };

int64_t changelog_retention_end(const struct repository_plan *plan, int64_t now,
                                int64_t keep_s, int64_t gap_s)
{
	int64_t since = keep_s > 0 ? now - keep_s : INT64_MIN;
	int64_t after = INT64_MAX, before = INT64_MIN, end;

	for (size_t i = 0; i < plan->count; i++) {
		const struct retention_entry *en = &plan->entries[i];

		if (!en->keep || en->foreign || en->verdict != VERDICT_VERIFIED)
			continue;
		if (en->time > since && en->time < after)
			after = en->time;
		if (en->time <= since && en->time > before)
			before = en->time;
	}
	/* Always keep the latest state recoverable. Without a snapshot, keep
	 * everything. */
	end = after == INT64_MAX ||
	      (before != INT64_MIN && since - before <= gap_s) ? before : after;
	return end < now - WRITTEN_S ? end : now - WRITTEN_S;
}

/* Return true if a remote change log belongs to this cluster, and its local
 * original is gone. Other clusters may share the destination. */
static _Bool is_own_cluster(const struct changelog_retention *o,
                            const struct catalog_entry *en)
{
	struct err ignored = ERR_INIT;
	struct changelog_format_head head;
	struct store_item it;

	if (catalog_find(o->local, en->name) != NULL ||
	    store_stat(o->store, en->name, &it, &ignored) < 0 ||
	    changelog_index_head(o->store, &it, &head, &ignored) < 0)
		return 0;
	for (size_t i = 0; i < o->local->count; i++)
		if (o->local->entries[i].cluster_id == head.cluster_id)
			return 1;
	return 0;
}

/* Return true if `en` is a change log that ended before `end` and may be
 * deleted. In S3, the listed modification time may be that of the first upload
 * of a growing file. So in a destination, also require that the start time in
 * the file's name, plus the longest time that a file covers, is before
 * `end`. */
static _Bool is_old(const struct changelog_retention *o,
                    const struct catalog_entry *en, int64_t end)
{
	struct name n;

	if (!name_parse_changelog(en->name, &n) || en->mtime >= end)
		return 0;
	return o->local == NULL ||
	       (n.time + CHANGELOG_RETENTION_FILE_S + WRITTEN_S < end &&
	        is_own_cluster(o, en));
}

static int find_end(const struct settings *s,
                    const struct repository_plan *plan, int64_t *out,
                    struct err *e)
{
	int64_t now = clock_wall_ns() / CLOCK_NS, keep_s = s->changes_ms / 1000;
	struct schedule schedule;
	int64_t gap_s;

	if (settings_schedule(s, &schedule, e) < 0 ||
	    schedule_allows_age(&schedule, now, &gap_s, e) < 0)
		return -1;
	*out = changelog_retention_end(plan, now, keep_s,
	                               gap_s > keep_s ? gap_s : keep_s);
	return 0;
}

/* If etcd has lost its data and has not been restored, the change logs from
 * before the loss hold the last state of the data, and must be kept. Set `*end`
 * to the time up to which files are protected, or to INT64_MIN. */
static int find_loss(const struct catalog *list, int64_t *end, struct err *e)
{
	struct timelines t = TIMELINES_INIT;
	int rc = catalog_timelines(list, &t, e);
	const struct timelines_one *lost = timeline_select_lost(&t);

	*end = INT64_MIN;
	if (rc == 0 && lost != NULL)
		*end = lost->from_ms / 1000 + WRITTEN_S;
	timelines_clear(&t);
	return rc;
}

int changelog_retention_remove(const struct changelog_retention *o,
                               const struct repository_plan *plan,
                               uint64_t *out_removed, struct err *e)
{
	struct err one = ERR_INIT;
	int64_t end, lost;
	int rc = 0;

	if (find_end(o->settings, plan, &end, e) < 0 ||
	    find_loss(o->local != NULL ? o->local : o->list, &lost, e) < 0)
		return -1;
	for (size_t i = 0; i < o->list->count; i++) {
		const struct catalog_entry *en = &o->list->entries[i];

		if (en->mtime <= lost || !is_old(o, en, end))
			continue;
		if (store_remove(o->store, en->name, &one) == 0) {
			(*out_removed)++;
		} else if (rc == 0 && one.kind != ERR_MISSING) {
			*e = one;
			rc = -1;
		}
	}
	return rc;
}
