/* consistency.c - compare a snapshot's HashKV with those of the members. */
#include "backup/catalog/consistency.h"

/* Both 0 and -1 mean that etcd has never compacted. */
static int64_t compaction(int64_t revision)
{
	return revision > 0 ? revision : -1;
}

static int not_compared(struct consistency_member *m, const char *why,
                        int64_t snapshot_rev)
{
	(void)snprintf(m->why, sizeof(m->why), "%s (compact revision: member %"
	               PRId64 ", snapshot %" PRId64 ")", why,
	               compaction(m->compact_revision), snapshot_rev);
	return 0;
}

static int compare_one(struct db_check *im, uint64_t revision,
                       struct consistency_member *m, struct err *e)
{
	int64_t snapshot_rev =
		compaction(db_check_effective_compaction(&im->sum));
	int64_t member_rev = compaction(m->compact_revision);
	uint32_t hash;

	if (!m->responded)
		return 0;
	/* The member hashed rows that the snapshot has compacted. */
	if (member_rev < snapshot_rev)
		return not_compared(m, "the member's hash is for an earlier "
		                    "compaction", snapshot_rev);
	if (member_rev > snapshot_rev && im->sum.rows.live_keys == 0)
		return not_compared(m, "hashes of an empty keyspace depend on "
		                    "the compaction history", snapshot_rev);
	if (db_check_hash_kv(im, revision, member_rev, &hash, e) < 0)
		return -1;
	if (hash != m->hash && m->inexact)
		return not_compared(m, "the member cannot hash this exact "
		                    "revision", snapshot_rev);
	m->result = hash == m->hash ? MANIFEST_EQUAL : MANIFEST_DIFFERENT;
	m->why[0] = '\0';
	if (hash != m->hash)
		(void)snprintf(m->why, sizeof(m->why), "hash %" PRIu32 " "
		               "differs from the snapshot's hash %" PRIu32 " "
		               "at revision %" PRIu64, m->hash, hash, revision);
	return 0;
}

int consistency_compare(struct db_check *im, uint64_t revision,
                        struct consistency_member *members, size_t n,
                        enum verdict *out_verdict, struct err *e)
{
	size_t equal = 0, different = 0;

	for (size_t i = 0; i < n; i++) {
		members[i].result = MANIFEST_NOT_COMPARED;
		if (compare_one(im, revision, &members[i], e) < 0)
			return -1;
		equal += members[i].result == MANIFEST_EQUAL;
		different += members[i].result == MANIFEST_DIFFERENT;
	}
	if (different > 0)
		*out_verdict = consistency_is_quorum(equal, n)
		                       ? VERDICT_VERIFIED
		                       : VERDICT_DIVERGED;
	else
		*out_verdict = equal == n && n > 0 ? VERDICT_VERIFIED
		                                   : VERDICT_UNPROVEN;
	return 0;
}

bool consistency_is_quorum(size_t count, size_t n)
{
	return count > n / 2;
}

unsigned consistency_count(const struct manifest *m, enum manifest_match result)
{
	unsigned n = 0;

	for (size_t i = 0; i < m->member_count; i++)
		n += m->members[i].result == result;
	return n;
}

void consistency_describe(const struct manifest *m, char *out, size_t size)
{
	out[0] = '\0';
	for (size_t i = 0; i < m->member_count; i++) {
		const struct manifest_member *p = &m->members[i];
		size_t len = strlen(out);

		if (p->result == MANIFEST_DIFFERENT)
			(void)snprintf(out + len, size - len, "%s%s",
			               len == 0 ? "different data on " : ", ",
			               p->name != NULL ? p->name : "?");
	}
}
