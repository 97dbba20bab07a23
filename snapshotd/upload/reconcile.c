/* reconcile.c - repair, upload, prune and take the inventory of one
 * destination. */
#include "snapshotd/upload/reconcile.h"

#include "backup/archive/trust.h"
#include "backup/store/store_recent.h"
#include "snapshotd/upload/upload_run.h"
#include "util/base/clock.h"
#include "util/base/crc32c.h"

void reconcile_forget(struct reconcile_memory *m)
{
	m->count = m->links.count = m->links.head_count = 0;
}

uint64_t reconcile_mark(const char *name)
{
	return UINT64_C(1) + crc32c_update(0, name, strlen(name));
}

static int join(struct catalog *out, const struct catalog *a,
                const struct catalog *b, struct err *e)
{
	const size_t size = sizeof(*out->entries);

	out->entries = calloc(a->count + b->count + 1, size);
	if (out->entries == NULL)
		return err_nomem(e);
	if (a->count > 0)
		(void)memcpy(out->entries, a->entries, a->count * size);
	if (b->count > 0)
		(void)memcpy(out->entries + a->count, b->entries,
		             b->count * size);
	out->count = a->count + b->count;
	return 0;
}

/* List the destination.  The files of `cached` are not read again, unless they
 * have been overwritten.  It may be w->remote itself. */
static int list(struct upload *w, const struct catalog *cached, struct err *e)
{
	struct catalog known = CATALOG_INIT, now = CATALOG_INIT;
	int rc = join(&known, &w->local, cached, e);

	if (rc == 0)
		rc = catalog_read_copies(&now, w->to, &known, e);
	for (size_t i = 0; rc == 0 && i < now.count; i++) {
		struct catalog_entry *en = &now.entries[i];
		const struct catalog_entry *was =
			en->ours ? upload_find(cached, en->name) : NULL;

		if (was != NULL && was->mtime != en->mtime)
			rc = catalog_read_one(en, w->to, was->name, e);
	}
	catalog_clear(&known);
	if (rc < 0) {
		catalog_clear(&now);
		return -1;
	}
	catalog_clear(&w->remote);
	w->remote = now;
	return 0;
}

/* A copy that is gone stays in memory while its original exists, so that a
 * later upload still counts as a repair. */
static void remember(const struct upload *w, struct reconcile_memory *m)
{
	size_t n = 0;

	m->count = 0;                   /* in case the process is killed */
	for (size_t i = 0; i < w->earlier.count; i++) {
		const struct catalog_entry *en = &w->earlier.entries[i];

		if (upload_find(&w->remote, en->name) == NULL &&
		    upload_find(&w->local, en->name) != NULL)
			(void)memmove(&m->files[n++], en, sizeof(*en));
	}
	for (size_t i = w->remote.count; i-- > 0 && n < RECONCILE_FILES; )
		if (w->remote.entries[i].ours)
			m->files[n++] = w->remote.entries[i];
	m->count = n;
}

/* A copy that cannot be repaired must not block the upload of new snapshots. */
static int update(struct upload *w, bool reads_back, struct err *e)
{
	struct err failure = ERR_INIT;
	const int rc = upload_repair_run(w, reads_back, &failure);

	w->is_compared = rc >= 0;
	if ((rc != 0 && list(w, &w->remote, e) < 0) ||
	    upload_synchronise(w, e) < 0)
		return -1;
	if (rc >= 0)
		return 0;
	return err_copy(e, &failure);
}

/* Readable ends do not outweigh a failed download. */
static void mark_unread(struct upload *w)
{
	for (size_t i = 0; w->unread != NULL && i < w->remote.count; i++) {
		struct catalog_entry *en = &w->remote.entries[i];

		if (strcmp(en->name, w->unread->name) != 0)
			continue;
		en->kind = CATALOG_UNREADABLE;
		en->verdict = VERDICT_NOT_CHECKED;
		(void)snprintf(en->note, sizeof(en->note), "%.200s",
		               ERR_TEXT(&w->unread_error));
	}
}

static bool is_readable(struct store *s, const char *name)
{
	struct err ignored = ERR_INIT;  /* the next listing reports it */
	struct catalog_entry en;

	return catalog_read_one(&en, s, name, &ignored) == 0 &&
	       catalog_is_snapshot(&en) && en.kind != CATALOG_NO_INDEX;
}

