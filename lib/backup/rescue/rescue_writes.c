/* rescue_writes.c - guesses the last state of a key from its requests alone.
 *
 * The WAL does not show which requests succeeded.  But a Kubernetes client
 * guards each write with the revision at which it has read the key, and of two
 * requests with the same guard, only the first can succeed. */
#include <stdlib.h>

#include "backup/rescue/rescue_run.h"
#include "db/mvcc/fingerprint.h"
#include "db/mvcc/fingerprint_set.h"
#include "db/mvcc/request.h"
#include "db/mvcc/request_fields.h"
#include "util/base/array.h"
#include "util/base/bytes.h"

int rescue_writes_add(struct rescue_writes *all, const struct rescue_write *w,
                      struct err *e)
{
	if (ARRAY_RESERVE(all->list, all->count, all->capacity, e) < 0)
		return -1;
	all->list[all->count++] = *w;
	return 0;
}

/* The nearest deletion in time is the last one, and the most likely match. */
bool rescue_writes_delete(const struct rescue_writes *ranges,
                          struct protobuf_field key, uint64_t after)
{
	for (size_t i = ranges->count; i-- > 0;) {
		const struct rescue_write *w = &ranges->list[i];
		const struct protobuf_field from = field_of(&w->op, DELETE_KEY);
		const struct protobuf_field to = field_of(&w->op, DELETE_END);

		if (w->entry->index > after &&
		    page_key_cmp(key.data, key.len, from.data, from.len) >= 0 &&
		    (range_is_unbounded(to) ||
		     page_key_cmp(key.data, key.len, to.data, to.len) < 0))
			return true;
	}
	return false;
}

/* ---- collecting the requests ---- */

struct collector {
	const struct rescue *r;
	struct fingerprint_set wanted;
	const struct raft_log_entry *entry;
	struct rescue_writes *all;
};

static int collect_write(void *arg, const struct protobuf_field *op,
                         unsigned depth, struct err *e)
{
	const struct collector *c = arg;
	const struct protobuf_field key = field_of(op, PUT_KEY);
	const struct rescue_write w = {
		.id = fingerprint_of(c->r->wal->seed, key.data, key.len),
		.entry = c->entry, .key = key, .op = *op,
	};

	(void)depth;
	if (!fingerprint_set_has(&c->wanted, w.id) ||
	    (op->number == OP_DELETE && field_of(op, DELETE_END).len > 0))
		return 0;
	return rescue_writes_add(c->all, &w, e);
}

/* Add all requests for the keys in `all`. */
static int collect(const struct rescue *r, struct rescue_writes *all,
                   size_t first, size_t end, struct err *e)
{
	struct collector c = {
		.r = r, .wanted = FINGERPRINT_SET_INIT, .all = all,
	};
	int rc = fingerprint_set_open(&c.wanted, all->count, e);

	for (size_t i = 0; rc == 0 && i < all->count; i++)
		(void)fingerprint_set_add(&c.wanted, all->list[i].id);
	for (size_t i = first; rc == 0 && i < end; i++) {
		struct protobuf_field body;

		c.entry = &r->log->entries[i];
		body = rescue_body(c.entry);
		rc = request_each_write(&body, collect_write, &c, e);
	}
	fingerprint_set_close(&c.wanted);
	return rc;
}

/* Sort by key, and then from the newest request to the oldest. */
static int by_key(const void *x, const void *y)
{
	const struct rescue_write *a = x, *b = y;

	if (a->id != b->id)
		return a->id > b->id ? 1 : -1;
	if (a->entry != b->entry)
		return a->entry < b->entry ? 1 : -1;
	if (a->is_certain != b->is_certain)
		return a->is_certain ? -1 : 1;
	return (a->op.data > b->op.data) - (a->op.data < b->op.data);
}

/* ---- choosing one ---- */

