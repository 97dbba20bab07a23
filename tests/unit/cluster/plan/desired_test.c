/* desired_test.c - tests of how host facts affect the planned containers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "cluster/plan/desired.h"
#include "cluster/plan/host_facts.h"
#include "tests/unit/support/tempname.h"

#define ADMISSION "--admission-control-config-file=/etc/kubernetes/" \
	"admission.yaml"
#define NAME "--hostname-override=10.0.0.1"

static char path[64];

static int set_up(void **)
{
	int fd;

	tempname(path, sizeof(path), "desired");
	fd = mkstemp(path);
	return fd < 0 ? -1 : close(fd);
}

static int tear_down(void **)
{
	return unlink(path);
}

/* Plan an all-in-one node on this host, with `more` added to its cluster.yml.
 * Return true if `container` has `word`. */
static bool has(const char *container, const char *word,
                const struct config_host *host, const char *more)
{
	struct config c = CONFIG_INIT;
	struct diag n = DIAG_INIT;
	struct k8s_release k = K8S_RELEASE_INIT;
	struct desired d;
	const struct desired_container *one;
	struct err e = ERR_INIT;
	FILE *f = fopen(path, "w");
	bool found;

	assert_non_null(f);
	(void)fprintf(f, "nodes:\n- address: 10.0.0.1\n  user: u\n"
	              "  role: [etcd, controlplane, worker]\n%s", more);
	assert_int_equal(fclose(f), 0);
	if (config_read(&c, path, &n, &e) < 0)
		fail_msg("%s", e.text);
	c.nodes[0].host = *host;
	if (k8s_release_open(&k, &c, &e) < 0 ||
	    desired_node(&c, &k, 0, &d, &e) < 0)
		fail_msg("%s", e.text);
	one = desired_find(&d, container);
	assert_non_null(one);
	found = strvec_has(&one->entrypoint, word) ||
	        strvec_has(&one->env, word) || strvec_has(&one->binds, word);
	desired_clear(&d);
	k8s_release_close(&k);
	diag_clear(&n);
	config_clear(&c);
	return found;
}

static const struct config_host usual;

static void host_settings_are_preserved(void **)
{
	const struct config_host h = {
		.docker_root = "/data/docker", .arm64 = true, .admission = true,
		.unnamed = true,
	};
	static const struct {
		const char *container, *word, *more;
	} t[] = {
		{ "kubelet", "/data/docker:/data/docker:rw,rslave", "" },
		{ "kube-apiserver", ADMISSION, "" },
		{ "etcd", "ETCD_UNSUPPORTED_ARCH=arm64",
		  "kubernetes_version: v1.21.14-rancher1-1\n" },
	};

	for (size_t i = 0; i < COUNT(t); i++) {
		assert_true(has(t[i].container, t[i].word, &h, t[i].more));
		assert_false(has(t[i].container, t[i].word, &usual,
		                 t[i].more));
	}
	assert_true(has("kubelet", "/var/lib/docker:/var/lib/docker:rw,rslave",
	                &usual, ""));
	assert_true(has("kubelet", NAME, &usual, ""));
	assert_false(has("kubelet", NAME, &h, ""));
	/* Later etcd versions support ARM. */
	assert_false(has("etcd", "ETCD_UNSUPPORTED_ARCH=arm64", &h, ""));
}

static void docker_info_gives_host_facts(void **)
{
	struct config_host h = { .admission = true };

	host_facts_by_docker(&h, "/data/docker", "", "aarch64");
	assert_string_equal(h.docker_root, "/data/docker");
	assert_true(h.arm64 && h.admission);
}

/* This matches RKE. */
static void cloud_providers_can_name_nodes(void **)
{
	static const struct {
		const char *cloud;
		bool kubelet, proxy;
	} t[] = {
		{ "name: external-aws, useInstanceMetadataHostname: true",
		  false,
		  false },
		{ "name: external-aws", true, true },
		{ "name: aws, useInstanceMetadataHostname: true", true, false },
		{ "name: azure, useInstanceMetadataHostname: true", true,
		  true },
	};
	char more[120];

	for (size_t i = 0; i < COUNT(t); i++) {
		(void)snprintf(more, sizeof(more), "cloud_provider: {%s}\n",
		               t[i].cloud);
		assert_int_equal(has("kubelet", NAME, &usual, more),
		                 t[i].kubelet);
		assert_int_equal(has("kube-proxy", NAME, &usual, more),
		                 t[i].proxy);
	}
}

static void pods_get_addresses_of_both_families(void **)
{
	static const char both[] = "RKE_KUBELET_CRIDOCKERD_DUALSTACK=true";

	assert_false(has("kubelet", both, &usual, ""));
	assert_true(has("kubelet", both, &usual, "services: {kube-controller: "
	                "{cluster_cidr: '10.42.0.0/16,fd01::/64'}}\n"));
	assert_false(has("kubelet", both, &usual, "services: {kube-controller: "
	                 "{cluster_cidr: '10.42.0.0/16,10.44.0.0/16'}}\n"));
}

static void new_api_servers_lack_cloud_flags(void **)
{
	assert_true(has("kube-apiserver", "--cloud-provider=", &usual,
	                "kubernetes_version: v1.32.6\n"));
	assert_false(has("kube-apiserver", "--cloud-provider=", &usual,
	                 "kubernetes_version: v1.33.0\n"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(host_settings_are_preserved),
		cmocka_unit_test(docker_info_gives_host_facts),
		cmocka_unit_test(cloud_providers_can_name_nodes),
		cmocka_unit_test(pods_get_addresses_of_both_families),
		cmocka_unit_test(new_api_servers_lack_cloud_flags),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
