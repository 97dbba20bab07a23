/* line_diff.h - list the lines in which two texts differ. */
#pragma once

#include "util/base/err.h"

struct line_diff_line {
	const char *text;               /* includes the newline, if any */
	size_t len;
	size_t number;                  /* in its own text, from 1 */
};

typedef void (*line_diff_fn)(void *arg, bool added,
                             const struct line_diff_line *line);

/* Call `fn` for each removed and added line.  The list is the shortest one,
 * unless the changes are spread over thousands of lines. */
int line_diff_run(const char *before, const char *after, line_diff_fn fn,
                  void *arg, struct err *e) MUST_USE;
