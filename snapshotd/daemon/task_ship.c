/* task_ship.c - keep a change log uploader running for each destination. */
#include "snapshotd/daemon/daemon.h"

#include "util/base/clock.h"
#include "util/base/str.h"

enum { RESTART_MAX_MS = 30000 };

static bool is_enabled(const struct daemon *d, size_t i)
{
	return d->settings->changes_ms != 0 &&
	       !destinations_at(d->settings, i)->snapshots_only;
}

/* Return the monotonic time up to which the destination has all changes, or the
 * current time for a new destination. */
static int64_t find_safe_ms(const struct daemon *d, const char *name)
{
	for (size_t i = 0; i < DESTINATIONS_MAX; i++)
		if (d->ship_names[i][0] != '\0' &&
		    strcmp(d->ship_names[i], name) == 0)
			return d->shared->ship[i].safe_ms;
	return clock_monotonic_ms();
}

/* Carry each destination's upload lag over a reload. Match destinations by
 * name, because the reload may reorder them. */
static void configure(struct daemon *d)
{
	const struct metrics *m = &d->metrics;
	int64_t safe_ms[DESTINATIONS_MAX] = {};

	for (size_t i = 0; i < m->destination_count; i++)
		safe_ms[i] = find_safe_ms(d, m->dests[i].name);
	(void)memset(d->ship_names, 0, sizeof(d->ship_names));
	for (size_t i = 0; i < m->destination_count; i++) {
		(void)memset(&d->shared->ship[i], 0, sizeof(*d->shared->ship));
		d->shared->ship[i].safe_ms = safe_ms[i];
		d->shared->ship[i].needed_from = INT64_MIN;
		if (is_enabled(d, i))
			(void)memcpy(d->ship_names[i], m->dests[i].name,
			             METRICS_NAME);
	}
}

static int64_t until_due(struct task *t)
{
	return is_enabled(t->daemon, t->index) ? task_until_due(t) : TASK_NEVER;
}

static void run(const struct task *t, union task_result *out)
{
	const struct daemon *d = t->daemon;
	const struct changelog_upload_task task = {
		.settings = d->settings,
		.dest = destinations_at(d->settings, t->index),
		.capture = &d->shared->capture,
		.state = &d->shared->ship[t->index],
	};

	changelog_upload_run(&task, &out->any);
}

static void finish(struct task *t, union task_result *r)
{
	struct daemon *d = t->daemon;

	task_note_progress(t, d->shared->ship[t->index].good_ms);
	/* One failure is too little reason to delete history. */
	if (!r->any.ok && r->any.err.cause == ERR_CAUSE_FULL &&
	    t->failures > 0) {
		d->uploads[t->index].is_full = true;
		if (t->failures == 1)
			d->tasks[TASK_UPLOAD][t->index].due_ms = 0;
	}
	if (!r->any.ok)
		task_restart(t, RESTART_MAX_MS, "ship-failed", &r->any.err);
}

static void refresh(struct task *t)
{
	struct daemon *d = t->daemon;
	const struct changelog_upload_state *state = &d->shared->ship[t->index];
	struct metrics_shipped *m = &d->metrics.dests[t->index].changes;

	m->on = is_enabled(d, t->index);
	m->every_ms = changelog_upload_every_ms(destinations_at(d->settings,
	                                                        t->index));
	m->at_risk_ms = clock_monotonic_ms() - state->safe_ms;
	if (t->child.pid != 0)
		task_note_progress(t, state->good_ms);
	str_copy_upto(m->why, sizeof(m->why), t->error,
	              strcspn(t->error, "\n"));
}

/* The last upload may have failed, or may have been killed at the deadline. */
static void report_lag(const struct task *t)
{
	const struct daemon *d = t->daemon;
	int64_t lag_ms = d->shared->capture.safe_ms -
	                 d->shared->ship[t->index].safe_ms;

	if (!is_enabled(d, t->index) || lag_ms <= 0)
		return;
	log_say(LOG_WARN_LINE, "ship-incomplete",
	        LOG_TEXT("destination", d->ship_names[t->index]),
	        LOG_MS(NULL, lag_ms),
	        LOG_TEXT("error", t->error[0] != '\0' ? t->error
	                 : "the last upload did not finish"),
	        LOG_MS("ms", lag_ms));
}

const struct task_type task_ship = {
	.per_destination = true, .flushes = true, .resets = true,
	.configure = configure, .wait_ms = until_due, .run = run,
	.finish = finish, .refresh = refresh, .at_exit = report_lag,
};
