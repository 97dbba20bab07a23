/* cli.h - a program's command line, declared in tables.
 *
 * A command has a struct for its options, and a table with one row for each
 * field.  Options that commands share form a group: a struct with its own
 * table, which a command embeds in both.
 *
 * These tables drive the parser, range checks, --help, the man page, shell
 * completion, the Markdown reference, the YAML file and --print-config.
 * The command line overrides the file, and the file overrides the defaults.
 * Options may appear anywhere before "--". */
#pragma once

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

/* What a shared option selects.  --help has a section for each topic, and hints
 * repeat options by topic (cli_hint.h). */
enum cli_topic {
	CLI_OWN = 0, CLI_SOURCE = 1, CLI_KEYS = 2, CLI_ETCD = 4, CLI_KUBE = 8,
	CLI_BUCKET = 16,
};

/* A row of an option table, which ends with a NULL name.  Of several rows with
 * one name, the first counts, so a command can replace an option of a group. */
struct cli_opt {
	const char *name;       /* long name, without "--" */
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
	const char *env;        /* variable that stands in for it, or NULL */
	const char *const *choices;     /* NULL-terminated */
	size_t offset;          /* of the field */
	uint64_t min, max;      /* for count, size and span; max 0: no limit */
	enum cli_type type;
	enum cli_topic topic;
	char letter;            /* short name, or 0 */
	bool shorthand;         /* a scalar in place of the enclosing YAML map
	                         * sets this option: "retention: 7d" */
	bool repeats;           /* a path option whose values are joined, one
	                         * per line */
	bool hidden;            /* internal, left out of all documentation */
	/* Not accepted on the command line, unless a frozen command names it.
	 * A key, an argument or `implies` can still set it. */
	bool unlisted;
	/* Set by CLI_GROUP(), CLI_PART() and CLI_WITHOUT(). */
	const struct cli_group *group;
	size_t part_offset, part_size;
	/* Set in the lists that are made from the tables. */
	const struct cli_opt *row;
	bool needs_cluster;
};

struct cli;

struct cli_group {
	const struct cli_opt *opts;
	/* Complete the group's struct once the values are stored; or NULL.  It
	 * may be called more than once. */
	void (*finish)(struct cli *cli, void *values);
};

/* The macros below fill a row for the member of `struct owner`.  They do not
 * compile if that member has the wrong type. */
#define CLI_MEMBER(owner, member) (((struct owner *)NULL)->member)
#define CLI_OFFSET(c_type, owner, member) \
	.offset = _Generic(CLI_MEMBER(owner, member), \
	                   c_type: offsetof(struct owner, member))

/* The member is the option's field, and determines its type. */
#define CLI_FIELD(owner, member) \
	.offset = offsetof(struct owner, member), \
	.type = _Generic(CLI_MEMBER(owner, member), bool: CLI_FLAG, \
	                 char *: CLI_TEXT, const char *: CLI_TEXT, \
	                 uint64_t: CLI_COUNT, int64_t: CLI_SPAN, \
	                 int: CLI_CHOICE)
#define CLI_PATH_FIELD(...) .type = CLI_PATH, CLI_OFFSET(char *, __VA_ARGS__)
#define CLI_LIST_FIELD(...) .type = CLI_LIST, CLI_OFFSET(char *, __VA_ARGS__)
#define CLI_SIZE_FIELD(...) .type = CLI_SIZE, CLI_OFFSET(uint64_t, __VA_ARGS__)
#define CLI_SECRET_FIELD(...) \
	.type = CLI_SECRET, CLI_OFFSET(char *, __VA_ARGS__)

/* The member is a `struct tag`, whose options are those of `tag_group`. */
#define CLI_GROUP(tag, owner, member) \
	.name = #member, .group = &tag##_group, \
	CLI_OFFSET(struct tag, owner, member)
/* The same, but with only the options that set its `field`. */
#define CLI_PART(tag, owner, member, field) \
	CLI_GROUP(tag, owner, member), \
	.part_offset = offsetof(struct tag, field), \
	.part_size = sizeof(CLI_MEMBER(tag, field))
