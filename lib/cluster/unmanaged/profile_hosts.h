/* profile_hosts.h - keeps a profile and the hosts of its cluster together.
 *
 * A cluster is identified by the key of its Kubernetes CA, which survives a
 * restore, a rebuild and a renewal.  A host without that CA is unknown, and is
 * never refused. */
#pragma once

#include "cluster/certs/cert_pem.h"
#include "cluster/unmanaged/profile.h"
#include "cluster/unmanaged/unmanaged.h"

/* Does a certificate in `pem` have the key with this hash? */
bool profile_hosts_has_ca(const char *pem, const char *hash);
/* Get the hash from the first connected host that has a CA, or else "". */
void profile_hosts_read_ca(struct fleet *f, char out[CERT_PEM_HASH]);
/* If profile_choice asks for it, fail with ERR_REFUSED if a connected host
 * belongs to another cluster. */
int profile_hosts_check(struct session *s, struct err *e) MUST_USE;

/* Find the profile of a cluster: the one in use, or else the only one with this
 * CA.  If `ca_hash` is "", it must have the first of `hosts` instead.
 * Return 1, or 0 if there is none.  Call profile_clear() even on failure. */
int profile_hosts_find(struct profile *out, const char *ca_hash,
                       const char *hosts, struct err *e) MUST_USE;
/* After a command has changed the cluster on `hosts`, store them and any new
 * API endpoint in its profile.  A failure is only a warning. */
void profile_hosts_update(const struct unmanaged *u, const char *hosts);
