/* replay_test.c - replaying a change log gives a valid database, and a log that
 * does not match the snapshot is refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "backup/changelog/changelog_index.h"
#include "backup/changelog/changelog_writer.h"
#include "backup/changelog/replay.h"
#include "backup/store/local_store.h"
#include "db/mvcc/buckets.h"
#include "db/mvcc/keyspace.h"
#include "tests/unit/support/dbfile.h"
#include "tests/unit/support/tempdir.h"
#include "util/formats/protobuf.h"

#define NOW INT64_C(1798122753250)
enum { LEASE = 77 };

static int base_fd = -1, directory = -1;
static struct tree base = TREE_INIT;
static uint64_t from;                   /* the base's revision */

/* A put, or with version 0 a delete. */
static void row(struct changelog_writer *c, uint64_t rev, const char *key,
                uint64_t version, uint64_t lease)
{
	struct revision r = { .main = rev, .tombstone = version == 0 };
	struct buf b = BUF_INIT(BUF_MAX_LINE);
	struct err e = ERR_INIT;

	protobuf_put_bytes(&b, 1, key, strlen(key));
	if (version > 0) {
		protobuf_put_u64(&b, 2, rev);
		protobuf_put_u64(&b, 3, rev);
		protobuf_put_u64(&b, 4, version);
		protobuf_put_bytes(&b, 5, "value", 5);
		if (lease != 0)
			protobuf_put_u64(&b, 6, lease);
	}
	assert_int_equal(changelog_writer_row(c, &r, b.data, b.len,
	                                      NOW + (int64_t)(rev - from), &e),
	                 0);
	buf_close(&b);
}

/* Write a log that starts after revision `after`, and open it for reading. */
static struct changelog_writer *begin(const char *node, uint64_t after,
                                      uint32_t crc)
{
	const struct changelog_writer_options o = {
		.dir = directory, .node = node, .chain = 9, .after_crc = crc,
	};
	struct changelog_writer *c = NULL;
	struct err e = ERR_INIT;

	assert_int_equal(changelog_writer_new(&c, &o, after, NOW, &e), 0);
	return c;
}

static int end(struct changelog_writer *c)
{
	struct err e = ERR_INIT;
	int fd;

	assert_int_equal(changelog_writer_section(c, NOW + 900, &e), 0);
	fd = open(tempdir_path(changelog_writer_name(c)), O_RDONLY | O_CLOEXEC);
	assert_true(fd >= 0);
	changelog_writer_free(c);
	return fd;
}

static int replay(const int *fds, size_t n, uint64_t revision,
                  struct db_check_summary *sum, struct err *e)
{
	const struct changelog_reader_input files[] = {
		{ .fd = n > 0 ? fds[0] : -1 }, { .fd = n > 1 ? fds[1] : -1 },
	};
	const struct replay_options o = {
		.base = &base, .files = files, .n_files = n,
		.revision = revision,
	};
	struct outfile out = OUTFILE_INIT;
	int fd = dbfile_new();
	int rc = outfile_open(&out, fd, 0, "database", e);

	if (rc == 0)
		rc = replay_write(&o, &out, e);
	if (rc == 0)
		rc = outfile_flush(&out, e);
	outfile_close(&out);
	if (rc == 0)
		assert_string_equal(dbfile_check(fd, sum), "");
	(void)close(fd);
	return rc;
}

