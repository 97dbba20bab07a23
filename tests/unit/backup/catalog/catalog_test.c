/* catalog_test.c - tests for classifying, sorting and selecting snapshots. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#include "backup/archive/archive_index.h"
#include "backup/archive/archive_out.h"
#include "backup/archive/manifest_print.h"
#include "backup/archive/rkezip_out.h"
#include "backup/catalog/catalog.h"
#include "backup/catalog/sidecar.h"
#include "backup/store/local_store.h"
#include "tests/unit/support/tempdir.h"
#include "util/base/buf.h"

enum { DB = 512 * 4096 + 32 };

static char db[DB];

__attribute__((format(printf, 1, 2)))
static int sh(const char *fmt, ...)
{
	char cmd[1024];
	int n = snprintf(cmd, sizeof(cmd), "cd %s && ", tempdir);
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(cmd + n, sizeof(cmd) - (size_t)n, fmt, ap);
	va_end(ap);
	return system(cmd);
}

static void print(struct buf *b, const char *started, uint64_t revision,
                  enum verdict verdict)
{
	struct manifest m = MANIFEST_INIT;
	struct err e = ERR_INIT;

	manifest_set(&m, &m.name, "n");
	manifest_set(&m, &m.node, "etcd-a");
	manifest_set(&m, &m.started, started);
	m.revision = revision;
	m.verdict = verdict;
	m.cluster_id = 9;
	assert_int_equal(manifest_print(&m, b, &e), 0);
	manifest_clear(&m);
}

static void archive(const char *name, const char *started, uint64_t revision,
                    enum verdict verdict)
{
	struct buf b = BUF_INIT(BUF_MAX_TEXT);
	struct atomic_file st = ATOMIC_FILE_INIT;
	struct snapshot_writer *s = NULL;
	struct err e = ERR_INIT;

	print(&b, started, revision, verdict);
	assert_int_equal(atomic_file_open(&st, tempdir, name, 0600, &e), 0);
	assert_int_equal(archive_out_new(&s, &st, 1, 0, &e), 0);
	assert_int_equal(
		snapshot_writer_whole(s, TAR_ENTRY_DATABASE, 0, db, DB, &e), 0);
	assert_int_equal(snapshot_writer_finish(s, b.data, b.len, &e), 0);
	snapshot_writer_free(s);
	assert_int_equal(atomic_file_publish(&st, &e), 0);
	atomic_file_close(&st);
	buf_close(&b);
}

static void zip(const char *file, const char *name)
{
	struct atomic_file st = ATOMIC_FILE_INIT;
	struct snapshot_writer *s = NULL;
	struct err e = ERR_INIT;

	assert_int_equal(atomic_file_open(&st, tempdir, file, 0600, &e), 0);
	assert_int_equal(rkezip_out_new(&s, &st, name, &e), 0);
	assert_int_equal(
		snapshot_writer_whole(s, TAR_ENTRY_DATABASE, 0, db, DB, &e), 0);
	assert_int_equal(snapshot_writer_finish(s, NULL, 0, &e), 0);
	snapshot_writer_free(s);
	assert_int_equal(atomic_file_publish(&st, &e), 0);
	atomic_file_close(&st);
}

static void put_db(const char *name, size_t len)
{
	char p[160];
	FILE *f;

	(void)snprintf(p, sizeof(p), "%s/%s", tempdir, name);
	f = fopen(p, "w");
	assert_non_null(f);
	assert_int_equal(fwrite(db, 1, len, f), len);
	assert_int_equal(fclose(f), 0);
}

static int set_up(void **state)
{
	unsigned x = 1;

	for (size_t i = 0; i < DB; i++) {
		x = x * 1103515245 + 12345;
		db[i] = (char)(x >> 16);
	}
	(void)memcpy(db + 16, "\xed\xda\x0c\xed", 4);
	return tempdir_make(state);
}

static void read_all(struct catalog *c)
{
	struct store *s = NULL;
	struct err e = ERR_INIT;

	assert_int_equal(local_store_open(&s, tempdir, &e), 0);
	if (catalog_read(c, s, &e) < 0)
		fail_msg("%s", e.text);
	store_close(s);
}

static const struct catalog_entry *entry(const struct catalog *c,
                                         const char *name)
{
	const struct catalog_entry *en = catalog_find(c, name);

	if (en == NULL)
		fail_msg("no entry '%s'", name);
	return en;
}

static void expect(const struct catalog *c, const char *name,
                   enum catalog_kind kind, const char *note)
{
	const struct catalog_entry *en = entry(c, name);

	if (en->kind != kind)
		fail_msg("'%s' is %s", name, catalog_word(en->kind));
	assert_string_equal(en->note, note);
}

static void detects_every_kind(void **)
{
	struct catalog c = CATALOG_INIT;

	archive("a.tar.zst", "2026-01-02T03:04:05Z", 7, VERDICT_VERIFIED);
	zip("2021-03-05T12:00:00Z_etcd.zip", "2021-03-05T12:00:00Z_etcd");
	put_db("good.db", DB);
	put_db("snap-db", DB - 32);
	assert_int_equal(sh("head -c 900 a.tar.zst > cut.tar.zst; "
	                    "cp a.tar.zst flip.tar.zst; "
	                    "printf X | dd of=flip.tar.zst bs=1 conv=notrunc "
	                    "status=none "
	                    "seek=$(($(stat -c %%s a.tar.zst) - 120));"
	                    "head -c 5000 2021*.zip > half.zip; "
	                    "> empty.zip; echo hi > note.txt; "
	                    "echo hi > fake.tar.zst; mkdir sub; "
	                    "mkfifo pipe.zip; > .a.part; > b.part; "
	                    "ln -s a.tar.zst link.tar.zst; "
	                    "> .run.lock; > .a.tar.zst.pin; > x_1.changes; "
	                    "> 20261123T050607Z-a-r000000000007.changes; "
	                    "> \"$(printf 'odd\\n\\033[1m name')\"; "
	                    "tar -czf t.tar.gz note.txt good.db; "
	                    "tar -czf db.tar.gz good.db; gzip -k good.db; "
	                    "cp good.db etcd-snapshot-n-1; zip -q k3s.zip "
	                    "etcd-snapshot-n-1; rm etcd-snapshot-n-1; "
	                    "python3 -c \"import zipfile; zipfile.ZipFile("
	                    "'plain.zip', 'w').writestr('x', 'y')\""), 0);
	read_all(&c);
	assert_int_equal(c.count, 25);
	expect(&c, "a.tar.zst", CATALOG_ARCHIVE, "");
	expect(&c, "2021-03-05T12:00:00Z_etcd", CATALOG_RKE_ZIP, "");
	expect(&c, "good.db", CATALOG_DATABASE, "");
	expect(&c, "snap-db", CATALOG_BARE, "");
	expect(&c, "cut.tar.zst", CATALOG_NO_INDEX,
	       "truncated or repacked; run 'lifeboat snapshot verify'");
	expect(&c, "flip.tar.zst", CATALOG_DAMAGED,
	       "the archive's manifest is damaged");
	assert_int_equal(entry(&c, "half.zip")->kind, CATALOG_DAMAGED);
	expect(&c, "empty.zip", CATALOG_DAMAGED, "the file is empty");
	expect(&c, "fake.tar.zst", CATALOG_DAMAGED, "not a snapshot: neither "
	       "an archive nor an etcd database");
	expect(&c, "note.txt", CATALOG_FOREIGN, "not a snapshot");
	expect(&c, "odd\n\033[1m name", CATALOG_FOREIGN, "not a snapshot");
	expect(&c, "plain.zip", CATALOG_FOREIGN, "a zip without a snapshot");
	expect(&c, "sub", CATALOG_FOREIGN, "a directory");
	expect(&c, "pipe.zip", CATALOG_FOREIGN, "not a regular file");
	expect(&c, "link.tar.zst", CATALOG_FOREIGN,
	       "a symbolic link (not followed)");
	expect(&c, ".a.part", CATALOG_LEFTOVER, "");
	expect(&c, "b.part", CATALOG_FOREIGN,
	       "incomplete file from another program");
	expect(&c, ".run.lock", CATALOG_HELPER, "");
	expect(&c, ".a.tar.zst.pin", CATALOG_HELPER, "");
	expect(&c, "20261123T050607Z-a-r000000000007.changes", CATALOG_HELPER,
	       "");
	expect(&c, "x_1.changes", CATALOG_FOREIGN, "not a snapshot");
	expect(&c, "t.tar.gz", CATALOG_FOREIGN, "archive from another program; "
	       "check it with 'lifeboat snapshot verify NAME'");
	expect(&c, "db.tar.gz", CATALOG_NO_INDEX,
	       "truncated or repacked; run 'lifeboat snapshot verify'");
	expect(&c, "good.db.gz", CATALOG_DATABASE, "compressed");
	expect(&c, "k3s.zip", CATALOG_DATABASE, "");
	assert_true(entry(&c, "a")->pinned);
	assert_int_equal(entry(&c, "a")->revision, 7);
	assert_int_equal(entry(&c, "a")->cluster_id, 9);
	assert_string_equal(entry(&c, "a")->node, "etcd-a");
	assert_int_equal(entry(&c, "a")->taken, 1767323045);
	assert_int_equal(entry(&c, "a")->taken_by, CATALOG_BY_MANIFEST);
	assert_false(entry(&c, "good.db")->pinned);
	assert_true(catalog_is_snapshot(entry(&c, "snap-db")));
	assert_false(catalog_is_snapshot(entry(&c, "fake.tar.zst")));
	assert_string_equal(catalog_word(CATALOG_RKE_ZIP), "rke");
	catalog_clear(&c);
	catalog_clear(&c);
}

static void sorted_by_the_time_taken(void **)
{
	struct catalog c = CATALOG_INIT;

	assert_null(catalog_newest(&c, CATALOG_VERIFIED, NULL));
	archive("z.tar.zst", "2020-01-01T00:00:00Z", 1, VERDICT_VERIFIED);
	archive("y.tar.zst", "2022-01-01T00:00:00Z", 2, VERDICT_VERIFIED);
	archive("a.tar.zst", "2023-01-01T00:00:00Z", 3, VERDICT_DIVERGED);
	zip("2021-03-05T12:00:00Z_etcd.zip", "2021-03-05T12:00:00Z_etcd");
	/* The file is damaged, so its time comes from its name. */
	assert_int_equal(sh("echo > 20190101T000000Z-n-r000000000009.tar.zst"),
	                 0);
	read_all(&c);
	assert_int_equal(c.count, 5);
	assert_int_equal(c.entries[0].revision, 9);
	assert_int_equal(c.entries[0].kind, CATALOG_DAMAGED);
	assert_string_equal(c.entries[1].name, "z.tar.zst");
	assert_int_equal(c.entries[2].kind, CATALOG_RKE_ZIP);
	assert_int_equal(c.entries[2].taken_by, CATALOG_BY_NAME);
	assert_string_equal(c.entries[4].name, "a.tar.zst");
	assert_string_equal(catalog_newest(&c, CATALOG_VERIFIED, NULL)->name,
	                    "y.tar.zst");
	assert_null(catalog_find(&c, "b"));
	catalog_clear(&c);
}

