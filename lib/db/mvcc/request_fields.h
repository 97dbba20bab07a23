/* request_fields.h - field numbers and values from etcd's raft_internal.proto
 * and rpc.proto, for the files that evaluate Raft requests. */
#pragma once

#include "util/formats/protobuf.h"

enum {
	REQUEST_V2 = 2, REQUEST_RANGE, REQUEST_PUT, REQUEST_DELETE, REQUEST_TXN,
	REQUEST_COMPACT, REQUEST_LEASE_GRANT, REQUEST_LEASE_REVOKE,
	REQUEST_ALARM, REQUEST_LEASE_CHECKPOINT,
	REQUEST_HEADER = 100,
	REQUEST_VERSION_SET = 1300, REQUEST_MEMBER_SET, REQUEST_DOWNGRADE_SET,
	REQUEST_DOWNGRADE_TEST = 9900,
};
enum {
	AUTH_ENABLE = 1000, AUTH_DISABLE = 1011, AUTH_LOG_IN, AUTH_STATUS,
	USER_ADD = 1100, USER_DELETE, USER_GET, USER_PASSWORD, USER_GRANT,
	USER_REVOKE, USER_LIST, ROLE_LIST,
	ROLE_ADD = 1200, ROLE_DELETE, ROLE_GET, ROLE_GRANT, ROLE_REVOKE,
};
enum { HEADER_USER = 2, HEADER_AUTH_REVISION = 3 };
enum { RANGE_REVISION = 4 };
enum {
	PUT_KEY = 1, PUT_VALUE, PUT_LEASE, PUT_PREVIOUS, PUT_KEEP_VALUE,
	PUT_KEEP_LEASE,
};
enum { DELETE_KEY = 1, DELETE_END, DELETE_PREVIOUS };
enum { COMPACT_REVISION = 1 };
enum { GRANT_TTL = 1, GRANT_ID = 2, REVOKE_ID = 1 };
enum { ALARM_ACTION = 1, ALARM_MEMBER, ALARM_TYPE };
enum { ALARM_ACTIVATE = 1, ALARM_DEACTIVATE };
enum { ALARM_NOSPACE = 1, ALARM_CORRUPT };
enum { TXN_COMPARE = 1, TXN_SUCCESS, TXN_FAILURE };
enum { OP_RANGE = 1, OP_PUT, OP_DELETE, OP_TXN };
enum {
	COMPARE_RESULT = 1, COMPARE_TARGET, COMPARE_KEY,
	COMPARE_OPERAND,                /* plus the target */
	COMPARE_END = 64,
};
enum { EQUAL, GREATER, LESS, NOT_EQUAL };
enum { TARGET_VERSION, TARGET_CREATE, TARGET_MOD, TARGET_VALUE, TARGET_LEASE };

static inline struct protobuf_field field_of(
	const struct protobuf_field *message, uint32_t number)
{
	return protobuf_find(message->data, message->len, number);
}

/* Return whether a request with this field number changes users or roles. */
static inline bool changes_auth(uint32_t number)
{
	switch (number) {
	case AUTH_ENABLE: case AUTH_DISABLE:
	case USER_ADD: case USER_DELETE: case USER_PASSWORD:
	case USER_GRANT: case USER_REVOKE:
	case ROLE_ADD: case ROLE_DELETE: case ROLE_GRANT: case ROLE_REVOKE:
		return true;
	default:
		return false;
	}
}

/* A single NUL byte as its end means that a range has no upper bound. */
static inline bool range_is_unbounded(struct protobuf_field end)
{
	return end.len == 1 && end.data[0] == 0;
}
