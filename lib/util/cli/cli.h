/* cli.h - a program's command line, declared in one table.
 *
 * The table drives the parser, range checks, --help, the man page, shell
 * completion, the Markdown reference, the keys of the YAML file and
 * --print-config.  Values are stored directly in the program's own struct.
 * The command line overrides the file, and the file overrides the defaults.
 * Options may appear anywhere before "--". */
#ifndef CLI_CLI_H
#define CLI_CLI_H

#include <stddef.h>
#include <stdint.h>

#include "util/base/buf.h"
#include "util/base/err.h"

enum cli_type {                 /* with the type of the field at `offset` */
	CLI_FLAG,               /* _Bool; takes no value */
	CLI_TEXT,               /* char *, NULL if unset */
	CLI_PATH,               /* char *; completed as a file name */
	CLI_SECRET,             /* char *; overwritten in argv, so that ps does
	                         * not show it */
	CLI_LIST,               /* char *, "a,b"; the option may be repeated,
	                         * and the key may be a YAML list */
	CLI_COUNT,              /* uint64_t */
	CLI_SIZE,               /* uint64_t, bytes; "64MiB" */
	CLI_SPAN,               /* int64_t, milliseconds; "5m" */
	CLI_CHOICE,             /* int, index into `choices` */
};

struct cli_opt {
	const char *name;       /* long name, without "--" */
	const char *alias;      /* former name, still accepted; or NULL */
	/* Wrong names that users may try, separated by spaces. The error for
	 * such a name suggests this option. */
	const char *similar;
	const char *dflt;       /* default, as typed; NULL: zero */
	const char *arg;        /* placeholder for the value: "FILE" */
	const char *help;       /* a phrase, lower case, no full stop */
	const char *condition;  /* "with --cluster", shown in help; or NULL */
	const char *yaml;       /* key, such as "retention.count"; or NULL */
	const char *yaml_alias; /* former key, still accepted; or NULL */
	const char *const *choices;     /* NULL-terminated */
	size_t offset;          /* in the program's struct */
	uint64_t cmds;          /* bits of the commands that accept it */
	uint64_t min, max;      /* for count, size and span; max 0: no limit */
	enum cli_type type;
	char letter;            /* short name, or 0 */
	_Bool shorthand;        /* a scalar in place of the enclosing YAML map
	                         * sets this option: "retention: 7d" */
	_Bool repeats;          /* a path option whose values are joined, one
	                         * per line */
	_Bool hidden;           /* internal, left out of all documentation */
};

/* A YAML key whose value is a list of maps.  Each map has the keys of `opts`
 * and fills one struct of `size` bytes. */
struct cli_table {
	const char *key, *alias;        /* alias: former key, or NULL */
	const char *help;               /* a phrase, as for an option */
	size_t offset;                  /* of a struct cli_rows */
	const struct cli_opt *opts;     /* ends with a NULL name */
	size_t size;
};
struct cli_rows {
	void *list;                     /* `count` structs */
	size_t count;
};

struct cli_cmd {
	const char *name;       /* one word, or two: "cert list" */
	const char *alias;      /* another full name, or NULL */
	const char *args;       /* "NAME...", or "" */
	const char *help;       /* one line, lower case, no full stop */
	const char *text;       /* paragraphs, separated by blank lines */
	const char *example;    /* shell commands, one per line; or NULL */
	int min_args, max_args; /* max -1: no limit */
	_Bool no_config;        /* it refuses --print-config */
	uint64_t bit;
	/* Return the exit code.  `argv` holds the positional arguments. */
	int (*run)(void *config, int argc, char **argv);
};

/* An extra section of the man page.  Blank lines separate paragraphs, and lines
 * that start with a tab are shown verbatim. */
struct cli_section {
	const char *title, *text;
};

/* An environment variable that stands in for an option. */
struct cli_env {
	const char *name, *option;      /* "ETCDCTL_CERT", "cert" */
};

struct cli;

