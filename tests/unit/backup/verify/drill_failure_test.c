/* drill_failure_test.c - tests the policy for snapshots that fail a drill. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "backup/verify/drill_failure.h"

static const struct err corrupt = { .kind = ERR_CORRUPT, .text = "bad page" };
static const struct err exited = { .kind = ERR_SYS, .text = "exit\nhint: x" };
static const struct err stopped = { .kind = ERR_STOPPED };

static void only_damage_and_bad_data_are_blamed(void **)
{
	assert_true(drill_failure_is_blamed(&corrupt, false));
	assert_true(drill_failure_is_blamed(&exited, true));
	assert_false(drill_failure_is_blamed(&exited, false));
	assert_false(drill_failure_is_blamed(&stopped, true));
}

static void the_reason_omits_the_hint(void **)
{
	struct drill_failure f;

	drill_failure_set(&f, "a.tar.zst", &exited);
	assert_string_equal(f.why, "exit");
}

/* The snapshots of a large etcd may all be waiting for their comparison. */
static void the_fallback_is_what_latest_selects(void **)
{
	struct catalog_entry en[4];
	struct catalog all = { en, COUNT(en) };

	for (unsigned i = 0; i < COUNT(en); i++)
		en[i] = (struct catalog_entry){
			.name = { (char)('a' + i) }, .kind = CATALOG_ARCHIVE,
			.ours = true, .cluster_id = 1, .timeline = { 1, 1 },
			.taken = 1700000000 + i, .revision = 10 + i,
			.verdict = VERDICT_VERIFIED,
		};
	en[2].verdict = VERDICT_UNPROVEN;
	en[2].early = true;
	en[1].verdict = VERDICT_DAMAGED;
	assert_ptr_equal(drill_failure_next(&all, &en[3]), &en[2]);
	assert_ptr_equal(drill_failure_next(&all, &en[2]), &en[0]);
	assert_null(drill_failure_next(&all, &en[0]));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_damage_and_bad_data_are_blamed),
		cmocka_unit_test(the_reason_omits_the_hint),
		cmocka_unit_test(the_fallback_is_what_latest_selects),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
