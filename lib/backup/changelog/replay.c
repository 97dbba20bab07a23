/* replay.c - apply a change log to a snapshot's database. */
#include "backup/changelog/replay.h"

#include "backup/changelog/changelog_scan.h"
#include "db/bolt/bulk_load.h"
#include "db/mvcc/buckets.h"
#include "db/mvcc/db_check_leaf.h"
#include "db/mvcc/fingerprint.h"
#include "db/mvcc/keyspace_subset.h"
#include "db/mvcc/record.h"
#include "db/mvcc/spill_array.h"
#include "db/mvcc/subset_summary.h"
#include "util/base/array.h"
#include "util/base/buf.h"
#include "util/base/bytes.h"
#include "util/base/str.h"
#include "util/formats/protobuf.h"

enum { FILL = 100, PAGE = 4096, PAGE_LARGEST = 65536 };

struct lease {
	uint64_t id;
	int64_t ttl_s;                  /* 0: unknown */
	size_t order;                   /* in which it was added */
};

struct leases {
	struct lease *list;
	size_t count, room;
};

struct replay_state {
	const struct replay_options *o;
	struct mem_bucket meta;
	uint64_t from;                  /* revision of the snapshot */
	uint64_t compacted;             /* its compact revision */
	uint64_t seed;                  /* of the fingerprints */
	/* The rows of the snapshot and then of the change log, in revision
	 * order. Until the second pass, logged rows have no `record`, and `len`
	 * holds their sequence number. */
	struct keyspace rows;
	uint64_t unpacked;              /* uncompressed size of the change
	                                 * log */
	struct spill_array text;        /* the change log rows that are their
	                                 * key's newest at the target */
	size_t text_len;
	size_t done;                    /* rows whose record is loaded */
	uint32_t number;                /* sequence number of the next row */
	struct leases granted, named;
	size_t unknown;                 /* leases in use with unknown TTL */
	/* CRC32C of revision `from` in the snapshot and the log; 0: unknown. */
	uint32_t base_crc, crc;
	/* The logged rows up to revision `from` are compared with the
	 * snapshot's: the next row there, and how many were equal. */
	size_t compared, matched;
	uint64_t logged_after;          /* where the first file begins */
	/* Only for replay_subset(), where `compared` counts within a run of the
	 * row index. */
	const struct db_check *checked;
	size_t run;
};

/* ---- leases ---- */

static int lease_add(struct leases *l, uint64_t id, int64_t ttl_s,
                     struct err *e)
{
	if (ARRAY_RESERVE(l->list, l->count, l->room, e) < 0)
		return -1;
	l->list[l->count] = (struct lease){ id, ttl_s, l->count };
	l->count++;
	return 0;
}

static int by_id(const void *a, const void *b)
{
	const struct lease *x = a, *y = b;

	return (x->id > y->id) - (x->id < y->id);
}

static int by_id_then_newest(const void *a, const void *b)
{
	const struct lease *x = a, *y = b;
	int c = by_id(a, b);

	return c != 0 ? c : (x->order < y->order) - (x->order > y->order);
}

/* Sort by ID.  Of an ID that was granted several times, keep the last grant. */
static void leases_sort(struct leases *l)
{
	size_t kept = 0;

	ARRAY_SORT(l->list, l->count, by_id_then_newest);
	for (size_t i = 0; i < l->count; i++)
		if (kept == 0 || l->list[kept - 1].id != l->list[i].id)
			l->list[kept++] = l->list[i];
	l->count = kept;
}

/* ---- selecting the surviving rows ---- */

static int add_base_row(void *arg, const struct keyspace_row *row,
                        struct err *e)
{
	struct replay_state *j = arg;

	if (row->at.main > j->o->revision)
		return 0;
	if (row->at.main == j->from)
		j->base_crc = changelog_format_crc(j->base_crc, &row->at,
		                                   row->record, row->len);
	return keyspace_add(&j->rows, row, j->seed, e);
}

