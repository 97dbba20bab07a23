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

static const struct cli_program *const programs[] = {
	&commands_program, &legacy_snapshotd, &legacy_restore,
	&legacy_provision, &legacy_rke, NULL,
};

static const struct cli_opt *option(const char *command, const char *name)
{
	const struct cli_program *p = &commands_program;
	const struct cli_cmd *c = cli_find_command(p, command);

	assert_non_null(c);
	return cli_find_option(p, &c->handler, name);
}

/* --output is a format for `get`, as in kubectl, and a file for `rescue`.  Both
 * take a value, so the command can be found before its options are known. */
static bool is_compatible(const struct cli_opt *a, const struct cli_opt *b)
{
	if (strcmp(a->name, "output") == 0)
		return a->type != CLI_FLAG && b->type != CLI_FLAG;
	return a->type == b->type;
}

static void names_and_letters_have_one_meaning(void **state)
{
	struct cli_opt all[CLI_OPTIONS_MAX];

	(void)state;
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

static size_t count_id(const struct cli_schema *s, const char *id)
{
	size_t n = 0;

	for (const struct cli_opt *o = s->opts; o->name != NULL; o++)
		n += strcmp(o->id != NULL ? o->id : o->name, id) == 0;
	return n;
}

/* cli_next_option() aborts on a misspelled ID. */
static void assert_handler(const struct cli_program *p,
                           const struct cli_handler *h)
{
	const struct cli_opt *o;

	for (size_t at = 0; (o = cli_next_option(p, h, &at)) != NULL; ) {
		assert_ptr_equal(cli_find_option(p, h, o->name), o);
		if (o->same_as != NULL)
			assert_int_equal(count_id(h->schema, o->same_as), 1);
	}
	for (o = h->schema->opts; o->name != NULL; o++)
		if (count_id(h->schema, o->id != NULL ? o->id : o->name) != 1)
			fail_msg("--%s needs an ID", o->name);
	assert_true(o - h->schema->opts < CLI_OPTIONS_MAX);
}

static void assert_command(const struct cli_program *p, const struct cli_cmd *c)
{
	const struct cli_handler *last =
		c->on_cluster.run != NULL ? &c->on_cluster : &c->handler;

	assert_handler(p, &c->handler);
	assert_handler(p, last);
	if (c->operand != NULL)
		assert_int_equal(count_id(last->schema, c->operand), 1);
	if (c->implies != NULL)
		assert_int_equal(count_id(last->schema, c->implies), 1);
}

static void every_id_names_one_option(void **state)
{
	(void)state;
	for (size_t i = 0; programs[i] != NULL; i++)
		for (const struct cli_cmd *c = programs[i]->cmds;
		     c->name != NULL; c++)
			assert_command(programs[i], c);
}

static void lifeboat_offers_every_option(void **state)
{
	struct cli_opt all[CLI_OPTIONS_MAX];

	(void)state;
	cli_help_options(&commands_program, NULL, all);
	for (const struct cli_cmd *c = commands_program.cmds; c->name; c++)
		/* "snapshot" is an argument there, and "check" a command. */
		for (const struct cli_opt *o = c->handler.schema->opts;
		     o->name != NULL; o++)
			if (!o->hidden &&
			    !cli_has_word("snapshot check", o->name) &&
			    cli_help_first(all, o->name)->name == NULL)
				fail_msg("--%s is missing", o->name);
}

static void snapshots_are_located_by_the_same_options(void **state)
{
	static const char *const commands[] = {
		"ls", "get", "diff", "log", "undelete", "restore data-dir",
		"restore cluster", "restore rebuild", "snapshot info",
		"snapshot extract", "snapshot fetch", "snapshot verify",
		"snapshot pin", "cert recover", "snapshot list",
		"snapshot export", "snapshot drill", "rescue",
	};

	(void)state;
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
	for (const struct cli_cmd *c = p->cmds; c->name != NULL; c++) {
		assert_true(p->is_legacy || strstr(c->example, c->name));
		cli_help_command(p, c, &page);
		assert_page(p, &page);
	}
	buf_close(&page);
}

static void help_pages_start_with_an_example(void **state)
{
	(void)state;
	for (size_t i = 0; programs[i] != NULL; i++)
		assert_pages(programs[i]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(names_and_letters_have_one_meaning),
		cmocka_unit_test(every_id_names_one_option),
		cmocka_unit_test(lifeboat_offers_every_option),
		cmocka_unit_test(snapshots_are_located_by_the_same_options),
		cmocka_unit_test(help_pages_start_with_an_example),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
