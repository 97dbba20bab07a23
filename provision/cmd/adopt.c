/* adopt.c - `cluster adopt`: start managing a cluster that kubeadm built. */
#include "provision/cmd/commands.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster/certs/pki.h"
#include "cluster/config/kubeadm.h"
#include "cluster/engine/component.h"
#include "cluster/session/custom_files.h"
#include "cluster/session/file_sync.h"
#include "provision/cmd/adopt_api.h"
#include "provision/cmd/adopt_file.h"
#include "provision/cmd/adopt_kubelet.h"
#include "provision/conf/settings.h"
#include "util/base/clock.h"
#include "util/base/interrupt.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"

/* ---- the cluster.yml ---- */

static int write_file(const struct settings *s, const char *file, struct err *e)
{
	struct adopt_api found = ADOPT_API_INIT;
	struct buf text = BUF_INIT(BUF_MAX_CONFIG);
	int rc = adopt_api_read(&found, s->kubeconfig, e);

	if (rc == 0)
		rc = adopt_file_print(&found, s->ssh_user, &text, e);
	if (rc == 0)
		rc = atomic_file_save(file, &text, 0600, 0, e);
	file_wipe(&text);
	adopt_api_clear(&found);
	return rc;
}

/* ---- the keys ---- */

static int read_key(struct fleet_host *h, const char *file, const char *suffix,
                    struct buf *out, struct err *e)
{
	char path[100];

	(void)snprintf(path, sizeof(path), KUBEADM_PKI "%s%s", file, suffix);
	if (file_sync_read_host(h, "", path, out, e) == 0)
		return 0;
	return e->kind != ERR_MISSING ? -1
	       : err_set(e, ERR_MISSING, "%s: %s not found; it is required to "
	                 "issue certificates", h->node->address, path);
}

static int read_ca(struct state *s, struct fleet_host *h,
                   const char *file, const char *name, struct err *e)
{
	struct cert_pair *p = state_add(s, name, e);

	if (p == NULL || read_key(h, file, ".crt", &p->cert, e) < 0 ||
	    read_key(h, file, ".key", &p->key, e) < 0)
		return -1;
	return cert_matches(p) ? 0
	       : err_set(e, ERR_CORRUPT, "%s: " KUBEADM_PKI "%s.key does not "
	                 "match its certificate", h->node->address, file);
}

/* Issue the front proxy client certificate under kubeadm's client name.
 * Extension API servers accept only that name until an API server has published
 * Lifeboat's. */
static int make_proxy_client(struct state *s, struct err *e)
{
	struct cert_spec w = { .name = "front-proxy-client", .client = 1 };
	struct cert_pair *p = state_add(s, "kube-apiserver-proxy-client", e);

	pki_set_validity(&w, clock_wall_ns() / CLOCK_NS);
	return p == NULL ? -1
	                 : cert_issue(&w, state_get(s, PKI_FRONT_CA), p, e);
}

static int read_keys(struct session *session, struct fleet_host *h,
                     struct err *e)
{
	struct state *s = &session->state;
	struct cert_pair *tokens;

	if (read_ca(s, h, "ca", PKI_CA, e) < 0 ||
	    read_ca(s, h, "front-proxy-ca", PKI_FRONT_CA, e) < 0 ||
	    read_ca(s, h, "etcd/ca", PKI_ETCD_CA, e) < 0 ||
	    make_proxy_client(s, e) < 0 ||
	    (tokens = state_add(s, PKI_TOKENS, e)) == NULL)
		return -1;
	s->hardening.loopback = 1;
	return read_key(h, "sa", ".key", &tokens->key, e);
}

/* Refuse if the API server's encryption configuration is at the path that
 * Lifeboat manages. Lifeboat would overwrite it and lose the keys in it. */
static int check_secrets(struct fleet_host *h, struct err *e)
{
	struct observed api = OBSERVED_INIT;
	int rc = component_read(h, "kube-apiserver", &api, e);
	const char *file = rc < 0 ? NULL : strvec_get(
		&api.list[0].args, "--encryption-provider-config");

	if (file != NULL && strcmp(file, "/etc/kubernetes/ssl/encryption.yaml")
	    == 0)
		rc = err_set(e, ERR_REFUSED, "Lifeboat would overwrite %s: "
		             "rename the file first", file);
	observed_clear(&api);
	return rc;
}

static int import_keys(const struct settings *s, const char *file,
                       struct err *e)
{
	const struct fleet_options o = {
		.accept_new = s->accept_new_hosts,
		.stop = interrupt_by_signal(),
	};
	struct session session = SESSION_INIT;
	struct fleet_host *etcd_host = NULL;
	char path[STATE_FILE_PATH] = "";
	_Bool changed = 0;
	int rc = session_read(&session, file, e);

	session.events.json = s->json;
	if (rc == 0)
		rc = session_connect(&session, &o, e);
	if (rc == 0 && fleet_failure(&session.fleet, ~0U, e) < 0)
		rc = err_wrap(e, "each host needs sshd, and Docker or sudo");
	for (size_t i = 0; rc == 0 && etcd_host == NULL &&
	     i < session.fleet.count; i++)
		if ((session.c.nodes[i].roles & CONFIG_ETCD) != 0)
			etcd_host = &session.fleet.hosts[i];
	if (rc == 0 && etcd_host == NULL)
		rc = err_set(e, ERR_USAGE, "no node has the etcd role");
	if (rc == 0 && (check_secrets(etcd_host, e) < 0 ||
	                read_keys(&session, etcd_host, e) < 0 ||
	                adopt_kubelet_keep_flags(&session, e) < 0 ||
	                custom_files_collect(&session, &changed, e) < 0))
		rc = -1;
	if (rc == 0)
		rc = session_settle(&session, CERT_RSA_2048, path, e);
	session_close(&session);
	return rc;
}

/* ---- the command ---- */

static int adopt(const struct settings *s, const char *file, struct err *e)
{
	struct state state = STATE_INIT;
	char path[STATE_FILE_PATH];

	if (state_file_read(file, &state, path, e) == 0) {
		state_clear(&state);
		return err_set(e, ERR_REFUSED,
		               "'%s' already contains the state of a cluster",
		               path);
	}
	if (e->kind != ERR_MISSING)
		return -1;
	/* An existing file is from an earlier attempt, and may have been
	 * edited. */
	if (access(file, F_OK) < 0 && s->kubeconfig == NULL)
		return err_set(e, ERR_USAGE, "--kubeconfig is required");
	if (access(file, F_OK) < 0 && write_file(s, file, e) < 0)
		return -1;
	return import_keys(s, file, e) == 0 ? 0
	       : err_hint(e,
	                  "'%s' was written: correct its users, SSH keys and "
	                  "addresses if necessary, and run the command again",
	                  file);
}

int provision_cmd_adopt(void *config, int argc, char **argv)
{
	const struct settings *s = config;
	const char *file = s->cluster_yml;
	struct lock lock = LOCK_INIT;
	struct err e = ERR_INIT;
	int rc = state_file_lock(file, &lock, &e) < 0 ? -1
	                                              : adopt(config, file, &e);

	(void)argc;
	(void)argv;
	lock_drop(&lock);
	if (rc < 0)
		return provision_fail(&e);
	if (s->json) {
		reporter_end(&(struct reporter){ .json = 1 }, NULL, "done");
		return 0;
	}
	(void)printf("wrote '%s' and its state file; review it, then run:\n  "
	             "lifeboat cluster up --cluster %s\nThis starts the "
	             "snapshots and restarts the components one at a time.\n",
	             file, file);
	return 0;
}
