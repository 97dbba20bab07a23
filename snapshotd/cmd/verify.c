/* verify.c - `lifeboat snapshot verify`: check snapshots and their change
 * logs. */
#include <err.h>

#include "backup/archive/snapshot_file.h"
#include "backup/changelog/changelog_verify.h"
#include "backup/changelog/recovery_path.h"
#include "backup/changelog/recovery_unusable.h"
#include "backup/changelog/unsigned_files.h"
#include "backup/keys/key_verify.h"
#include "backup/verify/verify.h"
#include "backup/verify/verify_record.h"
#include "cluster/backups/backup_flags.h"
#include "snapshotd/repository/selection.h"
#include "util/base/buf.h"
#include "util/base/colour.h"
#include "util/base/doc_hint.h"
#include "util/base/interrupt.h"
#include "util/base/progress.h"
#include "util/base/shown.h"
#include "util/cli/cli.h"
#include "util/files/fd.h"
#include "util/files/tempfile.h"
#include "util/formats/jsonout.h"

struct verify_flags {
	struct settings settings;
	struct backup_flags backups;
	bool json, verbose;
};

static const struct cli_opt opts[] = {
	{ SETTINGS_OPTION(verify_flags, config) },
	{ SETTINGS_OPTION(verify_flags, dir) },
	{ SETTINGS_DESTINATION(verify_flags) },
	{ CLI_GROUP(backup_flags, verify_flags, backups) },
	{ CLI_JSON(verify_flags) },
	{ SETTINGS_QUIET(verify_flags) },
	{ CLI_VERBOSE(verify_flags) },
	{ .name = NULL },
};

enum { NAMED_MAX = 10 };

/* ---- the report of one file ---- */

static const char *const words[] = {
	[MANIFEST_SKIPPED] = "skipped", [MANIFEST_OK] = "ok",
	[MANIFEST_FAILED] = "FAILED",
};

static void print_check(struct buf *out, const char *name,
                        const struct verify_result *r)
{
	enum colour colour = r->result == MANIFEST_FAILED ? COLOUR_BAD
	                 : COLOUR_NONE;

	buf_printf(out, "  %-9s %s%-8s%s%s%s\n", name, colour_begin(colour),
	           words[r->result], colour_end(colour),
	           r->note[0] == '\0' ? "" : " ", SHOWN_LINES(r->note));
}

static void print_origin(struct buf *out, const struct verify_report *r)
{
	if (r->manifest.rescue_verdict != NULL)
		buf_printf(out, "  written by 'lifeboat rescue', with the "
		           "verdict '%s'\n",
		           SHOWN_NAME(r->manifest.rescue_verdict));
	if (r->form == FILE_TYPE_DB_BARE)
		buf_printf(out, "  this is a member's own database file; to "
		           "recover from it, see %s\n", SHOWN_RUNBOOK());
}

/* Append the report for the file `name` as text. */
static void print_report(struct buf *out, const char *name,
                         const struct verify_report *r)
{
	const struct db_check_summary *s = &r->sum;
	enum colour colour = verdict_colour(r->verdict);

	buf_printf(out, "%s: %s, %s%s%s: %s\n", SHOWN_NAME(name),
	           file_type_text(r->form), colour_begin(colour),
	           verdict_word(r->verdict), colour_end(colour),
	           verdict_text(r->verdict));
	for (enum verify_check c = 0; c < VERIFY_N; c++)
		print_check(out, verify_name(c), &r->checks[c]);
	if (r->changes.result != MANIFEST_SKIPPED)
		print_check(out, "changes", &r->changes);
	if (r->keys.note[0] != '\0')
		print_check(out, "keys", &r->keys);
	if (r->findings.count > 1)
		buf_printf(out, "  all findings (%llu):\n%s",
		             (unsigned long long)r->findings.count,
		             SHOWN_LINES(r->findings.text.data));
	if (r->has_database && r->ok)
		buf_printf(out, "  revision %llu, %llu live keys, hash %08x, "
		             "hash_kv %u\n", (unsigned long long)s->revision,
		             (unsigned long long)s->rows.live_keys,
		             s->status_hash, r->hash_kv);
	print_origin(out, r);
}

