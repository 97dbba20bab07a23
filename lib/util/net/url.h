/* url.h - percent-encoding for URL components. */
#pragma once

#include "util/base/buf.h"

/* Append `text`, encoding every byte as "%XX" except letters, digits, "-._~"
 * and the characters in `also`. */
void url_escape(struct buf *out, const char *text, const char *also);
/* Decode `text` in place. Returns the length, since the result may contain
 * NUL. */
size_t url_unescape(char *text);
/* Return whether `text` has only printable ASCII and no space, as a URL or a
 * bearer token must. */
bool url_is_one_word(const char *text);
