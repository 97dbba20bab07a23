/* adopt_file_test.c - adoption preserves or refuses each setting of a static
 * pod. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "provision/cmd/adopt.h"

#define POD(name) "{\"metadata\":{\"name\":\"" name "-m1\",\"labels\":" \
	"{\"component\":\"" name "\"}},\"spec\":{\"containers\":[{" \
	"\"image\":\"x:v1.34.3\",%s}]}}"

static struct buf out = BUF_INIT(BUF_MAX_TEXT);
static struct err e;

/* Adopt a cluster whose API server container has these JSON members. */
static int adopt(const char *members)
{
	struct adopt_api a = ADOPT_API_INIT;
	char pods[1000];
	int rc;

	(void)snprintf(pods, sizeof(pods), "{\"items\":[" POD("etcd") ","
	               POD("kube-apiserver") "]}", "\"env\":[]", members);
	assert_int_equal(json_parse(&a.pods, pods, strlen(pods), sizeof(pods),
	                            &e), 0);
	assert_int_equal(yaml_parse(&a.cluster, "", "{}", 2, &e), 0);
	assert_int_equal(yaml_parse(&a.kubelet, "", "{}", 2, &e), 0);
	buf_clear(&out);
	rc = adopt_file_print(&a, "admin", &out, &e);
	adopt_api_clear(&a);
	return rc;
}

static void a_variable_from_a_field_of_the_pod_is_kept(void **)
{
	assert_int_equal(adopt("\"env\":[{\"name\":\"POD_IP\",\"valueFrom\":{"
	                       "\"fieldRef\":{\"fieldPath\":\"status.podIP\"}}}"
	                       "]"), 0);
	assert_non_null(strstr(out.data, "POD_IP=$(fieldRef:status.podIP)"));
	buf_close(&out);
}

static void settings_that_would_be_lost_are_refused(void **)
{
	static const char *const cases[][2] = {
		{ "\"env\":[{\"name\":\"GOMAXPROCS\",\"valueFrom\":"
		  "{\"resourceFieldRef\":{}}}]", "GOMAXPROCS" },
		{ "\"command\":[\"x\",\"--encryption-provider-config\",\"/k\"]",
		  "'--encryption-provider-config'" },
		{ "\"args\":[\"--v=2\"]", "'args'" },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		assert_int_equal(adopt(cases[i][0]), -1);
		assert_int_equal(e.kind, ERR_REFUSED);
		assert_non_null(strstr(ERR_TEXT(&e), "kube-apiserver-m1"));
		assert_non_null(strstr(ERR_TEXT(&e), cases[i][1]));
	}
}

/* ---- several control plane nodes ---- */

#define VOLUME(name) \
	"{\"name\":\"" name "\",\"hostPath\":{\"path\":\"/" name "\"}}"
#define VOLUMES "\"volumes\":[" VOLUME("a") "," VOLUME("b") "]"
#define MOUNT(name) "{\"name\":\"" name "\",\"mountPath\":\"/" name "\"}"

/* Adopt nodes m1 and m2, whose API server containers have these further
 * arguments and JSON members.  Only m1 exists if `second` is NULL. */
static int adopt_nodes(const char *first, const char *second)
{
	const char *const more[] = { first, second };
	struct buf pods = BUF_INIT(BUF_MAX_TEXT);
	struct buf nodes = BUF_INIT(BUF_MAX_TEXT);
	struct adopt_api a = ADOPT_API_INIT;
	int rc;

	buf_printf(&pods, "{\"items\":[" POD("etcd"), "\"env\":[]");
	buf_puts(&nodes, "{\"items\":[");
	for (int i = 1; i <= 2 && more[i - 1] != NULL; i++) {
		buf_printf(&pods, ",{\"metadata\":{\"labels\":{\"component\":"
		           "\"kube-apiserver\"}},\"spec\":{\"nodeName\":"
		           "\"m%d\"," VOLUMES ",\"containers\":"
		           "[{\"command\":[\"x\","
		           "\"--advertise-address=10.0.0.%d\",%s}]}}", i, i,
		           more[i - 1]);
		buf_printf(&nodes, "%s{\"metadata\":{\"name\":\"m%d\"},"
		           "\"status\":{\"addresses\":[{\"type\":"
		           "\"InternalIP\",\"address\":\"10.0.0.%d\"}]}}",
		           i > 1 ? "," : "", i, i);
	}
	buf_puts(&pods, "]}");
	buf_puts(&nodes, "]}");
	assert_int_equal(json_parse_buf(&a.pods, &pods, &e), 0);
	assert_int_equal(json_parse_buf(&a.nodes, &nodes, &e), 0);
	assert_int_equal(yaml_parse(&a.cluster, "", "{}", 2, &e), 0);
	assert_int_equal(yaml_parse(&a.kubelet, "", "clusterDNS: [a, b]", 18,
	                            &e), 0);
	buf_clear(&out);
	rc = adopt_file_print(&a, "admin", &out, &e);
	adopt_api_clear(&a);
	buf_close(&pods);
	buf_close(&nodes);
	return rc;
}

