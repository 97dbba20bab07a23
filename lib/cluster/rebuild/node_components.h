/* node_components.h - the kubelet and kubeadm's static pods on this node: which
 * files they read, and whether they work. */
#pragma once

#include "cluster/config/version.h"
#include "cluster/rebuild/node_profile.h"

/* In a set of components, bit i stands for node_inspect_pods[i]. */
enum {
	NODE_COMPONENTS_ETCD = 1, NODE_COMPONENTS_API = 2,
	NODE_COMPONENTS_KUBELET = 16,
	/* The number of leading pods whose version determines the data. */
	NODE_COMPONENTS_STATEFUL = 2,
};

/* Return the component that `path` defines or, for the kubelet, configures. */
unsigned node_components_defined_by(const char *path);
/* Return the components that must restart to use a change of `path`. */
unsigned node_components_readers(const struct node_tar *files,
                                 const char *path);
/* Return the tag of a static pod's image, or zeros if it is not a version. */
struct version node_components_version(const struct node_tar *files,
                                       const char *pod);
/* Run the HTTP probes that the manifests define, and the kubelet's.  Return the
 * first component that fails, or NULL.  With `strict`, a pod without such a
 * probe fails too. */
const char *node_components_probe(const struct node_tar *files, bool strict);
