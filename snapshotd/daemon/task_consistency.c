/* task_consistency.c - complete the deferred consistency checks of snapshots,
 * in a process that waits for etcd's next compactions. */
#include "snapshotd/daemon/daemon.h"

#include "snapshotd/daemon/directory.h"
#include "util/base/clock.h"

enum {
	RUN_MS = 3600000,               /* the lifetime of one process */
	RETRY_MS = 300000,              /* after an error or no result */
};

static int64_t until_due(struct task *t)
{
	return t->daemon->metrics.waiting == 0 ? TASK_NEVER : task_until_due(t);
}

static void log_finding(const char *name, const struct sidecar_finding *f)
{
	enum log_level level = LOG_INFO_LINE;

	if (f->different > 0)
		level = LOG_ERROR_LINE;
	else if (f->verdict == VERDICT_UNPROVEN)
		level = LOG_WARN_LINE;
	log_say(level, "compared", LOG_TEXT("name", name),
	        LOG_TEXT("verdict", verdict_word(f->verdict)),
	        LOG_TEXT("text", f->text));
}

static void run(const struct task *t, union task_result *out)
{
	consistency_wait_pending(t->daemon->settings, NULL, RUN_MS, log_finding,
	                         &out->consistency);
}

static void finish(struct task *t, union task_result *result)
{
	const struct consistency_wait_result *r = &result->consistency;
	bool found = r->verified + r->diverged + r->unproven > 0;

	if (!r->ok)
		task_log_error(t, LOG_WARN_LINE, "compare-failed", &r->err);
	if (!r->ok || !found)
		t->due_ms = clock_monotonic_ms() + RETRY_MS;
	t->daemon->metrics.hashkv_mismatches += r->different;
	directory_update(t->daemon, r->verified > 0, found);
}

const struct task_type task_consistency = {
	.priority = TASK_LOW,
	.wait_ms = until_due, .run = run, .finish = finish,
};
