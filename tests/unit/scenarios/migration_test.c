/* migration_test.c - a migration to kubeadm and its rollback keep the cluster
 * serving, and are refused if they would lose anything. */
#include "tests/unit/support/fake/checks.h"

#define ROLES "ce ce ce w"
#define KUBEADM "engine: kubeadm\n"
#define FINISH "cluster finish-migration --force"
#define PROXY "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy"
#define BINDINGS "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/"
#define ENCRYPT \
	"services: {kube-api: {secrets_encryption_config: {enabled: true}}}\n"

/* ---- checks ---- */

enum { COMPONENTS = 3 * 4 + 4 };

static unsigned count_migrated(void)
{
	unsigned n = 0;

	for (struct host *h = world.hosts; h < world.hosts + HOSTS; h++)
		for (int i = 0; i < KUBEADM_COMPONENTS; i++)
			n += h->kubeadm[i].live.runs;
	return n;
}

static const char *is_safe(void)
{
	if (count_migrated() > 0 && world.hosts[0].snapshots_taken == 0)
		return "the migration starts without a snapshot";
	return checks_cluster_serves();
}

static const char *is_migrated(void)
{
	if (count_migrated() != COMPONENTS)
		return "Docker still runs a component";
	if (checks_count_with("kube-proxy", "") > 0)
		return "RKE's kube-proxy still runs";
	return checks_cluster_runs();
}

static const char *is_rolled_back(void)
{
	if (count_migrated() > 0)
		return "kubeadm still runs a component";
	if (world_file(world.hosts, "/etc/kubernetes/pki/ca.crt") != NULL)
		return "kubeadm's keys remain";
	if (world_object(PROXY) != NULL)
		return "kubeadm's kube-proxy remains";
	return checks_cluster_runs();
}

/* From every intermediate state, both directions must work. */
static const char *resume_or_roll_back(void)
{
	static struct world interrupted;

	interrupted = world;
	scenario_configure(ROLES, KUBEADM);
	scenario_expect(UP, 0, "the cluster is up");
	scenario_assert(is_migrated);

	world = interrupted;
	scenario_configure(ROLES, "");
	scenario_expect(UP, 0, "the cluster is up");
	return is_rolled_back();
}

static void migrate(void)
{
	scenario_configure(ROLES, KUBEADM);
	scenario_expect(UP, 0, "the cluster is up");
}

/* ---- faults ---- */

static void a_migration_survives_faults(void **)
{
	scenario_options.invariant = is_safe;
	scenario_configure(ROLES, KUBEADM);
	scenario_explore(&(struct exploration){
		.command = UP, .succeeded = is_migrated,
		.recover = resume_or_roll_back,
		.call_stride = 29, .recovery_stride = 29,
	});
}

static void a_rollback_survives_faults(void **)
{
	migrate();
	scenario_options.invariant = is_safe;
	scenario_configure(ROLES, "");
	scenario_explore(&(struct exploration){
		.command = UP, .succeeded = is_rolled_back,
		.recover = resume_or_roll_back,
		.call_stride = 29, .recovery_stride = 29,
	});
}

/* ---- checks before the migration ---- */

static void expect_blocked(const char *why)
{
	scenario_expect_no_change(UP, EXIT_REFUSED, why);
}

static void needs_healthy_and_prepared_hosts(void **)
{
	scenario_configure(ROLES, KUBEADM);
	world.hosts[3].troubles = KUBEADM_MISSING;
	expect_blocked("kubeadm is missing");
	world.hosts[3].troubles = UNREACHABLE;
	expect_blocked("the migration requires all hosts");
	world.hosts[3].troubles = 0;
	world_crash(&world.hosts[2], "etcd");
	expect_blocked("only 2 of 3 members are healthy");
}

static void needs_a_snapshot(void **)
{
	scenario_configure(ROLES, KUBEADM);
	for (int i = 0; i < 3; i++)
		world.hosts[i].troubles = SNAPSHOT_FAILS;
	scenario_expect_no_change(UP, 1, "cannot take a snapshot before");
}

static void refuses_other_changes_at_the_same_time(void **)
{
	scenario_configure("ce ce e w", KUBEADM);
	expect_blocked("the node's roles would change");
	scenario_configure("ce ce ce", KUBEADM);
	expect_blocked("this Node is not in cluster.yml");
	scenario_configure(ROLES, KUBEADM);
	checks_edit(&world.cluster_yml, "node4", "other");
	expect_blocked("the Node is named node4");
	scenario_configure(ROLES, KUBEADM);
	checks_edit(&world.cluster_yml, "v1.30.3", "v1.31.10");
	expect_blocked("would change from 1.30 to 1.31");
}

