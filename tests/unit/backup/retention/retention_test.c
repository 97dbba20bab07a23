/* retention_test.c - tests for retention planning. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <cmocka.h>

#include "backup/catalog/recency.h"
#include "backup/retention/retention.h"

#define H ((int64_t)3600)
#define D ((int64_t)86400)
#define MS 1000
#define NOW ((int64_t)1795154400)       /* 2026-11-20 06:00 UTC, a Friday */

static struct retention_entry good(int64_t ago)
{
	return (struct retention_entry){.name = "x",
	                                .time = NOW - ago,
	                                .verdict = VERDICT_VERIFIED,
	                                .size = 10};
}

static struct retention_entry doubtful(int64_t ago, enum verdict v)
{
	struct retention_entry r = good(ago);

	r.verdict = v;
	return r;
}

/* Create `n` verified snapshots, `step` apart, starting now and going back. */
static void series(struct retention_entry *v, size_t n, int64_t step)
{
	for (size_t i = 0; i < n; i++)
		v[i] = good((int64_t)i * step);
}

static struct retention_sum plan_at(int64_t now, struct retention_entry *v,
                                    size_t n, const struct retention_rules *p)
{
	struct retention_sum sum;
	struct err e = ERR_INIT;

	assert_int_equal(retention_plan(v, n, p, now, &sum, &e), 0);
	assert_int_equal(sum.kept + sum.deleted, n);
	return sum;
}

static struct retention_sum plan(struct retention_entry *v, size_t n,
                                 const struct retention_rules *p)
{
	return plan_at(NOW, v, n, p);
}


static void expect(const struct retention_entry *r, bool keep, const char *why)
{
	assert_string_equal(r->reason, why);
	assert_int_equal(r->keep, keep);
}

static void without_rules_all_stay(void **)
{
	struct retention_entry v[50];
	struct retention_rules p = { .at_least = 3 };
	struct retention_sum sum;

	series(v, 50, 100 * D);
	v[7].verdict = VERDICT_DAMAGED;
	sum = plan(v, 50, &p);
	assert_int_equal(sum.deleted, 0);
	assert_int_equal(sum.kept_bytes, 500);
	assert_int_equal(sum.reported, 1);
	expect(&v[49], true, "no retention rule is set");
}

static void counts_and_ages_apply_together(void **)
{
	struct retention_entry v[20];
	struct retention_rules p = { .at_least = 3 };
	struct retention_sum sum;

	p.count = 6;
	p.age_ms = 72 * H * MS;
	series(v, 20, 6 * H);
	sum = plan(v, 20, &p);
	assert_int_equal(sum.deleted, 7);
	assert_int_equal(sum.deleted_bytes, 70);
	expect(&v[2], true, "newest 3 verified");
	expect(&v[5], true, "one of the 6 newest");
	expect(&v[12], true, "not older than 72h");
	expect(&v[13], false, "older than 72h and beyond the 6 newest");
	p.age_ms = 0;
	plan(v, 20, &p);
	expect(&v[6], false, "beyond the 6 newest");
	p.count = 1;
	plan(v, 20, &p);
	expect(&v[2], true, "newest 3 verified");
	expect(&v[3], false, "beyond the 3 newest");
	p.at_least = 0;
	plan(v, 20, &p);
	expect(&v[0], true, "newest 1 verified");
	expect(&v[1], false, "beyond the 1 newest");
}

static void generations_keep_the_newest_of_each(void **)
{
	struct retention_entry v[400];
	struct retention_rules p = { .at_least = 3 };
	struct retention_sum sum;

	p.hourly = 5;
	p.daily = 3;
	p.weekly = 2;
	p.monthly = 3;
	p.at_least = 1;
	series(v, 400, 6 * H);
	sum = plan(v, 400, &p);
	expect(&v[0], true, "newest 1 verified");
	expect(&v[1], true, "hourly 2026-11-20T00");
	expect(&v[2], true, "daily 2026-11-19");
	expect(&v[3], true, "hourly 2026-11-19T12");
	expect(&v[4], true, "hourly 2026-11-19T06");
	expect(&v[5], false,
	       "beyond the 1 newest, not kept by a periodic rule");
	expect(&v[6], true, "daily 2026-11-18");
	/* Sunday the 15th, and the last of October and of September. */
	expect(&v[18], true, "weekly 2026-W46");
	expect(&v[78], true, "monthly 2026-10");
	expect(&v[202], true, "monthly 2026-09");
	assert_int_equal(sum.kept, 9);
	/* Days without snapshots are not counted, even after two years. */
	series(v, 4, 6 * H);
	for (int i = 4; i < 8; i++)
		v[i] = good(730 * D + i * D);
	p = (struct retention_rules){ .at_least = 3 };
	p.daily = 5;
	sum = plan(v, 8, &p);
	expect(&v[6], true, "daily 2024-11-14");
	expect(&v[7], false,
	       "beyond the 3 newest, not kept by a periodic rule");
}

