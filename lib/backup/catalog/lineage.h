/* lineage.h - the tree of a store's timelines, and the rules that it decides.
 *
 * A timeline is one unbroken history of etcd, from all nodes (timelines.h).
 * A restore or a loss of data begins a new one; a rollback resumes the old one.
 *
 * Cause.  A timeline is a RESTORE if etcd started from existing data.  It is a
 * LOSS if etcd started empty in place of an earlier timeline: on its nodes, or
 * with its cluster ID.  The operator can accept a loss.
 *
 * Kinship.  The first row that applies relates B to an earlier timeline A:
 *   guessed   B is a loss, accepted or not, in place of A
 *   recorded  Lifeboat restored B from A, or both from one timeline here
 *   guessed   A is an unaccepted loss, and B is a restore
 *   none      they are different Kubernetes clusters (by kube-system's UID)
 *   proven    B is a restore, with A's UID or with the hash of a snapshot of A
 *   guessed   B has A's UID; or B has A's cluster ID and half its keys; or B is
 *             a restore, and has A's cluster ID or one of A's node names, or no
 *             other cluster wrote to the store while A ran
 *   none      otherwise
 *
 * Parent.  Lifeboat's restores record the parent and the fork revision.  For
 * other tools and older releases, the parent is the last of the surest kin,
 * and the fork revision is unknown.  A loss has no parent.
 *
 * Replacement.  B has replaced A if
 *   - a node's snapshot directory went from A to B and not back.  That counts
 *     as recorded, whatever the kinship and the clocks are; or
 *   - they are kin, and B's files begin after A's end.  That is as certain as
 *     the kinship.  Other nodes of a timeline outvote one wrong clock.
 * B has then also replaced all that A had replaced, as certainly as the weakest
 * step.  A copy that runs next to its original replaces nothing.
 *
 * `latest` is the one timeline that nothing has replaced.  It is refused if
 *   there are several, if it is an unaccepted loss, if it has no usable
 *   snapshot yet, or if a node still writes to a timeline that the others left.
 * Upload copies a node's current timeline.  Of each one that it has replaced,
 *   it copies the last, pinned and named snapshots.  If they may be another
 *   cluster's, the destination must already have snapshots of that cluster.
 * Retention deletes snapshots only on the node's current timeline.  Old change
 *   logs also expire on the timelines that it has replaced, but never across a
 *   guess, and not while the current one is an unaccepted loss.
 * Node files come from the selected timeline, or else from an earlier one that
 *   recorded or proven parents connect it to.
 * Searches for a deletion continue in each recorded parent, from the fork
 *   revision back.  They see neither its later changes nor other timelines. */
#pragma once

#include "backup/catalog/timelines.h"

/* Group the files in `t`, and build the tree.  Call this once, before the other
 * functions. */
int lineage_build(struct timelines *t, int64_t now_ms, struct err *e) MUST_USE;

/* Did `later` begin after the end of `one`? */
bool lineage_is_after(const struct timelines *t,
                      const struct timelines_one *later,
                      const struct timelines_one *one);
/* How certain is it that `by` has replaced `one`?  Either may be NULL. */
enum timelines_evidence lineage_replaced(const struct timelines *t,
                                         const struct timelines_one *one,
                                         const struct timelines_one *by);
/* May a node on `own` delete the old change logs of `one`? */
bool lineage_may_expire(const struct timelines *t,
                        const struct timelines_one *one,
                        const struct timelines_one *own);
/* Do the node files of `one` serve for `own`?  Either may be NULL. */
bool lineage_has_node_files(const struct timelines_one *one,
                            const struct timelines_one *own);
/* Return the last revision of `one` that belongs to the history of `own`:
 * UINT64_MAX for `own` itself, and 0 unless it is a recorded ancestor. */
uint64_t lineage_shared_until(const struct timelines_one *one,
                              const struct timelines_one *own);
/* Is `other` the last timeline of a different cluster than that of `one`? */
bool lineage_is_foreign(const struct timelines *t,
                        const struct timelines_one *one,
                        const struct timelines_one *other);

/* Return the timeline that etcd was last seen on, or NULL.  timeline_select()
 * checks whether `latest` may use it. */
const struct timelines_one *lineage_current(const struct timelines *t);
/* Return the last timeline with data, other than `lost`, or NULL.  Without
 * `any`, skip those that may belong to another cluster. */
const struct timelines_one *
lineage_last_with_data(const struct timelines *t,
                       const struct timelines_one *lost, bool any);
