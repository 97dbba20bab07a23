/* cert.c - `cert list`, `cert create`, `cert recover` and `cert rotate`. */
#include "provision/cmd/commands.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cluster/certs/external_ca.h"
#include "cluster/certs/pki.h"
#include "cluster/certs/state_file.h"
#include "cluster/config/validate.h"
#include "provision/cmd/passphrase.h"
#include "provision/cmd/up.h"
#include "provision/conf/settings.h"
#include "util/base/clock.h"
#include "util/base/escape.h"
#include "util/formats/jsonout.h"

enum { DAY_S = 86400, SOON_DAYS = 30 };

/* ---- cert list ---- */

/* Describe a certificate by the first prefix that matches its name. */
static const char *purpose(const char *name)
{
	static const struct {
		const char *name, *text;
	} all[] = {
		{ "kube-ca-proof", "for clients of the old kube-ca" },
		{ "kube-ca", "cluster CA" },
		{ "kube-apiserver-requestheader-ca-proof",
		  "for clients of the old CA" },
		{ "kube-apiserver-requestheader-ca",
		  "front proxy CA" },
		{ "kube-apiserver-proxy-client", "API server to extensions" },
		{ "kube-apiserver-etcd-client", "API server to etcd" },
		{ "kube-apiserver", "API server" },
		{ "kube-controller-manager", "controller manager" },
		{ "kube-scheduler", "scheduler" },
		{ "kube-proxy", "kube-proxy of all nodes" },
		{ "kube-admin", "kubectl, as administrator" },
		{ "kube-service-account-token", "service account tokens" },
		{ "kube-etcd-client", "API server to external etcd" },
		{ "kube-etcd-ca", "etcd CA" },
		{ "kube-etcd-", "etcd member" },
		{ "kube-kubelet-", "kubelet, as server" },
		{ "kube-node-", "kubelet of one node" },
		{ "kube-node", "kubelets of all nodes" },
	};

	for (size_t i = 0; i < COUNT(all); i++)
		if (strncmp(name, all[i].name, strlen(all[i].name)) == 0)
			return all[i].text;
	return "";
}

struct line {
	const char *name;
	struct cert_info cert;
	int64_t days;                   /* whole days until it expires */
	const char *state;              /* "ok", "ends soon", "ended" */
};

static int read_line(const struct state_entry *n, int64_t now,
                     struct line *out, struct err *e)
{
	int64_t left;

	out->name = n->name;
	if (cert_read(n->pair.cert.data, n->pair.cert.len, &out->cert, e) < 0)
		return err_wrap(e, "'%s'", n->name);
	left = out->cert.until - now;
	out->days = left / DAY_S;
	if (left <= 0)
		out->state = "ended";
	else if (out->days < SOON_DAYS)
		out->state = "ends soon";
	else
		out->state = "ok";
	return 0;
}

/* The table uses the standard terms; the JSON values must stay as they are. */
static const char *state_text(const struct line *l)
{
	if (strcmp(l->state, "ok") == 0)
		return "";
	return strcmp(l->state, "ended") == 0 ? "expired" : "expiring";
}

static void print_line(const struct line *l, int width)
{
	char day[CLOCK_TEXT], name[ESCAPE_MAX], signer[ESCAPE_MAX];

	clock_format_utc(l->cert.until * CLOCK_NS, day);
	(void)printf("%-*s  %-31s  %-11s  %.10s  %6" PRId64 "  %-9s  %s\n",
	             width, escape_name(l->name, name), purpose(l->name),
	             l->cert.kind, day, l->days, state_text(l),
	             escape_name(l->cert.signer, signer));
}

static void append_line(struct jsonout *o, const struct line *l)
{
	char day[CLOCK_TEXT];

	clock_format_utc(l->cert.until * CLOCK_NS, day);
	jsonout_object(o, NULL);
	jsonout_str(o, "name", l->name);
	jsonout_str(o, "purpose", purpose(l->name));
	jsonout_str(o, "subject", l->cert.name);
	jsonout_str(o, "signer", l->cert.signer);
	jsonout_str(o, "key", l->cert.kind);
	jsonout_str(o, "until", day);
	jsonout_i64(o, "daysLeft", l->days);
	jsonout_str(o, "state", l->state);
	jsonout_end(o);
}

/* Print all certificates, or append them to `o` when that is not NULL. */
static int print_list(const struct state *s, struct jsonout *o, bool *expired,
                      struct err *e)
{
	int64_t now = clock_wall_ns() / CLOCK_NS;
	struct line l;
	int width = 4;

	for (size_t i = 0; i < s->count; i++)
		if ((int)strlen(s->list[i]->name) > width)
			width = (int)strlen(s->list[i]->name);
	if (o == NULL)
		(void)printf("%-*s  %-31s  %-11s  %-10s  %6s  %-9s  %s\n",
		             width, "NAME", "PURPOSE",
		             "KEY", "EXPIRES", "DAYS", "",
		             "SIGNED BY");
	for (size_t i = 0; i < s->count; i++) {
		if (read_line(s->list[i], now, &l, e) < 0)
			return -1;
		*expired = *expired || l.cert.until <= now;
		if (o != NULL)
			append_line(o, &l);
		else
			print_line(&l, width);
	}
	return 0;
}

