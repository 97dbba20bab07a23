/* volumes.h - what undelete does about PersistentVolumes and their disks.
 *
 * etcd does not record whether a disk exists.  A volume is given up only if
 * everything suggests that its disk was deleted; otherwise it is restored, and
 * the operator is told how to protect the disk. */
#pragma once

#include "restore/recreate/undelete_hints.h"

struct volumes_plan {
	/* Its disk was deleted, or a live claim keeps it Terminating. */
	bool omit;
	/* Drop the reclaim policy Delete, which would destroy the disk of a
	 * volume that is Released. The default is Retain. */
	bool retain;
	/* The claim is alive and only binds again if claimRef has its UID. */
	bool keep_claim_uid;
};

/* Decide how to print a missing volume, and add the operator's steps to `t`. */
int volumes_plan_volume(struct deleted_objects *m,
                        const struct document *volume, struct undelete_hints *t,
                        struct volumes_plan *out, struct err *e) MUST_USE;
/* Decide how to print a missing claim. *out_new_disk is set if its volume is
 * omitted, in which case the claim must not name that volume. */
int volumes_plan_claim(struct deleted_objects *m, const struct document *claim,
                       struct undelete_hints *t, bool *out_new_disk,
                       struct err *e) MUST_USE;
/* Is the volume now reserved for another claim than this one? */
bool volumes_is_taken(const struct live_objects_details *volume,
                      const struct resource_key *claim);
