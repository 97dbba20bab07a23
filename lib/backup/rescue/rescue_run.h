/* rescue_run.h - the state that the steps of a rescue share. */
#ifndef RESCUE_RESCUE_RUN_H
#define RESCUE_RESCUE_RUN_H

#include <inttypes.h>

#include "backup/rescue/rescue.h"
#include "db/bolt/salvage.h"
#include "db/mvcc/state_machine.h"
#include "db/raft/raft_roles.h"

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

struct rescue_source {
	enum rescue_source_kind kind;
	char *name;                     /* escaped, for messages */
	uint64_t origin;                /* member ID or RESCUE_COPY; 0: unknown
	                                 */
	const struct rescue_source *parent;     /* of unreachable pages */
	unsigned weight;
	_Bool verified;                 /* its rows need no confirmation */
	_Bool identified;               /* its cluster ID is known */
	_Bool corrupt;                  /* a snapshot that failed its check */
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
	_Bool has_state;
	struct rescue_state state;
	uint64_t own_index;             /* state.index before any replay */
	uint64_t own_revision;          /* of its last row before any replay */
	_Bool has_end;                  /* state.revision is known */
	_Bool end_unsure;               /* it may not belong to state.index */
	_Bool derived;                  /* the WAL has been applied to it */
	/* Set by rescue_merge(): the rows that it shares with other sources,
	 * those that differ from another's, and those that lost the vote. */
	uint64_t agreed, differed, outvoted;
	_Bool related;                  /* it shares a row with a member, or
	                                 * with an identified source */
};

/* Return whether `s` is a member's own database. */
static inline _Bool rescue_is_member(const struct rescue_source *s)
{
	return s->kind == RESCUE_DATABASE && s->origin != RESCUE_COPY;
}

/* An unverified snapshot repeats the damage of the member that it came from, so
 * it is not a second opinion. */
static inline _Bool rescue_is_mere_copy(const struct rescue_source *s)
{
	return s->origin == RESCUE_COPY && !s->verified;
}

struct rescue_log {
	struct raft_log log;
	_Bool is_copy;                  /* from the .broken files of a repair */
	_Bool is_unmatched;             /* its data directory is unknown */
};

/* A put or a lease request in the WAL. */
struct rescue_mention {
	uint64_t id;                    /* fingerprint of the key and value, or
	                                 * the lease */
	uint64_t index;
};

struct rescue_mentions {
	struct rescue_mention *list;    /* sorted by ID, then by index */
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
	/* Set by rescue_replay(). */
	struct row_store store;
	struct rescue_state state;
	_Bool aligned;                  /* the WAL reproduces the last rows */
	_Bool skipped;                  /* entries were bridged by known rows */
	const char *undecided;          /* why the next entry was not applied */
	const char *doubt;              /* why the last revisions are unsure */
	uint64_t doubt_from;            /* the first of them */
	size_t guessed_leases;          /* leases whose TTL is unknown */
};
#define RESCUE_DATA_INIT { .store = ROW_STORE_INIT }

struct rescue {
	const struct rescue_options *options;   /* only during rescue_new() */
	struct rescue_source **sources;
	size_t source_count, source_capacity;
	struct rescue_log *logs;
	size_t log_count, log_capacity;
	struct raft_log no_log;
	const struct raft_log *log;     /* the chosen one, or `no_log` */
	uint64_t committed;             /* highest index known to be */
	uint64_t log_committed;         /* likewise, among the log's entries */
	_Bool from_start;               /* a log begins with an empty cluster */
	uint64_t seed;
	struct rescue_mentions puts, leases;
	struct spill_arena values;
	uint64_t database_index;        /* of the newest database */
	struct mem_bucket members;      /* of that database, if intact */
	struct raft_roles roles;
	uint64_t doubt_from;            /* set by rescue_doubt.c; 0: no doubt */
	_Bool auth_unconfirmed;         /* users or roles have only one source
	                                 */
	struct rescue_data data;
	struct rescue_report report;
};

/* ---- rescue.c ---- */

/* Add an empty source, which `r` owns. */
int rescue_add_source(struct rescue *r, enum rescue_source_kind kind,
                      const char *path, struct rescue_source **out,
                      struct err *e) MUST_USE;
/* Add a line about the source `name` to the report. */
__attribute__((format(printf, 3, 4)))
void rescue_describe(struct rescue *r, const char *name, const char *fmt, ...);
/* Fail with ERR_REFUSED if another source has a different cluster ID. */
int rescue_set_cluster(struct rescue *r, uint64_t id, const char *name,
                       struct err *e) MUST_USE;
