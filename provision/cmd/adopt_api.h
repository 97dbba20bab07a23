/* adopt_api.h - read the configuration of a kubeadm cluster from its API. */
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

/* Query the API with the kubeconfig's client certificate; nothing is modified.
 * Call adopt_api_clear() even on failure. */
int adopt_api_read(struct adopt_api *out, const char *kubeconfig,
                   struct err *e) MUST_USE;
void adopt_api_clear(struct adopt_api *a);
