/* task_upload.c - reconcile each destination after a snapshot and at regular
 * intervals.  Each has its own process, so that an unreachable one blocks
 * neither the others nor new snapshots. */
#include "snapshotd/daemon/daemon.h"

#include <sys/param.h>

#include "snapshotd/conf/discovery.h"
#include "snapshotd/monitor/metrics_update.h"
#include "snapshotd/repository/node_backup.h"
#include "snapshotd/repository/timeline_state.h"
#include "util/base/clock.h"
#include "util/base/str.h"

enum {
	RETRY_MS = 60000,
	/* Another node may accept a loss of data. */
	DATA_LOSS_POLL_MS = 300000,
	/* The other nodes are often started just after this one. */
	YOUNG_MS = 60000,
	RECHECK_MS = 1000,              /* after the next upload of the log */
	RECHECKS = 2,                   /* before a new snapshot is requested */
	/* The nodes of a destination spread their snapshots over this time. */
	TURNS_S = 900,
	READ_BACK_ATTEMPTS = 3,
};

/* A copy has just been verified by its upload, so the first download waits. */
static void configure(struct daemon *d)
{
	const struct settings *s = d->settings;
	const int64_t read_back_ms = clock_monotonic_ms() +
		MIN(s->reconcile_ms, s->read_back_ms);
	struct metrics *m = &d->metrics;

	for (size_t i = 0; i < m->destination_count; i++) {
		m->dests[i].is_unknown = true;
		m->dests[i].unknown_until_s = m->configured.mono + m->grace_s;
		d->uploads[i] =
			(struct daemon_upload){ .read_back_ms = read_back_ms };
		reconcile_forget(&d->shared->reconcile[i]);
	}
	d->snapshot.is_needed = false;
}

/* ---- before a run ---- */

static int64_t upload_every_ms(const struct task *t)
{
	return changelog_upload_every_ms(destinations_at(t->daemon->settings,
	                                                 t->index));
}

static int64_t until_due(struct task *t)
{
	struct daemon *d = t->daemon;
	struct daemon_upload *u = &d->uploads[t->index];
	const int64_t now_ms = clock_monotonic_ms();

	d->shared->reconcile[t->index].newest = 0;
	if (d->tasks[TASK_FRESH][t->index].child.pid != 0)
		return TASK_NEVER;
	u->was_woken = t->due_ms == 0;
	u->prunes |= u->was_woken;
	u->may_repair = throttle_wait_ms(&u->repairs, d->settings->reconcile_ms,
	                                 now_ms) == 0;
	u->reads_back = d->settings->read_back_ms != 0 &&
	                now_ms >= u->read_back_ms;
	/* A repair or a new chain changes the recovery window. */
	if (t->failures == 0 &&
	    (u->logs_repaired != d->shared->ship[t->index].repaired ||
	     u->chains != d->shared->capture.chains))
		t->due_ms = MIN(t->due_ms, now_ms + RECHECK_MS);
	/* An upload of later changes shows that the outage is over. */
	if (u->outage_ms != 0 && !u->has_retried &&
	    d->shared->ship[t->index].until_ms > u->outage_ms) {
		u->has_retried = true;
		t->due_ms = MIN(t->due_ms, now_ms + RECHECK_MS);
	}
	return task_until_due(t);
}

static void run(const struct task *t, union task_result *out)
{
	const struct daemon *d = t->daemon;
	const struct daemon_upload *u = &d->uploads[t->index];
	const bool has_resumed = d->shared->ship[t->index].good_ms >
	                         d->tasks[TASK_SHIP][t->index].started_ms;
	const struct reconcile_task task = {
		.settings = d->settings,
		.dest = destinations_at(d->settings, t->index),
		.memory = &d->shared->reconcile[t->index],
		.prunes = u->prunes, .may_repair = u->may_repair,
		.reads_back = u->reads_back,
		.is_full = u->is_full && !has_resumed, .fresh = u->fresh,
		.last_seen = d->dir.newest,
		.inventory.upload_every_ms = upload_every_ms(t),
		.inventory.snapshot_slack_s = d->metrics.max_age_s,
	};

	out->reconcile.upload.copied = u->fresh_copied;
	out->reconcile.upload.bytes = u->fresh_bytes;
	reconcile_run(&task, &out->reconcile);
}

/* ---- the daemon's view of a destination ---- */

static bool has_log(const struct daemon *d, size_t i)
{
	return d->ship_names[i][0] != '\0';
}

/* Does the destination have all that was uploaded of this node's current chain,
 * and a state that this chain continues? */
