/* etcd_kv.h - reads keys, and writes them in guarded transactions.
 *
 * Keys and values are byte strings. Calls go to any reachable endpoint. */
#pragma once

#include "db/etcd/etcd_client.h"
#include "util/base/err.h"

struct etcd_kv_bytes {
	const void *data;
	size_t len;
};

struct etcd_kv_pair {
	struct etcd_kv_bytes key, value;
	int64_t create_revision, mod_revision, version, lease;
};

struct etcd_kv_range {
	/* An empty `end` selects one key. If both are a NUL byte, all keys. */
	struct etcd_kv_bytes key, end;
	int64_t revision;               /* 0: the newest */
	bool keys_only;
	bool serializable;              /* local read, without quorum */
	unsigned page;                  /* pairs per response; 0: 1000 */
};

typedef int (*etcd_kv_pair_fn)(void *arg, const struct etcd_kv_pair *pair,
                               struct err *e);

struct etcd_kv_range_info {
	int64_t revision;               /* the revision that was read */
	uint64_t count;
	uint64_t cluster_id;
};

/* Read all pairs of the range at one revision, in key order, page by page. An
 * oversized page is retried with a smaller limit. A pair is valid until
 * `on_pair` returns. If `on_pair` is NULL, the pairs are only counted. `out`
 * may be NULL. */
int etcd_kv_range(struct etcd_client *c, const struct etcd_kv_range *range,
                  etcd_kv_pair_fn on_pair, void *arg,
                  struct etcd_kv_range_info *out, struct err *e) MUST_USE;
/* Get the cluster's newest revision with a linearizable read, which the member
 * serves only after it has caught up with a quorum. */
int etcd_kv_revision(struct etcd_client *c, size_t endpoint, int64_t *out,
                     struct err *e) MUST_USE;

/* The default of etcd's --max-txn-ops. */
enum { ETCD_KV_TXN_MAX = 128 };

struct etcd_kv_write {
	enum { ETCD_KV_COMPARE_ONLY, ETCD_KV_PUT, ETCD_KV_DELETE } type;
	struct etcd_kv_bytes key, value;
	int64_t mod_revision;           /* expected; 0: the key is absent */
};

/* Carry out up to ETCD_KV_TXN_MAX writes atomically, if every key has its
 * expected mod_revision. `*out_revision` is etcd's revision afterwards, or 0 if
 * a key differed. After ERR_REMOTE or ERR_STOPPED, the writes may have
 * succeeded. They may also be the difference, because libcurl resends a
 * request if a reused connection breaks. */
int etcd_kv_txn(struct etcd_client *c, const struct etcd_kv_write *writes,
                size_t count, int64_t *out_revision, struct err *e) MUST_USE;
