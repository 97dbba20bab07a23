/* rescue_rewind.c - sets leases and alarms back to the index of their database.
 *
 * etcd 3.4 advances the stored index only when it writes a row.  Its database
 * can therefore have a lease that a later entry grants, or lack an alarm that a
 * later entry clears.  A replay would then accept the puts that etcd rejected
 * in between.  The earlier entries show the state at the index.
 *
 * Only a difference that a later entry explains is corrected: the WAL can also
 * lack an applied request, because --force-new-cluster discarded it. */
#include "backup/rescue/rescue_run.h"
#include "db/mvcc/request.h"
#include "db/mvcc/request_fields.h"
#include "util/base/bytes.h"

/* Apply an entry if it concerns an alarm, or a lease that may be ahead. */
static int apply(const struct rescue *r, const struct rescue_state *base,
                 struct state_machine *m, const struct raft_log_entry *entry,
                 struct err *e)
{
	const struct protobuf_field body =
		request_body(entry->request, entry->len);
	const uint64_t id = request_lease(&body);
	const struct mem_bucket_item *lease = NULL;
	const char *undecided;
	unsigned char key[8];

	bytes_put_be64(key, id);
	if (rescue_align_is_granted_next(r, id, base->index))
		lease = mem_bucket_find(&base->buckets[RESCUE_LEASE], key,
		                        sizeof(key));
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

static _Bool clears_alarm(const struct raft_log *log, size_t from)
{
	for (size_t i = from; i < log->count; i++) {
		const struct protobuf_field body = request_body(
			log->entries[i].request, log->entries[i].len);

		if (body.number == REQUEST_ALARM &&
		    field_of(&body, ALARM_ACTION).varint == ALARM_DEACTIVATE)
			return 1;
	}
	return 0;
}

int rescue_rewind(struct rescue *r, const struct rescue_state *base,
                  struct rescue_data *d, struct err *e)
{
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
		rc = apply(r, base, &m, &r->log->entries[i], e);
	if (m.alarms->n > 0 && !clears_alarm(r->log, end))
		mem_bucket_close(m.alarms);
	state_machine_close(&m);
	return rc;
}
