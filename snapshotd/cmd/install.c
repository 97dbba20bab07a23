/* install.c - `lifeboat daemon install` and `lifeboat daemon uninstall`. */
#include <err.h>

#include "cluster/session/cluster_lock.h"
#include "cluster/session/session.h"
#include "cluster/unmanaged/daemon_request.h"
#include "cluster/unmanaged/profile_hosts.h"
#include "cluster/unmanaged/unmanaged.h"
#include "cluster/unmanaged/unmanaged_daemon.h"
#include "snapshotd/cmd/commands.h"
#include "snapshotd/cmd/on_hosts.h"
#include "snapshotd/conf/settings.h"
#include "snapshotd/install/install_host.h"
#include "snapshotd/install/install_profile.h"
#include "snapshotd/install/install_signing.h"
#include "snapshotd/install/install_summary.h"
#include "util/cli/cli_timeouts.h"

static const char *const sign_modes[] = {
	"auto", "on", "off", "new-key", NULL,
};

static const struct cli_opt opts[] = {
	{ .name = "ssh", CLI_LIST_FIELD(install_flags, ssh), .arg = "HOST,...",
	  .help = "install on these etcd hosts instead of this machine, each "
	  "as [USER@]HOST[:PORT]" },
	{ .name = "destination", CLI_FIELD(install_flags, destination.at),
	  .arg = "DEST",
	  .help = "add or update this destination: s3://bucket/prefix, "
	  "azure://container/prefix, ssh://host/path, a directory, or a name "
	  "from snapshotd.yml" },
	{ .name = "destination-setting",
	  CLI_FIELD(install_flags, destination_settings), .repeats = true,
	  .arg = "KEY=VALUE",
	  .help = "set a key of that destination, such as retention.age=30d, "
	  "or without a value give it its default again; may be repeated" },
	{ .name = "s3-endpoint", CLI_FIELD(install_flags, destination.endpoint),
	  .arg = "HOST",
	  .help = "host and port of an S3 service other than Amazon's" },
	{ .name = "s3-endpoint-ca",
	  CLI_PATH_FIELD(install_flags, destination.ca), .arg = "FILE",
	  .help = "CA certificate for verifying the S3 service" },
	{ .name = "region", CLI_FIELD(install_flags, destination.region),
	  .arg = "NAME", .help = "region of the S3 bucket" },
	{ .name = "account", CLI_FIELD(install_flags, destination.account),
	  .arg = "NAME", .help = "name of the Azure storage account" },
	{ .name = "credentials-file",
	  CLI_PATH_FIELD(install_flags, destination.keys),
	  .similar = "access-key secret-key", .arg = "FILE",
	  .excludes = "machine-role",
	  .help = "give the daemon the credentials in this file, which has "
	  "the format of a destination's credentials_file" },
	{ .name = "machine-role",
	  CLI_FIELD(install_flags, destination.machine_role),
	  .help = "let the daemon use the IAM role or managed identity of its "
	  "cloud instance" },
	{ .name = "proxy", CLI_FIELD(install_flags, destination.proxy),
	  .arg = "URL", .help = "let the daemon reach the object store through "
	  "this proxy, such as http://[USER@]HOST:PORT, or 'off'" },
	{ .name = "proxy-password-file",
	  CLI_PATH_FIELD(install_flags, destination.proxy_password_file),
	  .arg = "FILE", .help = "file with the proxy user's password" },
	{ .name = "generate-key", CLI_PATH_FIELD(install_flags, key_file),
	  .arg = "FILE",
	  .help = "encrypt to the age key in this file, and create the file if "
	  "it does not exist" },
	{ .name = "identity", CLI_PATH_FIELD(install_flags, identity),
	  .letter = 'i', .repeats = true, .arg = "FILE",
	  .help = "encrypt to the public key of this existing age identity; "
	  "may be repeated" },
	{ .name = "sign", CLI_FIELD(install_flags, sign), .arg = "MODE",
	  .choices = sign_modes, .dflt = "auto",
	  .help = "sign the backups (auto: keep a key, or create one in a new, "
	  "encrypted installation on all etcd hosts; new-key: also distrust "
	  "the former keys)" },
	{ .name = "signing-key", CLI_PATH_FIELD(install_flags, signing_key),
	  .similar = "signing-key-file signers", .arg = "FILE",
	  .help = "copy this signing key to the hosts, and create none" },
	{ .name = "copy-files", CLI_FIELD(install_flags, copy_files),
	  .help = "with --ssh, copy the files of settings such as "
	  "--ping-url-file from this machine to the hosts" },
	{ .name = "unset", .group = &install_input_unset_group },
	{ .name = "dry-run", CLI_FIELD(install_flags, dry_run),
	  .help = "show what would be changed, without changing anything" },
	{ .name = "accept-new-hosts",
	  CLI_FIELD(install_flags, accept_new_hosts), .topic = CLI_SOURCE,
	  .help = CLUSTER_FLAGS_NEW_HOSTS_HELP },
	{ .name = "request", CLI_FIELD(install_flags, is_request),
	  .hidden = true, .help = "read a daemon_request from standard input" },
	{ CLI_GROUP(settings, install_flags, settings) },
	{ CLI_WITHOUT(install_flags, settings.signing_key_file) },
	{ CLI_WITHOUT(install_flags, settings.signers) },
	{ CLI_TIMEOUTS_ROW(install_flags) },
	{ CLI_JSON(install_flags) },
	{ .name = NULL },
};

