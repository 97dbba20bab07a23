/* rollout_test.c - `cluster up` changes a cluster while it keeps serving. */
#include "tests/unit/support/fake/checks.h"

#define ROLES "ce ce ce w"
#define SSL "/etc/kubernetes/ssl/"
#define SNAPSHOT "/opt/rke/etcd-snapshots/one.tar.zst"

/* These flags make `up` replace components. */
#define CHANGED "--fake-change"
#define CHANGE(service) "  " service ": {extra_args: {fake-change: '1'}}\n"
#define CRASH(service) "  " service ": {extra_args: {" CRASH_FLAG ": '1'}}\n"
#define CHANGE_ALL "services:\n" CHANGE("etcd") CHANGE("kube-api") \
	CHANGE("kube-controller") CHANGE("scheduler") CHANGE("kubelet")

static const char *const services[] = {
	"etcd", "kube-api", "kube-controller", "scheduler", "kubelet", NULL,
};
static const char *const components[] = {
	"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler",
	"kubelet",
};

/* ---- checks ---- */

/* Without faults, no two instances of a component are down together. */
static const char *replaces_one_at_a_time(void)
{
	for (int i = 0; checks_control_plane[i] != NULL; i++)
		if (world_count_healthy(checks_control_plane[i]) < 2)
			return world_text("two instances of %s are down",
			                  checks_control_plane[i]);
	for (int i = 0; i < HOSTS; i++)
		if (world.hosts[i].roles != NULL && !checks_is_cordoned(i) &&
		    world_running(&world.hosts[i], "kubelet") == NULL)
			return "a node without a kubelet is not cordoned";
	return checks_cluster_serves();
}

static const char *is_updated(void)
{
	for (int i = 0; checks_control_plane[i] != NULL; i++)
		if (checks_count_with(checks_control_plane[i], CHANGED) != 3)
			return "a component has its old flags";
	if (checks_count_with("kubelet", CHANGED) != 4)
		return "a kubelet has its old flags";
	for (int i = 0; i < 3; i++)
		if (world_container(&world.hosts[i], "old-etcd") != NULL)
			return "a replaced container remains";
	return checks_cluster_runs();
}

static void use_kubeadm(void)
{
	scenario_configure(ROLES, "engine: kubeadm");
	scenario_expect(UP, 0, "the cluster is up");
}

/* ---- creating and updating ---- */

static void a_second_run_changes_nothing(void **)
{
	scenario_assert(checks_cluster_runs);
	scenario_expect_no_change(UP, 0, "nothing was changed");
	use_kubeadm();
	scenario_expect_no_change(UP, 0, "nothing was changed");
}

static void creation_survives_faults(void **)
{
	(void)memset(&world, 0, sizeof(world));
	scenario_configure("ce w", "");
	scenario_explore(&(struct exploration){
		.command = UP, .succeeded = checks_cluster_runs,
		.call_stride = 11, .recovery_stride = 7,
	});
}

static void updates_one_instance_at_a_time(void **)
{
	scenario_options.invariant = replaces_one_at_a_time;
	scenario_configure(ROLES, CHANGE_ALL);
	scenario_expect(UP, 0, "the cluster is up");
	scenario_assert(is_updated);
	/* The leader was replaced last, and handed over first. */
	assert_int_equal(world_live_etcd()->elections, 0);
	assert_true(strstr(scenario_output(), "192.0.2.3        etcd repl") <
	            strstr(scenario_output(), "192.0.2.1        etcd repl"));
}

static void drop_one_status_of_the_new_members(struct host *, const char *what)
{
	static bool dropped;

	if (dropped || strcmp(what, "status") != 0 ||
	    checks_count_with("etcd", CHANGED) < 3)
		return;
	dropped = true;
	scenario_options.fail_at = "status";
}

static void waits_for_a_busy_member_after_its_restart(void **)
{
	scenario_configure(ROLES, CHANGE_ALL);
	scenario_options.before_call = drop_one_status_of_the_new_members;
	scenario_expect(UP, 0, "the cluster is up");
	scenario_assert(is_updated);
}

