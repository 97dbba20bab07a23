/* dir_swap_test.c - tests what a swap refuses, deletes and keeps. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

#include "tests/unit/support/tempdir.h"
#include "util/files/dir_swap.h"

static void aside_is_neither_applied_nor_rolled_back(void **)
{
	struct err e = ERR_INIT;
	struct dir_swap s;
	FILE *f;

	assert_int_equal(dir_swap_set(&s, tempdir, "one", &e), 0);
	assert_int_equal(dir_swap_begin(&s, &e), 0);
	f = fopen(tempdir_path(DIR_SWAP_AREA "/one/phase"), "w");
	assert_non_null(f);
	assert_true(fputs(dir_swap_phase_word(DIR_SWAP_ASIDE), f) >= 0);
	assert_int_equal(fclose(f), 0);

	assert_int_equal(dir_swap_rollback(&s, &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_int_equal(dir_swap_apply(&s, &e), -1);
	assert_non_null(strstr(ERR_TEXT(&e), "was interrupted"));
	assert_int_equal(dir_swap_aside(&s, &e), 0);
	assert_int_equal(s.phase, DIR_SWAP_ENDED);
}

#define OWN DIR_SWAP_AREA "/one"
#define KEPT OWN DIR_SWAP_KEPT

/* The script must succeed in the swap's directory. */
static void shell(const struct dir_swap *s, const char *script)
{
	char line[4096];

	(void)snprintf(line, sizeof(line), "set -e; cd '%s'; %s", s->directory,
	               script);
	assert_int_equal(system(line), 0);
}

static void step(int (*run)(struct dir_swap *s, struct err *e),
                 struct dir_swap *s)
{
	struct err e = ERR_INIT;

	if (run(s, &e) < 0)
		fail_msg("%s", e.text);
}

static void stage(struct dir_swap *s, const char *directory)
{
	struct err e = ERR_INIT;

	assert_int_equal(dir_swap_set(s, tempdir_path(directory), "one", &e),
	                 0);
	step(dir_swap_begin, s);
	shell(s, "echo old >db; mkdir " OWN "/new; echo new >" OWN "/new/db");
}

static void unused_contents_are_deleted(void **)
{
	struct dir_swap s;

	stage(&s, "unused");
	step(dir_swap_rollback, &s);
	step(dir_swap_drop, &s);
	assert_false(s.kept);
	shell(&s, "grep -q old db; test ! -e " DIR_SWAP_AREA);
}

static int clean(struct dir_swap *s, void *, struct err *e)
{
	return dir_swap_clean(s, e);
}

static void used_contents_are_kept_until_the_cleanup(void **)
{
	struct err e = ERR_INIT;
	struct dir_swap s, next;

	stage(&s, "used");
	step(dir_swap_apply, &s);
	shell(&s, "echo written >1.wal");
	step(dir_swap_rollback, &s);
	step(dir_swap_begin, &s);
	step(dir_swap_drop, &s);
	assert_true(s.kept);

	assert_int_equal(dir_swap_set(&next, s.directory, "two", &e), 0);
	step(dir_swap_begin, &next);
	step(dir_swap_drop, &next);
	shell(&s, "cd " KEPT "/old; grep -q new db; grep -q written 1.wal");
	assert_int_equal(dir_swap_each(&s, clean, NULL, &e), 0);
	shell(&s, "grep -q old db; test \"$(ls)\" = db");
}

static void contents_that_an_earlier_release_left_are_kept(void **)
{
	struct dir_swap s;

	stage(&s, "rolled-back");
	shell(&s, "rmdir " OWN "/unused");
	step(dir_swap_drop, &s);
	shell(&s, "grep -q new " KEPT "/old/db");

	stage(&s, "applied");
	shell(&s, "mv db " OWN "/old; mv " OWN "/new/db .; "
	      "printf swapped >" OWN "/phase");
	step(dir_swap_rollback, &s);
	step(dir_swap_drop, &s);
	shell(&s, "grep -q new " KEPT "/old/db");
}

static void a_swap_resumes_from_an_interrupted_rollback(void **)
{
	struct dir_swap s;

	stage(&s, "resumed");
	step(dir_swap_apply, &s);
	shell(&s, "echo written >" OWN "/new/1.wal; "
	      "printf returning >" OWN "/phase");
	step(dir_swap_apply, &s);
	step(dir_swap_commit, &s);
	shell(&s, "grep -q new db; test -s 1.wal; grep -q old " OWN "/old/db");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(aside_is_neither_applied_nor_rolled_back),
		cmocka_unit_test(unused_contents_are_deleted),
		cmocka_unit_test(used_contents_are_kept_until_the_cleanup),
		cmocka_unit_test(
			contents_that_an_earlier_release_left_are_kept),
		cmocka_unit_test(a_swap_resumes_from_an_interrupted_rollback),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
