/* utf8_test.c - tests UTF-8 and UTF-16 decoding. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "util/base/utf8.h"

static void reads_characters(void **)
{
	static const struct {
		const char *text;
		size_t n;
		uint32_t c;
	} t[] = {
		{ "a", 1, 'a' }, { "\x7f", 1, 0x7f },
		{ "\xc2\x80", 2, 0x80 }, { "\xdf\xbf", 2, 0x7ff },
		{ "\xe0\xa0\x80", 3, 0x800 }, { "\xef\xbf\xbf", 3, 0xffff },
		{ "\xf0\x90\x80\x80", 4, 0x10000 },
		{ "\xf4\x8f\xbf\xbf", 4, 0x10ffff },
	};
	uint32_t c;

	for (size_t i = 0; i < COUNT(t); i++) {
		assert_int_equal(utf8_decode(t[i].text, t[i].n, &c), t[i].n);
		assert_int_equal(c, t[i].c);
		assert_int_equal(utf8_decode(t[i].text, t[i].n - 1, &c), 0);
	}
}

static void rejects_invalid_sequences(void **)
{
	static const char *const t[] = {
		"\x80", "\xbf", "\xc0\x80", "\xc1\xbf", "\xe0\x9f\xbf",
		"\xed\xa0\x80", "\xed\xbf\xbf", "\xf0\x8f\xbf\xbf",
		"\xf4\x90\x80\x80", "\xf5\x80\x80\x80", "\xf8\x88\x80\x80\x80",
		"\xff", "\xc3(", "\xe2\x82(",
	};
	uint32_t c = 7;

	for (size_t i = 0; i < COUNT(t); i++)
		assert_int_equal(utf8_decode(t[i], strlen(t[i]), &c), 0);
	assert_int_equal(c, 7);
}

static void detects_control_characters(void **)
{
	assert_true(utf8_is_control(0) && utf8_is_control('\n'));
	assert_true(utf8_is_control(0x1f) && utf8_is_control(0x7f));
	assert_true(utf8_is_control(0x9f) && utf8_is_control(0x2028));
	assert_false(utf8_is_control(' ') || utf8_is_control('~'));
	assert_false(utf8_is_control(0xa0) || utf8_is_control(0x20ac));
	assert_true(utf8_is_typographic(0xa0) && utf8_is_typographic(0x201c));
	assert_false(utf8_is_typographic('"') || utf8_is_typographic(0xe4));
}

static void reads_utf16(void **)
{
	static const struct {
		const char *text;
		size_t len;
		const char *utf8;       /* or NULL */
	} t[] = {
		{ "\xff\xfe" "a\0\xe4\0\xac\x20\x3d\xd8\x00\xde", 12,
		  "a\xc3\xa4\xe2\x82\xac\xf0\x9f\x98\x80" },
		{ "\xfe\xff" "\0a\0\xe4\x20\xac\xd8\x3d\xde\x00", 12,
		  "a\xc3\xa4\xe2\x82\xac\xf0\x9f\x98\x80" },
		{ "\xff\xfe", 2, "" },
		{ "\xff\xfe" "a", 3, NULL },
		{ "\xff\xfe\x3d\xd8", 4, NULL },
		{ "\xff\xfe\x3d\xd8" "a\0", 6, NULL },
		{ "\xff\xfe\x00\xde", 4, NULL },
	};

	for (size_t i = 0; i < COUNT(t); i++) {
		struct buf b = BUF_INIT(BUF_MAX_LINE);

		assert_true(utf8_is_utf16(t[i].text, t[i].len));
		assert_int_equal(utf8_from_utf16(t[i].text, t[i].len, &b),
		                 t[i].utf8 != NULL);
		buf_puts(&b, "");
		if (t[i].utf8 != NULL)
			assert_string_equal(b.data, t[i].utf8);
		buf_close(&b);
	}
	assert_false(utf8_is_utf16("\xff", 1) || utf8_is_utf16("ab", 2));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(reads_characters),
		cmocka_unit_test(rejects_invalid_sequences),
		cmocka_unit_test(detects_control_characters),
		cmocka_unit_test(reads_utf16),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