/* Handles one row or lease from the change log. */
typedef int (*item_handler)(struct replay_state *j,
                            const struct changelog_reader_item *it,
                            struct err *e);

static int other_timeline(uint64_t revision, struct err *e)
{
	return err_set(e, ERR_REFUSED,
	               "the change log is from a different timeline than the "
	               "snapshot: they differ at revision %" PRIu64,
	               revision);
}

/* A revision of the change log, and the CRC32C of its rows or 0. */
struct position {
	uint64_t revision;
	uint32_t crc;
};

static int begin_file(struct replay_state *j,
                      const struct changelog_format_head *h,
                      struct position *done, struct err *e)
{
	const bool is_first = done->revision == 0;
	const uint64_t last = is_first ? j->from : done->revision;

	if (h->after > last || (h->after < last && !is_first && !j->o->joins))
		return err_set(e, ERR_REFUSED, "the change log has a gap "
		               "between revisions %" PRIu64 " and %" PRIu64,
		               last, h->after + 1);
	if (is_first) {
		j->logged_after = h->after;
		*done = (struct position){ h->after, h->after_crc };
	}
	if (h->after == j->from)
		j->crc = h->after_crc;
	return 0;
}

/* Move `at` past a row.  Earlier files had the rows up to `done`. */
static int pass_row(const struct replay_state *j,
                    const struct changelog_reader_item *it,
                    struct position done, struct position *at, struct err *e)
{
	const struct revision *r = &it->revision;

	if (j->o->joins && r->sub == 0 && at->revision == done.revision &&
	    at->crc != 0 && done.crc != 0 && at->crc != done.crc)
		return other_timeline(done.revision, e);
	if (j->o->joins)
		at->crc = changelog_format_crc(r->sub == 0 ? 0 : at->crc, r,
		                               it->value, it->len);
	at->revision = r->main;
	return 0;
}

static int blame(const struct replay_state *j,
                 struct changelog_reader_input file)
{
	if (j->o->out_failed != NULL)
		*j->o->out_failed = file.name;
	return -1;
}

static int read_file(struct replay_state *j, struct changelog_scan *c, size_t i,
                     struct position *done, item_handler handle, struct err *e)
{
	const struct changelog_reader_input *file = &j->o->files[i];
	struct changelog_reader_item it = { .type = CHANGELOG_FORMAT_ROW };
	struct position at;
	int rc, read_rc = 0;

	if (changelog_scan_open(c, file, j->o->n_files - i, e) < 0)
		return blame(j, *file);
	at = (struct position){ c->head.after, c->head.after_crc };
	rc = begin_file(j, &c->head, done, e);
	/* A lease may follow the rows that use it, so read the whole
	 * section. */
	while (rc == 0 && (read_rc = changelog_scan_next(c, &it, e)) == 0 &&
	       it.type != 0 && it.section_first <= j->o->revision) {
		const bool is_row = it.type == CHANGELOG_FORMAT_ROW;

		if (it.revision.main > j->o->revision)
			continue;
		if (is_row)
			rc = pass_row(j, &it, *done, &at, e);
		if (rc == 0 && (!is_row || at.revision > done->revision))
			rc = handle(j, &it, e);
	}
	if (c->reached < j->o->revision)
		at.revision = c->reached;       /* it may have been filtered */
	if (at.revision > done->revision)
		*done = at;
	return read_rc < 0 ? blame(j, *file) : rc;
}

static int read_changes(struct replay_state *j, item_handler handle,
                        struct err *e)
{
	const struct replay_options *o = j->o;
	struct position done = { .revision = 0 };
	AUTO(changelog_scan_close) struct changelog_scan scan = {
		.own = o->own,
		.filter_after = j->from, .filter_before = o->revision,
	};

	if (o->revision <= j->from)
		return 0;
	/* Where logs are joined, whole revisions are compared. */
	if (j->checked != NULL && !j->checked->subset->summarizes && !o->joins)
		scan.filter = j->checked->subset->filter;
	for (size_t i = 0; i < o->n_files && done.revision < o->revision; i++)
		if (read_file(j, &scan, i, &done, handle, e) < 0)
			return -1;
	if (done.revision < o->revision)
		return err_set(e, ERR_REFUSED,
		               "the change log ends at revision %" PRIu64,
		               done.revision);
	return 0;
}

