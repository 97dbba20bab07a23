/* rescue_keys.c - checks the last row of each key against the whole WAL.
 *
 * If that row is right, then the key has not changed since the request that
 * wrote it.  The WAL is therefore read backwards, and each later request for
 * the key is applied to the row alone.  A request that certainly changes it
 * shows that the row is stale, or that a row is missing.  This needs neither
 * the revisions of the entries nor the state before the last compaction. */

#include "backup/rescue/rescue_align.h"
#include "backup/rescue/rescue_match.h"
#include "backup/rescue/rescue_run.h"
#include "db/mvcc/fingerprint.h"
#include "db/mvcc/request.h"
#include "db/mvcc/request_fields.h"
#include "util/base/array.h"
#include "util/base/interrupt.h"

/* ---- guessing the last state of a key from its requests alone ---- */

/* The WAL does not show which requests succeeded.  But a Kubernetes client
 * guards each write with the revision at which it has read the key, and of two
 * requests with the same guard, only the first can succeed. */

/* A put or a deletion in the WAL. */
struct key_write {
	uint64_t id;                    /* fingerprint of the key */
	const struct raft_log_entry *entry;
	struct protobuf_field key, op;
	bool is_certain;                /* etcd has executed it */
};

struct key_writes {
	struct key_write *list;
	size_t count, capacity;
};

static int add_write(struct key_writes *all, const struct key_write *w,
                     struct err *e)
{
	if (ARRAY_RESERVE(all->list, all->count, all->capacity, e) < 0)
		return -1;
	all->list[all->count++] = *w;
	return 0;
}

/* Return whether one of the `ranges` after the entry `after` includes `key`.
 * The nearest deletion in time is the last one, and the most likely match. */
static bool is_in_ranges(const struct key_writes *ranges,
                         struct protobuf_field key, uint64_t after)
{
	for (size_t i = ranges->count; i-- > 0;) {
		const struct key_write *w = &ranges->list[i];
		const struct protobuf_field from = field_of(&w->op, DELETE_KEY);
		const struct protobuf_field to = field_of(&w->op, DELETE_END);

		if (w->entry->index > after &&
		    page_key_cmp(key.data, key.len, from.data, from.len) >= 0 &&
		    (range_is_unbounded(to) ||
		     page_key_cmp(key.data, key.len, to.data, to.len) < 0))
			return true;
	}
	return false;
}

static bool deletes_range(const struct protobuf_field *op)
{
	return op->number == OP_DELETE && field_of(op, DELETE_END).len > 0;
}

static int collect_entry(const struct rescue *r,
                         const struct raft_log_entry *entry,
                         const struct fingerprint_set *wanted,
                         struct key_writes *all, struct err *e)
{
	struct request_writes it;

	for (rescue_writes(&it, entry); request_writes_next(&it);) {
		const struct protobuf_field key = field_of(&it.op, PUT_KEY);
		const struct key_write w = {
			.id = fingerprint_of(r->wal->seed, key.data, key.len),
			.entry = entry, .key = key, .op = it.op,
		};

		if (fingerprint_set_has(wanted, w.id) &&
		    !deletes_range(&w.op) && add_write(all, &w, e) < 0)
			return -1;
	}
	return 0;
}

/* Add all requests for the keys in `all`. */
static int collect(const struct rescue *r, struct key_writes *all,
                   size_t first, size_t end, struct err *e)
{
	AUTO(fingerprint_set_close) struct fingerprint_set wanted =
		FINGERPRINT_SET_INIT;

	if (fingerprint_set_open(&wanted, all->count, e) < 0)
		return -1;
	for (size_t i = 0; i < all->count; i++)
		(void)fingerprint_set_add(&wanted, all->list[i].id);
	for (size_t i = first; i < end; i++)
		if (collect_entry(r, &r->log->entries[i], &wanted, all, e) < 0)
			return -1;
	return 0;
}

/* Sort by key, and then from the newest request to the oldest. */
static int by_key(const void *x, const void *y)
{
	const struct key_write *a = x, *b = y;

	if (a->id != b->id)
		return a->id > b->id ? 1 : -1;
	if (a->entry != b->entry)
		return a->entry < b->entry ? 1 : -1;
	if (a->is_certain != b->is_certain)
		return a->is_certain ? -1 : 1;
	return (a->op.data > b->op.data) - (a->op.data < b->op.data);
}

