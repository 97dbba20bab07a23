/* db_check.c - runs the phases of an etcd database check. */
#include "db/mvcc/db_check.h"

#include "db/mvcc/buckets.h"
#include "db/mvcc/db_check_leaf.h"
#include "db/mvcc/keyspace_subset.h"
#include "db/mvcc/revision.h"
#include "util/base/bytes.h"
#include "util/base/crc32c.h"
#include "util/base/str.h"
#include "util/formats/protobuf.h"

/* ---- walking the buckets, once the whole file has been read ---- */

static bool read_u64(const struct page_item *it, uint64_t *out)
{
	if (it->value_len != 8)
		return false;
	*out = bytes_be64(it->value);
	return true;
}

static bool read_revision(const struct page_item *it, int64_t *out)
{
	struct revision rev;

	if (!revision_parse(&rev, it->value, it->value_len))
		return false;
	*out = (int64_t)rev.main;
	return true;
}

static void read_meta(struct db_check *c, const struct page_item *it)
{
	struct db_check_summary *s = &c->sum;
	bool ok = true;

	if (page_item_is(it, "consistent_index"))
		ok = read_u64(it, &s->consistent_index);
	else if (page_item_is(it, "term"))
		ok = read_u64(it, &s->term);
	else if (page_item_is(it, "finishedCompactRev"))
		ok = read_revision(it, &s->compact_revision);
	else if (page_item_is(it, "scheduledCompactRev"))
		ok = read_revision(it, &s->scheduled_compact);
	else if (page_item_is(it, "storageVersion"))
		str_copy_upto(s->storage_version, DB_CHECK_TEXT_MAX + 1,
		              it->value, it->value_len);
	else if (page_item_is(it, BUCKETS_FORK))
		str_copy_upto(s->fork, sizeof(s->fork), it->value,
		              it->value_len);
	if (!ok)
		check_errors_add(&c->findings,
		                 "bucket 'meta': key '%s' has an invalid value",
		                 SHOWN_DB_KEY(it->key, it->key_len));
}

static void read_alarm(struct db_check *c, const struct page_item *it)
{
	struct protobuf_field f;
	const unsigned char *at = it->key, *end = it->key + it->key_len;

	c->sum.alarms++;
	while (at < end)
		if (!protobuf_next(&f, &at, end)) {
			check_errors_add(&c->findings,
			                 "bucket 'alarm': a key is not a valid "
			                 "alarm");
			return;
		}
}

/* Keep the member's JSON without its first field. That field repeats the key as
 * a number that is too large for many JSON parsers. */
static void keep_member(struct buf *b, const struct page_item *it)
{
	static const char id[] = "{\"id\":";
	const size_t skip = sizeof(id) - 1;
	const char *value = (const char *)it->value, *rest;

	if (it->value_len < skip || memcmp(value, id, skip) != 0 ||
	    b->len + it->key_len + it->value_len + skip > b->max)
		return;
	rest = memchr(value, ',', it->value_len);
	if (rest == NULL)
		return;
	buf_printf(b, "%s\"%.*s\":{", b->len == 0 ? "{" : ",",
	           (int)it->key_len, (const char *)it->key);
	buf_append(b, rest + 1, it->value_len - (size_t)(rest + 1 - value));
}

static void read_member(struct db_check *c, const struct page_item *it)
{
	c->sum.members++;
	for (uint32_t i = 0; i < it->key_len; i++)
		if (it->key_len > 16 ||
		    memchr("0123456789abcdef", it->key[i], 16) == NULL) {
			check_errors_add(&c->findings, "bucket 'members': key "
			                 "'%s' is not a member ID",
			                 SHOWN_DB_KEY(it->key, it->key_len));
			return;
		}
	keep_member(&c->members, it);
}

static void read_cluster(struct db_check *c, const struct page_item *it)
{
	if (page_item_is(it, "clusterVersion"))
		str_copy_upto(c->sum.cluster_version, DB_CHECK_TEXT_MAX + 1,
		              it->value, it->value_len);
}

/* The buckets whose entries are read from a retained copy of the page. */
static const struct {
	const char *name;
	void (*read)(struct db_check *c, const struct page_item *it);
} readers[] = {
	{ "meta", read_meta }, { "alarm", read_alarm },
	{ "members", read_member }, { "cluster", read_cluster },
};

static void report_page(struct db_check *c, uint64_t page, const char *bucket,
                        const char *contents)
{
	check_errors_add(&c->findings, "page %" PRIu64 " of bucket '%s' "
	                 "contains %s", page, bucket, contents);
}

static int visit_rows(struct db_check *c, uint64_t page,
                      const struct scan_leaf *sum, struct err *e)
{
	const struct row_index_run run = {
		.first = sum->tag, .count = sum->count,
	};
	const struct row *row;

	if (sum->kind == DB_CHECK_LEAF_EMPTY)
		return 0;
	if (sum->kind != DB_CHECK_LEAF_ROWS) {
		report_page(c, page, "key", "keys that are not revisions");
		return 0;
	}
	if (db_check_leaf_fault_text(sum) != NULL) {
		row = row_index_get(&c->rows, sum->tag + sum->fault_at);
		check_errors_add(&c->findings,
		                 "page %" PRIu64 " of bucket 'key': "
		                 "revision %" PRIu64 ".%" PRIu32 " %s",
		                 page, row->main, row->sub,
		                 db_check_leaf_fault_text(sum));
	}
	return row_index_append_run(&c->rows, &run, e);
}

