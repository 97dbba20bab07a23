/* engine_traits.c - the table of the engines' traits. */
#include "cluster/config/engine_traits.h"

static const struct engine_traits traits[] = {
	[ENGINE_RKE] = {
		.needs_docker = 1, .runs_kube_proxy = 1,
		.shares_kubelet_cert = 1, .api_health_path = "healthz",
	},
	[ENGINE_KUBEADM] = {
		.has_static_pods = 1, .is_native = 1, .needs_etcd_ca = 1,
		.uses_kubeadm_settings = 1, .uses_kubeadm_pki = 1,
		.api_health_path = "readyz",
	},
};

const struct engine_traits *engine_traits(enum engine_id id)
{
	return &traits[id];
}
