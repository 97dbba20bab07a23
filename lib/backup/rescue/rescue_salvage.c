/* rescue_salvage.c - reads the intact rows and buckets of a database, and
 * records which revisions they cover. */

#include "backup/rescue/rescue_run.h"
#include "backup/verify/zeroed_values.h"
#include "db/mvcc/buckets.h"
#include "db/mvcc/db_check_leaf.h"
#include "db/mvcc/db_check_zeros.h"
#include "db/objects/object.h"
#include "util/base/bytes.h"
#include "util/base/interrupt.h"

#define KEY_BUCKET "key"

/* ---- rows ---- */

/* A single zero byte in the last disk block is certain to be the client's only
 * if it ends a Kubernetes protobuf object. */
static bool may_have_lost_block(const struct page *p,
                                const struct page_item *it,
                                const struct record *r)
{
	struct object object;

	if (db_check_zeros_in(p, p->size, it))
		return true;
	if (!db_check_zeros_at_end(p, p->size, it))
		return false;
	if (r->value_len == 0 ||
	    r->value + r->value_len != it->value + it->value_len)
		return true;
	object_read(&object, r->value, r->value_len);
	return object.form != OBJECT_PROTOBUF;
}

/* The key of the next row follows directly, and begins with its revision. */
static bool zeros_reach_next_row(const struct page *p,
                                 const struct page_item *it)
{
	const unsigned char *end = it->value + it->value_len;

	return p->data + p->size - end >= 8 && bytes_are_zero(end - 1, 9);
}

bool rescue_salvage_row(const struct page *p, const struct page_item *it,
                        struct row_store_row *out)
{
	struct revision rev;
	struct record r;

	if (it == NULL || it->is_bucket ||
	    it->value_len > ROW_STORE_VALUE_MAX ||
	    !revision_parse(&rev, it->key, it->key_len) ||
	    rev.sub >= UINT32_MAX || rev.main >= INT64_MAX ||
	    !record_parse(&r, it->value, it->value_len) || r.has_unknown_field)
		return false;
	*out = (struct row_store_row){
		.value = it->value, .len = it->value_len & ROW_STORE_VALUE_MAX,
		.main = rev.main, .sub = (uint32_t)rev.sub,
		.tombstone = rev.tombstone,
		.has_zeros = may_have_lost_block(p, it, &r),
	};
	out->suspect = out->has_zeros && (zeros_reach_next_row(p, it) ||
	                                  zeroed_values_is_malformed(it));
	/* A revision bump leaves a row without a value. */
	if (it->value_len == 0 || (rev.tombstone && r.key_len > 0))
		return true;
	return r.key_len > 0 && r.mod_revision == (int64_t)rev.main &&
	       r.create_revision > 0 && r.create_revision <= r.mod_revision &&
	       (r.version > 1 ||
	        (r.version == 1 && r.create_revision == r.mod_revision)) &&
	       r.version - 1 <= r.mod_revision - r.create_revision;
}

static struct revision after(const struct row_store_row *row)
{
	return (struct revision){ .main = row->main, .sub = row->sub + 1u };
}

static bool is_next(const struct row_store_row *row, struct revision next)
{
	return (row->main == next.main && row->sub == next.sub) ||
	       (row->main == next.main + 1 && row->sub == 0 && next.sub > 0);
}

struct row_reader {
	struct rescue_source *source;
	struct revision next;           /* all earlier revisions were visited */
	struct revision covered_from;   /* start of the current range */
	bool in_gap;                    /* revisions from `next` on are lost */
};

static int end_range(struct row_reader *x, struct revision at, struct err *e)
{
	if (x->in_gap)
		return 0;
	x->in_gap = true;
	return revision_set_add(&x->source->covered, x->covered_from, at, e);
}

/* Every revision after the compaction has rows.  If one has none, then a page
 * is stale although its first key is right.  It may lack earlier rows too. */
static int check_sequence(struct row_reader *x, const struct row_store_row *row,
                          struct err *e)
{
	const uint64_t compacted = x->source->compacted;
	const struct revision first =
		revision_set_at(compacted > 0 ? compacted + 1 : 2);
	const struct revision next =
		revision_set_order(x->next, first) < 0 ? first : x->next;

	if (row->main < first.main || is_next(row, next))
		return 0;
	x->source->has_stale_page |= !x->in_gap;
	return end_range(x, x->next, e);
}

static int on_row(void *arg, const struct page *p, const struct page_item *it,
                  struct err *e)
{
	struct row_reader *x = arg;
	struct row_store_row row;

	if (interrupt_check(e) < 0)
		return -1;
	if (!rescue_salvage_row(p, it, &row) ||
	    revision_set_order(row_store_revision(&row), x->next) < 0)
		return end_range(x, x->next, e);
	if (x->source->verified)
		row.suspect = row.has_zeros = 0;
	if (check_sequence(x, &row, e) < 0)
		return -1;
	if (x->in_gap)
		x->covered_from = row_store_revision(&row);
	x->in_gap = false;
	x->next = after(&row);
	return row_store_append(&x->source->rows, &row, e);
}

