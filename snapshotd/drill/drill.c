/* drill.c - choose the data for a drill, and fall back to older snapshots. */
#include "snapshotd/drill/drill.h"

#include <sys/resource.h>

#include "backup/catalog/timeline_select.h"
#include "backup/changelog/recovery_faults.h"
#include "backup/datadir/database.h"
#include "snapshotd/conf/destinations.h"
#include "snapshotd/drill/drill_run.h"
#include "snapshotd/repository/selection.h"
#include "util/base/clock.h"
#include "util/base/interrupt.h"
#include "util/files/atomic_dir.h"
#include "util/files/atomic_file.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/files/tempfile.h"

/* The work directory, accessible only to its owner. */
#define DIRECTORY "drill-data"

enum {
	LOWEST_PRIORITY = 19,
	COPIES = 3,                     /* unpacked, replayed, and built */
};

/* ---- the cause of a failure ---- */

/* A key that fits nothing counts against the backup, because only a drill can
 * show that nobody has the key of a recipient. */
static bool is_bad_file(const struct err *why)
{
	return why->kind == ERR_CORRUPT || why->kind == ERR_FORM ||
	       drill_failure_is_wrong_key(why);
}

/* A search for the newest state has failed with `why`.  If every file could be
 * read, the cause is what the files contain, such as a gap. */
static bool search_blames_backup(const struct drill_run *w,
                                 const struct err *why)
{
	const struct recovery_points_faults *faults = &w->set->points.faults;
	const struct catalog *all = &w->set->snapshots;

	if (is_bad_file(why))
		return true;
	if (why->kind != ERR_REFUSED && why->kind != ERR_MISSING)
		return false;
	if (faults->count > 0)
		return is_bad_file(&faults->list[0]);
	for (size_t i = 0; i < all->count; i++)
		if (catalog_is_unknown(&all->entries[i]) &&
		    !all->entries[i].archived)
			return false;
	return w->out->is_latest && !disk_space_was_short(why);
}

/* ---- one attempt ---- */

/* The temporary etcd needs its WAL in addition to `copies` of the database. */
static int check_space(const struct drill_run *w, unsigned copies,
                       struct err *e)
{
	const struct catalog_entry *en = &w->base;
	const uint64_t bytes = en->image_bytes > 0 ? en->image_bytes : en->size;
	const struct disk_space_rule rule = settings_space_rule(w->s, bytes);

	return disk_space_check(&rule, w->directory,
	                        disk_space_for_repair(copies * bytes), e);
}

static void set_base(struct drill_run *w, const struct catalog_entry *en)
{
	w->base = *en;
	(void)strcpy(w->out->name, en->name);
}

/* Open the database that a restore to `target` would use.  Close it even on
 * failure. */
static int open_target(struct drill_run *w, struct pitr target, int *out_fd,
                       struct err *e)
{
	const struct catalog_entry *en;
	struct snapshot_file used;
	int rc;

	target.hides_revision = true;
	target.out_time_ms = &w->out->data_ms;
	if (w->bar != NULL)
		progress_hide(w->bar, true);    /* the replay has its own */
	rc = pitr_open(&target, w->ref, w->source->backups.identity,
	               w->is_manual ? cli_notice : database_no_notice, &used,
	               out_fd, e);
	if (w->bar != NULL)
		progress_hide(w->bar, false);
	if (rc < 0)
		return -1;
	en = backup_set_entry(w->set, &used);
	if (en == NULL)
		return err_set(e, ERR_MISSING, "'%.300s' is not listed",
		               used.label);
	set_base(w, en);
	return 0;
}

static int open_base(const struct drill_run *w, int *out_fd, struct err *e)
{
	struct snapshot_file file;

	backup_set_file(w->set, w->base.store, w->base.name, &file);
	return snapshot_file_open(&file, w->source->backups.identity, out_fd,
	                          e);
}

/* Copy the data into the work directory, so that the subprocess needs no access
 * to the location, and no key. */
static int fetch(struct drill_run *w, const struct pitr *target,
                 const char *work, struct err *e)
{
	AUTO(atomic_file_close) struct atomic_file copy = ATOMIC_FILE_INIT;
	AUTO_FD int fd = -1;

	if ((target != NULL ? open_target(w, *target, &fd, e)
	                    : open_base(w, &fd, e)) < 0)
		return -1;
	if (atomic_file_open(&copy, work, w->base.name, 0600, e) < 0 ||
	    snapshot_file_copy(fd, &copy, e) < 0)
		return -1;
	return atomic_file_publish_as(&copy, w->base.name, e);
}

