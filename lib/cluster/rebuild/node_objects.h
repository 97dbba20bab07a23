/* node_objects.h - update the Node objects after control plane nodes have been
 * set up, and check that the cluster works.  Every step can be repeated. */
#pragma once

#include "cluster/kube/nodes.h"

bool node_objects_is_control_plane(const struct json *node);
/* Wait until the Node `name` has registered.  If it is new, give it the roles,
 * taints and custom labels of the Node `source`, or else kubeadm's. */
int node_objects_mark(const struct session *s, const char *name,
                      const char *source, struct err *e) MUST_USE;
/* Append that merge patch.  `source` may be NULL. */
void node_objects_patch(const struct json *node, const struct json *source,
                        struct buf *out);
/* Return 1 if the Node ran an etcd member, and its kubelet has not renewed its
 * lease since `revision`; otherwise 0, or -1 on failure.  A member has a mirror
 * Pod, unless a webhook rejected that, or is in `members` (url_list.h). */
int node_objects_is_lost(const struct session *s, const struct json *node,
                         const char *members, uint64_t revision,
                         struct err *e) MUST_USE;
/* Delete a control plane Node, and the mirror Pods through which kubeadm would
 * still find it. */
int node_objects_remove(const struct session *s, const char *name,
                        struct err *e) MUST_USE;
/* Wait until these Nodes have renewed their leases since `revision`. */
int node_objects_await_leases(const struct session *s,
                              const struct strvec *names, uint64_t revision,
                              struct err *e) MUST_USE;
/* Wait until the host's API server is ready, and read a Secret through it. */
int node_objects_check_api(const struct session *s, struct fleet_host *h,
                           struct err *e) MUST_USE;
/* A new node becomes Ready only when the pod network has started on it.  Also
 * report the events since `revision` that show why it has not. */
int node_objects_warn_unready(const struct session *s, uint64_t revision,
                              struct err *e) MUST_USE;
