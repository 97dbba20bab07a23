/* prune_plan_test.c - what the nodes that share a destination delete there. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "backup/archive/name.h"
#include "snapshotd/repository/prune_plan.h"

#define HOUR INT64_C(3600)
#define DAY (24 * HOUR)
#define START INT64_C(1795132800)       /* midnight, UTC */

enum { NODES = 3, FILES_MAX = 400 };

struct cluster {
	uint32_t series;                /* of the first node's directory */
	uint32_t uid, restores;
	uint64_t revision;
	enum timeline_origin origin;
	int64_t skew_s[NODES];
	bool is_down[NODES];
};

static struct catalog_entry files[FILES_MAX];
static struct catalog bucket = { .entries = files };
/* All snapshots of node 1, in their true order. */
static struct catalog_entry originals[FILES_MAX];
static size_t original_count;
static struct retention_rules rules;
static int64_t now;
static bool is_lost, is_extra, lacks_space, shortens_window;

static int setup(void **)
{
	bucket.count = original_count = 0;
	is_extra = lacks_space = false;
	now = START;
	rules = (struct retention_rules){
		.age_ms = 3 * DAY * 1000, .at_least = 3,
	};
	return 0;
}

static void prune(struct catalog_entry *own)
{
	const struct settings s = {
		.interval_hours = 12, .changes_ms = 3 * DAY * 1000,
		.is_default_window = true,
	};
	const struct catalog local = { .entries = own, .count = 1 };
	const struct prune_plan_input in = {
		.settings = &s, .rules = &rules, .list = &bucket,
		.local = &local, .now = own->taken, .lacks_space = lacks_space,
	};
	struct prune_plan plan;
	struct err e = ERR_INIT;

	assert_int_equal(prune_plan_make(&plan, &in, &e), 0);
	shortens_window = plan.shortens_window;
	is_lost = prune_scope_is_lost(&plan.scope);
	bucket.count = 0;
	for (size_t i = 0; i < plan.count; i++)
		if (plan.entries[i].keep)
			memmove(&files[bucket.count++], &files[i],
			        sizeof(files[0]));
	prune_plan_clear(&plan);
}

static void insert(struct catalog *list, const struct catalog_entry *en)
{
	size_t at = list->count++;

	assert_true(at < FILES_MAX);
	for (; at > 0 && list->entries[at - 1].taken > en->taken; at--)
		list->entries[at] = list->entries[at - 1];
	list->entries[at] = *en;
}

/* All clusters have the same etcd cluster ID, and `mtime` is the true time. */
static void take(struct cluster *c, unsigned node)
{
	const int64_t time = now + 20 * (int64_t)node;
	struct catalog_entry en = {
		.kind = CATALOG_ARCHIVE, .ours = true,
		.verdict = VERDICT_VERIFIED,
		.cluster_id = 7, .kube_uid_crc = c->uid,
		.timeline = { c->series + node, 1 + c->restores },
		.origin = c->origin,
		.taken = time + c->skew_s[node], .mtime = time,
		.revision = c->revision, .raft_index = c->revision + 9,
		.keys = c->revision, .is_extra = is_extra,
	};

	(void)snprintf(en.node, sizeof(en.node), "m%u", node);
	name_make(en.name, en.taken, en.node, en.revision);
	insert(&bucket, &en);
	if (node == 1)
		originals[original_count++] = en;
	c->revision += 10;
	prune(&en);
}

static void run_rounds(struct cluster *c, unsigned rounds)
{
	while (rounds-- > 0) {
		now += 12 * HOUR;
		for (unsigned node = 0; node < NODES; node++)
			if (!c->is_down[node])
				take(c, node);
	}
}

static size_t count_since(const struct cluster *c, int64_t since)
{
	size_t n = 0;

	for (size_t i = 0; i < bucket.count; i++)
		n += files[i].timeline.series - c->series < NODES &&
		     files[i].mtime > since;
	return n;
}

static void rules_count_rounds(void **)
{
	struct cluster c = { .series = 10, .revision = 100 };

	rules = (struct retention_rules){ .count = 3 };
	run_rounds(&c, 7);
	assert_int_equal(bucket.count, 3 * NODES);
	rules = (struct retention_rules){ .daily = 4 };
	run_rounds(&c, 12);
	assert_int_equal(bucket.count, 4 * NODES);
	/* One node's wrong dates do not form rounds of their own. */
	c.skew_s[0] = 7 * HOUR;
	run_rounds(&c, 12);
	assert_true(bucket.count >= 4 * NODES);
	rules = (struct retention_rules){ .count = 3 };
	run_rounds(&c, 7);
	assert_int_equal(count_since(&c, now - 25 * HOUR), 3 * NODES);
}

