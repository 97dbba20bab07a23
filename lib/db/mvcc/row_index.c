/* row_index.c - stores row summaries, checks their order and computes
 * HashKV. */
#include "db/mvcc/row_index.h"

#include <sys/mman.h>

#include "db/mvcc/fingerprint.h"
#include "util/base/crc32c.h"
#include "util/files/fs_compat.h"

enum {
	CHUNK_BYTES = ROW_INDEX_CHUNK * (int)sizeof(struct row),
	TABLE_LOG2_MAX = 19,            /* slots; 16 bytes each: 8 MiB */
	TABLE_LOG2_MIN = 8,
	BATCH_ROWS = 32,
	RELEASE_EVERY = 8192,           /* runs; see release_mapped() */
};

int row_index_open(struct row_index *r, const char *spill_dir, struct err *e)
{
	*r = (struct row_index)ROW_INDEX_INIT;
	r->spill_dir = spill_dir;
	return fingerprint_seed(&r->seed, e);
}

uint64_t row_index_fingerprint(const struct row_index *r, const void *key,
                               size_t len)
{
	return fingerprint_of(r->seed, key, len);
}

/* ---- the row log ---- */

/* Write the oldest in-memory chunk to the file, so its memory can be reused. */
static int spill_one(struct row_index *r, struct row **free_chunk,
                     struct err *e)
{
	struct row *chunk = r->chunks[r->n_spilled];

	if (r->spill.fd < 0 && tempfile_open(&r->spill, r->spill_dir, e) < 0)
		return -1;
	if (tempfile_write(&r->spill, (uint64_t)r->n_spilled * CHUNK_BYTES,
	                   chunk, CHUNK_BYTES, e) < 0)
		return -1;
	r->chunks[r->n_spilled++] = NULL;
	*free_chunk = chunk;
	return 0;
}

static int grow(struct row_index *r, struct err *e)
{
	struct row **chunks, *chunk = NULL;

	if (r->n_rows > UINT32_MAX - ROW_INDEX_CHUNK)
		return err_set(e, ERR_LIMIT, "too many rows");
	if (!r->sealed && r->n_chunks - r->n_spilled >=
	    ROW_INDEX_CHUNKS_IN_MEMORY + r->extra_bytes / CHUNK_BYTES) {
		if (spill_one(r, &chunk, e) < 0)
			return -1;
	} else {
		chunk = malloc(CHUNK_BYTES);
	}
	if (chunk == NULL)
		return err_nomem(e);
	chunks = realloc(r->chunks, (r->n_chunks + 1) * sizeof(struct row *));
	if (chunks == NULL) {
		free(chunk);
		return err_nomem(e);
	}
	r->chunks = chunks;
	r->chunks[r->n_chunks++] = chunk;
	r->tail = chunk;
	return 0;
}

int row_index_add(struct row_index *r, const struct row *row, struct err *e)
{
	if (r->n_rows % ROW_INDEX_CHUNK == 0 && grow(r, e) < 0)
		return -1;
	r->tail[r->n_rows++ % ROW_INDEX_CHUNK] = *row;
	return 0;
}

static struct row *row_at(const struct row_index *r, uint32_t i)
{
	struct row *chunk = r->chunks[i / ROW_INDEX_CHUNK];

	if (chunk == NULL)
		return &r->mapped[i];
	return &chunk[i % ROW_INDEX_CHUNK];
}

const struct row *row_index_get(const struct row_index *r, uint32_t i)
{
	return row_at(r, i);
}

/* Periodically drop the spilled rows from our resident memory; they stay in the
 * page cache. Runs are roughly in file order, so few are faulted in again. */
static void release_mapped(const struct row_index *r, size_t run)
{
	if (run % RELEASE_EVERY == 0 && r->mapped != NULL)
		(void)madvise(r->mapped, (size_t)r->n_spilled * CHUNK_BYTES,
		              MADV_DONTNEED);
}

int row_index_append_run(struct row_index *r, const struct row_index_run *run,
                         struct err *e)
{
	if (r->n_runs == r->cap_runs) {
		size_t cap = r->cap_runs == 0 ? 256 : r->cap_runs * 3 / 2;
		struct row_index_run *p = realloc(r->runs, cap * sizeof(*p));

		if (p == NULL)
			return err_nomem(e);
		r->runs = p;
		r->cap_runs = cap;
	}
	release_mapped(r, r->n_runs);
	r->marked = false;
	r->runs[r->n_runs++] = *run;
	return 0;
}

