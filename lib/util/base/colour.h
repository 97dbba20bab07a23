/* colour.h - coloured terminal output; pipes and files get plain text.
 *
 *	printf("%sdamaged%s", colour_begin(COLOUR_BAD),
 *	       colour_end(COLOUR_BAD));
 *
 * Both functions return "" if standard output is not a terminal, $TERM is
 * "dumb" or $NO_COLOR is set. */
#pragma once

enum colour { COLOUR_NONE, COLOUR_GOOD, COLOUR_WARNING, COLOUR_BAD };

const char *colour_begin(enum colour c);
const char *colour_end(enum colour c);
