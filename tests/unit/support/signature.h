/* signature.h - checks the signature of a certificate. */
#pragma once

#include <openssl/x509.h>

#include "cluster/certs/cert_pem.h"

/* Return true if `cert` was signed with the key of `ca`. */
static inline bool is_signed_by(const struct buf *cert, const struct buf *ca)
{
	X509 *x = cert_pem_read(cert->data, cert->len);
	X509 *signer = cert_pem_read(ca->data, ca->len);
	bool ok = x != NULL && signer != NULL &&
	          X509_verify(x, X509_get0_pubkey(signer)) == 1;

	X509_free(x);
	X509_free(signer);
	return ok;
}
