/* commands_test.c - tests for the tables of commands and options. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "lifeboat/commands.h"
#include "lifeboat/legacy.h"
#include "util/cli/cli_help.h"
#include "util/cli/cli_hint.h"

static const struct cli_program *const programs[] = {
	&commands_program, &legacy_snapshotd, &legacy_restore,
	&legacy_provision, &legacy_rke, NULL,
};

static const struct cli_opt *option(const char *command, const char *name)
{
	const struct cli_program *p = &commands_program;
	const struct cli_cmd *c = cli_find_command(p, command);

	assert_non_null(c);
	return cli_find_option(p, c, name);
}

/* --output is a format for `get`, as in kubectl, and a file for `rescue`.  Both
 * take a value, so the command can be found before its options are known. */
static bool is_compatible(const struct cli_opt *a, const struct cli_opt *b)
{
	if (strcmp(a->name, "output") == 0)
		return a->type != CLI_FLAG && b->type != CLI_FLAG;
	return a->type == b->type;
}

static void names_and_letters_have_one_meaning(void **)
{
	struct cli_opt all[CLI_OPTIONS_MAX];

	cli_help_options(&commands_program, NULL, all);
	for (const struct cli_opt *a = all; a->name != NULL; a++) {
		for (const struct cli_opt *b = all; b < a; b++) {
			bool same = strcmp(a->name, b->name) == 0;

			if (same && !is_compatible(a, b))
				fail_msg("--%s has two types", a->name);
			if (!same && a->letter != 0 && a->letter == b->letter)
				fail_msg("-%c has two meanings", a->letter);
		}
		if (a->alias != NULL)
			assert_null(cli_help_first(all, a->alias)->name);
	}
	assert_int_equal(option("ls", "namespace")->letter, 'n');
	assert_int_equal(option("snapshot save", "name")->letter, 0);
	assert_string_equal(option("restore cluster", "config")->name,
	                    "config");
	assert_int_equal(option("get", "output")->type, CLI_CHOICE);
	assert_int_equal(option("rescue", "output")->type, CLI_PATH);
	assert_ptr_equal(option("rescue", "output-file"),
	                 option("rescue", "output"));
	assert_null(option("cluster up", "config"));
	assert_null(option("restore cluster", "snapshot"));
	assert_null(option("restore cluster", "explicit-target"));
}

/* Does `c`, or a command that runs in its place, have a field for this? */
static bool has_field(const struct cli_program *p, const struct cli_cmd *c,
                      const char *name)
{
	struct cli_opt all[CLI_OPTIONS_MAX];

	if (c == NULL)
		return false;
	cli_list_all(c, all);
	return cli_help_first(all, name)->name != NULL ||
	       has_field(p, c->targets[0], name) ||
	       has_field(p, cli_find_variant(p, c).on_cluster, name);
}

static void assert_names(const struct cli_program *p, const struct cli_cmd *c)
{
	char names[1024], *rest = names, *name;

	assert_true(c->operand == NULL || has_field(p, c, c->operand));
	assert_true(c->implies == NULL || has_field(p, c, c->implies));
	STR_COPY(names, c->frozen != NULL ? c->frozen : "");
	while ((name = strtok_r(rest, " ", &rest)) != NULL) {
		const struct cli_opt *o = cli_find_option(p, c, name);

		/* RKE's restore passes --name on by itself. */
		if (o == NULL || (o->same_as != NULL && c->run == NULL &&
		                  !has_field(p, c, o->same_as)))
			fail_msg("%s %s has lost --%s", p->name, c->name, name);
	}
}

static void every_name_in_a_command_is_an_option(void **)
{
	for (size_t i = 0; programs[i] != NULL; i++)
		CLI_EACH_COMMAND(c, programs[i])
			assert_names(programs[i], c);
}

/* A shared option may exclude one that only some of its commands have. */
static bool share_a_command(const struct cli_opt *o, const char *name)
{
	CLI_EACH_COMMAND(c, &commands_program) {
		const struct cli_opt *own = option(c->name, o->name);
		const struct cli_opt *other = option(c->name, name);

		if (own != NULL && own->excludes == o->excludes &&
		    other != NULL && strcmp(other->name, name) == 0)
			return true;
	}
	return false;
}

static size_t count_exclusions(const struct cli_cmd *c)
{
	struct cli_opt all[CLI_OPTIONS_MAX];
	size_t count = 0;

	cli_list_all(c, all);
	for (const struct cli_opt *o = all; o->name != NULL; o++) {
		char names[1024], *rest = names, *name;

		STR_COPY(names, o->excludes != NULL ? o->excludes : "");
		for (; (name = strtok_r(rest, " ", &rest)) != NULL; count++)
			if (cli_find_option(&commands_program, c,
			                    name) == NULL &&
			    !share_a_command(o, name))
				fail_msg("--%s excludes the unknown --%s",
				         o->name, name);
	}
	return count;
}

