/* rescue_rewind.c - sets leases and alarms back to the index of their database.
 *
 * etcd 3.4 advances the stored index only when it writes a row.  Its database
 * can therefore have a lease that a later entry grants, or lack an alarm that a
 * later entry clears.  A replay would then accept the puts that etcd rejected
 * in between.  The earlier entries show the state at the index.
 *
 * The WAL can also lack an applied request, because --force-new-cluster
 * discarded it.  That looks the same, so nothing is corrected then. */
#include "backup/rescue/rescue_align.h"
#include "backup/rescue/rescue_match.h"
#include "backup/rescue/rescue_run.h"
#include "db/mvcc/request.h"
#include "db/mvcc/request_fields.h"
#include "util/base/interrupt.h"

struct rewind {
	const struct rescue *r;
	const struct rescue_state *base;
	struct state_machine m;
	uint64_t alarm_until;           /* the entry that clears it, or 0 */
};

/* Return a stored lease whose next request is a grant after the entry `index`.
 */
static const struct mem_bucket_item *find_early_lease(const struct rewind *x,
                                                      uint64_t id,
                                                      uint64_t index)
{
	uint64_t grant;

	if (id == 0)
		return NULL;
	grant = rescue_align_next_grant(x->r, id, x->base->index);
	if (grant == UINT64_MAX || grant <= index)
		return NULL;
	return state_machine_find_lease(&x->base->buckets[RESCUE_LEASE], id);
}

/* Apply an entry if it concerns an alarm, or a lease that may be ahead. */
static int apply(struct rewind *x, const struct raft_log_entry *entry,
                 struct err *e)
{
	const struct protobuf_field body = rescue_body(entry);
	const struct mem_bucket_item *lease =
		find_early_lease(x, request_lease(&body), entry->index);
	const char *undecided;

	if (lease == NULL && body.number != REQUEST_ALARM)
		return 0;
	if (state_machine_apply(&x->m, entry->request, entry->len, &undecided,
	                        e) < 0)
		return -1;
	if (lease == NULL || undecided == NULL)
		return 0;
	return mem_bucket_put(x->m.leases, lease->key, lease->key_len,
	                      lease->value, lease->value_len, e);
}

/* Only a difference that a later entry explains is corrected. */
static int correct(struct rewind *x, size_t end, struct err *e)
{
	const struct raft_log *log = x->r->log;
	const uint64_t disarm = rescue_align_next_disarm(x->r, x->base->index);

	for (size_t i = raft_log_run_start(log, end + 1); i < end; i++)
		if (interrupt_check(e) < 0 || apply(x, &log->entries[i], e) < 0)
			return -1;
	if (x->m.alarms->n > 0 && disarm != UINT64_MAX)
		x->alarm_until = disarm;
	else
		mem_bucket_close(x->m.alarms);
	return 0;
}

/* Return whether the correction rejects the request of `entry`. */
static bool rejects(const struct rewind *x, const struct raft_log_entry *entry)
{
	const struct protobuf_field body = rescue_body(entry);
	struct request_writes w;

	if (entry->index < x->alarm_until &&
	    (request_lease(&body) != 0 || rescue_match_writes(entry, NULL)))
		return true;
	for (request_writes_begin(&w, &body); request_writes_next(&w);) {
		const uint64_t id = field_of(&w.op, PUT_LEASE).varint;

		if (w.op.number == OP_PUT &&
		    find_early_lease(x, id, entry->index) != NULL &&
		    state_machine_find_lease(x->m.leases, id) == NULL)
			return true;
	}
	return false;
}

/* Find out whether the correction matters, and return to the stored state. */
static int withdraw(struct rewind *x, size_t from, bool *out_rejects,
                    struct err *e)
{
	const struct raft_log *log = x->r->log;

	for (size_t i = from; !*out_rejects && i < log->count; i++) {
		*out_rejects = rejects(x, &log->entries[i]);
		if (interrupt_check(e) < 0)
			return -1;
	}
	mem_bucket_close(x->m.alarms);
	return rescue_copy_bucket(x->m.leases, &x->base->buckets[RESCUE_LEASE],
	                          e);
}

/* correct() needs an earlier request, which the WAL may not have. */
static bool may_be_ahead(const struct rewind *x)
{
	const uint64_t index = x->base->index;

	for (size_t i = 0; i < x->r->wal->leases.count; i++)
		if (find_early_lease(x, x->r->wal->leases.list[i].id,
		                     index) != NULL)
			return true;
	return rescue_align_next_disarm(x->r, index) != UINT64_MAX;
}

uint64_t rescue_rewind_open_grant(const struct rescue *r,
                                  const struct rescue_source *base,
                                  uint64_t lease)
{
	const uint64_t grant = rescue_align_next_grant(r, lease, 0);

	if (lease == 0 || rescue_stores_term(&base->state) || base->is_origin ||
	    grant == UINT64_MAX || grant <= base->state.index)
		return 0;
	return grant;
}

static bool has_discarded(const struct rescue *r)
{
	for (size_t i = 0; i < r->log_count; i++)
		if (r->logs[i].log.has_discarded)
			return true;
	return false;
}

int rescue_rewind(struct rescue *r, const struct rescue_state *base,
                  struct rescue_data *d, bool *out_unsure, struct err *e)
{
	const size_t end = raft_log_position(r->log, base->index + 1);
	struct mem_bucket *buckets = d->state.buckets;
	struct rewind x = { .r = r, .base = base, .m = {
		.store = &d->store, .values = &r->values,
		.leases = &buckets[RESCUE_LEASE],
		.alarms = &buckets[RESCUE_ALARM],
		.auth = &buckets[RESCUE_AUTH], .users = &buckets[RESCUE_USERS],
	} };
	int rc;

	*out_unsure = false;
	/* A stored alarm rejects those puts anyway. */
	if (rescue_stores_term(base) || x.m.alarms->n > 0 ||
	    raft_log_find(r->log, base->index + 1) == NULL)
		return 0;
	d->may_be_ahead = base->index > 0 && may_be_ahead(&x);
	rc = correct(&x, end, e);
	if (rc == 0 && has_discarded(r))
		rc = withdraw(&x, end, out_unsure, e);
	state_machine_close(&x.m);
	return rc;
}