static void pinned_and_foreign_stay(void **)
{
	struct retention_entry v[6];
	struct retention_rules p = { .at_least = 3 };

	p.count = 1;
	series(v, 6, D);
	v[4].pinned = true;
	v[5].foreign = true;
	plan(v, 6, &p);
	expect(&v[3], false, "beyond the 3 newest");
	expect(&v[4], true, "pinned");
	expect(&v[5], true, "not created by Lifeboat");
	/* Foreign files are not counted. */
	v[0].foreign = true;
	plan(v, 6, &p);
	expect(&v[3], true, "newest 3 verified");
}

static void exempt_files_stay_uncounted(void **)
{
	struct retention_entry v[6];
	struct retention_rules p = { .at_least = 3 };

	p.count = 1;
	series(v, 6, D);
	v[0].spared = "named";
	v[5].spared = "of another cluster";
	plan(v, 6, &p);
	expect(&v[0], true, "named");
	expect(&v[3], true, "newest 3 verified");
	expect(&v[4], false, "beyond the 3 newest");
	expect(&v[5], true, "of another cluster");
	v[5].verdict = VERDICT_DAMAGED;
	assert_int_equal(plan(v, 6, &p).reported, 1);
	expect(&v[5], true, "of another cluster");
}

static void unverified_stay_until_replaced(void **)
{
	struct retention_entry v[10];
	struct retention_rules p = { .at_least = 3 };
	struct retention_sum sum;

	p.count = 3;
	series(v, 10, 6 * H);
	v[2] = doubtful(12 * H, VERDICT_UNPROVEN);
	v[4] = doubtful(24 * H, VERDICT_UNPROVEN);
	v[5] = doubtful(30 * H, VERDICT_DIVERGED);
	v[6] = doubtful(8 * D, VERDICT_DAMAGED);
	v[7] = doubtful(42 * H, VERDICT_NOT_CHECKED);
	sum = plan(v, 10, &p);
	assert_int_equal(sum.reported, 2);
	assert_true(v[5].report && v[6].report && !v[4].report);
	expect(&v[2], true,
	       "unproven, but fewer than 3 newer snapshots are verified");
	expect(&v[3], true, "newest 3 verified");
	expect(&v[4], false, "unproven, with 3 newer verified");
	expect(&v[5], true, "diverged, not older than 7d");
	expect(&v[6], false, "damaged, older than 7d, with 3 newer verified");
	expect(&v[7], false, "not-checked, with 3 newer verified");
	p.age_ms = 26 * H * MS;
	p.at_least = 1;
	plan(v, 10, &p);
	expect(&v[4], true, "unproven, not older than 26h");
	expect(&v[5], false, "diverged, older than 26h, with 1 newer verified");
}

static void deferred_snapshots_expire_and_displace_nothing(void **)
{
	struct retention_rules p = { .at_least = 3, .age_ms = 6 * H * MS };
	struct retention_entry v[43];

	series(v, 43, H + 1);
	for (size_t i = 0; i < 43; i++) {
		v[i].verdict = VERDICT_UNPROVEN;
		v[i].is_deferred = true;
	}
	/* Nothing is deleted before the first verified snapshot. */
	assert_int_equal(plan(v, 43, &p).deleted, 0);
	v[10] = good(10 * H);
	v[34] = good(34 * H);
	v[20].is_deferred = false;
	(void)plan(v, 43, &p);
	for (size_t i = 0; i < 43; i++)
		assert_int_equal(v[i].keep,
		                 i < 6 || i == 10 || i == 20 || i == 34);
}

