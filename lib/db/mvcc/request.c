/* request.c - evaluates Raft requests against a view of the keys. */
#include "db/mvcc/request.h"

#include "util/formats/protobuf.h"

/* Field numbers and values from etcd's raft_internal.proto and rpc.proto. */
enum {
	REQUEST_V2 = 2, REQUEST_PUT = 4, REQUEST_DELETE = 5, REQUEST_TXN = 6,
	REQUEST_LEASE_REVOKE = 9,
};
enum {
	AUTH_ENABLE = 1000, AUTH_DISABLE = 1011,
	USER_ADD = 1100, USER_DELETE = 1101, USER_PASSWORD = 1103,
	USER_GRANT = 1104, USER_REVOKE = 1105,
	ROLE_ADD = 1200, ROLE_DELETE = 1201, ROLE_GRANT = 1203,
	ROLE_REVOKE = 1204,
};
enum { DELETE_KEY = 1, DELETE_END = 2, REVOKE_ID = 1 };
enum { TXN_COMPARE = 1, TXN_SUCCESS = 2, TXN_FAILURE = 3 };
enum { OP_PUT = 2, OP_DELETE = 3, OP_TXN = 4 };
enum {
	COMPARE_RESULT = 1, COMPARE_TARGET = 2, COMPARE_KEY = 3,
	COMPARE_OPERAND = 4,            /* plus the target */
	COMPARE_END = 64,
};
enum { EQUAL, GREATER, LESS, NOT_EQUAL };
enum { TARGET_VERSION, TARGET_CREATE, TARGET_MOD, TARGET_VALUE, TARGET_LEASE };

enum { TXN_DEPTH_MAX = 16 };

enum outcome { SUCCEEDS, FAILS, UNDECIDED };

static struct protobuf_field field_of(const struct protobuf_field *message,
                                      uint32_t number)
{
	return protobuf_find(message->data, message->len, number);
}

static _Bool deletes_keys(const struct protobuf_field *request,
                          const struct keyspace *keys)
{
	const struct protobuf_field key = field_of(request, DELETE_KEY);
	const struct protobuf_field end = field_of(request, DELETE_END);
	size_t first;

	if (keys == NULL)
		return 1;
	if (end.len == 0)
		return keyspace_find(keys, key.data, key.len) < keys->count;
	first = keyspace_from(keys, key.data, key.len);
	/* A single NUL byte means that the range has no upper bound. */
	if (end.len == 1 && end.data[0] == 0)
		return first < keys->count;
	return first < keyspace_from(keys, end.data, end.len);
}

static _Bool revokes_keys(const struct protobuf_field *request,
                          const struct keyspace *keys)
{
	const uint64_t lease = field_of(request, REVOKE_ID).varint;
	struct record r;

	if (keys == NULL)
		return 1;
	for (size_t i = 0; i < keys->count; i++) {
		keyspace_get(keys, i, &r);
		if ((uint64_t)r.lease == lease)
			return 1;
	}
	return 0;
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

static enum outcome evaluate(const struct protobuf_field *compare,
                             const struct keyspace *keys)
{
	const uint64_t result = field_of(compare, COMPARE_RESULT).varint;
	const uint64_t target = field_of(compare, COMPARE_TARGET).varint;
	const struct protobuf_field key = field_of(compare, COMPARE_KEY);
	struct protobuf_field operand;
	struct record r = { .key = NULL };
	size_t at;
	int order;

	if (keys == NULL || result > NOT_EQUAL || target > TARGET_LEASE ||
	    field_of(compare, COMPARE_END).len > 0)
		return UNDECIDED;
	/* A missing key compares as zeros, but fails every value comparison. */
	at = keyspace_find(keys, key.data, key.len);
	if (at < keys->count)
		keyspace_get(keys, at, &r);
	else if (target == TARGET_VALUE)
		return FAILS;
	operand = field_of(compare, COMPARE_OPERAND + (uint32_t)target);
	order = order_of(&r, target, &operand);
	if ((result == EQUAL && order == 0) ||
	    (result == GREATER && order > 0) || (result == LESS && order < 0) ||
	    (result == NOT_EQUAL && order != 0))
		return SUCCEEDS;
	return FAILS;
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

static _Bool txn_changes_data(const struct protobuf_field *txn,
                              const struct keyspace *keys, unsigned depth);

static _Bool op_changes_data(const struct protobuf_field *op,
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

static _Bool txn_changes_data(const struct protobuf_field *txn,
                              const struct keyspace *keys, unsigned depth)
{
	const unsigned char *at = txn->data, *end = at + txn->len;
	const enum outcome outcome = evaluate_all(txn, keys);
	struct protobuf_field f;

	if (depth == TXN_DEPTH_MAX)
		return 1;
	while (at < end) {
		if (!protobuf_next(&f, &at, end) || f.type != PROTOBUF_BYTES)
			return 1;
		if (((f.number == TXN_SUCCESS && outcome != FAILS) ||
		     (f.number == TXN_FAILURE && outcome != SUCCEEDS)) &&
		    op_changes_data(&f, keys, depth))
			return 1;
	}
	return 0;
}

/* ---- requests ---- */

_Bool request_changes_data(const void *request, size_t len,
                           const struct keyspace *keys)
{
	const unsigned char *at = request, *end = at + len;
	struct protobuf_field f;

	while (at < end) {
		if (!protobuf_next(&f, &at, end))
			return 1;
		if (f.type != PROTOBUF_BYTES)
			continue;
		switch (f.number) {
		case REQUEST_V2:
			/* A legacy v2 request that is not wrapped in an
			 * InternalRaftRequest also has this field. Stop here,
			 * because its other fields would be misread. */
			return 0;
		case REQUEST_DELETE:
			return deletes_keys(&f, keys);
		case REQUEST_TXN:
			return txn_changes_data(&f, keys, 0);
		case REQUEST_LEASE_REVOKE:
			return revokes_keys(&f, keys);
		case REQUEST_PUT:
		case AUTH_ENABLE: case AUTH_DISABLE:
		case USER_ADD: case USER_DELETE: case USER_PASSWORD:
		case USER_GRANT: case USER_REVOKE:
		case ROLE_ADD: case ROLE_DELETE: case ROLE_GRANT:
		case ROLE_REVOKE:
			return 1;
		default:
			break;
		}
	}
	return 0;
}