/* Return 1 if another daemon leaves nothing to install. */
static int install_here(struct install_flags *f, struct install_input *in,
                        struct err *e)
{
	AUTO(install_host_close) struct install_host host = {
		.f = f, .input = in, .request = &in->request,
	};
	int rc;

	if (in->request.files.count == 0 &&
	    check_given_files(&f->settings, e) < 0)
		return !f->is_request ? -1 : err_hint(e, "the path must exist "
		       "on each host, unless --copy-files sends your own file");
	rc = install_host_prepare(&host, e);
	if (rc != 0)
		return rc;
	if (install_input_save_key(in, f, e) < 0)
		return -1;
	return install_host_apply(&host, e);
}

static int run_request(struct install_flags *f, struct install_input *in,
                       struct err *e)
{
	const int errors = on_hosts_merge_output(e);

	if (errors < 0)
		return -1;
	return on_hosts_exit(errors, install_here(f, in, e), e);
}

static int check_health(const struct settings *s, struct err *e)
{
	AUTO(buf_close) struct buf report = BUF_INIT(BUF_MAX_TEXT);
	bool healthy = false;

	if (status_daemon_fetch(s, true, &report, &healthy, e) < 0)
		(void)err_wrap(e, "the daemon is installed, but unreachable");
	else if (!healthy)
		(void)err_set(e, ERR_REMOTE,
		              "the daemon is installed, but unhealthy");
	else
		return 0;
	return err_hint(e, "see 'lifeboat status'");
}

/* Return the exit code, which does not depend on the output format, or -1. */
static int report_state(struct install_flags *f, struct err *e)
{
	struct settings *s = &f->settings;
	const bool listens = strcmp(s->listen, "off") != 0;

	if (f->json)
		return listens ? check_health(s, e) : 0;
	(void)printf("\n");
	return listens ? status_show(s, e) : list_print(s, e);
}

static void report_end(bool json, bool dry_run)
{
	const struct reporter events = { .json = json };

	reporter_end(&events, dry_run ? "dry run" : NULL, "done");
}

static int run_locally(struct install_flags *f, struct install_input *in,
                       struct err *e)
{
	const int rc = install_here(f, in, e);
	int code;

	if (rc < 0)
		return -1;
	if (rc == 0 && f->dry_run)
		return 0;
	if (rc == 0 && install_signing_record(in, f, e) < 0)
		return -1;
	code = report_state(f, e);
	if (code < 0)
		code = cli_fail(e);     /* the summary still follows */
	if (rc == 0 && install_summary_print(in, f, e) < 0)
		return -1;
	if (f->key_file != NULL)
		warnx("warning: the age key '%s' would be lost with this host; "
		      "move it to another machine", f->key_file);
	return code;
}

/* ---- --ssh ---- */

struct host_checks {
	const struct daemon_request *request;
	const struct reporter *events;
	struct unmanaged_daemon_etcd *etcds;    /* one per host */
};