struct cli_program {
	const char *name, *purpose;     /* "prog - purpose" */
	const char *text;               /* DESCRIPTION */
	const char *example;            /* as for a command */
	int man_section;
	const struct cli_opt *opts;     /* ends with a NULL name */
	const struct cli_table *tables; /* ends with a NULL key; or NULL */
	const struct cli_cmd *cmds;     /* ends with a NULL name */
	const struct cli_section *sections;     /* ends with a NULL title */
	const char *names;              /* directory whose file names complete
	                                 * as arguments; or NULL */
	size_t config_size;             /* of the program's struct */
	/* Offset of the char * in the program's struct that --config sets. */
	size_t config_offset;
	const char *config_env;         /* variable that names the file when the
	                                 * option does not; or NULL */
	const char *config_file;        /* default file, read if it exists */
	/* Used for options that neither the command line nor the file sets.
	 * Empty variables are ignored.  Ends with a NULL name; or NULL. */
	const struct cli_env *env;
	/* Check the effective values, and report every invalid one with
	 * cli_refuse().  If cli->errors is not 0, values that failed to parse
	 * are missing.  May be NULL. */
	void (*validate)(struct cli *cli, void *config);
	/* Set by a front end, whose commands translate the command line and
	 * pass it to cli_main() of another program.  Each option is handed to
	 * this function unparsed instead of being stored, and no file is read.
	 * A flag has the value "true" unless one was given. */
	int (*collect)(void *config, const struct cli_opt *o, const char *value,
	               struct err *e);
};

enum cli_from { CLI_FROM_DEFAULT, CLI_FROM_FILE, CLI_FROM_LINE, CLI_FROM_ENV };

/* Where the value of an option came from. */
struct cli_origin {
	enum cli_from from;
	unsigned line, column;          /* of its key in the file; or 0 */
	const char *name;               /* the name used on the command line */
	const char *key;                /* the key used in the file */
};

/* What to print instead of running a command. */
enum cli_output {
	CLI_RUN, CLI_HELP, CLI_VERSION, CLI_MAN, CLI_BASH, CLI_ZSH, CLI_FISH,
	CLI_MARKDOWN, CLI_MARKDOWN_CONFIG,
};

/* A parsed command line. */
struct cli {
	const struct cli_program *program;
	const struct cli_cmd *cmd;
	const char *group;              /* first word of a two-word command */
	char **args;                    /* positional arguments, from argv */
	int n_args;
	enum cli_output output;
	_Bool print_config;
	struct cli_origin *origins;     /* one per option */
	const char *file;               /* YAML file that was read, or NULL */
	struct err first;               /* first error in the configuration */
	unsigned errors;
	struct buf more;                /* the other errors, ready to print */
};

/* Parse into `config`, whose config_size bytes are overwritten.  If several
 * values are invalid, `e` gets the first error and cli->more the others.  Call
 * cli_clear() afterwards, even on failure. */
int cli_parse(struct cli *cli, const struct cli_program *p, void *config,
              int argc, char **argv, struct err *e) MUST_USE;
void cli_clear(struct cli *cli, void *config);

/* Return the option that `cmd` accepts under this name or alias, or NULL.  If
 * `cmd` is NULL, the options of all commands are searched. */
const struct cli_opt *cli_find_option(const struct cli_program *p,
                                      const struct cli_cmd *cmd,
                                      const char *name);
/* Return the command with this name or alias, or NULL. */
const struct cli_cmd *cli_find_command(const struct cli_program *p,
                                       const char *name);
/* Is `o` listed in the help of `cmd`? */
_Bool cli_shows(const struct cli_cmd *cmd, const struct cli_opt *o);
/* Return the second word of the command's name if its first word is `group`,
 * otherwise NULL. */
const char *cli_subcommand(const struct cli_cmd *cmd, const char *group);
/* Is `word` one of the space-separated words of `list`, which may be NULL? */
_Bool cli_has_word(const char *list, const char *word);

/* Record that the value of an option is invalid.  The message is prefixed with
 * its position in the file, or with the variable that it came from. */
void cli_refuse(struct cli *cli, const char *name, const struct err *e);
/* Was the option set on the command line, in the file or by a variable? */
_Bool cli_is_given(const struct cli *cli, const char *name);

/* Print `e` to standard error under the name by which the user called the
 * program, and return the exit code. */
int cli_fail(const struct err *e);
/* The same for a mistake on the command line, with a pointer to --help. */
int cli_fail_usage(const struct err *e);
/* Print a line to standard error under the same name. */
void cli_notice(const char *line);
/* Print `text` with a final newline, or fail if it is incomplete.  The buffer
 * is closed in either case. */
int cli_print(struct buf *text, struct err *e) MUST_USE;

/* Parse the command line, then print help or run the command, and return the
 * exit code.  `config` has config_size bytes.  Core dumps are disabled, because
 * they would contain keys.  A front end may call this from its own commands. */
int cli_main(const struct cli_program *p, void *config, int argc, char **argv);

#endif
