/* status.c - `lifeboat status`: show the daemon's status, or the directory's if
 * the daemon is unreachable. */
#include <err.h>

#include "backup/catalog/other_tools.h"
#include "cluster/backups/backup_flags.h"
#include "snapshotd/capture/changelog_upload.h"
#include "snapshotd/cmd/commands.h"
#include "snapshotd/cmd/status_table.h"
#include "snapshotd/conf/settings.h"
#include "snapshotd/monitor/metrics_update.h"
#include "snapshotd/monitor/offsite.h"
#include "snapshotd/monitor/status.h"
#include "snapshotd/repository/repository.h"
#include "util/base/clock.h"
#include "util/cli/cli.h"
#include "util/net/http.h"
#include "util/net/httpd.h"

struct status_flags {
	struct settings settings;
	struct backup_flags backups;
	bool json;
};

static const struct cli_opt opts[] = {
	{ .name = "ssh", CLI_LIST_FIELD(status_flags, backups.ssh),
	  .arg = "HOST,...", .excludes = "dir listen destination",
	  .help = "ask the daemons on these etcd hosts, each as "
	  "[USER@]HOST[:PORT]" },
	{ SETTINGS_OPTION(status_flags, config) },
	{ SETTINGS_OPTION(status_flags, dir) },
	{ SETTINGS_DESTINATION(status_flags) },
	{ SETTINGS_OPTION(status_flags, listen) },
	{ CLI_PART(backup_flags, status_flags, backups, accept_new_hosts) },
	{ CLI_PART(backup_flags, status_flags, backups, identity) },
	{ CLI_PART(backup_flags, status_flags, backups, signers) },
	{ CLI_PART(backup_flags, status_flags, backups, accept_unsigned) },
	{ CLI_JSON(status_flags) },
	{ .name = NULL },
};

int status_daemon_fetch(const struct settings *s, bool json, struct buf *out,
                        bool *out_healthy, struct err *e)
{
	const struct http_options o = { .name = NULL };
	const char *host = s->listen[0] == ':' ? "127.0.0.1" : "";
	char url[HTTPD_ADDRESS_MAX + 40];
	struct http_call c = {
		.url = url, .version = HTTP_1,
		.on_data = buf_collect, .arg = out,
		.connect_ms = 2000, .total_ms = 10000,
	};

	if (strcmp(s->listen, "off") == 0)
		return err_set(e, ERR_REMOTE, "'listen' is off in the "
		               "configuration");
	(void)snprintf(url, sizeof(url), "http://%s%s%s", host, s->listen,
	               json ? "/healthz.json" : "/status");
	if (http_once(&o, &c, &settings_stop, e) < 0)
		return -1;
	*out_healthy = c.status == 200;
	if (c.status == 200 || c.status == 503)
		return 0;
	return err_set(e, ERR_REMOTE, "%s returned HTTP status %d", url,
	               c.status);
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
static int print_from_directory(const struct status_flags *f,
                                const struct err *why, struct err *e)
{
	const struct settings *s = &f->settings;
	struct metrics m = { .is_running = repository_has_daemon(s->dir) };
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct err warning = ERR_INIT;
	char node[256];
	const int rc = metrics_update_read(&m, s, node, &warning, e);

	if (rc < 0 && e->kind != ERR_MISSING)
		return -1;
	if (warning.kind != ERR_NONE)
		warnx("warning: %s", ERR_TEXT(&warning));
	(void)err_brief(why, m.unreachable, sizeof(m.unreachable));
	if (f->json)
		(void)status_json_print(&m, &text);
	else if (rc == 0)
		status_print(&m, &text);
	else
		return report_missing(s, e);
	if (cli_print(&text, e) < 0)
		return -1;
	return rc < 0 ? report_missing(s, e) : report_unreachable(&m, e);
}

/* ---- --destination ---- */

static int read_intervals(const struct settings *s, int64_t now,
                          struct inventory_options *out, struct err *e)
{
	struct schedule schedule;
	struct destination p;

	if (destinations_find(s, s->dest, &p, e) < 0 ||
	    settings_schedule(s, &schedule, e) < 0)
		return -1;
	out->upload_every_ms = changelog_upload_every_ms(&p);
	return schedule_allows_age(&schedule, now, &out->snapshot_slack_s, e);
}

static int read_destination(const struct settings *s,
                            struct metrics_destination *d, struct health *h,
                            struct other_tools *others, struct err *e)
{
	AUTO(repository_close) struct repository repo = REPOSITORY_INIT;
	const int64_t now_ms = clock_wall_ns() / CLOCK_MS;
	struct inventory_options o = { .upload_every_ms = 0 };

	STR_COPY(d->name, s->dest);
	d->checked = now_ms / 1000;
	repo.is_recent = true;
	if (read_intervals(s, d->checked, &o, e) < 0 ||
	    repository_open(&repo, s, e) < 0 ||
	    inventory_read(&d->inventory, repo.store, &repo.list, &o, e) < 0)
		return -1;
	if (!d->inventory.is_recoverable &&
	    catalog_newest(&repo.list, CATALOG_USABLE, NULL) == NULL &&
	    other_tools_count(others, &repo.list, repo.store, e) < 0)
		return -1;
	if (now_ms > d->inventory.until_ms)
		d->lag_ms = now_ms - d->inventory.until_ms;
	d->changes.on = s->changes_ms != 0 &&
	                d->inventory.history.spans.count > 0;
	d->changes.every_ms = o.upload_every_ms;
	d->changes.at_risk_ms = d->lag_ms;
	/* This machine's schedule need not be that of the nodes, so it decides
	 * only if there is no change log. */
	health_evaluate_contents(d, d->changes.on ? SCHEDULE_INTERVAL_MAX
	                                          : o.snapshot_slack_s, h);
	return 0;
}

static const char *state_of(const struct inventory_node *n, bool is_late)
{
	if (n->snapshot_at == 0 && n->until_ms == 0)
		return "no backups";
	return n->is_active && !is_late ? "active" : "behind";
}

static void print_nodes(const struct metrics_destination *d, struct buf *b)
{
	static const char *const titles[STATUS_TABLE_COLUMNS] = {
		"NODE", "STATE", "SNAPSHOT AGE", "VERDICT", "LOG AGE",
		"RECIPIENTS",
	};
	const struct inventory *v = &d->inventory;
	const bool is_late = v->until_ms == 0 ||
	                     health_copy_is_late(&d->changes, METRICS_GRACE_S);
	struct strvec cells = STRVEC_INIT;

	if (v->node_count == 0)
		return;
	for (size_t i = 0; i < STATUS_TABLE_COLUMNS; i++)
		status_table_add(&cells, titles[i]);
	for (const struct inventory_node *n = v->nodes;
	     n < v->nodes + v->node_count; n++) {
		const bool has_snapshot = n->snapshot_at != 0;

		status_table_add(&cells, n->name);
		status_table_add(&cells, state_of(n, is_late));
		status_table_add_age(&cells, n->snapshot_at, d->checked);
		status_table_add(&cells,
		                 has_snapshot ? verdict_word(n->verdict) : "");
		status_table_add_age(&cells, n->until_ms / 1000, d->checked);
		status_table_add(&cells, has_snapshot
		                 ? recipients_describe(&n->recipients) : "");
	}
	status_table_print(&cells, b);
}

static void print_report(const struct metrics_destination *d,
                         const struct health *h, struct buf *b)
{
	AUTO(strvec_clear) struct strvec warnings = STRVEC_INIT;
	char text[OFFSITE_TEXT];

	print_nodes(d, b);
	status_print_health(b, h);
	if (d->inventory.is_recoverable)
		status_print_line(b, "copies",
		                  offsite_describe(d, d->checked, h->ok, text));
	offsite_warnings(d, d->checked, &warnings);
	for (size_t i = 0; i < warnings.count; i++)
		status_print_line(b, "warning", warnings.list[i]);
	b->failed |= warnings.failed;
}

/* Other tools' snapshots can be restored, but nothing has verified them. */
static void print_others(const struct other_tools *others, struct buf *b)
{
	char text[OTHER_TOOLS_TEXT];

	if (others->example[0] == '\0')
		return;
	status_print_line(b, "found", other_tools_describe(others, text));
	status_print_line(b, "next", other_tools_next(others, text));
}

/* Read and report the backups in s->dest.  Returns the exit code, or -1. */
static int status_destination_run(const struct status_flags *f, struct err *e)
{
	struct metrics_destination d = { .checked = 0 };
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 1);
	struct other_tools others = { .snapshots = 0 };
	struct health h;

	if (read_destination(&f->settings, &d, &h, &others, e) < 0)
		return -1;
	if (f->json) {
		jsonout_object(&o, NULL);
		status_json_destination(&d, &h, d.checked, &o);
		jsonout_end(&o);
	} else {
		if (others.example[0] != '\0')
			(void)snprintf(h.why, sizeof(h.why), "destination '%s' "
			               "has no verified snapshot", d.name);
		print_report(&d, &h, &text);
		print_others(&others, &text);
	}
	return status_table_finish(&text, h.ok, e);
}

