/* timeline.h - the identity of one unbroken history of etcd.
 *
 * A restore or a loss of data makes etcd reuse revisions, often under the same
 * cluster ID.  etcd stores nothing that identifies such a history, so each
 * snapshot directory numbers the histories that it has seen and records the
 * number in every snapshot and change log.  timelines.h combines the records
 * of several directories, and lineage.h relates the timelines. */
#pragma once

#include "util/base/macro.h"

/* All zeros in files that were written without a timeline. */
struct timeline_id {
	uint32_t series;                /* random, one for each directory */
	uint32_t number;                /* from 1; rises with each timeline */
};

/* How a timeline began. */
#define TIMELINE_ORIGINS(X) \
	X(TIMELINE_UNKNOWN, "unknown") \
	X(TIMELINE_RESTORE, "restore")  /* from existing data */ \
	X(TIMELINE_RESET, "reset")      /* empty, after etcd had held data */ \
	X(TIMELINE_ACCEPTED, "accepted-reset")  /* the operator confirmed it */

enum timeline_origin {
#define X(origin, word) origin,
	TIMELINE_ORIGINS(X)
#undef X
};

/* A revision, and the Raft index that a member had applied at that revision.
 * The index is 0 when it is unknown. */
struct timeline_position {
	uint64_t revision, index;
};

/* The record that a restore leaves in the database that it writes.  etcd keeps
 * it and leaves it out of HashKV, so it reaches every later snapshot. */
struct timeline_fork {
	char cause[16];                 /* the command, such as "rebuild" */
	uint64_t cluster_id;            /* of the parent; 0: unknown */
	struct timeline_id parent;      /* not set: unknown */
	uint64_t revision;              /* the last one taken from the parent */
	uint64_t start;                 /* after the bump; 0: no record */
	uint32_t token_crc;             /* tells two restores of one state
	                                 * apart */
};

struct json;
struct jsonout;

enum { TIMELINE_TEXT = 20 };
/* The file in which a snapshot directory keeps its current timeline. */
#define TIMELINE_STATE_FILE ".timeline"

bool timeline_is_set(struct timeline_id id);
bool timeline_is_same(struct timeline_id a, struct timeline_id b);
/* Is `a` an earlier timeline of the same directory as `b`? */
bool timeline_precedes(struct timeline_id a, struct timeline_id b);
/* A timeline records which of its 32 predecessors had rows that its first
 * snapshot contradicts or lacks, as a set of bits. Return the bit for `earlier`
 * in the set of `later`, or 0 if it has none. */
uint32_t timeline_differs_bit(struct timeline_id earlier,
                              struct timeline_id later);
/* Write the ID in the form "2-9c1d2a3f" and return `out`. */
const char *timeline_format(struct timeline_id id, char out[TIMELINE_TEXT]);
/* The same without a buffer; see shown.h. */
#define SHOWN_TIMELINE(id) timeline_format(id, (char[TIMELINE_TEXT]){})
/* Return false, with `out` unchanged, unless `text` has that form. */
bool timeline_parse(const char *text, struct timeline_id *out);

const char *timeline_origin_word(enum timeline_origin origin);
/* Return TIMELINE_UNKNOWN for NULL or an unrecognised value, such as one that a
 * newer release wrote. */
enum timeline_origin timeline_origin_parse(const char *word);

/* Write the record as a JSON object. */
void timeline_fork_print(const struct timeline_fork *f, struct jsonout *o,
                         const char *key);
/* Read that object, or its text.  NULL and invalid input give all zeros,
 * because a backup is usable without the record. */
struct timeline_fork timeline_fork_read(const struct json *j);
struct timeline_fork timeline_fork_parse(const char *text);
/* Are both the record of one restore?  Its members may have been restored from
 * the snapshots of different nodes, so the parent's ID is not compared. */
bool timeline_fork_is_same(const struct timeline_fork *a,
                           const struct timeline_fork *b);

/* Is it impossible for one history to contain both positions? */
bool timeline_contradicts(struct timeline_position a,
                          struct timeline_position b);
/* Does the position prove that etcd was started from existing data? */
bool timeline_is_seeded(struct timeline_position p);
/* For an etcd that timeline_is_seeded() does not recognise: has it so few
 * revisions or keys, compared with its earlier state, that it must have started
 * empty? A copied data directory is not recognised as seeded either, because it
 * keeps its Raft log, but it has most of the revisions and keys. */
bool timeline_is_reset(uint64_t revision, uint64_t keys,
                       uint64_t earlier_revision, uint64_t earlier_keys);
/* Return the lowest revision that etcd can have started from, given that it is
 * now at `p`. Each revision since then has used at least one Raft entry. */
uint64_t timeline_earliest_start(struct timeline_position p);
