/* json_peek_test.c - tests the JSON scanner. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "db/objects/json_peek.h"
#include "util/base/macro.h"

/* Return whether the member exists and its value has the expected prefix. */
static bool finds(const char *text, const char *name, const char *value)
{
	struct json_peek found;

	return json_peek_member(json_peek_bytes(text, strlen(text)), name,
	                        &found) &&
	       found.end == text + strlen(text) &&
	       strncmp(found.at, value, strlen(value)) == 0;
}

static void members_are_found(void **)
{
	static const char text[] = " {\"a\" : [1, {\"b\": \"]}\\\"\"}], "
		"\"b\":\n"
		"{\"c\": \"x\\\\\"},\"ab\":true , \"d\": \"\\u007d\"}";

	assert_true(finds(text, "a", "[1, {\"b\": \"]}\\\"\"}],"));
	assert_true(finds(text, "b", "{\"c\": \"x\\\\\"},"));
	assert_true(finds(text, "ab", "true "));
	assert_true(finds(text, "d", "\"\\u007d\"}"));
	assert_false(finds(text, "c", ""));
	assert_false(finds(text, "", ""));
}

static void non_objects_have_no_members(void **)
{
	static const char *const none[] = {
		"", " ", "{", "{}", "[]", "{\"", "{\"a", "{\"a\"", "{\"a\":",
		"{\"a\" 1}", "{\"a\": \"\\", "{\"a\": {", "{a: 1}", "\"a\"",
	};

	for (size_t i = 0; i < COUNT(none); i++)
		assert_false(finds(none[i], "b", ""));
}

static void items_are_found(void **)
{
	static const char text[] = " [ {\"a\": [1]}, \"]\" ,3 ] ,";
	struct json_peek_walk w = {.value =
	                                   json_peek_bytes(text, strlen(text))};
	struct json_peek one;

	assert_true(json_peek_next_item(&w));
	one = json_peek_value(w.value);
	assert_int_equal(one.end - one.at, strlen("{\"a\": [1]}"));
	assert_true(json_peek_next_item(&w));
	assert_true(json_peek_next_item(&w));
	assert_int_equal(*w.value.at, '3');
	assert_null(json_peek_end(&w));
	assert_false(json_peek_next_item(&w));
	assert_string_equal(json_peek_end(&w), " ,");
}

static void truncated_list_has_no_end(void **)
{
	static const char text[] = "[{\"a\": 1}, {\"b\": 2}]";

	for (size_t len = 0; len <= strlen(text); len++) {
		struct json_peek_walk w = {.value = json_peek_bytes(text, len)};

		while (json_peek_next_item(&w))
			;
		assert_int_equal(json_peek_end(&w) != NULL,
		                 len == strlen(text));
	}
}

static void long_text_is_truncated(void **)
{
	char out[4];

	json_peek_text(json_peek_bytes("\"abcdef\"", 8), out, sizeof(out));
	assert_string_equal(out, "abc");
	json_peek_text(json_peek_bytes("12", 2), out, sizeof(out));
	assert_string_equal(out, "");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(members_are_found),
		cmocka_unit_test(non_objects_have_no_members),
		cmocka_unit_test(items_are_found),
		cmocka_unit_test(truncated_list_has_no_end),
		cmocka_unit_test(long_text_is_truncated),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
