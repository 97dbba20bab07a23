/* cli_completion.c - generates completion scripts for bash, zsh and fish. */
#include "util/cli/cli_help.h"

enum { WORD_MAX = 64 };

/* Copy the first word of a command's name.  Return false if an earlier
 * command has the same one. */
static bool first_word(const struct cli_program *p, const struct cli_cmd *c,
                       char out[WORD_MAX])
{
	(void)snprintf(out, WORD_MAX, "%.*s", (int)strcspn(c->name, " "),
	               c->name);
	for (size_t i = 0; p->cmds[i] != c; i++)
		if (cli_subcommand(p->cmds[i], out) != NULL)
			return false;
	return true;
}

/* Is `c` the first command of a group?  The group's name is copied to `out`. */
static bool starts_group(const struct cli_program *p, const struct cli_cmd *c,
                         char out[WORD_MAX])
{
	return first_word(p, c, out) && cli_subcommand(c, out) != NULL;
}

static void append_choices(const struct cli_opt *o, struct buf *b)
{
	for (size_t i = 0; o->choices[i] != NULL; i++)
		buf_printf(b, "%s%s", i > 0 ? " " : "", o->choices[i]);
}

/* Does the first argument consist of literal words, as in "bash|zsh|fish", or
 * name a command? */
static bool takes_words(const struct cli_cmd *c)
{
	return c->args != NULL && (islower((unsigned char)c->args[0]) ||
	                           strcmp(c->args, "[COMMAND]") == 0);
}

static bool takes_files(const struct cli_cmd *c)
{
	return c->max_args != 0 && (!takes_words(c) || strchr(c->args, ' '));
}

static bool takes_kinds(const struct cli_program *p, const struct cli_cmd *c)
{
	return p->kinds != NULL && c->args != NULL && strstr(c->args, "KIND");
}

static bool takes_destination(const struct cli_program *p,
                              const struct cli_opt *o)
{
	return p->list_destinations != NULL &&
	       cli_has_word("destination to", o->name);
}

/* Append the shell command that prints the destinations. */
static void append_lister(const struct cli_program *p, struct buf *b)
{
	buf_printf(b, "%s %s 2>/dev/null", p->name, p->list_destinations);
}

static void append_first_words(const struct cli_program *p, struct buf *b)
{
	char word[WORD_MAX];

	CLI_EACH_COMMAND(c, p)
		if (first_word(p, c, word))
			buf_printf(b, "%s%s", c != p->cmds[0] ? " " : "", word);
}

/* Append the words that the command's first argument can be, separated by
 * spaces. */
static void append_words(const struct cli_program *p, const struct cli_cmd *c,
                         struct buf *b)
{
	if (!islower((unsigned char)c->args[0])) {
		append_first_words(p, b);
		return;
	}
	for (const char *at = c->args; *at != '\0' && *at != ' '; at++)
		buf_append(b, *at == '|' ? " " : at, 1);
}

/* The name of a shell function cannot contain hyphens. */
static void function_name(const struct cli_program *p, struct buf *b)
{
	buf_puts(b, "_");
	for (const char *c = p->name; *c != '\0'; c++)
		buf_append(b, *c == '-' ? "_" : c, 1);
}

/* ---- bash ---- */

/* Complete the value of an option with its choices or with file names.  The
 * rule applies to the command `c`, or to all if it is NULL. */
static void value_rule(const struct cli_program *p, const struct cli_cmd *c,
                       const struct cli_opt *o, struct buf *b)
{
	char command[2 * WORD_MAX] = "*";

	if (c != NULL)
		(void)snprintf(command, sizeof(command), "'%s'", c->name);
	buf_printf(b, "\t%s:--%s", command, o->name);
	if (o->letter != 0)
		buf_printf(b, " | %s:-%c", command, o->letter);
	buf_puts(b, ")\n");
	if (takes_destination(p, o)) {
		buf_puts(b, "\t\tmapfile -t COMPREPLY < <(compgen -W \"$(");
		append_lister(p, b);
		buf_puts(b, ")\" -- \"$cur\")\n");
	} else if (o->type == CLI_PATH) {
		buf_puts(b, "\t\tmapfile -t COMPREPLY < "
		         "<(compgen -f -- \"$cur\")\n");
	} else if (o->type == CLI_CHOICE) {
		buf_puts(b, "\t\tmapfile -t COMPREPLY < <(compgen -W '");
		append_choices(o, b);
		buf_puts(b, "' -- \"$cur\")\n");
	}
	buf_puts(b, "\t\treturn ;;\n");
}

