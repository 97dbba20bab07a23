/* up_upgrade.h - checks and warnings before a Kubernetes upgrade. Only
 * up_upgrade_etcd_via() changes the cluster. */
#pragma once

#include "cluster/rollout/rollout_steps.h"

/* Find the running version; its text is "" if there is none. ERR_REFUSED if
 * cluster.yml specifies an older minor version. */
int up_upgrade_check(struct session *session, struct version *out,
                     struct err *e) MUST_USE;
/* ERR_REFUSED if etcd does not support the change from its running version to
 * the planned one. *out_via receives the tag of the release to deploy first, or
 * NULL. */
int up_upgrade_check_etcd(struct session *session, const char **out_via,
                          struct err *e) MUST_USE;
/* Roll out that release to all members. */
int up_upgrade_etcd_via(struct rollout *r, const char *via,
                        struct err *e) MUST_USE;
/* Warn of the effects of upgrading from `from`, including objects that the new
 * version no longer serves. This queries the API, so `session` must be logged
 * in. */
void up_upgrade_warn(const struct session *session, const struct version *from);
