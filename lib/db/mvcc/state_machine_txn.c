/* state_machine_txn.c - evaluates and executes transactions.
 *
 * As in etcd, all comparisons see the state before the transaction, and select
 * a flat list of steps.  The steps are checked together, and then executed. */
#include "db/mvcc/state_machine_txn.h"

#include "db/bolt/page.h"
#include "db/mvcc/request.h"
#include "db/mvcc/request_fields.h"
#include "util/base/array.h"
#include "util/base/bytes.h"

struct txn {
	struct state_machine *m;
	const char *undecided;
	uint32_t rows;                  /* written so far */
	bool may_delete_lost;           /* it may delete a key that is lost */
	bool guessed;                   /* its result depends on a guess */
	/* A lost key that a comparison shows to exist, and its revision. */
	struct protobuf_field assumed;
	int64_t assumed_revision;
};

static bool has_unknown_field(const struct protobuf_field *message,
                              uint32_t last_known)
{
	const unsigned char *at = message->data, *end = at + message->len;
	struct protobuf_field f;

	while (at < end)
		if (!protobuf_next(&f, &at, end) || f.number > last_known)
			return true;
	return false;
}

/* ---- gaps in the state ---- */

static bool has_losses(const struct txn *t)
{
	return t->m->lost != NULL && t->m->lost->count > 0;
}

/* Return whether a key whose newest known row is `row` may have a lost one. */
static bool is_unsure(const struct txn *t, const struct row_store_row *row)
{
	return has_losses(t) && (row == NULL || row->main < t->m->stale_before);
}

/* After a wrong guess, any later row may be wrong, if only in its revision. */
static void note_read(struct txn *t, const struct protobuf_field *key,
                      bool is_range)
{
	const struct row_store_row *row;

	if (t->m->guessed_from == 0)
		return;
	row = row_store_find(t->m->store, key->data, key->len);
	if (is_range || (row != NULL && row->main >= t->m->guessed_from))
		t->guessed = true;
}

static void record_guess(const struct txn *t,
                         const struct protobuf_field *request)
{
	struct state_machine *m = t->m;
	struct request_writes w;
	size_t writes = 0, selected = 0;
	bool nested = false;

	for (request_writes_begin(&w, request); request_writes_next(&w);) {
		writes++;
		nested = nested || w.depth > 1;
	}
	if (request->number == REQUEST_TXN && writes == 0)
		return;
	for (size_t i = 0; i < m->step_count; i++)
		selected += m->steps[i].number != OP_RANGE;
	if (m->guessed_from == 0)
		m->guessed_from = m->revision + 1;
	if (t->rows == 0 || nested || selected < writes)
		m->ambiguous = true;
}

static bool is_assumed(const struct txn *t, const struct protobuf_field *key)
{
	return t->assumed_revision != 0 &&
	       page_key_cmp(t->assumed.data, t->assumed.len, key->data,
	                    key->len) == 0;
}

/* A client that expects a key at a lost revision has probably read it there.
 * No later row of the key is known, so the comparison is guessed to be true. */
static bool assume(struct txn *t, const struct protobuf_field *compare)
{
	const struct protobuf_field key = field_of(compare, COMPARE_KEY);
	const struct row_store_row *row =
		row_store_find(t->m->store, key.data, key.len);
	const uint64_t target = field_of(compare, COMPARE_TARGET).varint;
	const uint64_t expected =
		field_of(compare, COMPARE_OPERAND + TARGET_MOD).varint;

	if (field_of(compare, COMPARE_END).len > 0) {
		t->guessed = true;
		return false;
	}
	if (!is_unsure(t, row)) {
		if (row != NULL && row->approximate && target <= TARGET_CREATE)
			t->guessed = true;
		return false;
	}
	if (target != TARGET_MOD || expected == 0 || expected > INT64_MAX ||
	    field_of(compare, COMPARE_RESULT).varint != EQUAL ||
	    (row != NULL && row->main >= expected)) {
		t->guessed = true;
		return false;
	}
	if (!revision_set_overlaps(t->m->lost, revision_set_at(expected),
	                           revision_set_at(expected + 1)))
		return false;
	t->guessed = true;
	t->assumed = key;
	t->assumed_revision = (int64_t)expected;
	return true;
}

