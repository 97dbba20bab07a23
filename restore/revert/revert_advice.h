/* revert_advice.h - the commands and warnings that `revert` prints for what it
 * does not do itself.  Each command repeats the options that select the backups
 * and the cluster, so that it can be run as it is. */
#pragma once

#include "restore/revert/revert_source.h"

/* Advise a kubectl or helm command, given as a NULL-terminated list of words,
 * in the namespace `space`, which may be "". */
int revert_advice_run(struct revert_plan *p, const char *reason,
                      const char *space, const char *const *words,
                      struct err *e) MUST_USE;
/* Advise the `undelete` command for a deleted object. */
int revert_advice_undelete(struct revert_plan *p,
                           const struct revert_source *src,
                           const struct revert_step *s, struct err *e) MUST_USE;
/* Add the notes and commands that follow from the merged step alone. */
int revert_advice_step(struct revert_plan *p, struct revert_step *s,
                       struct err *e) MUST_USE;
/* Record that the change log of this selection can undo the revert. */
int revert_advice_prepare_undo(struct revert_plan *p,
                               const struct revert_source *src, struct err *e)
	MUST_USE;
/* After the writes, add the commands that undo them, if that was recorded. */
int revert_advice_undo(struct revert_plan *p, struct err *e) MUST_USE;
/* Return the name of the GitOps tool that manages an object, or NULL. */
const char *revert_advice_reconciler(const struct json *object);
/* Is it a StatefulSet that deletes claims when it is scaled down? */
bool revert_advice_deletes_claims(const struct json *object);

/* For the pending steps, advise a restart of the workloads that use a reverted
 * ConfigMap or Secret, and the deletion of unready StatefulSet Pods.  Blocks.
 * If a kind cannot be listed, a warning says so. */
void revert_advice_pods(struct revert_plan *p);
