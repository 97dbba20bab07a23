/* cli_extension.c - adds options and values to the command line. */
#include "util/cli/cli_extension.h"

#include <assert.h>

#include "util/cli/cli_help.h"
#include "util/cli/cli_line.h"

static const struct cli_extension *extension;
static int first_implied = INT_MAX;     /* index of a word */

void cli_extension_set(const struct cli_extension *x)
{
	extension = x;
}

int cli_extension_add(struct cli *cli, const char *name, const char *value,
                      struct err *e)
{
	const struct cli_opt *o = cli_find_option(cli->program, cli->cmd, name);
	struct cli_word *all;

	if (o == NULL || value == NULL || cli_typed(cli, name) != NULL)
		return 0;
	all = reallocarray(cli->words, (size_t)cli->n_words + 2, sizeof(*all));
	if (all == NULL)
		return err_nomem(e);
	cli->words = all;
	all[cli->n_words] = (struct cli_word){ o, o->name, strdup(value) };
	if (all[cli->n_words].value == NULL)
		return err_nomem(e);
	all[++cli->n_words] = (struct cli_word){ .opt = NULL };
	return 0;
}

void cli_extension_imply(const struct cli *cli)
{
	first_implied = cli->n_words;
}

bool cli_extension_is_implied(const struct cli *cli, const char *name)
{
	for (int i = first_implied; i < cli->n_words; i++)
		if (strcmp(cli->words[i].opt->name, name) == 0)
			return true;
	return false;
}

void cli_extension_list(struct cli_opt list[CLI_OPTIONS_MAX])
{
	ptrdiff_t count = cli_help_first(list, "") - list;

	for (size_t i = 0; extension != NULL && extension->options[i].with;
	     i++) {
		const struct cli_extension_option *o = &extension->options[i];

		if (cli_help_first(list, o->with)->name == NULL ||
		    cli_help_first(list, o->opt.name)->name != NULL)
			continue;
		assert(count + 1 < CLI_OPTIONS_MAX);
		list[count] = o->opt;
		list[count++].row = &o->opt;
		list[count].name = NULL;
	}
}

int cli_extension_check(struct cli *cli, struct err *e)
{
	first_implied = INT_MAX;
	if (extension == NULL || cli->cmd == NULL)
		return cli_line_check(cli, e);
	if (extension->complete(cli, e) < 0 || cli_line_check(cli, e) < 0)
		return -1;
	return extension->begin(cli, e);
}
