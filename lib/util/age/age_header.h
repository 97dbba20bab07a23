/* age_header.h - the age header, which holds the file key wrapped for each
 * recipient. */
#pragma once

#include "util/age/age_key.h"
#include "util/base/buf.h"

enum { AGE_HEADER_KEY = 16, AGE_HEADER_MAX = 1 << 20, AGE_HEADER_WORD = 80 };

/* A note is unencrypted metadata, authenticated by the header MAC. It is stored
 * as a stanza of an unknown type, which other age readers skip. */
struct age_note {
	const char *name, *word;        /* printable, without spaces */
	const void *data;
	size_t len;
};

/* Start a header in the empty `out`, wrapping `key` for each recipient. */
int age_header_begin(const struct age_keys *to,
                     const unsigned char key[AGE_HEADER_KEY], struct buf *out,
                     struct err *e) MUST_USE;
/* Finish the header with `note`, a signature of all that precedes it, and the
 * MAC.  `note` and `signer` may be NULL. */
int age_header_end(const struct age_note *note, const struct age_signer *signer,
                   const unsigned char key[AGE_HEADER_KEY], struct buf *out,
                   struct err *e) MUST_USE;
/* Verify the signature, and get its signer.  It covers the wrapped file key,
 * and so the payload, which only the recipients could replace.  Fails with
 * ERR_MISSING if there is none, and with ERR_CORRUPT if it is wrong. */
int age_header_signer(const char *text, size_t len,
                      unsigned char out[AGE_CRYPT_KEY], struct err *e) MUST_USE;
/* Find the note `name` in a header. Copy its argument to `word`, append its
 * data to `out`, and set `*out_at` to its offset. Fails with ERR_MISSING if
 * there is none. */
int age_header_note(const char *text, size_t len, const char *name,
                    char word[AGE_HEADER_WORD], struct buf *out, size_t *out_at,
                    struct err *e) MUST_USE;
/* Return the length of the header at the start of `text`, or 0 if it is
 * incomplete or not an age header. */
size_t age_header_length(const char *text, size_t len);
/* Reads up to `size` bytes, and 0 bytes at the end of the file. */
typedef int (*age_header_input)(void *arg, void *to, size_t size,
                                size_t *out_len, struct err *e);
/* Read into the empty `head`, in small steps, until it contains the whole
 * header. Set `*out_len` to the header's length; any bytes after that are
 * payload. The length is 0 if the file is truncated or not an age file. */
int age_header_fetch(struct buf *head, age_header_input read, void *arg,
                     size_t *out_len, struct err *e) MUST_USE;
/* Unwrap the file key. Fails with ERR_CORRUPT if the header is invalid or was
 * modified, and with ERR_REFUSED and ERR_DETAIL_WRONG_KEY if no identity in
 * `own` matches. */
int age_header_read(const char *text, size_t len, const struct age_keys *own,
                    unsigned char out[AGE_HEADER_KEY], struct err *e) MUST_USE;
