/* drill_etcd.c - build a data directory, and start a temporary etcd on it. */
#include <sys/wait.h>

#include "snapshotd/drill/drill_run.h"
#include "util/base/clock.h"
#include "util/base/proc.h"
#include "util/base/str.h"
#include "util/base/wait.h"

/* etcd creates a socket with this name in its working directory. It requires
 * the other addresses, but does not listen on them. */
#define SOCKET "client:1"
/* The file that `restore data-dir` is writing (files/atomic_dir.h). */
#define GROWING ".data.lifeboat-part/member/snap/db"

enum { POLL_MS = 20 };                  /* for the exit of a subprocess */

struct local {
	const struct drill_run *w;
	const char *file;               /* NULL starts etcd without data */
	struct proc proc;               /* builds the data, and then is etcd */
	struct etcd_client *client;
};

static enum err_kind kind_of_exit(int code)
{
	if (code == err_exit_code(ERR_CORRUPT))
		return ERR_CORRUPT;
	return code == err_exit_code(ERR_REFUSED) ? ERR_REFUSED : ERR_SYS;
}

/* Return the last line that is not a hint, with the hints after it. */
static const char *last_message(const char *output)
{
	const char *found = output;

	for (const char *at = output; (at = strchr(at, '\n')) != NULL; )
		if (*++at != '\0' && *at != '\n' &&
		    !str_has_prefix(at, "hint: "))
			found = at;
	return found;
}

/* Build an error from the last output of a failed subprocess. */
static int report_output(const struct proc *p, const char *what, struct err *e)
{
	int code = WIFEXITED(p->status) ? WEXITSTATUS(p->status) : 0;
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_LINE);

	proc_output(p, &output);
	(void)err_import(e, kind_of_exit(code), output.len > 0
	                 ? last_message(output.data) : "no output");
	return err_wrap(e, "%s", what);
}

static int read_built(const struct proc *p, struct etcd_digest *out,
                      struct err *e)
{
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_TEXT);
	AUTO_JSON struct json *j = NULL;
	const char *at;

	proc_output(p, &output);
	/* Warnings may precede the JSON. */
	at = output.data == NULL ? NULL : strchr(output.data, '{');
	if (json_parse(&j, at == NULL ? "" : at, at == NULL ? 0 : strlen(at),
	               output.max, e) < 0)
		return -1;
	return drill_attempt_read_built(j, out, e);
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

static int build(void *arg, struct etcd_digest *out, struct err *e)
{
	struct local *l = arg;
	const struct drill_run *w = l->w;
	const char *const argv[] = {
		"lifeboat-restore", "data-dir", l->file, "--json",
		"--data-dir=data", DRILL_BUILD_FLAGS, NULL,
	};
	const struct wait deadline = wait_begin(WAIT_DATA_JOB);
	uint64_t seen = 0;

	if (proc_start_self(&l->proc, argv, e) < 0)
		return -1;
	while (!proc_exited(&l->proc)) {
		if (settings_check_stop(e) < 0)
			return -1;
		if (wait_left(&deadline) == 0)
			return err_set(e, ERR_SYS, "building the data "
			               "directory timed out");
		show_progress(w, &seen);
		wait_report("the drill's data directory", deadline.since_ms);
		clock_pause(POLL_MS);
	}
	if (l->proc.status != 0)
		return report_output(&l->proc, "cannot build a data directory",
		                     e);
	return read_built(&l->proc, out, e);
}

static int check_running(void *arg, struct drill_exit *out, struct err *e)
{
	struct proc *p = &((struct local *)arg)->proc;

	if (!proc_exited(p))
		return 0;
	out->has_exited = true;
	out->code = WIFSIGNALED(p->status) ? 128 + WTERMSIG(p->status)
	                                   : WEXITSTATUS(p->status);
	proc_output(p, &out->log);
	(void)report_output(p, "etcd exited", e);
	/* etcd's exit codes are not ours. */
	return err_reclassify(e, ERR_SYS);
}

static int read_digest(void *arg, uint64_t revision, struct etcd_digest *out,
                       struct err *e)
{
	const struct local *l = arg;
	const int rc = etcd_digest_read(l->client, revision, 0, out, e);

	if (rc < 0 && settings_check_stop(e) < 0)
		return -1;
	return rc;
}

/* etcd also reads options from the environment, and some of them open ports.
 * Keep only the variable that lets it start on CPU architectures that upstream
 * does not test. */
static void clear_environment(void)
{
	char name[256];
	size_t i = 0;

	while (environ[i] != NULL) {
		const char *v = environ[i++];
		size_t len = strcspn(v, "=");

		if (!str_has_prefix(v, "ETCD_") || len >= sizeof(name) ||
		    str_has_prefix(v, "ETCD_UNSUPPORTED_ARCH="))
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

static int start(void *arg, struct err *e)
{
	struct local *l = arg;
	const char *const argv[] = {
		l->w->etcd, DRILL_ETCD_FLAGS,
		l->file != NULL ? "--data-dir=data" : "--data-dir=empty",
		"--listen-client-urls=unix://client:1",
		"--listen-peer-urls=unix://peer:1", NULL,
	};
	const struct etcd_client_options o = {
		.endpoints = DRILL_CLIENT_URL, .unix_socket = SOCKET,
		.stop = &settings_stop,
	};

	proc_stop(&l->proc);
	clear_environment();
	if (proc_start(&l->proc, argv, e) < 0)
		return e->kind != ERR_MISSING ? -1
		                              : explain_missing(l->w->etcd, e);
	l->client = etcd_client_new(&o, e);
	return l->client != NULL ? 0 : -1;
}

static void stop(struct local *l)
{
	etcd_client_free(l->client);
	proc_stop(&l->proc);
}

static const struct drill_runner runner = {
	.build = build, .start = start, .read = read_digest,
	.check_running = check_running,
};

/* A receipt must not blame the backup for a binary that never starts. */
static void check_binary(struct drill_run *w, struct err *e)
{
	AUTO(stop) struct local empty = { .w = w, .proc = PROC_INIT };
	struct drill_attempt attempt = { .bad_data = false };
	struct err why = ERR_INIT;

	if (drill_attempt_start(&runner, &empty, &attempt, &why) == 0)
		return;
	w->attempt.bad_data = false;
	*e = why;
	(void)err_wrap(e, "'%.200s' does not start even without data",
	               w->s->drill_etcd);
}

int drill_etcd_run(struct drill_run *w, const char *file, struct err *e)
{
	struct local l = { .w = w, .file = file, .proc = PROC_INIT };
	const int rc = drill_attempt_run(&runner, &l, &w->attempt, e);

	stop(&l);
	if (w->attempt.bad_data && w->is_destination)
		check_binary(w, e);
	return rc;
}
