/* request.c - evaluates Raft requests against a view of the keys. */
#include "db/mvcc/request.h"

#include "db/mvcc/request_fields.h"

enum outcome { SUCCEEDS, FAILS, UNDECIDED };

static bool deletes_keys(const struct protobuf_field *request,
                         const struct keyspace *keys)
{
	const struct protobuf_field key = field_of(request, DELETE_KEY);
	const struct protobuf_field end = field_of(request, DELETE_END);
	size_t first;

	if (keys == NULL)
		return true;
	if (end.len == 0)
		return keyspace_find(keys, key.data, key.len) < keys->count;
	first = keyspace_from(keys, key.data, key.len);
	if (range_is_unbounded(end))
		return first < keys->count;
	return first < keyspace_from(keys, end.data, end.len);
}

static bool revokes_keys(const struct protobuf_field *request,
                         const struct keyspace *keys)
{
	const uint64_t lease = field_of(request, REVOKE_ID).varint;
	struct record r;

	if (keys == NULL)
		return true;
	for (size_t i = 0; i < keys->count; i++) {
		keyspace_get(keys, i, &r);
		if ((uint64_t)r.lease == lease)
			return true;
	}
	return false;
}

/* ---- transactions ---- */

static int order_of(const struct record *r, uint64_t target,
                    const struct protobuf_field *operand)
{
	const int64_t numbers[] = {
		[TARGET_VERSION] = r->version,
		[TARGET_CREATE] = r->create_revision,
		[TARGET_MOD] = r->mod_revision, [TARGET_LEASE] = r->lease,
	};
	const int64_t wanted = (int64_t)operand->varint;

	if (target == TARGET_VALUE)
		return page_key_cmp(r->value, r->value_len, operand->data,
		                    operand->len);
	return (numbers[target] > wanted) - (numbers[target] < wanted);
}

bool request_compare(const struct protobuf_field *compare,
                     const struct record *r)
{
	static const struct record missing;
	const uint64_t result = field_of(compare, COMPARE_RESULT).varint;
	const uint64_t target = field_of(compare, COMPARE_TARGET).varint;
	const struct protobuf_field operand =
		field_of(compare, COMPARE_OPERAND + (uint32_t)target);
	int order;

	/* A missing key compares as zeros, but fails every value comparison. */
	if (target > TARGET_LEASE || (r == NULL && target == TARGET_VALUE))
		return false;
	order = order_of(r != NULL ? r : &missing, target, &operand);
	return (result == EQUAL && order == 0) ||
	       (result == GREATER && order > 0) ||
	       (result == LESS && order < 0) ||
	       (result == NOT_EQUAL && order != 0);
}

static enum outcome evaluate(const struct protobuf_field *compare,
                             const struct keyspace *keys)
{
	const struct protobuf_field key = field_of(compare, COMPARE_KEY);
	struct record r;
	size_t at;

	if (keys == NULL ||
	    field_of(compare, COMPARE_RESULT).varint > NOT_EQUAL ||
	    field_of(compare, COMPARE_TARGET).varint > TARGET_LEASE ||
	    field_of(compare, COMPARE_END).len > 0)
		return UNDECIDED;
	at = keyspace_find(keys, key.data, key.len);
	if (at == keys->count)
		return request_compare(compare, NULL) ? SUCCEEDS : FAILS;
	keyspace_get(keys, at, &r);
	return request_compare(compare, &r) ? SUCCEEDS : FAILS;
}

static enum outcome evaluate_all(const struct protobuf_field *txn,
                                 const struct keyspace *keys)
{
	const unsigned char *at = txn->data, *end = at + txn->len;
	enum outcome all = SUCCEEDS;
	struct protobuf_field f;

	while (all != FAILS && protobuf_next(&f, &at, end)) {
		enum outcome one = SUCCEEDS;

		if (f.number == TXN_COMPARE && f.type == PROTOBUF_BYTES)
			one = evaluate(&f, keys);
		if (one != SUCCEEDS)
			all = one;
	}
	return all;
}

static bool txn_changes_data(const struct protobuf_field *txn,
                             const struct keyspace *keys, unsigned depth);

static bool op_changes_data(const struct protobuf_field *op,
                            const struct keyspace *keys, unsigned depth)
{
	const unsigned char *at = op->data;
	struct protobuf_field f;

	if (!protobuf_next(&f, &at, op->data + op->len) ||
	    f.type != PROTOBUF_BYTES)
		return op->len > 0;
	if (f.number == OP_DELETE)
		return deletes_keys(&f, keys);
	if (f.number == OP_TXN)
		return txn_changes_data(&f, keys, depth + 1);
	return f.number == OP_PUT;
}