static void lost_cluster_is_kept_after_it_is_outgrown(void **state)
{
	/* Far behind, nearly level, and ahead but another Kubernetes. */
	const struct cluster successors[] = {
		{ .series = 20, .revision = 10 },
		{ .series = 20, .revision = 180 },
		{ .series = 20, .revision = 900, .uid = 2 },
	};

	for (size_t i = 0; i < 3; i++) {
		struct cluster old = { 10, .revision = 100, .uid = 1 };
		struct cluster new = successors[i];

		(void)setup(state);
		run_rounds(&old, 4);
		run_rounds(&new, 40);
		assert_int_equal(count_since(&old, 0), 4 * NODES);
		assert_in_range(count_since(&new, 0), 7 * NODES, 8 * NODES);
		assert_int_equal(is_lost, i != 1);
	}
}

static void node_that_missed_the_loss_deletes_nothing(void **)
{
	struct cluster old = { .series = 10, .revision = 9000 };
	struct cluster new = { .series = 20, .revision = 10 };
	struct catalog_entry last;

	run_rounds(&old, 4);
	last = files[bucket.count - 1];
	run_rounds(&new, 1);
	rules = (struct retention_rules){ .count = 1 };
	prune(&last);
	assert_int_equal(count_since(&old, 0), 4 * NODES);
}

static void loss_is_reported_until_it_is_accepted(void **)
{
	struct cluster old = { .series = 10, .revision = 9000 };
	struct cluster new = { .series = 20, .revision = 10, .uid = 2 };

	run_rounds(&old, 2);
	run_rounds(&new, 1);
	new = (struct cluster){ .series = 30, .revision = 40, .uid = 3 };
	run_rounds(&new, 2);
	assert_true(is_lost);
	new.origin = TIMELINE_ACCEPTED;
	run_rounds(&new, 1);
	/* The nodes that recorded the acceptance are replaced. */
	new.origin = TIMELINE_UNKNOWN;
	new.series = 40;
	run_rounds(&new, 20);
	assert_false(is_lost);
	assert_int_equal(count_since(&old, 0), 2 * NODES);
}

static void unreadable_start_does_not_join_timelines(void **)
{
	struct cluster old = { .series = 10, .revision = 100 };
	struct cluster new = { .series = 20, .revision = 10 };

	run_rounds(&old, 1);
	run_rounds(&new, 20);
	for (size_t i = NODES; i < 2 * NODES; i++)
		files[i] = (struct catalog_entry){
			.name = "x.tar.zst", .kind = CATALOG_UNREADABLE,
			.taken = files[i].taken,
		};
	run_rounds(&new, 2);
	assert_int_equal(count_since(&old, 0), NODES);
}

static void one_wrong_clock_deletes_nothing(void **state)
{
	const int64_t skews[] = { 365 * DAY, 2 * DAY, 5 * HOUR,
	                          -365 * DAY, -2 * DAY, -20 * HOUR };

	for (size_t i = 0; i < 6 * NODES; i++) {
		struct cluster c = { .series = 10, .revision = 90000 };

		(void)setup(state);
		run_rounds(&c, 8);
		c.skew_s[i % NODES] = skews[i / NODES];
		for (int round = 0; round < 30; round++) {
			if (round == 15)
				c.skew_s[i % NODES] = 0;
			run_rounds(&c, 1);
			assert_int_equal(count_since(&c, now - 71 * HOUR),
			                 6 * NODES);
		}
		assert_int_equal(count_since(&c, START + 5 * DAY - 13 * HOUR),
		                 bucket.count);
	}
}

/* The nodes take turns in every order, and the cluster is young, as after a
 * restore. */
static void run_with_skew(int64_t skew_s, unsigned seed, size_t kept_rounds)
{
	struct cluster c = { .series = 10, .revision = 10 };

	for (size_t round = 1; round <= 20; round++) {
		const size_t promised = round < kept_rounds ? round
		                                            : kept_rounds;
		const unsigned first = (unsigned)rand_r(&seed) % NODES;

		c.skew_s[1] = round > 2 && round < 6 ? skew_s : 0;
		now += 12 * HOUR;
		for (unsigned i = 0; i < NODES; i++)
			take(&c, (first + i) % NODES);
		assert_int_equal(count_since(&c, now - HOUR - 12 * HOUR *
		                             (int64_t)(promised - 1)),
		                 promised * NODES);
	}
	/* Only the three misdated snapshots may stay. */
	assert_in_range(bucket.count, 0, kept_rounds * NODES + 3);
}

