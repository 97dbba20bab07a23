/* state.h - the cluster state: the certificates and keys that are stored next
 * to cluster.yml.
 *
 * Lifeboat writes "cluster.lifeboat" and also reads RKE's "cluster.rkestate".
 * Both contain private keys and must be readable only by their owner. A
 * truncated file is rejected, because a new CA would lock out all nodes. */
#pragma once

#include "cluster/certs/cert.h"
#include "cluster/certs/state_custom_files.h"
#include "cluster/certs/state_nodes.h"
#include "cluster/config/engine_id.h"
#include "util/age/age_key.h"

enum { STATE_NAME = 96, STATE_ENTRIES_MAX = 40000 };

struct state_entry {
	char name[STATE_NAME];          /* "kube-ca" */
	struct cert_pair pair;          /* the key may be empty */
};

struct state {
	struct state_entry **list;      /* in insertion order */
	size_t count, room;
	struct buf encryption;          /* EncryptionConfiguration; secret */
	struct buf signing_key;         /* for backups, in PEM; may be empty */
	char signer[AGE_KEY_TEXT];      /* its public key, or "" */
	char kubernetes[64];            /* last deployed version, or "" */
	char etcd_tag[24];              /* of its default etcd image, or "" */
	/* The name of the newest key in `encryption` while Secrets are being
	 * rewritten with it (see encryption_rotate.h); otherwise "". */
	char encryption_next[64];
	/* Fixed when the cluster is created. */
	struct config_hardening hardening;
	enum engine_id engine;          /* kubeadm, once any host may have a
	                                 * kubeadm component */
	/* The Kubernetes version at the migration from RKE to kubeadm, as long
	 * as a rollback is possible; otherwise "". */
	char rke[64];
	struct state_nodes nodes;
	struct state_custom_files files; /* custom files; secret */
};
#define STATE_INIT { .encryption = BUF_INIT(BUF_MAX_TEXT), \
                     .signing_key = BUF_INIT(BUF_MAX_TEXT), \
                     .nodes = STATE_NODES_INIT }

/* Parse the contents of a state file. Free `out` with state_clear(). */
int state_parse(struct state *out, const struct buf *text,
                struct err *e) MUST_USE;
/* Fails with ERR_MISSING if there is no file. Free `out` with state_clear(). */
int state_read(struct state *out, const char *path, struct err *e) MUST_USE;
/* Read the state from a snapshot, which `identity` decrypts if necessary. Fails
 * with ERR_MISSING if it contains none. Free `out` with state_clear(). */
struct snapshot_file;
int state_recover(const struct snapshot_file *from, const char *identity,
                  struct state *out, struct err *e) MUST_USE;
/* Write the file atomically with mode 0600. Unless `replace` is set, an
 * existing file causes ERR_REFUSED. The caller must hold the state lock. */
int state_write(const struct state *s, const char *path, bool replace,
                struct err *e) MUST_USE;
/* Return the named pair, or NULL. */
const struct cert_pair *state_get(const struct state *s, const char *name);
/* Return the EncryptionConfiguration of the API servers, the operator's or
 * Lifeboat's own, or NULL. */
const struct buf *state_encryption(const struct state *s);
/* Return the named pair for modification, adding an empty one if necessary.
 * Return NULL if memory runs out. */
struct cert_pair *state_add(struct state *s, const char *name, struct err *e);
/* Move `pair` into the named entry, which is added or replaced.  On success,
 * `pair` is left empty. */
int state_put(struct state *s, const char *name, struct cert_pair *pair,
              struct err *e) MUST_USE;
/* Replace the signing key with a copy of `pem`; "" removes it. */
int state_set_signing_key(struct state *s, const char *pem,
                          struct err *e) MUST_USE;
/* If `s` has a signer, use only its backups from now on (trust.h).  The state
 * must be the operator's file, and not come from a backup. */
void state_trust(const struct state *s);
/* Remove the named pair if it exists. */
void state_remove(struct state *s, const char *name);
void state_clear(struct state *s);
