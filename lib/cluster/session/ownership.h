/* ownership.h - determine which cluster a host belongs to.
 *
 * The host's CA certificate is compared with the one in the cluster state. */
#pragma once

#include "cluster/certs/pki.h"
#include "cluster/plan/desired_builder.h"
#include "cluster/session/session.h"

/* The CA certificate that a host trusts, relative to `prefix_path`. */
#define OWNERSHIP_CA DESIRED_SSL PKI_CA ".pem"

/* Check that the cluster may change all of its hosts. ERR_REFUSED names a host
 * that kubeadm manages or that belongs to another cluster, and takes precedence
 * over other errors. Does nothing if there is no state yet. */
int ownership_check(struct session *session, struct err *e) MUST_USE;

/* Fail with ERR_REFUSED if another cluster runs on the host. Does not modify
 * the host. */
int ownership_look(const struct session *session, struct fleet_host *h,
                   struct err *e) MUST_USE;

/* Set *out to the file that shows that kubeadm manages the host, or to NULL. */
int ownership_kubeadm(struct fleet_host *h, const char **out,
                      struct err *e) MUST_USE;

/* Check ownership before wiping a host, even a partly cleaned one. Fails with
 * ERR_REFUSED if it belongs to another cluster. *out_ours is false if the host
 * has no CA, so that the owner of its files is unknown. */
int ownership_verify(const struct session *session, struct fleet_host *h,
                     bool *out_ours, struct err *e) MUST_USE;