static bool find_guard(const struct key_write *w, uint64_t *out)
{
	const struct protobuf_field body = rescue_body(w->entry);
	struct protobuf_field key;

	return request_guard(&body, &key, out) &&
	       page_key_cmp(key.data, key.len, w->key.data, w->key.len) == 0;
}

/* Return whether `w` fails if the request `earlier` has succeeded. */
static bool fails_after(const struct key_write *w,
                        const struct key_write *earlier)
{
	uint64_t expected, before;

	if (w->is_certain || !find_guard(w, &expected))
		return false;
	if (earlier->op.number == OP_DELETE)
		return expected != 0;
	return expected == 0 ||
	       (find_guard(earlier, &before) && expected <= before);
}

static const struct key_write *choose(const struct key_write *list,
                                      size_t count)
{
	const struct key_write *last = list;

	for (size_t i = 1; i < count; i++)
		if (list[i].entry == last->entry)
			continue;
		else if (fails_after(last, &list[i]))
			last = &list[i];
		else
			break;
	return last;
}

bool rescue_keys_has_expired(const struct rescue *r,
                             const struct protobuf_field *put)
{
	const struct mem_bucket *leases = &r->data.state.buckets[RESCUE_LEASE];
	const uint64_t id = field_of(put, PUT_LEASE).varint;

	return id != 0 && state_machine_find_lease(leases, id) == NULL;
}

static bool is_deleted(const struct rescue *r, const struct key_write *w,
                       const struct key_writes *ranges)
{
	return w->op.number != OP_PUT || rescue_keys_has_expired(r, &w->op) ||
	       is_in_ranges(ranges, w->key, w->entry->index);
}

/* The revision of the request is unknown, so its row joins the last one. */
static int add_row(struct rescue *r, const struct key_write *w,
                   bool deletes, struct row_store *store, struct err *e)
{
	const struct row_store_list *rows = &store->list;
	const struct row_store_row *old =
		row_store_find(store, w->key.data, w->key.len);
	const bool exists = old != NULL && !old->tombstone;
	const int64_t revision = (int64_t)r->data.state.revision;
	struct record record = { .key = w->key.data, .key_len = w->key.len };
	struct row_store_row row;

	if (!exists && (deletes || field_of(&w->op, PUT_KEEP_VALUE).varint))
		return 0;
	if (exists && !deletes)
		record = row_store_record(old);
	if (!deletes) {
		request_put_record(&w->op, &record);
		record.create_revision = exists ? record.create_revision
		                                : revision;
		record.mod_revision = revision;
		record.version++;
	}
	if (rescue_make_row(&r->values, &record, &row, e) < 0)
		return -1;
	row.main = (uint64_t)revision;
	if (rows->count > 0 && rows->rows[rows->count - 1].main == row.main)
		row.sub = rows->rows[rows->count - 1].sub + 1;
	row.approximate = row.suspect = 1;
	return row_store_add(store, &row, e);
}

/* The order of the new rows must not depend on the seed of the fingerprints. */
static int by_name(const void *x, const void *y)
{
	const struct key_write *a = x, *b = y;

	return page_key_cmp(a->key.data, a->key.len, b->key.data, b->key.len);
}

/* For each key in `all`, add the row to `store` that the entries at the
 * positions from `first` up to `end` have probably left. */
static int apply_writes(struct rescue *r, struct key_writes *all,
                        const struct key_writes *ranges, size_t first,
                        size_t end, struct row_store *store, struct err *e)
{
	size_t kept = 0, next;

	if (all->count == 0)
		return 0;
	if (collect(r, all, first, end, e) < 0)
		return -1;
	qsort(all->list, all->count, sizeof(*all->list), by_key);
	for (size_t i = 0; i < all->count; i = next) {
		for (next = i + 1; next < all->count &&
		     all->list[next].id == all->list[i].id;)
			next++;
		all->list[kept++] = *choose(all->list + i, next - i);
	}
	qsort(all->list, kept, sizeof(*all->list), by_name);
	for (size_t i = 0; i < kept; i++)
		if (add_row(r, &all->list[i],
		            is_deleted(r, &all->list[i], ranges), store, e) < 0)
			return -1;
	return 0;
}

/* ---- one request and one key ---- */

