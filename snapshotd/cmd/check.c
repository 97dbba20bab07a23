/* check.c - validate the configuration, and `lifeboat daemon check`. */
#include <err.h>

#include "backup/store/store_check.h"
#include "db/etcd/etcd_endpoints.h"
#include "db/etcd/etcd_maintenance.h"
#include "snapshotd/cmd/commands.h"
#include "snapshotd/conf/destinations.h"
#include "snapshotd/conf/discovery.h"
#include "snapshotd/conf/reserve.h"
#include "snapshotd/conf/settings.h"
#include "snapshotd/daemon/maintenance_window.h"
#include "snapshotd/monitor/ping.h"
#include "snapshotd/repository/repository.h"
#include "snapshotd/upload/other_cluster.h"
#include "util/age/age_signer.h"
#include "util/base/clock.h"
#include "util/base/env.h"
#include "util/base/str.h"
#include "util/base/strvec.h"
#include "util/cli/cli.h"
#include "util/files/file.h"
#include "util/formats/jsonout.h"
#include "util/net/httpd.h"
#include "util/net/pem.h"

struct daemon_check_flags {
	struct settings settings;
	bool json, require_etcd;
};

static const struct cli_opt opts[] = {
	{ CLI_GROUP(settings, daemon_check_flags, settings) },
	{ .name = "require-etcd", CLI_FIELD(daemon_check_flags, require_etcd),
	  .help = "fail if no etcd endpoint responds, instead of warning" },
	{ CLI_JSON(daemon_check_flags) },
	{ .name = NULL },
};

/* ---- checks of the values alone ---- */

/* Refuse the options that are set without their counterparts. */
static void check_pairs(struct cli *cli, const struct settings *s)
{
	const char *peer = "set both 'peer_cert' and 'peer_key', or neither";
	const struct {
		const char *option, *value, *counterpart, *text;
	} pairs[] = {
		{ "cert", s->etcd.cert, s->etcd.key,
		  "a client certificate requires a private key" },
		{ "key", s->etcd.key, s->etcd.cert,
		  "a private key requires a client certificate" },
		{ "peer-cert", s->peer_cert, s->peer_key, peer },
		{ "peer-cert", s->peer_key, s->peer_cert, peer },
		{ "user", s->etcd.user, s->etcd.password_file,
		  "a user requires a password file" },
		{ "password-file", s->etcd.password_file, s->etcd.user,
		  "a password file requires a user" },
	};
	struct err e = ERR_INIT;

	for (size_t i = 0; i < COUNT(pairs); i++) {
		if (!str_is_set(pairs[i].value) ||
		    str_is_set(pairs[i].counterpart))
			continue;
		(void)err_set(&e, ERR_USAGE, "%s", pairs[i].text);
		cli_refuse(cli, pairs[i].option, &e);
	}
}

static int check_node_files(const struct settings *s, struct err *e)
{
	enum settings_node_files mode = settings_node_files(s);

	if (mode == SETTINGS_NODE_FILES_INVALID)
		return err_set(e, ERR_USAGE, "'node_files' must be auto, on, "
		               "off or plaintext");
	return mode < SETTINGS_NODE_FILES_ON || s->format == 0 ? 0
	       : err_set(e, ERR_USAGE, "the RKE zip format cannot hold node "
	                 "files");
}

static int check_zone(const struct settings *s, struct err *e)
{
	return s->cron == NULL || !str_is_set(s->timezone) ? 0
	       : time_zone_check(s->timezone, e);
}

static int check_cron(const struct settings *s, struct err *e)
{
	struct schedule ignored = SCHEDULE_INIT;

	return s->cron == NULL ? 0 : schedule_cron(&ignored, s->cron, NULL, e);
}

static int check_window(const struct settings *s, struct err *e)
{
	struct maintenance_window ignored;

	return maintenance_window_init(&ignored, s, e);
}

static int check_listen(const struct settings *s, struct err *e)
{
	return strcmp(s->listen, "off") == 0 ? 0 : httpd_check(s->listen, e);
}

static int check_ping(const struct settings *s, struct err *e)
{
	AUTO(file_wipe) struct buf url = BUF_INIT(BUF_MAX_LINE);

	return ping_url(s, false, &url, e);
}

