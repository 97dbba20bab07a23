/* engine_traits.h - the differences between the engines that need no host.
 *
 * Code that depends on such a difference tests its trait.  IDs are compared
 * only to choose, store or migrate an engine, and in code for one engine alone.
 * The operations are in cluster/engine/engine.h. */
#pragma once

#include "cluster/config/engine_id.h"
#include "util/base/macro.h"

struct engine_traits {
	bool needs_docker;              /* it cannot use the sudo transport */
	bool has_static_pods;           /* for etcd and the control plane */
	/* Hosts get the agent on connecting, and use their own tools and CNI
	 * plugins instead of those in an image. */
	bool is_native;
	bool runs_kube_proxy;           /* as a component, not as an addon */
	bool uses_kubeadm_settings;     /* of cluster.yml; see kubeadm.h */
	bool uses_kubeadm_pki;          /* the file names in KUBEADM_PKI */
	bool needs_etcd_ca;             /* one that signs only for etcd */
	bool shares_kubelet_cert;       /* if the cluster already has one */
	const char *api_health_path;    /* without the leading slash */
};

const struct engine_traits *engine_traits(enum engine_id id);
