/* adopt.h - the parts of `cluster adopt`.
 *
 *	adopt_api.c   read the configuration of a kubeadm cluster from its API
 *	adopt_pod.c   translate its static pods into `services`
 *	adopt_file.c  generate its cluster.yml */
#pragma once

#include "cluster/config/config.h"
#include "util/formats/json.h"

struct adopt_api {
	char host[CONFIG_URL_HOST];     /* the server in the kubeconfig */
	struct json *nodes;             /* NodeList */
	struct json *pods;              /* PodList of the control plane */
	/* The ClusterConfiguration, the KubeletConfiguration, and the
	 * kube-proxy configuration or NULL. */
	struct yaml *cluster, *kubelet, *proxy;
};
#define ADOPT_API_INIT { .nodes = NULL }

/* Query the API with the kubeconfig's current context; nothing is modified.
 * Call adopt_api_clear() even on failure. */
int adopt_api_read(struct adopt_api *out, const char *kubeconfig,
                   struct err *e) MUST_USE;
void adopt_api_clear(struct adopt_api *a);

/* Find the component's pod on `node`, or on any node if that is NULL. */
const struct json *adopt_pod_find(const struct adopt_api *a,
                                  const char *component, const char *node);
/* Return the value of the flag that begins with `start`, or NULL. */
const char *adopt_pod_flag(const struct json *pod, const char *start);

/* Fails with ERR_REFUSED if a pod has a setting that cluster.yml cannot
 * express, or if a component has different images on different nodes. */
int adopt_pod_check(const struct adopt_api *a, struct err *e) MUST_USE;
/* Open the map `key`, and write the settings that all pods of the component
 * share. The caller may add more keys, and must close the map. */
void adopt_pod_begin_shared(const struct adopt_api *a, const char *key,
                            const char *component, struct jsonout *o);
/* Write the `services` key with the remaining settings of a node, if any. */
void adopt_pod_put_node(const struct adopt_api *a, const char *node,
                        struct jsonout *o);
/* Return true if `text` contains the whole IP address, which may be NULL. */
bool adopt_pod_has_address(const char *text, const char *address);

/* Append a cluster.yml that preserves each component's flags, environment and
 * mounts. `user` is the SSH user. ERR_REFUSED if a cluster.yml cannot describe
 * the cluster. */
int adopt_file_print(const struct adopt_api *a, const char *user,
                     struct buf *out, struct err *e) MUST_USE;
