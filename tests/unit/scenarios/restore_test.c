/* restore_test.c - `restore cluster` never makes things worse, wherever it
 * fails or is killed. */
#include <stdlib.h>

#include "db/etcd/etcd_kv.h"
#include "tests/unit/support/fake/checks.h"

#define RESTORE "restore cluster ./sample.db"
#define ABORT "restore cluster --abort"
#define LEASE "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/" \
	"kube-scheduler"
#define SKIPS_WORKER "its kubelet will not be restarted"

/* The world in which the first restore of a test started. */
static struct world before;

/* ---- checks ---- */

/* Data that is staged or being swapped. */
static bool has_unfinished_swap(const struct host *h)
{
	for (int i = 0; i < SWAPS; i++)
		if (h->swaps[i].id != NULL &&
		    h->swaps[i].phase != DIR_SWAP_ENDED)
			return true;
	return false;
}

static bool has_staged(const struct host *h)
{
	for (int i = 0; i < SWAPS; i++)
		if (h->swaps[i].new.cluster_id != 0)
			return true;
	return h->data.hash != SCENARIO_LIVE_HASH;
}

static const char *keeps_old_data(void)
{
	for (int i = 0; i < 3; i++)
		if (!checks_has_data(&world.hosts[i], &before.hosts[i].data))
			return "the old data is lost";
	return NULL;
}

static const char *follows_the_order(void)
{
	unsigned staged = 0, moved = 0, untouched = 0;

	for (int i = 0; i < 3; i++) {
		staged += has_staged(&world.hosts[i]);
		moved += world.hosts[i].data.hash != SCENARIO_LIVE_HASH;
		for (const char *const *name = checks_control_plane;
		     *name != NULL; name++)
			untouched += checks_is_untouched(&before, i, *name);
	}
	if (moved > 0 && untouched > 0)
		return "data is swapped while the control plane still runs";
	/* This is the first of the 12 components to stop. */
	if (untouched == 11 && staged < 3)
		return "a component is stopped before all data is staged";
	return NULL;
}

/* An old kubelet would report restored pods as terminated. */
static const char *starts_the_api_before_the_kubelets(void)
{
	for (int i = 0; i < 3; i++)
		if (world.hosts[i].data.hash != SCENARIO_LIVE_HASH &&
		    world_running(&world.hosts[i], "kube-apiserver") != NULL &&
		    checks_is_untouched(&before, 3, "kubelet"))
			return "an old kubelet can reach the restored API";
	return NULL;
}

static const char *is_safe(void)
{
	const char *problem = keeps_old_data();

	return problem != NULL ? problem : follows_the_order();
}

/* A restore continues without a worker that does not respond, and says so. */
static const char *cluster_runs(void)
{
	const char *roles = world.hosts[3].roles, *problem;

	if (checks_output_has(SKIPS_WORKER) == NULL)
		world.hosts[3].roles = NULL;
	problem = checks_cluster_runs();
	world.hosts[3].roles = roles;
	return problem;
}

static const char *is_restored(void)
{
	int nodes = checks_output_has(SKIPS_WORKER) == NULL ? 3 : 4;

	for (int i = 0; i < 3; i++) {
		const struct host *h = &world.hosts[i];

		if (h->data.hash == SCENARIO_LIVE_HASH)
			return "a member still has the old data";
		if (h->data.revision <= before.hosts[i].data.revision)
			return "the revision went backwards";
		if (h->data.cluster_id == before.hosts[i].data.cluster_id)
			return "members of the old cluster could rejoin";
		if (has_unfinished_swap(h))
			return "the restore is not committed";
		if (h->snapshots_taken == 0)
			return "the restored cluster has no snapshot";
	}
	/* These cache the old objects. */
	for (int i = 0; i < nodes; i++)
		if (checks_is_untouched(&before, i, "kubelet") ||
		    checks_is_untouched(&before, i, "kube-proxy"))
			return "a node was not restarted";
	return cluster_runs();
}

