/* validate_test.c - tests of the errors and warnings for a cluster.yml. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "cluster/config/validate.h"
#include "cluster/config/version.h"
#include "tests/unit/support/tempname.h"
#include "util/base/buf.h"

#define NODE "nodes:\n- address: 10.0.0.1\n  user: u\n" \
             "  role: [etcd, controlplane, worker]\n"

#define KEY "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"

static char path[64];

static void write_file(const char *text)
{
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	assert_int_equal(fputs(text, f) >= 0, 1);
	assert_int_equal(fclose(f), 0);
}

static int set_up(void **)
{
	int fd;

	tempname(path, sizeof(path), "rules");
	fd = mkstemp(path);
	return fd < 0 ? -1 : close(fd);
}

static int tear_down(void **)
{
	return unlink(path);
}

/* Return the diagnostics for a file as lines of "E 2:3 path: text". */
static void expect(const char *text, const char *want)
{
	struct config c = CONFIG_INIT;
	struct diag n = DIAG_INIT;
	struct buf said = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;

	write_file(text);
	if (config_read(&c, path, &n, &e) < 0)
		fail_msg("%s", e.text);
	validate_check(&c, &n);
	assert_int_equal(diag_finish(&n, &e), 0);
	for (size_t i = 0; i < n.count; i++)
		buf_printf(&said, "%c %u:%u %s: %s\n",
		           n.items[i].level == DIAG_ERROR ? 'E' : 'W',
		           n.items[i].line, n.items[i].column, n.items[i].path,
		           n.items[i].text);
	assert_string_equal(said.data == NULL ? "" : said.data, want);
	assert_int_equal(n.errors + n.warnings, n.count);
	buf_close(&said);
	diag_clear(&n);
	config_clear(&c);
}

static void common_files_are_accepted(void **)
{
	expect(NODE, "");
	expect("\xef\xbb\xbf---\r\nnodes:\r\n- address: 10.0.0.1\r\n"
	       "  user: u\r\n  role:\r\n  - etcd\r\n  - controlplane\r\n"
	       "  - worker\r\n", "");
	/* RKE's wizard writes every key, most of them empty. */
	expect(NODE "services:\n  etcd:\n    snapshot: null\n    uid: 0\n"
	       "    extra_args: {}\n    external_urls: []\n"
	       "    backup_config: null\nnetwork:\n  mtu: 0\n  plugin: \"\"\n"
	       "ssh_cert_path: ''\nno_such_key: []\n"
	       "system_images:\n  wave_node: x\n", "");
	/* Labels and ports are strings, whatever they look like. */
	expect("nodes:\n- address: Master-1\n  port: 2222\n  user: 0815\n"
	       "  role: [etcd, controlplane, worker]\n"
	       "  labels: {a: true, b: 007, c: 1e3}\nignore_docker_version: "
	       "yes\n",
	       "");
	/* A flag in extra_args overrides the key. */
	expect(NODE "services:\n  kube-api:\n    extra_args:\n"
	       "      service-cluster-ip-range: 192.168.40.0/24,fd13::/120\n"
	       "  kube-controller:\n    extra_args:\n"
	       "      service-cluster-ip-range: 192.168.40.0/24,fd13::/120\n"
	       "  kubelet:\n    cluster_dns_server: 192.168.40.10\n", "");
	expect(NODE "services:\n  kubelet:\n"
	       "    cluster_dns_server: 169.254.20.10\n", "");
}

