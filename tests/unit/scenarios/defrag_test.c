/* defrag_test.c - `lifeboat defrag` and `cluster up` with a full etcd. */
#include "tests/unit/support/fake/checks.h"

static void fill(void)
{
	world_live_etcd()->no_space = true;
	for (int i = 0; i < 3; i++)
		world.hosts[i].db_size = ETCD_QUOTA;
}

static const char *keeps_the_order(void)
{
	const struct etcd *c = world_live_etcd();
	unsigned snapshots = 0, full = 0;

	for (int i = 0; i < 3; i++) {
		snapshots += world.hosts[i].snapshots_taken;
		full += world.hosts[i].db_size == ETCD_QUOTA;
	}
	if (c->compacted && snapshots == 0)
		return "the history was compacted without a snapshot";
	if (full > 0 && world.hosts[c->leader].db_size < ETCD_QUOTA)
		return "the leader was defragmented before a follower";
	if (full > 0 && !c->no_space)
		return "the alarm was disarmed while a member is full";
	return checks_cluster_serves();
}

static const char *accepts_writes(void)
{
	return world_live_etcd()->no_space ? "the alarm remains" : NULL;
}

static void defrag_survives_every_fault(void **)
{
	fill();
	for (int i = 0; i < 3; i++)
		world.hosts[i].snapshots_taken = 0;
	scenario_options.invariant = keeps_the_order;
	scenario_explore(&(struct exploration){
		.command = "defrag", .succeeded = accepts_writes,
		.call_stride = 2,
	});
}

static void a_dry_run_changes_nothing(void **)
{
	fill();
	scenario_expect_no_change("defrag --dry-run", 0, "would be disarmed");
	assert_true(world_live_etcd()->no_space);
	assert_false(world_live_etcd()->compacted);
	assert_int_equal(world.hosts[1].db_size, ETCD_QUOTA);
}

static void refuses_while_a_member_is_down(void **)
{
	fill();
	world_crash(&world.hosts[2], "etcd");
	scenario_expect("defrag", EXIT_REFUSED, "must be healthy");
	assert_false(world_live_etcd()->compacted);
}

static void refuses_while_a_disk_is_full(void **)
{
	fill();
	world.hosts[2].troubles |= DISK_FULL;
	scenario_expect("defrag --skip-snapshot", EXIT_REFUSED,
	                "not enough disk space to defragment 192.0.2.3");
	assert_false(world_live_etcd()->compacted);
	world.hosts[2].troubles = 0;
	scenario_expect("defrag", 0, "etcd is defragmented");
}

static void crash_after_defragmenting(struct host *, const char *)
{
	if (world.hosts[1].db_size < ETCD_QUOTA &&
	    world_is_healthy(&world.hosts[1], "etcd"))
		world_crash(&world.hosts[1], "etcd");
}

static void stops_if_a_member_does_not_recover(void **)
{
	fill();
	scenario_options.before_call = crash_after_defragmenting;
	scenario_expect("defrag", 1, "not healthy after defragmenting");
	assert_int_equal(world.hosts[0].db_size, ETCD_QUOTA);
	assert_int_equal(world.hosts[2].db_size, ETCD_QUOTA);
}

static void repeats_a_failed_compaction(void **)
{
	fill();
	scenario_options.fail_at = "compact";
	scenario_expect("defrag", 0, "etcd is defragmented");
}

static void needs_one_snapshot(void **)
{
	fill();
	for (int i = 0; i < 3; i++)
		world.hosts[i].troubles |= SNAPSHOT_FAILS;
	assert_int_not_equal(scenario_run("defrag"), 0);
	assert_null(checks_output_has("no host could take a snapshot"));
	assert_false(world_live_etcd()->compacted);
	world.hosts[1].troubles = 0;
	scenario_expect("defrag", 0, "etcd is defragmented");
}

static void up_names_the_alarm_after_raising_the_quota(void **)
{
	fill();
	scenario_configure("ce ce ce w", "services: {etcd: {extra_args: "
	                   "{quota-backend-bytes: 8000000000}}}");
	scenario_expect(UP, EXIT_REFUSED, "NOSPACE alarm");
	assert_int_equal(checks_count_with("etcd", "8000000000"), 3);
	scenario_expect("defrag", 0, "etcd is defragmented");
	scenario_expect(UP, 0, "the cluster is up");
}

static void status_warns_before_the_quota(void **)
{
	world.hosts[1].db_size = ETCD_QUOTA / 10 * 9;
	scenario_expect("status", 1, "192.0.2.2: etcd is nearly full: ");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCENARIO(defrag_survives_every_fault),
		SCENARIO(a_dry_run_changes_nothing),
		SCENARIO(refuses_while_a_member_is_down),
		SCENARIO(refuses_while_a_disk_is_full),
		SCENARIO(stops_if_a_member_does_not_recover),
		SCENARIO(repeats_a_failed_compaction),
		SCENARIO(needs_one_snapshot),
		SCENARIO(up_names_the_alarm_after_raising_the_quota),
		SCENARIO(status_warns_before_the_quota),
	};

	return cmocka_run_group_tests(tests, scenario_setup, scenario_teardown);
}