static const struct row *indexed_row(const struct replay_state *j)
{
	const struct row_index *r = &j->checked->rows;

	return row_index_get(r, r->runs[j->run].first + (uint32_t)j->compared);
}

/* Get the revision of the snapshot's next row to compare, if there is one. */
static bool next_base_row(struct replay_state *j, struct revision *out)
{
	const struct row_index *r;
	const struct row *row;

	if (j->checked == NULL) {
		if (j->compared == j->number)
			return false;
		*out = keyspace_item_row(&j->rows.items[j->compared]).at;
		return true;
	}
	r = &j->checked->rows;
	for (; j->run < r->n_runs && j->compared == r->runs[j->run].count;
	     j->run++)
		j->compared = 0;
	if (j->run == r->n_runs)
		return false;
	row = indexed_row(j);
	*out = (struct revision){ row->main, row->sub, row->tombstone };
	return true;
}

/* Does that row have the same value as `it`? The row index has only the length
 * and the CRC32C of each row, including its revision. */
static bool is_base_value(const struct replay_state *j,
                          const struct changelog_reader_item *it)
{
	unsigned char key[REVISION_TOMBSTONE_BYTES];
	const struct row *row;

	if (j->checked == NULL) {
		const struct keyspace_item *item = &j->rows.items[j->compared];

		return item->len == it->len &&
		       memcmp(item->record, it->value, it->len) == 0;
	}
	row = indexed_row(j);
	return row->len == revision_format(&it->revision, key) + it->len &&
	       row->crc == changelog_format_crc(0, &it->revision, it->value,
	                                        it->len);
}

/* Compare a logged row with the snapshot. In the revisions that both cover,
 * their rows must be equal, except for those that the snapshot has compacted.
 * Any other difference means that they are from different timelines. */
static int compare_row(struct replay_state *j,
                       const struct changelog_reader_item *it, struct err *e)
{
	const struct revision *logged = &it->revision;
	struct revision at;

	if (logged->main == j->from)
		j->crc = changelog_format_crc(logged->sub == 0 ? 0 : j->crc,
		                              logged, it->value, it->len);
	for (; next_base_row(j, &at); j->compared++) {
		if (at.main <= j->logged_after)
			continue;
		if (at.main > logged->main ||
		    (at.main == logged->main && at.sub > logged->sub))
			break;
		if (at.main != logged->main || at.sub != logged->sub ||
		    at.tombstone != logged->tombstone || !is_base_value(j, it))
			return other_timeline(at.main, e);
		j->compared++;
		j->matched++;
		return 0;
	}
	return logged->main <= j->compacted ? 0
	       : other_timeline(logged->main, e);
}

static int add_change(struct replay_state *j,
                      const struct changelog_reader_item *it, struct err *e)
{
	struct keyspace_row row = {
		.at = it->revision, .len = (uint32_t)j->rows.count,
	};

	if (it->type == CHANGELOG_FORMAT_GRANT)
		return lease_add(&j->granted, (uint64_t)it->lease, it->ttl_s,
		                 e);
	if (it->revision.main <= j->from)
		return compare_row(j, it, e);
	if (!record_key(it->value, it->len, &row.key, &row.key_len))
		return err_set(e, ERR_CORRUPT,
		               "invalid record at revision %" PRIu64,
		               it->revision.main);
	if (j->rows.count > UINT32_MAX)
		return err_set(e, ERR_LIMIT, "too many changes");
	return keyspace_add(&j->rows, &row, j->seed, e);
}

