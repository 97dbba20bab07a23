/* config.c - read a cluster.yml, look up values and apply defaults. */
#include "cluster/config/config.h"

#include <arpa/inet.h>

#include "cluster/config/schema.h"
#include "cluster/config/type_check.h"
#include "util/base/str.h"
#include "util/base/units.h"

static const struct {
	const char *path, *value;
} defaults[] = {
	{ "authentication.strategy", "x509" },
	{ "authorization.mode", "rbac" },
	{ "cluster_name", "local" },
	{ "ingress.provider", "nginx" },
	{ "kubeadm.kube_proxy", "true" },
	{ "monitoring.provider", "metrics-server" },
	{ "network.plugin", "canal" },
	{ "services.etcd.backup_config.interval_hours", "12" },
	{ "services.etcd.backup_config.retention", "6" },
	{ "services.etcd.creation", "12h" },
	{ "services.etcd.retention", "72h" },
	{ "services.etcd.snapshot", "true" },
	{ "services.kube-api.service_cluster_ip_range", "10.43.0.0/16" },
	{ "services.kube-api.service_node_port_range", "30000-32767" },
	{ "services.kube-controller.cluster_cidr", "10.42.0.0/16" },
	{ "services.kube-controller.service_cluster_ip_range", "10.43.0.0/16" },
	{ "services.kubelet.cluster_dns_server", "10.43.0.10" },
	{ "services.kubelet.cluster_domain", "cluster.local" },
	{ "ssh_key_path", "~/.ssh/id_rsa" },
};

const struct config_alias config_aliases[CONFIG_ALIASES] = {
	{ "services.etcd.low_priority", "services.etcd.gentle" },
	{ "services.etcd.pitr_window", "services.etcd.changes" },
	{ "timeout_factor", "patience" },
};

static struct yaml_node default_of(const char *path)
{
	struct yaml_node n = { .kind = YAML_SCALAR, .text = "" };

	for (size_t i = 0; i < COUNT(defaults); i++)
		if (strcmp(defaults[i].path, path) == 0)
			n.text = defaults[i].value;
	return n;
}

bool config_is_address(const char *text)
{
	unsigned char a[16];

	return inet_pton(AF_INET, text, a) == 1 ||
	       inet_pton(AF_INET6, text, a) == 1;
}

bool config_is_host(const char *text)
{
	size_t len = strspn(text, "abcdefghijklmnopqrstuvwxyz"
	                    "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.*");

	return config_is_address(text) ||
	       (len > 0 && len < 254 && text[len] == '\0');
}

/* The value 0 counts as unset only for numeric keys. */
const struct yaml_node *config_find_exact(const struct config *c,
                                          const char *path)
{
	const struct yaml_node *n = yaml_root(c->file);
	struct schema_key k = { .kind = SCHEMA_MAP, .map = "cluster" };
	char key[80];

	while (n != NULL && *path != '\0') {
		size_t len = strcspn(path, ".");

		(void)snprintf(key, sizeof(key), "%.*s", (int)len, path);
		n = yaml_get(n, key);
		(void)schema_find(k.map, key, &k);
		path += len + (path[len] == '.');
	}
	return n == NULL || type_check_is_missing(n) ||
	       (k.kind == SCHEMA_NUMBER && type_check_is_empty(n)) ? NULL : n;
}

const struct yaml_node *config_find(const struct config *c, const char *path)
{
	const struct yaml_node *n = config_find_exact(c, path);

	for (size_t i = 0; n == NULL && i < CONFIG_ALIASES; i++) {
		const struct config_alias *a = &config_aliases[i];

		if (strcmp(path, a->path) == 0)
			n = config_find_exact(c, a->old_path);
		else if (strcmp(path, a->old_path) == 0)
			n = config_find_exact(c, a->path);
	}
	return n;
}

