/* node_inspect.h - what a set of node files says about its node. */
#pragma once

#include "backup/archive/node_tar.h"
#include "db/distro/launch.h"
#include "util/formats/yaml.h"

#define NODE_INSPECT_KUBELET_DIR "/var/lib/kubelet"
#define NODE_INSPECT_KUBELET_CONFIG NODE_INSPECT_KUBELET_DIR "/config.yaml"
#define NODE_INSPECT_RESTORE_HINT "run 'lifeboat restore files --ssh HOSTS'"

/* A value that the files do not contain is "". */
struct node_inspect_owner {
	char name[256];                 /* of the Kubernetes node */
	char address[256];              /* advertised; IPv6 has no brackets */
};

/* kubeadm's static pods, in the order in which they start; NULL-terminated. */
extern const char *const node_inspect_pods[];

/* Return the one of these pods that a manifest defines although its file has
 * another name, such as etcd.yaml.bak.  Returns NULL if there is none. */
const char *node_inspect_stray_pod(const struct yaml *manifest,
                                   const char *file_name);
/* Add the kubelet's flags from kubeadm, kubespray and the operator. */
void node_inspect_kubelet_flags(struct launch *out, const struct node_tar *t);
/* Read the static pod of a component, such as "etcd".  Returns as
 * launch_read_pod() does, and the error never quotes the file. */
int node_inspect_pod(const struct node_tar *t, const char *component,
                     struct launch *out, struct err *e) MUST_USE;
void node_inspect_owner(const struct node_tar *t,
                        struct node_inspect_owner *out);
/* Is there an entry at `path`, or below it? */
bool node_inspect_has(const struct node_tar *t, const char *path);
/* Add the paths of the files that the node cannot start without, and that `t`
 * lacks.  An invalid manifest or an empty key counts as missing.
 *
 * The node's roles are derived from the files, so a host with only etcd needs
 * only etcd's.  A CA key is essential if a manifest names it, which is not the
 * case with an external CA. */
int node_inspect_missing(const struct node_tar *t, struct strvec *out,
                         struct err *e) MUST_USE;