static int load_value(struct replay_state *j,
                      const struct changelog_reader_item *it, struct err *e)
{
	struct keyspace_item *next = &j->rows.items[j->done];
	size_t at = j->text_len, key = REVISION_BYTES;
	unsigned char *to;

	if (it->type != CHANGELOG_FORMAT_ROW || it->revision.main <= j->from)
		return 0;
	if (j->done == j->rows.count || next->len != j->number++)
		return 0;
	if (spill_array_grow(&j->text, at + key + it->len, e) < 0)
		return -1;
	to = (unsigned char *)j->text.at + at;
	(void)revision_format(&it->revision, to);
	if (it->len > 0)
		(void)memcpy(to + key, it->value, it->len);
	j->text_len = at + key + it->len;
	next->record = to + key;
	next->len = (uint32_t)it->len;
	j->done++;
	return 0;
}

/* Check that the change log continues the snapshot. If it begins exactly at the
 * snapshot's revision, only the CRC of that revision's rows can be compared. A
 * mismatch is inconclusive if the snapshot was compacted at that revision,
 * which may have removed some of the rows. */
static int check_history(const struct replay_state *j, struct err *e)
{
	bool known = j->crc != 0 && j->base_crc != 0;

	if (known && j->crc != j->base_crc && j->compacted < j->from)
		return other_timeline(j->from, e);
	/* Every etcd is empty at revision 1. */
	if (j->o->unmatched_hint == NULL || j->o->revision <= j->from ||
	    j->from <= 1 || j->matched > 0 || (known && j->crc == j->base_crc))
		return 0;
	(void)err_set(e, ERR_REFUSED, "cannot confirm that the change log "
	              "continues the snapshot: there are several timelines, "
	              "and the files have no timeline ID or row in common");
	return err_hint(e, "%s", j->o->unmatched_hint);
}

static int choose_rows(struct replay_state *j, struct err *e)
{
	struct tree *t = j->o->base;
	/* A row takes at least 16 bytes in a page, and a record header in a
	 * log. */
	size_t most = t->map_len / 16 + j->unpacked / CHANGELOG_FORMAT_RECORD;

	if (keyspace_create(&j->rows, most, e) < 0 ||
	    fingerprint_seed(&j->seed, e) < 0 ||
	    keyspace_each(t, add_base_row, j, e) < 0)
		return -1;
	j->number = (uint32_t)j->rows.count;
	if (read_changes(j, add_change, e) < 0 || check_history(j, e) < 0 ||
	    keyspace_newest(&j->rows, e) < 0)
		return -1;
	while (j->done < j->rows.count && j->rows.items[j->done].record != NULL)
		j->done++;
	return 0;
}

static int load_values(struct replay_state *j, struct err *e)
{
	if (j->done == j->rows.count)
		return 0;
	if (spill_array_open(&j->text, j->unpacked, e) < 0 ||
	    read_changes(j, load_value, e) < 0)
		return -1;
	return j->done == j->rows.count ? 0
	       : err_set(e, ERR_REFUSED,
	                 "the change log was replaced while being read");
}

/* ---- writing ---- */

static int add_used_lease(struct replay_state *j, const struct keyspace *rows,
                          size_t i, struct err *e)
{
	struct record r;

	keyspace_get(rows, i, &r);
	return r.lease == 0 ? 0 : lease_add(&j->named, (uint64_t)r.lease, 0, e);
}

static int put_rows(struct replay_state *j, struct bulk_load *d, struct err *e)
{
	if (bulk_load_bucket(d, "key", 3, 0, e) < 0)
		return -1;
	for (size_t i = 0; i < j->rows.count; i++) {
		const struct keyspace_item *it = &j->rows.items[i];

		if (add_used_lease(j, &j->rows, i, e) < 0)
			return -1;
		/* As in a page, the value is stored right after its key. */
		if (bulk_load_put(d, it->record - REVISION_BYTES,
		                  REVISION_BYTES, it->record, it->len, e) < 0)
			return -1;
	}
	return bulk_load_bucket_end(d, e);
}