static int on_lost_rows(void *arg, struct page_key from, struct page_key to,
                        struct err *e)
{
	struct row_reader *x = arg;
	struct row_store_row first = { .main = 0 };
	struct revision rev;

	(void)to;                       /* the next intact row shows it */
	if (from.data == NULL || !revision_parse(&rev, from.data, from.len) ||
	    revision_set_order(rev, x->next) < 0)
		return end_range(x, x->next, e);
	first.main = rev.main;
	first.sub = (uint32_t)rev.sub;
	if (check_sequence(x, &first, e) < 0)
		return -1;
	return end_range(x, rev, e);
}

static int read_rows(struct rescue_source *s, const struct page_item *bucket,
                     bool is_newest, struct err *e)
{
	struct row_reader x = { .source = s };
	const struct salvage_visitor v = { on_row, on_lost_rows, &x };
	uint64_t last = s->compacted > 0 ? s->compacted : 1;

	if (salvage_bucket(&s->file, bucket, &v, e) < 0)
		return -1;
	if (x.next.main > last)
		last = x.next.main;
	s->own_revision = x.next.main;
	if (x.in_gap)
		s->end = is_newest ? RESCUE_END_AT_LEAST : RESCUE_END_UNKNOWN;
	else
		s->end = is_newest ? RESCUE_END_EXACT : RESCUE_END_PRESUMED;
	s->has_stale_page |= s->file.has_misfit;
	s->state.revision = last;
	return end_range(&x, revision_set_at(last + 1), e);
}

/* ---- the other buckets ---- */

struct bucket_reader {
	struct mem_bucket *entries;
	bool is_leases, damaged;
};

/* A role can end with the range end "\0", which stands for all later keys. */
static bool has_lost_end(const struct page *p, const struct page_item *it)
{
	return db_check_zeros_at_end(p, p->size, it) &&
	       (it->value_len < 2 || it->value[it->value_len - 2] != 1);
}

static int on_entry(void *arg, const struct page *p, const struct page_item *it,
                    struct err *e)
{
	struct bucket_reader *x = arg;

	if (it == NULL || it->is_bucket || it->key_len > PAGE_KEY_MAX ||
	    db_check_zeros_in(p, p->size, it) || has_lost_end(p, it) ||
	    (x->is_leases && !db_check_leaf_is_lease(it))) {
		x->damaged = true;
		return 0;
	}
	return mem_bucket_put(x->entries, it->key, it->key_len, it->value,
	                      it->value_len, e);
}

static int read_bucket(struct salvage *file, const struct page_item *bucket,
                       enum rescue_bucket b, struct rescue_state *state,
                       struct err *e)
{
	struct bucket_reader x = {
		.entries = &state->buckets[b], .is_leases = b == RESCUE_LEASE,
	};
	const struct salvage_visitor v = { on_entry, NULL, &x };

	if (bucket->key != NULL && salvage_bucket(file, bucket, &v, e) < 0)
		return -1;
	state->damaged |= (unsigned)x.damaged << b;
	return 0;
}

/* ---- the root ---- */

struct root {
	struct page_item rows, buckets[RESCUE_BUCKET_COUNT];
	bool damaged;
	uint64_t index, compacted, finished;
};

static int on_bucket(void *arg, const struct page *p,
                     const struct page_item *it, struct err *)
{
	struct root *root = arg;

	if (it == NULL || !it->is_bucket || db_check_zeros_in(p, p->size, it)) {
		root->damaged = true;
		return 0;
	}
	if (page_item_is(it, KEY_BUCKET))
		root->rows = *it;
	for (enum rescue_bucket b = 0; b < RESCUE_BUCKET_COUNT; b++)
		if (page_item_is(it, rescue_bucket_name(b)))
			root->buckets[b] = *it;
	return 0;
}

/* Read the `meta` bucket, and mark the root as damaged unless it is usable. */
static int check_root(struct salvage *file, struct root *root, struct err *e)
{
	AUTO(rescue_close_state) struct rescue_state state = { .index = 0 };
	const struct mem_bucket *meta = &state.buckets[RESCUE_META];
	int rc;

	if (root->rows.key == NULL || root->buckets[RESCUE_META].key == NULL)
		root->damaged = true;
	if (root->damaged)
		return 0;
	rc = read_bucket(file, &root->buckets[RESCUE_META], RESCUE_META, &state,
	                 e);
	root->damaged = state.damaged != 0;
	root->index = rescue_meta_number(meta, BUCKETS_INDEX);
	root->finished = rescue_meta_number(meta, BUCKETS_COMPACTED);
	root->compacted = rescue_meta_number(meta, BUCKETS_COMPACTING);
	if (root->compacted < root->finished)
		root->compacted = root->finished;
	return rc;
}

