/* backfill.h - a snapshot as the source of revisions that the change log lacks.
 *
 * A snapshot contains every row since its last compaction, exactly as a watch
 * would deliver it, and taking one does not block etcd's writers.  The database
 * is held in a temporary file without a name. */
#pragma once

#include "backup/changelog/changelog_writer.h"
#include "db/bolt/tree.h"
#include "db/etcd/disk_space.h"
#include "db/etcd/etcd_client.h"
#include "db/mvcc/keyspace.h"
#include "util/base/digest.h"
#include "util/files/tempfile.h"

/* End with backfill_close(), after a failure as well. */
struct backfill {
	/* Set by the caller: the directory of the temporary file, and the space
	 * that must stay free there. */
	const char *dir;
	struct disk_space_rule space;
	uint64_t snapshot_bytes;
	struct tempfile file;
	struct digest digest;           /* of the `loaded` bytes in `file` */
	uint64_t loaded;
	struct tree tree;
	uint64_t revision;              /* the newest */
	uint64_t compacted;             /* 0: never */
};
#define BACKFILL_INIT { .file = TEMPFILE_INIT, .tree = TREE_INIT }

/* Stream a new snapshot from a member, or unpack the stored snapshot `fd`.
 * Both verify the database's SHA-256.  ERR_REFUSED when space is lacking. */
int backfill_fetch(struct backfill *b, struct etcd_client *c, size_t endpoint,
                   struct err *e) MUST_USE;
int backfill_unpack(struct backfill *b, int fd, struct err *e) MUST_USE;
void backfill_close(struct backfill *b);

/* Check that no revision from `after` + 1 to `until` is missing (ERR_REFUSED),
 * and return the CRC of the rows at `after`, by changelog_format_crc(). */
int backfill_check(struct backfill *b, uint64_t after, uint64_t until,
                   uint32_t *out_crc, struct err *e) MUST_USE;
/* Call `on_row` for each row of the revisions `from` to `until`. */
int backfill_rows(struct backfill *b, uint64_t from, uint64_t until,
                  int (*on_row)(void *arg, const struct keyspace_row *row,
                                struct err *e),
                  void *arg, struct err *e) MUST_USE;
/* Write the TTL of every lease in the snapshot to the change log. */
int backfill_leases(struct backfill *b, struct changelog_writer *out,
                    struct err *e) MUST_USE;