static bool txn_changes_data(const struct protobuf_field *txn,
                             const struct keyspace *keys, unsigned depth)
{
	const unsigned char *at = txn->data, *end = at + txn->len;
	const enum outcome outcome = evaluate_all(txn, keys);
	struct protobuf_field f;

	if (depth == TXN_DEPTH_MAX)
		return true;
	while (at < end) {
		if (!protobuf_next(&f, &at, end) || f.type != PROTOBUF_BYTES)
			return true;
		if (((f.number == TXN_SUCCESS && outcome != FAILS) ||
		     (f.number == TXN_FAILURE && outcome != SUCCEEDS)) &&
		    op_changes_data(&f, keys, depth))
			return true;
	}
	return false;
}

/* ---- requests ---- */

bool request_changes_data(const void *request, size_t len,
                          const struct keyspace *keys)
{
	const unsigned char *at = request, *end = at + len;
	struct protobuf_field f;

	while (at < end) {
		if (!protobuf_next(&f, &at, end))
			return true;
		if (f.type != PROTOBUF_BYTES)
			continue;
		switch (f.number) {
		case REQUEST_V2:
			/* A legacy v2 request that is not wrapped in an
			 * InternalRaftRequest also has this field. Stop here,
			 * because its other fields would be misread. */
			return false;
		case REQUEST_DELETE:
			return deletes_keys(&f, keys);
		case REQUEST_TXN:
			return txn_changes_data(&f, keys, 0);
		case REQUEST_LEASE_REVOKE:
			return revokes_keys(&f, keys);
		case REQUEST_PUT:
			return true;
		default:
			if (changes_auth(f.number))
				return true;
		}
	}
	return false;
}

struct protobuf_field request_body(const void *request, size_t len)
{
	const unsigned char *at = request, *end = at + len;
	struct protobuf_field f;

	while (at < end) {
		if (!protobuf_next(&f, &at, end))
			return (struct protobuf_field){ .number = UINT32_MAX };
		if (f.type == PROTOBUF_BYTES && f.number != REQUEST_HEADER)
			return f;
	}
	return (struct protobuf_field){ .data = end };
}

static void enter_txn(struct request_writes *w)
{
	w->open[w->depth++] =
		(struct request_rest){ w->op.data, w->op.data + w->op.len };
}

void request_writes_begin(struct request_writes *w,
                          const struct protobuf_field *body)
{
	w->op = *body;
	w->op.number = body->number == REQUEST_PUT ? OP_PUT : OP_DELETE;
	w->depth = 0;
	w->has_single = body->number == REQUEST_PUT ||
	                body->number == REQUEST_DELETE;
	if (body->number == REQUEST_TXN)
		enter_txn(w);
}

bool request_writes_next(struct request_writes *w)
{
	if (w->has_single) {
		w->has_single = false;
		return true;
	}
	while (w->depth > 0) {
		struct request_rest *txn = &w->open[w->depth - 1];
		struct protobuf_field f;

		if (!protobuf_next(&f, &txn->at, txn->end)) {
			w->depth--;
			continue;
		}
		if (f.number == TXN_COMPARE ||
		    !protobuf_next(&w->op, &f.data, f.data + f.len))
			continue;
		if (w->op.number == OP_PUT || w->op.number == OP_DELETE)
			return true;
		if (w->op.number == OP_TXN && w->depth < TXN_DEPTH_MAX)
			enter_txn(w);
	}
	return false;
}

bool request_guard(const struct protobuf_field *body,
                   struct protobuf_field *out_key, uint64_t *out_revision)
{
	const unsigned char *at = body->data, *end = at + body->len;
	struct protobuf_field f, compare = { .number = 0 };
	unsigned count = 0;

	if (body->number != REQUEST_TXN)
		return false;
	while (protobuf_next(&f, &at, end))
		if (f.number == TXN_COMPARE && count++ == 0)
			compare = f;
	if (count != 1 || field_of(&compare, COMPARE_END).len > 0 ||
	    field_of(&compare, COMPARE_RESULT).varint != EQUAL ||
	    field_of(&compare, COMPARE_TARGET).varint != TARGET_MOD)
		return false;
	*out_key = field_of(&compare, COMPARE_KEY);
	*out_revision = field_of(&compare, COMPARE_OPERAND + TARGET_MOD).varint;
	return true;
}

uint64_t request_lease(const struct protobuf_field *body)
{
	if (body->number == REQUEST_LEASE_GRANT)
		return field_of(body, GRANT_ID).varint;
	if (body->number == REQUEST_LEASE_REVOKE)
		return field_of(body, REVOKE_ID).varint;
	return 0;
}

void request_put_record(const struct protobuf_field *put, struct record *r)
{
	const struct protobuf_field value = field_of(put, PUT_VALUE);

	if (field_of(put, PUT_KEEP_VALUE).varint == 0) {
		r->value = value.data;
		r->value_len = value.len;
	}
	if (field_of(put, PUT_KEEP_LEASE).varint == 0)
		r->lease = (int64_t)field_of(put, PUT_LEASE).varint;
}
