/* changelog_verify.h - verify that a change log leads from one snapshot to the
 * next.
 *
 * The rows of the older snapshot plus the logged rows must produce the hash
 * that the etcd members confirmed for the newer one. The hash covers all rows
 * that etcd had not compacted by then. Consecutive revision numbers show that
 * no earlier revision is missing. */
#pragma once

#include "backup/changelog/recovery_points.h"
#include "db/mvcc/row_index.h"

struct changelog_verify {
	/* Skipped, with an empty `note`, if no changes follow the snapshot. */
	enum manifest_result result;
	bool compared;                  /* false: only checksums were
	                                 * verified */
	bool lacks_key;                 /* a comparison was due, but needs it */
	uint64_t revisions;
	char note[ERR_MESSAGE_MAX];
};

/* Verify each node's change log from `base` to the next snapshot. `rows` are
 * the rows of `base`. Without a next snapshot, `rows` or a decryption key, only
 * the checksums are verified. Fails only if a file cannot be read. */
int changelog_verify_run(struct recovery_points *m,
                         const struct catalog_entry *base,
                         const struct row_index *rows,
                         struct changelog_verify *out, struct err *e) MUST_USE;
