/* cli.c - combines the command line, the configuration file and the
 * environment, and runs the selected command. */
#include "util/cli/cli.h"

#include <assert.h>
#include <sys/resource.h>

#include "util/base/commit.h"
#include "util/base/env.h"
#include "util/base/interrupt.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/base/version.h"
#include "util/cli/cli_extension.h"
#include "util/cli/cli_help.h"
#include "util/cli/cli_hint.h"
#include "util/cli/cli_line.h"
#include "util/cli/cli_timeouts.h"
#include "util/cli/cli_value.h"
#include "util/cli/cli_yaml.h"

/* Messages name its program.  It is NULL outside cli_main(). */
static const struct cli *running;

/* ---- lists of options ---- */

static bool is_in_part(const struct cli_opt *row, const struct cli_opt *o)
{
	return row->part_size == 0 ||
	       (o->offset >= row->part_offset &&
	        o->offset < row->part_offset + row->part_size);
}

/* Keep those of a group's options that `row` embeds; return their number. */
static size_t embed(const struct cli_opt *row, struct cli_opt *list)
{
	size_t count = 0;

	for (struct cli_opt *o = list; o->name != NULL; o++) {
		if (!is_in_part(row, o))
			continue;
		o->offset += row->offset;
		o->unlisted |= row->unlisted;
		list[count++] = *o;
	}
	return count;
}

static size_t expand(const struct cli_opt *row, struct cli_opt *out,
                     size_t room)
{
	size_t count = 0;

	for (; row != NULL && row->name != NULL; row++) {
		if (row->group != NULL) {
			(void)expand(row->group->opts, out + count,
			             room - count);
			count += embed(row, out + count);
		} else if (row->part_size > 0) {
			for (size_t i = 0; i < count; i++)
				out[i].unlisted |= is_in_part(row, &out[i]);
		} else {
			assert(count + 1 < room);
			out[count] = *row;
			out[count++].row = row;
		}
	}
	out[count].name = NULL;
	return count;
}

void cli_list_table(const struct cli_opt *table,
                    struct cli_opt out[CLI_OPTIONS_MAX])
{
	(void)expand(table, out, CLI_OPTIONS_MAX);
}

void cli_list_all(const struct cli_cmd *c, struct cli_opt out[CLI_OPTIONS_MAX])
{
	const size_t count = expand(c->opts, out, CLI_OPTIONS_MAX);

	if (c->file == NULL) {
		for (size_t i = 0; i < count; i++)
			out[i].yaml = NULL;
		return;
	}
	(void)expand(c->file->group->opts, out + count,
	             CLI_OPTIONS_MAX - count);
	for (struct cli_opt *o = out + count; o->name != NULL; o++)
		o->unlisted = true;
}

/* Append the options in `list` that `c` accepts, and that `out` lacks. */
static void add_accepted(const struct cli_cmd *c, const struct cli_opt *list,
                         struct cli_opt *out)
{
	struct cli_opt *end = out;

	while (end->name != NULL)
		end++;
	for (const struct cli_opt *o = list; o->name != NULL; o++) {
		const bool accepts = c->frozen != NULL
			? cli_has_word(c->frozen, o->name) : !o->unlisted;

		if (accepts && cli_help_first(out, o->name) == end) {
			*end++ = *o;
			end->name = NULL;
		}
	}
}

void cli_list_accepted(const struct cli_program *p, const struct cli_cmd *c,
                       struct cli_opt out[CLI_OPTIONS_MAX])
{
	struct cli_opt all[CLI_OPTIONS_MAX];

	out[0].name = NULL;
	if (c == NULL)
		return;
	if (c->frozen != NULL)
		cli_list_table(p->opts, all);
	else
		cli_list_all(c, all);
	add_accepted(c, all, out);
	for (size_t i = 0; i < CLI_TARGETS_MAX && c->targets[i] != NULL; i++) {
		cli_list_all(c->targets[i], all);
		add_accepted(c, all, out);
	}
	cli_extension_list(out);
}

