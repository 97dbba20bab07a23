/* drill.c - restore a snapshot into a temporary etcd and compare its keys. */
#include "snapshotd/work/drill.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "backup/archive/snapshot_file.h"
#include "backup/catalog/timeline_select.h"
#include "backup/changelog/recovery_path.h"
#include "backup/changelog/recovery_points.h"
#include "backup/datadir/pitr.h"
#include "backup/verify/verify_record.h"
#include "db/etcd/etcd_digest.h"
#include "db/etcd/etcd_exit.h"
#include "snapshotd/work/repository.h"
#include "snapshotd/work/selection.h"
#include "util/age/age_identity.h"
#include "util/age/age_key.h"
#include "util/base/clock.h"
#include "util/base/proc.h"
#include "util/base/progress.h"
#include "util/base/str.h"
#include "util/base/wait.h"
#include "util/cli/cli.h"
#include "util/files/atomic_dir.h"
#include "util/files/atomic_file.h"
#include "util/files/tempfile.h"
#include "util/formats/json.h"

/* The work directory, accessible only to its owner. It is inside the snapshot
 * directory, which has space for the data. */
#define DIRECTORY "drill-data"
/* etcd creates a socket with this name in its working directory. It requires
 * the other addresses, but does not listen on them. */
#define SOCKET "client:1"
#define CLIENTS "http://127.0.0.1:2379"
#define ADVERTISE "--initial-advertise-peer-urls=http://127.0.0.1:2380"
#define CLUSTER "--initial-cluster=drill=http://127.0.0.1:2380"
#define HINT "hint: "
/* The file that `restore data-dir` is writing (files/atomic_dir.h). */
#define GROWING ".data.lifeboat-part/member/snap/db"

enum {
	POLL_MS = 20,                   /* for the exit of a subprocess */
	LOWEST_PRIORITY = 19,
	COPIES = 3,                     /* unpacked, replayed, and built */
};

struct drill {
	const struct settings *s;
	struct backup_set *set;
	/* The snapshot directory, or the temporary one for other locations. */
	char directory[PATH_MAX];
	char file[PATH_MAX];            /* the snapshot */
	struct memfile identity;        /* for the subprocess */
	char revision[40];              /* "--revision=N"; 0: the snapshot's */
	struct atomic_dir dir;
	struct proc proc;
	struct etcd_digest expected, actual;
	_Bool bad_data;                    /* etcd exited because of its data */
	struct drill_result *out;
	struct progress *bar;           /* or NULL */
};

/* ---- subprocesses ---- */

/* Remove the last line and return it, or NULL if there is none. */
static const char *cut_line(struct buf *b)
{
	char *last;

	while (b->len > 0 && b->data[b->len - 1] == '\n')
		b->data[--b->len] = '\0';
	if (b->len == 0)
		return NULL;
	last = strrchr(b->data, '\n');
	last = last == NULL ? b->data : last + 1;
	b->len = (size_t)(last - b->data);
	return last;
}

static enum err_kind kind_of_exit(int code)
{
	if (code == err_exit_code(ERR_CORRUPT))
		return ERR_CORRUPT;
	return code == err_exit_code(ERR_REFUSED) ? ERR_REFUSED : ERR_SYS;
}

/* Build an error from the last output of a failed subprocess. */
static int report_output(const struct proc *p, const char *what, struct err *e)
{
	int code = WIFEXITED(p->status) ? WEXITSTATUS(p->status) : 0;
	struct buf output = BUF_INIT(BUF_MAX_LINE);
	const char *last, *hint = NULL;

	proc_output(p, &output);
	last = cut_line(&output);
	if (last != NULL && strncmp(last, HINT, strlen(HINT)) == 0) {
		hint = last + strlen(HINT);
		last = cut_line(&output);
	}
	(void)err_set(e, kind_of_exit(code), "%s: %.400s", what,
	              last != NULL ? last : "no output");
	if (hint != NULL)
		(void)err_hint(e, "%.200s", hint);
	buf_close(&output);
	return -1;
}