/* Make the earlier options that set the member unlisted. */
#define CLI_WITHOUT(owner, member) \
	.name = #member, .part_offset = offsetof(struct owner, member), \
	.part_size = sizeof(CLI_MEMBER(owner, member))

#define CLI_JSON(owner) \
	.name = "json", CLI_FIELD(owner, json), \
	.help = "print the result as JSON"
#define CLI_QUIET(owner) \
	.name = "quiet", .letter = 'q', CLI_FIELD(owner, quiet), \
	.help = "print only warnings and errors"
/* Frozen commands lack this option, and always print the details. */
#define CLI_VERBOSE(owner) \
	.name = "verbose", CLI_FIELD(owner, verbose), .excludes = "quiet", \
	.help = "print all details of the result"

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

/* A YAML configuration file.  It fills the struct of `group`, which must be the
 * first member of the options of each command that reads it. */
struct cli_file {
	const struct cli_group *group;
	const struct cli_table *tables; /* ends with a NULL key; or NULL */
	/* Set cli->file if there is a file to read. */
	int (*find)(struct cli *cli, struct err *e);
	/* Called once before such a command runs; or NULL. */
	void (*set_signals)(void);
};

enum {
	CLI_OPTIONS_MAX = 320,          /* of a command, and of a program */
	CLI_TARGETS_MAX = 4,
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
	/* The argument sets this option, if the target has it; or NULL. */
	const char *operand;
	bool reads_backups;     /* a hint that names it repeats their source */
	const char *implies;    /* flag that is always set, or NULL */
	/* Check the command line before the options are loaded; or NULL. */
	int (*check)(const struct cli *cli, struct err *e);

	const struct cli_opt *opts;     /* or NULL */
	size_t size;                    /* of the struct that they fill */
	const struct cli_file *file;    /* or NULL */
	/* Report every invalid value with cli_refuse(); or NULL.  If
	 * cli->errors is not 0, values that failed to parse are missing. */
	void (*validate)(struct cli *cli, const void *options);
	/* Return the exit code, or -1 for cli_main() to report `e`.  A command
	 * that prints or raises a signal after its error calls cli_fail(). */
	int (*run)(struct cli *cli, struct err *e);

	/* A frozen command has no table.  It accepts the space-separated
	 * options in `frozen`, and passes them to its first target, or to the
	 * one that `choose` stores in cli->target.  The target ignores those
	 * that it lacks.  If `run` is set, it must call the target's. */
	const char *frozen;
	const struct cli_cmd *targets[CLI_TARGETS_MAX];
	int (*choose)(struct cli *cli, struct err *e);
};

/* With --cluster, `on_cluster` runs in place of `cmd`, which documents both.
 * It also runs if `is_default` is set and returns true, and it accepts all
 * given options. */
struct cli_variant {
	const struct cli_cmd *cmd, *on_cluster;
	bool (*is_default)(void);
};

/* An extra section of the man page.  Blank lines separate paragraphs, and lines
 * that start with a tab are shown verbatim. */
struct cli_section {
	const char *title, *text;
};

enum cli_unknown { CLI_UNKNOWN_COMMAND, CLI_UNKNOWN_OPTION, CLI_UNKNOWN_ARG };

struct cli_program {
	const char *name, *purpose;     /* "prog - purpose" */
	const char *text;               /* DESCRIPTION */
	const char *example;            /* as for a command */
	int man_section;
	const struct cli_cmd *const *cmds;      /* ends with NULL */
	const struct cli_variant *variants;     /* ends with a NULL cmd */
	const struct cli_section *sections;     /* ends with a NULL title */
	const char *names;              /* directory whose file names complete
	                                 * as arguments; or NULL */
	/* For completion, or NULL: the words for a KIND argument, and the
	 * arguments with which the program prints its destinations. */
	const char *kinds, *list_destinations;
	const char *config_file;        /* the default, for the man page */
	/* An earlier command line: it prints the former keys for
	 * --print-config, and ignores `excludes`. */
	bool is_legacy;
	/* Options that its frozen commands spell differently, or that only they
	 * have; or NULL.  Each sets the target's option of that name, or
	 * `same_as`. */
	const struct cli_opt *opts;
	/* Runs before the `check` of every command; or NULL. */
	int (*check)(const struct cli *cli, struct err *e);
	/* Explain a word that the user may know from another tool: add a hint
	 * to `e` and return true, or return false.  May be NULL. */
	bool (*advise)(const struct cli *cli, enum cli_unknown what,
	               const char *text, struct err *e);
};