static const char *is_rolled_back(void)
{
	for (int i = 0; i < 3; i++) {
		if (world.hosts[i].data.hash != SCENARIO_LIVE_HASH)
			return "a member does not have the old data";
		if (has_unfinished_swap(&world.hosts[i]))
			return "staged data remains";
	}
	return cluster_runs();
}

/* From every intermediate state, both ways out must work. */
static const char *resume_or_abort(void)
{
	static struct world interrupted;
	const uint64_t writes = checks_restore_replaces_data() ? 0
	                        : world_served_writes();
	int exit_code;

	interrupted = world;
	scenario_options.invariant = keeps_old_data;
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
		return has_unfinished_swap(world.hosts)
		       ? "--abort overlooks the restore" : NULL;
	if (exit_code != 0 && exit_code != EXIT_MISSING)
		return "--abort fails";
	/* A rollback that failed only on the worker leaves that to `up`, and
	 * so does a second run that has dropped the first one's data. */
	if (exit_code == EXIT_MISSING && checks_cluster_runs() != NULL &&
	    (scenario_is_second_run() ||
	     strstr(checks_cluster_runs(), "node4") != NULL))
		scenario_expect(UP, 0, "the cluster is up");
	return is_rolled_back();
}

static int reset(void **state)
{
	(void)scenario_reset(state);
	before = world;
	scenario_options.invariant = is_safe;
	return 0;
}

static void explore_restore(unsigned call_stride, unsigned recovery_stride)
{
	scenario_explore(&(struct exploration){
		.command = RESTORE, .succeeded = is_restored,
		.replaces_data = checks_restore_replaces_data,
		.is_complete = checks_restore_is_complete,
		.recover = resume_or_abort,
		.call_stride = call_stride, .recovery_stride = recovery_stride,
	});
}

/* ---- a fault at every call ---- */

static void survives_every_fault(void **)
{
	explore_restore(1, 7);
}

static void survives_faults_under_kubeadm(void **)
{
	scenario_options.invariant = NULL;
	scenario_configure("ce ce ce w", "engine: kubeadm");
	scenario_expect(UP, 0, "the cluster is up");
	before = world;
	scenario_options.invariant = is_safe;
	explore_restore(11, 13);
}

static void a_rollback_survives_faults(void **)
{
	scenario_options.kill_after = "/kube-apiserver/start";
	assert_int_equal(scenario_run(RESTORE), SCENARIO_KILLED);
	assert_true(world_write() != 0);
	scenario_explore(&(struct exploration){
		.command = ABORT, .succeeded = is_rolled_back,
		.replaces_data = checks_abort_replaces_data,
		.recover = resume_or_abort,
		.call_stride = 7, .recovery_stride = 13,
	});
}

/* ---- checks before anything stops ---- */

static void stops_nothing_unless_all_hosts_are_staged(void **)
{
	world.hosts[2].troubles = DISK_FULL;
	scenario_expect_no_change(RESTORE, EXIT_REFUSED, "not enough disk");
	world.hosts[2].troubles = STAGES_OTHER_DATA;
	scenario_expect_no_change(RESTORE, EXIT_DAMAGED, "staged data differs");
	world.hosts[2].troubles = 0;
	scenario_options.fail_at = "\"data-dir\"";
	scenario_expect_no_change(RESTORE, 1, "no service was stopped");
}

static void needs_all_control_plane_nodes_but_no_worker(void **)
{
	world.hosts[2].troubles = UNREACHABLE;
	scenario_expect_no_change(RESTORE, 1, "192.0.2.3: no route to host");
	world.hosts[2].troubles = 0;
	world.hosts[3].troubles = UNREACHABLE;
	scenario_expect(RESTORE, 0, SKIPS_WORKER);
}

static void refuses_expired_certificates(void **)
{
	const int64_t now_ms = world_now_ms;

	world_now_ms += INT64_C(20) * 365 * 86400 * 1000;
	scenario_expect_no_change(RESTORE, EXIT_REFUSED, "has expired");
	world_now_ms = now_ms;
}