/* ---- selecting the steps ---- */

static int find_keys(struct txn *t, const struct protobuf_field *key,
                     const struct protobuf_field *end, struct err *e)
{
	note_read(t, key, end->len > 0);
	t->m->found.count = 0;
	return row_store_range(t->m->store, key->data, key->len, end->data,
	                       end->len, &t->m->found, e);
}

/* Clear *holds unless the comparison is true for every key in its range. */
static int evaluate(struct txn *t, const struct protobuf_field *compare,
                    bool *holds, struct err *e)
{
	const struct protobuf_field key = field_of(compare, COMPARE_KEY);
	const struct protobuf_field end = field_of(compare, COMPARE_END);
	const struct row_store_list *found = &t->m->found;

	if (field_of(compare, COMPARE_RESULT).varint > NOT_EQUAL ||
	    field_of(compare, COMPARE_TARGET).varint > TARGET_LEASE)
		t->undecided = STATE_MACHINE_TXN_UNKNOWN;
	if (has_losses(t) && assume(t, compare))
		return 0;
	if (find_keys(t, &key, &end, e) < 0)
		return -1;
	if (found->count == 0)
		*holds = request_compare(compare, NULL);
	for (size_t i = 0; *holds && i < found->count; i++) {
		const struct record r = row_store_record(&found->rows[i]);

		*holds = request_compare(compare, &r);
	}
	return 0;
}

static int select_txn(struct txn *t, const struct protobuf_field *txn,
                      unsigned depth, struct err *e);

static int select_op(struct txn *t, const struct protobuf_field *op,
                     unsigned depth, struct err *e)
{
	struct state_machine *m = t->m;

	if (op->number == OP_TXN)
		return select_txn(t, op, depth + 1, e);
	if (op->number > OP_TXN ||
	    (op->number == OP_PUT && has_unknown_field(op, PUT_KEEP_LEASE)) ||
	    (op->number == OP_DELETE && has_unknown_field(op, DELETE_PREVIOUS)))
		t->undecided = STATE_MACHINE_TXN_UNKNOWN;
	if (ARRAY_RESERVE(m->steps, m->step_count, m->step_capacity, e) < 0)
		return -1;
	m->steps[m->step_count++] = *op;
	return 0;
}

static int select_txn(struct txn *t, const struct protobuf_field *txn,
                      unsigned depth, struct err *e)
{
	const unsigned char *at = txn->data, *end = at + txn->len;
	struct protobuf_field f, op;
	bool holds = true;

	if (depth > TXN_DEPTH_MAX || has_unknown_field(txn, TXN_FAILURE)) {
		t->undecided = STATE_MACHINE_TXN_UNKNOWN;
		return 0;
	}
	while (holds && protobuf_next(&f, &at, end))
		if (f.number == TXN_COMPARE && evaluate(t, &f, &holds, e) < 0)
			return -1;
	for (at = txn->data; protobuf_next(&f, &at, end);) {
		const unsigned char *inner = f.data;

		if (f.number == (holds ? TXN_SUCCESS : TXN_FAILURE) &&
		    protobuf_next(&op, &inner, f.data + f.len) &&
		    select_op(t, &op, depth, e) < 0)
			return -1;
	}
	return 0;
}

/* ---- checking the steps ---- */

static bool has_lease(struct txn *t, uint64_t id)
{
	const struct mem_bucket_item *lease =
		state_machine_find_lease(t->m->leases, id);

	if (t->m->leases_unsure && (lease == NULL || lease->value_len == 0)) {
		if (row_store_has_lease(t->m->store, (int64_t)id))
			return true;
		t->guessed = true;
	}
	return lease != NULL;
}

static bool needs_key(const struct protobuf_field *put)
{
	return field_of(put, PUT_KEEP_VALUE).varint != 0 ||
	       field_of(put, PUT_KEEP_LEASE).varint != 0;
}

