/* install.c - `lifeboat daemon install` and `lifeboat daemon uninstall`. */
#include "snapshotd/cmd/commands.h"

#include <err.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster/session/cluster_lock.h"
#include "cluster/session/session.h"
#include "cluster/unmanaged/daemon_request.h"
#include "cluster/unmanaged/unmanaged.h"
#include "cluster/unmanaged/unmanaged_daemon.h"
#include "snapshotd/cmd/status_daemon.h"
#include "snapshotd/conf/settings.h"
#include "snapshotd/install/install_host.h"
#include "snapshotd/install/install_summary.h"

/* Return 1 if another daemon leaves nothing to install. */
static int install_here(struct settings *s, struct install_input *in,
                        struct err *e)
{
	struct install_host host = { .s = s, .request = &in->request };
	int rc = install_host_prepare(&host, e);

	if (rc == 0 && (install_input_save_key(in, s, e) < 0 ||
	                install_host_apply(&host, e) < 0))
		rc = -1;
	install_host_close(&host);
	return rc;
}

/* Run on a host of --ssh.  The operator's command takes standard error for the
 * reason of a failure, so warnings and the log go to standard output. */
static int run_request(struct settings *s, struct install_input *in,
                       struct err *e)
{
	const int errors = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0);
	int rc;

	if (errors < 0 || dup2(STDOUT_FILENO, STDERR_FILENO) < 0)
		rc = err_sys(e, "cannot redirect standard error");
	else
		rc = install_here(s, in, e);
	if (errors < 0)
		return cli_fail(e);
	if (rc < 0)
		(void)err_export(e, errors);
	(void)close(errors);
	return rc < 0 ? err_exit_code(e->kind) : 0;
}

static int check_health(const struct settings *s, struct err *e)
{
	struct buf report = BUF_INIT(BUF_MAX_TEXT);
	bool healthy = false;
	const int rc = status_daemon_fetch(s, &report, &healthy, e);

	buf_close(&report);
	if (rc < 0)
		(void)err_wrap(e, "the daemon is installed, but unreachable");
	else if (!healthy)
		(void)err_set(e, ERR_REMOTE,
		              "the daemon is installed, but unhealthy");
	else
		return 0;
	return err_hint(e, "see 'lifeboat status'");
}

/* Return the exit code, which does not depend on the output format. */
static int report_state(struct settings *s, char **argv, struct err *e)
{
	const bool listens = strcmp(s->listen, "off") != 0;

	if (s->json)
		return listens && check_health(s, e) < 0 ? cli_fail(e) : 0;
	(void)printf("\n");
	if (listens)
		return snapshotd_cmd_status(s, 0, argv);
	return snapshotd_cmd_list(s, 0, argv);
}

static void report_end(const struct settings *s)
{
	const struct reporter events = { .json = s->json };

	reporter_end(&events, s->dry_run ? "dry run" : NULL, "done");
}

static int run_locally(struct settings *s, struct install_input *in,
                       char **argv, struct err *e)
{
	const int rc = install_here(s, in, e);
	int code;

	if (rc < 0)
		return cli_fail(e);
	if (rc == 0 && s->dry_run)
		return 0;
	code = report_state(s, argv, e);
	if (rc == 0 && install_summary_print(in, s, e) < 0)
		return cli_fail(e);
	if (s->install.key_file != NULL)
		warnx("warning: the age key '%s' would be lost with this host; "
		      "move it to another machine", s->install.key_file);
	return code;
}

/* Installs the daemon on all hosts of --ssh. */

struct host_checks {
	const struct daemon_request *request;
	const struct reporter *events;
	uint64_t *cluster_ids;          /* one per host */
};

static int check_host(struct fleet_host *h, void *arg, struct err *e)
{
	const struct host_checks *c = arg;

	return unmanaged_daemon_check(h, c->request, c->events,
	                              &c->cluster_ids[h->number], e);
}