/* Links are not resolved, because the name may matter to the program. */
static int locate_etcd(struct drill_run *w, struct err *e)
{
	const char *path = w->s->drill_etcd;
	const bool is_relative = path[0] != '/' && strchr(path, '/') != NULL;
	char cwd[PATH_MAX] = "";

	if (is_relative && getcwd(cwd, sizeof(cwd)) == NULL)
		return err_sys(e, "cannot find the working directory");
	if (snprintf(w->etcd, sizeof(w->etcd), "%s%s%s", cwd,
	             is_relative ? "/" : "", path) >= (int)sizeof(w->etcd))
		return err_set(e, ERR_USAGE, "the path of etcd is too long");
	return 0;
}

/* etcd's sockets need a short path, so it runs in the work directory. */
static int run_inside(struct drill_run *w, const struct atomic_dir *work,
                      const char *file, struct err *e)
{
	AUTO_FD int home = open(".", O_PATH | O_DIRECTORY | O_CLOEXEC);
	int rc;

	if (home < 0)
		return err_sys(e, "cannot open the working directory");
	rc = fchdir(work->dir) < 0
	     ? err_sys(e, "cannot enter the drill's directory")
	     : drill_etcd_run(w, file, e);
	if (fchdir(home) < 0 && rc == 0)
		rc = err_sys(e, "cannot return to the working directory");
	return rc;
}

/* Drill `target`, or for NULL the snapshot w->base as it is. */
static int try_one(struct drill_run *w, const struct pitr *target,
                   struct err *e)
{
	const bool copies = target != NULL || !w->is_in_place ||
	                    w->source->backups.identity != NULL;
	AUTO(atomic_dir_close) struct atomic_dir work = ATOMIC_DIR_INIT;
	char path[PATH_MAX], file[PATH_MAX];

	w->attempt.bad_data = false;
	w->out->data_ms = 0;
	if (w->bar != NULL)
		progress_expect(w->bar, w->base.image_bytes);
	(void)snprintf(path, sizeof(path), "%.3800s/" DIRECTORY, w->directory);
	if (atomic_dir_open(&work, path, e) < 0)
		return -1;
	(void)snprintf(path, sizeof(path), "%.3800s/%s", w->directory,
	               work.part);
	if (check_space(w, 1, e) < 0 ||
	    (copies && fetch(w, target, path, e) < 0))
		return -1;
	(void)snprintf(file, sizeof(file), "%.3800s/%s",
	               copies ? "." : w->directory, w->base.name);
	if (locate_etcd(w, e) < 0 || run_inside(w, &work, file, e) < 0)
		return -1;
	return w->is_manual ? drill_checks_run(w, work.dir, e) : 0;
}

/* ---- the newest state ---- */

/* The daemon reports verdicts and lost data in its status, and must test one of
 * Lifeboat's own snapshots. */
static int choose(struct drill_run *w, struct err *e)
{
	struct backup_set *set = w->set;
	const struct catalog_entry *en;
	struct snapshot_file file;

	if (!w->is_manual) {
		if (catalog_choose(&set->snapshots, NULL, set->label, &en,
		                   e) < 0)
			return -1;
		set_base(w, en);
		return 0;
	}
	/* After a loss of data, the newest snapshot is empty but would pass. */
	if (w->ref->kind == BACKUP_NEWEST &&
	    (backup_set_index(set, NULL, e) < 0 ||
	     timeline_select_check_loss(&set->points.timelines, e) < 0))
		return -1;
	if (backup_ref_file(w->ref, &file, e) < 0)
		return -1;
	set_base(w, backup_set_entry(set, &file));
	return 0;
}

/* Keep the first reason why the change log cannot be relied on. */
static void note_changes(struct drill_run *w, const struct err *why,
                         bool blames_backup)
{
	if (why->kind == ERR_NONE || w->out->changes.kind != ERR_NONE)
		return;
	w->out->changes = *why;
	w->blames_backup |= blames_backup;
}

/* Decide what to do if later data was recorded than `plan` reaches.  The node
 * already reports the damaged snapshots in its own directory, and closes a gap
 * there with its next snapshot. */
static void judge_incomplete(struct drill_run *w, const struct pitr_plan *plan)
{
	struct err why = plan->incomplete;
	char skipped[CATALOG_SKIPPED_MAX];

	w->out->skips_snapshot =
		catalog_skipped(&w->set->snapshots, plan->base, skipped);
	if (!w->is_manual || (!w->is_destination && w->out->skips_snapshot)) {
		w->out->is_latest = false;
		return;
	}
	if (why.kind == ERR_MISSING)
		why.kind = ERR_REFUSED;
	note_changes(w, &why, search_blames_backup(w, &why));
}

/* A restore gets by with other files, but a drill must report the failure. */
static int note_replaced_snapshot(struct drill_run *w, const char *name)
{
	const struct err *why = &w->set->points.faults.snapshot;

	if (why->kind == ERR_NONE)
		return 0;
	w->out->err = *why;
	if (!is_bad_file(why))
		return -1;
	w->blames_backup = true;
	drill_failure_set(&w->out->bad[w->out->bad_count++], name, why);
	return 0;
}

