/* cli_extension.h - options that many commands accept without having a field
 * for them, and option values from outside the command line. */
#pragma once

#include "util/cli/cli.h"

struct cli_extension_option {
	const char *with;       /* accepted by the commands with this option */
	struct cli_opt opt;     /* read it with cli_typed() */
};

struct cli_extension {
	const struct cli_extension_option *options;     /* ends with NULLs */
	/* Runs before the line of a known command is checked, and may add to
	 * it.  cli->target is not yet set. */
	int (*complete)(struct cli *cli, struct err *e);
	/* Runs after these checks. */
	int (*begin)(const struct cli *cli, struct err *e);
};

/* Apply `x`, which is borrowed and may be NULL, to all later command lines. */
void cli_extension_set(const struct cli_extension *x);

/* Add an option to the line, unless it is there already, the command lacks it,
 * or `value` is NULL.  The command treats it as typed. */
int cli_extension_add(struct cli *cli, const char *name, const char *value,
                      struct err *e) MUST_USE;
/* The options that are added from now on follow from those before them.  Hints
 * do not repeat them, and a configuration file among them may have other
 * top-level keys. */
void cli_extension_imply(const struct cli *cli);
bool cli_extension_is_implied(const struct cli *cli, const char *name);

/* ---- for the parser ---- */

/* Append to a list of accepted options. */
void cli_extension_list(struct cli_opt list[CLI_OPTIONS_MAX]);
/* Call cli_line_check() between the extension's two steps. */
int cli_extension_check(struct cli *cli, struct err *e) MUST_USE;