static void visit_leases(struct db_check *c, uint64_t page,
                         const struct scan_leaf *sum)
{
	c->sum.leases += sum->count;
	if (sum->kind != DB_CHECK_LEAF_LEASES &&
	    sum->kind != DB_CHECK_LEAF_EMPTY)
		report_page(c, page, "lease", "entries that are not leases");
}

static void visit_others(struct db_check *c, const struct db_check_bucket *b,
                         uint64_t page, const struct scan_leaf *sum,
                         const struct page *content)
{
	size_t i = 0, n = COUNT(readers);

	while (i < n && strcmp(b->name, readers[i].name) != 0)
		i++;
	if (i == n)
		return;
	if (content == NULL && sum->count > 0)
		report_page(c, page, b->name, "unexpected entries");
	for (unsigned k = 0; content != NULL && k < content->count; k++) {
		struct page_item it = page_item(content, k);

		readers[i].read(c, &it);
	}
}

/* Add the entries of a leaf, unless they are rows, to the subset's bucket. */
static int copy_leaf(struct keyspace_subset *s, const char *bucket,
                     const struct page *content, struct err *e)
{
	struct mem_bucket *copy = keyspace_subset_bucket(s, bucket, e);

	if (copy == NULL)
		return -1;
	if (strcmp(bucket, "key") == 0)
		return 0;
	if (content == NULL)
		return err_set(e, ERR_LIMIT, "bucket '%s' has keys that look "
		               "like revisions", bucket);
	for (unsigned i = 0; i < content->count; i++) {
		const struct page_item it = page_item(content, i);

		if (mem_bucket_put(copy, it.key, it.key_len, it.value,
		                   it.value_len, e) < 0)
			return err_wrap(e, "bucket '%s'", bucket);
	}
	return 0;
}

static int visit_leaf(void *arg, uint64_t page, const struct scan_leaf *sum,
                      const struct page *content, struct err *e)
{
	struct db_check *c = arg;
	struct db_check_bucket *b = &c->sum.buckets[c->sum.n_buckets - 1];

	b->entries += sum->count;
	b->bytes += sum->len;
	b->leaf_pages++;
	c->sum.entries += sum->count;
	c->sum.status_hash = crc32c_combine(c->sum.status_hash, sum->crc,
	                                    sum->len);
	if (sum->kind == DB_CHECK_LEAF_BUCKETS) {
		report_page(c, page, b->name, "nested buckets");
		return 0;
	}
	if (content != NULL && !c->scan.exact &&
	    db_check_zeros_collect(&c->zeroed, content, page, b->name, e) < 0)
		return -1;
	if (c->subset != NULL && c->subset->summarizes &&
	    copy_leaf(c->subset, b->name, content, e) < 0)
		return -1;
	if (strcmp(b->name, "key") == 0)
		return visit_rows(c, page, sum, e);
	if (strcmp(b->name, "lease") == 0)
		visit_leases(c, page, sum);
	else
		visit_others(c, b, page, sum, content);
	return 0;
}

/* Visit an inline bucket, whose leaf page is stored in the value itself. */
static int visit_inline(struct db_check *c, struct db_check_bucket *b,
                        uint64_t page, const struct page_item *it,
                        struct err *e)
{
	struct scan_leaf sum = {};
	enum page_fault fault;
	struct page p;

	if (it->value_len < PAGE_BUCKET_HEADER + PAGE_HEADER) {
		check_errors_add(&c->findings,
		                 "page %" PRIu64 ": bucket '%s' is truncated",
		                 page, b->name);
		return 0;
	}
	fault = page_view_inline(&p, it);
	if (fault != PAGE_OK) {
		check_errors_add(&c->findings,
		                 "page %" PRIu64 ": inline bucket '%s' %s",
		                 page, b->name, page_fault_text(fault));
		return 0;
	}
	sum.count = p.count;
	if (db_check_leaf_take(c, &p, &sum, e) < 0 ||
	    visit_leaf(c, page, &sum, &p, e) < 0)
		return -1;
	b->leaf_pages = 0;
	return 0;
}

static int visit_bucket(struct db_check *c, uint64_t page,
                        const struct page_item *it, struct err *e)
{
	const struct scan_visitor v = { .leaf = visit_leaf, .arg = c };
	struct db_check_bucket *b;
	char text[CHECK_ERRORS_KEY];
	uint64_t root;

	(void)check_errors_key(it->key, it->key_len, text);
	if (!it->is_bucket || it->value_len < PAGE_BUCKET_HEADER) {
		check_errors_add(&c->findings,
		                 "page %" PRIu64 ": top-level key '%s' is not "
		                 "a bucket",
		                 page, text);
		return 0;
	}
	if (c->sum.n_buckets == DB_CHECK_BUCKETS_MAX)
		return err_set(e, ERR_CORRUPT,
		               "not an etcd database: more than %d buckets",
		               DB_CHECK_BUCKETS_MAX);
	b = &c->sum.buckets[c->sum.n_buckets++];
	(void)snprintf(b->name, sizeof(b->name), "%.*s", DB_CHECK_NAME_MAX,
	               text);
	c->sum.status_hash = crc32c_update(c->sum.status_hash, it->key,
	                                   it->key_len);
	root = bytes_le64(it->value);
	if (root == 0)
		return visit_inline(c, b, page, it, e);
	return scan_walk(&c->scan, root, b->name, &v, e);
}

