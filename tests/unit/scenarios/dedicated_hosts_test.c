/* dedicated_hosts_test.c - each check looks at the hosts of the right role.
 *
 * In the other scenarios etcd and the control plane share their hosts, so a
 * check that confuses the two roles would pass there. */
#include "tests/unit/support/fake/checks.h"

#define ROLES "c e e e c w"
#define KUBEADM "engine: kubeadm\n"
#define RESTORE "restore cluster ./sample.db"
#define REPLACE "member replace node2"
#define CHANGED "--fake-change"
#define CHANGE(service) "  " service ": {extra_args: {fake-change: '1'}}\n"

enum { CONTROL1, ETCD1, ETCD2, ETCD3, CONTROL2, WORKER };

static struct world before;

static int setup(void **state)
{
	if (scenario_setup(state) < 0)
		return -1;
	(void)memset(&world, 0, sizeof(world));
	scenario_configure(ROLES, "");
	scenario_expect(UP, 0, "the cluster is up");
	for (int i = ETCD1; i <= ETCD3; i++) {
		world.hosts[i].data.revision = 5000;
		world.hosts[i].data.hash = SCENARIO_LIVE_HASH;
	}
	world_live_etcd()->leader = ETCD1;
	scenario_save();
	before = world;
	return 0;
}

static unsigned count_with_old_data(void)
{
	unsigned n = 0;

	for (int i = ETCD1; i <= ETCD3; i++)
		n += world.hosts[i].data.hash == SCENARIO_LIVE_HASH;
	return n;
}

/* ---- the lock and ownership ---- */

static void the_lock_needs_a_majority_of_the_etcd_hosts(void **)
{
	world.hosts[ETCD2].troubles = world.hosts[ETCD3].troubles = UNREACHABLE;
	scenario_expect_no_change(UP, 1, "1 of 3 etcd hosts");
}

static void refuses_a_host_of_another_cluster_in_any_role(void **)
{
	for (int i = CONTROL1; i <= ETCD1; i++) {
		struct host *h = &world.hosts[i];

		world = before;
		world_file(h, "/etc/kubernetes/ssl/kube-ca.pem")->data =
			world_file(h, "/etc/kubernetes/ssl/kube-proxy.pem")
				->data;
		scenario_expect_no_change(RESTORE, EXIT_REFUSED,
		                          "belongs to another cluster");
	}
}

static void refuses_a_host_that_kubeadm_manages(void **)
{
	(void)world_write_file(&world.hosts[CONTROL2], (struct file){
		.path = "/etc/kubernetes/manifests/kube-apiserver.yaml",
		.data = world_text("{}"),
	});
	scenario_expect_no_change(RESTORE, EXIT_REFUSED, "managed by kubeadm");
	scenario_expect_no_change("cluster remove --force", EXIT_REFUSED,
	                          "managed by kubeadm");
}

/* ---- restoring ---- */

static const char *stops_the_old_cluster_first(void)
{
	if (count_with_old_data() == 3)
		return NULL;
	for (int i = 0; i < HOSTS; i++)
		for (const char *const *name = checks_control_plane;
		     *name != NULL; name++)
			if (checks_is_untouched(&before, i, *name))
				return "data is swapped under an old component";
	for (int i = 0; i < HOSTS; i++)
		if (world_count_healthy("kube-apiserver") > 0 &&
		    checks_is_untouched(&before, i, "kubelet"))
			return "an old kubelet can reach the restored API";
	return NULL;
}

static void restores_every_member_and_restarts_every_node(void **)
{
	scenario_options.invariant = stops_the_old_cluster_first;
	scenario_expect(RESTORE, 0, "the cluster is restored");
	scenario_assert(checks_cluster_runs);
	assert_int_equal(count_with_old_data(), 0);
	assert_int_equal(world_count_members(world_live_etcd()), 3);
	for (int i = ETCD1; i <= ETCD3; i++) {
		assert_int_equal(world.hosts[i].swaps[0].phase, DIR_SWAP_ENDED);
		assert_int_equal(world.hosts[i].snapshots_taken, 1);
	}
	for (int i = 0; i < HOSTS; i++)
		assert_false(checks_is_untouched(&before, i, "kube-proxy"));
}

