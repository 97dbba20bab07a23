/* record.h - the values in etcd's buckets: mvccpb.KeyValue and leasepb.Lease.
 *
 * They are decoded in place by hand, because a snapshot has millions of them
 * and only the location of each value is needed. Unknown fields are skipped, as
 * protobuf requires (protobuf encoding guide, "Unknown Fields"). */
#pragma once

#include "util/base/macro.h"

struct record {                         /* mvccpb.KeyValue; points into input */
	const unsigned char *key, *value;
	size_t key_len, value_len;
	int64_t create_revision, mod_revision, version, lease;
	bool has_unknown_field;
};

struct record_lease {                   /* leasepb.Lease */
	int64_t id, ttl, remaining_ttl; /* seconds */
};

/* Returns false if the bytes are not a valid message. */
bool record_parse(struct record *r, const void *data, size_t len);
/* Decode only the key, without validating the fields after it. */
bool record_key(const void *data, size_t len, const unsigned char **key,
                size_t *key_len);
bool record_parse_lease(struct record_lease *l, const void *data, size_t len);
/* Does the key begin with `prefix`? */
bool record_has_prefix(const struct record *r, const char *prefix);
/* Has the Kubernetes API server encrypted the value? */
bool record_is_encrypted(const struct record *r);
/* Append `r` in etcd's encoding.  Errors are recorded in the buffer. */
struct buf;
void record_format(const struct record *r, struct buf *out);