/* Set the TTL of a lease that a key uses, unless it is known. */
static void resolve(struct replay_state *j, uint64_t id, int64_t ttl_s)
{
	const struct lease want = { .id = id };
	struct lease *it = j->unknown == 0 ? NULL :
	        bsearch(&want, j->named.list, j->named.count, sizeof(want),
	                by_id);

	if (it != NULL && it->ttl_s == 0 && ttl_s > 0) {
		it->ttl_s = ttl_s;
		j->unknown--;
	}
}

/* Look for the missing lease TTLs in one change log. An error merely leaves
 * them unknown, which the caller reports. */
static void resolve_from(struct replay_state *j,
                         struct changelog_reader_input file)
{
	struct err ignored = ERR_INIT;
	struct changelog_reader_item it;
	struct changelog_reader *c;

	if (changelog_reader_open(&c, file, j->o->own, &ignored) < 0)
		return;
	while (j->unknown > 0 && changelog_reader_next(c, &it, &ignored) == 0 &&
	       it.type != 0)
		if (it.type == CHANGELOG_FORMAT_GRANT)
			resolve(j, (uint64_t)it.lease, it.ttl_s);
	changelog_reader_free(c);
}

/* Find the TTL of each lease in use. The daemon requests a TTL only after it
 * has seen the lease in a change, so the TTL may be recorded after the target
 * revision, or even in a later file. */
static void resolve_leases(struct replay_state *j)
{
	const struct replay_options *o = j->o;
	struct changelog_reader_input file;

	leases_sort(&j->granted);
	leases_sort(&j->named);
	j->unknown = j->named.count;
	for (size_t i = 0; i < j->granted.count; i++)
		resolve(j, j->granted.list[i].id, j->granted.list[i].ttl_s);
	if (j->unknown > 0 && o->n_files > 0)
		resolve_from(j, o->files[o->n_files - 1]);
	while (j->unknown > 0 && o->later_file != NULL &&
	       o->later_file(o->later_arg, &file))
		resolve_from(j, file);
	if (o->out_unknown_leases != NULL)
		*o->out_unknown_leases = j->unknown;
}

/* Write the leases that keys use, and drop the others. */
static int put_leases(struct replay_state *j, struct mem_bucket *out,
                      struct err *e)
{
	AUTO(buf_close) struct buf value = BUF_INIT(BUF_MAX_LINE);

	resolve_leases(j);
	for (size_t i = 0; i < j->named.count; i++) {
		uint64_t id = j->named.list[i].id;
		int64_t ttl_s = j->named.list[i].ttl_s;
		unsigned char key[8];

		bytes_put_be64(key, id);
		buf_clear(&value);
		protobuf_put_u64(&value, 1, id);
		protobuf_put_u64(&value, 2,
		                 ttl_s > 0 ? (uint64_t)ttl_s : REPLAY_TTL);
		if (buf_check(&value, e) < 0 ||
		    mem_bucket_put(out, key, sizeof(key), value.data, value.len,
		                   e) < 0)
			return -1;
	}
	return 0;
}

/* Copy the buckets that the replay does not rewrite. */
static int copy_others(const struct replay_state *j, struct bulk_load *d,
                       struct err *e)
{
	struct tree *t = j->o->base;
	struct tree_bucket top, b;
	struct tree_cursor c, in;
	struct page_item name, it;
	bool found;

	tree_top(t, &top);
	if (tree_first(&c, t, &top, e) < 0)
		return -1;
	while (tree_next(&c, &name, &found, e) == 0) {
		if (!found)
			return 0;
		if (tree_bucket_of(t, &name, &b, e) < 0)
			return -1;
		if (str_list_has("key lease meta", " ", b.name))
			continue;
		if (bulk_load_bucket(d, name.key, name.key_len, b.sequence,
		                     e) < 0 ||
		    tree_first(&in, t, &b, e) < 0)
			return -1;
		while (tree_next(&in, &it, &found, e) == 0 && found)
			if (bulk_load_put(d, it.key, it.key_len, it.value,
			                  it.value_len, e) < 0)
				return -1;
		if (found || bulk_load_bucket_end(d, e) < 0)
			return -1;
	}
	return -1;
}

