/* version.h - the Kubernetes version of a cluster.yml. */
#pragma once

#include "cluster/config/config.h"

struct version {
	unsigned major, minor, patch;
	char text[64];                  /* as written: "v1.20.4-rancher1-1" */
};

/* Parse "v1.20.4-rancher1-1", "1.20.4" or "v1.20"; otherwise return false. */
bool version_parse(const char *text, struct version *out);
/* Parse the tag of an image such as "rancher/hyperkube:v1.20.4-rancher1", which
 * may be followed by a digest. */
bool version_of_image(const char *image, struct version *out);
/* Parse `kubernetes_version`, or else the tag of `system_images.kubernetes`.
 * Return false if neither gives a version. If `at` is not NULL, it receives the
 * node that was used. */
bool version_of(const struct config *c, struct version *out,
                const struct yaml_node **at);
