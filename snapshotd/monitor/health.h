/* health.h - check whether the cluster can be recovered now.
 *
 * Running is not enough. The check fails when:
 * - the last verified snapshot, locally or in a destination, is older than the
 *   schedule allows, or there is none after a grace period;
 * - a destination cannot restore its newest state, lags, or cannot be read;
 * - "latest" is refused, locally or in a destination, or means another etcd;
 * - the newest snapshot lacks essential node files;
 * - snapshots are refused, members have diverged, or etcd has lost its data;
 * - the change log is a minute behind, or has failed verification;
 * - the last restore drill failed, here or of a destination. */
#pragma once

#include "snapshotd/monitor/metrics.h"

struct health {
	bool ok;
	int64_t age_s;          /* of the last verified snapshot; -1: none */
	char why[600];
	const struct metrics_destination *about;        /* of `why`, or NULL */
};

/* Evaluate the health, with an explanation in either case. */
void health_evaluate(const struct metrics *m, struct health *out);
/* Evaluate one destination.  `why` is "" if it passes. */
void health_evaluate_destination(const struct metrics *m,
                                 const struct metrics_destination *d,
                                 struct health *out);
/* The same without a daemon, for a destination that has just been read.  The
 * nodes may defer their comparisons, so any intact snapshot counts. */
void health_evaluate_contents(const struct metrics_destination *d,
                              int64_t max_age_s, struct health *out);
/* Check whether the change log lags too far behind etcd, locally or in one
 * destination. */
bool health_log_is_late(const struct metrics_changelog *c);
bool health_copy_is_late(const struct metrics_shipped *c, int64_t grace_s);
/* Append a line of text; return the HTTP status, 200 or 503. */
unsigned health_print(const struct metrics *m, struct buf *b);
