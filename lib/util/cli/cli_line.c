/* cli_line.c - splits a command line into command, options and arguments. */
#include "util/cli/cli_line.h"

#include "util/base/suggest.h"
#include "util/cli/cli_help.h"
#include "util/cli/cli_value.h"

enum { WORDS_MAX = 256, NAME_MAX_LEN = 64, COMMAND_MAX = 2 * NAME_MAX_LEN };

static bool advise(const struct cli *cli, enum cli_unknown what,
                   const char *text, struct err *e)
{
	return cli->program->advise != NULL &&
	       cli->program->advise(cli, what, text, e);
}

/* ---- options ---- */

static bool is_option(const char *word)
{
	return word[0] == '-' && word[1] != '\0';
}

static const struct cli_opt *find_in(const struct cli_program *p,
                                     const struct cli_cmd *c, const char *name)
{
	const struct cli_opt *o = cli_find_option(p, c, name);

	if (o != NULL)
		return o;
	return cli_find_option(p, cli_find_variant(p, c).on_cluster, name);
}

static const struct cli_opt *find_named(const struct cli *cli, const char *name)
{
	const struct cli_program *p = cli->program;
	const struct cli_opt *o = NULL;

	if (cli->cmd != NULL)
		o = find_in(p, cli->cmd, name);
	for (size_t i = 0; o == NULL && p->cmds[i] != NULL; i++)
		o = find_in(p, p->cmds[i], name);
	return o;
}

/* Look up "--name[=value]", "-x" or "-x[=]value", and copy the long name to
 * `name`.  The command's own option wins, since commands may use a name
 * differently. */
static const struct cli_opt *find(const struct cli *cli, const char *word,
                                  char name[NAME_MAX_LEN])
{
	const char *start = word + 1 + (word[1] == '-');
	const struct cli_opt *o;

	(void)snprintf(name, NAME_MAX_LEN, "%.*s", (int)strcspn(start, "="),
	               start);
	o = name[0] != '-' ? find_named(cli, name) : NULL;
	if (word[1] == '-')
		return o;
	name[0] = '\0';
	/* "-namespace" is a mistake, and not the namespace "amespace". */
	if (o != NULL)
		return NULL;
	o = find_named(cli, (const char[]){ '-', word[1], '\0' });
	return o != NULL && o->type == CLI_FLAG && word[2] != '\0' ? NULL : o;
}

/* Return the value within the word of a known option, or NULL. */
static char *attached_value(char *word)
{
	char *equals = strchr(word, '=');

	if (word[1] == '-')
		return equals != NULL ? equals + 1 : NULL;
	return word[2] != '\0' ? word + 2 + (word[2] == '=') : NULL;
}

static const char *guess_option(const struct cli *cli, const char *name)
{
	struct cli_opt opts[CLI_OPTIONS_MAX];
	const char *words[CLI_OPTIONS_MAX];
	size_t n = 0;

	cli_help_options(cli->program, cli->cmd, opts);
	for (const struct cli_opt *o = opts; o->name != NULL; o++) {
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

/* Only other commands have this option.  bind_word() reports that, so its value
 * is not checked. */
static bool is_foreign(const struct cli *cli, const struct cli_opt *o)
{
	return cli->cmd != NULL &&
	       find_in(cli->program, cli->cmd, o->name) != o;
}

/* `name` is the long name as it was typed, or "" for a letter. */
static int add_word(struct cli *cli, const struct cli_opt *o, const char *name,
                    const char *value, struct err *e)
{
	struct cli_word w = { .opt = o, .name = o->name };

	if (o->alias != NULL && strcmp(name, o->alias) == 0)
		w.name = o->alias;
	for (int i = 0; i < cli->n_words; i++)
		if (cli->words[i].opt == o && cli->words[i].name != w.name)
			return err_set(e, ERR_USAGE, "--%s is the former name "
			               "of --%s; give only one of them",
			               o->alias, o->name);
	if (!is_foreign(cli, o) && cli_value_set(o, NULL, value, e) < 0)
		return err_wrap(e, "--%s", w.name);
	w.value = strdup(value);
	if (w.value == NULL)
		return err_nomem(e);
	cli->words[cli->n_words++] = w;
	return 0;
}

/* Handle the options that every program has; return false for any other. */
static bool common_option(struct cli *cli, const char *word)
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
		cli->print_config = true;
		return true;
	}
	for (size_t i = 0; i < COUNT(common); i++) {
		if (strcmp(word, common[i].word) != 0)
			continue;
		if (cli->output != CLI_HELP)
			cli->output = common[i].output;
		return true;
	}
	return false;
}

/* "-o json" means --json to a command that has no --output of its own. */
static const struct cli_opt *as_json(const struct cli *cli,
                                     const struct cli_opt *o, const char *value)
{
	return is_foreign(cli, o) && strcmp(o->name, "output") == 0 &&
	       strcmp(value, "json") == 0
	       ? find_in(cli->program, cli->cmd, "json") : NULL;
}

