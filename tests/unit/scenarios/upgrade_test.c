/* upgrade_test.c - upgrades under kubeadm take etcd only along the path that it
 * supports, and nothing else changes its version. */
#include <stdlib.h>

#include "tests/unit/support/fake/checks.h"

#define ROLES "ce ce ce w"
#define ETCD(version) "system_images: {etcd: 'own/etcd:v" version "'}\n"

enum { EXIT_USAGE = 2, MEMBERS = 3 };

static const char *roles = ROLES;

/* Install the packages of Kubernetes 1.`minor`, and put it in cluster.yml. */
static void configure(unsigned minor, const char *more)
{
	const char *version = world_text("v1.%u.1", minor);

	scenario_configure(roles, world_text("engine: kubeadm\n%s", more));
	checks_edit(&world.cluster_yml, SCENARIO_KUBERNETES "-rancher1-1",
	            version);
	for (int i = 0; i < HOSTS; i++)
		world.hosts[i].packages = version;
}

static void upgrade(unsigned minor, const char *more)
{
	configure(minor, more);
	scenario_expect(UP, 0, "the cluster is up");
}

/* Return the patch level of a member's etcd as 100 * minor + patch. */
static unsigned long release_of(struct host *h)
{
	const char *image = world_kubeadm(h, "etcd")->live.config;
	char *end;
	unsigned long minor = strtoul(strstr(image, "3.") + 2, &end, 10);

	return 100 * minor + strtoul(end + 1, NULL, 10);
}

static void expect_etcd(unsigned long release)
{
	for (int i = 0; i < MEMBERS; i++)
		assert_int_equal(release_of(&world.hosts[i]), release);
}

static const char *members_are_compatible(void)
{
	unsigned long oldest = 999, newest = 0;

	for (int i = 0; i < MEMBERS; i++) {
		unsigned long release = release_of(&world.hosts[i]);

		oldest = release < oldest ? release : oldest;
		newest = release > newest ? release : newest;
	}
	if ((newest >= 600 && oldest < 532) || (newest >= 700 && oldest < 611))
		return "a member is too old for the upgrade of another";
	return checks_cluster_serves();
}

static int set_up(void **state)
{
	if (scenario_setup(state) < 0)
		return -1;
	for (unsigned minor = 30; minor <= 34; minor++) {
		configure(minor, "");
		if (minor == 30)
			checks_edit(&world.cluster_yml, "v1.30.1",
			            SCENARIO_KUBERNETES);
		scenario_expect(UP, 0, "the cluster is up");
	}
	scenario_save();
	return 0;
}

/* ---- the default image ---- */

static void etcd_follows_kubeadm_through_the_required_patches(void **)
{
	expect_etcd(516);
	assert_null(strstr(world.state_file, "etcdTag"));
	scenario_options.invariant = members_are_compatible;
	upgrade(35, "");
	scenario_assert(checks_cluster_runs);
	assert_null(checks_output_has("registry.k8s.io/etcd:3.5.32-0"));
	expect_etcd(606);
	upgrade(36, "");
	expect_etcd(608);
	upgrade(37, "");
	assert_null(checks_output_has("registry.k8s.io/etcd:3.6.11-0"));
	expect_etcd(700);
	scenario_expect_no_change(UP, 0, "nothing was changed");
}

static const char *runs_etcd_3_6(void)
{
	expect_etcd(606);
	return checks_cluster_runs();
}

static void an_etcd_upgrade_survives_faults(void **)
{
	configure(35, "");
	scenario_options.invariant = members_are_compatible;
	scenario_explore(&(struct exploration){
		.command = UP, .succeeded = runs_etcd_3_6,
		.call_stride = 59, .recovery_stride = 59,
	});
}

/* The host still has the manifest from before the first of two upgrades. */
static void a_failed_request_does_not_bring_back_an_older_etcd(void **)
{
	upgrade(34, ETCD("3.5.32"));
	configure(35, "");
	scenario_options.fail_at = "\"place\",\"etcd\"";
	scenario_expect(UP, 1, "the old one was restarted");
	expect_etcd(532);
}

