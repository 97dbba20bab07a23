/* task_ping.c - report the health to the ping URL every minute, and as soon as
 * it changes. */
#include "snapshotd/daemon/daemon.h"

#include "snapshotd/daemon/directory.h"
#include "snapshotd/monitor/metrics_update.h"
#include "snapshotd/monitor/ping.h"

enum { EVERY_MS = 60000 };

/* While the daemon holds this lock, `snapshot save` sends no pings.  If the
 * lock is unavailable, both send pings until a later attempt succeeds. */
static void take_lock(struct daemon *d)
{
	if (d->ping.lock.fd < 0)
		(void)!lock_take(&d->ping.lock, d->settings->dir, PING_LOCK,
		                 &(struct err)ERR_INIT);
}

static void configure(struct daemon *d)
{
	d->metrics.ping.on = ping_is_enabled(d->settings);
	d->tasks[TASK_PING]->error[0] = '\0';
	if (d->metrics.ping.on)
		take_lock(d);
	else
		lock_drop(&d->ping.lock);
}

static int64_t until_due(struct task *t)
{
	struct daemon *d = t->daemon;
	struct health h;

	if (!d->metrics.ping.on)
		return TASK_NEVER;
	directory_refresh(d);
	metrics_update_refresh(&d->metrics);
	task_refresh_all(d);
	health_evaluate(&d->metrics, &h);
	/* Send no ping during the startup grace period, before any snapshot is
	 * verified. A daemon that keeps restarting would otherwise report
	 * success forever. */
	if (h.ok && h.age_s < 0 && !metrics_is_deferring(&d->metrics))
		return TASK_NEVER;
	if (h.ok != d->ping.health.ok)
		task_wake(d, TASK_PING);
	d->ping.health = h;
	return task_until_due(t);
}

static void run(const struct task *t, union task_result *out)
{
	const struct daemon *d = t->daemon;

	out->any.ok =
		ping_send(d->settings, &d->ping.health, &out->any.err) == 0;
}

static void started(struct task *t)
{
	t->due_ms = t->started_ms + EVERY_MS;
	take_lock(t->daemon);
}

static void finish(struct task *t, union task_result *r)
{
	struct metrics_ping *m = &t->daemon->metrics.ping;

	if (r->any.ok) {
		t->error[0] = '\0';
		m->at = metrics_update_now().wall;
	} else if (task_note_error(t, &r->any.err)) {
		task_log_error(t, LOG_WARN_LINE, "ping-failed", &r->any.err);
	}
	(void)memcpy(m->why, t->error, sizeof(m->why));
	m->failures = r->any.ok ? 0 : m->failures + 1;
}

const struct task_type task_ping = {
	.resets = true, .configure = configure, .wait_ms = until_due,
	.run = run, .started = started, .finish = finish,
};
