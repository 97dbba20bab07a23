/* database_test.c - for random histories and faults, a streamed query has the
 * same result as one that extracts and replays the whole database. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "backup/archive/archive_out.h"
#include "backup/changelog/changelog_format.h"
#include "backup/changelog/changelog_writer.h"
#include "backup/datadir/database_open.h"
#include "backup/datadir/database_rewrite.h"
#include "backup/source/locator.h"
#include "db/bolt/bulk_load.h"
#include "db/mvcc/buckets.h"
#include "tests/unit/support/dbfile.h"
#include "tests/unit/support/tempdir.h"
#include "util/files/file.h"
#include "util/formats/protobuf.h"

#define NOW INT64_C(1798122753250)
#define PUBLIC "age1xmwwc06ly3ee5rytxm9mflaz2u56jjj36s0mypdrwsvlul" \
	"66mv4q47ryef"
#define SECRET "AGE-SECRET-KEY-1EGTZVFFV20835NWYV6270LXYVK2VKNX2MMDKWYKLMGR4" \
	"8UAWX40Q2P2LM0"
#define OK(call) do { if ((call) < 0) fail_msg("%s", e.text); } while (0)

enum { SEEDS = 24, KEYS = 24, ROWS = 300, VALUE_MAX = 60000 };

enum fault {
	INTACT, ENCRYPTED, LARGE_VALUES, OTHER_ROW, OTHER_CRC, GAP,
	DAMAGED_ARCHIVE, DAMAGED_CIPHERTEXT, WRONG_DIGEST, DAMAGED_LOG,
	INVALID_ROW, LOG_FROM_SNAPSHOT, FAULTS
};

static struct change {
	struct revision at;
	unsigned char key[REVISION_TOMBSTONE_BYTES];    /* `at`, encoded */
	unsigned name;
	struct buf record;
} history[ROWS];
static uint64_t random_state, base, compacted, last;
static char dir[128], archive[160], identity[160];
static struct buf *notices;
static struct err e;

static uint64_t draw(uint64_t below)
{
	random_state = random_state * UINT64_C(6364136223846793005) + 1;
	return (random_state >> 33) % below;
}

/* ---- the files ---- */

static void encode(struct change *c, uint64_t created, uint64_t version,
                   size_t len)
{
	static char value[VALUE_MAX];
	char key[16];

	(void)snprintf(key, sizeof(key), "/%c/%u", 'a' + c->name % 3, c->name);
	(void)revision_format(&c->at, c->key);
	c->record.max = BUF_MAX_TEXT;
	buf_clear(&c->record);
	protobuf_put_bytes(&c->record, 1, key, strlen(key));
	if (c->at.tombstone)
		return;
	(void)memset(value, 'a' + (int)draw(26), len);
	protobuf_put_u64(&c->record, 2, created);
	protobuf_put_u64(&c->record, 3, c->at.main);
	protobuf_put_u64(&c->record, 4, version);
	protobuf_put_bytes(&c->record, 5, value, len);
	if (len % 8 == 0)
		protobuf_put_u64(&c->record, 6, len % 64 + 1);
}

static void make_history(enum fault f)
{
	uint64_t created[KEYS] = {}, version[KEYS] = {};
	struct revision at = { .main = 1 };

	for (size_t i = 0; i < ROWS; i++) {
		const unsigned k = (unsigned)draw(KEYS);
		const bool same = i > 0 && at.sub == 0 && draw(4) == 0 &&
		                  history[i - 1].name != k;

		at = (struct revision){ at.main + !same, same,
		                        version[k] > 0 && draw(4) == 0 };
		created[k] = version[k] == 0 ? at.main : created[k];
		version[k] = at.tombstone ? 0 : version[k] + 1;
		history[i].at = at;
		history[i].name = k;
		encode(&history[i], created[k], version[k],
		       draw(f == LARGE_VALUES || draw(50) == 0 ? VALUE_MAX
		                                               : 300));
	}
	last = at.main;
	base = 20 + draw(60);
	compacted = draw(3) == 0 ? 0 : base - 2 - draw(15);
}

static bool is_in_snapshot(size_t i)
{
	const struct change *c = &history[i];

	if (c->at.main > compacted)
		return c->at.main <= base;
	while (++i < ROWS && history[i].at.main <= compacted)
		if (history[i].name == c->name)
			return false;
	return !c->at.tombstone;
}

