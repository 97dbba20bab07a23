/* node_working.h - the record of the node files that last worked.
 *
 * A bad edit is backed up like any other, and may do no harm until a component
 * restarts.  The daemon therefore records files only after their readers have
 * started with them, and while all components pass their probes.  The record is
 * in the snapshot directory, and has only checksums, so it needs no age key. */
#pragma once

#include "cluster/plan/node_collect.h"
#include "util/formats/json.h"

struct node_working {
	/* Set these first, and leave the rest zero. */
	const char *root, *dir;         /* the host's "/", and the snapshots */

	struct json *record;            /* NULL if there is none */
	const char *snapshot;           /* that has those files, or "" */
	struct node_collect now;
	struct strvec changed;          /* the paths that differ now */
	int64_t started_ns;             /* the last start before `now` */
	bool is_upgraded;               /* to a later minor version since */
};

/* Return when a component last started, or 0.  Save the record again after each
 * start, so that it shows which starts preceded a deletion. */
int64_t node_working_last_start_ns(const char *root);
/* Set `record` and `snapshot`.  Call node_working_clear() even on failure. */
int node_working_open(struct node_working *w, struct err *e) MUST_USE;
/* Do that, and compare the record with the host's files. */
int node_working_compare(struct node_working *w, struct err *e) MUST_USE;
/* After that: have the readers of a changed file started since the change? */
bool node_working_is_in_use(const struct node_working *w, const char *path);
/* After that: are the current files known to work?  This may run the probes. */
bool node_working_is_confirmed(const struct node_working *w);
/* Record the current files, which `snapshot` has. */
int node_working_save(const struct node_working *w, const char *snapshot,
                      struct err *e) MUST_USE;
void node_working_clear(struct node_working *w);