static int read_built(struct drill *w, struct err *e)
{
	struct buf output = BUF_INIT(BUF_MAX_TEXT);
	struct json *j = NULL;
	const char *at;
	int rc;

	proc_output(&w->proc, &output);
	/* Warnings may precede the JSON. */
	at = output.data == NULL ? NULL : strchr(output.data, '{');
	rc = json_parse(&j, at == NULL ? "" : at, at == NULL ? 0 : strlen(at),
	                output.max, e);
	if (rc == 0 &&
	    (json_get_u64(j, "revision", &w->expected.revision, e) < 0 ||
	     json_get_u64(j, "hash_kv", &w->expected.hash, e) < 0 ||
	     json_get_u64(j, "keys", &w->expected.keys, e) < 0))
		rc = -1;
	json_free(j);
	buf_close(&output);
	return rc;
}

/* Advance the progress bar by the growth of the database beyond `*seen`
 * bytes. */
static void show_progress(const struct drill *w, uint64_t *seen)
{
	struct stat st;

	if (w->bar == NULL || stat(GROWING, &st) < 0 ||
	    (uint64_t)st.st_size <= *seen)
		return;
	progress_add(w->bar, (uint64_t)st.st_size - *seen);
	*seen = (uint64_t)st.st_size;
}

static int build(struct drill *w, struct err *e)
{
	const char *const argv[] = {
		"lifeboat-restore", "data-dir", w->file, "--json",
		"--data-dir=data", "--name=drill", CLUSTER, ADVERTISE,
		w->revision, w->identity.fd >= 0 ? "--identity" : NULL,
		w->identity.path, NULL,
	};
	int64_t begun = clock_monotonic_ms();
	const struct wait deadline = wait_begin(WAIT_DATA_JOB);
	uint64_t seen = 0;

	if (proc_start_self(&w->proc, argv, e) < 0)
		return -1;
	while (!proc_exited(&w->proc)) {
		if (settings_stop != 0)
			return err_set(e, ERR_STOPPED, "stopped by a signal");
		if (wait_left(&deadline) == 0)
			return err_set(e, ERR_SYS, "building the data "
			               "directory timed out");
		show_progress(w, &seen);
		clock_pause(POLL_MS);
	}
	w->out->build_ms = clock_monotonic_ms() - begun;
	if (w->proc.status != 0)
		return report_output(&w->proc, "cannot build a data directory",
		                     e);
	return read_built(w, e);
}

static int report_exit(struct drill *w, struct err *e)
{
	int status = w->proc.status;
	int code = WIFSIGNALED(status) ? 128 + WTERMSIG(status)
	           : WEXITSTATUS(status);
	struct buf log = BUF_INIT(BUF_MAX_TEXT);

	proc_output(&w->proc, &log);
	w->bad_data = etcd_exit_blames_data(code, log.data == NULL ? ""
	                                    : log.data);
	buf_close(&log);
	(void)report_output(&w->proc, "etcd exited", e);
	e->kind = ERR_SYS;              /* etcd's exit codes are not ours */
	if (w->bad_data)
		return -1;
	return err_wrap(e, ETCD_EXIT_INCONCLUSIVE, code);
}

/* etcd can take long to start with a large database. */
static int wait_for_etcd(struct drill *w, struct err *e)
{
	const struct etcd_client_options o = {
		.endpoints = CLIENTS, .unix_socket = SOCKET,
		.stop = &settings_stop,
	};
	struct etcd_client *c = etcd_client_new(&o, e);
	struct wait up = wait_begin(WAIT_DRILL);
	int rc = -1;

	while (c != NULL &&
	       (rc = etcd_digest_read(c, w->expected.revision, 0, &w->actual,
	                              e)) < 0 && settings_stop == 0) {
		if (proc_exited(&w->proc)) {
			rc = report_exit(w, e);
			break;
		}
		if (!wait_more(&up))
			break;
	}
	etcd_client_free(c);
	return rc < 0 && settings_stop != 0
	       ? err_set(e, ERR_STOPPED, "stopped by a signal") : rc;
}

/* etcd also reads options from the environment, and some of them open ports.
 * Keep only the variable that lets it start on CPU architectures that upstream
 * does not test. */
