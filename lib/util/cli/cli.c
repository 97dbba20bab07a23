/* cli.c - combines the command line, the configuration file and the
 * environment, and runs the selected command. */
#include "util/cli/cli.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "util/base/env.h"
#include "util/base/escape.h"
#include "util/base/interrupt.h"
#include "util/base/str.h"
#include "util/base/version.h"
#include "util/cli/cli_completion.h"
#include "util/cli/cli_help.h"
#include "util/cli/cli_line.h"
#include "util/cli/cli_man.h"
#include "util/cli/cli_markdown.h"
#include "util/cli/cli_timeouts.h"
#include "util/cli/cli_value.h"
#include "util/cli/cli_yaml.h"

/* The command line as the user typed it, and the one that is being run.  They
 * differ when a front end has translated it.  NULL outside cli_main(). */
static const struct cli *typed, *running;

/* ---- lookups ---- */

static _Bool is_named(const char *name, const char *alias, const char *word)
{
	return strcmp(name, word) == 0 ||
	       (alias != NULL && strcmp(alias, word) == 0);
}

const struct cli_opt *cli_find_option(const struct cli_program *p,
                                      const struct cli_cmd *cmd,
                                      const char *name)
{
	for (const struct cli_opt *o = p->opts; o->name != NULL; o++)
		if ((cmd == NULL || (o->cmds & cmd->bit) != 0) &&
		    is_named(o->name, o->alias, name))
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

_Bool cli_shows(const struct cli_cmd *cmd, const struct cli_opt *o)
{
	return !o->hidden && (cmd == NULL || (o->cmds & cmd->bit) != 0);
}

const char *cli_subcommand(const struct cli_cmd *cmd, const char *group)
{
	size_t len = strlen(group);

	if (strncmp(cmd->name, group, len) != 0 || cmd->name[len] != ' ')
		return NULL;
	return cmd->name + len + 1;
}

_Bool cli_has_word(const char *list, const char *word)
{
	return list != NULL && str_list_has(list, " ", word);
}

static struct cli_origin *find_origin(const struct cli *cli, const char *name)
{
	const struct cli_opt *o = cli_find_option(cli->program, NULL, name);

	return o != NULL ? &cli->origins[o - cli->program->opts] : NULL;
}

_Bool cli_is_given(const struct cli *cli, const char *name)
{
	const struct cli_origin *origin = find_origin(cli, name);

	return origin != NULL && origin->from != CLI_FROM_DEFAULT;
}

/* ---- the configuration ---- */

static int read_file(struct cli *cli, void *config, struct err *e)
{
	const struct cli_program *p = cli->program;
	char *const *named = (char *const *)(void *)((char *)config +
	                                             p->config_offset);
	const char *path = *named;

	if (path == NULL && p->config_env != NULL)
		path = env_get(p->config_env);
	if (path == NULL && p->config_file != NULL &&
	    access(p->config_file, F_OK) == 0)
		path = p->config_file;
	if (path == NULL)
		return 0;
	cli->file = path;
	return cli_yaml_read(cli, path, config, e);
}

static void read_env(struct cli *cli, void *config)
{
	const struct cli_program *p = cli->program;

	for (const struct cli_env *v = p->env; v != NULL && v->name != NULL;
	     v++) {
		const struct cli_opt *o = cli_find_option(p, NULL, v->option);
		const char *text = env_get(v->name);
		struct err e = ERR_INIT;

		if (o == NULL || text == NULL || cli_is_given(cli, v->option))
			continue;
		cli->origins[o - p->opts].from = CLI_FROM_ENV;
		if (cli_value_set(o, config, text, &e) < 0)
			cli_refuse(cli, v->option, &e);
	}
}

static int read_config(struct cli *cli, void *config, struct err *e)
{
	const struct cli_program *p = cli->program;

	if (p->collect == NULL) {
		if (read_file(cli, config, e) < 0)
			return -1;
		read_env(cli, config);
	}
	if (p->validate != NULL)
		p->validate(cli, config);
	if (cli->errors == 0)
		return 0;
	*e = cli->first;
	return -1;
}

int cli_parse(struct cli *cli, const struct cli_program *p, void *config,
              int argc, char **argv, struct err *e)
{
	size_t count = 0;

	while (p->opts[count].name != NULL)
		count++;
	*cli = (struct cli){ .program = p, .more = BUF_INIT(BUF_MAX_TEXT) };
	(void)memset(config, 0, p->config_size);
	cli->origins = calloc(count + 1, sizeof(*cli->origins));
	cli->args = calloc((size_t)argc + 1, sizeof(*cli->args));
	if (cli->origins == NULL || cli->args == NULL)
		return err_nomem(e);
	if (p->collect == NULL && cli_value_defaults(p->opts, config, e) < 0)
		return -1;
	if (cli_line_parse(cli, config, argc, argv, e) < 0)
		return -1;
	if (cli->output != CLI_RUN)
		return 0;
	if (cli_line_check(cli, e) < 0)
		return -1;
	return read_config(cli, config, e);
}

static void clear_tables(const struct cli_table *t, void *config)
{
	for (; t != NULL && t->key != NULL; t++) {
		struct cli_rows *rows = cli_value_rows(t, config);

		for (size_t i = 0; i < rows->count; i++)
			cli_value_clear_all(t->opts, (char *)rows->list +
			                    i * t->size);
		free(rows->list);
		*rows = (struct cli_rows){ .list = NULL };
	}
}

void cli_clear(struct cli *cli, void *config)
{
	if (cli->program->collect == NULL) {
		cli_value_clear_all(cli->program->opts, config);
		clear_tables(cli->program->tables, config);
	}
	free(cli->origins);
	free(cli->args);
	buf_close(&cli->more);
	cli->origins = NULL;
	cli->args = NULL;
}

/* ---- errors ---- */

static const char *variable(const struct cli *cli, const char *option)
{
	const struct cli_env *v = cli->program->env;

	while (strcmp(v->option, option) != 0)
		v++;
	return v->name;
}

void cli_refuse(struct cli *cli, const char *name, const struct err *e)
{
	const struct cli_origin *origin = find_origin(cli, name);
	const struct cli *named = typed != NULL ? typed : cli;
	struct err located = *e;

	located.kind = ERR_USAGE;
	if (origin != NULL && origin->line != 0)
		(void)err_wrap(&located, "'%.200s':%u:%u", cli->file,
		               origin->line, origin->column);
	else if (origin != NULL && origin->from == CLI_FROM_ENV)
		(void)err_wrap(&located, "%s", variable(cli, name));
	if (cli->errors++ == 0)
		cli->first = located;
	else
		buf_printf(&cli->more, "%s: %s\n", named->program->name,
		           located.text);
}

void cli_notice(const char *line)
{
	(void)fprintf(stderr, "%s: %s\n",
	              typed != NULL ? typed->program->name : "lifeboat", line);
}

int cli_fail(const struct err *e)
{
	/* Overwrite the "^C" that the terminal has echoed. */
	_Bool overwrite = e->kind == ERR_STOPPED && isatty(STDERR_FILENO);
	char shown[ESCAPE_LINES_MAX];

	(void)fflush(stdout);
	(void)fprintf(stderr, "%s%s: %s\n", overwrite ? "\r" : "",
	              typed != NULL ? typed->program->name : "lifeboat",
	              escape_lines(e->text, shown));
	if (running != NULL && cli_timeouts_helps(running->program, e))
		(void)fprintf(stderr, "hint: on slow machines, --" CLI_TIMEOUTS
		              " N waits N times as long\n");
	return err_exit_code(e->kind);
}

int cli_fail_usage(const struct err *e)
{
	int code = cli_fail(e);
	const char *command;

	if (typed == NULL || e->kind != ERR_USAGE ||
	    strstr(e->text, "hint: ") != NULL)
		return code;
	command = typed->cmd != NULL ? typed->cmd->name : typed->group;
	if (command == NULL)
		(void)fprintf(stderr, "hint: see '%s --help'\n",
		              typed->program->name);
	else
		(void)fprintf(stderr, "hint: see '%s %s --help'\n",
		              typed->program->name, command);
	return code;
}

static int parse_failed(const struct cli *cli, const struct err *e)
{
	int code;

	if (cli->errors == 0 && cli->file == NULL)
		return cli_fail_usage(e);
	code = cli_fail(e);
	if (cli->more.len > 0)
		(void)fputs(cli->more.data, stderr);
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
		/* For --print-config, a backend that is run under its own name
		 * prints the former key names, because existing scripts parse
		 * them. */
		cli_yaml_print(p, config, cli == typed ? CLI_YAML_FORMER
		               : CLI_YAML_CURRENT, b);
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

static int run(struct cli *cli, const struct cli_program *p, void *config,
               int argc, char **argv)
{
	struct err e = ERR_INIT;

	if (cli_parse(cli, p, config, argc, argv, &e) < 0)
		return parse_failed(cli, &e);
	if (cli->output != CLI_RUN || (cli->print_config && p->collect == NULL))
		return print_output(cli, config);
	if (p->collect == NULL)
		cli_timeouts_apply(p, config);
	return cli->cmd->run(config, cli->n_args, cli->args);
}

int cli_main(const struct cli_program *p, void *config, int argc, char **argv)
{
	const struct rlimit no_core = { 0, 0 };
	const struct cli *caller = running;
	struct cli cli = { .program = p };
	int code;

	running = &cli;
	if (caller == NULL) {
		typed = &cli;
		(void)setrlimit(RLIMIT_CORE, &no_core);
		(void)signal(SIGBUS, on_bus_error);
		raise_file_limit();
		interrupt_report(p->name);
	}
	code = run(&cli, p, config, argc, argv);
	cli_clear(&cli, config);
	/* Check ferror() too: after a failed write, fflush() may succeed
	 * because nothing is left to flush. */
	if ((fflush(stdout) != 0 || ferror(stdout)) && code == 0) {
		(void)fprintf(stderr, "%s: cannot write to standard output\n",
		              typed->program->name);
		code = 1;
	}
	running = caller;
	if (caller == NULL)
		typed = NULL;
	return code;
}