static void an_update_survives_faults(void **)
{
	scenario_options.invariant = checks_cluster_serves;
	scenario_configure(ROLES, CHANGE_ALL);
	scenario_explore(&(struct exploration){
		.command = UP, .succeeded = is_updated,
		.call_stride = 7, .recovery_stride = 11,
	});
}

static void an_update_survives_faults_under_kubeadm(void **)
{
	use_kubeadm();
	scenario_options.invariant = checks_cluster_serves;
	scenario_configure(ROLES, "engine: kubeadm\n" CHANGE_ALL);
	scenario_explore(&(struct exploration){
		.command = UP, .succeeded = is_updated,
		.call_stride = 29, .recovery_stride = 13,
	});
}

static void restarts_the_components_for_new_certificates(void **)
{
	static struct world before;

	before = world;
	scenario_options.invariant = replaces_one_at_a_time;
	scenario_expect("cert rotate --key-type ecdsa-p256", 0, "");
	for (int i = 0; checks_control_plane[i] != NULL; i++)
		assert_false(checks_is_untouched(&before, 2,
		                                 checks_control_plane[i]));
}

static void starts_what_has_stopped(void **)
{
	for (int i = 0; i < 3; i++)
		world_crash(&world.hosts[i], "etcd");
	world_crash(&world.hosts[3], "kubelet");
	scenario_expect(UP, 0, "etcd starting");
	scenario_assert(checks_cluster_runs);
	scenario_assert(checks_cluster_serves);
}

/* Each deployment looks once for a container that was left behind. */
static void forbid_second_deployment(struct host *h, const char *what)
{
	static unsigned deployments[HOSTS];

	if (strstr(what, "/old-etcd/json") != NULL &&
	    ++deployments[world_number(h)] > 1)
		world_violate("etcd is deployed twice on a host");
}

static void deploys_a_member_that_is_down_once(void **)
{
	world_crash(&world.hosts[2], "etcd");
	scenario_options.before_call = forbid_second_deployment;
	scenario_expect(UP, 0, "etcd starting");
	scenario_assert(checks_cluster_runs);
}

/* ---- components that fail ---- */

static const char *stalled;             /* this component never gets healthy */

static void stall_starting(struct host *h, const char *)
{
	struct process *p = world_running(h, stalled);

	if (p != NULL && p->healthy_at_ms > world_now_ms)
		p->healthy_at_ms = INT64_MAX;
}

/* The command waits until the old component answers again. */
static void expect_warning(const char *component)
{
	struct process *p;

	stalled = component;
	scenario_options.before_call = stall_starting;
	scenario_expect(UP, 1, world_text("%s has not recovered", component));
	scenario_options.before_call = NULL;
	for (int i = 0; i < HOSTS; i++)
		if ((p = world_running(&world.hosts[i], component)) != NULL)
			p->healthy_at_ms = 0;
}

static void expect_reverts(const char *engine)
{
	scenario_options.invariant = replaces_one_at_a_time;
	for (const char *const *s = services; *s != NULL; s++) {
		const char *output;

		scenario_configure(ROLES, world_text("%s\nservices:\n"
		                                     CRASH("%s"), engine, *s));
		scenario_expect(UP, 1, "so the old one was restarted");
		scenario_assert(checks_cluster_runs);
		/* The other hosts are left alone. */
		output = strstr(scenario_output(), " replacing\n");
		assert_null(strstr(output + 1, " replacing\n"));
		assert_null(strstr(output, "has not recovered"));
		assert_non_null(strstr(output, " reverting\n"));
		expect_warning(components[s - services]);
	}
}

static void reverts_a_container_that_fails(void **)
{
	expect_reverts("");
}

static void reverts_a_kubeadm_component_that_fails(void **)
{
	use_kubeadm();
	expect_reverts("engine: kubeadm");
}

/* Kill an update after it has started the first new etcd.  That etcd keeps
 * running, but never becomes healthy. */