/* ---- lookups ---- */

static bool is_named(const char *name, const char *alias, const char *word)
{
	return strcmp(name, word) == 0 ||
	       (alias != NULL && strcmp(alias, word) == 0);
}

const struct cli_opt *cli_find_option(const struct cli_program *p,
                                      const struct cli_cmd *c,
                                      const char *name)
{
	const bool is_letter = name[0] == '-' && strlen(name) == 2;
	struct cli_opt opts[CLI_OPTIONS_MAX];

	cli_list_accepted(p, c, opts);
	for (const struct cli_opt *o = opts; o->name != NULL; o++)
		if (is_letter ? o->letter == name[1]
		              : is_named(o->name, o->alias, name))
			return o->row;
	return NULL;
}

const struct cli_opt *cli_own_option(const struct cli *cli, const char *name)
{
	const bool is_frozen = cli->cmd != NULL && cli->cmd->frozen != NULL;

	return cli_find_option(cli->program, is_frozen ? cli->cmd : cli->target,
	                       name);
}

const struct cli_cmd *cli_find_command(const struct cli_program *p,
                                       const char *name)
{
	CLI_EACH_COMMAND(c, p)
		if (is_named(c->name, c->alias, name))
			return c;
	return NULL;
}

struct cli_variant cli_find_variant(const struct cli_program *p,
                                    const struct cli_cmd *c)
{
	for (const struct cli_variant *v = p->variants;
	     v != NULL && v->cmd != NULL; v++)
		if (v->cmd == c)
			return *v;
	return (struct cli_variant){ .cmd = NULL };
}

const char *cli_subcommand(const struct cli_cmd *cmd, const char *group)
{
	size_t len = strlen(group);

	if (strncmp(cmd->name, group, len) != 0 || cmd->name[len] != ' ')
		return NULL;
	return cmd->name + len + 1;
}

bool cli_is_group(const struct cli_program *p, const char *word)
{
	CLI_EACH_COMMAND(c, p)
		if (cli_subcommand(c, word) != NULL)
			return true;
	return false;
}

bool cli_has_word(const char *list, const char *word)
{
	return list != NULL && str_list_has(list, " ", word);
}

/* Return the index of an option in cli->opts, or -1. */
static ptrdiff_t find_field(const struct cli *cli, const char *name)
{
	for (ptrdiff_t i = 0; cli->opts != NULL && cli->opts[i].name != NULL;
	     i++)
		if (strcmp(cli->opts[i].name, name) == 0)
			return i;
	return -1;
}

bool cli_is_given(const struct cli *cli, const char *name)
{
	const ptrdiff_t i = find_field(cli, name);

	return i >= 0 && cli->origins[i].from != CLI_FROM_DEFAULT;
}

const char *cli_typed(const struct cli *cli, const char *name)
{
	for (int i = cli->n_words; i-- > 0; )
		if (strcmp(cli->words[i].opt->name, name) == 0)
			return cli->words[i].value;
	return NULL;
}

const char *cli_first_typed(const struct cli *cli, const char *names)
{
	for (int i = 0; i < cli->n_words; i++) {
		const struct cli_opt *o = cli->words[i].opt;
		const char *unset = o->type == CLI_CHOICE ? o->dflt : NULL;

		if (o->type == CLI_FLAG)
			unset = "false";
		if (cli_has_word(names, o->name) &&
		    (unset == NULL ||
		     strcasecmp(cli_typed(cli, o->name), unset) != 0))
			return o->name;
	}
	return NULL;
}

/* ---- the command line ---- */

int cli_parse(struct cli *cli, const struct cli_program *p, int argc,
              char **argv, struct err *e)
{
	*cli = (struct cli){ .program = p, .more = BUF_INIT(BUF_MAX_TEXT) };
	cli->words = calloc((size_t)argc + 1, sizeof(*cli->words));
	cli->args = calloc((size_t)argc + 1, sizeof(*cli->args));
	cli->opts = calloc(CLI_OPTIONS_MAX, sizeof(*cli->opts));
	if (cli->words == NULL || cli->args == NULL || cli->opts == NULL)
		return err_nomem(e);
	if (cli_line_parse(cli, argc, argv, e) < 0)
		return -1;
	if (cli->output != CLI_RUN)
		return 0;
	if (cli_extension_check(cli, e) < 0)
		return -1;
	cli_list_all(cli->target, cli->opts);
	return 0;
}

