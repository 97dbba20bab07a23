/* task_snapshot.c - take a snapshot when the schedule, a signal, a new change
 * log chain, new recipients, the loss of earlier snapshots or the volume of
 * changes requires one. */
#include "snapshotd/daemon/daemon.h"

#include "backup/catalog/consistency.h"
#include "backup/schedule/extra_snapshot.h"
#include "db/etcd/etcd_cluster.h"
#include "snapshotd/daemon/directory.h"
#include "snapshotd/monitor/metrics_update.h"
#include "snapshotd/repository/repository.h"
#include "util/base/clock.h"
#include "util/files/file.h"

enum {
	CAPTURE_WAIT_MS = 5000,         /* for the change log, at startup */
	/* Snapshots for new change log chains may use at most 1/20 of the
	 * time. */
	BASE_SHARE = 20,
	/* The pause after a restore: one second per 10 MB of the database. */
	SETTLE_BYTES_PER_MS = 10000,
	SETTLE_MAX_MS = 120000,
	SETTLE_LOG_MS = 1000,           /* a shorter pause is not logged */
	/* The wait after a loss, in case files are only being moved, and the
	 * pause before a second replacement. */
	LOST_MS = 5000, REPLACE_MS = 60000,
};

/* ---- planning ---- */

static void log_plan(struct daemon *d, const struct schedule_plan *p)
{
	char at[CLOCK_TEXT], text[128];

	clock_format_utc(p->at * CLOCK_NS, at);
	d->metrics.next_at = p->at;
	if (d->snapshot.planned && p->at == d->snapshot.plan.at &&
	    p->reason == d->snapshot.plan.reason)
		return;
	d->snapshot.plan = *p;
	d->snapshot.planned = true;
	log_say(LOG_INFO_LINE, "next", LOG_TEXT("at", at),
	        LOG_TEXT("reason", schedule_word(p->reason)),
	        LOG_TEXT("why", p->why));
	(void)snprintf(text, sizeof(text), "next snapshot at %s",
	               clock_format_local(p->at * CLOCK_NS, at));
	(void)notify_status(&d->notify, text, &(struct err)ERR_INIT);
}

/* The change log is usable only with a snapshot taken after it began, so the
 * first snapshot waits briefly for it.  Return the time left. */
static int64_t until_capture_begins(const struct daemon *d)
{
	const struct task *capture = d->tasks[TASK_CAPTURE];

	if (capture->child.pid == 0 || capture->failures > 0 ||
	    d->shared->capture.revision != 0)
		return 0;
	return d->capture.first_ms + CAPTURE_WAIT_MS - clock_monotonic_ms();
}

/* The API servers start right after a restore, and a large snapshot would
 * prolong the outage.  Return the time left until they should have started. */
static int64_t until_restore_settles(struct daemon *d)
{
	const struct capture_state *state = &d->shared->capture;
	uint64_t pause = state->db_bytes / SETTLE_BYTES_PER_MS;
	int64_t left = state->began_ms - clock_monotonic_ms() +
	               (pause < SETTLE_MAX_MS ? (int64_t)pause : SETTLE_MAX_MS);

	if (left >= SETTLE_LOG_MS && d->snapshot.deferred != state->chains) {
		d->snapshot.deferred = state->chains;
		log_say(LOG_INFO_LINE, "snapshot-deferred", LOG_MS(NULL, left));
	}
	return left;
}

static bool is_on_new_timeline(const struct daemon *d)
{
	return d->dir.timeline != 0 &&
	       d->dir.timeline != d->shared->capture.timeline;
}

/* An outage can outlast the retries, and end with a restore or a loss of data.
 * Other failures are not repeated early, because they may burden etcd. */
static int64_t until_etcd_is_back(struct daemon *d)
{
	if (!d->snapshot.missed_etcd ||
	    d->snapshot.connections == d->shared->capture.connections)
		return TASK_NEVER;
	return is_on_new_timeline(d) ? until_restore_settles(d) : 0;
}

