/* unmanaged_test.c - commands with --ssh leave the hosts' configuration as it
 * was, wherever they fail or are killed. */
#include <stdlib.h>

#include "tests/unit/support/fake/checks.h"
#include "util/base/wait.h"

#define SSH " --ssh 192.0.2.1,192.0.2.2,192.0.2.3,192.0.2.4"
/* The sample has the members of another cluster. */
#define SAMPLE "restore cluster ./sample.db --other-cluster"
#define RESTORE SAMPLE SSH
#define ABORT "restore cluster --abort" SSH
#define REPLACE "member replace node1" SSH

static struct world before;

/* ---- checks ---- */

static const char *keeps_old_data(void)
{
	for (int i = 0; i < 3; i++)
		if (!checks_has_data(&world.hosts[i], &before.hosts[i].data))
			return "the old data is lost";
	for (struct host *h = world.hosts; h < world.hosts + 3; h++)
		if (h->stages_files && world_kubeadm(h, "etcd")->live.runs &&
		    h->has_restored_files ==
		    (h->data.hash == SCENARIO_LIVE_HASH))
			return "etcd runs with the files of other data";
	return NULL;
}

static const char *is_configured_as_before(void)
{
	for (int i = 0; i < 4; i++) {
		const struct host *h = &world.hosts[i];

		for (int k = 0; k < KUBEADM_COMPONENTS; k++)
			if (h->kubeadm[k].hidden ||
			    h->kubeadm[k].live.config !=
			    before.hosts[i].kubeadm[k].live.config)
				return "a manifest is hidden or changed";
		for (int k = 0; k < FILES; k++)
			if (h->files[k].data != before.hosts[i].files[k].data)
				return "a file was changed";
	}
	return NULL;
}

static const char *runs_as_before(void)
{
	const char *problem = is_configured_as_before();

	return problem != NULL ? problem : checks_cluster_runs();
}

static const char *is_restored(void)
{
	for (int i = 0; i < 3; i++) {
		if (world.hosts[i].data.hash == SCENARIO_LIVE_HASH)
			return "a member still has the old data";
		if (world.hosts[i].snapshots_taken ==
		    before.hosts[i].snapshots_taken)
			return "the restored cluster has no snapshot";
	}
	if (checks_is_untouched(&before, 3, "kubelet"))
		return "the worker's kubelet was not restarted";
	return runs_as_before();
}

static const char *is_rolled_back(void)
{
	for (int i = 0; i < 3; i++)
		if (world.hosts[i].data.hash != SCENARIO_LIVE_HASH)
			return "a member does not have the old data";
	return runs_as_before();
}

static const char *resume_or_abort(void)
{
	static struct world interrupted;
	const uint64_t writes = checks_restore_replaces_data() ? 0
	                        : world_served_writes();
	int exit_code;

	interrupted = world;
	scenario_expect(RESTORE, 0, "the cluster is restored to revision 8");
	scenario_assert(is_restored);
	if ((writes & ~world_served_writes()) != 0)
		return "the resume has discarded a write";

	world = interrupted;
	exit_code = scenario_run(ABORT);
	if (exit_code == EXIT_REFUSED)
		return checks_output_has("the data is restored");
	if (exit_code == EXIT_MISSING &&
	    world.hosts[0].data.hash != SCENARIO_LIVE_HASH)
		return is_configured_as_before();
	if (exit_code != 0 && exit_code != EXIT_MISSING)
		return "--abort fails";
	return is_rolled_back();
}

static const char *is_replaced(void)
{
	if (world.hosts[0].data.member_id == before.hosts[0].data.member_id)
		return "the old member is still there";
	if (checks_is_untouched(&before, 0, "kube-apiserver"))
		return "the host's API server was not restarted";
	return runs_as_before();
}

static int setup(void **state)
{
	if (scenario_setup(state) != 0)
		return -1;
	scenario_configure("ce ce ce w", "engine: kubeadm");
	scenario_expect(UP, 0, "the cluster is up");
	world.cluster_yml = world.state_file = NULL;
	world.lock_quorum = 1;
	scenario_save();
	return 0;
}

static int reset(void **state)
{
	(void)scenario_reset(state);
	before = world;
	scenario_options.invariant = keeps_old_data;
	return 0;
}

static void kill_restore_after(const char *call)
{
	scenario_options.kill_after = call;
	assert_int_equal(scenario_run(RESTORE), SCENARIO_KILLED);
}

/* ---- restoring ---- */