static void clear_environment(void)
{
	static const char kept[] = "ETCD_UNSUPPORTED_ARCH=";
	char name[256];
	size_t i = 0;

	while (environ[i] != NULL) {
		const char *v = environ[i++];
		size_t len = strcspn(v, "=");

		if (strncmp(v, "ETCD_", 5) != 0 || len >= sizeof(name) ||
		    strncmp(v, kept, strlen(kept)) == 0)
			continue;
		(void)snprintf(name, sizeof(name), "%.*s", (int)len, v);
		if (unsetenv(name) == 0)
			i = 0;
	}
}

/* exec() also fails with ENOENT if the program exists but its loader does not,
 * as in the container of a static Lifeboat. */
static int explain_missing(const char *etcd, struct err *e)
{
	if (etcd[0] != '/' || access(etcd, X_OK) < 0)
		return err_hint(e, "set the path of etcd with --etcd, or with "
		                "drill.etcd in the configuration");
	(void)err_set(e, ERR_MISSING, "cannot start '%s': its dynamic loader "
	              "or interpreter is missing", etcd);
	return err_hint(e, "use a statically linked etcd, such as upstream's");
}

static int start(struct drill *w, struct err *e)
{
	const char *const argv[] = {
		w->s->drill_etcd, "--name=drill", "--data-dir=data",
		"--listen-client-urls=unix://client:1",
		"--advertise-client-urls=http://127.0.0.1:2379",
		"--listen-peer-urls=unix://peer:1",
		ADVERTISE, CLUSTER,
		"--quota-backend-bytes=17179869184", NULL,
	};
	int64_t begun = clock_monotonic_ms();

	proc_stop(&w->proc);
	if (proc_start(&w->proc, argv, e) < 0)
		return e->kind != ERR_MISSING ? -1
		       : explain_missing(w->s->drill_etcd, e);
	if (wait_for_etcd(w, e) < 0)
		return -1;
	w->out->start_ms = clock_monotonic_ms() - begun;
	return etcd_digest_compare(&w->actual, &w->expected, e);
}

/* The temporary etcd needs its WAL in addition to `copies` of the database. */
static int check_space(const struct drill *w, const struct catalog_entry *en,
                       unsigned copies, struct err *e)
{
	const uint64_t bytes = en->image_bytes > 0 ? en->image_bytes : en->size;
	const struct disk_space_rule rule = settings_space_rule(w->s, bytes);

	return disk_space_check(&rule, w->directory,
	                        disk_space_for_repair(copies * bytes), e);
}

static void print_warning(const char *line)
{
	if (str_has_prefix(line, "warning: "))
		cli_notice(line);
}

/* Put the data into the work directory, so that the subprocess needs no access
 * to the location. */
static int download(struct drill *w, const char *name, uint64_t revision,
                    struct err *e)
{
	const struct backup_ref ref = backup_ref_in(w->set, name);
	const struct pitr target = { .revision = revision };
	struct atomic_file copy = ATOMIC_FILE_INIT;
	struct snapshot_file used;
	int fd, rc;

	if (pitr_open(&target, &ref, w->s->identity, print_warning, &used, &fd,
	              e) < 0)
		return -1;
	(void)snprintf(w->file, sizeof(w->file), "./%s", name);
	(void)strcpy(w->revision, "--revision=0");
	rc = fchdir(w->dir.dir) < 0
	     ? err_sys(e, "cannot enter the drill's directory")
	     : atomic_file_open(&copy, ".", name, 0600, e);
	if (rc == 0)
		rc = snapshot_file_copy(fd, &copy, e);
	if (rc == 0)
		rc = atomic_file_publish_as(&copy, name, e);
	atomic_file_close(&copy);
	(void)close(fd);
	return rc;
}

