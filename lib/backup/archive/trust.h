/* trust.h - whose backups this process uses.
 *
 * Once a signer (age_signer.h) is known, every snapshot and change log must be
 * signed by one, except in a store that only the cluster's hosts can write to.
 * The policy belongs to the process, so no way of opening a file can omit it.
 * The groups of options set it.  Signers never come from a store. */
#pragma once

#include "backup/store/store.h"
#include "util/age/age_header.h"

/* The `sys` of the error for a file that no known signer has signed. */
#define TRUST_UNSIGNED EKEYREJECTED

/* The strings are copied, and may be NULL. */
struct trust_options {
	const char *chosen;             /* signers that replace all others */
	const char *identity;           /* its comments name signers */
	bool accepts_unsigned;
};
/* From snapshotd.yml. */
struct trust_settings {
	const char *signers, *signing_key_file;
	const char *dir;                /* where that key is used */
};

void trust_set_options(const struct trust_options *o);
void trust_set_settings(const struct trust_settings *s);

/* Return 1 if the files of `s` must be signed, and 0 if not.  `s` is NULL for a
 * file outside any store.  Fails if the signers cannot be read. */
int trust_requires(const struct store *s, struct err *e) MUST_USE;
/* Has the user given a key, but not accepted files from unknown writers? */
bool trust_expects_encryption(void);

/* Use these only after trust_requires() has returned 1. */

/* Check that a known signer has signed the age header `head`. */
int trust_check_header(const char *head, size_t len, struct err *e) MUST_USE;
/* Has a known signer signed this data? */
bool trust_has_signed(const void *data, size_t len,
                      const unsigned char signature[AGE_CRYPT_SIGNATURE]);
/* Fail with ERR_REFUSED and TRUST_UNSIGNED. */
int trust_refuse(struct err *e, const char *reason);
/* Check the name under which a file was signed. */
int trust_check_name(const char *signed_name, const char *name, size_t len,
                     struct err *e) MUST_USE;