static bool is_valid_put(struct txn *t, const struct protobuf_field *put)
{
	const struct protobuf_field key = field_of(put, PUT_KEY);
	const uint64_t lease = field_of(put, PUT_LEASE).varint;
	const struct row_store_row *row;

	if (key.len == 0 || (lease != 0 && !has_lease(t, lease)))
		return false;
	if (!needs_key(put))
		return true;
	row = row_store_find(t->m->store, key.data, key.len);
	note_read(t, &key, false);
	/* The value or the lease that the put keeps may be stale. */
	if (is_unsure(t, row))
		t->guessed = t->m->ambiguous = true;
	return row != NULL && !row->tombstone;
}

static bool precedes(struct protobuf_field a, struct protobuf_field b)
{
	return page_key_cmp(a.data, a.len, b.data, b.len) < 0;
}

/* etcd refuses a transaction that deletes and puts one key, but overlooks an
 * unbounded range.  It panics if the put then needs the deleted key. */
static bool needs_deleted_key(const struct state_machine *m)
{
	struct protobuf_field from = { .len = 0 };      /* no key is empty */

	for (size_t i = 0; i < m->step_count; i++) {
		const struct protobuf_field *step = &m->steps[i];

		if (step->number == OP_PUT && needs_key(step) && from.len > 0 &&
		    !precedes(field_of(step, PUT_KEY), from))
			return true;
		if (step->number != OP_DELETE ||
		    !range_is_unbounded(field_of(step, DELETE_END)))
			continue;
		if (from.len == 0 || precedes(field_of(step, DELETE_KEY), from))
			from = field_of(step, DELETE_KEY);
	}
	return false;
}

/* Return whether etcd executes the steps. */
static bool check_steps(struct txn *t)
{
	const struct state_machine *m = t->m;
	bool writes = false, bad_range = false;

	for (size_t i = 0; i < m->step_count; i++) {
		const struct protobuf_field *step = &m->steps[i];
		const uint64_t at = field_of(step, RANGE_REVISION).varint;

		if (step->number == OP_PUT && !is_valid_put(t, step))
			return false;
		if (step->number != OP_RANGE)
			writes = true;
		else if (at != 0 &&
		         (at < m->compact_revision || at > m->revision))
			bad_range = true;
	}
	/* etcd rejects this, but applies it when it replays its own WAL. */
	if (writes && bad_range)
		t->undecided = "a transaction that writes, and reads at an "
		               "invalid revision";
	else if (needs_deleted_key(m))
		t->undecided = "a transaction that crashes etcd: it keeps the "
		               "value or lease of a key that it has deleted";
	return t->undecided == NULL;
}

/* NOSPACE rejects a request with a put in either branch.  Only some releases
 * look into nested transactions. */
static bool needs_space(struct txn *t, const struct protobuf_field *request)
{
	struct request_writes w;
	bool has_put = false;

	for (request_writes_begin(&w, request); request_writes_next(&w);) {
		if (w.op.number == OP_PUT && w.depth <= 1)
			return true;
		has_put |= w.op.number == OP_PUT;
	}
	if (has_put)
		t->undecided = "a put in a nested transaction during a NOSPACE "
		               "alarm";
	return has_put;
}

/* ---- writing rows ---- */

/* Add a row, which is a tombstone if `r` has only a key. */
static int add_row(struct txn *t, const struct record *r, bool approximate,
                   struct err *e)
{
	struct buf *b = &t->m->encoded;
	struct row_store_row row = {
		.main = t->m->revision + 1, .sub = t->rows++,
		.tombstone = r->version == 0, .approximate = approximate,
		.confirmed = 1,
	};

	b->max = ROW_STORE_VALUE_MAX;
	buf_clear(b);
	record_format(r, b);
	if (buf_check(b, e) < 0 ||
	    spill_arena_copy(t->m->values, b->data, b->len, &row.value, e) < 0)
		return -1;
	row.len = b->len & ROW_STORE_VALUE_MAX;
	return row_store_add(t->m->store, &row, e);
}