static void *map(const struct row_index *r)
{
	return mmap(NULL, (size_t)r->n_spilled * CHUNK_BYTES,
	            PROT_READ | PROT_WRITE, MAP_SHARED, r->spill.fd, 0);
}

/* Move the temporary file to another directory, for network file systems that
 * do not support shared mappings. */
static int move_log(struct row_index *r, const char *dir, struct err *e)
{
	struct tempfile to = TEMPFILE_INIT;
	void *chunk = malloc(CHUNK_BYTES);
	int rc = chunk == NULL ? err_nomem(e) : tempfile_open(&to, dir, e);

	for (uint32_t i = 0; rc == 0 && i < r->n_spilled; i++) {
		uint64_t at = (uint64_t)i * CHUNK_BYTES;

		rc = tempfile_read(&r->spill, at, chunk, CHUNK_BYTES, e);
		if (rc == 0)
			rc = tempfile_write(&to, at, chunk, CHUNK_BYTES, e);
	}
	free(chunk);
	if (rc < 0) {
		tempfile_close(&to);
		return -1;
	}
	tempfile_close(&r->spill);
	r->spill = to;
	return 0;
}

int row_index_map(struct row_index *r, struct err *e)
{
	/* $TMPDIR may be on the same file system. */
	const char *const dirs[] = { tempfile_dir(), TEMPFILE_DEFAULT };
	void *p;

	r->sealed = true;
	if (r->n_spilled == 0 || r->mapped != NULL)
		return 0;
	p = map(r);
	for (size_t i = 0; i < COUNT(dirs) && p == MAP_FAILED &&
	     (errno == ENODEV || fs_compat_unsupported(errno)); i++) {
		if (move_log(r, dirs[i], e) < 0)
			return -1;
		p = map(r);
	}
	if (p == MAP_FAILED)
		return err_sys(e, "cannot map a temporary file");
	r->mapped = p;
	return 0;
}

uint32_t row_index_revision_crc(const struct row_index *r, uint64_t revision)
{
	size_t low = 0, high = r->n_runs;
	uint32_t crc = 0;

	/* Find the last run that begins below the revision. */
	while (high - low > 1) {
		size_t middle = low + (high - low) / 2;

		if (row_index_get(r, r->runs[middle].first)->main < revision)
			low = middle;
		else
			high = middle;
	}
	for (size_t n = low; n < r->n_runs; n++)
		for (uint32_t i = 0; i < r->runs[n].count; i++) {
			const struct row *row =
				row_index_get(r, r->runs[n].first + i);

			if (row->main > revision)
				return crc;
			if (row->main == revision)
				crc = crc32c_combine(crc, row->crc, row->len);
		}
	return crc;
}

void row_index_close(struct row_index *r)
{
	if (r->mapped != NULL)
		(void)munmap(r->mapped, (size_t)r->n_spilled * CHUNK_BYTES);
	for (uint32_t i = 0; i < r->n_chunks; i++)
		free(r->chunks[i]);
	free(r->chunks);
	free(r->runs);
	tempfile_close(&r->spill);
	*r = (struct row_index)ROW_INDEX_INIT;
}

/* ---- newest rows ---- */

/* A key seen while iterating from the newest row to the oldest. */
struct seen {
	uint64_t key;                   /* 0: empty slot */
	uint32_t version;               /* of the next newer row */
	bool check;                     /* whether `version` is meaningful */
};

struct table {
	struct seen *slots;
	uint32_t mask;
	uint32_t parts;                 /* a key belongs to pass key % parts */
};

/* Allocate the hash table that finds the newest row of each key. If the rows
 * could overfill the largest table, the keys are partitioned, and each
 * partition takes its own pass over the rows. */
static int table_open(struct table *t, uint32_t n_rows, struct err *e)
{
	unsigned log2 = TABLE_LOG2_MIN;
	uint64_t fill;

	while (log2 < TABLE_LOG2_MAX && (UINT64_C(1) << log2) * 5 / 8 < n_rows)
		log2++;
	fill = (UINT64_C(1) << log2) * 5 / 8;
	t->parts = (uint32_t)((n_rows + fill - 1) / fill);
	t->mask = (uint32_t)(UINT64_C(1) << log2) - 1;
	t->slots = malloc(((size_t)t->mask + 1) * sizeof(*t->slots));
	return t->slots == NULL ? err_nomem(e) : 0;
}