/* Drill one snapshot, replayed up to `revision` unless that is 0. */
static int try_one(struct drill *w, const struct catalog_entry *en,
                   uint64_t revision, struct err *e)
{
	int home = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC), rc;
	char path[PATH_MAX];

	w->bad_data = 0;
	if (w->bar != NULL)
		progress_expect(w->bar, en->image_bytes);
	(void)snprintf(w->out->name, sizeof(w->out->name), "%s", en->name);
	(void)snprintf(w->file, sizeof(w->file), "%.3800s/%s", w->directory,
	               en->name);
	(void)snprintf(path, sizeof(path), "%.3800s/" DIRECTORY, w->directory);
	(void)snprintf(w->revision, sizeof(w->revision), "--revision=%" PRIu64,
	               revision);
	rc = home < 0 ? err_sys(e, "cannot open the working directory")
	     : atomic_dir_open(&w->dir, path, e);
	if (rc == 0)
		rc = check_space(w, en, 1, e);
	if (rc == 0 && !w->set->is_directory)
		rc = download(w, en->name, revision, e);
	if (rc == 0 && fchdir(w->dir.dir) < 0)
		rc = err_sys(e, "cannot enter '%s'", path);
	/* The free space for a replay was checked on this file system. */
	if (rc == 0 && w->set->is_directory && setenv("TMPDIR", ".", 1) < 0)
		rc = err_nomem(e);
	if (rc == 0)
		rc = build(w, e);
	if (rc == 0)
		rc = start(w, e);
	proc_stop(&w->proc);
	atomic_dir_close(&w->dir);
	if (home >= 0 && fchdir(home) < 0 && rc == 0)
		rc = err_sys(e, "cannot return to the working directory");
	if (home >= 0)
		(void)close(home);
	return rc;
}

/* ---- choosing the snapshot ---- */

/* `is_manual` is false for the daemon, which reports verdicts and lost data in
 * its status, and must test one of Lifeboat's own snapshots. */
static int choose(const struct backup_ref *ref, _Bool is_manual,
                  const struct catalog_entry **out, struct err *e)
{
	struct backup_set *set = ref->set;
	struct snapshot_file file;

	if (backup_set_list(set, e) < 0)
		return -1;
	if (!is_manual)
		return catalog_choose(&set->snapshots, NULL, set->label, out,
		                      e);
	/* After a loss of data, the newest snapshot is empty but would pass. */
	if (ref->kind == BACKUP_NEWEST &&
	    (backup_set_index(set, NULL, e) < 0 ||
	     timeline_select_check_loss(&set->points.timelines, e) < 0))
		return -1;
	set->announces = 0;             /* the result names the snapshot */
	if (backup_ref_file(ref, &file, e) < 0)
		return -1;
	*out = backup_set_entry(set, &file);
	return 0;
}

static _Bool has_space(const struct drill *w, const struct catalog_entry *en)
{
	struct err ignored = ERR_INIT;  /* the snapshot alone is tried next */

	return check_space(w, en, COPIES, &ignored) == 0;
}

/* Drill the snapshot together with its change log, and return true if etcd
 * started. An error goes to out->changes, because the snapshot itself may still
 * be intact. */
static _Bool try_newest(struct drill *w, const struct catalog_entry *en)
{
	const struct recovery_points_request request = {
		.from = en->revision, .timeline = en->name,
	};
	struct recovery_points m = RECOVERY_POINTS_INIT;
	struct recovery_path path = RECOVERY_PATH_INIT;
	struct err why = ERR_INIT, *lost = &w->out->changes;
	_Bool ok = 0;

	if (backup_set_read_points(w->set, &m, &why) < 0 ||
	    recovery_path_find(&m, &request, &path, &why) < 0) {
		*lost = why;
	} else if (path.point.revision > en->revision && has_space(w, en)) {
		ok = try_one(w, en, path.point.revision, &why) == 0;
		*lost = ok ? m.faults.list[0] : why;
		w->out->replayed = ok ? path.point.revision - en->revision : 0;
	} else {
		*lost = m.faults.list[0];
	}
	recovery_path_clear(&path);
	recovery_points_clear(&m);
	return ok;
}

