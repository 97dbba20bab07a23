/* changelog_writer_test.c - tests for the sections and names of change logs. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "backup/changelog/changelog_format.h"
#include "backup/changelog/changelog_index.h"
#include "backup/changelog/changelog_reader.h"
#include "backup/changelog/changelog_writer.h"
#include "backup/store/local_store.h"
#include "tests/unit/support/tempdir.h"
#include "util/base/crc32c.h"
#include "util/files/file.h"

#define NOW INT64_C(1798122753250)      /* 2026-12-24 14:32:33.25 */

static int directory = -1;

static int measure_fd(int fd, struct changelog_reader_extent *x, struct err *e)
{
	return changelog_reader_measure(CHANGELOG_READER_FD(fd), x, e);
}

static struct changelog_writer *make(uint64_t after)
{
	const struct changelog_writer_options o = {
		.dir = directory,
		.node = "master 1",
		.cluster_id = 7,
		.chain = 9,
		.after_crc = 11,
	};
	struct changelog_writer *c = NULL;
	struct err e = ERR_INIT;

	assert_int_equal(changelog_writer_new(&c, &o, after, NOW, &e), 0);
	return c;
}

static int row(struct changelog_writer *c, uint64_t main, uint64_t sub,
               const char *value, struct err *e)
{
	const struct revision r = { .main = main, .sub = sub };

	return changelog_writer_row(c, &r, value, strlen(value), NOW + 5, e);
}

/* Decode the section at *at and advance *at past it. */
static struct changelog_format_section section(const struct buf *b, size_t *at)
{
	struct changelog_format_section s = {};
	const unsigned char *p = (const unsigned char *)b->data + *at;

	assert_true(b->len >= *at + CHANGELOG_FORMAT_SECTION);
	assert_true(changelog_format_get_section(&s, p));
	*at += CHANGELOG_FORMAT_SECTION + s.len;
	assert_true(b->len >= *at);
	assert_int_equal(s.crc, crc32c_update(0, p + CHANGELOG_FORMAT_SECTION,
	                                      s.len));
	return s;
}

static void writes_sections(void **)
{
	struct changelog_writer *c = make(100);
	struct buf b = BUF_INIT(1 << 20);
	struct changelog_format_head h = {};
	struct changelog_format_section s;
	struct err e = ERR_INIT;
	size_t at = CHANGELOG_FORMAT_HEAD;
	uint32_t crc;

	assert_string_equal(changelog_writer_name(c),
	                    "20261224T143233Z-master-1-r000000000101.changes");
	assert_int_equal(changelog_writer_revision(c, &crc), 100);
	assert_int_equal(crc, 11);
	assert_int_equal(row(c, 101, 0, "a", &e), 0);
	assert_int_equal(row(c, 101, 1, "b", &e), 0);
	assert_int_equal(changelog_writer_lease(c, 5, 60, &e), 0);
	assert_int_equal(changelog_writer_section(c, NOW + 500, &e), 0);
	/* Times do not decrease when the clock does. */
	assert_int_equal(changelog_writer_section(c, NOW - 500, &e), 0);

	assert_int_equal(
		file_read(tempdir_path(changelog_writer_name(c)), &b, &e), 0);
	assert_int_equal(b.len, changelog_writer_size(c));
	assert_int_equal(changelog_format_get_head(
	                 &h, (unsigned char *)b.data, &e), 0);
	assert_true(h.cluster_id == 7 && h.chain == 9 && h.after == 100 &&
	            h.after_crc == 11 && h.time_ms == NOW && h.flags == 0);
	s = section(&b, &at);
	assert_true(s.first == 101 && s.last == 101 && s.time_ms == NOW + 500);
	assert_int_equal(s.records_len, 3 * CHANGELOG_FORMAT_RECORD +
	                 2 * REVISION_BYTES + 2 + 2 * CHANGELOG_FORMAT_LEASE);
	assert_int_equal(changelog_writer_revision(c, &crc), 101);
	assert_int_equal(crc, s.revision_crc);
	s = section(&b, &at);
	assert_true(s.first == 102 && s.last == 101 && s.len == 0 &&
	            s.time_ms == NOW + 500 && s.revision_crc == crc);
	assert_int_equal(at, b.len);
	buf_close(&b);
	changelog_writer_free(c);
}