static bool find_guard(const struct rescue_write *w, uint64_t *out)
{
	const struct protobuf_field body = rescue_body(w->entry);
	struct protobuf_field key;

	return request_guard(&body, &key, out) &&
	       page_key_cmp(key.data, key.len, w->key.data, w->key.len) == 0;
}

/* Return whether `w` fails if the request `earlier` has succeeded. */
static bool fails_after(const struct rescue_write *w,
                        const struct rescue_write *earlier)
{
	uint64_t expected, before;

	if (w->is_certain || !find_guard(w, &expected))
		return false;
	if (earlier->op.number == OP_DELETE)
		return expected != 0;
	return expected == 0 ||
	       (find_guard(earlier, &before) && expected <= before);
}

static const struct rescue_write *choose(const struct rescue_write *list,
                                         size_t count)
{
	const struct rescue_write *last = list;

	for (size_t i = 1; i < count; i++)
		if (list[i].entry == last->entry)
			continue;
		else if (fails_after(last, &list[i]))
			last = &list[i];
		else
			break;
	return last;
}

static bool is_deleted(const struct rescue *r, const struct rescue_write *w,
                       const struct rescue_writes *ranges)
{
	unsigned char lease[8];

	if (w->op.number != OP_PUT)
		return true;
	bytes_put_be64(lease, field_of(&w->op, PUT_LEASE).varint);
	return rescue_writes_delete(ranges, w->key, w->entry->index) ||
	       (!bytes_are_zero(lease, sizeof(lease)) &&
	        mem_bucket_find(&r->data.state.buckets[RESCUE_LEASE], lease,
	                        sizeof(lease)) == NULL);
}

/* The revision of the request is unknown, so its row joins the last one. */
static int add_row(struct rescue *r, const struct rescue_write *w,
                   bool deletes, struct row_store *store, struct err *e)
{
	const struct row_store_list *rows = &store->list;
	const struct row_store_row *old =
		row_store_find(store, w->key.data, w->key.len);
	const bool exists = old != NULL && !old->tombstone;
	const int64_t revision = (int64_t)r->data.state.revision;
	struct record record = { .key = w->key.data, .key_len = w->key.len };
	struct row_store_row row;

	if (!exists && (deletes || field_of(&w->op, PUT_KEEP_VALUE).varint))
		return 0;
	if (exists && !deletes)
		record = row_store_record(old);
	if (!deletes) {
		request_put_record(&w->op, &record);
		record.create_revision = exists ? record.create_revision
		                                : revision;
		record.mod_revision = revision;
		record.version++;
	}
	if (rescue_make_row(&r->values, &record, &row, e) < 0)
		return -1;
	row.main = (uint64_t)revision;
	if (rows->count > 0 && rows->rows[rows->count - 1].main == row.main)
		row.sub = rows->rows[rows->count - 1].sub + 1;
	row.approximate = row.suspect = 1;
	return row_store_add(store, &row, e);
}

/* The order of the new rows must not depend on the seed of the fingerprints. */
static int by_name(const void *x, const void *y)
{
	const struct rescue_write *a = x, *b = y;

	return page_key_cmp(a->key.data, a->key.len, b->key.data, b->key.len);
}

int rescue_writes_apply(struct rescue *r, struct rescue_writes *all,
                        const struct rescue_writes *ranges, size_t first,
                        size_t end, struct row_store *store, struct err *e)
{
	size_t kept = 0, next;

	if (all->count == 0)
		return 0;
	if (collect(r, all, first, end, e) < 0)
		return -1;
	qsort(all->list, all->count, sizeof(*all->list), by_key);
	for (size_t i = 0; i < all->count; i = next) {
		for (next = i + 1; next < all->count &&
		     all->list[next].id == all->list[i].id;)
			next++;
		all->list[kept++] = *choose(all->list + i, next - i);
	}
	qsort(all->list, kept, sizeof(*all->list), by_name);
	for (size_t i = 0; i < kept; i++)
		if (add_row(r, &all->list[i],
		            is_deleted(r, &all->list[i], ranges), store, e) < 0)
			return -1;
	return 0;
}
