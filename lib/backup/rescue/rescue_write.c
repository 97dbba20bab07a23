/* rescue_write.c - writes the result of a rescue as a snapshot.
 *
 * The database is built first.  It is then read back once, to check it, to
 * compute its digest and, for an archive, to compress it. */

#include "backup/archive/archive_out.h"
#include "backup/archive/manifest_print.h"
#include "backup/rescue/rescue_run.h"
#include "db/bolt/bulk_load.h"
#include "db/mvcc/buckets.h"
#include "db/mvcc/db_check.h"
#include "util/base/bytes.h"
#include "util/base/clock.h"
#include "util/base/commit.h"
#include "util/base/digest_thread.h"
#include "util/base/interrupt.h"
#include "util/base/str.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/formats/jsonout.h"

#define PLAIN_SUFFIX ".db"

enum {
	PAGE_BYTES = 4096, FILL_PERCENT = 90,
	COMPRESSION_LEVEL = 1,
	READ_BYTES = 256 << 10,
};

struct writer {
	const struct rescue *r;
	const char *path;
	uint64_t compact_revision;
	struct atomic_file file;
	char dir[32];                   /* of `file`, for temporary files */
	struct tempfile database;       /* only for an archive */
	uint64_t size;                  /* of the database */
	struct snapshot_writer *archive;
	struct db_check check;
	struct digest_thread hasher;
	struct manifest manifest;
};

/* ---- the database ---- */

/* Each row needs its own copy of its revision until the bucket ends. */
static int write_rows(const struct writer *w, struct bulk_load *d,
                      struct err *e)
{
	const struct row_store *s = &w->r->data.store;
	AUTO(spill_arena_close) struct spill_arena keys = SPILL_ARENA_INIT;

	if (bulk_load_bucket(d, "key", 3, 0, e) < 0)
		return -1;
	for (size_t i = 0; i < s->list.count; i++) {
		const struct row_store_row *row = &s->list.rows[i];
		const struct revision rev = row_store_revision(row);
		const uint32_t next = s->links[i].next;
		unsigned char bytes[REVISION_TOMBSTONE_BYTES];
		const size_t len = revision_format(&rev, bytes);
		const unsigned char *key;

		if (row->main <= w->compact_revision &&
		    (row->tombstone || (next != 0 &&
		     s->list.rows[next - 1].main <= w->compact_revision)))
			continue;
		if (spill_arena_copy(&keys, bytes, len, &key, e) < 0 ||
		    bulk_load_put(d, key, len, row->value, row->len, e) < 0)
			return -1;
	}
	return bulk_load_bucket_end(d, e);
}

/* An initial term is kept.  The database may be one of etcd 3.4, and must not
 * look like that of a later version. */
static int update_meta(const struct writer *w, struct mem_bucket *meta,
                       struct err *e)
{
	const struct rescue_state *s = &w->r->data.state;
	const struct revision compacted = { .main = w->compact_revision };
	unsigned char index[8], term[8], rev[REVISION_TOMBSTONE_BYTES];
	const size_t len = revision_format(&compacted, rev);

	bytes_put_be64(index, s->index);
	bytes_put_be64(term, s->term);
	if (rescue_copy_bucket(meta, &s->buckets[RESCUE_META], e) < 0 ||
	    mem_bucket_set(meta, BUCKETS_INDEX, index, sizeof(index), e) < 0 ||
	    (rescue_stores_term(s) &&
	     mem_bucket_set(meta, "term", term, sizeof(term), e) < 0))
		return -1;
	if (compacted.main == 0)
		return 0;
	if (mem_bucket_set(meta, BUCKETS_COMPACTING, rev, len, e) < 0)
		return -1;
	return mem_bucket_set(meta, BUCKETS_COMPACTED, rev, len, e);
}

static int write_database(struct writer *w, int fd, struct err *e)
{
	const struct mem_bucket *buckets = w->r->data.state.buckets;
	AUTO(mem_bucket_close) struct mem_bucket meta = MEM_BUCKET_INIT;
	AUTO(outfile_close) struct outfile out = OUTFILE_INIT;
	AUTO(bulk_load_close) struct bulk_load d = BULK_LOAD_INIT;
	struct meta written;

	if (outfile_open(&out, fd, 0, w->path, e) < 0)
		return -1;
	out.lazy = fd != w->file.fd;
	if (bulk_load_open(&d, &out, PAGE_BYTES, FILL_PERCENT, 2, e) < 0 ||
	    write_rows(w, &d, e) < 0 || update_meta(w, &meta, e) < 0)
		return -1;
	for (enum rescue_bucket b = 0; b < RESCUE_BUCKET_COUNT; b++)
		if (bulk_load_copy(&d, rescue_bucket_name(b), b == RESCUE_META
		                   ? &meta : &buckets[b], e) < 0)
			return -1;
	if (bulk_load_finish(&d, 0, 0, &written, e) < 0 ||
	    outfile_flush(&out, e) < 0)
		return -1;
	w->size = out.size;
	return 0;
}

