/* base64.h - base64 encoding and decoding. */
#pragma once

#include "util/base/buf.h"

/* Append the encoded bytes. `url` selects the URL-safe alphabet. */
void base64_encode(struct buf *out, const void *data, size_t len, bool url);
/* Decode `len` characters, without '=' padding, into at most `size` bytes.
 * Returns false unless they are canonical base64 in the standard alphabet. */
bool base64_decode(const char *text, size_t len, unsigned char *out,
                   size_t size, size_t *out_len);
