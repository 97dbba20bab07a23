/* inventory_test.c - uploads extend a destination's recovery window. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "snapshotd/upload/inventory.h"

/* The window ends at 2000, and a snapshot of 5000 has arrived. */
static struct recovery_points_spans extend_log_of(int64_t until_ms)
{
	struct inventory v = {
		.revision = 50, .until_ms = 5000, .node_count = 1,
		.nodes = { { .name = "m1", .until_ms = until_ms } },
		.history.spans = { .list = { { 1000, 2000 } }, .count = 1 },
	};

	inventory_extend(&v, "m1", 90, 9000);
	assert_int_equal(v.revision, 90);
	return v.history.spans;
}

static void a_snapshot_ahead_of_the_log_leaves_no_gap(void **)
{
	const struct recovery_points_spans s = extend_log_of(2000);

	assert_int_equal(s.count, 1);
	assert_int_equal(s.list[0].from_ms, 1000);
	assert_int_equal(s.list[0].until_ms, 9000);
}

static void a_log_that_began_later_keeps_the_gap(void **)
{
	const struct recovery_points_spans s = extend_log_of(4000);

	assert_int_equal(s.count, 2);
	assert_int_equal(s.list[1].from_ms, 5000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_snapshot_ahead_of_the_log_leaves_no_gap),
		cmocka_unit_test(a_log_that_began_later_keeps_the_gap),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
