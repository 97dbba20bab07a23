/* cert.c - `cert create`, `cert recover` and `cert rotate`. */
#include <termios.h>

#include "cluster/backups/backup_flags.h"
#include "cluster/certs/external_ca.h"
#include "cluster/certs/pki.h"
#include "cluster/certs/state_file.h"
#include "cluster/config/validate.h"
#include "cluster/session/cluster_flags.h"
#include "provision/cmd/cert_renewal.h"
#include "provision/cmd/up.h"
#include "util/base/buf.h"
#include "util/base/clock.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/formats/jsonout.h"

/* ---- the passphrase of an encrypted CA key ---- */

enum { LENGTH = 1024 };

static int prompt(int tty, const char *key_file, struct buf *out, struct err *e)
{
	struct termios before, quiet;
	char line[LENGTH];
	ssize_t n;

	if (tcgetattr(tty, &before) < 0)
		return err_sys(e, "cannot prompt for the passphrase");
	quiet = before;
	/* Disable signals too, so that an interrupt cannot leave echo turned
	 * off. */
	quiet.c_lflag &= ~(tcflag_t)(ECHO | ISIG);
	(void)dprintf(tty, "passphrase for '%s': ", key_file);
	(void)tcsetattr(tty, TCSAFLUSH, &quiet);
	n = read(tty, line, sizeof(line));
	(void)tcsetattr(tty, TCSAFLUSH, &before);
	(void)dprintf(tty, "\n");
	if (n > 0 && line[n - 1] == '\n')
		n--;
	if (n > 0)
		buf_append(out, line, (size_t)n);
	explicit_bzero(line, sizeof(line));
	return n > 0 ? buf_check(out, e)
	             : err_set(e, ERR_USAGE,
	                       "no passphrase was given for the key '%s'",
	                       key_file);
}

/* Append the passphrase to `out`, which the caller must wipe. `arg` is the path
 * of a file that only its owner can read, or NULL to prompt without echo. */
static int read_passphrase(void *arg, const char *key_file, struct buf *out,
                           struct err *e)
{
	AUTO_FD int tty = -1;

	if (arg != NULL)
		return file_read_secret(arg, out, e);
	tty = open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY);
	if (tty < 0) {
		(void)err_set(e, ERR_USAGE,
		              "the key '%s' is encrypted, and there is no "
		              "terminal to prompt for the passphrase",
		              key_file);
		return err_hint(e, "store it in a file with mode 600, and pass "
		                "--ca-passphrase-file");
	}
	return prompt(tty, key_file, out, e);
}

/* ---- cert create ---- */

struct cert_create_flags {
	struct cluster_flags cluster;
	struct up_flags up;
	char *ca_cert, *ca_key, *ca_passphrase_file;
	bool dry_run, json;
};

static const struct cli_opt create_opts[] = {
	{ CLI_PART(cluster_flags, cert_create_flags, cluster, file) },
	{ .name = "dry-run", CLI_FIELD(cert_create_flags, dry_run),
	  .help = "show what would be done, without changing anything" },
	{ CLI_PART(up_flags, cert_create_flags, up, key_type) },
	{ .name = "ca-cert", CLI_PATH_FIELD(cert_create_flags, ca_cert),
	  .arg = "FILE",
	  .help = "use this CA for a new cluster; the file contains its "
	  "certificate and the chain up to the root" },
	{ .name = "ca-key", CLI_PATH_FIELD(cert_create_flags, ca_key),
	  .arg = "FILE",
	  .help = "private key of that CA; it is stored in the cluster state" },
	{ .name = "ca-passphrase-file",
	  CLI_PATH_FIELD(cert_create_flags, ca_passphrase_file), .arg = "FILE",
	  .help = "file with the passphrase of an encrypted CA key, readable "
	  "only by its owner; by default the passphrase is prompted for" },
	{ CLI_JSON(cert_create_flags) },
	{ .name = NULL },
};

struct creation {
	const struct cert_create_flags *flags;
	struct config config;
	struct cert_pair ca;            /* supplied by the user, or empty */
	int64_t now;
	struct pki_changes changes;
};

/* Find the certificates that the state lacks. With `make`, also create them and
 * write the state, under its lock. */