/* Parse the option at argv[0]; return the number of words used, or -1. */
static int parse_option(struct cli *cli, int argc, char **argv, struct err *e)
{
	char name[NAME_MAX_LEN], *attached, *value;
	const struct cli_opt *o, *json;
	int rc;

	if (common_option(cli, argv[0]))
		return 1;
	o = find(cli, argv[0], name);
	if (o == NULL)
		return unknown_option(cli, argv[0], name, e);
	attached = attached_value(argv[0]);
	if (attached == NULL &&
	    (o->type == CLI_FLAG || (argc < 2 && is_foreign(cli, o))))
		return add_word(cli, o, name, "true", e) < 0 ? -1 : 1;
	if (attached == NULL && argc < 2)
		return err_set(e, ERR_USAGE, "--%s needs a value", o->name);
	value = attached != NULL ? attached : argv[1];
	json = as_json(cli, o, value);
	rc = json != NULL ? add_word(cli, json, "", "true", e)
	                  : add_word(cli, o, name, value, e);
	if (o->type == CLI_SECRET)
		(void)memset(value, '*', strlen(value));
	if (rc < 0)
		return -1;
	return attached != NULL ? 1 : 2;
}

/* ---- commands ---- */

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
	CLI_EACH_COMMAND(c, cli->program) {
		if (n == WORDS_MAX)
			break;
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
	if (cli->group != NULL || !cli_is_group(cli->program, word))
		return unknown_command(cli, name, word, e);
	cli->group = word;
	return 0;
}

/* Does the option at `word` take the next word as its value?  -1 if the option
 * is unknown. */
static int takes_next(struct cli *cli, char *word)
{
	char name[NAME_MAX_LEN];
	const struct cli_opt *o;

	if (common_option(cli, word))
		return 0;
	o = find(cli, word, name);
	if (o == NULL)
		return -1;
	return o->type != CLI_FLAG && attached_value(word) == NULL;
}

/* Find the command before parsing any option, because the meaning of an option
 * depends on it.  Return the number of words that name it, or -1. */
static int find_command(struct cli *cli, int argc, char **argv, struct err *e)
{
	bool options = true;
	int words = 0;

	for (int i = 1; i < argc && cli->cmd == NULL; i++) {
		if (options && strcmp(argv[i], "--") == 0) {
			options = false;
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

int cli_line_parse(struct cli *cli, int argc, char **argv, struct err *e)
{
	int words = find_command(cli, argc, argv, e);
	bool options = true;

	if (words < 0)
		return -1;
	for (int i = 1; i < argc; ) {
		int n = 1;

		if (options && strcmp(argv[i], "--") == 0)
			options = false;
		else if (options && is_option(argv[i]))
			n = parse_option(cli, argc - i, argv + i, e);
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
	AUTO(buf_close) struct buf names = BUF_INIT(BUF_MAX_LINE);

	if (cli->group == NULL)
		return err_set(e, ERR_USAGE, "a command is missing");
	CLI_EACH_COMMAND(c, cli->program)
		if (cli_subcommand(c, cli->group) != NULL)
			buf_printf(&names, "%s%s", names.len > 0 ? ", " : "",
			           cli_subcommand(c, cli->group));
	return err_set(e, ERR_USAGE, "'%s' needs a subcommand: %s", cli->group,
	               buf_text(&names));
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

static const struct cli_cmd *choose_target(const struct cli *cli)
{
	const struct cli_cmd *c = cli->cmd;
	const struct cli_variant v = cli_find_variant(cli->program, c);

	if (c->frozen != NULL)
		return c->targets[0];
	if (v.on_cluster != NULL && cli_typed(cli, "cluster") != NULL)
		return v.on_cluster;
	if (v.is_default == NULL || cli->print_config || !v.is_default())
		return c;
	for (int i = 0; i < cli->n_words; i++)
		if (cli_find_option(cli->program, v.on_cluster,
		                    cli->words[i].name) == NULL)
			return c;
	return v.on_cluster;
}

/* Point the word at the option of the chosen target. */
static int bind_word(const struct cli *cli, struct cli_word *w, struct err *e)
{
	const struct cli_program *p = cli->program;
	const struct cli_opt *o = cli_own_option(cli, w->name);
	const char *other = "cluster";

	if (is_foreign(cli, w->opt))
		return foreign_option(cli, w->name, e);
	if (o == NULL && cli->target == cli->cmd) {
		(void)err_set(e, ERR_USAGE, "--%s needs --cluster", w->name);
		return w->opt->otherwise == NULL ? -1
		       : err_hint(e, "%s", w->opt->otherwise);
	}
	if (o != NULL) {
		w->opt = o;
		other = p->is_legacy ? NULL : cli_first_typed(cli, o->excludes);
	}
	if (other == NULL)
		return 0;
	return err_set(e, ERR_USAGE, "--%s cannot be combined with --%s",
	               w->name, other);
}

static int check_arguments(const struct cli *cli, struct err *e)
{
	const struct cli_cmd *c = cli->cmd;

	if (cli->n_args < c->min_args)
		return err_set(e, ERR_USAGE, "'%s' needs %s", c->name, c->args);
	if (c->max_args < 0 || cli->n_args <= c->max_args)
		return 0;
	(void)err_set(e, ERR_USAGE, "unexpected argument '%s' for '%s'",
	              cli->args[c->max_args], c->name);
	(void)advise(cli, CLI_UNKNOWN_ARG, cli->args[c->max_args], e);
	return -1;
}

int cli_line_check(struct cli *cli, struct err *e)
{
	if (cli->cmd == NULL)
		return missing_command(cli, e);
	cli->target = choose_target(cli);
	for (int i = 0; i < cli->n_words; i++)
		if (bind_word(cli, &cli->words[i], e) < 0)
			return -1;
	if (check_arguments(cli, e) < 0 ||
	    (cli->cmd->choose != NULL && cli->cmd->choose(cli, e) < 0) ||
	    (cli->program->check != NULL && cli->program->check(cli, e) < 0))
		return -1;
	return cli->cmd->check != NULL ? cli->cmd->check(cli, e) : 0;
}