void cli_clear(struct cli *cli)
{
	while (cli->n_words > 0) {
		char *value = cli->words[--cli->n_words].value;

		explicit_bzero(value, strlen(value));
		free(value);
	}
	free(cli->words);
	free(cli->args);
	free(cli->opts);
	buf_close(&cli->more);
	cli->words = NULL;
	cli->args = NULL;
	cli->opts = NULL;
}

/* ---- the values ---- */

static const char *field_name(const struct cli_opt *o)
{
	return o->same_as != NULL ? o->same_as : o->name;
}

static int store(struct cli *cli, void *config, const char *name,
                 const char *value, struct err *e)
{
	const ptrdiff_t i = find_field(cli, name);

	if (i < 0)
		return 0;
	if ((cli->opts[i].type == CLI_LIST || cli->opts[i].repeats) &&
	    cli->origins[i].from == CLI_FROM_LINE)
		return cli_value_add(&cli->opts[i], config, value, e);
	cli->origins[i].from = CLI_FROM_LINE;
	return cli_value_set(&cli->opts[i], config, value, e);
}

int cli_set(struct cli *cli, const char *name, const char *value, struct err *e)
{
	assert(find_field(cli, name) >= 0);
	return store(cli, cli->options, name, value, e);
}

static int read_line(struct cli *cli, void *config, struct err *e)
{
	const struct cli_cmd *c = cli->cmd;

	for (int i = 0; i < cli->n_words; i++) {
		const struct cli_word *w = &cli->words[i];

		if (store(cli, config, field_name(w->opt), w->value, e) < 0)
			return err_wrap(e, "--%s", w->name);
	}
	if (c->implies != NULL && store(cli, config, c->implies, "true", e) < 0)
		return -1;
	if (c->operand != NULL && cli->n_args > 0)
		return store(cli, config, c->operand, cli->args[0], e);
	return 0;
}

/* A variable applies unless it is empty, or the option is already set. */
static void read_env(struct cli *cli, void *config, const struct cli_opt *o)
{
	for (; o != NULL && o->name != NULL; o++) {
		const char *text = o->env != NULL ? env_get(o->env) : NULL;
		const ptrdiff_t i = find_field(cli, field_name(o));
		struct err e = ERR_INIT;

		if (i < 0 || text == NULL || cli_is_given(cli, field_name(o)))
			continue;
		cli->origins[i].from = CLI_FROM_ENV;
		cli->origins[i].variable = o->env;
		if (cli_value_set(&cli->opts[i], config, text, &e) < 0)
			cli_refuse(cli, field_name(o), &e);
	}
}

static void finish(struct cli *cli, const struct cli_group *g, char *values)
{
	for (const struct cli_opt *o = g->opts; o != NULL && o->name != NULL;
	     o++)
		if (o->group != NULL)
			finish(cli, o->group, values + o->offset);
	if (g->finish != NULL)
		g->finish(cli, values);
}

int cli_load(struct cli *cli, void *config, struct err *e)
{
	const struct cli_cmd *c = cli->target;

	(void)memset(config, 0, c->size);
	(void)memset(cli->origins, 0, sizeof(cli->origins));
	buf_clear(&cli->more);
	cli->errors = 0;
	cli->file = NULL;
	if (cli_value_defaults(cli->opts, config, e) < 0 ||
	    read_line(cli, config, e) < 0 ||
	    (c->file != NULL && c->file->find(cli, e) < 0) ||
	    (cli->file != NULL && cli_yaml_read(cli, cli->file, config, e) < 0))
		return -1;
	read_env(cli, config, cli->program->opts);
	read_env(cli, config, cli->opts);
	finish(cli, &(struct cli_group){ .opts = c->opts }, config);
	if (c->file != NULL)
		finish(cli, c->file->group, config);
	if (c->validate != NULL)
		c->validate(cli, config);
	if (cli->errors == 0)
		return 0;
	return err_copy(e, &cli->first);
}

