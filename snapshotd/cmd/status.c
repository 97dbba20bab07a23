/* status.c - `lifeboat status`: show the daemon's status, or the directory's if
 * the daemon is unreachable. */
#include "snapshotd/cmd/commands.h"

#include <err.h>
#include <stdio.h>
#include <string.h>

#include "snapshotd/cmd/status_cluster.h"
#include "snapshotd/monitor/metrics_update.h"
#include "snapshotd/monitor/status.h"
#include "snapshotd/monitor/status_json.h"
#include "util/base/str.h"
#include "util/cli/cli.h"
#include "util/net/http.h"

/* Fetch the status from the daemon and print it. */
static int print_from_daemon(const struct settings *s, _Bool *healthy,
                             struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	const struct http_options o = { .name = NULL };
	const char *host = s->listen[0] == ':' ? "127.0.0.1" : "";
	char url[HTTPD_ADDRESS_MAX + 40];
	struct http_call c = {
		.url = url, .version = HTTP_1,
		.on_data = buf_collect, .arg = &text,
		.connect_ms = 2000, .total_ms = 10000,
	};
	struct http *h;
	int rc = -1;

	if (strcmp(s->listen, "off") == 0)
		return err_set(e, ERR_REMOTE, "'listen' is off in the "
		               "configuration");
	(void)snprintf(url, sizeof(url), "http://%s%s%s", host, s->listen,
	               s->json ? "/healthz.json" : "/status");
	h = http_new(&o, e);
	if (h != NULL && http_run(h, &c, &settings_stop, e) == 0) {
		rc = c.status == 200 || c.status == 503 ? 0
		     : err_set(e, ERR_REMOTE, "%s returned HTTP status %d",
		               url, c.status);
		*healthy = c.status == 200;
	}
	if (rc == 0)
		(void)printf("%s", text.data == NULL ? "" : text.data);
	http_free(h);
	buf_close(&text);
	return rc;
}

/* Print the part of the status that the snapshot directory shows. */
static int print_from_directory(const struct settings *s, const struct err *why,
                                struct err *e)
{
	struct metrics m = { .dir = s->dir };
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct err warning = ERR_INIT;
	char node[256];
	int rc = metrics_update_read(&m, s, node, &warning, e);

	str_copy_upto(m.unreachable, sizeof(m.unreachable), why->text,
	              strcspn(why->text, "\n"));
	if (rc == 0) {
		if (warning.kind != ERR_NONE)
			warnx("warning: %s", warning.text);
		if (s->json)
			(void)status_json_print(&m, &text);
		else
			status_print(&m, &text);
		(void)printf("%s%s", text.data == NULL ? "" : text.data,
		             s->json ? "\n" : "");
	}
	buf_close(&text);
	return rc;
}

int snapshotd_cmd_status(void *config, int argc, char **argv)
{
	const struct settings *s = config;
	struct err why = ERR_INIT, e = ERR_INIT;
	_Bool healthy = 0;

	(void)argc;
	(void)argv;
	if (s->backups.ssh != NULL)
		return status_cluster_ssh(s);
	if (s->dest != NULL)
		return status_cluster_destination(s);
	if (print_from_daemon(s, &healthy, &why) == 0)
		return healthy ? 0 : err_exit_code(ERR_REMOTE);
	if (!s->json)
		(void)printf("%-10s unreachable: %s\n", "daemon", why.text);
	if (print_from_directory(s, &why, &e) < 0)
		return cli_fail(&e);
	(void)err_set(&e, ERR_REMOTE, "the daemon is unreachable");
	(void)err_hint(&e, "see 'systemctl status lifeboat-snapshotd', or "
	               "'docker logs etcd-rolling-snapshots' if 'lifeboat "
	               "cluster up' deployed it");
	return cli_fail(&e);
}