/* Consecutive checks that were skipped for the same reason share a line. */
static void print_skipped(struct buf *out, const struct verify_report *r)
{
	for (enum verify_check c = 0; c < VERIFY_N; c++) {
		const char *why = r->checks[c].note;

		if (r->checks[c].result != MANIFEST_SKIPPED)
			continue;
		buf_printf(out, "  not run: %s", verify_name(c));
		while (c + 1 < VERIFY_N &&
		       strcmp(r->checks[c + 1].note, why) == 0)
			buf_printf(out, ", %s", verify_name(++c));
		buf_printf(out, " (%s)\n", SHOWN_LINES(why));
	}
	if (r->keys.result == MANIFEST_SKIPPED && r->keys.note[0] != '\0')
		buf_printf(out, "  not run: keys (%s)\n",
		           SHOWN_LINES(r->keys.note));
}

/* Append one line for a file that has passed, and the limits of that result. */
static void print_brief(struct buf *out, const char *name,
                        const struct verify_report *r)
{
	const struct verify_result *pages = &r->checks[VERIFY_PAGES];
	enum colour colour = verdict_colour(r->verdict);

	buf_printf(out, "%s: %s%s%s", SHOWN_NAME(name),
	           colour_begin(colour), verdict_word(r->verdict),
	           colour_end(colour));
	if (r->verdict != VERDICT_VERIFIED)
		buf_printf(out, " (%s)", verdict_text(r->verdict));
	if (r->has_database)
		buf_printf(out, ", revision %llu, %llu live keys\n",
		           (unsigned long long)r->sum.revision,
		           (unsigned long long)r->sum.rows.live_keys);
	else
		buf_puts(out, "; only the file's checksum was checked now\n");
	if (pages->result == MANIFEST_OK && pages->note[0] != '\0')
		print_check(out, verify_name(VERIFY_PAGES), pages);
	if (r->changes_lack_key)
		print_check(out, "changes", &r->changes);
	print_skipped(out, r);
	print_origin(out, r);
}

static void print_check_json(struct jsonout *o, const char *key,
                             const char *name, const struct verify_result *r)
{
	jsonout_object(o, key);
	jsonout_str(o, "name", name);
	jsonout_str(o, "result", manifest_results[r->result]);
	jsonout_str(o, "note", r->note);
	jsonout_end(o);
}

/* Append the report as an object in a JSON list. */
static void print_json(struct jsonout *o, const char *name,
                       const struct verify_report *r)
{
	jsonout_object(o, NULL);
	jsonout_str(o, "file", name);
	jsonout_str(o, "form", file_type_text(r->form));
	jsonout_bool(o, "ok", r->ok);
	jsonout_str(o, "verdict", verdict_word(r->verdict));
	jsonout_list(o, "checks");
	for (enum verify_check c = 0; c < VERIFY_N; c++)
		print_check_json(o, NULL, verify_name(c), &r->checks[c]);
	jsonout_end(o);
	if (r->changes.result != MANIFEST_SKIPPED)
		print_check_json(o, "changes", "changes", &r->changes);
	if (r->keys.note[0] != '\0')
		print_check_json(o, "keys", "keys", &r->keys);
	jsonout_u64(o, "revision", r->sum.revision);
	jsonout_u64(o, "liveKeys", r->sum.rows.live_keys);
	jsonout_fmt(o, "hash", "%08x", r->sum.status_hash);
	jsonout_u64(o, "hashKv", r->hash_kv);
	jsonout_u64(o, "findings", r->findings.count);
	jsonout_end(o);
}

/* Return the error kind that corresponds to the report, or ERR_NONE. */
static enum err_kind kind_of_report(const struct verify_report *r)
{
	if (r->keys.result == MANIFEST_FAILED)
		return ERR_REFUSED;
	if (r->ok)
		return ERR_NONE;
	if (r->verdict == VERDICT_NOT_UNDERSTOOD)
		return ERR_FORM;
	return r->verdict == VERDICT_NOT_CHECKED ? ERR_LIMIT : ERR_CORRUPT;
}

/* ---- the snapshots ---- */

struct names {
	size_t count;
	struct buf lines;               /* of the first NAMED_MAX */
};

struct batch {
	const struct verify_flags *s;
	int (*check)(struct batch *b, const char *arg, struct err *e);
	const volatile sig_atomic_t *stop;
	bool is_verbose;
	struct selection sel;
	struct jsonout out;
	enum err_kind worst;
	size_t checked;                 /* snapshots */
	struct names failed, unchecked;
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
	struct snapshot_file file;
};

/* Store the result in the snapshot's verification record. A failure to write it
 * is only a warning, so that users with read-only access can still verify. */
