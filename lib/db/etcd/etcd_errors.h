/* etcd_errors.h - the etcd errors that callers handle, identified by message.
 *
 * The gRPC status codes differ between etcd versions, and 3.4 and 3.5 report
 * some errors as UNKNOWN, but the messages are stable. */
#pragma once

#include "util/base/err.h"

/* Columns: name, substring of etcd's message, error kind, hint. */
#define ETCD_FAULTS(X) \
	X(COMPACTED, "required revision has been compacted", ERR_REFUSED, "") \
	X(FUTURE, "required revision is a future revision", ERR_REMOTE, "") \
	X(NO_SPACE, "database space exceeded", ERR_REFUSED, \
	  "run 'lifeboat defrag' to free space and clear the NOSPACE alarm") \
	X(TOO_MANY, "too many requests", ERR_REMOTE, "") \
	X(NOT_LEADER, "not leader", ERR_REFUSED, "") \
	X(NO_LEADER, "no leader", ERR_REMOTE, \
	  "the member has no leader; make sure that a quorum of members is " \
	  "running") \
	X(LEADER_CHANGED, "leader changed", ERR_REMOTE, "") \
	X(TIMED_OUT, "request timed out", ERR_REMOTE, "") \
	X(DEADLINE, "context deadline exceeded", ERR_REMOTE, "") \
	X(STOPPING, "server stopped", ERR_REMOTE, "") \
	X(UNHEALTHY, "unhealthy cluster", ERR_REMOTE, "") \
	X(LEARNER, "rpc not supported for learner", ERR_REFUSED, "") \
	X(NOT_CAPABLE, "not capable", ERR_REFUSED, "") \
	X(MEMBER_EXISTS, "member ID already exist", ERR_REFUSED, "") \
	X(PEER_EXISTS, "Peer URLs already exists", ERR_REFUSED, "") \
	X(NOT_ENOUGH, "not enough started members", ERR_REFUSED, "") \
	X(LEARNER_BEHIND, "which is in sync with leader", ERR_REFUSED, "") \
	X(NOT_A_LEARNER, "can only promote a learner member", ERR_REFUSED, "") \
	X(TOO_MANY_LEARNERS, "too many learner members", ERR_REFUSED, "") \
	X(MEMBER_MISSING, "member not found", ERR_MISSING, "") \
	X(BAD_TOKEN, "invalid auth token", ERR_USAGE, "") \
	X(OLD_TOKEN, "revision of auth store is old", ERR_REMOTE, "") \
	X(NO_USER, "user name is empty", ERR_USAGE, \
	  "authentication is enabled; specify a user and password") \
	X(BAD_LOGIN, "invalid user ID or password", ERR_USAGE, "") \
	X(DENIED, "permission denied", ERR_REFUSED, \
	  "snapshots and hashes require a user with the root role") \
	X(AUTH_OFF, "authentication is not enabled", ERR_REFUSED, "") \
	X(CORRUPT, "corrupt cluster", ERR_CORRUPT, \
	  "the members hold different data; do not compact") \
	X(TOO_LARGE, "request is too large", ERR_USAGE, "") \
	X(TOO_MANY_OPS, "too many operations in txn", ERR_USAGE, "") \
	X(NO_METHOD, "unknown method", ERR_REFUSED, \
	  "this etcd version is too old for this request")

enum etcd_errors {
	ETCD_ERRORS_NONE,       /* no error, or not a known etcd error */
#define X(name, words, kind, hint) ETCD_FAULT_##name,
	ETCD_FAULTS(X)
#undef X
};

/* Classify the grpc-message of an etcd response. */
enum etcd_errors etcd_errors_of(const char *message);
/* Set `e->kind` to match `fault`, and append the hint for that fault. */
void etcd_errors_refine(enum etcd_errors fault, struct err *e);
