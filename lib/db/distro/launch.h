/* launch.h - how a server is started: its arguments, environment and mounts.
 *
 * The parsers accept the subset of shell and systemd syntax that distributions
 * use to start etcd. They never fail on syntax. Other failures are recorded in
 * the struct: call launch_check() afterwards. */
#pragma once

#include "util/base/buf.h"
#include "util/base/strvec.h"

enum { LAUNCH_TEXT_MAX = 256 << 10 };   /* bytes in a file or command line */

struct launch {
	struct strvec args;
	struct strvec env;              /* NAME=VALUE */
	struct strvec mounts;           /* CONTAINER-PATH=HOST-PATH */
	/* Of a systemd unit: */
	struct strvec env_files;
	struct strvec commands;         /* ExecStart, not yet expanded */
	bool too_long;
};
#define LAUNCH_INIT { .too_long = 0 }

/* Expand $NAME, ${NAME} and $(NAME) from the environment, split `text` into
 * words as a shell does, and append them to the arguments. */
void launch_add_command(struct launch *l, const char *text);
/* Add one NAME=VALUE to the environment.  Other text is ignored. */
void launch_add_variable(struct launch *l, const char *assignment);
/* Add the variables of an environment file. */
void launch_add_env_file(struct launch *l, const char *text);
/* Add the Environment, EnvironmentFile and ExecStart lines of a unit or drop-in
 * of NAME.service.  `host` replaces %H. */
void launch_add_unit(struct launch *l, const char *text, const char *name,
                     const char *host);

/* Return the last value of the flag "--NAME", or NULL. */
const char *launch_flag(const struct launch *l, const char *name);
/* Return etcd's setting `name` from its flag or its ETCD_ variable, or "". */
const char *launch_setting(const struct launch *l, const char *name);
/* Translate a path as the server sees it, possibly in a container, to the
 * host's path. Return false if it is relative, or if the server has mounts and
 * none of them contains it. */
bool launch_host_path(const struct launch *l, const char *path,
                      char out[PATH_MAX]);

int launch_check(const struct launch *l, struct err *e) MUST_USE;
void launch_clear(struct launch *l);
