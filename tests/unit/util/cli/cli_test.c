/* cli_test.c - tests for parsing the command line and the YAML file. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "tests/unit/support/cliprog.h"
#include "util/cli/cli_yaml.h"

static void yaml(const char *text)
{
	put(file, text, strlen(text));
}

/* ---- a command line, split at spaces ---- */

struct line {
	struct cli cli;
	struct sample s;
	struct err e;
	char text[400];
	char *argv[WORDS];
	int rc;
};

static void parse(struct line *l, const char *words)
{
	int argc;

	(void)snprintf(l->text, sizeof(l->text), "test-prog %s", words);
	argc = split(l->text, l->argv);
	l->e = (struct err)ERR_INIT;
	l->rc = cli_parse(&l->cli, &program, argc, l->argv, &l->e);
	l->s = (struct sample){ .dir = NULL };
	if (l->rc == 0 && l->cli.output == CLI_RUN)
		l->rc = cli_load(&l->cli, &l->s, &l->e);
}

static void done(struct line *l)
{
	if (l->cli.target != NULL)
		cli_unload(&l->cli, &l->s);
	cli_clear(&l->cli);
}

static void assert_refused(const char *words, const char *text)
{
	struct line l;

	parse(&l, words);
	assert_int_equal(l.rc, -1);
	assert_string_equal(ERR_TEXT(&l.e), text);
	assert_int_equal(l.e.kind, ERR_USAGE);
	done(&l);
}

static void defaults_then_file_then_line(void **)
{
	struct line l;
	char words[200];

	parse(&l, "save a");
	assert_int_equal(l.rc, 0);
	assert_string_equal(l.s.dir, "/var/lib/x");
	assert_null(l.s.user);
	assert_int_equal(l.s.count, 3);
	assert_int_equal(l.s.size, 1 << 20);
	assert_int_equal(l.s.wait_ms, 300000);
	assert_int_equal(l.s.form, 1);
	assert_true(l.s.deep && !l.s.dry_run);
	done(&l);

	yaml("keep: {count: 7, size: 8KiB}\netcd:\n  user: root\n"
	     "  limits:\n    wait: 2s\ndeep: false\n");
	(void)snprintf(words, sizeof(words), "save a --config %s -n 9", file);
	parse(&l, words);
	assert_int_equal(l.rc, 0);
	assert_int_equal(l.s.count, 9);
	assert_int_equal(l.s.size, 8192);
	assert_int_equal(l.s.wait_ms, 2000);
	assert_string_equal(l.s.user, "root");
	assert_false(l.s.deep);
	assert_int_equal(l.s.form, 1);
	done(&l);

	/* The default file is read if no other is named. */
	program.config_file = file;
	parse(&l, "save a --deep=true");
	assert_int_equal(l.s.count, 7);
	assert_true(l.s.deep);
	done(&l);
	program.config_file = "/nonexistent/x.yml";
	parse(&l, "save a");
	assert_int_equal(l.rc, 0);
	assert_int_equal(l.s.count, 3);
	done(&l);
}

static void lists_of_maps_have_options_too(void **)
{
	const struct spot *s;
	struct line l;
	struct buf back = BUF_INIT(BUF_MAX_TEXT);

	program.config_file = file;
	yaml("spots:\n- {at: one, keep: {count: 7}}\n- at: two\n");
	parse(&l, "save a");
	assert_int_equal(l.rc, 0);
	assert_int_equal(l.s.spots.count, 2);
	s = l.s.spots.list;
	assert_string_equal(s[0].at, "one");
	assert_int_equal(s[0].count, 7);
	assert_string_equal(s[1].at, "two");
	assert_int_equal(s[1].count, 5);
	/* The printed configuration can be read back. */
	cli_yaml_print(&sample_file, &l.s, CLI_YAML_CURRENT, &back);
	done(&l);
	yaml(back.data);
	buf_close(&back);
	parse(&l, "save a");
	assert_int_equal(l.rc, 0);
	assert_int_equal(l.s.spots.count, 2);
	s = l.s.spots.list;
	assert_string_equal(s[1].at, "two");
	assert_int_equal(s[0].count, 7);
	done(&l);
	program.config_file = NULL;
}

