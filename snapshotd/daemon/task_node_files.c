/* task_node_files.c - request a snapshot when the node's files have changed.
 *
 * The change log has Secrets within seconds, but only a snapshot has the key
 * that they are encrypted with. */
#include "snapshotd/daemon/daemon.h"

#include "snapshotd/repository/node_backup.h"
#include "util/base/clock.h"

enum {
	POLL_MS = 5000, CHANGED_POLL_MS = 2000,
	UNSAVED_WARN_MS = 60000,
	RETRY_MS = 30000, RETRY_MAX_MS = 600000,
	KEY_CHANGES = 20,               /* several rotations in one day */
};

static void configure(struct daemon *d)
{
	d->files.saved[0] = '\0';
	d->files.keys.steady = KEY_CHANGES;
}

/* The first snapshot, and one that is under way, have the current files. */
static int64_t until_due(struct task *t)
{
	const struct daemon *d = t->daemon;

	if (!node_changes_apply(d->settings) || d->dir.newest[0] == '\0' ||
	    d->snapshot.files_changed || d->tasks[TASK_SNAPSHOT]->child.pid)
		return TASK_NEVER;
	return task_until_due(t);
}

static void run(const struct task *t, union task_result *out)
{
	const struct daemon *d = t->daemon;
	struct node_changes *now = &out->files.now;
	int saved = 1;

	if (node_changes_read(d->settings, now, &out->files.err) < 0)
		return;
	now->started_ns = d->files.started_ns;
	if (strcmp(now->all, d->files.saved) != 0 ||
	    strcmp(d->dir.newest, d->files.newest) != 0) {
		saved = node_changes_are_saved(d->settings, now,
		                               &out->files.err);
		now->started_ns = -1;
	}
	if (saved == 1 && now->has_api_server &&
	    node_backup_confirm(d->settings, &now->started_ns,
	                        &out->files.err) < 0)
		return;
	out->files.ok = saved >= 0;
	out->files.saved = saved == 1;
}

static void note_saved(struct daemon *d, const struct node_changes *now)
{
	/* Another process may have taken the snapshot without copying it. */
	if (d->files.saved[0] != '\0' && strcmp(d->files.saved, now->all) != 0)
		task_wake(d, TASK_UPLOAD);
	(void)strcpy(d->files.saved, now->all);
	(void)strcpy(d->files.newest, d->dir.newest);
	(void)strcpy(d->files.handled_keys, now->keys);
	d->files.unsaved_ms = d->files.requested_ms = 0;
	d->files.warned = false;
	d->files.started_ns = now->started_ns;
}

static bool needs_snapshot(struct daemon *d, const struct node_changes *now,
                           int64_t ms)
{
	/* The manifest was moved away to stop the API server.  A snapshot would
	 * lack it, and the keys that it names. */
	if (d->files.had_api_server && !now->has_api_server)
		return false;
	/* The requested snapshot has failed. */
	if (d->files.requested_ms > d->snapshot.taken_ms) {
		if (ms - d->files.requested_ms < d->files.retry_ms)
			return false;
		if (d->files.retry_ms < RETRY_MAX_MS / 2)
			d->files.retry_ms *= 2;
		return true;
	}
	d->files.retry_ms = RETRY_MS;
	/* Keys have their own quiet period, which no other file prolongs. */
	if (strcmp(d->files.handled_keys, now->keys) != 0)
		return debounce_fire(&d->files.keys, ms);
	return debounce_fire(&d->files.all, ms);
}

static void note_unsaved(struct daemon *d, const struct node_changes *now,
                         int64_t ms)
{
	if (d->files.unsaved_ms == 0)
		d->files.unsaved_ms = ms;
	if (needs_snapshot(d, now, ms)) {
		log_say(LOG_INFO_LINE, "node-files-changed", LOG_BOOL("keys",
		        strcmp(d->files.handled_keys, now->keys) != 0));
		(void)strcpy(d->files.handled_keys, now->keys);
		d->files.requested_ms = ms;
		d->snapshot.files_changed = true;
	} else if (!d->files.warned &&
	           ms - d->files.unsaved_ms >= UNSAVED_WARN_MS) {
		d->files.warned = true;
		log_say(LOG_WARN_LINE, "warning", LOG_TEXT("text", "no "
		        "snapshot has the current node files yet; when they "
		        "are final, run 'lifeboat snapshot save'"));
	}
}

static void finish(struct task *t, union task_result *r)
{
	const struct node_changes *now = &r->files.now;
	const int64_t ms = clock_monotonic_ms();
	struct daemon *d = t->daemon;

	if (!r->files.ok) {
		task_restart(t, RETRY_MS, "node-files-failed", &r->files.err);
		return;
	}
	t->failures = 0;
	t->error[0] = '\0';
	t->due_ms = ms + (r->files.saved || d->files.warned ? POLL_MS
	                                                    : CHANGED_POLL_MS);
	d->files.had_api_server |= now->has_api_server;
	debounce_see(&d->files.all, now->all, ms);
	debounce_see(&d->files.keys, now->keys, ms);
	/* A snapshot that overlaps the comparison makes it obsolete. */
	if (d->tasks[TASK_SNAPSHOT]->child.pid != 0 ||
	    d->snapshot.taken_ms > t->started_ms)
		return;
	if (r->files.saved)
		note_saved(d, now);
	else
		note_unsaved(d, now, ms);
}

const struct task_type task_node_files = {
	.resets = true, .configure = configure, .wait_ms = until_due,
	.run = run, .finish = finish,
};
