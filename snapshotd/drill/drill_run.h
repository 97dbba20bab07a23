/* drill_run.h - the state of one drill, private to drill*.c. */
#pragma once

#include "backup/datadir/pitr.h"
#include "backup/verify/drill_attempt.h"
#include "snapshotd/drill/drill.h"

/* The restored database, relative to the work directory. */
#define DRILL_RUN_DATABASE "data/member/snap/db"

struct drill_run {
	const struct settings *s;
	const struct drill_source *source;
	const struct backup_ref *ref;
	struct backup_set *set;
	struct drill_result *out;
	struct progress *bar;           /* or NULL */
	bool is_manual;                 /* not the daemon's drill */
	bool is_destination;
	bool is_in_place;               /* `directory` has the snapshots */
	char directory[PATH_MAX];       /* contains the work directory */
	struct catalog_entry base;      /* the snapshot that was used last */
	/* The first failure was caused by the backup, not by this machine, its
	 * connection or the command line. */
	bool blames_backup;

	char etcd[PATH_MAX];            /* valid in any directory */
	struct drill_attempt attempt;   /* the last one */
};

/* Restore the snapshot `file` in the current directory, start etcd on it,
 * compare it, and stop it. */
int drill_etcd_run(struct drill_run *w, const char *file,
                   struct err *e) MUST_USE;
/* Then fill the checks of the findings; `work` is that directory.  Fails only
 * if a check could not be completed. */
int drill_checks_run(struct drill_run *w, int work, struct err *e) MUST_USE;

/* Mark the damaged snapshots of a directory, and give a destination its
 * receipt. */
void drill_record_store(struct drill_run *w);