static bool continues_log(const struct daemon *d, size_t i)
{
	const struct inventory *v = &d->metrics.dests[i].inventory;
	const struct inventory_node *own =
		inventory_nodes_find(v, d->metrics.node);
	const struct daemon_upload *u = &d->uploads[i];

	return has_log(d, i) && v->is_recoverable && own != NULL &&
	       own->until_ms != 0 && !own->is_damaged && !u->is_catching_up &&
	       own->last >= u->shipped && own->last >= u->since &&
	       own->after <= v->revision;
}

static void take_turns(struct daemon *d, size_t i)
{
	struct schedule *schedule = &d->snapshot.schedule;
	unsigned turn;
	const unsigned nodes = inventory_nodes_turn(
		&d->metrics.dests[i].inventory, d->metrics.node, &turn);

	d->shared->ship[i].turn = turn;
	d->shared->ship[i].nodes = nodes;
	if (i > 0 || nodes == 1 || d->settings->has_jitter)
		return;
	/* A cron expression names the time that the user wants. */
	schedule_take_turn(schedule, turn, nodes, schedule->interval_s > 0
	                   ? TURNS_S : schedule->spread_s);
}

static void log_changes(const struct metrics_destination *m,
                        const struct inventory *now, bool had_snapshot)
{
	const struct inventory *was = &m->inventory;
	char text[UNSIGNED_FILES_TEXT];

	if (now->other_cluster[0] != '\0' && was->other_cluster[0] == '\0')
		log_say(LOG_WARN_LINE, "destination-shared",
		        LOG_TEXT("destination", m->name),
		        LOG_TEXT("error", now->other_cluster));
	if (now->foreign.unexpected > was->foreign.unexpected)
		log_say(LOG_WARN_LINE, "unsigned-files",
		        LOG_TEXT("destination", m->name),
		        LOG_TEXT("error", unsigned_files_describe(&now->foreign,
		                                                  text)));
	if (!now->is_recoverable && had_snapshot &&
	    (was->is_recoverable || m->checked == 0 || m->awaits_snapshot))
		log_say(LOG_ERROR_LINE, "destination-unusable",
		        LOG_TEXT("destination", m->name),
		        LOG_TEXT("error", now->problem));
}

/* A drill finds the damage that a listing cannot show. */
static void follow_up_drill(struct daemon *d, size_t i)
{
	const struct drill_receipt *last =
		drill_receipts_failed(&d->metrics.dests[i].inventory.drills);
	struct daemon_upload *u = &d->uploads[i];

	if (last == NULL || last->at == u->failed_drill_at)
		return;
	u->failed_drill_at = last->at;
	u->read_back_ms = 0;
	if (d->settings->read_back_ms != 0)
		d->shared->ship[i].read_backs = READ_BACK_ATTEMPTS;
}

static void note_inventory(struct daemon *d, size_t i,
                           const struct reconcile_result *r)
{
	const struct inventory *found = &d->shared->reconcile[i].inventory;
	const struct schedule_time now = metrics_update_now();
	struct metrics_destination *m = &d->metrics.dests[i];

	d->uploads[i].repaired += r->upload.repaired;
	if (!r->is_read) {
		if (!m->is_unknown)
			m->unknown_until_s = now.mono + d->metrics.grace_s;
		m->is_unknown = true;
		return;
	}
	log_changes(m, found, r->had_snapshot);
	m->inventory = *found;
	m->checked = now.wall;
	m->is_unknown = false;
	m->unknown_until_s = 0;
	m->awaits_snapshot = !r->had_snapshot;
	m->is_current = continues_log(d, i);
	d->uploads[i].unrepaired = r->upload.damaged + r->upload.postponed;
	take_turns(d, i);
	follow_up_drill(d, i);
	d->shared->ship[i].needed_from = r->upload.logs_needed_from;
	d->shared->ship[i].compares++;
}

/* Extend the recovery window by the uploads since then, and set the lag.  Call
 * this after the refresh of TASK_SHIP. */
static void refresh_lag(struct daemon *d, size_t i)
{
	const struct changelog_upload_state *ship = &d->shared->ship[i];
	struct metrics_destination *m = &d->metrics.dests[i];
	const struct daemon_upload *u = &d->uploads[i];
	/* Read these first: they are of the same chain if that has not changed
	 * afterwards. */
	const int64_t until_ms = ship->until_ms;
	const uint64_t revision = ship->revision;
	const int64_t now_ms = clock_wall_ns() / CLOCK_MS;

	if (d->shared->capture.chains != u->chains)
		m->is_current = false;
	if (m->is_current)
		inventory_extend(&m->inventory, d->metrics.node, revision,
		                 until_ms);
	m->lag_ms = now_ms > m->inventory.until_ms
	            ? now_ms - m->inventory.until_ms : 0;
	/* An idle etcd has no changes to lose. */
	if (m->is_current && m->changes.at_risk_ms < m->lag_ms)
		m->lag_ms = m->changes.at_risk_ms;
	/* What was sent does not count unless a restore can reach it. */
	if (m->inventory.is_recoverable && !m->is_current &&
	    !u->is_catching_up && m->changes.at_risk_ms < m->lag_ms)
		m->changes.at_risk_ms = m->lag_ms;
	if (m->repaired != u->repaired + ship->repaired)
		m->repaired_at = now_ms / 1000;
	m->repaired = u->repaired + ship->repaired;
	m->unrepaired = u->unrepaired + ship->unrepaired;
}

