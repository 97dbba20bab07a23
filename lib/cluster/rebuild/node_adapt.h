/* node_adapt.h - turn the files of one control plane node into those of
 * another.
 *
 * Names and addresses are substituted, because files that kubeadm generates
 * again would lose the operator's edits.  Nothing here contacts a host.
 *
 *	node_adapt.c              manifests and other text files
 *	node_adapt_rehearsal.c    the further changes for a rehearsal
 *	node_adapt_certs.c        certificates
 *	node_adapt_kubeconfigs.c  kubeconfigs, and the kubelet's credentials */
#pragma once

#include "cluster/certs/cert.h"
#include "cluster/hosts/reporter.h"
#include "cluster/rebuild/node_plan.h"
#include "cluster/rebuild/word_map.h"

/* The kubelet replaces this link when it rotates its certificate. */
#define NODE_ADAPT_LINK \
	NODE_PROFILE_KUBELET_DIR "pki/kubelet-client-current.pem"

/* What applies to all hosts. */
struct node_adapt {
	const struct reporter *events;
	const char *members;            /* see node_adapt_members(); or NULL */
	const struct url_list_item *endpoint;   /* NULL: unchanged */
	struct word_map moved;          /* the addresses that change */
	/* If set, this node's keys for Secrets replace those of p->from. */
	const struct node_plan_source *keys;
	int64_t now;                    /* Unix time */
};

/* Set p->files from p->from.  Call node_tar_clear() even on failure. */
int node_adapt_run(const struct node_adapt *a, struct node_plan *p,
                   struct err *e) MUST_USE;
/* Likewise for a running node that keeps its address.  It gets only a->moved,
 * and etcd's manifest does not change, so that etcd is not restarted. */
int node_adapt_peers(const struct node_adapt *a, struct node_plan *p,
                     struct err *e) MUST_USE;
/* Set etcd's --initial-cluster.  This must follow if a->members was NULL. */
int node_adapt_members(struct node_plan *p, const char *members,
                       struct err *e) MUST_USE;
/* After node_adapt_run(): drop the daemon's files and all foreign static pods,
 * keep the kubelet from any API server, and point the other clients to the node
 * itself.  Fails with ERR_REFUSED if the API server needs another host. */
int node_adapt_rehearsal(const struct node_adapt *a, struct node_plan *p,
                         struct err *e) MUST_USE;

/* ---- the steps ---- */

/* Sign the certificates again that lack a new name or address, or expire within
 * 30 days.  The second function does that for one of them, and returns 1 if it
 * has changed `pem`. */
int node_adapt_certs(const struct node_adapt *a, struct node_plan *p,
                     struct err *e) MUST_USE;
int node_adapt_certs_renew(const struct node_adapt *a,
                           const struct node_plan *p, const char *path,
                           struct buf *pem, struct err *e) MUST_USE;
/* Issue a client certificate from the cluster's CA.  `group` may be NULL. */
int node_adapt_certs_issue(const struct node_adapt *a,
                           const struct node_plan *p, const char *user,
                           const char *group, struct cert_pair *out,
                           struct err *e) MUST_USE;
int node_adapt_kubeconfigs(const struct node_adapt *a, struct node_plan *p,
                           struct err *e) MUST_USE;
/* Only add NODE_ADAPT_LINK, and a new certificate for the node p->name. */
int node_adapt_kubeconfigs_kubelet(const struct node_adapt *a,
                                   struct node_plan *p, struct err *e) MUST_USE;
/* Check whether that step handles the file. */
bool node_adapt_kubeconfigs_has(const struct node_plan *p,
                                const struct node_tar_file *f);
/* Check whether that step creates the file if it is missing. */
bool node_adapt_kubeconfigs_creates(const char *path);
