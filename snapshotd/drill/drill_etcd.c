/* drill_etcd.c - build a data directory, and start a temporary etcd on it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "db/etcd/etcd_exit.h"
#include "snapshotd/drill/drill_run.h"
#include "util/base/clock.h"
#include "util/base/wait.h"
#include "util/formats/json.h"

/* etcd creates a socket with this name in its working directory. It requires
 * the other addresses, but does not listen on them. */
#define SOCKET "client:1"
#define CLIENTS "http://127.0.0.1:2379"
#define ADVERTISE "--initial-advertise-peer-urls=http://127.0.0.1:2380"
#define CLUSTER "--initial-cluster=drill=http://127.0.0.1:2380"
#define HINT "hint: "
/* The file that `restore data-dir` is writing (files/atomic_dir.h). */
#define GROWING ".data.lifeboat-part/member/snap/db"

enum { POLL_MS = 20 };                  /* for the exit of a subprocess */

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
		(void)err_hint(e, "%s", hint);
	buf_close(&output);
	return -1;
}

static int read_built(struct drill_run *w, struct err *e)
{
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_TEXT);
	AUTO_JSON struct json *j = NULL;
	const char *at;

	proc_output(&w->proc, &output);
	/* Warnings may precede the JSON. */
	at = output.data == NULL ? NULL : strchr(output.data, '{');
	if (json_parse(&j, at == NULL ? "" : at, at == NULL ? 0 : strlen(at),
	               output.max, e) < 0)
		return -1;
	if (json_get_u64(j, "revision", &w->expected.revision, e) < 0 ||
	    json_get_u64(j, "hash_kv", &w->expected.hash, e) < 0 ||
	    json_get_u64(j, "keys", &w->expected.keys, e) < 0)
		return -1;
	return 0;
}

/* Advance the progress bar by the growth of the database beyond `*seen`
 * bytes. */
static void show_progress(const struct drill_run *w, uint64_t *seen)
{
	struct stat st;

	if (w->bar == NULL || stat(GROWING, &st) < 0 ||
	    (uint64_t)st.st_size <= *seen)
		return;
	progress_add(w->bar, (uint64_t)st.st_size - *seen);
	*seen = (uint64_t)st.st_size;
}

/* The drill may have no credentials that the snapshot accepts.  Its etcd is
 * reachable only through a private directory, so it needs none. */
static int build(struct drill_run *w, const char *file, struct err *e)
{
	const char *const argv[] = {
		"lifeboat-restore", "data-dir", file, "--json",
		"--data-dir=data", "--name=drill", CLUSTER, ADVERTISE,
		"--disable-auth",
		w->identity.fd >= 0 ? "--identity" : NULL, w->identity.path,
		NULL,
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
		wait_report("the drill's data directory", deadline.since_ms);
		clock_pause(POLL_MS);
	}
	w->out->build_ms = clock_monotonic_ms() - begun;
	if (w->proc.status != 0)
		return report_output(&w->proc, "cannot build a data directory",
		                     e);
	return read_built(w, e);
}

static int report_exit(struct drill_run *w, struct err *e)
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
static int wait_for_etcd(struct drill_run *w, struct err *e)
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
		if (!wait_retry(&up, e))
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
		                "drill.etcd in the configuration; "
		                "verification.md in the manual shows how to "
		                "copy it from a node");
	(void)err_set(e, ERR_MISSING, "cannot start '%s': its dynamic loader "
	              "or interpreter is missing", etcd);
	return err_hint(e, "use a statically linked etcd, such as upstream's");
}

static int start(struct drill_run *w, const char *data_flag, struct err *e)
{
	const char *const argv[] = {
		w->etcd, "--name=drill", data_flag,
		"--listen-client-urls=unix://client:1",
		"--advertise-client-urls=http://127.0.0.1:2379",
		"--listen-peer-urls=unix://peer:1",
		ADVERTISE, CLUSTER,
		"--quota-backend-bytes=17179869184", NULL,
	};

	proc_stop(&w->proc);
	clear_environment();
	if (proc_start(&w->proc, argv, e) < 0)
		return e->kind != ERR_MISSING ? -1
		                              : explain_missing(w->etcd, e);
	return wait_for_etcd(w, e);
}

/* A receipt must not blame the backup for a binary that never starts. */
static void check_binary(struct drill_run *w, struct err *e)
{
	struct drill_run empty = { .s = w->s, .proc = PROC_INIT };
	struct err why = ERR_INIT;

	memcpy(empty.etcd, w->etcd, sizeof(empty.etcd));
	if (start(&empty, "--data-dir=empty", &why) < 0) {
		w->bad_data = false;
		*e = why;
		(void)err_wrap(e, "'%.200s' does not start even without data",
		               w->s->drill_etcd);
	}
	proc_stop(&empty.proc);
}

int drill_etcd_run(struct drill_run *w, const char *file, struct err *e)
{
	int64_t begun;
	int rc = build(w, file, e);

	begun = clock_monotonic_ms();
	if (rc == 0)
		rc = start(w, "--data-dir=data", e);
	if (rc == 0) {
		w->out->start_ms = clock_monotonic_ms() - begun;
		rc = etcd_digest_compare(&w->actual, &w->expected, e);
	}
	proc_stop(&w->proc);
	if (w->bad_data && w->is_destination)
		check_binary(w, e);
	return rc;
}
