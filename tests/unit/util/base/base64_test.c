/* base64_test.c - tests for the base64 decoder. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "util/base/base64.h"

static void decodes_exactly_the_alphabet_of_the_encoder(void **)
{
	struct buf again = BUF_INIT(BUF_MAX_LINE);
	unsigned accepted = 0;

	for (unsigned c = 0; c < 256; c++) {
		const char text[] = { 'A', (char)c, 'A', 'A', '\0' };
		unsigned char bytes[3];
		size_t len;

		if (!base64_decode(text, 4, bytes, sizeof(bytes), &len))
			continue;
		accepted++;
		base64_encode(&again, bytes, len, false);
		assert_string_equal(again.data, text);
		buf_close(&again);
	}
	assert_int_equal(accepted, 64);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(decodes_exactly_the_alphabet_of_the_encoder),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
