/* keys_etcd.h - the live etcd whose keys are restored, and the checks that
 * precede any write. */
#pragma once

#include "db/etcd/etcd_flags.h"
#include "db/etcd/etcd_kv.h"
#include "restore/conf/query_flags.h"

struct keys_etcd {
	struct etcd_client *client;
	uint64_t cluster_id, revision;  /* of the last keys_etcd_read() */
};

/* Create the client.  Each connection setting comes from the command line,
 * snapshotd.yml or the environment, in that order.  Without any, the etcd of
 * this host is discovered.  Call keys_etcd_close() even on failure. */
int keys_etcd_open(struct keys_etcd *t, const struct query_flags *s,
                   const struct etcd_flags *given, struct err *e) MUST_USE;

/* Read the keys that start with `prefix`, or with `exact` only that key, at one
 * revision and in order.  The pages are sized for values of `value_bytes`. */
struct keys_etcd_request {
	const char *prefix;
	bool exact;
	size_t value_bytes;
	int (*take)(void *arg, const struct etcd_kv_pair *pair, struct err *e);
	void *arg;
};
int keys_etcd_read(struct keys_etcd *t, const struct keys_etcd_request *r,
                   struct err *e) MUST_USE;

/* After a read, fail with ERR_REFUSED unless a backup with this cluster ID,
 * which is 0 if unknown, and revision can be of this cluster. */
int keys_etcd_check_identity(const struct keys_etcd *t, uint64_t cluster_id,
                             uint64_t revision, struct err *e) MUST_USE;
/* After a read, fail with ERR_REFUSED if the endpoints belong to different
 * clusters, or if `puts` keys with `bytes` in total may exceed a quota.  A
 * member that cannot be checked causes a warning. */
int keys_etcd_check_members(const struct keys_etcd *t, size_t puts,
                            uint64_t bytes, struct err *e) MUST_USE;
void keys_etcd_close(struct keys_etcd *t);
