/* changelog_repair.c - the thread that maintains uploaded change logs. */
#include "snapshotd/capture/changelog_repair.h"

#include <pthread.h>

#include "backup/store/store_recent.h"
#include "util/base/clock.h"
#include "util/base/log.h"
#include "util/base/wait.h"

/* This is static because the process may exit in the middle of a transfer. */
static struct {
	_Atomic bool is_running;        /* the thread owns the other fields */
	struct changelog_upload_task task;
	struct changelog_copy *files;
	size_t count;
	struct err reported;
} job;

/* One file that keeps failing must not block the others. */
static void update_all(struct changelog_copy_target *t, struct err *failure)
{
	for (size_t i = 0; i < job.count && settings_stop == 0 &&
	     failure->cause != ERR_CAUSE_UNAVAILABLE; i++) {
		struct changelog_copy *f = &job.files[i];
		struct err e = ERR_INIT;

		f->known = false;
		if (store_recent_omits(t->to, f->name) ||
		    changelog_copy_update(t, f, !f->is_finished, &e) == 0)
			continue;
		f->is_unrepaired = f->is_short || f->is_damaged;
		*failure = e;
	}
}

static void *run(void *unused)
{
	struct changelog_upload_state *state = job.task.state;
	const char *name = destination_name(job.task.dest);
	struct changelog_copy_target t = {
		.task = &job.task, .dir = -1, .is_background = true,
	};
	struct err e = ERR_INIT;

	/* Only a comparison includes the growing file. */
	for (size_t i = 0; i < job.count; i++)
		t.reads_back |= !job.files[i].is_finished;
	t.may_repair = t.reads_back ||
		throttle_wait_ms(&state->repairs,
		                 job.task.settings->reconcile_ms,
		                 clock_monotonic_ms()) == 0;
	if (changelog_copy_open(&t, true, &e) == 0) {
		e = (struct err)ERR_INIT;
		update_all(&t, &e);
	}
	if (t.reads_back && state->read_backs > 0)
		state->read_backs -= e.kind == ERR_NONE ? state->read_backs : 1;
	if (e.kind != ERR_NONE && settings_stop == 0 &&
	    !err_is_same(&e, &job.reported))
		log_say(LOG_WARN_LINE, "ship-failed", LOG_TEXT("place", name),
		        LOG_TEXT("cause", err_word(e.kind)),
		        LOG_TEXT("error", ERR_TEXT(&e)),
		        LOG_TEXT("destination", name));
	job.reported = e;
	changelog_copy_close(&t);
	job.is_running = false;
	return unused;
}

static void collect(struct changelog_copy *f, struct changelog_copy result)
{
	if (result.is_finished && f->is_finished) {
		result.is_due = f->is_due;
		*f = result;
	} else if (result.differs) {
		f->differs = true;
		f->known = false;
	}
}

void changelog_repair_poll(const struct changelog_upload_task *task,
                           struct changelog_copy *files, size_t count)
{
	pthread_t thread;

	if (job.is_running)
		return;
	for (size_t i = 0, k = 0; i < count && k < job.count; ) {
		const int order = strcmp(files[i].name, job.files[k].name);

		if (order == 0)
			collect(&files[i], job.files[k]);
		i += order <= 0;
		k += order >= 0;
	}
	free(job.files);
	job.task = *task;
	job.count = 0;
	/* After a lack of memory or threads, the next comparison retries. */
	job.files = malloc((count + 1) * sizeof(*files));
	for (size_t i = 0; job.files != NULL && i < count; i++) {
		if (files[i].is_due &&
		    (files[i].is_finished || task->state->read_backs > 0))
			job.files[job.count++] = files[i];
		files[i].is_due = false;
	}
	job.is_running = true;
	if (job.count > 0 && pthread_create(&thread, NULL, run, NULL) == 0)
		(void)pthread_detach(thread);
	else
		job.is_running = false;
}

void changelog_repair_stop(void)
{
	struct wait w = wait_begin_ms(wait_ms(WAIT_LAST_CHANGES) / 2);

	settings_stop = 1;
	while (job.is_running && wait_more(&w))
		continue;
}