const struct yaml_node *config_first(const struct config *c, const char *path)
{
	const struct yaml_node *n = config_find(c, path);

	return n != NULL ? n->first : NULL;
}

const char *config_text(const struct config *c, const char *path)
{
	const struct yaml_node *n = config_find(c, path);

	if (n == NULL)
		return default_of(path).text;
	return n->kind == YAML_SCALAR ? n->text : "";
}

bool config_cloud_names(const struct config *c)
{
	const char *cloud = config_text(c, "cloud_provider.name");

	return strcmp(cloud, "aws") == 0 || strcmp(cloud, "openstack") == 0 ||
	       (strcmp(cloud, "external-aws") == 0 &&
	        config_bool(c, "cloud_provider.useInstanceMetadataHostname"));
}

const char *config_prefix(const struct config *c)
{
	const char *prefix = config_text(c, "prefix_path");

	return strcmp(prefix, "/") == 0 ? "" : prefix;
}

const char *config_text_in(const struct yaml_node *map, const char *key,
                           const char *missing)
{
	const struct yaml_node *n = yaml_get(map, key);

	return n == NULL || n->kind != YAML_SCALAR || type_check_is_missing(n)
	               ? missing : n->text;
}

long long config_number(const struct config *c, const char *path)
{
	const struct yaml_node *n = config_find(c, path), d = default_of(path);
	long long v = 0;

	if (n == NULL || !type_check_number(n, &v))
		(void)type_check_number(&d, &v);
	return v;
}

bool config_bool(const struct config *c, const char *path)
{
	const struct yaml_node *n = config_find(c, path), d = default_of(path);
	bool v = false;

	if (n == NULL || !type_check_bool(n, &v))
		(void)type_check_bool(&d, &v);
	return v;
}

/* ---- nodes ---- */

static const char *const roles[CONFIG_ROLES] = {
	"etcd", "controlplane", "worker",
};

unsigned config_role(const char *word)
{
	for (unsigned i = 0; i < CONFIG_ROLES; i++)
		if (strcmp(word, roles[i]) == 0)
			return 1U << i;
	return 0;
}

const char *config_role_word(unsigned i)
{
	return roles[i];
}

void config_roles_text(unsigned of, char out[CONFIG_ROLES_TEXT])
{
	out[0] = '\0';
	for (unsigned i = 0; i < CONFIG_ROLES; i++)
		if ((of & 1U << i) != 0) {
			if (out[0] != '\0')
				strcat(out, ", ");
			strcat(out, roles[i]);
		}
}

unsigned config_count(const struct config *c, unsigned role)
{
	unsigned n = 0;

	for (size_t i = 0; i < c->count; i++)
		n += (c->nodes[i].roles & role) != 0;
	return n;
}

static unsigned roles_of(const struct yaml_node *node)
{
	const struct yaml_node *list = yaml_get(node, "role");
	unsigned all = 0;

	/* A string instead of a list is an error, but still identifies the
	 * role. */
	if (list == NULL || list->kind != YAML_LIST)
		return config_role(yaml_text(node, "role"));
	for (const struct yaml_node *r = list->first; r != NULL; r = r->next)
		if (r->kind == YAML_SCALAR)
			all |= config_role(r->text);
	return all;
}

static void read_node(struct config_node *out, const struct yaml_node *node)
{
	const char *name;

	out->at = node;
	out->address = config_text_in(node, "address", "");
	out->internal = config_text_in(node, "internal_address", out->address);
	out->user = config_text_in(node, "user", "");
	out->port = config_text_in(node, "port", NULL);
	out->api_port = 6443;
	out->roles = roles_of(node);
	name = config_text_in(node, "hostname_override", out->address);
	for (size_t i = 0; name[i] != '\0' && i + 1 < sizeof(out->name); i++)
		out->name[i] = (char)tolower((unsigned char)name[i]);
}