/* A new chain of change log files is usable only with a snapshot to replay it
 * onto. Return the time until that snapshot is due, or TASK_NEVER if none is
 * needed. */
static int64_t until_base_due(struct daemon *d)
{
	const struct capture_state *state = &d->shared->capture;
	unsigned chains = state->chains;

	if (chains == d->snapshot.chains)
		return TASK_NEVER;
	/* The chain starts exactly at the newest snapshot. */
	if (d->dir.revision == state->since &&
	    d->dir.cluster_id == state->cluster_id &&
	    d->dir.timeline == state->timeline) {
		d->snapshot.chains = chains;
		return TASK_NEVER;
	}
	/* A new timeline has no backup at all yet. */
	if (is_on_new_timeline(d))
		return until_restore_settles(d);
	if (d->snapshot.taken_ms == 0)
		return 0;
	return d->snapshot.taken_ms - clock_monotonic_ms() +
	       (int64_t)(d->metrics.duration_last_s * 1000) * BASE_SHARE;
}

/* One snapshot with the current settings is enough. */
static bool needs_new_keys(const struct daemon *d)
{
	return d->dir.has_former_keys &&
	       d->snapshot.begun_ms < d->snapshot.configured_ms;
}

/* Return why a snapshot is needed outside the schedule, or NULL.  A loss is
 * tolerated while an earlier, recent snapshot leads to the current state. */
static const char *why_needed(const struct daemon *d)
{
	if (needs_new_keys(d))
		return "the recipients or the signer have changed";
	if (d->snapshot.lost_ms != 0 &&
	    d->snapshot.state.now.wall - d->dir.newest_at >
	    d->metrics.max_age_s)
		return "the snapshot directory has no recent usable snapshot";
	/* A new chain gets its own snapshot, from until_base_due(). */
	if (d->snapshot.lost_ms != 0 && d->settings->changes_ms != 0 &&
	    !d->metrics.history.spans.is_current &&
	    d->shared->capture.chains == d->snapshot.chains)
		return "the snapshot directory lacks a part of the change log";
	return d->snapshot.is_needed
	       ? "a destination cannot restore the current state" : NULL;
}

static bool is_replacement(const struct daemon *d)
{
	return why_needed(d) != NULL && !needs_new_keys(d);
}

static int64_t until_needed(const struct daemon *d)
{
	const int64_t now_ms = clock_monotonic_ms();
	const int64_t lost_ms = d->snapshot.lost_ms + LOST_MS - now_ms;
	const int64_t wait_ms = throttle_wait_ms(&d->snapshot.replacements,
	                                         REPLACE_MS, now_ms);

	if (!is_replacement(d))
		return why_needed(d) != NULL ? 0 : TASK_NEVER;
	return d->snapshot.lost_ms != 0 && lost_ms > wait_ms ? lost_ms
	                                                     : wait_ms;
}

static int64_t until_due(struct task *t)
{
	struct daemon *d = t->daemon;
	struct schedule_state *state = &d->snapshot.state;
	int64_t ms = until_capture_begins(d);
	struct schedule_plan p;
	struct err e = ERR_INIT;

	state->now = metrics_update_now();
	if (schedule_next(&d->snapshot.schedule, state, &p, &e) < 0) {
		task_log_error(t, LOG_ERROR_LINE, "schedule", &e);
		return TASK_NEVER;
	}
	log_plan(d, &p);
	if (maintenance_window_is_due(&d->snapshot.window, &d->metrics,
	                              state->now.wall))
		d->snapshot.full_compare = true;
	if (ms > 0)
		return ms;
	if (d->snapshot.requested || d->snapshot.full_compare ||
	    d->snapshot.files_changed || d->snapshot.withheld)
		return 0;
	ms = state->failures > 0 ? until_etcd_is_back(d) : until_base_due(d);
	if (state->failures == 0 && until_needed(d) < ms)
		ms = until_needed(d);
	return ms < p.wait_s * 1000 ? ms : p.wait_s * 1000;
}

