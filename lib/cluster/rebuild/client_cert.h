/* client_cert.h - renew the client certificate of a kubeconfig.  Its key stays
 * the same, so no private key leaves its machine. */
#pragma once

#include "cluster/certs/cert.h"

/* Append a copy of `pem` that is valid for a year from `now`.  Fails with
 * ERR_REFUSED unless `ca` has signed the original. */
int client_cert_sign(const struct buf *pem, const struct cert_pair *ca,
                     int64_t now, struct buf *out, struct err *e) MUST_USE;
/* Atomically replace the certificate of the current context, in the kubeconfig
 * or in the file that it names.  `file` is as for kubeconfig_in_read().  Fails
 * with ERR_REFUSED if `pem` is for another key. */
int client_cert_replace(const char *file, const struct buf *pem,
                        struct err *e) MUST_USE;