/* Mark the database as compacted at the new revision, and add a consistent
 * index if there is none.  etcd 3.4 has none before its first write, but a
 * database with rows requires one. */
static int update_meta(const struct replay_state *j, struct mem_bucket *meta,
                       struct err *e)
{
	static const unsigned char one[8] = { [7] = 1 };
	const struct revision r = { .main = j->o->revision };
	unsigned char at[REVISION_BYTES];
	size_t len = revision_format(&r, at);

	if (mem_bucket_set(meta, BUCKETS_COMPACTED, at, len, e) < 0 ||
	    mem_bucket_set(meta, BUCKETS_COMPACTING, at, len, e) < 0)
		return -1;
	if (mem_bucket_get(meta, BUCKETS_INDEX) != NULL)
		return 0;
	return mem_bucket_set(meta, BUCKETS_INDEX, one, sizeof(one), e);
}

static int put_all(struct replay_state *j, struct bulk_load *d, struct err *e)
{
	const struct tree *t = j->o->base;
	AUTO(mem_bucket_close) struct mem_bucket leases = MEM_BUCKET_INIT;
	struct tree_bucket top;
	struct meta m;

	tree_top(t, &top);
	if (put_rows(j, d, e) < 0 || put_leases(j, &leases, e) < 0 ||
	    bulk_load_copy(d, "lease", &leases, e) < 0 ||
	    update_meta(j, &j->meta, e) < 0 ||
	    bulk_load_copy(d, "meta", &j->meta, e) < 0 ||
	    copy_others(j, d, e) < 0)
		return -1;
	return bulk_load_finish(d, t->meta.txid, top.sequence, &m, e);
}

static int check_not_compacted(const struct replay_state *j, struct err *e)
{
	if (j->o->revision >= j->compacted)
		return 0;
	return err_set(e, ERR_REFUSED, "revision %" PRIu64 " was compacted; "
	               "the oldest available is %" PRIu64, j->o->revision,
	               j->compacted);
}

/* Record the TTLs in the snapshot's bucket `lease`. */
static int add_base_leases(struct replay_state *j, const struct mem_bucket *b,
                           struct err *e)
{
	struct record_lease l;

	for (size_t i = 0; i < b->n; i++)
		if (record_parse_lease(&l, b->items[i].value,
		                       b->items[i].value_len) &&
		    lease_add(&j->granted, (uint64_t)l.id, l.ttl, e) < 0)
			return -1;
	return 0;
}

/* Read the snapshot's revision, compact revision and leases. */
static int read_meta(struct replay_state *j, struct err *e)
{
	AUTO(mem_bucket_close) struct mem_bucket leases = MEM_BUCKET_INIT;

	if (buckets_copy(j->o->base, "meta", &j->meta, e) < 0 ||
	    buckets_revision(j->o->base, &j->meta, &j->from, e) < 0)
		return -1;
	j->compacted = buckets_compacted(&j->meta);
	if (check_not_compacted(j, e) < 0 ||
	    buckets_copy(j->o->base, "lease", &leases, e) < 0)
		return -1;
	return add_base_leases(j, &leases, e);
}

static int measure(struct replay_state *j, struct err *e)
{
	for (size_t i = 0; i < j->o->n_files; i++) {
		const struct changelog_reader_input in = j->o->files[i];
		struct changelog_reader_extent x = { .unpacked = in.unpacked };
		int rc = 0;

		if (in.unpacked == 0 && in.window == NULL)
			rc = changelog_reader_measure(
				CHANGELOG_READER_FD(in.fd), &x, e);
		else if (in.unpacked == 0)
			rc = changelog_reader_check(in, &x, e);
		if (rc < 0)
			return -1;
		j->unpacked += x.unpacked;
	}
	return 0;
}

int replay_base(struct tree *base, uint64_t *out, struct err *e)
{
	AUTO(mem_bucket_close) struct mem_bucket meta = MEM_BUCKET_INIT;

	if (buckets_copy(base, "meta", &meta, e) < 0)
		return -1;
	return buckets_revision(base, &meta, out, e);
}