static int update(struct creation *j, bool make, struct err *e)
{
	const char *file = j->flags->cluster.file;
	AUTO(lock_drop) struct lock lock = LOCK_INIT;
	AUTO(state_clear) struct state s = STATE_INIT;
	char path[STATE_FILE_PATH];

	if (make && state_file_lock(file, &lock, e) < 0)
		return -1;
	pki_changes_clear(&j->changes);
	if (state_file_read(file, &s, path, e) < 0 &&
	    (e->kind != ERR_MISSING || state_file_check_new(file, e) < 0))
		return -1;
	if (j->ca.cert.len > 0 && pki_adopt(&s, &j->ca, &j->changes, e) < 0)
		return -1;
	if (pki_update(&s, &j->config, (enum cert_key)j->flags->up.key_type,
	               j->now, make, &j->changes, e) < 0)
		return -1;
	if (!make || j->changes.count == 0)
		return 0;
	if (state_file_path(file, path, e) < 0)
		return -1;
	/* This is the locked file's own state, updated. */
	return state_write(&s, path, true, e);
}

static void print_created(const struct creation *j, const char *path)
{
	const struct pki_changes *c = &j->changes;

	if (c->count == 0)
		(void)printf("all certificates are up to date\n");
	for (size_t i = 0; i < c->count; i++)
		(void)printf("%-34s %s\n", c->list[i].name, c->list[i].why);
	if (c->count > 0)
		(void)printf("%s %s\n", j->flags->dry_run ? "not written:"
		             : "written:", path);
}

static int print_created_json(const struct creation *j, const char *path,
                              struct err *e)
{
	const struct pki_changes *c = &j->changes;
	struct buf text = BUF_INIT(BUF_MAX_RPC);
	struct jsonout o = JSONOUT_INIT(&text, 1);

	jsonout_object(&o, NULL);
	jsonout_str(&o, "state", path);
	jsonout_bool(&o, "written", c->count > 0 && !j->flags->dry_run);
	pki_changes_put(c, "made", &o);
	jsonout_end(&o);
	return cli_print(&text, e);
}

/* Warn if the supplied CA is an intermediate one, because the cluster then also
 * trusts every other intermediate CA that the root has signed. */
static void warn_of_root(const struct creation *j)
{
	if (cert_count(&j->ca.cert) > 1 && j->changes.count > 0)
		(void)fprintf(stderr, "warning: the cluster trusts every "
		              "certificate issued under the root CA in '%s', "
		              "including through other intermediate CAs; any "
		              "such certificate with O=system:masters grants "
		              "cluster-admin\n",
		              j->flags->ca_cert);
}

static int create(struct creation *j, struct err *e)
{
	const struct cert_create_flags *s = j->flags;
	const struct external_ca_passphrase phrase = {
		read_passphrase, s->ca_passphrase_file,
	};
	char path[STATE_FILE_PATH];

	if ((s->ca_cert == NULL) != (s->ca_key == NULL))
		return err_set(e, ERR_USAGE,
		               "--ca-cert and --ca-key must be used together");
	if (s->ca_passphrase_file != NULL && s->ca_key == NULL)
		return err_set(e, ERR_USAGE,
		               "--ca-passphrase-file requires --ca-key");
	if (state_file_path(s->cluster.file, path, e) < 0 ||
	    validate_read(s->cluster.file, &j->config, e) < 0)
		return -1;
	if (s->ca_cert != NULL &&
	    external_ca_read(s->ca_cert, s->ca_key, &phrase, j->now, &j->ca,
	                     e) < 0)
		return -1;
	/* Compare without the lock first: a run that has nothing to do then
	 * writes no file at all. */
	if (update(j, false, e) < 0 ||
	    (j->changes.count > 0 && !s->dry_run && update(j, true, e) < 0))
		return -1;
	warn_of_root(j);
	if (s->json)
		return print_created_json(j, path, e);
	print_created(j, path);
	return 0;
}

static int cmd_cert_create(struct cli *cli, struct err *e)
{
	struct creation j = {
		.flags = cli->options, .config = CONFIG_INIT,
		.ca = CERT_PAIR_INIT, .now = clock_wall_ns() / CLOCK_NS,
		.changes = PKI_CHANGES_INIT,
	};
	const int rc = create(&j, e);

	pki_changes_clear(&j.changes);
	cert_pair_clear(&j.ca);
	config_clear(&j.config);
	return rc;
}

const struct cli_cmd provision_cmd_cert_create = {
	.name = "cert create",
	.help = "create the missing certificates",
	.example = "lifeboat cert create --dry-run",
	.text = "The command creates the certificates that 'lifeboat cluster "
	"plan' reports as missing, and writes cluster.lifeboat. RKE's "
	"cluster.rkestate is not modified, and no host is contacted.",
	.opts = create_opts, .size = sizeof(struct cert_create_flags),
	.run = cmd_cert_create,
};