static void refuses_to_lose_data_or_tokens(void **)
{
	struct process *api = world_running(world.hosts, "kube-apiserver");
	struct process *etcd = world_running(world.hosts, "etcd");

	scenario_configure(ROLES, KUBEADM);
	checks_edit(&api->config, "--service-account-issuer=",
	            "--service-account-issuer=other-");
	checks_edit(&etcd->host_config, "\"/var/lib/etcd:", "\"/mnt/etcd:");
	expect_blocked("existing service account tokens would be rejected");
	assert_null(checks_output_has("etcd stores its data in /mnt/etcd"));
}

static void refuses_to_lose_a_secrets_key(void **)
{
	struct file *f;

	scenario_configure(ROLES, ENCRYPT);
	scenario_expect(UP, 0, "the cluster is up");
	scenario_configure(ROLES, KUBEADM);
	expect_blocked("they would become unreadable");

	scenario_configure(ROLES, KUBEADM ENCRYPT);
	f = world_file(&world.hosts[1], "/etc/kubernetes/ssl/encryption.yaml");
	checks_edit(&f->data, "secret: ", "secret: b3RoZXIK");
	expect_blocked("that the cluster state lacks");
	checks_edit(&f->data, "b3RoZXIK", "");
	scenario_expect(UP, 0, "the cluster is up");
}

static void add_daemon_set(const char *namespace, const char *name)
{
	world_put_object(world_text("/daemonsets/%s", name), world_text(
		"{\"metadata\":{\"namespace\":\"%s\",\"name\":\"%s\"}}",
		namespace, name));
}

static void refuses_conflicting_workloads(void **)
{
	scenario_configure(ROLES, KUBEADM);
	add_daemon_set("cattle-system", "cattle-node-agent");
	add_daemon_set("kube-system", "kube-proxy");
	world.hosts[1].troubles = CPU_RESERVED;
	world.hosts[0].troubles = API_DENIES_PODS;
	expect_blocked("Rancher manages this cluster");
	assert_null(checks_output_has("kubeadm's DaemonSet would replace"));
	assert_null(checks_output_has("rejects pods like kubeadm's"));
	assert_null(checks_output_has("request 650m CPU, but only 600m"));
}

static void refuses_a_ca_that_expires_soon(void **)
{
	const int64_t now_ms = world_now_ms;

	scenario_configure(ROLES, KUBEADM);
	world_now_ms += INT64_C(3635) * 86400 * 1000;
	expect_blocked("error: the CA expires on");
	world_now_ms = now_ms;
}

static void stops_nothing_until_kubeadm_accepts_every_host(void **)
{
	scenario_configure(ROLES, KUBEADM);
	world.hosts[3].troubles = KUBEADM_REJECTS_CONFIG;
	scenario_expect(UP, 1, "kubeadm rejects the configuration");
	assert_int_equal(count_migrated(), 0);
}

/* ---- checks after each component ---- */

static void expect_revert(unsigned trouble, const char *name, const char *why)
{
	scenario_configure(ROLES, KUBEADM);
	scenario_options.invariant = is_safe;
	world.hosts[1].troubles = trouble;
	scenario_expect(UP, 1, why);
	assert_null(checks_output_has("the old one was restarted"));
	assert_false(world_by_kubeadm(&world.hosts[1], name));
	assert_true(world_is_healthy(&world.hosts[1], name));
}

static void reverts_a_component_that_fails_its_check(void **)
{
	expect_revert(KUBEADM_BREAKS_PODS, "kubelet", "cannot reach the API");
	expect_revert(KUBEADM_REJECTS_TOKENS, "kube-apiserver", "rejects exis");
	expect_revert(KUBEADM_CANNOT_READ_SECRETS, "kube-apiserver", "500");
	assert_false(world_by_kubeadm(&world.hosts[2], "kube-apiserver"));
}

static void does_not_migrate_without_its_checks(void **)
{
	scenario_configure(ROLES, KUBEADM);
	for (int i = 0; i < 3; i++)
		world.hosts[i].troubles = API_DENIES_TOKENS;
	scenario_expect(UP, 1, "cannot request a service account token");
	assert_int_equal(count_migrated(), 0);
}

static void checks_what_a_killed_run_did_not(void **)
{
	scenario_configure(ROLES, KUBEADM);
	scenario_options.kill_after = "\"place\",\"kube-apiserver\"";
	assert_int_equal(scenario_run(UP), SCENARIO_KILLED);
	world.hosts[0].troubles = KUBEADM_REJECTS_TOKENS;
	scenario_expect(UP, 1, "rejects existing service account tokens");
}

/* ---- rolling back and finishing ---- */

static void rolls_back_only_to_the_same_minor_version(void **)
{
	migrate();
	scenario_configure(ROLES, "");
	checks_edit(&world.cluster_yml, "v1.30.3", "v1.31.10");
	expect_blocked("requires Kubernetes v1.30.3");

	/* The cluster was upgraded after a migration at 1.29. */
	scenario_configure(ROLES, "");
	checks_edit(&world.state_file, "\"handedOver\": \"v1.30.3",
	            "\"handedOver\": \"v1.29.7");
	expect_blocked("requires Kubernetes v1.29.7");
}

