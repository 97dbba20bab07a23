/* rolling_update.h - replace what runs on nodes, a few nodes at a time. */
#ifndef ROLLOUT_ROLLING_UPDATE_H
#define ROLLOUT_ROLLING_UPDATE_H

#include "rollout/deploy.h"

/* Run deploy_host() on all hosts.  A node of which something has to be replaced
 * is closed to new pods, or drained when `upgrade_strategy` says so, and must
 * be ready again before the next one; `max_unavailable_worker` there says how
 * many go side by side.  When one fails, those that wait stay as they are. */
int rolling_update_run(struct session *on, struct deploy *p,
                       struct err *e) MUST_USE;
/* Are nodes drained whose kubelets are of that version?  Without a word of the
 * cluster.yml they are where all their pods would restart, and can move. */
_Bool rolling_update_drains(const struct session *on,
                            const struct version *from);
/* Is that node drained even where its version stays? */
_Bool rolling_update_empties(const struct session *on,
                             const struct fleet_host *h);

#endif
