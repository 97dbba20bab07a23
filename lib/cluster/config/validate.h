/* validate.h - check that a cluster can be built from a cluster.yml.
 *
 * Errors cover what RKE rejects, and what RKE accepts but would fail on the
 * hosts. Warnings cover risks such as disabled snapshots or an even number of
 * etcd members. */
#pragma once

#include "cluster/config/config.h"

void validate_check(const struct config *c, struct diag *notes);
/* Read and validate the file. Fails with ERR_USAGE if it has errors. Call
 * config_clear() on `out` even on failure. */
int validate_read(const char *file, struct config *out, struct err *e) MUST_USE;

/* Return true if the file itself contains a private key or a password. */
bool validate_security_has_secret(const struct config *c);
