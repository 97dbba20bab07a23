/* bucket_edit_test.c - tests bulk loading and editing of bbolt files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "db/bolt/bucket_edit.h"
#include "db/mvcc/revision.h"
#include "tests/unit/support/dbfile.h"
#include "util/base/bytes.h"

enum { KEY = 24 };

static unsigned char blob[3 << 20];     /* backs all values */
/* Removing rows of a single key would leave gaps in its versions. */
static bool has_distinct_keys;

/* Use etcd's key format, so that the database check accepts the rows. */
static size_t row_key(unsigned char *key, uint64_t main)
{
	const struct revision rev = { .main = main };

	return revision_format(&rev, key);
}

/* Build a mvccpb.KeyValue with the key "k" and a value of `pad` bytes. */
static size_t row_value(unsigned char *v, uint64_t main, size_t pad)
{
	size_t n = 0;

	(void)memcpy(v, "\x0a\x01k\x10", 4);
	n = 4;
	if (has_distinct_keys) {
		v[1] = 9;
		bytes_put_be64(v + 3, main);
		v[11] = 0x10;
		n = 12;
	}
	v[n++] = 2;                             /* created at 2 */
	v[n++] = 0x18;
	for (uint64_t x = main; ; x >>= 7) {
		v[n++] = (unsigned char)(x > 127 ? x | 128 : x);
		if (x <= 127)
			break;
	}
	v[n++] = 0x20;
	for (uint64_t x = main - 1; ; x >>= 7) {
		v[n++] = (unsigned char)(x > 127 ? x | 128 : x);
		if (x <= 127)
			break;
	}
	v[n++] = 0x2a;
	for (uint64_t x = pad; ; x >>= 7) {
		v[n++] = (unsigned char)(x > 127 ? x | 128 : x);
		if (x <= 127)
			break;
	}
	(void)memset(v + n, 'v', pad);
	return n + pad;
}

struct entry { unsigned char key[KEY]; unsigned char *value; size_t len; };

/* A database with `n` rows, the i-th value padded to pad(i). */
static int build(uint32_t page_size, unsigned fill, size_t n,
                 size_t (*pad)(size_t i))
{
	static struct entry *rows;
	struct outfile out = OUTFILE_INIT;
	struct bulk_load d = BULK_LOAD_INIT;
	struct meta m;
	struct err e = ERR_INIT;
	int fd = dbfile_new(), rc;

	rows = calloc(n + 1, sizeof(*rows));
	rc = outfile_open(&out, fd, 0, "db", &e) < 0 ||
	     bulk_load_open(&d, &out, page_size, fill, 2, &e) < 0 ||
	     bulk_load_bucket(&d, "key", 3, 0, &e) < 0;
	for (size_t i = 0; rc == 0 && i < n; i++) {
		struct entry *r = &rows[i];

		(void)row_key(r->key, i + 2);
		r->value = malloc(pad(i) + 40);
		r->len = row_value(r->value, i + 2, pad(i));
		rc = bulk_load_put(&d, r->key, REVISION_BYTES, r->value, r->len,
		                   &e);
	}
	rc = rc || bulk_load_bucket_end(&d, &e) < 0 ||
	     bulk_load_bucket(&d, "meta", 4, 0, &e) < 0 ||
	     bulk_load_put(&d, "consistent_index", 16, "\0\0\0\0\0\0\0\x09", 8,
	                   &e) < 0 ||
	     bulk_load_bucket_end(&d, &e) < 0 ||
	     bulk_load_finish(&d, 1, 0, &m, &e) < 0 ||
	     outfile_flush(&out, &e) < 0;
	if (rc != 0)
		fail_msg("%s", e.text);
	for (size_t i = 0; i < n; i++)
		free(rows[i].value);
	free(rows);
	bulk_load_close(&d);
	outfile_close(&out);
	return fd;
}

