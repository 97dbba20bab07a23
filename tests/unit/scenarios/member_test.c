/* member_test.c - replacing, adding and removing etcd members never costs the
 * quorum or any data. */
#include "tests/unit/support/fake/checks.h"

#define REPLACE "member replace node1"

static struct world before;

/* ---- checks ---- */

static const char *keeps_quorum_and_old_data(void)
{
	if (!checks_has_data(&world.hosts[0], &before.hosts[0].data))
		return "the old data is lost";
	if (!checks_is_untouched(&before, 1, "etcd") ||
	    !checks_is_untouched(&before, 2, "etcd"))
		return "another member was stopped";
	return checks_cluster_serves();
}

static const char *is_replaced(void)
{
	if (world.hosts[0].data.member_id == before.hosts[0].data.member_id)
		return "the old member is still there";
	if (world_count_members(world_live_etcd()) != 3)
		return "etcd does not have three members";
	if (world_live_etcd()->alarm != 0)
		return "the old member's alarm still blocks writes";
	return checks_cluster_runs();
}

static const char *has_moved(void)
{
	if (world_count_members(world_live_etcd()) != 3)
		return "etcd does not have three members";
	if (world_object("/api/v1/nodes/node1") != NULL)
		return "the Node of the removed host remains";
	return checks_cluster_runs();
}

/* ---- member replace ---- */

static void a_replacement_survives_every_fault(void **)
{
	world_live_etcd()->alarm = world.hosts[0].data.member_id;
	before = world;
	scenario_options.invariant = keeps_quorum_and_old_data;
	scenario_explore(&(struct exploration){
		.command = REPLACE, .succeeded = is_replaced,
	});
}

/* Lose the response to each change, until it has taken effect. */
static void lose_next_change(struct host *, const char *)
{
	const struct etcd_member *m = &world_live_etcd()->members[0];

	if (m->id == before.hosts[0].data.member_id)
		scenario_options.fail_at = "member remove";
	else if (m->id == 0)
		scenario_options.fail_at = "member add";
	else if (m->learner)
		scenario_options.fail_at = "member promote";
}

static void a_lost_response_does_not_stop_a_replacement(void **)
{
	before = world;
	scenario_options.invariant = keeps_quorum_and_old_data;
	scenario_options.before_call = lose_next_change;
	scenario_options.fault = FAULT_LOST_RESPONSE;
	scenario_expect(REPLACE, 0, "has rejoined");
	scenario_assert(is_replaced);
}

static void a_replacement_survives_faults_under_kubeadm(void **)
{
	scenario_configure("ce ce ce w", "engine: kubeadm");
	scenario_expect(UP, 0, "the cluster is up");
	before = world;
	scenario_options.invariant = keeps_quorum_and_old_data;
	scenario_explore(&(struct exploration){
		.command = REPLACE, .succeeded = is_replaced,
		.call_stride = 3,
	});
}

static void replaces_a_member_on_a_reinstalled_host(void **)
{
	before = world;
	world.hosts[0] = (struct host){ .roles = before.hosts[0].roles };
	scenario_expect(REPLACE, 0, "has rejoined the cluster");
	assert_true(world_votes(world_live_etcd(), 0));
	assert_int_equal(world.hosts[0].data.hash, SCENARIO_LIVE_HASH);
}

static void keeps_a_member_that_the_quorum_needs(void **)
{
	world_crash(&world.hosts[2], "etcd");
	scenario_expect_no_change(REPLACE, EXIT_REFUSED, "quorum loss");
	world_crash(&world.hosts[0], "etcd");
	scenario_expect_no_change(REPLACE, EXIT_REFUSED, "cannot confirm");
}

static void begin_election(void)
{
	world.etcds[0].elected_at_ms = world_now_ms + 20000;
}

/* An election must not be mistaken for quorum loss, because the advice would
 * be to restore all members. */
static void a_replacement_waits_for_an_election(void **)
{
	before = world;
	world_crash(&world.hosts[0], "etcd");
	begin_election();
	scenario_expect(REPLACE, 0, "has rejoined");

	/* The member to be replaced has a vote in this election. */
	world = before;
	world_crash(&world.hosts[2], "etcd");
	begin_election();
	scenario_expect(REPLACE, EXIT_REFUSED, "only 1 of the 3");
}

