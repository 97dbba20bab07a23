/* take_full_compare.c - download a member's database and hash it locally. */
#include <string.h>

#include "backup/take/take_run.h"

/* A download in progress. Only checksums of the database are kept. */
struct download {
	struct take_run *t;
	struct db_check image;
	struct digest digest;
};

static int on_size(void *arg, uint64_t image_bytes, struct err *e)
{
	struct download *w = arg;

	return db_check_open(&w->image, image_bytes, true, w->t->o->dir, e);
}

static int on_data(void *arg, const void *data, size_t len, struct err *e)
{
	struct download *w = arg;

	digest_update(&w->digest, data, len);
	return db_check_feed(&w->image, data, len, e);
}

static int receive(struct download *w, struct etcd_client *c, size_t k,
                   struct err *e)
{
	const struct snapshot_stream_sink sink = {
		.size = on_size, .data = on_data, .arg = w,
	};
	struct etcd_maintenance_snapshot got;
	unsigned char actual[DIGEST_LEN];

	if (digest_init(&w->digest, e) < 0 ||
	    etcd_maintenance_snapshot(c, k, &sink, &got, e) < 0 ||
	    digest_final(&w->digest, actual, e) < 0)
		return -1;
	if (memcmp(actual, got.digest, DIGEST_LEN) != 0)
		return err_set(e, ERR_CORRUPT, "the member's database does not "
		               "match the SHA-256 sent with it");
	return db_check_finish(&w->image, e) < 0 ||
	       check_errors_check(&w->image.findings, e) < 0
	       ? err_wrap(e, "the member's database") : 0;
}

int take_full_compare(struct take_run *t, struct etcd_client *c, size_t k,
                      struct etcd_maintenance_hash *out, struct err *e)
{
	struct download w = {
		.t = t, .image = DB_CHECK_INIT, .digest = DIGEST_INIT};
	uint64_t at = t->image.sum.revision;
	int64_t compaction;
	int rc = receive(&w, c, k, e);

	compaction = db_check_effective_compaction(&w.image.sum);
	if (rc == 0 && w.image.sum.revision < at)
		rc = err_set(e, ERR_REMOTE, "the member is lagging behind");
	if (rc == 0 && compaction > (int64_t)at)
		rc = err_set(e, ERR_REMOTE, "the member has compacted the "
		             "snapshot's revision");
	if (rc == 0)
		rc = db_check_hash_kv(&w.image, at, compaction, &out->hash, e);
	out->compact_revision = compaction;
	db_check_close(&w.image);
	digest_clear(&w.digest);
	return rc;
}
