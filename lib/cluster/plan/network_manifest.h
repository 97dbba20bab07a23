/* network_manifest.h - the upstream manifest of a pod network, with the
 * cluster's settings applied.
 *
 * share/kubernetes/networks.tsv lists the URL and digest of each manifest. The
 * manifests are not bundled; rollout/ downloads them when needed. */
#pragma once

#include "cluster/config/kube_manifests.h"
#include "cluster/plan/k8s_release.h"
#include "util/base/digest.h"

struct network_manifest {
	const char *network;            /* "canal" */
	char from[400];                 /* a URL, or a path relative to
	                                 * cluster.yml */
	char sha256[DIGEST_HEX + 1];    /* expected digest, or "" */
	bool named;                     /* from cluster.yml, not the table */
};

/* Find the manifest for the configured pod network. Return false if it needs
 * none, or none is known for this Kubernetes version. */
bool network_manifest_find(const struct config *c, const struct k8s_release *k,
                           struct network_manifest *out);
/* Append all inputs of network_manifest_set(). If this text is unchanged, so is
 * the result. */
void network_manifest_settings(const struct config *c, struct buf *out);
/* Append the JSON of the flannel backend that RKE's options select. */
void network_manifest_backend(const struct config *c, const char *network,
                              struct buf *out);
/* Write the pod CIDR, MTU, backend and images into the objects. Fails with
 * ERR_USAGE if the manifest has no setting for the pod CIDR. */
int network_manifest_set(const struct network_manifest *m,
                         const struct config *c, struct kube_manifests *all,
                         struct err *e) MUST_USE;