static void a_wrong_clock_neither_adds_nor_keeps_rounds(void **state)
{
	const int64_t skews[] = { -7 * HOUR, 7 * HOUR, -400 * DAY, 400 * DAY };

	for (unsigned i = 0; i < 80; i++) {
		(void)setup(state);
		rules.age_ms = 6 * HOUR * 1000;
		run_with_skew(skews[i % 4], i, 3);
		(void)setup(state);
		rules.age_ms = 42 * HOUR * 1000;
		run_with_skew(skews[i % 4], i, 4);
	}
}

/* A copy that was written again no longer shows when it first arrived. */
static void a_lone_snapshot_does_not_end_its_day(void **)
{
	struct cluster c = { .series = 10, .revision = 100 };

	rules = (struct retention_rules){ .daily = 3 };
	run_rounds(&c, 1);
	c.skew_s[1] = -7 * HOUR;
	run_rounds(&c, 1);
	files[NODES].mtime += 11 * HOUR;
	c.skew_s[1] = 0;
	run_rounds(&c, 3);
	assert_int_equal(files[NODES - 1].taken, START + 12 * HOUR + 40);
	run_rounds(&c, 2);
	assert_int_equal(bucket.count, 3 * NODES);
}

static void last_node_prunes_alone_but_not_after_a_jump(void **)
{
	struct cluster c = { .series = 10, .revision = 100 };

	run_rounds(&c, 8);
	c.is_down[1] = c.is_down[2] = true;
	run_rounds(&c, 8);
	assert_int_equal(bucket.count, 7);
	c.skew_s[0] = 365 * DAY;
	run_rounds(&c, 3);
	assert_int_equal(bucket.count, 10);
	run_rounds(&c, 5);
	assert_int_equal(bucket.count, 7);
}

/* Count the snapshots that node 1 would upload, if it still had them all.
 * After a restart, it no longer `remembers` that it has uploaded them. */
static size_t count_uploads(bool remembers)
{
	static struct catalog_entry merged[FILES_MAX];
	const struct settings s = { .interval_hours = 12 };
	const struct catalog local = { &originals[original_count - 1], 1 };
	struct catalog expected = { merged, bucket.count };
	const struct prune_plan_input in = {
		.settings = &s, .rules = &rules, .list = &expected,
		.local = &local, .now = local.entries->taken + 60,
	};
	struct prune_plan plan;
	struct err e = ERR_INIT;
	size_t n = 0;

	memcpy(merged, files, sizeof(files));
	for (size_t i = 0; i < original_count; i++) {
		originals[i].mtime = originals[i].taken;
		if (catalog_find(&bucket, originals[i].name) == NULL)
			insert(&expected, &originals[i]);
	}
	assert_int_equal(prune_plan_make(&plan, &in, &e), 0);
	for (size_t i = 0; i < original_count; i++)
		n += catalog_find(&bucket, originals[i].name) == NULL &&
		     prune_plan_wants_copy(&plan, &bucket, &originals[i]) &&
		     !(remembers &&
		       prune_plan_was_pruned(&plan, &bucket, &originals[i]));
	prune_plan_clear(&plan);
	return n;
}

static void pruned_copies_are_not_uploaded_again(void **state)
{
	const int64_t skews[] = { -400 * DAY, 400 * DAY, -100 * HOUR,
	                          100 * HOUR };

	for (size_t i = 0; i < 4; i++) {
		struct cluster c = { .series = 10, .revision = 90000 };

		(void)setup(state);
		rules.age_ms = 42 * HOUR * 1000;
		for (int round = 0; round < 20; round++) {
			c.skew_s[1] = round >= 3 && round < 6 ? skews[i] : 0;
			run_rounds(&c, 1);
			assert_int_equal(count_uploads(false), 0);
		}
	}
}

static void misdated_copies_are_replaced_until_they_expire(void **)
{
	struct cluster c = { .series = 10, .revision = 90000 };

	rules.age_ms = 42 * HOUR * 1000;
	run_rounds(&c, 6);
	c.skew_s[1] = -400 * DAY;
	run_rounds(&c, 1);
	c.skew_s[1] = 0;
	run_rounds(&c, 1);
	memmove(files, files + 1, --bucket.count * sizeof(files[0]));
	assert_int_equal(count_uploads(false), 1);
	/* An empty destination also gets those dated in the future. */
	c.skew_s[1] = -400 * DAY;
	run_rounds(&c, 1);
	bucket.count = 0;
	assert_int_equal(count_uploads(false), original_count);
}

static void a_node_that_misses_rounds_reports_no_loss(void **state)
{
	for (unsigned i = 0, seed = 1; i < 60; i++) {
		struct cluster c = { .series = 10, .revision = 90000 };

		(void)setup(state);
		rules = (struct retention_rules){ .count = 2 + i % 3 };
		run_rounds(&c, 1);
		for (int step = 0; step < 40; step++) {
			const unsigned node = (unsigned)rand_r(&seed) % NODES;

			now += 41;
			take(&c, node);
			assert_int_equal(count_uploads(true), 0);
			if (node != 1)
				continue;
			bucket.count--;         /* a real loss */
			assert_int_equal(count_uploads(true), 1);
			bucket.count++;
		}
	}
}

