/* node_files.c - derive a node's files from the arguments of its containers. */
#include "cluster/plan/node_files.h"

#include "cluster/certs/pki.h"
#include "cluster/config/engine_traits.h"
#include "cluster/config/kubeadm.h"
#include "cluster/config/type_check.h"
#include "cluster/config/yaml_json.h"
#include "cluster/plan/desired_builder.h"
#include "cluster/plan/node_files_kubeadm.h"
#include "cluster/plan/node_files_render.h"
#include "cluster/plan/node_files_s3.h"
#include "util/base/array.h"
#include "util/base/str.h"
#include "util/files/file.h"

#define DIRECTORY "/etc/kubernetes/"
#define OWN DIRECTORY "lifeboat/"
#define KUBECONFIG DESIRED_SSL "kubecfg-"

struct lister {
	struct node_files_render text;
	struct node_files *out;
};

/* The configuration file of the cloud provider. */

/* "virtual_center" is the section "VirtualCenter". */
static void write_camel(struct buf *out, const char *key)
{
	bool upper = true;
	char c;

	for (; *key != '\0'; key++) {
		c = upper ? (char)toupper((unsigned char)*key) : *key;
		upper = *key == '_';
		if (!upper)
			buf_append(out, &c, 1);
	}
}

static void write_quoted(struct buf *out, const char *text)
{
	buf_puts(out, "\"");
	for (; *text != '\0'; text++)
		if (*text == '\n')
			buf_puts(out, "\\n");
		else if (*text == '"' || *text == '\\')
			buf_printf(out, "\\%c", *text);
		else
			buf_append(out, text, 1);
	buf_puts(out, "\"");
}

/* AWS keys have no dashes and are case-insensitive. */
static void write_values(struct buf *out, const struct yaml_node *map,
                         bool dashes)
{
	for (const struct yaml_node *n = map->first; n != NULL; n = n->next) {
		if (n->kind != YAML_SCALAR || type_check_is_empty(n))
			continue;
		for (const char *c = n->key; *c != '\0'; c++)
			if (dashes || *c != '-')
				buf_append(out, c, 1);
		buf_puts(out, " = ");
		write_quoted(out, n->text);
		buf_puts(out, "\n");
	}
}

static void write_section(struct buf *out, const struct yaml_node *section,
                          const struct yaml_node *values, bool dashes)
{
	buf_puts(out, "[");
	write_camel(out, section->key);
	if (values != section) {
		buf_puts(out, " ");
		write_quoted(out, values->key);
	}
	buf_puts(out, "]\n");
	write_values(out, values, dashes);
}

static void write_ini(struct buf *out, const struct yaml_node *map, bool dashes)
{
	for (const struct yaml_node *s = map->first; s != NULL; s = s->next) {
		if (s->kind != YAML_MAP || type_check_is_empty(s))
			continue;
		/* A map contains either values or one map per subsection. */
		if (s->first->kind != YAML_MAP)
			write_section(out, s, s, dashes);
		for (const struct yaml_node *n = s->first;
		     n != NULL && n->kind == YAML_MAP; n = n->next)
			write_section(out, s, n, dashes);
	}
}

/* Append `cloud_provider` in the provider's format: INI, JSON for Azure, or the
 * user's literal text. The result contains passwords. */
static void node_files_cloud(const struct node_files_render *t, struct buf *out)
{
	static const struct {
		const char *key;
		bool dashes;
	} ini[] = {
		{ "cloud_provider.awsCloudProvider", false },
		{ "cloud_provider.openstackCloudProvider", true },
		{ "cloud_provider.vsphereCloudProvider", true },
	};
	const struct yaml_node *azure = config_find(
		t->c, "cloud_provider.azureCloudProvider");

	buf_puts(out, config_text(t->c, "cloud_provider.customCloudProvider"));
	buf_puts(out, config_text(t->c, "cloud_provider."
	                          "harvesterCloudProvider.cloud_config"));
	if (azure != NULL)
		yaml_json_print(azure, out);
	for (size_t i = 0; i < COUNT(ini); i++) {
		const struct yaml_node *map = config_find(t->c, ini[i].key);

		if (map != NULL)
			write_ini(out, map, ini[i].dashes);
	}
}

