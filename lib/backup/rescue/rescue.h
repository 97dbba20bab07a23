/* rescue.h - builds the newest recoverable state of an etcd cluster from
 * damaged data directories, snapshots and change logs.
 *
 *	rescue_input.c     find the files
 *	rescue_database.c  open a database or a snapshot
 *	rescue_salvage.c   read its intact rows and buckets
 *	rescue_changes.c   read the rows of a change log
 *	rescue_origin.c    find the snapshot that a member was restored from
 *	rescue_rows.c      compare the rows of two sources
 *	rescue_compare.c   find contradictions between two inputs
 *	rescue_history.c   group the inputs by history, and require only one
 *	rescue_split.c     check that each history can be rescued on its own
 *	rescue_wal.c       choose the WAL
 *	rescue_combine.c   bring the sources to one Raft index
 *	rescue_merge.c     combine the rows, vote, and find the lost revisions
 *	rescue_align.c     find the WAL entry that wrote a row
 *	rescue_values.c    check the values of the rows against the WAL
 *	rescue_replay.c    rebuild lost and newer revisions from the WAL
 *	rescue_keys.c      check the last row of each key against the WAL
 *	rescue_writes.c    guess the state of a key from its requests
 *	rescue_doubtful.c  collect keys from pages that the tree does not reach
 *	rescue_auth.c      compare the users and roles of the sources
 *	rescue_doubt.c     find sources that cannot be trusted
 *	rescue_v2.c        warn about keys of the v2 API
 *	rescue_end.c       count the intact WALs, and judge the end
 *	rescue_report.c    reach a verdict
 *	rescue_affected.c  name and count the keys that a loss affects
 *	rescue_format.c    format the report
 *	rescue_write.c     write the snapshot
 *
 * The sources are only read.  They are mapped, so an I/O error raises SIGBUS.
 * The indexes take about 100 bytes per row, and 25 more per row and source.
 * Beyond a million rows, they are kept in temporary files. */
#ifndef RESCUE_RESCUE_H
#define RESCUE_RESCUE_H

#include "db/mvcc/revision_set.h"
#include "util/base/buf.h"

/* Columns: verdict, its name in output and manifests, and its description. */
#define RESCUE_VERDICTS(X) \
	X(RESCUE_CONFIRMED, "confirmed", \
	  "nothing is lost up to this revision, and a second source confirms " \
	  "every value") \
	X(RESCUE_COMPLETE, "complete", \
	  "nothing is lost up to this revision, but some values have no " \
	  "second source to check them against") \
	X(RESCUE_KEYS_MISSING, "keys missing", \
	  "some keys are lost, but those that are present have their right " \
	  "values") \
	X(RESCUE_UNCERTAIN, "uncertain", \
	  "keys may be missing or stale, and deleted keys may be back")

enum rescue_verdict {
#define X(verdict, word, text) verdict,
	RESCUE_VERDICTS(X)
#undef X
};

enum { RESCUE_SOURCES_MAX = 1024, RESCUE_NAMED_MAX = 1000 };

struct rescue_options {
	/* Data directories, WAL directories, databases, snapshots and change
	 * logs.  A WAL directory belongs to the data directory directly before
	 * it, if that has no WAL.  The order is otherwise arbitrary. */
	char *const *paths;
	size_t path_count;
	const struct snapshot_file *stored;     /* more snapshots */
	size_t stored_count;
	const char *identity;           /* age identity file, or NULL */
	bool include_doubtful;          /* see rescue_report.doubtful_count */
	bool clears_alarms;             /* so they need no warning */
};

/* Sources that do not contradict each other. */
struct rescue_history {
	bool *has_argument;             /* for each path, then each stored one
	                                 */
	/* Of the newest files, without a replay of their WAL; 0: unknown. */
	uint64_t revision, index;
	int64_t modified_ms;
	bool is_restored;               /* a WAL of it begins at a restore */
	bool began_empty;               /* one begins with an empty cluster */
	bool is_usable;                 /* it has a state to start from */
	bool is_separable;              /* its arguments have no other files */
	struct buf reason;              /* why it is not an earlier one */
};

