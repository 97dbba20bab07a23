/* node_adapt_test.c - the files of the node "m1" become those of "new". */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "cluster/rebuild/endpoint.h"
#include "cluster/rebuild/node_adapt.h"
#include "cluster/rebuild/node_needs.h"
#include "db/distro/distro.h"
#include "util/base/base64.h"

#define ETCD DISTRO_MANIFESTS "etcd.yaml"
#define API DISTRO_MANIFESTS "kube-apiserver.yaml"
#define ADMIN KUBEADM_DIR "admin.conf"
#define SERVER KUBEADM_PKI "apiserver.crt"
#define MEMBERS "new=https://10.0.0.9:2380,m2=https://10.0.0.2:2380"
#define ETCD_WITH(begin, next, end) \
	"# --initial-cluster=a comment\n" \
	"spec:\n containers:\n - name: etcd\n   command:" begin "etcd" next \
	"--name=m1" next "--data-dir=/data" next "--force-new-cluster" next \
	"--advertise-client-urls=https://10.0.0.1:2379" next \
	"--initial-advertise-peer-urls=https://10.0.0.1:2380" next \
	"--initial-cluster=m1=https://10.0.0.1:2380" end "\n"

enum { ISSUED = 1700000000, YEAR = 365 * 86400 };

static const struct reporter events = { .quiet = true };
static struct node_plan_source m1;
static struct node_adapt a;
static struct node_plan p;
static struct err e;

static void put(const char *path, const char *text)
{
	assert_int_equal(node_tar_put(&m1.files, path, 0600, text, strlen(text),
	                              &e), 0);
}

static void put_ca(const char *name, struct cert_pair *out)
{
	const struct cert_spec spec = {
		.name = name, .authority = true, .key = CERT_ECDSA_P256,
		.from = ISSUED, .until = ISSUED + 10 * YEAR,
	};
	char path[80];

	cert_pair_clear(out);
	assert_int_equal(cert_issue(&spec, NULL, out, &e), 0);
	(void)snprintf(path, sizeof(path), KUBEADM_PKI "%s.crt", name);
	put(path, out->cert.data);
	(void)snprintf(path, sizeof(path), KUBEADM_PKI "%s.key", name);
	put(path, out->key.data);
}

static void put_credentials(void)
{
	static const char *const hosts[] = { "kubernetes", "m1", "10.0.0.1" };
	struct cert_pair ca = CERT_PAIR_INIT, leaf = CERT_PAIR_INIT;
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct cert_spec spec = {
		.name = "leaf", .key = CERT_ECDSA_P256, .hosts = hosts,
		.from = ISSUED, .until = ISSUED + YEAR,
	};

	put_ca("etcd/ca", &ca);
	put_ca("front-proxy-ca", &ca);
	put_ca("ca", &ca);
	assert_int_equal(cert_issue(&spec, &ca, &leaf, &e), 0);
	buf_puts(&text, "current-context: c\n"
	         "contexts: [{name: c, context: {cluster: k, user: u}}]\n"
	         "clusters:\n- name: k\n  cluster:\n"
	         "    server: https://10.0.0.1:6443\n"
	         "users:\n- name: u\n  user:\n    client-certificate-data: ");
	base64_encode(&text, leaf.cert.data, leaf.cert.len, false);
	put(ADMIN, text.data);
	cert_pair_clear(&leaf);
	spec.n_hosts = 3;
	assert_int_equal(cert_issue(&spec, &ca, &leaf, &e), 0);
	put(SERVER, leaf.cert.data);
	cert_pair_clear(&leaf);
	cert_pair_clear(&ca);
	buf_close(&text);
}

static int set_up(void **)
{
	put_credentials();
	put(ETCD, ETCD_WITH("\n   - ", "\n   - ", ""));
	put(API, "spec:\n containers:\n - name: kube-apiserver\n"
	    "   image: registry:5000/kube-apiserver:v1.34.3\n   command:\n"
	    "   - --advertise-address=10.0.0.1 # m1\n"
	    "   - --encryption-provider-config=/etc/keys\n"
	    "   - --service-account-issuer=https://10.0.0.1:6443\n");
	put("/etc/keys", "old");
	put("/etc/peers", "10.0.0.1 10.0.0.2");
	put(NODE_INSPECT_KUBELET_CONFIG, "resolvConf: /run/resolv.conf\n");
	put("/etc/default/kubelet", "KUBELET_EXTRA_ARGS=\"--node-ip=10.0.0.1 "
	    "--hostname-override=m1 --container-runtime-endpoint=/run/crio\"");
	assert_int_equal(node_profile_read(&m1.is, &m1.files, &e), 0);
	a = (struct node_adapt){
		.events = &events, .members = MEMBERS, .now = ISSUED,
	};
	p = (struct node_plan){
		.host = "h", .from = &m1, .name = "new", .address = "10.0.0.9",
	};
	return 0;
}

static int tear_down(void **)
{
	node_tar_clear(&m1.files);
	node_tar_clear(&p.files);
	word_map_clear(&a.moved);
	return 0;
}