static void unknown_keys_are_reported(void **)
{
	expect(NODE "services:\n  kube_api:\n    pod_security_policy: true\n",
	       "W 6:3 services: unknown key 'kube_api' is ignored; did you "
	       "mean 'kube-api'?\n");
	expect(NODE "kubelet:\n  fail_swap_on: true\n",
	       "W 5:1 : unknown key 'kubelet' is ignored; it belongs under "
	       "'services'\n");
	expect(NODE "ingress:\nprovider: none\n",
	       "W 6:1 : unknown key 'provider' is ignored; it belongs under "
	       "'ingress'\n");
	expect(NODE "services:\n  etcd:\n\xc2\xa0\xc2\xa0" "snapshot: true\n"
	       "\xc2\xa0\xc2\xa0" "creation: 6h\n",
	       "W 7:1 : 2 keys begin with a no-break space instead of a "
	       "regular space and are ignored\n");
	expect(NODE "services: {etcd: {creation: 3h}}\n"
	       "services: {etcd: {retention: 9h}}\n---\nmore: 1\n",
	       "W 5:1 : 'services' is merged with its duplicate at 6:1\nW 5:12 "
	       ": 'etcd' is merged with its duplicate at 6:12\nW 7:1 : another "
	       "document starts here; only the first is used\n");
	expect(NODE "restore: {restore: true, snapshot_name: s}\n",
	       "W 5:20 restore.restore: this setting is ignored\n");
}

static void all_type_errors_are_reported(void **)
{
	expect("nodes:\n- address: a\n  user: u\n  role: etcd\n"
	       "- address: b\n  user: u\n  role: [controlplane, worker]\n"
	       "  labels: x\nssh_agent_auth: 'true'\naddon_job_timeout: '30'\n"
	       "addons_include: secret=1\nnetwork: canal\n",
	       "E 4:9 nodes[0].role: expected a list, not a string: write "
	       "[etcd]\n"
	       "E 8:11 nodes[1].labels: expected a map, not a string\n"
	       "E 9:17 ssh_agent_auth: expected true or false, not a quoted "
	       "string: write true\n"
	       "E 10:20 addon_job_timeout: expected a number, not a quoted "
	       "string: write 30\n"
	       "E 11:17 addons_include: expected a list, not a string\n"
	       "E 12:10 network: expected a map, not a string\n");
}

static void nodes_are_distinct_and_complete(void **)
{
	expect("", "E 0:0 nodes: no nodes are defined\n");
	expect("nodes:\n- address: <IP>\n  role: [etcd]\n  port: x\n"
	       "- address: b_1\n  user: u\n  role: [master]\n"
	       "- user: u\n  role: []\n",
	       "E 0:0 nodes: no node has the controlplane role\n"
	       "E 2:3 nodes[0].user: the SSH user is missing\n"
	       "E 2:12 nodes[0].address: '<IP>' is a placeholder: replace it "
	       "with the node's address\n"
	       "E 4:9 nodes[0].port: invalid port: expected a number from 1 to "
	       "65535\n"
	       "E 5:12 nodes[1].address: invalid node name 'b_1': use only "
	       "letters, digits, '-' and '.'\n"
	       "E 7:9 nodes[1].role: invalid role 'master': expected etcd, "
	       "controlplane or worker\n"
	       "E 8:3 nodes[2].address: the address is missing\n"
	       "E 9:9 nodes[2].role: a role is required: etcd, controlplane or "
	       "worker\n");
	expect(NODE "- address: 10.0.0.1\n  user: u\n  role: [worker]\n"
	       "- address: 10.0.0.3\n  user: u\n  role: [worker]\n"
	       "  internal_address: 10.0.0.1\n  hostname_override: 10.0.0.1\n",
	       "E 5:12 nodes[1].address: 10.0.0.1 is already used by nodes[0]\n"
	       "E 11:21 nodes[2].internal_address: 10.0.0.1 is already used by "
	       "nodes[1]\n"
	       "E 12:22 nodes[2].hostname_override: 10.0.0.1 is already used "
	       "by nodes[1]\n");
}

