/* precheck.h - find the problems that block a migration to kubeadm. */
#pragma once

#include "cluster/session/session.h"

/* Check the hosts, etcd and the API, and add all findings to `notes`, without
 * changing anything. `session` must be logged in and set to the kubeadm
 * engine. */
int precheck_find(struct session *session, struct diag *notes,
                  struct err *e) MUST_USE;

/* ---- used by precheck_find() ---- */

void precheck_hosts(struct session *session, struct diag *notes);
int precheck_cluster(struct session *session, struct diag *notes,
                     struct err *e) MUST_USE;
