/* task.c - the task table, and the life cycle that all tasks share. */
#include "snapshotd/daemon/task.h"

#include "snapshotd/daemon/daemon.h"
#include "util/base/clock.h"
#include "util/base/str.h"

enum { RESTART_MS = 1000 };

static const struct task_type *const types[TASK_TYPES] = {
	[TASK_CAPTURE] = &task_capture,
	[TASK_SNAPSHOT] = &task_snapshot,
	[TASK_SHIP] = &task_ship,
	[TASK_UPLOAD] = &task_upload,
	[TASK_VERIFY_LOG] = &task_verify_log,
	[TASK_DRILL] = &task_drill,
	[TASK_CONSISTENCY] = &task_consistency,
	[TASK_QUOTA] = &task_quota,
	[TASK_USAGE] = &task_usage,
	[TASK_PING] = &task_ping,
	[TASK_NODE_FILES] = &task_node_files,
	[TASK_CERTS] = &task_certs,
	[TASK_FRESH] = &task_fresh,
};

static_assert(sizeof(union task_result) <= CHILD_RESULT_MAX,
               "a result must fit into one write");

static size_t count(const struct daemon *d, enum task_id id)
{
	return types[id]->per_destination ? d->metrics.destination_count : 1;
}

void task_init_all(struct daemon *d)
{
	for (enum task_id id = 0; id < TASK_TYPES; id++)
		for (size_t i = 0; i < DESTINATIONS_MAX; i++)
			d->tasks[id][i] = (struct task){
				.type = types[id], .daemon = d, .index = i,
				.child = CHILD_INIT,
			};
	task_sleep(d->tasks[TASK_VERIFY_LOG]);
	d->ping.lock = (struct lock)LOCK_INIT;
}

void task_configure_all(struct daemon *d)
{
	struct metrics *m = &d->metrics;

	m->destination_count = d->settings->dests.count;
	for (size_t i = 0; i < m->destination_count; i++) {
		const char *name =
			destination_name(destinations_at(d->settings, i));

		(void)memset(&m->dests[i], 0, sizeof(m->dests[i]));
		str_copy_upto(m->dests[i].name, METRICS_NAME, name,
		              strlen(name));
	}
	for (enum task_id id = 0; id < TASK_TYPES; id++) {
		if (types[id]->resets)
			task_reset(d, id);
		if (types[id]->configure != NULL)
			types[id]->configure(d);
	}
}

/* ---- processes ---- */

static void run_child(const void *task, void *result)
{
	const struct task *t = task;
	struct daemon *d = t->daemon;

	if (d->httpd != NULL)
		httpd_abandon(d->httpd);
	notify_close(&d->notify);
	lock_forget(&d->lock);
	lock_forget(&d->ping.lock);
	(void)close(d->signals);
	t->type->run(t, result);
}

static void start(struct task *t)
{
	const struct child_work w = {
		.run = run_child, .task = t, .size = sizeof(union task_result),
		.low_priority = t->type->priority == TASK_LOW ||
		                (t->type->priority == TASK_CONFIGURABLE &&
		                 t->daemon->settings->low_priority),
	};
	union task_result r;
	int rc;

	(void)memset(&r, 0, sizeof(r));
	t->started_ms = clock_monotonic_ms();
	rc = child_start(&t->child, &w, &r.any.err);
	if (t->type->started != NULL)
		t->type->started(t);
	if (rc < 0)
		t->type->finish(t, &r);
}

void task_start(struct daemon *d, enum task_id id)
{
	for (size_t i = 0; i < count(d, id); i++)
		if (d->tasks[id][i].child.pid == 0)
			start(&d->tasks[id][i]);
}

int64_t task_start_all(struct daemon *d, int64_t ms)
{
	for (enum task_id id = 0; id < TASK_TYPES; id++)
		for (size_t i = 0; i < count(d, id); i++) {
			struct task *t = &d->tasks[id][i];
			int64_t wait = t->child.pid != 0 ? TASK_NEVER
			                                 : t->type->wait_ms(t);

			if (wait <= 0)
				start(t);
			else if (wait < ms)
				ms = wait;
		}
	return ms;
}

void task_poll_all(const struct daemon *d, struct pollfd out[TASK_SLOTS])
{
	for (enum task_id id = 0; id < TASK_TYPES; id++)
		for (size_t i = 0; i < DESTINATIONS_MAX; i++)
			*out++ = child_poll(&d->tasks[id][i].child);
}

