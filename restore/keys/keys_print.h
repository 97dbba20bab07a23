/* keys_print.h - show plain keys: a plan, its result, and their versions. */
#pragma once

#include "restore/keys/keys_history.h"
#include "restore/keys/keys_write.h"

/* List the steps and their totals.  Long lists are shortened.  Values are shown
 * only with --show-secrets, and only on standard output. */
int keys_print_plan(const struct keys_plan *p, FILE *to, struct err *e)
	MUST_USE;
/* List only the steps with that action. */
void keys_print_action(const struct keys_plan *p, enum keys_plan_action action,
                       FILE *to);
/* Warn if a prefix such as "/app" also selects "/apple". */
void keys_print_neighbours(const struct keys_plan *p);

/* Print a line of JSON for each step, and one for the result.  The file
 * `saved`, the command `undo` and `error` may be NULL. */
int keys_print_json(const struct keys_write *w, const char *saved,
                    const char *undo, const struct err *error, struct err *e)
	MUST_USE;

/* Write "key" and, because a key may be binary, "keyBase64". */
void keys_print_json_key(struct jsonout *o, const struct record *r);
void keys_print_base64(struct jsonout *o, const char *name, const void *data,
                       size_t len);

/* List the versions in the current period of `h`, without values and without
 * keys that have a lease.  Only the text is shortened, not --json. */
int keys_print_versions(const struct keys_history *h, struct err *e) MUST_USE;