static void errors_in_a_list_are_reported(void **)
{
	struct line l;

	program.config_file = file;
	yaml("spots: []\n");
	parse(&l, "save a");
	assert_int_equal(l.rc, 0);
	assert_int_equal(l.s.spots.count, 0);
	done(&l);
	yaml("spots: {at: one}\n");
	parse(&l, "save a");
	assert_non_null(strstr(ERR_TEXT(&l.e), "'spots' must be a list"));
	done(&l);
	yaml("spots:\n- {att: one}\n- {keep: {count: 10}}\n- two\n");
	parse(&l, "save a");
	assert_non_null(strstr(ERR_TEXT(&l.e), "2:4: unknown key 'att'"));
	assert_int_equal(l.cli.errors, 3);
	done(&l);
	program.config_file = NULL;
}

static void options_may_appear_anywhere(void **)
{
	struct line l;

	parse(&l, "-n 4 save --dir=/a --wait 3s one --dry-run two -d /b=c");
	assert_int_equal(l.rc, 0);
	assert_int_equal(l.s.count, 4);
	assert_string_equal(l.s.dir, "/b=c");
	assert_int_equal(l.s.wait_ms, 3000);
	assert_true(l.s.dry_run);
	assert_string_equal(l.cli.cmd->name, "save");
	assert_int_equal(l.cli.n_args, 2);
	assert_string_equal(l.cli.args[0], "one");
	assert_string_equal(l.cli.args[1], "two");
	done(&l);
	parse(&l, "save -- --dry-run -");
	assert_int_equal(l.rc, 0);
	assert_false(l.s.dry_run);
	assert_string_equal(l.cli.args[0], "--dry-run");
	assert_string_equal(l.cli.args[1], "-");
	done(&l);
	parse(&l, "-- save -n");
	assert_int_equal(l.rc, 0);
	assert_string_equal(l.cli.args[0], "-n");
	done(&l);
	parse(&l, "save x --dry-run=false --deep=false");
	assert_int_equal(l.rc, 0);
	assert_false(l.s.dry_run || l.s.deep);
	done(&l);
	/* A value may be empty.  If an option is repeated, the last wins. */
	parse(&l, "save x --user= --count 1 --count 2");
	assert_string_equal(l.s.user, "");
	assert_int_equal(l.s.count, 2);
	done(&l);
}

static void a_secret_is_masked_in_argv(void **)
{
	struct line l;

	parse(&l, "save x --secret ab --secret=cde");
	assert_int_equal(l.rc, 0);
	assert_string_equal(l.s.secret, "cde");
	assert_string_equal(l.argv[4], "**");
	assert_string_equal(l.argv[5], "--secret=***");
	done(&l);
}

static void usage_errors_are_explained(void **)
{
	static const char *const cases[][2] = {
		{ "", "a command is missing" },
		{ "--dry-run", "a command is missing" },
		{ "sav x", "unknown command 'sav', did you mean 'save'?" },
		{ "zzzzzz", "unknown command 'zzzzzz'" },
		{ "save x --cuont 3",
		  "unknown option '--cuont', did you mean '--count'?" },
		{ "save x --cuont=3",
		  "unknown option '--cuont', did you mean '--count'?" },
		{ "save x --qqqqqqqqq", "unknown option '--qqqqqqqqq'" },
		/* Only the command's own options are suggested. */
		{ "list --cuont 3", "unknown option '--cuont'" },
		{ "save x -z", "unknown option '-z'" },
		{ "save x -nx", "--count: not a number: 'x'" },
		{ "save x --help=no", "unknown option '--help'" },
		{ "save x --count", "--count needs a value" },
		{ "save x -n", "--count needs a value" },
		{ "save x --count=", "--count: not a number: ''" },
		{ "save x -n x", "--count: not a number: 'x'" },
		{ "save x -n -1", "--count: not a number: '-1'" },
		{ "save x -n +1", "--count: not a number: '+1'" },
		{ "save x -n 1x", "--count: not a number: '1x'" },
		{ "save x -n 99999999999999999999",
		  "--count: not a number: '99999999999999999999'" },
		{ "save x -n 0", "--count: '0' is out of range (1 to 10)" },
		{ "save x -n 11", "--count: '11' is out of range (1 to 10)" },
		{ "save x --size 4095",
		  "--size: '4095' is below the minimum of 4096" },
		{ "save x --wait 999ms",
		  "--wait: '999ms' is out of range (1s to 1d)" },
		{ "save x --wait 25h",
		  "--wait: '25h' is out of range (1s to 1d)" },
		{ "save x --dry-run=yes",
		  "--dry-run: 'yes' is neither true nor false" },
		{ "save x --dry-run=", "--dry-run: '' is neither true nor "
		  "false" },
		{ "save x --form=zap", "--form: 'zap' is not one of archive, "
		  "zip\nhint: did you mean 'zip'?" },
		{ "save x --form=qqqqqqq",
		  "--form: 'qqqqqqq' is not one of archive, zip" },
		{ "save x --account a",
		  "unknown option '--account', did you mean '--user'?" },
		{ "save x --user a --login b", "--login is the former name of "
		  "--user; give only one of them" },
		{ "save", "'save' needs NAME..." },
		{ "save a b c", "unexpected argument 'c' for 'save'" },
		{ "list a", "unexpected argument 'a' for 'list'" },
		{ "list -n 3", "'list' takes no option '--count'" },
		{ "list --dry-run=false",
		  "'list' takes no option '--dry-run'" },
	};

	for (size_t i = 0; i < COUNT(cases); i++)
		assert_refused(cases[i][0], cases[i][1]);
}

