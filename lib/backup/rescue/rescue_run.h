/* rescue_run.h - the state that the steps of a rescue share.
 *
 * The files that apply each rule of rescue.h, without their prefix:
 *
 *	reading      input, database, salvage, end
 *	1 history    origin, rows, match, compare, history
 *	2 start      combine, base
 *	3 replay     wal, align, rewind, replay
 *	4 votes      merge, values, keys
 *	5 lost rows  merge, replay, affected
 *	6, 7 verdict doubt, report
 *	output       format, write */
#pragma once

#include "backup/archive/timeline.h"
#include "backup/rescue/rescue.h"
#include "db/bolt/salvage.h"
#include "db/mvcc/request.h"
#include "db/mvcc/state_machine.h"
#include "db/raft/raft_roles.h"
#include "util/base/escape.h"

/* All of etcd's buckets except `key`. */
#define RESCUE_BUCKETS(X) \
	X(RESCUE_ALARM, "alarm") X(RESCUE_AUTH, "auth") \
	X(RESCUE_ROLES, "authRoles") X(RESCUE_USERS, "authUsers") \
	X(RESCUE_CLUSTER, "cluster") X(RESCUE_LEASE, "lease") \
	X(RESCUE_MEMBERS, "members") X(RESCUE_REMOVED, "members_removed") \
	X(RESCUE_META, "meta")

enum rescue_bucket {
#define X(bucket, name) bucket,
	RESCUE_BUCKETS(X)
#undef X
	RESCUE_BUCKET_COUNT
};

/* The weight of a source's rows in a vote.  A checksum outweighs one member,
 * but not two. */
enum { RESCUE_SUSPECT = 1, RESCUE_UNCHECKED = 2, RESCUE_CHECKED = 3 };

/* The origin of a snapshot, which may be a copy of any member. */
enum { RESCUE_COPY = 1 };

/* Everything but the rows, after one Raft entry. */
struct rescue_state {
	uint64_t index, term;           /* `term` is 0 if unknown */
	uint64_t revision, compact_revision;
	struct mem_bucket buckets[RESCUE_BUCKET_COUNT];
	unsigned damaged;               /* bit set of enum rescue_bucket */
};

enum rescue_source_kind {
	RESCUE_DATABASE,                /* a member's own, without a checksum */
	RESCUE_SNAPSHOT,
	RESCUE_EMPTY,                   /* the state before the first entry */
	RESCUE_CHANGES,                 /* rows without a state */
	RESCUE_UNREACHED,               /* likewise, from unreachable pages */
};

/* How the last revision of a source relates to the revision that etcd had at
 * the source's Raft index; see rescue_end.c. */
enum rescue_end {
	RESCUE_END_UNKNOWN,             /* it may be earlier or later */
	RESCUE_END_AT_LEAST,            /* later rows may be lost */
	RESCUE_END_PRESUMED,            /* the same, if a WAL confirms it */
	RESCUE_END_EXACT,
};

/* What the comparisons of a source with the others have shown. */
struct rescue_tally {
	bool continues_member;          /* it is a later state of one */
	/* Set by rescue_merge(): the rows that it shares with other sources,
	 * those that differ from another's, and those that lost the vote. */
	uint64_t agreed, differed, outvoted;
	bool has_lost_block;            /* another source has its data */
	bool related;                   /* it shares a row with a member, or
	                                 * with an identified source */
	bool has_deleted_row;           /* a later compaction did not leave it
	                                 */
};

/* A source is constant once it has been read.  A step that draws a conclusion
 * about it creates a new version with rescue_revise(). */