static int check_host(struct fleet_host *h, void *arg, struct err *e)
{
	const struct host_checks *c = arg;

	return unmanaged_daemon_check(h, c->request, c->events,
	                              &c->etcds[h->number], e);
}

static int check_all(struct fleet *f, struct host_checks *c, struct err *e)
{
	const struct unmanaged_daemon_etcd *all = c->etcds;

	if (fleet_all(f, ~0U, check_host, c, e) < 0)
		return -1;
	for (size_t i = 1; i < f->count; i++)
		if (all[i].cluster_id != all[0].cluster_id)
			return err_set(e, ERR_REFUSED, "%s and %s belong to "
			               "different etcd clusters (%" PRIx64
			               " and %" PRIx64 ")",
			               f->hosts[0].node->address,
			               f->hosts[i].node->address,
			               all[0].cluster_id, all[i].cluster_id);
	return 0;
}

/* Connect, lock the cluster and check all hosts.  A dry run takes no lock, and
 * reports the planned changes.  Call session_close() even on failure. */
static int install_ssh_prepare(struct session *session,
                               const struct install_flags *f,
                               struct install_input *in, struct err *e)
{
	/* Without `changes`, the agent runs from a private directory, and
	 * leaves the programs of a managed host alone. */
	const struct fleet_options options = {
		.accept_new = f->accept_new_hosts,
		.stop = &settings_stop,
	};
	struct host_checks checks = {
		.request = &in->request,
		.events = f->dry_run ? &session->events : NULL,
	};
	int rc;

	session->events.json = f->json;
	if (unmanaged_connect(session, f->ssh, &options, e) < 0 ||
	    fleet_failure(&session->fleet, ~0U, e) < 0)
		return -1;
	reporter_step(&session->events, "checking the hosts");
	if (!f->dry_run && cluster_lock_take(session, e) < 0)
		return -1;
	checks.etcds = calloc(session->fleet.count, sizeof(*checks.etcds));
	if (checks.etcds == NULL)
		return err_nomem(e);
	rc = check_all(&session->fleet, &checks, e);
	if (rc == 0)
		rc = install_signing_decide(in, f, &session->fleet,
		                            checks.etcds[0].members, e);
	free(checks.etcds);
	return rc < 0 ? err_hint(e, "no host was changed") : 0;
}

/* Change one host at a time, so that the others keep recording the change log,
 * and stop at the first failure. */
static int install_on_hosts(const struct install_flags *f,
                            struct install_input *in, struct err *e)
{
	AUTO(session_close) struct session session = SESSION_INIT;
	struct fleet *fleet = &session.fleet;
	char ca_hash[CERT_PEM_HASH];

	if ((f->copy_files && check_given_files(&f->settings, e) < 0) ||
	    install_ssh_prepare(&session, f, in, e) < 0 ||
	    install_input_save_key(in, f, e) < 0)
		return -1;
	if (f->dry_run)
		return 0;
	reporter_step(&session.events, "installing the daemons");
	for (size_t i = 0; i < fleet->count; i++)
		if (unmanaged_daemon_install(&fleet->hosts[i], &in->request,
		                             &session.events, e) < 0)
			return err_hint(e, "finished %zu of %zu hosts; run the "
			                "command again to continue", i,
			                fleet->count);
	profile_hosts_read_ca(fleet, ca_hash);
	install_profile_save(in, f, ca_hash);
	return 0;
}

static int run_with_ssh(const struct install_flags *f, struct install_input *in,
                        struct err *e)
{
	if (install_on_hosts(f, in, e) < 0 ||
	    (!f->dry_run && (install_signing_record(in, f, e) < 0 ||
	                     install_summary_print(in, f, e) < 0)))
		return -1;
	return 0;
}

static int cmd_install(struct cli *cli, struct err *e)
{
	AUTO(install_input_clear) struct install_input in = INSTALL_INPUT_INIT;
	struct install_flags *f = cli->options;
	int code;

	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	(void)umask(022);
	if (install_input_read(&in, f, e) < 0)
		return -1;
	if (f->is_request)
		code = run_request(f, &in, e);
	else if (f->ssh != NULL)
		code = run_with_ssh(f, &in, e);
	else
		code = run_locally(f, &in, e);
	if (code == 0)
		report_end(f->json, f->dry_run);
	return code;
}

