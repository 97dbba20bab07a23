/* wal_tail_test.c - tests reading the end of a damaged WAL. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "db/raft/wal.h"
#include "db/raft/wal_tail.h"
#include "tests/unit/support/dbfile.h"
#include "util/formats/protobuf.h"

enum { ENTRIES = 20, REQUEST = 1000, PREALLOCATED = 1 << 20 };

static struct buf log_bytes = BUF_INIT(1 << 20);
static size_t offsets[ENTRIES + 2];     /* of each entry, then of the end */
static unsigned delivered;

static int write_log(void **)
{
	struct buf entry = BUF_INIT(2 * REQUEST);
	unsigned char request[REQUEST];
	struct wal_out w;

	(void)memset(request, 'x', sizeof(request));
	buf_clear(&log_bytes);
	wal_begin(&w, &log_bytes, 0);
	for (uint64_t i = 1; i <= ENTRIES; i++) {
		offsets[i] = log_bytes.len;
		buf_clear(&entry);
		protobuf_put_u64(&entry, 3, i);
		protobuf_put_bytes(&entry, 4, request, sizeof(request));
		wal_put(&w, WAL_ENTRY, entry.data, entry.len);
	}
	offsets[ENTRIES + 1] = log_bytes.len;
	wal_end(&w);
	buf_close(&entry);
	return log_bytes.failed;
}

static int free_log(void **)
{
	buf_close(&log_bytes);
	log_bytes = (struct buf)BUF_INIT(1 << 20);
	return 0;
}

static int count(void *, const struct wal_tail_entry *entry, struct err *)
{
	assert_int_equal(entry->len, REQUEST);
	delivered++;
	return 0;
}

static struct wal_tail read_after(uint64_t index, off_t file_size)
{
	struct wal_tail t = { .after = index, .entry = count };
	struct err e = ERR_INIT;
	int fd = dbfile_new();

	assert_int_equal(write(fd, log_bytes.data, log_bytes.len),
	                 log_bytes.len);
	assert_int_equal(ftruncate(fd, file_size), 0);
	delivered = 0;
	assert_int_equal(wal_tail_read_segment(&t, fd, &e), 0);
	assert_int_equal(close(fd), 0);
	return t;
}

static void an_intact_log_has_no_damage(void **)
{
	struct wal_tail t = read_after(15, PREALLOCATED);

	assert_int_equal(delivered, 5);
	assert_int_equal(t.last_index, ENTRIES);
	assert_false(t.has_gap || t.damaged_end);
}

static void a_torn_last_record_is_not_damage(void **)
{
	const size_t sector = (offsets[ENTRIES] + 8) / 512 * 512 + 512;
	struct wal_tail t;

	(void)memset(log_bytes.data + sector, 0, log_bytes.len - sector);
	t = read_after(15, PREALLOCATED);
	assert_int_equal(delivered, 4);
	assert_false(t.has_gap || t.damaged_end);
}

static void records_inside_a_torn_record_are_not_read(void **state)
{
	for (size_t skew = 0; skew < 8; skew++) {
		struct buf value = BUF_INIT(1 << 20);
		struct wal_out w;

		assert_int_equal(write_log(state), 0);
		buf_append(&value, "1234567", skew);
		buf_append(&value, log_bytes.data, log_bytes.len);
		buf_clear(&log_bytes);
		wal_begin(&w, &log_bytes, 0);
		wal_put(&w, WAL_ENTRY, value.data, value.len);
		wal_end(&w);
		buf_close(&value);
		log_bytes.len = 8192;
		assert_false(read_after(0, PREALLOCATED).damaged_end);
		assert_int_equal(delivered, 0);
	}
}

/* etcd preallocates a segment, so only its last write can extend the file. */
static void a_cut_file_is_damage_unless_it_was_full(void **)
{
	static const unsigned char padding[1 << 20];
	struct wal_out w;

	assert_true(read_after(15, (off_t)log_bytes.len - 20).damaged_end);
	assert_int_equal(delivered, 4);
	buf_clear(&log_bytes);
	log_bytes.max = 2 * (size_t)WAL_SEGMENT;
	wal_begin(&w, &log_bytes, 0);
	while (!log_bytes.failed && log_bytes.len < WAL_SEGMENT + 100)
		wal_put(&w, WAL_METADATA, padding, sizeof(padding));
	wal_end(&w);
	assert_false(read_after(0, (off_t)log_bytes.len - 20).damaged_end);
}

static void a_changed_last_record_is_damage(void **)
{
	log_bytes.data[offsets[ENTRIES] + 100] ^= 1;
	assert_true(read_after(ENTRIES - 1, PREALLOCATED).damaged_end);
}

static void an_empty_segment_is_damage(void **)
{
	assert_true(read_after(0, 0).damaged_end);
}

/* A zeroed length field looks like the end of the log. */
static void reading_resumes_after_a_zeroed_block(void **)
{
	struct wal_tail t;

	(void)memset(log_bytes.data + offsets[5], 0, 4096);
	t = read_after(15, PREALLOCATED);
	assert_int_equal(delivered, 5);
	assert_false(t.has_gap || t.damaged_end);
	assert_true(read_after(6, PREALLOCATED).has_gap);
}

/* No modification causes an entry to be missed silently. */
static void no_flipped_bit_hides_an_entry(void **)
{
	for (size_t bit = 0; bit < 8 * 24; bit++) {
		char *byte = &log_bytes.data[offsets[17] + bit / 8];
		struct wal_tail t;

		*byte ^= (char)(1 << bit % 8);
		t = read_after(15, PREALLOCATED);
		assert_true(delivered == 5 || t.has_gap || t.damaged_end);
		*byte ^= (char)(1 << bit % 8);
	}
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, write_log, free_log)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(an_intact_log_has_no_damage),
		TEST(a_torn_last_record_is_not_damage),
		TEST(records_inside_a_torn_record_are_not_read),
		TEST(a_cut_file_is_damage_unless_it_was_full),
		TEST(a_changed_last_record_is_damage),
		TEST(an_empty_segment_is_damage),
		TEST(reading_resumes_after_a_zeroed_block),
		TEST(no_flipped_bit_hides_an_entry),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
