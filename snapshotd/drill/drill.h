/* drill.h - restore drills, which check that a real etcd starts from a backup.
 *
 *	drill.c         choosing the data, and falling back to older snapshots
 *	drill_etcd.c    the local runner for drill_attempt.h
 *	drill_checks.c  recipients, Secrets and node files
 *	drill_record.c  the outcome, the receipt, and the marks of damage */
#pragma once

#include "backup/datadir/pitr.h"
#include "backup/verify/drill_failure.h"
#include "snapshotd/conf/settings.h"
#include "util/base/progress.h"

enum { DRILL_TRIES = 3 };               /* snapshots tried before giving up */

enum drill_check_id {
	DRILL_HASH, DRILL_RECIPIENTS, DRILL_SECRETS, DRILL_NODE_FILES,
	DRILL_CHECKS,
};
enum drill_verdict { DRILL_SKIPPED, DRILL_PASSED, DRILL_FAILED };

struct drill_check {
	enum drill_verdict verdict;
	char note[400];                 /* what was found, or why not */
};

/* The part of the result that the daemon's drills do not have. */
struct drill_findings {
	struct drill_check checks[DRILL_CHECKS];
	bool has_receipt;
	/* Why a receipt was due but could not be written. */
	struct err receipt_error;
};

struct drill_result {
	bool ok;                        /* etcd started with the right data */
	struct err err;                 /* the first error, if there was one */
	/* Newer snapshots from which etcd did not start. */
	struct drill_failure bad[DRILL_TRIES];
	size_t bad_count;
	char name[STORE_NAME_MAX + 1];  /* of the snapshot */
	char version[32];               /* of etcd */
	uint64_t keys, revision;
	uint64_t replayed;              /* revisions after the snapshot */
	struct err changes;             /* why the change log was not
	                                 * replayed */
	int64_t build_ms, start_ms;     /* data directory; etcd startup */
	int64_t took_ms;                /* in total */
	/* The start of the drill, and the time of its data, which is 0 if it is
	 * unknown. */
	int64_t began_ms, data_ms;
	bool is_latest;                 /* a drill of the newest state */
	bool skips_snapshot;            /* an unusable one has later data */
	struct drill_findings *findings;        /* set by the caller, or NULL */
};

/* All zero for the newest state in the snapshot directory. */
struct drill_source {
	struct backup_flags backups;
	struct pitr target;
};

/* Restore the backup `name`, which may be NULL, from `source`.
 * Start the configured etcd on it, with private Unix sockets, and compare all
 * keys.
 *
 * If the newest snapshot fails, older ones are tried until one works, and the
 * failed ones are verified (verify_record.h). A destination gets a receipt
 * (drill_receipts.h). No other files are left behind.
 *
 * Without `out->findings`, as in the daemon, only the data is checked and
 * nothing is printed. `bar` counts the bytes written, and may be NULL. This
 * function changes the priority, the signal handlers and the environment of the
 * process. */
void drill_try(const struct settings *s, const struct drill_source *source,
               const char *name, struct progress *bar,
               struct drill_result *out);
/* Fail unless every part of the drill that ran has passed.  `r` must have
 * findings. */
int drill_record_outcome(const struct drill_result *r, struct err *e) MUST_USE;
