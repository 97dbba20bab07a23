/* colour.c - ANSI colour codes, enabled only on a terminal. */
#include "util/base/colour.h"

#include "util/base/env.h"

static bool is_enabled(void)
{
	static int known = -1;

	if (known < 0) {
		const char *term = env_get("TERM");

		known = isatty(1) && env_get("NO_COLOR") == NULL &&
		        term != NULL && strcmp(term, "dumb") != 0;
	}
	return known == 1;
}

const char *colour_begin(enum colour c)
{
	static const char *const codes[] = {
		[COLOUR_NONE] = "", [COLOUR_GOOD] = "\033[32m",
		[COLOUR_WARNING] = "\033[33m", [COLOUR_BAD] = "\033[31m",
	};

	return is_enabled() ? codes[c] : "";
}

const char *colour_end(enum colour c)
{
	return c != COLOUR_NONE && is_enabled() ? "\033[0m" : "";
}
