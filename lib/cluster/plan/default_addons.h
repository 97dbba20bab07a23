/* default_addons.h - the built-in addons: CoreDNS, metrics-server and
 * flannel. */
#pragma once

#include "cluster/plan/k8s_release.h"
#include "util/base/buf.h"

struct default_addons {
	const char *name;               /* in messages */
	const char *text;               /* manifest with @WORD@ placeholders */
	enum k8s_release_image image;
	const char *provider;           /* the key that disables it if "none" */
	const char *network;            /* the pod network that it installs;
	                                 * used instead of `provider` */
	/* The object whose presence shows that the addon is installed, as a
	 * kube_manifests_id() and as an API path. */
	const char *id, *path;
};

enum {
	DEFAULT_ADDONS_DNS,
	DEFAULT_ADDONS_METRICS,
	DEFAULT_ADDONS_FLANNEL,
	DEFAULT_ADDONS_COUNT
};
extern const struct default_addons default_addons_all[DEFAULT_ADDONS_COUNT];

/* Append the manifest with this cluster's images and addresses. Nothing is
 * appended if the addon is disabled or the release has no image for it. */
int default_addons_print(const struct default_addons *b, const struct config *c,
                         const struct k8s_release *k, struct buf *out,
                         struct err *e) MUST_USE;