struct rescue_source {
	const struct rescue_source *read;       /* the first version */
	struct rescue_tally *tally;     /* shared by all versions */
	enum rescue_source_kind kind;
	char *name;                     /* escaped, for messages */
	size_t input;                   /* its position in rescue.inputs */
	uint64_t origin;                /* member ID or RESCUE_COPY; 0: unknown
	                                 */
	const struct rescue_source *parent;     /* of unreachable pages */
	unsigned weight;
	bool verified;                  /* its rows need no confirmation */
	bool identified;                /* its cluster ID is known */
	bool corrupt;                   /* a snapshot that failed its check */
	bool has_own_log;               /* it came with the WAL */
	bool is_origin;                 /* the members were restored from it */
	/* Of a change log: the revision before its first, and the checksum of
	 * that revision's rows or 0. */
	uint64_t after;
	uint32_t after_crc;
	/* The last revision that a damaged change log had, or REVISION_SET_END
	 * if that is unknown; 0: it is not damaged. */
	uint64_t damaged_until;
	void *map;
	size_t map_size;
	struct salvage file;
	struct row_store_list rows;
	/* The revisions at which it has every row that survived compaction. */
	struct revision_set covered;
	uint64_t compacted;             /* rows up to here may be deleted */
	uint64_t finished;              /* superseded rows up to here are */
	bool has_state;
	struct rescue_state state;
	uint64_t own_index;             /* state.index before any replay */
	uint64_t own_revision;          /* of its last row before any replay */
	enum rescue_end end;
	bool has_stale_page;            /* its readable pages do not agree */
	bool derived;                   /* the WAL has been applied to it */
	bool aligned;                   /* which reproduced its last rows */
	uint64_t uncommitted;           /* applied entries; at most one
	                                 * revision each */
};

/* Return whether `s` is a member's own database. */
static inline bool rescue_is_member(const struct rescue_source *s)
{
	return s->kind == RESCUE_DATABASE && s->origin != RESCUE_COPY;
}

/* An unverified snapshot repeats the damage of the member that it came from, so
 * it is not a second opinion. */
static inline bool rescue_is_mere_copy(const struct rescue_source *s)
{
	return s->origin == RESCUE_COPY && !s->verified;
}

/* Return whether the rows of `s` end normally. */
static inline bool rescue_has_end(const struct rescue_source *s)
{
	return s->end == RESCUE_END_EXACT || s->end == RESCUE_END_PRESUMED;
}

/* Return whether the rows of `s` are known to belong to its Raft index. */
static inline bool rescue_has_index(const struct rescue_source *s)
{
	return s->end == RESCUE_END_EXACT || s->end == RESCUE_END_AT_LEAST;
}

/* Return whether the WAL that was applied to `s` is known to continue it. */
static inline bool rescue_has_own_replay(const struct rescue_source *s)
{
	return s->derived &&
	       (s->has_own_log || s->is_origin || s->kind == RESCUE_EMPTY);
}

/* A put, or a request for a lease or an alarm, in the WAL. */
struct rescue_mention {
	uint64_t id;                    /* fingerprint of the key and value, the
	                                 * lease, or the alarm's action */
	uint64_t index;
};

struct rescue_mentions {
	struct rescue_mention *list;    /* sorted by ID, then by index */
	size_t count, capacity;
};

struct rescue_log {
	struct raft_log log;
	size_t input;
	bool is_copy;                   /* from the .broken files of a repair */
	bool is_unmatched;              /* its data directory is unknown */
	/* Set by rescue_align_index(). */
	bool is_indexed;
	uint64_t seed;                  /* of the fingerprints */
	struct rescue_mentions puts, leases, alarms;
	size_t deletions;
};

/* Files that are known to belong together: a data directory with its WAL, or a
 * single WAL directory, database, snapshot or change log. */
struct rescue_input {
	char *name;                     /* escaped, for messages */
	size_t argument, argument_count;        /* see rescue_history */
	uint64_t cluster_id;            /* 0: unknown */
	int64_t modified_ms;            /* of its last write; 0: unknown */
	/* Of a backup; see changelog_format_head. */
	struct timeline_id timeline;
	uint32_t resumed;
	uint64_t chain;
	/* These are set once all inputs are read, and may be NULL. */
	const struct rescue_source *source;
	struct rescue_log *wal;
	const struct raft_log *log;     /* of `wal` */
};

static inline bool rescue_is_origin(const struct rescue_input *in)
{
	return in->source != NULL && in->source->is_origin;
}

struct rescue_relation {
	bool overlaps;                  /* their WALs share a request */
	bool is_forced;                 /* see RAFT_LOG_FORCED */
	bool is_origin;                 /* one was restored from the other */
	bool is_disjoint;               /* one WAL begins after the other's end
	                                 */
	const char *conflict;           /* "have ...", or NULL */
};

/* Return whether nothing has confirmed or contradicted one history yet.  WALs
 * that overlap confirm it, because they have checksums. */