static void finish(struct task *t)
{
	union task_result r;

	(void)memset(&r, 0, sizeof(r));
	if (child_finish(&t->child, &r, sizeof(r), &r.any.err) < 0)
		r.any.ok = false;
	t->type->finish(t, &r);
}

void task_finish_all(struct daemon *d, const struct pollfd fds[TASK_SLOTS])
{
	for (enum task_id id = 0; id < TASK_TYPES; id++)
		for (size_t i = 0; i < DESTINATIONS_MAX; i++, fds++)
			if (fds->revents != 0 && d->tasks[id][i].child.pid != 0)
				finish(&d->tasks[id][i]);
}

void task_refresh_all(struct daemon *d)
{
	for (enum task_id id = 0; id < TASK_TYPES; id++)
		for (size_t i = 0; i < count(d, id); i++)
			if (types[id]->refresh != NULL)
				types[id]->refresh(&d->tasks[id][i]);
}

void task_stop(struct daemon *d, enum task_id id)
{
	struct wait w = wait_begin(types[id]->flushes ? WAIT_LAST_CHANGES
	                                              : WAIT_END);
	struct task *all = d->tasks[id];

	/* Signal the other children now, so that all stop in parallel within
	 * one deadline. child_stop() signals the first. */
	for (size_t i = 1; i < count(d, id); i++)
		if (all[i].child.pid != 0)
			(void)kill(all[i].child.pid, SIGTERM);
	for (size_t i = 0; i < count(d, id); i++)
		child_stop(&all[i].child, &w);
}

void task_exit_all(const struct daemon *d)
{
	for (enum task_id id = 0; id < TASK_TYPES; id++)
		for (size_t i = 0; i < count(d, id); i++)
			if (types[id]->at_exit != NULL)
				types[id]->at_exit(&d->tasks[id][i]);
}

/* ---- timing and failures ---- */

int64_t task_until_due(struct task *t)
{
	return t->due_ms == TASK_NEVER ? TASK_NEVER
	                               : t->due_ms - clock_monotonic_ms();
}

void task_wake(struct daemon *d, enum task_id id)
{
	for (size_t i = 0; i < count(d, id); i++)
		d->tasks[id][i].due_ms = 0;
}

void task_sleep(struct task *t)
{
	t->due_ms = TASK_NEVER;
}

void task_reset(struct daemon *d, enum task_id id)
{
	task_wake(d, id);
	for (size_t i = 0; i < count(d, id); i++) {
		d->tasks[id][i].failures = 0;
		if (types[id]->per_destination)
			d->tasks[id][i].error[0] = '\0';
	}
}

void task_back_off(struct task *t, int64_t first_ms, int64_t max_ms)
{
	int64_t ms = first_ms;

	for (unsigned i = 0; i < t->failures && ms < max_ms; i++)
		ms *= 2;
	t->due_ms = clock_monotonic_ms() + (ms < max_ms ? ms : max_ms);
	t->failures++;
}

bool task_note_error(struct task *t, const struct err *e)
{
	char before[sizeof(t->error)];

	(void)memcpy(before, t->error, sizeof(before));
	(void)err_format(e, t->error, sizeof(t->error));
	return strcmp(before, t->error) != 0;
}

void task_restart(struct task *t, int64_t max_ms, const char *event,
                  const struct err *e)
{
	task_back_off(t, RESTART_MS, max_ms);
	if (task_note_error(t, e))
		task_log_error(t, LOG_WARN_LINE, event, e);
}

void task_note_progress(struct task *t, int64_t good_ms)
{
	if (good_ms <= t->started_ms)
		return;
	t->failures = 0;
	t->error[0] = '\0';
}

void task_log_error(const struct task *t, enum log_level level,
                    const char *event, const struct err *e)
{
	const char *name;

	if (t == NULL || !t->type->per_destination) {
		log_say(level, event, LOG_TEXT("cause", err_word(e->kind)),
		        LOG_TEXT("error", ERR_TEXT(e)));
		return;
	}
	name = t->daemon->metrics.dests[t->index].name;
	log_say(level, event, LOG_TEXT("place", name),
	        LOG_TEXT("cause", err_word(e->kind)),
	        LOG_TEXT("error", ERR_TEXT(e)), LOG_TEXT("destination", name));
}
