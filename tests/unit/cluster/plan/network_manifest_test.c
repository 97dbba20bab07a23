/* network_manifest_test.c - tests of customizing pod network manifests. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "cluster/plan/network_manifest.h"

/* Minimal manifests with the structure of the upstream ones. */
static const char canal[] =
	"kind: ConfigMap\napiVersion: v1\n"
	"metadata: {name: canal-config, namespace: kube-system}\n"
	"data:\n"
	"  canal_iface: \"\"\n"
	"  masquerade: \"true\"\n"
	"  veth_mtu: \"0\"\n"
	"  net-conf.json: |\n"
	"    {\"Network\": \"10.244.0.0/16\", \"Backend\": {\"Type\": "
	"\"vxlan\"}}\n"
	"---\n"
	"kind: ServiceAccount\napiVersion: v1\nmetadata: {name: canal}\n"
	"---\n"
	"kind: DaemonSet\napiVersion: apps/v1\nmetadata: {name: canal}\n"
	"spec:\n"
	"  template:\n"
	"    spec:\n"
	"      initContainers:\n"
	"      - {name: install-cni, image: \"docker.io/net/cni:v3\"}\n"
	"      containers:\n"
	"      - name: calico-node\n"
	"        image: docker.io/net/node:v3\n"
	"        env:\n"
	"        - {name: FELIX_HEALTHENABLED, value: \"true\"}\n"
	"      - {name: kube-flannel, image: \"quay.io/net/flannel:v1\"}\n";
static const char calico[] =
	"kind: ConfigMap\napiVersion: v1\nmetadata: {name: calico-config}\n"
	"data: {veth_mtu: \"0\", calico_backend: bird}\n"
	"---\n"
	"kind: DaemonSet\napiVersion: apps/v1\nmetadata: {name: calico-node}\n"
	"spec:\n"
	"  template:\n"
	"    spec:\n"
	"      initContainers:\n"
	"      - {name: install-cni, image: net/cni:v3, env: [{name: A}]}\n"
	"      containers:\n"
	"      - name: calico-node\n"
	"        image: net/node:v3\n"
	"        env:\n"
	"        - {name: CALICO_IPV4POOL_CIDR, value: 192.168.0.0/16}\n"
	"        - {name: IP, value: autodetect}\n"
	"        livenessProbe: {periodSeconds: 10}\n";

static void read_config(struct config *c, const char *text)
{
	struct err e = ERR_INIT;

	*c = (struct config)CONFIG_INIT;
	if (yaml_parse(&c->file, "x.yml", text, strlen(text), &e) < 0)
		fail_msg("%s", e.text);
}

/* Return the manifest for a cluster.yml as "FROM SHA256", or "" for none. */
static const char *find(const char *text)
{
	static char said[480];
	struct network_manifest m;
	struct config c;
	struct k8s_release k = K8S_RELEASE_INIT;
	struct err e = ERR_INIT;

	read_config(&c, text);
	assert_int_equal(k8s_release_open(&k, &c, &e), 0);
	said[0] = '\0';
	if (network_manifest_find(&c, &k, &m))
		(void)snprintf(said, sizeof(said), "%s %.8s", m.from, m.sha256);
	k8s_release_close(&k);
	config_clear(&c);
	return said;
}

#define AT "https://raw.githubusercontent.com/projectcalico/calico/"

static void the_version_selects_the_manifest(void **)
{
	assert_string_equal(find("kubernetes_version: v1.30.14-rancher1-1\n"
	                         "network: {plugin: canal}"),
	                    AT "v3.28.1/manifests/canal.yaml 3301956a");
	assert_string_equal(find("kubernetes_version: v1.24.2\n"
	                         "network: {plugin: calico}"),
	                    AT "v3.24.5/manifests/calico.yaml 1e8825b3");
	assert_string_equal(find("kubernetes_version: v1.99.0\n"
	                         "network: {plugin: canal}"),
	                    AT "v3.31.7/manifests/canal.yaml f3320f85");
	assert_string_equal(find("kubernetes_version: v1.20.4\n"
	                         "network: {plugin: canal}"), "");
	assert_string_equal(find("kubernetes_version: v1.30.14\n"
	                         "network: {plugin: flannel}"), "");
	assert_string_equal(find("kubernetes_version: v1.30.14\n"), "");
	assert_string_equal(find("kubernetes_version: v1.30.14\n"
	                         "network: {plugin: canal}\n"
	                         "services: {kube-controller: {cluster_cidr: "
	                         "\"10.42.0.0/16,fd00::/48\"}}"), "");
}