/* ---- cert recover: extract a lost state from a snapshot ---- */

struct cert_recover_flags {
	struct cluster_flags cluster;
	struct backup_flags backups;
	char *snapshot;
	bool json;
};

static const struct cli_opt recover_opts[] = {
	{ CLI_PART(cluster_flags, cert_recover_flags, cluster, file) },
	{ .name = "snapshot", CLI_PATH_FIELD(cert_recover_flags, snapshot),
	  .arg = "FILE", .unlisted = true,
	  .help = "snapshot from which 'cert recover' reads the cluster state: "
	  "a file, or an ssh:// or s3:// URL" },
	{ CLI_GROUP(backup_flags, cert_recover_flags, backups) },
	{ CLI_JSON(cert_recover_flags) },
	{ .name = NULL },
};

/* Never replace an existing state, which may be newer than the snapshot's. A
 * damaged RKE state does not block the recovery, because cluster.lifeboat takes
 * precedence. */
static int check_lost(const char *file, const char *own_path, struct err *e)
{
	AUTO(state_clear) struct state s = STATE_INIT;
	char path[STATE_FILE_PATH];

	if (state_file_read(file, &s, path, e) < 0 &&
	    (e->kind == ERR_MISSING || strcmp(path, own_path) != 0))
		return 0;
	(void)err_set(e, ERR_REFUSED,
	              "'%s' already exists and is never overwritten",
	              path);
	return err_hint(e, "if the snapshot has the correct keys, move the "
	                "file away first");
}

static int cmd_cert_recover(struct cli *cli, struct err *e)
{
	const struct cert_recover_flags *s = cli->options;
	const char *file = s->cluster.file;
	AUTO(lock_drop) struct lock lock = LOCK_INIT;
	AUTO(state_clear) struct state state = STATE_INIT;
	AUTO(locator_close) struct locator l =
		backup_flags_locator(&s->backups, false, cli_notice);
	struct snapshot_file from;
	char path[STATE_FILE_PATH];

	if (s->snapshot == NULL)
		return err_set(e, ERR_USAGE, "'cert recover' needs --snapshot");
	if (state_file_path(file, path, e) < 0 ||
	    state_file_lock(file, &lock, e) < 0 ||
	    check_lost(file, path, e) < 0 ||
	    locator_find_file(&l, s->snapshot, &from, e) < 0 ||
	    state_recover(&from, s->backups.identity, &state, e) < 0 ||
	    state_write(&state, path, false, e) < 0)
		return -1;
	(void)printf("written: %s, with %zu certificates\n", path, state.count);
	return 0;
}

const struct cli_cmd provision_cmd_cert_recover = {
	.name = "cert recover", .args = "SNAPSHOT", .min_args = 1,
	.max_args = 1, .operand = "snapshot",
	.help = "recover a lost cluster state from a snapshot",
	.example = "lifeboat cert recover s3://backups/prod/latest",
	.text = "The command writes cluster.lifeboat with the certificates and "
	"keys from a Lifeboat archive or an RKE zip file. No host is "
	"contacted; use 'lifeboat snapshot fetch' or scp to get a snapshot "
	"from one.",
	.opts = recover_opts, .size = sizeof(struct cert_recover_flags),
	.run = cmd_cert_recover,
};

/* ---- cert rotate ---- */

/* The first value selects all certificates, and the last two a key instead. */
static const char *const services[] = {
	"all", "etcd", "kube-apiserver", "kube-controller-manager",
	"kube-scheduler", "kubelet", "kube-proxy", "tokens", "secrets", NULL,
};

struct cert_rotate_flags {
	struct up_flags up;
	struct cert_renewal_flags ssh;
	int service;
	bool rotate_ca, drop_old_ca, drop_old_tokens;
};

