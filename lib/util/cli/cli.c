/* cli.c - combines the command line, the configuration file and the
 * environment, and runs the selected command. */
#include "util/cli/cli.h"

#include <assert.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/resource.h>
#include <unistd.h>

#include "util/base/env.h"
#include "util/base/escape.h"
#include "util/base/interrupt.h"
#include "util/base/shell_quote.h"
#include "util/base/str.h"
#include "util/base/version.h"
#include "util/cli/cli_completion.h"
#include "util/cli/cli_help.h"
#include "util/cli/cli_hint.h"
#include "util/cli/cli_line.h"
#include "util/cli/cli_man.h"
#include "util/cli/cli_markdown.h"
#include "util/cli/cli_timeouts.h"
#include "util/cli/cli_value.h"
#include "util/cli/cli_yaml.h"

/* Messages name its program.  It is NULL outside cli_main(). */
static const struct cli *running;

/* ---- lookups ---- */

static bool is_named(const char *name, const char *alias, const char *word)
{
	return strcmp(name, word) == 0 ||
	       (alias != NULL && strcmp(alias, word) == 0);
}

static const struct cli_opt *find_id(const struct cli_opt *o, const char *id,
                                     size_t len)
{
	for (; o != NULL && o->name != NULL; o++) {
		const char *own = cli_option_id(o);

		if (strncmp(own, id, len) == 0 && own[len] == '\0')
			return o;
	}
	return NULL;
}

const struct cli_opt *cli_next_option(const struct cli_program *p,
                                      const struct cli_handler *h, size_t *at)
{
	const char *id = h->options != NULL ? h->options + *at : "";
	const size_t len = strcspn(id, " ");
	const struct cli_opt *o = find_id(p->opts, id, len);

	if (id[0] == '\0')
		return NULL;
	*at += len + strspn(id + len, " ");
	if (o == NULL)
		o = find_id(h->schema->opts, id, len);
	assert(o != NULL);
	return o;
}

const struct cli_opt *cli_find_option(const struct cli_program *p,
                                      const struct cli_handler *h,
                                      const char *name)
{
	const bool is_letter = name[0] == '-' && strlen(name) == 2;
	const struct cli_opt *o;

	for (size_t at = 0; (o = cli_next_option(p, h, &at)) != NULL; )
		if (is_letter ? o->letter == name[1]
		              : is_named(o->name, o->alias, name))
			return o;
	return NULL;
}

const struct cli_cmd *cli_find_command(const struct cli_program *p,
                                       const char *name)
{
	for (const struct cli_cmd *c = p->cmds; c->name != NULL; c++)
		if (is_named(c->name, c->alias, name))
			return c;
	return NULL;
}

const struct cli_group *cli_find_group(const struct cli_program *p,
                                       const struct cli_opt *o)
{
	for (const struct cli_group *g = p->groups;
	     g != NULL && g->title != NULL; g++)
		if (cli_has_word(g->options, cli_option_id(o)))
			return g;
	return NULL;
}

const char *cli_subcommand(const struct cli_cmd *cmd, const char *group)
{
	size_t len = strlen(group);

	if (strncmp(cmd->name, group, len) != 0 || cmd->name[len] != ' ')
		return NULL;
	return cmd->name + len + 1;
}

bool cli_has_word(const char *list, const char *word)
{
	return list != NULL && str_list_has(list, " ", word);
}

/* Return the index of an option in the handler's schema, or -1. */
static ptrdiff_t find_field(const struct cli *cli, const char *id)
{
	const struct cli_opt *opts =
		cli->handler != NULL ? cli->handler->schema->opts : NULL;
	const struct cli_opt *o = find_id(opts, id, strlen(id));

	return o != NULL ? o - opts : -1;
}

bool cli_is_given(const struct cli *cli, const char *name)
{
	const ptrdiff_t i = find_field(cli, name);

	return i >= 0 && cli->origins[i].from != CLI_FROM_DEFAULT;
}

void cli_repeat_word(const struct cli_word *w, struct buf *out)
{
	buf_printf(out, " --%s", w->opt->name);
	if (w->opt->type == CLI_FLAG && strcmp(w->value, "true") == 0)
		return;
	buf_puts(out, w->opt->type == CLI_FLAG ? "=" : " ");
	shell_quote(out, w->value);
}

void cli_repeat_options(const struct cli *cli, const char *except,
                        struct buf *out)
{
	for (int i = 0; i < cli->n_words; i++)
		if (cli->words[i].opt->type != CLI_SECRET &&
		    !cli_has_word(except, cli->words[i].opt->name))
			cli_repeat_word(&cli->words[i], out);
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
	if (cli->words == NULL || cli->args == NULL)
		return err_nomem(e);
	if (cli_line_parse(cli, argc, argv, e) < 0)
		return -1;
	return cli->output == CLI_RUN ? cli_line_check(cli, e) : 0;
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
	buf_close(&cli->more);
	cli->words = NULL;
	cli->args = NULL;
}