static void record(const struct batch *b, const struct target *t,
                   const struct verify_report *r, const struct err *failure)
{
	struct err e = ERR_INIT;
	int rc = t->entry == NULL
	         ? verify_record_write(&t->file, r, failure, b->stop, &e)
	         : verify_record_entry(t->entry->store, t->entry, r, failure,
	                               b->stop, &e);

	if (rc < 0)
		warnx("warning: cannot write the verification record: %s",
		      ERR_TEXT(&e));
}

/* After a timeline's newest snapshot, intact files are not enough: a recovery
 * must reach the last change.  Fails with the reason if it would not. */
static int check_reach(struct backup_set *set, const struct catalog_entry *en,
                       struct err *e)
{
	struct recovery_points *m = &set->points;
	const struct timelines_one *timeline =
		m->timelines.items[en - set->snapshots.entries].timeline;
	const struct recovery_points_request w = {
		.from = en->revision, .timeline = en->name,
	};
	AUTO(recovery_path_clear) struct recovery_path path =
		RECOVERY_PATH_INIT;
	int rc;

	if (timeline == NULL || timeline->abandoned || !catalog_is_usable(en) ||
	    en->revision < timeline->newest->last)
		return 0;
	if (set->keys.count == 0)
		m->changes.own = NULL;
	rc = recovery_path_find(m, &w, &path, e);
	m->changes.own = &set->keys;
	if (rc == 0)
		rc = recovery_unusable_check_newest(
			m, timeline, path.found ? path.point.revision
			                        : en->revision, true, e);
	return rc;
}

static void fail(struct batch *b, const char *name, struct err *e)
{
	if (e->kind != ERR_STOPPED && name != NULL)
		(void)err_wrap(e, "verify '%s'", name);
	(void)cli_fail(e);
	note_error(b, e->kind);
}

static void add_name(struct names *list, const char *name)
{
	if (list->count++ < NAMED_MAX)
		buf_printf(&list->lines, "\n  %s", SHOWN_NAME(name));
}

/* An error other than a loss says nothing about the snapshot. */
static void fail_snapshot(struct batch *b, const char *name, struct err *e)
{
	fail(b, name, e);
	add_name(err_is_loss(e) ? &b->failed : &b->unchecked, name);
}

/* Verify the change log from this snapshot up to the next one. */
static int check_changes(struct batch *b, const struct catalog_entry *en,
                         const struct row_index *rows, struct verify_report *r,
                         struct err *e)
{
	struct backup_set *set = b->sel.ref.set;
	struct changelog_verify p;

	if (backup_set_index(set, b->s->backups.identity, e) < 0)
		return -1;
	if (changelog_verify_run(&set->points, en,
	                         r->has_database ? rows : NULL, &p, e) < 0)
		return err_wrap(e, "the change log after the snapshot");
	r->changes.result = p.result;
	r->changes_lack_key = p.lacks_key;
	STR_COPY(r->changes.note, p.note);
	if (p.result == MANIFEST_FAILED) {
		note_error(b, ERR_CORRUPT);
	} else if (check_reach(set, en, e) < 0) {
		if (e->cause == ERR_CAUSE_UNAVAILABLE) {
			r->changes.result = MANIFEST_SKIPPED;
			fail_snapshot(b, en->name, e);
		} else {
			r->changes.result = MANIFEST_FAILED;
			(void)err_wrap(e, "the newest state cannot be "
			               "recovered");
		}
		(void)err_brief(e, r->changes.note, sizeof(r->changes.note));
		note_error(b, e->kind);
	}
	return 0;
}

/* The report of a snapshot may have scrolled off the screen. */
static void print_names(const struct batch *b, const struct names *list,
                        const char *outcome)
{
	if (b->checked < 2 || list->lines.len == 0 || b->s->json ||
	    *b->stop != 0)
		return;
	warnx("%zu of %zu snapshots %s%s:%s", list->count, b->checked, outcome,
	      list->count > NAMED_MAX ? ", including" : "", list->lines.data);
}

static void print_text(const struct batch *b, const char *name,
                       const struct verify_report *r)
{
	const bool has_problem = !r->ok || r->has_warning ||
	                         r->changes.result == MANIFEST_FAILED ||
	                         r->keys.result == MANIFEST_FAILED;
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);

	if (b->s->settings.quiet && !has_problem)
		return;
	if (b->is_verbose || has_problem)
		print_report(&text, name, r);
	else
		print_brief(&text, name, r);
	(void)printf("%s", buf_text(&text));
}