void cli_unload(const struct cli *cli, void *config)
{
	const struct cli_file *file = cli->target->file;
	const struct cli_table *t = file != NULL ? file->tables : NULL;

	cli_value_clear_all(cli->opts, config);
	for (; t != NULL && t->key != NULL; t++) {
		struct cli_rows *rows = cli_value_rows(t, config);

		for (size_t i = 0; i < rows->count; i++)
			cli_value_clear_all(t->opts, (char *)rows->list +
			                    i * t->size);
		free(rows->list);
		*rows = (struct cli_rows){ .list = NULL };
	}
}

/* ---- errors ---- */

static const char *program_name(void)
{
	return running != NULL ? running->program->name : "lifeboat";
}

void cli_refuse(struct cli *cli, const char *name, const struct err *e)
{
	const ptrdiff_t i = find_field(cli, name);
	struct err located = *e;

	located.kind = ERR_USAGE;
	if (i >= 0 && cli->origins[i].line != 0)
		(void)err_wrap(&located, "'%.200s':%u:%u", cli->file,
		               cli->origins[i].line, cli->origins[i].column);
	else if (i >= 0 && cli->origins[i].from == CLI_FROM_ENV)
		(void)err_wrap(&located, "%s", cli->origins[i].variable);
	if (cli->errors++ == 0)
		cli->first = located;
	else
		buf_printf(&cli->more, "%s: %s\n", cli->program->name,
		           ERR_TEXT(&located));
}

void cli_notice(const char *line)
{
	(void)fprintf(stderr, "%s: %s\n", program_name(), line);
}

int cli_fail(const struct err *e)
{
	/* Overwrite the "^C" that the terminal has echoed. */
	bool overwrite = e->kind == ERR_STOPPED && isatty(STDERR_FILENO);
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);

	(void)fflush(stdout);
	(void)fprintf(stderr, "%s%s: %s\n", overwrite ? "\r" : "",
	              program_name(),
	              SHOWN_LINES(cli_hint_complete(running, ERR_TEXT(e),
	                                            &text)));
	if (running != NULL && cli_timeouts_helps(running, e))
		(void)fprintf(stderr, "hint: on slow machines, --" CLI_TIMEOUTS
		              " N waits N times as long\n");
	return err_exit_code(e->kind);
}

int cli_fail_usage(const struct err *e)
{
	int code = cli_fail(e);
	const char *command;

	if (running == NULL || e->kind != ERR_USAGE || err_has_hint(e))
		return code;
	command = running->cmd != NULL ? running->cmd->name : running->group;
	if (command == NULL)
		(void)fprintf(stderr, "hint: see '%s --help'\n",
		              program_name());
	else
		(void)fprintf(stderr, "hint: see '%s %s --help'\n",
		              program_name(), command);
	return code;
}

/* ---- output ---- */

int cli_print(struct buf *text, struct err *e)
{
	int rc = buf_check(text, e);

	if (rc == 0)
		(void)printf("%s%s", text->data, text->len > 0 &&
		             text->data[text->len - 1] == '\n' ? "" : "\n");
	buf_close(text);
	return rc;
}

