/* word_map_test.c - only whole addresses and names are replaced. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "cluster/rebuild/word_map.h"

static struct err e;

static void check(const char *from, const char *to, const char *before,
                  const char *after)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);

	buf_puts(&text, before);
	assert_int_equal(word_map_replace(&text, from, to, &e),
	                 strcmp(before, after) != 0);
	assert_string_equal(text.data, after);
	buf_close(&text);
}

static void longer_words_stay(void **)
{
	check("10.0.0.1", "X", "10.0.0.1,10.0.0.12 110.0.0.1 //10.0.0.1:2380",
	      "X,10.0.0.12 110.0.0.1 //X:2380");
	check("m1", "X", "m1.example a.m1 m1-a m1_a m1.",
	      "m1.example a.m1 m1-a m1_a X.");
	check("fd00::1", "X", "[fd00::1]:2380 fd00::1:2 1:fd00::1 fd00::1a",
	      "[X]:2380 fd00::1:2 1:fd00::1 fd00::1a");
	check("", "X", "a b", "a b");
}

static void binary_data_stays(void **)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);

	buf_append(&text, "m1 \0", 4);
	assert_int_equal(word_map_replace(&text, "m1", "X", &e), 0);
	assert_memory_equal(text.data, "m1 \0", 4);
	buf_close(&text);
}

static void exchanges_two_addresses_in_any_text(void **)
{
	static const char *const words[] = {
		"10.0.0.1", "10.0.0.12", "10.0.0.123", "10.0.0", "a",
	};
	struct word_map m = { STRVEC_INIT };

	word_map_add(&m, "", words[0], words[1]);
	word_map_add(&m, "", words[1], words[0]);
	for (unsigned seed = 1; seed <= 200; seed++) {
		struct buf text = BUF_INIT(BUF_MAX_TEXT), want = text;
		unsigned next = seed;

		for (int i = 0; i < 20; i++) {
			const int w = rand_r(&next) % 5;
			const char gap = " \n,:/=\"["[rand_r(&next) % 8];

			buf_printf(&text, "%s%c", words[w], gap);
			buf_printf(&want, "%s%c", words[w < 2 ? !w : w], gap);
		}
		assert_true(word_map_apply(&m, &text, &e) >= 0);
		assert_string_equal(text.data, want.data);
		buf_close(&text);
		buf_close(&want);
	}
	word_map_clear(&m);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(longer_words_stay),
		cmocka_unit_test(binary_data_stays),
		cmocka_unit_test(exchanges_two_addresses_in_any_text),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