static void check_one(struct batch *b, const char *name, const struct target *t)
{
	const struct catalog_entry *ours =
		t->entry != NULL && t->entry->ours ? t->entry : NULL;
	AUTO(verify_clear) struct verify_report r = VERIFY_REPORT_INIT;
	AUTO(row_index_close) struct row_index rows = ROW_INDEX_INIT;
	struct progress bar;
	const struct verify_options o = {
		.spill_dir = tempfile_dir(), .stop = b->stop,
		.rows = ours != NULL ? &rows : NULL,
		.progress = progress_report, .arg = &bar,
	};
	struct err e = ERR_INIT;
	AUTO_FD int fd = -1;
	int rc = -1;

	if (snapshot_file_open(&t->file, NULL, &fd, &e) == 0 &&
	    snapshot_file_decrypt(&fd, b->s->backups.identity, &e) == 0) {
		progress_start_brief(&bar, 2, "verify", 0, false);
		rc = verify_file(fd, &o, &r, &e);
		progress_end(&bar);
	}
	record(b, t, &r, rc < 0 ? &e : NULL);
	/* Use the catalog's verdict, which includes any consistency check that
	 * finished after the manifest was written. */
	if (rc == 0 && r.ok && ours != NULL) {
		r.verdict = ours->compared;
		rc = check_changes(b, ours, &rows, &r, &e);
	}
	if (rc == 0 && r.ok)
		rc = key_verify_run(fd, ours != NULL ? &b->sel.ref.set->points
		                                     : NULL, ours, &r, &e);
	b->checked++;
	if (rc < 0) {
		fail_snapshot(b, name, &e);
		return;
	}
	if (b->s->json)
		print_json(&b->out, name, &r);
	else
		print_text(b, name, &r);
	note_error(b, kind_of_report(&r));
	if (kind_of_report(&r) != ERR_NONE ||
	    r.changes.result == MANIFEST_FAILED)
		add_name(&b->failed, name);
}

/* Returns the number of snapshots. */
static size_t check_all(struct batch *b, const struct backup_set *set)
{
	const struct catalog_entry *newest =
		catalog_newest(&set->snapshots, CATALOG_USABLE, NULL);
	size_t count = 0, archived = 0;
	struct unsigned_files foreign;

	for (size_t i = 0; i < set->snapshots.count && *b->stop == 0; i++) {
		const struct catalog_entry *en = &set->snapshots.entries[i];
		struct target t = { .entry = en };

		if (!catalog_is_snapshot(en) && !catalog_is_unknown(en) &&
		    en->kind != CATALOG_DAMAGED)
			continue;
		/* An archived snapshot fails only if none can replace it. */
		if (en->archived && newest != NULL && en < newest) {
			archived++;
			continue;
		}
		backup_set_file(set, en->store, en->name, &t.file);
		check_one(b, set->count > 1 ? t.file.label : en->name, &t);
		count++;
	}
	if (archived > 0)
		warnx("archived snapshots were not checked: %zu", archived);
	unsigned_files_count(&foreign, &set->snapshots, &set->points.changes);
	if (!foreign.has_signed)
		foreign.unexpected = foreign.count;
	if (foreign.unexpected > 0) {
		warnx("files from an unknown writer cannot be verified: %zu",
		      foreign.unexpected);
		note_error(b, ERR_REFUSED);
	}
	if (set->unknown > 0)
		note_error(b, ERR_REMOTE);
	return count;
}

/* A location, or no argument, stands for all of its snapshots. */
static int check_argument(struct batch *b, const char *arg, struct err *e)
{
	const struct backup_ref *ref = &b->sel.ref;
	struct locator *l = &b->sel.locator;
	struct target t = { .entry = NULL };

	/* A stored snapshot takes precedence over a file of the same name. */
	l->is_implicit = arg != NULL && l->dir != NULL &&
	                 l->destination == NULL &&
	                 (access(arg, F_OK) == 0 ||
	                  location_is_destination(&l->options, arg, e) == 1) &&
	                 !locator_has_snapshot(l, arg, false);
	if (selection_find(&b->sel, arg, e) < 0 ||
	    (ref->is_location && backup_set_list(ref->set, e) < 0))
		return -1;
	if (ref->is_location) {
		if (check_all(b, ref->set) > 0)
			return 0;
		(void)err_set(e, ERR_MISSING, "no snapshots in '%.400s'",
		              ref->set->label);
		if (arg != NULL || l->hosts != NULL)
			return -1;
		/* Scripts verify the directory before its first snapshot. */
		warnx("warning: %s", ERR_TEXT(e));
		return 0;
	}
	if (backup_ref_file(ref, &t.file, e) < 0 ||
	    (ref->kind != BACKUP_FILE && backup_set_list(ref->set, e) < 0))
		return -1;
	if (ref->kind != BACKUP_FILE)
		t.entry = backup_set_entry(ref->set, &t.file);
	check_one(b, ref->kind == BACKUP_NAME ? ref->name : arg, &t);
	return 0;
}

