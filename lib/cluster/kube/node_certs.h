/* node_certs.h - the certificates of a node, including those in its
 * kubeconfigs, and when they expire.  The list contains no private keys. */
#pragma once

#include "cluster/certs/cert.h"
#include "util/formats/json.h"
#include "util/formats/jsonout.h"

enum { NODE_CERTS_MAX = 24, NODE_CERTS_WARN_S = 30 * 86400 };

/* `cert rotate --ssh` renews the first two kinds. */
enum node_cert_kind {
	NODE_CERT_KUBEADM,
	NODE_CERT_KUBELET,              /* named by kubelet.conf */
	NODE_CERT_CA,
	NODE_CERT_EXTERNAL,             /* the node lacks the key of its CA */
};

struct node_cert {
	char path[256];
	enum node_cert_kind kind;
	char error[400];                /* if not "", the rest is unknown */
	struct cert_info is;
	struct buf pem;
};

/* Start with zeros, and finish with node_certs_clear(). */
struct node_certs {
	struct node_cert list[NODE_CERTS_MAX];
	size_t count;
};

/* Add those of kubeadm's files that exist on the host whose "/" is at `root`,
 * which may be "".  A file that cannot be read gets an entry with an error. */
void node_certs_read(struct node_certs *all, const char *root);
/* Add a local file, unless `path` is NULL or "", or the list has its
 * certificate. */
void node_certs_add(struct node_certs *all, const char *path);
void node_certs_clear(struct node_certs *all);

/* Has it expired, or does it expire within 30 days?  A short-lived certificate
 * that is not kubeadm's is usually renewed automatically, so it is due only in
 * the last tenth of its lifetime. */
bool node_certs_is_due(const struct node_cert *c, int64_t now);
/* Return the one that expires first, or NULL.  A short-lived one counts only
 * when it is due. */
const struct node_cert *node_certs_first(const struct node_certs *all,
                                         int64_t now);
/* Return a sentence about its expiry or its error, which is valid until the end
 * of the enclosing block. */
#define NODE_CERTS_TEXT(c, now) \
	node_certs_describe(c, now, (char[ERR_MESSAGE_MAX]){})
const char *node_certs_describe(const struct node_cert *c, int64_t now,
                                char out[ERR_MESSAGE_MAX]);

/* Can the node sign with the cluster's CA? */
bool node_certs_has_ca_key(const struct node_certs *all);
/* Fail with ERR_REFUSED if a renewal cannot make the node work. */
int node_certs_check_renewable(const struct node_certs *all, int64_t now,
                               struct err *e) MUST_USE;

/* Pass the list from the agent to its caller. */
void node_certs_put(const struct node_certs *all, struct jsonout *o,
                    const char *key);
void node_certs_from_json(struct node_certs *all, const struct json *list);
