/* age_signer.h - Ed25519 keys, which show who wrote an encrypted file.
 *
 * The private key is a PKCS#8 PEM file, as from `openssl genpkey -algorithm
 * ed25519`.  The public key is called the signer, and is written as "ed25519:"
 * and 64 hex digits. */
#pragma once

#include "util/age/age_key.h"

/* In an identity file, this comment and a signer make up a line. */
#define AGE_SIGNER_COMMENT "# lifeboat signer: "

struct age_signer {
	unsigned char secret[AGE_CRYPT_KEY], public[AGE_CRYPT_KEY];
};

/* Append a new private key to `pem`.  Wipe that with file_wipe(). */
int age_signer_generate(struct buf *pem, struct err *e) MUST_USE;
/* Both fail with ERR_USAGE for any other kind of key. */
int age_signer_parse(struct age_signer *out, const struct buf *pem,
                     struct err *e) MUST_USE;
int age_signer_read(struct age_signer *out, const char *path,
                    struct err *e) MUST_USE;
void age_signer_clear(struct age_signer *s);

/* Return `out`. */
const char *age_signer_format(const unsigned char key[AGE_CRYPT_KEY],
                              char out[AGE_KEY_TEXT]);
/* The same without a buffer; see shown.h. */
#define SHOWN_SIGNER(key) age_signer_format(key, (char[AGE_KEY_TEXT]){})
/* Parse exactly `len` characters. */
bool age_signer_scan(const char *text, size_t len,
                     unsigned char out[AGE_CRYPT_KEY]);
/* Add the signers of a comma-separated list, which may be NULL or empty. */
int age_signer_add_all(struct age_keys *k, const char *list,
                       struct err *e) MUST_USE;
/* Add the signers that the files of `identity` (age_identity.h) name. */
int age_signer_add_named(struct age_keys *k, const char *identity,
                         struct err *e) MUST_USE;
/* Append the signers, separated by commas. */
void age_signer_print_all(const struct age_keys *k, struct buf *out);
/* Replace the signers that the regular identity file `path` names.  Returns 1
 * if that has changed it, or else 0. */
int age_signer_record(const char *path, const struct age_keys *k,
                      struct err *e) MUST_USE;
