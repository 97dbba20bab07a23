/* directory.c - read and prune the snapshot directory for the daemon. */
#include "snapshotd/daemon/directory.h"

#include "backup/archive/name.h"
#include "backup/store/local_store.h"
#include "snapshotd/monitor/metrics_update.h"
#include "snapshotd/repository/changelog_retention.h"
#include "snapshotd/repository/node_backup.h"
#include "snapshotd/repository/repository.h"
#include "util/base/clock.h"
#include "util/base/crc32c.h"
#include "util/base/str.h"

enum { WATCH_MS = 2000 };

/* Summarise what other programs may change.  Change logs grow, and hidden files
 * come and go, without any effect on the status.  Returns 0 on failure. */
static uint32_t read_checksum(const char *dir)
{
	AUTO(store_list_clear) struct store_list all = STORE_LIST_INIT;
	struct err ignored = ERR_INIT;  /* directory_read() reports it */
	AUTO_STORE struct store *store = NULL;
	uint32_t crc = 0;

	if (local_store_open(&store, dir, &ignored) == 0 &&
	    store_list(store, &all, &ignored) == 0)
		crc = 1;
	for (size_t i = 0; i < all.count; i++) {
		const struct store_item *it = &all.items[i];
		const uint64_t facts[] = {
			it->size, (uint64_t)it->mtime, it->sidecar_size,
			it->mtime_ns,
		};

		if (it->name[0] == '.')
			continue;
		crc = crc32c_update(crc, it->name, strlen(it->name));
		if (!str_has_suffix(it->name, NAME_CHANGES))
			crc = crc32c_update(crc, facts, sizeof(facts));
	}
	return crc;
}

static void note_newest(struct daemon *d, const struct catalog *list)
{
	const struct catalog_entry *was = catalog_find(list, d->dir.newest);
	const struct catalog_entry *own = node_backup_newest(list,
	                                                     d->metrics.node);
	const struct catalog_entry *newest =
		catalog_newest(list, CATALOG_INTACT, NULL);

	if (d->dir.newest[0] != '\0' &&
	    (was == NULL || (1U << was->verdict & CATALOG_INTACT) == 0))
		d->snapshot.lost_ms = clock_monotonic_ms();
	STR_COPY(d->dir.newest, newest != NULL ? newest->name : "");
	d->dir.newest_at = newest != NULL ? newest->taken : 0;
	/* Unknown recipients count as other ones. */
	d->dir.has_former_keys = own != NULL &&
		(own->recipients.encrypted != d->metrics.recipients.encrypted ||
		 own->recipients.crc != d->metrics.recipients.crc ||
		 own->recipients.signer != d->metrics.recipients.signer);
}

int directory_read(struct daemon *d, struct err *e)
{
	AUTO(repository_close) struct repository repo = REPOSITORY_INIT;
	struct err why = ERR_INIT;
	const struct catalog_entry *newest;
	const bool was_lost = d->metrics.data_loss[0] != '\0';
	const bool was_current = d->metrics.history.spans.is_current;

	d->dir.checksum = read_checksum(d->settings->dir);
	d->metrics.dir_error[0] = '\0';
	if (repository_open(&repo, d->settings, e) < 0) {
		(void)err_brief(e, d->metrics.dir_error, METRICS_ERROR);
		d->dir.checksum = 0;
		return -1;
	}
	d->dir.logged = d->shared->capture.revision;
	metrics_update_dir(&d->metrics, &repo.list);
	if (metrics_update_windows(&d->metrics, repo.store, &repo.list,
	                           &d->shared->links, &why) < 0)
		task_log_error(NULL, LOG_WARN_LINE, "changes-unreadable", &why);
	if (was_current && !d->metrics.history.spans.is_current)
		d->snapshot.lost_ms = clock_monotonic_ms();
	if (!was_lost && d->metrics.data_loss[0] != '\0')
		log_say(LOG_ERROR_LINE, "data-lost",
		        LOG_TEXT("error", d->metrics.data_loss));
	newest = catalog_newest(&repo.list, CATALOG_VERIFIED, NULL);
	d->dir.cluster_id = newest != NULL ? newest->cluster_id : 0;
	d->dir.revision = newest != NULL ? newest->revision : 0;
	d->dir.timeline = newest != NULL ? newest->timeline.number : 0;
	note_newest(d, &repo.list);
	if (d->snapshot.state.good.wall == 0)
		d->snapshot.state.good.wall = metrics_update_newest(&repo.list);
	return 0;
}

