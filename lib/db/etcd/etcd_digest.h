/* etcd_digest.h - a member's revision, key count and hash. Members with equal
 * digests hold the same data. */
#pragma once

#include "db/etcd/etcd_client.h"

struct etcd_digest {
	char version[32];               /* of the server */
	uint64_t revision, keys, hash;
};

/* Read the digest from the client's first endpoint, waiting up to `timeout_ms`
 * for a leader. `revision` is the revision that the member was started with;
 * after a compaction, older servers can hash only their newest revision. */
int etcd_digest_read(struct etcd_client *c, uint64_t revision,
                     unsigned timeout_ms, struct etcd_digest *out,
                     struct err *e) MUST_USE;
/* Fail with ERR_CORRUPT unless a server started from a snapshot has the
 * snapshot's digest. */
int etcd_digest_compare(const struct etcd_digest *got,
                        const struct etcd_digest *want,
                        struct err *e) MUST_USE;

/* Fail with ERR_CORRUPT unless the client's first endpoint, which is serving
 * clients, holds the data it was restored from. A large database is not hashed,
 * because that would block clients for seconds or minutes. If `want` has no
 * revision, only check that the member responds. */
int etcd_digest_check(struct etcd_client *c, const struct etcd_digest *want,
                      struct err *e) MUST_USE;