struct audit {
	struct rescue *r;
	struct row_store *store;
	bool wants_absent;              /* list every put of an absent key */
	struct key_writes found;
	const struct raft_log_entry *entry;     /* the current one */
	struct fingerprint_set settled; /* keys that need no older request */
	struct key_writes ranges;       /* the later deletions of ranges */
	/* Whether etcd was free of alarms, and had today's auth setting. */
	bool no_alarm, same_auth;
	bool has_written;               /* if it may write, it has done so */
	uint64_t next_revoke;           /* of a lease; UINT64_MAX: none */
	uint64_t compaction;            /* see rescue_match_compaction() */
	/* For applying a request to one key. */
	struct row_store single;
	struct row_store_list rows;
	struct revision_set everything;
	struct spill_arena values;
};

static uint64_t id_of(const struct audit *a, const void *key, size_t len)
{
	return fingerprint_of(a->r->wal->seed, key, len);
}

/* Return whether the lease exists from the current entry to the end. */
static bool has_lease(const struct audit *a, uint64_t lease)
{
	return state_machine_find_lease(&a->r->data.state.buckets[RESCUE_LEASE],
	                                lease) != NULL &&
	       !rescue_align_lease_changes(a->r, lease, a->entry->index);
}

/* All other keys count as lost, so that reading one of them is a guess.  So is
 * any read at a revision, which may have been compacted at the time. */
static int apply_alone(struct audit *a, struct mem_bucket *leases, bool *out,
                       struct err *e)
{
	const struct rescue_state *s = &a->r->data.state;
	AUTO(mem_bucket_close) struct mem_bucket alarms = MEM_BUCKET_INIT;
	AUTO(state_machine_close) struct state_machine m = {
		.store = &a->single, .values = &a->values, .leases = leases,
		.alarms = &alarms, .auth = &s->buckets[RESCUE_AUTH],
		.users = &s->buckets[RESCUE_USERS], .revision = s->revision,
		.compact_revision = UINT64_MAX, .lost = &a->everything,
		.leases_unsure = true,
	};
	const char *undecided = NULL;
	const int rc = state_machine_apply(&m, a->entry->request, a->entry->len,
	                                   &undecided, e);

	*out = undecided == NULL && m.guessed_from == 0 &&
	       a->single.links[0].next != 0;
	return rc;
}

/* An absent key may have existed at the current entry, until its lease ended.
 * After the last compaction, that leaves a tombstone. */
static bool may_have_expired(const struct audit *a,
                             const struct row_store_row *row)
{
	if (row == NULL)
		return a->next_revoke < a->compaction;
	return row->tombstone && a->next_revoke != UINT64_MAX;
}

/* Find out whether the current entry certainly changes a key whose last row is
 * `row`, or NULL. */
static int changes_key(struct audit *a, struct protobuf_field key,
                       const struct row_store_row *row, uint64_t lease,
                       bool *out, struct err *e)
{
	AUTO(mem_bucket_close) struct mem_bucket leases = MEM_BUCKET_INIT;
	const struct protobuf_field body = rescue_body(a->entry);
	struct row_store_row absent;
	struct request_writes w;
	size_t writes = 0;

	/* A range may have had other keys. */
	for (request_writes_begin(&w, &body); request_writes_next(&w);)
		writes += deletes_range(&w.op) ? 2 : 1;
	*out = a->has_written && writes == 1 &&
	       request_changes_data(a->entry->request, a->entry->len, NULL);
	if (*out || !a->no_alarm || !a->same_auth)
		return 0;
	if (may_have_expired(a, row) && body.number == REQUEST_TXN)
		return 0;
	if (row == NULL) {
		const struct record r = { .key = key.data, .key_len = key.len };

		if (rescue_make_row(&a->values, &r, &absent, e) < 0)
			return -1;
		row = &absent;
	}
	row_store_truncate(&a->single, 0);
	if (row_store_add(&a->single, row, e) < 0 ||
	    (lease != 0 && has_lease(a, lease) &&
	     state_machine_put_lease(&leases, (int64_t)lease, 1, e) < 0))
		return -1;
	return apply_alone(a, &leases, out, e);
}

/* ---- the requests for a key ---- */