/* ---- checking it ---- */

static int read_back(struct writer *w, int fd, struct err *e)
{
	AUTO_FREE unsigned char *block = malloc(READ_BYTES);

	if (block == NULL)
		return err_nomem(e);
	for (uint64_t at = 0; at < w->size; at += READ_BYTES) {
		const size_t len = w->size - at < READ_BYTES ? w->size - at
		                                             : READ_BYTES;

		if (file_read_at(fd, block, len, at) != (ssize_t)len)
			return err_sys(e, "cannot read '%s' back", w->path);
		digest_thread_update(&w->hasher, block, len, false);
		if (interrupt_check(e) < 0 ||
		    db_check_feed(&w->check, block, len, e) < 0 ||
		    (w->archive != NULL &&
		     snapshot_writer_write(w->archive, block, len, e) < 0))
			return -1;
	}
	return 0;
}

static int check_database(struct writer *w, int fd, struct err *e)
{
	const struct db_check_summary *sum = &w->check.sum;
	const struct rescue_report *report = &w->r->report;
	struct manifest *m = &w->manifest;

	if (db_check_open(&w->check, w->size, true, w->dir, e) < 0 ||
	    digest_thread_start(&w->hasher, e) < 0 || read_back(w, fd, e) < 0 ||
	    db_check_finish(&w->check, e) < 0)
		return -1;
	if (check_errors_check(&w->check.findings, e) < 0)
		return err_wrap(e, "the rescued database failed verification");
	if (sum->revision != report->revision ||
	    sum->rows.served_keys != report->keys)
		return err_set(e, ERR_CORRUPT, "the rescued database failed "
		               "verification: its revision or keys are wrong");
	m->hash_revision = sum->revision;
	m->hash_compact_revision = db_check_effective_compaction(sum);
	return db_check_hash_kv(&w->check, m->hash_revision,
	                        m->hash_compact_revision, &m->hash, e);
}

/* ---- the file ---- */

static int write_plain(struct writer *w, int fd, struct err *e)
{
	unsigned char digest[DIGEST_LEN];

	if (write_database(w, fd, e) < 0 || check_database(w, fd, e) < 0 ||
	    digest_thread_finish(&w->hasher, digest, e) < 0)
		return -1;
	if (file_write_at(fd, digest, sizeof(digest), w->size) < 0)
		return err_sys(e, "cannot write '%s'", w->path);
	return 0;
}

/* No member was compared, so the verdict of the manifest stays "unproven". */
static void fill_manifest(struct writer *w)
{
	struct manifest *m = &w->manifest;
	char name[ATOMIC_FILE_NAME_MAX + 1], now[CLOCK_TEXT];

	STR_COPY(name, w->file.name);
	if (str_has_suffix(name, ARCHIVE_OUT_SUFFIX))
		name[strlen(name) - strlen(ARCHIVE_OUT_SUFFIX)] = '\0';
	clock_format_utc(clock_wall_ns(), now);
	manifest_set(m, &m->name, name);
	manifest_set(m, &m->lifeboat, commit_version());
	manifest_set(m, &m->started, now);
	manifest_set(m, &m->finished, now);
	m->cluster_id = w->r->report.cluster_id;
	manifest_set_database(m, &w->check);
}

static int finish_archive(struct writer *w, struct err *e)
{
	AUTO(buf_close) struct buf report = BUF_INIT(BUF_MAX_TEXT);
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout j = JSONOUT_INIT(&report, 0);

	jsonout_object(&j, NULL);
	rescue_format_json(&w->r->report, &j);
	jsonout_end(&j);
	fill_manifest(w);
	w->manifest.rescue_json = report.data;
	if (buf_check(&report, e) < 0 ||
	    manifest_print(&w->manifest, &text, e) < 0 ||
	    snapshot_writer_finish(w->archive, text.data, text.len, e) < 0 ||
	    atomic_file_sync(&w->file, e) < 0)
		return -1;
	return snapshot_writer_readback(w->archive, e);
}