static int check_ping_url(const struct settings *s, struct err *e)
{
	if (s->ping_url != NULL && s->ping_url_file != NULL)
		return err_set(e, ERR_USAGE, "set only one of 'ping_url' and "
		               "'ping_url_file'");
	return s->ping_url == NULL ? 0 : check_ping(s, e);
}

/* ---- checks of files and directories ---- */

static int check_dir(const struct settings *s, struct err *e)
{
	struct stat st;

	if (stat(s->dir, &st) < 0) {
		if (errno == ENOENT)
			return repository_missing(s->dir, e);
		return err_sys(e, "cannot access directory '%s'", s->dir);
	}
	if (!S_ISDIR(st.st_mode))
		return err_set(e, ERR_USAGE, "'%s' is not a directory", s->dir);
	if (access(s->dir, R_OK | W_OK | X_OK) < 0)
		return err_sys(e, "cannot write to directory '%s'", s->dir);
	return 0;
}

static int check_pem(const char *file, const char *what, struct err *e)
{
	AUTO(buf_close) struct buf pem = BUF_INIT(BUF_MAX_CONFIG);

	return str_is_set(file) ? pem_read_certs(file, what, &pem, e) : 0;
}

static int check_cacert(const struct settings *s, struct err *e)
{
	return check_pem(s->etcd.cacert, "CA", e);
}

static int check_cert(const struct settings *s, struct err *e)
{
	return check_pem(s->etcd.cert, "certificate", e);
}

static int check_key(const struct settings *s, struct err *e)
{
	AUTO(buf_close) struct buf cert = BUF_INIT(BUF_MAX_CONFIG);
	AUTO(file_wipe) struct buf key = BUF_INIT(BUF_MAX_CONFIG);
	struct err ignored = ERR_INIT;     /* check_cert() reports it */

	if (str_is_set(s->etcd.key) && pem_read_key(s->etcd.key, &key, e) < 0)
		return -1;
	if (key.len > 0 && str_is_set(s->etcd.cert) &&
	    pem_read_certs(s->etcd.cert, "certificate", &cert, &ignored) == 0 &&
	    !pem_match(&cert, &key))
		return pem_refuse_pair(s->etcd.cert, s->etcd.key, e);
	return 0;
}

static int check_password(const struct settings *s, struct err *e)
{
	AUTO(file_wipe) struct buf password = BUF_INIT(BUF_MAX_LINE);

	return s->etcd.user == NULL ? 0
	       : etcd_flags_password(&s->etcd, &password, e);
}

static int check_ping_file(const struct settings *s, struct err *e)
{
	return s->ping_url_file == NULL ? 0 : check_ping(s, e);
}

static int check_file(const char *file, struct err *e)
{
	if (!str_is_set(file) || access(file, R_OK) == 0)
		return 0;
	return err_sys(e, "cannot read '%s'", file);
}

static int check_cluster_config(const struct settings *s, struct err *e)
{
	return check_file(s->cluster_config, e);
}

static int check_cluster_state(const struct settings *s, struct err *e)
{
	return check_file(s->cluster_state, e);
}

static int check_recipients(const struct settings *s, struct err *e)
{
	AUTO(age_key_clear) struct age_keys all = AGE_KEYS_INIT;

	if (!str_is_set(s->recipients))
		return 0;
	if (age_key_add_all(&all, s->recipients, e) < 0)
		return -1;
	if (s->format != 0)
		return err_set(e, ERR_USAGE, "the RKE zip format does not "
		               "support encryption; omit --format");
	return 0;
}

static int check_signing_key(const struct settings *s, struct err *e)
{
	AUTO(age_signer_clear) struct age_signer key = { .public = {} };

	return !str_is_set(s->signing_key_file) ? 0
	       : age_signer_read(&key, s->signing_key_file, e);
}

static int check_signers(const struct settings *s, struct err *e)
{
	AUTO(age_key_clear) struct age_keys all = AGE_KEYS_INIT;

	/* An installation is about to change these settings. */
	if (strcmp(s->cli->target->name, "daemon install") == 0)
		return 0;
	if (str_is_set(s->signing_key_file) && !str_is_set(s->recipients) &&
	    cli_typed(s->cli, "recipients") == NULL)
		return err_set(e, ERR_USAGE, "only encrypted backups can be "
		               "signed; set 'recipients' too");
	if (str_is_set(s->signers) && !str_is_set(s->signing_key_file))
		return err_set(e, ERR_USAGE, "this host's own backups would be "
		               "refused; set 'signing_key_file' too");
	return age_signer_add_all(&all, s->signers, e);
}

