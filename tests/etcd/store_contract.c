/* store_contract.c - the behaviour that store.h promises for every store.
 *
 * `store_contract CONFIG NAME` tests the destination NAME of a snapshotd.yml.
 * The destination must be empty, and each test leaves it empty. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <cmocka.h>

#include "backup/source/destination.h"
#include "backup/store/s3.h"
#include "backup/store/store_check.h"
#include "util/files/fd.h"
#include "util/files/tempfile.h"

#define LOG "a.changes"
enum { LARGE = S3_BODY_MAX + 1001 };

static struct destination destination;
static struct store *s, *other;         /* as two nodes see the destination */
static struct err e;
static char data[LARGE], got[LARGE + 1];

#define OK(call) \
	do { \
		if ((call) < 0) \
			fail_msg("%s: %s", #call, ERR_TEXT(&e)); \
	} while (0)
#define FAILS(call, expected) \
	do { \
		assert_int_equal(call, -1); \
		if (e.kind != (expected)) \
			fail_msg("%s: %s", #call, ERR_TEXT(&e)); \
	} while (0)

static int file_of(const char *bytes, size_t len)
{
	struct tempfile t;
	int fd = -1;

	OK(tempfile_open(&t, NULL, &e));
	OK(tempfile_keep(&t, tempfile_write(&t, 0, bytes, len, &e), &fd, &e));
	return fd;
}

static int put(const char *name, const char *bytes, size_t len)
{
	AUTO_FD int fd = file_of(bytes, len);

	return store_put(s, name, fd, &e);
}

static int append(size_t at, size_t len)
{
	const struct store_bytes b = { at, data + at, len };

	return store_append(s, LOG, &b, &e);
}

/* Return the other node's listing of a file, which store_stat() confirms. */
static struct store_item listed(const char *name)
{
	AUTO(store_list_clear) struct store_list l = STORE_LIST_INIT;
	const struct store_item *found;
	struct store_item i;

	OK(store_list(other, &l, &e));
	OK(store_stat(other, name, &i, &e));
	found = store_list_find(&l, name);
	assert_non_null(found);
	assert_int_equal(found->type, STORE_FILE);
	assert_true(found->in_pieces || found->size == i.size);
	assert_int_equal(found->pinned, i.pinned);
	assert_int_equal(found->sidecar_size, i.sidecar_size);
	assert_in_range(found->mtime, time(NULL) - 3000, time(NULL) + 3000);
	assert_in_range(i.mtime, time(NULL) - 3000, time(NULL) + 3000);
	return *found;
}

/* Every way of reading the file returns the first `len` bytes of `data`. */
static void assert_content(const char *name, size_t len)
{
	AUTO(store_reader_close) struct store_reader r = STORE_READER_INIT;
	struct store_item i;
	AUTO_FD int fd = -1;

	OK(store_stat(other, name, &i, &e));
	assert_int_equal(i.size, len);
	i = listed(name);
	OK(store_open(other, name, &fd, &e));
	assert_int_equal(pread(fd, got, sizeof(got), 0), len);
	assert_true(memcmp(got, data, len) == 0);
	for (size_t at = 0; other->remote && at < len; at += r.block.len) {
		OK(store_read(other, name, &r, &e));
		assert_in_range(r.block.len, 1, len - at);
		assert_true(memcmp(r.block.data, data + at, r.block.len) == 0);
	}
	OK(store_read_tail(other, &i, &r, &e));
	if (r.block.len > 0)
		assert_memory_equal(r.block.data, data + len - r.block.len,
		                    r.block.len);
}

static void a_missing_file_is_reported_as_absent(void **)
{
	static const char *const names[] = { "a.zip", LOG };
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);
	struct store_item i;
	int fd;

	OK(put("a.zip.age", data, 1));  /* a prefix search finds it */
	for (size_t k = 0; k < COUNT(names); k++) {
		FAILS(store_stat(s, names[k], &i, &e), ERR_MISSING);
		FAILS(store_open(s, names[k], &fd, &e), ERR_MISSING);
		assert_true(err_is_loss(&e));
		FAILS(store_remove(s, names[k], &e), ERR_MISSING);
		FAILS(store_pin(s, names[k], &e), ERR_MISSING);
		FAILS(store_unpin(s, names[k], &e), ERR_MISSING);
		FAILS(store_get_sidecar(s, names[k], &text, &e), ERR_MISSING);
	}
	FAILS(store_open(s, "../a.zip", &fd, &e), ERR_USAGE);
	(void)listed("a.zip.age");
	OK(store_remove(s, "a.zip.age", &e));
	FAILS(store_open(other, "a.zip.age", &fd, &e), ERR_MISSING);
}

static void names_are_kept_and_sorted(void **)
{
	static const char *const names[] = {
		"2027-01-02T03:04:05Z", "B&<'=", "a b+c%41", "a?#", "\xc3\xbc",
	};
	AUTO(store_list_clear) struct store_list l = STORE_LIST_INIT;

	for (size_t k = COUNT(names); k-- > 0; )
		OK(put(names[k], data, k));
	OK(store_list(s, &l, &e));
	assert_int_equal(l.count, COUNT(names));
	for (size_t k = 0; k < COUNT(names); k++) {
		assert_string_equal(l.items[k].name, names[k]);
		assert_content(names[k], k);
		OK(store_remove(s, names[k], &e));
	}
}

static void a_file_is_never_overwritten(void **)
{
	OK(put("a.zip", data, 100));
	OK(put("a.zip", data, 100));
	FAILS(put("a.zip", data + 1, 100), ERR_REFUSED);
	FAILS(put("a.zip", data, 99), ERR_REFUSED);
	assert_content("a.zip", 100);
	OK(store_remove(s, "a.zip", &e));
	OK(put("a.zip", data, 99));
	assert_content("a.zip", 99);
	OK(store_remove(s, "a.zip", &e));
}

static void a_large_file_is_read_whole_or_at_its_ends(void **)
{
	struct store_item i;
	AUTO_FD int fd = -1;

	OK(put("a.zip", data, LARGE));
	assert_content("a.zip", LARGE);
	i = listed("a.zip");
	store_expect(other, &i, 2000, 2000);
	OK(store_open_ends(other, &i, 2000, &fd, &e));
	assert_int_equal(pread(fd, got, 2000, 0), 2000);
	assert_memory_equal(got, data, 2000);
	assert_int_equal(pread(fd, got, 2001, LARGE - 2000), 2000);
	assert_memory_equal(got, data + LARGE - 2000, 2000);
	OK(store_remove(s, "a.zip", &e));
}

static void a_pin_protects_against_every_node(void **)
{
	OK(put("a.zip", data, 1));
	assert_false(listed("a.zip").pinned);
	OK(store_pin(s, "a.zip", &e));
	OK(store_pin(s, "a.zip", &e));
	FAILS(store_remove(other, "a.zip", &e), ERR_REFUSED);
	FAILS(store_remove(other, ".a.zip.pin", &e), ERR_REFUSED);
	assert_true(listed("a.zip").pinned);
	OK(store_unpin(s, "a.zip", &e));
	OK(store_unpin(s, "a.zip", &e));
	OK(store_remove(other, "a.zip", &e));
}

static void a_sidecar_is_replaced_and_removed_with_its_file(void **)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);
	AUTO(buf_close) struct buf back = BUF_INIT(BUF_MAX_LINE);

	OK(put("a.zip", data, 1));
	OK(store_set_sidecar(s, "a.zip", NULL, &e));
	for (int k = 0; k < 2; k++) {
		buf_puts(&text, "record");
		OK(store_set_sidecar(s, "a.zip", &text, &e));
		assert_int_equal(listed("a.zip").sidecar_size, text.len);
		buf_clear(&back);
		OK(store_get_sidecar(other, "a.zip", &back, &e));
		assert_string_equal(back.data, text.data);
	}
	OK(store_remove(s, "a.zip", &e));
}