static void expect_check_after_kill(const char *engine, const char *start)
{
	scenario_configure(ROLES, world_text("%s\nservices:\n" CHANGE("etcd"),
	                                     engine));
	scenario_options.invariant = checks_cluster_serves;
	scenario_options.kill_after = start;
	assert_int_equal(scenario_run(UP), SCENARIO_KILLED);
	for (int i = 0; i < 3; i++) {
		struct process *etcd = world_running(&world.hosts[i], "etcd");

		if (strstr(etcd->config, CHANGED) != NULL)
			etcd->healthy_at_ms = INT64_MAX;
	}
	scenario_expect(UP, 1, "health check timed out");
	assert_null(strstr(scenario_output(), "etcd replacing"));
}

static void checks_the_container_of_a_killed_run(void **)
{
	expect_check_after_kill("", "/etcd/start");
	assert_null(strstr(scenario_output(), "journalctl"));
	assert_null(checks_output_has("so the old one was restarted"));
	assert_int_equal(checks_count_with("etcd", CHANGED), 0);
	scenario_assert(checks_cluster_runs);
}

static void checks_the_static_pod_of_a_killed_run(void **)
{
	use_kubeadm();
	expect_check_after_kill("engine: kubeadm", "\"place\",\"etcd\"");
	assert_null(checks_output_has("denied admission to etcd, fix"));
}

static void restarts_no_member_without_quorum_and_all_hosts(void **)
{
	checks_power_off(&world.hosts[2]);
	world_crash(&world.hosts[1], "etcd");
	world.hosts[1].troubles = ETCD_CRASHES;
	scenario_configure(ROLES, "services:\n" CHANGE("etcd"));
	scenario_expect(UP, EXIT_REFUSED, "restart would cause quorum loss");
	assert_int_equal(checks_count_with("etcd", CHANGED), 0);
}

static void a_full_disk_is_not_taken_for_damage(void **)
{
	world.hosts[1].troubles = ETCD_CRASHES;
	world_crash(&world.hosts[1], "etcd");
	scenario_expect(UP, 1, "lifeboat member replace 192.0.2.2");
	assert_non_null(checks_output_has("full disk"));
	world.hosts[1].troubles |= LOG_DISK_FULL;
	scenario_expect(UP, 1, "full disk");
	assert_non_null(checks_output_has("member replace"));
}

static void keeps_a_member_that_the_quorum_needs(void **)
{
	checks_power_off(&world.hosts[2]);
	scenario_options.invariant = checks_cluster_serves;
	scenario_configure(ROLES, "services:\n" CHANGE("etcd"));
	scenario_expect(UP, EXIT_REFUSED, "restart would cause quorum loss");
	assert_int_equal(checks_count_with("etcd", CHANGED), 0);
}

/* Two of four members are no majority. */
static void counts_the_majority_of_an_even_cluster(void **)
{
	scenario_configure(ROLES " e", "");
	scenario_expect(UP, 0, "the cluster is up");
	checks_power_off(&world.hosts[4]);
	scenario_configure(ROLES " e", "services:\n" CHANGE("etcd"));
	scenario_expect(UP, EXIT_REFUSED, "only 2 of the 3 other members");
	assert_int_equal(checks_count_with("etcd", CHANGED), 0);
}

/* One of the two members that would remain is not a quorum. */
static void removes_no_member_that_the_quorum_needs(void **)
{
	world_crash(&world.hosts[1], "etcd");
	world.hosts[1].troubles = ETCD_CRASHES;
	scenario_configure("ce ce c w", "");
	scenario_expect(UP, EXIT_REFUSED, "removal would cause quorum loss");
	assert_non_null(world_running(&world.hosts[2], "etcd"));
}

/* Two members always lose quorum during a restart, so it is allowed. */
static void updates_a_cluster_of_two_members(void **)
{
	scenario_configure("c ce ce w", "");
	scenario_expect(UP, 0, "the cluster is up");
	scenario_configure("c ce ce w", "services:\n" CHANGE("etcd"));
	scenario_expect(UP, 0, "the cluster is up");
	assert_int_equal(checks_count_with("etcd", CHANGED), 2);
}

