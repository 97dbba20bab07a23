/* pitr_run.h - the state of one recovery, private to pitr*.c. */
#pragma once

#include "backup/changelog/recovery_path.h"
#include "backup/datadir/database.h"

struct pitr_run {
	const struct pitr *m;
	const struct backup_ref *ref;
	const char *identity;
	notice_fn notice;
	struct database *d;             /* receives the base snapshot */
	bool streams;                   /* replay only onto `d->subset` */

	struct backup_set *set;
	struct recovery_points_request request;
	bool latest;                    /* the search chooses the snapshot */
	struct recovery_path path;
	struct snapshot_file base;
	struct timeline_id timeline;    /* recorded in the base snapshot */
	uint64_t from;                  /* its revision */
	size_t later;                   /* the next file to search for leases */
	size_t unknown_leases;
	bool has_auth;                  /* in a database that was written */
	int fd;                         /* the result of a replay, or -1 */
};

/* pitr_replay.c: load the base snapshot, and set `from`. */
int pitr_replay_load(struct pitr_run *j, struct err *e) MUST_USE;
/* Apply the path to it.  May return RECOVERY_FAULTS_AGAIN. */
int pitr_replay_run(struct pitr_run *j, struct err *e) MUST_USE;

/* pitr_archive.c: write an anonymous .tar.zst file with the borrowed database
 * `db`, and the cluster state in `parts`, the base snapshot's entries by role.
 * It has no manifest, because the snapshot's describes another database. */
int pitr_archive_make(const struct buf parts[TAR_ENTRY_OTHER], int db,
                      int *out_fd, struct err *e) MUST_USE;

/* pitr_report.c: name the files that were chosen and passed over. */
void pitr_report_source(struct pitr_run *j);
/* Show the revision that a replay has reached, and any doubts about it. */
void pitr_report_result(struct pitr_run *j);
/* Fail because there is no path, or only one to an earlier state. */
int pitr_report_unreachable(struct pitr_run *j, struct err *e);
int pitr_report_incomplete(const struct pitr_run *j, struct err *e);