static void a_log_grows_and_a_block_can_be_resent(void **)
{
	OK(append(0, 100));
	assert_content(LOG, 100);
	OK(append(100, 50));
	OK(append(100, 50));
	assert_content(LOG, 150);
	OK(append(120, STORE_BYTES_MAX));
	assert_content(LOG, 120 + STORE_BYTES_MAX);
	OK(store_remove(s, LOG, &e));
	OK(append(0, 100));             /* no old segment extends it */
	assert_content(LOG, 100);
	OK(store_remove(s, LOG, &e));
}

static void a_joined_log_replaces_its_segments(void **)
{
	AUTO_FD int fd = file_of(data, 300);

	for (int tidy = 0; store_uses_segments(s) && tidy < 2; tidy++) {
		OK(append(0, 100));
		OK(append(100, 100));
		assert_true(listed(LOG).in_pieces);
		OK(store_join(s, LOG, fd, tidy, &e));
		assert_false(listed(LOG).in_pieces);
		assert_content(LOG, 300);
		OK(store_remove(s, LOG, &e));
	}
}

static void the_check_leaves_no_file(void **)
{
	struct store_check c = { .deletes = true, .appends = true, .bytes = 1 };

	OK(store_check_run(s, &c, &e));
}

static int set_up(void **)
{
	OK(destination_open(&s, &destination, NULL, NULL, &e));
	OK(destination_open(&other, &destination, NULL, NULL, &e));
	return 0;
}

static int tear_down(void **)
{
	AUTO(store_list_clear) struct store_list l = STORE_LIST_INIT;

	OK(store_list(s, &l, &e));
	store_close(other);
	store_close(s);
	if (l.count > 0)
		fail_msg("'%s' was left behind", l.items[0].name);
	return 0;
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		TEST(a_missing_file_is_reported_as_absent),
		TEST(names_are_kept_and_sorted),
		TEST(a_file_is_never_overwritten),
		TEST(a_large_file_is_read_whole_or_at_its_ends),
		TEST(a_pin_protects_against_every_node),
		TEST(a_sidecar_is_replaced_and_removed_with_its_file),
		TEST(a_log_grows_and_a_block_can_be_resent),
		TEST(a_joined_log_replaces_its_segments),
		TEST(the_check_leaves_no_file),
	};
	int rc = 2;

	/* The period is prime, so a misplaced block differs. */
	for (size_t i = 0; i < LARGE; i++)
		data[i] = (char)(i % 251);
	if (argc == 3 &&
	    destination_find(&destination, argv[1], argv[2], &e) == 1)
		rc = cmocka_run_group_tests(tests, NULL, NULL);
	destination_clear(&destination);
	return rc;
}
