/* recovery_clock.h - choose the node whose clock converts a time to a revision.
 *
 * Each change log has the times of its own node.  Two clocks agree if they put
 * the same revision within about two seconds of the requested time, so an error
 * that does not affect the result is ignored.  No decryption key is needed. */
#pragma once

#include "backup/changelog/recovery_points.h"

struct recovery_clock {
	/* NULL if no change log covers the time. */
	const struct changelog_index_chain *chain;
	uint64_t around[2];             /* see changelog_index_around() */
	/* A chain without late changes is preferred. */
	struct changelog_reader_late late;
	const char *outvoted;           /* a node that disagrees, or NULL */
};

/* Follow the majority of the timeline's nodes; ERR_REFUSED if there is none.
 * May return RECOVERY_FAULTS_AGAIN. */
int recovery_clock_choose(struct recovery_points *m,
                          const struct timelines_one *timeline, int64_t at_ms,
                          struct recovery_clock *out, struct err *e) MUST_USE;