/* ---- free space ---- */

enum {
	CHECK_MS = 1000,                /* the shortest time between checks */
	PRUNE_MS = 60000,
	EXTRA_ROOM = 6,                 /* snapshots; three cause a warning */
};

/* Warn and prune if space is low.  Return 0 if a snapshot that was refused now
 * fits, or else the time until the next call is due, which may be TASK_NEVER.
 * Call this only while no snapshot is running. */
static int64_t free_space_watch(struct daemon *d)
{
	const int64_t now = clock_monotonic_ms();
	const char *warning = d->metrics.space_warning;
	const bool waits = d->space.needed_bytes > 0;
	struct err refusal = ERR_INIT;  /* the snapshot has reported it */

	if (now < d->space.check_ms)
		return waits ? d->space.check_ms - now : TASK_NEVER;
	d->space.check_ms = now + CHECK_MS;
	metrics_update_refresh(&d->metrics);
	/* Pruning usually follows a new snapshot, which may not fit without
	 * it.  Lack of space never shortens the configured retention. */
	if ((warning[0] != '\0' || waits) && now >= d->space.prune_ms) {
		d->space.prune_ms = now + PRUNE_MS;
		directory_prune(d);
		metrics_update_refresh(&d->metrics);
	}
	if (warning[0] != '\0' && !d->space.warned)
		log_say(LOG_WARN_LINE, "warning", LOG_TEXT("text", warning));
	d->space.warned = warning[0] != '\0';
	if (!waits)
		return TASK_NEVER;
	if (disk_space_check(&d->metrics.space_rule, d->settings->dir,
	                     d->space.needed_bytes, &refusal) < 0)
		return CHECK_MS;
	return 0;
}

/* Take note of a finished attempt to take a snapshot. */
static void free_space_note(struct daemon *d,
                            const struct task_snapshot_result *r)
{
	if (r->db_bytes > 0) {
		d->metrics.space_rule.db_bytes = r->db_bytes;
		d->shared->capture.db_bytes = r->db_bytes;
	}
	d->space.needed_bytes = 0;
	if (r->ok || !disk_space_was_short(&r->err))
		return;
	d->space.needed_bytes = r->needed_bytes;
	d->space.prune_ms = 0;
}

/* A replay prefers a verified snapshot, so another unproven one would not help.
 * A snapshot keeps etcd from reusing pages, which could exceed its quota. */
static bool is_extra_due(const struct task *t)
{
	const struct daemon *d = t->daemon;
	const struct metrics *m = &d->metrics;
	const struct extra_snapshot_state s = {
		.limit_bytes = d->settings->extra_after_bytes,
		.log_bytes = d->shared->capture.row_bytes - d->extra.row_bytes,
		.age_ms = clock_monotonic_ms() - t->started_ms,
		.duration_ms = d->extra.duration_ms,
		.was_extra = d->extra.was_last,
		.db_bytes = d->shared->capture.db_bytes,
	};

	return extra_snapshot_is_due(&s) && d->snapshot.state.failures == 0 &&
	       d->shared->capture.chains == d->snapshot.chains &&
	       strcmp(d->dir.newest, m->verified_name) == 0 &&
	       !database_status_warns(&m->database) &&
	       m->free_bytes > m->reserve_bytes + m->reserve_bytes / 4 +
	                       EXTRA_ROOM * m->verified_bytes;
}

/* A snapshot that was refused for lack of space is taken once it fits. */
static int64_t until_due_or_fits(struct task *t)
{
	const int64_t fits_ms = free_space_watch(t->daemon);
	const int64_t due_ms = until_due(t);
	const int64_t ms = fits_ms < due_ms ? fits_ms : due_ms;

	t->daemon->extra.is_next = ms > t->daemon->extra.duration_ms &&
	                           is_extra_due(t);
	return t->daemon->extra.is_next ? 0 : ms;
}