static int check_file(struct batch *b, const char *arg, struct err *e)
{
	struct target t = { .entry = NULL };

	if (locator_find_file(&b->sel.locator, arg, &t.file, e) < 0)
		return -1;
	check_one(b, arg, &t);
	return 0;
}

/* Returns the exit code. */
static int run(struct batch *b, int argc, char **argv, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT((size_t)64 << 20);
	int rc = 0;

	if (b->s->settings.quiet)
		progress_disable();
	b->failed.lines = (struct buf)BUF_INIT(BUF_MAX_TEXT);
	b->unchecked.lines = (struct buf)BUF_INIT(BUF_MAX_TEXT);
	b->out = (struct jsonout)JSONOUT_INIT(&text, 1);
	jsonout_list(&b->out, NULL);
	for (int i = 0; i < argc && *b->stop == 0; i++)
		if (b->check(b, argv[i], e) < 0) {
			fail_snapshot(b, argv[i], e);
			b->checked++;
		}
	if (argc == 0)
		rc = b->check(b, NULL, e);
	jsonout_end(&b->out);
	if (rc < 0 || (b->s->json && cli_print(&text, e) < 0))
		fail(b, NULL, e);
	(void)fflush(stdout);
	print_names(b, &b->unchecked,
	            "could not be checked, and need another run");
	print_names(b, &b->failed, "failed verification");
	buf_close(&b->failed.lines);
	buf_close(&b->unchecked.lines);
	selection_close(&b->sel);
	return err_exit_code(b->worst);
}

static int cmd_verify(struct cli *cli, struct err *e)
{
	AUTO(age_key_clear) struct age_keys keys = AGE_KEYS_INIT;
	struct batch b = {
		.s = cli->options, .check = check_argument,
		.stop = &settings_stop,
	};

	/* A bad key file is one error, and not one for each snapshot. */
	if (b.s->backups.identity != NULL &&
	    age_key_read(&keys, b.s->backups.identity, e) < 0)
		return -1;
	b.is_verbose = b.s->verbose || cli->program->is_legacy;
	selection_init(&b.sel, &b.s->settings, &b.s->backups);
	b.sel.locator.stored_only = false;
	return run(&b, cli->n_args, cli->args, e);
}

const struct cli_cmd snapshotd_cmd_verify = {
	.name = "snapshot verify", .args = "[SNAPSHOT...]", .max_args = -1,
	.reads_backups = true,
	.help = "check snapshots for corruption",
	.example = "lifeboat snapshot verify latest",
	.text = "The checksum and every page, bucket and record of the "
	"database are checked and compared with the manifest. Lifeboat "
	"archives, RKE zip files and raw databases are supported. Without "
	"arguments, all snapshots in the directory are checked. Damage is "
	"noted in a verification record next to the file.",
	.opts = opts, .size = sizeof(struct verify_flags),
	.file = &settings_file, .run = cmd_verify,
};

/* For `lifeboat-restore verify`, each argument selects one snapshot file, and
 * the change log is not checked. */
static int cmd_verify_files(struct cli *cli, struct err *e)
{
	struct batch b = {
		.s = cli->options, .check = check_file,
		.stop = interrupt_by_signal(), .is_verbose = true,
	};
	int code;

	b.sel.locator = backup_flags_locator(&b.s->backups, b.s->settings.quiet,
	                                     cli_notice);
	b.sel.locator.lists_all = true;
	code = run(&b, cli->n_args, cli->args, e);
	interrupt_end();
	return code;
}

const struct cli_cmd snapshotd_cmd_verify_files = {
	.opts = opts, .size = sizeof(struct verify_flags),
	.run = cmd_verify_files,
};
