/* kube_manifests_test.c - tests of manifest parsing and built-in addons. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "cluster/config/kube_manifests.h"
#include "cluster/plan/default_addons.h"
#include "tests/unit/support/tempname.h"

/* Return the IDs of all objects in `text`, one per line, or the error. */
static void expect(const char *text, const char *want)
{
	struct kube_manifests all = KUBE_MANIFESTS_INIT;
	struct buf said = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;

	if (kube_manifests_add(&all, "x.yml", text, &e) < 0)
		buf_puts(&said, ERR_TEXT(&e));
	for (size_t i = 0; i < all.count && e.kind == ERR_NONE; i++) {
		struct buf json = BUF_INIT(BUF_MAX_TEXT);
		struct kube_object again;
		char id[KUBE_MANIFESTS_ID], back[KUBE_MANIFESTS_ID];

		kube_manifests_id(&all.list[i], id);
		assert_true(kube_manifests_has(&all, id));
		assert_true(kube_manifests_parse_id(id, &again));
		kube_manifests_id(&again, back);
		assert_string_equal(id, back);
		assert_int_equal(kube_manifests_json(&all.list[i], &json, &e),
		                 0);
		assert_non_null(strstr(json.data, all.list[i].name));
		buf_close(&json);
		buf_printf(&said, "%s\n", id);
	}
	assert_string_equal(said.data == NULL ? "" : said.data, want);
	buf_close(&said);
	kube_manifests_clear(&all);
}

static void expect_json(const char *text, const char *want)
{
	const struct kube_object o = {
		.name = "one", .text = text, .len = strlen(text),
	};
	struct buf said = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;

	assert_int_equal(kube_manifests_json(&o, &said, &e), 0);
	assert_string_equal(said.data, want);
	buf_close(&said);
}

static void json_matches_the_yaml(void **)
{
	expect_json("a: 12\nb: '12'\nc: true\nd: \"true\"\ne:\nf: ''\n",
	            "{\n  \"a\": 12,\n  \"b\": \"12\",\n  \"c\": true,\n"
	            "  \"d\": \"true\",\n  \"e\": null,\n  \"f\": \"\"\n}\n");
	expect_json("a: 1.5\nb: '1.5'\nc: .5\nd: -2.\ne: 1e3\nf: 0.1\n",
	            "{\n  \"a\": 1.5,\n  \"b\": \"1.5\",\n  \"c\": 0.5,\n"
	            "  \"d\": -2,\n  \"e\": 1000,\n  \"f\": 0.1\n}\n");
	expect_json("a: 1.2.3\nb: 1e999\nc: e\nd: .\ne: -e\n",
	            "{\n  \"a\": \"1.2.3\",\n  \"b\": \"1e999\",\n"
	            "  \"c\": \"e\",\n  \"d\": \".\",\n  \"e\": \"-e\"\n}\n");
	expect_json("a: |\n  1\n  2\nb: [x, {}]\n",
	            "{\n  \"a\": \"1\\n2\\n\",\n  \"b\": [\n    \"x\",\n"
	            "    {}\n  ]\n}\n");
}

static void documents_are_objects(void **)
{
	expect("", "");
	expect("# nothing\n---\n\n--- # nothing either\n", "");
	expect("---\napiVersion: v1\nkind: Namespace\nmetadata: {name: a}\n"
	       "---\r\napiVersion: apps/v1\r\nkind: Deployment\r\nmetadata:\r\n"
	       "  name: b\r\n  namespace: a\r\n  annotations: {x: \"---\"}\r\n",
	       "v1 Namespace - a\napps/v1 Deployment a b\n");
	expect("{\"apiVersion\": \"v1\", \"kind\": \"Pod\", \"metadata\": "
	       "{\"name\": \"c\"}}", "v1 Pod - c\n");
	/* A line that merely begins with dashes is not a separator. */
	expect("apiVersion: v1\nkind: Secret\nmetadata: {name: d}\nstringData:"
	       "\n  key: |\n    -----BEGIN\n    ---\n", "v1 Secret - d\n");
}

