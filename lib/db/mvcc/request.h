/* request.h - whether a request in etcd's Raft log changes the data.
 *
 * The log holds requests (etcdserverpb.InternalRaftRequest), not their results,
 * and the database does not always record the index of a request that changed
 * nothing.  "Data" means keys, users and roles; compactions, alarms and leases
 * without keys do not count. */
#pragma once

#include "db/mvcc/keyspace.h"
#include "util/formats/protobuf.h"

/* Return whether the request would change the data in the sorted view `keys`
 * or, if that is NULL, whether it could change any data. When in doubt, return
 * true: a put counts even if etcd would reject it, and so does a malformed
 * request. */
bool request_changes_data(const void *request, size_t len,
                          const struct keyspace *keys);
/* Evaluate one Compare message for the key `r`, or for a missing key if `r` is
 * NULL. */
bool request_compare(const struct protobuf_field *compare,
                     const struct record *r);
/* Return the field that holds the request itself.  Its number is 0 if there is
 * none, and UINT32_MAX if the message is malformed. */
struct protobuf_field request_body(const void *request, size_t len);
/* Return whether `body` is a transaction whose only condition is that a key was
 * last modified at a revision, as those of Kubernetes are.  The revision 0
 * stands for a key that does not exist. */
bool request_guard(const struct protobuf_field *body,
                   struct protobuf_field *out_key, uint64_t *out_revision);
/* Set the value and the lease of `r` as the request `put` does. */
void request_put_record(const struct protobuf_field *put, struct record *r);

/* etcd's default limit of 128 operations also limits the nesting. */
enum { TXN_DEPTH_MAX = 128 };

/* An iterator over the puts and deletes in all branches of a request. */
struct request_writes {
	struct protobuf_field op;       /* its number is OP_PUT or OP_DELETE */
	unsigned depth;                 /* its level of nesting */
	/* Private. */
	bool has_single;
	struct request_rest {
		const unsigned char *at, *end;
	} open[TXN_DEPTH_MAX];
};
void request_writes_begin(struct request_writes *w,
                          const struct protobuf_field *body);
bool request_writes_next(struct request_writes *w);
/* Return the lease that the request grants or revokes, or 0. */
uint64_t request_lease(const struct protobuf_field *body);