static void started(struct task *t)
{
	struct daemon *d = t->daemon;

	d->extra.row_bytes = d->shared->capture.row_bytes;
	d->extra.was_last = d->extra.is_next;
	if (d->extra.is_next) {
		log_say(LOG_INFO_LINE, "snapshot-needed", LOG_TEXT("reason",
		        "the change log has become slow to replay"));
		return;
	}
	if (d->snapshot.state.failures == 0 && until_needed(d) <= 0) {
		log_say(LOG_INFO_LINE, "snapshot-needed",
		        LOG_TEXT("reason", why_needed(d)));
		if (is_replacement(d))
			throttle_note(&d->snapshot.replacements, t->started_ms);
	}
	d->snapshot.connections = d->shared->capture.connections;
	d->snapshot.requested = d->snapshot.full_compare = false;
	d->snapshot.files_changed = d->snapshot.withheld = false;
}

static void configure(struct daemon *d)
{
	struct disk_space_rule *rule = &d->metrics.space_rule;

	d->metrics.compare_gap_s =
		maintenance_window_gap_s(&d->snapshot.window);
	d->snapshot.configured_ms = clock_monotonic_ms();
	*rule = settings_space_rule(d->settings, rule->db_bytes);
	/* More snapshots may have expired under the new settings. */
	d->space.check_ms = d->space.prune_ms = 0;
}

/* ---- the child ---- */

static void fill(struct task_snapshot_result *out, const struct take_result *r)
{
	const struct manifest *m = &r->manifest;
	size_t len = 0;

	out->ok = true;
	out->verdict = m->verdict;
	out->revision = m->revision;
	out->file_bytes = r->file_bytes;
	STR_COPY(out->file, r->file);
	out->different = consistency_count(m, MANIFEST_DIFFERENT);
	for (size_t i = 0; i < m->warning_count; i++)
		if (len < sizeof(out->warnings))
			len += (size_t)snprintf(out->warnings + len,
			        sizeof(out->warnings) - len, "%s\n",
			        m->warnings[i]);
	for (size_t i = 0; i < m->member_count; i++)
		if (m->members[i].result != MANIFEST_EQUAL &&
		    m->members[i].reason != NULL && len < sizeof(out->warnings))
			len += (size_t)snprintf(out->warnings + len,
			        sizeof(out->warnings) - len, "member %s: %s\n",
			        MEMBER_LABEL(m->members[i].name,
			                     m->members[i].id),
			        m->members[i].reason);
}

static void run(const struct task *t, union task_result *result)
{
	const struct daemon *d = t->daemon;
	const struct settings *s = d->settings;
	struct task_snapshot_result *out = &result->snapshot;
	AUTO(take_clear) struct take_result r = TAKE_RESULT_INIT;
	AUTO(file_wipe) struct buf password = BUF_INIT(BUF_MAX_LINE);
	struct take_options o;
	char node[256];

	if (etcd_flags_password(&s->etcd, &password, &out->err) == 0) {
		settings_take(s, settings_node(s, node), password.data, &o);
		o.trigger = d->snapshot.requested ? MANIFEST_MANUAL
		                                  : MANIFEST_SCHEDULED;
		/* No operator is present to confirm a new cluster. */
		o.follow_cluster = true;
		o.full_compare |= d->snapshot.full_compare;
		o.is_extra = d->extra.is_next;
		if (o.is_extra)
			o.follow_cluster = o.full_compare = false;
		if (repository_save(s, &o, &r, &out->err) == 0)
			fill(out, &r);
	}
	out->db_bytes = r.db_bytes;
	out->needed_bytes = r.needed_bytes;
}

/* ---- the result ---- */

static void log_result(const struct task_snapshot_result *res, int64_t ms)
{
	if (!res->ok) {
		log_say(LOG_ERROR_LINE, "snapshot-failed",
		        LOG_TEXT("cause", err_word(res->err.kind)),
		        LOG_TEXT("error", ERR_TEXT(&res->err)),
		        LOG_MS(NULL, ms));
		return;
	}
	log_say(res->different > 0 ? LOG_ERROR_LINE
	        : LOG_INFO_LINE, "snapshot", LOG_TEXT("name", res->file),
	        LOG_TEXT("verdict", verdict_word(res->verdict)),
	        LOG_U64("rev", res->revision),
	        LOG_U64("bytes", res->file_bytes), LOG_MS(NULL, ms));
}

