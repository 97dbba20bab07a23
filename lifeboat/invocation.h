/* invocation.h - a front end's command line on its way to a backend.
 *
 * A command withholds the options that it interprets itself with
 * invocation_take(), adds those that the backend needs with invocation_set(),
 * and then calls invocation_run(). */
#ifndef LIFEBOAT_INVOCATION_H
#define LIFEBOAT_INVOCATION_H

#include "lifeboat/backend.h"

struct frontend_command;

struct invocation_option {
	const char *name;       /* current name; borrowed */
	char *value;            /* "true" for a flag without a value */
	_Bool taken;            /* it is not passed to the backend */
	_Bool internal;         /* set by the command, not by the user */
};

struct invocation {
	const struct frontend_command *command;
	struct invocation_option *options;      /* in command-line order */
	size_t count;
	int argc;                               /* positional arguments */
	char **argv;
	_Bool print_config;
	/* invocation_run() reports it */
	_Bool out_of_memory;
};

/* Add an option that the user gave.  The value is copied. */
void invocation_add(struct invocation *inv, const char *name,
                    const char *value);
/* Add an option for the backend. Unlike the user's options, it may be one that
 * the front end command does not offer. */
void invocation_set(struct invocation *inv, const char *name,
                    const char *value);
/* Return the last value of an option, even after invocation_take(); or NULL. */
const char *invocation_get(const struct invocation *inv, const char *name);
/* Is the flag given, and true? */
_Bool invocation_flag(const struct invocation *inv, const char *name);
/* Like invocation_get(), and withhold the option from the backend. */
const char *invocation_take(struct invocation *inv, const char *name);

/* Run the backend command `r` with the options that were not withheld and with
 * inv->argv, and return the exit code. The option "cluster" is passed in the
 * form that the backend expects. An option that the route does not offer is a
 * usage error. */
int invocation_run(const struct invocation *inv, const struct backend_route *r);
/* Print a usage error and return its exit code. */
__attribute__((format(printf, 1, 2)))
int invocation_refuse(const char *fmt, ...);
/* Wipe and free the values. */
void invocation_clear(struct invocation *inv);

#endif
