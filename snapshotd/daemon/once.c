/* once.c - run the snapshot, upload and ping tasks in sequence. */
#include "snapshotd/daemon/once.h"

#include <poll.h>
#include <sys/signalfd.h>

#include "snapshotd/monitor/metrics_update.h"
#include "snapshotd/upload/timeline_recall.h"

/* SIGHUP and SIGUSR1 have no meaning for a single round. */
static bool is_interrupted(const struct daemon *d)
{
	struct signalfd_siginfo info;

	return read(d->signals, &info, sizeof(info)) == (ssize_t)sizeof(info) &&
	       (info.ssi_signo == SIGTERM || info.ssi_signo == SIGINT);
}

static bool is_running(const struct daemon *d, enum task_id id)
{
	for (size_t i = 0; i < DESTINATIONS_MAX; i++)
		if (d->tasks[id][i].child.pid != 0)
			return true;
	return false;
}

static int run_tasks(struct daemon *d, enum task_id id, struct err *e)
{
	struct pollfd fds[TASK_SLOTS + 1] = {
		[TASK_SLOTS] = { .fd = d->signals, .events = POLLIN },
	};

	task_start(d, id);
	while (is_running(d, id)) {
		task_poll_all(d, fds);
		if (poll(fds, COUNT(fds), -1) < 0 && errno != EINTR)
			return err_sys(e, "cannot wait for a task");
		if (is_interrupted(d))
			return err_set(e, ERR_STOPPED, "the run was "
			               "interrupted by a signal");
		task_finish_all(d, fds);
	}
	return 0;
}

/* No later process could complete a deferred comparison. */
static int save(struct daemon *d, struct err *e)
{
	const struct metrics *m = &d->metrics;

	if (timeline_recall_run(d->settings, m->node, e) < 0)
		return -1;
	d->snapshot.full_compare = true;
	if (run_tasks(d, TASK_SNAPSHOT, e) < 0)
		return -1;
	return m->consecutive_failures == 0 ? 0
	       : err_set(e, ERR_REMOTE, "no snapshot was taken: %s",
	                 m->last_error);
}

static int reconcile(struct daemon *d, struct err *e)
{
	const struct metrics *m = &d->metrics;

	for (size_t i = 0; i < m->destination_count; i++) {
		d->uploads[i].prunes = d->uploads[i].may_repair = true;
		d->uploads[i].reads_back = d->settings->read_back_ms != 0;
	}
	if (run_tasks(d, TASK_UPLOAD, e) < 0)
		return -1;
	for (size_t i = 0; i < m->destination_count; i++)
		if (m->dests[i].failures > 0)
			return err_set(e, ERR_REMOTE, "destination '%s' was "
			               "not updated: %s", m->dests[i].name,
			               m->dests[i].error);
	return 0;
}

/* The daemon's health tolerates failures that it is going to retry. */
static int run_round(struct daemon *d, struct err *e)
{
	struct metrics *m = &d->metrics;
	struct health *h = &d->ping.health;

	if (save(d, e) < 0 || reconcile(d, e) < 0)
		return -1;
	metrics_update_refresh(m);
	health_evaluate(m, h);
	if (h->ok && strcmp(m->verified_name, d->dir.newest) != 0)
		return err_set(e, ERR_REMOTE, "snapshot '%s' is not verified",
		               d->dir.newest);
	return 0;
}

int once_run(struct daemon *d)
{
	struct health *h = &d->ping.health;
	struct err e = ERR_INIT;

	if (run_round(d, &e) < 0) {
		h->ok = false;
		(void)err_format(&e, h->why, sizeof(h->why));
	}
	if (d->metrics.ping.on && e.kind != ERR_STOPPED &&
	    run_tasks(d, TASK_PING, &e) < 0)
		task_log_error(NULL, LOG_WARN_LINE, "ping-failed", &e);
	log_say(h->ok ? LOG_INFO_LINE : LOG_ERROR_LINE, "health",
	        LOG_BOOL("ok", h->ok), LOG_TEXT("text", h->why));
	return h->ok ? 0 : err_exit_code(ERR_REMOTE);
}
