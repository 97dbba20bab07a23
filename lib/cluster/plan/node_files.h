/* node_files.h - the files that a node's containers read.
 *
 * A file under /etc/kubernetes is managed if an argument names it and Lifeboat
 * can generate it; all others are the user's. A private key is therefore stored
 * only on hosts that need it. In addition, the kubelet's directory gets the
 * credentials for private registries. */
#pragma once

#include "cluster/certs/state.h"
#include "cluster/plan/desired.h"

enum node_files_kind {
	NODE_FILES_TEXT,        /* the contents are in `text` */
	NODE_FILES_CERT,        /* of the pair `name` in the state */
	NODE_FILES_KEY,
	NODE_FILES_ENCRYPTION,  /* the state's EncryptionConfiguration */
	NODE_FILES_SIGNING_KEY, /* the state's key that signs backups */
	NODE_FILES_CLUSTER,     /* the cluster.yml itself */
	NODE_FILES_STATE,       /* the state file */
	/* file_contents_fill() derives `text` from the pair `name`: */
	NODE_FILES_SIGNER,      /* only its first certificate */
	NODE_FILES_PUBLIC,      /* its public keys */
	NODE_FILES_KUBECONFIG,  /* a kubeconfig for `server` */
};

#define NODE_FILES_REGISTRIES "/var/lib/kubelet/config.json"

struct node_files_entry {
	char path[160];         /* in containers; on the host, it is under
	                         * `prefix_path` */
	enum node_files_kind kind;
	char name[STATE_NAME];
	char server[CONFIG_URL_HOST + 24];
	char join_server[CONFIG_URL_HOST + 24]; /* see kubeconfig_target */
	char owner[32];         /* "UID:GID", or "" for root */
	bool secret;            /* readable only by its owner; never shown */
	struct buf text;
};

struct node_files {
	struct node_files_entry *list;
	size_t count, room;
};
#define NODE_FILES_INIT { .list = NULL }

/* List the files of node number `node`, whose containers are `d`. Call
 * node_files_clear() on `out` even on failure. */
int node_files_list(const struct config *c, const struct k8s_release *k,
                    size_t node, const struct desired *d,
                    struct node_files *out, struct err *e) MUST_USE;
bool node_files_have(const struct node_files *f, const char *path);
/* Return true if `path` is a known file in Lifeboat's directory that `f` does
 * not need. Files elsewhere may be the user's. */
bool node_files_stale(const struct node_files *f, const char *path);
/* Likewise for the keys, certificates and kubeconfigs in RKE's directory. */
bool node_files_stale_rke(const struct node_files *f, const char *path);
void node_files_clear(struct node_files *f);