static void cidrs_must_be_consistent(void **)
{
	expect(NODE "services:\n  kube-api: {service_cluster_ip_range: "
	       "10.42.8.0/24}\n  kube-controller: {service_cluster_ip_range: "
	       "10.42.8.0/24}\n",
	       "W 0:0 services.kubelet.cluster_dns_server: 10.43.0.10 is "
	       "outside the service CIDR 10.42.8.0/24: DNS lookups in pods "
	       "will fail\n"
	       "E 6:40 services.kube-api.service_cluster_ip_range: the service "
	       "CIDR overlaps the pod CIDR 10.42.0.0/16\n");
	expect(NODE "services:\n  kube-api: {service_cluster_ip_range: "
	       "10.0.0.0/8}\n",
	       "E 2:3 nodes: node address 10.0.0.1 is inside the service or "
	       "pod CIDR\n"
	       "W 6:40 services.kube-api.service_cluster_ip_range: "
	       "kube-controller has a different service CIDR: 10.43.0.0/16\n"
	       "E 6:40 services.kube-api.service_cluster_ip_range: the service "
	       "CIDR overlaps the pod CIDR 10.42.0.0/16\n");
	expect(NODE "services:\n  kube-controller: {cluster_cidr: 10.42.0.0}\n",
	       "E 6:35 services.kube-controller.cluster_cidr: invalid CIDR: "
	       "expected a range such as 10.43.0.0/16\n");
}

static void sans_are_validated(void **)
{
	expect(NODE "authentication:\n  sans: [api.example.org, k8s, 10.0.0.9, "
	       "'fd00::9', '*.example.org', 7seas]\n", "");
	expect(NODE "authentication:\n  sans: ['https://api', 'api:6443', "
	       "10.0.0.300, -x]\n",
	       "W 6:10 authentication.sans: 'https://api' is not a DNS name or "
	       "IP address, so clients cannot use it\n"
	       "W 6:25 authentication.sans: 'api:6443' is not a DNS name or IP "
	       "address, so clients cannot use it\n"
	       "W 6:37 authentication.sans: '10.0.0.300' is not a DNS name or "
	       "IP address, so clients cannot use it\n"
	       "W 6:49 authentication.sans: '-x' is not a DNS name or IP "
	       "address, so clients cannot use it\n");
}

static void pod_networks_are_known(void **)
{
	expect(NODE "network: {plugin: routes}\n", "");
	expect(NODE "network: {plugin: calico, mtu: 1400}\n", "");
	expect(NODE "network: {plugin: cilium}\n",
	       "E 5:19 network.plugin: invalid value 'cilium': expected one "
	       "of: none routes flannel calico canal weave aci\n");
	expect(NODE "network: {plugin: routes, mtu: 1400}\n",
	       "E 5:32 network.mtu: the pod network 'routes' has no MTU "
	       "setting\n");
	expect(NODE "network: {plugin: canal, manifest: {file: a.yml}}\n", "");
	expect(NODE "network: {plugin: weave, manifest: {file: a.yml, url: "
	       "b, sha256: 12}}\n",
	       "E 5:36 network.manifest: set exactly one of 'url' and 'file'\n"
	       "E 5:36 network.manifest: this key requires network.plugin "
	       "canal, calico or flannel\n"
	       "E 5:66 network.manifest.sha256: expected 64 hex digits, as "
	       "printed by sha256sum\n");
}

