/* consistency.h - check that a snapshot has the same data as the live members.
 *
 * Each voting member is asked for its HashKV at the snapshot's revision. Hashes
 * are comparable only for the same revision and compact revision. If a member
 * has compacted further, the snapshot's hash is recomputed for the member's
 * compact revision. */
#pragma once

#include "backup/archive/manifest.h"
#include "db/mvcc/db_check.h"

struct consistency_member {
	/* The member's response. Without one, `why` gives the reason, or is
	 * empty if the check is deferred. */
	bool responded;
	uint32_t hash;
	int64_t compact_revision;       /* -1: never compacted */
	/* The hash is for the member's latest revision, which may have advanced
	 * during hashing, so a mismatch is inconclusive. */
	bool inexact;
	char why[320];
	/* Filled by consistency_compare(). */
	enum manifest_match result;
};

/* Compare each of `n` members with the fully checked database `im` at
 * `revision`. The verdict is verified if all are equal. If one differs, it is
 * verified as long as a majority is equal, and diverged otherwise. Anything
 * else is unproven, including no member at all. */
int consistency_compare(struct db_check *im, uint64_t revision,
                        struct consistency_member *members, size_t n,
                        enum verdict *out_verdict, struct err *e) MUST_USE;

/* Return true if `count` members are a quorum of `n`. */
bool consistency_is_quorum(size_t count, size_t n);
/* The number of members in the manifest that have this result. */
unsigned consistency_count(const struct manifest *m,
                           enum manifest_match result);
/* Write "different data on m2, m3", or "" if no member differs. */
void consistency_describe(const struct manifest *m, char *out, size_t size);
