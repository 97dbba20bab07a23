/* kubeadm_test.c - Lifeboat notices or keeps what was set up on kubeadm hosts
 * without it. */
#include <unistd.h>

#include "cluster/certs/cert.h"
#include "tests/unit/support/fake/checks.h"
#include "util/base/base64.h"
#include "util/files/file.h"

#define ROLES "ce ce ce w"
#define KUBEADM "engine: kubeadm\n"
#define INFO "/api/v1/namespaces/kube-public/configmaps/cluster-info"
#define PKI "/etc/kubernetes/pki/"

static int set_up(void **state)
{
	if (scenario_setup(state) < 0)
		return -1;
	scenario_configure(ROLES, KUBEADM);
	scenario_expect(UP, 0, "the cluster is up");
	scenario_save();
	return 0;
}

static void add_flag(int host, const char *component, const char *flag)
{
	checks_edit(&world_kubeadm(&world.hosts[host], component)->live.config,
	            "],\"binds\"", world_text(",\"%s\"],\"binds\"", flag));
}

static void a_flag_that_was_added_by_hand_is_drift(void **)
{
	add_flag(1, "etcd", "--snapshot-count=10000");
	scenario_expect_no_change(UP, 0, "nothing was changed");
	add_flag(1, "etcd", "--max-txn-ops=200");
	(void)scenario_run("cluster status");
	assert_null(checks_output_has("192.0.2.2: etcd would be replaced"));
	scenario_expect(UP, 0, "the cluster is up");
	assert_null(checks_output_has("removing --max-txn-ops from etcd"));
	assert_int_equal(checks_count_with("etcd", "max-txn-ops"), 0);
}

static void other_commands_keep_flags_that_were_added_by_hand(void **)
{
	static const char api[] = "kube-apiserver";

	add_flag(1, "etcd", "--max-txn-ops=200");
	add_flag(1, api, "--oidc-ca-file=/oidc/ca.crt");
	checks_edit(&world_kubeadm(&world.hosts[1], api)->live.config,
	            "\"binds\":[", "\"binds\":[\"/srv/oidc:/oidc\",");
	world.hosts[0] = (struct host){ .roles = world.hosts[0].roles };
	scenario_expect("restore cluster ./sample.db", 0, "is restored");
	assert_null(strstr(scenario_output(), "kube-apiserver replacing"));
	scenario_expect("member replace node2", 0, "has rejoined");
	scenario_expect("cert rotate --key-type ecdsa-p256", 0,
	                "kube-apiserver replacing");
	assert_int_equal(checks_count_with("etcd", "max-txn-ops=200"), 1);
	assert_int_equal(checks_count_with(api, "file=/oidc/ca.crt"), 1);
	assert_int_equal(checks_count_with(api, "/srv/oidc:/oidc"), 1);
}

static void forbid_look_while_etcd_stops(struct host *h, const char *what)
{
	if (strstr(what, "\"look\"") != NULL &&
	    world_kubeadm(h, "etcd")->live.runs &&
	    !world_kubeadm(h, "kubelet")->live.runs)
		world_violate("the host is inspected between two stops");
}

/* With Docker, each inspection runs a container, which prolongs the outage. */
static void a_restore_stops_all_components_after_one_inspection(void **)
{
	scenario_options.before_call = forbid_look_while_etcd_stops;
	scenario_expect("restore cluster ./sample.db", 0, "is restored");
}

/* The scheduler is the last static pod that a new host starts. */
static void forbid_node_before_static_pods(struct host *h, const char *what)
{
	const char *node = world_text("/api/v1/nodes/node%d",
	                              world_number(h) + 1);

	if (strstr(what, "\"place\"") != NULL && world_object(node) != NULL &&
	    strchr(h->roles, 'c') != NULL &&
	    world_kubeadm(h, "kube-scheduler")->live.name == NULL)
		world_violate("%s has no capacity for a static pod", node);
}