static int try_all(struct drill *w, const struct backup_ref *ref, struct err *e)
{
	const struct catalog *list = &w->set->snapshots;
	struct drill_result *out = w->out;
	const struct catalog_entry *en;
	struct err why = ERR_INIT;

	if (choose(ref, w->bar != NULL, &en, e) < 0)
		return -1;
	if (ref->kind == BACKUP_NEWEST && en->ours && try_newest(w, en))
		return 0;
	if (out->changes.kind == ERR_STOPPED) {
		*e = out->changes;
		return -1;
	}
	while (en != NULL && try_one(w, en, 0, &why) < 0) {
		if (out->bad_count == 0)
			*e = why;
		if (!drill_failure_is_blamed(&why, w->bad_data))
			return -1;
		drill_failure_set(&out->bad[out->bad_count++], en->name, &why);
		en = ref->is_location && out->bad_count < DRILL_TRIES
		     ? catalog_newest(list, CATALOG_CONFIRMED, en) : NULL;
	}
	return en != NULL ? 0 : -1;
}

/* A snapshot that cannot be verified is not known to be damaged. The drill has
 * failed in any case. */
static _Bool is_damaged(const struct drill *w, struct store *store,
                        const char *name)
{
	const struct verify_options o = {
		.spill_dir = w->directory, .stop = &settings_stop,
	};
	struct verify_report r = VERIFY_REPORT_INIT;
	struct err e = ERR_INIT;
	int fd, rc = -1;
	_Bool damaged;

	if (store_open(store, name, &fd, &e) < 0)
		return 0;
	if (setenv("TMPDIR", w->directory, 1) == 0 &&
	    snapshot_file_decrypt(&fd, w->identity.fd >= 0 ? w->identity.path
	                                                   : NULL, &e) == 0)
		rc = verify_file(fd, &o, &r, &e);
	damaged = verify_record_damage(&r, rc < 0 ? &e : NULL) != NULL;
	verify_clear(&r);
	(void)close(fd);
	return damaged;
}

/* Mark the failed snapshots whose files are damaged. */
static void record_results(struct drill *w, struct store *store)
{
	struct sidecar_finding f = {
		.by = SIDECAR_BY_DRILL, .verdict = VERDICT_DAMAGED,
	};
	struct err e = ERR_INIT;

	for (size_t i = 0; i < w->out->bad_count; i++) {
		const struct drill_failure *bad = &w->out->bad[i];

		(void)strcpy(f.text, bad->why);
		if (is_damaged(w, store, bad->name) &&
		    repository_record(w->s, store, bad->name, &f, &e) < 0)
			(void)cli_fail(&e);
	}
	/* Clear the mark of a damaged snapshot that passed a drill by name. */
	if (w->out->ok &&
	    repository_record(w->s, store, w->out->name, NULL, &e) < 0)
		(void)cli_fail(&e);
}

static int find_files(struct drill *w, struct err *e)
{
	const char *dir = w->set->is_directory ? w->s->dir : tempfile_dir();
	struct age_keys keys = AGE_KEYS_INIT;
	int rc;

	if (realpath(dir, w->directory) == NULL)
		return err_sys(e, "cannot find '%s'", dir);
	if (w->s->identity == NULL)
		return 0;
	rc = age_key_read(&keys, w->s->identity, e);
	age_key_clear(&keys);
	if (rc < 0)
		return -1;
	return age_identity_share(w->s->identity, &w->identity, e);
}

void drill_try(const struct settings *s, const char *name, struct progress *bar,
               struct drill_result *out)
{
	struct selection sel;
	struct drill w = {
		.s = &sel.s, .dir = ATOMIC_DIR_INIT, .proc = PROC_INIT,
		.out = out, .bar = bar, .identity = MEMFILE_INIT,
	};

	(void)setpriority(PRIO_PROCESS, 0, LOWEST_PRIORITY);
	clear_environment();
	selection_init(&sel, s);
	if (selection_find(&sel, name, &out->err) == 0)
		w.set = sel.ref.set;
	out->ok = w.set != NULL && find_files(&w, &out->err) == 0 &&
	          try_all(&w, &sel.ref, &out->err) == 0;
	/* k3s and RKE2 take every file in their directory for a snapshot. */
	if (w.set != NULL && w.set->is_directory &&
	    catalog_newest_k3s(&w.set->snapshots) == NULL)
		record_results(&w, w.set->members[0].store);
	selection_close(&sel);
	memfile_close(&w.identity);
	out->keys = w.actual.keys;
	out->revision = w.expected.revision;
	(void)snprintf(out->version, sizeof(out->version), "%s",
	               w.actual.version);
}