/* The files other than certificates, and the functions that render them. */
static const struct {
	const char *path;
	enum node_files_kind kind;
	bool secret;
	void (*write)(const struct node_files_render *t, struct buf *out);
} known[] = {
	{DIRECTORY "admission.yaml", NODE_FILES_TEXT, false,
         node_files_render_admission},
	{DIRECTORY "audit-policy.yaml", NODE_FILES_TEXT, false,
         node_files_render_audit},
	{DIRECTORY "cloud-config", NODE_FILES_TEXT, true, node_files_cloud},
	{DIRECTORY "kube-api-authn-webhook.yaml", NODE_FILES_TEXT, true,
         node_files_render_webhook},
	{OWN "cluster.lifeboat", NODE_FILES_STATE, true, NULL},
	{OWN "cluster.yml", NODE_FILES_CLUSTER, true, NULL},
	{NODE_FILES_SIGNING_PATH, NODE_FILES_SIGNING_KEY, true, NULL},
	{NODE_FILES_S3_CA, NODE_FILES_TEXT, false, node_files_s3_ca},
	{NODE_FILES_S3_KEYS, NODE_FILES_TEXT, true, node_files_s3_keys},
	{NODE_FILES_S3_PROXY, NODE_FILES_TEXT, true, node_files_s3_proxy},
	{DESIRED_GROUPS, NODE_FILES_TEXT, false, node_files_render_groups},
	{DESIRED_SNAPSHOTD, NODE_FILES_TEXT, false,
	  node_files_render_snapshotd},
	{DESIRED_SSL "encryption.yaml", NODE_FILES_ENCRYPTION, true, NULL},
};
enum { KNOWN = COUNT(known) };

static struct node_files_entry *add(const struct lister *j, const char *path,
                                    struct err *e)
{
	struct node_files *f = j->out;
	struct node_files_entry *n;

	if (ARRAY_RESERVE(f->list, f->count, f->room, e) < 0)
		return NULL;
	n = &f->list[f->count++];
	*n = (struct node_files_entry){ .text = BUF_INIT(BUF_MAX_TEXT) };
	STR_COPY(n->path, path);
	return n;
}

/* Map a PEM file to its state entry. "kube-node-key.pem" is the key of this
 * host's own entry, or of "kube-node" in a state that RKE created. */
static void set_pem(const struct lister *j, struct node_files_entry *n)
{
	const char *name = n->path + strlen(DESIRED_SSL);
	size_t len = strlen(name) - strlen(".pem");
	bool key = len > 4 && strncmp(name + len - 4, "-key", 4) == 0;

	n->kind = key ? NODE_FILES_KEY : NODE_FILES_CERT;
	n->secret = key;
	len -= key ? 4 : 0;
	if (str_equals("kube-node", name, len))
		pki_host_name("kube-node", j->text.node, n->name);
	else
		str_copy_upto(n->name, sizeof(n->name), name, len);
}

static int set_kubeconfig(struct node_files_entry *n, struct err *e)
{
	char name[160];

	STR_COPY(name, n->path + strlen(KUBECONFIG));
	name[strlen(name) - strlen(".yaml")] = '\0';
	node_files_render_kubeconfig(name, &n->text);
	return buf_check(&n->text, e);
}

/* Return the row of `path`, or KNOWN if there is none. */
static size_t find_known(const char *path)
{
	size_t i = 0;

	while (i < KNOWN && strcmp(known[i].path, path) != 0)
		i++;
	return i;
}

/* `s` is the first entry of a `services` map, or NULL. */
static bool is_in_extra_args(const struct yaml_node *s, const char *path)
{
	for (; s != NULL; s = s->next)
		for (const struct yaml_node *n = yaml_first(s, "extra_args");
		     n != NULL; n = n->next)
			if (n->kind == YAML_SCALAR &&
			    strcmp(n->text, path) == 0)
				return true;
	return false;
}

/* Return true if cluster.yml defines the contents of this file in DIRECTORY. */
static bool is_configured(const struct config *c, const char *name)
{
#define API "services.kube-api."
	if (strcmp(name, "admission.yaml") == 0)
		return config_bool(c, API "event_rate_limit.enabled") ||
		       strcmp(config_text(c, API "pod_security_configuration"),
		              "restricted") == 0 ||
		       config_find(c, API "admission_configuration.plugins") !=
		       NULL;
	if (strcmp(name, "audit-policy.yaml") == 0)
		return config_bool(c, API "audit_log.enabled");
#undef API
	if (strcmp(name, "cloud-config") == 0)
		return config_text(c, "cloud_provider.name")[0] != '\0';
	if (strcmp(name, "kube-api-authn-webhook.yaml") == 0)
		return strstr(config_text(c, "authentication.strategy"),
		              "webhook") != NULL;
	return true;
}

/* An adopted cluster may have a file of its own at one of RKE's paths.  The
 * Kubernetes documentation suggests the same path for the audit policy. */
static bool is_custom(const struct config *c, const struct config_node *node,
                      const char *path)
{
	return kubeadm_is_plain(c) &&
	       (is_in_extra_args(config_first(c, "services"), path) ||
	        is_in_extra_args(yaml_first(node->at, "services"), path)) &&
	       !is_configured(c, path + strlen(DIRECTORY));
}

static int set_known(const struct lister *j, struct node_files_entry *n,
                     struct err *e)
{
	const size_t i = find_known(n->path);

	n->kind = known[i].kind;
	n->secret = known[i].secret;
	if (n->kind == NODE_FILES_ENCRYPTION && node_files_render_encryption(
	    &j->text, &n->text))
		n->kind = NODE_FILES_TEXT;
	else if (known[i].write != NULL)
		known[i].write(&j->text, &n->text);
	return buf_check(&n->text, e);
}

