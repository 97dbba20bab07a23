/* launch_test.c - the syntax of units, environment files and command lines. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <stdio.h>
#include <cmocka.h>

#include "db/distro/launch.h"

static void an_env_file_is_read_as_people_save_it(void **)
{
	struct launch l = LAUNCH_INIT;

	launch_add_env_file(&l, "\xef\xbb\xbf" "ETCD_NAME=\"a b\"\r\n"
	                    "# ETCD_DATA_DIR=/no\r\n\r\n"
	                    "  export ETCD_KEY_FILE='/k' \r\nnonsense\n"
	                    "ETCD_CERT_FILE=/old\nETCD_CERT_FILE=/new");
	assert_string_equal(launch_setting(&l, "name"), "a b");
	assert_string_equal(launch_setting(&l, "data-dir"), "");
	assert_string_equal(launch_setting(&l, "key-file"), "/k");
	assert_string_equal(launch_setting(&l, "cert-file"), "/new");
	launch_clear(&l);
}

static void an_env_file_is_read_as_systemd_reads_it(void **)
{
	static const char *const cases[][2] = {
		{ "a # b  ", "a # b" }, { "\"a\" 'b'c", "abc" },
		{ "a,\\\nb", "a,b" }, { "\"a\nb\"", "a\nb" },
		{ "\"a\\\"\\$\\x\\\nb\"", "a\"$\\xb" }, { "'a\\'", "a\\" },
		{ "a\\ b\\  ", "a b " }, { "a\"b\"", "a\"b\"" }, { "", "" },
	};
	char text[80];

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct launch l = LAUNCH_INIT;

		(void)snprintf(text, sizeof(text), "ETCD_NAME = %s\n"
		               "ETCD_DATA_DIR=/next", cases[i][0]);
		launch_add_env_file(&l, text);
		assert_string_equal(launch_setting(&l, "name"), cases[i][1]);
		assert_string_equal(launch_setting(&l, "data-dir"), "/next");
		launch_clear(&l);
	}
}

static void a_drop_in_replaces_the_command_and_a_flag_wins(void **)
{
	struct launch l = LAUNCH_INIT;

	launch_add_unit(&l, "Environment=ETCD_NAME=%H \"MORE=-x 1 --y=2\"\n"
	                "Environment=ETCD_DATA_DIR=/env\n"
	                "EnvironmentFile=-/etc/default/%p\n"
	                "ExecStart=/bin/etcd --name old\n", "etcd", "m1");
	launch_add_unit(&l, "ExecStart=\nExecStart=/bin/etcd \\\n"
	                "\t'--data-dir' \\\n# comment\n'/a b' $MORE\n", "etcd",
	                "m1");
	assert_int_equal(l.commands.count, 1);
	launch_add_command(&l, l.commands.list[0]);
	assert_string_equal(l.env_files.list[0], "-/etc/default/etcd");
	assert_string_equal(launch_setting(&l, "name"), "m1");
	assert_string_equal(launch_setting(&l, "data-dir"), "/a b");
	assert_string_equal(launch_flag(&l, "x"), "1");
	assert_string_equal(launch_flag(&l, "y"), "2");
	assert_null(launch_flag(&l, "data"));
	launch_clear(&l);
}

static void the_longest_mount_translates_a_path(void **)
{
	struct launch l = LAUNCH_INIT;
	char out[PATH_MAX];

	assert_false(launch_host_path(&l, "relative", out));
	strvec_add(&l.mounts, "/data/in/=/b");
	strvec_add(&l.mounts, "/data=/a");
	assert_true(launch_host_path(&l, "/data/in/x", out));
	assert_string_equal(out, "/b/x");
	assert_true(launch_host_path(&l, "/data/inner", out));
	assert_string_equal(out, "/a/inner");
	assert_false(launch_host_path(&l, "/database", out));
	launch_clear(&l);
}

static void any_escaped_value_survives_any_line_before_it(void **)
{
	static const char alphabet[] = "a/=- \t\"'#%;{}()";
	unsigned seed = 64;

	for (int round = 0; round < 2000; round++) {
		struct buf text = BUF_INIT(BUF_MAX_LINE);
		struct launch l = LAUNCH_INIT;
		char value[13] = "";

		for (int i = 0; i < 24; i++) {
			char c = alphabet[(size_t)rand_r(&seed) %
			                  (sizeof(alphabet) - 1)];

			if (i == 12)
				buf_puts(&text, "\n--name=");
			if (i >= 12)
				value[i - 12] = c;
			buf_printf(&text, "%s%c", i >= 12 ? "\\" : "", c);
		}
		launch_add_command(&l, text.data);
		assert_string_equal(launch_setting(&l, "name"), value);
		launch_clear(&l);
		buf_close(&text);
	}
}

static void expansion_is_bounded(void **)
{
	struct launch l = LAUNCH_INIT;
	struct err e = ERR_INIT;

	strvec_set(&l.env, "A", "%*s", LAUNCH_TEXT_MAX / 2, "x");
	launch_add_command(&l, "$A$A$A");
	assert_int_equal(launch_check(&l, &e), -1);
	assert_int_equal(e.kind, ERR_LIMIT);
	launch_clear(&l);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_env_file_is_read_as_people_save_it),
		cmocka_unit_test(an_env_file_is_read_as_systemd_reads_it),
		cmocka_unit_test(
			a_drop_in_replaces_the_command_and_a_flag_wins),
		cmocka_unit_test(the_longest_mount_translates_a_path),
		cmocka_unit_test(any_escaped_value_survives_any_line_before_it),
		cmocka_unit_test(expansion_is_bounded),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