/* A reload can add a snapshot in the same second as a scheduled one. */
static void snapshots_of_one_second_are_pruned_together(void **state)
{
	for (unsigned i = 0, seed = 1; i < 200; i++) {
		struct cluster c = {
			.series = 10, .revision = 90000,
			.skew_s = { 0, -20, -40 },      /* no staggering */
		};

		(void)setup(state);
		rules = (struct retention_rules){ .count = 2 + i % 3 };
		run_rounds(&c, 1);
		for (int step = 0; step < 40; step++) {
			now += rand_r(&seed) % 2;
			take(&c, (unsigned)rand_r(&seed) % NODES);
			assert_int_equal(count_uploads(true), 0);
		}
	}
}

static size_t count_files(bool extra)
{
	size_t n = 0;

	for (size_t i = 0; i < bucket.count; i++)
		n += files[i].is_extra == extra;
	return n;
}

static void take_extras(struct cluster *c, unsigned count)
{
	for (is_extra = true; count > 0; count--) {
		now += HOUR / 6;
		take(c, 0);
	}
	is_extra = false;
}

static void extra_snapshots_expire_and_displace_none(void **)
{
	struct cluster c = { .series = 1, .uid = 1, .revision = 100 };

	rules = (struct retention_rules){ .count = 2, .hourly = 2 };
	run_rounds(&c, 3);
	take_extras(&c, 65);
	assert_int_equal(count_files(false), 2 * NODES);
	assert_int_equal(count_files(true), 4 + 10);
	files[bucket.count - 2].pinned = lacks_space = true;
	take_extras(&c, 1);
	assert_int_equal(count_files(false), 2 * NODES);
	assert_int_equal(count_files(true), 2);
	assert_false(shortens_window);
	prune(&files[bucket.count - 1]);
	assert_true(shortens_window);
	lacks_space = false;
	run_rounds(&c, 3);
	assert_int_equal(count_files(true), 1);
}

static void a_count_of_six_covers_the_default_window(void **)
{
	struct cluster c = { .series = 1, .uid = 1, .revision = 100 };
	const struct settings s = {
		.interval_hours = 12, .changes_ms = 3 * DAY * 1000,
		.is_default_window = true,
	};
	struct catalog_entry log = { .kind = CATALOG_HELPER };
	struct prune_plan_input in = {
		.settings = &s, .rules = &rules, .list = &bucket,
	};
	struct err e = ERR_INIT;
	struct prune_plan plan;

	rules = (struct retention_rules){ .count = 8 };
	run_rounds(&c, 8);
	name_make(log.name, START, "m0", 1);
	(void)strcat(log.name, NAME_CHANGES);
	insert(&bucket, &log);
	in.now = now;
	for (rules.count = 6; rules.count > 0; rules.count -= 3) {
		assert_int_equal(prune_plan_make(&plan, &in, &e), 0);
		assert_int_equal(plan.sum.kept,
		                 rules.count * NODES + (rules.count == 6));
		prune_plan_clear(&plan);
	}
}

static void a_replaced_timeline_keeps_its_last_extra(void **)
{
	struct cluster c = { .series = 1, .uid = 1, .revision = 100 };

	run_rounds(&c, 2);
	take_extras(&c, 5);
	c.restores++;
	c.revision = 110;
	run_rounds(&c, 4);
	assert_int_equal(count_files(true), 1);
	assert_int_equal(count_files(false), 6 * NODES);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, setup)
	const struct CMUnitTest tests[] = {
		TEST(rules_count_rounds),
		TEST(a_count_of_six_covers_the_default_window),
		TEST(a_replaced_timeline_keeps_its_last_extra),
		TEST(extra_snapshots_expire_and_displace_none),
		TEST(lost_cluster_is_kept_after_it_is_outgrown),
		TEST(node_that_missed_the_loss_deletes_nothing),
		TEST(loss_is_reported_until_it_is_accepted),
		TEST(unreadable_start_does_not_join_timelines),
		TEST(one_wrong_clock_deletes_nothing),
		TEST(a_wrong_clock_neither_adds_nor_keeps_rounds),
		TEST(a_lone_snapshot_does_not_end_its_day),
		TEST(last_node_prunes_alone_but_not_after_a_jump),
		TEST(pruned_copies_are_not_uploaded_again),
		TEST(misdated_copies_are_replaced_until_they_expire),
		TEST(a_node_that_misses_rounds_reports_no_loss),
		TEST(snapshots_of_one_second_are_pruned_together),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