bool node_files_have(const struct node_files *f, const char *path)
{
	for (size_t i = 0; i < f->count; i++)
		if (strcmp(f->list[i].path, path) == 0)
			return true;
	return false;
}

bool node_files_stale(const struct node_files *f, const char *path)
{
	return str_has_prefix(path, OWN) &&
	       find_known(path) < KNOWN && !node_files_have(f, path);
}

static bool is_kubeconfig(const char *path)
{
	return str_has_prefix(path, KUBECONFIG) &&
	       str_has_suffix(path, ".yaml");
}

static bool is_pem(const char *path)
{
	return str_has_prefix(path, DESIRED_SSL "kube-") &&
	       str_has_suffix(path, ".pem");
}

bool node_files_stale_rke(const struct node_files *f, const char *path)
{
	return (is_kubeconfig(path) || is_pem(path)) &&
	       !node_files_have(f, path);
}

/* Add the file unless it is already listed. `owner` is the user that reads
 * it. */
static int add_file(const struct lister *j, const char *path, const char *owner,
                    struct err *e)
{
	const struct node_files_render *t = &j->text;
	const bool by_kubeadm = engine_traits(t->k->engine)->uses_kubeadm_pki &&
	                        node_files_kubeadm_has(path);
	struct node_files_entry *n;

	/* An adopted kubelet may have its own serving certificate there. */
	if (node_files_have(j->out, path) ||
	    (str_has_prefix(path, KUBEADM_PKI "kubelet.") &&
	     !config_kubelet_certs(t->c, &t->c->hardening)))
		return 0;
	if (!by_kubeadm && !is_kubeconfig(path) && !is_pem(path) &&
	    (find_known(path) == KNOWN || is_custom(t->c, t->node, path)))
		return 0;               /* a file that the user manages */
	n = add(j, path, e);
	if (n == NULL)
		return -1;
	STR_COPY(n->owner, owner);
	if (by_kubeadm)
		node_files_kubeadm_describe(t, n);
	else if (is_pem(path))
		set_pem(j, n);
	else if (is_kubeconfig(path))
		return set_kubeconfig(n, e);
	else
		return set_known(j, n, e);
	return 0;
}

/* Add all files whose paths appear in `text`. */
static int scan(const struct lister *j, const char *text, const char *owner,
                struct err *e)
{
	static const char inside[] = "abcdefghijklmnopqrstuvwxyz"
	                             "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
	                             "-_./";
	char path[160];

	while (text != NULL && (text = strstr(text, DIRECTORY)) != NULL) {
		size_t n = strspn(text, inside);

		if (n < sizeof(path)) {
			str_copy_upto(path, sizeof(path), text, n);
			if (add_file(j, path, owner, e) < 0)
				return -1;
		}
		text += n;
	}
	return 0;
}

static int scan_all(const struct lister *j, const struct strvec *t,
                    const char *owner, struct err *e)
{
	for (size_t i = 0; i < t->count; i++)
		if (scan(j, t->list[i], owner, e) < 0)
			return -1;
	return 0;
}

/* Add the registry credentials, at the same path as RKE. */
static int add_registries(const struct lister *j, struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct node_files_entry *n;

	if (!node_files_render_registries(j->text.c, &text)) {
		buf_close(&text);
		return 0;
	}
	n = add(j, NODE_FILES_REGISTRIES, e);
	if (n == NULL) {
		file_wipe(&text);
		return -1;
	}
	n->secret = true;
	n->text = text;
	return buf_check(&text, e);
}

int node_files_list(const struct config *c, const struct k8s_release *k,
                    size_t node, const struct desired *d,
                    struct node_files *out, struct err *e)
{
	const struct lister j = {
		.text = { .c = c, .k = k, .node = &c->nodes[node] },
		.out = out,
	};

	for (size_t i = 0; i < d->count; i++) {
		const struct desired_container *n = &d->list[i];

		if (scan_all(&j, &n->entrypoint, n->user, e) < 0 ||
		    scan_all(&j, &n->args, n->user, e) < 0 ||
		    scan_all(&j, &n->env, n->user, e) < 0 ||
		    scan_all(&j, &n->files, "", e) < 0)
			return -1;
		if (strcmp(n->name, "kubelet") == 0 &&
		    add_registries(&j, e) < 0)
			return -1;
	}
	/* Also add the files that these files refer to. */
	for (size_t i = 0; i < out->count; i++) {
		struct buf text = out->list[i].text;

		if (!out->list[i].secret && scan(&j, text.data, "", e) < 0)
			return -1;
	}
	return 0;
}

void node_files_clear(struct node_files *f)
{
	for (size_t i = 0; i < f->count; i++)
		file_wipe(&f->list[i].text);
	free(f->list);
	*f = (struct node_files)NODE_FILES_INIT;
}