/* The listing describes most copies from memory.  If the one that a restore
 * needs cannot be read now, read all of them, as the restore would. */
static int read_inventory(struct inventory *out, struct upload *w,
                          const struct inventory_options *o, struct err *e)
{
	const struct catalog none = CATALOG_INIT;

	mark_unread(w);
	if (inventory_read(out, w->to, &w->remote, o, e) < 0)
		return -1;
	if (!out->is_recoverable || is_readable(w->to, out->base))
		return 0;
	catalog_clear(&w->remote);
	if (catalog_read_copies(&w->remote, w->to, &none, e) < 0)
		return -1;
	mark_unread(w);
	return inventory_read(out, w->to, &w->remote, o, e);
}

/* Readers must not overlook the files from before a loss of data, those of
 * another cluster, or those that a slow clock has named. */
static int mark_old_files(struct upload *w, const struct inventory *v,
                          struct err *e)
{
	const int64_t now = clock_wall_ns() / CLOCK_NS;
	int64_t stored = 0;

	for (size_t i = 0; i < w->remote.count; i++)
		if (w->remote.entries[i].mtime > stored)
			stored = w->remote.entries[i].mtime;
	if ((!v->is_partial && w->remote.count < STORE_RECENT_FILES / 3) ||
	    (!w->out->data_lost && v->other_cluster[0] == '\0' &&
	     stored < now + STORE_RECENT_DAY_S / 2))
		return 0;
	return store_recent_mark(w->to, stored, e);
}

static int take_inventory(const struct reconcile_task *t, struct upload *w,
                          struct reconcile_result *out, struct err *e)
{
	struct inventory_options o = t->inventory;

	o.own = catalog_newest(&w->local, CATALOG_USABLE, NULL);
	o.links = &t->memory->links;
	/* Signing has just begun if the newest snapshot is not signed. */
	out->had_snapshot = o.own != NULL &&
	                    (o.own->recipients.signer != 0 ||
	                     trust_requires(w->to, e) == 0);
	/* A routine check has only just listed the destination. */
	if ((w->prunes || w->is_full || t->reads_back || w->out->copied > 0) &&
	    list(w, &w->remote, e) < 0)
		return -1;
	/* A copy that could not be compared must be tried again. */
	if (w->is_compared)
		remember(w, t->memory);
	if (read_inventory(&t->memory->inventory, w, &o, e) < 0)
		return -1;
	out->is_read = true;
	return mark_old_files(w, &t->memory->inventory, e);
}

void reconcile_run(const struct reconcile_task *task,
                   struct reconcile_result *out)
{
	const struct catalog none = CATALOG_INIT;
	struct upload w = {
		.s = task->settings, .dest = task->dest, .out = &out->upload,
		.earlier = { task->memory->files, task->memory->count },
		.prunes = task->prunes, .may_repair = task->may_repair,
		.is_full = task->is_full,
	};
	const bool deletes = (w.prunes || w.is_full) && !w.dest->append_only;
	struct err e = ERR_INIT, why = ERR_INIT;
	int rc = upload_open(&w, &e);
	const struct catalog_entry *newest =
		catalog_newest(&w.local, CATALOG_INTACT, NULL);
	/* A snapshot appears before the caller learns that it is complete. */
	const bool is_unseen = newest != NULL && !newest->is_extra &&
	                       strcmp(newest->name, task->last_seen) != 0;

	task->memory->newest =
		reconcile_mark(newest != NULL ? newest->name : "");
	out->upload.logs_needed_from = INT64_MIN;
	if (rc == 0)
		rc = upload_fresh(&w, task->fresh, &e);
	if (rc == 0 && is_unseen)
		rc = upload_fresh(&w, newest->name, &e);
	if (rc == 0)
		rc = list(&w, deletes ? &none : &w.earlier, &e);
	if (rc == 0) {
		rc = update(&w, task->reads_back, &e);
		if (take_inventory(task, &w, out, &why) < 0 && rc == 0) {
			e = why;
			rc = -1;
		}
	}
	upload_finish(&w, rc, &e);
}
