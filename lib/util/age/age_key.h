/* age_key.h - age keys: public keys (recipients, "age1...") encrypt, and secret
 * keys (identities, "AGE-SECRET-KEY-1...") decrypt. */
#pragma once

#include "util/age/age_crypt.h"
#include "util/base/buf.h"

enum { AGE_KEY_TEXT = 80 };             /* holds either kind of key */

struct age_keys {
	unsigned char (*list)[AGE_CRYPT_KEY];
	size_t count, room;
	/* Optional, for recipients: this key signs each header. */
	const struct age_signer *signer;
	/* Optional, for identities: decrypt only if this accepts the header. */
	int (*admit)(const void *arg, const char *head, size_t len,
	             struct err *e);
	const void *admit_arg;
};
#define AGE_KEYS_INIT { .list = NULL }

/* Add `key` unless the list has it. */
int age_key_include(struct age_keys *k, const unsigned char key[AGE_CRYPT_KEY],
                    struct err *e) MUST_USE;
bool age_key_has(const struct age_keys *k,
                 const unsigned char key[AGE_CRYPT_KEY]);
/* Add the public key `text`. Fails with ERR_USAGE if it is invalid. */
int age_key_add(struct age_keys *k, const char *text, struct err *e) MUST_USE;
/* Add all public keys in a comma-separated list. */
int age_key_add_all(struct age_keys *k, const char *list,
                    struct err *e) MUST_USE;
/* Add the secret keys from the files of `identity` (age_identity.h), which
 * `age-keygen` has written. */
int age_key_read(struct age_keys *k, const char *identity,
                 struct err *e) MUST_USE;
/* The same, but add their public keys. */
int age_key_read_public(struct age_keys *k, const char *identity,
                        struct err *e) MUST_USE;
void age_key_clear(struct age_keys *k);

/* Format a public key. */
void age_key_format(const unsigned char key[AGE_CRYPT_KEY],
                    char out[AGE_KEY_TEXT]);
/* Append a new identity to `file` as `age-keygen` would, and get its public
 * key.  Wipe `file` with file_wipe(). */
int age_key_generate(struct buf *file, char recipient[AGE_KEY_TEXT],
                     struct err *e) MUST_USE;
