/* row_index.h - a compact index of the entries ("rows") of the `key` bucket. It
 * identifies the newest row of each key, and computes etcd's HashKV for any
 * revision and compaction (see mvcc/hash.go in etcd).
 *
 * Rows are added in the order in which their pages arrive. The tree walk then
 * lists the rows of each leaf page (a "run") in revision order. Each row takes
 * 32 bytes. Beyond ROW_INDEX_CHUNKS_IN_MEMORY, rows are moved to a temporary
 * file, so memory use is bounded. Keys are identified by a 64-bit fingerprint
 * with a random seed. */
#pragma once

#include "db/bolt/check_errors.h"
#include "util/base/err.h"
#include "util/files/tempfile.h"

enum {
	ROW_INDEX_CHUNK = 16384,        /* rows per chunk */
	ROW_INDEX_CHUNKS_IN_MEMORY = 16,  /* 8 MiB; older ones are spilled */
};

struct row {
	uint64_t main;                  /* revision */
	uint64_t key;                   /* fingerprint of the user's key */
	uint32_t sub;
	uint32_t len;                   /* bytes of row key and value */
	uint32_t crc;                   /* CRC32C of row key and value */
	uint32_t version : 24;          /* of the user's key, low bits */
	uint32_t tombstone : 1;
	uint32_t blank : 1;             /* empty value: a bumped revision */
	uint32_t newest : 1;            /* private: see mark_newest() */
	uint32_t unused : 5;
};

/* The rows of one leaf page, which are consecutive in revision order. */
struct row_index_run {
	uint32_t first, count;
};

struct row_index {
	struct row **chunks;            /* NULL where spilled */
	uint32_t n_chunks, n_rows, n_spilled;
	struct row *tail;               /* the chunk being filled */
	size_t extra_bytes;             /* more memory to use before spilling */
	bool sealed;                    /* spilling has stopped */
	struct tempfile spill;          /* open when n_spilled > 0 */
	const char *spill_dir;          /* borrowed */
	struct row *mapped;             /* the spilled rows */
	struct row_index_run *runs;
	size_t n_runs, cap_runs;
	uint64_t seed;
	/* Whether the rows' `newest` flags are valid, for which revision, how
	 * many are set, and how many of those rows have no key. */
	bool marked;
	uint64_t marked_at, n_newest, n_nameless;
};
#define ROW_INDEX_INIT { .spill = TEMPFILE_INIT }

struct row_index_summary {
	uint64_t rows, tombstones, live_keys;
	/* The keys that etcd serves. This excludes the empty key that a
	 * revision bump leaves. */
	uint64_t served_keys;
	uint64_t revision;              /* of the last row; 0 if there is
	                                 * none */
	/* The highest revision that lacks a row before a later one, or 0. Only
	 * a compaction or a revision bump leaves such a gap in intact data. */
	uint64_t last_gap;
};

/* `spill_dir` is the directory for the temporary file, and is borrowed. */
int row_index_open(struct row_index *r, const char *spill_dir, struct err *e)
	MUST_USE;
/* The fingerprint of a user's key. */
uint64_t row_index_fingerprint(const struct row_index *r, const void *key,
                               size_t len);
/* Add a row; its index is r->n_rows before the call. */
int row_index_add(struct row_index *r, const struct row *row, struct err *e)
	MUST_USE;
/* Return row `i`. Before row_index_map(), only the last row is available. */
const struct row *row_index_get(const struct row_index *r, uint32_t i);
/* After the last page, map the spilled rows so that row_index_get() can return
 * any row. The few rows added later stay in memory. */
int row_index_map(struct row_index *r, struct err *e) MUST_USE;
/* Append the rows of one leaf page. Call it for the pages in revision order. */
int row_index_append_run(struct row_index *r, const struct row_index_run *run,
                         struct err *e) MUST_USE;
/* After the last run, check that revisions ascend and versions are consecutive,
 * and fill `sum`. Damage is added to `f`. */
int row_index_finish(struct row_index *r, struct row_index_summary *sum,
                     struct check_errors *f, struct err *e) MUST_USE;
/* Compute etcd's HashKV at the main revision `revision`, inclusive, and
 * `compact_revision` (-1 if never compacted). Requires row_index_finish(). */
int row_index_hash(struct row_index *r, uint64_t revision,
                   int64_t compact_revision, uint32_t *out_hash, struct err *e)
	MUST_USE;
/* Allocate a bitmap, in revision order, of the rows that hold the current
 * value of a key.  Requires row_index_finish(). */
int row_index_live(struct row_index *r, unsigned char **out_bits,
                   struct err *e) MUST_USE;
/* Return the CRC32C of the rows of one revision, as stored in the change log,
 * or 0 if there are none. Requires row_index_finish(). */
uint32_t row_index_revision_crc(const struct row_index *r, uint64_t revision);
void row_index_close(struct row_index *r);