static void the_cluster_yml_may_name_another(void **)
{
	assert_string_equal(find("kubernetes_version: v1.20.4\n"
	                         "network: {plugin: canal, manifest: {url: "
	                         "\"http://h/c.yml\"}}"), "http://h/c.yml ");
	assert_string_equal(find("kubernetes_version: v1.20.4\n"
	                         "network: {plugin: flannel, manifest: {file: "
	                         "f.yml, sha256: 0123456789}}"),
	                    "f.yml 01234567");
}

/* Apply the settings of a cluster.yml to the objects of `manifest`. */
static void set(const char *config, const char *manifest, struct buf *out)
{
	struct kube_manifests all = KUBE_MANIFESTS_INIT;
	struct network_manifest m;
	struct k8s_release k = K8S_RELEASE_INIT;
	struct config c;
	struct err e = ERR_INIT;

	read_config(&c, config);
	assert_int_equal(k8s_release_open(&k, &c, &e), 0);
	assert_true(network_manifest_find(&c, &k, &m));
	assert_int_equal(kube_manifests_add(&all, "m", manifest, &e), 0);
	if (network_manifest_set(&m, &c, &all, &e) < 0)
		buf_puts(out, ERR_TEXT(&e));
	else
		for (size_t i = 0; i < all.count; i++)
			if (kube_manifests_json(&all.list[i], out, &e) < 0)
				fail_msg("%s", e.text);
	kube_manifests_clear(&all);
	k8s_release_close(&k);
	config_clear(&c);
}

static void has(const struct buf *text, const char *part)
{
	if (strstr(text->data, part) == NULL)
		fail_msg("no %s in %s", part, text->data);
}

static void canal_gets_its_settings(void **)
{
	struct buf t = BUF_INIT(BUF_MAX_TEXT);

	set("kubernetes_version: v1.30.14\n"
	    "network: {plugin: canal, mtu: 1400, options: {canal_iface: eth1, "
	    "canal_flannel_backend_port: 4789}}\n"
	    "services: {kube-controller: {cluster_cidr: 10.5.0.0/16}}\n"
	    "system_images: {canal_flannel: \"my/flannel:v1\"}\n"
	    "private_registries: [{url: \"r:5000\", is_default: true}]\n",
	    canal, &t);
	has(&t, "\"canal_iface\": \"eth1\"");
	has(&t, "\"masquerade\": \"true\"");
	has(&t, "\"veth_mtu\": \"1400\"");
	has(&t, "{\\\"Network\\\": \\\"10.5.0.0/16\\\", \\\"Backend\\\": "
	        "{\\\"Type\\\": \\\"vxlan\\\", \\\"VNI\\\": 1, \\\"Port\\\": "
	        "4789}}");
	has(&t, "\"image\": \"r:5000/net/cni:v3\"");
	has(&t, "\"image\": \"r:5000/net/node:v3\"");
	has(&t, "\"image\": \"my/flannel:v1\"");
	assert_null(strstr(t.data, "CALICO_IPV4POOL_CIDR"));
	buf_close(&t);
}

static void calico_gets_its_settings(void **)
{
	struct buf t = BUF_INIT(BUF_MAX_TEXT);
	const char *pool;

	set("kubernetes_version: v1.30.14\nnetwork: {plugin: calico}\n", calico,
	    &t);
	has(&t, "\"veth_mtu\": \"0\"");
	has(&t, "\"image\": \"net/node:v3\"");
	has(&t, "\"periodSeconds\": 10");
	has(&t, "\"value\": \"10.42.0.0/16\"");
	assert_null(strstr(t.data, "192.168.0.0/16"));
	pool = strstr(t.data, "CALICO_IPV4POOL_CIDR");
	assert_non_null(pool);
	assert_null(strstr(pool + 1, "CALICO_IPV4POOL_CIDR"));
	buf_close(&t);
}

static void unrelated_manifest_is_rejected(void **)
{
	struct buf t = BUF_INIT(BUF_MAX_TEXT);

	set("kubernetes_version: v1.30.14\nnetwork: {plugin: canal, manifest: "
	    "{file: x.yml}}\n", "kind: ConfigMap\napiVersion: v1\n"
	    "metadata: {name: a}\n", &t);
	assert_string_equal(t.data, "'x.yml' is not a canal manifest: it has "
	                    "no setting for the pod CIDR");
	buf_close(&t);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_version_selects_the_manifest),
		cmocka_unit_test(the_cluster_yml_may_name_another),
		cmocka_unit_test(canal_gets_its_settings),
		cmocka_unit_test(calico_gets_its_settings),
		cmocka_unit_test(unrelated_manifest_is_rejected),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
