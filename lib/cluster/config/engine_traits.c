/* engine_traits.c - the table of the engines' traits. */
#include "cluster/config/engine_traits.h"

static const struct engine_traits traits[] = {
	[ENGINE_RKE] = {
		.needs_docker = true, .runs_kube_proxy = true,
		.shares_kubelet_cert = true, .api_health_path = "healthz",
	},
	[ENGINE_KUBEADM] = {
		.has_static_pods = true, .is_native = true,
		.needs_etcd_ca = true,
		.uses_kubeadm_settings = true, .uses_kubeadm_pki = true,
		.api_health_path = "readyz",
	},
};

const struct engine_traits *engine_traits(enum engine_id id)
{
	return &traits[id];
}
