/* changelog_signature.h - authenticate a signed change log.
 *
 * The age header of the log's key is signed, and has the log's header and name.
 * Only the writer and the recipients know that key, so it authenticates the
 * payloads, and through their nonces the section headers that lead to them.
 *
 * Each section also ends with a signature of the position after it.  One
 * verification therefore shows where a log ends, even without a key. */
#pragma once

#include "backup/changelog/changelog_format.h"
#include "util/age/age_header.h"
#include "util/age/age_signer.h"

/* Make the note for the age header of the key.  `data` holds its content. */
void changelog_signature_note(const struct changelog_format_head *h,
                              const char *name, struct buf *data,
                              struct age_note *out);
/* Check the encrypted `key` against the header, and against `name` unless that
 * is NULL.  Fails as trust_check_header() does. */
int changelog_signature_check_key(const struct changelog_format_head *h,
                                  const char *name, const struct buf *key,
                                  struct err *e) MUST_USE;

int changelog_signature_sign(const struct changelog_format_head *h,
                             const struct changelog_format_position *p,
                             const struct age_signer *signer,
                             unsigned char out[AGE_CRYPT_SIGNATURE],
                             struct err *e) MUST_USE;
bool changelog_signature_is_valid(
	const struct changelog_format_head *h,
	const struct changelog_format_position *p,
	const unsigned char signature[AGE_CRYPT_SIGNATURE]);

/* Derive the nonce for the payload of the section `s`, which begins at `p`.  A
 * section that is rewritten after a disk error has either the same records or
 * a greater length, so a nonce is never reused for different data. */
int changelog_signature_nonce(const struct changelog_format_head *h,
                              const struct changelog_format_position *p,
                              const struct changelog_format_section *s,
                              unsigned char out[AGE_CRYPT_NONCE],
                              struct err *e) MUST_USE;
