/* kubeadm_config_test.c - tests of kubeadm's configuration and patches. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "cluster/config/kubeadm.h"
#include "cluster/config/reservations.h"
#include "cluster/plan/kubeadm_config.h"
#include "cluster/plan/kubeadm_patch.h"
#include "tests/unit/support/tempname.h"

static char path[64];
static struct config c;
static struct diag notes;
static struct k8s_release k;
static struct desired d;
static struct buf out;
static struct err e;

static int set_up(void **)
{
	int fd;

	c = (struct config)CONFIG_INIT;
	notes = (struct diag)DIAG_INIT;
	k = (struct k8s_release)K8S_RELEASE_INIT;
	d = (struct desired){ .count = 0 };
	out = (struct buf)BUF_INIT(BUF_MAX_TEXT);
	e = (struct err)ERR_INIT;
	tempname(path, sizeof(path), "kubeadm");
	fd = mkstemp(path);
	return fd < 0 ? -1 : close(fd);
}

static int tear_down(void **)
{
	buf_close(&out);
	desired_clear(&d);
	k8s_release_close(&k);
	diag_clear(&notes);
	config_clear(&c);
	return unlink(path);
}

/* Plan an all-in-one node, with `more` added to its cluster.yml. */
static struct kubeadm_config plan(const char *version, const char *more)
{
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	(void)fprintf(f, "engine: kubeadm\nkubernetes_version: %s\nnodes:\n"
	              "- {address: 10.0.0.1, user: u, hostname_override: m1, "
	              "role: [etcd, controlplane, worker]}\n%s", version, more);
	assert_int_equal(fclose(f), 0);
	if (config_read(&c, path, &notes, &e) < 0 ||
	    k8s_release_open(&k, &c, &e) < 0 ||
	    desired_node(&c, &k, 0, &d, &e) < 0)
		fail_msg("%s", e.text);
	return (struct kubeadm_config){
		.c = &c, .k = &k, .node = c.nodes, .d = &d,
	};
}

#define SAYS(text) do { \
	if (out.data == NULL || strstr(out.data, text) == NULL) \
		fail_msg("no '%s' in:\n%s", text, out.data); \
} while (0)

#define TWICE "services:\n  kube-api:\n    extra_args_array: " \
	"{service-account-issuer: [first, second]}\n"

static void repeated_flags_become_a_list(void **)
{
	struct kubeadm_config t = plan("v1.34.3", TWICE);

	assert_int_equal(kubeadm_config_print(&t, &out, &e), 0);
	SAYS("kubeadm.k8s.io/v1beta4");
	SAYS("value: first\n");
	SAYS("value: second\n");
	buf_close(&out);
	kubeadm_patch_flags(&k, desired_find(&d, "kube-apiserver"), &out);
	assert_int_equal(out.len, 0);
}

static void a_repeated_flag_keeps_kubeadms_value(void **)
{
	struct kubeadm_config t = plan("v1.34.3",
		"services:\n  kube-api:\n    extra_args_array: "
		"{service-account-key-file: [/old.pub]}\n");

	assert_int_equal(kubeadm_config_print(&t, &out, &e), 0);
	SAYS("/old.pub");
	SAYS("/etc/kubernetes/pki/sa.pub");
}

static void kubelet_flags_of_a_node_override_shared_ones(void **)
{
	struct kubeadm_config t = plan("v1.34.3",
		"- {address: 10.0.0.2, user: u, role: [worker], services: "
		"{kubelet: {extra_args: {kube-reserved-cgroup: /own, "
		"enforce-node-allocatable: kube-reserved, "
		"container-runtime-endpoint: 'unix:///own.sock'}}}}\n");
	struct reservations_limit all[RESERVATIONS_LIMITS];

	desired_clear(&d);
	assert_int_equal(desired_node(&c, &k, 1, &d, &e), 0);
	assert_true(strvec_has(&desired_find(&d, "kubelet")->entrypoint,
	                       "/own"));
	t.node = &c.nodes[1];
	assert_string_equal(kubeadm_runtime(&c, t.node), "unix:///own.sock");
	assert_int_equal(reservations_limits_on(&c, t.node, all), 1);
	assert_string_equal(all[0].group, "/own");
	assert_int_equal(reservations_limits_on(&c, c.nodes, all), 0);
}

static void repeated_flags_become_a_patch(void **)
{
	struct kubeadm_config t = plan("v1.30.3", TWICE);

	assert_int_equal(kubeadm_config_print(&t, &out, &e), 0);
	SAYS("kubeadm.k8s.io/v1beta3");
	assert_null(strstr(out.data, "second"));
	kubeadm_patch_flags(&k, desired_find(&d, "kube-apiserver"), &out);
	SAYS("\"--service-account-issuer=second\"");
}

static void shared_config_has_no_node_flags(void **)
{
	struct kubeadm_config t = plan("v1.34.3", "");

	assert_int_equal(kubeadm_config_print(&t, &out, &e), 0);
	SAYS("name: initial-advertise-peer-urls");
	buf_close(&out);
	t.shared = true;
	assert_int_equal(kubeadm_config_print(&t, &out, &e), 0);
	SAYS("dataDir: /var/lib/etcd");
	assert_null(strstr(out.data, "advertise-peer-urls"));
	assert_null(strstr(out.data, "listen-client-urls"));
}