/* Loop over the commands of a program, with the new variable `c`. */
#define CLI_EACH_COMMAND(c, program) \
	for (const struct cli_cmd *const *c##_at = (program)->cmds, *c; \
	     (c = *c##_at) != NULL; c##_at++)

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
	const struct cli_cmd *target;   /* `cmd`, or what runs in its place */
	const char *group;              /* first word of a two-word command */
	char **args;                    /* positional arguments, then NULL */
	struct cli_word *words;         /* in the order given */
	int n_args, n_words;
	enum cli_output output;
	bool print_config;
	struct cli_opt *opts;           /* all options of the target */
	void *options;                  /* their struct, while it runs */
	/* Set by cli_load(). */
	struct cli_origin origins[CLI_OPTIONS_MAX];     /* as in `opts` */
	const char *file;               /* YAML file that was read, or NULL */
	struct err first;               /* first error in the configuration */
	unsigned errors;
	struct buf more;                /* the other errors, ready to print */
};

/* Parse and check a command line.  Call cli_clear() even on failure. */
int cli_parse(struct cli *cli, const struct cli_program *p, int argc,
              char **argv, struct err *e) MUST_USE;
void cli_clear(struct cli *cli);
/* Overwrite `config` with the options for cli->target.  Each call reads the
 * file again.  If several values are invalid, `e` gets the first error and
 * cli->more the others.  Call cli_unload() even on failure. */
int cli_load(struct cli *cli, void *config, struct err *e) MUST_USE;
void cli_unload(const struct cli *cli, void *config);
/* Change an option of the running command.  The target must have it. */
int cli_set(struct cli *cli, const char *name, const char *value,
            struct err *e) MUST_USE;

/* These lists end with a NULL name.  Groups are replaced by their options,
 * whose offsets count from the outermost struct. */

/* List the options of a table. */
void cli_list_table(const struct cli_opt *table,
                    struct cli_opt out[CLI_OPTIONS_MAX]);
/* List the options of `c` and of its file, including the unlisted ones. */
void cli_list_all(const struct cli_cmd *c, struct cli_opt out[CLI_OPTIONS_MAX]);
/* List the options that `c`, which may be NULL, accepts on the command line. */
void cli_list_accepted(const struct cli_program *p, const struct cli_cmd *c,
                       struct cli_opt out[CLI_OPTIONS_MAX]);

/* Return the row of such an option by its name, alias or "-x" form, or NULL. */
const struct cli_opt *cli_find_option(const struct cli_program *p,
                                      const struct cli_cmd *c,
                                      const char *name);
/* The same for the command or variant that the command line has selected. */
const struct cli_opt *cli_own_option(const struct cli *cli, const char *name);
/* Return the variant of `c`.  Its members are NULL if there is none. */
struct cli_variant cli_find_variant(const struct cli_program *p,
                                    const struct cli_cmd *c);
/* Return the command with this name or alias, or NULL. */
const struct cli_cmd *cli_find_command(const struct cli_program *p,
                                       const char *name);
/* Return the second word of the command's name if its first word is `group`,
 * otherwise NULL. */
const char *cli_subcommand(const struct cli_cmd *cmd, const char *group);
/* Is `word` the first word of a two-word command? */
bool cli_is_group(const struct cli_program *p, const char *word);
/* Is `word` one of the space-separated words of `list`, which may be NULL? */
bool cli_has_word(const char *list, const char *word);

/* Record that the value of an option is invalid.  The message is prefixed with
 * its position in the file, or with the variable that it came from. */
void cli_refuse(struct cli *cli, const char *name, const struct err *e);
/* Was the option set on the command line, in the file or by a variable? */
bool cli_is_given(const struct cli *cli, const char *name);
/* Return the option's last value on the command line, or NULL. */
const char *cli_typed(const struct cli *cli, const char *name);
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