/* Fail with ERR_REFUSED if the source `name` records a newer etcd version than
 * Lifeboat supports. */
int rescue_check_version(const char *name, const void *version, size_t len,
                         struct err *e) MUST_USE;
const char *rescue_bucket_name(enum rescue_bucket b);
/* Add the entries of `from` to `to`. */
int rescue_copy_bucket(struct mem_bucket *to, const struct mem_bucket *from,
                       struct err *e) MUST_USE;
int rescue_copy_state(struct rescue_state *to, const struct rescue_state *from,
                      struct err *e) MUST_USE;
void rescue_close_state(struct rescue_state *s);

/* ---- the steps ---- */

/* Read all paths, and set r->log. */
int rescue_input(struct rescue *r, struct err *e) MUST_USE;
/* Add a database or snapshot. */
int rescue_database(struct rescue *r, const char *path, struct err *e) MUST_USE;
int rescue_database_stored(struct rescue *r, const struct snapshot_file *f,
                           struct err *e) MUST_USE;
/* Read the mapped file of `s`. */
int rescue_salvage(struct rescue_source *s, struct err *e) MUST_USE;
/* Add the rows in `wanted` from the unreachable pages of `from` to `to`. */
int rescue_salvage_unreached(const struct rescue_source *from,
                             const struct revision_set *wanted,
                             struct rescue_source *to, struct err *e) MUST_USE;
int rescue_changes(struct rescue *r, const char *path, int fd, struct err *e)
	MUST_USE;
/* Set the known rows of `d` and its lost revisions, which include all those
 * after the last row. */
int rescue_merge(struct rescue_source *const *sources, size_t count,
                 struct rescue_data *d, struct err *e) MUST_USE;
/* Fill r->puts and r->leases. */
int rescue_align_index(struct rescue *r, struct err *e) MUST_USE;
/* Find a put that occurs once in the WAL, up to the entry `last`, among the
 * rows shortly before the revision `before`.  Returns false if there is
 * none. */
_Bool rescue_align_anchor(const struct rescue *r, const struct rescue_data *d,
                          uint64_t before, uint64_t last,
                          uint64_t *out_revision, uint64_t *out_index);
/* Like rescue_align_anchor(), but find the last such put. */
_Bool rescue_align_nearest(const struct rescue *r, const struct rescue_data *d,
                           uint64_t before, uint64_t *out_revision,
                           uint64_t *out_index);
/* Return whether only the entry `index` can have written the known rows of
 * `revision`. */
_Bool rescue_align_is_anchor(const struct rescue *r,
                             const struct rescue_data *d, uint64_t revision,
                             uint64_t index);
/* Find the entry that wrote the compaction revision, by counting the writes
 * between the anchors before and after it.  Returns false unless each of them
 * has a revision: the WAL does not show which request etcd rejected, and a
 * replay that starts too early can apply it and still reproduce later rows. */
_Bool rescue_align_compaction(const struct rescue *r,
                              const struct rescue_data *d, uint64_t *out_index);
/* Fill `out` with the leases after the entry `index`, as described for
 * `leases_unsure` in state_machine.h. */
int rescue_align_leases(const struct rescue *r, const struct rescue_state *base,
                        uint64_t index, struct mem_bucket *out, struct err *e)
	MUST_USE;
/* Give every lease of a key in d->store an entry with a TTL in d->state. */
int rescue_align_ttls(const struct rescue *r, struct rescue_data *d,
                      struct err *e) MUST_USE;
/* Build d->store and d->state from the known rows, `base` and the WAL, and
 * reduce d->lost. */
int rescue_replay(struct rescue *r, const struct rescue_source *base,
                  struct rescue_data *d, struct err *e) MUST_USE;
/* Give `base` the auth buckets of the majority.  Those without a majority are
 * added to the bit set `*disputed`. */
int rescue_auth_vote(struct rescue *r, struct rescue_source *base,
                     unsigned *disputed, struct err *e) MUST_USE;
/* Before the merge, discard or doubt the sources whose compaction revision is
 * impossible. */
void rescue_doubt_compactions(struct rescue *r);
/* After the replay, doubt a result that relies on an untrustworthy source. */
void rescue_doubt_result(struct rescue *r, const struct rescue_source *base);
/* Warn if the WAL or the newest Raft snapshot has keys of the v2 API. */
void rescue_v2_warn(struct rescue *r);
int rescue_report(struct rescue *r, struct err *e) MUST_USE;

#endif