static void items_of_a_list_are_objects(void **)
{
	expect("apiVersion: v1\nkind: List\nitems:\n- apiVersion: v1\n"
	       "  kind: ConfigMap\n  metadata: {name: a, namespace: b}\n"
	       "  data: {x: \"1\"}\n- apiVersion: v1\n  kind: Pod\n"
	       "  metadata: {name: c}\nmetadata: {resourceVersion: \"\"}\n"
	       "---\napiVersion: v1\nkind: Pod\nmetadata: {name: d}\n",
	       "v1 ConfigMap b a\nv1 Pod - c\nv1 Pod - d\n");
	expect("apiVersion: v1\nkind: List\nitems: []\n", "");
}

/* As `kubectl get -o yaml` prints it. */
static void server_fields_are_dropped(void **)
{
	static const char saved[] =
		"apiVersion: v1\ndata: {uid: x, status: \"1\"}\nkind: "
		"ConfigMap\n"
		"metadata:\n  creationTimestamp: \"2026-12-24T05:35:04Z\"\n"
		"  labels: {uid: z}\n  managedFields: [{manager: kubectl}]\n"
		"  name: a\n  resourceVersion: \"381\"\n  uid: 6fc78944\n"
		"status: {x: 1}\n";
	struct kube_manifests all = KUBE_MANIFESTS_INIT;
	struct err e = ERR_INIT;

	assert_int_equal(kube_manifests_add(&all, "x.yml", saved, &e), 0);
	assert_int_equal(all.count, 1);
	assert_string_equal(all.list[0].text, "apiVersion: v1\n"
	                    "data:\n  status: \"1\"\n  uid: x\n"
	                    "kind: ConfigMap\nmetadata:\n  labels:\n"
	                    "    uid: z\n  name: a\n");
	kube_manifests_clear(&all);
}

static void invalid_objects_are_reported(void **)
{
	expect("apiVersion: v1\nkind: Pod\nmetadata: {name: a}\n---\nkind: x\n",
	       "x.yml, document 2: apiVersion is missing");
	expect("apiVersion: v1\nkind: Pod\n",
	       "x.yml, document 1: metadata.name is missing");
	expect("apiVersion: v1\nkind: List\nitems: [{apiVersion: v1, "
	       "kind: Pod, metadata: {name: a}}, {kind: x}]\n",
	       "x.yml, document 1, item 2: apiVersion is missing");
	expect("kind: List\nitems: [a, {}]\n",
	       "x.yml, document 1, item 1: apiVersion is missing");
	expect("kind: List\nitems: [[a]]\n",
	       "x.yml, document 1, item 1: apiVersion is missing");
	expect("kind: List\nitems: a\n", "");
	expect("apiVersion: v1\nkind: Pod\nmetadata: [name, uid]\n",
	       "x.yml, document 1: metadata.name is missing");
	expect("a: [", "'x.yml, document 1':2:1: a value is missing, or a '[' "
	       "or '{' is not closed (did not find expected node content while "
	       "parsing a flow node)");
}

static int print(size_t which, const struct config *c,
                 const struct k8s_release *k, struct buf *out)
{
	struct err e = ERR_INIT;

	return default_addons_print(&default_addons_all[which], c, k, out, &e);
}

