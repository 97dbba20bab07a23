/* keyspace_subset.c - collects the selected rows of a streamed database. */
#include "db/mvcc/keyspace_subset.h"

#include "db/mvcc/fingerprint.h"
#include "util/base/crc32c.h"
#include "util/base/search.h"
#include "util/formats/protobuf.h"

enum {
	/* The memory budget. The check uses about 1% of the database size; the
	 * remainder holds data that would otherwise go to temporary files. */
	MEMORY_BYTES = 80 << 20,
	/* Free pages can overlap, so their rows can exceed the file's size. */
	OVERLAP = 4,
	ROW_BYTES_MIN = 16 + REVISION_BYTES,    /* in a page */
	COMPACT_BYTES_MIN = 1 << 20,
	/* A field that etcd does not use. In a record without its value, it has
	 * the length and checksum of the original. */
	FIELD_ORIGINAL = 15,
	ORIGINAL_BYTES = 11,                    /* that field's largest size */
};

/* ---- copying rows ---- */

static uint32_t row_crc(const struct revision *at,
                        const struct keyspace_item *it)
{
	unsigned char key[REVISION_TOMBSTONE_BYTES];

	return crc32c_update(crc32c_update(0, key, revision_format(at, key)),
	                     it->record, it->len);
}

struct keyspace_subset_original keyspace_subset_original(
	const struct keyspace_item *it)
{
	const struct revision at = keyspace_item_row(it).at;
	uint64_t both;

	if (it->omitted == 0)
		return (struct keyspace_subset_original){ it->len,
		                                          row_crc(&at, it) };
	both = protobuf_find(it->record, it->len, FIELD_ORIGINAL).varint;
	return (struct keyspace_subset_original){ (uint32_t)(both >> 32),
	                                          (uint32_t)both };
}

/* Make `item` describe a copy of its record `r` without the value. */
static int remove_value(struct keyspace_subset *s, const struct revision *at,
                        const struct record *r, struct keyspace_item *item,
                        struct err *e)
{
	struct record key_only = *r;
	struct buf *out = &s->key_only;

	key_only.value_len = 0;
	buf_clear(out);
	record_format(&key_only, out);
	if (s->summarizes)
		protobuf_put_u64(out, FIELD_ORIGINAL,
		                 (uint64_t)item->len << 32 | row_crc(at, item));
	item->record = (const unsigned char *)out->data;
	item->len = (uint32_t)out->len;
	item->omitted = r->value_len & INT32_MAX >> 1;
	return buf_check(out, e);
}

/* Copy a row to `text` if the filter selects it. `item` has the row's record on
 * entry. Returns 1 if `item` now describes a copy, 0 if the row is not
 * selected, or -1. */
static int copy_row(struct keyspace_subset *s,
                    struct keyspace_subset_text *text,
                    const struct revision *at, const struct record *r,
                    struct keyspace_item *item, struct err *e)
{
	/* A restore that bumps the revision adds a row without a key. */
	enum keyspace_keep keep = s->summarizes ? KEYSPACE_ROW : KEYSPACE_DROP;
	unsigned char *to = (unsigned char *)text->bytes.at + text->used;
	size_t end;

	if (r->key_len > 0)
		keep = s->filter.keep(s->filter.arg, r);
	if (keep == KEYSPACE_DROP)
		return 0;
	if (keep != KEYSPACE_ROW && r->value_len > 0 &&
	    remove_value(s, at, r, item, e) < 0)
		return -1;
	item->marked = keep == KEYSPACE_MARKED_KEY;
	end = text->used + REVISION_BYTES + at->tombstone + item->len;
	if (spill_array_grow(&text->bytes, end, e) < 0)
		return -1;
	to += revision_format(at, to);
	item->record = memcpy(to, item->record, item->len);
	item->tombstone = at->tombstone;
	text->used = end;
	return 1;
}

/* ---- the database ---- */

int keyspace_subset_open(struct keyspace_subset *s, struct db_check *check,
                         struct err *e)
{
	const size_t size = check->scan.image_size;
	const size_t spare = size / 100 < MEMORY_BYTES
	                     ? MEMORY_BYTES - size / 100 : 0;

	check->subset = s;
	check->rows.extra_bytes = spare / 2;
	s->memory_bytes = SPILL_ARRAY_HEAD + spare / 2;
	s->seed = check->rows.seed;
	if (keyspace_create(&s->offered, size / ROW_BYTES_MIN, e) < 0)
		return -1;
	return spill_array_open_head(&s->base.bytes, size * OVERLAP,
	                             s->memory_bytes, e);
}

int keyspace_subset_offer(struct keyspace_subset *s, uint32_t number,
                          const struct revision *at, const struct record *r,
                          const struct page_item *it, struct err *e)
{
	struct keyspace_item item = {
		.record = it->value, .len = it->value_len, .part = number,
	};
	int rc = copy_row(s, &s->base, at, r, &item, e);

	return rc == 1 ? keyspace_append(&s->offered, &item, e) : rc;
}