static uint32_t choose_page_size(uint32_t of_base)
{
	return of_base < PAGE || of_base > PAGE_LARGEST ? PAGE : of_base;
}

int replay_write(const struct replay_options *o, struct outfile *out,
                 struct err *e)
{
	struct replay_state j = {
		.o = o, .rows = KEYSPACE_INIT, .text = SPILL_ARRAY_INIT,
		.meta = MEM_BUCKET_INIT,
	};
	struct bulk_load d = BULK_LOAD_INIT;
	const uint32_t page = choose_page_size(o->base->meta.page_size);
	int rc = -1;

	if (measure(&j, e) == 0 && read_meta(&j, e) == 0 &&
	    choose_rows(&j, e) == 0 && load_values(&j, e) == 0 &&
	    bulk_load_open(&d, out, page, FILL, 2, e) == 0)
		rc = put_all(&j, &d, e);
	bulk_load_close(&d);
	spill_array_close(&j.text);
	keyspace_close(&j.rows);
	mem_bucket_close(&j.meta);
	free(j.granted.list);
	free(j.named.list);
	return rc;
}

/* ---- replaying onto a subset ---- */

static int add_to_subset(struct replay_state *j,
                         const struct changelog_reader_item *it, struct err *e)
{
	struct record r;

	if (it->type == CHANGELOG_FORMAT_GRANT)
		return !j->checked->subset->summarizes ? 0
		       : lease_add(&j->granted, (uint64_t)it->lease, it->ttl_s,
		                   e);
	if (it->revision.main <= j->from)
		return compare_row(j, it, e);
	if (db_check_leaf_row(&r, &it->revision, it->value, it->len, e) < 0)
		return err_wrap(e, "invalid record in the change log");
	return keyspace_subset_apply(j->checked->subset, &it->revision, &r,
	                             it->value, it->len, e);
}

static int update_rows(struct replay_state *j, struct err *e)
{
	struct keyspace_subset *s = j->checked->subset;

	if (j->o->revision >= j->from)
		j->base_crc = row_index_revision_crc(&j->checked->rows,
		                                     j->from);
	if (measure(j, e) < 0 || check_not_compacted(j, e) < 0 ||
	    keyspace_subset_resume(s, j->o->revision,
	                           j->unpacked / CHANGELOG_FORMAT_RECORD,
	                           j->unpacked, e) < 0 ||
	    read_changes(j, add_to_subset, e) < 0 || check_history(j, e) < 0)
		return -1;
	return keyspace_subset_compact(s, e);
}

/* Update the rows, and then the other buckets as put_all() does. */
static int update_all(struct replay_state *j, struct db_check_summary *sum,
                      struct err *e)
{
	struct keyspace_subset *s = j->checked->subset;
	struct mem_bucket *leases = keyspace_subset_bucket(s, "lease", e);
	struct mem_bucket *meta = keyspace_subset_bucket(s, "meta", e);

	if (leases == NULL || meta == NULL ||
	    add_base_leases(j, leases, e) < 0 || update_rows(j, e) < 0)
		return -1;
	for (size_t i = 0; i < s->rows.count; i++)
		if (add_used_lease(j, &s->rows, i, e) < 0)
			return -1;
	mem_bucket_close(leases);
	if (put_leases(j, leases, e) < 0 || update_meta(j, meta, e) < 0)
		return -1;
	return subset_summary_update(sum, s, choose_page_size(sum->page_size),
	                             FILL, e);
}

int replay_subset(const struct replay_options *o, struct db_check *base,
                  struct err *e)
{
	const int64_t compacted = db_check_effective_compaction(&base->sum);
	struct replay_state j = {
		.o = o, .checked = base, .from = base->sum.revision,
		.compacted = compacted > 0 ? (uint64_t)compacted : 0,
	};
	int rc = base->subset->summarizes ? update_all(&j, &base->sum, e)
	                                  : update_rows(&j, e);

	free(j.granted.list);
	free(j.named.list);
	return rc;
}