/* Drill the snapshot together with its change log, and return 1 if etcd
 * started.  Otherwise the error goes to out->changes, because the snapshot
 * itself may still be intact. */
static int try_replay(struct drill_run *w, const struct pitr_plan *plan)
{
	const struct catalog_entry chosen = w->base, first = *plan->base;
	const struct pitr target = {
		.timeline = first.name,
		.revision = plan->incomplete.kind == ERR_NONE ? 0
		                                              : plan->revision,
	};
	struct err why = ERR_INIT;

	if (check_space(w, COPIES, &why) < 0) {
		w->out->is_latest = false;
		if (w->is_manual)
			notice_send(cli_notice, "warning: the change log is "
			            "not tested: %s", ERR_TEXT(&why));
		return 0;
	}
	if (try_one(w, &target, &why) == 0)
		return note_replaced_snapshot(w, first.name) < 0 ? -1 : 1;
	note_changes(w, &why, w->attempt.bad_data ||
	             search_blames_backup(w, &why));
	set_base(w, &chosen);
	return 0;
}

/* Return 1 if the drill is over, or 0 if the snapshot alone is next. */
static int try_changes(struct drill_run *w)
{
	const struct err *fault = &w->set->points.faults.list[0];
	struct err why = ERR_INIT;
	struct pitr_plan plan;
	int rc = 0;

	if (pitr_plan(w->set, w->is_manual ? NULL : w->base.name, &plan,
	              &why) < 0) {
		note_changes(w, &why, search_blames_backup(w, &why));
		return 0;
	}
	if (plan.incomplete.kind != ERR_NONE)
		judge_incomplete(w, &plan);
	/* The first fault becomes the drill's error, and needs no warning. */
	if (w->set->points.faults.count > 0 &&
	    recovery_faults_repeats(&w->out->changes, fault))
		w->set->points.faults.reported = 1;
	if (plan.revision > w->base.revision)
		rc = try_replay(w, &plan);
	if (w->out->bad_count == 0)
		note_changes(w, fault, is_bad_file(fault));
	return rc;
}

/* Drill w->base, and for a whole location older snapshots until one works. */
static int try_snapshots(struct drill_run *w, struct err *e)
{
	struct drill_result *out = w->out;
	struct err why = ERR_INIT;

	while (try_one(w, NULL, &why) < 0) {
		const bool is_blamed =
			drill_failure_is_blamed(&why, w->attempt.bad_data);
		const struct catalog_entry *en;
		struct snapshot_file file;

		if (out->bad_count == 0) {
			*e = why;
			w->blames_backup = is_blamed || is_bad_file(&why);
		}
		if (!is_blamed)
			return -1;
		drill_failure_set(&out->bad[out->bad_count++], out->name, &why);
		backup_set_file(w->set, w->base.store, w->base.name, &file);
		en = drill_failure_next(&w->set->snapshots,
		                        backup_set_entry(w->set, &file));
		if (!w->ref->is_location || out->bad_count == DRILL_TRIES ||
		    en == NULL)
			return -1;
		set_base(w, en);
	}
	return 0;
}

static int try_stored(struct drill_run *w, struct err *e)
{
	int rc = 0;

	if (choose(w, e) < 0) {
		w->blames_backup = search_blames_backup(w, e);
		return -1;
	}
	if (w->ref->kind == BACKUP_NEWEST && w->base.ours)
		rc = try_changes(w);
	if (rc != 0)
		return rc < 0 ? -1 : 0;
	if (w->out->changes.kind == ERR_STOPPED)
		return err_copy(e, &w->out->changes);
	return try_snapshots(w, e);
}

/* ---- a point in time ---- */

/* No snapshot is chosen yet, so the largest one sets the need for space. */
static int try_target(struct drill_run *w, const struct pitr *target,
                      struct err *e)
{
	const struct catalog *all = &w->set->snapshots;

	for (size_t i = 0; i < all->count; i++)
		if (all->entries[i].image_bytes > w->base.image_bytes)
			w->base.image_bytes = all->entries[i].image_bytes;
	if (check_space(w, COPIES, e) < 0)
		return -1;
	if (try_one(w, target, e) == 0)
		return 0;
	w->blames_backup = w->attempt.bad_data || is_bad_file(e);
	return -1;
}

static int try_all(struct drill_run *w, struct err *e)
{
	const struct pitr target = w->source->target;
	struct recovery_points_request request;
	bool is_newest;

	if (pitr_request(&target, &request, e) < 0 ||
	    backup_set_list(w->set, e) < 0)
		return -1;
	w->set->announces = false;      /* the result names the snapshot */
	is_newest = w->ref->kind == BACKUP_NEWEST && target.timeline == NULL &&
	            recovery_points_wants_newest(&request);
	w->out->is_latest = is_newest && w->source->backups.versions_at == NULL;
	if (!is_newest && (pitr_is_asked(&target) || target.timeline != NULL))
		return try_target(w, &target, e);
	return try_stored(w, e);
}

