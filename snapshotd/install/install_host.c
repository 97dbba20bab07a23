/* install_host.c - checks the host, and controls the service. */
#include "snapshotd/install/install_host.h"

#include <err.h>

#include "cluster/plan/desired.h"
#include "db/etcd/etcd_cluster.h"
#include "snapshotd/conf/discovery.h"
#include "snapshotd/install/install_report.h"
#include "snapshotd/install/install_service.h"
#include "snapshotd/install/install_signing.h"
#include "snapshotd/repository/repository.h"
#include "util/base/clock.h"
#include "util/files/memfile.h"

/* ---- checks that precede any change ---- */

static int check_root(const struct settings *s, struct err *e)
{
	return geteuid() == 0 ? 0
	       : err_set(e, ERR_REFUSED, "'%s %s' must be run as root",
	                 s->cli->program->name, s->cli->cmd->name);
}

static int check_service(struct install_host *in, struct err *e)
{
	const char *config = in->f->settings.config_read;

	if (systemctl_check(e) < 0 || check_root(&in->f->settings, e) < 0 ||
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

/* Return 1 if the daemon of `lifeboat cluster up` already backs up the node. */
static int check_other_daemon(const struct install_host *in, struct err *e)
{
	if (in->before.pid != 0 || !repository_has_daemon(in->f->settings.dir))
		return 0;
	if (access(DESIRED_SNAPSHOTD, F_OK) == 0) {
		if (in->f->is_request ||
		    in->request->destination.count > 0 ||
		    in->f->key_file != NULL || in->f->identity != NULL)
			return err_set(e, ERR_REFUSED, "'lifeboat cluster up' "
			               "manages the daemon of this node; "
			               "configure it in cluster.yml");
		install_report(in->f->json, "nothing to install: the container "
		               "etcd-rolling-snapshots of 'lifeboat cluster "
		               "up' already backs up this node to %s; "
		               "configure it in cluster.yml",
		               in->f->settings.dir);
		return 1;
	}
	(void)err_set(e, ERR_BUSY, "another Lifeboat daemon already uses "
	              "'%.300s'", in->f->settings.dir);
	return err_hint(e, "stop that daemon first; 'lifeboat status' shows "
	                "its state");
}

static int check_etcd(struct install_host *in, struct err *e)
{
	struct install_flags *f = in->f;
	struct settings *s = &f->settings;
	AUTO(etcd_cluster_clear) struct etcd_cluster all = ETCD_CLUSTER_INIT;
	AUTO_ETCD_CLIENT struct etcd_client *c = NULL;
	struct etcd_maintenance_status status;

	/* The service does not inherit the variable. */
	(void)unsetenv(DISTRO_ROOT_ENV);
	if (discovery_apply(s, e) < 0)
		return -1;
	if (f->is_request && s->discovery.found)
		(void)printf("found etcd (%s) at %s\n",
		             s->discovery.etcd.distribution, s->etcd.endpoints);
	else
		discovery_print(s, f->json ? stderr : stdout);
	if (discovery_probe(s, &status, e) < 0) {
		if (!s->discovery.pending)
			return -1;
		(void)err_set(e, ERR_MISSING, "no etcd found on this host");
		return err_hint(e, "run the command on an etcd host, or give "
		                "--endpoints, --cacert, --cert and --key");
	}
	c = settings_connect(s, e);
	if (c == NULL ||
	    etcd_cluster_list(c, ETCD_CLIENT_ANY, false, &all, e) < 0)
		return -1;
	in->members = all.count;
	if (f->is_request && f->dry_run)
		(void)printf(DAEMON_REQUEST_CLUSTER "%" PRIx64
		             DAEMON_REQUEST_MEMBERS "%zu\n", status.cluster_id,
		             in->members);
	if (!s->discovery.found)
		install_report(f->json, "using the etcd at %s",
		               s->etcd.endpoints);
	else if (strcmp(s->discovery.etcd.distribution, "RKE") == 0)
		install_report(f->json, "RKE's own snapshots continue if they "
		               "are enabled; Lifeboat lists those in %s, but "
		               "never deletes them", s->dir);
	return 0;
}

/* The files of --copy-files are not written yet, so point the options from `w`
 * on at their contents during the check. */
static int check_etcd_with_copies(struct install_host *in,
                                  const struct cli_word *w, struct err *e)
{
	AUTO(memfile_close) struct memfile file = MEMFILE_INIT;
	struct cli *cli = in->f->settings.cli;
	const char *text;

	if (w->opt == NULL)
		return check_etcd(in, e);
	text = strvec_get(&in->request->files, w->opt->name);
	if (text == NULL)
		return check_etcd_with_copies(in, w + 1, e);
	if (memfile_open(&file, text, strlen(text), e) == 0 &&
	    cli_set(cli, w->opt->name, file.path, e) == 0 &&
	    check_etcd_with_copies(in, w + 1, e) == 0)
		return cli_set(cli, w->opt->name, w->value, e);
	err_rename(e, file.path, w->value);
	return -1;
}

/* A missing directory other than the default may be on a network share that is
 * not mounted, so it is an error, except on a rebuilt host. */
static int plan_directory(struct install_host *in, struct err *e)
{
	const char *dir = in->f->settings.dir;

	if (install_plan_exists(dir))
		return 0;
	if (strcmp(dir, LOCATION_DIR) != 0) {
		if (!in->request->recovery || dir[0] != '/')
			return repository_missing(dir, e);
		warnx("warning: the snapshot directory '%s' was missing; check "
		      "whether it should be a mount", dir);
	}
	return install_plan_directory(&in->plan, dir, 0700, e);
}

static int plan_files(struct install_host *in, struct err *e)
{
	struct install_config config = {
		.plan = &in->plan, .s = &in->f->settings,
		.request = in->request,
		.file = YAML_EDIT_INIT(SETTINGS_FILE),
	};
	int rc = -1;

	if (install_config_edit(&config, e) == 0 &&
	    check_etcd_with_copies(in, config.s->cli->words, e) == 0 &&
	    (in->f->is_request ||
	     install_signing_decide(in->input, in->f, NULL, in->members,
	                            e) == 0) &&
	    install_config_plan(&config, e) == 0 && plan_directory(in, e) == 0)
		rc = install_service_plan(&in->plan, in->request->recovery, e);
	yaml_edit_close(&config.file);
	return rc;
}

int install_host_prepare(struct install_host *in, struct err *e)
{
	const struct daemon_request *r = in->request;
	int rc = check_service(in, e);

	if (rc == 0)
		rc = check_other_daemon(in, e);
	if (rc != 0)
		return rc;
	in->plan.json = in->f->json;
	in->verify.s = &in->f->settings;
	in->verify.json = in->f->json;
	/* An unreachable destination must not keep a plain installation from
	 * starting local backups. */
	in->verify.needs_copies = in->f->is_request ||
	                          r->destination.count > 0;
	if (plan_files(in, e) < 0 || install_verify_begin(&in->verify, e) < 0 ||
	    (in->verify.needs_copies && !r->recovery &&
	     install_verify_access(&in->f->settings, &in->plan, e) < 0))
		return -1;
	in->restarts = in->plan.count > 0 || !in->before.active ||
	               !repository_has_daemon(in->f->settings.dir) ||
	               install_service_is_outdated(in->before.pid);
	if (in->plan.count > 0 && r->destination.count > 0 &&
	    in->verify.has_plaintext)
		warnx("warning: '%s' has unencrypted backups, which are copied "
		      "as they are, except for snapshots with node files",
		      in->f->settings.dir);
	return 0;
}

/* ---- the service ---- */

/* A file inherits the SELinux label of its directory, and systemd may not run
 * programs from a new /opt/bin. */
static int restore_labels(const struct install_plan *p, struct err *e)
{
	const char *paths[INSTALL_PLAN_STEPS];
	size_t count = 0;

	for (size_t i = 0; i < p->count; i++)
		if (p->steps[i].action != INSTALL_REMOVE)
			paths[count++] = p->steps[i].path;
	return systemctl_label(paths, count, e);
}

/* Start or reload the service, and wait for a backup if one is needed. */
static int start(struct install_host *in, struct err *e)
{
	const struct install_plan *p = &in->plan;
	/* The link of a unit that was removed must be replaced. */
	const bool relink = p->count > 0 &&
	                    p->steps[p->count - 1].action == INSTALL_REMOVE;
	struct systemctl_state now;

	in->verify.started_ns = clock_wall_ns();
	/* Enabling also makes systemd read the unit files again. */
	if (systemctl_run(relink ? "reenable" : "enable", e) < 0 ||
	    systemctl_run(in->restarts ? "restart" : "reload", e) < 0 ||
	    systemctl_state(&now, e) < 0)
		return -1;
	install_report(in->f->json, "%s " SYSTEMCTL_SERVICE,
	               in->restarts ? "started" : "reloaded");
	if (!in->restarts && in->verify.has_own && !in->verify.needs_copies)
		return 0;
	/* A daemon that starts without any snapshot takes one by itself. */
	if ((!in->restarts || in->verify.known.count > 0) && now.pid > 0 &&
	    kill(now.pid, SIGUSR1) < 0)
		return err_sys(e, "cannot request a snapshot");
	if (!in->f->is_request)
		install_report(in->f->json, "waiting for the first snapshot");
	return install_verify_wait(&in->verify, e);
}

static void print_log(const struct install_host *in)
{
	AUTO(buf_close) struct buf log = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;

	if (systemctl_log(in->verify.started_ns, &log, &e) < 0)
		warnx("warning: %s", ERR_TEXT(&e));
	else if (log.len > 0)
		(void)fprintf(stderr, "the service logged:\n%s", log.data);
}

/* Put the files and the service back, and add the outcome to `e`. */
static int roll_back(struct install_host *in, struct err *e)
{
	struct err why = ERR_INIT, ignored = ERR_INIT;
	const bool touched = in->verify.started_ns != 0;
	int rc = 0;

	if (touched && in->restarts) {
		rc |= systemctl_run("stop", &why);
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
		                "'lifeboat daemon uninstall'", ERR_TEXT(&why));
	return err_hint(e, "the installation was rolled back");
}

static int handle_failure(struct install_host *in, struct err *e)
{
	struct systemctl_state now = { .active = false };
	struct err ignored = ERR_INIT;  /* the rollback reports it */
	const bool started = in->verify.started_ns != 0;

	if (started && e->kind != ERR_STOPPED)
		print_log(in);
	if (e->kind != ERR_STOPPED &&
	    !(started && in->request->recovery &&
	      systemctl_state(&now, &ignored) == 0 && now.active))
		return roll_back(in, e);
	return err_hint(e, "the service is installed and keeps running; see "
	                "'lifeboat status'");
}

int install_host_apply(struct install_host *in, struct err *e)
{
	struct err why = ERR_INIT;

	if (in->f->dry_run) {
		if (install_plan_apply(&in->plan, true, e) < 0)
			return -1;
		install_report(in->f->json,
		               "would enable and %s " SYSTEMCTL_SERVICE,
		               in->restarts ? "start" : "reload");
		return 0;
	}
	if (install_plan_apply(&in->plan, false, e) < 0 ||
	    restore_labels(&in->plan, e) < 0 || start(in, e) < 0)
		return handle_failure(in, e);
	if (install_service_prune(&why) < 0)
		warnx("warning: %s", ERR_TEXT(&why));
	return 0;
}

void install_host_close(struct install_host *in)
{
	install_plan_clear(&in->plan);
	strvec_clear(&in->verify.known);
}

/* ---- removal ---- */

int install_host_remove(const struct settings *s, bool json, bool dry_run,
                        struct err *e)
{
	AUTO(install_plan_clear) struct install_plan plan = { .json = json };
	struct systemctl_state state;
	bool runs;

	if (systemctl_check(e) < 0 || check_root(s, e) < 0 ||
	    systemctl_state(&state, e) < 0 ||
	    (!state.masked && install_service_plan_removal(&plan, e) < 0))
		return -1;
	runs = state.enabled || state.pid != 0;
	if (!runs && plan.count == 0) {
		install_report(json, "the service is not installed");
		return 0;
	}
	if (runs && !dry_run && (systemctl_run("stop", e) < 0 ||
	                         systemctl_run("disable", e) < 0))
		return -1;
	if (runs)
		install_report(json, "%s " SYSTEMCTL_SERVICE, dry_run
		               ? "would stop and disable"
		               : "stopped and disabled");
	if (install_plan_apply(&plan, dry_run, e) < 0 ||
	    (!dry_run && (systemctl_reload_units(e) < 0 ||
	                  install_service_prune(e) < 0)))
		return -1;
	install_report(json, "the snapshots in %s, " SETTINGS_FILE " and the "
	               "keys that it names are kept", s->dir);
	return 0;
}
