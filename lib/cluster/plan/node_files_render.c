/* node_files_render.c - render configuration files from cluster.yml. */
#include "cluster/plan/node_files_render.h"

#include "cluster/config/engine_traits.h"
#include "cluster/config/kubeadm.h"
#include "cluster/config/yaml_json.h"
#include "cluster/plan/desired_builder.h"
#include "cluster/plan/node_files_s3.h"
#include "util/base/base64.h"
#include "util/files/file.h"
#include "util/formats/yamlout.h"

/* ---- Kubernetes objects from cluster.yml ---- */

/* Write apiVersion and kind, followed by the other keys of `map`. */
static void write_kind(struct buf *out, const char *version, const char *kind,
                       const struct yaml_node *map)
{
	struct jsonout o = JSONOUT_INIT(out, 1);

	jsonout_object(&o, NULL);
	jsonout_str(&o, "apiVersion", version);
	jsonout_str(&o, "kind", kind);
	yaml_json_put_fields(&o, map);
	jsonout_end(&o);
}

void node_files_render_audit(const struct node_files_render *t, struct buf *out)
{
	const struct yaml_node *policy = config_find(
		t->c, "services.kube-api.audit_log.configuration.policy");

	if (policy != NULL)
		write_kind(out, "audit.k8s.io/v1", "Policy", policy);
	else
		buf_puts(out, "apiVersion: audit.k8s.io/v1\n"
		         "kind: Policy\n"
		         "rules:\n"
		         "- level: Metadata\n");
}

bool node_files_render_encryption(const struct node_files_render *t,
                                  struct buf *out)
{
	const struct yaml_node *own = config_find(
		t->c, "services.kube-api.secrets_encryption_config."
		"custom_config");

	if (own != NULL)
		write_kind(out, "apiserver.config.k8s.io/v1",
		           "EncryptionConfiguration", own);
	return own != NULL;
}

/* ---- admission ---- */

static bool has_plugin(const struct yaml_node *n, const char *name)
{
	while (n != NULL && strcmp(config_text_in(n, "name", ""), name) != 0)
		n = n->next;
	return n != NULL;
}

static void write_rate_limit(const struct node_files_render *t,
                             struct jsonout *o)
{
	const struct yaml_node *limits = config_find(
		t->c, "services.kube-api.event_rate_limit.configuration."
		"limits");

	jsonout_object(o, NULL);
	jsonout_str(o, "name", "EventRateLimit");
	jsonout_object(o, "configuration");
	jsonout_str(o, "apiVersion",
	            "eventratelimit.admission.k8s.io/v1alpha1");
	jsonout_str(o, "kind", "Configuration");
	if (limits != NULL) {
		yaml_json_put(o, "limits", limits);
	} else {
		jsonout_list(o, "limits");
		jsonout_object(o, NULL);
		jsonout_str(o, "type", "Server");
		jsonout_u64(o, "qps", 5000);
		jsonout_u64(o, "burst", 20000);
		jsonout_end(o);
		jsonout_end(o);
	}
	jsonout_end(o);
	jsonout_end(o);
}

static void write_restricted(const struct node_files_render *t,
                             struct jsonout *o)
{
	static const char *const modes[][2] = {
		{ "enforce", "enforce-version" }, { "audit", "audit-version" },
		{ "warn", "warn-version" },
	};

	jsonout_object(o, NULL);
	jsonout_str(o, "name", "PodSecurity");
	jsonout_object(o, "configuration");
	jsonout_str(o, "apiVersion", t->k->version.minor >= 25
	            ? "pod-security.admission.config.k8s.io/v1"
	            : "pod-security.admission.config.k8s.io/v1beta1");
	jsonout_str(o, "kind", "PodSecurityConfiguration");
	jsonout_object(o, "defaults");
	for (int i = 0; i < 3; i++) {
		jsonout_str(o, modes[i][0], "restricted");
		jsonout_str(o, modes[i][1], "latest");
	}
	jsonout_end(o);
	jsonout_object(o, "exemptions");
	jsonout_list(o, "namespaces");
	jsonout_str(o, NULL, "ingress-nginx");
	jsonout_str(o, NULL, "kube-system");
	jsonout_end(o);
	jsonout_end(o);
	jsonout_end(o);
	jsonout_end(o);
}

