/* agent_cipher.h - encrypts the files and the output of a call to the agent.
 *
 * sudo can record a command's input and output, and those logs are often sent
 * to other systems.  Both ends therefore agree on keys for each call, which
 * cannot be derived from a recording.  SSH already authenticates the ends and
 * protects the data from changes, so this module does neither.
 *
 * Each end calls agent_cipher_open(), sends its `public_key` to the other, and
 * calls agent_cipher_agree().  Data must be decrypted in the order in which it
 * was encrypted. */
#pragma once

#include "util/base/err.h"

enum { AGENT_CIPHER_POINT = 65 };       /* bytes of a P-256 public key */

struct agent_cipher {
	char public_key[2 * AGENT_CIPHER_POINT + 1];    /* hex digits */
	void *key_pair, *sending, *receiving;
};
#define AGENT_CIPHER_INIT { .key_pair = NULL }

/* Generate a key pair.  Call agent_cipher_close() even on failure. */
int agent_cipher_open(struct agent_cipher *c, struct err *e) MUST_USE;
/* Fails with ERR_REMOTE if `peer_key` is invalid, and if called again. */
int agent_cipher_agree(struct agent_cipher *c, const char *peer_key,
                       struct err *e) MUST_USE;
/* Transform `len` bytes in place.  These fail until keys have been agreed. */
int agent_cipher_encrypt(struct agent_cipher *c, void *data, size_t len,
                         struct err *e) MUST_USE;
int agent_cipher_decrypt(struct agent_cipher *c, void *data, size_t len,
                         struct err *e) MUST_USE;
void agent_cipher_close(struct agent_cipher *c);