/* Did the last reconciliation find all that this node should have there? */
static bool is_complete(const struct daemon *d, size_t i)
{
	const struct metrics_destination *m = &d->metrics.dests[i];

	return m->inventory.is_recoverable && m->inventory.problem[0] == '\0' &&
	       (!has_log(d, i) || m->is_current);
}

/* The old window must not be extended by the uploads of a new chain. */
static void started(struct task *t)
{
	struct daemon *d = t->daemon;
	const struct changelog_upload_state *ship = &d->shared->ship[t->index];
	struct daemon_upload *u = &d->uploads[t->index];

	if (u->chains != d->shared->capture.chains)
		d->metrics.dests[t->index].is_current = false;
	u->chains = d->shared->capture.chains;
	u->since = d->shared->capture.since;
	u->shipped = ship->revision;
	u->is_catching_up = u->shipped == 0;
	u->logs_repaired = ship->repaired;
	u->is_full = false;
	u->outage_ms = 0;
	u->is_fresh_begun = true;
	u->fresh_copied = u->fresh_bytes = 0;
	task_sleep(t);
}

/* ---- after a run ---- */

/* A reinstalled node has no record of the lost cluster, so only the destination
 * can show the loss. */
static void note_data_loss(struct task *t, bool lost)
{
	struct metrics *all = &t->daemon->metrics;
	struct metrics_destination *m = &all->dests[t->index];
	const bool was_known = metrics_data_loss(all) != NULL;
	const int64_t now_ms = clock_monotonic_ms();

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
	t->due_ms = MIN(t->due_ms, now_ms + DATA_LOSS_POLL_MS);
}

/* `save --accept-reset` runs in another process and ends the alarm. */
static void refresh(struct task *t)
{
	struct metrics_destination *m = &t->daemon->metrics.dests[t->index];
	struct err ignored = ERR_INIT;  /* the alarm then stays */
	struct timeline_state state;

	refresh_lag(t->daemon, t->index);
	if (m->data_loss[0] == '\0' ||
	    timeline_state_read(t->daemon->settings->dir, &state, &ignored) < 0)
		return;
	if (state.origin == TIMELINE_ACCEPTED)
		m->data_loss[0] = '\0';
}

/* Would a new snapshot be copied, although the newest one is withheld? */
static bool needs_snapshot(const struct settings *s)
{
	AUTO(repository_close) struct repository repo = REPOSITORY_INIT;
	const struct catalog_entry *newest = NULL;
	struct err ignored = ERR_INIT;  /* the upload fails in the same way */

	if ((discovery_wants_node_files(s) && !settings_encrypts(s)) ||
	    repository_open(&repo, s, &ignored) < 0)
		return false;
	for (size_t i = 0; i < repo.list.count; i++)
		if (repo.list.entries[i].ours &&
		    catalog_is_snapshot(&repo.list.entries[i]))
			newest = &repo.list.entries[i];
	return newest != NULL &&
	       node_backup_is_withheld(s, repo.store, newest->name,
	                               &ignored) == 1;
}

static void note_failure(struct task *t, const struct upload_result *r)
{
	struct daemon *d = t->daemon;
	/* A snapshot that was completed during the attempt has woken it. */
	const bool woken = t->due_ms == 0;
	const char *name = d->metrics.dests[t->index].name;

	task_back_off(t, RETRY_MS, d->settings->reconcile_ms);
	if (r->err.cause == ERR_CAUSE_UNAVAILABLE)
		d->uploads[t->index].outage_ms = clock_wall_ns() / CLOCK_MS;
	/* A retry reports only a new error. */
	if (task_note_error(t, &r->err) || d->uploads[t->index].was_woken)
		log_say(LOG_ERROR_LINE, "copy-failed", LOG_TEXT("place", name),
		        LOG_TEXT("cause", err_word(r->err.kind)),
		        LOG_TEXT("error", ERR_TEXT(&r->err)),
		        LOG_TEXT("destination", name),
		        LOG_BOOL("withheld",
		                 r->withheld && r->err.kind == ERR_REFUSED));
	if (woken)
		t->due_ms = 0;
	/* One snapshot with the current settings is enough, even if a wrong
	 * clock keeps the withheld one the newest. */
	else if (r->err.kind == ERR_REFUSED &&
	         d->tasks[TASK_SNAPSHOT]->child.pid == 0 &&
	         d->snapshot.begun_ms < d->snapshot.configured_ms)
		d->snapshot.withheld = needs_snapshot(d->settings);
}

