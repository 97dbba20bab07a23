/* keyspace.c - builds and searches a view of the keys at one revision. */
#include "db/mvcc/keyspace.h"

#include "db/mvcc/buckets.h"
#include "db/mvcc/fingerprint.h"
#include "db/mvcc/keyspace_sort.h"
#include "util/base/search.h"

enum { AHEAD = 16 };                    /* fingerprints to prefetch */

struct loader {
	struct keyspace *v;
	const char *prefix;
	size_t prefix_len;
	uint64_t seed;
	uint64_t newest;
};

/* ---- the available revisions ---- */

/* An unfinished compaction counts too: it may have removed rows already. */
static int read_compaction(struct tree *t, int64_t *out, struct err *e)
{
	struct mem_bucket meta = MEM_BUCKET_INIT;
	int rc = buckets_copy(t, "meta", &meta, e);
	uint64_t revision = buckets_compacted(&meta);

	mem_bucket_close(&meta);
	*out = revision > 0 ? (int64_t)revision : -1;
	return rc;
}

static int check_revision(const struct loader *ld, uint64_t asked,
                          struct err *e)
{
	struct keyspace *v = ld->v;

	v->revision = asked != 0 ? asked : ld->newest;
	if (v->revision > ld->newest)
		return err_set(e, ERR_REFUSED, "revision %" PRIu64 " is in the "
		               "future: the newest is %" PRIu64, asked,
		               ld->newest);
	if ((int64_t)v->revision < v->compact_revision)
		return err_set(e, ERR_REFUSED, "revision %" PRIu64 " has been "
		               "compacted: the oldest is %" PRId64, asked,
		               v->compact_revision);
	return 0;
}

/* ---- rows ---- */

int keyspace_row(struct keyspace_row *out, const struct page_item *it,
                 struct err *e)
{
	out->record = it->value;
	out->len = it->value_len;
	if (revision_parse(&out->at, it->key, it->key_len) &&
	    record_key(it->value, it->value_len, &out->key, &out->key_len))
		return 0;
	return err_set(e, ERR_CORRUPT, "bucket 'key' contains an invalid row");
}

int keyspace_create(struct keyspace *v, size_t most_rows, struct err *e)
{
	*v = (struct keyspace)KEYSPACE_INIT;
	if (spill_array_open(&v->bulk, most_rows * sizeof(*v->items), e) < 0)
		return -1;
	v->items = v->bulk.at;
	return 0;
}

int keyspace_append(struct keyspace *v, const struct keyspace_item *it,
                    struct err *e)
{
	if (spill_array_grow(&v->bulk, (v->count + 1) * sizeof(*v->items), e) <
	    0)
		return -1;
	v->items[v->count++] = *it;
	return 0;
}

int keyspace_add(struct keyspace *v, const struct keyspace_row *row,
                 uint64_t seed, struct err *e)
{
	const struct keyspace_item it = {
		.record = row->record, .len = row->len,
		.tombstone = row->at.tombstone,
		.part = fingerprint_of(seed, row->key, row->key_len),
	};

	return keyspace_append(v, &it, e);
}

struct keyspace_row keyspace_item_row(const struct keyspace_item *it)
{
	size_t len = it->tombstone ? REVISION_TOMBSTONE_BYTES : REVISION_BYTES;
	struct keyspace_row row = { .record = it->record, .len = it->len };

	/* Both were validated when the item was added. */
	(void)revision_parse(&row.at, it->record - len, len);
	(void)record_key(it->record, it->len, &row.key, &row.key_len);
	return row;
}

static bool is_selected(const struct loader *ld, const struct keyspace_row *row)
{
	/* A restore that bumps the revision adds an entry without a key. */
	return row->at.main <= ld->v->revision && row->key_len > 0 &&
	       row->key_len >= ld->prefix_len &&
	       memcmp(row->key, ld->prefix, ld->prefix_len) == 0;
}

static int add_if_selected(void *arg, const struct keyspace_row *row,
                           struct err *e)
{
	const struct loader *ld = arg;

	return is_selected(ld, row) ? keyspace_add(ld->v, row, ld->seed, e) : 0;
}

int keyspace_each(struct tree *t, keyspace_row_fn take, void *arg,
                  struct err *e)
{
	struct keyspace_row row;
	struct tree_bucket b;
	struct tree_cursor c;
	struct page_item it;
	bool found;

	if (tree_bucket(t, "key", &b, e) < 0 || tree_first(&c, t, &b, e) < 0)
		return -1;
	for (;;) {
		if (tree_next(&c, &it, &found, e) < 0)
			return -1;
		if (!found)
			return 0;
		if (keyspace_row(&row, &it, e) < 0 || take(arg, &row, e) < 0)
			return -1;
	}
}

int keyspace_newest(struct keyspace *v, struct err *e)
{
	AUTO(fingerprint_set_close) struct fingerprint_set seen =
		FINGERPRINT_SET_INIT;
	size_t kept = v->count;

	if (v->count == 0)
		return 0;
	if (fingerprint_set_open(&seen, v->count, e) < 0)
		return -1;
	for (size_t i = v->count; i-- > 0;) {
		const struct keyspace_item *it = &v->items[i];

		if (i >= AHEAD)
			fingerprint_set_prefetch(&seen, it[-AHEAD].part);
		if (fingerprint_set_add(&seen, it->part) && !it->tombstone)
			v->items[--kept] = *it;
	}
	v->count -= kept;
	(void)memmove(v->items, v->items + kept, v->count * sizeof(*v->items));
	return 0;
}