void directory_reread(struct daemon *d)
{
	struct err e = ERR_INIT;

	if (directory_read(d, &e) < 0)
		task_log_error(NULL, LOG_WARN_LINE, "list-failed", &e);
}

void directory_refresh(struct daemon *d)
{
	/* A snapshot opens a recovery window only once the change log has
	 * reached its revision, which can be after the snapshot is complete. */
	if (d->dir.logged < d->dir.revision &&
	    d->shared->capture.revision >= d->dir.revision)
		directory_reread(d);
}

/* A running snapshot is read when its task finishes. */
int64_t directory_watch(struct daemon *d)
{
	const int64_t now_ms = clock_monotonic_ms();

	if (now_ms < d->dir.watch_ms)
		return d->dir.watch_ms - now_ms;
	d->dir.watch_ms = now_ms + WATCH_MS;
	if (d->tasks[TASK_SNAPSHOT]->child.pid == 0 &&
	    read_checksum(d->settings->dir) != d->dir.checksum)
		directory_reread(d);
	return WATCH_MS;
}

static bool lacks_space(struct daemon *d)
{
	struct metrics *m = &d->metrics;

	metrics_update_refresh(m);
	return m->space_warning[0] != '\0' ||
	       m->free_bytes < m->reserve_bytes + d->space.needed_bytes;
}

static int prune(struct daemon *d, bool is_short, struct err *e)
{
	AUTO(repository_close) struct repository repo = REPOSITORY_INIT;
	AUTO(prune_plan_clear) struct prune_plan plan = PRUNE_PLAN_INIT;
	const struct prune_plan_input in = {
		.settings = d->settings, .rules = &d->settings->keep,
		.list = &repo.list, .lacks_space = is_short,
	};
	uint64_t removed = 0;
	int rc;

	if (lock_take(&repo.lock, d->settings->dir, REPOSITORY_PRUNE, e) < 0 ||
	    repository_open(&repo, d->settings, e) < 0 ||
	    prune_plan_make(&plan, &in, e) < 0 ||
	    prune_plan_apply(&plan, repo.store, &d->metrics.pruned, e) < 0)
		return -1;
	for (size_t i = 0; i < plan.count; i++)
		if (!plan.entries[i].keep)
			log_say(LOG_INFO_LINE, "pruned",
			        LOG_TEXT("name", plan.entries[i].name),
			        LOG_TEXT("reason", plan.entries[i].reason));
	rc = changelog_retention_remove(d->settings, repo.store, &plan,
	                                &removed, e);
	if (removed > 0)
		log_say(LOG_INFO_LINE, "changes-pruned",
		        LOG_U64("files", removed));
	return rc;
}

void directory_prune(struct daemon *d)
{
	struct err e = ERR_INIT;
	int rc = prune(d, false, &e);

	for (int i = 0; i < PRUNE_PLAN_PASSES && rc == 0 && lacks_space(d); i++)
		rc = prune(d, true, &e);
	if (rc < 0)
		task_log_error(NULL, LOG_WARN_LINE, "prune-failed", &e);
	directory_reread(d);
}

void directory_update(struct daemon *d, bool verified, bool changed)
{
	if (!verified)
		directory_reread(d);
	/* Old snapshots are deleted only after a new one is verified, or is
	 * intact and waits for a deferred comparison. */
	if (verified || (changed && d->metrics.deferred_at != 0))
		directory_prune(d);
	if (verified)
		task_wake(d, TASK_VERIFY_LOG);
	if (changed)
		task_wake(d, TASK_UPLOAD);
}
