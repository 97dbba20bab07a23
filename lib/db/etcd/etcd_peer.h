/* etcd_peer.h - requests a member's HashKV at its peer URL.
 *
 * A member that serves clients only on loopback, as in k0s, is reachable from
 * other hosts only at its peer URL. etcd's own corruption check uses the same
 * request. The response has no member ID: the member is identified by its peer
 * URL in the member list. With TLS, the request needs a peer certificate. */
#pragma once

#include "db/etcd/etcd_cluster.h"
#include "db/etcd/etcd_compaction.h"
#include "db/etcd/etcd_maintenance.h"

struct etcd_peer {
	const struct etcd_client_options *options;
	const char *url;
	uint64_t cluster_id;            /* another cluster refuses to answer */
	/* The result of the last request: */
	enum etcd_errors fault;
	bool timed_out;                 /* the member may still be hashing */
};

/* Return the member's peer URL if that is its only address for other hosts, and
 * otherwise NULL. */
const char *etcd_peer_url(const struct etcd_cluster_member *m);
/* Like etcd_maintenance_hash(). */
int etcd_peer_hash(struct etcd_peer *p, int64_t revision,
                   struct etcd_maintenance_hash *out, struct err *e) MUST_USE;
/* Like etcd_compaction_read(), but the caller must know that the cluster has
 * compacted again since `from`. */
int etcd_peer_compactions(struct etcd_peer *p, int64_t from,
                          struct etcd_compaction *out, size_t *out_n,
                          struct err *e) MUST_USE;