#define RESULT(path) node_profile_text(&p.files, path)
#define SAVED(path) node_profile_text(&m1.files, path)
#define ASSERT_HAS(path, text) assert_non_null(strstr(RESULT(path)->data, text))
#define ADAPT() assert_int_equal(node_adapt_run(&a, &p, &e), 0)

static bool serves(const char *host)
{
	return cert_is_for(RESULT(SERVER)->data, RESULT(SERVER)->len, host);
}

static void substitutes_but_keeps_the_token_issuer(void **)
{
	word_map_add(&a.moved, "", "10.0.0.1", "10.0.0.9");
	ADAPT();
	ASSERT_HAS(API, "--advertise-address=10.0.0.9 # m1\n");
	ASSERT_HAS(API, "issuer=https://10.0.0.1:6443");
	ASSERT_HAS("/etc/peers", "10.0.0.9 10.0.0.2");
	ASSERT_HAS("/etc/default/kubelet", "10.0.0.9 --hostname-override=new ");
	assert_true(serves("new") && serves("10.0.0.9"));
	assert_true(cert_has_subject(
		RESULT("/var/lib/kubelet/pki/kubelet-client-current.pem"),
		"system:node:new", "system:nodes"));
}

static void a_copy_still_refers_to_its_source(void **)
{
	p.is_copy = true;
	ADAPT();
	ASSERT_HAS("/etc/peers", "10.0.0.1 10.0.0.2");
	assert_string_equal(RESULT(ADMIN)->data, SAVED(ADMIN)->data);
	ASSERT_HAS(KUBEADM_DIR "scheduler.conf", "https://10.0.0.9:6443");
}

static void a_copy_does_not_impersonate_its_source(void **)
{
	p.is_copy = true;
	put("/etc/default/kubelet", "KUBELET_EXTRA_ARGS=\"--node-ip=10.0.0.1,"
	    "fd00::1 --provider-id=aws:///a/i-1\"");
	put(DISTRO_MANIFESTS "vip", "spec: {containers: [{name: keepalived}]}");
	ADAPT();
	ASSERT_HAS("/etc/default/kubelet", "-ip=10.0.0.9 --provider-id=\"");
	assert_null(node_tar_find(&p.files, DISTRO_MANIFESTS "vip"));
	ASSERT_HAS(DISTRO_MANIFESTS ".vip", "keepalived");
}

static void etcd_never_starts_an_empty_cluster(void **)
{
	static const char *const styles[] = {
		ETCD_WITH("\n   - ", "\n   - ", " # edited"),
		ETCD_WITH("\r\n   - '", "'\r\n   - '", "'\r"),
		ETCD_WITH(" [\"", "\", \"", "\"]"),
		ETCD_WITH(" [\"", "\",\n     \"", "\"\n    ]"),
		ETCD_WITH(" ['", "', '", "', --initial-cluster-state=new]"),
	};

	for (size_t i = 0; i < COUNT(styles); i++) {
		struct launch l = LAUNCH_INIT;

		put(ETCD, styles[i]);
		put(ETCD ".bak", styles[i]);
		ADAPT();
		assert_null(node_tar_find(&p.files, ETCD ".bak"));
		assert_int_equal(node_inspect_pod(&p.files, "etcd", &l, &e), 1);
		assert_true(strvec_has(&l.args, "--initial-cluster=" MEMBERS));
		assert_true(strvec_has(&l.args,
		                       "--initial-cluster-state=existing"));
		assert_true(strvec_has(&l.args, "--force-new-cluster=false"));
		launch_clear(&l);
	}
}

static void renews_expired_certificates_but_no_ca(void **)
{
	struct cert_info is;

	(void)snprintf(p.name, sizeof(p.name), "m1");
	(void)snprintf(p.address, sizeof(p.address), "10.0.0.1");
	ADAPT();
	assert_string_equal(RESULT(SERVER)->data, SAVED(SERVER)->data);
	a.now += 2 * YEAR;
	ADAPT();
	assert_int_equal(cert_read(RESULT(SERVER)->data, RESULT(SERVER)->len,
	                           &is, &e), 0);
	assert_int_equal(is.until, a.now + YEAR);
	assert_true(cert_is_signed_by(RESULT(SERVER),
	                              SAVED(KUBEADM_PKI "ca.crt")));
	assert_true(cert_share_key(RESULT(SERVER), SAVED(SERVER)));
	assert_string_not_equal(RESULT(ADMIN)->data, SAVED(ADMIN)->data);
	a.now += 9 * YEAR;
	assert_int_equal(node_adapt_run(&a, &p, &e), -1);
	assert_non_null(strstr(ERR_TEXT(&e), "ca.crt expired"));
}

static void sets_the_endpoint_and_the_shared_keys(void **)
{
	static struct node_plan_source m2 = { .is.encryption = "/k" };
	struct url_list_item endpoint;

	assert_int_equal(endpoint_parse(&endpoint, "api", "443", &e), 0);
	assert_int_equal(node_tar_put(&m2.files, "/k", 0600, "new", 3, &e), 0);
	a.endpoint = &endpoint;
	a.keys = &m2;
	ADAPT();
	ASSERT_HAS(ADMIN, "server: https://api:443\n");
	assert_true(serves("api"));
	assert_string_equal(RESULT("/etc/keys")->data, "new");
	node_tar_clear(&m2.files);
}

