/* snapshot_writer_test.c - tests that apply to every output format. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "backup/archive/archive_out.h"
#include "backup/archive/rkezip_out.h"
#include "tests/unit/support/tempdir.h"

/* The content of the files is checked in archive_out_test.c. */
enum { SIZE = 70000 };

static char data[SIZE];
static struct atomic_file st;
static struct snapshot_writer *s;

static void make(bool zip)
{
	struct err e = ERR_INIT;

	st = (struct atomic_file)ATOMIC_FILE_INIT;
	assert_int_equal(atomic_file_open(&st, tempdir, "a", 0600, &e), 0);
	assert_int_equal(zip ? rkezip_out_new(&s, &st, "a", &e)
	                     : archive_out_new(&s, &st, 1, 0, &e), 0);
}

static void drop(void)
{
	snapshot_writer_free(s);
	s = NULL;
	atomic_file_close(&st);
}

static int set_up(void **state)
{
	for (size_t i = 0; i < SIZE; i++)
		data[i] = (char)((i * i) >> 7);
	return tempdir_make(state);
}

static int tear_down(void **state)
{
	drop();
	return tempdir_remove(state);
}

static void fill(void)
{
	struct err e = ERR_INIT;

	assert_int_equal(snapshot_writer_whole(s, TAR_ENTRY_DATABASE,
	                                       1700000000, data, SIZE, &e),
	                 0);
	assert_int_equal(snapshot_writer_finish(s, "{}\n", 3, &e), 0);
	assert_int_equal(s->raw, SIZE);
	assert_int_equal(s->packed, st.size);
	assert_int_equal(atomic_file_sync(&st, &e), 0);
	assert_int_equal(snapshot_writer_readback(s, &e), 0);
}

static void refused(const char *said)
{
	struct err e = ERR_INIT;

	assert_int_equal(snapshot_writer_readback(s, &e), -1);
	assert_int_equal(e.kind, ERR_CORRUPT);
	assert_string_equal(ERR_TEXT(&e), said);
}

/* The readback detects a flipped bit anywhere in the file. */
static void readback_sees_every_bit(void **)
{
	for (int zip = 0; zip < 2; zip++) {
		make(zip != 0);
		fill();
		for (uint64_t at = 0; at < st.size; at += 997) {
			struct err e = ERR_INIT;
			char was, now;

			assert_int_equal(pread(st.fd, &was, 1, (off_t)at), 1);
			now = (char)(was ^ (1 << at % 8));
			assert_int_equal(pwrite(st.fd, &now, 1, (off_t)at), 1);
			refused("the data read back differs from what was "
			        "written");
			assert_int_equal(pwrite(st.fd, &was, 1, (off_t)at), 1);
			assert_int_equal(snapshot_writer_readback(s, &e), 0);
		}
		drop();
	}
}

static void readback_sees_a_wrong_size(void **)
{
	char want[128];

	make(false);
	fill();
	assert_int_equal(pwrite(st.fd, "x", 1, (off_t)st.size), 1);
	(void)snprintf(want, sizeof(want), "the file has %d bytes, but %d were "
	               "written", (int)st.size + 1, (int)st.size);
	refused(want);
	assert_int_equal(ftruncate(st.fd, 0), 0);
	(void)snprintf(want, sizeof(want), "the file has 0 bytes, but %d were "
	               "written", (int)st.size);
	refused(want);
}

static void announced_sizes_are_kept(void **)
{
	const struct tar_entry p = { .role = TAR_ENTRY_DATABASE, .size = 10,
	                             .mode = 0600 };

	for (int zip = 0; zip < 2; zip++) {
		struct err e = ERR_INIT;

		make(zip != 0);
		assert_int_equal(snapshot_writer_begin(s, &p, &e), 0);
		assert_int_equal(snapshot_writer_write(s, data, 4, &e), 0);
		assert_int_equal(snapshot_writer_write(s, data, 7, &e), -1);
		assert_int_equal(e.kind, ERR_CORRUPT);
		assert_string_equal(ERR_TEXT(&e),
		                    "received more than the announced "
		                    "10 bytes");
		drop();
		make(zip != 0);
		assert_int_equal(snapshot_writer_begin(s, &p, &e), 0);
		assert_int_equal(snapshot_writer_write(s, data, 4, &e), 0);
		assert_int_equal(snapshot_writer_end(s, &e), -1);
		assert_int_equal(e.kind, ERR_CORRUPT);
		assert_string_equal(ERR_TEXT(&e),
		                    "6 of the announced 10 bytes are missing");
		drop();
	}
}

static void formats_report_their_roles(void **)
{
	make(false);
	assert_true(snapshot_writer_takes(s, TAR_ENTRY_DATABASE));
	assert_true(snapshot_writer_takes(s, TAR_ENTRY_CONFIG));
	assert_true(snapshot_writer_takes(s, TAR_ENTRY_STATE));
	drop();
	make(true);
	assert_true(snapshot_writer_takes(s, TAR_ENTRY_DATABASE));
	assert_false(snapshot_writer_takes(s, TAR_ENTRY_CONFIG));
	assert_true(snapshot_writer_takes(s, TAR_ENTRY_STATE));
}

/* Free the writer when new, within a member, between members and finished. */
static void may_be_freed_at_any_point(void **)
{
	const struct tar_entry p = { .role = TAR_ENTRY_DATABASE, .size = SIZE,
	                             .mode = 0600 };

	for (int i = 0; i < 10; i++) {
		struct err e = ERR_INIT;
		int steps = i / 2;

		make(i % 2 != 0);
		if (steps > 0)
			assert_int_equal(snapshot_writer_begin(s, &p, &e), 0);
		if (steps > 1)
			assert_int_equal(
				snapshot_writer_write(s, data, SIZE, &e), 0);
		if (steps > 2)
			assert_int_equal(snapshot_writer_end(s, &e), 0);
		if (steps > 3)
			assert_int_equal(snapshot_writer_finish(s, "{}", 2, &e),
			                 0);
		drop();
	}
	snapshot_writer_free(NULL);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(readback_sees_every_bit),
		TEST(readback_sees_a_wrong_size),
		TEST(announced_sizes_are_kept),
		TEST(formats_report_their_roles),
		TEST(may_be_freed_at_any_point),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