static int visit_top(void *arg, uint64_t page, const struct scan_leaf *sum,
                     const struct page *content, struct err *e)
{
	struct db_check *c = arg;

	if (content == NULL && sum->count > 0)
		check_errors_add(&c->findings, "page %" PRIu64 " of the root "
		                 "bucket does not contain buckets", page);
	for (unsigned i = 0; content != NULL && i < content->count; i++) {
		struct page_item it = page_item(content, i);

		if (visit_bucket(c, page, &it, e) < 0)
			return -1;
	}
	return 0;
}

static void check_buckets(struct db_check *c)
{
	bool key = false, meta = false, empty = false;

	for (unsigned i = 0; i < c->sum.n_buckets; i++) {
		if (strcmp(c->sum.buckets[i].name, "key") == 0)
			empty = c->sum.buckets[i].entries == 0;
		key = key || strcmp(c->sum.buckets[i].name, "key") == 0;
		meta = meta || strcmp(c->sum.buckets[i].name, "meta") == 0;
	}
	if (!key || !meta)
		check_errors_add(&c->findings,
		                 "not an etcd database: bucket '%s' is missing",
		                 key ? "meta" : "key");
	/* etcd 3.4 does not write consistent_index before the first
	 * revision. */
	else if (c->sum.consistent_index == 0 && !empty)
		check_errors_add(&c->findings,
		                 "bucket 'meta': consistent_index is missing");
}

/* ---- the check ---- */

int db_check_open(struct db_check *check, uint64_t image_size, bool exact,
                  const char *spill_dir, struct err *e)
{
	const struct scan_owner owner = {
		.leaf = db_check_leaf_take,
		.edge = db_check_leaf_edge,
		.arg = check,
	};

	check->sum.compact_revision = -1;
	check->sum.scheduled_compact = -1;
	if (row_index_open(&check->rows, spill_dir, e) < 0)
		return -1;
	return scan_open(&check->scan, &owner, image_size, exact, spill_dir,
	                 &check->findings, e);
}

int db_check_feed(struct db_check *check, const void *data, size_t len,
                  struct err *e)
{
	return scan_feed(&check->scan, data, len, e);
}

void db_check_close(struct db_check *check)
{
	scan_close(&check->scan);
	row_index_close(&check->rows);
	check_errors_close(&check->findings);
	db_check_zeros_close(&check->zeroed);
	buf_close(&check->members);
}

int64_t db_check_effective_compaction(const struct db_check_summary *sum)
{
	return sum->scheduled_compact > sum->compact_revision
	               ? sum->scheduled_compact : sum->compact_revision;
}

/* If the check stopped at a limit of this program but had already found damage,
 * report the damage instead of ERR_LIMIT. */
static int give_up(const struct db_check *check, struct err *e)
{
	struct err found = ERR_INIT;

	if (e->kind == ERR_LIMIT &&
	    check_errors_check(&check->findings, &found) < 0)
		*e = found;
	return -1;
}

int db_check_finish(struct db_check *check, struct err *e)
{
	struct db_check_summary *s = &check->sum;
	const struct scan_visitor top = { .leaf = visit_top, .arg = check };
	int64_t compact;

	if (scan_end(&check->scan, e) < 0 || row_index_map(&check->rows, e) < 0)
		return -1;
	s->page_size = check->scan.meta.page_size;
	s->pages = check->scan.meta.pages;
	s->txid = check->scan.meta.txid;
	if (scan_walk(&check->scan, check->scan.meta.root, "(top)", &top,
	              e) < 0)
		return give_up(check, e);
	check_buckets(check);
	if (buf_check(&check->members, e) < 0 ||
	    scan_walk_account(&check->scan, &s->free_pages, e) < 0)
		return give_up(check, e);
	/* Free the page summaries, because the next step needs the memory. */
	scan_release(&check->scan);
	if (row_index_finish(&check->rows, &s->rows, &check->findings, e) < 0)
		return -1;
	compact = db_check_effective_compaction(s);
	s->revision = s->rows.revision;
	if (compact > 0 && (uint64_t)compact > s->revision)
		s->revision = (uint64_t)compact;
	/* An empty store is at revision 1. */
	if (s->revision == 0)
		s->revision = 1;
	return 0;
}

int db_check_hash_kv(struct db_check *check, uint64_t revision,
                     int64_t compact_revision, uint32_t *out_hash,
                     struct err *e)
{
	return row_index_hash(&check->rows, revision, compact_revision,
	                      out_hash, e);
}
