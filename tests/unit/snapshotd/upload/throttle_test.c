/* throttle_test.c - the pauses between repeated repairs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "snapshotd/upload/throttle.h"
#include "util/base/macro.h"

#define HOUR_MS INT64_C(3600000)

static void pauses_double_up_to_a_day_and_are_forgotten(void **)
{
	static const int64_t hours[] = { 0, 5, 10, 20, 24, 24 };
	struct throttle t = { .count = 0 };
	int64_t now = 1;

	for (size_t i = 0; i < COUNT(hours); i++) {
		assert_int_equal(throttle_wait_ms(&t, 5 * HOUR_MS, now),
		                 hours[i] * HOUR_MS);
		now += hours[i] * HOUR_MS;
		assert_int_equal(throttle_wait_ms(&t, 5 * HOUR_MS, now), 0);
		throttle_note(&t, now);
	}
	now += 48 * HOUR_MS;
	throttle_note(&t, now);
	assert_int_equal(throttle_wait_ms(&t, 5 * HOUR_MS, now), 5 * HOUR_MS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(pauses_double_up_to_a_day_and_are_forgotten),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
