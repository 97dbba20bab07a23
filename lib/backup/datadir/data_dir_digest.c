/* data_dir_digest.c - a digest of the data that a restored member starts
 * with. */
#include "backup/datadir/data_dir_digest.h"

#include "db/mvcc/buckets.h"
#include "util/base/bytes.h"

/* Members may be restored by different releases, so the input of the digest
 * must never change. */

static void add_number(struct digest *d, uint64_t n)
{
	unsigned char bytes[8];

	bytes_put_be64(bytes, n);
	digest_update(d, bytes, sizeof(bytes));
}

static int add_keys(struct digest *d, struct db_check *im, struct err *e)
{
	const struct db_check_summary *s = &im->sum;
	uint32_t hash = 0;

	/* Compute HashKV as if etcd had compacted at the newest revision, so
	 * that it covers only the live keys. Skip it if there are none, because
	 * it would then cover the whole history. */
	if (s->rows.served_keys > 0 &&
	    db_check_hash_kv(im, s->revision, (int64_t)s->revision, &hash, e) <
	            0)
		return -1;
	add_number(d, s->rows.served_keys);
	add_number(d, hash);
	return 0;
}

static int add_bucket(struct digest *d, struct tree *t, const char *name,
                      struct err *e)
{
	struct mem_bucket all = MEM_BUCKET_INIT;
	int rc = buckets_copy(t, name, &all, e);

	add_number(d, all.n);
	for (size_t i = 0; i < all.n; i++) {
		const struct mem_bucket_item *it = &all.items[i];

		add_number(d, it->key_len);
		digest_update(d, it->key, it->key_len);
		add_number(d, it->value_len);
		digest_update(d, it->value, it->value_len);
	}
	mem_bucket_close(&all);
	return rc;
}

int data_dir_digest(struct db_check *im, int fd,
                    const struct membership_reset *refit,
                    unsigned char out[DIGEST_LEN], struct err *e)
{
	struct digest d = DIGEST_INIT;
	struct tree t = TREE_INIT;
	int rc = -1;

	if (digest_init(&d, e) < 0 || tree_open(&t, fd, e) < 0)
		goto out;
	add_number(&d, refit->revision);
	if (add_keys(&d, im, e) < 0 || add_bucket(&d, &t, "auth", e) < 0 ||
	    add_bucket(&d, &t, "authUsers", e) < 0 ||
	    add_bucket(&d, &t, "authRoles", e) < 0 ||
	    add_bucket(&d, &t, "alarm", e) < 0)
		goto out;
	rc = digest_final(&d, out, e);
out:
	tree_close(&t);
	digest_clear(&d);
	return rc;
}
