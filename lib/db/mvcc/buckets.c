/* buckets.c - reads etcd's metadata buckets and the current revision. */
#include "db/mvcc/buckets.h"

#include "db/mvcc/revision.h"

int buckets_copy(struct tree *t, const char *name, struct mem_bucket *out,
                 struct err *e)
{
	struct tree_bucket b;
	struct tree_cursor c;
	struct page_item it;
	bool found;

	if (tree_bucket(t, name, &b, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	if (tree_first(&c, t, &b, e) < 0)
		return -1;
	for (;;) {
		if (tree_next(&c, &it, &found, e) < 0)
			return -1;
		if (!found)
			return 0;
		if (mem_bucket_put(out, it.key, it.key_len, it.value,
		                   it.value_len, e) < 0)
			return err_wrap(e, "bucket '%s'", name);
	}
}

/* Raise *revision to the compaction revision stored under `key`. Compaction may
 * have removed the newest entries, so the `key` bucket alone can give too low a
 * revision. */
static void apply_compaction(uint64_t *revision, const struct mem_bucket *meta,
                             const char *key)
{
	const struct mem_bucket_item *it = mem_bucket_get(meta, key);
	struct revision rev;

	if (it != NULL && revision_parse(&rev, it->value, it->value_len) &&
	    rev.main > *revision)
		*revision = rev.main;
}

bool buckets_has_auth(const struct mem_bucket *auth)
{
	const struct mem_bucket_item *on = mem_bucket_get(auth, "authEnabled");

	return on != NULL && on->value_len == 1 && on->value[0] != 0;
}

uint64_t buckets_compacted(const struct mem_bucket *meta)
{
	uint64_t revision = 0;

	apply_compaction(&revision, meta, BUCKETS_COMPACTED);
	apply_compaction(&revision, meta, BUCKETS_COMPACTING);
	return revision;
}

int buckets_revision(struct tree *t, const struct mem_bucket *meta,
                     uint64_t *out, struct err *e)
{
	struct tree_bucket b;
	struct page_item it;
	/* the revision of an empty store */
	struct revision rev = { .main = 1 };
	bool found;

	if (tree_bucket(t, "key", &b, e) < 0 ||
	    tree_last(t, &b, &it, &found, e) < 0)
		return -1;
	if (found && !revision_parse(&rev, it.key, it.key_len))
		return err_set(e, ERR_CORRUPT,
		               "bucket 'key': the last key is not a revision");
	*out = rev.main;
	apply_compaction(out, meta, BUCKETS_COMPACTED);
	apply_compaction(out, meta, BUCKETS_COMPACTING);
	return 0;
}
