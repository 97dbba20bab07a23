/* frontend.h - a command line whose options are derived from the backends.
 *
 * A front end lists its commands and the backend command behind each one.  Its
 * option table is computed from the backends' tables, so that every option is
 * declared only once, and is then used like any other table by util/cli. */
#ifndef LIFEBOAT_FRONTEND_H
#define LIFEBOAT_FRONTEND_H

#include "lifeboat/invocation.h"

struct frontend_command {
	/* `bit` and `run` are filled in.  If `help` or `text` is NULL, that of
	 * the route's command is used. */
	struct cli_cmd cmd;
	struct backend_route route;
	struct backend_route cluster_route;     /* used with --cluster */
	/* Additional options, separated by spaces, that `run` interprets.  The
	 * front end's own options are searched first, then the backends'. */
	const char *own;
	/* Like `own`, but these options are looked up only in the backends. */
	const char *borrowed;
	/* Translate and run; NULL passes the command line on unchanged. */
	int (*run)(struct invocation *inv);
};

struct frontend {
	struct cli_program program;     /* without options and commands */
	const struct frontend_command *commands;        /* until a NULL name */
	const struct cli_opt *opts;     /* its own; ends with a NULL name */
	/* Called before every command.  Returns 0, or an exit code. */
	int (*prepare)(struct invocation *inv);
};

/* Derive the program's table.  It is valid until the next call. */
const struct cli_program *frontend_build(const struct frontend *f);
/* Return the table that was derived last. */
const struct cli_program *frontend_program(void);
/* Run a command line and return the exit code. */
int frontend_main(const struct frontend *f, int argc, char **argv);

#endif