static size_t pad_small(size_t i) { return i % 90; }
static size_t pad_mixed(size_t i)
{
	return i % 41 == 0 ? 70000 : i % 7 == 0 ? 3000 : i % 90;
}
static size_t pad_huge(size_t i) { return i % 3 == 0 ? (2 << 20) : 100; }

static void bulk_loaded_trees_are_valid(void **)
{
	static const struct {
		uint32_t page_size;
		unsigned fill;
		size_t n;
		size_t (*pad)(size_t);
	} cases[] = {
		{ 4096, 100, 0, pad_small }, { 4096, 100, 1, pad_small },
		{ 4096, 100, 12, pad_small }, { 4096, 100, 60, pad_small },
		{ 4096, 90, 70000, pad_small }, { 4096, 100, 3000, pad_mixed },
		{ 1024, 50, 20000, pad_small }, { 1024, 100, 300, pad_mixed },
		{ 65536, 100, 30000, pad_small }, { 4096, 100, 9, pad_huge },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		int fd = build(cases[i].page_size, cases[i].fill, cases[i].n,
		               cases[i].pad);
		struct db_check_summary sum;

		assert_string_equal(dbfile_check(fd, &sum), "");
		assert_int_equal(sum.rows.rows, cases[i].n);
		assert_int_equal(sum.free_pages, 0);
		assert_int_equal(sum.entries, cases[i].n + 1);
		assert_int_equal(sum.txid, 3);
		(void)close(fd);
	}
}

static void bulk_load_rejects_unsorted_keys(void **)
{
	struct outfile out = OUTFILE_INIT;
	struct bulk_load d = BULK_LOAD_INIT;
	struct err e = ERR_INIT;
	int fd = dbfile_new();

	assert_int_equal(outfile_open(&out, fd, 0, "db", &e), 0);
	assert_int_equal(bulk_load_open(&d, &out, 4096, 100, 2, &e), 0);
	assert_int_equal(bulk_load_bucket(&d, "key", 3, 0, &e), 0);
	assert_int_equal(bulk_load_put(&d, "b", 1, "", 0, &e), 0);
	assert_int_equal(bulk_load_put(&d, "a", 1, "", 0, &e), -1);
	assert_string_equal(ERR_TEXT(&e), "key 'a' is out of order");
	assert_int_equal(bulk_load_put(&d, "", 0, "", 0, &e), -1);
	assert_string_equal(ERR_TEXT(&e), "an entry is too large");
	bulk_load_close(&d);
	outfile_close(&out);
	(void)close(fd);
}

/* Rewriting leaves the content, and hence etcd's status hash, as it is. */
static void rewrite_keeps_the_hash(void **)
{
	static const struct { const char *name; uint32_t hash; } known[] = {
		{ "snap-3.4.23", 0x80853629 }, { "snap-3.7.1", 0x0db9ecd5 },
		{ "tree-3.5.30", 0x0234572f }, { "au", 0xb9ad1f70 },
		{ "hk-3.5.30-3", 0xdf407d0e },
	};
	const struct bucket_edit none = { .n_replace = 0 };

	for (size_t i = 0; i < COUNT(known); i++)
		for (unsigned fill = 50; fill <= 100; fill += 25) {
			int from = dbfile_load(known[i].name);
			int to = dbfile_new();
			struct tree t = TREE_INIT;
			struct outfile out = OUTFILE_INIT;
			struct db_check_summary sum;
			struct meta m;
			struct err e = ERR_INIT;

			assert_int_equal(tree_open(&t, from, &e), 0);
			assert_int_equal(outfile_open(&out, to, 0, "db", &e),
			                 0);
			assert_int_equal(bucket_edit_rewrite(&none, &t, fill,
			                                     &out, &m, &e),
			                 0);
			assert_int_equal(outfile_flush(&out, &e), 0);
			assert_string_equal(dbfile_check(to, &sum), "");
			assert_int_equal(sum.status_hash, known[i].hash);
			assert_int_equal(sum.free_pages, 0);
			outfile_close(&out);
			tree_close(&t);
			(void)close(from);
			(void)close(to);
		}
}