static void continues_the_snapshot(void **)
{
	struct db_check_summary before, sum;
	struct err e = ERR_INIT;
	struct changelog_writer *c = begin("a", from, 0);
	int fds[2];

	row(c, from + 1, "new", 1, 0);
	row(c, from + 2, "new", 0, 0);
	fds[0] = end(c);
	c = begin("a", from + 2, 0);
	row(c, from + 3, "short-lived", 1, LEASE);
	assert_int_equal(changelog_writer_lease(c, LEASE, 60, &e), 0);
	assert_int_equal(changelog_writer_lease(c, LEASE + 1, 60, &e), 0);
	fds[1] = end(c);

	assert_int_equal(replay(fds, 0, from, &before, &e), 0);
	assert_int_equal(before.revision, from);
	assert_int_equal(replay(fds, 2, from + 1, &sum, &e), 0);
	assert_int_equal(sum.revision, from + 1);
	assert_int_equal(sum.rows.live_keys, before.rows.live_keys + 1);
	assert_int_equal(replay(fds, 2, from + 2, &sum, &e), 0);
	assert_int_equal(sum.revision, from + 2);
	assert_int_equal(sum.rows.live_keys, before.rows.live_keys);
	assert_int_equal(sum.leases, before.leases);
	assert_int_equal(replay(fds, 2, from + 3, &sum, &e), 0);
	assert_int_equal(sum.rows.live_keys, before.rows.live_keys + 1);
	assert_int_equal(sum.leases, before.leases + 1);
	assert_int_equal(sum.compact_revision, from + 3);

	assert_int_equal(replay(fds, 2, from + 4, &sum, &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_int_equal(replay(fds + 1, 1, from + 3, &sum, &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_non_null(strstr(ERR_TEXT(&e),
	                       "the change log has a gap between"));
	(void)close(fds[0]);
	(void)close(fds[1]);
}

static void refuses_another_history(void **)
{
	struct db_check_summary sum;
	struct err e = ERR_INIT;
	struct changelog_writer *c = begin("b", from, 12345);
	int fd;

	row(c, from + 1, "new", 1, 0);
	fd = end(c);
	assert_int_equal(replay(&fd, 1, from + 1, &sum, &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_non_null(strstr(ERR_TEXT(&e), "a different timeline"));
	(void)close(fd);
}

/* The log overlaps the snapshot, but has another row at its last revision. */
static void refuses_other_rows_in_the_overlap(void **)
{
	struct db_check_summary sum;
	struct err e = ERR_INIT;
	struct changelog_writer *c = begin("c", from - 1, 0);
	int fd;

	row(c, from, "other", 1, 0);
	row(c, from + 1, "new", 1, 0);
	fd = end(c);
	assert_int_equal(replay(&fd, 1, from + 1, &sum, &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_non_null(strstr(ERR_TEXT(&e), "they differ at revision"));
	(void)close(fd);
}

/* Look up times and revisions in the files of the first test. */
static void finds_points_in_time(void **)
{
	struct changelog_index l = CHANGELOG_INDEX_INIT;
	struct changelog_index_point p = CHANGELOG_INDEX_POINT_INIT;
	const struct changelog_index_chain *c;
	struct store *s = NULL;
	struct err e = ERR_INIT;
	struct changelog_reader_input *files;
	size_t n;

	assert_int_equal(local_store_open(&s, tempdir, &e), 0);
	assert_int_equal(changelog_index_read(&l, s, &e), 0);
	assert_int_equal(l.count, 2);
	c = l.chains[0].count == 2 ? &l.chains[0] : &l.chains[1];
	assert_string_equal(c->node, "a");
	assert_true(c->after == from && c->last == from + 3 &&
	            c->from_ms == NOW && c->until_ms == NOW + 900);

	assert_int_equal(
		changelog_index_find(&l, c, NOW + 2, UINT64_MAX, &p, &e), 0);
	assert_int_equal(p.revision, from + 2);
	assert_int_equal(p.time_ms, NOW + 2);
	assert_int_equal(p.next.main, from + 3);
	assert_int_equal(p.next_ms, NOW + 3);
	buf_close(&p.record);
	p = (struct changelog_index_point)CHANGELOG_INDEX_POINT_INIT;
	assert_int_equal(
		changelog_index_find(&l, c, INT64_MAX, from + 3, &p, &e), 0);
	assert_int_equal(p.revision, from + 3);
	assert_int_equal(p.next.main, 0);
	buf_close(&p.record);

	assert_int_equal(
		changelog_index_open(&l, c, from, from + 1, &files, &n, &e), 0);
	assert_int_equal(n, 1);
	free(files);
	assert_int_equal(
		changelog_index_open(&l, c, from, from + 3, &files, &n, &e), 0);
	assert_int_equal(n, 2);
	free(files);
	changelog_index_clear(&l);
	store_close(s);
}

/* Two intact files of one chain, with a revision missing between them. */
static void detects_a_missing_file(void **)
{
	const struct changelog_index_chain *chain;
	struct changelog_index l = CHANGELOG_INDEX_INIT;
	struct store *s = NULL;
	struct err e = ERR_INIT;

	for (uint64_t after = from; after <= from + 2; after += 2) {
		struct changelog_writer *c = begin("gap", after, 0);

		row(c, after + 1, "new", 1, 0);
		(void)close(end(c));
	}
	assert_int_equal(local_store_open(&s, tempdir, &e), 0);
	assert_int_equal(changelog_index_read(&l, s, &e), 0);
	for (chain = l.chains; strcmp(chain->node, "gap") != 0;)
		chain++;
	assert_int_equal(changelog_index_check(&l, chain, from, from + 3, &e),
	                 -1);
	assert_int_equal(e.kind, ERR_CORRUPT);
	changelog_index_clear(&l);
	store_close(s);
}

/* Make the base look as if it was taken during a compaction at `revision`. */
static void schedule_compaction(uint64_t revision)
{
	const struct revision r = { .main = revision };
	unsigned char value[REVISION_TOMBSTONE_BYTES];
	size_t len = revision_format(&r, value);
	struct err e = ERR_INIT;
	struct tree_bucket meta;
	struct page_item it;
	bool found;

	assert_int_equal(tree_bucket(&base, "meta", &meta, &e), 0);
	assert_int_equal(tree_get(&base, &meta, BUCKETS_COMPACTING,
	                          strlen(BUCKETS_COMPACTING), &it, &found, &e),
	                 0);
	assert_true(found);
	assert_int_equal(pwrite(base_fd, value, len,
	                        it.value - (const unsigned char *)base.map),
	                 len);
}

static int open_view(uint64_t revision, struct err *e)
{
	const struct keyspace_options o = { .revision = revision };
	struct keyspace v;
	int rc = keyspace_open(&v, &base, &o, e);

	keyspace_close(&v);
	return rc;
}

/* This test replaces the base with a compacted one, so it runs last. */
static void unfinished_compaction_counts(void **)
{
	struct db_check_summary sum;
	struct err e = ERR_INIT;

	tree_close(&base);
	(void)close(base_fd);
	base_fd = dbfile_load("hk-3.5.30-1");
	assert_int_equal(tree_open(&base, base_fd, &e), 0);
	assert_int_equal(replay_base(&base, &from, &e), 0);
	assert_int_equal(open_view(from - 1, &e), 0);
	assert_int_equal(replay(NULL, 0, from - 1, &sum, &e), 0);
	schedule_compaction(from);
	assert_int_equal(open_view(from, &e), 0);
	assert_int_equal(replay(NULL, 0, from, &sum, &e), 0);
	assert_int_equal(open_view(from - 1, &e), -1);
	assert_non_null(strstr(ERR_TEXT(&e), "has been compacted"));
	assert_int_equal(replay(NULL, 0, from - 1, &sum, &e), -1);
	assert_non_null(strstr(ERR_TEXT(&e), "was compacted"));
}

static int setup(void **state)
{
	struct err e = ERR_INIT;

	base_fd = dbfile_load("snap-3.5.30");
	if (tempdir_make(state) < 0 || tree_open(&base, base_fd, &e) < 0 ||
	    replay_base(&base, &from, &e) < 0)
		return -1;
	directory = open(tempdir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return directory < 0 ? -1 : 0;
}

static int teardown(void **state)
{
	tree_close(&base);
	(void)close(base_fd);
	(void)close(directory);
	return tempdir_remove(state);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(continues_the_snapshot),
		cmocka_unit_test(refuses_another_history),
		cmocka_unit_test(finds_points_in_time),
		cmocka_unit_test(refuses_other_rows_in_the_overlap),
		cmocka_unit_test(detects_a_missing_file),
		cmocka_unit_test(unfinished_compaction_counts),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
