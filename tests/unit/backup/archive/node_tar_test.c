/* node_tar_test.c - tests for node-files.tar in memory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "backup/archive/node_tar.h"
#include "tests/unit/support/tempdir.h"
#include "util/files/file.h"

static struct node_tar t = NODE_TAR_INIT;
static struct err e = ERR_INIT;

/* Parse what tar makes of these arguments. */
static int parse(const char *arguments)
{
	struct buf tar = BUF_INIT(BUF_MAX_STATE);
	char command[512];
	int rc;

	(void)snprintf(command, sizeof(command), "cd %s && { [ -d ssl ] || { "
	               "mkdir -m 700 ssl; printf old >ssl/key; chmod 640 ssl/*;"
	               "ln -s ssl pki; ln -s /pki/../ssl/key key; mkfifo pipe;"
	               "ln -s loop loop; truncate -s 2M big; ln ssl/key hard; "
	               "}; } && tar -P --no-recursion --owner 7 -cf t %s",
	               tempdir, arguments);
	assert_int_equal(system(command), 0);
	assert_int_equal(file_read(tempdir_path("t"), &tar, &e), 0);
	node_tar_clear(&t);
	rc = node_tar_parse(&t, tar.data, tar.len, &e);
	buf_close(&tar);
	return rc;
}

static void unsafe_entries_are_refused(void **)
{
	static const char *const cases[][2] = {
		{ "ssl/../ssl/key", "invalid path" },
		{ "$PWD/ssl/key", "invalid path" },
		{ "pipe", "special file" }, { "ssl/key hard", "hard link" },
		{ "--hard-dereference hard hard", "twice" },
		{ "pki pki/key", "below a link" },
		{ "pki/key pki", "entries below it" }, { "big", "1 MiB" },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		assert_int_equal(parse(cases[i][0]), -1);
		assert_non_null(strstr(ERR_TEXT(&e), cases[i][1]));
		assert_int_equal(t.count, 0);
	}
}

static void a_directory_may_be_repeated(void **)
{
	assert_int_equal(parse("ssl ssl/key ssl"), 0);
	assert_int_equal(t.count, 2);
}

static void edits_follow_links_and_survive_writing(void **)
{
	struct node_tar copy = NODE_TAR_INIT;
	struct memtar out = MEMTAR_INIT;
	const struct node_tar_file *f;

	assert_int_equal(parse("ssl ssl/key pki key loop"), 0);
	assert_null(node_tar_find(&t, "/loop"));
	assert_int_equal(node_tar_put(&t, "/pki", 0600, "", 0, &e), -1);
	assert_int_equal(node_tar_put(&t, "/key", 0600, "new", 3, &e), 0);
	assert_int_equal(node_tar_put(&t, "/pki/\303\251", 0600, "", 0, &e), 0);
	assert_int_equal(node_tar_copy(&copy, &t, &e), 0);
	assert_int_equal(node_tar_write(&copy, &out, &e), 0);
	node_tar_clear(&t);
	assert_int_equal(node_tar_parse(&t, out.tar.data, out.tar.len, &e), 0);
	f = node_tar_find(&t, "/pki/key");
	assert_string_equal(f->data.data, "new");
	assert_true(f->mode == 0640 && f->uid == 7);
	assert_int_equal(node_tar_find(&t, "/pki")->mode, 0700);

	node_tar_remove(&t, "/pki/key");
	assert_null(node_tar_find(&t, "/ssl/key"));
	node_tar_remove(&t, "/pki");
	assert_non_null(node_tar_find(&t, "/ssl/\303\251"));
	node_tar_remove(&t, "/ssl");
	assert_int_equal(t.count, 2);
	node_tar_clear(&t);
	node_tar_clear(&copy);
	memtar_clear(&out);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(unsafe_entries_are_refused),
		cmocka_unit_test(a_directory_may_be_repeated),
		cmocka_unit_test(edits_follow_links_and_survive_writing),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
