/* pitr.h - point-in-time recovery: replay the change log onto a snapshot.
 *
 * A file that is damaged, missing or cannot be decrypted is replaced by others
 * that reach the same revision, with a warning.  If there are none, the
 * recovery fails: it never returns an earlier state. */
#pragma once

#include "backup/source/backup_ref.h"
#include "util/base/clock.h"

/* A recovery target. If nothing is set, a named snapshot is used as it is, and
 * "latest" means the newest recoverable state. */
struct pitr {
	const char *at;                 /* a time, "latest", or NULL */
	uint64_t revision;              /* 0: none */
	const char *timeline;           /* as in timeline_select.h, or NULL */
	bool looks_back;                /* the caller can read older revisions
	                                 * from the snapshot itself */
	bool hides_revision;            /* no notice names the result */
	bool is_for_etcd;               /* the result will serve clients */
	/* If set, a replay adds no digest, and this receives a compressed copy
	 * of its result (pitr_archive.c), which the caller closes. */
	int *out_archive;
	/* If set, and the store is listed to find the target, this receives the
	 * highest revision of any timeline there. */
	uint64_t *out_highest;
	/* If set, a replay stores the time of its result here, or 0 if that is
	 * unknown. */
	int64_t *out_time_ms;
	/* If a snapshot is used as it is, pitr_open() sets *out_fd to -1
	 * instead of opening it. */
	bool skips_download;
	/* If set, a replay writes to this empty file instead of a temporary
	 * one, and adds no digest. */
	const int *into;
};
/* --at, --revision and --timeline. */
extern const struct cli_group pitr_group;

/* Is a time or a revision set? */
bool pitr_is_asked(const struct pitr *m);
/* Convert the target to a request; ERR_USAGE if it is invalid. */
int pitr_request(const struct pitr *m, struct recovery_points_request *out,
                 struct err *e) MUST_USE;
/* Replace m->at with an absolute time, stored in `text`, so that a relative
 * time such as "10m" does not move while the command runs. */
int pitr_fix_time(struct pitr *m, char text[CLOCK_TEXT], struct err *e)
	MUST_USE;

/* Open the snapshot of `ref` like snapshot_file_open() or, if there is a
 * recovery target, build the database at that target.  `file` receives the
 * snapshot that was used.  The selected revision and any warnings are passed to
 * `notice`.  ERR_MISSING describes the recovery window.  A snapshot that needs
 * no replay is returned unread; see backup_ref_reject(). */
int pitr_open(const struct pitr *m, const struct backup_ref *ref,
              const char *identity, notice_fn notice,
              struct snapshot_file *file, int *out_fd, struct err *e) MUST_USE;

/* The pointers are valid until the set is searched again. */
struct pitr_plan {
	const struct catalog_entry *base;
	/* The change log that continues `base`, or NULL. */
	const struct changelog_index_chain *chain;
	uint64_t revision;              /* that the intact files reach */
	/* If set, a later state was recorded but cannot be recovered, and
	 * pitr_open() fails unless `revision` is requested. */
	struct err incomplete;
};
/* Find the best way to the newest state of `timeline`, or for NULL of the
 * current one.  It reads no snapshot, needs no key and prints nothing.
 * ERR_MISSING: there is no usable snapshot. */
int pitr_plan(struct backup_set *s, const char *timeline,
              struct pitr_plan *out, struct err *e) MUST_USE;

struct database;
/* Like pitr_open(), with the target and other settings in `d`, but replay only
 * the rows that its filter selects.  If `d->streamed` is then set, `d` has
 * them.  Otherwise the caller reads `file`. */
int pitr_select(struct database *d, const struct backup_ref *ref,
                struct snapshot_file *file, struct err *e) MUST_USE;