/* Assert the text at a path of the written file; NULL: there is none. */
static void expect(int node, const char *service, const char *key,
                   const char *name, const char *want)
{
	struct yaml *file = NULL;
	const struct yaml_node *n;

	assert_int_equal(yaml_parse(&file, "", out.data, out.len, &e), 0);
	n = yaml_root(file);
	if (node > 0)
		n = yaml_get(n, "nodes")->first;
	if (node > 1)
		n = n->next;
	n = yaml_get(yaml_get(yaml_get(n, "services"), service), key);
	n = name == NULL ? n : yaml_get(n, name);
	n = n != NULL && n->kind == YAML_LIST ? n->first : n;
	assert_string_equal(n == NULL ? "none" : n->text,
	                    want == NULL ? "none" : want);
	yaml_free(file);
}

#define END "],\"image\":\"x:v1.34.3\""
#define KEYS "\"--service-account-key-file=/old.pub\"," \
	"\"--service-account-key-file=/etc/kubernetes/pki/sa.pub\""

static void settings_that_differ_stay_on_their_node(void **)
{
	assert_int_equal(adopt_nodes(
		"\"--bind-address=10.0.0.1\",\"--v=2\"," KEYS END
		",\"env\":[{\"name\":\"A\",\"value\":\"1\"}]",
		"\"--bind-address=10.0.0.2\",\"--v=2\",\"--event-ttl=7m\"," KEYS
		END), 0);
	expect(0, "kube-api", "extra_args", "v", "2");
	expect(0, "kube-api", "extra_args", "bind-address", NULL);
	expect(1, "kube-api", "extra_args", "bind-address", "10.0.0.1");
	expect(2, "kube-api", "extra_args", "bind-address", "10.0.0.2");
	expect(1, "kube-api", "extra_args", "event-ttl", NULL);
	expect(2, "kube-api", "extra_args", "event-ttl", "7m");
	expect(0, "kube-api", "extra_env", NULL, NULL);
	expect(1, "kube-api", "extra_env", NULL, "A=1");
	expect(0, "kube-api", "extra_args_array", "service-account-key-file",
	       "/etc/kubernetes/pki/sa.pub");
	expect(2, "kube-api", "extra_args_array", NULL, NULL);
	/* Neither of these may be replaced by a default. */
	expect(0, "kube-api", "extra_args", "enable-admission-plugins", "");
	expect(0, "kubelet", "extra_args", "cluster-dns", "a,b");
	buf_close(&out);
}

static void the_address_of_the_only_node_is_not_shared(void **)
{
	assert_int_equal(adopt_nodes("\"--bind-address=10.0.0.1\"" END, NULL),
	                 0);
	expect(0, "kube-api", "extra_args", "bind-address", NULL);
	expect(1, "kube-api", "extra_args", "bind-address", "10.0.0.1");
	buf_close(&out);
}

static void only_a_whole_address_makes_a_setting_local(void **)
{
	static const char both[] = "\"--api-audiences=10.0.0.1\"" END;

	assert_int_equal(adopt_nodes("\"--api-audiences=10.0.0.100\","
	                             "\"--url=https://10.0.0.1:1\"" END, NULL),
	                 0);
	expect(0, "kube-api", "extra_args", "api-audiences", "10.0.0.100");
	expect(1, "kube-api", "extra_args", "url", "https://10.0.0.1:1");
	assert_int_equal(adopt_nodes(both, both), 0);
	expect(0, "kube-api", "extra_args", "api-audiences", "10.0.0.1");
	buf_close(&out);
}

static void common_mounts_are_shared(void **)
{
	assert_int_equal(adopt_nodes(
		"\"--v=2\"" END ",\"volumeMounts\":[" MOUNT("a") "]",
		"\"--v=2\"" END ",\"volumeMounts\":[" MOUNT("b") ","
		MOUNT("a") "]"), 0);
	expect(0, "kube-api", "extra_binds", NULL, "/a:/a");
	expect(1, "kube-api", "extra_binds", NULL, NULL);
	expect(2, "kube-api", "extra_binds", NULL, "/b:/b");
	buf_close(&out);
}

static void every_node_is_checked(void **)
{
	assert_int_equal(adopt_nodes("\"--v=2\"" END, "\"--v\",\"2\"" END), -1);
	assert_non_null(strstr(ERR_TEXT(&e), "'--v'"));
	assert_int_equal(adopt_nodes("\"--v=2\"" END,
	                             "\"--v=2\"],\"image\":\"x:v1.35.0\""), -1);
	assert_non_null(strstr(ERR_TEXT(&e), "same image on all nodes"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_variable_from_a_field_of_the_pod_is_kept),
		cmocka_unit_test(settings_that_would_be_lost_are_refused),
		cmocka_unit_test(settings_that_differ_stay_on_their_node),
		cmocka_unit_test(the_address_of_the_only_node_is_not_shared),
		cmocka_unit_test(only_a_whole_address_makes_a_setting_local),
		cmocka_unit_test(common_mounts_are_shared),
		cmocka_unit_test(every_node_is_checked),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
