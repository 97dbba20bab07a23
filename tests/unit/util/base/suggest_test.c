/* suggest_test.c - tests spelling suggestions. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "util/base/suggest.h"

static const char *const words[] = {
	"", "name", "schedule", "retain", "endpoints", "up", "store", "state",
	"a-word-that-is-far-too-long-for-anybody-to-have-meant-it-by-mistake-x",
};

static const char *guess(const char *word)
{
	return suggest_word(word, words, COUNT(words));
}

static void finds_near_words(void **)
{
	assert_string_equal(guess("nmae"), "name");
	assert_string_equal(guess("Name"), "name");
	assert_string_equal(guess("nam"), "name");
	assert_string_equal(guess("shedule"), "schedule");
	assert_string_equal(guess("scheduel"), "schedule");
	assert_string_equal(guess("retian"), "retain");
	assert_string_equal(guess("retains"), "retain");
	assert_string_equal(guess("endpoint"), "endpoints");
	assert_string_equal(guess("ip"), "up");
	assert_string_equal(guess("stote"), "store");
	assert_string_equal(guess("statw"), "state");
}

static void ignores_distant_words(void **)
{
	char longer[200];

	assert_null(guess(""));
	assert_null(guess("x"));
	assert_null(guess("xyz"));
	assert_null(guess("kubernetes"));
	assert_null(guess("reboot"));
	assert_null(guess("stxyz"));
	assert_null(guess(words[8]));
	(void)memset(longer, 'a', sizeof(longer) - 1);
	longer[sizeof(longer) - 1] = '\0';
	assert_null(guess(longer));
	assert_null(suggest_word("name", words, 0));
}

static void prefers_the_closest_then_the_first(void **)
{
	static const char *const close[] = { "stare", "stores", "store" };

	assert_string_equal(suggest_word("store", close, 3), "store");
	assert_string_equal(suggest_word("storr", close, 3), "store");
	assert_string_equal(suggest_word("stork", close, 2), "stare");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(finds_near_words),
		cmocka_unit_test(ignores_distant_words),
		cmocka_unit_test(prefers_the_closest_then_the_first),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
