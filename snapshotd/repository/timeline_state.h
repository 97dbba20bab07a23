/* timeline_state.h - the timeline that etcd was last seen on, stored in the
 * snapshot directory.
 *
 * The daemon's change log writer and every `save` share this record.  Read it
 * before asking etcd anything, decide, and then replace it.  The replacement
 * takes effect only if nobody has begun another timeline in between. */
#pragma once

#include "backup/archive/timeline.h"
#include "util/base/err.h"

struct timeline_state {
	struct timeline_id id;          /* not set: there is no record yet */
	uint64_t cluster_id;
	enum timeline_origin origin;
	struct timeline_position start; /* where it was first seen */
	uint32_t differs;               /* see timeline_differs_bit() */
	uint32_t resumed;               /* see timelines_item */
	/* The newest snapshot of this timeline, or else its first revision. */
	struct timeline_position position;
	uint32_t revision_crc;          /* of its rows; 0: unknown */
	uint64_t keys;
	bool has_snapshot;
	/* Where the preceding timeline ended.  The first snapshot is compared
	 * with these to find the origin. */
	uint64_t earlier_revision, earlier_keys;
	struct timeline_position earlier;       /* its newest snapshot */
	uint32_t earlier_crc, earlier_number;
};

/* A missing or damaged record gives a state without an ID. */
int timeline_state_read(const char *dir, struct timeline_state *out,
                        struct err *e) MUST_USE;
/* Turn `s` into the state of a new timeline that etcd is now on, at `p`.
 * `reached` is the highest revision known of the old one. */
int timeline_state_begin(struct timeline_state *s, uint64_t reached,
                         uint64_t cluster_id, struct timeline_position p,
                         struct err *e) MUST_USE;
/* Is etcd, now at `p`, back on the preceding timeline? That happens if its old
 * data directory is mounted again, or if the watched member was damaged and has
 * been replaced. Only revisions and Raft indexes are compared, because
 * compaction may have removed the rows. If the caller can compare rows, they
 * take precedence. `reached` is as for timeline_state_begin(). */
bool timeline_state_has_returned(const struct timeline_state *s,
                                 uint64_t reached, struct timeline_position p);
/* Store `*s` durably if the record still has the ID `seen`, and return 0.
 * Otherwise return 1 with the current record in `*s`. */
int timeline_state_replace(const char *dir, struct timeline_id seen,
                           struct timeline_state *s, struct err *e) MUST_USE;
