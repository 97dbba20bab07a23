/* escape.h - safe display of untrusted text on a terminal.
 *
 * File names can contain newlines and terminal control sequences. Such bytes,
 * and any that are not valid UTF-8, are written as \xNN. Backslashes are not
 * escaped, because the output is not meant to be parsed. */
#pragma once

#include "util/base/macro.h"

enum { ESCAPE_MAX = 1040 };             /* any file name fits, escaped */

/* Write the escaped `text` to `out`, truncated if necessary. Returns `out`. */
const char *escape_name(const char *text, char out[ESCAPE_MAX]);
/* Like escape_name() for a message, whose line breaks and tabs are kept. */
enum { ESCAPE_LINES_MAX = 16 << 10 };
const char *escape_lines(const char *text, char out[ESCAPE_LINES_MAX]);
/* Estimate the display width of escaped text, at one column per character. */
size_t escape_width(const char *shown);
