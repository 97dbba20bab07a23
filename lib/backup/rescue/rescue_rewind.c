/* rescue_rewind.c - sets leases and alarms back to the index of their database.
 *
 * etcd 3.4 advances the stored index only when it writes a row.  Its database
 * can therefore have a lease that a later entry grants, or lack an alarm that a
 * later entry clears.  A replay would then accept the puts that etcd rejected
 * in between.  The earlier entries show the state at the index. */
#include "backup/rescue/rescue_run.h"
#include "db/mvcc/request.h"
#include "db/mvcc/request_fields.h"
#include "util/base/bytes.h"

/* Apply an entry if it concerns an alarm, or one of the `stored` leases. */
static int apply(struct state_machine *m, const struct mem_bucket *stored,
                 const struct raft_log_entry *entry, struct err *e)
{
	const struct protobuf_field body =
		request_body(entry->request, entry->len);
	const struct mem_bucket_item *lease;
	const char *undecided;
	unsigned char key[8];

	bytes_put_be64(key, request_lease(&body));
	lease = mem_bucket_find(stored, key, sizeof(key));
	if (lease == NULL && body.number != REQUEST_ALARM)
		return 0;
	if (state_machine_apply(m, entry->request, entry->len, &undecided,
	                        e) < 0)
		return -1;
	if (lease == NULL || undecided == NULL)
		return 0;
	return mem_bucket_put(m->leases, key, sizeof(key), lease->value,
	                      lease->value_len, e);
}

int rescue_rewind(struct rescue *r, const struct rescue_state *base,
                  struct rescue_data *d, struct err *e)
{
	const struct raft_log_entry *entries = r->log->entries;
	const size_t end = raft_log_position(r->log, base->index + 1);
	struct mem_bucket *buckets = d->state.buckets;
	struct state_machine m = {
		.store = &d->store, .values = &r->values,
		.leases = &buckets[RESCUE_LEASE],
		.alarms = &buckets[RESCUE_ALARM],
		.auth = &buckets[RESCUE_AUTH], .users = &buckets[RESCUE_USERS],
	};
	int rc = 0;

	/* A stored alarm rejects those puts anyway. */
	if (rescue_stores_term(base) || m.alarms->n > 0 ||
	    raft_log_find(r->log, base->index + 1) == NULL)
		return 0;
	for (size_t i = raft_log_run_start(r->log, end + 1);
	     rc == 0 && i < end; i++)
		rc = apply(&m, &base->buckets[RESCUE_LEASE], &entries[i], e);
	state_machine_close(&m);
	return rc;
}
