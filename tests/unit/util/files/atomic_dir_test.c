/* atomic_dir_test.c - tests atomic directory publication. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#include "tests/unit/support/tempdir.h"
#include "util/files/atomic_dir.h"

/* `inner` is the staging directory if the target already exists. */
static char path[96], part[128], inner[128];

static int setup(void **state)
{
	if (tempdir_make(state) < 0)
		return -1;
	(void)snprintf(path, sizeof(path), "%s/d", tempdir);
	(void)snprintf(part, sizeof(part), "%s/.d.lifeboat-part", tempdir);
	(void)snprintf(inner, sizeof(inner), "%s/.d.lifeboat-part", path);
	return 0;
}

static bool exists(const char *name)
{
	return access(name, F_OK) == 0;
}

static void put(int at, const char *name)
{
	int fd = openat(at, name, O_CREAT | O_WRONLY | O_EXCL, 0600);

	assert_true(fd >= 0);
	assert_int_equal(close(fd), 0);
}

static void publishes_atomically(void **)
{
	struct atomic_dir s = ATOMIC_DIR_INIT, other = ATOMIC_DIR_INIT;
	struct err e = ERR_INIT;
	struct stat st;
	char file[128], again[128];

	assert_int_equal(atomic_dir_open(&s, path, &e), 0);
	assert_false(exists(path));
	put(s.dir, "f");
	(void)snprintf(again, sizeof(again), "%s/../%s/d/", tempdir,
	               strrchr(tempdir, '/') + 1);
	assert_int_equal(atomic_dir_open(&other, again, &e), -1);
	assert_int_equal(e.kind, ERR_BUSY);
	atomic_dir_close(&other);
	assert_int_equal(atomic_dir_publish(&s, &e), 0);
	atomic_dir_close(&s);
	atomic_dir_close(&s);
	(void)snprintf(file, sizeof(file), "%s/f", path);
	assert_true(exists(file));
	assert_false(exists(part));
	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_mode & 07777, 0700);

	assert_int_equal(atomic_dir_open(&s, path, &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_non_null(strstr(ERR_TEXT(&e), "/d' is not empty"));
	atomic_dir_close(&s);
	assert_true(exists(file));
}

static void leaves_nothing_when_dropped(void **)
{
	struct atomic_dir s = ATOMIC_DIR_INIT;
	struct err e = ERR_INIT;

	assert_int_equal(mkdir(path, 0755), 0);
	assert_int_equal(atomic_dir_open(&s, path, &e), 0);
	put(s.dir, "f");
	assert_int_equal(mkdirat(s.dir, "sub", 0700), 0);
	put(s.dir, "sub/f");
	assert_int_equal(symlinkat("/", s.dir, "sub/link"), 0);
	atomic_dir_close(&s);
	assert_false(exists(inner));
	assert_int_equal(rmdir(path), 0);
}

/* An existing directory is kept and receives the contents. */
static void publishes_into_an_empty_dir(void **)
{
	struct atomic_dir s = ATOMIC_DIR_INIT;
	struct err e = ERR_INIT;
	struct stat before, after;
	char file[128];

	assert_int_equal(mkdir(path, 0755), 0);
	/* left by a killed run */
	assert_int_equal(mkdir(part, 0755), 0);
	assert_int_equal(stat(path, &before), 0);
	assert_int_equal(atomic_dir_open(&s, path, &e), 0);
	assert_false(exists(part));
	assert_true(exists(inner));
	put(s.dir, "f");
	(void)snprintf(file, sizeof(file), "%s/f", path);
	assert_false(exists(file));
	assert_int_equal(atomic_dir_publish(&s, &e), 0);
	atomic_dir_close(&s);
	assert_true(exists(file));
	assert_false(exists(inner));
	assert_int_equal(stat(path, &after), 0);
	assert_int_equal(after.st_ino, before.st_ino);
	assert_int_equal(after.st_mode, before.st_mode);
}

static void existing_dir_takes_only_one_entry(void **)
{
	struct atomic_dir s = ATOMIC_DIR_INIT;
	struct err e = ERR_INIT;

	assert_int_equal(mkdir(path, 0755), 0);
	assert_int_equal(atomic_dir_open(&s, path, &e), 0);
	put(s.dir, "f");
	put(s.dir, "g");
	assert_int_equal(atomic_dir_publish(&s, &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_non_null(strstr(ERR_TEXT(&e),
	                       "only one entry can be published in the "
	                       "existing directory '"));
	atomic_dir_close(&s);
	assert_int_equal(rmdir(path), 0);
}

static void cleans_up_after_a_killed_run(void **)
{
	struct atomic_dir s = ATOMIC_DIR_INIT;
	struct err e = ERR_INIT;
	char name[160];

	assert_int_equal(mkdir(part, 0755), 0);
	(void)snprintf(name, sizeof(name), "%s/old", part);
	put(AT_FDCWD, name);
	assert_int_equal(atomic_dir_open(&s, path, &e), 0);
	assert_false(exists(name));
	put(s.dir, "new");
	assert_int_equal(atomic_dir_publish(&s, &e), 0);
	atomic_dir_close(&s);
	assert_true(exists(path));
}

static void keeps_a_concurrently_created_dir(void **)
{
	struct atomic_dir s = ATOMIC_DIR_INIT;
	struct err e = ERR_INIT;
	char name[160];

	assert_int_equal(atomic_dir_open(&s, path, &e), 0);
	assert_int_equal(mkdir(path, 0755), 0);
	(void)snprintf(name, sizeof(name), "%s/precious", path);
	put(AT_FDCWD, name);
	assert_int_equal(atomic_dir_publish(&s, &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_non_null(strstr(ERR_TEXT(&e), "/d' is not empty"));
	atomic_dir_close(&s);
	assert_true(exists(name));
	assert_false(exists(part));
}

static void reclaims_a_published_dir(void **)
{
	struct atomic_dir s = ATOMIC_DIR_INIT;
	struct err e = ERR_INIT;

	assert_int_equal(atomic_dir_open(&s, path, &e), 0);
	put(s.dir, "f");
	assert_int_equal(atomic_dir_publish(&s, &e), 0);
	/* The lock is held until atomic_dir_close(). */
	assert_int_equal(atomic_dir_reclaim(path, &e), -1);
	assert_int_equal(e.kind, ERR_BUSY);
	assert_non_null(strstr(ERR_TEXT(&e), "another restore to '/tmp/"));
	atomic_dir_close(&s);
	assert_int_equal(atomic_dir_reclaim(path, &e), 0);
	assert_true(exists(inner));
	assert_int_equal(atomic_dir_open(&s, path, &e), 0);
	atomic_dir_close(&s);
	assert_int_equal(rmdir(path), 0);
	assert_int_equal(atomic_dir_reclaim(path, &e), -1);
	assert_int_equal(e.kind, ERR_MISSING);
}

static void refuses_bad_names(void **)
{
	struct atomic_dir s = ATOMIC_DIR_INIT;
	struct err e = ERR_INIT;
	char name[128];

	assert_int_equal(atomic_dir_open(&s, "", &e), -1);
	assert_string_equal(ERR_TEXT(&e), "invalid directory name ''");
	assert_int_equal(atomic_dir_open(&s, "/", &e), -1);
	assert_string_equal(ERR_TEXT(&e),
	                    "cannot create a directory named '/'");
	(void)snprintf(name, sizeof(name), "%s/none/d", tempdir);
	assert_int_equal(atomic_dir_open(&s, name, &e), -1);
	assert_non_null(strstr(ERR_TEXT(&e), "/none' does not exist"));
	(void)snprintf(name, sizeof(name), "%s/f", tempdir);
	put(AT_FDCWD, name);
	assert_int_equal(atomic_dir_open(&s, name, &e), -1);
	assert_non_null(strstr(ERR_TEXT(&e), "cannot open directory '"));
	(void)snprintf(name, sizeof(name), "%s/f/d", tempdir);
	assert_int_equal(atomic_dir_open(&s, name, &e), -1);
	assert_non_null(strstr(ERR_TEXT(&e), "/f/d': Not a directory"));
	assert_null(strstr(ERR_TEXT(&e), "parent directory"));
	atomic_dir_close(&s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
#define T(f) cmocka_unit_test_setup_teardown(f, setup, tempdir_remove)
		T(publishes_atomically), T(leaves_nothing_when_dropped),
		T(publishes_into_an_empty_dir),
		T(existing_dir_takes_only_one_entry),
		T(cleans_up_after_a_killed_run),
		T(keeps_a_concurrently_created_dir),
		T(reclaims_a_published_dir), T(refuses_bad_names),
#undef T
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
