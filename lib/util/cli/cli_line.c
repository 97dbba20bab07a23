/* cli_line.c - splits a command line into command, options and arguments. */
#include "util/cli/cli_line.h"

#include <stdio.h>
#include <string.h>

#include "util/base/suggest.h"
#include "util/cli/cli_value.h"

enum { WORDS_MAX = 256, NAME_MAX_LEN = 64, COMMAND_MAX = 2 * NAME_MAX_LEN };

static cli_advisor advisor;

void cli_line_set_advisor(cli_advisor a)
{
	advisor = a;
}

static _Bool advise(const struct cli *cli, enum cli_unknown what,
                    const char *text, struct err *e)
{
	return advisor != NULL && advisor(cli, what, text, e);
}

/* ---- options ---- */

static _Bool is_option(const char *word)
{
	return word[0] == '-' && word[1] != '\0';
}

static const struct cli_opt *find_letter(const struct cli_program *p,
                                         const struct cli_cmd *cmd, char letter)
{
	for (const struct cli_opt *o = p->opts; o->name != NULL; o++)
		if (o->letter == letter &&
		    (cmd == NULL || (o->cmds & cmd->bit) != 0))
			return o;
	return NULL;
}

/* Look up "--name[=value]" or "-x", and copy the long name to `name`.  The
 * command's own option wins, since commands may use a name differently. */
static const struct cli_opt *find(const struct cli *cli, const char *word,
                                  char name[NAME_MAX_LEN])
{
	const struct cli_program *p = cli->program;
	const struct cli_opt *o;

	name[0] = '\0';
	if (word[1] != '-') {
		if (word[2] != '\0')
			return NULL;
		o = find_letter(p, cli->cmd, word[1]);
		return o != NULL ? o : find_letter(p, NULL, word[1]);
	}
	(void)snprintf(name, NAME_MAX_LEN, "%.*s", (int)strcspn(word + 2, "="),
	               word + 2);
	o = cli_find_option(p, cli->cmd, name);
	return o != NULL ? o : cli_find_option(p, NULL, name);
}

static const char *guess_option(const struct cli *cli, const char *name)
{
	const char *words[WORDS_MAX];
	size_t n = 0;

	for (const struct cli_opt *o = cli->program->opts;
	     o->name != NULL && n < WORDS_MAX; o++) {
		if (!cli_shows(cli->cmd, o))
			continue;
		if (cli_has_word(o->similar, name))
			return o->name;
		words[n++] = o->name;
	}
	return suggest_word(name, words, n);
}

static int unknown_option(const struct cli *cli, const char *word,
                          const char *name, struct err *e)
{
	char option[NAME_MAX_LEN + 2];
	const char *guess = NULL;

	if (word[1] == '-') {
		(void)snprintf(option, sizeof(option), "--%s", name);
		guess = guess_option(cli, name);
	} else {
		(void)snprintf(option, sizeof(option), "%.64s", word);
	}
	(void)err_set(e, ERR_USAGE, "unknown option '%s'", option);
	if (advise(cli, CLI_UNKNOWN_OPTION, option, e) || guess == NULL)
		return -1;
	return err_set(e, ERR_USAGE, "unknown option '%s', did you mean "
	               "'--%s'?", option, guess);
}

/* `name` is the long name as it was typed, or "" for a letter. */
static int set_option(struct cli *cli, void *config, const struct cli_opt *o,
                      const char *name, const char *value, struct err *e)
{
	const struct cli_program *p = cli->program;
	struct cli_origin *origin = &cli->origins[o - p->opts];
	const char *used = o->name;
	int rc;

	if (o->alias != NULL && strcmp(name, o->alias) == 0)
		used = o->alias;
	if (origin->name != NULL && strcmp(origin->name, used) != 0)
		return err_set(e, ERR_USAGE, "--%s is the former name of --%s; "
		               "give only one of them", o->alias, o->name);
	if (p->collect != NULL)
		rc = p->collect(config, o, value, e);
	else if ((o->type == CLI_LIST || o->repeats) &&
	         origin->from == CLI_FROM_LINE)
		rc = cli_value_add(o, config, value, e);
	else
		rc = cli_value_set(o, config, value, e);
	if (rc < 0)
		return err_wrap(e, "--%s", used);
	origin->from = CLI_FROM_LINE;
	origin->name = used;
	return 0;
}

