/* network_plugin.c - the table of network plugins, and the checks for
 * `routes`. */
#include "cluster/config/network_plugin.h"

#include "cluster/config/cidr.h"

static const struct network_plugin all[] = {
	{ "none", NETWORK_PLUGIN_BY_USER, false, NULL },
	{ "routes", NETWORK_PLUGIN_ON_HOSTS, true, NULL },
	{ "flannel", NETWORK_PLUGIN_WITH_ADDONS, true, NULL },
	{ "calico", NETWORK_PLUGIN_UPSTREAM, false, "calico-node" },
	{ "canal", NETWORK_PLUGIN_UPSTREAM, false, "canal" },
	{ "weave", NETWORK_PLUGIN_BY_USER, false, NULL },
	{ "aci", NETWORK_PLUGIN_BY_USER, false, NULL },
};

const struct network_plugin *network_plugin_of(const struct config *c)
{
	static const char key[] = "network.plugin";

	for (size_t i = 0; i < COUNT(all); i++)
		if (config_find(c, key) != NULL &&
		    strcmp(config_text(c, key), all[i].name) == 0)
			return &all[i];
	return NULL;
}

bool network_plugin_is(const struct config *c,
                       enum network_plugin_installer installer)
{
	const struct network_plugin *n = network_plugin_of(c);

	return n != NULL && n->installer == installer;
}

bool network_plugin_comes_later(const struct config *c)
{
	return network_plugin_is(c, NETWORK_PLUGIN_WITH_ADDONS) ||
	       network_plugin_is(c, NETWORK_PLUGIN_UPSTREAM);
}

const char *network_plugin_cidr(const struct config *c)
{
	return config_text_in(
		config_find(c, "services.kube-controller.extra_args"),
		"cluster-cidr",
		config_text(c, "services.kube-controller.cluster_cidr"));
}

int network_plugin_check_routes(const struct config *c, struct err *e)
{
	const char *cidr = network_plugin_cidr(c);
	const char *ipv6 = NULL;

	if (cidr_is_valid(cidr) && strchr(cidr, ':') != NULL)
		ipv6 = cidr;
	/* A single node needs no gateway. */
	for (size_t i = 0; ipv6 == NULL && c->count > 1 && i < c->count; i++)
		if (config_is_address(c->nodes[i].internal) &&
		    strchr(c->nodes[i].internal, ':') != NULL)
			ipv6 = c->nodes[i].internal;
	if (ipv6 == NULL)
		return 0;
	return err_set(e, ERR_USAGE, "the pod network 'routes' supports only "
	               "IPv4, but the cluster uses %.100s; set network.plugin "
	               "to 'none' and install a network that supports IPv6",
	               ipv6);
}

void network_plugin_names(char out[NETWORK_PLUGIN_NAMES])
{
	size_t len = 0;

	for (size_t i = 0; i < COUNT(all); i++)
		len += (size_t)snprintf(out + len, NETWORK_PLUGIN_NAMES - len,
		                        "%s%s", i == 0 ? "" : " ", all[i].name);
}
