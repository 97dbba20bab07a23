/* db_check_leaf.c - classifies leaf pages and validates their rows. */
#include "db/mvcc/db_check_leaf.h"

#include "db/mvcc/db_check_zeros.h"
#include "db/mvcc/keyspace_subset.h"
#include "util/base/bytes.h"
#include "util/base/crc32c.h"

/* Faults of a single row, with their message text. */
#define ROW_FAULTS(X) \
	X(ROW_FINE, "is intact") \
	X(ROW_KEY, "has a key that is not a revision") \
	X(ROW_VALUE, "has a value that is not a KeyValue message") \
	X(ROW_NO_NAME, "has an empty key") \
	X(ROW_MOD, "has a mod_revision that differs from its revision") \
	X(ROW_CREATE, "has an invalid create_revision") \
	X(ROW_VERSION, "has a version below 1") \
	X(ROW_SUB, "has too many changes in one transaction")

enum row_fault {
#define X(fault, text) fault,
	ROW_FAULTS(X)
#undef X
};

static const char *const row_fault_texts[] = {
#define X(fault, text) [fault] = text,
	ROW_FAULTS(X)
#undef X
};

const char *db_check_leaf_fault_text(const struct scan_leaf *sum)
{
	return sum->fault == ROW_FINE ? NULL : row_fault_texts[sum->fault];
}

/* A user or role name can look like a revision if its ninth byte is `_`, but
 * its sub-revision would then be impossibly large. */
static bool is_row(const struct page_item *it)
{
	struct revision rev;

	return revision_parse(&rev, it->key, it->key_len) &&
	       rev.sub <= UINT32_MAX;
}

static int leaf_kind(const struct page *p)
{
	struct page_item first, last;

	if (p->count == 0)
		return DB_CHECK_LEAF_EMPTY;
	first = page_item(p, 0);
	last = page_item(p, p->count - 1u);
	if (first.is_bucket || last.is_bucket)
		return DB_CHECK_LEAF_BUCKETS;
	/* Check both ends, because the tree walk relies on the first and last
	 * key, and no other keys are kept for a page of rows. */
	if (is_row(&first) && is_row(&last))
		return DB_CHECK_LEAF_ROWS;
	if (first.key_len == 8 && last.key_len == 8)
		return DB_CHECK_LEAF_LEASES;
	return DB_CHECK_LEAF_OTHER;
}

static enum row_fault check_row(const struct revision *rev,
                                const struct record *rec, bool blank)
{
	if (rev->sub > UINT32_MAX)
		return ROW_SUB;
	if (blank)
		return ROW_FINE;
	if (rec->key_len == 0)
		return ROW_NO_NAME;
	if (rev->tombstone)
		return ROW_FINE;
	if (rec->mod_revision != (int64_t)rev->main)
		return ROW_MOD;
	if (rec->create_revision > rec->mod_revision ||
	    rec->create_revision < 1)
		return ROW_CREATE;
	return rec->version < 1 ? ROW_VERSION : ROW_FINE;
}

int db_check_leaf_row(struct record *out, const struct revision *at,
                      const void *data, size_t len, struct err *e)
{
	enum row_fault fault = record_parse(out, data, len)
	                       ? check_row(at, out, len == 0) : ROW_VALUE;

	if (fault == ROW_FINE)
		return 0;
	return err_set(e, ERR_CORRUPT, "revision %" PRIu64 ".%" PRIu64 " %s",
	               at->main, at->sub, row_fault_texts[fault]);
}

static int log_row(struct db_check *c, const struct page_item *it,
                   enum row_fault *fault, struct err *e)
{
	struct revision rev = {};
	struct record rec = {};
	struct row row = {};