/* Commands that use an option's name for other values come first. */
static void values(const struct cli_program *p, struct buf *b)
{
	struct cli_opt all[CLI_OPTIONS_MAX], opts[CLI_OPTIONS_MAX];

	buf_puts(b, "\tcase $cmd:$prev in\n");
	cli_help_options(p, NULL, all);
	CLI_EACH_COMMAND(c, p) {
		cli_help_options(p, c, opts);
		for (const struct cli_opt *o = opts; o->name != NULL; o++) {
			const struct cli_opt *usual = cli_help_first(all,
			                                             o->name);

			if (usual->type != o->type ||
			    usual->choices != o->choices)
				value_rule(p, c, o, b);
		}
	}
	for (const struct cli_opt *o = all; o->name != NULL; o++)
		if (o->type != CLI_FLAG && cli_help_first(all, o->name) == o)
			value_rule(p, NULL, o, b);
	buf_puts(b, "\tesac\n");
}

/* Set $words to the options, and $args and $files to the arguments. */
static void bash_command(const struct cli_program *p, const struct cli_cmd *c,
                         struct buf *b)
{
	struct cli_opt opts[CLI_OPTIONS_MAX];

	buf_printf(b, "\t'%s') words='", c->name);
	cli_help_options(p, c, opts);
	for (const struct cli_opt *o = opts; o->name != NULL; o++)
		buf_printf(b, "--%s ", o->name);
	buf_puts(b, "--help'");
	if (takes_words(c)) {
		buf_puts(b, " args='");
		append_words(p, c, b);
		buf_puts(b, "'");
	}
	if (takes_kinds(p, c))
		buf_printf(b, " args='%s'", p->kinds);
	buf_printf(b, "%s ;;\n", takes_files(c) ? " files=1" : "");
}

/* Set the variables for the top level, for each group and for each command. */
static void bash_words(const struct cli_program *p, struct buf *b)
{
	char word[WORD_MAX];

	buf_puts(b, "\tcase $cmd in\n\t'') words='");
	append_first_words(p, b);
	buf_puts(b, " --help --version' ;;\n");
	CLI_EACH_COMMAND(c, p) {
		if (starts_group(p, c, word)) {
			buf_printf(b, "\t%s) cmd='' words='", word);
			CLI_EACH_COMMAND(sub, p)
				if (cli_subcommand(sub, word) != NULL)
					buf_printf(b, "%s ",
					           cli_subcommand(sub, word));
			buf_puts(b, "--help' ;;\n");
		}
		bash_command(p, c, b);
	}
	buf_puts(b, "\tesac\n");
}

void cli_completion_bash(const struct cli_program *p, struct buf *b)
{
	char group[WORD_MAX];

	buf_printf(b, "# bash completion for %s\n", p->name);
	function_name(p, b);
	/* bash splits "--option=value" into three words. */
	buf_puts(b, "() {\n"
	         "\tlocal cur=$2 prev=$3 cmd='' words='' args='' files='' w\n"
	         "\t[[ $prev != = ]] || prev=${COMP_WORDS[COMP_CWORD-2]}\n"
	         "\tCOMPREPLY=()\n\tfor w in "
	         "\"${COMP_WORDS[@]:1:COMP_CWORD-1}\"; do\n"
	         "\t\tw=${cmd:+$cmd }$w\n\t\tcase $w in\n");
	CLI_EACH_COMMAND(c, p) {
		if (starts_group(p, c, group))
			buf_printf(b, "\t\t%s) cmd=$w ;;\n", group);
		buf_printf(b, "\t\t'%s') cmd=$w && break ;;\n", c->name);
		if (c->alias != NULL)
			buf_printf(b, "\t\t'%s') cmd='%s' && break ;;\n",
			           c->alias, c->name);
	}
	buf_puts(b, "\t\tesac\n\tdone\n");
	values(p, b);
	bash_words(p, b);
	buf_puts(b, "\tif [[ $cur == -* || -z $cmd ]]; then\n"
	         "\t\tmapfile -t COMPREPLY < <(compgen -W \"$words\" -- "
	         "\"$cur\")\n\telse\n\t\tmapfile -t COMPREPLY < "
	         "<(compgen -W \"$args\" -- \"$cur\"\n"
	         "\t\t\t[[ $files ]] || exit\n\t\t\tcompgen -f -- \"$cur\"");
	if (p->list_destinations != NULL) {
		buf_puts(b, "\n\t\t\tcompgen -S :latest -W \"$(");
		append_lister(p, b);
		buf_puts(b, ")\" -- \"$cur\"");
	}
	if (p->names != NULL)
		buf_printf(b, "\n\t\t\tcompgen -W latest -- \"$cur\"\n"
		           "\t\t\tcd %s 2>/dev/null && compgen -f -- \"$cur\" "
		           "| grep -v -e '^\\.' -e '\\.changes$'", p->names);
	/* With -o filenames, a directory gets a slash instead of a space. */
	buf_puts(b, ")\n\tfi\n}\ncomplete -o filenames -F ");
	function_name(p, b);
	buf_printf(b, " %s\n", p->name);
}

