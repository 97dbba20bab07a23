/* node_inspect.h - what a set of node files says about its node. */
#ifndef PLAN_NODE_INSPECT_H
#define PLAN_NODE_INSPECT_H

#include "backup/archive/node_tar.h"
#include "db/distro/launch.h"

#define NODE_INSPECT_KUBELET_DIR "/var/lib/kubelet"
#define NODE_INSPECT_KUBELET_CONFIG NODE_INSPECT_KUBELET_DIR "/config.yaml"

/* A value that the files do not contain is "". */
struct node_inspect_owner {
	char name[256];                 /* of the Kubernetes node */
	char address[256];              /* advertised; IPv6 has no brackets */
};

/* Read the static pod of a component, such as "etcd".  Returns as
 * launch_read_pod() does, and the error never quotes the file. */
int node_inspect_pod(const struct node_tar *t, const char *component,
                     struct launch *out, struct err *e) MUST_USE;
void node_inspect_owner(const struct node_tar *t,
                        struct node_inspect_owner *out);
/* Is there an entry at `path`, or below it? */
_Bool node_inspect_has(const struct node_tar *t, const char *path);
/* Add the paths of the files that the node cannot start without, and that `t`
 * lacks.  An invalid manifest or an empty key counts as missing.
 *
 * The node's roles are derived from the files, so a host with only etcd needs
 * only etcd's.  A CA key is essential if a manifest names it, which is not the
 * case with an external CA. */
int node_inspect_missing(const struct node_tar *t, struct strvec *out,
                         struct err *e) MUST_USE;

#endif
