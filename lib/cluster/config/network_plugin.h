/* network_plugin.h - the pod networks that `network.plugin` can name.
 *
 * One table defines how each is installed. A network that is installed with the
 * addons has its manifest in plan/default_addons.c. For one that uses its
 * upstream manifest, plan/network_manifest.c adjusts the settings. */
#pragma once

#include "cluster/config/config.h"

enum network_plugin_installer {
	NETWORK_PLUGIN_BY_USER,         /* the user applies a manifest */
	NETWORK_PLUGIN_ON_HOSTS,        /* routes set up on each host */
	NETWORK_PLUGIN_WITH_ADDONS,     /* a built-in addon */
	NETWORK_PLUGIN_UPSTREAM,        /* the upstream manifest */
};

struct network_plugin {
	const char *name;               /* the value of `network.plugin` */
	enum network_plugin_installer installer;
	bool fixed_mtu;                 /* `network.mtu` cannot change it */
	const char *daemon;             /* the DaemonSet that shows it is
	                                 * installed, or NULL */
};

/* Return the network that cluster.yml names, or NULL. Without one, an existing
 * cluster keeps its network and a new cluster gets `routes`. */
const struct network_plugin *network_plugin_of(const struct config *c);
/* Return true if a network is named and is installed in this way. */
bool network_plugin_is(const struct config *c,
                       enum network_plugin_installer installer);
/* Return true if `up` installs the network after the control plane is
 * running. */
bool network_plugin_comes_later(const struct config *c);
/* The cluster's pod CIDR: kube-controller's --cluster-cidr from `extra_args`,
 * or else `cluster_cidr`. */
const char *network_plugin_cidr(const struct config *c);
/* ERR_USAGE when the `routes` network cannot serve this cluster. */
int network_plugin_check_routes(const struct config *c, struct err *e) MUST_USE;
/* The names of all networks, separated by spaces. */
enum { NETWORK_PLUGIN_NAMES = 100 };
void network_plugin_names(char out[NETWORK_PLUGIN_NAMES]);
