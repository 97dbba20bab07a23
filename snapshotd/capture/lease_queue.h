/* lease_queue.h - the leases whose TTL the change log still needs.
 *
 * Watch events carry only the ID of a lease, so its TTL must be requested
 * separately.  The queue has no size limit.  A cache of recent IDs avoids most
 * repeated requests: Kubernetes attaches many objects to one lease. */
#pragma once

#include "db/mvcc/record.h"
#include "util/base/err.h"

enum { LEASE_QUEUE_CACHE_BITS = 15 };

/* Start with all zeros; end with lease_queue_close(). */
struct lease_queue {
	struct lease_queue_seen {
		int64_t id;             /* 0: free */
		/* The cache's `deletes` when this ID was queued. */
		uint64_t deletes;
	} cache[1 << LEASE_QUEUE_CACHE_BITS];
	uint64_t deletes;
	int64_t *queue;
	size_t count, capacity;
};

/* Queue an ID unconditionally. */
int lease_queue_add(struct lease_queue *l, int64_t id, struct err *e) MUST_USE;
/* Queue the lease of a put, unless it was queued recently. */
int lease_queue_note_put(struct lease_queue *l, const struct record *r,
                         struct err *e) MUST_USE;
/* Note that a key was deleted. Its lease may have been revoked and granted
 * again with another TTL, so the next key that is created with a cached lease
 * ID causes a new request. */
void lease_queue_note_delete(struct lease_queue *l);
/* The next ID to request, or 0.  It stays queued until lease_queue_done(). */
int64_t lease_queue_next(const struct lease_queue *l);
void lease_queue_done(struct lease_queue *l);
/* Empty the cache, but not the queue. */
void lease_queue_forget(struct lease_queue *l);
void lease_queue_close(struct lease_queue *l);
