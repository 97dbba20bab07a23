/* install_service.h - plans the daemon's executable and its systemd unit. */
#pragma once

#include "snapshotd/install/install_plan.h"

/* Files that are kept are reported on standard output.  A different lifeboat
 * that the user has installed is an error, unless `any_version` is set. */
int install_service_plan(struct install_plan *p, bool any_version,
                         struct err *e) MUST_USE;
/* Plan the removal of the unit and executable that an installation wrote. */
int install_service_plan_removal(struct install_plan *p,
                                 struct err *e) MUST_USE;
/* Has the program of this process been replaced since it started? */
bool install_service_is_outdated(pid_t pid);
/* Remove the libraries of replaced programs, after the service's restart. */
int install_service_prune(struct err *e) MUST_USE;
