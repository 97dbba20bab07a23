/* node_files_test.c - tests of the files that each node gets. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "cluster/plan/node_files.h"
#include "tests/unit/support/tempname.h"

static char path[64];

static int set_up(void **)
{
	int fd;

	tempname(path, sizeof(path), "files");
	fd = mkstemp(path);
	return fd < 0 ? -1 : close(fd);
}

static int tear_down(void **)
{
	return unlink(path);
}

/* List the files of an all-in-one node, with `more` added to its
 * cluster.yml. */
static void make(const char *roles, const char *more, struct node_files *out)
{
	struct config c = CONFIG_INIT;
	struct diag n = DIAG_INIT;
	struct k8s_release k = K8S_RELEASE_INIT;
	struct desired d;
	struct err e = ERR_INIT;
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	(void)fprintf(f, "kubernetes_version: v1.20.15-rancher2-2\n"
	              "nodes:\n- address: 10.0.0.1\n  user: u\n  role: [%s]\n"
	              "%s", roles, more);
	assert_int_equal(fclose(f), 0);
	*out = (struct node_files)NODE_FILES_INIT;
	if (config_read(&c, path, &n, &e) < 0 ||
	    k8s_release_open(&k, &c, &e) < 0 ||
	    desired_node(&c, &k, 0, &d, &e) < 0 ||
	    node_files_list(&c, &k, 0, &d, out, &e) < 0)
		fail_msg("%s", e.text);
	desired_clear(&d);
	k8s_release_close(&k);
	diag_clear(&n);
	config_clear(&c);
}

static const struct node_files_entry *find(const struct node_files *f,
                                           const char *name)
{
	for (size_t i = 0; i < f->count; i++)
		if (strcmp(strrchr(f->list[i].path, '/') + 1, name) == 0)
			return &f->list[i];
	return NULL;
}

static void expect_text(const char *more, const char *name, const char *want,
                        bool secret)
{
	const struct node_files_entry *n;
	struct node_files f;

	make("controlplane, etcd", more, &f);
	n = find(&f, name);
	assert_non_null(n);
	assert_string_equal(n->text.data, want);
	assert_int_equal(n->secret, secret);
	node_files_clear(&f);
}

/* ---- which node gets which files ---- */

static void a_worker_has_only_its_own_keys(void **)
{
	static const char *const want[] = {
		"kube-ca.pem", "kubecfg-kube-node.yaml",
		"kubecfg-kube-proxy.yaml", "kube-node.pem",
		"kube-node-key.pem", "kube-proxy.pem", "kube-proxy-key.pem",
	};
	struct node_files f;

	make("worker", "", &f);
	assert_int_equal(f.count, 7);
	for (size_t i = 0; i < 7; i++)
		assert_non_null(find(&f, want[i]));
	assert_string_equal(find(&f, "kube-node-key.pem")->name,
	                    "kube-node-10-0-0-1");
	assert_int_equal(find(&f, "kube-node-key.pem")->kind, NODE_FILES_KEY);
	assert_true(find(&f, "kube-node-key.pem")->secret);
	assert_false(find(&f, "kube-node.pem")->secret);
	node_files_clear(&f);
}

static void ca_key_is_only_sent_if_needed(void **)
{
	struct node_files f;

	make("controlplane", "", &f);
	assert_null(find(&f, "kube-ca-key.pem"));
	assert_null(find(&f, "kube-etcd-10-0-0-1-key.pem"));
	node_files_clear(&f);
	make("controlplane", "services:\n  kube-controller:\n    extra_args:\n"
	     "      cluster-signing-key-file: /etc/kubernetes/ssl/"
	     "kube-ca-key.pem\n", &f);
	assert_non_null(find(&f, "kube-ca-key.pem"));
	node_files_clear(&f);
}

static void etcds_user_owns_its_key(void **)
{
	struct node_files f;

	make("etcd", "services:\n  etcd: {uid: 52034, gid: 52034}\n", &f);
	assert_string_equal(find(&f, "kube-etcd-10-0-0-1-key.pem")->owner,
	                    "52034:52034");
	assert_string_equal(find(&f, "kube-node-key.pem")->owner, "");
	node_files_clear(&f);
}

static void user_files_are_left_alone(void **)
{
	struct node_files f;

	make("controlplane", "services:\n  kube-api:\n    extra_args:\n"
	     "      oidc-ca-file: /etc/kubernetes/ssl/own.pem\n"
	     "      x: /etc/kubernetes/own.yaml\n", &f);
	assert_null(find(&f, "own.pem"));
	assert_null(find(&f, "own.yaml"));
	node_files_clear(&f);
}

/* ---- file contents ---- */

