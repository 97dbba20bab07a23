/* k3s_bootstrap.h - the server token and the bootstrap data of k3s and RKE2.
 *
 * These distributions store their CAs and the encryption keys for Secrets in
 * etcd, encrypted with the password in the server token:
 *
 *	token   K10<CA hash>::server:<password>, or the password alone
 *	key     "/bootstrap/" and 12 hex digits of SHA-256(password)
 *	value   <salt>:<base64 of the nonce, the ciphertext and the tag>
 *
 * The cipher is AES-256-GCM, with a key from PBKDF2-HMAC-SHA1.  The plain text
 * is a JSON object with one member for each file.  See pkg/cluster/encrypt.go
 * and storage.go in k3s. */
#pragma once

#include "db/mvcc/keyspace.h"
#include "util/base/buf.h"

#define K3S_BOOTSTRAP_PREFIX "/bootstrap/"
/* The member that contains the API server's EncryptionConfiguration. */
#define K3S_BOOTSTRAP_ENCRYPTION "EncryptionConfig"

struct k3s_bootstrap_token {
	const char *path;               /* for messages; borrowed */
	char text[BUF_MAX_LINE];
	size_t password_at;             /* offset in `text` */
	bool is_agent;                  /* it names the user of agent tokens */
};

/* Read a token from a file that only its owner can access.  ERR_USAGE if it is
 * not a token.  Wipe `out` with k3s_bootstrap_clear_token(). */
int k3s_bootstrap_read_token(struct k3s_bootstrap_token *out, const char *path,
                             struct err *e) MUST_USE;
int k3s_bootstrap_parse_token(struct k3s_bootstrap_token *out, const char *path,
                              const char *text, size_t len, struct err *e)
	MUST_USE;
void k3s_bootstrap_clear_token(struct k3s_bootstrap_token *t);

/* Does the sorted view contain bootstrap data? */
bool k3s_bootstrap_exists(const struct keyspace *v);
/* Decrypt the bootstrap data in the sorted view.  Fails with ERR_REFUSED if
 * there is none or the token is wrong, and with ERR_CORRUPT if the token is
 * right and the data is invalid.  Wipe `plain` with file_wipe(). */
int k3s_bootstrap_open(const struct keyspace *v,
                       const struct k3s_bootstrap_token *t, struct buf *plain,
                       struct err *e) MUST_USE;
/* Decrypt one etcd value. */
int k3s_bootstrap_decrypt(const char *password, const void *value, size_t len,
                          struct buf *plain, struct err *e) MUST_USE;
/* Append the file `name` from the decrypted data, or nothing if it is absent.
 * Wipe `out` with file_wipe(). */
int k3s_bootstrap_file(const struct buf *plain, const char *name,
                       struct buf *out, struct err *e) MUST_USE;
