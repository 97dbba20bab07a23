/* resource_key_test.c - tests registry keys and resource names. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "db/objects/resource_key.h"
#include "util/base/macro.h"

static void keys_are_objects(void **)
{
	static const char *const cases[][4] = {
		{ "/registry/deployments/shop/web", "deployments", "shop",
		  "web" },
		{ "/registry/minions/m1", "nodes", "", "m1" },
		{ "/registry/services/specs/default/web", "services", "default",
		  "web" },
		{ "/registry/services/endpoints/default/web", "endpoints",
		  "default", "web" },
		{ "/registry/management.cattle.io/settings/url",
		  "settings.management.cattle.io", "", "url" },
		{ "/registry/monitoring.coreos.com/prometheuses/mon/k8s",
		  "prometheuses.monitoring.coreos.com", "mon", "k8s" },
		{ "/kubernetes.io/clusterroles/system:node", "clusterroles", "",
		  "system:node" },
		{ "/clusters/prod/pods/shop/web", "pods", "shop", "web" },
		{ "/registry/a/b/namespaces/pods", "namespaces", "", "pods" },
		{ "/clusters/prod/services/specs/shop/web", "services", "shop",
		  "web" },
		{ "/clusters/prod/example.org/boats/b1", "boats.example.org",
		  "", "b1" },
		{ "/clusters/jobs/secrets/namespaces/a", "secrets",
		  "namespaces", "a" },
		{ "/k8s/crd.projectcalico.org/networkpolicies/shop/a",
		  "networkpolicies.crd.projectcalico.org", "shop", "a" },
		{ "/registry/widgets/pods/a.b", "widgets", "pods", "a.b" },
	};
	static const char *const none[] = {
		"", "/", "//", "compact_rev_key", "/registry", "/registry/",
		"/registry/pods", "/registry/pods/", "/registry/services/specs",
		"/registry/pods//web", "/registry//a/b",
		"/calico/ipam/v2/host/n1/ipv4/block/x",
		"/calico/resources/v3/projectcalico.org/pools/x",
		"/coreos.com/network/subnets/10.42.0.0-24",
	};
	struct resource_key n;

	for (size_t i = 0; i < COUNT(cases); i++) {
		assert_true(resource_key_parse(&n, cases[i][0],
		                               strlen(cases[i][0])));
		assert_string_equal(n.resource, cases[i][1]);
		assert_string_equal(n.space, cases[i][2]);
		assert_string_equal(n.name, cases[i][3]);
	}
	for (size_t i = 0; i < COUNT(none); i++)
		if (resource_key_parse(&n, none[i], strlen(none[i])))
			fail_msg("'%s' was taken", none[i]);
}

static void words_mean_resources(void **)
{
	static const char *const good[][2] = {
		{ "deploy", "deployments" }, { "deployment", "deployments" },
		{ "Deployment", "deployments" }, { "ingress", "ingresses" },
		{ "deployments.apps", "deployments" },
		{ "networkpolicy", "networkpolicies" }, { "po", "pods" },
		{ "endpoints", "endpoints" }, { "ep", "endpoints" },
		{ "storageclass", "storageclasses" }, { "cm", "configmaps" },
		{ "quota", "resourcequotas" },
		{ "setting", "settings.management.cattle.io" },
		{ "settings.management.cattle.io",
		  "settings.management.cattle.io" },
		{ "crd", "customresourcedefinitions.apiextensions.k8s.io" },
	};
	static const char *const bad[][2] = {
		{ "deploys", "deployments" }, { "p", "pods" }, { "", "pods" },
		{ "pod", "podtemplates" }, { "service", "serviceaccounts" },
		{ "settings.example.org", "settings.management.cattle.io" },
	};

	for (size_t i = 0; i < COUNT(good); i++)
		if (!resource_key_matches(good[i][0], good[i][1]))
			fail_msg("'%s' is not %s", good[i][0], good[i][1]);
	for (size_t i = 0; i < COUNT(bad); i++)
		if (resource_key_matches(bad[i][0], bad[i][1]))
			fail_msg("'%s' is %s", bad[i][0], bad[i][1]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(keys_are_objects),
		cmocka_unit_test(words_mean_resources),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
