/* backfill.c - read missed revisions from the database of a snapshot. */
#include "snapshotd/capture/backfill.h"

#include "backup/archive/archive_in.h"
#include "backup/changelog/changelog_format.h"
#include "db/etcd/etcd_maintenance.h"
#include "db/mvcc/buckets.h"
#include "snapshotd/conf/settings.h"

static int on_size(void *arg, uint64_t bytes, struct err *e)
{
	struct backfill *b = arg;

	b->space.db_bytes = bytes;
	if (disk_space_check(&b->space, b->dir, bytes + b->snapshot_bytes,
	                     e) < 0)
		return err_wrap(e, "cannot store a temporary snapshot");
	if (tempfile_open(&b->file, b->dir, e) < 0)
		return -1;
	return digest_init(&b->digest, e);
}

static int on_data(void *arg, const void *data, size_t len, struct err *e)
{
	struct backfill *b = arg;

	if (settings_check_stop(e) < 0 ||
	    tempfile_write(&b->file, b->loaded, data, len, e) < 0)
		return -1;
	digest_update(&b->digest, data, len);
	b->loaded += len;
	return 0;
}

static int open_database(struct backfill *b,
                         const unsigned char expected[DIGEST_LEN],
                         struct err *e)
{
	AUTO(mem_bucket_close) struct mem_bucket meta = MEM_BUCKET_INIT;
	unsigned char sum[DIGEST_LEN];

	if (digest_final(&b->digest, sum, e) < 0)
		return -1;
	if (memcmp(sum, expected, DIGEST_LEN) != 0)
		return err_set(e, ERR_CORRUPT, "the snapshot does not match "
		               "its SHA-256");
	if (tree_open(&b->tree, b->file.fd, e) < 0 ||
	    buckets_copy(&b->tree, "meta", &meta, e) < 0)
		return -1;
	b->compacted = buckets_compacted(&meta);
	return buckets_revision(&b->tree, &meta, &b->revision, e);
}

int backfill_fetch(struct backfill *b, struct etcd_client *c, size_t endpoint,
                   struct err *e)
{
	const struct snapshot_stream_sink sink = { on_size, on_data, b };
	struct etcd_maintenance_snapshot snapshot;

	if (etcd_maintenance_snapshot(c, endpoint, &sink, &snapshot, e) < 0)
		return -1;
	return open_database(b, snapshot.digest, e);
}

int backfill_unpack(struct backfill *b, int fd, struct err *e)
{
	unsigned char digest[FILE_TYPE_DIGEST] = {};
	AUTO_ARCHIVE struct archive_in *a = NULL;
	const struct tar_entry *p;
	uint64_t size, done = 0;
	const void *data;
	size_t len;

	if (archive_in_open(&a, fd, e) < 0)
		return -1;
	do
		if (archive_in_next(a, &p, e) < 0)
			return -1;
	while (p != NULL && p->role != TAR_ENTRY_DATABASE);
	if (p == NULL || !file_type_has_digest(p->size))
		return err_set(e, ERR_FORM, "no database with a SHA-256 found");
	size = p->size - FILE_TYPE_DIGEST;
	if (on_size(b, size, e) < 0)
		return -1;
	do {
		if (archive_in_read(a, &data, &len, e) < 0 ||
		    on_data(b, data,
		            file_type_split(done, size, data, len, digest),
		            e) < 0)
			return -1;
		done += len;
	} while (len > 0);
	return open_database(b, digest, e);
}

void backfill_close(struct backfill *b)
{
	digest_clear(&b->digest);
	tree_close(&b->tree);
	tempfile_close(&b->file);
}

int backfill_rows(struct backfill *b, uint64_t from, uint64_t until,
                  int (*on_row)(void *arg, const struct keyspace_row *row,
                                struct err *e),
                  void *arg, struct err *e)
{
	unsigned char key[REVISION_TOMBSTONE_BYTES];
	size_t len = revision_format(&(struct revision){ .main = from }, key);
	struct tree_bucket bucket;
	struct tree_cursor c;
	struct page_item it;
	struct keyspace_row row;
	bool found;

	if (tree_bucket(&b->tree, "key", &bucket, e) < 0 ||
	    tree_seek(&c, &b->tree, &bucket, key, len, e) < 0)
		return -1;
	for (;;) {
		if (settings_check_stop(e) < 0 ||
		    tree_next(&c, &it, &found, e) < 0 ||
		    (found && keyspace_row(&row, &it, e) < 0))
			return -1;
		if (!found || row.at.main > until)
			return 0;
		if (on_row(arg, &row, e) < 0)
			return -1;
	}
}

struct sequence {
	uint64_t after;
	uint32_t crc;                   /* of the rows at `after` */
	struct revision last;
};

static int missing(const struct sequence *s, struct err *e)
{
	return err_set(e, ERR_REFUSED, "the snapshot lacks the history after "
	               "revision %" PRIu64, s->last.main);
}

static int check_row(void *arg, const struct keyspace_row *row, struct err *e)
{
	struct sequence *s = arg;
	const struct revision *r = &row->at;

	if (r->main == s->after) {
		s->crc = changelog_format_crc(s->crc, r, row->record, row->len);
		return 0;
	}
	if (r->main == s->last.main ? r->sub != s->last.sub + 1
	                            : r->main != s->last.main + 1 || r->sub > 0)
		return missing(s, e);
	s->last = *r;
	return 0;
}

int backfill_check(struct backfill *b, uint64_t after, uint64_t until,
                   uint32_t *out_crc, struct err *e)
{
	struct sequence s = { .after = after, .last.main = after };

	if (b->compacted > after)
		return missing(&s, e);
	if (backfill_rows(b, after, until, check_row, &s, e) < 0)
		return -1;
	if (s.last.main != until)
		return missing(&s, e);
	*out_crc = s.crc;
	return 0;
}

int backfill_leases(struct backfill *b, struct changelog_writer *out,
                    struct err *e)
{
	AUTO(mem_bucket_close) struct mem_bucket all = MEM_BUCKET_INIT;
	struct record_lease l;
	int rc = buckets_copy(&b->tree, "lease", &all, e);

	for (size_t i = 0; rc == 0 && i < all.n; i++)
		if (record_parse_lease(&l, all.items[i].value,
		                       all.items[i].value_len))
			rc = changelog_writer_lease(out, l.id, l.ttl, e);
	return rc;
}