/* ---- zsh and fish, which show a description next to each word ---- */

/* Append text inside single quotes, escaping the characters in `special`. */
static void quote(struct buf *b, const char *text, const char *special)
{
	for (; *text != '\0'; text++) {
		if (*text == '\'')
			buf_puts(b, "'\\''");
		else if (strchr(special, *text) != NULL)
			buf_printf(b, "\\%c", *text);
		else
			buf_append(b, text, 1);
	}
}

/* `name` is the option's long or short form, with its dashes. */
static void zsh_form(const struct cli_program *p, const struct cli_opt *o,
                     const char *name, struct buf *b)
{
	buf_printf(b, " \\\n\t\t'%s%s%s[",
	           o->type == CLI_LIST || o->repeats ? "*" : "", name,
	           o->type != CLI_FLAG && name[1] == '-' ? "=" : "");
	quote(b, o->help, "[]:\\");
	buf_puts(b, "]");
	if (o->type == CLI_CHOICE) {
		buf_printf(b, ":%s:(", o->arg);
		append_choices(o, b);
		buf_puts(b, ")");
	} else if (takes_destination(p, o)) {
		buf_puts(b, ":destination:{compadd - $(");
		append_lister(p, b);
		buf_puts(b, ")}");
	} else if (o->type != CLI_FLAG) {
		buf_puts(b, ":");
		quote(b, o->arg, ":\\");
		buf_puts(b, o->type == CLI_PATH ? ":_files" : ": ");
	}
	buf_puts(b, "'");
}

static void zsh_option(const struct cli_program *p, const struct cli_opt *o,
                       struct buf *b)
{
	char name[WORD_MAX];

	(void)snprintf(name, sizeof(name), "--%s", o->name);
	zsh_form(p, o, name, b);
	if (o->letter != 0)
		zsh_form(p, o, (const char[]){ '-', o->letter, '\0' }, b);
}

static void zsh_describe(const char *word, const char *help, struct buf *b)
{
	buf_printf(b, "\t'%s:", word);
	quote(b, help, "");
	buf_puts(b, "'\n");
}

static void zsh_group(const struct cli_program *p, const char *group,
                      struct buf *b)
{
	buf_printf(b, "%s\\ *)\n\tcommands=(\n", group);
	CLI_EACH_COMMAND(c, p)
		if (cli_subcommand(c, group) != NULL)
			zsh_describe(cli_subcommand(c, group), c->help, b);
	buf_puts(b, "\t)\n\t(( CURRENT == 3 )) && _describe command commands "
	         ";;\n");
}

static void zsh_command(const struct cli_program *p, const struct cli_cmd *c,
                        struct buf *b)
{
	struct cli_opt opts[CLI_OPTIONS_MAX];
	const int depth = strchr(c->name, ' ') != NULL ? 2 : 1;

	buf_printf(b, "'%s '*", c->name);
	if (c->alias != NULL)
		buf_printf(b, " | '%s '*", c->alias);
	/* _arguments must not count the command's words as its arguments. */
	buf_printf(b, ")\n\tshift %d words; (( CURRENT -= %d ))\n\t_arguments",
	           depth, depth);
	cli_help_options(p, c, opts);
	for (const struct cli_opt *o = opts; o->name != NULL; o++)
		zsh_option(p, o, b);
	buf_puts(b, " \\\n\t\t'--help[print help]'");
	if (takes_words(c)) {
		buf_puts(b, " '1:argument:(");
		append_words(p, c, b);
		buf_puts(b, ")'");
	}
	if (takes_files(c) && p->names != NULL)
		buf_printf(b, " '*:snapshot:{compadd latest; _files; "
		           "compadd - %s/^*.changes(N:t) %s}'", p->names,
		           takes_kinds(p, c) ? p->kinds : "");
	else if (takes_files(c))
		buf_puts(b, " '*:file:_files'");
	buf_puts(b, " ;;\n");
}

