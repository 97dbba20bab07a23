/* backend.h - the three programs that implement the commands.
 *
 * Each backend has its own option table and command line, which users reach
 * through a link named after it. A front end (the `lifeboat` or `rke` command
 * line) translates its commands into backend commands. */
#ifndef LIFEBOAT_BACKEND_H
#define LIFEBOAT_BACKEND_H

#include "util/cli/cli.h"

enum backend {
	BACKEND_NONE,
	BACKEND_SNAPSHOTD, BACKEND_RESTORE, BACKEND_PROVISION,
	BACKEND_END, BACKEND_FIRST = BACKEND_SNAPSHOTD,
};

/* A route names the backend command that implements a front end command. */
struct backend_route {
	enum backend backend;
	const char *command;    /* its name */
	const char *action;     /* first argument, such as "save"; or NULL */
	const char *without;    /* its options that the front end does not
	                         * offer, separated by spaces; or NULL */
};

const struct cli_program *backend_program(enum backend b);
int backend_main(enum backend b, int argc, char **argv);

/* Return the route's command, or NULL for BACKEND_NONE. */
const struct cli_cmd *backend_command(const struct backend_route *r);
/* Return the option `name` of the route's command, or NULL if the route does
 * not offer it. Former names (aliases) do not match. */
const struct cli_opt *backend_option(const struct backend_route *r,
                                     const char *name);

#endif