static void a_dry_run_changes_nothing(void **)
{
	scenario_expect_no_change(RESTORE " --dry-run", 0,
	                          "ready to restore revision 8");
	scenario_options.kill_after = "\"forth\"";
	assert_int_equal(scenario_run(RESTORE), SCENARIO_KILLED);
	checks_remove_helpers();
	scenario_expect_no_change(RESTORE " --dry-run", EXIT_BUSY,
	                          "is unfinished");
	scenario_expect_no_change(ABORT " --dry-run", 0, "nothing was changed");
}

/* ---- after the switch ---- */

static void stops_the_kubelets_until_the_api_is_back(void **)
{
	world_put_object(LEASE, "{}");
	scenario_options.invariant = starts_the_api_before_the_kubelets;
	scenario_expect(RESTORE, 0, "the old data is kept");
	assert_null(world_object(LEASE));
}

static void rolls_back_if_a_member_has_other_data(void **)
{
	world.hosts[1].troubles = CORRUPTS_STAGED_DATA;
	scenario_expect(RESTORE, EXIT_DAMAGED, "rolled back to its old data");
	scenario_assert(is_rolled_back);
}

static void rolls_back_if_a_member_does_not_start(void **)
{
	scenario_options.fail_at = "/etcd/start";
	scenario_expect(RESTORE, 1, "rolled back to its old data");
	scenario_assert(is_rolled_back);
}

static void services_keep_their_pods(void **)
{
	scenario_options.invariant = checks_controllers_started_last;
	scenario_expect(RESTORE, 0, "the cluster is restored");
}

static void reports_a_node_that_does_not_return(void **)
{
	world.hosts[3].troubles = NODE_STAYS_UNREADY;
	scenario_expect(RESTORE, 1, "node 'node4' is not ready");
	assert_int_equal(world_count_healthy("kube-controller-manager"), 3);
}

static void reports_a_failed_first_snapshot(void **)
{
	world.hosts[1].troubles = SNAPSHOT_FAILS;
	scenario_expect(RESTORE, 1, "taking a new snapshot failed");
}

/* Restore a large database, and return the number of snapshots that each etcd
 * host took, as decimal digits. */
static unsigned restore_large(int exit_code, const char *text)
{
	unsigned digits = 0;

	for (int i = 0; i < 3; i++) {
		world.hosts[i].db_size = 1 << 30;
		world.hosts[i].snapshots_taken = 0;
	}
	scenario_expect(RESTORE, exit_code, text);
	for (int i = 0; i < 3; i++)
		digits = 10 * digits + world.hosts[i].snapshots_taken;
	return digits;
}

static void leaves_large_snapshots_to_running_daemons(void **)
{
	scenario_options.invariant = NULL;
	assert_int_equal(restore_large(0, "left to the daemon"), 100);
	world_running(&world.hosts[2], "etcd-rolling-snapshots")->runs = false;
	assert_int_equal(restore_large(0, "left to the daemon"), 101);
	world.hosts[0].troubles = SNAPSHOT_FAILS;
	assert_int_equal(restore_large(1, "a new snapshot failed"), 11);
	world.hosts[0].troubles = 0;
	scenario_configure("ce ce ce w", "services: {etcd: {pitr_window: 0}}");
	assert_int_equal(restore_large(0, "is restored"), 111);
}

static unsigned ranges;

static void count_ranges(struct host *, const char *what)
{
	if (strstr(what, "range") != NULL && ranges++ > 0)
		world_violate("a second member is asked for the changes");
}

static void refuse_ranges(struct host *h, const char *what)
{
	ranges = 1;
	count_ranges(h, what);
}

static void drop_one_hash_of_the_new_data(struct host *h, const char *what)
{
	static bool dropped;

	if (dropped || strcmp(what, "hash") != 0 ||
	    h->data.hash == SCENARIO_LIVE_HASH)
		return;
	dropped = true;
	scenario_options.fail_at = "hash";
}