static uint32_t first_slot(const struct table *t, uint64_t key)
{
	return (uint32_t)(key >> 32) & t->mask;
}

/* Return the slot for `key`, or NULL if the table is full. That means the keys
 * are unevenly distributed, and the result would be wrong. */
static struct seen *table_slot(const struct table *t, uint64_t key)
{
	uint32_t i = first_slot(t, key);

	for (uint32_t n = 0; n <= t->mask; n++, i = (i + 1) & t->mask)
		if (t->slots[i].key == key || t->slots[i].key == 0)
			return &t->slots[i];
	return NULL;
}

static void check_version(const struct row *row, const struct seen *newer,
                          struct check_errors *f)
{
	uint32_t want = row->tombstone ? 1 : (row->version + 1u) & 0xffffff;

	if (newer->check && !row->blank && newer->version != want)
		check_errors_add(f,
		                 "bucket 'key': revision %" PRIu64 ".%" PRIu32
		                 " is followed by version %" PRIu32 " of the "
		                 "same key, expected %" PRIu32,
		                 row->main, row->sub, newer->version, want);
}

/* Rows whose table slots are being fetched into the CPU's cache. Waiting for
 * one slot at a time takes twice as long. */
struct batch {
	struct row *rows[BATCH_ROWS];
	unsigned count;
};

/* Mark each row that is the first of its key, unless it is a tombstone, and
 * empty the batch. With `f`, also check that versions are consecutive. */
static int mark_batch(struct row_index *r, const struct table *t,
                      struct batch *b, struct check_errors *f, struct err *e)
{
	for (unsigned i = 0; i < b->count; i++) {
		struct row *row = b->rows[i];
		struct seen *s = table_slot(t, row->key);

		if (s == NULL)
			return err_set(e, ERR_SYS, "key fingerprints are not "
			               "evenly distributed");
		row->newest = s->key == 0 && !row->tombstone;
		r->n_newest += row->newest;
		r->n_nameless += row->newest && row->blank;
		if (s->key != 0 && f != NULL)
			check_version(row, s, f);
		s->key = row->key;
		s->version = row->version;
		s->check = !row->tombstone && !row->blank;
	}
	b->count = 0;
	return 0;
}

/* Mark the rows of one partition, from `revision` down to the oldest. */
static int mark_part(struct row_index *r, const struct table *t, uint32_t part,
                     uint64_t revision, struct check_errors *f, struct err *e)
{
	struct batch b = { .count = 0 };

	(void)memset(t->slots, 0, ((size_t)t->mask + 1) * sizeof(*t->slots));
	for (size_t n = r->n_runs; n-- > 0; ) {
		const struct row_index_run *run = &r->runs[n];

		release_mapped(r, n);
		for (uint32_t i = run->count; i-- > 0; ) {
			struct row *row = row_at(r, run->first + i);

			if (row->main > revision ||
			    (uint32_t)row->key % t->parts != part)
				continue;
			__builtin_prefetch(&t->slots[first_slot(t, row->key)]);
			b.rows[b.count++] = row;
			if (b.count == BATCH_ROWS &&
			    mark_batch(r, t, &b, f, e) < 0)
				return -1;
		}
	}
	return mark_batch(r, t, &b, f, e);
}

/* Set `newest` on the rows that a compaction at `revision` would keep. */
static int mark_newest(struct row_index *r, uint64_t revision,
                       struct check_errors *f, struct err *e)
{
	struct table t;
	int rc;

	if (r->marked && r->marked_at == revision)
		return 0;
	r->marked = false;
	r->n_newest = r->n_nameless = 0;
	rc = table_open(&t, r->n_rows, e);
	for (uint32_t part = 0; rc == 0 && part < t.parts; part++)
		rc = mark_part(r, &t, part, revision, f, e);
	free(t.slots);
	r->marked = rc == 0;
	r->marked_at = revision;
	return rc;
}

