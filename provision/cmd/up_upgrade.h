/* up_upgrade.h - checks and warnings before a Kubernetes upgrade. These
 * functions change nothing. */
#ifndef PROVISION_UP_UPGRADE_H
#define PROVISION_UP_UPGRADE_H

#include "cluster/session/session.h"

/* Find the running version; its text is "" if there is none. ERR_REFUSED if
 * cluster.yml specifies an older minor version. */
int up_upgrade_check(struct session *session, struct version *out,
                     struct err *e) MUST_USE;
/* Warn of the effects of upgrading from `from`, including objects that the new
 * version no longer serves. This queries the API, so `session` must be logged
 * in. */
void up_upgrade_warn(const struct session *session, const struct version *from);

#endif
