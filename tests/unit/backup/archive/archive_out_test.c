/* archive_out_test.c - tests for writing archives and RKE zips. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <fcntl.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#include "backup/archive/archive_in.h"
#include "backup/archive/archive_index.h"
#include "backup/archive/archive_out.h"
#include "backup/archive/rkezip_out.h"
#include "backup/archive/zstd_stream.h"
#include "tests/unit/support/tempdir.h"
#include "util/base/buf.h"

enum { DB = 3 * 1048576 + 4096 + 32 };

static char *db;
static const char manifest[] = "{\"schema\": 1}\n";

static int make_dir(void **state)
{
	db = malloc(DB);
	if (db == NULL || tempdir_make(state) < 0)
		return -1;
	for (size_t i = 0; i < DB; i++)
		db[i] = (char)((i * i) >> 9);
	return 0;
}

static int drop_dir(void **state)
{
	free(db);
	return tempdir_remove(state);
}

__attribute__((format(printf, 1, 2)))
static int sh(const char *fmt, ...)
{
	char cmd[512];
	int n = snprintf(cmd, sizeof(cmd), "cd %s && ", tempdir);
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(cmd + n, sizeof(cmd) - (size_t)n, fmt, ap);
	va_end(ap);
	return system(cmd);
}

/* Feed `db` in pieces of uneven size. */
static void feed(struct snapshot_writer *s, struct err *e)
{
	struct tar_entry p = {.role = TAR_ENTRY_DATABASE,
	                      .size = DB,
	                      .mode = 0600,
	                      .mtime = 1700000000};
	size_t step = 16384;

	assert_int_equal(snapshot_writer_begin(s, &p, e), 0);
	for (size_t at = 0; at < DB; at += step, step = step * 3 % 500009 + 1) {
		if (step > DB - at)
			step = DB - at;
		assert_int_equal(snapshot_writer_write(s, db + at, step, e), 0);
	}
	assert_int_equal(snapshot_writer_end(s, e), 0);
}

static void build(struct atomic_file *st, struct snapshot_writer **s,
                  const char *name, int level, unsigned workers)
{
	struct err e = ERR_INIT;

	assert_int_equal(atomic_file_open(st, tempdir, name, 0600, &e), 0);
	assert_int_equal(archive_out_new(s, st, level, workers, &e), 0);
	feed(*s, &e);
	assert_int_equal(snapshot_writer_whole(*s, TAR_ENTRY_CONFIG, 1700000001,
	                                       "nodes:\n", 7, &e),
	                 0);
	assert_int_equal(snapshot_writer_whole(*s, TAR_ENTRY_STATE, 1700000001,
	                                       "{}", 2, &e),
	                 0);
	assert_int_equal(
		snapshot_writer_finish(*s, manifest, strlen(manifest), &e), 0);
	assert_int_equal((*s)->raw, DB + 9);
	assert_int_equal((*s)->packed, st->size);
	assert_int_equal(atomic_file_sync(st, &e), 0);
	assert_int_equal(snapshot_writer_readback(*s, &e), 0);
}

static void check_with_stock_tools(const char *name)
{
	FILE *f;
	char path[128];

	assert_int_equal(sh("zstd -tq %s", name), 0);
	assert_int_equal(sh("mkdir -p x && tar --zstd -xf %s -C x", name), 0);
	assert_int_equal(sh("test \"$(tar --zstd -tvf %s | awk '{print $1, $2, "
	                    "$6}' | tr '\\n' ,)\" = '-rw------- root/root db,"
	                    "-rw------- root/root cluster.yml,"
	                    "-rw------- root/root cluster.state,"
	                    "-rw------- root/root manifest.json,'", name), 0);
	(void)snprintf(path, sizeof(path), "%s/db.want", tempdir);
	f = fopen(path, "w");
	assert_non_null(f);
	assert_int_equal(fwrite(db, 1, DB, f), DB);
	assert_int_equal(fclose(f), 0);
	assert_int_equal(sh("cmp db.want x/db && "
	                    "grep -q nodes x/cluster.yml && "
	                    "grep -q schema x/manifest.json"), 0);
	assert_int_equal(sh("rm -rf x db.want"), 0);
}

/* Sanitizers replace the allocator, and the result is then 0. */
static size_t allocated_bytes(void)
{
	const struct mallinfo2 m = mallinfo2();

	return m.uordblks + m.hblkhd;
}

static void stock_tools_read_it(void **)
{
	static const struct { int level; unsigned workers; } ways[] = {
		{ -5, 0 }, { 1, 0 }, { 1, 1 }, { 6, 1 }, { 19, 0 },
	};

	for (size_t i = 0; i < COUNT(ways); i++) {
		struct atomic_file st = ATOMIC_FILE_INIT;
		struct snapshot_writer *s = NULL;
		struct err e = ERR_INIT;
		const size_t most_mib = ways[i].workers > 0 ? 16 : 12;
		const size_t limit = allocated_bytes() + (most_mib << 20);

		build(&st, &s, "a.tar.zst", ways[i].level, ways[i].workers);
		if (ways[i].level <= 6)
			assert_true(allocated_bytes() < limit);
		snapshot_writer_free(s);
		assert_int_equal(atomic_file_publish(&st, &e), 0);
		atomic_file_close(&st);
		check_with_stock_tools("a.tar.zst");
	}
}

