/* validate_interpolated_values.c - the characters that each value may have. */
#include "cluster/config/validate_parts.h"

#include "cluster/config/network_plugin.h"
#include "cluster/config/object_store.h"
#include "cluster/config/type_check.h"
#include "util/base/shown.h"

#define DIGITS "0123456789"
#define ALNUM "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" DIGITS

/* These are sets of characters, not grammars: a value that the receiving
 * program accepts must not be rejected here. */
struct syntax {
	const char *characters;
	const char *expected;           /* for the message */
};

static const struct syntax
	number = { DIGITS, "a decimal number" },
	domain = { ALNUM "-_.", "a domain name such as cluster.local" },
	address = { DIGITS "abcdefABCDEF.:,", "an IP address" },
	resolver = { ALNUM "-_.:/[]% ", "an address such as 10.0.0.2" },
	backend = { ALNUM "-", "a flannel backend such as vxlan" },
	interface = { ALNUM "-_.:@+$()", "a network interface such as eth0" },
	image = { ALNUM "-_.:/@+[]", "an image reference" },
	registry = { ALNUM "-_.:/[]", "a registry such as example.com:5000" };

static const struct rule {
	const char *path;               /* of a value, or of a list of values */
	const struct syntax *syntax;
	const char *network;            /* only used by this plugin; or NULL */
} rules[] = {
	{ "services.kubelet.cluster_domain", &domain, NULL },
	{ "services.kubelet.cluster_dns_server", &address, NULL },
	{ "dns.upstreamnameservers", &resolver, NULL },
	{ "system_images.etcd", &image, NULL },
	{ "system_images.coredns", &image, NULL },
	{ "system_images.metrics_server", &image, NULL },
	{ "system_images.flannel", &image, "flannel" },
	{ "system_images.flannel_cni", &image, "flannel" },
	{ "network.flannel_network_provider.iface", &interface, "flannel" },
	{ "network.options.flannel_iface", &interface, "flannel" },
	{ "network.options.flannel_backend_type", &backend, "flannel" },
	{ "network.options.flannel_backend_vni", &number, "flannel" },
	{ "network.options.flannel_backend_port", &number, "flannel" },
	{ "network.options.canal_flannel_backend_type", &backend, "canal" },
	{ "network.options.canal_flannel_backend_vni", &number, "canal" },
	{ "network.options.canal_flannel_backend_port", &number, "canal" },
};

static void check_value(const struct yaml_node *n, const char *path,
                        const struct syntax *syntax, struct diag *notes)
{
	/* type_check_run() reports a map or list in place of a scalar. */
	if (n == NULL || n->kind != YAML_SCALAR || yaml_is_null(n) ||
	    n->text[strspn(n->text, syntax->characters)] == '\0')
		return;
	diag_add(notes, DIAG_ERROR, n->line, n->column, path,
	         "invalid value '%.60s': expected %s",
	         SHOWN_NAME(n->text), syntax->expected);
}

static void check_rule(const struct config *c, const struct rule *r,
                       struct diag *notes)
{
	const struct network_plugin *network = network_plugin_of(c);
	const struct yaml_node *n = config_find(c, r->path);

	if (n == NULL || (r->network != NULL && network != NULL &&
	                  strcmp(network->name, r->network) != 0))
		return;
	if (n->kind != YAML_LIST) {
		check_value(n, r->path, r->syntax, notes);
		return;
	}
	for (n = n->first; n != NULL; n = n->next)
		check_value(n, r->path, r->syntax, notes);
}

/* The default registry becomes the prefix of every image. */
static void check_registries(const struct config *c, struct diag *notes)
{
	const struct yaml_node *n = config_first(c, "private_registries");
	char path[DIAG_PATH];
	size_t i = 0;

	for (; n != NULL; n = n->next, i++) {
		const struct yaml_node *flag = yaml_get(n, "is_default");
		bool is_default = false;

		if (flag == NULL || !type_check_bool(flag, &is_default) ||
		    !is_default)
			continue;
		(void)snprintf(path, sizeof(path),
		               "private_registries[%zu].url", i);
		check_value(yaml_get(n, "url"), path, &registry, notes);
	}
}

/* A credentials file has one value per line.  Never print the value. */
static void check_credential(const struct config *c, const char *key,
                             const char *value, struct diag *notes)
{
	const struct yaml_node *store = config_find(c, OBJECT_STORE_KEY);
	const char *rest = value + strcspn(value, "\r\n");

	if (store != NULL && rest[strspn(rest, " \r\n")] != '\0')
		diag_add(notes, DIAG_ERROR, store->line, store->column,
		         OBJECT_STORE_KEY, "'%s' must be a single line", key);
}

void validate_interpolated_values(const struct config *c, struct diag *notes)
{
	const struct object_store store = object_store_of(c);

	for (size_t i = 0; i < COUNT(rules); i++)
		check_rule(c, &rules[i], notes);
	check_registries(c, notes);
	check_credential(c, "access_key", store.access_key, notes);
	check_credential(c, "secret_key", store.secret_key, notes);
}