static void flags_of_the_proxy_become_keys(void **)
{
	struct kubeadm_config t = plan("v1.34.3",
		"services:\n  kubeproxy:\n    extra_args: {proxy-mode: ipvs, "
		"ipvs-strict-arp: True, ipvs-scheduler: lc, conntrack-min: 7, "
		"metrics-bind-address: '::', feature-gates: 'A=true,B=false', "
		"nodeport-addresses: '10.0.0.0/8,10.1.0.0/16'}\n"
		"kubeadm: {proxy_config: {conntrack: {maxPerCore: 0}}}\n");

	assert_int_equal(kubeadm_config_proxy(&t, &out, &e), 0);
	SAYS("\"mode\":\"ipvs\"");
	SAYS("\"ipvs\":{\"scheduler\":\"lc\",\"strictARP\":true}");
	SAYS("\"metricsBindAddress\":\"[::]:10249\"");
	SAYS("\"featureGates\":{\"A\":true,\"B\":false}");
	SAYS("\"nodePortAddresses\":[\"10.0.0.0/8\",\"10.1.0.0/16\"]");
	/* A map in proxy_config replaces the generated one entirely. */
	SAYS("\"conntrack\":{\"maxPerCore\":0}");
	assert_null(strstr(out.data, "\"min\""));
}

static void a_flag_without_a_key_is_never_dropped(void **)
{
	struct kubeadm_config t = plan("v1.34.3",
		"services: {kubeproxy: {extra_args: {proxy-mod: ipvs}}}\n");

	assert_int_equal(kubeadm_config_print(&t, &out, &e), -1);
	assert_int_equal(e.kind, ERR_USAGE);
	assert_non_null(strstr(ERR_TEXT(&e), "--proxy-mod has no known key"));
}

static void etcd_keeps_its_dirs_on_the_host(void **)
{
	const struct desired_container *etcd;

	(void)plan("v1.32.3", "services:\n  etcd:\n    extra_args: {data-dir: "
	           "/var/lib/rancher/etcd/data, wal-dir: /wal/here}\n"
	           "    extra_binds: ['/fast:/wal']\n");
	etcd = desired_find(&d, "etcd");
	assert_string_equal(strvec_get(&etcd->args, "--data-dir"),
	                    "/var/lib/etcd/data");
	assert_string_equal(strvec_get(&etcd->args, "--wal-dir"), "/fast/here");
	kubeadm_patch_pod(etcd, "x", &out);
	SAYS("\"mountPath\": \"/fast/here\"");
}

static void unit_values_are_escaped(void **)
{
	(void)plan("v1.34.3", "services:\n  kubelet:\n    extra_env: "
	           "[\"A=100%h \\\"$B\\\"\\nUser=x\"]\n"
	           "    extra_args: {kube-reserved-cgroup: /$x%n}\n");
	kubeadm_patch_unit(desired_find(&d, "kubelet"), "x", &out);
	SAYS("Environment=\"A=100%%h \\x22$B\\x22\\x0aUser=x\"\n");
	SAYS(" \"/$$x%%n\" ");
}

static void volume_names_are_valid(void **)
{
	struct kubeadm_patch_volume v;
	char bind[200] = "/a:/";

	kubeadm_patch_volume("/srv/x:/Etc/My_keys.d/:z,ro", &v);
	assert_string_equal(v.name, "etc-my-keys-d");
	assert_string_equal(v.from, "/srv/x");
	assert_string_equal(v.to, "/Etc/My_keys.d/");
	assert_true(v.read_only);
	kubeadm_patch_volume("/rom", &v);
	assert_string_equal(v.to, "/rom");
	assert_false(v.read_only);
	memset(bind + 4, 'n', 150);
	kubeadm_patch_volume(bind, &v);
	assert_int_equal(strlen(v.name), 63);
}

static void different_mount_paths_get_different_volume_names(void **)
{
	static const char *const paths[] = {
		"/etc/foo.d", "/etc/foo-d", "/etc/Foo/d", "/", "/k8s/certs",
		"/etc/ssl/certs", "/etc/ssl-certs", "/ca/certs", "/etc/foo-d/",
	};
	enum { PATHS = COUNT(paths) };
	struct kubeadm_patch_volume v[PATHS];
	struct strvec binds = STRVEC_INIT;

	for (size_t i = 0; i < PATHS; i++) {
		strvec_add(&binds, "/srv:%s", paths[i]);
		kubeadm_patch_volume_at(&binds, i, &v[i]);
		assert_string_not_equal(v[i].name, "");
		for (size_t n = 0; i < PATHS - 1 && n < i; n++)
			assert_string_not_equal(v[i].name, v[n].name);
	}
	assert_string_equal(v[0].name, "etc-foo-d");
	assert_string_not_equal(v[4].name, "k8s-certs");
	assert_string_equal(v[5].name, "ca-certs");
	/* kubeadm merges two binds of one path by their name. */
	assert_string_equal(v[PATHS - 1].name, v[1].name);
	strvec_clear(&binds);
}

static void a_variable_can_come_from_a_field_of_the_pod(void **)
{
	(void)plan("v1.34.3", "services:\n  scheduler:\n    extra_env: "
	           "['POD_IP=$(fieldRef:status.podIP)', 'B=$(POD_IP)']\n");
	kubeadm_patch_pod(desired_find(&d, "kube-scheduler"), "x", &out);
	SAYS("\"fieldPath\": \"status.podIP\"");
	SAYS("\"value\": \"$(POD_IP)\"");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(different_mount_paths_get_different_volume_names),
		TEST(a_variable_can_come_from_a_field_of_the_pod),
		TEST(repeated_flags_become_a_list),
		TEST(a_repeated_flag_keeps_kubeadms_value),
		TEST(kubelet_flags_of_a_node_override_shared_ones),
		TEST(repeated_flags_become_a_patch),
		TEST(shared_config_has_no_node_flags),
		TEST(flags_of_the_proxy_become_keys),
		TEST(a_flag_without_a_key_is_never_dropped),
		TEST(etcd_keeps_its_dirs_on_the_host),
		TEST(unit_values_are_escaped),
		TEST(volume_names_are_valid),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