static int print_list_json(const struct state *s, const char *path,
                           bool *expired, struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_RPC);
	struct jsonout o = JSONOUT_INIT(&text, 1);
	int rc;

	jsonout_object(&o, NULL);
	jsonout_str(&o, "state", path);
	jsonout_list(&o, "certificates");
	rc = print_list(s, &o, expired, e);
	jsonout_end(&o);
	jsonout_end(&o);
	if (rc == 0)
		return cli_print(&text, e);
	buf_close(&text);
	return -1;
}

static int list(const struct settings *s, const char *file, struct err *e)
{
	struct state state = STATE_INIT;
	char path[STATE_FILE_PATH];
	bool expired = false;
	int rc = state_file_read(file, &state, path, e);

	if (rc == 0)
		rc = s->json ? print_list_json(&state, path, &expired, e)
		             : print_list(&state, NULL, &expired, e);
	state_clear(&state);
	if (rc < 0)
		return -1;
	return expired ? err_exit_code(ERR_CORRUPT) : 0;
}

/* ---- cert create ---- */

struct creation {
	const struct settings *settings;
	const char *file;
	struct config config;
	struct cert_pair ca;            /* supplied by the user, or empty */
	int64_t now;
	struct pki_changes changes;
};

static int read_ca(struct creation *j, struct err *e)
{
	const struct settings *s = j->settings;
	const struct external_ca_passphrase phrase = {passphrase_get,
	                                              s->ca_passphrase_file};

	if (s->ca_cert == NULL)
		return 0;
	return external_ca_read(s->ca_cert, s->ca_key, &phrase, j->now, &j->ca,
	                        e);
}

/* Find the certificates that the state lacks. With `make`, also create them and
 * write the state. */
static int update(struct creation *j, bool make, struct err *e)
{
	struct state s = STATE_INIT;
	char path[STATE_FILE_PATH];
	int rc = state_file_read(j->file, &s, path, e);

	pki_changes_clear(&j->changes);
	if (rc < 0 && e->kind == ERR_MISSING)
		rc = state_file_check_new(j->file, e);
	if (rc == 0 && j->ca.cert.len > 0)
		rc = pki_adopt(&s, &j->ca, &j->changes, e);
	if (rc == 0)
		rc = pki_update(&s, &j->config,
		                (enum cert_key)j->settings->key_type, j->now,
		                make, &j->changes, e);
	if (rc == 0 && make && j->changes.count > 0) {
		rc = state_file_path(j->file, path, e);
		if (rc == 0)
			/* This is the locked file's own state, updated. */
			rc = state_write(&s, path, true, e);
	}
	state_clear(&s);
	return rc;
}

static void print_created(const struct creation *j, const char *path)
{
	const struct pki_changes *c = &j->changes;

	if (c->count == 0)
		(void)printf("all certificates are up to date\n");
	for (size_t i = 0; i < c->count; i++)
		(void)printf("%-34s %s\n", c->list[i].name, c->list[i].why);
	if (c->count > 0)
		(void)printf("%s %s\n", j->settings->dry_run ? "not written:"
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
	jsonout_bool(&o, "written", c->count > 0 && !j->settings->dry_run);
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
		              j->settings->ca_cert);
}

static int create(const struct settings *s, const char *file, struct err *e)
{
	struct creation j = {
		.settings = s, .file = file, .config = CONFIG_INIT,
		.ca = CERT_PAIR_INIT, .now = clock_wall_ns() / CLOCK_NS,
		.changes = PKI_CHANGES_INIT,
	};
	struct lock lock = LOCK_INIT;
	char path[STATE_FILE_PATH];
	int rc = state_file_path(file, path, e);

	/* Compare without the lock first: a run that has nothing to do then
	 * writes no file at all. */
	if (rc == 0)
		rc = validate_read(file, &j.config, e);
	if (rc == 0)
		rc = read_ca(&j, e);
	if (rc == 0)
		rc = update(&j, false, e);
	if (rc == 0 && j.changes.count > 0 && !s->dry_run) {
		rc = state_file_lock(file, &lock, e);
		if (rc == 0)
			rc = update(&j, true, e);
		lock_drop(&lock);
	}
	if (rc == 0) {
		warn_of_root(&j);
		if (s->json)
			rc = print_created_json(&j, path, e);
		else
			print_created(&j, path);
	}
	pki_changes_clear(&j.changes);
	cert_pair_clear(&j.ca);
	config_clear(&j.config);
	return rc;
}

/* ---- cert recover: extract a lost state from a snapshot ---- */

/* Never replace an existing state, which may be newer than the snapshot's. A
 * damaged RKE state does not block the recovery, because cluster.lifeboat takes
 * precedence. */