/* Two of four members are half, but no majority. */
static void counts_the_majority_of_an_even_cluster(void **)
{
	scenario_configure("ce ce ce w e", "");
	scenario_expect(UP, 0, "the cluster is up");
	world_crash(&world.hosts[4], "etcd");
	scenario_expect_no_change(REPLACE, EXIT_REFUSED, "only 2 of the 4");
	scenario_expect("member replace node5", 0, "has rejoined");
}

static void refuses_a_host_that_is_not_a_reachable_member(void **)
{
	scenario_expect_no_change("member replace node4", 2, "the etcd role");
	scenario_expect_no_change("member replace node9", EXIT_MISSING,
	                          "not found");
	world.hosts[0].troubles = UNREACHABLE;
	scenario_expect_no_change(REPLACE, 1, "no route to host");
}

/* Make the host the only member of another cluster. */
static void split_off(int host, uint64_t revision)
{
	struct etcd *other = &world.etcds[1];

	other->id = 77;
	other->members[host].id = 78;
	world.hosts[host].data = (struct etcd_data){
		.cluster_id = 77, .member_id = 78, .revision = revision,
	};
}

static void refuses_to_join_a_split_brain(void **)
{
	split_off(2, 1);
	scenario_expect_no_change(REPLACE, EXIT_REFUSED, "split brain");
	scenario_expect("member replace node3", 0, "has rejoined");
	scenario_assert(checks_cluster_runs);
}

static void keeps_data_that_is_ahead_of_the_cluster(void **)
{
	split_off(0, 9000);
	world.etcds[1].members[5].id = 79;      /* so it has no leader */
	scenario_expect_no_change(REPLACE, EXIT_REFUSED, "ahead of");
}

static void a_failed_step_does_not_lead_to_the_next(void **)
{
	before = world;
	scenario_options.fail_at = "/etcd/stop";
	scenario_expect(REPLACE, 1, "192.0.2.1");
	assert_int_equal(world_live_etcd()->members[0].id,
	                 before.hosts[0].data.member_id);

	world = before;
	scenario_options.fail_at = "\"aside\"";
	scenario_expect(REPLACE, 1, "192.0.2.1");
	assert_int_equal(world_count_members(world_live_etcd()), 2);
}

/* Two of the four remaining members are no majority. */
static void a_removal_needs_more_than_half_of_the_rest(void **)
{
	scenario_configure("ce ce ce w e e", "");
	scenario_expect(UP, 0, "the cluster is up");
	for (int i = 4; i < 6; i++) {
		world.hosts[i].troubles = ETCD_CRASHES;
		world_crash(&world.hosts[i], "etcd");
	}
	scenario_configure("c ce ce w e e", "");
	scenario_expect(UP, EXIT_REFUSED, "of the 4 remaining ones only 2");
	assert_int_equal(world_count_members(world_live_etcd()), 5);
}

static void reports_a_learner_that_fails(void **)
{
	scenario_options.invariant = checks_cluster_serves;
	world.hosts[0].troubles = ETCD_CRASHES;
	scenario_expect(REPLACE, 1, "exits right after starting");
	world.hosts[0].troubles = LEARNER_STAYS_BEHIND;
	scenario_expect(REPLACE, EXIT_REFUSED, "cannot promote");
}

/* A learner has no vote, and etcd allows only one. */
static void removes_an_abandoned_learner_but_no_other_alarm(void **)
{
	struct etcd *etcd = world_live_etcd();

	etcd->members[5] = (struct etcd_member){ .id = 9, .learner = true };
	etcd->alarm = etcd->members[1].id;
	scenario_expect(REPLACE, 0, "has rejoined");
	assert_int_equal(world_count_members(etcd), 3);
	assert_int_equal(etcd->alarm, etcd->members[1].id);
}

static void up_reports_a_member_of_another_cluster(void **)
{
	split_off(2, 1);
	scenario_expect(UP, EXIT_REFUSED, "belong to different clusters");
}

/* ---- members that cluster.yml adds or removes ---- */

static void moving_a_member_survives_faults(void **)
{
	scenario_configure("- ce ce w ce", "");
	scenario_options.invariant = checks_cluster_serves;
	scenario_explore(&(struct exploration){
		.command = UP, .succeeded = has_moved,
		.call_stride = 19, .recovery_stride = 11,
	});
	assert_int_equal(world_live_etcd()->elections, 0);
	assert_null(world_running(&world.hosts[0], "kubelet"));
	assert_null(world_file(&world.hosts[0],
	                       "/etc/kubernetes/ssl/kube-ca.pem"));
}