static void one_failed_request_does_not_roll_back(void **)
{
	scenario_options.before_call = drop_one_hash_of_the_new_data;
	scenario_expect(RESTORE, 0, "the cluster is restored to revision 8");
	scenario_assert(is_restored);
}

static void lists_changes_without_overloading_etcd(void **)
{
	scenario_options.before_call = count_ranges;
	scenario_options.fail_at = "range";
	scenario_expect(RESTORE " --dry-run", 0, "cannot list the objects");
	scenario_options.before_call = refuse_ranges;
	scenario_options.fail_at = NULL;
	world.hosts[0].db_size = 1 << 30;
	world.hosts[0].db_is_full = true;
	scenario_expect(RESTORE " --dry-run", 0, "discards revisions 9 to ");
}

/* The snapshot has a, foo, leased, t1 and t2, at revisions 6, 3, 7, 8 and 8. */
static void lists_every_difference_from_the_live_data(void **)
{
	static const struct etcd_kv_pair live[] = {
		{ .key = { "foo", 3 }, .mod_revision = 2 },
		{ .key = { "leased", 6 }, .mod_revision = 7 },
		{ .key = { "new", 3 }, .mod_revision = 9 },
		{ .key = { "t1", 2 }, .mod_revision = 10 },
		{ .key = { "", 0 } },
	};

	scenario_options.live_keys = live;
	scenario_expect(RESTORE " --dry-run", 0, "discards changes to these "
	                "objects (3 in total): foo, new, t1\n");
	assert_non_null(strstr(scenario_output(), "recreates these deleted "
	                       "objects (2 in total): a, t2\n"));
}

static void a_busy_writer_hides_no_other_change(void **)
{
	static const struct etcd_kv_pair live[] = {
		{ .key = { "cm/busy/1", 9 }, .mod_revision = 9 },
		{ .key = { "cm/busy/2", 9 }, .mod_revision = 9 },
		{ .key = { "cm/busy/3", 9 }, .mod_revision = 9 },
		{ .key = { "cm/busy2/1", 10 }, .mod_revision = 9 },
		{ .key = { "", 0 } },
	};

	scenario_options.live_keys = live;
	scenario_expect(RESTORE " --dry-run", 0, "(4 in total): cm/busy/1, "
	                "cm/busy/2, cm/busy2/1, and 1 more\n");
}

static void resumes_only_with_the_same_snapshot(void **)
{
	scenario_options.kill_after = "\"forth\"";
	assert_int_equal(scenario_run(RESTORE), SCENARIO_KILLED);
	checks_remove_helpers();
	scenario_expect_no_change(
		world_text("restore cluster %s", scenario_source(
			"tests/data/released/d060d2d/zip-3.4.23.zip")),
		EXIT_BUSY, "is unfinished");
	scenario_expect("restore cluster latest", 0, "restored to revision 8");
	scenario_assert(is_restored);
}

/* The second run discards the staged data, by which --abort finds the first. */
static void reports_what_an_earlier_run_may_have_stopped(void **)
{
	scenario_options.invariant = keeps_old_data;
	scenario_options.kill_after = "/etcd/stop";
	assert_int_equal(scenario_run(RESTORE), SCENARIO_KILLED);
	scenario_expect("restore cluster misspelled", EXIT_MISSING,
	                "run 'lifeboat cluster up' to start");
	scenario_expect(UP, 0, "the cluster is up");
	scenario_assert(is_rolled_back);
}

static void a_second_run_does_not_hide_stopped_services(void **)
{
	scenario_options.invariant = keeps_old_data;
	scenario_options.kill_after = "/etcd/stop";
	assert_int_equal(scenario_run(RESTORE), SCENARIO_KILLED);
	scenario_options.kill_after = "\"drop\"";
	assert_int_equal(scenario_run(RESTORE), SCENARIO_KILLED);
	before = world;
	scenario_expect("restore cluster misspelled", EXIT_MISSING,
	                "run 'lifeboat cluster up' to start");
	world = before;
	scenario_expect(ABORT, 0, "rolled back");
	scenario_assert(is_rolled_back);
}