static void file_errors_have_positions(void **)
{
	static const struct {
		const char *yaml, *message;
	} cases[] = {
		{ "dri: x\n", ":1:1: unknown key 'dri', did you mean 'dir'?" },
		{ "keep:\n  cuont: 3\n", ":2:3: unknown key 'keep.cuont', did "
		  "you mean 'keep.count'?" },
		{ "keep:\n  qqqqqqqqqqqqq: 3\n",
		  ":2:3: unknown key 'keep.qqqqqqqqqqqqq'" },
		{ "etcd: 3\n", ":1:1: 'etcd' must be a map, such as "
		  "{user: ...}" },
		{ "keep: 11\n", ":1:1: keep: '11' is out of range (1 to 10)" },
		{ "account: x\n", ":1:1: unknown key 'account', did you mean "
		  "'etcd.user'?" },
		{ "etcd: {user: a}\nauth: {login: b}\n", ":2:8: 'auth.login' "
		  "is the former name of 'etcd.user'; set only one of them" },
		{ "spots: []\nsites: []\n", ":2:1: 'sites' is the former name "
		  "of 'spots'; set only one of them" },
		{ "spots: [{at: a, where: b}]\n", ":1:17: 'where' is the "
		  "former name of 'at'; set only one of them" },
		{ "keep: [3]\n", ":1:1: 'keep' must be a map, such as "
		  "{count: 3}" },
		{ "dir: {a: b}\n", ":1:1: 'dir' must be a single value, not a "
		  "map" },
		{ "dir: [a]\n", ":1:1: 'dir' must be a single value, not a "
		  "list" },
		{ "form: zip\nkeep:\n  count: 11\n", ":3:3: keep.count: '11' "
		  "is out of range (1 to 10)" },
		{ "deep: yes\n", ":1:1: deep: 'yes' is neither true nor "
		  "false" },
		{ "etcd:\n  limits:\n    wait: soon\n",
		  ":3:5: etcd.limits.wait: invalid duration 'soon' "
		  "(examples: 90s, 1h30m, 7d)" },
		{ "- dir\n", ":1:1: the top level must be a map" },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		char words[200], want[400];

		yaml(cases[i].yaml);
		(void)snprintf(words, sizeof(words), "save x -c %s", file);
		(void)snprintf(want, sizeof(want), "'%s'%s", file,
		               cases[i].message);
		assert_refused(words, want);
	}
}

static void overridden_keys_are_still_validated(void **)
{
	char words[200], want[400];
	struct line l;

	yaml("keep:\n  count: 99\n");
	(void)snprintf(words, sizeof(words), "save x -n 2 -c %s", file);
	(void)snprintf(want, sizeof(want), "'%s':2:3: keep.count: '99' is out "
	               "of range (1 to 10)", file);
	assert_refused(words, want);
	/* Keys without a value, and other commands' keys, are fine. */
	yaml("keep:\ndir:\netcd: {user: ~, limits: }\nform: archive\n");
	(void)snprintf(words, sizeof(words), "list -c %s", file);
	parse(&l, words);
	assert_int_equal(l.rc, 0);
	assert_string_equal(l.s.dir, "/var/lib/x");
	assert_int_equal(l.s.form, 0);
	done(&l);
	parse(&l, "save x -c /nonexistent/c.yml");
	assert_int_equal(l.rc, -1);
	assert_int_equal(l.e.kind, ERR_MISSING);
	assert_string_equal(ERR_TEXT(&l.e),
	                    "cannot open '/nonexistent/c.yml': No "
	                    "such file or directory");
	done(&l);
}

