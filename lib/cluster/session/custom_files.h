/* custom_files.h - collect the custom files (certs/state_custom_files.h) of
 * control plane and etcd nodes, and restore them.
 *
 * A node that runs its components is the source of truth: the state follows its
 * files.  No function here overwrites or removes a file on a host. */
#pragma once

#include "cluster/session/session.h"

/* Update session->state from the reachable nodes, and set *out_changed if the
 * caller must save it. Files that cannot be saved are reported as warnings; a
 * missing encryption configuration is an error. */
int custom_files_collect(struct session *session, bool *out_changed,
                         struct err *e) MUST_USE;
/* Create the files that the host lacks, and set *out_changed if there were any.
 * Static pods are created only on a host that has no components yet.  Fails if
 * such a host is left without its encryption configuration. */
int custom_files_restore(struct fleet_host *h, const struct session *session,
                         bool *out_changed, struct err *e) MUST_USE;
/* Append one line to `outdated` for each difference that `up` would resolve,
 * and one to `problems`, unless that is NULL, for each file that it could not
 * save. */
int custom_files_check(struct fleet_host *h, const struct session *session,
                       struct strvec *outdated, struct strvec *problems,
                       struct err *e) MUST_USE;
