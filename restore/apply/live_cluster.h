/* live_cluster.h - ask a running cluster which objects of a snapshot exist.
 * Nothing here changes the cluster. */
#pragma once

#include "cluster/kube/kube_client.h"
#include "restore/objects/custom_resource.h"
#include "restore/objects/own_manager.h"
#include "util/base/strvec.h"

enum { LIVE_CLUSTER_PATH = 2048 };

#define LIVE_CLUSTER_RBAC_HINT "if the administrators' bindings were " \
	"deleted, use --kubeconfig /etc/kubernetes/super-admin.conf on the " \
	"first kubeadm node"

struct live_cluster {
	struct kube_client client;
	const char *manager;            /* the field manager of its patches */
	unsigned minor;                 /* of its Kubernetes version */
	struct deleted_objects *m;      /* borrowed */
	struct tally states;            /* by path; `bytes` is the state */
	struct tally unfinished;        /* paths that an earlier run created */
	struct tally lookups;           /* by collection; `bytes` is 1 if all
	                                 * its objects are in `listed` */
	struct tally listed;            /* "COLLECTION/NAME" */
	struct strvec versions;         /* "RESOURCE=APIVERSION" */
	struct err failure;             /* of the first failed lookup */
};

/* Connect; the arguments are those of kubeconfig_in_read(). `c` must be zeroed.
 * Call live_cluster_close() even on failure. */
int live_cluster_open(struct live_cluster *c, const char *kubeconfig,
                      const char *context, struct err *e) MUST_USE;
/* Make the cluster the current state of `m`. An object that the user may not
 * read is LIVE_OBJECTS_UNKNOWN. Other errors are kept for
 * live_cluster_check(). */
void live_cluster_attach(struct live_cluster *c, struct deleted_objects *m);
int live_cluster_check(const struct live_cluster *c, struct err *e) MUST_USE;
/* Discard the cached results of all lookups. */
void live_cluster_forget(struct live_cluster *c);
/* If the backups turn out to contain several clusters, make `p` select this
 * one. */
void live_cluster_select_prefix(struct live_cluster *c, struct etcd_prefix *p);
/* Fail with ERR_REFUSED unless the snapshot is known to be of this cluster. */
int live_cluster_check_identity(struct live_cluster *c, struct err *e) MUST_USE;
/* Read an object. *out is NULL if it does not exist; free it with
 * json_free(). */
int live_cluster_get(struct live_cluster *c, const char *path,
                     struct json **out, struct err *e) MUST_USE;
/* Is the live object Terminating, or about to be collected because its owner, a
 * selected custom resource or a dependent, is gone?  Blocks. */
bool live_cluster_is_ending(struct live_cluster *c, const struct json *object);
/* Send `call` with `body`, unless that buffer has failed. */
int live_cluster_send(struct live_cluster *c, struct kube_client_call *call,
                      const struct buf *body, struct err *e) MUST_USE;
/* Send a merge patch.  `out`, which may be NULL, receives the result. */
int live_cluster_patch(struct live_cluster *c, const char *path,
                       const struct buf *body, struct json **out,
                       int *out_status, struct err *e) MUST_USE;
/* Format the API path of an object, or of its collection if `name` is "".
 * `resource` is as in struct resource_key. */
void live_cluster_path(const char *api_version, const char *resource,
                       const char *space, const char *name,
                       char out[LIVE_CLUSTER_PATH]);
/* Format the API path of the snapshot's record `r`, whose parsed key is `n`. */
void live_cluster_path_of(struct live_cluster *c, const struct record *r,
                          const struct resource_key *n,
                          char out[LIVE_CLUSTER_PATH]);
void live_cluster_close(struct live_cluster *c);
