/* adopt.c - `cluster adopt`: start managing a cluster that kubeadm built. */

#include "cluster/certs/pki.h"
#include "cluster/config/kubeadm.h"
#include "cluster/config/service_settings.h"
#include "cluster/config/yaml_json.h"
#include "cluster/engine/component.h"
#include "cluster/session/cluster_flags.h"
#include "cluster/session/custom_files.h"
#include "cluster/session/file_sync.h"
#include "cluster/session/session.h"
#include "provision/cmd/adopt.h"
#include "util/base/clock.h"
#include "util/base/str.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"
#include "util/formats/yamlout.h"

struct adopt_flags {
	struct cluster_flags cluster;
	char *kubeconfig, *ssh_user;
	bool json;
};

static const struct cli_opt opts[] = {
	{ .name = "kubeconfig", CLI_PATH_FIELD(adopt_flags, kubeconfig),
	  .arg = "FILE",
	  .help = "an administrator's kubeconfig, such as "
	  "/etc/kubernetes/admin.conf from a control plane node" },
	{ .name = "ssh-user", CLI_FIELD(adopt_flags, ssh_user), .dflt = "root",
	  .arg = "NAME",
	  .help = "SSH user on the hosts; needs Docker or sudo" },
	{ CLI_GROUP(cluster_flags, adopt_flags, cluster) },
	{ CLI_JSON(adopt_flags) },
	{ .name = NULL },
};

static int write_file(const struct adopt_flags *s, const char *file,
                      struct err *e)
{
	AUTO(adopt_api_clear) struct adopt_api found = ADOPT_API_INIT;
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_CONFIG);

	if (adopt_api_read(&found, s->kubeconfig, e) < 0 ||
	    adopt_file_print(&found, s->ssh_user, &text, e) < 0)
		return -1;
	return atomic_file_save(file, &text, 0600, false, e);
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
	struct cert_spec w = { .name = "front-proxy-client", .client = true };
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
	s->hardening.loopback = true;
	return read_key(h, "sa", ".key", &tokens->key, e);
}

/* Refuse if the API server's encryption configuration is at the path that
 * Lifeboat manages. Lifeboat would overwrite it and lose the keys in it. */
static int check_secrets(struct fleet_host *h, struct err *e)
{
	AUTO(observed_clear) struct observed api = OBSERVED_INIT;
	int rc = component_read(h, "kube-apiserver", &api, e);
	const char *file = rc < 0 ? NULL : strvec_get(
		&api.list[0].args, "--encryption-provider-config");

	if (file != NULL && strcmp(file, "/etc/kubernetes/ssl/encryption.yaml")
	    == 0)
		rc = err_set(e, ERR_REFUSED, "Lifeboat would overwrite %s: "
		             "rename the file first", file);
	return rc;
}

/* ---- the kubelets' flags, which only the hosts show ---- */

static void name_of(const char *flag, char out[160])
{
	(void)snprintf(out, 160, "%.*s", (int)strcspn(flag, "="), flag);
}

static bool is_in_file(const struct config *c, const struct config_node *node,
                       const char *name)
{
	return yaml_get(service_settings_find(c, node, "kubelet", "extra_args"),
	                name) != NULL;
}

/* Return false for flags whose path is a cgroup, or a directory that the
 * kubelet creates. */
static bool names_files(const char *name)
{
	return strstr(name, "cgroup") == NULL &&
	       !str_list_has("cert-dir root-dir volume-plugin-dir", " ", name);
}

/* Add `word` to `out` as "name=value", unless the plan already covers it. */
static int add_flag(const struct session *session, const struct fleet_host *h,
                    const struct desired_container *planned, const char *word,
                    struct strvec *out, struct err *e)
{
	const char *value = strchr(word, '=');
	char name[160];

	if (!str_has_prefix(word, "--"))
		return err_set(e, ERR_REFUSED, "%s: a kubelet flag in "
		               "kubeadm-flags.env is not written as "
		               "--name=value", h->node->address);
	name_of(word + 2, name);
	if (strvec_has(&planned->args, word) ||
	    str_list_has("hostname-override pod-infra-container-image", " ",
	                 name) ||
	    is_in_file(&session->c, NULL, name) ||
	    is_in_file(&session->c, h->node, name))
		return 0;
	if (strvec_get(out, name) != NULL)
		return err_set(e, ERR_REFUSED, "%s: kubeadm-flags.env repeats "
		               "--%.60s: combine the values into one flag",
		               h->node->address, name);
	strvec_add(out, "%s=%s", name, value == NULL ? "true" : value + 1);
	if (value != NULL && value[1] == '/' && names_files(name))
		reporter_warn(&session->events, h->node->address, "the kubelet "
		              "flag --%.60s refers to %.200s, which snapshots "
		              "do not contain; copy it to a new host before "
		              "you rebuild the node", name, value + 1);
	return strvec_check(out, e);
}

