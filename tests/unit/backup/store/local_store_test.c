/* local_store_test.c - tests for a store in a local directory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#include "backup/store/local_store.h"
#include "tests/unit/support/tempdir.h"

static struct store *s;

static int set_up(void **state)
{
	struct err e = ERR_INIT;
	char cmd[256];

	if (tempdir_make(state) < 0)
		return -1;
	(void)snprintf(cmd, sizeof(cmd), "cd %s && echo a > a.tar.zst && echo "
	               "b > b.zip && echo n > .notes && mkdir d.zip && ln -s "
	               "a.tar.zst l.zip && mkfifo f.zip && echo > .x.part",
	               tempdir);
	return system(cmd) != 0 || local_store_open(&s, tempdir, &e) < 0;
}

static int tear_down(void **state)
{
	store_close(s);
	s = NULL;
	return tempdir_remove(state);
}

static void lists_all_and_follows_nothing(void **)
{
	static const struct {
		const char *name;
		enum store_type type;
	} want[] = {
		{ ".notes", STORE_FILE }, { ".x.part", STORE_FILE },
		{ "a.tar.zst", STORE_FILE }, { "b.zip", STORE_FILE },
		{ "d.zip", STORE_DIR }, { "f.zip", STORE_SPECIAL },
		{ "l.zip", STORE_LINK },
	};
	struct store_list l = STORE_LIST_INIT;
	struct err e = ERR_INIT;

	for (int round = 0; round < 2; round++) {
		assert_int_equal(store_list(s, &l, &e), 0);
		assert_int_equal(l.count, 7);
		for (size_t i = 0; i < l.count; i++) {
			assert_string_equal(l.items[i].name, want[i].name);
			assert_int_equal(l.items[i].type, want[i].type);
		}
		store_list_clear(&l);
	}
}

static void opens_files_only(void **)
{
	struct err e = ERR_INIT;
	char b[2];
	int fd = -1;

	assert_int_equal(store_open(s, "a.tar.zst", &fd, &e), 0);
	assert_int_equal(read(fd, b, 2), 2);
	assert_int_equal(b[0], 'a');
	(void)close(fd);
	assert_int_equal(store_open(s, "l.zip", &fd, &e), -1);
	assert_string_equal(ERR_TEXT(&e), "'l.zip' is not a regular file");
	assert_int_equal(store_open(s, "f.zip", &fd, &e), -1);
	assert_string_equal(ERR_TEXT(&e), "'f.zip' is not a regular file");
	assert_int_equal(store_open(s, "d.zip", &fd, &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_int_equal(store_open(s, "none", &fd, &e), -1);
	assert_int_equal(e.kind, ERR_MISSING);
	assert_string_equal(ERR_TEXT(&e), "'none' does not exist");
	assert_int_equal(store_open(s, "../x", &fd, &e), -1);
	assert_int_equal(e.kind, ERR_USAGE);
	assert_string_equal(ERR_TEXT(&e), "invalid file name '../x'");
	assert_int_equal(store_open(s, "..", &fd, &e), -1);
}

static void removes_only_files(void **)
{
	static const char *const others[] = {
		".notes", "d.zip", "l.zip", "f.zip",
	};
	struct err e = ERR_INIT;
	struct store_item i;

	for (size_t k = 0; k < 4; k++) {
		assert_int_equal(store_remove(s, others[k], &e), -1);
		assert_int_equal(e.kind, ERR_REFUSED);
	}
	assert_string_equal(ERR_TEXT(&e),
	                    "cannot remove 'f.zip': not a snapshot");
	assert_int_equal(store_remove(s, "a.tar.zst", &e), 0);
	assert_int_equal(store_stat(s, "a.tar.zst", &i, &e), -1);
	assert_int_equal(e.kind, ERR_MISSING);
	assert_int_equal(store_remove(s, ".x.part", &e), 0);
	assert_int_equal(store_remove(s, "a.tar.zst", &e), -1);
	assert_string_equal(ERR_TEXT(&e), "'a.tar.zst' does not exist");
}

static void pins_protect(void **)
{
	struct err e = ERR_INIT;
	struct store_item i;
	char longer[STORE_NAME_MAX + 1];

	assert_int_equal(store_pin(s, "b.zip", &e), 0);
	assert_int_equal(store_pin(s, "b.zip", &e), 0);
	assert_int_equal(store_stat(s, "b.zip", &i, &e), 0);
	assert_true(i.pinned);
	assert_int_equal(store_stat(s, "a.tar.zst", &i, &e), 0);
	assert_false(i.pinned);
	assert_true(local_store_is_pin(".b.zip.pin"));
	assert_false(local_store_is_pin(".pin"));
	assert_false(local_store_is_pin("b.zip.pin"));
	assert_int_equal(store_stat(s, ".b.zip.pin", &i, &e), 0);
	assert_int_equal(store_remove(s, "b.zip", &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_string_equal(ERR_TEXT(&e), "'b.zip' is pinned");
	assert_int_equal(store_remove(s, ".b.zip.pin", &e), -1);
	assert_int_equal(store_unpin(s, "b.zip", &e), 0);
	assert_int_equal(store_unpin(s, "b.zip", &e), 0);
	assert_int_equal(store_unpin(s, "none", &e), -1);
	assert_string_equal(ERR_TEXT(&e), "'none' does not exist");
	assert_int_equal(store_pin(s, "none.zip", &e), -1);
	assert_int_equal(e.kind, ERR_MISSING);
	assert_int_equal(store_pin(s, "d.zip", &e), -1);
	assert_string_equal(ERR_TEXT(&e), "'d.zip' is not a snapshot");
	assert_int_equal(store_remove(s, "b.zip", &e), 0);
	(void)memset(longer, 'n', sizeof(longer) - 1);
	longer[sizeof(longer) - 1] = '\0';
	assert_int_equal(store_pin(s, longer, &e), -1);
	assert_int_equal(e.kind, ERR_USAGE);
}

static void reports_a_missing_directory(void **)
{
	struct store *t = NULL;
	struct err e = ERR_INIT;

	assert_int_equal(local_store_open(&t, "/nonexistent", &e), -1);
	assert_int_equal(e.kind, ERR_MISSING);
	assert_string_equal(ERR_TEXT(&e),
	                    "snapshot directory '/nonexistent' does not exist");
	store_close(t);
}

static void shell(const char *command)
{
	char line[512];

	(void)snprintf(line, sizeof(line), "cd %s && %s", tempdir, command);
	assert_int_equal(system(line), 0);
}

#define PIECE ".pieces/x.changes/00000000000"

static void assert_log(const char *content, size_t len, size_t unbroken)
{
	struct store_list l = STORE_LIST_INIT;
	struct err e = ERR_INIT;
	struct store_item i;
	char got[32];
	int fd;

	assert_int_equal(store_list(s, &l, &e), 0);
	assert_int_equal(l.count, 8);
	assert_string_equal(l.items[7].name, "x.changes");
	store_list_clear(&l);
	assert_int_equal(store_open(s, "x.changes", &fd, &e), 0);
	assert_int_equal(pread(fd, got, sizeof(got), 0), len);
	assert_memory_equal(got, content, len);
	(void)close(fd);
	assert_int_equal(store_stat(s, "x.changes", &i, &e), 0);
	assert_int_equal(i.size, unbroken);
}

static void segments_are_one_file(void **)
{
	struct err e = ERR_INIT;

	shell("printf abc >.x.changes.first");
	assert_log("abc", 3, 3);
	shell("mkdir -p .pieces/x.changes && printf cde >" PIECE "2");
	assert_log("abcde", 5, 5);
	shell("printf hi >" PIECE "7");
	assert_log("abcde\0\0hi", 9, 5);
	shell("printf abcdefghij >x.changes");
	assert_log("abcdefghij", 10, 10);
	assert_int_equal(store_remove(s, "x.changes", &e), 0);
	shell("! find . | grep changes");

	shell("touch .x.changes.first d.zip/000000000001 && "
	      "ln -s ../d.zip .pieces/x.changes");
	assert_int_equal(store_remove(s, "x.changes", &e), -1);
	shell("test -e d.zip/000000000001 && rm .pieces/x.changes");
	assert_int_equal(store_remove(s, "x.changes", &e), 0);
	assert_int_equal(store_remove(s, "x.changes", &e), -1);
	assert_int_equal(e.kind, ERR_MISSING);
}

/* An unmount also leaves an empty directory at the store's path. */
static void writes_to_the_directory_that_it_opened(void **)
{
	struct buf text = BUF_INIT(BUF_MAX_LINE);
	char path[256], moved[256];
	struct err e = ERR_INIT;
	struct store *to = NULL;
	struct store_item i;
	int fd = -1;

	(void)snprintf(path, sizeof(path), "%s/d.zip", tempdir);
	(void)snprintf(moved, sizeof(moved), "%s/moved", tempdir);
	assert_int_equal(local_store_open(&to, path, &e), 0);
	assert_int_equal(rename(path, moved), 0);
	assert_int_equal(mkdir(path, 0700), 0);
	assert_int_equal(store_open(s, "a.tar.zst", &fd, &e), 0);
	assert_int_equal(store_put(to, "a.tar.zst", fd, &e), 0);
	assert_int_equal(store_stat(to, "a.tar.zst", &i, &e), 0);
	buf_puts(&text, "{}");
	assert_int_equal(to->ops->note(to, ".note", &text, &e), 0);
	assert_int_equal(rmdir(path), 0);
	buf_close(&text);
	(void)close(fd);
	store_close(to);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(lists_all_and_follows_nothing,
		                                set_up, tear_down),
		cmocka_unit_test_setup_teardown(opens_files_only, set_up,
		                                tear_down),
		cmocka_unit_test_setup_teardown(removes_only_files, set_up,
		                                tear_down),
		cmocka_unit_test_setup_teardown(pins_protect, set_up,
		                                tear_down),
		cmocka_unit_test_setup_teardown(segments_are_one_file, set_up,
		                                tear_down),
		cmocka_unit_test_setup_teardown(
			writes_to_the_directory_that_it_opened, set_up,
			tear_down),
		cmocka_unit_test(reports_a_missing_directory),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