static void stops_at_a_node_that_stays_unready(void **)
{
	world.hosts[1].troubles = NODE_STAYS_UNREADY;
	scenario_configure(ROLES, "services:\n" CHANGE("kubelet"));
	scenario_expect(UP, 1, "node 'node2' is not ready");
	assert_int_equal(checks_count_with("kubelet", CHANGED), 2);
}

/* ---- workers ---- */

static unsigned most_unavailable;

static const char *limits_unavailable_nodes(void)
{
	unsigned cordoned = 0;

	for (int i = 0; i < HOSTS; i++)
		cordoned += checks_is_cordoned(i);
	return cordoned > most_unavailable ? "too many nodes are cordoned" : 0;
}

static void respects_max_unavailable(void **)
{
	scenario_options.invariant = limits_unavailable_nodes;
	most_unavailable = 1;
	scenario_configure(ROLES, "services:\n" CHANGE("kubelet"));
	scenario_expect(UP, 0, "the cluster is up");
	most_unavailable = 2;
	scenario_configure(ROLES,
	                   "upgrade_strategy: {max_unavailable_worker: 50%}");
	scenario_expect(UP, 0, "the cluster is up");
}

static const char *drains_first(void)
{
	struct host *h = &world.hosts[3];

	return h->has_pod && world_running(h, "kubelet") == NULL
	       ? "the kubelet is stopped before the node is drained" : NULL;
}

static void drains_only_on_request_or_for_removal(void **)
{
	world.hosts[3].has_pod = true;
	scenario_configure(ROLES, "services:\n" CHANGE("kubelet"));
	scenario_expect(UP, 0, "the cluster is up");
	assert_true(world.hosts[3].has_pod);

	scenario_options.invariant = drains_first;
	scenario_configure(ROLES, "upgrade_strategy: {drain: true}");
	scenario_expect(UP, 0, "the cluster is up");
	assert_false(world.hosts[3].has_pod);

	world.hosts[3].has_pod = true;
	world.hosts[3].troubles = NAMESPACE_TERMINATES;
	scenario_configure("ce ce ce", "");
	scenario_expect(UP, 0, "node4 leaving");
	assert_null(world_running(&world.hosts[3], "kubelet"));
}

static void leaves_foreign_nodes_and_cordons_alone(void **)
{
	world_put_object("/api/v1/nodes/node6", "{\"metadata\":{\"name\":"
	                 "\"node6\",\"annotations\":{\"rke.cattle.io/"
	                 "external-ip\":\"192.0.2.6\"}}}");
	world_put_object("/api/v1/nodes/node4", "{\"metadata\":{\"name\":"
	                 "\"node4\"},\"spec\":{\"podCIDR\":\"10.42.3.0/24\","
	                 "\"unschedulable\":true}}");
	scenario_configure(ROLES, "services:\n" CHANGE("kubelet"));
	scenario_expect(UP, 0, "the cluster is up");
	assert_non_null(world_object("/api/v1/nodes/node6"));
	assert_true(checks_is_cordoned(3));
}

static const char *limits_control_plane_nodes(void)
{
	if (checks_is_cordoned(0) + checks_is_cordoned(1) +
	    checks_is_cordoned(2) > 1)
		return "two control plane nodes are updated together";
	return checks_cluster_serves();
}

/* A new runtime restarts the static pods, including etcd. */
static void changes_the_runtime_of_one_member_at_a_time(void **)
{
	static struct world migrated;

	use_kubeadm();
	scenario_configure(ROLES, "engine: kubeadm\n"
	                   "kubeadm: {runtime: containerd}\n"
	                   "upgrade_strategy: {max_unavailable_worker: 4}");
	scenario_options.invariant = limits_control_plane_nodes;
	migrated = world;
	scenario_expect(UP, 0, "leaving Docker");
	scenario_assert(checks_cluster_runs);

	world = migrated;
	checks_power_off(&world.hosts[2]);
	scenario_expect(UP, EXIT_REFUSED, "restart would cause quorum loss");
}

