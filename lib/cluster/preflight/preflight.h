/* preflight.h - check that hosts meet the requirements of a cluster.
 *
 * All hosts are inspected in parallel, the connections between them are tested,
 * and all findings are reported together. */
#pragma once

#include "cluster/config/diag.h"
#include "cluster/session/session.h"

/* Add findings to `notes`, with the host's address as their path. Unreachable
 * hosts are findings, too. For `check_exposure`, see
 * preflight_ports_check(). */
int preflight_run(struct session *session, bool check_exposure,
                  struct diag *notes, struct err *e) MUST_USE;
/* Check a running cluster: the clock and Docker version of each connected host,
 * and the node requirements on hosts that have no kubelet yet. */
int preflight_running(struct session *session, struct diag *notes,
                      struct err *e) MUST_USE;

/* Individual checks, exported for tests: whether Docker is too new for the
 * kubelet's client, and whether the pod network requires br_netfilter, as
 * flannel does since 0.26. */
enum { PREFLIGHT_TEXT = 340 };
bool preflight_old_tools(const struct transport_facts *d,
                         const struct k8s_release *k,
                         char out[PREFLIGHT_TEXT]);
bool preflight_wants_bridge(const struct config *c,
                            const struct k8s_release *k);