/* An unreachable etcd, a held lock and a signal are transient.  Any other error
 * persists until an operator fixes it. */
static bool is_refused(const struct task_snapshot_result *r)
{
	return !r->ok && r->err.kind != ERR_REMOTE && r->err.kind != ERR_BUSY &&
	       r->err.kind != ERR_STOPPED;
}

static void update_metrics(struct metrics *m,
                           const struct task_snapshot_result *r, int64_t ms)
{
	m->last_error[0] = '\0';
	if (!r->ok)
		(void)err_brief(&r->err, m->last_error, sizeof(m->last_error));
	if (r->ok || is_refused(r))
		(void)memcpy(m->refused, m->last_error, sizeof(m->refused));
	metrics_count(m, r->ok ? ERR_NONE : r->err.kind, r->verdict,
	              (double)ms / 1000);
	m->hashkv_mismatches += r->different;
	if (!r->ok || r->verdict != VERDICT_VERIFIED)
		return;
	m->verified = metrics_update_now();
	m->verified_revision = r->revision;
	m->verified_bytes = r->file_bytes;
	STR_COPY(m->verified_name, r->file);
}

/* A failure loses no backup, so it is neither retried nor unhealthy. */
static void finish_extra(struct task *t, const struct task_snapshot_result *r)
{
	struct daemon *d = t->daemon;

	if (!r->ok) {
		task_log_error(t, LOG_WARN_LINE, "extra-failed", &r->err);
		return;
	}
	log_result(r, d->extra.duration_ms);
	update_metrics(&d->metrics, r, d->extra.duration_ms);
	free_space_note(d, r);
	directory_update(d, r->verdict == VERDICT_VERIFIED, false);
}

static void finish(struct task *t, union task_result *result)
{
	struct task_snapshot_result *r = &result->snapshot;
	struct daemon *d = t->daemon;
	struct schedule_state *state = &d->snapshot.state;
	int64_t ms = clock_monotonic_ms() - t->started_ms;
	unsigned chains = d->shared->capture.chains;

	for (char *line = strtok(r->warnings, "\n"); line != NULL;
	     line = strtok(NULL, "\n"))
		log_say(LOG_WARN_LINE, "warning", LOG_TEXT("text", line));
	d->extra.duration_ms = ms;
	if (d->extra.was_last) {
		finish_extra(t, r);
		return;
	}
	log_result(r, ms);
	update_metrics(&d->metrics, r, ms);
	free_space_note(d, r);
	state->attempt = metrics_update_now();
	state->failures = r->ok ? 0 : state->failures + 1;
	state->final = !r->ok && !err_is_transient(r->err.kind);
	d->snapshot.missed_etcd = !r->ok && r->err.kind == ERR_REMOTE &&
	                          r->db_bytes == 0;
	if (!r->ok) {
		directory_update(d, false, false);
		return;
	}
	state->good = state->attempt;
	d->snapshot.begun_ms = t->started_ms;
	d->snapshot.taken_ms = clock_monotonic_ms();
	if (r->revision >= d->shared->capture.since)
		d->snapshot.chains = chains;
	for (size_t i = 0; i < DESTINATIONS_MAX; i++) {
		STR_COPY(d->uploads[i].fresh, r->file);
		d->uploads[i].is_fresh_begun = false;
	}
	directory_update(d, r->verdict == VERDICT_VERIFIED, true);
	d->snapshot.lost_ms = 0;
	d->snapshot.is_needed = false;
}

const struct task_type task_snapshot = {
	.priority = TASK_CONFIGURABLE, .configure = configure,
	.wait_ms = until_due_or_fits, .run = run, .started = started,
	.finish = finish,
};
