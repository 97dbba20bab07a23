/* etcd_cluster.h - lists and changes the members of an etcd cluster.
 *
 * Calls go to any reachable endpoint. A change may have been applied even
 * though its response was lost, so list the members before retrying. */
#pragma once

#include "db/etcd/etcd_client.h"
#include "util/base/err.h"

struct etcd_cluster_member {
	uint64_t id;
	char *name;                     /* "" if it has never started */
	char **peer_urls, **client_urls;        /* NULL-terminated */
	bool learner;
};

struct etcd_cluster {
	uint64_t cluster_id;
	struct etcd_cluster_member *members;
	size_t count;
};
#define ETCD_CLUSTER_INIT { .members = NULL }

/* Free a member list. Safe on an ETCD_CLUSTER_INIT value. */
void etcd_cluster_clear(struct etcd_cluster *list);
/* Returns NULL if there is no such member. */
const struct etcd_cluster_member *
etcd_cluster_find(const struct etcd_cluster *list, uint64_t id);

/* Return a member's label for messages: its name, or its ID if it has never
 * started and so has no name. The result is `name` or `out`. */
enum { ETCD_CLUSTER_LABEL = 17 };
const char *etcd_cluster_label(const char *name, uint64_t id,
                               char out[ETCD_CLUSTER_LABEL]);
/* The same without a buffer; see shown.h.  The name is not escaped. */
#define MEMBER_LABEL(name, id) \
	etcd_cluster_label(name, id, (char[ETCD_CLUSTER_LABEL]){})

/* List the members. `endpoint` may be ETCD_CLIENT_ANY. A linearizable list
 * needs quorum. Otherwise, and always with etcd 3.4, it is the member's local
 * view. */
int etcd_cluster_list(struct etcd_client *c, size_t endpoint,
                      bool linearizable, struct etcd_cluster *out,
                      struct err *e) MUST_USE;
/* Add a member with the comma-separated `peer_urls`, and return its ID. */
int etcd_cluster_add(struct etcd_client *c, const char *peer_urls,
                     bool learner, uint64_t *out_id, struct err *e) MUST_USE;
int etcd_cluster_remove(struct etcd_client *c, uint64_t id,
                        struct err *e) MUST_USE;
/* Promote a learner to a voting member. Until the learner is in sync, this
 * fails with the client fault ETCD_FAULT_LEARNER_BEHIND. */
int etcd_cluster_promote(struct etcd_client *c, uint64_t id,
                         struct err *e) MUST_USE;