static void help_needs_no_valid_arguments(void **)
{
	static const char *const cases[] = {
		"--help", "-h", "save --help", "list a b c --help", "--version",
		"--man", "--completion", "save -h --count 3",
		"help", "help save", "version",
	};
	struct line l;

	for (size_t i = 0; i < COUNT(cases); i++) {
		parse(&l, cases[i]);
		assert_int_equal(l.rc, 0);
		assert_true(l.cli.output != CLI_RUN);
		done(&l);
	}
	assert_refused("--help --count 99",
	               "--count: '99' is out of range (1 to 10)");
}

static void the_printed_configuration_reads_back(void **)
{
	static const char strange[] = "a \"b\" \\c\t# ü: [x]'";
	struct buf first = BUF_INIT(BUF_MAX_TEXT);
	struct buf second = BUF_INIT(BUF_MAX_TEXT);
	struct line l, again;
	char words[200];

	parse(&l, "save x -n 8 --wait 1h2m3s4ms --size 5000 --form archive "
	          "--deep=false --dir /a");
	assert_int_equal(l.rc, 0);
	free(l.s.user);
	l.s.user = strdup(strange);
	cli_yaml_print(&sample_file, &l.s, CLI_YAML_CURRENT, &first);
	assert_string_equal(first.data,
		"dir: \"/a\"\n"
		"etcd:\n"
		"  user: \"a \\\"b\\\" \\\\c\\x09# ü: [x]'\"\n"
		"  limits:\n"
		"    wait: 1h2m3s4ms\n"
		"keep:\n"
		"  count: 8\n"
		"  size: 5000\n"
		"form: archive\n"
		"deep: false\n");
	yaml(first.data);
	(void)snprintf(words, sizeof(words), "save x -c %s", file);
	parse(&again, words);
	assert_int_equal(again.rc, 0);
	assert_string_equal(again.s.user, strange);
	cli_yaml_print(&sample_file, &again.s, CLI_YAML_CURRENT, &second);
	assert_string_equal(second.data, first.data);
	buf_close(&first);
	buf_close(&second);
	done(&l);
	done(&again);
}

static void former_names_are_accepted(void **)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct line l;

	program.config_file = file;
	yaml("auth: {login: a}\nkeep: 7\nsites: [{where: w}]\n");
	parse(&l, "save x");
	assert_int_equal(l.rc, 0);
	assert_string_equal(l.s.user, "a");
	assert_int_equal(l.s.count, 7);
	cli_yaml_print(&sample_file, &l.s, CLI_YAML_FORMER, &text);
	assert_non_null(strstr(text.data, "\nauth:\n  login: \"a\"\n"));
	assert_non_null(strstr(text.data, "\nsites:\n  -\n    where: \"w\""));
	buf_clear(&text);
	cli_yaml_print(&sample_file, &l.s, CLI_YAML_CURRENT, &text);
	assert_non_null(strstr(text.data, "\netcd:\n  user: \"a\"\n"));
	assert_non_null(strstr(text.data, "\nspots:\n  -\n    at: \"w\""));
	buf_close(&text);
	done(&l);
	/* Either name on the command line overrides either key. */
	parse(&l, "save x --user b");
	assert_string_equal(l.s.user, "b");
	done(&l);
	parse(&l, "save x --login c");
	assert_string_equal(l.s.user, "c");
	assert_true(cli_is_given(&l.cli, "user"));
	done(&l);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(defaults_then_file_then_line),
		TEST(former_names_are_accepted),
		TEST(lists_of_maps_have_options_too),
		TEST(errors_in_a_list_are_reported),
		TEST(options_may_appear_anywhere),
		TEST(a_secret_is_masked_in_argv),
		TEST(usage_errors_are_explained),
		TEST(file_errors_have_positions),
		TEST(overridden_keys_are_still_validated),
		TEST(help_needs_no_valid_arguments),
		TEST(the_printed_configuration_reads_back),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
