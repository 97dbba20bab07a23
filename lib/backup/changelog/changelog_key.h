/* changelog_key.h - the encryption key of a change log.
 *
 * The writer keeps the key in memory, and stores it in the change log as an age
 * file that only the recipients can decrypt. */
#pragma once

#include "util/age/age_header.h"

enum { CHANGELOG_KEY_MAX = 1 << 20 };   /* maximum size of the age file */

/* Generate a key and append it to `out`, encrypted to `recipients`
 * (comma-separated age public keys). With a `signer`, the age header has `note`
 * and is signed. Call age_crypt_close() afterwards. */
int changelog_key_make(struct age_crypt *c, const char *recipients,
                       const struct age_signer *signer,
                       const struct age_note *note,
                       struct buf *out, struct err *e) MUST_USE;
/* Decrypt the key. Fails with ERR_REFUSED if `own` is NULL or does not
 * match. */
int changelog_key_open(struct age_crypt *c, const struct buf *text,
                       const struct age_keys *own, struct err *e) MUST_USE;