static void disabled_snapshots_are_reported(void **)
{
	expect(NODE "services:\n  etcd:\n    snapshot: false\n"
	       "    backup_config: {enabled: true}\n",
	       "W 7:15 services.etcd.snapshot: scheduled snapshots are "
	       "disabled, though backup_config.enabled is true\n");
	expect(NODE "services:\n  etcd:\n    backup_config: {enabled: false}\n",
	       "W 7:30 services.etcd.backup_config.enabled: this setting is "
	       "ignored, and snapshots are taken; to stop them, set "
	       "services.etcd.snapshot: false\n");
	expect(NODE "services:\n  etcd:\n    backup_config:\n"
	       "      s3backupconfig: {endpoint: s3, access_key: k}\n",
	       "E 8:23 services.etcd.backup_config.s3backupconfig: "
	       "'bucket_name' is missing\n");
	expect(NODE "services:\n  etcd:\n    backup_config:\n"
	       "      s3backupconfig: {endpoint: s3, bucket_name: b}\n",
	       "W 8:23 services.etcd.backup_config.s3backupconfig: snapshots "
	       "cannot be uploaded: set 'access_key' and 'secret_key', or "
	       "'machine_role: true' to use the instance role of each host\n");
	expect(NODE "services:\n  etcd:\n    backup_config:\n"
	       "      s3backupconfig: {endpoint: s3, bucket_name: b, "
	       "machine_role: yes}\n    recipients: [" KEY "]\n", "");
	expect(NODE "- address: b\n  user: u\n  role: [etcd]\n",
	       "W 2:1 nodes: with 2 etcd members, 0 may fail, the same as with "
	       "1: use an odd number\n");
}

static void the_version_is_found(void **)
{
	static const struct { const char *text, *version; } t[] = {
		{ NODE, "" },
		{ NODE "kubernetes_version: v1.20.4-rancher1-1\n",
		  "v1.20.4-rancher1-1" },
		{ NODE "system_images: {kubernetes: 'r:5000/k8s:v1.10.3-r2'}\n",
		  "v1.10.3-r2" },
		{ NODE "kubernetes_version: latest\n", "" },
	};

	for (size_t i = 0; i < COUNT(t); i++) {
		struct config c = CONFIG_INIT;
		struct diag n = DIAG_INIT;
		struct version v = { .text = "" };
		struct err e = ERR_INIT;

		write_file(t[i].text);
		assert_int_equal(config_read(&c, path, &n, &e), 0);
		assert_int_equal(version_of(&c, &v, NULL),
		                 t[i].version[0] != '\0');
		assert_string_equal(v.text, t[i].version);
		diag_clear(&n);
		config_clear(&c);
	}
}

static void load_balancer_needs_a_free_port(void **)
{
	expect(NODE "load_balancer: {host: lb.example.com, port: 443, "
	       "weight: 1, timeout: 10m}\n", "");
	expect(NODE "load_balancer: {host: 10.0.0.1, port: 8443}\n", "");
	expect(NODE "load_balancer: {host: 10.0.0.1}\n",
	       "E 5:16 load_balancer: port 6443 is already in use on cluster "
	       "nodes: choose another port or a dedicated host\n");
	expect(NODE "load_balancer: {host: 'a b', port: 70000}\n",
	       "E 5:16 load_balancer: 'port' must be a number from 1 to 65535\n"
	       "E 5:23 load_balancer.host: 'a b' is not a DNS name or IP "
	       "address\n");
	expect(NODE "load_balancer: {port: 443, fail_timeout: soon}\n",
	       "E 5:16 load_balancer: 'fail_timeout': invalid duration 'soon' "
	       "(examples: 90s, 1h30m, 7d)\nE 5:16 load_balancer: 'host' is "
	       "missing\n");
}

static void patience_has_limits(void **)
{
	expect(NODE "patience: 3\n", "");
	expect(NODE "patience: -1\n",
	       "E 5:11 patience: expected a number from 1 to 100\n");
	expect(NODE "patience: 101\n",
	       "E 5:11 patience: expected a number from 1 to 100\n");
}