static int read_flags(const struct session *session, struct fleet_host *h,
                      struct strvec *out, struct err *e)
{
	AUTO(observed_clear) struct observed kubelet = OBSERVED_INIT;
	AUTO(desired_clear) struct desired d = { .count = 0 };

	if (component_read(h, "kubelet", &kubelet, e) < 0 ||
	    desired_node(&session->c, &session->k, h->number, &d, e) < 0)
		return -1;
	for (size_t i = 1; i < kubelet.list[0].args.count; i++)
		if (add_flag(session, h, desired_find(&d, "kubelet"),
		             kubelet.list[0].args.list[i], out, e) < 0)
			return -1;
	return 0;
}

/* A node that is added later gets the shared flags. */
static bool is_shared(const struct config *c, const struct strvec *by_node,
                      const char *flag)
{
	for (size_t i = 0; i < c->count; i++)
		if (!strvec_has(&by_node[i], flag))
			return false;
	if (c->count == 1 && adopt_pod_has_address(flag, c->nodes[0].internal))
		return false;
	return !str_has_prefix(flag, "provider-id=");
}

/* ---- rewriting the file ---- */

/* Copy the members of `map` except `skip`, and add `flags` to the map at `path`
 * below it. `map` and `skip` may be NULL. */
static void put_members(struct jsonout *o, const struct yaml_node *map,
                        const char *skip, const char *const *path,
                        const struct strvec *flags)
{
	const char *next = flags->count > 0 ? path[0] : NULL;
	char name[160];

	for (const struct yaml_node *n = map == NULL ? NULL : map->first;
	     n != NULL; n = n->next)
		if ((next == NULL || strcmp(n->key, next) != 0) &&
		    (skip == NULL || strcmp(n->key, skip) != 0))
			yaml_json_put(o, n->key, n);
	if (next != NULL) {
		jsonout_object(o, next);
		put_members(o, yaml_get(map, next), NULL, path + 1, flags);
		jsonout_end(o);
		return;
	}
	for (size_t i = 0; i < flags->count; i++) {
		name_of(flags->list[i], name);
		jsonout_str(o, name, strchr(flags->list[i], '=') + 1);
	}
}

/* Copy the top level of the file with the flags that `node` shares with all
 * others, or else the entry of that node with its remaining flags. */
static void put_with_flags(struct jsonout *o, const struct config *c,
                           const struct strvec *by_node, size_t node,
                           bool shared)
{
	static const char *const path[] = {
		"services", "kubelet", "extra_args", NULL,
	};
	AUTO(strvec_clear) struct strvec flags = STRVEC_INIT;

	for (size_t i = 0; i < by_node[node].count; i++)
		if (is_shared(c, by_node, by_node[node].list[i]) == shared)
			strvec_add(&flags, "%s", by_node[node].list[i]);
	put_members(o, shared ? yaml_root(c->file) : c->nodes[node].at,
	            shared ? "nodes" : NULL, path, &flags);
	o->b->failed |= flags.failed;
}

static int print(const struct config *c, const struct strvec *by_node,
                 struct buf *out, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_CONFIG);
	struct jsonout o = JSONOUT_INIT(&text, 0);
	AUTO_JSON struct json *all = NULL;

	jsonout_object(&o, NULL);
	put_with_flags(&o, c, by_node, 0, true);
	jsonout_list(&o, "nodes");
	for (size_t i = 0; i < c->count; i++) {
		jsonout_object(&o, NULL);
		put_with_flags(&o, c, by_node, i, false);
		jsonout_end(&o);
	}
	jsonout_end(&o);
	jsonout_end(&o);
	if (buf_check(&text, e) < 0 || json_parse_buf(&all, &text, e) < 0)
		return -1;
	yamlout_json(out, all, NULL);
	return buf_check(out, e);
}

static int rewrite(const struct session *session, const struct strvec *by_node,
                   struct err *e)
{
	AUTO(file_wipe) struct buf old = BUF_INIT(BUF_MAX_CONFIG);
	AUTO(file_wipe) struct buf new = BUF_INIT(BUF_MAX_CONFIG);
	char backup[PATH_MAX];

