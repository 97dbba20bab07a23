/* tarball_test.c - tests reading the only file of a tar stream. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "util/pack/memtar.h"
#include "util/pack/tarball.h"

struct input {
	const char *data;
	size_t len;
};

static int pull(void *arg, const void **out_data, size_t *out_len, struct err *)
{
	struct input *in = arg;

	*out_data = in->data;
	*out_len = in->len;
	in->len = 0;
	return 0;
}

/* Read a tar of two files, cut to at most `len` bytes. */
static int read_first(size_t len, struct buf *out, struct err *e)
{
	const struct tar_entry entry = { .mode = 0600 };
	struct memtar m = MEMTAR_INIT;
	struct input in;
	bool found = false;
	int rc;

	assert_int_equal(memtar_add(&m, "a", &entry, "first", 5, e), 0);
	assert_int_equal(memtar_add(&m, "b", &entry, "second", 6, e), 0);
	assert_int_equal(memtar_finish(&m, e), 0);
	in = (struct input){ m.tar.data, len < m.tar.len ? len : m.tar.len };
	rc = tarball_read_one(pull, &in, buf_collect, out, &found, e);
	assert_true(found);
	memtar_clear(&m);
	return rc;
}

static void only_the_first_file_is_read(void **)
{
	struct buf out = BUF_INIT(100);
	struct err e = ERR_INIT;

	assert_int_equal(read_first(SIZE_MAX, &out, &e), 0);
	assert_string_equal(out.data, "first");
	buf_close(&out);
}

static void a_truncated_file_is_an_error(void **)
{
	struct buf out = BUF_INIT(100);
	struct err e = ERR_INIT;

	assert_int_equal(read_first(TARBALL_BLOCK + 3, &out, &e), -1);
	assert_int_equal(e.kind, ERR_CORRUPT);
	buf_close(&out);
}

static void an_empty_archive_has_no_file(void **)
{
	static const char end[TARBALL_END];
	struct input in = { end, sizeof(end) };
	struct err e = ERR_INIT;
	bool found = true;

	assert_int_equal(tarball_read_one(pull, &in, NULL, NULL, &found, &e),
	                 0);
	assert_false(found);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_the_first_file_is_read),
		cmocka_unit_test(a_truncated_file_is_an_error),
		cmocka_unit_test(an_empty_archive_has_no_file),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
