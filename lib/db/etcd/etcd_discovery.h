/* etcd_discovery.h - finds a working address for every voting member.
 *
 * The user's endpoints are tried first, then each member's advertised client
 * URLs. Members behind a load balancer are reached by connecting repeatedly.
 * Members are identified by the ID in their responses, never by their
 * address. */
#pragma once

#include "db/etcd/etcd_client.h"
#include "db/etcd/etcd_cluster.h"
#include "db/etcd/etcd_maintenance.h"

enum { ETCD_DISCOVERY_MEMBERS = 64 };

struct etcd_discovery_member {
	const struct etcd_cluster_member *is;
	bool done;                      /* no further search is needed */
	char endpoint[ETCD_CLIENT_URL_MAX];     /* the last address tried */
	char why[320];                  /* why it was not reached; or "" */
	enum err_detail detail;         /* of that error */
	/* A server that is not in the member list but responded at this
	 * member's address `stranger_url`. Its member_id is 0 if there was
	 * none. */
	struct etcd_maintenance_status unknown_server;
	char stranger_url[ETCD_CLIENT_URL_MAX];
};

struct etcd_discovery {
	const struct etcd_client_options *options;
	struct etcd_client *client;     /* for the user's endpoints */
	size_t endpoint;                /* one of them that responds */
	/* The member that each of those endpoints led to, or 0. */
	uint64_t member_at[ETCD_CLIENT_ENDPOINTS_MAX];
	struct etcd_discovery_member members[ETCD_DISCOVERY_MEMBERS];
	size_t count;
};

/* Register the voting members of `all`, which must outlive `r`. The caller must
 * first set the fields of `r` that precede `members`. */
void etcd_discovery_enter(struct etcd_discovery *r,
                          const struct etcd_cluster *all, bool behind_proxy);
/* Returns NULL unless `id` is a voting member. */
struct etcd_discovery_member *etcd_discovery_find(struct etcd_discovery *r,
                                                  uint64_t id);
/* Create a client for the single address `url`, with only the credentials that
 * are safe to send there. Free it with etcd_client_free(). */
struct etcd_client *etcd_discovery_connect(const struct etcd_discovery *r,
                                           const char *url, struct err *e);
/* Return whether the user's endpoint `k` leads to more than one member. */
bool etcd_discovery_is_balanced(const struct etcd_discovery *r, size_t k);
typedef int (*etcd_discovery_fn)(void *arg, struct etcd_discovery_member *m,
                                 struct etcd_client *c, size_t k,
                                 const struct etcd_maintenance_status *is,
                                 struct err *e);
/* Call `visit` for each member whose `done` is false; the member is reachable
 * as endpoint `k` of the client `c`. The leader comes last, because all writes
 * depend on it. Unless `visit` sets `done`, the member's next address is tried
 * too. Fails only if `visit` fails, on a local system error, or when
 * stopped. */
int etcd_discovery_all(struct etcd_discovery *r, etcd_discovery_fn visit,
                       void *arg, struct err *e) MUST_USE;
