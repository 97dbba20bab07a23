/* install.c - `lifeboat daemon install` and `lifeboat daemon uninstall`. */
#include "snapshotd/cmd/commands.h"

#include <err.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster/plan/desired.h"
#include "snapshotd/conf/discovery.h"
#include "snapshotd/work/install_plan.h"
#include "snapshotd/work/repository.h"
#include "snapshotd/work/systemctl.h"
#include "util/base/clock.h"
#include "util/base/wait.h"
#include "util/cli/cli.h"
#include "util/files/lock.h"

enum { POLL_MS = 500 };

struct install {
	struct settings *s;
	struct install_plan plan;
	struct systemctl_state before;
	_Bool restarts;                 /* or only reloads the service */
	int64_t started_s;
	/* This node's newest snapshot before the installation, or "". */
	char previous[STORE_NAME_MAX + 1];
};

/* ---- checks that precede any change ---- */

static int check_root(const struct settings *s, struct err *e)
{
	return geteuid() == 0 ? 0
	       : err_set(e, ERR_REFUSED, "'%s %s' must be run as root",
	                 s->cli->program->name, s->cli->cmd->name);
}

static int check_service(struct install *in, struct err *e)
{
	const char *config = in->s->config_read;

	if (systemctl_check(e) < 0 || check_root(in->s, e) < 0 ||
	    systemctl_state(&in->before, e) < 0)
		return -1;
	if (in->before.masked) {
		(void)err_set(e, ERR_REFUSED, SYSTEMCTL_SERVICE " is masked");
		return err_hint(e, "run 'systemctl unmask " SYSTEMCTL_SERVICE
		                "'");
	}
	if (config != NULL && strcmp(config, SETTINGS_FILE) != 0)
		return err_set(e, ERR_USAGE, "the service reads " SETTINGS_FILE
		               ", not '%.200s'; move the file there, and unset "
		               "LIFEBOAT_CONFIG", config);
	return 0;
}

/* Check whether a daemon holds the lock of `dir`. This avoids lock_take(),
 * which would write to the lock file even in a dry run. */
static _Bool has_daemon(const char *dir)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/." REPOSITORY_DAEMON ".lock",
	               dir);
	return lock_is_held(path);
}

/* Return 1 if the daemon of `lifeboat cluster up` already backs up the node. */
static int check_other_daemon(const struct install *in, struct err *e)
{
	if (in->before.pid != 0 || !has_daemon(in->s->dir))
		return 0;
	if (access(DESIRED_SNAPSHOTD, F_OK) == 0) {
		(void)printf("nothing to install: the container "
		             "etcd-rolling-snapshots of 'lifeboat cluster up' "
		             "already backs up this node to %s; configure it "
		             "in cluster.yml\n", in->s->dir);
		return 1;
	}
	(void)err_set(e, ERR_BUSY, "another Lifeboat daemon already uses "
	              "'%.300s'", in->s->dir);
	return err_hint(e, "stop that daemon first; 'lifeboat status' shows "
	                "its state");
}

static int check_etcd(struct settings *s, struct err *e)
{
	/* The service does not inherit the variable. */
	(void)unsetenv(DISTRO_ROOT_ENV);
	if (discovery_apply(s, e) < 0)
		return -1;
	discovery_print(s, stdout);
	if (discovery_probe(s, e) < 0) {
		if (s->discovery.pending)
			(void)err_set(e, ERR_MISSING, "no etcd found on this "
			              "host\nhint: run the command on an etcd "
			              "host, or give --endpoints, --cacert, "
			              "--cert and --key");
		return -1;
	}
	if (!s->discovery.found)
		(void)printf("using the etcd at %s\n", s->etcd.endpoints);
	else if (strcmp(s->discovery.etcd.distribution, "RKE") == 0)
		(void)printf("RKE's own snapshots continue if they are "
		             "enabled; Lifeboat lists those in %s, but never "
		             "deletes them\n", s->dir);
	return 0;
}

/* ---- the service ---- */

static int find_newest(const struct settings *s, char out[STORE_NAME_MAX + 1],
                       struct err *e)
{
	struct repository repo = REPOSITORY_INIT;
	int rc = repository_open(&repo, s, e);
	char host[256];
	const char *node = settings_node(s, host);

