/* s3_cache_test.c - the cache is bounded, and keeps no outdated bytes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "backup/store/s3_cache.h"

static struct s3_cache c;

static struct s3_cache_object *listed(const char *key, const char *etag,
                                      uint64_t size)
{
	struct err e = ERR_INIT;

	return s3_cache_update(&c, &(struct s3_list_item){
		.key = key, .etag = etag, .version = "", .size = size,
	}, &e);
}

static bool has(const struct s3_cache_object *o, uint64_t from, uint64_t to)
{
	return !s3_cache_lacks(o, &from, &to);
}

static void keeps_both_ends_until_the_object_changes(void **)
{
	struct s3_cache_object *o;
	char text[7] = "";

	s3_cache_init(&c);
	o = listed("p/a", "1", 8);
	/* The daemon announces no reads, and must stay small. */
	s3_cache_keep(&c, o, 0, "ab", 2);
	assert_int_equal(c.bytes, 0);
	s3_cache_expect(&c, o, 2, 2);
	s3_cache_keep(&c, o, 0, "ab", 2);
	s3_cache_keep(&c, o, 6, "gh", 2);
	s3_cache_keep(&c, o, 3, "d", 1);
	s3_cache_keep(&c, o, 4, "ef", 2);
	assert_true(has(o, 0, 2) && has(o, 4, 8) && !has(o, 3, 4));
	s3_cache_keep(&c, o, 2, "cd", 2);
	s3_cache_copy(&c, o, 1, 7, text);
	assert_string_equal(text, "bcdefg");
	assert_true(has(listed("p/a", "1", 8), 0, 8));
	assert_false(has(listed("p/a", "2", 8), 0, 1));
	s3_cache_keep(&c, listed("p/d/b", "", 1), 0, "x", 1);
	assert_false(has(listed("p/d/b", "", 1), 0, 1));
	s3_cache_begin_listing(&c, "p/");
	s3_cache_end_listing(&c);
	assert_null(s3_cache_find(&c, "p/a"));
	assert_non_null(s3_cache_find(&c, "p/d/b"));
	s3_cache_clear(&c);
}

static void drops_the_least_recently_used_bytes(void **)
{
	static char data[S3_CACHE_BYTES / 2];
	struct s3_cache_object *o[3], *large;

	s3_cache_init(&c);
	for (size_t i = 0; i < 3; i++) {
		o[i] = listed(&"abc"[i], "1", sizeof(data));
		s3_cache_expect(&c, o[i], UINT64_MAX, 0);
		s3_cache_keep(&c, o[i], 0, data, sizeof(data));
		s3_cache_copy(&c, o[0], 0, 1, data);
	}
	large = listed("large", "1", S3_CACHE_OBJECT_BYTES + 1);
	s3_cache_expect(&c, large, UINT64_MAX, 0);
	assert_false(s3_cache_is_expected(large));
	s3_cache_keep(&c, large, 0, data, sizeof(data) / 2);
	assert_true(has(o[0], 0, 1) && !has(o[1], 0, 1) && has(o[2], 0, 1));
	assert_int_equal(c.bytes, S3_CACHE_BYTES);
	s3_cache_clear(&c);
	assert_int_equal(c.bytes, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(keeps_both_ends_until_the_object_changes),
		cmocka_unit_test(drops_the_least_recently_used_bytes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