static void renamed_keys_have_two_names(void **)
{
	static const char *const files[] = {
		NODE "timeout_factor: 3\n"
		"services: {etcd: {pitr_window: 7d, low_priority: true}}\n",
		NODE "patience: 3\n"
		"services: {etcd: {changes: 7d, gentle: true}}\n",
	};

	for (size_t i = 0; i < 2; i++) {
		struct config c = CONFIG_INIT;
		struct err e = ERR_INIT;

		expect(files[i], "");
		assert_int_equal(validate_read(path, &c, &e), 0);
		assert_int_equal(config_number(&c, "timeout_factor"), 3);
		assert_int_equal(config_number(&c, "patience"), 3);
		assert_true(config_bool(&c, "services.etcd.low_priority"));
		assert_string_equal(
			config_text(&c, "services.etcd.pitr_window"), "7d");
		config_clear(&c);
	}
	expect(NODE "timeout_factor: 101\n",
	       "E 5:17 timeout_factor: expected a number from 1 to 100\n");
	expect(NODE "timeout_factor: 2\npatience: 3\n",
	       "E 6:11 patience: this is an alias of timeout_factor: set only "
	       "one of them\n");
}

static void insecure_settings_are_reported(void **)
{
	expect(NODE "authorization: {mode: none}\n"
	       "addons_include: [HTTP://a/b.yml, https://a/b.yml, http.yml]\n",
	       "W 5:23 authorization.mode: 'none' gives every pod and kubelet "
	       "full access to the cluster\n"
	       "W 6:18 addons_include: a man-in-the-middle could modify this "
	       "manifest: use https:// or a local file\n");
	expect(NODE "services:\n  etcd:\n    backup_config:\n"
	       "      s3backupconfig: {endpoint: s3, bucket_name: b, "
	       "machine_role: yes}\n", "W 8:23 "
	       "services.etcd.backup_config.s3backupconfig: snapshots in this "
	       "bucket contain the cluster's private keys and are not "
	       "encrypted: set services.etcd.recipients\n");
}

static void removed_flags_are_reported(void **)
{
	static const char old[] = NODE "services:\n  kube-api:\n"
		"    pod_security_policy: true\n  kube-controller:\n"
		"    extra_args:\n      pod-eviction-timeout: 30s\n"
		"      logtostderr: true\n  kubelet:\n"
		"    extra_args: {network-plugin: cni, port: 10250}\n"
		"cloud_provider: {name: aws}\nkubernetes_version: v1.%s\n";
	char text[600];

	(void)snprintf(text, sizeof(text), old, "23.16");
	expect(text, "");
	(void)snprintf(text, sizeof(text), old, "26.9");
	expect(text, "E 7:26 services.kube-api.pod_security_policy: "
	       "PodSecurityPolicy was removed in Kubernetes 1.25\n"
	       "E 11:20 services.kube-controller.extra_args.logtostderr: this "
	       "flag was removed in Kubernetes 1.26\n"
	       "E 13:34 services.kubelet.extra_args.network-plugin: this flag "
	       "was removed in Kubernetes 1.24\n");
	expect(NODE "kubernetes_version: v1.27.1\n"
	       "cloud_provider: {name: aws}\n",
	       "W 6:24 cloud_provider.name: this in-tree provider was removed "
	       "in Kubernetes 1.27: set 'external' and install its cloud "
	       "controller manager\n");
}

static void node_addresses_are_validated(void **)
{
	expect(NODE "  internal_address: Node_1.example\n", "");
	expect(NODE "  internal_address: \"1.2.3.4; id\"\n",
	       "E 5:21 nodes[0].internal_address: invalid address '1.2.3.4; "
	       "id': expected an IP address or a DNS name\n");
	expect(NODE "- {address: 'a b', hostname_override: b, user: u,\n"
	       "   role: [worker]}\n",
	       "E 5:13 nodes[1].address: invalid address 'a b': expected an "
	       "IP address or a DNS name\n");
}

