/* nodes.h - read, create and update the cluster's Node objects. */
#pragma once

#include "cluster/session/session.h"
#include "util/base/wait.h"

struct nodes_one {
	char name[254];
	const struct config_node *of;   /* its entry in cluster.yml, or NULL */
	char pods[64];                  /* pod CIDR, or "" */
	char address[64];               /* InternalIP, or "" */
	char version[64];               /* kubelet version, or "" */
	bool closed;                    /* cordoned */
	char pressure[64];              /* such as "DiskPressure", which blocks
	                                 * new pods; or "" */
	bool seen, ready;               /* seen: the kubelet has reported */
	char heartbeat[32];             /* lastHeartbeatTime */
	char why[200];                  /* why it is not ready */
	const struct json *json;        /* the whole object */
};

struct nodes {
	struct nodes_one *list;
	size_t count;
	struct json *json;              /* the API response */
};
#define NODES_INIT { .list = NULL }

/* Read all nodes from any reachable API server. Call nodes_clear() even on
 * failure. */
int nodes_read(struct nodes *out, const struct session *session,
               struct err *e) MUST_USE;
/* Fill `out` from an API response; `out` takes ownership of it. */
int nodes_take(struct nodes *out, struct json *response, const struct config *c,
               struct err *e) MUST_USE;
void nodes_clear(struct nodes *n);
/* Return the object of a cluster.yml node, or NULL. A cloud provider may have
 * given it another name. */
const struct nodes_one *nodes_of(const struct nodes *n,
                                 const struct config_node *node);

/* Delete a Node object. A missing object is not an error. */
int nodes_remove(const struct session *session, const char *name,
                 struct err *e) MUST_USE;

enum nodes_state {
	NODES_RANGED,                   /* exists and has a pod CIDR */
	NODES_SEEN, NODES_READY,
};
/* Wait until every node of cluster.yml has reached `state`. ERR_REMOTE names
 * one that has not. If `before` is not NULL, only status reported since then
 * counts. */
int nodes_wait(struct nodes *out, const struct session *session,
               enum nodes_state state, const struct nodes *before,
               enum wait_limit limit, struct err *e) MUST_USE;
/* Does `now` have a newer report than `old`, and does that say "ready"? */
bool nodes_is_ready_since(const struct nodes *now, const struct nodes_one *old);
/* Create the Node objects that kubelets have not registered yet. *out_all is
 * false if the kubelets must register themselves, because some of their flags
 * apply only at registration.
 *
 * Call this only after the control plane's static pods have started. Until the
 * kubelet reports, such a Node has no capacity, so the kubelet rejects new
 * pods. It does not try a static pod again until it is restarted. */
int nodes_create(const struct session *session, size_t *out_changed,
                 bool *out_all, struct err *e) MUST_USE;
/* Update the labels, annotations and taints of each node, and add the number of
 * changed nodes to *out_changed. */
int nodes_mark(const struct session *session, size_t *out_changed,
               struct err *e) MUST_USE;
