/* state_machine.h - applies Raft requests to rows, leases and alarms, as etcd
 * does (see apply.go and lessor.go in etcd).
 *
 * The log holds requests, not results, so each one is evaluated again and may
 * be rejected.  Permissions are not modelled, and a few requests have different
 * results in different etcd releases.  Such a request is reported as undecided
 * and changes nothing. */
#pragma once

#include "db/bolt/mem_bucket.h"
#include "db/mvcc/revision_set.h"
#include "db/mvcc/row_store.h"
#include "db/mvcc/spill_arena.h"
#include "util/formats/protobuf.h"

struct state_machine {
	/* The state, which the caller sets and owns. */
	struct row_store *store;
	struct spill_arena *values;     /* receives the values of new rows */
	struct mem_bucket *leases, *alarms;
	const struct mem_bucket *auth, *users;
	uint64_t revision, compact_revision;
	/* The gaps in that state, which the caller also sets. */
	const struct revision_set *lost;        /* rows that may be missing */
	uint64_t stale_before;          /* older rows may be superseded */
	bool leases_unsure;             /* an absent lease may exist; a lease
	                                 * with an empty value may not */
	/* The first revision that may be wrong because of these gaps, or 0. */
	uint64_t guessed_from;
	/* While this is false, each guess since then took a revision, and the
	 * alternative was to write nothing.  A wrong guess then leaves too many
	 * revisions.  The caller clears both fields once it has checked. */
	bool ambiguous;
	/* Private. */
	bool alarms_overlapped;
	struct protobuf_field *steps;
	size_t step_count, step_capacity;
	struct row_store_list found;
	struct buf encoded;
};

/* Apply one InternalRaftRequest.  *out_undecided is NULL, or a phrase that
 * describes the request, such as "a change to users or roles". */
int state_machine_apply(struct state_machine *m, const void *request,
                        size_t len, const char **out_undecided, struct err *e)
	MUST_USE;
/* Return a lease of a `lease` bucket, or NULL. */
const struct mem_bucket_item *state_machine_find_lease(
	const struct mem_bucket *leases, uint64_t id);
/* Add a lease to a `lease` bucket. */
int state_machine_put_lease(struct mem_bucket *leases, int64_t id,
                            int64_t ttl_s, struct err *e) MUST_USE;
/* Free the private memory. */
void state_machine_close(struct state_machine *m);
