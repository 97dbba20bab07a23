/* destination_state.h - keep the daemon's view of a destination up to date,
 * from the reconciliations and the uploads of the change log. */
#ifndef SNAPSHOTD_DESTINATION_STATE_H
#define SNAPSHOTD_DESTINATION_STATE_H

#include "snapshotd/daemon/daemon.h"

/* Call these when a reconciliation of destination `i` begins and ends. */
void destination_state_begin(struct daemon *d, size_t i);
void destination_state_end(struct daemon *d, size_t i,
                           const struct reconcile_result *r);
/* Extend the recovery window by the uploads since then, and set the lag.  Call
 * this after the refresh of TASK_SHIP. */
void destination_state_refresh(struct daemon *d, size_t i);
/* Did the last reconciliation find all that this node should have there? */
_Bool destination_state_is_complete(const struct daemon *d, size_t i);

#endif