/* A kubelet would reject the pod, and would not try it again. */
static void new_hosts_start_their_static_pods_before_their_nodes(void **)
{
	scenario_options.before_call = forbid_node_before_static_pods;
	scenario_configure(ROLES " ce c", KUBEADM);
	scenario_expect(UP, 0, "the cluster is up");
	assert_int_equal(world_count_healthy("kube-scheduler"), 5);

	(void)memset(world.hosts, 0, sizeof(world.hosts));
	(void)memset(world.objects, 0, sizeof(world.objects));
	scenario_configure(ROLES, KUBEADM);
	scenario_expect("restore rebuild ./sample.db", 0, "is restored");
	assert_int_equal(world_count_healthy("kube-scheduler"), 3);
}

static void status_reports_the_certificates_on_the_hosts(void **)
{
	struct cert_pair ca = CERT_PAIR_INIT;
	const struct cert_spec spec = {
		.name = "renewed", .authority = true, .key = CERT_ECDSA_P256,
		.from = SCENARIO_START_S, .until = SCENARIO_START_S + 5 * 86400,
	};
	struct err e = ERR_INIT;

	(void)scenario_run("cluster status");
	assert_null(strstr(scenario_output(), PKI));
	assert_int_equal(cert_issue(&spec, NULL, &ca, &e), 0);
	world_file(&world.hosts[2], PKI "apiserver.crt")->data =
		world_text("%s", ca.cert.data);
	cert_pair_clear(&ca);
	(void)scenario_run("cluster status");
	assert_null(checks_output_has(
		PKI "apiserver.crt on 192.0.2.3 expires on 2027-01-06"));
	assert_null(checks_output_has("'lifeboat cluster up' replaces them"));
	scenario_expect(UP, 0, "the cluster is up");
	(void)scenario_run("cluster status");
	assert_null(strstr(scenario_output(), PKI));
}

static void cluster_info_follows_the_endpoint(void **)
{
	world_put_object(INFO, "{\"data\":{\"kubeconfig\":\"- cluster:\\n    "
	                 "server: https://127.0.0.1:6443\\n  name: x\\n\"}}");
	scenario_expect_no_change(UP, 0, "nothing was changed");
	scenario_configure(ROLES, KUBEADM "kubeadm: "
	                   "{control_plane_endpoint: '192.0.2.1:6443'}\n");
	scenario_expect(UP, 0, "cluster-info");
	assert_non_null(strstr(world_object(INFO),
	                       "server: https://192.0.2.1:6443\\n  name: x"));
	scenario_expect_no_change(UP, 0, "nothing was changed");
}

static void admin_conf_names_the_endpoint_for_joins(void **)
{
	static const char path[] = "/etc/kubernetes/admin.conf";
	const char *text;

	assert_null(strstr(world_file(world.hosts, path)->data, "name: \"\""));
	scenario_configure(ROLES, KUBEADM "kubeadm: "
	                   "{control_plane_endpoint: '192.0.2.1:6443'}\n");
	scenario_expect(UP, 0, "the cluster is up");
	assert_null(strstr(scenario_output(), "kube-apiserver replacing"));
	text = strstr(world_file(world.hosts, path)->data, "127.0.0.1:6443");
	assert_non_null(text);
	text = strstr(text, "- name: \"\"\n");
	assert_non_null(text);
	assert_non_null(strstr(text, "https://192.0.2.1:6443"));
}

static void cluster_info_follows_the_ca(void **)
{
	const char *ca = world_file(world.hosts, PKI "ca.crt")->data;
	struct buf encoded = BUF_INIT(BUF_MAX_TEXT);

	base64_encode(&encoded, ca, strlen(ca), false);
	world_put_object(INFO, world_text(
		"{\"data\":{\"kubeconfig\":\"- cluster:\\n    "
		"certificate-authority-data: %s\\n  name: x\\n\"}}",
		encoded.data));
	scenario_expect_no_change(UP, 0, "nothing was changed");
	scenario_expect("cert rotate --rotate-ca --key-type ecdsa-p256", 0,
	                "cluster-info");
	ca = world_file(world.hosts, PKI "ca.crt")->data;
	buf_clear(&encoded);
	base64_encode(&encoded, ca, strlen(ca), false);
	assert_non_null(strstr(world_object(INFO),
	                       world_text(": %s\\n  name: x", encoded.data)));
	buf_close(&encoded);
}

