/* kubelet_rbac.h - RBAC rules between the API server and the kubelets. They let
 * the API server read logs and metrics and run exec, and authorize kubelets
 * that share one certificate. */
#pragma once

#include "cluster/session/session.h"

/* Create the roles and bindings under RKE's names. Existing ones are left
 * unchanged. */
int kubelet_rbac_put(const struct session *session, size_t *out_changed,
                     struct err *e) MUST_USE;
