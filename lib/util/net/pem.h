/* pem.h - reads certificates and private keys in their common encodings.
 *
 * A file may be PEM, DER, or the base64 of either, as in Kubernetes Secrets and
 * kubeconfigs. PEM may be indented or use "\n" escapes for line breaks. The
 * result is plain PEM that has been parsed successfully. Errors are ERR_USAGE
 * and name the file, the cause and a remedy. */
#pragma once

#include "util/base/buf.h"
#include "util/base/err.h"

/* Append `in` as PEM, without parsing that.  Fails for an unknown encoding. */
bool pem_decode(const struct buf *in, bool is_key, struct buf *out);
/* Append the certificates in `file` to `out`. `what` describes them in
 * messages, for example "CA". */
int pem_read_certs(const char *file, const char *what, struct buf *out,
                   struct err *e) MUST_USE;
/* Append the private key in `file`, which must not be encrypted. The caller
 * must wipe `out`. */
int pem_read_key(const char *file, struct buf *out, struct err *e) MUST_USE;
/* Return whether the PEM key matches the first of the PEM certificates. */
bool pem_match(const struct buf *certs, const struct buf *key);
/* Append DER bytes as a PEM block. */
void pem_print(const char *label, const unsigned char *der, size_t len,
               struct buf *out);
/* Return the DER bytes of the first block whose label ends in `label`, or NULL.
 * They may be a key, so free them with OPENSSL_clear_free(). */
unsigned char *pem_find(const char *text, size_t len, const char *label,
                        size_t *out_len);
/* Report that a key does not match its certificate. Returns -1. */
int pem_refuse_pair(const char *cert_file, const char *key_file, struct err *e);
