/* cli_markdown.c - generates reference pages from a program's table. */
#include "util/cli/cli_help.h"

/* Does an option name start at `at`, within the text at `start`? */
static bool is_option(const char *start, const char *at)
{
	return strncmp(at, "--", 2) == 0 && islower((unsigned char)at[2]) &&
	       (at == start || strchr(" (\n", at[-1]) != NULL);
}

/* Append prose.  Option names become code spans, and lines that start with a
 * tab become a code block. */
static void append(struct buf *b, const char *text)
{
	const char *start = text;

	while (text != NULL && *text != '\0') {
		size_t n = 1;

		if (*text == '\t') {
			n = strcspn(text, "\n");
			buf_printf(b, "    %.*s", (int)n - 1, text + 1);
		} else if (is_option(start, text)) {
			while (text[n] == '-' ||
			       isalnum((unsigned char)text[n]))
				n++;
			buf_printf(b, "`%.*s`", (int)n, text);
		} else if (strchr("|<*\\", *text) != NULL) {
			buf_printf(b, "\\%c", *text);
		} else if (*text != ' ' || text[1] != ' ') {
			buf_append(b, text, 1);
		}
		text += n;
	}
}

/* Append the cells for an option's default and description. */
static void option_cells(const struct cli_opt *o, struct buf *b)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);

	if (o->dflt != NULL)
		buf_printf(b, "`%s`", o->dflt);
	buf_puts(b, " | ");
	cli_help_option(o, &text);
	append(b, text.data);
	buf_puts(b, " |\n");
}

static void command_index(const struct cli_program *p, struct buf *b)
{
	buf_puts(b, "| Command | Purpose |\n|-|-|\n");
	CLI_EACH_COMMAND(c, p) {
		buf_printf(b, "| [`%s`](#%s-", c->name, p->name);
		for (const char *at = c->name; *at != '\0'; at++)
			buf_append(b, *at == ' ' ? "-" : at, 1);
		buf_printf(b, ") | %c", toupper((unsigned char)c->help[0]));
		append(b, c->help + 1);
		buf_puts(b, " |\n");
	}
}

static void command(const struct cli_program *p, const struct cli_cmd *c,
                    struct buf *b)
{
	struct cli_opt opts[CLI_OPTIONS_MAX];
	AUTO(buf_close) struct buf about = BUF_INIT(BUF_MAX_LINE);
	const char *header = "\n| Option | Default | Description |\n|-|-|-|\n";

	buf_printf(b, "\n## %s %s\n\n", p->name, c->name);
	if (c->example != NULL)
		buf_printf(b, "```sh\n%s\n```\n\n", c->example);
	buf_printf(b, "Usage: `%s %s [OPTION...]%s%s`\n\n", p->name, c->name,
	           CLI_HELP_ARGS(c));
	cli_help_about(c, &about);
	append(b, about.data);
	if (c->alias != NULL)
		buf_printf(b, " Alias: `%s %s`.", p->name, c->alias);
	buf_puts(b, "\n");
	cli_help_options(p, c, opts);
	for (const struct cli_opt *o = opts; o->name != NULL; o++) {
		buf_printf(b, "%s| ", header);
		header = "";
		if (o->letter != 0)
			buf_printf(b, "`-%c`, ", o->letter);
		buf_printf(b, "`--%s%s%s` | ", o->name,
		           o->arg != NULL ? " " : "",
		           o->arg != NULL ? o->arg : "");
		option_cells(o, b);
	}
}

static bool is_first_alias(const struct cli_opt *list, const struct cli_opt *o)
{
	while (list->alias == NULL || strcmp(list->alias, o->alias) != 0)
		list++;
	return list == o;
}

static void option_aliases(const struct cli_program *p, struct buf *b)
{
	struct cli_opt opts[CLI_OPTIONS_MAX];

	buf_puts(b, "\n## Former option names\n\nThese names are still "
	         "accepted. Giving both names of an option is an error.\n\n"
	         "| Former name | Current name |\n|-|-|\n");
	cli_help_options(p, NULL, opts);
	for (const struct cli_opt *o = opts; o->name != NULL; o++)
		if (o->alias != NULL && is_first_alias(opts, o))
			buf_printf(b, "| `--%s` | `--%s` |\n", o->alias,
			           o->name);
}

