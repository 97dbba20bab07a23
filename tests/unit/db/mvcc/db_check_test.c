/* db_check_test.c - tests the database check on files written by etcd. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "db/mvcc/db_check.h"

enum { FILE_MAX = 256 << 10, DIGEST = 32 };

struct file {
	unsigned char data[FILE_MAX];
	size_t len;                     /* without the digest */
};

static struct file file;

static void load(const char *name)
{
	char cmd[128];
	FILE *f;

	(void)snprintf(cmd, sizeof(cmd), "zcat tests/data/etcd/%s.db.gz", name);
	f = popen(cmd, "r");
	assert_non_null(f);
	file.len = fread(file.data, 1, sizeof(file.data), f);
	assert_int_equal(pclose(f), 0);
	if (file.len % 512 == DIGEST)
		file.len -= DIGEST;
}

/* Check the loaded file in pieces of `piece` bytes. */
static int check(struct db_check *im, size_t piece, struct err *e)
{
	*im = (struct db_check)DB_CHECK_INIT;
	if (db_check_open(im, file.len, true, "/tmp", e) < 0)
		return -1;
	for (size_t at = 0; at < file.len; at += piece) {
		size_t n = file.len - at < piece ? file.len - at : piece;

		if (db_check_feed(im, file.data + at, n, e) < 0)
			return -1;
	}
	return db_check_finish(im, e);
}

/* The expected values come from etcd's own `snapshot status` and HashKV. */
static const struct {
	const char *name;
	uint32_t hash;
	uint64_t revision, entries, live;
	int64_t compact;
	uint32_t hash_kv;
} known[] = {
	{ "snap-3.4.23", 0x80853629, 8, 13, 5, -1, 4001463219u },
	{ "snap-3.5.30", 0x54d782ed, 8, 15, 5, -1, 4284980711u },
	{ "snap-3.6.14", 0xfff2b5cd, 8, 16, 5, -1, 2807716678u },
	{ "snap-3.7.1", 0x0db9ecd5, 8, 16, 5, -1, 552411721u },
	{ "hk-3.4.23-0", 0x1db31fc4, 17, 20, 4, -1, 84752913u },
	{ "hk-3.4.23-1", 0x0d00c121, 17, 10, 4, 16, 2535833480u },
	{ "hk-3.4.23-2", 0x87823bdc, 20, 10, 4, 19, 2402498156u },
	{ "hk-3.4.23-3", 0x73cbd2a5, 24, 6, 0, 24, 1084519789u },
	{ "hk-3.5.30-0", 0x4d9b7950, 17, 22, 4, -1, 84752913u },
	{ "hk-3.5.30-1", 0xc30cdef0, 17, 13, 4, 16, 2535833480u },
	{ "hk-3.5.30-2", 0xe83ead77, 20, 13, 4, 19, 2402498156u },
	{ "hk-3.5.30-3", 0xdf407d0e, 24, 9, 0, 24, 1084519789u },
	{ "tree-3.5.30", 0x0234572f, 168, 198, 96, 80, 1527845143u },
	{ "au", 0xb9ad1f70, 2, 12, 1, -1, 3305255506u },
	{ "al", 0x4223a1ff, 4, 10, 3, -1, 3109275040u },
};

static void agrees_with_etcd(void **)
{
	static const size_t pieces[] = { 1, 777, 4096, 65536 };

	for (size_t i = 0; i < COUNT(known); i++) {
		load(known[i].name);
		for (size_t p = 0; p < 4; p++) {
			struct db_check im;
			struct err e = ERR_INIT;
			uint32_t kv = 0;

			assert_int_equal(check(&im, pieces[p], &e), 0);
			assert_int_equal(im.findings.count, 0);
			assert_int_equal(im.sum.status_hash, known[i].hash);
			assert_int_equal(im.sum.revision, known[i].revision);
			assert_int_equal(im.sum.entries, known[i].entries);
			assert_int_equal(im.sum.rows.live_keys, known[i].live);
			assert_int_equal(im.sum.compact_revision,
			                 known[i].compact);
			assert_int_equal(db_check_hash_kv(&im, im.sum.revision,
			        im.sum.compact_revision, &kv, &e), 0);
			assert_int_equal(kv, known[i].hash_kv);
			db_check_close(&im);
		}
	}
}

/* HashKV of one uncompacted file matches the servers' responses at several
 * revisions and compactions. */
static void hash_kv_at_any_revision(void **)
{
	static const struct {
		uint64_t revision;
		int64_t compact;
		uint32_t hash;
	} cuts[] = {
		{ 17, -1, 84752913u }, { 5, -1, 3599703715u },
		{ 14, -1, 3826693587u }, { 16, -1, 987427458u },
		{ 17, 16, 2535833480u },
	};
	struct db_check im;
	struct err e = ERR_INIT;

	load("hk-3.5.30-0");
	assert_int_equal(check(&im, 4096, &e), 0);
	for (size_t i = 0; i < COUNT(cuts); i++) {
		uint32_t kv = 0;

		assert_int_equal(db_check_hash_kv(&im, cuts[i].revision,
		                                  cuts[i].compact, &kv, &e), 0);
		assert_int_equal(kv, cuts[i].hash);
	}
	db_check_close(&im);
}

static void reads_the_small_buckets(void **)
{
	struct db_check im;
	struct err e = ERR_INIT;

	load("snap-3.7.1");
	assert_int_equal(check(&im, 4096, &e), 0);
	assert_string_equal(im.sum.storage_version, "3.7.0");
	assert_string_equal(im.sum.cluster_version, "3.7.0");
	assert_int_equal(im.sum.members, 1);
	assert_int_equal(im.sum.leases, 1);
	assert_int_equal(im.sum.term, 2);
	assert_int_equal(im.sum.n_buckets, 10);
	db_check_close(&im);
	load("al");
	assert_int_equal(check(&im, 4096, &e), 0);
	assert_int_equal(im.sum.alarms, 1);
	db_check_close(&im);
	load("au");
	assert_int_equal(check(&im, 4096, &e), 0);
	db_check_close(&im);
}