static void is_next(const struct catalog *c, const struct catalog_entry **at,
                    const char *name)
{
	*at = catalog_newest(c, CATALOG_VERIFIED, *at);
	assert_string_equal(*at == NULL ? "" : (*at)->name, name);
}

static void move_to_cluster(struct catalog *c, size_t i, uint64_t id)
{
	struct err e = ERR_INIT;

	c->entries[i].cluster_id = id;
	assert_int_equal(catalog_mark_former(c, &e), 0);
}

static void the_newest_is_of_the_running_cluster(void **)
{
	const struct catalog_entry *at = NULL;
	struct catalog c = CATALOG_INIT;

	archive("a.tar.zst", "2020-01-01T00:00:00Z", 1, VERDICT_VERIFIED);
	archive("b.tar.zst", "2021-01-01T00:00:00Z", 2, VERDICT_VERIFIED);
	archive("c.tar.zst", "2021-01-01T00:00:00Z", 3, VERDICT_VERIFIED);
	archive("d.tar.zst", "2022-01-01T00:00:00Z", 4, VERDICT_UNPROVEN);
	archive("e.tar.zst", "2222-01-01T00:00:00Z", 5, VERDICT_VERIFIED);
	read_all(&c);
	move_to_cluster(&c, 0, 8);               /* from before a restore */
	assert_int_equal(catalog_cluster_id(&c), 9);
	is_next(&c, &at, "c.tar.zst");
	is_next(&c, &at, "b.tar.zst");
	is_next(&c, &at, "e.tar.zst");
	is_next(&c, &at, "a.tar.zst");
	is_next(&c, &at, "");
	move_to_cluster(&c, 3, 8);               /* that history resumed */
	assert_int_equal(catalog_cluster_id(&c), 8);
	is_next(&c, &at, "a.tar.zst");
	is_next(&c, &at, "c.tar.zst");
	catalog_clear(&c);
}

