/* rke_cleanup.h - remove the containers, keys and permissions that RKE left in
 * a migrated cluster. */
#pragma once

#include "cluster/session/session.h"

/* Remove them, or only report them if `dry` is set; *out_count is their number.
 * Anything that kubeadm or cluster.yml still needs is kept. */
int rke_cleanup_remove(struct session *session, bool dry, size_t *out_count,
                       struct err *e) MUST_USE;