static int check_lost(const char *file, const char *own_path, struct err *e)
{
	struct state s = STATE_INIT;
	char path[STATE_FILE_PATH];
	int rc = state_file_read(file, &s, path, e);

	state_clear(&s);
	if (rc < 0 && (e->kind == ERR_MISSING || strcmp(path, own_path) != 0))
		return 0;
	(void)err_set(e, ERR_REFUSED,
	              "'%s' already exists and is never overwritten",
	              path);
	return err_hint(e, "if the snapshot has the correct keys, move the "
	                "file away first");
}

static int recover(const struct settings *s, const char *file, struct err *e)
{
	struct locator l = backup_flags_locator(&s->backups, false, cli_notice);
	struct state state = STATE_INIT;
	struct lock lock = LOCK_INIT;
	struct snapshot_file from;
	char path[STATE_FILE_PATH];
	int rc;

	if (s->snapshot == NULL)
		return err_set(e, ERR_USAGE, "'cert recover' needs --snapshot");
	if (state_file_path(file, path, e) < 0 ||
	    state_file_lock(file, &lock, e) < 0)
		return -1;
	rc = check_lost(file, path, e);
	if (rc == 0)
		rc = locator_find_file(&l, s->snapshot, &from, e);
	if (rc == 0)
		rc = state_recover(&from, s->identity, &state, e);
	locator_close(&l);
	if (rc == 0)
		rc = state_write(&state, path, false, e);
	if (rc == 0)
		(void)printf("written: %s, with %zu certificates\n", path,
		             state.count);
	state_clear(&state);
	lock_drop(&lock);
	return rc;
}

/* ---- cert rotate ---- */

/* Pods only read the CA certificate when they start. */
static void print_next(void)
{
	(void)printf("the old CA is still trusted; once all pods that use the "
	             "API have restarted, run 'lifeboat cert rotate "
	             "--drop-old-ca'\n");
}

/* All API servers must accept the new key before it signs any token. */
static int rotate_tokens(const struct settings *s, const char *file,
                         struct err *e)
{
	if (up_run(s, file, UP_LEARN_TOKENS, e) < 0 ||
	    up_run(s, file, UP_SIGN_TOKENS, e) < 0)
		return -1;
	if (!s->json)
		(void)printf("tokens signed with the old key are still "
		             "accepted; once all pods have restarted and the "
		             "old token Secrets are deleted, run 'lifeboat "
		             "cert rotate --drop-old-tokens'\n");
	return 0;
}

static int rotate(const struct settings *s, const char *file, struct err *e)
{
	int rc;

	if (s->drop_old_tokens)
		return up_run(s, file, UP_DROP_OLD_TOKENS, e);
	if (strcmp(settings_services[s->service], SETTINGS_TOKENS) == 0)
		return rotate_tokens(s, file, e);
	if (strcmp(settings_services[s->service], SETTINGS_SECRETS) == 0)
		return up_run(s, file, UP_LEARN_SECRETS, e) < 0 ? -1
		       : up_run(s, file, UP_WRITE_SECRETS, e);
	if (s->drop_old_ca)
		/* All hosts must trust the new CA first. */
		return up_run(s, file, UP_PREPARE, e) < 0 ? -1
		       : up_run(s, file, UP_DROP_OLD_CA, e);
	rc = up_run(s, file, s->rotate_ca ? UP_NEW_CA : UP_ROTATE, e);
	if (rc == 0 && s->rotate_ca && !s->json)
		print_next();
	return rc;
}

/* ---- the commands ---- */

static int check_options(const struct settings *s, struct err *e)
{
	if (s->rotate_ca + s->drop_old_ca + s->drop_old_tokens +
	    (s->service != 0) > 1)
		return err_set(e, ERR_USAGE,
		               "--rotate-ca, --drop-old-ca, --drop-old-tokens "
		               "and --service cannot be combined");
	if ((s->ca_cert == NULL) != (s->ca_key == NULL))
		return err_set(e, ERR_USAGE,
		               "--ca-cert and --ca-key must be used together");
	if (s->ca_passphrase_file != NULL && s->ca_key == NULL)
		return err_set(e, ERR_USAGE,
		               "--ca-passphrase-file requires --ca-key");
	return 0;
}

static int run(const struct settings *s,
               int (*action)(const struct settings *s, const char *file,
                             struct err *e))
{
	struct err e = ERR_INIT;
	int rc = check_options(s, &e);

	if (rc == 0)
		rc = action(s, s->cluster_yml, &e);
	return rc < 0 ? provision_fail(&e) : rc;
}

int provision_cmd_cert_list(void *config, int argc, char **argv)
{
	(void)argc;
	(void)argv;
	return run(config, list);
}

int provision_cmd_cert_create(void *config, int argc, char **argv)
{
	(void)argc;
	(void)argv;
	return run(config, create);
}

int provision_cmd_cert_recover(void *config, int argc, char **argv)
{
	(void)argc;
	(void)argv;
	return run(config, recover);
}

int provision_cmd_cert_rotate(void *config, int argc, char **argv)
{
	(void)argc;
	(void)argv;
	return run(config, rotate);
}