static void future_dates_are_not_counted(void **)
{
	struct retention_entry v[12];
	struct retention_rules p = { .at_least = 3 };
	struct retention_sum sum;

	p.count = 2;
	p.daily = 1;
	series(v, 12, 6 * H);
	for (int i = 8; i < 12; i++)
		v[i] = good(-i * 30 * D);
	v[0].time += RECENCY_SLACK;     /* clocks differ a little */
	sum = plan(v, 12, &p);
	expect(&v[0], true, "newest 3 verified");
	expect(&v[2], true, "newest 3 verified");
	expect(&v[3], false,
	       "beyond the 3 newest, not kept by a periodic rule");
	expect(&v[9], true, "dated in the future");
	assert_int_equal(sum.reported, 4);
	/* The clock fell back to 1970: nothing is known to be old. */
	assert_int_equal(plan_at(1000, v, 12, &p).deleted, 0);
}

static void a_clock_jump_expires_nothing(void **)
{
	struct retention_entry v[22];
	struct retention_rules p = { .at_least = 3 };
	int64_t now = NOW;
	size_t left;

	p.age_ms = 72 * H * MS;
	series(v, 20, 6 * H);
	assert_int_equal(plan(v, 13, &p).deleted, 0);
	/* Three years: the last gap counts as a day, a third of 72 hours. */
	now += 1095 * D;
	assert_int_equal(plan_at(now, v, 13, &p).deleted, 4);
	expect(&v[8], true, "not older than 72h");
	expect(&v[9], false, "older than 72h and beyond the 3 newest");
	/* The first snapshot after the jump does not change that. */
	left = 9;
	v[left++] = good(-1095 * D);
	assert_int_equal(plan_at(now, v, left, &p).deleted, 0);
	/* The newest are kept after any number of jumps. */
	for (int i = 2; i < 9; i++) {
		plan_at(NOW + i * 1095 * D, v, left, &p);
		assert_true(v[left - 1].keep && v[0].keep && v[1].keep);
	}
}

static void revision_outweighs_a_slow_clock(void **)
{
	struct retention_entry v[] = {
		good(9 * D), good(8 * D), doubtful(20 * D, VERDICT_UNPROVEN),
		good(0),
	};
	const struct retention_rules p = { .count = 1 };

	for (size_t i = 0; i < 4; i++)
		v[i].revision = i + 1;
	assert_int_equal(plan(v, 4, &p).deleted, 1);
	assert_false(v[0].keep);
}

static void one_second_is_one_snapshot(void **)
{
	struct retention_entry v[6];
	struct retention_rules p = { .at_least = 3 };

	p.count = 1;
	p.at_least = 2;
	for (int i = 0; i < 6; i++)
		v[i] = good(i / 2 * H);
	plan(v, 6, &p);
	assert_true(v[0].keep && v[1].keep && v[2].keep && v[3].keep);
	assert_false(v[4].keep || v[5].keep);
}

static void rejects_negative_times(void **)
{
	struct retention_entry v[2] = { good(0), good(0) };
	struct retention_rules p = { .at_least = 3 };
	struct retention_sum sum;
	struct err e = ERR_INIT;

	p.age_ms = -1;
	assert_int_equal(retention_plan(v, 1, &p, NOW, &sum, &e), -1);
	assert_int_equal(e.kind, ERR_USAGE);
	assert_string_equal(ERR_TEXT(&e),
	                    "the retention age is negative: -1 ms");
	p.age_ms = 0;
	assert_int_equal(retention_plan(v, 1, &p, -5, &sum, &e), -1);
	assert_string_equal(ERR_TEXT(&e),
	                    "the system clock is set before 1970");
	p.age_ms = 1;
	v[0].time = INT64_MIN;
	v[1].time = INT64_MAX;
	plan(v, 2, &p);
	expect(&v[0], true, "newest 3 verified");
	expect(&v[1], true, "dated in the future");
	assert_int_equal(plan(NULL, 0, &p).kept, 0);
}

/* ---- random directories ---- */

enum { MANY = 60 };

