/* revision.h - the keys of etcd's `key` bucket: the main revision, '_', the
 * sub-revision, and 't' for a tombstone (see mvcc/revision.go in etcd). */
#pragma once

#include "util/base/macro.h"

enum { REVISION_BYTES = 17, REVISION_TOMBSTONE_BYTES = 18 };

struct revision {
	uint64_t main, sub;
	bool tombstone;
};

/* Returns false if the bytes are not a revision. */
bool revision_parse(struct revision *r, const void *key, size_t len);
/* Encode `r` into `out` and return the length: 17, or 18 for a tombstone. */
size_t revision_format(const struct revision *r, void *out);