	out[0] = '\0';
	for (size_t i = 0; rc == 0 && i < repo.list.count; i++) {
		const struct catalog_entry *en = &repo.list.entries[i];

		if (en->ours && catalog_is_snapshot(en) &&
		    strncmp(en->node, node, sizeof(en->node) - 1) == 0)
			(void)memcpy(out, en->name, sizeof(en->name));
	}
	repository_close(&repo);
	return rc;
}

/* Has the executable of this process been replaced since it started? */
static _Bool is_outdated(pid_t pid)
{
	char path[40];
	struct stat st;

	(void)snprintf(path, sizeof(path), "/proc/%ld/exe", (long)pid);
	return stat(path, &st) == 0 && st.st_nlink == 0;
}

static int start(struct install *in, struct err *e)
{
	const struct install_plan *p = &in->plan;
	/* The link of a unit that was removed must be replaced. */
	const _Bool relink = p->count > 0 &&
	                     p->steps[p->count - 1].action == INSTALL_REMOVE;
	struct systemctl_state now;

	in->started_s = clock_wall_ns() / CLOCK_NS;
	if (systemctl_reload_units(e) < 0 ||
	    systemctl_run(relink ? "reenable" : "enable", e) < 0 ||
	    systemctl_run(in->restarts ? "restart" : "reload", e) < 0 ||
	    systemctl_state(&now, e) < 0)
		return -1;
	(void)printf("%s " SYSTEMCTL_SERVICE "\n",
	             in->restarts ? "started" : "reloaded");
	/* Request a snapshot to test the service if it was started and already
	 * has one, or was only reloaded and has none. A daemon that starts
	 * without any snapshot takes one by itself. */
	if (in->restarts == (in->previous[0] != '\0') && now.pid > 0 &&
	    kill(now.pid, SIGUSR1) < 0)
		return err_sys(e, "cannot request a snapshot");
	return 0;
}

/* Return 1 if the service has taken a snapshot, and 0 if it is still trying. */
static int poll_service(const struct install *in, struct err *e)
{
	struct buf log = BUF_INIT(BUF_MAX_TEXT);
	/* If the journal is unreadable, a failed snapshot shows as a
	 * timeout. */
	struct err ignored = ERR_INIT;
	char newest[STORE_NAME_MAX + 1];
	struct systemctl_state now;
	_Bool failed;

	if (find_newest(in->s, newest, e) < 0 || systemctl_state(&now, e) < 0)
		return -1;
	if (!now.active)
		return err_set(e, ERR_REMOTE, "the service has stopped");
	if (newest[0] != '\0' &&
	    (!in->restarts || strcmp(newest, in->previous) != 0))
		return 1;
	failed = systemctl_log(in->started_s, &log, &ignored) == 0 &&
	         log.len > 0 && strstr(log.data, "snapshot-failed") != NULL;
	buf_close(&log);
	return failed ? err_set(e, ERR_REMOTE, "the first snapshot failed") : 0;
}

static int wait_for_snapshot(const struct install *in, struct err *e)
{
	struct wait w = wait_begin(WAIT_SAVE_LOCK);
	int rc;

	if (in->restarts || in->previous[0] == '\0')
		(void)printf("waiting for the first snapshot\n");
	while ((rc = poll_service(in, e)) == 0 && settings_stop == 0 &&
	       wait_left(&w) > 0)
		clock_pause(POLL_MS);
	if (rc == 1 || (rc < 0 && settings_stop == 0))
		return rc;
	(void)err_set(e, ERR_STOPPED, "stopped waiting for the first snapshot");
	return err_hint(e, "the service is installed and keeps running; see "
	                "'lifeboat status'");
}

static void print_log(const struct install *in)
{
	struct buf log = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;

	if (systemctl_log(in->started_s, &log, &e) < 0)
		warnx("warning: %s", e.text);
	else if (log.len > 0)
		(void)fprintf(stderr, "the service logged:\n%s", log.data);
	buf_close(&log);
}

