/* unmanaged_unit.h - stop and start the etcd.service of a host that Lifeboat
 * does not manage; requires host_ns_enter().
 *
 * A temporary drop-in keeps the service stopped after a reboot.  The unit's own
 * files never change, and it is neither enabled nor disabled. */
#pragma once

#include "util/base/err.h"

/* Check whether the service has the drop-in. */
bool unmanaged_unit_is_stopped(void);
int unmanaged_unit_stop(struct err *e) MUST_USE;
/* Remove the drop-in, and start etcd without waiting for quorum. */
int unmanaged_unit_start(struct err *e) MUST_USE;
/* As unmanaged_pod_join(), with the flags in the drop-in. */
int unmanaged_unit_join(const char *members, struct err *e) MUST_USE;
/* If etcd has exited, print the end of its log. */
int unmanaged_unit_why(struct err *e) MUST_USE;