static inline bool rescue_is_open(const struct rescue_relation *relation)
{
	return relation->conflict == NULL && !relation->overlaps;
}

/* A revision, and the entry that wrote it. */
struct rescue_anchor {
	uint64_t revision, index;
	/* Every request that may write, up to the next anchor, has written. */
	bool is_exact;
};

struct rescue_anchors {
	struct rescue_anchor *list;     /* the newest first */
	uint64_t end;                   /* the index that follows the newest */
	size_t count, capacity;
};

/* Rows, and the state that they lead to. */
struct rescue_data {
	struct row_store_list known;    /* the rows to build from */
	struct row_store_list rejected; /* disputed, or with a zeroed block */
	struct row_store_list tainted;  /* known only from corrupt snapshots */
	struct revision_set lost;
	uint64_t compacted;             /* the newest compaction of a source */
	uint64_t floor;                 /* lost rows up to here cannot have
	                                 * superseded a known one */
	uint64_t finished;              /* superseded rows up to here are gone
	                                 */
	/* Set by rescue_replay().  A `suspect` row in `store` is doubtful. */
	struct row_store store;
	struct rescue_state state;
	bool aligned;                   /* the WAL reproduces the last rows */
	bool may_be_ahead;              /* see rescue_rewind() */
	bool skipped;                   /* entries were bridged by known rows */
	bool beyond_log;                /* the last rows are in no WAL */
	const char *undecided;          /* why the next entry was not applied */
	const char *doubt;              /* why the last revisions are unsure */
	uint64_t doubt_from;            /* the first of them */
	size_t guessed_leases;          /* leases whose TTL is unknown */
};
#define RESCUE_DATA_INIT { .store = ROW_STORE_INIT }

/* What a step has found out about the result. */
enum rescue_finding {
	RESCUE_UNCONFIRMED,             /* a value or user has only one source
	                                 */
	RESCUE_LOST_END,                /* later writes may have existed */
	RESCUE_LOST_KEYS,               /* lost rows that supersede no other */
	RESCUE_DOUBT,                   /* some of the data may be wrong */
	RESCUE_FINDING_COUNT
};

struct rescue {
	const struct rescue_options *options;   /* only during rescue_new() */
	struct rescue_input *inputs;
	size_t input_count, input_capacity;
	size_t argument, argument_count;        /* that are being read */
	const char *archive;            /* that is being read, as `packed` */
	const struct packed_dirs *packed;
	struct rescue_relation *relations;      /* of all pairs of inputs */
	/* The current version of each source.  `versions` owns all of them. */
	const struct rescue_source *sources[RESCUE_SOURCES_MAX];
	struct rescue_source **versions;
	size_t source_count, version_count, version_capacity;
	struct rescue_log *logs;
	size_t log_count, log_capacity;
	struct rescue_log *newest;      /* of them, or NULL */
	struct rescue_log joined;       /* from several WALs, or empty */
	struct rescue_log *wal;         /* to replay: in `logs`, or `joined` */
	const struct raft_log *log;     /* of `wal` */
	const struct rescue_input *log_input;   /* with the newest; or NULL */
	uint64_t committed;             /* highest index known to be */
	uint64_t log_committed;         /* likewise, among the log's entries */
	bool from_start;                /* a log begins with an empty cluster */
	struct rescue_anchors anchors;  /* set by rescue_values() */
	/* A snapshot that nothing confirms as the origin of the members. */
	const struct rescue_source *assumed_origin;
	struct spill_arena values;
	uint64_t database_index;        /* of the newest database */
	struct mem_bucket members;      /* of that database, if intact */
	struct raft_roles roles;
	uint64_t doubt_from;            /* set by rescue_doubt.c; 0: no doubt */
	uint64_t findings[RESCUE_FINDING_COUNT];        /* how many of each */
	struct rescue_data data;
	struct rescue_report report;
};

/* The numbers to sort by, the most significant first. */
struct rescue_rank {
	uint64_t by[8];
};

/* Compare like strcmp(). */
static inline int rescue_order(struct rescue_rank a, struct rescue_rank b)
{
	for (size_t i = 0; i < COUNT(a.by); i++)
		if (a.by[i] != b.by[i])
			return a.by[i] > b.by[i] ? 1 : -1;
	return 0;
}

