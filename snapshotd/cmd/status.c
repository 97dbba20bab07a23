/* status.c - `lifeboat status`: show the daemon's status, or the directory's if
 * the daemon is unreachable. */
#include "snapshotd/cmd/commands.h"

#include <err.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "snapshotd/cmd/status_daemon.h"
#include "snapshotd/cmd/status_destination.h"
#include "snapshotd/cmd/status_ssh.h"
#include "snapshotd/monitor/metrics_update.h"
#include "snapshotd/monitor/status.h"
#include "snapshotd/monitor/status_json.h"
#include "snapshotd/repository/repository.h"
#include "util/base/str.h"
#include "util/cli/cli.h"

static int print_from_daemon(const struct settings *s, _Bool *healthy,
                             struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	const int rc = status_daemon_fetch(s, &text, healthy, e);

	if (rc == 0)
		(void)printf("%s", text.data == NULL ? "" : text.data);
	buf_close(&text);
	return rc;
}

static _Bool has_daemon(const char *dir)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/." REPOSITORY_DAEMON ".lock",
	               dir);
	return lock_is_held(path);
}

static int report_missing(const struct settings *s, struct err *e)
{
	(void)err_set(e, ERR_MISSING, "the daemon is unreachable, and snapshot "
	              "directory '%s' does not exist", s->dir);
	return err_hint(e, "set up backups on an etcd host with 'lifeboat "
	                "daemon install', or look at other hosts with --ssh "
	                "or --destination");
}

static int report_unreachable(const struct metrics *m, struct err *e)
{
	(void)err_set(e, ERR_REMOTE, "the daemon is unreachable");
	if (m->is_running)
		return err_hint(e, "a daemon is using the snapshot directory; "
		                "give its address with --listen");
	return err_hint(e, "see 'systemctl status lifeboat-snapshotd', or "
	                "'docker logs etcd-rolling-snapshots' if 'lifeboat "
	                "cluster up' deployed it");
}

/* Print the part of the status that the snapshot directory shows.  This always
 * fails, because the daemon is unreachable for the reason `why`. */
static int print_from_directory(const struct settings *s, const struct err *why,
                                struct err *e)
{
	struct metrics m = { .is_running = has_daemon(s->dir) };
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct err warning = ERR_INIT;
	char node[256];
	const int rc = metrics_update_read(&m, s, node, &warning, e);

	if (rc < 0 && e->kind != ERR_MISSING)
		return -1;
	if (warning.kind != ERR_NONE)
		warnx("warning: %s", warning.text);
	str_copy_upto(m.unreachable, sizeof(m.unreachable), why->text,
	              strcspn(why->text, "\n"));
	if (s->json)
		(void)status_json_print(&m, &text);
	else if (rc == 0)
		status_print(&m, &text);
	else
		return report_missing(s, e);
	if (cli_print(&text, e) < 0)
		return -1;
	return rc < 0 ? report_missing(s, e) : report_unreachable(&m, e);
}

int snapshotd_cmd_status(void *config, int argc, char **argv)
{
	const struct settings *s = config;
	struct err why = ERR_INIT, e = ERR_INIT;
	_Bool healthy = 0;

	(void)argc;
	(void)argv;
	if (s->backups.ssh != NULL)
		return status_ssh_run(s);
	if (s->dest != NULL)
		return status_destination_run(s);
	if (print_from_daemon(s, &healthy, &why) == 0)
		return healthy ? 0 : err_exit_code(ERR_REMOTE);
	if (!s->json)
		(void)printf("%-10s unreachable: %s\n", "daemon", why.text);
	(void)print_from_directory(s, &why, &e);
	return cli_fail(&e);
}
