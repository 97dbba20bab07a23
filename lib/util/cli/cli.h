/* cli.h - a program's command line, declared in tables.
 *
 * A schema describes a settings struct, with one option for each field.  A
 * command names its schema, its function and the options that it accepts.
 * These tables drive the parser, range checks, --help, the man page, shell
 * completion, the Markdown reference, the YAML file and --print-config.
 * The command line overrides the file, and the file overrides the defaults.
 * Options may appear anywhere before "--". */
#ifndef CLI_CLI_H
#define CLI_CLI_H

#include <stddef.h>
#include <stdint.h>

#include "util/base/buf.h"
#include "util/base/err.h"

enum cli_type {                 /* with the type of the field at `offset` */
	CLI_FLAG,               /* bool; takes no value */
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
	/* Commands list the option by this ID, or by its name if it is NULL.
	 * It distinguishes options that share a name: "dry-run/rescue". */
	const char *id;
	const char *same_as;    /* see cli_program.opts */
	const char *excludes;   /* options that cannot be given with it */
	const char *alias;      /* former name, still accepted; or NULL */
	/* Wrong names that users may try, separated by spaces. The error for
	 * such a name suggests this option. */
	const char *similar;
	/* For an option that needs --cluster: what to use without that. */
	const char *otherwise;
	const char *dflt;       /* default, as typed; NULL: zero */
	const char *arg;        /* placeholder for the value: "FILE" */
	const char *help;       /* a phrase, lower case, no full stop */
	const char *yaml;       /* key, such as "retention.count"; or NULL */
	const char *yaml_alias; /* former key, still accepted; or NULL */
	const char *const *choices;     /* NULL-terminated */
	size_t offset;          /* in the settings */
	uint64_t min, max;      /* for count, size and span; max 0: no limit */
	enum cli_type type;
	char letter;            /* short name, or 0 */
	bool shorthand;         /* a scalar in place of the enclosing YAML map
	                         * sets this option: "retention: 7d" */
	bool repeats;           /* a path option whose values are joined, one
	                         * per line */
	bool hidden;            /* internal, left out of all documentation */
	bool needs_cluster;     /* set by cli_help_options() */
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

/* An environment variable that stands in for an option. */
struct cli_env {
	const char *name, *option;      /* "ETCDCTL_CERT", "cert" */
};

struct cli;

enum { CLI_OPTIONS_MAX = 256 };         /* in a schema, and in a program */

/* Only `opts` and `size` are required. */
struct cli_schema {
	const struct cli_opt *opts;     /* ends with a NULL name */
	size_t size;                    /* of the settings */
	const struct cli_table *tables; /* ends with a NULL key */
	/* Used for options that neither the command line nor the file sets.
	 * Empty variables are ignored.  Ends with a NULL name. */
	const struct cli_env *env;
	/* Set cli->file if there is a YAML file to read. */
	int (*find_file)(struct cli *cli, struct err *e);
	/* Complete the settings, and report every invalid value with
	 * cli_refuse().  If cli->errors is not 0, values that failed to parse
	 * are missing. */
	void (*finish)(struct cli *cli, void *config);
	void (*set_signals)(void);      /* called once, by cli_main() */
};

struct cli_handler {
	const struct cli_schema *schema;
	/* Return the exit code.  `argv` holds the positional arguments. */
	int (*run)(void *config, int argc, char **argv);
	const char *options;            /* their IDs, separated by spaces */
};

struct cli_cmd {
	const char *name;       /* one word, or two: "cert list" */
	const char *alias;      /* another full name, or NULL */
	const char *similar;    /* words that users may try for its last one */
	const char *args;       /* "NAME...", or NULL */
	const char *help;       /* one line, lower case, no full stop */
	const char *text;       /* paragraphs, separated by blank lines */
	const char *example;    /* shell commands, one per line; or NULL */
	int min_args, max_args; /* max -1: no limit */
	/* The argument sets this option, if the schema has it; or NULL. */
	const char *operand;
	bool reads_backups;     /* a hint that names it repeats their source */
	const char *implies;    /* flag that is always set, or NULL */
	struct cli_handler handler;
	/* If set, this handler is used with --cluster.  It is also used if the
	 * file `default_cluster` exists, and it accepts all given options. */
	struct cli_handler on_cluster;
	const char *default_cluster;
	/* Check the command line before the settings are loaded; or NULL. */
	int (*check)(const struct cli *cli, struct err *e);
};

/* An extra section of the man page.  Blank lines separate paragraphs, and lines
 * that start with a tab are shown verbatim. */
struct cli_section {
	const char *title, *text;
};

/* Options that many commands share.  --help lists a command's own first. */
struct cli_group {
	const char *title;
	const char *options;            /* their IDs, separated by spaces */
	bool is_repeated;               /* by hints; see cli_hint.h */
};

enum cli_unknown { CLI_UNKNOWN_COMMAND, CLI_UNKNOWN_OPTION, CLI_UNKNOWN_ARG };

struct cli_program {
	const char *name, *purpose;     /* "prog - purpose" */
	const char *text;               /* DESCRIPTION */
	const char *example;            /* as for a command */
	int man_section;
	const struct cli_cmd *cmds;     /* ends with a NULL name */
	const struct cli_section *sections;     /* ends with a NULL title */
	const char *names;              /* directory whose file names complete
	                                 * as arguments; or NULL */
	const struct cli_group *groups; /* ends with a NULL title; or NULL */
	/* For completion, or NULL: the words for a KIND argument, and the
	 * arguments with which the program prints its destinations. */
	const char *kinds, *list_destinations;
	const char *config_file;        /* the default, for the man page */
	/* An earlier command line: it prints the former keys for
	 * --print-config, and ignores `excludes`. */
	bool is_legacy;
	/* Options that only this program has, or spells differently; or NULL.
	 * Each sets the schema's option `same_as`, or nothing. */
	const struct cli_opt *opts;
	const struct cli_env *env;      /* in addition to the schema's */
	/* Runs before the `check` of every command; or NULL. */
	int (*check)(const struct cli *cli, struct err *e);
	/* Explain a word that the user may know from another tool: add a hint
	 * to `e` and return true, or return false.  May be NULL. */
	bool (*advise)(const struct cli *cli, enum cli_unknown what,
	               const char *text, struct err *e);
};

enum cli_from { CLI_FROM_DEFAULT, CLI_FROM_FILE, CLI_FROM_LINE, CLI_FROM_ENV };

/* Where the value of an option came from. */
struct cli_origin {
	enum cli_from from;
	unsigned line, column;          /* of its key in the file; or 0 */
	const char *variable;           /* with CLI_FROM_ENV */
	const char *key;                /* the key used in the file */
};

/* What to print instead of running a command. */
enum cli_output {
	CLI_RUN, CLI_HELP, CLI_VERSION, CLI_MAN, CLI_BASH, CLI_ZSH, CLI_FISH,
	CLI_MARKDOWN, CLI_MARKDOWN_CONFIG,
};

/* An option on the command line. */
struct cli_word {
	const struct cli_opt *opt;
	const char *name;               /* its name or alias, as typed */
	char *value;                    /* "true" for a flag without a value */
};

/* A parsed command line. */
struct cli {
	const struct cli_program *program;
	const struct cli_cmd *cmd;
	const struct cli_handler *handler;      /* one of the command's */
	const char *group;              /* first word of a two-word command */
	char **args;                    /* positional arguments, from argv */
	struct cli_word *words;         /* in the order given */
	int n_args, n_words;
	enum cli_output output;
	bool print_config;
	/* Set by cli_load(). */
	struct cli_origin origins[CLI_OPTIONS_MAX];     /* as in the schema */
	const char *file;               /* YAML file that was read, or NULL */
	struct err first;               /* first error in the configuration */
	unsigned errors;
	struct buf more;                /* the other errors, ready to print */
};

/* Parse and check a command line.  Call cli_clear() even on failure. */
int cli_parse(struct cli *cli, const struct cli_program *p, int argc,
              char **argv, struct err *e) MUST_USE;
void cli_clear(struct cli *cli);
/* Overwrite `config` with the settings for cli->handler.  Each call reads the
 * file again.  If several values are invalid, `e` gets the first error and
 * cli->more the others.  Call cli_unload() even on failure. */
int cli_load(struct cli *cli, void *config, struct err *e) MUST_USE;
void cli_unload(const struct cli *cli, void *config);

static inline const char *cli_option_id(const struct cli_opt *o)
{
	return o->id != NULL ? o->id : o->name;
}
/* Return the group that has this option, or NULL. */
const struct cli_group *cli_find_group(const struct cli_program *p,
                                       const struct cli_opt *o);
/* Iterate over the options of `h`, until NULL.  *at must start as 0. */
const struct cli_opt *cli_next_option(const struct cli_program *p,
                                      const struct cli_handler *h, size_t *at);
/* Return the option of `h` with this name, alias or "-x" form, or NULL. */
const struct cli_opt *cli_find_option(const struct cli_program *p,
                                      const struct cli_handler *h,
                                      const char *name);
/* Return the command with this name or alias, or NULL. */
const struct cli_cmd *cli_find_command(const struct cli_program *p,
                                       const char *name);
/* Return the second word of the command's name if its first word is `group`,
 * otherwise NULL. */
const char *cli_subcommand(const struct cli_cmd *cmd, const char *group);
/* Is `word` one of the space-separated words of `list`, which may be NULL? */
bool cli_has_word(const char *list, const char *word);

/* Record that the value of an option is invalid.  The message is prefixed with
 * its position in the file, or with the variable that it came from. */
void cli_refuse(struct cli *cli, const char *name, const struct err *e);
/* Was the option set on the command line, in the file or by a variable? */
bool cli_is_given(const struct cli *cli, const char *name);
/* Return the option's last value on the command line, or NULL. */
const char *cli_typed(const struct cli *cli, const char *name);
/* Append the option for a shell, after a space. */
void cli_repeat_word(const struct cli_word *w, struct buf *out);
/* Append the options of the command line for a shell, each after a space.
 * Secrets and the space-separated options in `except` are left out. */
void cli_repeat_options(const struct cli *cli, const char *except,
                        struct buf *out);
/* Return the first of these space-separated options that the command line sets
 * to anything but false or the default choice, or NULL. */
const char *cli_first_typed(const struct cli *cli, const char *names);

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
 * exit code.  Core dumps are disabled, because they would contain keys. */
int cli_main(const struct cli_program *p, int argc, char **argv);

#endif