static void a_restore_survives_faults(void **)
{
	for (int i = 0; i < 3; i++)
		world.hosts[i].stages_files = true;
	scenario_explore(&(struct exploration){
		.command = RESTORE, .succeeded = is_restored,
		.replaces_data = checks_restore_replaces_data,
		.is_complete = checks_restore_is_complete,
		.recover = resume_or_abort,
		.call_stride = 11, .recovery_stride = 13,
	});
}

static void a_rollback_survives_faults(void **)
{
	kill_restore_after("\"start\",\"kube-apiserver\"");
	assert_true(world_write() != 0);
	scenario_explore(&(struct exploration){
		.command = ABORT, .succeeded = is_rolled_back,
		.replaces_data = checks_abort_replaces_data,
		.recover = resume_or_abort,
		.call_stride = 11, .recovery_stride = 13,
	});
}

static void load_rbac(struct host *h, const char *what)
{
	if (strstr(what, "\"start\",\"kube-apiserver\"") != NULL)
		h->troubles |= API_LOADS_RBAC;
}

static void services_keep_their_pods(void **)
{
	scenario_options.invariant = checks_controllers_started_last;
	scenario_options.before_call = load_rbac;
	scenario_expect(RESTORE, 0, "the cluster is restored");
	assert_non_null(checks_output_has("may be stale"));
}

static void a_rollback_restarts_the_api_servers(void **)
{
	static struct world interrupted;

	kill_restore_after("\"start\",\"kube-scheduler\"");
	interrupted = world;
	scenario_expect(ABORT, 0, "rolled back");
	for (int i = 0; i < 3; i++)
		assert_false(checks_is_untouched(&interrupted, i,
		                                 "kube-apiserver"));
	scenario_expect_no_change(ABORT, EXIT_MISSING, "no interrupted");
}

static void forbid_control_plane_at_swap(struct host *, const char *what)
{
	for (int i = 1; checks_control_plane[i] != NULL; i++)
		if (strstr(what, "\"back\"") != NULL &&
		    world_count_healthy(checks_control_plane[i]) > 0)
			world_violate("%s runs during the rollback",
			              checks_control_plane[i]);
}

static void a_rollback_stops_the_control_plane_first(void **)
{
	kill_restore_after("\"start\",\"kube-scheduler\"");
	scenario_options.before_call = forbid_control_plane_at_swap;
	scenario_expect(ABORT, 0, "restart kubelet' on any nodes");
	scenario_assert(is_rolled_back);
}

static void half_a_rollback_can_be_completed_or_reversed(void **)
{
	static struct world interrupted;

	kill_restore_after("\"start\",\"kube-scheduler\"");
	assert_true(world_write() != 0);
	scenario_options.fail_at = "\"back\"";
	scenario_expect(ABORT, 1, "run the command again");
	assert_null(world_running(&world.hosts[0], "etcd"));
	assert_null(world_running(&world.hosts[0], "kube-apiserver"));

	interrupted = world;
	scenario_expect(ABORT, 0, "rolled back");
	scenario_assert(is_rolled_back);
	world = interrupted;
	scenario_expect(RESTORE, 0, "is restored");
	scenario_assert(is_restored);
	assert_int_equal(world_served_writes(), world.writes);
}

static void lose_the_worker(struct host *h, const char *what)
{
	if (world_number(h) == 3 && strstr(what, "\"start\"") != NULL) {
		scenario_options.fault = FAULT_HOST_LOST;
		scenario_options.fail_at = "\"start\"";
	}
}

static void a_rollback_that_fails_on_a_worker_can_be_repeated(void **)
{
	kill_restore_after("\"forth\"");
	scenario_options.before_call = lose_the_worker;
	scenario_expect(ABORT, 1, "run the command again");
	scenario_options.before_call = NULL;
	scenario_expect(ABORT, 0, "rolled back");
	scenario_assert(is_rolled_back);
}

static void crash_scheduler(struct host *h, const char *)
{
	if (h->data.hash != SCENARIO_LIVE_HASH)
		world_kubeadm(h, "kube-scheduler")->live.runs = false;
}

static void resumes_after_a_scheduler_did_not_start(void **)
{
	scenario_options.before_call = crash_scheduler;
	scenario_expect(RESTORE, 1, "kube-scheduler has not started");
	assert_true(world_write() != 0);
	scenario_options.before_call = NULL;
	scenario_expect(RESTORE, 0, "is restored");
	scenario_assert(is_restored);
	assert_int_equal(world_served_writes(), world.writes);
}

static void a_rollback_without_quorum_puts_all_manifests_back(void **)
{
	kill_restore_after("\"forth\"");
	world.hosts[1].troubles = world.hosts[2].troubles = ETCD_CRASHES;
	scenario_expect(ABORT, 0, "no quorum with the old data");
	scenario_assert(is_configured_as_before);
}