/* ---- the view ---- */

static int begin(struct loader *ld, size_t most_rows,
                 const struct keyspace_options *o, struct err *e)
{
	ld->prefix = o->prefix == NULL ? "" : o->prefix;
	ld->prefix_len = strlen(ld->prefix);
	return keyspace_create(ld->v, most_rows, e);
}

static int finish(struct keyspace *v, const struct keyspace_options *o,
                  struct err *e)
{
	if (keyspace_newest(v, e) < 0)
		return -1;
	if (!o->unsorted)
		keyspace_sort(v->items, v->count);
	return 0;
}

int keyspace_open(struct keyspace *v, struct tree *t,
                  const struct keyspace_options *o, struct err *e)
{
	struct loader ld = { .v = v };
	struct tree_bucket b;
	struct page_item last;
	struct revision r = { .main = 0 };
	bool found;

	/* Each row needs at least a 16-byte element in its page. */
	if (begin(&ld, t->map_len / 16, o, e) < 0 ||
	    read_compaction(t, &v->compact_revision, e) < 0 ||
	    tree_bucket(t, "key", &b, e) < 0 ||
	    tree_last(t, &b, &last, &found, e) < 0)
		return -1;
	if (found && !revision_parse(&r, last.key, last.key_len))
		return err_set(e, ERR_CORRUPT,
		               "the last row of bucket 'key' is invalid");
	/* A compaction may have removed the newest rows. */
	ld.newest = (int64_t)r.main < v->compact_revision
	           ? (uint64_t)v->compact_revision : r.main;
	if (check_revision(&ld, o->revision, e) < 0 ||
	    fingerprint_seed(&ld.seed, e) < 0 ||
	    keyspace_each(t, add_if_selected, &ld, e) < 0)
		return -1;
	return finish(v, o, e);
}

int keyspace_open_rows(struct keyspace *v, const struct keyspace *rows,
                       const struct keyspace_options *o, struct err *e)
{
	struct loader ld = { .v = v, .newest = rows->revision };

	if (begin(&ld, rows->count, o, e) < 0)
		return -1;
	v->compact_revision = rows->compact_revision;
	if (check_revision(&ld, o->revision, e) < 0)
		return -1;
	for (size_t i = 0; i < rows->count; i++) {
		struct keyspace_row row = keyspace_item_row(&rows->items[i]);

		keyspace_prefetch(rows->items, i, rows->count);
		if (is_selected(&ld, &row) &&
		    keyspace_append(v, &rows->items[i], e) < 0)
			return -1;
	}
	return finish(v, o, e);
}

void keyspace_get(const struct keyspace *v, size_t i, struct record *out)
{
	const struct keyspace_item *it = &v->items[i];

	keyspace_prefetch(v->items, i, v->count);
	/* A damaged record is returned as empty; a full check reports it. */
	if (!record_parse(out, it->record, it->len))
		*out = (struct record){
			.key = it->record, .value = it->record,
		};
}

static int compare(const struct keyspace_item *it, const void *key, size_t len)
{
	const unsigned char *at;
	size_t n;

	(void)record_key(it->record, it->len, &at, &n);
	return page_key_cmp(at, n, key, len);
}

static bool is_before(const void *item, const void *key)
{
	const struct page_key *k = key;

	return compare(item, k->data, k->len) < 0;
}

size_t keyspace_from(const struct keyspace *v, const void *key, size_t len)
{
	return search_lower_bound(v->items, v->count, sizeof(*v->items),
	                          &(struct page_key){ key, len }, is_before);
}

size_t keyspace_find(const struct keyspace *v, const void *key, size_t len)
{
	const size_t at = keyspace_from(v, key, len);

	return at < v->count && compare(&v->items[at], key, len) == 0 ? at
	       : v->count;
}

static void keep_rest(struct keyspace *v, size_t from, size_t kept)
{
	while (from < v->count)
		v->items[kept++] = v->items[from++];
	v->count = kept;
}

void keyspace_drop_same(struct keyspace *a, struct keyspace *b)
{
	size_t i = 0, k = 0, left = 0, right = 0;

	while (i < a->count && k < b->count) {
		const struct keyspace_item p = a->items[i], q = b->items[k];
		struct record x, y;

		keyspace_get(a, i, &x);
		keyspace_get(b, k, &y);
		i += x.mod_revision <= y.mod_revision;
		k += y.mod_revision <= x.mod_revision;
		if (x.mod_revision == y.mod_revision && p.len == q.len &&
		    memcmp(p.record, q.record, p.len) == 0)
			continue;
		if (x.mod_revision <= y.mod_revision)
			a->items[left++] = p;
		if (y.mod_revision <= x.mod_revision)
			b->items[right++] = q;
	}
	keep_rest(a, i, left);
	keep_rest(b, k, right);
}

void keyspace_close(struct keyspace *v)
{
	spill_array_close(&v->bulk);
	*v = (struct keyspace)KEYSPACE_INIT;
}