static inline struct protobuf_field rescue_body(
	const struct raft_log_entry *entry)
{
	return request_body(entry->request, entry->len);
}

/* Begin to iterate over the puts and deletes of an entry. */
static inline void rescue_writes(struct request_writes *w,
                                 const struct raft_log_entry *entry)
{
	const struct protobuf_field body = rescue_body(entry);

	request_writes_begin(w, &body);
}

/* Return the highest index that is known to be committed or applied. */
static inline uint64_t rescue_known_index(const struct rescue *r)
{
	return r->committed > r->database_index ? r->committed
	                                        : r->database_index;
}

/* ---- rescue.c ---- */

/* Like rescue_new(), but stop after the last step that can find a conflict. */
int rescue_begin(struct rescue **out, const struct rescue_options *o,
                 struct err *e) MUST_USE;
/* Add an empty source, which `r` owns, to the current input. */
int rescue_add_source(struct rescue *r, enum rescue_source_kind kind,
                      const char *path, struct rescue_source **out,
                      struct err *e) MUST_USE;
/* Make a copy of `draft` the current version of its source, and return it for
 * the caller to complete.  It shares the list of rows, which `r` then owns.
 * Returns NULL on failure. */
struct rescue_source *rescue_revise(struct rescue *r,
                                    const struct rescue_source *draft,
                                    struct err *e) MUST_USE;
/* Free a list of rows that no later step needs, in all versions that have it.
 */
void rescue_release_rows(struct rescue *r, const struct rescue_source *s);
void rescue_drop_last_source(struct rescue *r);
/* Add a line about the source `name` to the report. */
__attribute__((format(printf, 3, 4)))
void rescue_describe(struct rescue *r, const char *name, const char *fmt, ...);
/* Fail with ERR_REFUSED if the source `name` records a newer etcd version than
 * Lifeboat supports. */
int rescue_check_version(const char *name, const void *version, size_t len,
                         struct err *e) MUST_USE;
const char *rescue_bucket_name(enum rescue_bucket b);
/* Return the big-endian number that the value of `key` starts with, or 0. */
uint64_t rescue_meta_number(const struct mem_bucket *meta, const char *key);
/* Return false for a database of etcd 3.4.  It has no term, or the initial one
 * that a restore wrote. */
static inline bool rescue_stores_term(const struct rescue_state *s)
{
	return rescue_meta_number(&s->buckets[RESCUE_META], "term") >
	       RAFT_LOG_INITIAL_TERM;
}
/* Add the entries of `from` to `to`. */
int rescue_copy_bucket(struct mem_bucket *to, const struct mem_bucket *from,
                       struct err *e) MUST_USE;
int rescue_copy_ranges(struct revision_set *to, const struct revision_set *from,
                       struct err *e) MUST_USE;
int rescue_copy_state(struct rescue_state *to, const struct rescue_state *from,
                      struct err *e) MUST_USE;
void rescue_close_state(struct rescue_state *s);
void rescue_close_data(struct rescue_data *d);
/* Return the entry of a member in a bucket of members, or NULL. */
const struct mem_bucket_item *rescue_find_member(const struct mem_bucket *b,
                                                 uint64_t id);
/* Return whether an entry among the removed members of `s` is still valid.
 * etcd 3.4 keeps it when a restore adds a member with the same ID. */
static inline bool rescue_is_removed(const struct rescue_state *s,
                                     const struct mem_bucket_item *removed)
{
	return removed != NULL &&
	       mem_bucket_find(&s->buckets[RESCUE_MEMBERS], removed->key,
	                       removed->key_len) == NULL;
}
/* Encode `record` as a row without a revision.  A version of 0 gives a
 * tombstone. */
int rescue_make_row(struct spill_arena *values, const struct record *record,
                    struct row_store_row *out, struct err *e) MUST_USE;
/* Return whether `copy` differs from `original` in at most one byte, apart from
 * those that are zero. */
bool rescue_looks_damaged(const unsigned char *copy,
                          const unsigned char *original, size_t len);

/* ---- the steps ---- */

/* Read all arguments, and sort the sources and the logs by their contents. */
int rescue_input(struct rescue *r, struct err *e) MUST_USE;
/* Escape a path for messages.  An unpacked one is shown as "ARCHIVE:PATH". */
const char *rescue_input_name(const struct rescue *r, const char *path,
                              char out[ESCAPE_MAX]);