/* Put the files and the service back, and add the outcome to `e`. */
static int roll_back(struct install *in, struct err *e)
{
	struct err why = ERR_INIT, ignored = ERR_INIT;
	const _Bool touched = in->started_s != 0;
	int rc = 0;

	if (touched && in->restarts) {
		rc |= systemctl_run("stop", &why);
		print_log(in);
		/* Ignore errors: reset-failed can fail if the unit is not in
		 * the failed state. */
		(void)!systemctl_run("reset-failed", &ignored);
	}
	if (touched && !in->before.enabled)
		rc |= systemctl_run("disable", &why);
	rc |= install_plan_roll_back(&in->plan, &why);
	if (touched)
		rc |= systemctl_reload_units(&why);
	if (touched && in->before.active)
		rc |= systemctl_run("start", &why);
	if (rc < 0)
		return err_hint(e, "the rollback failed too: %.200s; run "
		                "'lifeboat daemon uninstall'", why.text);
	return err_hint(e, "the installation was rolled back");
}

/* Return 1 if there is a daemon whose status can be shown. */
static int install(struct install *in, struct err *e)
{
	struct settings *s = in->s;
	int rc = check_service(in, e);

	if (rc == 0)
		rc = check_other_daemon(in, e);
	if (rc != 0)
		return rc;
	if (check_etcd(s, e) < 0 || install_plan_install(&in->plan, s, e) < 0)
		return -1;
	in->restarts = in->plan.count > 0 || !in->before.active ||
	               is_outdated(in->before.pid);
	if (s->dry_run) {
		rc = install_plan_apply(&in->plan, 1, e);
		(void)printf("would enable and %s " SYSTEMCTL_SERVICE "\n",
		             in->restarts ? "start" : "reload");
		return rc;
	}
	if (install_plan_apply(&in->plan, 0, e) < 0 ||
	    find_newest(s, in->previous, e) < 0 || start(in, e) < 0 ||
	    wait_for_snapshot(in, e) < 0)
		return e->kind == ERR_STOPPED ? -1 : roll_back(in, e);
	return 1;
}

int snapshotd_cmd_install(void *config, int argc, char **argv)
{
	struct install in = { .s = config };
	struct err e = ERR_INIT;
	int rc;

	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	(void)umask(022);
	rc = install(&in, &e);
	install_plan_clear(&in.plan);
	if (rc <= 0)
		return rc == 0 ? 0 : cli_fail(&e);
	(void)printf("\n");
	if (strcmp(in.s->listen, "off") == 0)
		return snapshotd_cmd_list(config, argc, argv);
	return snapshotd_cmd_status(config, argc, argv);
}

static int uninstall(const struct settings *s, struct install_plan *plan,
                     struct err *e)
{
	struct systemctl_state state;
	_Bool runs;

	if (systemctl_check(e) < 0 || check_root(s, e) < 0 ||
	    systemctl_state(&state, e) < 0 ||
	    (!state.masked && install_plan_uninstall(plan, e) < 0))
		return -1;
	runs = state.enabled || state.pid != 0;
	if (!runs && plan->count == 0) {
		(void)printf("the service is not installed\n");
		return 0;
	}
	if (runs && !s->dry_run && (systemctl_run("stop", e) < 0 ||
	                            systemctl_run("disable", e) < 0))
		return -1;
	if (runs)
		(void)printf("%s " SYSTEMCTL_SERVICE "\n", s->dry_run
		             ? "would stop and disable"
		             : "stopped and disabled");
	if (install_plan_apply(plan, s->dry_run, e) < 0 ||
	    (!s->dry_run && systemctl_reload_units(e) < 0))
		return -1;
	(void)printf("the snapshots in %s and " SETTINGS_FILE " are kept\n",
	             s->dir);
	return 0;
}

int snapshotd_cmd_uninstall(void *config, int argc, char **argv)
{
	struct install_plan plan = { .count = 0 };
	struct err e = ERR_INIT;
	int rc = uninstall(config, &plan, &e);

	(void)argc;
	(void)argv;
	install_plan_clear(&plan);
	return rc == 0 ? 0 : cli_fail(&e);
}