void cli_completion_zsh(const struct cli_program *p, struct buf *b)
{
	char word[WORD_MAX];

	buf_printf(b, "#compdef %s\n_%s() {\nlocal -a commands\ncommands=(\n",
	           p->name, p->name);
	CLI_EACH_COMMAND(c, p) {
		if (starts_group(p, c, word))
			buf_printf(b, "\t'%s:%s commands'\n", word, word);
		else if (strcmp(word, c->name) == 0)
			zsh_describe(word, c->help, b);
	}
	buf_puts(b, ")\nif (( CURRENT == 2 )); then\n"
	         "\t_describe command commands\n\treturn\nfi\n"
	         "case \"${words[2,CURRENT-1]} \" in\n");
	CLI_EACH_COMMAND(c, p)
		zsh_command(p, c, b);
	CLI_EACH_COMMAND(c, p)
		if (starts_group(p, c, word))
			zsh_group(p, word, b);
	/* The script is either autoloaded as that function, or sourced. */
	buf_printf(b, "esac\n}\nif [[ $funcstack[1] == _%s ]]; then\n"
	           "\t_%s \"$@\"\nelse\n\tcompdef _%s %s\nfi\n", p->name,
	           p->name, p->name, p->name);
}

/* Start a rule that applies after the command words `after`. */
static void fish_rule(const struct cli_program *p, const char *after,
                      bool directly, struct buf *b)
{
	buf_printf(b, "complete -c %s -n '__%s_after \"%s%s\"'", p->name,
	           p->name, after, directly ? "" : "( .*)?");
}

static void fish_describe(const char *help, struct buf *b)
{
	buf_puts(b, " -d '");
	quote(b, help, "\\");
	buf_puts(b, "'\n");
}

static void fish_option(const struct cli_program *p, const struct cli_opt *o,
                        struct buf *b)
{
	if (o->letter != 0)
		buf_printf(b, " -s %c", o->letter);
	buf_printf(b, " -l %s", o->name);
	if (o->type == CLI_PATH)
		buf_puts(b, " -r -F");
	else if (o->type != CLI_FLAG)
		buf_puts(b, " -x");
	if (o->type == CLI_CHOICE) {
		buf_puts(b, " -a '");
		append_choices(o, b);
		buf_puts(b, "'");
	} else if (takes_destination(p, o)) {
		buf_puts(b, " -a '(");
		append_lister(p, b);
		buf_puts(b, ")'");
	}
	fish_describe(o->help, b);
}

static void fish_arguments(const struct cli_program *p, const struct cli_cmd *c,
                           struct buf *b)
{
	if (takes_words(c)) {
		fish_rule(p, c->name, true, b);
		buf_puts(b, " -f -a '");
		append_words(p, c, b);
		buf_puts(b, "'\n");
	}
	if (!takes_files(c)) {
		fish_rule(p, c->name, false, b);
		buf_puts(b, " -f\n");
	} else if (p->names != NULL) {
		fish_rule(p, c->name, false, b);
		buf_printf(b, " -a 'latest (command ls %s 2>/dev/null | "
		           "string match -v \"*.changes\") %s'\n", p->names,
		           takes_kinds(p, c) ? p->kinds : "");
	}
}

static void fish_command(const struct cli_program *p, const struct cli_cmd *c,
                         struct buf *b)
{
	struct cli_opt opts[CLI_OPTIONS_MAX];
	char word[WORD_MAX];
	const char *sub;

	if (starts_group(p, c, word)) {
		fish_rule(p, "", true, b);
		buf_printf(b, " -f -a %s -d '%s commands'\n", word, word);
	}
	sub = cli_subcommand(c, word);
	fish_rule(p, sub != NULL ? word : "", true, b);
	buf_printf(b, " -f -a %s", sub != NULL ? sub : word);
	fish_describe(c->help, b);
	cli_help_options(p, c, opts);
	for (const struct cli_opt *o = opts; o->name != NULL; o++) {
		fish_rule(p, c->name, false, b);
		fish_option(p, o, b);
	}
	fish_arguments(p, c, b);
}

void cli_completion_fish(const struct cli_program *p, struct buf *b)
{
	buf_printf(b, "function __%s_after\n"
	           "\tset -l words (commandline -opc)\n\tset -e words[1]\n"
	           "\tstring match -qr -- \"^$argv[1]\\$\" \"$words\"\nend\n",
	           p->name);
	CLI_EACH_COMMAND(c, p)
		fish_command(p, c, b);
}
