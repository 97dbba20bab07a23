/* rescue.h - builds the newest recoverable state of an etcd cluster from
 * damaged data directories, snapshots and change logs.
 *
 * 1. One history.  If two sources contradict each other beyond what damage
 *    explains, the rescue refuses, and lists the histories.  No majority
 *    decides.  They do if their cluster IDs differ, or if one has writes that a
 *    restore or --force-new-cluster left out of the other.  Old copies, lagging
 *    members and the snapshot that a member was restored from do not.
 * 2. A start.  It needs a database with a root page (meta pages may be lost), a
 *    snapshot, or a *whole* WAL: one that begins with an empty cluster, and not
 *    after a purge or a restore.  Otherwise nothing can be recovered.
 * 3. Replay.  The newest WAL, with its gaps filled from the others, is applied
 *    to each start that it reaches back to, including uncommitted entries.  It
 *    stops at a gap, an unknown request, or a change to users or roles.  Change
 *    logs continue a start too.  The result is the newest state so reached.
 * 4. Votes.  The sources vote on each row.  A member counts 2, and a change log
 *    or whole WAL 3.  Unverified snapshots count 2, but never add to a member.
 *    A tie loses the row.  A damaged value is repaired if the WAL has its put.
 *    Damage that no source contradicts can go unnoticed.
 * 5. Lost rows.  One from after the last compaction is taken from any source,
 *    or rebuilt from the WAL.  An earlier one needs another source with that
 *    compaction, or an older start that rule 3 continues up to it.  A put in
 *    the WAL, an unreachable page or an older backup only makes its key
 *    *doubtful*, and such keys are left out unless the user includes them.
 * 6. The verdict is the first of these for which there is a finding:
 *    uncertain     A row after the compaction stays lost, or the replay depends
 *                  on one.  The WAL shows a stale, deleted or missing key in an
 *                  intact tree.  Doubtful keys are included.  Users or roles
 *                  are lost or tied.  Data comes from a corrupt snapshot alone.
 *                  The newest database lost its last rows or a meta page, and
 *                  no WAL confirms its end.  A restored member's WAL continues
 *                  a snapshot, and no later database or snapshot confirms that.
 *    uncertain, but only the end is lost (if there is no other loss)
 *                  Entries are known to follow the result, but were not
 *                  replayed.  A WAL or change log has a damaged end, and there
 *                  is no quorum of intact WALs.  A missing WAL is no finding.
 *    keys missing  A row up to the last compaction stays lost.
 *    complete      A row is unconfirmed, or only one member has the users.
 *    confirmed     Each row is in a whole WAL, a verified snapshot, a change
 *                  log, or the databases of two members that have their WALs.
 * 7. The end is known only if a quorum of voters has WALs with an intact end,
 *    the result reaches that end, and no backup is newer.  Doubts about a whole
 *    source or the last rows leave it unknown.  An unknown end is not a loss.
 *
 * The sources are only read.  They are mapped, so an I/O error raises SIGBUS.
 */
#pragma once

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
	const char *relative_to;        /* for names in the report, or NULL */
	const struct snapshot_file *stored;     /* more snapshots */
	size_t stored_count;
	const char *identity;           /* age identity file, or NULL */
	bool is_authenticated;          /* `paths` need no signatures */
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
 * may be read more than once.
 *
 * The indexes take about 100 bytes per row, and 25 more per row and source.
 * Beyond a million rows, they are kept in temporary files. */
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
