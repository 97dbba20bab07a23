#include "commands.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/progress.h"
#include "changes/changes_proof.h"
#include "folder_work.h"
#include "settings.h"
#include "snapshot/snapshot_file.h"
#include "snapshot/verify_print.h"

/* A file of the folder first, then a path, then what the name may stand for. */
static int open_file(const struct settings *s, struct store *store,
                     const struct catalog *list, const char *name,
                     const struct catalog_entry **en, struct err *e)
{
	int fd;

	*en = store != NULL ? catalog_find(list, name) : NULL;
	if (*en == NULL && store != NULL && access(name, F_OK) < 0 &&
	    catalog_choose(list, name, s->place != NULL ? s->place : s->dir,
	                   en, e) < 0)
		return -1;
	if (*en != NULL)
		return store_open(store, (*en)->name, &fd, e) < 0 ? -1 : fd;
	fd = open(name, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd >= 0)
		return fd;
	if (errno == ENOENT)
		return err_set(e, ERR_MISSING, "no snapshot '%s'", name);
	return err_sys(e, "cannot open '%s'", name);
}

struct batch {
	const struct settings *s;
	struct store *store;
	struct catalog list;
	struct age_keys own;            /* of --identity */
	struct moments moments;         /* read when they are first wanted */
	struct jsonout *out;
	enum err_kind worst;
};

static void note(struct batch *b, enum err_kind kind)
{
	/* Damage outranks what merely could not be looked at. */
	if (b->worst == ERR_NONE || kind == ERR_CORRUPT)
		b->worst = kind;
}

/* The first fault; NULL when it says nothing of the bytes. */
static const char *damage(const struct verify_report *r, int rc,
                          const struct err *e)
{
	if (rc < 0)
		return e->kind == ERR_CORRUPT ||
		       (e->kind == ERR_SYS && e->sys == EIO) ? e->text : NULL;
	for (enum verify_check c = 0; c < VERIFY_N; c++)
		if (r->verdict == VERDICT_DAMAGED &&
		    r->checks[c].result == MANIFEST_FAILED)
			return r->checks[c].note;
	return NULL;
}

/* So that a list says it, and nobody counts on the file.  Whoever may only read
 * the folder has been told, at least. */
static void remember(const struct batch *b, const struct catalog_entry *en,
                     const char *why, _Bool ok)
{
	struct remark_finding f = {
		.by = REMARK_BY_VERIFY, .verdict = VERDICT_DAMAGED,
	};
	struct err e = ERR_INIT;

	if (en == NULL || (why == NULL && (!ok || en->remark_size == 0)))
		return;
	(void)snprintf(f.text, sizeof(f.text), "%.*s", REMARK_TEXT_MAX,
	               why == NULL ? "" : why);
	if (folder_work_remark(b->s, b->store, en->name,
	                       why == NULL ? NULL : &f, &e) < 0)
		(void)fprintf(stderr, "lifeboat-snapshotd: warning: 'list' "
		              "will not know of this: %s\n", e.text);
}

/* Those that lead on from it, up to the next snapshot. */
static int check_changes(struct batch *b, const struct catalog_entry *en,
                         const struct rows *rows, struct verify_report *r,
                         struct err *e)
{
	struct changes_proof p;

	if (b->moments.snapshots == NULL &&
	    moments_read(&b->moments, b->store, &b->list, e) < 0)
		return -1;
	b->moments.changes.own = &b->own;
	if (changes_proof_run(&b->moments, en, r->has_database ? rows : NULL,
	                      &p, e) < 0)
		return err_wrap(e, "the changes after it");
	r->changes.result = p.result;
	(void)snprintf(r->changes.note, sizeof(r->changes.note), "%s", p.note);
	if (p.result == MANIFEST_FAILED)
		note(b, ERR_CORRUPT);
	return 0;
}

static void check_one(struct batch *b, const char *name)
{
	const struct catalog_entry *en = NULL;
	struct verify_report r = VERIFY_REPORT_INIT;
	struct rows rows = ROWS_INIT;
	const struct verify_options o = {
		.spill_dir = "/tmp", .stop = &settings_stop, .rows = &rows,
	};
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;
	int fd = open_file(b->s, b->store, &b->list, name, &en, &e);
	int rc = fd < 0 || snapshot_file_decrypt(&fd, b->s->identity, &e) < 0
	         ? -1 : verify_print_progress(fd, &o, &r, &e);

	remember(b, en, damage(&r, rc, &e), rc == 0 && r.ok);
	/* Members may have been compared since it was written. */
	if (rc == 0 && r.ok && en != NULL && en->ours) {
		r.verdict = en->compared;
		rc = check_changes(b, en, &rows, &r, &e);
	}
	if (rc < 0) {
		if (e.kind != ERR_STOPPED)
			(void)err_wrap(&e, "verify '%s'", name);
		(void)settings_fail(&e);
		note(b, e.kind);
	} else if (b->s->json) {
		verify_print_json(b->out, name, &r);
	} else if (!r.ok || r.changes.result == MANIFEST_FAILED ||
	           !b->s->quiet) {
		verify_print(&text, name, &r);
		(void)printf("%s", text.data == NULL ? "" : text.data);
		buf_close(&text);
	}
	if (rc == 0 && !r.ok)
		note(b, verify_print_kind(&r));
	verify_clear(&r);
	rows_close(&rows);
	if (fd >= 0)
		(void)close(fd);
}

/* Without a name: every snapshot of the folder. */
static void check_all(struct batch *b)
{
	for (size_t i = 0; i < b->list.count && settings_stop == 0; i++)
		if (catalog_is_snapshot(&b->list.entries[i]) ||
		    b->list.entries[i].kind == CATALOG_DAMAGED)
			check_one(b, b->list.entries[i].name);
}

int verify_run(void *config, int argc, char **argv)
{
	struct buf text = BUF_INIT((size_t)64 << 20);
	struct jsonout o = JSONOUT_INIT(&text, 1);
	struct batch b = {
		.s = config, .list = CATALOG_INIT, .own = AGE_KEYS_INIT,
		.moments = MOMENTS_INIT, .out = &o,
	};
	struct err e = ERR_INIT;

	if (b.s->quiet)
		progress_never();
	if (b.s->identity != NULL &&
	    age_key_read(&b.own, b.s->identity, &e) < 0) {
		age_key_clear(&b.own);
		return settings_fail(&e);
	}
	/* A path needs no folder; a name does, and is missed below then. */
	if (folder_work_open(b.s, &b.store, &b.list, &e) < 0 && argc == 0) {
		age_key_clear(&b.own);
		return settings_fail(&e);
	}
	jsonout_list(&o, NULL);
	for (int i = 0; i < argc && settings_stop == 0; i++)
		check_one(&b, argv[i]);
	if (argc == 0)
		check_all(&b);
	jsonout_end(&o);
	if (b.s->json && text.data != NULL)
		(void)printf("%s\n", text.data);
	buf_close(&text);
	moments_clear(&b.moments);
	age_key_clear(&b.own);
	catalog_clear(&b.list);
	store_close(b.store);
	return err_exit_code(b.worst);
}
