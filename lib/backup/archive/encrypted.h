/* encrypted.h - archives that are encrypted with age.
 *
 * `age -d` turns such a file into a plain archive. The age header contains the
 * manifest and a checksum in cleartext, so listing, integrity checks and
 * retention need no key.
 *
 * To write one, call encrypted_begin(), age_file_put() on `file` any number of
 * times, and encrypted_end(), without which the file is incomplete. Always call
 * encrypted_close(). */
#pragma once

#include "backup/archive/manifest.h"
#include "util/age/age_file.h"
#include "util/base/digest.h"
#include "util/files/atomic_file.h"

#define ENCRYPTED_SUFFIX ".age"

struct encrypted {
	struct age_file file;
	struct atomic_file *stage;
	const struct age_signer *signer;        /* or NULL */
	/* Covers the payload, the recipients and the manifest, in that order.
	 * The header MAC is excluded, and can be checked only with a key. */
	struct digest digest;
	size_t head;                    /* header length; 0: not written yet */
};
#define ENCRYPTED_INIT { .file = AGE_FILE_INIT, .digest = DIGEST_INIT }

/* Start writing to the open, empty file `st`.  It must outlive `x`, and so must
 * the signer of `to`. */
int encrypted_begin(struct encrypted *x, const struct age_keys *to,
                    struct atomic_file *st, struct err *e) MUST_USE;
int encrypted_end(struct encrypted *x, const char *manifest, size_t len,
                  struct err *e) MUST_USE;
void encrypted_close(struct encrypted *x);

/* Append the manifest from the header of `fd`. Fails with ERR_MISSING if
 * another program encrypted the file. */
int encrypted_manifest(int fd, struct buf *out, struct err *e) MUST_USE;
/* Check that a known signer (trust.h) has signed the header, as that of the
 * file `name` unless that is NULL.  With a name, `m` receives the signed
 * manifest; always clear it.  The second form suits age_keys.admit. */
int encrypted_authenticate(int fd, const char *name, struct manifest *m,
                           struct err *e) MUST_USE;
int encrypted_admit(const void *name, const char *head, size_t len,
                    struct err *e) MUST_USE;
/* Verify the checksum in the header, which needs no key. Fails with ERR_CORRUPT
 * on a mismatch, and with ERR_MISSING if there is no checksum. */
int encrypted_check(int fd, struct err *e) MUST_USE;
/* Decrypt `fd` to an unnamed temporary file in `dir`. Fails with ERR_REFUSED if
 * no key in `own` matches, and with ERR_CORRUPT if the file was modified. */
int encrypted_open(int fd, const struct age_keys *own, const char *dir,
                   int *out_fd, struct err *e) MUST_USE;
/* Like encrypted_open(), but append to `out`, and skip the chunks that start
 * before the offset `from` of the file, which must not be armored. */
int encrypted_read_from(int fd, const struct age_keys *own, uint64_t from,
                        struct buf *out, struct err *e) MUST_USE;
/* Fail with ERR_REFUSED, and ask for the key of a "snapshot" or the like. */
int encrypted_require_identity(const char *what, struct err *e);