/* Return the input that is being read. */
static inline struct rescue_input *rescue_input_current(struct rescue *r)
{
	return &r->inputs[r->input_count - 1];
}
/* Return the newest of the given WALs of the member that wrote `log`. */
const struct raft_log *rescue_wal_newest(const struct rescue *r,
                                         const struct raft_log *log);
/* Set r->wal to the newest WAL, with its gaps filled from the others. */
int rescue_wal_choose(struct rescue *r, struct err *e) MUST_USE;
/* Return the WAL of `in` with those additions, or NULL. */
static inline struct rescue_log *rescue_wal_of(const struct rescue *r,
                                               const struct rescue_input *in)
{
	return in->wal != NULL && in->wal == r->newest ? r->wal : in->wal;
}
/* Set the report's `voters` and `intact_logs`. */
void rescue_wal_count(struct rescue *r);
/* Add a database or snapshot. */
int rescue_database(struct rescue *r, const char *path, struct err *e) MUST_USE;
int rescue_database_stored(struct rescue *r, const struct snapshot_file *f,
                           struct err *e) MUST_USE;
/* Read the mapped file of `s`. */
int rescue_salvage(struct rescue_source *s, struct err *e) MUST_USE;
/* Return false if the entry contradicts itself or its revision. */
bool rescue_salvage_row(const struct page *p, const struct page_item *it,
                        struct row_store_row *out);
/* Add the rows in `wanted` from the unreachable pages of `from` to `to`. */
int rescue_salvage_unreached(const struct rescue_source *from,
                             const struct revision_set *wanted,
                             struct rescue_source *to, struct err *e) MUST_USE;
/* Give a snapshot from which a member was restored that member's Raft index. */
int rescue_origin(struct rescue *r, struct err *e) MUST_USE;
/* Return whether the end of `s`, which may be NULL, can show another history.
 * The second function also requires that it is not an export. */
bool rescue_end_is_evidence(const struct rescue_source *s);
bool rescue_end_is_logged(const struct rescue_source *s);
/* Return whether the tree of `s` may be older than its compaction. */
bool rescue_end_may_be_stale(const struct rescue_source *s);
/* Return whether `s` is a member's database that ends before its compaction. */
bool rescue_end_is_inferred(const struct rescue_source *s);
/* Revise the ends that a stale root would make look like another history. */
int rescue_end_check_roots(struct rescue *r, struct err *e) MUST_USE;
/* After a merge, revise the end of `s` if r->wal may not continue it. */
int rescue_end_check_wal(struct rescue *r, const struct rescue_source *s,
                         struct err *e) MUST_USE;
/* Revise the end of `s` if `next`, its replay, shows a stale root. */
int rescue_end_check_replay(struct rescue *r, const struct rescue_source *s,
                            const struct rescue_source *next, bool *out_stale,
                            struct err *e) MUST_USE;
/* Return whether `other` continues the last row of `s`, and has too many later
 * revisions for the index of `s`. */
bool rescue_compare_outruns(const struct rescue_input *other,
                            const struct rescue_source *s);
/* Set `out` from the WALs of two inputs. */
void rescue_compare_logs(const struct rescue_input *a,
                         const struct rescue_input *b,
                         struct rescue_relation *out);
/* Set `*out` to the conflict of two inputs whose WALs do not overlap, or NULL.
 * All WALs must have been compared. */
int rescue_compare(const struct rescue *r, const struct rescue_input *a,
                   const struct rescue_input *b, const char **out,
                   struct err *e) MUST_USE;
/* Return the conflict in the rows of two sources, or in the revisions that
 * their replays have reached, or NULL. */
const char *rescue_compare_replayed(const struct rescue_source *a,
                                    const struct rescue_source *b);
