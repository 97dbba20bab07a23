/* defrag_learner.h - find the learners that would raise the NOSPACE alarm.
 *
 * etcd rejects a request to defragment a learner, but a learner that reaches
 * its quota blocks the writes of the whole cluster like any other member. */
#pragma once

#include "cluster/members/defrag.h"

/* Warn about each learner, and fail with ERR_REFUSED if one is full.  A learner
 * whose size or quota is unknown counts as full if it has raised the alarm. */
int defrag_learner_check(const struct defrag *d, struct err *e) MUST_USE;
