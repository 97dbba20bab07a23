#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "backup/source/destination.h"
#include "backup/store/s3.h"
#include "tests/unit/support/tempdir.h"

static int find(struct destination *out, const char *text, const char *name,
                struct err *e)
{
	const char *path = tempdir_path("snapshotd.yml");
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	assert_true(fputs(text, f) >= 0);
	assert_int_equal(fclose(f), 0);
	*e = (struct err)ERR_INIT;
	return destination_find(out, path, name, e);
}

static void finds_one_as_the_daemon_reads_it(void **)
{
	struct destination p;
	struct err e;

	assert_int_equal(find(&p, "unknown: 1\nplaces:\n"
	                      "  - {at: /a, wrong: 1}\n"
	                      "  - {name: b, at: 's3://b', addressing: path,\n"
	                      "     machine_role: true, ca: /ca,\n"
	                      "     retention: {weekly: 2}}\n", "b", &e), 1);
	assert_string_equal(p.at, "s3://b");
	assert_string_equal(p.ca, "/ca");
	assert_int_equal(p.addressing, S3_PATH);
	assert_true(p.machine_role);
	assert_int_equal(p.keep.weekly, 2);
	assert_int_equal(p.keep.at_least, 3);
	assert_true(retention_has_rules(&p.keep));
	destination_clear(&p);
}

static void there_may_be_none(void **)
{
	static const char *const texts[] = {
		"", "places:\n", "places: 5\n", "places: [b, {at: b}]\n",
	};
	struct destination p;
	struct err e;

	for (size_t i = 0; i < COUNT(texts); i++) {
		assert_int_equal(find(&p, texts[i], "b", &e), 0);
		destination_clear(&p);
	}
}

static void tells_what_is_wrong_with_it(void **)
{
	struct destination p;
	struct err e;

	assert_int_equal(find(&p, "places:\n  - name: b\n    endpont: x\n"
	                      "    retention: {daily: no}\n", "b", &e), -1);
	assert_non_null(strstr(ERR_TEXT(&e), "snapshotd.yml':3:"));
	assert_non_null(strstr(ERR_TEXT(&e),
	                       "unknown key 'endpont', did you mean "
	                       "'endpoint'?"));
	destination_clear(&p);
	assert_int_equal(find(&p, "{", "b", &e), -1);
	destination_clear(&p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(finds_one_as_the_daemon_reads_it),
		cmocka_unit_test(there_may_be_none),
		cmocka_unit_test(tells_what_is_wrong_with_it),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