static void cannot_abort_what_is_absent_or_committed(void **)
{
	scenario_expect_no_change(ABORT, EXIT_MISSING, "no interrupted");
	scenario_options.kill_after = "\"end\"";
	assert_int_equal(scenario_run(RESTORE), SCENARIO_KILLED);
	checks_remove_helpers();
	scenario_expect_no_change(ABORT, EXIT_REFUSED, "the data is restored");
}

static void rolls_back_after_ctrl_c(void **)
{
	scenario_options.fault = FAULT_INTERRUPT;
	scenario_options.fail_at = "\"data-dir\"";
	assert_int_not_equal(scenario_run(RESTORE), 0);
	scenario_assert(is_rolled_back);
	scenario_options.fail_at = "/etcd/start";
	assert_int_not_equal(scenario_run(RESTORE), 0);
	scenario_assert(is_rolled_back);
}

/* The component still runs, but has already lost its restart policy. */
static void rolls_back_a_host_that_was_lost_during_a_stop(void **)
{
	scenario_options.fault = FAULT_HOST_LOST;
	scenario_options.fail_at = "/kube-scheduler/stop";
	scenario_expect(RESTORE, 1, "rerun the command with --abort");
	scenario_expect(ABORT, 0, "rolled back");
	scenario_assert(is_rolled_back);
	assert_true(checks_is_untouched(&before, 0, "kube-apiserver"));
}

static void names_the_repair_for_a_worker_that_abort_left(void **)
{
	scenario_options.kill_after = "/kube-apiserver/start";
	assert_int_equal(scenario_run(RESTORE), SCENARIO_KILLED);
	world.hosts[3].troubles = NODE_STAYS_UNREADY;
	scenario_expect(ABORT, 1, "'lifeboat cluster up'");
	world.hosts[3].troubles = 0;
	scenario_expect(ABORT, EXIT_MISSING, "'lifeboat cluster up'");
	scenario_expect(UP, 0, "the cluster is up");
	scenario_assert(is_rolled_back);
}

static void a_second_restore_creates_another_cluster(void **)
{
	scenario_expect(RESTORE, 0, "the cluster is restored");
	before = world;
	scenario_options.invariant = keeps_old_data;
	scenario_expect(RESTORE, 0, "the cluster is restored");
	scenario_assert(is_restored);
}

static void includes_a_control_plane_node_without_etcd(void **)
{
	scenario_options.invariant = NULL;
	scenario_configure("e ce ce w c", "");
	scenario_expect(UP, 0, "the cluster is up");
	before = world;
	world.hosts[4].troubles = UNREACHABLE;
	scenario_expect_no_change(RESTORE, 1, "192.0.2.5: no route to host");
	world.hosts[4].troubles = 0;
	scenario_expect(RESTORE, 0, "192.0.2.5        kube-apiserver stopping");
	scenario_assert(is_restored);
}

/* ---- resuming a restore whose data is in use ---- */

static struct world serving;

static void fail_and_write(const char *call)
{
	scenario_options.fail_at = call;
	scenario_expect(RESTORE, 1, "run the command again");
	assert_true(world_write() != 0);
	serving = world;
}

static const char *keeps_serving(void)
{
	for (int i = 0; i < 3; i++)
		if (!checks_is_untouched(&serving, i, "etcd") ||
		    !checks_is_untouched(&serving, i, "kube-apiserver"))
			return "a component that served clients was stopped";
	return keeps_old_data();
}

static void expect_resume(void)
{
	scenario_expect(RESTORE, 0, "the cluster is restored to revision 8");
	scenario_assert(is_restored);
	assert_int_equal(world_served_writes(), world.writes);
}

static void a_failed_resume_does_not_disturb_the_cluster(void **)
{
	fail_and_write("/kube-scheduler/start");
	world_put_object(LEASE, "{}");
	scenario_options.invariant = keeps_serving;
	scenario_options.fail_at = "/etcd/start";
	scenario_expect(RESTORE, 1, "resume it, or roll it back with --abort");
	scenario_options.fault = FAULT_INTERRUPT;
	scenario_options.fail_at = "/etcd/start";
	assert_int_not_equal(scenario_run(RESTORE), 0);
	expect_resume();
	assert_non_null(world_object(LEASE));
}