	if (!revision_parse(&rev, it->key, it->key_len))
		*fault = ROW_KEY;
	else if (!record_parse(&rec, it->value, it->value_len))
		*fault = ROW_VALUE;
	else
		*fault = check_row(&rev, &rec, it->value_len == 0);
	if (c->subset != NULL && *fault == ROW_FINE &&
	    keyspace_subset_offer(c->subset, c->rows.n_rows, &rev, &rec, it,
	                          e) < 0)
		return -1;
	if (c->on_row != NULL && *fault == ROW_FINE)
		c->on_row(c->on_row_arg, &rec);
	c->sum.has_encrypted |= *fault == ROW_FINE && record_is_encrypted(&rec);
	row.main = rev.main;
	row.sub = (uint32_t)rev.sub;
	row.tombstone = rev.tombstone;
	row.blank = it->value_len == 0;
	row.version = (uint32_t)rec.version & 0xffffff;
	row.key = row_index_fingerprint(&c->rows, rec.key, rec.key_len);
	row.len = it->key_len + it->value_len;
	row.crc = crc32c_update(0, it->key, row.len);
	return row_index_add(&c->rows, &row, e);
}

static int sum_rows(struct db_check *c, const struct page *p,
                    struct scan_leaf *sum, struct err *e)
{
	sum->tag = c->rows.n_rows;
	for (unsigned i = 0; i < p->count; i++) {
		struct page_item it = page_item(p, i);
		enum row_fault fault;

		if (log_row(c, &it, &fault, e) < 0)
			return -1;
		if (fault != ROW_FINE && sum->fault == ROW_FINE) {
			sum->fault = (uint8_t)fault;
			sum->fault_at = (uint16_t)i;
		}
		sum->crc = crc32c_combine(sum->crc,
		        row_index_get(&c->rows, c->rows.n_rows - 1)->crc,
		        it.key_len + it.value_len);
		sum->len += it.key_len + it.value_len;
	}
	return 0;
}

bool db_check_leaf_is_lease(const struct page_item *it)
{
	struct record_lease l;

	return it->key_len == 8 &&
	       record_parse_lease(&l, it->value, it->value_len) &&
	       (uint64_t)l.id == bytes_be64(it->key);
}

static int sum_others(struct db_check *c, const struct page *p,
                      struct scan_leaf *sum, struct err *e)
{
	bool leases = sum->kind == DB_CHECK_LEAF_LEASES;
	struct row edge = {};

	for (unsigned i = 0; i < p->count; i++) {
		struct page_item it = page_item(p, i);
		uint32_t len = it.key_len + it.value_len;

		sum->crc = crc32c_update(sum->crc, it.key, len);
		sum->len += len;
		leases = leases && db_check_leaf_is_lease(&it);
	}
	if (sum->kind == DB_CHECK_LEAF_LEASES && !leases)
		sum->kind = DB_CHECK_LEAF_OTHER;
	/* Small buckets are read later from a retained copy. For leases, only
	 * the first and last ID are usually needed. */
	sum->keep = sum->kind != DB_CHECK_LEAF_LEASES ||
	            (c->subset != NULL && c->subset->summarizes);
	if (sum->keep)
		return 0;
	sum->tag = c->rows.n_rows;
	edge.main = bytes_be64(page_item(p, 0).key);
	if (row_index_add(&c->rows, &edge, e) < 0)
		return -1;
	edge.main = bytes_be64(page_item(p, p->count - 1u).key);
	return row_index_add(&c->rows, &edge, e);
}

int db_check_leaf_take(void *arg, const struct page *p, struct scan_leaf *sum,
                     struct err *e)
{
	struct db_check *c = arg;

	sum->kind = (uint8_t)leaf_kind(p);
	if (sum->kind != DB_CHECK_LEAF_ROWS)
		return sum_others(c, p, sum, e);
	/* Keep a page that has a zeroed block, so that the affected keys can be
	 * reported if the page turns out to be in use. */
	sum->keep = !c->scan.exact && db_check_zeros_any(p);
	return sum_rows(c, p, sum, e);
}

size_t db_check_leaf_edge(void *arg, const struct scan_leaf *sum, bool last,
                          unsigned char *key)
{
	struct db_check *c = arg;
	const struct row *row;
	struct revision rev;

	if (sum->kind != DB_CHECK_LEAF_ROWS) {
		row = row_index_get(&c->rows, sum->tag + last);
		bytes_put_be64(key, row->main);
		return 8;
	}
	row = row_index_get(&c->rows, sum->tag + (last ? sum->count - 1u : 0));
	rev = (struct revision){ row->main, row->sub, row->tombstone };
	return revision_format(&rev, key);
}