static void index_locates_the_manifest(void **)
{
	struct atomic_file st = ATOMIC_FILE_INIT;
	struct snapshot_writer *s = NULL;
	struct err e = ERR_INIT;
	struct buf b = BUF_INIT(BUF_MAX_TEXT);
	struct archive_index t;
	char junk[4096] = {};

	build(&st, &s, "t.tar.zst", 1, 0);
	assert_int_equal(archive_index_read(st.fd, st.size, &t, &e), 0);
	assert_int_equal(t.offset + t.length + ARCHIVE_INDEX_LEN, st.size);
	/* The database is not read, so its content does not matter. */
	assert_int_equal(pwrite(st.fd, junk, sizeof(junk), 0), sizeof(junk));
	assert_int_equal(archive_in_manifest_fast(st.fd, &b, &e), 0);
	assert_string_equal(b.data, manifest);
	/* A flipped byte in the manifest's frame is detected. */
	assert_int_equal(pwrite(st.fd, "\xff\x01", 2, (off_t)t.offset + 9), 2);
	assert_int_equal(archive_in_manifest_fast(st.fd, &b, &e), -1);
	assert_int_equal(e.kind, ERR_CORRUPT);
	assert_string_equal(ERR_TEXT(&e),
	                    "the archive's manifest is damaged");
	/* An index with a wrong offset is detected. */
	assert_int_equal(pwrite(st.fd, "\x01", 1, (off_t)st.size - 48), 1);
	assert_int_equal(archive_in_manifest_fast(st.fd, &b, &e), -1);
	assert_string_equal(ERR_TEXT(&e),
	                    "the archive's index does not match the file size");
	buf_close(&b);
	snapshot_writer_free(s);
	atomic_file_close(&st);
}

static void readback_sees_a_changed_byte(void **)
{
	struct atomic_file st = ATOMIC_FILE_INIT;
	struct snapshot_writer *s = NULL;
	struct err e = ERR_INIT;

	build(&st, &s, "r.tar.zst", 1, 1);
	assert_int_equal(pwrite(st.fd, "\x55\x66", 2, 5000), 2);
	assert_int_equal(snapshot_writer_readback(s, &e), -1);
	assert_int_equal(e.kind, ERR_CORRUPT);
	assert_string_equal(ERR_TEXT(&e),
	                    "the data read back differs from what was written");
	assert_int_equal(ftruncate(st.fd, 5000), 0);
	assert_int_equal(snapshot_writer_readback(s, &e), -1);
	assert_memory_equal(ERR_TEXT(&e), "the file has 5000 bytes, ", 25);
	snapshot_writer_free(s);
	atomic_file_close(&st);
}

static void sizes_are_enforced(void **)
{
	struct atomic_file st = ATOMIC_FILE_INIT;
	struct snapshot_writer *s = NULL;
	struct err e = ERR_INIT;
	struct tar_entry p = {
		.role = TAR_ENTRY_DATABASE, .size = 10, .mode = 0600};

	assert_int_equal(atomic_file_open(&st, tempdir, "s", 0600, &e), 0);
	assert_int_equal(archive_out_new(&s, &st, 20, 0, &e), -1);
	assert_int_equal(e.kind, ERR_USAGE);
	assert_string_equal(ERR_TEXT(&e),
	                    "compression level 20 is outside the range -50 to "
	                    "19");
	assert_int_equal(archive_out_new(&s, &st, 1, 0, &e), 0);
	assert_false(snapshot_writer_takes(s, TAR_ENTRY_MANIFEST));
	assert_true(snapshot_writer_takes(s, TAR_ENTRY_CONFIG));
	assert_int_equal(snapshot_writer_begin(s, &p, &e), 0);
	assert_int_equal(snapshot_writer_write(s, "1234567", 7, &e), 0);
	assert_int_equal(snapshot_writer_end(s, &e), -1);
	assert_string_equal(ERR_TEXT(&e),
	                    "3 of the announced 10 bytes are missing");
	assert_int_equal(snapshot_writer_write(s, "1234", 4, &e), -1);
	assert_string_equal(ERR_TEXT(&e),
	                    "received more than the announced 10 bytes");
	snapshot_writer_free(s);
	atomic_file_close(&st);
}