/* A destination that lacks something is checked again after the next upload of
 * the change log.  If that does not help, only a new snapshot can. */
static void plan_next(struct task *t, const struct reconcile_result *r)
{
	struct daemon *d = t->daemon;
	struct daemon_upload *u = &d->uploads[t->index];
	const int64_t now_ms = clock_monotonic_ms();
	const int64_t age_ms = now_ms - d->snapshot.configured_ms;
	int64_t ms = MIN(d->settings->reconcile_ms, MAX(age_ms, YOUNG_MS));

	if (!r->had_snapshot ||
	    (is_complete(d, t->index) &&
	     d->metrics.dests[t->index].inventory.not_latest[0] == '\0')) {
		u->rechecks = 0;
	} else {
		ms = MIN(d->settings->reconcile_ms,
		         (upload_every_ms(t) + RECHECK_MS) <<
		         MIN(u->rechecks, 10));
		u->rechecks++;
	}
	t->due_ms = MIN(t->due_ms, now_ms + ms);
}

/* A new chain gets its own snapshot, and a snapshot does not replace a change
 * log that cannot be recorded or uploaded. */
static bool lacks_snapshot(const struct daemon *d, size_t i)
{
	const struct inventory *v = &d->metrics.dests[i].inventory;
	const struct daemon_upload *u = &d->uploads[i];

	return u->rechecks > RECHECKS && u->chains == d->snapshot.chains &&
	       !is_complete(d, i) &&
	       (!v->is_recoverable || v->problem[0] != '\0' ||
	        !u->is_catching_up);
}

static void note_success(struct task *t, const struct reconcile_result *result)
{
	const struct upload_result *r = &result->upload;
	struct daemon *d = t->daemon;
	struct daemon_upload *u = &d->uploads[t->index];
	const char *name = d->metrics.dests[t->index].name;

	if (u->prunes || t->failures > 0 || r->copied > 0)
		log_say(LOG_INFO_LINE, "copied", LOG_TEXT("place", name),
		        LOG_U64("snapshots", r->copied),
		        LOG_U64("bytes", r->bytes),
		        LOG_U64("removed", r->removed),
		        LOG_MS(NULL, clock_monotonic_ms() - t->started_ms),
		        LOG_TEXT("destination", name));
	t->failures = 0;
	t->error[0] = '\0';
	u->has_retried = false;
	/* A new snapshot gets as many rechecks as the previous one. */
	if (r->copied > r->repaired)
		u->rechecks = 0;
	u->prunes = !u->prunes && r->has_extra;
	if (u->is_fresh_begun)
		u->fresh[0] = '\0';
	plan_next(t, result);
	d->snapshot.is_needed = false;
	for (size_t i = 0; i < d->metrics.destination_count; i++)
		d->snapshot.is_needed |= lacks_snapshot(d, i) &&
		                         d->tasks[TASK_UPLOAD][i].failures == 0;
}

static void finish(struct task *t, union task_result *result)
{
	const struct upload_result *r = &result->reconcile.upload;
	struct daemon *d = t->daemon;
	struct daemon_upload *u = &d->uploads[t->index];
	struct metrics_destination *m = &d->metrics.dests[t->index];

	m->copied += r->copied;
	m->removed += r->removed;
	if (r->listed) {
		m->verified = r->verified;
		note_data_loss(t, r->data_lost);
	}
	if (r->tried_repair)
		throttle_note(&u->repairs, clock_monotonic_ms());
	if (r->read_back)
		u->read_back_ms = t->started_ms + d->settings->read_back_ms;
	note_inventory(d, t->index, &result->reconcile);
	if (r->ok)
		note_success(t, &result->reconcile);
	else
		note_failure(t, r);
	m->failures = t->failures;
	str_copy_upto(m->error, sizeof(m->error), t->error,
	              strcspn(t->error, "\n"));
}

const struct task_type task_upload = {
	.per_destination = true, .priority = TASK_CONFIGURABLE, .resets = true,
	.configure = configure, .wait_ms = until_due, .run = run,
	.started = started, .finish = finish, .refresh = refresh,
};
