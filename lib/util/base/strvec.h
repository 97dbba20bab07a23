/* strvec.h - a list of owned strings, such as the arguments of a program.
 *
 * A failed allocation is recorded in the list: call strvec_check() after the
 * last append. */
#pragma once

#include "util/base/err.h"

struct strvec {
	char **list;                    /* NULL-terminated */
	size_t count, room;
	bool failed;
};
#define STRVEC_INIT { .list = NULL }

__attribute__((format(printf, 2, 3)))
void strvec_add(struct strvec *t, const char *fmt, ...);
/* Append a copy of each string in `more`.  `more->failed` is not passed on. */
void strvec_add_all(struct strvec *t, const struct strvec *more);
bool strvec_has(const struct strvec *t, const char *text);

/* These operate on a list of "NAME=VALUE" entries sorted by name. strvec_set()
 * adds or replaces an entry, strvec_set_list() does so with the comma-joined
 * `values`, and strvec_drop() removes all entries with that name. */
__attribute__((format(printf, 3, 4)))
void strvec_set(struct strvec *t, const char *name, const char *fmt, ...);
void strvec_set_list(struct strvec *t, const char *name,
                     const struct strvec *values);
void strvec_drop(struct strvec *t, const char *name);
/* Return the value of the first entry with that name, or NULL. */
const char *strvec_get(const struct strvec *t, const char *name);

int strvec_check(const struct strvec *t, struct err *e) MUST_USE;
void strvec_clear(struct strvec *t);
/* Like strvec_clear(), for secrets. */
void strvec_wipe(struct strvec *t);
