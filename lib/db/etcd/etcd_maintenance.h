/* etcd_maintenance.h - status, compaction, hashes, alarms and snapshots.
 *
 * `endpoint` is an index below etcd_client_count(). The *_all functions query
 * every endpoint concurrently and return one result per endpoint, in order.
 * Errors are those of http.h and grpc_status.h, with etcd's messages. */
#pragma once

#include "db/etcd/etcd_client.h"
#include "db/etcd/snapshot_stream.h"
#include "util/base/err.h"

enum { ETCD_MAINTENANCE_VERSION_MAX = 32 };

struct etcd_maintenance_status {
	uint64_t cluster_id, member_id, leader_id;
	int64_t revision;
	uint64_t raft_term, raft_index, raft_applied;
	uint64_t db_size, db_in_use;    /* bytes */
	uint64_t db_quota;              /* 0: not reported; see etcd_quota.h */
	char version[ETCD_MAINTENANCE_VERSION_MAX];             /* "3.5.16" */
	char storage_version[ETCD_MAINTENANCE_VERSION_MAX];     /* "" <= 3.5 */
	bool learner, no_space, corrupt, no_leader;
};

/* Return the bytes in use, or the file size if etcd does not report them. */
uint64_t etcd_maintenance_used_bytes(const struct etcd_maintenance_status *s);
/* Return whether the member is the leader. */
bool etcd_maintenance_leads(const struct etcd_maintenance_status *s);

struct etcd_maintenance_status_result {
	int rc;                         /* 0, or -1 and `err` */
	struct err err;
	enum etcd_errors fault;
	struct etcd_maintenance_status status;
};

int etcd_maintenance_status(struct etcd_client *c, size_t endpoint,
                            struct etcd_maintenance_status *out,
                            struct err *e) MUST_USE;
/* `results` has etcd_client_count() entries. */
void etcd_maintenance_status_all(
	struct etcd_client *c, struct etcd_maintenance_status_result *results);

/* Transfer leadership to member `to`. `endpoint` must be the leader. */
int etcd_maintenance_move_leader(struct etcd_client *c, size_t endpoint,
                                 uint64_t to, struct err *e) MUST_USE;

/* Discard the cluster's history before `revision`, unless that has been done.
 * Returns when the member at `endpoint` has deleted its old rows. */
int etcd_maintenance_compact(struct etcd_client *c, size_t endpoint,
                             int64_t revision, struct err *e) MUST_USE;
/* Rewrite one member's database without its unused pages. The member blocks
 * its clients meanwhile, and continues even if the call is interrupted. */
int etcd_maintenance_defragment(struct etcd_client *c, size_t endpoint,
                                struct err *e) MUST_USE;

struct etcd_maintenance_hash {
	uint64_t member_id;
	int64_t revision;               /* the member's newest */
	int64_t compact_revision;       /* -1: never compacted */
	int64_t hash_revision;          /* 0 before etcd 3.6 */
	uint32_t hash;
};

/* Call HashKV at `revision`, where 0 means the member's newest. */
int etcd_maintenance_hash(struct etcd_client *c, size_t endpoint,
                          int64_t revision, struct etcd_maintenance_hash *out,
                          struct err *e) MUST_USE;
/* Return whether the database is small enough to hash without clients noticing.
 * Hashing blocks reads and writes for about one second per GB in use. */
bool etcd_maintenance_hash_is_quick(const struct etcd_maintenance_status *s);

enum etcd_maintenance_alarm_type {
	ETCD_MAINTENANCE_NOSPACE = 1,
	ETCD_MAINTENANCE_CORRUPT = 2,
};

struct etcd_maintenance_alarm {
	uint64_t member_id;
	unsigned type;                  /* enum etcd_maintenance_alarm_type */
};

enum { ETCD_MAINTENANCE_ALARMS_MAX = 64 };

struct etcd_maintenance_alarms {
	size_t count;
	struct etcd_maintenance_alarm list[ETCD_MAINTENANCE_ALARMS_MAX];
};

/* The cluster's alarms; `endpoint` may be ETCD_CLIENT_ANY. */
int etcd_maintenance_alarms(struct etcd_client *c, size_t endpoint,
                            struct etcd_maintenance_alarms *out,
                            struct err *e) MUST_USE;
int etcd_maintenance_disarm(struct etcd_client *c,
                            const struct etcd_maintenance_alarm *alarm,
                            struct err *e) MUST_USE;

struct etcd_maintenance_snapshot {
	uint64_t size;                  /* of the image, without the digest */
	unsigned char digest[SNAPSHOT_STREAM_DIGEST];   /* as sent by etcd */
	char storage_version[SNAPSHOT_STREAM_VERSION_MAX];      /* "" <= 3.5 */
};

/* Stream the database of one member into `sink` (see snapshot_stream.h).
 * `endpoint` must not be ETCD_CLIENT_ANY. On failure, discard what the sink has
 * received. The caller must verify the digest. A slow sink does not block
 * etcd's clients; it only delays the reuse of freed database pages. */
int etcd_maintenance_snapshot(struct etcd_client *c, size_t endpoint,
                              const struct snapshot_stream_sink *sink,
                              struct etcd_maintenance_snapshot *out,
                              struct err *e) MUST_USE;
