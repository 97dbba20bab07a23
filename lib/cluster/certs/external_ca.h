/* external_ca.h - a CA that the user supplies to sign a cluster's certificates.
 *
 * The certificate file contains either a root CA, or the signing CA and its
 * chain up to the root, in any order. The private key identifies the signing
 * CA. Unrelated certificates are ignored. */
#pragma once

#include "cluster/certs/cert.h"

/* A callback that appends the key's passphrase to `out`. It is called at most
 * once, and only if the key is encrypted. */
struct external_ca_passphrase {
	int (*get)(void *arg, const char *key_file, struct buf *out,
	           struct err *e);
	void *arg;
};

/* Read and validate the CA at the Unix time `now`. `out` receives the chain,
 * signing CA first, and the decrypted key. Initialize it with CERT_PAIR_INIT,
 * and clear it even on failure. Errors name the file, the cause and the fix. */
int external_ca_read(const char *cert_file, const char *key_file,
                     const struct external_ca_passphrase *phrase, int64_t now,
                     struct cert_pair *out, struct err *e) MUST_USE;