/* Its API servers are stopped while the only member is replaced. */
static void a_single_member_is_upgraded(void **)
{
	roles = "ce c ce w";
	upgrade(34, "");
	roles = "ce c c w";
	upgrade(34, "");
	upgrade(35, "");
	assert_int_equal(release_of(world.hosts), 606);
	scenario_assert(checks_cluster_runs);
	roles = ROLES;
}

/* Earlier releases of Lifeboat ran RKE's etcd with Kubernetes 1.35. */
static void an_existing_cluster_keeps_its_etcd(void **)
{
	upgrade(35, "system_images: "
	        "{etcd: 'rancher/mirrored-coreos-etcd:v3.5.16'}\n");
	checks_edit(&world.state_file, "\"custom\"", "\"\"");
	configure(35, "");
	scenario_expect(UP, 0, "the cluster is up");
	assert_null(strstr(scenario_output(), "etcd replacing"));
	expect_etcd(516);
	scenario_expect("cluster plan", 0, "mirrored-coreos-etcd:v3.5.16");

	configure(36, "");
	scenario_expect_no_change(UP, EXIT_REFUSED, "upgraded to 3.5.32");
	upgrade(35, ETCD("3.5.32"));
	upgrade(36, "");
	expect_etcd(608);
}

static void removing_a_named_image_selects_the_default(void **)
{
	upgrade(35, ETCD("3.5.32"));
	upgrade(35, "");
	expect_etcd(606);
}

static void the_default_is_never_an_older_patch_release(void **)
{
	upgrade(34, ETCD("3.5.33"));
	upgrade(35, ETCD("3.6.11"));
	upgrade(35, "");
	expect_etcd(611);
	upgrade(36, "");
	expect_etcd(611);
	scenario_expect_no_change(UP, 0, "nothing was changed");
}

/* ---- other commands ---- */

static void a_replaced_member_gets_the_running_version(void **)
{
	configure(35, "");
	scenario_expect("member replace node1", 0, "use the running image");
	expect_etcd(516);
	configure(36, "");
	scenario_expect_no_change("member replace node1", EXIT_USAGE,
	                          "cannot start etcd");
	upgrade(35, "");
	configure(34, "");
	scenario_expect("member replace node1", 0, "has rejoined");
	expect_etcd(606);
}

static void a_restore_gives_new_hosts_the_running_version(void **)
{
	world.hosts[0] = (struct host){ .roles = world.hosts[0].roles };
	configure(35, "");
	scenario_expect("restore cluster ./sample.db", 0, "is restored");
	expect_etcd(516);
	upgrade(35, "");
	expect_etcd(606);
}

/* ---- refusals ---- */

static void unsupported_etcd_steps_are_refused(void **)
{
	configure(34, ETCD("3.6.14"));
	scenario_expect_no_change(UP, EXIT_REFUSED, "upgraded to 3.5.32");
	configure(34, ETCD("3.7.1"));
	scenario_expect_no_change(UP, EXIT_REFUSED, "one minor version");
	upgrade(34, ETCD("3.5.33"));

	configure(34, ETCD("3.6.5"));
	world.hosts[2].troubles = UNREACHABLE;
	scenario_expect_no_change(UP, EXIT_REFUSED, "must be reachable");
	world.hosts[2].troubles = 0;
	upgrade(34, ETCD("3.6.5"));

	configure(34, ETCD("3.7.1"));
	scenario_expect_no_change(UP, EXIT_REFUSED, "upgraded to 3.6.11");
	configure(34, "");
	scenario_expect_no_change(UP, EXIT_REFUSED, "cannot downgrade etcd");
}

