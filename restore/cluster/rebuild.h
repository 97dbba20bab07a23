/* rebuild.h - what `restore rebuild --ssh` does before and after the restore.
 *
 * It turns empty hosts into a stopped cluster without data, which the steps of
 * recovery.h then restore like any other.
 *
 *	rebuild.c         inspect the hosts, and run the remaining steps
 *	rebuild_plan.c    choose, check and install each host's files
 *	rebuild_finish.c  update the cluster, check it and install the daemons
 *
 * A rehearsal runs the same steps on one isolated host, with those of
 * rebuild_rehearsal.c in place of the guards and of rebuild_finish.c.
 */
#pragma once

#include "cluster/rebuild/node_host.h"
#include "restore/cluster/recovery.h"

/* Connect to the hosts, and rebuild the cluster or resume that. */
int rebuild_run(struct recovery *r, const struct recovery_flags *s,
                const struct fleet_options *o, struct err *e) MUST_USE;

/* ---- the steps ---- */

struct rebuild {
	struct recovery *r;
	const struct recovery_flags *s;
	struct node_host_set hosts;     /* those of --ssh, then of --workers */
	size_t count;                   /* in --ssh */
	char request[BUF_MAX_LINE];     /* the options that select the data */
	/* A host has data that clients may have changed.  Until then, each run
	 * starts from the beginning. */
	bool resumes;
	bool committed;                 /* only rebuild_finish() remains */
	int64_t began_ms;               /* of a rehearsal */
	bool is_isolated;               /* it has begun to change the host */
};

/* Fetch the data and the node files, and run all checks.  Then install the
 * files, except in a dry run. */
int rebuild_plan(struct rebuild *b, struct err *e) MUST_USE;
/* Return the record of the rebuild on the first host that has one, or NULL. */
const struct json *rebuild_record(const struct rebuild *b);
/* Check whether the data comes from a destination. */
bool rebuild_is_from_destination(const struct rebuild *b);
/* Run the steps that follow the commit of the data. */
int rebuild_finish(struct rebuild *b, struct err *e) MUST_USE;

/* Check that the inspected host is a spare, and remove an unfinished copy. */
int rebuild_rehearsal_open(struct rebuild *b, struct err *e) MUST_USE;
/* Each of these ends the command: it removes the copy unless that is to be
 * kept, and prints the result or adds to the failure `e`. */
int rebuild_rehearsal_pass(struct rebuild *b, struct err *e) MUST_USE;
int rebuild_rehearsal_fail(struct rebuild *b, struct err *e) MUST_USE;
int rebuild_rehearsal_discard(struct rebuild *b, struct err *e) MUST_USE;