static int add_found(struct audit *a, const struct protobuf_field *op,
                     struct protobuf_field key, bool is_certain, struct err *e)
{
	const struct key_write w = {
		.id = id_of(a, key.data, key.len), .entry = a->entry,
		.key = key, .op = *op, .is_certain = is_certain,
	};

	(void)fingerprint_set_add(&a->settled, w.id);
	return add_write(&a->found, &w, e);
}

static bool may_have_written(const struct protobuf_field *put,
                             const struct row_store_row *row)
{
	const struct protobuf_field value = field_of(put, PUT_VALUE);
	const struct record r = row_store_record(row);

	return (field_of(put, PUT_KEEP_VALUE).varint != 0 ||
	        page_key_cmp(value.data, value.len, r.value,
	                     r.value_len) == 0) &&
	       (field_of(put, PUT_KEEP_LEASE).varint != 0 ||
	        field_of(put, PUT_LEASE).varint == (uint64_t)r.lease);
}

static int check_live(struct audit *a, const struct protobuf_field *op,
                      const struct row_store_row *row, struct err *e)
{
	const struct record r = row_store_record(row);
	const struct protobuf_field key = { .data = r.key, .len = r.key_len };
	const uint64_t id = id_of(a, r.key, r.key_len);
	const bool is_put = op->number == OP_PUT;
	bool changes;

	if (fingerprint_set_has(&a->settled, id))
		return 0;
	if (is_put && may_have_written(op, row)) {
		(void)fingerprint_set_add(&a->settled, id);
		return 0;
	}
	if (changes_key(a, key, row, is_put ? field_of(op, PUT_LEASE).varint
	                                    : 0, &changes, e) < 0)
		return -1;
	return changes ? add_found(a, op, key, true, e) : 0;
}

static bool may_be_deleted_later(const struct audit *a,
                                 const struct protobuf_field *put)
{
	const uint64_t lease = field_of(put, PUT_LEASE).varint;

	return field_of(put, PUT_KEEP_LEASE).varint != 0 ||
	       (lease != 0 && !has_lease(a, lease)) ||
	       is_in_ranges(&a->ranges, field_of(put, PUT_KEY), 0);
}

/* `row` is NULL or a tombstone. */
static int check_absent(struct audit *a, const struct protobuf_field *op,
                        const struct row_store_row *row, struct err *e)
{
	const struct protobuf_field key = field_of(op, PUT_KEY);
	const uint64_t id = id_of(a, key.data, key.len);
	bool changes;

	if (fingerprint_set_has(&a->settled, id))
		return 0;
	if (op->number != OP_PUT || may_be_deleted_later(a, op)) {
		(void)fingerprint_set_add(&a->settled, id);
		return 0;
	}
	/* After a loss, a missing row shows nothing new. */
	if (a->r->data.lost.count > 0)
		return a->wants_absent && (row == NULL || row->suspect)
		       ? add_found(a, op, key, false, e) : 0;
	if (changes_key(a, key, row, field_of(op, PUT_LEASE).varint, &changes,
	                e) < 0)
		return -1;
	return changes ? add_found(a, op, key, true, e) : 0;
}

/* Check the keys in a->rows, which the current entry may delete. */
static int check_rows(struct audit *a, struct err *e)
{
	const struct protobuf_field deletion = { .number = OP_DELETE };

	for (size_t i = 0; i < a->rows.count; i++)
		if (check_live(a, &deletion, &a->rows.rows[i], e) < 0)
			return -1;
	a->rows.count = 0;
	return 0;
}

/* One branch of a transaction may have written what the other one deletes, so
 * all puts of an entry are visited first. */
static int settle_write(struct audit *a, const struct protobuf_field *op,
                        struct err *e)
{
	const struct protobuf_field key = field_of(op, PUT_KEY);
	const struct key_write range = { .entry = a->entry, .op = *op };
	const struct row_store_row *row =
		row_store_find(a->store, key.data, key.len);
	const bool is_live = row != NULL && !row->tombstone;

	if (deletes_range(op))
		return add_write(&a->ranges, &range, e);
	if (op->number == OP_PUT ? is_live && may_have_written(op, row)
	                         : !is_live)
		(void)fingerprint_set_add(&a->settled,
		                          id_of(a, key.data, key.len));
	return 0;
}

static int check_write(struct audit *a, const struct protobuf_field *op,
                       struct err *e)
{
	const struct protobuf_field key = field_of(op, PUT_KEY);
	const struct protobuf_field end = field_of(op, DELETE_END);
	const struct row_store_row *row;

