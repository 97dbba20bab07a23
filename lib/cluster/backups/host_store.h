/* host_store.h - the snapshot directory of a host as a store.
 *
 * One agent call describes all files, and a file is downloaded when it is
 * opened.  Nothing can be added or removed.  Writing a verification record
 * makes the host verify the file and record its own result, because the
 * transfer may have caused the damage. */
#pragma once

#include "backup/source/backup_set.h"
#include "cluster/hosts/fleet.h"

/* Add a member for `h`, which must outlive the set.  This does not block. */
int host_store_add(struct backup_set *s, struct fleet_host *h,
                   struct err *e) MUST_USE;
/* A fleet_step that lists the host's member of `set`.  The files of a host that
 * has an error in the fleet are unknown. */
int host_store_query(struct fleet_host *h, void *set, struct err *e) MUST_USE;