static void a_rollback_does_not_wait_for_an_impossible_quorum(void **)
{
	int64_t began_ms;

	kill_restore_after("\"forth\"");
	world.hosts[0].troubles = world.hosts[1].troubles = ETCD_CRASHES;
	world.hosts[2].troubles = ETCD_AWAITS_QUORUM;
	began_ms = world_now_ms;
	scenario_expect(ABORT, 0, "no quorum with the old data");
	assert_true(world_now_ms - began_ms < wait_ms(WAIT_ETCD));
}

static void abort_starts_components_whose_restore_is_gone(void **)
{
	kill_restore_after("\"stop\",\"etcd\"");
	scenario_expect("restore cluster ./missing.db" SSH, EXIT_MISSING,
	                "--abort' starts them");
	scenario_expect(ABORT, 0, "components were started");
	scenario_assert(is_rolled_back);
}

static void lost_members_must_be_named_and_down(void **)
{
#define ONE SAMPLE " --ssh 192.0.2.1"
#define LOST " --lost etcd-node2,192.0.2.3"
	scenario_expect_no_change(ONE, EXIT_REFUSED, "member 'etcd-node2'");
	scenario_expect_no_change(ONE LOST, EXIT_REFUSED,
	                          "accepts connections");
	checks_power_off(&world.hosts[1]);
	checks_power_off(&world.hosts[2]);
	scenario_expect_no_change(RESTORE, 1, "from --ssh to --lost");
	scenario_expect(ONE LOST, 0, "run 'kubeadm reset' there");
	assert_null(checks_output_has("1 of its 3 members; to replace"));
	assert_int_equal(world_count_members(world_live_etcd()), 1);
}

static void an_earlier_state_needs_the_workers(void **)
{
#define CONTROL SAMPLE " --ssh 192.0.2.1,192.0.2.2,192.0.2.3"
	scenario_expect(CONTROL " --dry-run", 0, "add them to --ssh");
	scenario_expect(CONTROL, 0, "then recreate the Pods");
	world = before;
	scenario_expect(RESTORE, 0, "is restored");
	assert_non_null(checks_output_has("discarded values"));
}

static void a_host_lost_during_the_restore_stays_a_member(void **)
{
	struct host third;

	kill_restore_after("\"start\",\"kube-scheduler\"");
	third = world.hosts[2];
	checks_power_off(&world.hosts[2]);
	scenario_expect(ONE ",192.0.2.2 --lost 192.0.2.3", 0,
	                "still counts towards quorum");
	world.hosts[2] = third;
	scenario_expect("restore cluster" SSH, 0, "is restored");
	scenario_assert(is_restored);
}

static void the_undo_command_names_the_same_hosts(void **)
{
	checks_give_own_backups("6c1e28a/changes");
	before = world;
	checks_power_off(&world.hosts[1]);
	checks_power_off(&world.hosts[2]);
	scenario_expect(ONE LOST, 0, "--ssh 192.0.2.1" LOST " --timeline");
	/* These samples also have the members of another cluster. */
	scenario_expect(world_text("%s --other-cluster", checks_undo_command()),
	                0, "restored to revision 32;");
}

static void refuses_components_that_could_not_start_again(void **)
{
	const int64_t now_ms = world_now_ms;

	world.hosts[1].troubles = FORCES_NEW_CLUSTER;
	scenario_expect_no_change(RESTORE, EXIT_REFUSED, "force-new-cluster");
	world.hosts[1].troubles = USES_SWAP;
	scenario_expect_no_change(RESTORE, EXIT_REFUSED, "uses swap");
	world.hosts[1].troubles = 0;
	world_now_ms += INT64_C(20) * 365 * 86400 * 1000;
	scenario_expect_no_change(RESTORE, EXIT_REFUSED, "ca.crt' expired");
	world_now_ms = now_ms;
	world.hosts[3].troubles = USES_SWAP;
	scenario_expect(RESTORE, 0, "a worker may stay NotReady");
}

static void refuses_to_leave_an_api_server_running(void **)
{
	world.hosts[1].troubles = API_USES_REMOTE_ETCD;
	world.hosts[4].troubles = API_USES_REMOTE_ETCD;
	scenario_expect_no_change(RESTORE, EXIT_REFUSED,
	                          "the API server at 192.0.2.5");
	scenario_expect(RESTORE " --lost 192.0.2.5", 0, "is restored");
}