/* ---- the settings ---- */

static int store(struct cli *cli, void *config, const char *id,
                 const char *value, struct err *e)
{
	const struct cli_opt *opts = cli->handler->schema->opts;
	const ptrdiff_t i = find_field(cli, id);

	assert(i >= 0);
	if ((opts[i].type == CLI_LIST || opts[i].repeats) &&
	    cli->origins[i].from == CLI_FROM_LINE)
		return cli_value_add(&opts[i], config, value, e);
	cli->origins[i].from = CLI_FROM_LINE;
	return cli_value_set(&opts[i], config, value, e);
}

static int read_line(struct cli *cli, void *config, struct err *e)
{
	const struct cli_cmd *c = cli->cmd;

	for (int i = 0; i < cli->n_words; i++) {
		const struct cli_word *w = &cli->words[i];
		const char *id = cli_option_id(w->opt);

		if (find_id(cli->program->opts, id, strlen(id)) != NULL)
			id = w->opt->same_as;
		if (id != NULL && store(cli, config, id, w->value, e) < 0)
			return err_wrap(e, "--%s", w->name);
	}
	if (c->implies != NULL && store(cli, config, c->implies, "true", e) < 0)
		return -1;
	if (c->operand != NULL && cli->n_args > 0 &&
	    find_field(cli, c->operand) >= 0)
		return store(cli, config, c->operand, cli->args[0], e);
	return 0;
}

static void read_env(struct cli *cli, void *config, const struct cli_env *v)
{
	for (; v != NULL && v->name != NULL; v++) {
		const ptrdiff_t i = find_field(cli, v->option);
		const char *text = env_get(v->name);
		struct err e = ERR_INIT;

		if (i < 0 || text == NULL || cli_is_given(cli, v->option))
			continue;
		cli->origins[i].from = CLI_FROM_ENV;
		cli->origins[i].variable = v->name;
		if (cli_value_set(&cli->handler->schema->opts[i], config, text,
		                  &e) < 0)
			cli_refuse(cli, v->option, &e);
	}
}

int cli_load(struct cli *cli, void *config, struct err *e)
{
	const struct cli_schema *s = cli->handler->schema;

	(void)memset(config, 0, s->size);
	(void)memset(cli->origins, 0, sizeof(cli->origins));
	buf_clear(&cli->more);
	cli->errors = 0;
	cli->file = NULL;
	if (cli_value_defaults(s->opts, config, e) < 0 ||
	    read_line(cli, config, e) < 0 ||
	    (s->find_file != NULL && s->find_file(cli, e) < 0) ||
	    (cli->file != NULL && cli_yaml_read(cli, cli->file, config, e) < 0))
		return -1;
	read_env(cli, config, cli->program->env);
	read_env(cli, config, s->env);
	if (s->finish != NULL)
		s->finish(cli, config);
	if (cli->errors == 0)
		return 0;
	*e = cli->first;
	return -1;
}

void cli_unload(const struct cli *cli, void *config)
{
	const struct cli_table *t = cli->handler->schema->tables;

	cli_value_clear_all(cli->handler->schema->opts, config);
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
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	char shown[ESCAPE_LINES_MAX];

	(void)fflush(stdout);
	(void)fprintf(stderr, "%s%s: %s\n", overwrite ? "\r" : "",
	              program_name(),
	              escape_lines(cli_hint_complete(running, ERR_TEXT(e),
	                                             &text), shown));
	buf_close(&text);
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
		cli_yaml_print(cli->handler->schema, config, p->is_legacy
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
		buf_printf(b, "%s %s\n", p->name, LIFEBOAT_VERSION);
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
	struct buf b = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;
	int code = 0;

	generate(cli, config, &b);
	if (buf_check(&b, &e) < 0)
		code = cli_fail(&e);
	else if (b.data != NULL)
		(void)fwrite(b.data, 1, b.len, stdout);
	buf_close(&b);
	return code;
}

/* ---- main ---- */

/* Databases are memory-mapped, so a read error arrives as SIGBUS. */
static void on_bus_error(int number)
{
	static const char text[] =
		"a file was truncated while it was being read, or its disk is "
		"failing\nhint: " ERR_READ_HINT "\n";

	(void)number;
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

static int run(struct cli *cli)
{
	const struct cli_handler *h = cli->handler;
	void *config = malloc(h->schema->size);
	struct err e = ERR_INIT;
	int code;

	if (config == NULL) {
		(void)err_nomem(&e);
		return cli_fail(&e);
	}
	if (h->schema->set_signals != NULL)
		h->schema->set_signals();
	if (cli_load(cli, config, &e) < 0) {
		code = cli_fail(&e);
		if (cli->more.len > 0)
			(void)fputs(cli->more.data, stderr);
	} else if (cli->print_config) {
		code = print_output(cli, config);
	} else {
		cli_timeouts_apply(cli);
		code = h->run(config, cli->n_args, cli->args);
	}
	cli_unload(cli, config);
	free(config);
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