void node_files_render_admission(const struct node_files_render *t,
                                 struct buf *out)
{
	const struct yaml_node *own = config_first(
		t->c, "services.kube-api.admission_configuration.plugins");
	struct jsonout o = JSONOUT_INIT(out, 1);

	jsonout_object(&o, NULL);
	jsonout_str(&o, "apiVersion", "apiserver.config.k8s.io/v1");
	jsonout_str(&o, "kind", "AdmissionConfiguration");
	jsonout_list(&o, "plugins");
	for (const struct yaml_node *n = own; n != NULL; n = n->next)
		yaml_json_put(&o, NULL, n);
	if (config_bool(t->c, "services.kube-api.event_rate_limit.enabled") &&
	    !has_plugin(own, "EventRateLimit"))
		write_rate_limit(t, &o);
	if (strcmp(config_text(t->c, "services.kube-api."
	                       "pod_security_configuration"), "restricted") == 0
	    && !has_plugin(own, "PodSecurity"))
		write_restricted(t, &o);
	jsonout_end(&o);
	jsonout_end(&o);
}

/* ---- kubeconfigs ---- */

void node_files_render_kubeconfig(const char *name, struct buf *out)
{
	buf_printf(out, "apiVersion: v1\n"
	           "kind: Config\n"
	           "clusters:\n"
	           "- name: local\n"
	           "  cluster:\n"
	           "    server: https://127.0.0.1:6443\n"
	           "    certificate-authority: " DESIRED_SSL "kube-ca.pem\n"
	           "users:\n"
	           "- name: %s-local\n"
	           "  user:\n"
	           "    client-certificate: " DESIRED_SSL "%s.pem\n"
	           "    client-key: " DESIRED_SSL "%s-key.pem\n"
	           "contexts:\n"
	           "- name: local\n"
	           "  context: {cluster: local, user: %s-local}\n"
	           "current-context: local\n", name, name, name, name);
}

void node_files_render_webhook(const struct node_files_render *t,
                               struct buf *out)
{
	const char *own = config_text(t->c,
	                              "authentication.webhook.config_file");

	buf_puts(out, own[0] != '\0' ? own :
	         "apiVersion: v1\n"
	         "kind: Config\n"
	         "clusters:\n"
	         "- name: webhook\n"
	         "  cluster: {server: \"http://127.0.0.1:6440/v1/"
	         "authenticate\"}\n"
	         "users:\n"
	         "- name: webhook\n"
	         "contexts:\n"
	         "- name: webhook\n"
	         "  context: {cluster: webhook, user: webhook}\n"
	         "current-context: webhook\n");
}

/* ---- snapshots ---- */

/* RKE's `retention` is a count in backup_config, and otherwise a duration. */
static void write_rules(const struct node_files_render *t, struct buf *out)
{
	static const char backup[] = "services.etcd.backup_config";

	if (config_find(t->c, backup) == NULL) {
		buf_printf(out, "creation: \"%s\"\nretention: {age: \"%s\"}\n",
		           config_text(t->c, "services.etcd.creation"),
		           config_text(t->c, "services.etcd.retention"));
		return;
	}
	buf_printf(out, "creation: %lldh\nretention: {count: %lld, age: 0}\n",
	           config_number(t->c, "services.etcd.backup_config."
	                         "interval_hours"),
	           config_number(t->c, "services.etcd.backup_config."
	                         "retention"));
}

static void write_recipients(const struct node_files_render *t, struct buf *out)
{
	const struct yaml_node *n = config_first(t->c,
	                                         "services.etcd.recipients");

	if (n == NULL)
		return;
	buf_puts(out, "recipients:\n");
	for (; n != NULL; n = n->next)
		buf_printf(out, "  - %s\n", n->text);
	if (t->c->hardening.signs_backups)
		buf_puts(out, "signing_key_file: " NODE_FILES_SIGNING_PATH
		         "\n");
}