#define HEAD "# Made from the cluster.yml, which is the place to change it.\n" \
	"endpoints: \"https://10.0.0.1:2379\"\n" \
	"cacert: /etc/kubernetes/ssl/kube-ca.pem\n" \
	"cert: /etc/kubernetes/ssl/kube-etcd-10-0-0-1.pem\n" \
	"key: /etc/kubernetes/ssl/kube-etcd-10-0-0-1-key.pem\n" \
	"node: \"10.0.0.1\"\n" \
	"cluster_config: /etc/kubernetes/lifeboat/cluster.yml\n" \
	"cluster_state: /etc/kubernetes/lifeboat/cluster.lifeboat\n"

static void snapshotd_follows_cluster_yml(void **)
{
	struct node_files f;

	expect_text("", "snapshotd.yml", HEAD "creation: \"12h\"\n"
	            "retention: {age: \"72h\"}\n", false);
	expect_text("services:\n  etcd: {creation: 6h, retention: 24h}\n",
	            "snapshotd.yml", HEAD "creation: \"6h\"\n"
	            "retention: {age: \"24h\"}\n", false);
	expect_text("services:\n  etcd:\n    creation: 6h\n    backup_config:\n"
	            "      interval_hours: 3\n      retention: 60\n",
	            "snapshotd.yml", HEAD "creation: 3h\n"
	            "retention: {count: 60, age: 0}\n", false);
	expect_text("kubernetes_version: v1.20.15-rancher2-1\n"
	            "services:\n  etcd: {drill: 7d}\n", "snapshotd.yml",
	            HEAD "creation: \"12h\"\nretention: {age: \"72h\"}\n"
	            "drill:  # with the etcd of rancher/mirrored-coreos-etcd:"
	            "v3.4.15-rancher1\n"
	            "  every: \"7d\"\n  etcd: /usr/local/bin/etcd\n", false);
	expect_text("services:\n  etcd: {recipients: [age1x, age1y]}\n",
	            "snapshotd.yml", HEAD "creation: \"12h\"\n"
	            "retention: {age: \"72h\"}\n"
	            "recipients:\n  - age1x\n  - age1y\n", false);
	expect_text("services:\n  etcd: {gentle: true}\n",
	            "snapshotd.yml", HEAD "creation: \"12h\"\n"
	            "retention: {age: \"72h\"}\ngentle: true\n", false);
	make("etcd", "", &f);
	assert_false(
		node_files_stale(&f, "/etc/kubernetes/lifeboat/cluster.yml"));
	node_files_clear(&f);
	make("etcd", "services:\n  etcd: {snapshot: false}\n", &f);
	assert_true(
		node_files_stale(&f, "/etc/kubernetes/lifeboat/cluster.yml"));
	assert_false(
		node_files_stale(&f, "/etc/kubernetes/lifeboat/network.sh"));
	assert_false(node_files_stale(&f, "/etc/kubernetes/cloud-config"));
	assert_null(find(&f, "snapshotd.yml"));
	node_files_clear(&f);
}

#define S3 "services:\n  etcd:\n    backup_config:\n      retention: 4\n" \
	"      s3backupconfig:\n        bucket_name: b\n" \
	"        endpoint: s3.example.org:9000\n"

static void copies_go_to_rkes_bucket(void **)
{
	expect_text(S3, "snapshotd.yml", HEAD "creation: 12h\n"
	            "retention: {count: 4, age: 0}\nplaces:\n"
	            "  - at: \"s3://b/\"\n"
	            "    endpoint: \"https://s3.example.org:9000\"\n"
	            "    retention: {count: 4}\n", false);
	expect_text(S3 "        proxy: http://u@p\n        proxy_password: s\n",
	            "proxy.password", "s\n", true);
	expect_text(S3 "        machine_role: yes\n", "snapshotd.yml", HEAD
	            "creation: 12h\nretention: {count: 4, age: 0}\nplaces:\n"
	            "  - at: \"s3://b/\"\n"
	            "    endpoint: \"https://s3.example.org:9000\"\n"
	            "    machine_role: true\n"
	            "    retention: {count: 4}\n", false);
	expect_text(S3 "        access_key: k\n        secret_key: s\n"
	            "        folder: /a/b\n        region: eu\n"
	            "        custom_ca: |\n          PEM\n",
	            "snapshotd.yml", HEAD "creation: 12h\n"
	            "retention: {count: 4, age: 0}\nplaces:\n"
	            "  - at: \"s3://b/a/b\"\n"
	            "    endpoint: \"https://s3.example.org:9000\"\n"
	            "    region: \"eu\"\n"
	            "    keys: /etc/kubernetes/lifeboat/store.keys\n"
	            "    ca: /etc/kubernetes/lifeboat/store-ca.pem\n"
	            "    retention: {count: 4}\n", false);
	expect_text(S3 "        access_key: k\n        secret_key: s\n",
	            "store.keys", "[default]\naws_access_key_id = k\n"
	            "aws_secret_access_key = s\n", true);
	expect_text(S3 "        custom_ca: |\n          PEM\n", "store-ca.pem",
	            "PEM\n\n", false);
	/* User-supplied text cannot inject YAML into the daemon's file. */
	expect_text(S3 "        folder: team\\prod\n"
	            "        region: \"eu\\nlisten: 0.0.0.0:1\"\n",
	            "snapshotd.yml", HEAD "creation: 12h\n"
	            "retention: {count: 4, age: 0}\nplaces:\n"
	            "  - at: \"s3://b/team\\\\prod\"\n"
	            "    endpoint: \"https://s3.example.org:9000\"\n"
	            "    region: \"eu\\nlisten: 0.0.0.0:1\"\n"
	            "    retention: {count: 4}\n", false);
}