static int check_drill(const struct settings *s, struct err *e)
{
	if (s->drill_every_ms == 0 || !str_is_set(s->recipients))
		return 0;
	(void)err_set(e, ERR_USAGE, "the daemon cannot run drills on encrypted "
	              "snapshots, because it has no private key");
	return err_hint(e, "run 'lifeboat snapshot drill --identity FILE' "
	                "instead");
}

/* ---- running the checks ---- */

/* Each level includes those before it. */
enum level { TAKES, RUNS, CHECKS };

static const struct {
	const char *option;             /* the error is reported for it */
	enum level when;
	int (*check)(const struct settings *s, struct err *e);
} checks[] = {
	{ "recipients", TAKES, check_recipients },
	{ "signers", TAKES, check_signers },
	{ "node-files", TAKES, check_node_files },
	{ "cron", RUNS, check_cron },
	{ "full-compare-at", RUNS, check_window },
	{ "timezone", RUNS, check_zone },
	{ "drill-every", RUNS, check_drill },
	{ "listen", RUNS, check_listen },
	{ "ping-url", TAKES, check_ping_url },
	{ "to", TAKES, destinations_check },
	{ "to", CHECKS, destinations_check_keys },
	{ "dir", CHECKS, check_dir },
	{ "cacert", CHECKS, check_cacert },
	{ "cert", CHECKS, check_cert },
	{ "key", CHECKS, check_key },
	{ "password-file", CHECKS, check_password },
	{ "signing-key-file", CHECKS, check_signing_key },
	{ "ping-url-file", CHECKS, check_ping_file },
	{ "cluster-config", CHECKS, check_cluster_config },
	{ "cluster-state", CHECKS, check_cluster_state },
};

static void run_checks(struct cli *cli, const struct settings *s,
                       enum level level)
{
	const bool has_errors = cli->errors > 0;
	const bool has_tls = s->etcd.cacert != NULL || s->etcd.cert != NULL;
	struct err e = ERR_INIT;

	if (etcd_endpoints_parse(s->etcd.endpoints, has_tls, NULL, NULL,
	                         &e) < 0)
		cli_refuse(cli, "endpoints", &e);
	/* After an earlier error, the counterpart may only be misspelt. */
	if (!has_errors)
		check_pairs(cli, s);
	for (size_t i = 0; i < COUNT(checks); i++)
		if (checks[i].when <= level && checks[i].check(s, &e) < 0)
			cli_refuse(cli, checks[i].option, &e);
}

void check_save_settings(struct cli *cli, const void *settings)
{
	run_checks(cli, settings, TAKES);
}

void check_daemon_settings(struct cli *cli, const void *settings)
{
	run_checks(cli, settings, RUNS);
}

int check_given_files(const struct settings *s, struct err *e)
{
	for (const struct cli_word *w = s->cli->words; w->opt != NULL; w++) {
		const struct cli_opt *o = w->opt;

		if (o->yaml == NULL || !cli_has_word(o->arg, "FILE"))
			continue;
		for (size_t i = 0; i < COUNT(checks); i++)
			if (checks[i].when == CHECKS &&
			    strcmp(checks[i].option, o->name) == 0 &&
			    checks[i].check(s, e) < 0)
				return -1;
		if (check_file(w->value, e) < 0)
			return -1;
	}
	return 0;
}

static void check_all_settings(struct cli *cli, const void *settings)
{
	run_checks(cli, settings, CHECKS);
}

/* ---- warnings ---- */

struct check {
	const struct settings *s;
	struct strvec *warnings;
	uint64_t cluster_id, db_bytes;  /* of the running etcd, or 0 */
	int unavailable;                /* destinations that were not checked */
	int shared;                     /* those that another cluster uses */
};

/* An emptyDir has mode 0777, but only its pod can reach it. */
static bool is_pod_volume(const struct stat *st)
{
	struct stat root;

	return env_get("KUBERNETES_SERVICE_HOST") != NULL &&
	       (st->st_mode & 0777) == 0777 && stat("/", &root) == 0 &&
	       root.st_dev != st->st_dev;
}