/* The daemon authenticates with the member's own certificate. */
static void write_keys(const struct node_files_render *t, struct buf *out)
{
	char cert[160];

	desired_builder_etcd_cert(t->node, cert);
	if (engine_traits(t->k->engine)->uses_kubeadm_pki)
		buf_puts(out, "cacert: " KUBEADM_PKI "etcd/ca.crt\n"
		         "cert: " KUBEADM_PKI "etcd/server.crt\n"
		         "key: " KUBEADM_PKI "etcd/server.key\n");
	else
		buf_printf(out, "cacert: %s\ncert: %s.pem\nkey: %s-key.pem\n",
		           desired_builder_etcd_ca(t->c), cert, cert);
}

void node_files_render_snapshotd(const struct node_files_render *t,
                                 struct buf *out)
{
	static const char extra[] = "services.etcd.extra_snapshot_after";

	buf_printf(out, "# Made from the cluster.yml, which is the place to "
	           "change it.\n"
	           "endpoints: \"https://%s:2379\"\n", t->node->internal);
	write_keys(t, out);
	buf_printf(out, "node: \"%s\"\n"
	           "cluster_config: /etc/kubernetes/lifeboat/cluster.yml\n"
	           "cluster_state: /etc/kubernetes/lifeboat/cluster.lifeboat\n",
	           t->node->name);
	write_rules(t, out);
	write_recipients(t, out);
	if (config_find(t->c, "services.etcd.pitr_window") != NULL)
		yamlout_line(out, "changes:\n  keep",
		             config_text(t->c, "services.etcd.pitr_window"));
	if (config_find(t->c, "services.etcd.reserve") != NULL)
		yamlout_line(out, "reserve",
		             config_text(t->c, "services.etcd.reserve"));
	if (config_find(t->c, extra) != NULL)
		yamlout_line(out, "extra_snapshot_after",
		             config_text(t->c, extra));
	if (config_bool(t->c, "services.etcd.low_priority"))
		buf_puts(out, "gentle: true\n");
	/* The comment names the image, so that an etcd upgrade changes the file
	 * and the daemon rereads it. */
	if (config_find(t->c, "services.etcd.drill") != NULL)
		buf_printf(out, "drill:  # with the etcd of %s\n"
		           "  every: \"%s\"\n  etcd: " DESIRED_ETCD "\n",
		           t->k->images[K8S_RELEASE_ETCD],
		           config_text(t->c, "services.etcd.drill"));
	node_files_s3_config(t, out);
}

/* ---- for the kubelet ---- */

void node_files_render_groups(const struct node_files_render *, struct buf *out)
{
	buf_puts(out, desired_worker_groups());
}

static void write_password(struct jsonout *o, const char *url, const char *user,
                           const char *password)
{
	AUTO(file_wipe) struct buf plain = BUF_INIT(BUF_MAX_LINE);
	AUTO(file_wipe) struct buf coded = BUF_INIT(BUF_MAX_LINE);

	buf_printf(&plain, "%s:%s", user, password);
	if (plain.data != NULL)
		base64_encode(&coded, plain.data, plain.len, false);
	/* Docker Hub has a special key in config.json. */
	jsonout_object(o, strcmp(url, "docker.io") == 0
	                  ? "https://index.docker.io/v1/" : url);
	jsonout_str(o, "auth", coded.data);
	jsonout_end(o);
}

bool node_files_render_registries(const struct config *c, struct buf *out)
{
	const struct yaml_node *n = config_first(c, "private_registries");
	struct jsonout o = JSONOUT_INIT(out, 1);
	bool any = false;

	jsonout_object(&o, NULL);
	jsonout_object(&o, "auths");
	for (; n != NULL; n = n->next) {
		const char *user = config_text_in(n, "user", "");

		if (user[0] == '\0')
			continue;
		write_password(&o, config_text_in(n, "url", "docker.io"), user,
		               config_text_in(n, "password", ""));
		any = true;
	}
	jsonout_end(&o);
	jsonout_end(&o);
	return any;
}