static void restored_since(const char *name)
{
	struct store *s = NULL;
	struct err e = ERR_INIT;

	assert_int_equal(local_store_open(&s, tempdir, &e), 0);
	for (int i = 0; i < 2; i++)
		if (sidecar_restored(s, name, &e) < 0)
			fail_msg("%s", e.text);
	store_close(s);
}

static void a_restore_starts_a_new_history(void **)
{
	const struct catalog_entry *at = NULL;
	struct catalog c = CATALOG_INIT;

	archive("a.tar.zst", "2020-01-01T00:00:00Z", 9, VERDICT_VERIFIED);
	archive("b.tar.zst", "2021-01-01T00:00:00Z", 3, VERDICT_VERIFIED);
	restored_since("a.tar.zst");
	read_all(&c);
	assert_true(entry(&c, "a")->restored);
	assert_int_equal(entry(&c, "a")->cluster_id, 9);
	assert_int_equal(entry(&c, "a")->verdict, VERDICT_VERIFIED);
	assert_int_equal(catalog_cluster_id(&c), 9);
	is_next(&c, &at, "b.tar.zst");
	is_next(&c, &at, "a.tar.zst");
	catalog_clear(&c);
	/* A host with a slow clock does not change the result. */
	archive("c.tar.zst", "2019-01-01T00:00:00Z", 4, VERDICT_VERIFIED);
	restored_since("b.tar.zst");
	read_all(&c);
	assert_int_equal(catalog_cluster_id(&c), 9);
	at = NULL;
	is_next(&c, &at, "c.tar.zst");
	is_next(&c, &at, "b.tar.zst");
	catalog_clear(&c);
	/* Until the next snapshot, these are the only candidates. */
	restored_since("c.tar.zst");
	read_all(&c);
	assert_false(entry(&c, "a")->is_former);
	catalog_clear(&c);
}