const struct cli_cmd snapshotd_cmd_install = {
	.name = "daemon install",
	.help = "install and start the daemon as a systemd service",
	.example = "lifeboat daemon install\n"
	"lifeboat daemon install --ssh cp1,cp2 --destination s3://b/prod -i "
	"age.key\n"
	"lifeboat daemon install --ssh cp1,cp2 --retention 7d --unset cron",
	.text = "The command finds the etcd of this host, writes "
	"/etc/lifeboat/snapshotd.yml and the systemd unit, starts the service, "
	"and waits for a snapshot. With --destination or --ssh, it also waits "
	"for a copy in every destination. If a step fails, the host is rolled "
	"back. Without a package, the executable is copied to /usr/local/bin. "
	"With --ssh, all hosts are checked first, and then changed one at a "
	"time.\n\n"
	"S3 settings that no option gives come from this machine's "
	"snapshotd.yml, the AWS_ variables or ~/.aws. The hosts receive the "
	"credentials, but never a private age key.\n\n"
	"Run the command again to upgrade the daemon or to change the given "
	"settings. Other settings and comments are kept, and the former file "
	"is saved as snapshotd.yml.previous. With --ssh, the path in a setting "
	"refers to the hosts, unless --copy-files is given.",
	.opts = opts, .size = sizeof(struct install_flags),
	.file = &settings_file, .validate = check_daemon_settings,
	.run = cmd_install,
};

/* ---- daemon uninstall ---- */

struct uninstall_flags {
	struct settings settings;
	struct on_hosts hosts;
	bool dry_run, json;
};

static const struct cli_opt uninstall_opts[] = {
	{ CLI_GROUP(on_hosts, uninstall_flags, hosts) },
	{ .name = "dry-run", CLI_FIELD(uninstall_flags, dry_run),
	  .help = "show what would be changed, without changing anything" },
	{ CLI_JSON(uninstall_flags) },
	{ .name = NULL },
};

static int uninstall_host(struct fleet_host *h, void *arg, struct err *e)
{
	const struct on_hosts_run *r = arg;
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_TEXT);
	const int rc = unmanaged_daemon_call(h, &r->words, &output, e);

	unmanaged_daemon_report(h, output.data, &r->session.events);
	return rc;
}

/* A host that is down does not keep the service on the others. */
static int uninstall_all(const struct uninstall_flags *f, struct err *e)
{
	AUTO(on_hosts_close) struct on_hosts_run r = ON_HOSTS_RUN_INIT;
	struct fleet *fleet = &r.session.fleet;
	size_t failed = 0;

	r.session.events.json = f->json;
	if (on_hosts_open(&r, f->settings.cli, &f->hosts, e) < 0)
		return -1;
	for (size_t i = 0; i < fleet->count; i++) {
		const struct fleet_host *h = &fleet->hosts[i];

		(void)fleet_one(fleet, i, ~0U, uninstall_host, &r);
		if (h->err.kind == ERR_NONE)
			continue;
		(void)cli_fail(&h->err);
		failed++;
	}
	if (fleet_failure(fleet, ~0U, e) == 0)
		return 0;
	return err_set(e, e->kind, "the command failed on %zu of %zu hosts, "
	               "which may still have the service", failed,
	               fleet->count);
}

static int cmd_uninstall(struct cli *cli, struct err *e)
{
	const struct uninstall_flags *f = cli->options;
	int rc;

	if (f->hosts.ssh != NULL)
		rc = uninstall_all(f, e);
	else
		rc = install_host_remove(&f->settings, f->json, f->dry_run, e);
	if (rc < 0)
		return on_hosts_fail(&f->hosts, e);
	report_end(f->json, f->dry_run);
	return 0;
}

const struct cli_cmd snapshotd_cmd_uninstall = {
	.name = "daemon uninstall",
	.help = "stop the backup daemon and remove its service",
	.example = "lifeboat daemon uninstall\n"
	"lifeboat daemon uninstall --ssh cp1,cp2,cp3",
	.text = "The command stops and disables the service, and removes the "
	"unit and the executable if 'lifeboat daemon install' wrote them. "
	"Snapshots and the configuration are kept.",
	.opts = uninstall_opts, .size = sizeof(struct uninstall_flags),
	.file = &settings_file, .run = cmd_uninstall,
};