struct rescue_report {
	enum rescue_verdict verdict;
	/* It is uncertain only because writes after `revision` may be lost. */
	bool lost_only_end;
	uint64_t cluster_id;            /* 0: unknown */
	uint64_t revision, keys;
	uint64_t index;                 /* of the last applied Raft entry */
	uint64_t replayed;              /* entries after the newest database */
	uint64_t uncommitted;           /* of them, not recorded as committed */
	/* The number of voting members with an intact WAL, and of all voting
	 * members (0 if unknown).  See rescue_has_quorum(). */
	unsigned intact_logs, voters;
	/* Why etcd may have acknowledged writes after `revision`, or NULL. */
	const char *unknown_end;
	/* Revisions whose rows are lost or guessed.  The last range ends at
	 * REVISION_SET_END if the newest writes are among them. */
	struct revision_set lost;
	bool has_dispute;               /* sources differ in an intact row */
	bool has_unconfirmed_zeros;     /* see zeroed_values.h */
	/* The rows and the keys that the WAL or a compaction contradicts. */
	uint64_t wrong_values, wrong_keys;
	uint64_t affected;              /* estimated keys that a loss affects */
	/* The keys that only unreachable pages, older backups or the WAL have.
	 * They may have been deleted or changed. */
	uint64_t doubtful_count;
	uint64_t doubtful_omitted;      /* those that the result lacks */
	/* These texts have one item per line, and are safe to print. */
	struct buf sources;             /* "PATH: its condition" */
	struct buf losses;              /* why data is lost */
	struct buf warnings;
	struct buf incomplete;          /* the databases that lack revisions */
	struct buf outvoted;            /* the sources with wrong rows */
	struct buf named_keys;          /* up to RESCUE_NAMED_MAX keys that are
	                                 * probably lost; never a full list */
	struct buf doubtful_keys;       /* up to RESCUE_NAMED_MAX */
	struct buf unconfirmed_keys;    /* likewise, with unconfirmed zeros */
	/* If the sources have several histories.  The order of the arguments
	 * does not affect theirs. */
	struct rescue_history *histories;
	size_t history_count;
};

struct rescue;

/* Read the sources and compute the result, which writes only anonymous
 * temporary files.  Loss is reported in the verdict.  Fails with ERR_BUSY if
 * etcd is running, with ERR_REFUSED if the sources have several histories or
 * belong to a newer etcd, and with ERR_CORRUPT if nothing is recoverable.  Call
 * rescue_free() afterwards, even on failure.  The sources of several histories
 * may be read more than once. */
int rescue_new(struct rescue **out, const struct rescue_options *o,
               struct err *e) MUST_USE;
/* The report is valid until rescue_free().  After a failure, only its `sources`
 * and `histories` are set. */
const struct rescue_report *rescue_result(const struct rescue *r);
/* Write the members of a JSON object that describes the report. */
struct jsonout;
void rescue_format_json(const struct rescue_report *r, struct jsonout *out);
/* Append up to `max` lost ranges as "5-9, 12, 20 and later". */
void rescue_format_ranges(const struct rescue_report *r, size_t max,
                          struct buf *out);
/* Append how many keys are doubtful, and how to include them. */
void rescue_format_doubtful(const struct rescue_report *r, struct buf *out);
/* Append what is known about the age of a history, as a phrase. */
void rescue_history_describe(const struct rescue_history *h, struct buf *out);
/* Check a name for rescue_write() before the work starts. */
int rescue_write_check(const char *path, struct err *e) MUST_USE;
/* Write the result, whatever its verdict, to a new file with mode 0600: a plain
 * etcd snapshot if the name ends in ".db", or else an archive with a manifest.
 * The file is verified before it gets its name. */
int rescue_write(const struct rescue *r, const char *path,
                 uint32_t *out_hash_kv, struct err *e) MUST_USE;
/* Like rescue_write(), but write a plain snapshot to an anonymous temporary
 * file.  The caller closes `*out_fd`. */
int rescue_write_temporary(const struct rescue *r, int *out_fd,
                           struct err *e) MUST_USE;
void rescue_free(struct rescue *r);

const char *rescue_verdict_word(enum rescue_verdict v);
const char *rescue_verdict_text(const struct rescue_report *r);
static inline bool rescue_has_loss(const struct rescue_report *r)
{
	return r->verdict >= RESCUE_KEYS_MISSING;
}
static inline bool rescue_has_lost_end(const struct rescue_report *r)
{
	return revision_set_has(&r->lost,
	                        revision_set_at(REVISION_SET_END - 1));
}
static inline bool rescue_has_quorum(const struct rescue_report *r)
{
	return r->voters > 0 && r->intact_logs > r->voters / 2;
}

#endif