static void keeps_a_node_whose_pods_would_be_lost(void **)
{
	world.hosts[0].has_pod = true;
	world.hosts[0].troubles = POD_IS_UNMANAGED;
	scenario_configure("- ce ce w", "");
	scenario_expect(UP, EXIT_REFUSED, "pods would be lost");
	assert_true(world_votes(world_live_etcd(), 0));
	assert_true(world.hosts[0].has_pod);
}

static void a_renamed_node_keeps_its_host(void **)
{
	checks_edit(&world.cluster_yml, "node4", "node5");
	scenario_expect(UP, 0, "node4 leaving");
	assert_null(world_object("/api/v1/nodes/node4"));
	assert_non_null(world_running(&world.hosts[3], "kubelet"));
}

static void a_removed_host_of_another_cluster_is_not_cleaned(void **)
{
	struct host *h = &world.hosts[3];

	world_file(h, SSL "kube-ca.pem")->data =
		world_file(h, SSL "kube-proxy.pem")->data;
	scenario_configure("ce ce ce", "");
	scenario_expect(UP, 0, "the host was not cleaned");
	assert_non_null(world_running(h, "kubelet"));
}

static void an_outdated_state_does_not_replace_a_secrets_key(void **)
{
	const char *outdated = world.state_file, *current;

	scenario_configure(ROLES, "services: {kube-api: "
	                   "{secrets_encryption_config: {enabled: true}}}\n");
	scenario_expect(UP, 0, "the cluster is up");
	current = world.state_file;
	world.state_file = outdated;
	scenario_expect_no_change(UP, EXIT_REFUSED, "the cluster state lacks");
	world.state_file = current;
	scenario_expect(UP, 0, "nothing was changed");
}

/* ---- hosts ---- */

/* An upgrade needs the new image when the first API server is replaced. */
static void pulls_the_image_of_the_load_balancer(void **)
{
#define BALANCER "load_balancer: {host: 192.0.2.1, port: 8443}\n"
	scenario_configure("ce ce ce w", BALANCER);
	scenario_expect(UP, 0, "lifeboat-balancer creating");
	scenario_configure("ce ce ce w", BALANCER
	                   "system_images: {kubernetes_services_sidecar: "
	                   "'absent:1'}\n"
	                   "services: {kube-api: {extra_args: {v: 3}}}\n");
	scenario_expect(UP, 0, "lifeboat-balancer replacing");
#undef BALANCER
}

/* An interrupted removal leaves such a host, because the kubelet goes first. */
static void remove_recognizes_a_host_without_a_kubelet(void **)
{
	world.lock_quorum = 0;
	*world_container(&world.hosts[0], "kubelet") = (struct process){};
	scenario_expect("cluster remove --force", 0, "the cluster is removed");
	assert_null(world_container(&world.hosts[0], "etcd"));
}

static void reports_an_unreachable_host(void **)
{
	world.hosts[3].troubles = UNREACHABLE;
	scenario_expect_no_change(UP, 1, "1 of 4 hosts could not be reached");
}

static void reports_a_host_whose_programs_cannot_be_checked(void **)
{
	use_kubeadm();
	scenario_options.fail_at = "\"programs\"";
	scenario_expect_no_change(UP, EXIT_REFUSED, "failed the checks above");
}

static void removes_the_keys_of_a_lost_role(void **)
{
	static const char key[] = SSL "kube-apiserver-key.pem";

	assert_non_null(world_file(&world.hosts[2], key));
	scenario_configure("ce ce ew w", "");
	scenario_expect(UP, 0, "kube-apiserver removing");
	scenario_assert(checks_cluster_runs);
	assert_null(world_file(&world.hosts[2], key));
	assert_non_null(world_file(&world.hosts[2], SSL "kube-ca.pem"));
}

static void refuses_hosts_of_another_cluster(void **)
{
	struct host *h = &world.hosts[3];
	struct file *ca = world_file(h, SSL "kube-ca.pem");
	const char *own = ca->data;

	ca->data = world_file(h, SSL "kube-proxy.pem")->data;
	scenario_expect_no_change(UP, EXIT_REFUSED, "to another cluster");
	scenario_expect_no_change("restore cluster ./sample.db", EXIT_REFUSED,
	                          "to another cluster");
	scenario_expect_no_change("cluster remove --force", EXIT_REFUSED,
	                          "to another cluster");
	ca->data = own;
	(void)world_write_file(h, (struct file){
		.path = "/etc/kubernetes/manifests/etcd.yaml", .data = own,
	});
	scenario_expect_no_change(UP, EXIT_REFUSED, "is managed by kubeadm");
}

