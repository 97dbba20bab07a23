/* kv_write.h - writes keys to etcd, for tests and benchmarks.
 *
 * A write is not retried if its response was lost. */
#pragma once

#include "db/etcd/etcd_kv.h"

enum { KV_WRITE_TXN_MAX = 128 };        /* operations; etcd's default */

/* `out_revision` may be NULL. */
int kv_write_put(struct etcd_client *c, struct etcd_kv_bytes key,
                 struct etcd_kv_bytes value, int64_t *out_revision,
                 struct err *e) MUST_USE;
/* Put up to KV_WRITE_TXN_MAX pairs in one revision. Only their keys and values
 * are used. */
int kv_write_all(struct etcd_client *c, const struct etcd_kv_pair *pairs,
                 size_t n, int64_t *out_revision, struct err *e) MUST_USE;
int kv_write_delete(struct etcd_client *c, struct etcd_kv_bytes key,
                    uint64_t *out_deleted, struct err *e) MUST_USE;
/* Compact the history before `revision`, and wait for the physical
 * compaction. */
int kv_write_compact(struct etcd_client *c, int64_t revision,
                     struct err *e) MUST_USE;