static void a_restore_checks_every_member_first(void **)
{
	world.hosts[ETCD3].troubles = UNREACHABLE;
	scenario_expect_no_change(RESTORE, 1, "192.0.2.4: no route to host");
	assert_non_null(checks_output_has("will not be restarted"));
	world.hosts[ETCD3].troubles = STAGES_OTHER_DATA;
	scenario_expect_no_change(RESTORE, EXIT_DAMAGED, "staged data differs");
	world.hosts[ETCD3].troubles = 0;
	scenario_options.fail_at = "[\"backups\",";
	scenario_expect_no_change("restore cluster latest", 1, "192.0.2.2");
}

static void rolls_back_if_a_member_has_other_data(void **)
{
	world.hosts[ETCD3].troubles = CORRUPTS_STAGED_DATA;
	scenario_expect(RESTORE, EXIT_DAMAGED, "rolled back to its old data");
	assert_int_equal(count_with_old_data(), 3);
	scenario_assert(checks_cluster_runs);
}

static void aborts_or_resumes_a_killed_restore(void **)
{
	static struct world killed;

	scenario_options.kill_after = "\"forth\"";
	assert_int_equal(scenario_run(RESTORE), SCENARIO_KILLED);
	killed = world;
	scenario_expect("restore cluster --abort", 0, "rolled back");
	assert_int_equal(count_with_old_data(), 3);
	scenario_assert(checks_cluster_runs);

	world = killed;
	scenario_expect("restore cluster latest", 0, "restored to revision 8");
	scenario_assert(checks_cluster_runs);
}

static void a_restore_reports_a_failure_in_either_role(void **)
{
	world.hosts[ETCD2].troubles = SNAPSHOT_FAILS;
	scenario_expect(RESTORE, 1, "taking a new snapshot failed");
	world = before;
	scenario_options.fail_at = "/kube-scheduler/start";
	scenario_expect(RESTORE, 1, "192.0.2.1");
}

static void fail_on_the_worker(struct host *h, const char *what)
{
	if (world_number(h) == WORKER && strstr(what, "/kube-proxy/start"))
		scenario_options.fail_at = "/kube-proxy/start";
}

static void a_restore_reports_a_worker_that_fails(void **)
{
	scenario_options.before_call = fail_on_the_worker;
	scenario_expect(RESTORE, 1, "192.0.2.6");
	assert_int_equal(count_with_old_data(), 0);
}

/* Unlisted nodes are removed only if all hosts are new. */
static void a_restore_onto_one_new_host_keeps_other_nodes(void **)
{
	scenario_configure("c e e e c", "");
	world.hosts[ETCD3] = (struct host){ .roles = world.hosts[ETCD3].roles };
	scenario_expect(RESTORE, 0, "restored data but not in cluster.yml");
	scenario_assert(checks_cluster_runs);
	assert_non_null(world_object("/api/v1/nodes/node6"));
}

static void latest_is_the_newest_survivor(void **)
{
	/* Three of six members are no quorum. */
	world_live_etcd()->members[CONTROL1].id = 7;
	world_etcd_of(&world.hosts[ETCD1])->members[CONTROL2].id = 8;
	world_etcd_of(&world.hosts[ETCD1])->members[WORKER].id = 9;
	world.hosts[ETCD2].data.revision = 5001;
	scenario_expect("restore cluster latest --dry-run", 0,
	                "192.0.2.3        live etcd data revision 5001");
}

/* ---- updating ---- */

static void updates_one_instance_at_a_time(void **)
{
	scenario_options.invariant = checks_cluster_serves;
	scenario_configure(ROLES, "services:\n" CHANGE("etcd")
	                   CHANGE("kube-api") CHANGE("scheduler")
	                   CHANGE("kubelet"));
	scenario_expect(UP, 0, "the cluster is up");
	assert_int_equal(checks_count_with("etcd", CHANGED), 3);
	assert_int_equal(checks_count_with("kube-apiserver", CHANGED), 2);
	assert_int_equal(checks_count_with("kube-scheduler", CHANGED), 2);
	assert_int_equal(checks_count_with("kubelet", CHANGED), HOSTS);
	assert_int_equal(world_live_etcd()->elections, 0);
	assert_true(strstr(scenario_output(), "192.0.2.4        etcd repl") <
	            strstr(scenario_output(), "192.0.2.2        etcd repl"));
}

