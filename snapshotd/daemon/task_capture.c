/* task_capture.c - keep the process that records the change log running. */
#include "snapshotd/daemon/daemon.h"

#include "util/base/clock.h"

enum { RESTART_MAX_MS = 15000 };

static int64_t until_due(struct task *t)
{
	return t->daemon->settings->changes_ms == 0 ? TASK_NEVER
	                                            : task_until_due(t);
}

static void run(const struct task *t, union task_result *out)
{
	const struct daemon *d = t->daemon;
	const struct capture_task task = {
		.settings = d->settings, .endpoint = d->capture.endpoint,
		.space = d->metrics.space_rule,
		.snapshot_bytes = d->metrics.verified_bytes,
		.state = &d->shared->capture, .event = d->capture.event,
	};

	capture_run(&task, &out->any);
}

static void finish(struct task *t, union task_result *r)
{
	task_note_progress(t, t->daemon->shared->capture.safe_ms);
	if (!r->any.ok)
		task_restart(t, RESTART_MAX_MS, "follow-failed", &r->any.err);
	t->daemon->capture.endpoint++;
}

static void refresh(struct task *t)
{
	const struct capture_state *state = &t->daemon->shared->capture;
	struct metrics_changelog *m = &t->daemon->metrics.changes;
	struct recovery_points_spans *spans = &t->daemon->metrics.history.spans;

	m->on = t->daemon->settings->changes_ms != 0;
	m->off = m->on ? NULL : "disabled";
	m->at_risk_ms = clock_monotonic_ms() - state->safe_ms;
	m->revision = state->revision;
	m->gaps = state->gaps;
	if (t->child.pid != 0)
		task_note_progress(t, state->safe_ms);
	(void)memcpy(m->why, t->error, sizeof(m->why));
	/* The recovery window has grown since the directory was read. */
	if (m->on && spans->is_current && state->revision != 0) {
		int64_t *until_ms = &spans->list[spans->count - 1].until_ms;
		const int64_t written_ms = state->until_ms;

		if (written_ms > *until_ms)
			*until_ms = written_ms;
	}
}

const struct task_type task_capture = {
	.resets = true, .wait_ms = until_due, .run = run,
	.finish = finish, .refresh = refresh,
};
