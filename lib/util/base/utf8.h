/* utf8.h - UTF-8 decoding and character classes. */
#pragma once

#include "util/base/buf.h"

/* Decode the first character of the `len` bytes at `s` into `*out`. Returns its
 * length, or 0 if it is invalid. Overlong forms, surrogates and code points
 * beyond U+10FFFF are invalid. */
size_t utf8_decode(const void *s, size_t len, uint32_t *out);
/* Return whether `c` is a C0 or C1 control, DEL, or a line or paragraph
 * separator. A terminal interprets these instead of displaying them. */
bool utf8_is_control(uint32_t c);
/* Return whether `c` is one of the spaces, quotes and dashes that word
 * processors and web pages substitute for ' ', '"' and '-'. */
bool utf8_is_typographic(uint32_t c);
/* Return whether the bytes start with a UTF-16 byte order mark. */
bool utf8_is_utf16(const void *s, size_t len);
/* Append UTF-16 text as UTF-8, without the byte order mark. Returns false if
 * the input is invalid or `out` is full. */
bool utf8_from_utf16(const void *s, size_t len, struct buf *out);