static void keeps_a_member_that_the_quorum_needs(void **)
{
	checks_power_off(&world.hosts[ETCD3]);
	scenario_expect_no_change(REPLACE, EXIT_REFUSED, "quorum loss");
	scenario_configure(ROLES, "services:\n" CHANGE("etcd"));
	scenario_expect(UP, EXIT_REFUSED, "restart would cause quorum loss");
	world_crash(&world.hosts[ETCD2], "etcd");
	world.hosts[ETCD2].troubles = ETCD_CRASHES;
	scenario_expect(UP, EXIT_REFUSED, "restart would cause quorum loss");
	assert_true(checks_is_untouched(&before, ETCD1, "etcd"));
}

/* ---- members ---- */

static void finds_a_split_brain(void **)
{
	world.etcds[1].id = 77;
	world.etcds[1].members[ETCD3].id = 78;
	world.hosts[ETCD3].data = (struct etcd_data){
		.cluster_id = 77, .member_id = 78, .revision = 1,
	};
	scenario_expect_no_change(REPLACE, EXIT_REFUSED, "split brain");
	scenario_expect(UP, EXIT_REFUSED, "belong to different clusters");
}

static void moves_a_member_to_a_former_worker(void **)
{
	scenario_options.invariant = checks_cluster_serves;
	scenario_configure("c w e e c e", "");
	scenario_expect(UP, 0, "removing the member");
	scenario_assert(checks_cluster_runs);
	assert_int_equal(world_count_members(world_live_etcd()), 3);
	assert_int_equal(world_live_etcd()->elections, 0);
	assert_null(checks_output_has("transferring leadership"));
}

static void never_starts_an_empty_etcd(void **)
{
	scenario_configure("c - - - c e", "");
	scenario_expect(UP, EXIT_REFUSED, "continuing would lose all of it");
	assert_null(world_running(&world.hosts[WORKER], "etcd"));
}

static void remove_deletes_the_data(void **)
{
	world.lock_quorum = 0;          /* it releases the lock host by host */
	scenario_expect("cluster remove --force", 0, "removing");
	assert_int_equal(count_with_old_data(), 0);
}

static void remove_keeps_the_data_without_a_last_snapshot(void **)
{
	world.lock_quorum = 0;
	for (int i = ETCD1; i <= ETCD3; i++)
		world.hosts[i].troubles = SNAPSHOT_FAILS;
	scenario_expect("cluster remove --force", 0, "cannot take a snapshot");
	assert_int_equal(count_with_old_data(), 3);
}

static void remove_keeps_the_data_if_one_snapshot_fails(void **)
{
	world.lock_quorum = 0;
	world.hosts[ETCD2].troubles = SNAPSHOT_FAILS;
	scenario_expect("cluster remove --force", 0, "the etcd data is kept");
	assert_int_equal(count_with_old_data(), 3);
}

/* ---- migrating ---- */

static void a_migration_needs_a_snapshot_of_each_member(void **)
{
	scenario_configure(ROLES, KUBEADM);
	world.hosts[ETCD2].troubles = SNAPSHOT_FAILS;
	scenario_expect(UP, 1, "cannot take a snapshot before");
	assert_true(checks_is_untouched(&before, CONTROL1, "kubelet"));
}

static void a_migration_checks_each_role(void **)
{
	scenario_configure(ROLES, KUBEADM);
	checks_edit(&world_running(&world.hosts[ETCD1], "etcd")->host_config,
	            "\"/var/lib/etcd:", "\"/mnt/etcd:");
	world.hosts[CONTROL2].troubles = CPU_RESERVED;
	world_crash(&world.hosts[ETCD3], "etcd");
	scenario_expect_no_change(UP, EXIT_REFUSED, "only 2 of 3 members");
	assert_null(checks_output_has("etcd stores its data in /mnt/etcd"));
	assert_non_null(checks_output_has("CPU, but only"));
}

