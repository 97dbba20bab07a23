/* extra_snapshot.h - when the change log has become too long to replay.
 *
 * An extra snapshot only makes recovery faster.  It does not count for the
 * schedule, the retention rules or the node files, and a destination is
 * complete without it. */
#pragma once

#include "backup/catalog/catalog.h"

struct extra_snapshot_state {
	uint64_t limit_bytes;           /* 0: never; may be CLI_VALUE_AUTO */
	/* The uncompressed changes and the time since the last snapshot, and
	 * how long that one took. */
	uint64_t log_bytes;
	int64_t age_ms, duration_ms;
	bool was_extra;
	uint64_t db_bytes;
};

bool extra_snapshot_is_due(const struct extra_snapshot_state *s);
/* Should `en`, an extra snapshot in `local`, be copied to a destination that
 * has `remote`?  It must save a recovery from downloading twice its size in
 * change logs, and no earlier log or regular snapshot may be waiting. */
bool extra_snapshot_is_worth_copying(const struct catalog_entry *en,
                                     const struct catalog *local,
                                     const struct catalog *remote);
