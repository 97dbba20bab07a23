/* yaml_errors.h - turns libyaml errors into messages for the file's author.
 *
 * This module does not depend on libyaml. It takes the parser's error and
 * returns a position and an explanation, followed by the parser's message in
 * parentheses. */
#pragma once

#include "util/base/macro.h"

enum { YAML_ERRORS_MAX = 320 };

struct yaml_errors_position {
	size_t line, column;            /* 0-based; columns count characters */
};

struct yaml_errors {
	const char *text;               /* the file's contents, in UTF-8 */
	size_t len;
	const char *problem;            /* the parser's message */
	const char *context;            /* what was being parsed, or "" */
	struct yaml_errors_position at;  /* position of the problem */
	struct yaml_errors_position from;  /* start of the context */
};

/* Write the explanation to `out` and return the position to report.  The hint
 * is a constant, or NULL. */
struct yaml_errors_position yaml_errors_explain(const struct yaml_errors *w,
                                                char out[YAML_ERRORS_MAX],
                                                const char **out_hint);
/* Detect a Unicode space, such as U+00A0, that starts a plain scalar or follows
 * its ':' or leading '-'. YAML does not treat these as whitespace. If one is
 * found, store the number of characters before it and a description, and return
 * true. */
bool yaml_errors_odd_blank(const char *text, size_t *before, char *what,
                           size_t size);