static void half_a_commit_resumes_even_after_a_cleanup(void **)
{
	fail_and_write("\"end\"");
	assert_non_null(checks_output_has("--abort"));
	scenario_options.invariant = keeps_serving;
	scenario_options.fail_at = "/etcd/start";
	scenario_expect(RESTORE, 1, "again to resume it\n");
	scenario_expect(RESTORE " --dry-run", EXIT_BUSY, "run it again\n");
	scenario_expect(ABORT, EXIT_REFUSED, "'latest' in place of --abort");
	scenario_expect("restore cleanup", 0, "so its data is kept");
	expect_resume();
}

static void a_kill_during_the_last_steps_is_resumed(void **)
{
	scenario_options.kill_after = "\"save\"";
	assert_int_equal(scenario_run(RESTORE), SCENARIO_KILLED);
	assert_true(world_write() != 0);
	expect_resume();
}

static void abort_keeps_new_writes_until_the_cleanup(void **)
{
	fail_and_write("/kube-scheduler/start");
	scenario_options.invariant = keeps_old_data;
	scenario_expect(ABORT, 0, "-rolled-back/old' until 'lifeboat restore "
	                "cleanup'; to recover objects from it");
	scenario_assert(is_rolled_back);
	scenario_expect(RESTORE, 0, "the cluster is restored");
	scenario_options.invariant = NULL;
	world.writes = 0;
	scenario_expect("restore cleanup", 0, "-rolled-back removed");
	assert_int_equal(world_stored_writes(), 0);
}

static void no_member_is_replaced_during_a_restore(void **)
{
	fail_and_write("/kube-scheduler/start");
	scenario_expect_no_change("member replace node1", EXIT_BUSY,
	                          "is unfinished");
	expect_resume();
	scenario_expect("member replace node1", 0, "has rejoined");
}

static void fail_on_two_hosts(struct host *h, const char *what)
{
	if (world_number(h) > 0 && strstr(what, "/etcd/stop") != NULL)
		scenario_options.fail_at = "/etcd/stop";
}

static const char *keeps_quorum(void)
{
	return world_live_etcd() == NULL ? "etcd has lost quorum" : NULL;
}

static void resumes_after_a_rollback_of_a_minority(void **)
{
	fail_and_write("/kube-scheduler/start");
	scenario_options.invariant = keeps_quorum;
	scenario_options.before_call = fail_on_two_hosts;
	scenario_expect(ABORT, 1, "run the command again");
	scenario_options.before_call = NULL;
	expect_resume();
}

/* ---- undoing ---- */

static void the_undo_command_restores_the_replaced_history(void **)
{
	assert_int_equal(system(world_text("install -m 600 '%s' key",
		scenario_source("tests/data/released/6c1e28a/identity"))), 0);
	checks_give_own_backups("6c1e28a/sealed-changes");
	before = world;
	scenario_options.invariant = keeps_old_data;
	scenario_expect(RESTORE, 0, "so add --identity FILE");

	world = before;
	fail_and_write("/kube-scheduler/start");
	scenario_expect(RESTORE " --cluster ./cluster.yml -i key", 0,
	                "--cluster ./cluster.yml");
	before = world;
	scenario_expect(checks_undo_command(), 0, "restored to revision 32;");
	scenario_assert(is_restored);
}

static void backups_of_other_data_are_not_offered_as_an_undo(void **)
{
	scenario_give_snapshots(&world.hosts[0], scenario_source(
		"tests/data/released/6c1e28a/changes"));
	scenario_expect(RESTORE, 0, "no snapshot on the hosts matches");
	assert_non_null(checks_output_has("--timeline"));
}

/* ---- lost hosts ---- */

