/* take_run.h - state shared by the take_*.c files while a snapshot is taken. */
#pragma once

#include "backup/archive/snapshot_writer.h"
#include "backup/catalog/consistency.h"
#include "backup/take/take.h"
#include "db/etcd/etcd_cluster.h"
#include "db/etcd/etcd_discovery.h"
#include "db/etcd/etcd_maintenance.h"
#include "db/mvcc/db_check.h"
#include "util/age/age_signer.h"
#include "util/base/digest.h"
#include "util/files/atomic_file.h"

struct take_run {
	const struct take_options *o;
	struct manifest *m;
	struct etcd_client *client;
	struct etcd_maintenance_status status;  /* of the member chosen */
	size_t endpoint;                        /* its index */
	/* The ID of the member behind each endpoint, or 0. */
	uint64_t member_at[ETCD_CLIENT_ENDPOINTS_MAX];
	uint64_t outvoted;              /* member not to read from; or 0 */
	bool balanced;                  /* `endpoint` is a load balancer */
	bool new_history;               /* a restored or different cluster */
	uint64_t confirmed_revision;    /* as in struct take_facts */
	struct etcd_cluster members;
	bool behind_proxy;                      /* a proxy hides the members */
	struct atomic_file stage;
	struct snapshot_writer *sink;
	struct age_keys to;                     /* recipients, if any */
	struct age_signer signer;               /* if `to` points to it */
	struct db_check image;
	int64_t uid_revision;           /* of the row behind m->kube_uid_crc */
	struct digest digest;                   /* of the part `db` */
	uint64_t received;
	uint64_t needed_bytes;                  /* as in struct take_result */
	uint64_t checked_bytes;         /* of the file at the last check */
	int64_t started;                        /* seconds since 1970 */
	char name[256];                         /* without suffix, or "" */
};

/* The voting members and their responses. */
struct take_hashkv {
	struct etcd_discovery reach;
	struct consistency_member answer[ETCD_DISCOVERY_MEMBERS];
	bool used_peers;                /* see etcd_peer.h */
};
static_assert((int)ETCD_DISCOVERY_MEMBERS == (int)MANIFEST_MEMBERS, "all fit");

/* Query all endpoints, choose one and list the members. Fills `status`,
 * `endpoint` and `members`. */
int take_discover(struct take_run *t, struct err *e) MUST_USE;
/* Check that the directory has enough free space for the snapshot. */
int take_space_check(struct take_run *t, struct err *e) MUST_USE;
/* Check now and then that the growing file has not reached the reserve. */
int take_space_recheck(struct take_run *t, struct err *e) MUST_USE;
/* Download, hash, check and write the database. Fills `image`. */
int take_stream(struct take_run *t, struct err *e) MUST_USE;
/* Request the hash at the snapshot's revision from each other voting member, at
 * most once and only if that does not block clients. `p` must be zeroed. Fails
 * only on a local error or when interrupted. */
int take_hashkv(struct take_run *t, struct take_hashkv *p,
                struct err *e) MUST_USE;
/* Run the consistency check and fill the manifest, except for names and
 * times. */
int take_verify(struct take_run *t, struct err *e) MUST_USE;
/* After take_verify(), return true if a quorum differs from the source member
 * and another member is reachable. */
bool take_verify_is_outvoted(const struct take_run *t);