static void the_users_rules_reach_the_api_server(void **)
{
	expect_text("services:\n  kube-api:\n    audit_log:\n"
	            "      enabled: true\n      configuration:\n"
	            "        policy:\n          apiVersion: audit.k8s.io/v1\n"
	            "          rules:\n          - level: None\n"
	            "            users: ['1', x]\n            omit: true\n"
	            "            n: 3\n",
	            "audit-policy.yaml",
	            "{\n  \"apiVersion\": \"audit.k8s.io/v1\",\n"
	            "  \"kind\": \"Policy\",\n  \"rules\": [\n    {\n"
	            "      \"level\": \"None\",\n      \"users\": [\n"
	            "        \"1\",\n        \"x\"\n      ],\n"
	            "      \"omit\": true,\n      \"n\": 3\n    }\n  ]\n"
	            "}\n", false);
	expect_text("services:\n  kube-api:\n    secrets_encryption_config:\n"
	            "      enabled: true\n      custom_config:\n"
	            "        resources: []\n        x: 'y'\n",
	            "encryption.yaml",
	            "{\n  \"apiVersion\": \"apiserver.config.k8s.io/v1\",\n"
	            "  \"kind\": \"EncryptionConfiguration\",\n"
	            "  \"resources\": [],\n  \"x\": \"y\"\n}\n", true);
}

static void a_rate_limit_has_rkes_default(void **)
{
	struct node_files f;
	const char *text;

	make("controlplane", "services:\n  kube-api:\n"
	     "    event_rate_limit: {enabled: true}\n", &f);
	text = find(&f, "admission.yaml")->text.data;
	assert_non_null(strstr(text, "\"qps\": 5000,"));
	assert_non_null(strstr(text, "\"burst\": 20000"));
	node_files_clear(&f);
	make("controlplane", "", &f);
	assert_null(find(&f, "admission.yaml"));
	node_files_clear(&f);
}

static void cloud_configs_are_rendered(void **)
{
	expect_text("cloud_provider:\n  name: vsphere\n"
	            "  vsphereCloudProvider:\n"
	            "    global: {insecure-flag: true, vm-name: ''}\n"
	            "    virtual_center:\n"
	            "      vc.example: {user: 'a\\b', password: 'p\"q'}\n"
	            "      10.0.0.9: {port: 443}\n"
	            "    workspace: {default-datastore: d}\n", "cloud-config",
	            "[Global]\ninsecure-flag = \"true\"\n"
	            "[VirtualCenter \"vc.example\"]\nuser = \"a\\\\b\"\n"
	            "password = \"p\\\"q\"\n"
	            "[VirtualCenter \"10.0.0.9\"]\nport = \"443\"\n"
	            "[Workspace]\ndefault-datastore = \"d\"\n", true);
	expect_text("cloud_provider:\n  name: aws\n  awsCloudProvider:\n"
	            "    global: {subnet-id: s}\n", "cloud-config",
	            "[Global]\nsubnetid = \"s\"\n", true);
	expect_text("cloud_provider:\n  name: azure\n  azureCloudProvider:\n"
	            "    tenantId: t\n    useInstanceMetadata: true\n",
	            "cloud-config", "{\n  \"tenantId\": \"t\",\n"
	            "  \"useInstanceMetadata\": true\n}\n", true);
	expect_text("cloud_provider:\n  name: own\n"
	            "  customCloudProvider: |\n    a = b\n", "cloud-config",
	            "a = b\n", true);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_worker_has_only_its_own_keys),
		cmocka_unit_test(
			ca_key_is_only_sent_if_needed),
		cmocka_unit_test(etcds_user_owns_its_key),
		cmocka_unit_test(user_files_are_left_alone),
		cmocka_unit_test(snapshotd_follows_cluster_yml),
		cmocka_unit_test(copies_go_to_rkes_bucket),
		cmocka_unit_test(the_users_rules_reach_the_api_server),
		cmocka_unit_test(a_rate_limit_has_rkes_default),
		cmocka_unit_test(cloud_configs_are_rendered),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