/* Return what is known about two inputs.  It is the same in either order. */
static inline struct rescue_relation *rescue_relation(
	const struct rescue *r, const struct rescue_input *a,
	const struct rescue_input *b)
{
	const size_t x = (size_t)(a - r->inputs), y = (size_t)(b - r->inputs);

	return &r->relations[x < y ? x * r->input_count + y
	                           : y * r->input_count + x];
}
/* Fail with ERR_REFUSED, and list the histories, if there are several. */
int rescue_history_check(struct rescue *r, struct err *e) MUST_USE;
/* Do the same once the WAL has added its rows to the sources. */
int rescue_history_recheck(struct rescue *r, struct err *e) MUST_USE;
/* Like rescue_history_check(), but use the conflicts in r->relations. */
int rescue_history_require_one(struct rescue *r, struct err *e) MUST_USE;
/* Free the report's list of histories, and leave it empty. */
void rescue_history_clear(struct rescue *r);
/* Divide each listed history that would be refused on its own.  If there is
 * one, fail like rescue_history_check().  Success leaves `e` unchanged. */
int rescue_history_split(struct rescue *r, struct err *e) MUST_USE;
/* Apply the WAL to each source that it continues, and set r->data. */
int rescue_combine(struct rescue *r, struct err *e) MUST_USE;
/* Set r->data from the sources as they are. */
int rescue_combine_rows(struct rescue *r, struct err *e) MUST_USE;
/* Set the known rows of `d` and its lost revisions, which include all those
 * after the last row. */
int rescue_merge(const struct rescue_source *const *sources, size_t count,
                 struct rescue_data *d, struct err *e) MUST_USE;
/* Repair or reject the known rows whose values the WAL lacks, and set
 * r->anchors. */
int rescue_values(struct rescue *r, const struct rescue_source *base,
                  struct err *e) MUST_USE;
/* Correct the leases and alarms of d->state, which is a copy of `base`, if they
 * are ahead of its index.  If that is unknown and a later write depends on it,
 * set *out_unsure instead.  Set d->may_be_ahead if they can be the result of a
 * later entry.  d->store must be empty. */
int rescue_rewind(struct rescue *r, const struct rescue_state *base,
                  struct rescue_data *d, bool *out_unsure, struct err *e)
	MUST_USE;
/* Return the entry that may have granted a lease of `base` after its index, if
 * the WAL has no earlier request to settle that; otherwise return 0. */
uint64_t rescue_rewind_open_grant(const struct rescue *r,
                                  const struct rescue_source *base,
                                  uint64_t lease);
/* Build d->store and d->state from the known rows, `base` and the WAL, and
 * reduce d->lost. */
int rescue_replay(struct rescue *r, const struct rescue_source *base,
                  struct rescue_data *d, struct err *e) MUST_USE;
/* Count the keys in `store` that the WAL contradicts, and add a doubtful row
 * with the WAL's version of each.  With `add_absent`, do the same for the keys
 * that may have been lost. */
int rescue_keys(struct rescue *r, struct row_store *store, bool add_absent,
                uint64_t *out_wrong, struct err *e) MUST_USE;
/* Return whether `put` has a lease that the result lacks. */
bool rescue_keys_has_expired(const struct rescue *r,
                             const struct protobuf_field *put);
/* Return the source from which the final replay starts, or NULL. */
const struct rescue_source *rescue_base_choose(const struct rescue *r);
/* Replace `*base` with a version that has the auth buckets of the majority, and
 * another source's copies of its damaged buckets. */
int rescue_base_repair(struct rescue *r, const struct rescue_source **base,
                       struct err *e) MUST_USE;
/* Before the merge, discard or doubt the sources whose compaction revision is
 * impossible. */
int rescue_doubt_compactions(struct rescue *r, struct err *e) MUST_USE;
/* After the replay, doubt a result that relies on an untrustworthy source. */
void rescue_doubt_result(struct rescue *r, const struct rescue_source *base);
/* After a loss, offer the doubtful keys, and name and count the lost ones. */
int rescue_affected(struct rescue *r, struct err *e) MUST_USE;
/* Warn about the values with zeros that nothing confirms, and name them. */
void rescue_affected_zeros(struct rescue *r);
/* Add a finding that is a loss, with its line for the report.  It affects the
 * revisions from `from` up to `to`, which may be none.  If memory runs out,
 * rescue_report() fails. */
__attribute__((format(printf, 5, 6)))
void rescue_report_loss(struct rescue *r, enum rescue_finding kind,
                        uint64_t from, uint64_t to, const char *fmt, ...);
/* Add the findings about r->data, and derive the verdict from all of them. */
int rescue_report(struct rescue *r, const struct rescue_source *base,
                  struct err *e) MUST_USE;
