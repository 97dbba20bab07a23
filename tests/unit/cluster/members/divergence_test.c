/* divergence_test.c - tests of detecting diverged and foreign members. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "cluster/members/divergence.h"

/* Three members of one cluster at the same revision; the first is the
 * leader. */
static void three(struct divergence_one of[3])
{
	for (size_t i = 0; i < 3; i++)
		of[i] = (struct divergence_one){
			.answers = true,
			.is = { .cluster_id = 9, .member_id = i + 1,
			        .leader_id = 1, .revision = 500,
			        .raft_applied = 70 },
			.hash = { .revision = 500, .hash = 7 },
			.had = { .applied = 69, .revision = 499 },
		};
}

static void expect(const struct divergence_one of[3], enum divergence_data a,
                   enum divergence_data b, enum divergence_data c)
{
	assert_int_equal(of[0].data, a);
	assert_int_equal(of[1].data, b);
	assert_int_equal(of[2].data, c);
}

static void majority_hash_wins(void **)
{
	struct divergence_one of[3];

	three(of);
	assert_true(divergence_compare_hashes(of, 3, 500));
	expect(of, DIVERGENCE_SAME, DIVERGENCE_SAME, DIVERGENCE_SAME);
	of[0].hash.hash = 8;
	assert_true(divergence_compare_hashes(of, 3, 500));
	expect(of, DIVERGENCE_DIFFERENT, DIVERGENCE_SAME, DIVERGENCE_SAME);
}

static void leader_breaks_a_tie(void **)
{
	struct divergence_one of[3];

	three(of);
	of[1].hash.hash = 8;
	of[2].answers = false;
	assert_true(divergence_compare_hashes(of, 3, 500));
	expect(of, DIVERGENCE_SAME, DIVERGENCE_DIFFERENT, DIVERGENCE_UNKNOWN);
}

static void other_revisions_are_inconclusive(void **)
{
	struct divergence_one of[3];

	three(of);
	of[1].hash = (struct etcd_maintenance_hash){ .revision = 501,
	                                             .hash = 8 };
	assert_false(divergence_compare_hashes(of, 3, 0));
	expect(of, DIVERGENCE_SAME, DIVERGENCE_UNKNOWN, DIVERGENCE_SAME);
	of[1].hash.compact_revision = 3;
	assert_false(divergence_compare_hashes(of, 3, 500));
	expect(of, DIVERGENCE_SAME, DIVERGENCE_UNKNOWN, DIVERGENCE_SAME);
}

/* Members with large databases are not asked for a hash. */
static void compaction_hashes_show_divergence(void **)
{
	struct divergence_one of[3];

	three(of);
	for (size_t i = 0; i < 3; i++) {
		of[i].kept[0] = (struct etcd_compaction){ 400, 300, 7 };
		of[i].kept[1] = (struct etcd_compaction){ 300, 200, 6 };
		of[i].kept_count = 2;
	}
	assert_true(divergence_compare_compactions(of, 3));
	expect(of, DIVERGENCE_SAME, DIVERGENCE_SAME, DIVERGENCE_SAME);
	of[2].kept[0].hash = 8;
	assert_true(divergence_compare_compactions(of, 3));
	expect(of, DIVERGENCE_SAME, DIVERGENCE_SAME, DIVERGENCE_DIFFERENT);
	/* A restarted member has no recorded compactions. */
	three(of);
	of[0].kept[0] = of[1].kept[0] = (struct etcd_compaction){ 400, 300, 7 };
	of[0].kept_count = of[1].kept_count = 1;
	assert_false(divergence_compare_compactions(of, 3));
	expect(of, DIVERGENCE_SAME, DIVERGENCE_SAME, DIVERGENCE_UNKNOWN);
	three(of);
	assert_false(divergence_compare_compactions(of, 3));
	expect(of, DIVERGENCE_UNKNOWN, DIVERGENCE_UNKNOWN, DIVERGENCE_UNKNOWN);
}

/* The member started with an empty directory and applied all later entries. */
static void lost_revisions_are_divergence(void **)
{
	struct divergence_one of[3];

	three(of);
	of[1].hash.revision = 0;
	of[1].is.revision = 34;
	assert_false(divergence_compare_hashes(of, 3, 500));
	divergence_compare_revisions(of, 3);
	expect(of, DIVERGENCE_SAME, DIVERGENCE_DIFFERENT, DIVERGENCE_SAME);
}