static void every_api_server_needs_the_key_for_secrets(void **)
{
#define SECRET "restore cluster ./secret.db --other-cluster" SSH
	scenario_write_secret();
	world.hosts[0].encryption = SCENARIO_KEYS("M");
	world.hosts[1].encryption = SCENARIO_KEYS("M");
	scenario_expect_no_change(SECRET, EXIT_REFUSED,
	                          "on 192.0.2.3 cannot decrypt 1 value");
	world.hosts[2].encryption = SCENARIO_KEYS("N");
	scenario_expect_no_change(SECRET " --dry-run", EXIT_REFUSED,
	                          "has a different secret");
	scenario_expect(SECRET " --dry-run --accept-missing-keys", 0,
	                "has a different secret");
	world.hosts[2].encryption = "[";
	scenario_expect(SECRET " --dry-run", 0, "were not checked");
	world.hosts[2].encryption = SCENARIO_KEYS("M");
	scenario_expect(SECRET, 0, "is restored");
}

static void refuses_the_snapshot_of_another_cluster(void **)
{
	scenario_expect_no_change("restore cluster ./sample.db" SSH,
	                          EXIT_REFUSED, "belongs to another cluster");
}

static void refuses_a_point_in_time_of_another_cluster(void **)
{
	scenario_give_snapshots(&world.hosts[0], scenario_source(
		"tests/data/released/6c1e28a/changes"));
	scenario_expect_no_change("restore cluster --revision 20" SSH,
	                          EXIT_REFUSED, "belongs to another cluster");
}

static void refuses_contradicting_options(void **)
{
	scenario_expect_no_change(RESTORE " --cluster x.yml", 2,
	                          "cannot be combined with --cluster");
	scenario_expect_no_change(REPLACE " --endpoints https://a:1", 2,
	                          "cannot be combined with --endpoints");
	scenario_expect_no_change(SAMPLE " --lost a", 2, "--lost needs --ssh");
	scenario_expect_no_change("member replace node4" SSH, EXIT_MISSING,
	                          "no host of --ssh runs");
}

/* ---- replacing a member ---- */

static const char *keeps_quorum_and_old_data(void)
{
	const char *problem = keeps_old_data();

	return problem != NULL ? problem : checks_cluster_serves();
}

static void a_replacement_survives_faults(void **)
{
	scenario_options.invariant = keeps_quorum_and_old_data;
	scenario_explore(&(struct exploration){
		.command = REPLACE, .succeeded = is_replaced,
		.call_stride = 5, .recovery_stride = 2,
	});
}

static void a_replacement_without_quorum_suggests_doctor(void **)
{
	world_crash(&world.hosts[1], "etcd");
	world_crash(&world.hosts[2], "etcd");
	scenario_expect_no_change(REPLACE, EXIT_REFUSED,
	                          "run 'lifeboat doctor'");
}

#define TEST(name) cmocka_unit_test_setup(name, reset)

static void an_omitted_target_is_not_a_file_named_latest(void **)
{
	assert_int_equal(system("cp sample.db latest"), 0);
	scenario_expect_no_change("restore cluster --other-cluster" SSH,
	                          EXIT_MISSING, "no verified snapshot");
	assert_int_equal(system("rm latest"), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(an_omitted_target_is_not_a_file_named_latest),
		TEST(services_keep_their_pods),
		TEST(a_rollback_restarts_the_api_servers),
		TEST(a_rollback_without_quorum_puts_all_manifests_back),
		TEST(a_rollback_does_not_wait_for_an_impossible_quorum),
		TEST(abort_starts_components_whose_restore_is_gone),
		TEST(lost_members_must_be_named_and_down),
		TEST(an_earlier_state_needs_the_workers),
		TEST(a_host_lost_during_the_restore_stays_a_member),
		TEST(every_api_server_needs_the_key_for_secrets),
		TEST(refuses_the_snapshot_of_another_cluster),
		TEST(refuses_a_point_in_time_of_another_cluster),
		TEST(refuses_components_that_could_not_start_again),
		TEST(refuses_to_leave_an_api_server_running),
		TEST(a_rollback_stops_the_control_plane_first),
		TEST(half_a_rollback_can_be_completed_or_reversed),
		TEST(a_rollback_that_fails_on_a_worker_can_be_repeated),
		TEST(resumes_after_a_scheduler_did_not_start),
		TEST(the_undo_command_names_the_same_hosts),
		TEST(refuses_contradicting_options),
		TEST(a_restore_survives_faults),
		TEST(a_rollback_survives_faults),
		TEST(a_replacement_survives_faults),
		TEST(a_replacement_without_quorum_suggests_doctor),
	};

	return cmocka_run_group_tests(tests, setup, scenario_teardown);
}