static int run(const struct status_flags *f, struct err *e)
{
	struct err why = ERR_INIT;
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	bool healthy = false;

	if (f->backups.ssh != NULL)
		return status_ssh_run(&f->backups, f->json, e);
	if (f->settings.dest != NULL)
		return status_destination_run(f, e);
	if (status_daemon_fetch(&f->settings, f->json, &text, &healthy,
	                        &why) == 0) {
		(void)printf("%s", buf_text(&text));
		return healthy ? 0 : err_exit_code(ERR_REMOTE);
	}
	if (!f->json)
		(void)printf("%-10s unreachable: %s\n", "daemon",
		             ERR_TEXT(&why));
	return print_from_directory(f, &why, e);
}

int status_show(const struct settings *s, struct err *e)
{
	return run(&(struct status_flags){ .settings = *s }, e);
}

static int cmd_status(struct cli *cli, struct err *e)
{
	return run(cli->options, e);
}

const struct cli_cmd snapshotd_cmd_status = {
	.name = "status",
	.help = "show the status of the backups or of a cluster",
	.example = "lifeboat status\n"
	"lifeboat status --ssh cp1,cp2,cp3\n"
	"lifeboat status --destination s3://backups/prod",
	.text = "The local daemon reports its last and next snapshot, the "
	"snapshot directory, what each destination can restore, and the last "
	"drill. The exit code is 1 if the health check fails.\n\n"
	"--ssh asks the daemon on each host, and --destination reads the "
	"backups there without any daemon. Both show one row per member.\n\n"
	"With --cluster, or if the current directory has a cluster.yml, the "
	"command is the same as 'lifeboat cluster status'. To query the local "
	"daemon from such a directory, give --config or --listen.",
	.opts = opts, .size = sizeof(struct status_flags),
	.file = &settings_file, .run = cmd_status,
};