static void settings_that_stop_etcd_are_refused(void **)
{
	configure(35, "services: {etcd: {extra_args: {enable-v2: true}}}\n");
	scenario_expect_no_change(UP, EXIT_USAGE, "'enable-v2'");
	upgrade(35, ETCD("3.5.16"));
	configure(36, ETCD("3.5.16"));
	scenario_expect_no_change(UP, EXIT_USAGE, "cannot start etcd v3.5.16");
	scenario_expect("cluster check", EXIT_USAGE, "cannot start etcd");
	configure(37, "services: {etcd: {extra_args: "
	          "{experimental-compaction-batch-limit: 9}}}\n");
	scenario_expect("cluster check", 0, "without 'experimental-'");
}

static void hosts_need_cgroup_v2_and_containerd_2(void **)
{
	world.hosts[3].platform = "\"cgroup1\":true,\"containerd\":\"1.7.28\",";
	upgrade(34, "");
	configure(35, "");
	scenario_expect_no_change(UP, EXIT_REFUSED, "uses cgroup v1");
#define ALLOW "kubeadm: {runtime: containerd, " \
	"kubelet_config: {failCgroupV1: false}}\n"
	upgrade(35, ALLOW);
	assert_null(strstr(scenario_output(), "containerd 1.7.28"));
	upgrade(36, ALLOW);
	assert_null(checks_output_has("containerd 1.7.28 does not support"));
}

/* Upgrade while the DaemonSet keeps this status. */
static bool proxy_stalls(int observed, int updated, int ready)
{
	assert_int_equal(scenario_reset(NULL), 0);
	world.proxy = world_text("{\"metadata\":{\"generation\":2},\"status\":{"
		"\"observedGeneration\":%d,\"desiredNumberScheduled\":4,"
		"\"updatedNumberScheduled\":%d,\"numberReady\":%d}}",
		observed, updated, ready);
	upgrade(35, "");
	return strstr(scenario_output(), "the rollout has stalled") != NULL;
}

static void an_upgrade_waits_for_kube_proxy(void **)
{
	assert_false(proxy_stalls(2, 4, 4));
	assert_true(proxy_stalls(1, 4, 4));
	assert_true(proxy_stalls(2, 3, 4));
	assert_true(proxy_stalls(2, 4, 3));
	scenario_expect_no_change(UP, 0, "nothing was changed");
	assert_null(strstr(scenario_output(), "kube-proxy"));
}

static void a_pause_image_outside_the_registry_is_named(void **)
{
#define CONTAINERD "kubeadm: {runtime: containerd}\n"
#define REGISTRY CONTAINERD \
	"private_registries: [{url: own.example, is_default: true}]\n"
	world.hosts[3].pause = "registry.k8s.io/pause:3.10";
	upgrade(34, REGISTRY);
	assert_null(strstr(scenario_output(), "no pod starts"));
	world.hosts[3].lacks_pause = true;
	upgrade(34, CONTAINERD);
	assert_null(strstr(scenario_output(), "no pod starts"));
	upgrade(34, REGISTRY);
	assert_null(checks_output_has("pulled 'registry.k8s.io/pause:3.10'"));
	world.hosts[3].pause = "own.example/pause:3.10";
	upgrade(34, REGISTRY);
	assert_null(strstr(scenario_output(), "no pod starts"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCENARIO(etcd_follows_kubeadm_through_the_required_patches),
		SCENARIO(a_failed_request_does_not_bring_back_an_older_etcd),
		SCENARIO(a_single_member_is_upgraded),
		SCENARIO(an_existing_cluster_keeps_its_etcd),
		SCENARIO(removing_a_named_image_selects_the_default),
		SCENARIO(the_default_is_never_an_older_patch_release),
		SCENARIO(a_replaced_member_gets_the_running_version),
		SCENARIO(a_restore_gives_new_hosts_the_running_version),
		SCENARIO(unsupported_etcd_steps_are_refused),
		SCENARIO(settings_that_stop_etcd_are_refused),
		SCENARIO(hosts_need_cgroup_v2_and_containerd_2),
		SCENARIO(an_upgrade_waits_for_kube_proxy),
		SCENARIO(a_pause_image_outside_the_registry_is_named),
		SCENARIO(an_etcd_upgrade_survives_faults),
	};

	return cmocka_run_group_tests(tests, set_up, scenario_teardown);
}