static int write_archive(struct writer *w, struct err *e)
{
	struct tar_entry entry = {
		.role = TAR_ENTRY_DATABASE, .mode = 0600,
		.mtime = clock_wall_ns() / CLOCK_NS,
	};
	unsigned char digest[DIGEST_LEN], whole[DIGEST_LEN];
	struct digest *hasher;

	if (tempfile_open(&w->database, w->dir, e) < 0 ||
	    write_database(w, w->database.fd, e) < 0)
		return -1;
	entry.size = w->size + sizeof(digest);
	if (archive_out_new(&w->archive, &w->file, COMPRESSION_LEVEL, 1, e) <
	            0 ||
	    snapshot_writer_begin(w->archive, &entry, e) < 0 ||
	    check_database(w, w->database.fd, e) < 0)
		return -1;
	hasher = digest_thread_take(&w->hasher);
	if (digest_so_far(hasher, digest, e) < 0)
		return -1;
	digest_update(hasher, digest, sizeof(digest));
	if (digest_final(hasher, whole, e) < 0 ||
	    snapshot_writer_write(w->archive, digest, sizeof(digest), e) < 0 ||
	    snapshot_writer_end(w->archive, e) < 0)
		return -1;
	manifest_add_part(&w->manifest, tar_entry_name(TAR_ENTRY_DATABASE),
	                  entry.size, whole);
	return finish_archive(w, e);
}

int rescue_write_check(const char *path, struct err *e)
{
	struct stat st;

	if (!str_has_suffix(path, ARCHIVE_OUT_SUFFIX) &&
	    !str_has_suffix(path, PLAIN_SUFFIX)) {
		(void)err_set(e, ERR_USAGE,
		              "unknown output format for '%.200s'", path);
		return err_hint(
			e, "end the name in " ARCHIVE_OUT_SUFFIX " for a "
			   "Lifeboat archive, or in " PLAIN_SUFFIX " for a "
			   "plain etcd snapshot");
	}
	if (lstat(path, &st) < 0)
		return 0;               /* creating the file reports why */
	(void)err_set(e, ERR_REFUSED, "the output file '%.200s' already exists",
	              path);
	return err_hint(e, "choose another name");
}

/* A history with gaps would mislead watchers, so only its end is kept. */
static uint64_t choose_compaction(const struct rescue *r)
{
	const uint64_t replayed = r->data.state.compact_revision;

	if (rescue_has_loss(&r->report))
		return r->report.revision;
	return replayed > r->data.compacted ? replayed : r->data.compacted;
}

static struct writer writer_for(const struct rescue *r, const char *path)
{
	return (struct writer){
		.r = r, .path = path, .compact_revision = choose_compaction(r),
		.file = ATOMIC_FILE_INIT, .database = TEMPFILE_INIT,
		.check = DB_CHECK_INIT, .hasher = DIGEST_THREAD_INIT,
		.manifest = MANIFEST_INIT,
	};
}

static void writer_close(struct writer *w)
{
	snapshot_writer_free(w->archive);
	digest_thread_close(&w->hasher);
	db_check_close(&w->check);
	manifest_clear(&w->manifest);
	tempfile_close(&w->database);
	atomic_file_close(&w->file);
}

int rescue_write(const struct rescue *r, const char *path,
                 uint32_t *out_hash_kv, struct err *e)
{
	AUTO(writer_close) struct writer w = writer_for(r, path);
	int rc = atomic_file_open_path(&w.file, path, 0600, e);

	(void)snprintf(w.dir, sizeof(w.dir), "/proc/self/fd/%d", w.file.dirfd);
	if (rc == 0)
		rc = str_has_suffix(path, PLAIN_SUFFIX)
		     ? write_plain(&w, w.file.fd, e) : write_archive(&w, e);
	if (rc == 0)
		rc = atomic_file_publish_as(&w.file, w.file.name, e);
	if (rc < 0 && e->kind == ERR_SYS && e->sys == ENOSPC)
		(void)err_hint(e,
		               "write the file to a disk with more free space");
	*out_hash_kv = w.manifest.hash;
	return rc;
}

int rescue_write_temporary(const struct rescue *r, int *out_fd, struct err *e)
{
	AUTO(writer_close) struct writer w = writer_for(r, tempfile_dir());
	AUTO_FD int dir = open(w.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int rc;

	if (dir < 0)
		return err_sys(e, "cannot open '%s'", w.path);
	(void)snprintf(w.dir, sizeof(w.dir), "/proc/self/fd/%d", dir);
	rc = tempfile_open(&w.database, w.path, e);
	if (rc == 0)
		rc = write_plain(&w, w.database.fd, e);
	return tempfile_keep(&w.database, rc, out_fd, e);
}
