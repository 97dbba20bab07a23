/* spill_array_test.c - tests file-backed arrays. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "db/mvcc/spill_array.h"

/* Small and large arrays both start zeroed and never move. */
static void grows_in_place(void **)
{
	static const size_t sizes[] = {0, 1000,
	                               3 * (size_t)SPILL_ARRAY_IN_MEMORY};

	for (size_t i = 0; i < COUNT(sizes); i++) {
		struct spill_array b = SPILL_ARRAY_INIT;
		struct err e = ERR_INIT;
		unsigned char *at;

		assert_int_equal(spill_array_open(&b, sizes[i], &e), 0);
		at = b.at;
		for (size_t n = 1; n <= sizes[i]; n += 999) {
			assert_int_equal(spill_array_grow(&b, n, &e), 0);
			assert_int_equal(at[n - 1], 0);
			at[n - 1] = 7;
		}
		assert_ptr_equal(at, b.at);
		assert_int_equal(b.file.fd >= 0,
		                 sizes[i] > SPILL_ARRAY_IN_MEMORY);
		assert_int_equal(spill_array_grow(&b, sizes[i] + 1, &e), -1);
		spill_array_close(&b);
		spill_array_close(&b);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(grows_in_place),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