static void refuses_a_gap(void **)
{
	struct changelog_writer *c = make(200);
	struct err e = ERR_INIT;

	assert_int_equal(row(c, 202, 0, "", &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_string_equal(ERR_TEXT(&e),
	                    "revision 202.0 does not follow 200.0");
	assert_int_equal(row(c, 200, 1, "", &e), -1);
	assert_int_equal(row(c, 201, 1, "", &e), -1);
	assert_int_equal(row(c, 201, 0, "", &e), 0);
	assert_int_equal(row(c, 201, 2, "", &e), -1);
	assert_int_equal(changelog_writer_section(c, NOW, &e), 0);
	assert_int_equal(row(c, 201, 1, "", &e), -1);
	assert_int_equal(row(c, 202, 0, "", &e), 0);
	changelog_writer_free(c);
}

static uint64_t late_at(int fd, int64_t time_ms)
{
	struct changelog_reader_late late = { .last = 0 };
	struct err e = ERR_INIT;

	assert_int_equal(changelog_reader_late(
		(struct changelog_reader_input){ .fd = fd }, time_ms, &late,
		&e), 0);
	return late.last;
}

static void marks_late_changes(void **)
{
	struct changelog_writer *c = make(400);
	int fd = openat(directory, changelog_writer_name(c),
	                O_RDONLY | O_CLOEXEC);
	struct changelog_reader *in = NULL;
	struct changelog_reader_extent x;
	struct changelog_reader_item it;
	struct err e = ERR_INIT;

	assert_int_equal(changelog_writer_late(c, NOW - 700, &e), 0);
	/* A crash here keeps both the CRC and the earliest time. */
	assert_int_equal(measure_fd(fd, &x, &e), 0);
	assert_true(x.last_crc == 11 && x.complete_ms == NOW - 700);
	assert_int_equal(row(c, 401, 0, "a", &e), 0);
	assert_int_equal(changelog_writer_late(c, NOW - 1, &e), 0);
	assert_int_equal(changelog_writer_section(c, NOW + 5, &e), 0);
	assert_int_equal(measure_fd(fd, &x, &e), 0);
	assert_true(x.end_ms == NOW + 5 && x.complete_ms == NOW - 700);
	assert_int_equal(row(c, 402, 0, "b", &e), 0);
	assert_int_equal(changelog_writer_section(c, NOW + 500, &e), 0);
	assert_int_equal(measure_fd(fd, &x, &e), 0);
	assert_int_equal(x.complete_ms, NOW + 500);

	assert_int_equal(late_at(fd, NOW - 700), 0);
	assert_int_equal(late_at(fd, NOW - 699), 401);
	assert_int_equal(late_at(fd, NOW + 4), 401);
	assert_int_equal(late_at(fd, NOW + 5), 0);
	assert_int_equal(changelog_reader_open(&in, CHANGELOG_READER_FD(fd),
	                                       NULL, &e), 0);
	assert_int_equal(changelog_reader_next(in, &it, &e), 0);
	assert_true(it.revision.main == 401 && it.earliest_ms == NOW - 700);
	assert_int_equal(changelog_reader_next(in, &it, &e), 0);
	assert_true(it.revision.main == 402 && it.earliest_ms == 0);
	changelog_reader_free(in);
	changelog_writer_free(c);
	(void)close(fd);
}

static int64_t chain_end_ms(uint64_t last)
{
	struct changelog_index index = CHANGELOG_INDEX_INIT;
	struct store *store = NULL;
	struct err e = ERR_INIT;
	int64_t until_ms = 0;

	assert_int_equal(local_store_open(&store, tempdir, &e), 0);
	assert_int_equal(changelog_index_read(&index, store, &e), 0);
	for (size_t i = 0; i < index.count; i++)
		if (index.chains[i].last == last)
			until_ms = index.chains[i].until_ms;
	changelog_index_clear(&index);
	store_close(store);
	return until_ms;
}

static void a_chain_does_not_cover_the_arrival_of_a_backlog(void **)
{
	struct changelog_writer *c = make(500);
	struct err e = ERR_INIT;

	assert_int_equal(changelog_writer_late(c, NOW - 700, &e), 0);
	assert_int_equal(row(c, 501, 0, "a", &e), 0);
	assert_int_equal(changelog_writer_section(c, NOW + 5, &e), 0);
	assert_int_equal(chain_end_ms(501), NOW + 4);
	assert_int_equal(changelog_writer_section(c, NOW + 500, &e), 0);
	assert_int_equal(chain_end_ms(501), NOW + 500);
	changelog_writer_free(c);
}

/* The writer starts twice within one second. */
static void avoids_a_taken_name(void **)
{
	struct changelog_writer *a = make(300), *b = make(300);

	assert_string_equal(changelog_writer_name(b),
	                    "20261224T143234Z-master-1-r000000000301.changes");
	changelog_writer_free(a);
	changelog_writer_free(b);
}

static int setup(void **state)
{
	if (tempdir_make(state) < 0)
		return -1;
	directory = open(tempdir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return directory < 0 ? -1 : 0;
}

static int teardown(void **state)
{
	(void)close(directory);
	return tempdir_remove(state);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(writes_sections),
		cmocka_unit_test(refuses_a_gap),
		cmocka_unit_test(marks_late_changes),
		cmocka_unit_test(
			a_chain_does_not_cover_the_arrival_of_a_backlog),
		cmocka_unit_test(avoids_a_taken_name),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
