/* frontend.c - derives a front end's option table and runs its commands. */
#include "lifeboat/frontend.h"

#include <assert.h>
#include <string.h>

#include "util/cli/cli_value.h"

enum { COMMANDS_MAX = 64, OPTIONS_MAX = 256 };

static struct {
	const struct frontend *frontend;
	struct cli_program program;
	struct cli_cmd cmds[COMMANDS_MAX + 1];
	struct cli_opt opts[OPTIONS_MAX + 1];
	size_t n_opts;
} built;

/* ---- deriving the table ---- */

/* Return the first backend option with this name, or NULL. Former names
 * (aliases) do not match. */
static const struct cli_opt *find_in_backends(const char *name)
{
	for (enum backend b = BACKEND_FIRST; b < BACKEND_END; b++)
		for (const struct cli_opt *o = backend_program(b)->opts;
		     o->name != NULL; o++)
			if (strcmp(o->name, name) == 0)
				return o;
	return NULL;
}

/* Return the row that describes the option `name` of a command, or NULL if the
 * command has no such option. */
static const struct cli_opt *resolve(const struct frontend_command *c,
                                     const char *name, const char **condition)
{
	const struct cli_opt *o = built.frontend->opts;

	*condition = NULL;
	if (cli_has_word(c->own, name)) {
		while (o->name != NULL && strcmp(o->name, name) != 0)
			o++;
		return o->name != NULL ? o : find_in_backends(name);
	}
	if (cli_has_word(c->borrowed, name))
		return find_in_backends(name);
	o = backend_option(&c->route, name);
	if (o != NULL)
		return o;
	*condition = "with --cluster";
	return backend_option(&c->cluster_route, name);
}

static _Bool is_same_text(const char *a, const char *b)
{
	return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

/* Add the option to the command whose bit is `bit`. Commands share one table
 * entry if its help text, default and condition are the same. */
static void add_option(const struct cli_opt *source, const char *condition,
                       uint64_t bit)
{
	struct cli_opt *o = built.opts;

	for (; o->name != NULL; o++)
		if (strcmp(o->name, source->name) == 0 &&
		    strcmp(o->help, source->help) == 0 &&
		    is_same_text(o->dflt, source->dflt) &&
		    is_same_text(o->condition, condition)) {
			o->cmds |= bit;
			return;
		}
	assert(built.n_opts < OPTIONS_MAX);
	built.n_opts++;
	*o = *source;
	o->cmds = bit;
	o->condition = condition;
	/* Drop an alias or a short form that means something else in another
	 * command, so that each has only one meaning in the front end. */
	if (o->alias != NULL && find_in_backends(o->alias) != NULL)
		o->alias = NULL;
	if (cli_has_word("name data-dir", o->name))
		o->letter = 0;
}

static void add_options(const struct cli_opt *table)
{
	const struct frontend_command *commands = built.frontend->commands;

	for (const struct cli_opt *o = table; o->name != NULL; o++) {
		for (size_t i = 0; commands[i].cmd.name != NULL; i++) {
			const char *condition;

			if (resolve(&commands[i], o->name, &condition) == o)
				add_option(o, condition, built.cmds[i].bit);
		}
	}
}

/* ---- running a command ---- */

/* Values are checked here as well as in the backend, because a command may
 * interpret them, or download a snapshot, before it calls the backend. */
static int collect(void *config, const struct cli_opt *o, const char *value,
                   struct err *e)
{
	struct invocation *inv = config;
	struct cli_opt scratch = *o;
	union {
		_Bool flag;
		int choice;
		uint64_t count;
		int64_t span;
	} parsed;

	scratch.offset = 0;
	if (!cli_value_is_text(o) &&
	    cli_value_set(&scratch, &parsed, value, e) < 0)
		return -1;
	invocation_add(inv, o->name, value);
	return inv->out_of_memory ? err_nomem(e) : 0;
}

static void select_command(struct cli *cli, void *config)
{
	struct invocation *inv = config;

	inv->command = &built.frontend->commands[cli->cmd - built.cmds];
	inv->print_config = cli->print_config;
}

static int run_command(void *config, int argc, char **argv)
{
	struct invocation *inv = config;
	const struct frontend_command *c = inv->command;
	int code;

	inv->argc = argc;
	inv->argv = argv;
	if (inv->print_config && (c->route.backend != BACKEND_SNAPSHOTD ||
	                          invocation_get(inv, "cluster") != NULL))
		return invocation_refuse("--print-config applies only to "
		                         "commands that are configured by "
		                         "snapshotd.yml");
	code = built.frontend->prepare(inv);
	if (code != 0)
		return code;
	return c->run != NULL ? c->run(inv) : invocation_run(inv, &c->route);
}

static void add_command(const struct frontend_command *c, size_t i)
{
	const struct cli_cmd *backend = backend_command(&c->route);
	struct cli_cmd *cmd = &built.cmds[i];

	assert(i < COMMANDS_MAX);
	*cmd = c->cmd;
	cmd->bit = UINT64_C(1) << i;
	cmd->run = run_command;
	cmd->no_config = c->route.backend != BACKEND_SNAPSHOTD;
	if (cmd->args == NULL)
		cmd->args = "";
	if (cmd->help == NULL && backend != NULL)
		cmd->help = backend->help;
	if (cmd->text == NULL && backend != NULL)
		cmd->text = backend->text;
}

const struct cli_program *frontend_build(const struct frontend *f)
{
	(void)memset(&built, 0, sizeof(built));
	built.frontend = f;
	for (size_t i = 0; f->commands[i].cmd.name != NULL; i++)
		add_command(&f->commands[i], i);
	add_options(f->opts);
	for (enum backend b = BACKEND_FIRST; b < BACKEND_END; b++)
		add_options(backend_program(b)->opts);
	built.program = f->program;
	built.program.opts = built.opts;
	built.program.cmds = built.cmds;
	built.program.config_size = sizeof(struct invocation);
	built.program.collect = collect;
	built.program.validate = select_command;
	if (f->program.config_file != NULL)
		built.program.tables =
			backend_program(BACKEND_SNAPSHOTD)->tables;
	return &built.program;
}

const struct cli_program *frontend_program(void)
{
	return &built.program;
}

int frontend_main(const struct frontend *f, int argc, char **argv)
{
	struct invocation inv = { .command = NULL };
	int code = cli_main(frontend_build(f), &inv, argc, argv);

	invocation_clear(&inv);
	return code;
}
