/* db_check_intact_test.c - tests that unusual but intact databases pass, and
 * that exceeding a limit is not reported as damage. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "db/bolt/bulk_load.h"
#include "db/mvcc/revision.h"
#include "tests/unit/support/dbfile.h"
#include "util/base/bytes.h"

enum { PAGE = 4096, MIB = 1 << 20 };

struct db {
	int fd;
	struct outfile out;
	struct bulk_load d;
	struct err e;
};

static void must(const struct db *db, int rc)
{
	if (rc < 0)
		fail_msg("%s", db->e.text);
}

static void begin(struct db *db)
{
	*db = (struct db){ .fd = dbfile_new(), .out = OUTFILE_INIT,
	                   .d = BULK_LOAD_INIT, .e = ERR_INIT };
	must(db, outfile_open(&db->out, db->fd, 0, "db", &db->e));
	must(db, bulk_load_open(&db->d, &db->out, PAGE, 100, 2, &db->e));
}

static void bucket(struct db *db, const char *name)
{
	must(db, bulk_load_bucket(&db->d, name, strlen(name), 0, &db->e));
}

static void put(struct db *db, const void *key, size_t len, const void *value,
                size_t value_len)
{
	must(db, bulk_load_put(&db->d, key, len, value, value_len, &db->e));
}

static void end_bucket(struct db *db)
{
	must(db, bulk_load_bucket_end(&db->d, &db->e));
}

/* Add the mandatory buckets and check the database. */
static const char *finish(struct db *db, struct db_check_summary *sum)
{
	struct meta m;
	const char *text;

	bucket(db, "meta");
	put(db, "consistent_index", 16, "\0\0\0\0\0\0\0\x09", 8);
	end_bucket(db);
	must(db, bulk_load_finish(&db->d, 1, 0, &m, &db->e));
	must(db, outfile_flush(&db->out, &db->e));
	text = dbfile_check(db->fd, sum);
	bulk_load_close(&db->d);
	outfile_close(&db->out);
	assert_int_equal(close(db->fd), 0);
	return text;
}

/* ---- names that look like revisions */

/* Two of three names end in `end`, the third in `other`. */
static void check_names(const char *end, const char *other)
{
	static char names[4000][24];
	struct db_check_summary sum;
	struct db db;

	begin(&db);
	bucket(&db, "authUsers");
	for (int i = 0; i < 4000; i++) {
		(void)snprintf(names[i], sizeof(names[i]), "user%04d%s", i,
		               i % 3 == 0 ? other : end);
		put(&db, names[i], strlen(names[i]), "\x0a\x01u", 3);
	}
	end_bucket(&db);
	bucket(&db, "key");
	end_bucket(&db);
	assert_string_equal(finish(&db, &sum), "");
	assert_int_equal(sum.buckets[0].entries, 4000);
	assert_true(sum.buckets[0].leaf_pages > 10);
}

static void names_like_revisions(void **)
{
	check_names("_database", "_database");
	check_names("_databaset", "_databasez");
	check_names("_database", "");
	check_names("", "_database");
}

/* ---- large values side by side */

/* A record of `size` bytes, its key the letter `name`. */
static void record(unsigned char *v, size_t size, char name)
{
	size_t left = size - 14;

	(void)memset(v, 'v', size);
	(void)memcpy(v, "\x0a\x01?\x10\x02\x18\x02\x20\x01\x2a", 10);
	v[2] = (unsigned char)name;
	for (int i = 0; i < 4; i++, left >>= 7)
		v[10 + i] = (unsigned char)((left & 127) | (i < 3 ? 128 : 0));
}

/* Put four rows of `size` bytes in one leaf, which bbolt would not split. */
static const char *check_values(size_t size, struct db_check_summary *sum)
{
	static unsigned char values[4][16 * MIB];
	unsigned char keys[4][REVISION_TOMBSTONE_BYTES], header[16] = {};
	struct bulk_load_element items[4];
	struct db db;
	uint64_t page;

	begin(&db);
	for (unsigned i = 0; i < 4; i++) {
		const struct revision rev = { .main = 2, .sub = i };

		(void)revision_format(&rev, keys[i]);
		record(values[i], size, (char)('a' + i));
		items[i] = (struct bulk_load_element){
			.key = keys[i], .key_len = REVISION_BYTES,
			.value = values[i], .value_len = (uint32_t)size,
		};
	}
	must(&db, bulk_load_page(&db.d, true, items, 4, &page, &db.e));
	bytes_put_le64(header, page);
	must(&db, bulk_load_adopt(&db.d, "key", 3, header, sizeof(header),
	                          &db.e));
	return finish(&db, sum);
}

static void large_values_side_by_side(void **)
{
	struct db_check_summary sum;

	assert_string_equal(check_values(10 * MIB + 100, &sum), "");
	assert_int_equal(sum.rows.live_keys, 4);
}

static void a_limit_is_not_damage(void **)
{
	assert_string_equal(check_values(15 * MIB, NULL),
	                    "not checked: page 2 of bucket 'key' exceeds the "
	                    "supported page size");
	assert_int_equal(dbfile_kind, ERR_LIMIT);
}

/* ---- free pages that hold stale root bucket pages ---- */

static void many_old_pages(void **)
{
	static unsigned char value[3600];
	static const char json[] = "{\"id\":1}";
	const struct bulk_load_element old = {
		.key = (const unsigned char *)"alarm", .key_len = 5,
		.value = value, .value_len = sizeof(value), .is_bucket = true,
	};
	unsigned char header[16] = {};
	struct bulk_load_element members[100];
	char ids[100][4];
	struct db_check_summary sum;
	struct db db;
	uint64_t page;

	begin(&db);
	for (int i = 0; i < SCAN_KEPT_MAX / 3600 + 100; i++)
		must(&db, bulk_load_page(&db.d, true, &old, 1, &page, &db.e));
	for (int i = 0; i < 100; i++) {
		(void)snprintf(ids[i], sizeof(ids[i]), "%03x", i);
		members[i] = (struct bulk_load_element){
			.key = (const unsigned char *)ids[i], .key_len = 3,
			.value = (const unsigned char *)json,
			.value_len = sizeof(json) - 1,
		};
	}
	must(&db, bulk_load_page(&db.d, true, members, 100, &page, &db.e));
	bytes_put_le64(header, page);
	bucket(&db, "key");
	end_bucket(&db);
	must(&db, bulk_load_adopt(&db.d, "members", 7, header, sizeof(header),
	                          &db.e));
	assert_string_equal(finish(&db, &sum), "");
	assert_int_equal(sum.members, 100);
	assert_true(sum.free_pages > 2000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(names_like_revisions),
		cmocka_unit_test(large_values_side_by_side),
		cmocka_unit_test(a_limit_is_not_damage),
		cmocka_unit_test(many_old_pages),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
