/* ca_rotate.h - rotate the CAs of a running cluster.
 *
 * The old CA cross-signs the new one. That certificate is appended to
 * everything the new CA issues, so clients that trust only the old CA keep
 * working. Both CAs are trusted until the old one is dropped. */
#pragma once

#include "cluster/certs/state.h"

/* Return true if the state entry `name` is a CA or a cross-signed CA. */
bool ca_rotate_is_ca(const char *name);
/* Return true if `s` still trusts CAs from before the last rotation. */
bool ca_rotate_has_old(const struct state *s);
/* Create new CAs. Existing certificates stay valid until they are reissued. */
int ca_rotate_renew(struct state *s, enum cert_key key, int64_t now,
                    struct err *e) MUST_USE;
/* Stop trusting the old CAs. */
void ca_rotate_drop_old(struct state *s);

/* Create a dedicated etcd CA in a cluster where etcd accepts any certificate
 * from the cluster CA. For etcd, it succeeds the cluster CA as described
 * above. */
int ca_rotate_split_etcd(struct state *s, enum cert_key key, int64_t now,
                         struct err *e) MUST_USE;
/* Test whether etcd still trusts its previous CA, and remove that trust. */
bool ca_rotate_etcd_has_old(const struct state *s);
void ca_rotate_etcd_drop_old(struct state *s);
/* Append the cross-signed certificate of `ca` to the chain `cert`, for clients
 * that trust only the old CA. Nothing is appended once it has expired. */
void ca_rotate_add_cross_cert(const struct state *s, const char *ca,
                              int64_t now, struct buf *cert);