/* Write a free page with a row that is not in the database. */
static void put_free_page(struct bulk_load *d)
{
	const struct change *c = &history[draw(ROWS)];
	const struct bulk_load_element row = {
		.key = c->key, .key_len = REVISION_BYTES + c->at.tombstone,
		.value = (const unsigned char *)c->record.data,
		.value_len = (uint32_t)c->record.len,
	};
	uint64_t page;

	OK(bulk_load_page(d, true, &row, 1, &page, &e));
}

static void write_database(struct outfile *out)
{
	struct bulk_load d = BULK_LOAD_INIT;
	unsigned char at[REVISION_BYTES];
	struct meta m;

	OK(bulk_load_open(&d, out, 4096, 100, 2, &e));
	OK(bulk_load_bucket(&d, "key", 3, 0, &e));
	for (size_t i = 0; i < ROWS; i++) {
		const struct change *c = &history[i];

		if (draw(10) == 0)
			put_free_page(&d);
		if (is_in_snapshot(i))
			OK(bulk_load_put(&d, c->key,
			                 REVISION_BYTES + c->at.tombstone,
			                 c->record.data, c->record.len, &e));
	}
	OK(bulk_load_bucket_end(&d, &e));
	OK(bulk_load_bucket(&d, "meta", 4, 0, &e));
	OK(bulk_load_put(&d, BUCKETS_INDEX, strlen(BUCKETS_INDEX),
	                 "\0\0\0\0\0\0\0\1", 8, &e));
	(void)revision_format(&(struct revision){ .main = compacted }, at);
	if (compacted > 0)
		OK(bulk_load_put(&d, BUCKETS_COMPACTED,
		                 strlen(BUCKETS_COMPACTED), at, sizeof(at),
		                 &e));
	OK(bulk_load_bucket_end(&d, &e));
	OK(bulk_load_finish(&d, 1, 0, &m, &e));
	bulk_load_close(&d);
	OK(database_rewrite_add_digest(out, &e));
}

static void write_archive(enum fault f)
{
	struct atomic_file file = ATOMIC_FILE_INIT;
	struct outfile out = OUTFILE_INIT;
	struct age_keys to = AGE_KEYS_INIT;
	struct snapshot_writer *w = NULL;
	int fd = dbfile_new();
	char *db;

	OK(outfile_open(&out, fd, 0, "database", &e));
	write_database(&out);
	db = malloc(out.size);
	assert_non_null(db);
	assert_int_equal(file_read_at(fd, db, out.size, 0), out.size);
	db[out.size - 1] ^= (char)(f == WRONG_DIGEST);
	OK(atomic_file_open(&file, dir, "base.tar.zst", 0600, &e));
	OK(archive_out_new(&w, &file, 1, 0, &e));
	OK(age_key_add(&to, PUBLIC, &e));
	if (f == ENCRYPTED || f == DAMAGED_CIPHERTEXT)
		OK(snapshot_writer_encrypt(w, &to, &e));
	OK(snapshot_writer_whole(w, TAR_ENTRY_DATABASE, 0, db, out.size, &e));
	OK(snapshot_writer_finish(w, "{}", 2, &e));
	OK(atomic_file_publish(&file, &e));
	snapshot_writer_free(w);
	atomic_file_close(&file);
	age_key_clear(&to);
	outfile_close(&out);
	free(db);
	(void)close(fd);
}

static void flip(const char *path, off_t from_end)
{
	int fd = open(path, O_RDWR | O_CLOEXEC);
	off_t at = lseek(fd, -from_end, SEEK_END);
	char byte;

	assert_int_equal(pread(fd, &byte, 1, at), 1);
	byte ^= 4;
	assert_int_equal(pwrite(fd, &byte, 1, at), 1);
	(void)close(fd);
}

/* Log the revisions after `after`, up to `until`. */
static void write_log(enum fault f, uint64_t after, uint64_t until)
{
	struct changelog_writer_options o = {
		.dir = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC),
		.node = "a", .cluster_id = 1, .chain = 9,
		.after_crc = f == OTHER_CRC,
		.recipients = f == ENCRYPTED ? PUBLIC : NULL,
	};
	struct changelog_writer *w = NULL;
	const struct change *c, *end = history + ROWS;
	char path[400];

	for (c = history; c < end; c++)
		if (c->at.main == after)
			o.after_crc = changelog_format_crc(
				o.after_crc, &c->at, c->record.data,
				c->record.len);
	OK(changelog_writer_new(&w, &o, after, NOW + (int64_t)after, &e));
	for (c = history; c < end; c++)
		if (c->at.main > after && c->at.main <= until)
			OK(changelog_writer_row(w, &c->at, c->record.data,
			                        c->record.len,
			                        NOW + (int64_t)c->at.main, &e));
	OK(changelog_writer_section(w, NOW + (int64_t)until, &e));
	OK(changelog_writer_section(w, NOW + (int64_t)until, &e));
	(void)snprintf(path, sizeof(path), "%s/%s", dir,
	               changelog_writer_name(w));
	if (f == DAMAGED_LOG && until == last)
		flip(path, 100);
	changelog_writer_free(w);
	(void)close(o.dir);
}

