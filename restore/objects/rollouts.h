/* rollouts.h - recognise a workload whose Pods do not all match its template.
 *
 * Its controller would recreate all Pods from the template, which completes a
 * rollout that was held or stuck.  The objects that record the old version are
 * therefore restored with it. */
#pragma once

#include "restore/objects/deleted_objects.h"

/* Return the ControllerRevision that the old Pods of a StatefulSet have, or
 * NULL if `j` is no StatefulSet or has only one version. */
const char *rollouts_held_revision(const struct json *j);
/* Does the status of a Deployment or StatefulSet show Pods of two versions? */
bool rollouts_is_unfinished(const struct json *j);
/* Does it show all the wanted Pods, and only in the new version? */
bool rollouts_is_complete(const struct json *j);
/* Is `one` a ReplicaSet, ControllerRevision or Pod that keeps a restored
 * workload at its old version?  A paused Deployment creates no ReplicaSets at
 * all, so it needs its current one too. */
int rollouts_needs(struct deleted_objects *m, const struct document *one,
                   bool *out, struct err *e) MUST_USE;
/* After deleted_objects_choose(), select those objects too.  Errors are passed
 * to object_export_fail(). */
void rollouts_add(struct deleted_objects *m);
/* Append a line to `notes` if the workload `j` was in a rollout. */
void rollouts_note(const struct json *j, bool sets_status, struct buf *notes);
