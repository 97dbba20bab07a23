/* kubeadm.h - the kubeadm settings of a cluster.yml, and kubeadm's host
 * paths. */
#pragma once

#include "cluster/config/config.h"

/* Kubernetes minor versions: the oldest that Lifeboat runs with kubeadm, the
 * first that RKE never supported, and the newest that Lifeboat knows. */
enum { KUBEADM_OLDEST = 30, KUBEADM_WITHOUT_RKE = 33, KUBEADM_NEWEST = 37 };

#define KUBEADM_DIR "/etc/kubernetes/"
#define KUBEADM_MANIFESTS KUBEADM_DIR "manifests"
#define KUBEADM_PKI KUBEADM_DIR "pki/"
/* Lifeboat's input for kubeadm: the host configuration, the cluster
 * configuration, and patches for settings that have no kubeadm key. */
#define KUBEADM_OWN KUBEADM_DIR "lifeboat/kubeadm"
#define KUBEADM_HOST_FILE KUBEADM_OWN "/host.yml"
#define KUBEADM_CLUSTER_FILE KUBEADM_OWN "/cluster.yml"
#define KUBEADM_PATCHES KUBEADM_OWN "/patches"
/* kubeadm writes the components' files to KUBEADM_NEW, where they have no
 * effect until the agent places them.  Replaced files go to KUBEADM_OLD. */
#define KUBEADM_NEW KUBEADM_OWN "/new"
#define KUBEADM_OLD KUBEADM_OWN "/old"
#define KUBEADM_STOPPED KUBEADM_OWN "/stopped"
/* The drop-in for the kubelet unit, staged here until the kubelet is
 * replaced. */
#define KUBEADM_UNIT_FILE KUBEADM_OWN "/20-lifeboat.conf"
/* The first line of a host's report when a component is missing because the
 * kubelet is not running. */
#define KUBEADM_NO_KUBELET "see 'journalctl -u kubelet'\n"

/* The label and taint of control plane nodes. */
#define KUBEADM_CONTROL_PLANE "node-role.kubernetes.io/control-plane"

#define KUBEADM_CNI_PLUGINS "/opt/cni/bin"
#define KUBEADM_CONTAINERD "unix:///run/containerd/containerd.sock"
#define KUBEADM_DOCKER "unix:///var/run/cri-dockerd.sock"

/* Return true if `engine` is "kubeadm". */
bool kubeadm_is_named(const struct config *c);
/* Return true if components use kubeadm's default flags instead of RKE's. */
bool kubeadm_is_plain(const struct config *c);
/* Return true if, in addition, no pod CIDR is set because the pod network
 * assigns addresses itself. */
bool kubeadm_has_no_range(const struct config *c);
/* Return the CRI endpoint for a node's kubelet: the configured one, or else the
 * current one, or else containerd's. */
const char *kubeadm_runtime(const struct config *c,
                            const struct config_node *n);
/* Return true if the endpoint is that of cri-dockerd. */
bool kubeadm_is_docker(const char *runtime);
/* Extract the host from kubeadm.control_plane_endpoint; "" if it is unset. */
void kubeadm_endpoint_host(const struct config *c, char out[CONFIG_URL_HOST]);
/* Format that endpoint as a URL. Return false if it is unset. */
enum { KUBEADM_URL = CONFIG_URL_HOST + 24 };
bool kubeadm_endpoint_url(const struct config *c, char out[KUBEADM_URL]);

/* Add an error for each setting that kubeadm does not support. */
void kubeadm_check(const struct config *c, struct diag *notes);