static void rolls_back_without_a_snapshot(void **)
{
	migrate();
	world.hosts[0].troubles = SNAPSHOT_FAILS;
	scenario_configure(ROLES, "");
	scenario_expect(UP, 0, "cannot take a snapshot");
	scenario_assert(is_rolled_back);
}

static void a_rollback_is_unfinished_while_a_host_is_down(void **)
{
	migrate();
	world.hosts[3].troubles = UNREACHABLE;
	scenario_configure(ROLES, "");
	scenario_expect(UP, 1, "could not be reached");
	world.hosts[3].troubles = 0;
	scenario_expect(UP, 0, "the cluster is up");
	scenario_assert(is_rolled_back);
}

static void rolls_back_a_stopped_member_first(void **)
{
	/* Migrate one member, and stop the next. */
	scenario_configure(ROLES, KUBEADM);
	scenario_options.kill_after = "\"place\",\"etcd\"";
	assert_int_equal(scenario_run(UP), SCENARIO_KILLED);
	scenario_options.kill_after = "/etcd/stop";
	assert_int_equal(scenario_run(UP), SCENARIO_KILLED);
	assert_int_equal(world_count_healthy("etcd"), 2);
	scenario_options.invariant = is_safe;
	scenario_configure(ROLES, "");
	scenario_expect(UP, 0, "the cluster is up");
	scenario_assert(is_rolled_back);
}

static void recreates_what_a_killed_rollback_deleted(void **)
{
	migrate();
	scenario_configure(ROLES, "");
	scenario_options.kill_after = "configmaps/kube-proxy";
	assert_int_equal(scenario_run(UP), SCENARIO_KILLED);
	assert_null(world_object(PROXY));
	migrate();
	assert_non_null(world_object(PROXY));
	scenario_assert(is_migrated);
	scenario_expect_no_change(UP, 0, "nothing was changed");
}

static void finishes_only_a_complete_migration(void **)
{
	scenario_expect_no_change(FINISH, EXIT_REFUSED, "still runs on RKE");
	scenario_configure(ROLES, KUBEADM);
	scenario_options.kill_after = "\"place\",\"etcd\"";
	assert_int_equal(scenario_run(UP), SCENARIO_KILLED);
	checks_remove_helpers();
	scenario_expect_no_change(FINISH, EXIT_REFUSED, "is incomplete");

	migrate();
	world_put_object(BINDINGS "job-deployer", "{}");
	world_put_object(BINDINGS "system:node", "{\"subjects\":[{\"name\":"
	                 "\"system:nodes\"},{\"name\":\"own\"}]}");
	scenario_expect_no_change("cluster finish-migration --dry-run", 0,
	                          "would be removed");
	scenario_expect(FINISH, 0, "can no longer be rolled back");
	assert_null(checks_output_has("still needed: Pods run in it"));
	assert_null(checks_output_has("Docker is still needed on 4 hosts"));
	scenario_assert(is_migrated);
	assert_null(world_container(world.hosts, "etcd"));
	assert_null(world_object(BINDINGS "job-deployer"));
	assert_non_null(strstr(world_object(BINDINGS "system:node"), "own"));
	assert_non_null(world_running(&world.hosts[3], "nginx-proxy"));
	assert_null(world_file(world.hosts,
	                       "/etc/kubernetes/ssl/kube-apiserver-key.pem"));
	scenario_configure(ROLES, "");
	expect_blocked("cannot be rolled back");
}

static void the_plan_names_the_runtime_of_the_pods(void **)
{
	scenario_configure(ROLES, KUBEADM);
	scenario_expect_no_change("cluster plan", 0,
	                          "its pods keep running in Docker\n");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCENARIO(needs_healthy_and_prepared_hosts),
		SCENARIO(needs_a_snapshot),
		SCENARIO(the_plan_names_the_runtime_of_the_pods),
		SCENARIO(refuses_other_changes_at_the_same_time),
		SCENARIO(refuses_to_lose_data_or_tokens),
		SCENARIO(refuses_to_lose_a_secrets_key),
		SCENARIO(refuses_conflicting_workloads),
		SCENARIO(refuses_a_ca_that_expires_soon),
		SCENARIO(stops_nothing_until_kubeadm_accepts_every_host),
		SCENARIO(reverts_a_component_that_fails_its_check),
		SCENARIO(does_not_migrate_without_its_checks),
		SCENARIO(checks_what_a_killed_run_did_not),
		SCENARIO(rolls_back_only_to_the_same_minor_version),
		SCENARIO(rolls_back_without_a_snapshot),
		SCENARIO(a_rollback_is_unfinished_while_a_host_is_down),
		SCENARIO(rolls_back_a_stopped_member_first),
		SCENARIO(recreates_what_a_killed_rollback_deleted),
		SCENARIO(finishes_only_a_complete_migration),
		SCENARIO(a_migration_survives_faults),
		SCENARIO(a_rollback_survives_faults),
	};

	return cmocka_run_group_tests(tests, scenario_setup, scenario_teardown);
}