/* Handle the options that every program has; return false for any other. */
static _Bool common_option(struct cli *cli, const char *word)
{
	static const struct {
		const char *word;
		enum cli_output output;
	} common[] = {
		{ "-h", CLI_HELP }, { "--help", CLI_HELP },
		{ "--version", CLI_VERSION }, { "--man", CLI_MAN },
		{ "--completion", CLI_BASH }, { "--completion-zsh", CLI_ZSH },
		{ "--completion-fish", CLI_FISH },
		{ "--markdown", CLI_MARKDOWN },
		{ "--markdown-config", CLI_MARKDOWN_CONFIG },
	};

	if (strcmp(word, "--print-config") == 0) {
		cli->print_config = 1;
		return 1;
	}
	for (size_t i = 0; i < sizeof(common) / sizeof(common[0]); i++) {
		if (strcmp(word, common[i].word) != 0)
			continue;
		if (cli->output != CLI_HELP)
			cli->output = common[i].output;
		return 1;
	}
	return 0;
}

/* Parse the option at argv[0]; return the number of words used, or -1. */
static int parse_option(struct cli *cli, void *config, int argc, char **argv,
                        struct err *e)
{
	char name[NAME_MAX_LEN], *equals = strchr(argv[0], '='), *value;
	const struct cli_opt *o;
	int rc;

	if (common_option(cli, argv[0]))
		return 1;
	o = find(cli, argv[0], name);
	if (o == NULL)
		return unknown_option(cli, argv[0], name, e);
	if (equals == NULL && o->type == CLI_FLAG)
		return set_option(cli, config, o, name, "true", e) < 0 ? -1 : 1;
	if (equals == NULL && argc < 2)
		return err_set(e, ERR_USAGE, "--%s needs a value", o->name);
	value = equals != NULL ? equals + 1 : argv[1];
	rc = set_option(cli, config, o, name, value, e);
	if (o->type == CLI_SECRET)
		(void)memset(value, '*', strlen(value));
	if (rc < 0)
		return -1;
	return equals != NULL ? 1 : 2;
}

/* ---- commands ---- */

static _Bool is_group(const struct cli_program *p, const char *word)
{
	for (const struct cli_cmd *c = p->cmds; c->name != NULL; c++)
		if (cli_subcommand(c, word) != NULL)
			return 1;
	return 0;
}

/* Suggest a command of cli->group, or a first word if there is no group. */
static int unknown_command(const struct cli *cli, const char *name,
                           const char *word, struct err *e)
{
	char firsts[WORDS_MAX][NAME_MAX_LEN];
	const char *words[WORDS_MAX], *guess;
	size_t n = 0;

	(void)err_set(e, ERR_USAGE, "unknown command '%s'", name);
	if (advise(cli, CLI_UNKNOWN_COMMAND, name, e))
		return -1;
	for (const struct cli_cmd *c = cli->program->cmds;
	     c->name != NULL && n < WORDS_MAX; c++) {
		(void)snprintf(firsts[n], NAME_MAX_LEN, "%.*s",
		               (int)strcspn(c->name, " "), c->name);
		words[n] = cli->group != NULL ? cli_subcommand(c, cli->group)
		                              : firsts[n];
		n += words[n] != NULL;
	}
	guess = suggest_word(word, words, n);
	if (guess == NULL)
		return -1;
	if (cli->group != NULL)
		return err_set(e, ERR_USAGE, "unknown command '%s', did you "
		               "mean '%s %s'?", name, cli->group, guess);
	return err_set(e, ERR_USAGE, "unknown command '%s', did you mean "
	               "'%s'?", name, guess);
}

static int parse_command(struct cli *cli, const char *word, struct err *e)
{
	char name[COMMAND_MAX];

	if (cli->group != NULL)
		(void)snprintf(name, sizeof(name), "%.60s %.60s", cli->group,
		               word);
	else
		(void)snprintf(name, sizeof(name), "%.120s", word);
	cli->cmd = cli_find_command(cli->program, name);
	if (cli->cmd != NULL)
		return 0;
	if (cli->group != NULL || !is_group(cli->program, word))
		return unknown_command(cli, name, word, e);
	cli->group = word;
	return 0;
}