	(void)snprintf(backup, sizeof(backup), "%.4000s.orig", session->file);
	/* The original is saved first, and replaces no earlier copy. */
	for (unsigned n = 2; access(backup, F_OK) == 0; n++)
		(void)snprintf(backup, sizeof(backup), "%.4000s.orig.%u",
		               session->file, n);
	if (print(&session->c, by_node, &new, e) < 0 ||
	    file_read(session->file, &old, e) < 0 ||
	    atomic_file_save(backup, &old, 0600, false, e) < 0 ||
	    atomic_file_save(session->file, &new, 0600, true, e) < 0)
		return -1;
	reporter_change(&session->events, NULL, session->file,
	                "adding the kubelets' flags");
	return 0;
}

/* Add the flags that `up` would otherwise drop or change to the session's
 * cluster.yml. The file is rewritten only if there are any, and the previous
 * one is then kept as FILE.orig. `session` still has the previous contents. */
static int keep_kubelet_flags(struct session *session, struct err *e)
{
	size_t count = session->c.count, found = 0;
	AUTO_FREE struct strvec *by_node = calloc(count, sizeof(*by_node));
	int rc = 0;

	if (by_node == NULL)
		return err_nomem(e);
	for (size_t i = 0; rc == 0 && i < count; i++) {
		rc = read_flags(session, &session->fleet.hosts[i], &by_node[i],
		                e);
		found += by_node[i].count;
	}
	if (rc == 0 && found > 0)
		rc = rewrite(session, by_node, e);
	for (size_t i = 0; i < count; i++)
		strvec_clear(&by_node[i]);
	return rc;
}

static int import_keys(const struct adopt_flags *s, const char *file,
                       struct err *e)
{
	const struct fleet_options o = cluster_flags_fleet(&s->cluster, false);
	AUTO(session_close) struct session session = SESSION_INIT;
	struct fleet_host *etcd_host = NULL;
	char path[STATE_FILE_PATH] = "";
	bool changed = false;

	session.events.json = s->json;
	if (session_read(&session, file, e) < 0 ||
	    session_connect(&session, &o, e) < 0)
		return -1;
	if (fleet_failure(&session.fleet, ~0U, e) < 0)
		return err_wrap(e, "each host needs sshd, and Docker or sudo");
	for (size_t i = 0; etcd_host == NULL && i < session.fleet.count; i++)
		if ((session.c.nodes[i].roles & CONFIG_ETCD) != 0)
			etcd_host = &session.fleet.hosts[i];
	if (etcd_host == NULL)
		return err_set(e, ERR_USAGE, "no node has the etcd role");
	if (check_secrets(etcd_host, e) < 0 ||
	    read_keys(&session, etcd_host, e) < 0 ||
	    keep_kubelet_flags(&session, e) < 0 ||
	    custom_files_collect(&session, &changed, e) < 0)
		return -1;
	return session_settle(&session, CERT_RSA_2048, path, e);
}

/* ---- the command ---- */

static int adopt(const struct adopt_flags *s, const char *file, struct err *e)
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

static int cmd_adopt(struct cli *cli, struct err *e)
{
	const struct adopt_flags *s = cli->options;
	const char *file = s->cluster.file;
	AUTO(lock_drop) struct lock lock = LOCK_INIT;

	if (state_file_lock(file, &lock, e) < 0 || adopt(s, file, e) < 0)
		return -1;
	if (s->json) {
		reporter_end(&(struct reporter){ .json = true }, NULL, "done");
		return 0;
	}
	(void)printf("wrote '%s' and its state file; review it, then run:\n  "
	             "lifeboat cluster up --cluster %s\nThis starts the "
	             "snapshots and restarts the components one at a time.\n",
	             file, file);
	return 0;
}

const struct cli_cmd provision_cmd_adopt = {
	.name = "cluster adopt",
	.help = "create a cluster.yml for a kubeadm cluster",
	.example = "lifeboat cluster adopt --kubeconfig admin.conf",
	.text = "The nodes and the configuration are read from the API server "
	"with --kubeconfig. The CA keys are copied from a control plane node "
	"over SSH into cluster.lifeboat. The hosts need Docker or passwordless "
	"sudo. Nothing in the cluster changes until you run 'lifeboat cluster "
	"up'.",
	.opts = opts, .size = sizeof(struct adopt_flags), .run = cmd_adopt,
};
