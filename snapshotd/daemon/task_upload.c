/* task_upload.c - copy snapshots to each destination in a separate process, so
 * that an unreachable one blocks neither the others nor new snapshots. */
#include "snapshotd/daemon/daemon.h"

#include <stdio.h>

#include "snapshotd/conf/discovery.h"
#include "snapshotd/monitor/metrics_update.h"
#include "snapshotd/work/node_backup.h"
#include "snapshotd/work/timeline_state.h"
#include "util/base/clock.h"

/* A destination may be unreachable for days. */
enum { RETRY_MS = 60000, RETRY_MAX_MS = 3600000 };
/* Another node may accept a loss of data. */
enum { DATA_LOSS_POLL_MS = 300000 };

static void configure(struct daemon *d)
{
	struct metrics *m = &d->metrics;
	int64_t until_s = metrics_update_now().mono + m->grace_s;

	for (size_t i = 0; i < m->destination_count; i++)
		m->dests[i].unknown_until_s = until_s;
	d->snapshot.configured_ms = clock_monotonic_ms();
	task_reset(d, TASK_UPLOAD);
}

static void run(const struct task *t, union task_result *out)
{
	const struct settings *s = t->daemon->settings;

	upload_all(s, destinations_at(s, t->index), &out->upload);
}

/* A reinstalled node has no record of the lost cluster, so only the destination
 * can show the loss. */
static void note_data_loss(struct task *t, _Bool lost)
{
	struct metrics *all = &t->daemon->metrics;
	struct metrics_destination *m = &all->dests[t->index];
	const _Bool was_known = metrics_data_loss(all) != NULL;

	m->data_loss[0] = '\0';
	if (!lost)
		return;
	(void)snprintf(m->data_loss, sizeof(m->data_loss), "etcd lost its "
	               "data: it restarted empty, and destination '%.100s' has "
	               "the earlier backups; restore from there, or confirm "
	               "the reset with 'lifeboat snapshot save --accept-reset'",
	               destination_name(destinations_at(t->daemon->settings,
	                                                t->index)));
	if (!was_known)
		log_say(LOG_ERROR_LINE, "data-lost",
		        LOG_TEXT("error", m->data_loss));
	if (t->due_ms == TASK_NEVER)
		t->due_ms = clock_monotonic_ms() + DATA_LOSS_POLL_MS;
}

/* `save --accept-reset` runs in another process and ends the alarm. */
static void refresh(struct task *t)
{
	struct metrics_destination *m = &t->daemon->metrics.dests[t->index];
	struct err ignored = ERR_INIT;  /* the alarm then stays */
	struct timeline_state state;

	if (m->data_loss[0] == '\0' ||
	    timeline_state_read(t->daemon->settings->dir, &state, &ignored) < 0)
		return;
	if (state.origin == TIMELINE_ACCEPTED)
		m->data_loss[0] = '\0';
}

/* Would a new snapshot be copied, although the newest one is withheld? */
static _Bool needs_snapshot(const struct settings *s)
{
	struct repository repo = REPOSITORY_INIT;
	const struct catalog_entry *newest = NULL;
	struct err ignored = ERR_INIT;  /* the upload fails in the same way */
	_Bool withheld;

	if ((discovery_wants_node_files(s) &&
	     (s->recipients == NULL || s->recipients[0] == '\0')) ||
	    repository_open(&repo, s, &ignored) < 0)
		return 0;
	for (size_t i = 0; i < repo.list.count; i++)
		if (repo.list.entries[i].ours &&
		    catalog_is_snapshot(&repo.list.entries[i]))
			newest = &repo.list.entries[i];
	withheld = newest != NULL &&
	           node_backup_is_withheld(s, repo.store, newest->name,
	                                   &ignored) == 1;
	repository_close(&repo);
	return withheld;
}

static void note_failure(struct task *t, const struct upload_result *r)
{
	struct daemon *d = t->daemon;
	/* A snapshot that was completed during the attempt has woken it. */
	const _Bool woken = t->due_ms == 0;

	task_back_off(t, RETRY_MS, RETRY_MAX_MS);
	task_log_error(t, LOG_ERROR_LINE, "copy-failed", &r->err);
	if (woken)
		t->due_ms = 0;
	/* One snapshot with the current settings is enough, even if a wrong
	 * clock keeps the withheld one the newest. */
	else if (r->err.kind == ERR_REFUSED &&
	         d->tasks[TASK_SNAPSHOT]->child.pid == 0 &&
	         d->snapshot.begun_ms < d->snapshot.configured_ms)
		d->snapshot.withheld = needs_snapshot(d->settings);
}

static void finish(struct task *t, union task_result *result)
{
	const struct upload_result *r = &result->upload;
	struct metrics_destination *m = &t->daemon->metrics.dests[t->index];

	m->unknown_until_s = 0;
	m->copied += r->copied;
	m->removed += r->removed;
	if (r->verified != 0) {
		m->verified = r->verified;
		m->revision = r->revision;
	}
	if (r->listed)
		note_data_loss(t, r->data_lost);
	if (r->ok) {
		t->failures = 0;
		log_say(LOG_INFO_LINE, "copied", LOG_TEXT("place", m->name),
		        LOG_U64("snapshots", r->copied),
		        LOG_U64("bytes", r->bytes),
		        LOG_U64("removed", r->removed),
		        LOG_MS(NULL, clock_monotonic_ms() - t->started_ms),
		        LOG_TEXT("destination", m->name));
	} else {
		note_failure(t, r);
	}
	m->failures = t->failures;
}

const struct task_type task_upload = {
	.per_destination = 1, .priority = TASK_CONFIGURABLE,
	.configure = configure, .wait_ms = task_until_due, .run = run,
	.started = task_sleep, .finish = finish, .refresh = refresh,
};
