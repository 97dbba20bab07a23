/* preflight_test.c - tests of individual host checks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "cluster/hosts/transport_docker.h"
#include "cluster/preflight/preflight.h"

static void read_config(struct config *c, struct k8s_release *k,
                        const char *text)
{
	struct err e = ERR_INIT;

	*c = (struct config)CONFIG_INIT;
	*k = (struct k8s_release)K8S_RELEASE_INIT;
	if (yaml_parse(&c->file, "x.yml", text, strlen(text), &e) < 0 ||
	    k8s_release_open(k, c, &e) < 0)
		fail_msg("%s", e.text);
}

static void old_tools_fail_with_a_new_docker(void **)
{
	static const struct {
		const char *config;
		unsigned oldest_api;
		bool bad;
	} t[] = {
		{ "kubernetes_version: v1.30.7-rancher1-1", 44, true },
		{ "kubernetes_version: v1.30.7-rancher1-1", 24, false },
		{ "kubernetes_version: v1.30.8-rancher1-1", 44, false },
		{ "kubernetes_version: v1.20.4-rancher1-1", 44, true },
		{ "kubernetes_version: v1.30.7\nsystem_images: "
		  "{kubernetes_services_sidecar: \"my/tools:v1\"}", 44, false },
	};
	char text[PREFLIGHT_TEXT];

	for (size_t i = 0; i < COUNT(t); i++) {
		const struct transport_facts d = {
			.docker_version = "29.0.4",
			.docker_oldest_api = t[i].oldest_api,
		};
		struct config c;
		struct k8s_release k;

		read_config(&c, &k, t[i].config);
		if (preflight_old_tools(&d, &k, text) != t[i].bad)
			fail_msg("%s", t[i].config);
		if (i == 0)
			assert_string_equal(text, "Docker 29.0.4 requires API "
			                    "version 1.44 or later, but the "
			                    "kubelet of Kubernetes "
			                    "v1.30.7-rancher1-1 uses an older "
			                    "client "
			                    "(rancher/rke-tools:v0.1.105); set "
			                    "\"min-api-version\": \"1.24\" in "
			                    "/etc/docker/daemon.json");
		k8s_release_close(&k);
		config_clear(&c);
	}
}

static void new_flannel_needs_br_netfilter(void **)
{
	static const struct {
		const char *config;
		bool wants;
	} t[] = {
		{ "kubernetes_version: v1.32.4\nnetwork: {plugin: flannel}",
		  true },
		{ "kubernetes_version: v1.30.5\nnetwork: {plugin: flannel}",
		  false },
		{ "kubernetes_version: v1.32.4\nnetwork: {plugin: canal}",
		  false },
		{ "kubernetes_version: v1.32.4", false },
	};

	for (size_t i = 0; i < COUNT(t); i++) {
		struct config c;
		struct k8s_release k;

		read_config(&c, &k, t[i].config);
		if (preflight_wants_bridge(&c, &k) != t[i].wants)
			fail_msg("%s", t[i].config);
		k8s_release_close(&k);
		config_clear(&c);
	}
}

static void wrong_cpu_is_refused_before_sending(void **)
{
	const struct config_node node = { .address = "10.0.0.1" };
	struct docker_link link = { .api = { .arch = "riscv64" } };
	struct fleet_host h = {
		.node = &node, .transport = &transport_docker, .link = &link,
	};
	struct agent_bundle o = AGENT_BUNDLE_INIT;
	struct err e = ERR_INIT;

	assert_int_equal(agent_bundle_send(&h, &o, &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_non_null(strstr(ERR_TEXT(&e),
	                       "10.0.0.1: the host's CPU architecture "
	                       "is riscv64, but the local Lifeboat binaries, "
	                       "which must run there, are built for "));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(old_tools_fail_with_a_new_docker),
		cmocka_unit_test(new_flannel_needs_br_netfilter),
		cmocka_unit_test(
			wrong_cpu_is_refused_before_sending),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
