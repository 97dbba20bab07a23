/* pki.h - the certificates that a cluster needs, and how they are issued.
 *
 * Names and paths follow RKE. Unlike in RKE, each node (CN system:node:<name>)
 * and each etcd member has its own certificate, and service account tokens have
 * a dedicated signing key. */
#pragma once

#include "cluster/certs/state.h"
#include "cluster/config/config.h"

/* Set the validity period of a certificate that is issued at `now`. */
void pki_set_validity(struct cert_spec *spec, int64_t now);

/* The cluster CA, and the front proxy CA for aggregated APIs. */
#define PKI_CA "kube-ca"
#define PKI_FRONT_CA "kube-apiserver-requestheader-ca"
/* The CA for etcd members and clients. Clusters built by RKE have none, so
 * their etcd accepts every certificate of the cluster. */
#define PKI_ETCD_CA "kube-etcd-ca"
/* The client certificate that API servers and Lifeboat use with that CA. */
#define PKI_ETCD_CLIENT "kube-apiserver-etcd-client"
/* The key pair that signs service account tokens. */
#define PKI_TOKENS "kube-service-account-token"
/* Its successor during a rotation; see sa_key_rotate.h. */
#define PKI_TOKENS_NEXT PKI_TOKENS "-next"

/* The names under which the encryption key for Secrets, and the key that signs
 * backups, are listed as changes. */
#define PKI_ENCRYPTION "encryption-key"
#define PKI_SIGNING "backup-signing-key"

struct pki_change {
	char name[STATE_NAME];          /* of a certificate or a key */
	char why[160];                  /* "it is not valid for 10.0.0.14" */
};

struct pki_changes {
	struct pki_change *list;
	size_t count, room;
};
#define PKI_CHANGES_INIT { .list = NULL }

/* Use `ca` (see external_ca.h) as the CA of a new cluster. This is refused if
 * `s` has a different CA. If `s` has the same CA without its key, the key is
 * added. */
int pki_adopt(struct state *s, const struct cert_pair *ca,
              struct pki_changes *out, struct err *e) MUST_USE;
/* List the certificates of `s` that are missing, have expired, or do not match
 * the names that the cluster.yml gives their host, in the subject or in the
 * subject alternative names. With `make`, issue them with the CA in `s`; a new
 * CA is created only when `s` is empty. The encryption key for Secrets is
 * created when the cluster.yml asks for one and `s` has none. The signing key
 * is also deleted when it is not wanted. `now` is Unix time. Free `out` with
 * pki_changes_clear(). */
int pki_update(struct state *s, const struct config *c, enum cert_key key,
               int64_t now, bool make, struct pki_changes *out,
               struct err *e) MUST_USE;
/* Return true if etcd has a dedicated CA, or will get one as a new cluster. */
bool pki_has_etcd_ca(const struct state *s, const struct config *c);
/* Copy the CA type and the hardening settings from the state into `c`. */
void pki_configure(const struct state *s, struct config *c);
/* Discard valid certificates so that pki_update() reissues them: those of one
 * service ("etcd", "kubelet", ...), or all but the CAs if `service` is NULL.
 * The service account signing key is kept. */
void pki_retire(struct state *s, const char *service);
/* Write the changes as a JSON list of names and reasons. */
void pki_changes_put(const struct pki_changes *c, const char *key,
                     struct jsonout *o);
void pki_changes_clear(struct pki_changes *c);
/* Build the state entry name of a host's certificate: "kube-etcd-10-0-0-11". */
void pki_host_name(const char *kind, const struct config_node *n,
                   char out[STATE_NAME]);
