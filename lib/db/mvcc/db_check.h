/* db_check.h - a full, streaming integrity check of an etcd database.
 *
 * Feed the bytes of a snapshot (without its SHA-256 trailer) or of a database
 * file in order. db_check_finish() then walks the trees and reports the
 * revision, keys, hashes and buckets. Damage is added to the findings; a call
 * fails only if the check cannot continue.
 *
 * The status hash matches `etcdctl snapshot status`, and db_check_hash_kv()
 * matches a member's HashKV response. */
#pragma once

#include "db/bolt/scan.h"
#include "db/mvcc/db_check_zeros.h"
#include "db/mvcc/row_index.h"
#include "util/base/buf.h"

enum {
	DB_CHECK_BUCKETS_MAX = 64,
	DB_CHECK_FORK_MAX = 511,
	DB_CHECK_NAME_MAX = 63,
	DB_CHECK_TEXT_MAX = 31
};

struct db_check_bucket {
	char name[DB_CHECK_NAME_MAX + 1];
	uint64_t entries;
	uint64_t bytes;                 /* of keys and values */
	uint64_t leaf_pages;            /* 0 for an inline bucket */
};

struct db_check_summary {
	uint32_t page_size;             /* bytes */
	uint64_t pages, free_pages, txid;
	uint32_t status_hash;
	/* Entries in all buckets; "totalKey" in `snapshot status` up to 3.5. */
	uint64_t entries;
	uint64_t revision;              /* current: last row, or compaction */
	/* rows.live_keys is "totalKey" in `snapshot status` from 3.6 on. */
	struct row_index_summary rows;
	int64_t compact_revision;       /* finished; -1: never compacted */
	int64_t scheduled_compact;      /* -1: none */
	uint64_t consistent_index;      /* last applied Raft index */
	uint64_t term;                  /* of that entry; 0: not recorded */
	char storage_version[DB_CHECK_TEXT_MAX + 1];    /* "" below 3.6 */
	char cluster_version[DB_CHECK_TEXT_MAX + 1];
	char fork[DB_CHECK_FORK_MAX + 1];       /* see BUCKETS_FORK */
	uint64_t members, leases, alarms;
	/* A row, possibly an obsolete one, is encrypted by Kubernetes. */
	bool has_encrypted;
	unsigned n_buckets;
	struct db_check_bucket buckets[DB_CHECK_BUCKETS_MAX];
};

struct keyspace_subset;
struct record;

struct db_check {
	struct scan scan;
	struct row_index rows;
	struct check_errors findings;
	/* Values that contain a zeroed block (see db_check_zeros.h). Snapshots
	 * (`exact`) are not searched for these, because they have a
	 * checksum. */
	struct db_check_zeros zeroed;
	struct db_check_summary sum;
	/* The `members` bucket as a JSON object keyed by ID, without the
	 * closing "}". Entries that are invalid or do not fit are omitted. */
	struct buf members;
	/* If set, it is offered every valid row, including those of pages that
	 * turn out to be free. */
	struct keyspace_subset *subset;
	/* If set, it is called for the same rows. */
	void (*on_row)(void *arg, const struct record *r);
	void *on_row_arg;
};
#define DB_CHECK_INIT { .findings = CHECK_ERRORS_INIT, .rows = ROW_INDEX_INIT, \
                        .members = BUF_INIT(BUF_MAX_TEXT), .scan = SCAN_INIT }

/* Start a check. `check` must be DB_CHECK_INIT. `image_size` and `exact` are as
 * for scan_open(), and `spill_dir` as for row_index_open(). Call
 * db_check_close() afterwards. */
int db_check_open(struct db_check *check, uint64_t image_size, bool exact,
                  const char *spill_dir, struct err *e) MUST_USE;
int db_check_feed(struct db_check *check, const void *data, size_t len,
                  struct err *e) MUST_USE;
/* After the last byte, check the structure across pages and fill check->sum.
 * Fails with ERR_LIMIT if the database exceeds a limit of this program and no
 * damage was found up to that point. */
int db_check_finish(struct db_check *check, struct err *e) MUST_USE;
/* Compute HashKV at `revision`, as if compacted at `compact_revision` (-1 for
 * never). */
int db_check_hash_kv(struct db_check *check, uint64_t revision,
                     int64_t compact_revision, uint32_t *out_hash,
                     struct err *e) MUST_USE;
/* Return the compaction revision of a member started from this database. */
int64_t db_check_effective_compaction(const struct db_check_summary *sum);
void db_check_close(struct db_check *check);