static const char *failing;

/* Another host's component fails while one is handed over to kubeadm. */
static void fail_elsewhere(struct host *h, const char *what)
{
	bool etcd = strcmp(failing, "etcd") == 0;
	struct host *other = &world.hosts[etcd ? ETCD3 : CONTROL2];

	if (h != other && world_running(other, failing) != NULL &&
	    strstr(what, world_text("\"place\",\"%s\"", failing)) != NULL)
		world_crash(other, failing);
}

static void a_migration_stops_if_another_member_fails(void **)
{
	scenario_configure(ROLES, KUBEADM);
	scenario_options.before_call = fail_elsewhere;
	failing = "etcd";
	scenario_expect(UP, 1, "only 2 of the 3 etcd members are healthy");
	for (int i = ETCD1; i <= ETCD3; i++)
		assert_false(world_by_kubeadm(&world.hosts[i], "etcd"));
}

static void a_migration_stops_if_another_api_server_fails(void **)
{
	scenario_configure(ROLES, KUBEADM);
	scenario_options.before_call = fail_elsewhere;
	failing = "kube-apiserver";
	scenario_expect(UP, 1, "192.0.2.5");
	assert_false(world_by_kubeadm(&world.hosts[CONTROL1], failing));
}

static const char *restarts_one_member_at_a_time(void)
{
	int cordoned = 0;

	for (int i = ETCD1; i <= ETCD3; i++)
		cordoned += checks_is_cordoned(i);
	return cordoned > 1 ? "two etcd nodes are updated together"
	       : checks_cluster_serves();
}

/* A new runtime restarts the static pods, including etcd. */
static void migrates_and_then_changes_the_runtime(void **)
{
	static struct world migrated;

	scenario_options.invariant = restarts_one_member_at_a_time;
	scenario_configure(ROLES, KUBEADM);
	scenario_expect(UP, 0, "the cluster is up");
	scenario_assert(checks_cluster_runs);
	assert_true(world_by_kubeadm(&world.hosts[ETCD3], "etcd"));

	scenario_configure(ROLES, KUBEADM "kubeadm: {runtime: containerd}\n"
	                   "upgrade_strategy: {max_unavailable_worker: 6}");
	migrated = world;
	scenario_expect(UP, 0, "leaving Docker");
	world = migrated;
	checks_power_off(&world.hosts[ETCD3]);
	scenario_expect(UP, EXIT_REFUSED, "restart would cause quorum loss");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCENARIO(the_lock_needs_a_majority_of_the_etcd_hosts),
		SCENARIO(refuses_a_host_of_another_cluster_in_any_role),
		SCENARIO(refuses_a_host_that_kubeadm_manages),
		SCENARIO(restores_every_member_and_restarts_every_node),
		SCENARIO(a_restore_checks_every_member_first),
		SCENARIO(rolls_back_if_a_member_has_other_data),
		SCENARIO(aborts_or_resumes_a_killed_restore),
		SCENARIO(a_restore_reports_a_failure_in_either_role),
		SCENARIO(a_restore_reports_a_worker_that_fails),
		SCENARIO(a_restore_onto_one_new_host_keeps_other_nodes),
		SCENARIO(latest_is_the_newest_survivor),
		SCENARIO(updates_one_instance_at_a_time),
		SCENARIO(keeps_a_member_that_the_quorum_needs),
		SCENARIO(finds_a_split_brain),
		SCENARIO(moves_a_member_to_a_former_worker),
		SCENARIO(never_starts_an_empty_etcd),
		SCENARIO(remove_deletes_the_data),
		SCENARIO(remove_keeps_the_data_if_one_snapshot_fails),
		SCENARIO(remove_keeps_the_data_without_a_last_snapshot),
		SCENARIO(a_migration_needs_a_snapshot_of_each_member),
		SCENARIO(a_migration_checks_each_role),
		SCENARIO(a_migration_stops_if_another_member_fails),
		SCENARIO(a_migration_stops_if_another_api_server_fails),
		SCENARIO(migrates_and_then_changes_the_runtime),
	};

	return cmocka_run_group_tests(tests, setup, scenario_teardown);
}
