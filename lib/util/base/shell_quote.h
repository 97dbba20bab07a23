/* shell_quote.h - quote a word in a command that is printed for the user. */
#pragma once

#include "util/base/buf.h"

/* Return whether `text` is a word that needs no quotes. */
bool shell_quote_is_plain(const char *text);
/* Append `text` as one word of a POSIX shell, in quotes only if necessary. */
void shell_quote(struct buf *out, const char *text);