static void large_sizes_get_a_pax_header(void **)
{
	struct atomic_file st = ATOMIC_FILE_INIT;
	struct snapshot_writer *s = NULL;
	struct err e = ERR_INIT;
	struct tar_entry p = { .role = TAR_ENTRY_DATABASE, .mode = 0600,
	                       .size = UINT64_C(20) << 30 };
	struct archive_in *a;
	const struct tar_entry *q;

	assert_int_equal(atomic_file_open(&st, tempdir, "p", 0600, &e), 0);
	assert_int_equal(archive_out_new(&s, &st, 1, 0, &e), 0);
	assert_int_equal(snapshot_writer_begin(s, &p, &e), 0);
	/* The member is left incomplete; only its header matters here. */
	s->open = false;
	assert_int_equal(snapshot_writer_finish(s, "{}", 2, &e), 0);
	assert_int_equal(archive_in_open(&a, st.fd, &e), 0);
	assert_int_equal(archive_in_next(a, &q, &e), 0);
	assert_int_equal(q->size, p.size);
	archive_in_close(a);
	snapshot_writer_free(s);
	atomic_file_close(&st);
}

static void rke_zip_has_rkes_names(void **)
{
	struct atomic_file st = ATOMIC_FILE_INIT;
	struct snapshot_writer *s = NULL;
	struct err e = ERR_INIT;

	assert_int_equal(atomic_file_open(&st, tempdir, "n1.zip", 0600, &e), 0);
	assert_int_equal(rkezip_out_new(&s, &st, "a/b", &e), -1);
	assert_string_equal(ERR_TEXT(&e), "invalid snapshot name 'a/b'");
	assert_int_equal(rkezip_out_new(&s, &st, "n1", &e), 0);
	assert_false(snapshot_writer_takes(s, TAR_ENTRY_CONFIG));
	feed(s, &e);
	assert_int_equal(
		snapshot_writer_whole(s, TAR_ENTRY_STATE, 0, "{}", 2, &e), 0);
	assert_int_equal(snapshot_writer_finish(s, NULL, 0, &e), 0);
	assert_int_equal(atomic_file_sync(&st, &e), 0);
	assert_int_equal(snapshot_writer_readback(s, &e), 0);
	snapshot_writer_free(s);
	assert_int_equal(atomic_file_publish(&st, &e), 0);
	atomic_file_close(&st);
	assert_int_equal(sh("unzip -tq n1.zip >/dev/null"), 0);
	assert_int_equal(sh("test \"$(unzip -Z1 n1.zip | tr '\\n' ,)\" = "
	                    "/backup/n1,/etc/kubernetes/n1.rkestate,"), 0);
	assert_int_equal(sh("test $(stat -c %%a n1.zip) = 600"), 0);
}

static void an_abandoned_sink_adds_nothing(void **)
{
	struct tar_entry p = {
		.role = TAR_ENTRY_DATABASE, .size = DB, .mode = 0600};

	for (int zip = 0; zip < 2; zip++) {
		struct atomic_file st = ATOMIC_FILE_INIT;
		struct snapshot_writer *s = NULL;
		struct err e = ERR_INIT;
		uint64_t size;

		assert_int_equal(atomic_file_open(&st, tempdir, "g", 0600, &e),
		                 0);
		assert_int_equal(zip ? rkezip_out_new(&s, &st, "g", &e)
		                     : archive_out_new(&s, &st, 1, 1, &e), 0);
		assert_int_equal(snapshot_writer_begin(s, &p, &e), 0);
		assert_int_equal(snapshot_writer_write(s, db, DB / 2, &e), 0);
		size = st.size;
		snapshot_writer_free(s);
		assert_int_equal(st.size, size);
		atomic_file_close(&st);
	}
}

static void a_full_disk_is_reported(void **)
{
	struct atomic_file st = ATOMIC_FILE_INIT;
	struct snapshot_writer *s = NULL;
	struct err e = ERR_INIT;
	struct tar_entry p = {
		.role = TAR_ENTRY_DATABASE, .size = DB, .mode = 0600};

	for (int zip = 0; zip < 2; zip++) {
		int rc;

		assert_int_equal(atomic_file_open(&st, tempdir, "f", 0600, &e),
		                 0);
		(void)close(st.fd);
		st.fd = open("/dev/full", O_RDWR | O_CLOEXEC);
		rc = zip ? rkezip_out_new(&s, &st, "f", &e)
		         : archive_out_new(&s, &st, 1, 0, &e);
		assert_int_equal(rc, 0);
		if (snapshot_writer_begin(s, &p, &e) == 0 &&
		    snapshot_writer_write(s, db, DB, &e) == 0 &&
		    snapshot_writer_end(s, &e) == 0)
			assert_int_equal(snapshot_writer_finish(s, "", 0, &e),
			                 -1);
		assert_int_equal(e.kind, ERR_SYS);
		assert_string_equal(ERR_TEXT(&e),
		                    "cannot write 'f': No space left "
		                    "on device");
		snapshot_writer_free(s);
		atomic_file_close(&st);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(stock_tools_read_it),
		cmocka_unit_test(index_locates_the_manifest),
		cmocka_unit_test(readback_sees_a_changed_byte),
		cmocka_unit_test(sizes_are_enforced),
		cmocka_unit_test(large_sizes_get_a_pax_header),
		cmocka_unit_test(rke_zip_has_rkes_names),
		cmocka_unit_test(an_abandoned_sink_adds_nothing),
		cmocka_unit_test(a_full_disk_is_reported),
	};

	return cmocka_run_group_tests(tests, make_dir, drop_dir);
}