static void adopt_keeps_the_flags_of_the_kubelets(void **)
{
	struct buf file = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;

	for (int i = 0; i < 4; i++) {
		add_flag(i, "kubelet", "--cloud-provider=external");
		add_flag(i, "kubelet", "--cluster-dns=192.0.2.1");
		add_flag(i, "kubelet", "--pod-infra-container-image=pause");
	}
	add_flag(3, "kubelet", "--node-ip=192.0.2.4,2001:db8::4");
	add_flag(3, "kubelet", "--rotate-server-certificates");
	add_flag(3, "kubelet", "--resolv-conf=/srv/resolv.conf");
	world.state_file = NULL;
	assert_int_equal(symlink("/dev/null", "cluster.yml.orig"), 0);
	scenario_expect("cluster adopt", 0, "adding the kubelets' flags");
	assert_null(checks_output_has("/srv/resolv.conf, which snapshots"));
	assert_int_equal(file_read("cluster.yml.orig.2", &file, &e), 0);
	assert_string_equal(file.data, world.cluster_yml);
	assert_int_equal(unlink("cluster.yml.orig"), 0);
	assert_int_equal(unlink("cluster.yml.orig.2"), 0);
	buf_clear(&file);
	assert_int_equal(file_read("cluster.yml", &file, &e), 0);
	world.cluster_yml = world_text("%s", file.data);
	buf_close(&file);
	assert_non_null(strstr(world.cluster_yml, "\nservices:\n  kubelet:\n"
	                       "    extra_args:\n"
	                       "      cloud-provider: external\n"
	                       "      cluster-dns: "));
	assert_null(strstr(world.cluster_yml, "pod-infra"));
	scenario_expect(UP, 0, "the cluster is up");
	assert_int_equal(checks_count_with("kubelet", "provider=external"), 4);
	assert_int_equal(checks_count_with("kubelet", "4,2001:db8::4"), 1);
	assert_int_equal(checks_count_with("kubelet", "certificates=true"), 1);
}

static void adopt_refuses_kubelet_flags_that_it_cannot_keep(void **)
{
	world.state_file = NULL;
	add_flag(0, "kubelet", "--node-labels=a=b");
	add_flag(0, "kubelet", "--node-labels=c=d");
	scenario_expect("cluster adopt", EXIT_REFUSED, "repeats --node-labels");
	checks_edit(&world_kubeadm(world.hosts, "kubelet")->live.config,
	            "--node-labels=a=b", "50");
	scenario_expect("cluster adopt", EXIT_REFUSED, "--name=value");
	assert_null(world.state_file);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCENARIO(a_flag_that_was_added_by_hand_is_drift),
		SCENARIO(other_commands_keep_flags_that_were_added_by_hand),
		SCENARIO(a_restore_stops_all_components_after_one_inspection),
		SCENARIO(new_hosts_start_their_static_pods_before_their_nodes),
		SCENARIO(status_reports_the_certificates_on_the_hosts),
		SCENARIO(cluster_info_follows_the_endpoint),
		SCENARIO(cluster_info_follows_the_ca),
		SCENARIO(admin_conf_names_the_endpoint_for_joins),
		SCENARIO(adopt_keeps_the_flags_of_the_kubelets),
		SCENARIO(adopt_refuses_kubelet_flags_that_it_cannot_keep),
	};

	return cmocka_run_group_tests(tests, set_up, scenario_teardown);
}
