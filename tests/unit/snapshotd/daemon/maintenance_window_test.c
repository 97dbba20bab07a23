/* maintenance_window_test.c - when the daily full comparison runs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <time.h>
#include <cmocka.h>

#include "snapshotd/daemon/maintenance_window.h"

enum { HOUR = 3600, DAY = 24 * HOUR };

static char night[] = "0 3 * * *", off[] = "off", node[] = "m1",
            nowhere[] = "Europe/Berln";

static void once_a_day_when_nothing_was_verified(void **)
{
	const struct settings s = { .full_compare_at = night, .node = node,
	                            .timezone = nowhere };
	struct metrics m = { .archives = { [VERDICT_UNPROVEN] = 2 } };
	struct err e = ERR_INIT;
	struct maintenance_window q;
	int64_t at;

	/* An invalid zone that nothing else uses must not stop the daemon. */
	assert_int_equal(maintenance_window_init(&q, &s, &e), 0);
	at = q.next;
	assert_true(at > time(NULL) && at <= time(NULL) + DAY + HOUR);
	assert_true(at % DAY >= 3 * HOUR && at % DAY < 4 * HOUR);
	assert_false(maintenance_window_is_due(&q, &m, at - 1));
	assert_true(maintenance_window_is_due(&q, &m, at));
	assert_false(maintenance_window_is_due(&q, &m, at + 1));
	m.verified.wall = at + DAY - 13 * HOUR;
	assert_false(maintenance_window_is_due(&q, &m, at + DAY));
	assert_true(maintenance_window_is_due(&q, &m, at + 2 * DAY));
	/* Nothing to compare. */
	m.archives[VERDICT_UNPROVEN] = 0;
	assert_false(maintenance_window_is_due(&q, &m, at + 4 * DAY));
}

static void can_be_disabled(void **)
{
	struct settings s = { .full_compare_at = off };
	const struct metrics m = { .archives = { [VERDICT_UNPROVEN] = 2 } };
	struct err e = ERR_INIT;
	struct maintenance_window q;

	assert_int_equal(maintenance_window_init(&q, &s, &e), 0);
	assert_false(maintenance_window_is_due(&q, &m, time(NULL) + 9 * DAY));
	s.full_compare_at = nowhere;
	assert_int_equal(maintenance_window_init(&q, &s, &e), -1);
	assert_int_equal(e.kind, ERR_USAGE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(once_a_day_when_nothing_was_verified),
		cmocka_unit_test(can_be_disabled),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