static void random_dir(struct retention_entry *v, size_t n, int64_t now)
{
	for (size_t i = 0; i < n; i++) {
		v[i] = good(0);
		v[i].time = now + 40 * D - rand() % 400 * 6 * H - rand() % 3;
		v[i].verdict = (enum verdict)(rand() % 5);
		if (rand() % 3 != 0)
			v[i].verdict = VERDICT_VERIFIED;
		v[i].foreign = rand() % 8 == 0;
		v[i].pinned = rand() % 10 == 0;
	}
}

static size_t newer_good(const struct retention_entry *v, size_t n, int64_t t,
                         int64_t now)
{
	int64_t seen[MANY];
	size_t k = 0, j;

	for (size_t i = 0; i < n; i++) {
		if (v[i].foreign || v[i].time <= t ||
		    v[i].verdict != VERDICT_VERIFIED ||
		    v[i].time > now + RECENCY_SLACK)
			continue;
		for (j = 0; j < k && seen[j] != v[i].time; j++)
			;
		if (j == k)
			seen[k++] = v[i].time;
	}
	return k;
}

/* Check the invariants of a deletion independently of the rules' code. */
static void check_deleted(const struct retention_entry *v, size_t n, size_t i,
                          const struct retention_rules *p, int64_t now)
{
	size_t newer = newer_good(v, n, v[i].time, now);
	bool suspect = v[i].verdict == VERDICT_DIVERGED ||
	               v[i].verdict == VERDICT_DAMAGED;

	assert_true(p->count || p->age_ms || p->hourly || p->daily ||
	            p->weekly || p->monthly);
	assert_false(v[i].foreign);
	assert_false(v[i].pinned);
	assert_true(v[i].time <= now + RECENCY_SLACK);
	assert_true(newer >= (p->at_least > 0 ? p->at_least : 1));
	assert_true(v[i].verdict != VERDICT_VERIFIED || newer >= p->count);
	if (p->age_ms > 0)
		assert_true(now - v[i].time > p->age_ms / MS);
	if (suspect && p->age_ms == 0)
		assert_true(now - v[i].time > RETENTION_SUSPECT_S);
}

static void random_plans_are_safe(void **)
{
	struct retention_entry v[MANY], left[MANY];
	size_t deleted = 0, m;

	srand(3);
	for (int round = 0; round < 3000; round++) {
		size_t n = (size_t)(rand() % (MANY + 1));
		struct retention_rules p = {
			.count = rand() % 2 ? 0 : (uint64_t)rand() % 9,
			.hourly = rand() % 4 ? 0 : (uint64_t)rand() % 9,
			.daily = rand() % 3 ? 0 : (uint64_t)rand() % 9,
			.weekly = rand() % 3 ? 0 : (uint64_t)rand() % 9,
			.monthly = rand() % 3 ? 0 : (uint64_t)rand() % 5,
			.age_ms = rand() % 2 ? 0 : rand() % 40 * 6 * H * MS,
			.at_least = (uint64_t)rand() % 6,
		};
		int64_t now = NOW + (rand() % 5 ? 0 : rand() % 4000 * D);

		random_dir(v, n, NOW);
		deleted += plan_at(now, v, n, &p).deleted;
		m = 0;
		for (size_t i = 0; i < n; i++) {
			assert_true(v[i].reason[0] != '\0');
			if (v[i].keep)
				left[m++] = v[i];
			else
				check_deleted(v, n, i, &p, now);
		}
		assert_int_equal(plan_at(now, left, m, &p).deleted, 0);
	}
	assert_true(deleted > 10000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(revision_outweighs_a_slow_clock),
		cmocka_unit_test(without_rules_all_stay),
		cmocka_unit_test(counts_and_ages_apply_together),
		cmocka_unit_test(generations_keep_the_newest_of_each),
		cmocka_unit_test(pinned_and_foreign_stay),
		cmocka_unit_test(exempt_files_stay_uncounted),
		cmocka_unit_test(unverified_stay_until_replaced),
		cmocka_unit_test(
			deferred_snapshots_expire_and_displace_nothing),
		cmocka_unit_test(future_dates_are_not_counted),
		cmocka_unit_test(a_clock_jump_expires_nothing),
		cmocka_unit_test(one_second_is_one_snapshot),
		cmocka_unit_test(rejects_negative_times),
		cmocka_unit_test(random_plans_are_safe),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
