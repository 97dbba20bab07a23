/* recovery_rescue.h - rebuild a cluster's newest data from the databases and
 * WALs of its members; see backup/rescue/rescue.h.
 *
 * The files are copied, and all work is done on this machine.  No member is
 * started or stopped. */
#pragma once

#include "restore/cluster/recovery.h"

struct recovery_rescue;

/* Copy and combine the files.  Those that are unreadable or useless cause a
 * warning, and count in recovery_loss_check().  `backup_revision` is the
 * highest revision in the backups, and `cluster_id` is that of the newest
 * snapshot; both may be 0.  Call recovery_rescue_free() afterwards, even on
 * failure. */
int recovery_rescue_new(struct recovery_rescue **out, struct recovery *r,
                        uint64_t backup_revision, uint64_t cluster_id,
                        struct err *e) MUST_USE;
/* Check whether there are files, but they do not give the complete data. */
bool recovery_rescue_has_gaps(const struct recovery_rescue *x);
/* Try again with the snapshot and the change log of a plan for r->ref. */
int recovery_rescue_add_backups(struct recovery_rescue *x,
                                const struct pitr_plan *plan,
                                struct err *e) MUST_USE;

/* Report the condition of each file, and what is known about the result. */
void recovery_loss_report(const struct recovery_rescue *x);
/* The revision of the result, or 0 if there is none. */
uint64_t recovery_rescue_revision(const struct recovery_rescue *x);
/* The highest revision of a backup that the result is preferred to. */
uint64_t recovery_rescue_beats(const struct recovery_rescue *x);
/* Fail if the operator has not accepted a loss.  `is_chosen` says whether the
 * result is restored, or other data that is at least as new. */
int recovery_loss_check(const struct recovery_rescue *x, bool is_chosen,
                        struct err *e) MUST_USE;
/* Write the result as a snapshot to an anonymous file. */
int recovery_rescue_open(struct recovery_rescue *x, int *out_fd,
                         struct err *e) MUST_USE;
void recovery_rescue_free(struct recovery_rescue *x);