static int execute_put(struct txn *t, const struct protobuf_field *put,
                       struct err *e)
{
	const struct protobuf_field key = field_of(put, PUT_KEY);
	const struct row_store_row *row =
		row_store_find(t->m->store, key.data, key.len);
	struct record r = {
		.key = key.data, .key_len = key.len, .value = key.data,
		.create_revision = (int64_t)t->m->revision + 1,
	};
	bool approximate = is_unsure(t, row);

	if (row != NULL && !row->tombstone) {
		r = row_store_record(row);
		approximate = approximate || row->approximate;
	} else if (is_assumed(t, &key)) {
		r.create_revision = t->assumed_revision;
		r.version = 1;
	}
	r.mod_revision = (int64_t)t->m->revision + 1;
	r.version++;
	request_put_record(put, &r);
	return add_row(t, &r, approximate, e);
}

static int add_tombstone(struct txn *t, const unsigned char *key, size_t len,
                         struct err *e)
{
	const struct record r = { .key = key, .key_len = len };

	return add_row(t, &r, false, e);
}

static int delete_found(struct txn *t, struct err *e)
{
	for (size_t i = 0; i < t->m->found.count; i++) {
		const struct record r = row_store_record(&t->m->found.rows[i]);

		if (is_unsure(t, &t->m->found.rows[i]))
			t->guessed = true;
		if (add_tombstone(t, r.key, r.key_len, e) < 0)
			return -1;
	}
	return 0;
}

static int execute_delete(struct txn *t, const struct protobuf_field *request,
                          struct err *e)
{
	const struct protobuf_field key = field_of(request, DELETE_KEY);
	const struct protobuf_field end = field_of(request, DELETE_END);

	if (find_keys(t, &key, &end, e) < 0)
		return -1;
	if (end.len > 0)
		t->may_delete_lost = has_losses(t);
	if (end.len > 0 || t->m->found.count > 0)
		return delete_found(t, e);
	if (!is_unsure(t, row_store_find(t->m->store, key.data, key.len)))
		return 0;
	t->may_delete_lost = true;
	return is_assumed(t, &key) ? add_tombstone(t, key.data, key.len, e) : 0;
}

static int revoke_lease(struct txn *t, const struct protobuf_field *request,
                        struct err *e)
{
	const uint64_t id = field_of(request, REVOKE_ID).varint;
	struct state_machine *m = t->m;
	unsigned char key[8];

	bytes_put_be64(key, id);
	t->may_delete_lost = (has_losses(t) || m->guessed_from != 0) &&
	                     mem_bucket_find(m->leases, key, 8) != NULL;
	mem_bucket_delete(m->leases, key, sizeof(key));
	m->found.count = 0;
	if (row_store_leased(m->store, (int64_t)id, &m->found, e) < 0)
		return -1;
	return delete_found(t, e);
}

static int run(struct txn *t, const struct protobuf_field *request,
               struct err *e)
{
	struct state_machine *m = t->m;
	struct protobuf_field op = *request;

	if (request->number == REQUEST_LEASE_REVOKE)
		return revoke_lease(t, request, e);
	op.number = request->number - REQUEST_PUT + OP_PUT;
	if (select_op(t, &op, 0, e) < 0)
		return -1;
	if (!check_steps(t))
		return 0;
	for (size_t i = 0; i < m->step_count; i++) {
		const struct protobuf_field *step = &m->steps[i];

		if ((step->number == OP_PUT && execute_put(t, step, e) < 0) ||
		    (step->number == OP_DELETE &&
		     execute_delete(t, step, e) < 0))
			return -1;
	}
	return 0;
}

int state_machine_txn_apply(struct state_machine *m,
                            const struct protobuf_field *request,
                            bool no_space, const char **out_undecided,
                            struct err *e)
{
	struct txn t = { .m = m };

	m->step_count = 0;
	if (!(no_space && needs_space(&t, request)) && run(&t, request, e) < 0)
		return -1;
	*out_undecided = t.undecided;
	/* Deleting only lost keys would have taken a revision. */
	if (t.rows == 0 && t.may_delete_lost)
		t.guessed = true;
	if (t.guessed)
		record_guess(&t, request);
	m->revision += t.rows > 0;
	return 0;
}
