/* changelog_scan_test.c - a scan returns the same rows in any order of files,
 * however far its threads have read. */
#include <fcntl.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "backup/changelog/changelog_scan.h"
#include "backup/changelog/changelog_writer.h"
#include "tests/unit/support/tempdir.h"
#include "util/base/clock.h"

/* The selected third of a file is more than a thread collects. */
enum { FILES = 6, ROWS = 300, VALUE = 100000 };

static struct changelog_reader_input files[FILES];
static atomic_uint filtered;

static void write_file(int dir, unsigned i)
{
	const struct changelog_writer_options o = { .dir = dir, .node = "n" };
	AUTO(buf_close) struct buf row = BUF_INIT(2 * VALUE);
	static const unsigned char value[VALUE];
	struct changelog_writer *c = NULL;
	struct err e = ERR_INIT;

	assert_int_equal(changelog_writer_new(&c, &o, i * ROWS, 1000, &e), 0);
	for (unsigned n = i * ROWS + 1; n <= (i + 1) * ROWS; n++) {
		const struct revision at = { .main = n };
		const char *key = n % 3 == 2 ? "/kept/x" : "/rest/x";

		buf_clear(&row);
		record_format(&(struct record){
			.key = (const unsigned char *)key, .key_len = 7,
			.value = value, .value_len = n % 3 == 2 ? VALUE : 1,
			.mod_revision = n,
		}, &row);
		assert_int_equal(changelog_writer_row(c, &at, row.data, row.len,
		                                      1000, &e), 0);
	}
	assert_int_equal(changelog_writer_section(c, 1000, &e), 0);
	files[i].fd = openat(dir, changelog_writer_name(c),
	                     O_RDONLY | O_CLOEXEC);
	changelog_writer_free(c);
}

static int setup(void **state)
{
	int dir;

	if (tempdir_make(state) < 0)
		return -1;
	dir = open(tempdir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	for (unsigned i = 0; i < FILES; i++)
		write_file(dir, i);
	return close(dir);
}

static int teardown(void **state)
{
	for (unsigned i = 0; i < FILES; i++)
		(void)close(files[i].fd);
	return tempdir_remove(state);
}

static enum keyspace_keep keep(const void *, const struct record *r)
{
	filtered++;
	return r->key[1] == 'k' ? KEYSPACE_ROW : KEYSPACE_DROP;
}

struct seen {
	uint64_t last, count, stop_at;
};

static int take(void *arg, const struct changelog_reader_item *it, struct err *)
{
	struct seen *seen = arg;
	struct record r;

	assert_true(record_parse(&r, it->value, it->len));
	assert_int_equal(r.mod_revision, it->revision.main);
	assert_true(it->revision.main > seen->last);
	seen->last = it->revision.main;
	return ++seen->count == seen->stop_at;
}

static void read_file(struct changelog_scan *s, unsigned i, unsigned expected)
{
	struct seen seen = { .last = i * ROWS };
	struct err e = ERR_INIT;

	assert_int_equal(changelog_scan_open(s, files + i, FILES - i, &e), 0);
	assert_int_equal(changelog_scan_rows(s, 0, UINT64_MAX, take, &seen, &e),
	                 0);
	assert_int_equal(seen.count, expected);
	assert_int_equal(s->head.after, i * ROWS);
	assert_int_equal(s->reached, (i + 1) * ROWS);
}

static void skips_all_but_the_first_row_of_a_directory(void **)
{
	static const unsigned order[] = { 0, 1, 2, 4, 3, 4, 5, 5, 0 };
	struct changelog_scan s = { .filter.keep = keep };

	for (size_t i = 0; i < COUNT(order); i++)
		read_file(&s, order[i], ROWS / 3 + 1);
	changelog_scan_close(&s);
}

static void filters_only_between_the_revisions(void **)
{
	struct changelog_scan s = {
		.filter.keep = keep,
		.filter_after = ROWS, .filter_before = 2 * ROWS + 1,
	};

	read_file(&s, 0, ROWS);
	read_file(&s, 1, ROWS / 3 + 1);
	read_file(&s, 2, ROWS);
	changelog_scan_close(&s);
}

static void reads_ahead_up_to_a_limit(void **)
{
	struct changelog_scan s = { .filter.keep = keep };
	struct err e = ERR_INIT;
	cpu_set_t cpus;

	if (sched_getaffinity(0, sizeof(cpus), &cpus) < 0 ||
	    CPU_COUNT(&cpus) < 2)
		skip();
	filtered = 0;
	assert_int_equal(changelog_scan_open(&s, files + FILES - 2, 2, &e), 0);
	for (int i = 0; i < 6000 && filtered < 240; i++)
		clock_pause(10);
	clock_pause(20);
	assert_in_range(filtered, 240, 260);
	read_file(&s, FILES - 1, ROWS / 3 + 1);
	assert_int_equal(filtered, ROWS);
	changelog_scan_close(&s);
}

static void stops_early_and_fails_only_when_a_file_is_due(void **)
{
	const struct changelog_reader_input two[] = { files[0], { .fd = -1 } };
	struct changelog_scan s = { .filter.keep = keep };
	struct seen seen = { .stop_at = 2 };
	struct err e = ERR_INIT;

	assert_int_equal(changelog_scan_open(&s, two, 2, &e), 0);
	assert_int_equal(changelog_scan_rows(&s, 2, ROWS, take, &seen, &e), 1);
	assert_int_equal(s.reached, 8);
	assert_int_equal(changelog_scan_open(&s, two + 1, 1, &e), -1);
	changelog_scan_close(&s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(skips_all_but_the_first_row_of_a_directory),
		cmocka_unit_test(filters_only_between_the_revisions),
		cmocka_unit_test(reads_ahead_up_to_a_limit),
		cmocka_unit_test(stops_early_and_fails_only_when_a_file_is_due),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