static void every_excluded_name_is_an_option(void **)
{
	size_t count = 0;

	CLI_EACH_COMMAND(c, &commands_program)
		count += count_exclusions(c);
	for (const struct cli_variant *v = commands_program.variants;
	     v->cmd != NULL; v++)
		count += count_exclusions(v->on_cluster);
	assert_true(count > 0);
}

/* A row has two offsets if the settings are not the first member. */
static void assert_layout(const struct cli_cmd *c)
{
	struct cli_opt all[CLI_OPTIONS_MAX];

	cli_list_all(c, all);
	for (const struct cli_opt *a = all; a->name != NULL; a++) {
		assert_true(a->offset < c->size);
		for (const struct cli_opt *b = all; b < a; b++)
			if (a->row == b->row)
				assert_int_equal(a->offset, b->offset);
	}
}

static void options_fit_their_struct(void **)
{
	CLI_EACH_COMMAND(c, &commands_program)
		assert_layout(c);
	for (const struct cli_variant *v = commands_program.variants;
	     v->cmd != NULL; v++)
		assert_layout(v->on_cluster);
}

static void commands_replace_and_omit_shared_options(void **)
{
	assert_int_equal(option("ls", "ssh")->topic, CLI_SOURCE);
	assert_int_equal(option("restore cluster", "ssh")->topic, CLI_OWN);
	assert_ptr_equal(option("log", "timeline"), option("ls", "timeline"));
	assert_null(option("log", "revision"));
	assert_non_null(option("snapshot prune", "keep-daily"));
	assert_null(option("snapshot prune", "interval"));
	assert_null(option("daemon run", "ping-url"));
}

static void hints_repeat_only_the_requested_options(void **)
{
	char line[] = "lifeboat,restore,cluster,-d,a b,--secret-key=s,--s3,"
	              "--abort,--json=false,-i,k1,-i,k2,--at,10m";
	AUTO(buf_close) struct buf out = BUF_INIT(BUF_MAX_LINE);
	char *argv[16], *rest = line;
	struct err e = ERR_INIT;
	struct cli cli;
	int argc = 0;

	while (rest != NULL)
		argv[argc++] = strsep(&rest, ",");
	assert_int_equal(cli_parse(&cli, &commands_program, argc, argv, &e), 0);
	cli_hint_repeat(&cli, CLI_SOURCE | CLI_KEYS | CLI_BUCKET, "json", &out);
	assert_string_equal(out.data, " --dir 'a b' --s3 --json=false "
	                    "--identity k1 --identity k2");
	cli_clear(&cli);
}

static void snapshots_are_located_by_the_same_options(void **)
{
	static const char *const commands[] = {
		"ls", "get", "diff", "log", "undelete", "restore data-dir",
		"restore cluster", "restore rebuild", "snapshot info",
		"snapshot extract", "snapshot fetch", "snapshot verify",
		"snapshot pin", "cert recover", "snapshot list",
		"snapshot export", "snapshot drill", "rescue",
	};

	for (size_t i = 0; i < COUNT(commands); i++) {
		assert_non_null(option(commands[i], "dir"));
		assert_non_null(option(commands[i], "config"));
		assert_non_null(option(commands[i], "destination"));
		if (strstr("restore rebuild, snapshot pin", commands[i]))
			continue;
		assert_non_null(option(commands[i], "ssh"));
		assert_non_null(option(commands[i], "accept-new-hosts"));
	}
}

static void assert_page(const struct cli_program *p, struct buf *page)
{
	if (!p->is_legacy)
		assert_memory_equal(page->data, "example:\n  ", 11);
	for (const char *line = page->data; *line != '\0';
	     line += strcspn(line, "\n") + 1)
		if (strcspn(line, "\n") > 80)
			fail_msg("line too long: %.80s", line);
	buf_clear(page);
}

static void assert_pages(const struct cli_program *p)
{
	struct buf page = BUF_INIT(BUF_MAX_TEXT);

	cli_help_program(p, &page);
	assert_page(p, &page);
	CLI_EACH_COMMAND(c, p) {
		assert_true(p->is_legacy || strstr(c->example, c->name));
		cli_help_command(p, c, &page);
		assert_page(p, &page);
	}
	buf_close(&page);
}

static void help_pages_start_with_an_example(void **)
{
	for (size_t i = 0; programs[i] != NULL; i++)
		assert_pages(programs[i]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(names_and_letters_have_one_meaning),
		cmocka_unit_test(every_name_in_a_command_is_an_option),
		cmocka_unit_test(every_excluded_name_is_an_option),
		cmocka_unit_test(options_fit_their_struct),
		cmocka_unit_test(commands_replace_and_omit_shared_options),
		cmocka_unit_test(hints_repeat_only_the_requested_options),
		cmocka_unit_test(snapshots_are_located_by_the_same_options),
		cmocka_unit_test(help_pages_start_with_an_example),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
