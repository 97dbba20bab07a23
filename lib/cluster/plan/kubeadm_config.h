/* kubeadm_config.h - the kubeadm configuration file for a node. */
#pragma once

#include "cluster/plan/desired.h"

struct kubeadm_config {
	const struct config *c;
	const struct k8s_release *k;
	const struct config_node *node;
	const struct desired *d;        /* of that node */
	/* The file will be stored in the cluster, so omit node-specific
	 * flags. */
	bool shared;
};

/* Append the file for kubeadm's --config. Fails with ERR_USAGE if a kube-proxy
 * flag has no equivalent in it. */
int kubeadm_config_print(const struct kubeadm_config *t, struct buf *out,
                         struct err *e) MUST_USE;
/* Append only the KubeProxyConfiguration, as JSON. */
int kubeadm_config_proxy(const struct kubeadm_config *t, struct buf *out,
                         struct err *e) MUST_USE;