struct mem_bucket *keyspace_subset_bucket(struct keyspace_subset *s,
                                          const char *name, struct err *e)
{
	struct keyspace_subset_bucket *b = s->buckets;

	for (; b < s->buckets + s->n_buckets; b++)
		if (strcmp(b->name, name) == 0)
			return &b->entries;
	if (s->n_buckets == DB_CHECK_BUCKETS_MAX) {
		(void)err_set(e, ERR_LIMIT, "more than %d buckets",
		              DB_CHECK_BUCKETS_MAX);
		return NULL;
	}
	s->n_buckets++;
	STR_COPY(b->name, name);
	return &b->entries;
}

static bool has_lower_number(const void *item, const void *number)
{
	return ((const struct keyspace_item *)item)->part <
	       *(const uint32_t *)number;
}

static int add_run(struct keyspace_subset *s, const struct row_index *index,
                   const struct row_index_run *run, struct err *e)
{
	size_t i = search_lower_bound(s->offered.items, s->offered.count,
	                              sizeof(*s->offered.items), &run->first,
	                              has_lower_number);

	for (; i < s->offered.count &&
	     s->offered.items[i].part - run->first < run->count; i++) {
		struct keyspace_item item = s->offered.items[i];

		item.part = row_index_get(index, (uint32_t)item.part)->key;
		if (keyspace_append(&s->rows, &item, e) < 0)
			return -1;
	}
	return 0;
}

int keyspace_subset_finish(struct keyspace_subset *s,
                           const struct db_check *check, struct err *e)
{
	const int64_t compacted = db_check_effective_compaction(&check->sum);

	if (keyspace_create(&s->rows, s->offered.count, e) < 0)
		return -1;
	for (size_t n = 0; n < check->rows.n_runs; n++)
		if (add_run(s, &check->rows, &check->rows.runs[n], e) < 0)
			return -1;
	keyspace_close(&s->offered);
	s->rows.compact_revision = compacted > 0 ? compacted : -1;
	s->rows.revision = check->sum.rows.revision;
	/* A compaction may have removed the newest rows. */
	if (compacted > 0 && (uint64_t)compacted > s->rows.revision)
		s->rows.revision = (uint64_t)compacted;
	return 0;
}

/* ---- the change log ---- */

/* Compaction visits every row, so wait until as much has been added again. */
static void plan_compaction(struct keyspace_subset *s)
{
	s->compact_at = 2 * s->logged.used + COMPACT_BYTES_MIN +
	                s->rows.count * sizeof(*s->rows.items);
}

int keyspace_subset_resume(struct keyspace_subset *s, uint64_t revision,
                           size_t most_rows, size_t most_bytes, struct err *e)
{
	const size_t unused = s->memory_bytes > s->base.used
	                      ? s->memory_bytes - s->base.used : 0;
	struct keyspace old = s->rows;
	int rc = keyspace_create(&s->rows, old.count + most_rows, e);

	while (old.count > 0 &&
	       keyspace_item_row(&old.items[old.count - 1]).at.main > revision)
		old.count--;
	for (size_t i = 0; rc == 0 && i < old.count; i++)
		rc = keyspace_append(&s->rows, &old.items[i], e);
	keyspace_close(&old);
	if (rc < 0)
		return -1;
	s->rows.revision = revision;
	s->rows.compact_revision = (int64_t)revision;
	plan_compaction(s);
	return spill_array_open_head(
		&s->logged.bytes,
		most_bytes + most_rows * (REVISION_TOMBSTONE_BYTES +
		                          ORIGINAL_BYTES),
		SPILL_ARRAY_HEAD + unused, e);
}

int keyspace_subset_apply(struct keyspace_subset *s, const struct revision *at,
                          const struct record *r, const void *data, size_t len,
                          struct err *e)
{
	struct keyspace_item item = { .record = data, .len = (uint32_t)len };
	int rc = copy_row(s, &s->logged, at, r, &item, e);

	if (rc != 1)
		return rc;
	item.part = fingerprint_of(s->seed, r->key, r->key_len);
	if (keyspace_append(&s->rows, &item, e) < 0)
		return -1;
	return s->logged.used < s->compact_at ? 0
	       : keyspace_subset_compact(s, e);
}

int keyspace_subset_compact(struct keyspace_subset *s, struct err *e)
{
	unsigned char *start = s->logged.bytes.at, *to = start;

	if (keyspace_newest(&s->rows, e) < 0)
		return -1;
	/* The logged rows are stored in revision order, so each moves down. */
	for (size_t i = 0; i < s->rows.count; i++) {
		struct keyspace_item *item = &s->rows.items[i];

		if ((uintptr_t)item->record - (uintptr_t)start >=
		    s->logged.used)
			continue;
		(void)memmove(to, item->record - REVISION_BYTES,
		              REVISION_BYTES + item->len);
		item->record = to + REVISION_BYTES;
		to += REVISION_BYTES + item->len;
	}
	s->logged.used = (size_t)(to - start);
	plan_compaction(s);
	return 0;
}

void keyspace_subset_close(struct keyspace_subset *s)
{
	keyspace_close(&s->offered);
	keyspace_close(&s->rows);
	spill_array_close(&s->base.bytes);
	spill_array_close(&s->logged.bytes);
	buf_close(&s->key_only);
	for (size_t i = 0; i < s->n_buckets; i++)
		mem_bucket_close(&s->buckets[i].entries);
	*s = (struct keyspace_subset)KEYSPACE_SUBSET_INIT;
}
