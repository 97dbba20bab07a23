/* node_needs.h - what a host must provide in addition to a node's files. */
#pragma once

#include "cluster/rebuild/node_profile.h"

/* Start with zeros, and call node_needs_clear() even on failure. */
struct node_needs {
	char api_image[300];
	unsigned long minor;            /* of Kubernetes; 0: unknown */
	char runtime[200];              /* the CRI endpoint */
	bool uses_systemd_cgroups;
	struct strvec images;           /* of all static pods */
	struct strvec paths;            /* that must exist */
};

int node_needs_read(struct node_needs *out, const struct node_tar *files,
                    struct err *e) MUST_USE;
void node_needs_clear(struct node_needs *n);