static void check_order(const struct row *row, const struct row *last,
                        struct check_errors *f)
{
	if (row->main < last->main ||
	    (row->main == last->main && row->sub <= last->sub))
		check_errors_add(f,
		                 "bucket 'key': revision %" PRIu64 ".%" PRIu32
		                 " does not come after %" PRIu64 ".%" PRIu32,
		                 row->main, row->sub, last->main, last->sub);
}

/* etcd numbers revisions consecutively from 2, and the rows of each from 0. */
static void note_gap(const struct row *row, const struct row *last,
                     struct row_index_summary *sum)
{
	const uint64_t previous = last != NULL ? last->main : 1;

	if (row->sub != (last != NULL && row->main == previous ? last->sub + 1
	                                                       : 0))
		sum->last_gap = row->main;
	else if (row->main > previous + 1 && !row->blank)
		sum->last_gap = row->main - 1;
}

int row_index_finish(struct row_index *r, struct row_index_summary *sum,
                     struct check_errors *f, struct err *e)
{
	struct row_index_summary got = {};
	const struct row *last = NULL;

	if (row_index_map(r, e) < 0)
		return -1;
	for (size_t n = 0; n < r->n_runs; n++) {
		release_mapped(r, n);
		for (uint32_t i = 0; i < r->runs[n].count; i++) {
			const struct row *row = row_at(r, r->runs[n].first + i);

			if (last != NULL)
				check_order(row, last, f);
			note_gap(row, last, &got);
			got.rows++;
			got.tombstones += row->tombstone;
			got.revision = row->main;
			last = row;
		}
	}
	if (mark_newest(r, got.revision, f, e) < 0)
		return -1;
	got.live_keys = r->n_newest;
	got.served_keys = r->n_newest - r->n_nameless;
	*sum = got;
	return 0;
}

/* ---- the hash ---- */

/* `compact` is 0 if there was no compaction. */
static bool is_hashed(const struct row_index *r, const struct row *row,
                      uint64_t revision, uint64_t compact)
{
	if (row->main > revision)
		return false;
	if (row->main <= compact && r->n_newest > 0 && !row->newest)
		return false;
	/* etcd 3.4.34, 3.5.16 and later keep a tombstone at the compaction
	 * revision, and older versions do not. It is never hashed. */
	return !(row->main == compact && row->tombstone);
}

static uint64_t last_revision(const struct row_index *r)
{
	const struct row_index_run *run;

	if (r->n_runs == 0)
		return 0;
	run = &r->runs[r->n_runs - 1];
	return row_at(r, run->first + run->count - 1)->main;
}

int row_index_hash(struct row_index *r, uint64_t revision,
                   int64_t compact_revision, uint32_t *out_hash, struct err *e)
{
	const uint64_t compact =
		compact_revision > 0 ? (uint64_t)compact_revision : 0;
	uint32_t crc = crc32c_update(0, "key", 3);
	uint64_t last = last_revision(r);

	/* The newest row of each key is the same for all revisions after the
	 * last row, so clamp the revision to reuse the existing flags. */
	if (mark_newest(r, revision > last ? last : revision, NULL, e) < 0)
		return -1;
	for (size_t n = 0; n < r->n_runs; n++) {
		release_mapped(r, n);
		for (uint32_t i = 0; i < r->runs[n].count; i++) {
			const struct row *row = row_at(r, r->runs[n].first + i);

			if (is_hashed(r, row, revision, compact))
				crc = crc32c_combine(crc, row->crc, row->len);
		}
	}
	*out_hash = crc;
	return 0;
}

/* ---- the live rows ---- */

int row_index_live(struct row_index *r, unsigned char **out_bits, struct err *e)
{
	unsigned char *bits;
	size_t at = 0;

	if (mark_newest(r, last_revision(r), NULL, e) < 0)
		return -1;
	bits = calloc(r->n_rows / 8 + 1, 1);
	if (bits == NULL)
		return err_nomem(e);
	for (size_t n = 0; n < r->n_runs; n++) {
		release_mapped(r, n);
		for (uint32_t i = 0; i < r->runs[n].count; i++, at++) {
			const struct row *row = row_at(r, r->runs[n].first + i);

			if (row->newest && !row->blank)
				bits[at / 8] |= (unsigned char)(1U << at % 8);
		}
	}
	*out_bits = bits;
	return 0;
}
