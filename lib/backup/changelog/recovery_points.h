/* recovery_points.h - the points in time that a store can recover, and the
 * snapshot and change logs that reach each one. No decryption key is needed. */
#pragma once

#include "backup/catalog/catalog.h"
#include "backup/changelog/changelog_index.h"
#include "util/formats/json.h"
#include "util/formats/jsonout.h"

/* The files that searches could not use; see recovery_faults.h. */
enum { RECOVERY_POINTS_FAULTS = 6 };
struct recovery_points_faults {
	struct err list[RECOVERY_POINTS_FAULTS];        /* the first ones */
	size_t count, reported;
	unsigned transfers;             /* that failed */
	struct err snapshot;            /* why the first one was excluded */
};

/* The snapshots and change logs of one store. */
struct recovery_points {
	const struct catalog *snapshots;
	struct changelog_index changes;
	struct recovery_points_faults faults;
	struct timelines timelines;     /* of the snapshots and logs */
};
#define RECOVERY_POINTS_INIT { .changes = CHANGELOG_INDEX_INIT, \
	.timelines = TIMELINES_INIT }

/* `snapshots` is the catalog of `s`; both are borrowed. Call
 * recovery_points_clear() even on failure. */
int recovery_points_read(struct recovery_points *m, struct store *s,
                         const struct catalog *snapshots, struct err *e)
	MUST_USE;
/* The same, after changelog_index_add() of each store to `m->changes`. */
int recovery_points_link(struct recovery_points *m,
                         const struct catalog *snapshots, struct err *e)
	MUST_USE;
void recovery_points_clear(struct recovery_points *m);
const struct timelines_one *recovery_points_timeline(
	const struct recovery_points *m, const struct changelog_index_chain *c);
/* Is `en`, an entry of `m->snapshots`, a usable snapshot that the chain
 * continues on the same timeline? */
bool recovery_points_is_base(const struct recovery_points *m,
                             const struct catalog_entry *en,
                             const struct changelog_index_chain *c);
/* Return true if a snapshot with the timeline ID `snapshot` may be combined
 * with the chain even when they have no rows to compare: the IDs are equal, or
 * the store has only one timeline of that cluster. */
bool recovery_points_is_trusted(const struct recovery_points *m,
                                struct timeline_id snapshot,
                                const struct changelog_index_chain *c);

/* ---- the path to one point in time ---- */

struct recovery_points_request {
	int64_t at_ms;                  /* since 1970; 0: any */
	uint64_t revision;              /* 0: any */
	uint64_t from;                  /* revision of the base snapshot; 0:
	                                 * choose one */
	uint64_t cluster_id;            /* 0: any */
	const char *timeline;           /* as in timeline_select.h, or NULL */
	/* For the newest state: do not download and verify the change logs. */
	bool skips_reading;
};

/* Return true if the request names neither a time nor a revision. */
bool recovery_points_wants_newest(const struct recovery_points_request *w);

/* ---- recovery windows ---- */

enum { RECOVERY_POINTS_SPANS = 16 };    /* only the newest are kept */

struct recovery_points_spans {
	struct recovery_points_span {
		int64_t from_ms, until_ms;
	} list[RECOVERY_POINTS_SPANS];  /* oldest first, separated by gaps */
	size_t count;
	bool is_current;                /* the last window has the newest
	                                 * change */
};

/* Compute the recovery windows of the most recently recorded cluster. */
void recovery_points_spans(const struct recovery_points *m,
                           struct recovery_points_spans *out);
/* Add the window of one chain, which starts at its first snapshot.  `without`
 * is NULL, or flags the entries of m->snapshots to ignore. */
void recovery_points_add_chain(const struct recovery_points *m,
                               const struct changelog_index_chain *c,
                               const bool *without,
                               struct recovery_points_spans *out);
/* Add a window, merging it with any that it overlaps. */
void recovery_points_add(struct recovery_points_spans *s,
                         struct recovery_points_span one);
/* Append "from 2026-12-17 02:00 until 2026-12-24 14:31, but not from 2026-12-19
 * 03:10 to 2026-12-19 03:12"; nothing when there are none. */
void recovery_points_print(const struct recovery_points_spans *s,
                           struct buf *out);
/* Write the windows as a JSON list of "from" and "until", or add the windows
 * from such a list. */
void recovery_points_print_json(const struct recovery_points_spans *s,
                                const char *key, struct jsonout *o);
int recovery_points_parse(struct recovery_points_spans *s,
                          const struct json *list, struct err *e) MUST_USE;
