/* temp_dir_test.c - tests temporary socket directories. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <cmocka.h>

#include "util/files/temp_dir.h"

static void put(const struct temp_dir *t, const char *name)
{
	char path[sizeof(t->path) + 16];
	FILE *f;

	(void)snprintf(path, sizeof(path), "%s/%s", t->path, name);
	f = fopen(path, "w");
	assert_non_null(f);
	assert_int_equal(fclose(f), 0);
}

static void close_removes_the_contents(void **)
{
	struct temp_dir t, other;
	struct err e = ERR_INIT;
	struct stat st;
	char path[sizeof(t.path)];

	assert_int_equal(temp_dir_open(&t, &e), 0);
	assert_int_equal(stat(t.path, &st), 0);
	assert_int_equal(st.st_mode & 0777, 0700);
	put(&t, "file");
	assert_int_equal(temp_dir_open(&other, &e), 0);
	assert_int_equal(access(t.path, F_OK), 0);
	assert_string_not_equal(t.path, other.path);
	temp_dir_close(&other);
	(void)strcpy(path, t.path);
	temp_dir_close(&t);
	assert_int_equal(access(path, F_OK), -1);
	temp_dir_close(&t);
}

static void next_run_removes_leftovers(void **)
{
	struct temp_dir t = { .path = "" };
	struct err e = ERR_INIT;
	char path[sizeof(t.path)] = "";
	int ends[2];
	pid_t pid;

	assert_int_equal(pipe(ends), 0);
	pid = fork();
	if (pid == 0) {
		if (temp_dir_open(&t, &e) == 0)
			(void)!write(ends[1], t.path, sizeof(t.path));
		_exit(0);               /* as if it had been killed */
	}
	assert_int_equal(waitpid(pid, NULL, 0), pid);
	assert_int_equal(read(ends[0], path, sizeof(path)), sizeof(path));
	assert_int_equal(access(path, F_OK), 0);
	assert_int_equal(temp_dir_open(&t, &e), 0);
	assert_int_equal(access(path, F_OK), -1);
	temp_dir_close(&t);
	(void)close(ends[0]);
	(void)close(ends[1]);
}

static void expect_below(const char *variable, const char *parent)
{
	struct err e = ERR_INIT;
	struct temp_dir t;

	assert_int_equal(setenv("TMPDIR", variable, 1), 0);
	assert_int_equal(temp_dir_open(&t, &e), 0);
	assert_int_equal(strrchr(t.path, '/') - t.path, strlen(parent));
	assert_memory_equal(t.path, parent, strlen(parent));
	temp_dir_close(&t);
	assert_int_equal(unsetenv("TMPDIR"), 0);
}

static void tmpdir_is_used_if_sockets_fit(void **)
{
	char dir[] = "/tmp/temp_dir_test.XXXXXX", users[64];

	assert_non_null(mkdtemp(dir));
	(void)snprintf(users, sizeof(users), "%s/lifeboat.backup", dir);
	assert_int_equal(mkdir(users, 0700), 0);
	expect_below(dir, dir);
	/* The user's own directory was not taken for a leftover. */
	assert_int_equal(rmdir(users), 0);
	assert_int_equal(rmdir(dir), 0);
	expect_below("/a:b", "/tmp");
	expect_below("relative", "/tmp");
	expect_below("/a/path/that/is/too/long/for/the/address/of/a/socket",
	             "/tmp");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(close_removes_the_contents),
		cmocka_unit_test(next_run_removes_leftovers),
		cmocka_unit_test(tmpdir_is_used_if_sockets_fit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