static void find_out(const char *name, enum verdict v, const char *by,
                     const char *text)
{
	struct sidecar_finding f = { .verdict = v, .at = 1767323045 };
	struct store *s = NULL;
	struct err e = ERR_INIT;

	STR_COPY(f.by, by);
	STR_COPY(f.text, text);
	assert_int_equal(local_store_open(&s, tempdir, &e), 0);
	if (sidecar_add(s, name, &f, &e) < 0)
		fail_msg("%s", e.text);
	store_close(s);
}

static void applies_verification_records(void **)
{
	struct catalog c = CATALOG_INIT, copies = CATALOG_INIT;
	struct store *s = NULL;
	struct err e = ERR_INIT;

	archive("a.tar.zst", "2020-01-01T00:00:00Z", 1, VERDICT_UNPROVEN);
	archive("b.tar.zst", "2021-01-01T00:00:00Z", 2, VERDICT_VERIFIED);
	archive("c.tar.zst", "2022-01-01T00:00:00Z", 3, VERDICT_VERIFIED);
	archive("d.tar.zst", "2023-01-01T00:00:00Z", 4, VERDICT_UNPROVEN);
	put_db("e.db", DB);
	find_out("a.tar.zst", VERDICT_VERIFIED, "compaction", "equal");
	find_out("b.tar.zst", VERDICT_DAMAGED, "verify", "a sum is wrong");
	find_out("e.db", VERDICT_DAMAGED, "verify", "a page is wrong");
	assert_int_equal(sh("echo nonsense > .c.tar.zst.remark; "
	                    "cp .a.tar.zst.remark .d.tar.zst.remark"), 0);
	read_all(&c);
	assert_int_equal(entry(&c, "a")->verdict, VERDICT_VERIFIED);
	expect(&c, "a", CATALOG_ARCHIVE, "");
	assert_int_equal(entry(&c, "b")->verdict, VERDICT_DAMAGED);
	expect(&c, "b", CATALOG_ARCHIVE,
	       "a sum is wrong (verify, 2026-01-02)");
	assert_int_equal(entry(&c, "c")->verdict, VERDICT_VERIFIED);
	expect(&c, "c", CATALOG_ARCHIVE, "verification record of 'c.tar.zst': "
	       "invalid JSON: line 1 column 8: invalid token");
	/* A record of another file is ignored. */
	assert_int_equal(entry(&c, "d")->verdict, VERDICT_UNPROVEN);
	assert_int_equal(entry(&c, "e.db")->verdict, VERDICT_DAMAGED);
	expect(&c, ".a.tar.zst.remark", CATALOG_HELPER, "");

	/* A copy can have a different verdict from its original. */
	assert_int_equal(sh("mkdir there; cp -p *.tar.zst there; "
	                    "cp .a.tar.zst.remark there"), 0);
	assert_int_equal(local_store_open(&s, tempdir_path("there"), &e), 0);
	assert_int_equal(catalog_read_copies(&copies, s, &c, &e), 0);
	assert_int_equal(entry(&copies, "a")->verdict, VERDICT_VERIFIED);
	assert_int_equal(entry(&copies, "b")->verdict, VERDICT_VERIFIED);
	expect(&copies, "b", CATALOG_ARCHIVE, "");
	catalog_clear(&copies);
	assert_int_equal(sh("cp .b.tar.zst.remark there; "
	                    "rm .b.tar.zst.remark there/.a*"), 0);
	catalog_clear(&c);
	read_all(&c);
	assert_int_equal(catalog_read_copies(&copies, s, &c, &e), 0);
	assert_int_equal(entry(&copies, "b")->verdict, VERDICT_DAMAGED);
	assert_int_equal(entry(&copies, "a")->verdict, VERDICT_VERIFIED);
	store_close(s);
	catalog_clear(&copies);
	catalog_clear(&c);
}