static bool is_newer(const struct root *a, const struct root *b)
{
	if (a->index != b->index)
		return a->index > b->index;
	return a->finished > b->finished;
}

/* Each transaction writes a new root page, so older ones survive as free
 * pages.  Their trees may refer to pages that have been reused. */
static int search_root(struct salvage *file, struct root *best, struct err *e)
{
	for (uint64_t id = 0; id < file->pages; id++) {
		struct root root = { .damaged = false };
		const struct salvage_visitor v = { on_bucket, NULL, &root };

		if (salvage_unreached(file, id, &v, e) < 0 ||
		    check_root(file, &root, e) < 0)
			return -1;
		if (!root.damaged && (best->damaged || is_newer(&root, best)))
			*best = root;
	}
	return 0;
}

/* Set `*out_newest` if the root is certainly that of the last transaction. */
static int find_root(struct salvage *file, struct root *root, bool *out_newest,
                     struct err *e)
{
	const struct salvage_visitor v = { on_bucket, NULL, root };

	for (unsigned i = 0; i < file->meta_count; i++) {
		*root = (struct root){ .damaged = false };
		if (salvage_walk(file, file->metas[i].root, &v, e) < 0 ||
		    check_root(file, root, e) < 0)
			return -1;
		*out_newest = i == 0 && file->meta_count >= 2;
		/* If a meta page is lost, it may have been the newer one. */
		if (!root->damaged)
			return file->meta_count < 2 ? search_root(file, root, e)
			                            : 0;
	}
	*out_newest = false;
	root->damaged = true;
	return search_root(file, root, e);
}

int rescue_salvage(struct rescue_source *s, struct err *e)
{
	struct root root = { .damaged = false };
	bool is_newest = false;

	if (salvage_open(&s->file, s->map, s->map_size, e) < 0 ||
	    find_root(&s->file, &root, &is_newest, e) < 0)
		return -1;
	if (root.damaged)
		return 0;
	salvage_restart(&s->file);
	s->has_state = true;
	s->state.index = s->own_index = root.index;
	s->state.compact_revision = s->compacted = root.compacted;
	s->finished = root.finished;
	for (enum rescue_bucket b = 0; b < RESCUE_BUCKET_COUNT; b++)
		if (read_bucket(&s->file, &root.buckets[b], b, &s->state, e) <
		    0)
			return -1;
	s->state.term =
		rescue_meta_number(&s->state.buckets[RESCUE_META], "term");
	return read_rows(s, &root.rows, is_newest, e);
}

/* ---- unreachable pages ---- */

struct stray_reader {
	const struct revision_set *wanted;
	struct rescue_source *to;
	struct revision next;           /* after the previous row of the page */
};

static int on_stray(void *arg, const struct page *p, const struct page_item *it,
                    struct err *e)
{
	struct stray_reader *x = arg;
	struct row_store_row row;
	struct revision from;

	if (!rescue_salvage_row(p, it, &row) || row.has_zeros) {
		x->next = revision_set_at(0);
		return 0;
	}
	from = is_next(&row, x->next) ? x->next : row_store_revision(&row);
	x->next = after(&row);
	if (!revision_set_overlaps(x->wanted, from, x->next))
		return 0;
	if (revision_set_add(&x->to->covered, from, x->next, e) < 0)
		return -1;
	return row_store_append(&x->to->rows, &row, e);
}

static int by_revision(const void *a, const void *b)
{
	return revision_set_order(row_store_revision(a), row_store_revision(b));
}

/* Keep one copy of each row, or none if the copies differ. */
static int drop_duplicates(struct rescue_source *s, struct err *e)
{
	struct row_store_row *rows = s->rows.rows;
	size_t kept = 0, end;

	if (rows != NULL)
		qsort(rows, s->rows.count, sizeof(*rows), by_revision);
	for (size_t i = 0; i < s->rows.count; i = end) {
		bool same = true;

		for (end = i + 1; end < s->rows.count &&
		     by_revision(&rows[i], &rows[end]) == 0; end++)
			same = same && row_store_equal(&rows[i], &rows[end]);
		if (same)
			rows[kept++] = rows[i];
		else if (revision_set_remove(&s->covered,
		                             row_store_revision(&rows[i]),
		                             after(&rows[i]), e) < 0)
			return -1;
	}
	s->rows.count = kept;
	return 0;
}

int rescue_salvage_unreached(const struct rescue_source *from,
                             const struct revision_set *wanted,
                             struct rescue_source *to, struct err *e)
{
	for (uint64_t id = 0; id < from->file.pages; id++) {
		struct stray_reader x = { .wanted = wanted, .to = to };
		const struct salvage_visitor v = { on_stray, NULL, &x };

		if (interrupt_check(e) < 0 ||
		    salvage_unreached(&from->file, id, &v, e) < 0)
			return -1;
	}
	return drop_duplicates(to, e);
}