static void up_finishes_an_interrupted_join(void **)
{
	scenario_configure("ce ce ce w e", "");
	scenario_options.invariant = checks_cluster_serves;
	scenario_options.kill_after = "member add";
	assert_int_equal(scenario_run(UP), SCENARIO_KILLED);
	scenario_options.kill_after = "/etcd/start";
	assert_int_equal(scenario_run(UP), SCENARIO_KILLED);
	scenario_expect(UP, 0, "the cluster is up");
	scenario_assert(checks_cluster_runs);
}

static void replaces_a_lost_host(void **)
{
	checks_power_off(&world.hosts[0]);
	scenario_configure("- ce ce w ce", "");
	scenario_options.invariant = checks_cluster_serves;
	scenario_expect(UP, 0, "unreachable and was not cleaned");
	scenario_assert(has_moved);
}

static void keeps_members_while_the_rest_has_no_quorum(void **)
{
	world.hosts[2].troubles = ETCD_CRASHES;
	world_crash(&world.hosts[2], "etcd");
	scenario_configure("c ce ce w", "");
	scenario_options.invariant = checks_cluster_serves;
	scenario_expect(UP, EXIT_REFUSED, "removal would cause quorum loss");
	assert_int_equal(world_count_members(world_live_etcd()), 3);
}

static void a_host_that_loses_the_role_keeps_its_data(void **)
{
	scenario_configure("c ce ce w", "");
	scenario_expect(UP, 0, "removing the member");
	scenario_assert(checks_cluster_runs);
	assert_int_equal(world_count_members(world_live_etcd()), 2);
	assert_int_equal(world.hosts[0].data.hash, SCENARIO_LIVE_HASH);
}

static void stale_data_does_not_replace_the_members(void **)
{
	world.hosts[4].data = (struct etcd_data){
		.cluster_id = 77, .member_id = 78, .revision = 1,
	};
	scenario_configure("c c c w e", "");
	scenario_expect(UP, EXIT_REFUSED, "continuing would lose all of it");
	assert_null(world_container(&world.hosts[4], "etcd"));
}

static void never_starts_an_empty_etcd(void **)
{
	scenario_configure("c c c w e", "");
	scenario_expect(UP, EXIT_REFUSED, "continuing would lose all of it");
	assert_null(world_running(&world.hosts[4], "etcd"));

	for (int i = 0; i < 3; i++)
		checks_power_off(&world.hosts[i]);
	scenario_configure("- - - w ce", "");
	scenario_expect(UP, EXIT_REFUSED, "continuing would lose all of it");
	assert_null(world_running(&world.hosts[4], "etcd"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCENARIO(replaces_a_member_on_a_reinstalled_host),
		SCENARIO(keeps_a_member_that_the_quorum_needs),
		SCENARIO(a_replacement_waits_for_an_election),
		SCENARIO(counts_the_majority_of_an_even_cluster),
		SCENARIO(refuses_a_host_that_is_not_a_reachable_member),
		SCENARIO(refuses_to_join_a_split_brain),
		SCENARIO(keeps_data_that_is_ahead_of_the_cluster),
		SCENARIO(a_failed_step_does_not_lead_to_the_next),
		SCENARIO(a_removal_needs_more_than_half_of_the_rest),
		SCENARIO(reports_a_learner_that_fails),
		SCENARIO(removes_an_abandoned_learner_but_no_other_alarm),
		SCENARIO(up_reports_a_member_of_another_cluster),
		SCENARIO(up_finishes_an_interrupted_join),
		SCENARIO(replaces_a_lost_host),
		SCENARIO(keeps_members_while_the_rest_has_no_quorum),
		SCENARIO(a_host_that_loses_the_role_keeps_its_data),
		SCENARIO(stale_data_does_not_replace_the_members),
		SCENARIO(never_starts_an_empty_etcd),
		SCENARIO(a_lost_response_does_not_stop_a_replacement),
		SCENARIO(a_replacement_survives_every_fault),
		SCENARIO(a_replacement_survives_faults_under_kubeadm),
		SCENARIO(moving_a_member_survives_faults),
	};

	return cmocka_run_group_tests(tests, scenario_setup, scenario_teardown);
}