/* Append a row in place, and optionally return the result of a check. */
static const char *edit(int fd, uint64_t main, const struct leaf_filter *filter,
                        struct db_check_summary *sum)
{
	static char why[ERR_MESSAGE_MAX];
	unsigned char key[KEY];
	struct bucket_edit p = { .append_to = "key", .key = key,
	                         .value = (const unsigned char *)"",
	                         .filter = filter };
	struct tree t = TREE_INIT;
	struct outfile out = OUTFILE_INIT;
	struct meta m;
	struct err e = ERR_INIT;
	uint64_t end;
	int rc;

	p.key_len = row_key(key, main);
	assert_int_equal(tree_open(&t, fd, &e), 0);
	end = t.meta.pages * t.meta.page_size;
	assert_int_equal(outfile_open(&out, fd, end, "db", &e), 0);
	rc = bucket_edit_in_place(&p, &t, &out, &m, &e);
	if (rc == 0)
		rc = outfile_flush(&out, &e);
	outfile_close(&out);
	tree_close(&t);
	if (rc == 0)
		return sum == NULL ? "" : dbfile_check(fd, sum);
	STR_COPY(why, ERR_TEXT(&e));
	return why;
}

static const char *append(int fd, uint64_t main, struct db_check_summary *sum)
{
	return edit(fd, main, NULL, sum);
}

/* bbolt requires two children in every branch, both on the right edge and
 * elsewhere. */
static void check_branches(int fd)
{
	struct tree t = TREE_INIT;
	struct tree_bucket b;
	struct tree_cursor c;
	struct err e = ERR_INIT;

	assert_int_equal(tree_open(&t, fd, &e), 0);
	assert_int_equal(tree_bucket(&t, "key", &b, &e), 0);
	assert_int_equal(tree_right_edge(&c, &t, &b, &e), 0);
	for (unsigned d = 0; d + 1 < c.depth; d++) {
		const struct page *p = &c.path[d].page;

		assert_true(p->count >= 2);
		for (unsigned i = 0; i < p->count; i++) {
			struct page child;

			page_view(&child, t.map + page_child(p, i).page *
			          t.meta.page_size, t.meta.page_size);
			assert_true(child.flags == PAGE_LEAF ||
			            child.count >= 2);
		}
	}
	tree_close(&t);
}

/* The tree stays finite even if a page holds only one key. */
static void long_keys_make_a_tree(void **)
{
	enum { N = 300, LEN = 900 };
	static unsigned char keys[N][LEN];
	struct outfile out = OUTFILE_INIT;
	struct bulk_load d = BULK_LOAD_INIT;
	struct tree t = TREE_INIT;
	struct tree_bucket b;
	struct tree_cursor c;
	struct page_item it;
	struct meta m;
	struct err e = ERR_INIT;
	bool found = true;
	size_t n = 0;
	int fd = dbfile_new();

	assert_int_equal(outfile_open(&out, fd, 0, "db", &e), 0);
	assert_int_equal(bulk_load_open(&d, &out, 1024, 100, 2, &e), 0);
	assert_int_equal(bulk_load_bucket(&d, "key", 3, 7, &e), 0);
	for (size_t i = 0; i < N; i++) {
		bytes_put_be64(keys[i], i);
		assert_int_equal(bulk_load_put(&d, keys[i], LEN, "", 0, &e), 0);
	}
	assert_int_equal(bulk_load_bucket_end(&d, &e), 0);
	assert_int_equal(bulk_load_finish(&d, 1, 0, &m, &e), 0);
	assert_int_equal(outfile_flush(&out, &e), 0);
	assert_int_equal(tree_open(&t, fd, &e), 0);
	assert_int_equal(tree_bucket(&t, "key", &b, &e), 0);
	assert_int_equal(b.sequence, 7);
	assert_int_equal(tree_first(&c, &t, &b, &e), 0);
	while (tree_next(&c, &it, &found, &e) == 0 && found)
		assert_int_equal(bytes_be64(it.key), n++);
	assert_int_equal(n, N);
	tree_close(&t);
	check_branches(fd);
	bulk_load_close(&d);
	outfile_close(&out);
	(void)close(fd);
}