static void exit_codes(struct buf *b)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);

	buf_puts(b, "\n## Exit codes\n\n| Code | Meaning |\n|-|-|\n");
	for (int code = 0; code <= CLI_HELP_EXIT_MAX; code++) {
		buf_clear(&text);
		if (cli_help_exit(code, &text))
			buf_printf(b, "| %d | %s |\n", code, text.data);
	}
}

static void sections(const struct cli_section *s, struct buf *b)
{
	for (; s != NULL && s->title != NULL; s++) {
		buf_printf(b, "\n## %c", s->title[0]);
		for (const char *c = s->title + 1; *c != '\0'; c++)
			buf_printf(b, "%c", tolower((unsigned char)*c));
		buf_puts(b, "\n\n");
		append(b, s->text);
		buf_puts(b, "\n");
	}
}

void cli_markdown_commands(const struct cli_program *p, struct buf *b)
{
	command_index(p, b);
	CLI_EACH_COMMAND(c, p)
		command(p, c, b);
	exit_codes(b);
	sections(p->sections, b);
	option_aliases(p, b);
}

static const char *type_name(const struct cli_opt *o)
{
	static const char *const names[] = {
		[CLI_FLAG] = "boolean", [CLI_TEXT] = "string",
		[CLI_PATH] = "path", [CLI_SECRET] = "string",
		[CLI_LIST] = "list", [CLI_COUNT] = "integer",
		[CLI_SIZE] = "size", [CLI_SPAN] = "duration",
		[CLI_CHOICE] = "string",
	};

	return names[o->type];
}

static void keys(const struct cli_opt *o, bool have_options, struct buf *b)
{
	if (have_options)
		buf_puts(b, "| Key | Option | Type | Default | Description |\n"
		         "|-|-|-|-|-|\n");
	else
		buf_puts(b, "| Key | Type | Default | Description |\n"
		         "|-|-|-|-|\n");
	for (; o->name != NULL; o++) {
		if (o->yaml == NULL)
			continue;
		buf_printf(b, "| `%s` | ", o->yaml);
		if (have_options && o->hidden)
			buf_puts(b, "| ");
		else if (have_options)
			buf_printf(b, "`--%s` | ", o->name);
		buf_printf(b, "%s | ", type_name(o));
		option_cells(o, b);
	}
}

/* `table` is the key of the enclosing list, or NULL. */
static void key_aliases(const struct cli_opt *o, const char *table,
                        struct buf *b)
{
	for (; o->name != NULL; o++) {
		if (o->yaml_alias == NULL)
			continue;
		buf_printf(b, "| `%s` | `%s`", o->yaml_alias, o->yaml);
		if (table != NULL)
			buf_printf(b, " in `%s`", table);
		buf_puts(b, " |\n");
	}
}

void cli_markdown_config(const struct cli_program *p, struct buf *b)
{
	const struct cli_file *s = cli_help_file(p);
	struct cli_opt opts[CLI_OPTIONS_MAX];
	const struct cli_table *t;

	if (s == NULL)
		return;
	buf_puts(b, "## Keys\n\n");
	cli_list_table(s->group->opts, opts);
	keys(opts, true, b);
	for (t = s->tables; t != NULL && t->key != NULL; t++) {
		buf_printf(b, "\n## %s\n\n`%s` is a list of maps: ", t->key,
		           t->key);
		append(b, t->help);
		buf_puts(b, ".\n\n");
		keys(t->opts, false, b);
	}
	buf_puts(b, "\n## Former key names\n\nThese names are still accepted. "
	         "Setting both names of a key is an error.\n\n"
	         "| Former name | Current name |\n|-|-|\n");
	key_aliases(opts, NULL, b);
	for (t = s->tables; t != NULL && t->key != NULL; t++) {
		if (t->alias != NULL)
			buf_printf(b, "| `%s` | `%s` |\n", t->alias, t->key);
		key_aliases(t->opts, t->key, b);
	}
}
