/* cert_pem.h - convert certificates and keys between PEM and OpenSSL. */
#pragma once

#include "util/base/buf.h"
#include "util/base/err.h"

struct x509_st;                         /* OpenSSL's X509 */
struct evp_pkey_st;                     /* OpenSSL's EVP_PKEY */

/* Parse the first certificate or key. Return NULL if it is missing or
 * invalid. */
struct x509_st *cert_pem_read(const char *text, size_t len);
struct evp_pkey_st *cert_pem_read_key(const char *text, size_t len);
/* Identify the key of the first certificate as "sha256:HEX", like kubeadm's
 * --discovery-token-ca-cert-hash.  Return false if there is none. */
enum { CERT_PEM_HASH = 72 };
bool cert_pem_key_hash(const char *text, size_t len, char out[CERT_PEM_HASH]);
/* Append the certificate or key to `out` as PEM. */
int cert_pem_print(const struct x509_st *x, struct buf *out,
                   struct err *e) MUST_USE;
int cert_pem_print_key(const struct evp_pkey_st *k, struct buf *out,
                       struct err *e) MUST_USE;
/* Append the public part of each private key in `keys`. */
int cert_pem_print_public(const struct buf *keys, struct buf *out,
                          struct err *e) MUST_USE;
