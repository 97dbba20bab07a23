/* task_fresh.c - upload a new snapshot while TASK_UPLOAD is busy with older
 * files.  That task runs next: it reports the upload, or retries it. */
#include "snapshotd/daemon/daemon.h"

enum { POLL_MS = 200 };

static int64_t until_due(struct task *t)
{
	const struct daemon *d = t->daemon;
	const struct daemon_upload *u = &d->uploads[t->index];
	const uint64_t known = d->shared->reconcile[t->index].newest;

	if (u->fresh[0] == '\0' || u->is_fresh_begun ||
	    d->tasks[TASK_UPLOAD][t->index].child.pid == 0 ||
	    known == reconcile_mark(u->fresh))
		return TASK_NEVER;
	return known == 0 ? POLL_MS : 0;
}

static void run(const struct task *t, union task_result *out)
{
	const struct daemon *d = t->daemon;

	upload_one(d->settings, destinations_at(d->settings, t->index),
	           d->uploads[t->index].fresh, &out->reconcile.upload);
}

static void started(struct task *t)
{
	t->daemon->uploads[t->index].is_fresh_begun = true;
}

static void finish(struct task *t, union task_result *r)
{
	struct daemon_upload *u = &t->daemon->uploads[t->index];

	u->fresh_copied += r->reconcile.upload.copied;
	u->fresh_bytes += r->reconcile.upload.bytes;
}

const struct task_type task_fresh = {
	.per_destination = true, .priority = TASK_CONFIGURABLE,
	.wait_ms = until_due, .run = run, .started = started, .finish = finish,
};