static void write_files(unsigned seed, enum fault f)
{
	const uint64_t middle = base + 30;
	struct change *c = &history[ROWS - 1];

	(void)snprintf(dir, sizeof(dir), "%s/%u", tempdir, seed);
	(void)snprintf(archive, sizeof(archive), "%s/base.tar.zst", dir);
	assert_int_equal(mkdir(dir, 0700), 0);
	write_archive(f);
	if (f == DAMAGED_ARCHIVE || f == DAMAGED_CIPHERTEXT)
		flip(archive, 400 + (off_t)draw(400));
	while (f == OTHER_ROW && c->at.main != base - 1)
		c--;
	if (f == OTHER_ROW)
		c->record.data[c->record.len - 1] ^= 1;
	c->at.tombstone &= f != INVALID_ROW;
	if (f == INVALID_ROW)
		encode(c, last + 1, 1, 1);
	write_log(f, f == OTHER_CRC || f == LOG_FROM_SNAPSHOT
	             ? base : base - 2 - draw(18), middle);
	write_log(f == OTHER_CRC ? INTACT : f, middle + (f == GAP), last);
}

/* ---- the queries ---- */

static enum keyspace_keep keep(const void *, const struct record *r)
{
	if (r->key[1] == 'a')
		return KEYSPACE_DROP;
	return r->key[1] == 'b' ? KEYSPACE_KEY : KEYSPACE_ROW;
}

static void note(const char *line)
{
	buf_printf(notices, "%s\n", line);
}

/* Only a summary needs the leases. */
static void note_without_leases(const char *line)
{
	if (strstr(line, "TTL") == NULL)
		note(line);
}

static int describe_row(void *out, const struct keyspace_row *row, struct err *)
{
	if (row->key[1] != 'a')
		buf_printf(out, "row %d.%d%s\n", (int)row->at.main,
		           (int)row->at.sub, row->at.tombstone ? "t" : "");
	return 0;
}

static void describe_view(const struct database *d, struct buf *out)
{
	struct record r;

	buf_printf(out, "at %d, compacted at %d\n", (int)d->view.revision,
	           (int)d->view.compact_revision);
	for (size_t i = 0; i < d->view.count; i++) {
		keyspace_get(&d->view, i, &r);
		if (keep(NULL, &r) == KEYSPACE_DROP && !d->streamed)
			continue;
		if (keep(NULL, &r) == KEYSPACE_KEY && d->streamed)
			assert_int_equal(r.value_len, 0);
		buf_printf(out, "%.*s %d %d %d %zu %08x\n", (int)r.key_len,
		           r.key, (int)r.create_revision, (int)r.mod_revision,
		           (int)r.version,
		           r.value_len + d->view.items[i].omitted,
		           keep(NULL, &r) != KEYSPACE_ROW ? 0 :
		           changelog_format_crc(0, &history[0].at, r.value,
		                                r.value_len));
	}
}

static enum keyspace_keep keep_keys(const void *arg, const struct record *r)
{
	return keep(arg, r) == KEYSPACE_ROW ? KEYSPACE_ROW : KEYSPACE_KEY;
}

static int open_archive(struct database *d, const struct keyspace_options *o,
                        notice_fn notice, struct err *why)
{
	struct locator l = { .is_implicit = true, .notice = notice };
	struct backup_ref ref;
	int rc;

	OK(locator_find(&l, archive, &ref, &e));
	rc = database_open(d, &ref, o, notice, why);
	locator_close(&l);
	return rc;
}

static void summarize(uint64_t revision, bool filtered, struct buf *out)
{
	const struct keyspace_options o = {
		.filter.keep = filtered ? keep_keys : NULL,
	};
	struct database d = DATABASE_INIT;
	const struct db_check_summary *s = &d.in.image.sum;

	d.needs_summary = true;
	d.in.identity = identity;
	d.in.target.revision = revision;
	notices = out;
	OK(open_archive(&d, &o, note, &e));
	OK(database_check(&d, &e));
	assert_int_equal(d.streamed, filtered);
	buf_printf(out, "%d %08x: %d+%d pages, %d entries, %d keys, %d leases, "
	           "at %d and %d\n", d.in.form, s->status_hash, (int)s->pages,
	           (int)s->free_pages, (int)s->entries, (int)s->rows.live_keys,
	           (int)s->leases, (int)s->revision, (int)s->compact_revision);
	for (unsigned i = 0; i < s->n_buckets; i++)
		buf_printf(out, "%s %d %d\n", s->buckets[i].name,
		           (int)s->buckets[i].entries,
		           (int)s->buckets[i].bytes);
	database_close(&d);
}

