/* consistency_pending.h - the data needed for a deferred consistency check.
 *
 * The file ".<name>.rows" next to the snapshot has a few bytes for each
 * database row. They are enough to compute etcd's hash for any compaction
 * (row_index.h) without reading or decrypting the snapshot. The file is
 * specific to this host and is removed after the check. */
#pragma once

#include "backup/catalog/catalog.h"
#include "db/mvcc/row_index.h"
#include "util/base/err.h"

struct consistency_pending {
	uint64_t cluster_id;
	uint64_t revision;              /* of the snapshot */
	int64_t compaction;             /* compact revision; <= 0: none */
	int64_t taken;                  /* seconds since 1970 */
};

/* Save the rows of the snapshot `name`, which will be stored in `dir`. */
int consistency_pending_write(const char *dir, const char *name,
                              const struct consistency_pending *p,
                              const struct row_index *rows, struct err *e)
	MUST_USE;
/* Load the data for a snapshot; ERR_MISSING if there is none. Unless `rows` is
 * NULL, call row_index_close() on it even on failure. */
int consistency_pending_read(const char *dir, const char *name,
                             struct consistency_pending *out,
                             struct row_index *rows, struct err *e) MUST_USE;
/* Remove the data for a snapshot, if there is any. */
void consistency_pending_remove(const char *dir, const char *name);

/* Return true if `name` is the name of a .rows file. */
bool consistency_pending_is(const char *name);
/* Count the snapshots in the list that await a consistency check. */
size_t consistency_pending_count(const struct catalog *list);
/* Remove the .rows files of snapshots that no longer exist. */
void consistency_pending_clear(const char *dir, const struct catalog *list);