static void generate(const struct cli *cli, const void *config, struct buf *b)
{
	const struct cli_program *p = cli->program;

	switch (cli->output) {
	case CLI_RUN:
		if (cli->target->file != NULL)
			cli_yaml_print(cli->target->file, config, p->is_legacy
			               ? CLI_YAML_FORMER : CLI_YAML_CURRENT, b);
		break;
	case CLI_HELP:
		if (cli->cmd != NULL)
			cli_help_command(p, cli->cmd, b);
		else if (cli->group != NULL)
			cli_help_group(p, cli->group, b);
		else
			cli_help_program(p, b);
		break;
	case CLI_VERSION:
		buf_printf(b, "%s %s (commit %s)\n", p->name, LIFEBOAT_VERSION,
		           commit_id());
		break;
	case CLI_MAN:
		cli_man_page(p, b);
		break;
	case CLI_BASH:
		cli_completion_bash(p, b);
		break;
	case CLI_ZSH:
		cli_completion_zsh(p, b);
		break;
	case CLI_FISH:
		cli_completion_fish(p, b);
		break;
	case CLI_MARKDOWN:
		cli_markdown_commands(p, b);
		break;
	case CLI_MARKDOWN_CONFIG:
		cli_markdown_config(p, b);
		break;
	}
}

static int print_output(const struct cli *cli, const void *config)
{
	AUTO(buf_close) struct buf b = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;

	generate(cli, config, &b);
	if (buf_check(&b, &e) < 0)
		return cli_fail(&e);
	if (b.data != NULL)
		(void)fwrite(b.data, 1, b.len, stdout);
	return 0;
}

/* ---- main ---- */

/* Databases are memory-mapped, so a read error arrives as SIGBUS. */
static void on_bus_error(int)
{
	static const char text[] =
		"a file was truncated while it was being read, or its disk is "
		"failing\nhint: " ERR_READ_HINT "\n";

	(void)!write(STDERR_FILENO, text, sizeof(text) - 1);
	_exit(1);
}

/* The usual soft limit of 1024 open files is too low for connections to a
 * cluster of 200 hosts. Child processes inherit the higher limit. */
static void raise_file_limit(void)
{
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
		files.rlim_cur = files.rlim_max;
		(void)setrlimit(RLIMIT_NOFILE, &files);
	}
}

/* Call the command's function, and report its error. */
static int call(struct cli *cli)
{
	const bool is_wrapped = cli->cmd->frozen != NULL &&
	                        cli->cmd->run != NULL;
	const struct cli_cmd *c = is_wrapped ? cli->cmd : cli->target;
	struct err e = ERR_INIT;
	const int code = c->run(cli, &e);

	return code < 0 ? cli_fail(&e) : code;
}

static int run(struct cli *cli)
{
	const struct cli_cmd *c = cli->target;
	AUTO_FREE void *config = malloc(c->size > 0 ? c->size : 1);
	struct err e = ERR_INIT;
	int code;

	if (config == NULL) {
		(void)err_nomem(&e);
		return cli_fail(&e);
	}
	if (c->file != NULL && c->file->set_signals != NULL)
		c->file->set_signals();
	if (cli_load(cli, config, &e) < 0) {
		code = cli_fail(&e);
		if (cli->more.len > 0)
			(void)fputs(cli->more.data, stderr);
	} else if (cli->print_config) {
		code = print_output(cli, config);
	} else {
		cli_timeouts_apply(cli);
		cli->options = config;
		code = call(cli);
	}
	cli_unload(cli, config);
	return code;
}

int cli_main(const struct cli_program *p, int argc, char **argv)
{
	const struct rlimit no_core = { 0, 0 };
	struct cli cli = { .program = p };
	struct err e = ERR_INIT;
	int code;

	running = &cli;
	(void)setrlimit(RLIMIT_CORE, &no_core);
	(void)signal(SIGBUS, on_bus_error);
	raise_file_limit();
	interrupt_report(p->name);
	if (cli_parse(&cli, p, argc, argv, &e) < 0)
		code = cli_fail_usage(&e);
	else if (cli.output != CLI_RUN)
		code = print_output(&cli, NULL);
	else
		code = run(&cli);
	cli_clear(&cli);
	/* Check ferror() too: after a failed write, fflush() may succeed
	 * because nothing is left to flush. */
	if ((fflush(stdout) != 0 || ferror(stdout)) && code == 0) {
		cli_notice("cannot write to standard output");
		code = 1;
	}
	running = NULL;
	return code;
}