static void builtin_addons_are_complete(void **)
{
	static const char dns[] =
		"dns: {upstreamnameservers: [1.1.1.1, 9.9.9.9]}\n"
		"network: {plugin: flannel, options: {flannel_iface: e1}}\n";
	struct config c = CONFIG_INIT;
	struct diag n = DIAG_INIT;
	struct err e = ERR_INIT;
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct k8s_release k = { .options = NULL };
	char path[64];
	int fd;

	tempname(path, sizeof(path), "builtin");
	fd = mkstemp(path);
	assert_true(fd >= 0);
	assert_true(write(fd, dns, strlen(dns)) == (ssize_t)strlen(dns));
	assert_int_equal(close(fd), 0);
	assert_int_equal(config_read(&c, path, &n, &e), 0);
	assert_int_equal(unlink(path), 0);
	assert_int_equal(print(DEFAULT_ADDONS_DNS, &c, &k, &text), 0);
	assert_int_equal(text.len, 0);          /* there is no image */
	(void)snprintf(k.images[K8S_RELEASE_COREDNS], 160, "dns:1.3.1");
	assert_int_equal(print(DEFAULT_ADDONS_DNS, &c, &k, &text), 0);
	assert_null(strstr(text.data, "ready"));
	buf_clear(&text);
	(void)snprintf(k.images[K8S_RELEASE_COREDNS], 160, "r:5000/dns:1");
	(void)snprintf(k.images[K8S_RELEASE_METRICS], 160, "m:1");
	assert_int_equal(print(DEFAULT_ADDONS_DNS, &c, &k, &text), 0);
	assert_non_null(strstr(text.data, "image: \"r:5000/dns:1\""));
	assert_non_null(strstr(text.data, "  health\n        ready\n"));
	assert_non_null(strstr(text.data, "{path: /ready, port: 8181}"));
	assert_non_null(strstr(text.data, "forward . 1.1.1.1 9.9.9.9\n"));
	assert_non_null(strstr(text.data, "clusterIP: \"10.43.0.10\""));
	buf_puts(&text, "---\n");
	assert_int_equal(print(DEFAULT_ADDONS_METRICS, &c, &k, &text), 0);
	buf_puts(&text, "---\n");
	(void)snprintf(k.images[K8S_RELEASE_FLANNEL], 160, "f:1");
	assert_int_equal(print(DEFAULT_ADDONS_FLANNEL, &c, &k, &text), 0);
	assert_non_null(strstr(text.data, "kube-subnet-mgr, \"--iface=e1\"]"));
	assert_non_null(strstr(text.data, "{\"Network\": \"10.42.0.0/16\", "
	                       "\"Backend\": {\"Type\": \"vxlan\", \"VNI\": 1, "
	                       "\"Port\": 8472}}"));
	assert_null(strchr(text.data, '@'));
	expect(text.data,
	       "v1 ServiceAccount kube-system coredns\n"
	       "rbac.authorization.k8s.io/v1 ClusterRole - system:coredns\n"
	       "rbac.authorization.k8s.io/v1 ClusterRoleBinding - "
	       "system:coredns\n"
	       "v1 ConfigMap kube-system coredns\n"
	       "apps/v1 Deployment kube-system coredns\n"
	       "v1 Service kube-system kube-dns\n"
	       "v1 ServiceAccount kube-system metrics-server\n"
	       "rbac.authorization.k8s.io/v1 ClusterRole - "
	       "system:aggregated-metrics-reader\n"
	       "rbac.authorization.k8s.io/v1 ClusterRole - "
	       "system:metrics-server\n"
	       "rbac.authorization.k8s.io/v1 ClusterRoleBinding - "
	       "system:metrics-server\n"
	       "rbac.authorization.k8s.io/v1 ClusterRoleBinding - "
	       "metrics-server:system:auth-delegator\n"
	       "rbac.authorization.k8s.io/v1 RoleBinding kube-system "
	       "metrics-server-auth-reader\n"
	       "apps/v1 Deployment kube-system metrics-server\n"
	       "v1 Service kube-system metrics-server\n"
	       "apiregistration.k8s.io/v1 APIService - "
	       "v1beta1.metrics.k8s.io\n"
	       "v1 ServiceAccount kube-system flannel\n"
	       "rbac.authorization.k8s.io/v1 ClusterRole - flannel\n"
	       "rbac.authorization.k8s.io/v1 ClusterRoleBinding - flannel\n"
	       "v1 ConfigMap kube-system kube-flannel-cfg\n"
	       "apps/v1 DaemonSet kube-system kube-flannel\n");
	buf_close(&text);
	diag_clear(&n);
	config_clear(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(documents_are_objects),
		cmocka_unit_test(json_matches_the_yaml),
		cmocka_unit_test(items_of_a_list_are_objects),
		cmocka_unit_test(server_fields_are_dropped),
		cmocka_unit_test(invalid_objects_are_reported),
		cmocka_unit_test(builtin_addons_are_complete),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