/* In tree-3.5.30 page 23 is a leaf of the bucket `key`, page 6 its root,
 * page 3 the leaf with the latest rows. */
enum { LEAF = 23 * 4096, ROOT = 6 * 4096, LATEST = 3 * 4096 };

static void expect_finding(const char *text)
{
	struct db_check im;
	struct err e = ERR_INIT;

	const char *said = e.text;

	if (check(&im, 4096, &e) == 0) {
		assert_int_equal(check_errors_check(&im.findings, &e), -1);
		said = im.findings.text.data;
	}
	assert_int_equal(e.kind, ERR_CORRUPT);
	if (strstr(said, text) == NULL)
		fail_msg("'%s' does not say '%s'", said, text);
	db_check_close(&im);
}

static void reports_what_is_damaged(void **)
{
	size_t at;

	load("tree-3.5.30");
	file.data[LEAF] ^= 1;
	expect_finding("page 23 of bucket 'key' has the wrong page ID");

	load("tree-3.5.30");
	file.data[LEAF + 8] = 3;
	expect_finding("page 23 of bucket 'key' is neither a branch nor a "
	               "leaf");

	load("tree-3.5.30");
	file.data[LEAF + 16 + 4 + 2] = 0xff;
	expect_finding("page 23 of bucket 'key' has an element out of bounds");

	load("tree-3.5.30");
	file.data[LEAF + 16 + 51 * 16 + 7] ^= 1;
	expect_finding("page 23 of bucket 'key'");

	load("tree-3.5.30");
	file.data[ROOT + 16 + 8] = 12;
	expect_finding("page 12 of bucket 'key' contains keys that are not "
	               "revisions");

	load("tree-3.5.30");
	at = ROOT + 32 + (size_t)file.data[ROOT + 32];
	assert_int_equal(file.data[at + 7], 0x1e);
	file.data[at + 7]++;
	expect_finding("sorts before its parent's key");

	load("tree-3.5.30");
	file.data[ROOT + 16 + 8] = 6;
	expect_finding("page 6 of bucket 'key' is referenced more than once");

	load("tree-3.5.30");
	file.data[ROOT + 16 + 8] = 99;
	expect_finding("page 6 of bucket 'key' refers to a child outside the "
	               "file");

	load("tree-3.5.30");
	file.data[13 * 4096 + 12] = 200;
	expect_finding("page 13 of bucket 'key' extends past the end of the "
	               "file");

	load("hk-3.5.30-0");
	file.data[16] ^= 1;
	expect_finding("page 0: not a bbolt meta page (magic ");

	load("hk-3.5.30-0");
	file.data[4096 + 72] ^= 1;
	expect_finding("page 1: meta page checksum mismatch");

	load("hk-3.5.30-0");
	file.len -= 4096;
	expect_finding("truncated: 16384 bytes, but 5 pages of 4096 bytes need "
	               "20480");

	load("hk-3.5.30-0");
	file.len = 100;
	expect_finding("too small for a database");

	load("hk-3.5.30-0");
	(void)memset(file.data, 0, 2 * 4096);
	expect_finding("not a bbolt database");
}

/* A row whose record contradicts its revision. */
static void checks_records(void **)
{
	struct page p;
	struct page_item it;
	unsigned char *value;
	size_t name, mod;
	unsigned i = 0;

	load("tree-3.5.30");
	page_view(&p, file.data + LATEST, 4096);
	do      /* the third write of a key */
		it = page_item(&p, i++);
	while (it.value_len < 6 || memmem(it.value, it.value_len, "\"v\":3", 5)
	       == NULL);
	value = (unsigned char *)(uintptr_t)it.value;
	name = 2 + (size_t)value[1];    /* after the `key` field */
	mod = name;
	while (value[mod] != 0x18)      /* mod_revision */
		mod++;
	value[mod + 1]++;
	expect_finding("has a mod_revision that differs from its revision");
	value[mod + 1]--;
	value[mod + 1 + 2] = 0x20;      /* version follows in two bytes */
	value[mod + 1 + 3] = 0;
	expect_finding("has a version below 1");
	value[mod + 1 + 3] = 77;
	expect_finding("is followed by version 77 of the same key, expected");
	value[0] = 0x0f;
	expect_finding("has a value that is not a KeyValue message");
}

/* No flipped byte causes a crash, and all are detected except in free or unused
 * space. */
static void every_flipped_byte(void **)
{
	size_t silent = 0;

	load("snap-3.5.30");
	for (size_t at = 0; at < file.len; at++) {
		struct db_check im;
		struct err e = ERR_INIT;

		file.data[at] ^= 0x41;
		if (check(&im, 4096, &e) == 0 && im.findings.count == 0 &&
		    im.sum.status_hash == 0x54d782ed)
			silent++;
		file.data[at] ^= 0x41;
		db_check_close(&im);
	}
	/* Two of five pages are free and the others are mostly unused. All 1305
	 * bytes that matter are detected. */
	assert_int_equal(file.len - silent, 1305);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(agrees_with_etcd),
		cmocka_unit_test(hash_kv_at_any_revision),
		cmocka_unit_test(reads_the_small_buckets),
		cmocka_unit_test(reports_what_is_damaged),
		cmocka_unit_test(checks_records),
		cmocka_unit_test(every_flipped_byte),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