static int read_nodes(struct config *c, struct diag *notes, struct err *e)
{
	const struct yaml_node *list = yaml_get(yaml_root(c->file), "nodes");
	size_t n = 0;

	if (list == NULL || list->kind != YAML_LIST)
		return 0;
	for (const struct yaml_node *i = list->first; i != NULL; i = i->next)
		n++;
	if (n > CONFIG_NODES_MAX) {
		diag_add(notes, DIAG_ERROR, list->line, list->column, "nodes",
		         "more than %d nodes", CONFIG_NODES_MAX);
		return 0;
	}
	c->nodes = calloc(n + 1, sizeof(*c->nodes));
	if (c->nodes == NULL)
		return err_nomem(e);
	for (const struct yaml_node *i = list->first; i != NULL; i = i->next)
		if (i->kind == YAML_MAP)
			read_node(&c->nodes[c->count++], i);
	return 0;
}

static void add_warning(void *arg, unsigned line, unsigned column,
                        const char *text)
{
	diag_add(arg, DIAG_WARNING, line, column, "", "%s", text);
}

#define RANCHER "rancher_kubernetes_engine_config"

int config_read(struct config *out, const char *path, struct diag *notes,
                struct err *e)
{
	const struct yaml_notes loose = { .report = add_warning, .arg = notes };
	struct config c = CONFIG_INIT;

	if (yaml_read_loose(&c.file, path, &loose, e) < 0)
		return -1;
	if (yaml_get(yaml_root(c.file), RANCHER) != NULL) {
		config_clear(&c);
		(void)err_set(e, ERR_USAGE, "'%s' is a Rancher export: the "
		              "cluster.yml is the part under '" RANCHER "'",
		              path);
		return err_hint(e, "sed -n '/^" RANCHER ":/,/^[^ ]/s/^  //p' "
		                "'%s' >cluster.yml", path);
	}
	type_check_run(yaml_root(c.file), notes);
	if (read_nodes(&c, notes, e) < 0) {
		config_clear(&c);
		return -1;
	}
	*out = c;
	return 0;
}

void config_clear(struct config *c)
{
	free(c->nodes);
	yaml_free(c->file);
	yaml_free(c->store);
	*c = (struct config)CONFIG_INIT;
}

bool config_kubelet_certs(const struct config *c,
                          const struct config_hardening *hardening)
{
	static const char key[] = "services.kubelet."
	                          "generate_serving_certificate";

	return config_find(c, key) != NULL ? config_bool(c, key)
	       : hardening->kubelet_certs;
}

int64_t config_snapshot_ms(const struct config *c)
{
	const char *backup = "services.etcd.backup_config";
	struct err ignored = ERR_INIT;
	int64_t ms = 0;

	if (config_find(c, backup) != NULL)
		return config_number(c, "services.etcd.backup_config."
		                     "interval_hours") * 3600000;
	(void)!units_parse_ms(config_text(c, "services.etcd.creation"), &ms,
	                      &ignored);
	return ms;
}

void config_url_host(const char *address, char out[CONFIG_URL_HOST])
{
	bool v6 = strchr(address, ':') != NULL;

	(void)snprintf(out, CONFIG_URL_HOST, "%s%.256s%s", v6 ? "[" : "",
	               address, v6 ? "]" : "");
}

void config_find_login(const struct config *c, const char *image,
                       struct config_login *out)
{
	const struct yaml_node *n = config_first(c, "private_registries");
	const size_t len = strcspn(image, "/");

	/* The first path component is the registry if it contains a dot or a
	 * colon. */
	if (image[len] == '/' && strcspn(image, ".:") < len)
		str_copy_upto(out->registry, sizeof(out->registry), image, len);
	else
		STR_COPY(out->registry, "docker.io");
	while (n != NULL && strcmp(config_text_in(n, "url", "docker.io"),
	                           out->registry) != 0)
		n = n->next;
	out->user = config_text_in(n, "user", "");
	out->password = config_text_in(n, "password", "");
}