/* An API server that knew a lost member could read stale data from it. */
static void restores_on_the_remaining_host(void **)
{
	const struct process *api, *proxy;

	scenario_options.invariant = NULL;
	checks_power_off(&world.hosts[1]);
	checks_power_off(&world.hosts[2]);
	scenario_configure("ce - - w", "");
	scenario_expect(RESTORE, 0, "the cluster is restored");
	assert_int_equal(world_count_members(world_live_etcd()), 1);
	api = world_running(&world.hosts[0], "kube-apiserver");
	assert_string_equal(world_flag(api, "--etcd-servers"),
	                    "https://192.0.2.1:2379");
	proxy = world_running(&world.hosts[3], "nginx-proxy");
	assert_null(strstr(proxy->config, "192.0.2.2"));
}

static void rebuilds_only_on_empty_hosts(void **)
{
	scenario_options.invariant = NULL;
	scenario_expect_no_change("restore rebuild ./sample.db", EXIT_REFUSED,
	                          "a rebuild needs empty hosts");
	(void)memset(world.hosts, 0, sizeof(world.hosts));
	scenario_configure("ce ce ce", "");
	scenario_expect_no_change("restore rebuild ./sample.db --dry-run", 0,
	                          "ready to rebuild");
	scenario_expect("restore rebuild ./sample.db", 0, "is restored");
	assert_int_equal(world_count_members(world_live_etcd()), 3);
	assert_int_equal(world_count_healthy("kube-apiserver"), 3);
	assert_int_equal(world_count_healthy("kubelet"), 3);
	assert_null(world_object("/api/v1/nodes/node4"));
	assert_non_null(world_object("/api/v1/nodes/node3"));
}

#define TEST(name) cmocka_unit_test_setup(name, reset)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(stops_nothing_unless_all_hosts_are_staged),
		TEST(needs_all_control_plane_nodes_but_no_worker),
		TEST(refuses_expired_certificates),
		TEST(a_dry_run_changes_nothing),
		TEST(stops_the_kubelets_until_the_api_is_back),
		TEST(rolls_back_if_a_member_has_other_data),
		TEST(rolls_back_if_a_member_does_not_start),
		TEST(services_keep_their_pods),
		TEST(reports_a_node_that_does_not_return),
		TEST(reports_a_failed_first_snapshot),
		TEST(leaves_large_snapshots_to_running_daemons),
		TEST(one_failed_request_does_not_roll_back),
		TEST(lists_changes_without_overloading_etcd),
		TEST(lists_every_difference_from_the_live_data),
		TEST(a_busy_writer_hides_no_other_change),
		TEST(resumes_only_with_the_same_snapshot),
		TEST(reports_what_an_earlier_run_may_have_stopped),
		TEST(a_second_run_does_not_hide_stopped_services),
		TEST(cannot_abort_what_is_absent_or_committed),
		TEST(rolls_back_after_ctrl_c),
		TEST(rolls_back_a_host_that_was_lost_during_a_stop),
		TEST(names_the_repair_for_a_worker_that_abort_left),
		TEST(a_second_restore_creates_another_cluster),
		TEST(includes_a_control_plane_node_without_etcd),
		TEST(a_failed_resume_does_not_disturb_the_cluster),
		TEST(half_a_commit_resumes_even_after_a_cleanup),
		TEST(a_kill_during_the_last_steps_is_resumed),
		TEST(abort_keeps_new_writes_until_the_cleanup),
		TEST(no_member_is_replaced_during_a_restore),
		TEST(resumes_after_a_rollback_of_a_minority),
		TEST(the_undo_command_restores_the_replaced_history),
		TEST(backups_of_other_data_are_not_offered_as_an_undo),
		TEST(restores_on_the_remaining_host),
		TEST(rebuilds_only_on_empty_hosts),
		TEST(survives_every_fault),
		TEST(survives_faults_under_kubeadm),
		TEST(a_rollback_survives_faults),
	};

	return cmocka_run_group_tests(tests, scenario_setup, scenario_teardown);
}