static void refuses_a_running_cluster_without_its_state(void **)
{
	world.state_file = NULL;
	scenario_expect_no_change(UP, EXIT_REFUSED, "has no state file");
}

static void remove_refuses_components_of_an_unknown_owner(void **)
{
	world_file(&world.hosts[3], SSL "kube-ca.pem")->path = NULL;
	scenario_expect_no_change("cluster remove --force", EXIT_REFUSED,
	                          "an unknown cluster");
}

static void remove_deletes_components_data_and_keys(void **)
{
	world.lock_quorum = 0;          /* it releases the lock host by host */
	(void)world_write_file(world.hosts,
	                       (struct file){ .path = SNAPSHOT, .data = "" });
	scenario_expect("cluster remove --force", 0, "removing");
	assert_non_null(world_file(world.hosts, SNAPSHOT));
	world_file(world.hosts, SNAPSHOT)->path = NULL;
	for (struct host *h = world.hosts; h < world.hosts + HOSTS; h++) {
		for (int i = 0; i < CONTAINERS; i++)
			assert_null(h->containers[i].name);
		for (int i = 0; i < FILES; i++)
			assert_null(h->files[i].path);
		assert_int_equal(h->data.cluster_id, 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCENARIO(a_second_run_changes_nothing),
		SCENARIO(updates_one_instance_at_a_time),
		SCENARIO(waits_for_a_busy_member_after_its_restart),
		SCENARIO(restarts_the_components_for_new_certificates),
		SCENARIO(starts_what_has_stopped),
		SCENARIO(deploys_a_member_that_is_down_once),
		SCENARIO(reverts_a_container_that_fails),
		SCENARIO(reverts_a_kubeadm_component_that_fails),
		SCENARIO(checks_the_container_of_a_killed_run),
		SCENARIO(checks_the_static_pod_of_a_killed_run),
		SCENARIO(restarts_no_member_without_quorum_and_all_hosts),
		SCENARIO(a_full_disk_is_not_taken_for_damage),
		SCENARIO(keeps_a_member_that_the_quorum_needs),
		SCENARIO(counts_the_majority_of_an_even_cluster),
		SCENARIO(removes_no_member_that_the_quorum_needs),
		SCENARIO(updates_a_cluster_of_two_members),
		SCENARIO(stops_at_a_node_that_stays_unready),
		SCENARIO(respects_max_unavailable),
		SCENARIO(drains_only_on_request_or_for_removal),
		SCENARIO(leaves_foreign_nodes_and_cordons_alone),
		SCENARIO(changes_the_runtime_of_one_member_at_a_time),
		SCENARIO(keeps_a_node_whose_pods_would_be_lost),
		SCENARIO(a_renamed_node_keeps_its_host),
		SCENARIO(a_removed_host_of_another_cluster_is_not_cleaned),
		SCENARIO(an_outdated_state_does_not_replace_a_secrets_key),
		SCENARIO(pulls_the_image_of_the_load_balancer),
		SCENARIO(remove_recognizes_a_host_without_a_kubelet),
		SCENARIO(reports_an_unreachable_host),
		SCENARIO(reports_a_host_whose_programs_cannot_be_checked),
		SCENARIO(removes_the_keys_of_a_lost_role),
		SCENARIO(refuses_hosts_of_another_cluster),
		SCENARIO(refuses_a_running_cluster_without_its_state),
		SCENARIO(remove_refuses_components_of_an_unknown_owner),
		SCENARIO(remove_deletes_components_data_and_keys),
		SCENARIO(creation_survives_faults),
		SCENARIO(an_update_survives_faults),
		SCENARIO(an_update_survives_faults_under_kubeadm),
	};

	return cmocka_run_group_tests(tests, scenario_setup, scenario_teardown);
}