static void compare_summaries(uint64_t revision)
{
	struct buf whole = BUF_INIT(BUF_MAX_TEXT);
	struct buf streamed = BUF_INIT(BUF_MAX_TEXT);

	summarize(revision, false, &whole);
	summarize(revision, true, &streamed);
	assert_string_equal(streamed.data, whole.data);
	buf_close(&whole);
	buf_close(&streamed);
}

/* Describe everything that a command can observe. Returns the kind of error. */
static enum err_kind query(uint64_t revision, bool filtered, struct buf *out)
{
	struct keyspace_options o = { .revision = revision };
	struct database d = DATABASE_INIT;
	struct err why = ERR_INIT;
	int rc;

	/* Without this option, an older revision is rebuilt too. */
	if (revision % 2 == 0)
		o.revision = 0;
	o.filter.keep = filtered ? keep : NULL;
	d.in.identity = identity;
	d.in.target.revision = revision;
	d.in.target.at = revision == last ? "latest" : NULL;
	if (revision == last)
		d.in.target.revision = o.revision = 0;
	notices = out;
	rc = open_archive(&d, &o, note_without_leases, &why);
	if (rc == 0)
		rc = database_check(&d, &why);
	if (rc == 0) {
		assert_int_equal(d.streamed, filtered);
		assert_int_equal(d.copy.fd >= 0 && filtered, 0);
		describe_view(&d, out);
		OK(database_each_row(&d, describe_row, out, &e));
		OK(database_done(&d, &e));
	} else {
		buf_printf(out, "%s\n", ERR_TEXT(&why));
	}
	database_close(&d);
	return rc == 0 ? ERR_NONE : why.kind;
}

static enum err_kind compare(uint64_t revision, enum fault f)
{
	struct buf whole = BUF_INIT(BUF_MAX_TEXT);
	struct buf streamed = BUF_INIT(BUF_MAX_TEXT);
	const enum err_kind kind = query(revision, false, &whole);

	assert_int_equal(query(revision, true, &streamed), kind);
	/* Without a filter, the message names a page of the result. */
	if (f != INVALID_ROW || kind != ERR_CORRUPT)
		assert_string_equal(streamed.data, whole.data);
	buf_close(&whole);
	buf_close(&streamed);
	return kind;
}

static void streaming_changes_no_result(void **)
{
	static const enum err_kind at_the_end[FAULTS] = {
		[OTHER_ROW] = ERR_REFUSED, [OTHER_CRC] = ERR_REFUSED,
		[DAMAGED_ARCHIVE] = ERR_CORRUPT, [WRONG_DIGEST] = ERR_CORRUPT,
		[DAMAGED_CIPHERTEXT] = ERR_CORRUPT, [INVALID_ROW] = ERR_CORRUPT,
		[DAMAGED_LOG] = ERR_CORRUPT, [GAP] = ERR_CORRUPT,
	};
	int fd;

	STR_COPY(identity, tempdir_path("key"));
	fd = open(identity, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	assert_int_equal(file_write_at(fd, SECRET, strlen(SECRET), 0), 0);
	(void)close(fd);
	for (unsigned seed = 0; seed < SEEDS; seed++) {
		const enum fault f = (enum fault)(seed % FAULTS);

		random_state = seed;
		make_history(f);
		write_files(seed, f);
		if (compare(last, f) != at_the_end[f])
			fail_msg("seed %u: unexpected result", seed);
		if (f <= LARGE_VALUES) {
			compare_summaries(base - 1);
			compare_summaries(base + draw(last - base));
		}
		(void)compare(0, f);
		(void)compare(base, f);
		(void)compare(base - 1, f);
		(void)compare(base - 2, f);
		(void)compare(base - 3 - draw(18), f);
		(void)compare(base + 1 + draw(last - base), f);
		assert_int_not_equal(compare(last + 1, f), ERR_NONE);
	}
	for (size_t i = 0; i < ROWS; i++)
		buf_close(&history[i].record);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(streaming_changes_no_result),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
