/* node_inspect_test.c - tests what node files say about their node. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "cluster/plan/node_inspect.h"

#define PKI "/etc/kubernetes/pki/"
#define MANIFESTS "/etc/kubernetes/manifests/"

static const char *const essential[][2] = {
	{ MANIFESTS "kube-apiserver.yaml",
	  "spec: {containers: [{command: [kube-apiserver, "
	  "--tls-private-key-file=/k/api.key, --token-auth-file=/k/users.csv], "
	  "volumeMounts: [{name: k, mountPath: /k}]}], "
	  "volumes: [{name: k, hostPath: {path: /etc/kubernetes/pki}}]}" },
	{ MANIFESTS "kube-controller-manager.yaml", "kind: Pod" },
	{ MANIFESTS "kube-scheduler.yaml", "kind: Pod" },
	{ MANIFESTS "etcd.yaml", "kind: Pod" },
	{ NODE_INSPECT_KUBELET_CONFIG, "kind: KubeletConfiguration" },
	{ PKI "ca.crt", "certificate" },
	{ PKI "sa.key", "key" },
	{ PKI "api.key", "key" },
	{ NULL, NULL },
};

static struct node_tar t = NODE_TAR_INIT;
static struct err e = ERR_INIT;

static void put(const char *path, const char *text)
{
	assert_int_equal(node_tar_put(&t, path, 0600, text, strlen(text), &e),
	                 0);
}

/* `path` is NULL if the files must be complete. */
static void expect_missing(const char *path)
{
	struct strvec missing = STRVEC_INIT;

	assert_int_equal(node_inspect_missing(&t, &missing, &e), 0);
	assert_string_equal(missing.count > 0 ? missing.list[0] : "",
	                    path != NULL ? path : "");
	assert_true(missing.count <= 1);
	strvec_clear(&missing);
}

static int setup(void **)
{
	for (size_t i = 0; essential[i][0] != NULL; i++)
		put(essential[i][0], essential[i][1]);
	put(PKI "users.csv", "token,user,1");
	return 0;
}

static int teardown(void **)
{
	node_tar_clear(&t);
	return 0;
}

static void an_empty_key_or_manifest_is_missing(void **)
{
	for (size_t i = 0; essential[i][0] != NULL; i++) {
		put(essential[i][0], "");
		expect_missing(essential[i][0]);
		put(essential[i][0], essential[i][1]);
		expect_missing(NULL);
	}
}

static void other_files_may_be_empty(void **)
{
	put(PKI "users.csv", "");
	put(PKI "unused.key", "");
	put(MANIFESTS "disabled.yaml", "");
	expect_missing(NULL);
	node_tar_remove(&t, PKI "users.csv");
	expect_missing(PKI "users.csv");
}

static void the_operators_flags_name_the_owner(void **)
{
	struct node_inspect_owner owner;

	put("/etc/default/kubelet",
	    "KUBELET_EXTRA_ARGS=--hostname-override=cp1\n");
	node_inspect_owner(&t, &owner);
	assert_string_equal(owner.name, "cp1");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(an_empty_key_or_manifest_is_missing),
		TEST(other_files_may_be_empty),
		TEST(the_operators_flags_name_the_owner),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
