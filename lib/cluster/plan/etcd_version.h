/* etcd_version.h - the etcd version for each kubeadm release, the flags that it
 * accepts, and the upgrade steps that etcd supports. */
#pragma once

#include "cluster/config/version.h"

enum { ETCD_VERSION_TAG = 24 };

/* Return the tag of kubeadm's etcd image for Kubernetes 1.`minor`, or "" if
 * that version uses RKE's image. */
const char *etcd_version_default(unsigned minor);
/* Return true if kubeadm 1.`minor` can start this etcd. */
bool etcd_version_fits_kubeadm(const struct version *etcd, unsigned minor);
bool etcd_version_is_older(const struct version *a, const struct version *b);

/* Check the change from `from`, the version of the oldest member, to `to`.
 * *out_via receives the tag of a patch release that all members must run first,
 * or NULL. Fails with ERR_REFUSED if the change skips a minor version or is a
 * downgrade. Changes among versions before 3.6 are not checked. */
int etcd_version_check_step(const struct version *from,
                            const struct version *to, const char **out_via,
                            struct err *e) MUST_USE;
/* Fails with ERR_USAGE if cluster.yml sets a flag that `etcd` rejects. */
int etcd_version_check_flags(const struct config *c, const struct version *etcd,
                             bool by_kubeadm, struct err *e) MUST_USE;