static void a_reused_name_is_not_described_by_the_new_file(void **)
{
	struct catalog c, copies;
	struct err e = ERR_INIT;
	struct store *s;

	archive("a.tar.zst", "2020-01-01T00:00:00Z", 1, VERDICT_VERIFIED);
	assert_int_equal(sh("mkdir there; mv a.tar.zst there; "
	                    "touch -d 2020-01-01 there/a.tar.zst"), 0);
	archive("a.tar.zst", "2020-01-01T00:00:00Z", 2, VERDICT_VERIFIED);
	read_all(&c);
	assert_int_equal(local_store_open(&s, tempdir_path("there"), &e), 0);
	assert_int_equal(catalog_read(&copies, s, &e), 0);
	c.entries[0].size = entry(&copies, "a")->size;
	catalog_clear(&copies);
	assert_int_equal(catalog_read_copies(&copies, s, &c, &e), 0);
	assert_int_equal(entry(&copies, "a")->revision, 1);
	store_close(s);
	catalog_clear(&copies);
	catalog_clear(&c);
}

/* Bytes that this process has read so far. */
static uint64_t bytes_read(void)
{
	unsigned long long n = 0;
	FILE *f = fopen("/proc/self/io", "r");

	assert_non_null(f);
	assert_int_equal(fscanf(f, "rchar: %llu", &n), 1);
	(void)fclose(f);
	return n;
}

