/* directory.c - read and prune the snapshot directory for the daemon. */
#include "snapshotd/daemon/directory.h"

#include <stdio.h>

#include "snapshotd/monitor/metrics_update.h"
#include "snapshotd/work/changelog_retention.h"
#include "snapshotd/work/repository.h"
#include "util/base/clock.h"

enum { DATA_LOSS_POLL_MS = 1000 };

int directory_read(struct daemon *d, struct err *e)
{
	struct repository repo = REPOSITORY_INIT;
	struct err why = ERR_INIT;
	const struct catalog_entry *newest;
	_Bool was_lost = d->metrics.data_loss[0] != '\0';

	if (repository_open(&repo, d->settings, e) < 0)
		return -1;
	d->dir.read_ms = clock_monotonic_ms();
	d->dir.logged = d->shared->capture.revision;
	metrics_update_dir(&d->metrics, &repo.list);
	if (metrics_update_windows(&d->metrics, repo.store, &repo.list,
	                           &why) < 0)
		task_log_error(NULL, LOG_WARN_LINE, "changes-unreadable", &why);
	if (!was_lost && d->metrics.data_loss[0] != '\0')
		log_say(LOG_ERROR_LINE, "data-lost",
		        LOG_TEXT("error", d->metrics.data_loss));
	newest = catalog_newest(&repo.list, CATALOG_VERIFIED, NULL);
	d->dir.cluster_id = newest != NULL ? newest->cluster_id : 0;
	d->dir.revision = newest != NULL ? newest->revision : 0;
	d->dir.timeline = newest != NULL ? newest->timeline.number : 0;
	newest = catalog_newest(&repo.list, DIRECTORY_INTACT, NULL);
	(void)snprintf(d->dir.newest, sizeof(d->dir.newest), "%s",
	               newest != NULL ? newest->name : "");
	if (d->snapshot.state.good.wall == 0)
		d->snapshot.state.good.wall = metrics_update_newest(&repo.list);
	repository_close(&repo);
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
	/* `save --accept-reset` runs in another process and ends the alarm. */
	if (d->metrics.data_loss[0] != '\0' &&
	    clock_monotonic_ms() - d->dir.read_ms >= DATA_LOSS_POLL_MS)
		directory_reread(d);
	/* A snapshot opens a recovery window only once the change log has
	 * reached its revision, which can be after the snapshot is complete. */
	if (d->dir.logged < d->dir.revision &&
	    d->shared->capture.revision >= d->dir.revision)
		directory_reread(d);
}

static int prune(struct daemon *d, struct err *e)
{
	struct repository repo = REPOSITORY_INIT;
	struct prune_plan plan = PRUNE_PLAN_INIT;
	const struct prune_plan_input in = {
		.settings = d->settings, .rules = &d->settings->keep,
		.list = &repo.list,
	};
	uint64_t removed = 0;
	int rc = -1;

	if (lock_take(&repo.lock, d->settings->dir, REPOSITORY_PRUNE, e) < 0)
		return -1;
	if (repository_open(&repo, d->settings, e) == 0 &&
	    prune_plan_make(&plan, &in, e) == 0)
		rc = prune_plan_apply(&plan, repo.store, &d->metrics.pruned, e);
	for (size_t i = 0; rc == 0 && i < plan.count; i++)
		if (!plan.entries[i].keep)
			log_say(LOG_INFO_LINE, "pruned",
			        LOG_TEXT("name", plan.entries[i].name),
			        LOG_TEXT("reason", plan.entries[i].reason));
	if (rc == 0)
		rc = changelog_retention_remove(d->settings, repo.store, &plan,
		                                &removed, e);
	if (removed > 0)
		log_say(LOG_INFO_LINE, "changes-pruned",
		        LOG_U64("files", removed));
	prune_plan_clear(&plan);
	repository_close(&repo);
	return rc;
}

void directory_prune(struct daemon *d)
{
	struct err e = ERR_INIT;

	if (prune(d, &e) < 0)
		task_log_error(NULL, LOG_WARN_LINE, "prune-failed", &e);
	directory_reread(d);
}

void directory_update(struct daemon *d, _Bool verified, _Bool changed)
{
	struct err e = ERR_INIT;

	/* Old snapshots are deleted only after a new one is verified. */
	if (verified && prune(d, &e) < 0)
		task_log_error(NULL, LOG_WARN_LINE, "prune-failed", &e);
	if (verified)
		task_wake(d, TASK_VERIFY_LOG);
	if (changed)
		task_wake(d, TASK_UPLOAD);
	directory_reread(d);
}