/* Does the option at `word` take the next word as its value?  -1 if the option
 * is unknown. */
static int takes_next(struct cli *cli, const char *word)
{
	char name[NAME_MAX_LEN];
	const struct cli_opt *o;

	if (common_option(cli, word))
		return 0;
	o = find(cli, word, name);
	if (o == NULL)
		return -1;
	return o->type != CLI_FLAG && strchr(word, '=') == NULL;
}

/* Find the command before parsing any option, because the meaning of an option
 * depends on it.  Return the number of words that name it, or -1. */
static int find_command(struct cli *cli, int argc, char **argv, struct err *e)
{
	_Bool options = 1;
	int words = 0;

	for (int i = 1; i < argc && cli->cmd == NULL; i++) {
		if (options && strcmp(argv[i], "--") == 0) {
			options = 0;
		} else if (options && is_option(argv[i])) {
			int skip = takes_next(cli, argv[i]);

			if (skip < 0)
				break;          /* parse_option() reports it */
			i += skip;
		} else if (words++ == 0 && strcmp(argv[i], "help") == 0) {
			cli->output = CLI_HELP;
		} else if (words == 1 && strcmp(argv[i], "version") == 0 &&
		           cli_find_command(cli->program, argv[i]) == NULL) {
			cli->output = CLI_VERSION;
		} else if (parse_command(cli, argv[i], e) < 0) {
			return -1;
		}
	}
	return words;
}

int cli_line_parse(struct cli *cli, void *config, int argc, char **argv,
                   struct err *e)
{
	int words = find_command(cli, argc, argv, e);
	_Bool options = 1;

	if (words < 0)
		return -1;
	for (int i = 1; i < argc; ) {
		int n = 1;

		if (options && strcmp(argv[i], "--") == 0)
			options = 0;
		else if (options && is_option(argv[i]))
			n = parse_option(cli, config, argc - i, argv + i, e);
		else if (words > 0)
			words--;
		else
			cli->args[cli->n_args++] = argv[i];
		if (n < 0)
			return -1;
		i += n;
	}
	return 0;
}

/* ---- checks ---- */

static int missing_command(const struct cli *cli, struct err *e)
{
	struct buf names = BUF_INIT(BUF_MAX_LINE);

	if (cli->group == NULL)
		return err_set(e, ERR_USAGE, "a command is missing");
	for (const struct cli_cmd *c = cli->program->cmds; c->name != NULL; c++)
		if (cli_subcommand(c, cli->group) != NULL)
			buf_printf(&names, "%s%s", names.len > 0 ? ", " : "",
			           cli_subcommand(c, cli->group));
	(void)err_set(e, ERR_USAGE, "'%s' needs a subcommand: %s", cli->group,
	              names.data != NULL ? names.data : "");
	buf_close(&names);
	return -1;
}

static int foreign_option(const struct cli *cli, const char *name,
                          struct err *e)
{
	char option[NAME_MAX_LEN + 2];

	(void)snprintf(option, sizeof(option), "--%s", name);
	(void)err_set(e, ERR_USAGE, "'%s' takes no option '%s'", cli->cmd->name,
	              option);
	(void)advise(cli, CLI_UNKNOWN_OPTION, option, e);
	return -1;
}

int cli_line_check(const struct cli *cli, struct err *e)
{
	const struct cli_cmd *c = cli->cmd;
	const struct cli_opt *o = cli->program->opts;

	if (c == NULL)
		return missing_command(cli, e);
	for (size_t i = 0; o[i].name != NULL; i++)
		if (cli->origins[i].from == CLI_FROM_LINE &&
		    (o[i].cmds & c->bit) == 0)
			return foreign_option(cli, cli->origins[i].name, e);
	if (cli->n_args < c->min_args)
		return err_set(e, ERR_USAGE, "'%s' needs %s", c->name, c->args);
	if (c->max_args < 0 || cli->n_args <= c->max_args)
		return 0;
	(void)err_set(e, ERR_USAGE, "unexpected argument '%s' for '%s'",
	              cli->args[c->max_args], c->name);
	(void)advise(cli, CLI_UNKNOWN_ARG, cli->args[c->max_args], e);
	return -1;
}