static void warn_about_dir(const struct settings *s, struct strvec *out)
{
	struct stat st;

	if (stat(s->dir, &st) == 0 && (st.st_mode & (S_IWGRP | S_IWOTH)) != 0 &&
	    !is_pod_volume(&st))
		strvec_add(out,
		           "directory '%s' is writable by other users, who can "
		           "delete or block snapshots; run chmod go-w '%s'",
		           s->dir, s->dir);
}

static void warn_about_config(const struct settings *s, struct strvec *out)
{
	struct stat st;

	if (s->ping_url != NULL && stat(s->config_read, &st) == 0 &&
	    (st.st_mode & (S_IRGRP | S_IROTH)) != 0)
		strvec_add(out, "other users can read the ping URL; run chmod "
		           "600 '%s'", s->config_read);
}

/* Request the status of each member. etcd may be down temporarily, so an
 * unreachable member is only a warning. */
static int probe_etcd(struct check *c, bool is_required, struct err *e)
{
	struct etcd_maintenance_status_result status[ETCD_CLIENT_ENDPOINTS_MAX];
	AUTO_ETCD_CLIENT struct etcd_client *client = settings_connect(c->s, e);

	if (client == NULL)
		return -1;
	if (!c->s->has_endpoints && !c->s->discovery.found)
		strvec_add(c->warnings, "endpoints: not set, using %s",
		           c->s->etcd.endpoints);
	etcd_maintenance_status_all(client, status);
	for (size_t i = 0; i < etcd_client_count(client); i++) {
		if (status[i].rc < 0) {
			strvec_add(c->warnings, "%s", ERR_TEXT(&status[i].err));
			continue;
		}
		c->cluster_id = status[i].status.cluster_id;
		if (status[i].status.db_size > c->db_bytes)
			c->db_bytes = status[i].status.db_size;
	}
	if (is_required && c->cluster_id == 0 && status[0].rc < 0)
		return err_copy(e, &status[0].err);
	reserve_warn(c->s, c->db_bytes, c->warnings);
	return 0;
}

/* ---- destinations ---- */

static void warn_about_sharing(struct check *c,
                               const struct destination *p, struct store *store)
{
	char text[OTHER_CLUSTER_TEXT];
	struct err e = ERR_INIT;
	const int rc = other_cluster_read(c->s, store, c->cluster_id, text, &e);

	if (rc < 0)
		strvec_add(c->warnings, "destination '%s' was not searched for "
		           "other clusters: %s", destination_name(p),
		           ERR_TEXT(&e));
	if (rc <= 0)
		return;
	strvec_add(c->warnings, "destination '%s': %s", destination_name(p),
	           text);
	c->shared++;
}

/* A destination may be unreachable or unmounted for a while, and credentials
 * may be set only in the service's environment: those are warnings.  A failure
 * that waiting does not cure is an error. */
static int check_one(struct check *c, const struct destination *p,
                     struct err *e)
{
	struct store_check test = {
		.deletes = !p->append_only,
		.appends = !p->snapshots_only && c->s->changes_ms > 0,
		.bytes = STORE_CHECK_BYTES + c->db_bytes,
	};
	AUTO_STORE struct store *store = NULL;
	int rc = destination_open(&store, p, NULL, &settings_stop, e);
	bool denied = rc < 0 && (e->kind == ERR_REFUSED || e->sys == EACCES ||
	                         e->sys == ENOTDIR);

	if (rc == 0) {
		if (reserve_check_copy(c->s, store, STORE_CHECK_BYTES, e) < 0 ||
		    store_check_run(store, &test, e) < 0)
			rc = -1;
		denied = rc < 0 && e->cause != ERR_CAUSE_UNAVAILABLE;
	}
	if (rc == 0)
		warn_about_sharing(c, p, store);
	if (rc < 0 && e->kind == ERR_STOPPED)
		return -1;
	if (denied && e->cause == ERR_CAUSE_FULL && !p->append_only)
		(void)err_hint(e, "add space, or shorten the destination's "
		               "'retention' and reload the daemon");
	if (denied) {
		e->kind = ERR_USAGE;
		return err_wrap(e, "cannot copy to destination '%s'",
		                destination_name(p));
	}
	if (rc < 0)
		strvec_add(c->warnings, "destination '%s' was not checked: %s",
		           destination_name(p), ERR_TEXT(e));
	else if (test.warning.kind != ERR_NONE)
		strvec_add(c->warnings, "destination '%s': %s",
		           destination_name(p), ERR_TEXT(&test.warning));
	c->unavailable += rc < 0;
	return 0;
}

