/* kubeadm_objects.h - manage kubeadm's API objects: its configuration, the RBAC
 * rules for joining nodes, and kube-proxy. */
#pragma once

#include "cluster/rollout/rollout_steps.h"

/* Once all kubelets run, update the objects to match cluster.yml. With the RKE
 * engine, remove those that Lifeboat created. A node's old kube-proxy is
 * stopped only when the new one runs. With `early`, hosts that have no
 * kube-proxy yet are not waited for. */
int kubeadm_objects_rollout(struct rollout *r, bool early,
                            struct err *e) MUST_USE;
/* If that has changed kube-proxy, wait until its new pods are ready.  Does
 * nothing while a host is down. */
int kubeadm_objects_wait_proxy(const struct rollout *r, struct err *e) MUST_USE;
