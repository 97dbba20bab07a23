/* engine_id.h - the ways in which a host can run etcd and Kubernetes. */
#pragma once

enum engine_id {
	ENGINE_RKE,                     /* Docker containers */
	ENGINE_KUBEADM,                 /* static pods and a systemd service */
};

static inline const char *engine_id_name(enum engine_id id)
{
	return id == ENGINE_KUBEADM ? "kubeadm" : "rke";
}
