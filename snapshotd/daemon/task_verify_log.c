/* task_verify_log.c - after each verified snapshot, check that replaying the
 * change log reproduces it (changelog_verify.h). */
#include "snapshotd/daemon/daemon.h"

#include "backup/verify/verify.h"
#include "snapshotd/repository/repository.h"
#include "util/files/fd.h"

enum { POLL_MS = 1000 };        /* until the change log reaches the snapshot */

static int64_t until_due(struct task *t)
{
	const struct daemon *d = t->daemon;

	if (t->due_ms == TASK_NEVER || d->settings->changes_ms == 0)
		return TASK_NEVER;
	return d->shared->capture.revision < d->metrics.verified_revision
	       ? POLL_MS : 0;
}

/* Find the snapshot before the newest one, if a chain connects the two. */
static const struct catalog_entry *find_base(const struct recovery_points *m)
{
	const struct catalog *all = m->snapshots;
	const struct catalog_entry *en, *newest =
	        catalog_newest(all, CATALOG_VERIFIED, NULL);

	for (en = newest; en != NULL && en->revision >= newest->revision; )
		en = catalog_newest(all, CATALOG_VERIFIED, en);
	for (size_t i = 0; en != NULL && i < m->changes.count; i++)
		if (recovery_points_is_base(m, en, &m->changes.chains[i]) &&
		    recovery_points_is_base(m, newest, &m->changes.chains[i]))
			return en;
	return NULL;
}

/* Replay the change log onto `base`, and compare the result with the next
 * snapshot. If `base` is encrypted, only the log's checksums are verified. */
static int replay(const struct settings *s, struct recovery_points *m,
                  const struct catalog_entry *base,
                  struct changelog_verify *out, struct err *e)
{
	AUTO(verify_clear) struct verify_report r = VERIFY_REPORT_INIT;
	AUTO(row_index_close) struct row_index rows = ROW_INDEX_INIT;
	const struct verify_options o = {
		.spill_dir = s->dir, .stop = &settings_stop, .rows = &rows,
	};
	AUTO_FD int fd = -1;

	if (store_open(base->store, base->name, &fd, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	if (verify_file(fd, &o, &r, e) < 0)
		return -1;
	if (!r.ok)
		return err_set(e, ERR_CORRUPT, "'%s' is %s", base->name,
		               verdict_word(r.verdict));
	return changelog_verify_run(m, base, r.has_database ? &rows : NULL, out,
	                            e);
}

static void run(const struct task *t, union task_result *out)
{
	const struct settings *s = t->daemon->settings;
	AUTO(repository_close) struct repository repo = REPOSITORY_INIT;
	AUTO(recovery_points_clear) struct recovery_points m =
		RECOVERY_POINTS_INIT;
	const struct catalog_entry *base;
	struct err *e = &out->any.err;

	out->any.ok = repository_open(&repo, s, e) == 0 &&
	              recovery_points_read(&m, repo.store, &repo.list,
	                                   e) == 0 &&
	              ((base = find_base(&m)) == NULL ||
	               replay(s, &m, base, &out->verify_log.check, e) == 0);
}

static void finish(struct task *t, union task_result *r)
{
	const struct changelog_verify *check = &r->verify_log.check;
	struct daemon *d = t->daemon;
	struct metrics_changelog *m = &d->metrics.changes;

	if (!r->any.ok) {
		task_log_error(t, LOG_WARN_LINE, "changes-not-proven",
		               &r->any.err);
		/* An earlier success does not cover the changes since. */
		if (m->verified == MANIFEST_OK) {
			m->verified = MANIFEST_SKIPPED;
			m->verify_note[0] = '\0';
		}
		return;
	}
	if (check->result == MANIFEST_SKIPPED)
		return;
	m->verified = check->result == MANIFEST_OK && !check->compared
	              ? MANIFEST_SKIPPED : check->result;
	(void)snprintf(m->verify_note, sizeof(m->verify_note), "%.*s",
	               (int)sizeof(m->verify_note) - 1, check->note);
	if (check->result == MANIFEST_OK) {
		log_say(LOG_INFO_LINE,
		        check->compared ? "changes-proven" : "changes-read",
		        LOG_U64("revisions", check->revisions));
		return;
	}
	log_say(LOG_ERROR_LINE, "changes-wrong",
	        LOG_TEXT("error", check->note));
	/* The chain cannot be trusted: begin a new one with another member. */
	task_stop(d, TASK_CAPTURE);
	task_reset(d, TASK_CAPTURE);
	d->shared->capture.new_chain = true;
	d->capture.endpoint++;
}

const struct task_type task_verify_log = {
	.priority = TASK_LOW,
	.wait_ms = until_due, .run = run, .started = task_sleep,
	.finish = finish,
};