static int check_all(struct fleet *f, struct host_checks *c, struct err *e)
{
	const uint64_t *ids = c->cluster_ids;

	if (fleet_all(f, ~0U, check_host, c, e) < 0)
		return -1;
	for (size_t i = 1; i < f->count; i++)
		if (ids[i] != ids[0])
			return err_set(e, ERR_REFUSED, "%s and %s belong to "
			               "different etcd clusters (%" PRIx64
			               " and %" PRIx64 ")",
			               f->hosts[0].node->address,
			               f->hosts[i].node->address, ids[0],
			               ids[i]);
	return 0;
}

/* Connect, lock the cluster and check all hosts.  A dry run takes no lock, and
 * reports the planned changes.  Call session_close() even on failure. */
static int install_ssh_prepare(struct session *session,
                               const struct settings *s,
                               const struct daemon_request *r, struct err *e)
{
	/* Without `changes`, the agent runs from a private directory, and
	 * leaves the programs of a managed host alone. */
	const struct fleet_options options = {
		.accept_new = s->backups.accept_new_hosts,
		.stop = &settings_stop,
	};
	struct host_checks checks = {
		.request = r, .events = s->dry_run ? &session->events : NULL,
	};
	int rc;

	session->events.json = s->json;
	if (unmanaged_connect(session, s->install.ssh, &options, e) < 0 ||
	    fleet_failure(&session->fleet, ~0U, e) < 0)
		return -1;
	reporter_step(&session->events, "checking the hosts");
	if (!s->dry_run && cluster_lock_take(session, e) < 0)
		return -1;
	checks.cluster_ids = calloc(session->fleet.count, sizeof(uint64_t));
	if (checks.cluster_ids == NULL)
		return err_nomem(e);
	rc = check_all(&session->fleet, &checks, e);
	free(checks.cluster_ids);
	return rc < 0 ? err_hint(e, "no host was changed") : 0;
}

/* Change one host at a time, so that the others keep recording the change log,
 * and stop at the first failure. */
static int install_ssh_apply(struct session *session,
                             const struct daemon_request *r, struct err *e)
{
	struct fleet *f = &session->fleet;

	reporter_step(&session->events, "installing the daemons");
	for (size_t i = 0; i < f->count; i++)
		if (unmanaged_daemon_install(&f->hosts[i], r, &session->events,
		                             e) < 0)
			return err_hint(e, "finished %zu of %zu hosts; run the "
			                "command again to continue", i,
			                f->count);
	return 0;
}

static int run_with_ssh(const struct settings *s, struct install_input *in,
                        struct err *e)
{
	struct session session = SESSION_INIT;
	int rc = install_ssh_prepare(&session, s, &in->request, e);

	if (rc == 0)
		rc = install_input_save_key(in, s, e);
	if (rc == 0 && !s->dry_run)
		rc = install_ssh_apply(&session, &in->request, e);
	session_close(&session);
	if (rc == 0 && !s->dry_run)
		rc = install_summary_print(in, s, e);
	return rc < 0 ? cli_fail(e) : 0;
}

int snapshotd_cmd_install(void *config, int argc, char **argv)
{
	struct install_input in = INSTALL_INPUT_INIT;
	struct settings *s = config;
	struct err e = ERR_INIT;
	int code;

	(void)argc;
	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	(void)umask(022);
	if (install_input_read(&in, s, &e) < 0)
		code = cli_fail(&e);
	else if (s->install.is_request)
		code = run_request(s, &in, &e);
	else if (s->install.ssh != NULL)
		code = run_with_ssh(s, &in, &e);
	else
		code = run_locally(s, &in, argv, &e);
	install_input_clear(&in);
	if (code == 0)
		report_end(s);
	return code;
}

int snapshotd_cmd_uninstall(void *config, int argc, char **argv)
{
	struct err e = ERR_INIT;

	(void)argc;
	(void)argv;
	if (install_host_remove(config, &e) < 0)
		return cli_fail(&e);
	report_end(config);
	return 0;
}