static void lag_is_not_divergence(void **)
{
	struct divergence_one of[3];

	three(of);
	of[1].hash.revision = 0;
	of[1].is.revision = 34;
	of[1].is.raft_applied = 12;
	of[1].had.revision = 30;
	of[1].had.applied = 10;
	assert_false(divergence_compare_hashes(of, 3, 500));
	divergence_compare_revisions(of, 3);
	expect(of, DIVERGENCE_SAME, DIVERGENCE_UNKNOWN, DIVERGENCE_SAME);
}

static void old_member_is_foreign(void **)
{
	struct divergence_one of[3];

	three(of);
	of[2].is.cluster_id = 5;
	of[2].is.leader_id = 0;
	of[2].hash.hash = 8;
	divergence_find_foreign(of, 3);
	assert_true(divergence_compare_hashes(of, 3, 500));
	expect(of, DIVERGENCE_SAME, DIVERGENCE_SAME, DIVERGENCE_FOREIGN);
}

/* The member lost its data and had only itself in --initial-cluster. */
static void a_member_that_leads_its_own_cluster_is_foreign(void **)
{
	struct divergence_one of[3];

	for (size_t i = 0; i < 3; i++) {
		three(of);
		of[i].is.cluster_id = 5;
		of[i].is.leader_id = of[i].is.member_id;
		divergence_find_foreign(of, 3);
		for (size_t k = 0; k < 3; k++)
			assert_int_equal(of[k].data == DIVERGENCE_FOREIGN,
			                 k == i);
		assert_int_equal(divergence_find_rival(of, 3, (i + 1) % 3), i);
		assert_int_equal(divergence_find_rival(of, 3, i), 3);
	}
}

/* Two old members come back after a restore on the third, and elect a leader.
 */
static void the_restored_cluster_is_the_live_one(void **)
{
	struct divergence_one of[3];

	three(of);
	of[2].is.cluster_id = 5;
	of[2].is.leader_id = 99;
	of[2].is.revision = 1000000400;
	divergence_find_foreign(of, 3);
	expect(of, DIVERGENCE_FOREIGN, DIVERGENCE_FOREIGN, DIVERGENCE_UNKNOWN);
}

static void a_survivor_does_not_join_an_empty_cluster(void **)
{
	struct divergence_one of[3];

	three(of);
	assert_int_equal(divergence_find_ahead(of, 3), 3);
	of[0].is.cluster_id = 5;
	of[0].is.revision = 20;
	of[1].is.leader_id = 0;
	of[2].answers = false;
	assert_int_equal(divergence_find_ahead(of, 3), 1);
}

static void two_leaders_of_one_cluster_id_are_noticed(void **)
{
	struct divergence_one of[3];

	three(of);
	assert_false(divergence_have_two_leaders(of, 3, 1));
	of[0].is.leader_id = 99;
	assert_true(divergence_have_two_leaders(of, 3, 1));
	assert_false(divergence_have_two_leaders(of, 3, 0));
}

/* The hashes are of revision 480, which all three have in common. */
static void equal_hashes_do_not_hide_lost_revisions(void **)
{
	struct divergence_one of[3];

	three(of);
	of[0].is.revision = of[0].had.revision = 480;
	assert_true(divergence_compare_hashes(of, 3, 480));
	divergence_compare_revisions(of, 3);
	expect(of, DIVERGENCE_DIFFERENT, DIVERGENCE_SAME, DIVERGENCE_SAME);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(majority_hash_wins),
		cmocka_unit_test(leader_breaks_a_tie),
		cmocka_unit_test(other_revisions_are_inconclusive),
		cmocka_unit_test(compaction_hashes_show_divergence),
		cmocka_unit_test(lost_revisions_are_divergence),
		cmocka_unit_test(lag_is_not_divergence),
		cmocka_unit_test(old_member_is_foreign),
		cmocka_unit_test(the_restored_cluster_is_the_live_one),
		cmocka_unit_test(a_survivor_does_not_join_an_empty_cluster),
		cmocka_unit_test(two_leaders_of_one_cluster_id_are_noticed),
		cmocka_unit_test(
			a_member_that_leads_its_own_cluster_is_foreign),
		cmocka_unit_test(equal_hashes_do_not_hide_lost_revisions),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
