/* timeline_stamp.h - give a new snapshot its timeline.
 *
 * A snapshot continues the directory's timeline unless its cluster ID,
 * revision, Raft index or rows contradict the newest snapshot or the end of the
 * change log.  The first snapshot of a new timeline also shows whether etcd was
 * restored or has lost its data. */
#pragma once

#include "backup/catalog/catalog.h"
#include "backup/take/take.h"
#include "snapshotd/repository/timeline_state.h"

enum { TIMELINE_STAMP_LOGS = 33 };      /* see timeline_differs_bit() */

struct timeline_stamp {
	const char *dir;
	const struct catalog *snapshots;
	bool accept_reset;              /* the operator has confirmed it */

	struct timeline_state state;
	/* The ends of the change logs: of the timeline in `state`, then of its
	 * predecessors. */
	struct {
		uint64_t revision;
		uint32_t crc;           /* of its rows; 0: unknown */
	} logged[TIMELINE_STAMP_LOGS];
	struct err failure;             /* why the state is unknown */
};

/* Read what is known of the timeline.  Call this before asking etcd anything.
 * Returns the highest revision that the timeline has reached. */
uint64_t timeline_stamp_prepare(struct timeline_stamp *s, struct store *store);
/* Enter the timeline into the manifest.  Fails if the directory's record cannot
 * be read or written.  If etcd's timeline cannot be determined, the manifest
 * gets a warning instead. */
int timeline_stamp_apply(struct timeline_stamp *s, const struct take_facts *f,
                         struct manifest *m, struct err *e) MUST_USE;