static const struct cli_opt rotate_opts[] = {
	{ .name = "service", CLI_FIELD(cert_rotate_flags, service),
	  .dflt = "all", .arg = "NAME", .choices = services,
	  .help = "rotate only the certificates of this service, the service "
	  "account signing key (tokens), or the encryption key for Secrets "
	  "(secrets)" },
	{ .name = "rotate-ca", CLI_FIELD(cert_rotate_flags, rotate_ca),
	  .help = "also rotate the CA; the old CA stays trusted until "
	  "--drop-old-ca" },
	{ .name = "drop-old-ca", CLI_FIELD(cert_rotate_flags, drop_old_ca),
	  .help = "stop trusting the previous CA, and rotate nothing" },
	{ .name = "drop-old-tokens",
	  CLI_FIELD(cert_rotate_flags, drop_old_tokens),
	  .help = "stop accepting tokens signed with the previous key, and "
	  "rotate nothing" },
	{ .name = "ssh", CLI_LIST_FIELD(cert_rotate_flags, ssh.hosts),
	  .arg = "HOST,...", .excludes = "cluster service rotate-ca "
	  "drop-old-ca drop-old-tokens key-type",
	  .help = "work without a cluster.yml on these kubeadm control plane "
	  "nodes and workers, each as [USER@]HOST[:PORT]" },
	{ .name = "kubeconfig",
	  CLI_PATH_FIELD(cert_rotate_flags, ssh.kubeconfig), .arg = "FILE",
	  .help = "with --ssh, also renew this local kubeconfig" },
	{ .name = "dry-run", CLI_FIELD(cert_rotate_flags, ssh.dry_run),
	  .help = "with --ssh, run the checks without changing anything" },
	{ CLI_GROUP(up_flags, cert_rotate_flags, up) },
	{ .name = NULL },
};

/* Pods only read the CA certificate when they start. */
static int rotate_ca(const struct up_flags *s, struct err *e)
{
	if (up_run(s, UP_NEW_CA, e) < 0)
		return -1;
	if (!s->json)
		(void)printf("the old CA is still trusted; once all pods that "
		             "use the API have restarted, run 'lifeboat cert "
		             "rotate --drop-old-ca'\n");
	return 0;
}

/* All API servers must accept the new key before it signs any token. */
static int rotate_tokens(const struct up_flags *s, struct err *e)
{
	if (up_run(s, UP_LEARN_TOKENS, e) < 0 ||
	    up_run(s, UP_SIGN_TOKENS, e) < 0)
		return -1;
	if (!s->json)
		(void)printf("tokens signed with the old key are still "
		             "accepted; once all pods have restarted and the "
		             "old token Secrets are deleted, run 'lifeboat "
		             "cert rotate --drop-old-tokens'\n");
	return 0;
}

static int cmd_cert_rotate(struct cli *cli, struct err *e)
{
	struct cert_rotate_flags *s = cli->options;

	s->up.service = s->service != 0 ? services[s->service] : NULL;
	if (s->ssh.hosts != NULL)
		return cert_renewal_run(&s->ssh, &s->up, e);
	if (s->ssh.dry_run || s->ssh.kubeconfig != NULL)
		return err_set(e, ERR_USAGE,
		               "--dry-run and --kubeconfig need --ssh");
	if (s->rotate_ca + s->drop_old_ca + s->drop_old_tokens +
	    (s->service != 0) > 1)
		return err_set(e, ERR_USAGE,
		               "--rotate-ca, --drop-old-ca, --drop-old-tokens "
		               "and --service cannot be combined");
	if (s->drop_old_tokens)
		return up_run(&s->up, UP_DROP_OLD_TOKENS, e);
	if (strcmp(services[s->service], "tokens") == 0)
		return rotate_tokens(&s->up, e);
	if (strcmp(services[s->service], "secrets") == 0)
		return up_run(&s->up, UP_LEARN_SECRETS, e) < 0 ? -1
		       : up_run(&s->up, UP_WRITE_SECRETS, e);
	if (s->drop_old_ca)
		/* All hosts must trust the new CA first. */
		return up_run(&s->up, UP_PREPARE, e) < 0 ? -1
		       : up_run(&s->up, UP_DROP_OLD_CA, e);
	if (s->rotate_ca)
		return rotate_ca(&s->up, e);
	return up_run(&s->up, UP_ROTATE, e);
}

const struct cli_cmd provision_cmd_cert_rotate = {
	.name = "cert rotate",
	.help = "rotate certificates, the CA or keys",
	.example = "lifeboat cert rotate\n"
	"lifeboat cert rotate --service etcd\n"
	"lifeboat cert rotate --ssh m1,m2,m3,w1",
	.text = "The command issues new certificates from the same CA and "
	"deploys them as 'lifeboat cluster up' does. The etcd members and API "
	"servers restart one at a time, so the API stays available.\n\n"
	"With --rotate-ca, a new CA is created as well. The old CA cross-signs "
	"it, so clients that trust only the old CA keep working until you run "
	"--drop-old-ca. Restart all pods that use the API before that.\n\n"
	"With --ssh, kubeadm renews the certificates on each host, even if "
	"they have expired. The kubelets and the control plane restart one "
	"host at a time; etcd keeps running.",
	.opts = rotate_opts, .size = sizeof(struct cert_rotate_flags),
	.run = cmd_cert_rotate,
};