static void refuses_an_external_ca_or_etcd(void **)
{
	node_tar_remove(&m1.files, KUBEADM_PKI "ca.key");
	assert_int_equal(node_adapt_run(&a, &p, &e), -1);
	assert_non_null(strstr(ERR_TEXT(&e), "external CA"));
	node_tar_remove(&m1.files, ETCD);
	assert_int_equal(node_profile_read(&m1.is, &m1.files, &e), -1);
	assert_non_null(strstr(ERR_TEXT(&e), "external etcd"));
}

static void lists_what_the_host_must_provide(void **)
{
	struct node_needs n = { .minor = 0 };

	put(DISTRO_MANIFESTS "vip", "spec:\n containers: [{image: vip}]\n"
	    " volumes:\n - hostPath: {path: /etc/peers, type: File}\n"
	    " - hostPath: {path: /var/log/vip, type: Directory}\n");
	assert_int_equal(node_needs_read(&n, &m1.files, &e), 0);
	assert_int_equal(n.minor, 34);
	assert_string_equal(n.runtime, "unix:///run/crio");
	assert_true(strvec_has(&n.images, "vip"));
	assert_int_equal(n.paths.count, 2);
	assert_true(strvec_has(&n.paths, "/var/log/vip"));
	assert_true(strvec_has(&n.paths, "/run/resolv.conf"));
	node_needs_clear(&n);
}

static void a_peer_follows_a_move_without_restarting_etcd(void **)
{
	STR_COPY(p.name, "m1");
	STR_COPY(p.address, "10.0.0.1");
	put(ETCD, ETCD_WITH("\n   - ", "\n   - ", ",m2=https://10.0.0.2:2380"));
	word_map_add(&a.moved, "", "10.0.0.2", "10.0.0.8");
	assert_int_equal(node_adapt_peers(&a, &p, &e), 0);
	ASSERT_HAS("/etc/peers", "10.0.0.1 10.0.0.8");
	assert_string_equal(RESULT(ETCD)->data, SAVED(ETCD)->data);
	assert_int_equal(p.files.count, m1.files.count);
}

static void add_api_flag(const char *flag)
{
	buf_printf(&node_profile_file(&p.files, API)->data, "   - %s\n", flag);
}

static void a_rehearsal_refers_only_to_itself(void **)
{
	put(DISTRO_MANIFESTS "kube-vip.yaml", "spec: {}");
	put("/etc/keys", "{}");
	put("/etc/lifeboat/snapshotd.yml", "dir: /backups");
	ADAPT();
	add_api_flag("--etcd-servers=https://10.0.0.2:2379,https://m3:2379");
	assert_int_equal(node_adapt_rehearsal(&a, &p, &e), 0);
	ASSERT_HAS(API, "--etcd-servers=https://10.0.0.9:2379\n");
	ASSERT_HAS(ADMIN, "server: https://10.0.0.9:6443\n");
	ASSERT_HAS(KUBEADM_DIR "kubelet.conf", "server: https://127.0.0.1:1\n");
	assert_int_equal(RESULT(DISTRO_MANIFESTS "kube-vip.yaml")->len, 0);
	assert_false(node_inspect_has(&p.files, "/etc/lifeboat"));
}

static void a_rehearsal_refuses_what_needs_other_hosts(void **)
{
	static const struct { const char *flag, *keys; int result; } cases[] = {
		{ "--cloud-provider=external", "{}", 0 },
		{ "--audit-webhook-mode=batch", "{}", 0 },
		{ "--cloud-provider=aws", "{}", -1 },
		{ "--audit-webhook-mode=blocking-strict", "{}", -1 },
		{ "--etcd-servers-overrides=/events#https://e:1", "{}", -1 },
		{ "--v=1", "resources: [{providers: [{}, {kms: {}}]}]", -1 },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		put("/etc/keys", cases[i].keys);
		ADAPT();
		add_api_flag(cases[i].flag);
		assert_int_equal(node_adapt_rehearsal(&a, &p, &e),
		                 cases[i].result);
		assert_true(cases[i].result == 0 || e.kind == ERR_REFUSED);
	}
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(substitutes_but_keeps_the_token_issuer),
		TEST(a_copy_still_refers_to_its_source),
		TEST(a_copy_does_not_impersonate_its_source),
		TEST(etcd_never_starts_an_empty_cluster),
		TEST(renews_expired_certificates_but_no_ca),
		TEST(sets_the_endpoint_and_the_shared_keys),
		TEST(refuses_an_external_ca_or_etcd),
		TEST(a_peer_follows_a_move_without_restarting_etcd),
		TEST(lists_what_the_host_must_provide),
		TEST(a_rehearsal_refers_only_to_itself),
		TEST(a_rehearsal_refuses_what_needs_other_hosts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
