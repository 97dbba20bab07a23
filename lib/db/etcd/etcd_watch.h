/* etcd_watch.h - watches all changes in etcd. */
#pragma once

#include "db/etcd/etcd_client.h"
#include "db/etcd/watch_stream.h"
#include "util/base/err.h"

/* Watch all keys from revision `from`, or from now if it is 0. The watch may be
 * idle for hours. It never returns success: it runs until the client is stopped
 * (ERR_STOPPED), the sink fails or the stream ends. A gap in the received
 * revisions is ERR_CORRUPT. `out_fault` gives etcd's reason, such as
 * ETCD_FAULT_COMPACTED, or ETCD_FAULT_BAD_TOKEN if the client must authenticate
 * again.
 *
 * etcd blocks its writers while it reads the history since `from`, so the
 * caller must limit how far back the watch starts. */
int etcd_watch(struct etcd_client *c, size_t endpoint, uint64_t from,
               const struct watch_stream_sink *sink,
               enum etcd_errors *out_fault, struct err *e) MUST_USE;
/* Get the granted TTL of a lease in seconds, or 0 if it no longer exists. */
int etcd_watch_lease(struct etcd_client *c, size_t endpoint, int64_t id,
                     int64_t *out_ttl_s, struct err *e) MUST_USE;
/* Call `on_lease` with the ID of every lease that exists. */
int etcd_watch_leases(struct etcd_client *c, size_t endpoint,
                      int (*on_lease)(void *arg, int64_t id, struct err *e),
                      void *arg, struct err *e) MUST_USE;
/* Report whether the member has compacted at a revision above `revision`. If
 * not, a watch still receives every event after `revision`. */
int etcd_watch_is_compacted(struct etcd_client *c, size_t endpoint,
                            uint64_t revision, bool *out,
                            struct err *e) MUST_USE;
