/* debounce_test.c - tests how many snapshots changing files cause. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "snapshotd/daemon/debounce.h"

enum { POLL_MS = 2000, MINUTE_MS = 60000, DAY_MS = 1440 * MINUTE_MS };

static int64_t now_ms;

/* Change a file `times` times, and return the number of snapshots. */
static int change(struct debounce *b, int times, int64_t every_ms)
{
	int snapshots = 0;

	for (int i = 0; i < times; i++) {
		const int64_t end_ms = now_ms + every_ms;
		bool saved = false;

		debounce_see(b, b->seen[0] == 'a' ? "b" : "a", now_ms);
		for (; now_ms < end_ms; now_ms += POLL_MS)
			saved = saved || debounce_fire(b, now_ms);
		snapshots += saved;
	}
	return snapshots;
}

static void a_flapping_file_causes_few_snapshots(void **)
{
	struct debounce b = { .count = 0 };

	assert_int_equal(change(&b, 1000, POLL_MS), 0);
	assert_int_equal(change(&b, 10000, MINUTE_MS), 4);
	/* Its final content is saved. */
	assert_int_equal(change(&b, 1, 2 * MINUTE_MS), 1);
}

static void each_step_of_each_rotation_is_saved(void **)
{
	struct debounce b = { .count = 0 };

	for (int i = 0; i < 20; i++) {
		assert_int_equal(change(&b, 3, 2 * POLL_MS), 3);
		now_ms += DAY_MS;
	}
	b.steady = 20;
	assert_int_equal(change(&b, 100, MINUTE_MS), 24);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_flapping_file_causes_few_snapshots),
		cmocka_unit_test(each_step_of_each_rotation_is_saved),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