/* Enlarge an archive with a sparse region before its manifest's frame. */
static void inflate(const char *from, const char *to, uint64_t size)
{
	char p[160], *tail_frame;
	struct err e = ERR_INIT;
	struct archive_index t;
	struct stat st;
	unsigned char b[ARCHIVE_INDEX_LEN];
	int fd;

	(void)snprintf(p, sizeof(p), "%s/%s", tempdir, from);
	fd = open(p, O_RDONLY | O_CLOEXEC);
	assert_int_equal(fstat(fd, &st), 0);
	assert_int_equal(archive_index_read(fd, (uint64_t)st.st_size, &t, &e),
	                 0);
	tail_frame = malloc(t.length);
	assert_non_null(tail_frame);
	assert_int_equal(pread(fd, tail_frame, t.length, (off_t)t.offset),
	                 t.length);
	assert_int_equal(pread(fd, b, 8, 0), 8);
	(void)close(fd);
	(void)snprintf(p, sizeof(p), "%s/%s", tempdir, to);
	fd = open(p, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	assert_int_equal(pwrite(fd, b, 8, 0), 8);
	assert_int_equal(pwrite(fd, tail_frame, t.length, (off_t)size),
	                 t.length);
	t.offset = size;
	archive_index_encode(&t, b);
	assert_int_equal(pwrite(fd, b, sizeof(b), (off_t)(size + t.length)),
	                 sizeof(b));
	(void)close(fd);
	free(tail_frame);
}

static void large_files_cost_little(void **)
{
	struct catalog c = CATALOG_INIT;
	uint64_t before;
	char name[64];

	archive("a.tar.zst", "2020-01-01T00:00:00Z", 1, VERDICT_VERIFIED);
	for (unsigned i = 0; i < 1000; i++) {
		(void)snprintf(name, sizeof(name), "a%u.tar.zst", i);
		inflate("a.tar.zst", name, UINT64_C(1) << 30);
	}
	for (unsigned i = 0; i < 4; i++) {
		(void)snprintf(name, sizeof(name), "z%u.zip", i);
		zip(name, "z");
	}
	before = bytes_read();
	read_all(&c);
	/* 1 TB of archives, 8 MB of zips that do not compress. */
	before = bytes_read() - before;
	if (before > 2200000)
		fail_msg("%llu bytes were read", (unsigned long long)before);
	assert_int_equal(c.count, 1005);
	for (size_t i = 0; i < c.count; i++)
		assert_true(catalog_is_snapshot(&c.entries[i]));
	catalog_clear(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			a_reused_name_is_not_described_by_the_new_file, set_up,
			tempdir_remove),
		cmocka_unit_test_setup_teardown(detects_every_kind, set_up,
		                                tempdir_remove),
		cmocka_unit_test_setup_teardown(sorted_by_the_time_taken,
		                                set_up, tempdir_remove),
		cmocka_unit_test_setup_teardown(
		        a_restore_starts_a_new_history, set_up,
		        tempdir_remove),
		cmocka_unit_test_setup_teardown(
		        the_newest_is_of_the_running_cluster, set_up,
		        tempdir_remove),
		cmocka_unit_test_setup_teardown(applies_verification_records,
		                                set_up, tempdir_remove),
		cmocka_unit_test_setup_teardown(large_files_cost_little, set_up,
		                                tempdir_remove),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
