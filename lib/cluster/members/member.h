/* member.h - the configuration of a host's etcd member, and a client for it. */
#pragma once

#include "cluster/plan/etcd_paths.h"
#include "cluster/session/session.h"
#include "db/etcd/etcd_client.h"
#include "db/etcd/etcd_maintenance.h"

struct member {
	bool has_container;             /* `etcd` exists, running or not */
	char user[64];                  /* "UID:GID", or "" */
	char version[16];               /* of its image: "3.4", or "" */
	struct etcd_paths is;
};

/* Find the directories, user and version of a host's etcd. The existing
 * container, running or not, takes precedence over cluster.yml, because RKE may
 * have built the cluster from a different file. */
int member_find(const struct session *session, struct fleet_host *h,
                struct member *out, struct err *e) MUST_USE;
/* Run `lifeboat-onhost swap WHAT ID` on the member's directories. Its output is
 * appended to `output` unless that is NULL. */
int member_swap(struct fleet_host *h, const struct member *m, const char *what,
                const char *id, struct buf *output, struct err *e) MUST_USE;

/* The health endpoint, which shows whether a member has a leader. Alarms are
 * excluded because they affect the whole cluster, not one member. */
#define MEMBER_HEALTH "/health?exclude=NOSPACE&exclude=CORRUPT"

/* Create a client with that member as its only endpoint, without connecting.
 * Free it with etcd_client_free(). */
struct etcd_client *member_client(const struct fleet_host *h,
                                  const struct tunnel_http_identity *id,
                                  struct err *e);
/* Read the member's status. */
int member_status(const struct fleet_host *h,
                  const struct tunnel_http_identity *id,
                  struct etcd_maintenance_status *out, struct err *e) MUST_USE;
/* Transfer leadership from this member, which must be the leader, to `to`. */
int member_move_leader(const struct fleet_host *h,
                       const struct tunnel_http_identity *id, uint64_t to,
                       struct err *e) MUST_USE;