/* ---- before and after ---- */

/* The operator's machine may have no snapshotd.yml, so any directory but the
 * snapshot directory counts as a destination when it is drilled as a whole.
 * Decrypted data must not be written to a destination. */
static void classify_location(struct drill_run *w, const struct settings *s,
                              const struct selection *sel)
{
	const char *dir = w->set->label;
	const bool is_directory = w->set->is_directory;
	const bool is_own = is_directory && file_is_same(dir, s->dir);

	if (!is_directory)
		w->is_destination = w->set != sel->locator.hosts;
	else if (w->is_manual)
		w->is_destination = destinations_of_dir(s, dir) != NULL ||
		                    (!is_own && w->ref->kind == BACKUP_NEWEST);
	w->is_in_place = is_directory && !w->is_destination &&
	                 (is_own || w->source->backups.identity == NULL) &&
	                 access(dir, W_OK) == 0;
}

static int find_files(struct drill_run *w, struct err *e)
{
	const char *dir = w->is_in_place ? w->s->dir : tempfile_dir();
	AUTO(age_key_clear) struct age_keys keys = AGE_KEYS_INIT;

	if (realpath(dir, w->directory) == NULL)
		return err_sys(e, "cannot find '%s'", dir);
	/* The free space is checked on this file system. */
	if (setenv("TMPDIR", w->directory, 1) < 0)
		return err_nomem(e);
	return age_key_read(&keys, w->source->backups.identity, e);
}

/* An idle change log shows that the newest data was current until its end. */
static int64_t find_data_time(const struct drill_run *w)
{
	const struct recovery_points *m = &w->set->points;
	const struct drill_result *r = w->out;
	struct snapshot_file file;
	int64_t ms = r->data_ms;

	if (ms == 0 && w->base.taken_by != CATALOG_BY_MTIME &&
	    (w->base.ours ? w->base.revision == r->revision
	                  : w->source->target.revision == 0))
		ms = w->base.taken * 1000;
	backup_set_file(w->set, w->base.store, w->base.name, &file);
	for (size_t i = 0; r->is_latest && i < m->changes.count; i++) {
		const struct changelog_index_chain *c = &m->changes.chains[i];

		if (c->last == r->revision && c->until_ms > ms && !c->damaged &&
		    recovery_points_is_base(m, backup_set_entry(w->set, &file),
		                            c))
			ms = c->until_ms;
	}
	return ms;
}

static void fill_result(const struct drill_run *w, int64_t begun)
{
	struct drill_result *out = w->out;

	out->keys = w->attempt.actual.keys;
	out->revision = w->attempt.expected.revision;
	STR_COPY(out->version, w->attempt.actual.version);
	out->build_ms = w->attempt.build_ms;
	out->start_ms = w->attempt.start_ms;
	out->took_ms = clock_monotonic_ms() - begun;
	if (!out->ok)
		return;
	if (w->base.ours && out->revision > w->base.revision)
		out->replayed = out->revision - w->base.revision;
	out->data_ms = find_data_time(w);
}

/* The stores watch `settings_stop`, and a replay watches this flag. */
static volatile sig_atomic_t *interrupted;

static void on_stop(int number)
{
	settings_stop = 1;
	*interrupted = number;
}

static void set_signals(void)
{
	const struct sigaction stop = { .sa_handler = on_stop };

	interrupted = interrupt_by_signal();
	(void)sigaction(SIGTERM, &stop, NULL);
	(void)sigaction(SIGINT, &stop, NULL);
}

void drill_try(const struct settings *s, const struct drill_source *source,
               const char *name, struct progress *bar, struct drill_result *out)
{
	const int64_t begun = clock_monotonic_ms();
	struct selection sel;
	struct drill_run w = {
		.s = &sel.s, .source = source, .ref = &sel.ref,
		.out = out, .bar = bar,
		.is_manual = out->findings != NULL,
	};

	(void)setpriority(PRIO_PROCESS, 0, LOWEST_PRIORITY);
	set_signals();
	out->began_ms = clock_wall_ns() / CLOCK_MS;
	selection_init(&sel, s, &source->backups);
	sel.locator.lists_all = false;
	if (selection_find(&sel, name, &out->err) == 0) {
		w.set = sel.ref.set;
		classify_location(&w, s, &sel);
		out->ok = find_files(&w, &out->err) == 0 &&
		          try_all(&w, &out->err) == 0;
		if (out->ok && out->bad_count == 0)
			out->err = (struct err)ERR_INIT;
		fill_result(&w, begun);
		drill_record_store(&w);
	}
	selection_close(&sel);
}
