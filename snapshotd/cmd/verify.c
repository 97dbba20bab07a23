/* verify.c - `lifeboat snapshot verify`: check snapshots and their change
 * logs. */
#include "snapshotd/cmd/commands.h"

#include <err.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "backup/archive/snapshot_file.h"
#include "backup/changelog/changelog_verify.h"
#include "backup/keys/key_verify.h"
#include "backup/verify/verify_print.h"
#include "backup/verify/verify_record.h"
#include "snapshotd/conf/settings.h"
#include "snapshotd/work/repository.h"
#include "util/base/progress.h"
#include "util/cli/cli.h"
#include "util/files/tempfile.h"

struct batch {
	const struct settings *s;
	struct repository repo;
	struct err unlisted;            /* why `repo` is not open */
	struct age_keys identities;            /* of --identity */
	struct recovery_points points;  /* read on first use */
	struct jsonout *out;
	enum err_kind worst;
};

static void note_error(struct batch *b, enum err_kind kind)
{
	/* Corruption takes precedence over a failure to read. */
	if (b->worst == ERR_NONE || kind == ERR_CORRUPT)
		b->worst = kind;
}

/* A snapshot is an entry of the listing, or a file given by its path. */
struct target {
	const struct catalog_entry *entry;
	struct verify_record file;
};

/* Try a file in the listing, then a path, then `latest` or a name prefix. */
static int open_target(const struct batch *b, const char *name,
                       struct target *t, int *out_fd, struct err *e)
{
	const struct settings *s = b->s;

	t->entry = catalog_find(&b->repo.list, name);
	/* Accept a local path only without --destination: verifying a local
	 * file would say nothing about the one in the destination. */
	if (t->entry == NULL && s->dest == NULL &&
	    (access(name, F_OK) == 0 || errno == EACCES))
		return verify_record_open(&t->file, name, &settings_stop,
		                          out_fd, e);
	if (b->repo.store == NULL) {
		if (b->unlisted.kind == ERR_MISSING ||
		    strchr(name, '/') != NULL)
			return err_set(e, ERR_MISSING,
			               "snapshot '%s' not found",
			               name);
		*e = b->unlisted;
		return -1;
	}
	if (t->entry == NULL &&
	    catalog_choose_to_read(&b->repo.list, name, repository_name(s),
	                           &t->entry, e) < 0)
		return -1;
	return store_open(b->repo.store, t->entry->name, out_fd, e);
}

/* Store the result in the snapshot's verification record. A failure to write it
 * is only a warning, so that users with read-only access can still verify. */
static void record(const struct batch *b, const struct target *t,
                   const struct verify_report *r, const struct err *failure)
{
	struct err e = ERR_INIT;
	int rc = t->entry == NULL
	         ? verify_record_write(&t->file, r, failure, &e)
	         : verify_record_entry(b->repo.store, t->entry, r, failure,
	                               &settings_stop, &e);

	if (rc < 0)
		warnx("warning: cannot write the verification record: %s",
		      e.text);
}

/* Verify the change log from this snapshot up to the next one. */
static int check_changes(struct batch *b, const struct catalog_entry *en,
                         const struct row_index *rows, struct verify_report *r,
                         struct err *e)
{
	struct changelog_verify p;

	if (b->points.snapshots == NULL &&
	    recovery_points_read(&b->points, b->repo.store, &b->repo.list,
	                         e) < 0)
		return -1;
	b->points.changes.own = &b->identities;
	if (changelog_verify_run(&b->points, en, r->has_database ? rows : NULL,
	                         &p, e) < 0)
		return err_wrap(e, "the change log after the snapshot");
	r->changes.result = p.result;
	(void)snprintf(r->changes.note, sizeof(r->changes.note), "%s", p.note);
	if (p.result == MANIFEST_FAILED)
		note_error(b, ERR_CORRUPT);
	return 0;
}

static void check_one(struct batch *b, const char *name)
{
	struct target t = { .entry = NULL };
	struct verify_report r = VERIFY_REPORT_INIT;
	struct row_index rows = ROW_INDEX_INIT;
	const struct verify_options o = {
		.spill_dir = tempfile_dir(), .stop = &settings_stop,
		.rows = &rows,
	};
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;
	int fd = -1, rc = -1;

	if (open_target(b, name, &t, &fd, &e) == 0 &&
	    snapshot_file_decrypt(&fd, b->s->identity, &e) == 0)
		rc = verify_print_progress(fd, &o, &r, &e);
	record(b, &t, &r, rc < 0 ? &e : NULL);
	verify_record_close(&t.file);
	/* Use the catalog's verdict, which includes any consistency check that
	 * finished after the manifest was written. */
	if (rc == 0 && r.ok && t.entry != NULL && t.entry->ours) {
		r.verdict = t.entry->compared;
		rc = check_changes(b, t.entry, &rows, &r, &e);
	}
	if (rc == 0 && r.ok)
		rc = key_verify_run(fd, &b->points, t.entry != NULL &&
		                    t.entry->ours ? t.entry : NULL, &r, &e);
	if (rc < 0) {
		if (e.kind != ERR_STOPPED)
			(void)err_wrap(&e, "verify '%s'", name);
		(void)cli_fail(&e);
		note_error(b, e.kind);
	} else if (b->s->json) {
		verify_print_json(b->out, name, &r);
	} else if (!r.ok || r.changes.result == MANIFEST_FAILED ||
	           r.keys.result == MANIFEST_FAILED || !b->s->quiet) {
		verify_print(&text, name, &r);
		(void)printf("%s", text.data == NULL ? "" : text.data);
		buf_close(&text);
	}
	if (rc == 0)
		note_error(b, verify_print_kind(&r));
	verify_clear(&r);
	row_index_close(&rows);
	if (fd >= 0)
		(void)close(fd);
}

/* Without arguments, verify every snapshot in the directory. */
static void check_all(struct batch *b)
{
	for (size_t i = 0; i < b->repo.list.count && settings_stop == 0; i++)
		if (catalog_is_snapshot(&b->repo.list.entries[i]) ||
		    catalog_is_unknown(&b->repo.list.entries[i]) ||
		    b->repo.list.entries[i].kind == CATALOG_DAMAGED)
			check_one(b, b->repo.list.entries[i].name);
}

int snapshotd_cmd_verify(void *config, int argc, char **argv)
{
	struct buf text = BUF_INIT((size_t)64 << 20);
	struct jsonout o = JSONOUT_INIT(&text, 1);
	struct batch b = {
		.s = config, .repo = REPOSITORY_INIT, .out = &o,
		.identities = AGE_KEYS_INIT, .points = RECOVERY_POINTS_INIT,
	};
	struct err e = ERR_INIT;

	if (b.s->quiet)
		progress_disable();
	if (b.s->identity != NULL &&
	    age_key_read(&b.identities, b.s->identity, &e) < 0) {
		age_key_clear(&b.identities);
		return cli_fail(&e);
	}
	/* A path needs no listing; for a name the error is reported later. */
	if (repository_open(&b.repo, b.s, &b.unlisted) < 0 && argc == 0) {
		age_key_clear(&b.identities);
		return cli_fail(&b.unlisted);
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
	recovery_points_clear(&b.points);
	age_key_clear(&b.identities);
	repository_close(&b.repo);
	return err_exit_code(b.worst);
}