static void appends_at_every_shape(void **)
{
	static const struct {
		uint32_t page_size;
		size_t n, rounds;
		size_t (*pad)(size_t);
	} cases[] = {
		{ 4096, 0, 40, pad_small }, { 4096, 5, 40, pad_small },
		{ 4096, 60, 200, pad_small }, { 1024, 400, 1200, pad_small },
		{ 1024, 7000, 60, pad_small }, { 4096, 42, 5, pad_mixed },
		{ 4096, 3, 3, pad_huge },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		int fd = build(cases[i].page_size, 100, cases[i].n,
		               cases[i].pad);
		struct db_check_summary sum;

		for (uint64_t k = 0; k < cases[i].rounds; k++) {
			/* In the long case, check only some rounds. */
			if (cases[i].rounds > 200 && k % 16 != 0 &&
			    k + 1 < cases[i].rounds) {
				assert_string_equal(append(fd, 100000 + k,
				                           NULL), "");
				continue;
			}
			assert_string_equal(append(fd, 100000 + k, &sum), "");
			assert_int_equal(sum.revision, 100000 + k);
			assert_int_equal(sum.rows.rows, cases[i].n + k + 1);
			check_branches(fd);
		}
		/* The row fits in the existing leaf. */
		if (cases[i].n <= 5 && cases[i].pad == pad_small)
			assert_true(sum.buckets[0].leaf_pages <= 1);
		assert_string_equal(append(fd, 100000, &sum),
		                    "cannot append to bucket 'key': the new "
		                    "key does not sort after its last key");
		(void)close(fd);
	}
}

/* Check that the bucket has exactly the selected rows, and then a blank one. */
static void check_rows(int fd, const struct leaf_filter *f,
                       size_t (*pad)(size_t))
{
	struct tree t = TREE_INIT;
	struct tree_bucket b;
	struct tree_cursor c;
	struct page_item it;
	struct err e = ERR_INIT;
	unsigned char key[KEY];
	bool found;

	assert_int_equal(tree_open(&t, fd, &e), 0);
	assert_int_equal(tree_bucket(&t, "key", &b, &e), 0);
	assert_int_equal(tree_first(&c, &t, &b, &e), 0);
	for (size_t i = 0; i < f->count; i++) {
		if (!leaf_filter_keeps(f, i))
			continue;
		assert_int_equal(tree_next(&c, &it, &found, &e), 0);
		assert_true(found);
		assert_memory_equal(it.key, key, row_key(key, i + 2));
		assert_int_equal(it.value_len, row_value(blob, i + 2, pad(i)));
		assert_memory_equal(it.value, blob, it.value_len);
	}
	assert_int_equal(tree_next(&c, &it, &found, &e), 0);
	assert_true(found && it.value_len == 0);
	assert_int_equal(tree_next(&c, &it, &found, &e), 0);
	assert_false(found);
	tree_close(&t);
}

static void removes_any_subset_of_rows(void **)
{
	static const struct {
		uint32_t page_size;
		size_t n;
		size_t (*pad)(size_t);
	} shapes[] = {
		{ 4096, 0, pad_small }, { 4096, 5, pad_small },
		{ 4096, 60, pad_small }, { 1024, 7000, pad_small },
		{ 4096, 300, pad_mixed }, { 4096, 5, pad_huge },
	};
	static const unsigned percents[] = { 0, 1, 20, 50, 90, 100 };
	static unsigned char bits[1000];
	unsigned seed = 1;

	has_distinct_keys = true;
	for (size_t i = 0; i < 6 * COUNT(shapes); i++) {
		struct leaf_filter f = { bits, shapes[i / 6].n };
		int fd = build(shapes[i / 6].page_size, 100, f.count,
		               shapes[i / 6].pad);
		struct db_check_summary sum;

		(void)memset(bits, 0, sizeof(bits));
		for (size_t k = 0; k < f.count; k++)
			if ((unsigned)rand_r(&seed) % 100 < percents[i % 6])
				bits[k / 8] |= (unsigned char)(1U << k % 8);
		assert_string_equal(edit(fd, 100000, &f, &sum), "");
		check_rows(fd, &f, shapes[i / 6].pad);
		check_branches(fd);
		if (percents[i % 6] == 0)
			assert_in_range(sum.pages - sum.free_pages, 3, 4);
		f.count = sum.rows.rows + 1;
		assert_non_null(strstr(edit(fd, 100001, &f, NULL), "expected"));
		(void)close(fd);
	}
	has_distinct_keys = false;
}