/* Every failing destination is reported; the last one is returned in `e`. */
static int check_destinations(struct check *c, struct err *e)
{
	bool failed = false;

	for (size_t i = 0; i < c->s->dests.count && settings_stop == 0; i++) {
		struct err why = ERR_INIT;

		if (check_one(c, destinations_at(c->s, i), &why) == 0)
			continue;
		if (failed)
			(void)cli_fail(e);
		*e = why;
		failed = true;
	}
	return failed ? -1 : 0;
}

static void print_text(const struct check *c, const char *schedule,
                       const char *next)
{
	if (c->unavailable > 0)
		(void)printf("%d destination%s missing or unreachable, and "
		             "copies will fail until that is fixed",
		             c->unavailable,
		             c->unavailable == 1 ? " is" : "s are");
	else if (c->shared > 0)
		(void)printf("%d destination%s backups of another cluster",
		             c->shared, c->shared == 1 ? " has" : "s have");
	else
		(void)printf("the configuration is valid");
	(void)printf("; snapshots run %s, the next at %s\n", schedule, next);
	(void)fflush(stdout);
	for (size_t i = 0; i < c->warnings->count; i++)
		warnx("warning: %s", c->warnings->list[i]);
}

static int print_json(const struct check *c, const char *schedule,
                      const char *next, struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 1);

	jsonout_object(&o, NULL);
	jsonout_bool(&o, "ok", true);
	jsonout_str(&o, "schedule", schedule);
	jsonout_str(&o, "next", next);
	jsonout_i64(&o, "unavailableDestinations", c->unavailable);
	jsonout_i64(&o, "sharedDestinations", c->shared);
	jsonout_strings(&o, "warnings", c->warnings);
	jsonout_end(&o);
	return cli_print(&text, e);
}

static int report(const struct daemon_check_flags *f, struct err *e)
{
	const struct settings *s = &f->settings;
	const int64_t now = clock_wall_ns() / CLOCK_NS;
	const struct schedule_state state = {
		.now = { now, 0 }, .good = { now, 0 },
		.attempt = SCHEDULE_NEVER,
	};
	AUTO(buf_close) struct buf when = BUF_INIT(BUF_MAX_LINE);
	struct schedule schedule;
	struct schedule_plan next;
	char at[CLOCK_TEXT];
	AUTO(strvec_clear) struct strvec warnings = STRVEC_INIT;
	struct check c = { .s = s, .warnings = &warnings };

	if (settings_schedule(s, &schedule, e) < 0 ||
	    schedule_next(&schedule, &state, &next, e) < 0)
		return -1;
	warn_about_dir(s, &warnings);
	warn_about_config(s, &warnings);
	destinations_warn(s, s->dests.list, s->dests.count, &warnings);
	if (probe_etcd(&c, f->require_etcd, e) < 0 ||
	    check_destinations(&c, e) < 0 || strvec_check(&warnings, e) < 0)
		return -1;
	schedule_print(&schedule, &when);
	clock_format_utc(next.at * CLOCK_NS, at);
	buf_puts(&when, "");
	if (f->json)
		return print_json(&c, when.data, at, e);
	print_text(&c, when.data, clock_format_local(next.at * CLOCK_NS, at));
	return 0;
}

static int cmd_check(struct cli *cli, struct err *e)
{
	struct daemon_check_flags *f = cli->options;

	if (discovery_apply(&f->settings, e) < 0)
		return -1;
	discovery_print(&f->settings, f->json ? stderr : stdout);
	return report(f, e);
}

const struct cli_cmd snapshotd_cmd_check = {
	.name = "daemon check",
	.help = "check the daemon's configuration",
	.example = "lifeboat daemon check\n"
	"lifeboat daemon check --print-config",
	.text = "The command checks snapshotd.yml, the files and the directory "
	"that it names, the connection to etcd, and write access to each "
	"destination. It takes no snapshot. The exit code is 2 if the "
	"configuration is invalid. With --print-config, it prints the "
	"effective configuration instead.",
	.opts = opts, .size = sizeof(struct daemon_check_flags),
	.file = &settings_file, .validate = check_all_settings,
	.run = cmd_check,
};