static void values_cannot_change_manifests(void **)
{
	expect(NODE "dns: {upstreamnameservers: ['[fd00::1]:53', 1.1.1.1]}\n"
	       "services: {kubelet: {cluster_domain: k8s.example.}}\n"
	       "system_images: {coredns: 'r.example:5000/dns@sha256:0a'}\n"
	       "network: {options: {flannel_iface: eth0.7}}\n", "");
	expect(NODE "dns: {upstreamnameservers: [1.1.1.1, \"a\\nb\"]}\n"
	       "services: {kubelet: {cluster_domain: 'a {'}}\n"
	       "network: {options: {flannel_backend_vni: '1}'}}\n"
	       "system_images: {coredns: 'a\"'}\n"
	       "private_registries: [{url: 'a\"', is_default: true}]\n",
	       "E 5:38 dns.upstreamnameservers: invalid value 'a\\x0ab': "
	       "expected an address such as 10.0.0.2\n"
	       "E 6:38 services.kubelet.cluster_domain: invalid value 'a {': "
	       "expected a domain name such as cluster.local\n"
	       "E 7:42 network.options.flannel_backend_vni: invalid value "
	       "'1}': expected a decimal number\n"
	       "E 8:26 system_images.coredns: invalid value 'a\"': expected "
	       "an image reference\n"
	       "E 9:28 private_registries[0].url: invalid value 'a\"': "
	       "expected a registry such as example.com:5000\n");
	expect(NODE "services: {etcd: {sign: true}}\n",
	       "E 5:25 services.etcd.sign: only encrypted backups can be "
	       "signed: set services.etcd.recipients\n");
	/* Options of another network are not used. */
	expect(NODE "network: {plugin: calico,\n"
	       "  options: {flannel_backend_vni: '<vni>'}}\n", "");
	expect(NODE "services: {etcd: {recipients: [" KEY "],\n"
	       "  backup_config: {s3backupconfig: {endpoint: e,\n"
	       "    bucket_name: b, access_key: \"a\\n\",\n"
	       "    secret_key: \"a\\nb\"}}}}\n",
	       "E 6:35 services.etcd.backup_config.s3backupconfig: "
	       "'secret_key' must be a single line\n");
}

#define DUAL_STACK "services: {kube-controller:\n" \
                   "  {cluster_cidr: '10.42.0.0/16,fd01::/64'}}\n"
#define IPV4_ONLY(what) "the pod network 'routes' supports only IPv4, but " \
                        "the cluster uses " what "; set network.plugin to " \
                        "'none' and install a network that supports IPv6\n"

static void routes_is_refused_for_ipv6(void **)
{
	expect(NODE DUAL_STACK "network: {plugin: routes}\n",
	       "E 7:19 network.plugin: " IPV4_ONLY("10.42.0.0/16,fd01::/64"));
	expect(NODE DUAL_STACK, "W 0:0 network.plugin: a new cluster cannot "
	       "use the default: " IPV4_ONLY("10.42.0.0/16,fd01::/64"));
	expect(NODE DUAL_STACK "network: {plugin: calico}\n", "");
	expect(NODE "- {address: 'fd00::2', hostname_override: b, user: u,\n"
	       "   role: [worker]}\nnetwork: {plugin: routes}\n",
	       "E 7:19 network.plugin: " IPV4_ONLY("fd00::2"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(insecure_settings_are_reported),
		cmocka_unit_test(removed_flags_are_reported),
		cmocka_unit_test(common_files_are_accepted),
		cmocka_unit_test(unknown_keys_are_reported),
		cmocka_unit_test(all_type_errors_are_reported),
		cmocka_unit_test(nodes_are_distinct_and_complete),
		cmocka_unit_test(cidrs_must_be_consistent),
		cmocka_unit_test(sans_are_validated),
		cmocka_unit_test(pod_networks_are_known),
		cmocka_unit_test(node_addresses_are_validated),
		cmocka_unit_test(values_cannot_change_manifests),
		cmocka_unit_test(routes_is_refused_for_ipv6),
		cmocka_unit_test(disabled_snapshots_are_reported),
		cmocka_unit_test(load_balancer_needs_a_free_port),
		cmocka_unit_test(patience_has_limits),
		cmocka_unit_test(renamed_keys_have_two_names),
		cmocka_unit_test(the_version_is_found),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