	if (op->number == OP_DELETE && end.len > 0) {
		if (row_store_range(a->store, key.data, key.len, end.data,
		                    end.len, &a->rows, e) < 0)
			return -1;
		return check_rows(a, e);
	}
	if (key.len == 0)
		return 0;
	row = row_store_find(a->store, key.data, key.len);
	return row != NULL && !row->tombstone ? check_live(a, op, row, e)
	                                      : check_absent(a, op, row, e);
}

/* ---- the WAL ---- */

static int check_entry(struct audit *a, struct err *e)
{
	const struct protobuf_field body = rescue_body(a->entry);
	const uint64_t lease = field_of(&body, REVOKE_ID).varint;
	struct request_writes w;

	/* Health checks list the alarms, which also goes through Raft. */
	if (body.number == REQUEST_ALARM &&
	    field_of(&body, ALARM_ACTION).varint >= ALARM_ACTIVATE)
		a->no_alarm = false;
	if (body.number == AUTH_DISABLE)
		a->same_auth = false;
	if (body.number == REQUEST_LEASE_REVOKE && lease != 0) {
		a->next_revoke = a->entry->index;
		if (row_store_leased(a->store, (int64_t)lease, &a->rows, e) < 0)
			return -1;
		return check_rows(a, e);
	}
	for (request_writes_begin(&w, &body); request_writes_next(&w);)
		if (settle_write(a, &w.op, e) < 0)
			return -1;
	for (request_writes_begin(&w, &body); request_writes_next(&w);)
		if (check_write(a, &w.op, e) < 0)
			return -1;
	return 0;
}

static int check_entries(struct audit *a, size_t first, size_t end,
                         struct err *e)
{
	const struct rescue_anchors *anchors = &a->r->anchors;
	size_t n = 0;

	while (n < anchors->count &&
	       anchors->list[n].index > a->r->data.state.index)
		n++;
	for (size_t i = end; i-- > first;) {
		a->entry = &a->r->log->entries[i];
		/* An alarm would have rejected the put of an anchor. */
		for (; n < anchors->count &&
		     anchors->list[n].index == a->entry->index; n++)
			a->no_alarm = true;
		a->has_written = n < anchors->count &&
		                 anchors->list[n].is_exact &&
		                 a->entry->index <= anchors->end;
		if (interrupt_check(e) < 0 || check_entry(a, e) < 0)
			return -1;
	}
	return 0;
}

int rescue_keys(struct rescue *r, struct row_store *store, bool add_absent,
                uint64_t *out_wrong, struct err *e)
{
	const struct rescue_state *s = &r->data.state;
	const size_t end = raft_log_position(r->log, s->index + 1);
	const size_t first = raft_log_run_start(r->log, end);
	struct audit a = {
		.r = r, .store = store, .wants_absent = add_absent,
		.settled = FINGERPRINT_SET_INIT,
		.no_alarm = s->buckets[RESCUE_ALARM].n == 0, .same_auth = true,
		.next_revoke = UINT64_MAX,
		.compaction = rescue_match_compaction(r->log, r->data.compacted,
		                                      first, end),
		.single = ROW_STORE_INIT, .values = SPILL_ARENA_INIT,
	};
	int rc = -1;

	*out_wrong = 0;
	if (raft_log_find(r->log, s->index) == NULL || r->data.beyond_log)
		return 0;
	if (fingerprint_set_open(&a.settled, r->wal->puts.count +
	                         r->wal->deletions + store->list.count, e) <
	    0 || row_store_open(&a.single, e) < 0 ||
	    revision_set_add(&a.everything, revision_set_at(0),
	                     revision_set_at(REVISION_SET_END), e) < 0 ||
	    check_entries(&a, first, end, e) < 0)
		goto out;
	for (size_t i = 0; i < a.found.count; i++)
		*out_wrong += a.found.list[i].is_certain;
	rc = apply_writes(r, &a.found, &a.ranges, first, end, store, e);
out:
	free(a.found.list);
	free(a.ranges.list);
	fingerprint_set_close(&a.settled);
	row_store_close(&a.single);
	row_store_list_close(&a.rows);
	revision_set_close(&a.everything);
	spill_arena_close(&a.values);
	return rc;
}