static void replaces_buckets(void **)
{
	struct mem_bucket meta = MEM_BUCKET_INIT, members = MEM_BUCKET_INIT;
	const struct bucket_edit_bucket buckets[] = {
		{ "meta", &meta }, { "members", &members }, { "novel", &meta },
	};
	const struct bucket_edit p = { .replace = buckets, .n_replace = 3 };
	char name[32];

	for (int in_place = 0; in_place < 2; in_place++) {
		int fd = dbfile_load("snap-3.5.30"), to = fd;
		struct tree t = TREE_INIT, after = TREE_INIT;
		struct outfile out = OUTFILE_INIT;
		struct tree_bucket b;
		struct db_check_summary sum;
		struct page_item it;
		struct meta m;
		struct err e = ERR_INIT;
		bool found;
		uint64_t txid;

		assert_int_equal(mem_bucket_put(&meta, "consistent_index", 16,
		        "\0\0\0\0\0\0\0\x03", 8, &e), 0);
		/* Too much for an inline bucket or a single page. */
		for (int i = 0; i < 60; i++) {
			(void)snprintf(name, sizeof(name), "%x", 0xabc000 + i);
			assert_int_equal(mem_bucket_put(&members, name,
			        strlen(name), blob, 100, &e), 0);
		}
		assert_int_equal(tree_open(&t, fd, &e), 0);
		txid = t.meta.txid;
		if (!in_place)
			to = dbfile_new();
		assert_int_equal(outfile_open(&out, to, in_place ?
		        t.meta.pages * t.meta.page_size : 0, "db", &e), 0);
		assert_int_equal(
			in_place ? bucket_edit_in_place(&p, &t, &out, &m, &e)
				 : bucket_edit_rewrite(&p, &t, 100, &out, &m,
		                                       &e),
			0);
		assert_int_equal(outfile_flush(&out, &e), 0);
		assert_string_equal(dbfile_check(to, &sum), "");
		assert_int_equal(sum.members, 60);
		assert_int_equal(sum.consistent_index, 3);
		assert_int_equal(sum.term, 0);
		assert_int_equal(sum.rows.rows, 8);
		assert_int_equal(sum.n_buckets, 11);
		assert_int_equal(sum.txid, txid + 2);
		assert_int_equal(tree_open(&after, to, &e), 0);
		assert_int_equal(tree_bucket(&after, "members", &b, &e), 0);
		assert_int_equal(tree_get(&after, &b, "abc010", 6, &it, &found,
		                          &e), 0);
		assert_true(found);
		assert_int_equal(it.value_len, 100);
		assert_int_equal(tree_get(&after, &b, "abc01", 5, &it, &found,
		                          &e), 0);
		assert_false(found);
		tree_close(&after);
		tree_close(&t);
		outfile_close(&out);
		mem_bucket_close(&meta);
		mem_bucket_close(&members);
		if (to != fd)
			(void)close(to);
		(void)close(fd);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(bulk_loaded_trees_are_valid),
		cmocka_unit_test(bulk_load_rejects_unsorted_keys),
		cmocka_unit_test(rewrite_keeps_the_hash),
		cmocka_unit_test(long_keys_make_a_tree),
		cmocka_unit_test(appends_at_every_shape),
		cmocka_unit_test(removes_any_subset_of_rows),
		cmocka_unit_test(replaces_buckets),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
