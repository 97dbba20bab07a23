/* node_merge_test.c - what older node files may replace, and what is shown. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "backup/source/location.h"
#include "cluster/rebuild/node_merge.h"
#include "db/distro/distro.h"
#include "util/base/base64.h"

#define API DISTRO_MANIFESTS "kube-apiserver.yaml"
#define ADMIN KUBEADM_DIR "admin.conf"
#define SERVER KUBEADM_PKI "apiserver"
#define POD(version, flag) "spec: {containers: [{name: kube-apiserver, " \
	"image: 'api:" version "', command: [api, " flag "]}]}"
#define ENCRYPTS POD("v1.33.4", "--encryption-provider-config=/keys")
#define KEYS(resources, providers) \
	"resources: [{resources: [" resources "], providers: [" providers "]}]"
#define KEY(name, letter) "{aescbc: {keys: [{name: " name ", secret: " letter \
	"AAAAAAAAAAAAAAAAAAAAA==}]}},"
#define BOTH KEY("one", "A") KEY("two", "B")

enum { NOW = 1700000000 };

static struct node_tar earlier, later;
static struct strvec notes;
static struct err e;

static void put(struct node_tar *t, const char *path, const char *text)
{
	assert_int_equal(node_tar_put(t, path, 0600, text, strlen(text), &e),
	                 0);
}

static int merge(bool with_data)
{
	return node_merge_run(&earlier, &later, with_data, NOW, &notes, &e);
}

static bool stays(const char *path)
{
	return strcmp(node_profile_text(&earlier, path)->data,
	              node_profile_text(&later, path)->data) == 0;
}

static int tear_down(void **)
{
	node_tar_clear(&earlier);
	node_tar_clear(&later);
	strvec_clear(&notes);
	return 0;
}

static void no_usable_key_is_removed(void **)
{
	static const struct {
		const char *text;
		bool stays;
	} cases[] = {
		{ KEYS("secrets", KEY("two", "B")), false },
		{ KEYS("secrets", BOTH KEY("long", "CC")), false },
		{ "resources: [", false },
		{ "resources: [a, {resources: [[]], providers: [b]}]", false },
		{ KEYS("secrets", KEY("new", "C") BOTH), true },
		{ KEYS("secrets", KEY("one", "C")), true },
		{ KEYS("secrets", "{identity: {}}," BOTH), true },
		{ KEYS("secrets, configmaps", BOTH), true },
	};

	put(&earlier, API, ENCRYPTS);
	for (size_t i = 0; i < 2 * COUNT(cases); i++) {
		put(&later, API, i % 2 ? ENCRYPTS : "broken: [");
		put(&earlier, "/keys", KEYS("secrets", BOTH));
		put(&later, "/keys", cases[i / 2].text);
		assert_int_equal(merge(false), 0);
		assert_int_equal(stays("/keys"), cases[i / 2].stays);
	}
	put(&earlier, API, POD("v1.33.4", "--v=1"));
	assert_int_equal(merge(false), -1);
	assert_int_equal(merge(true), 0);
}

static void keys_that_need_other_files_are_reported(void **)
{
	put(&earlier, API, ENCRYPTS);
	put(&earlier, "/keys", KEYS("secrets", BOTH));
	put(&later, "/keys", KEYS("secrets", "{kms: {name: k}}," BOTH));
	assert_int_equal(merge(false), -1);
	assert_int_equal(merge(true), 0);
	assert_false(stays("/keys"));
	put(&later, "/keys", KEYS("secrets", KEY("one", "A")));
	assert_int_equal(merge(false), 0);
	assert_int_equal(notes.count, 0);
	put(&later, "/keys", KEYS("secrets", KEY("two", "B")));
	assert_int_equal(merge(false), 0);
	assert_int_equal(notes.count, 1);
}

static void a_later_file_keeps_its_permissions(void **)
{
	put(&later, "/oidc.crt", "-----BEGIN");
	later.list->mode = 0644;
	later.list->uid = 7;
	assert_int_equal(merge(true), 0);
	assert_int_equal(earlier.list->mode, 0644);
	assert_int_equal(earlier.list->uid, 7);
}

static void put_pair(struct node_tar *t, const char *path, int64_t until)
{
	AUTO(cert_pair_clear) struct cert_pair p = CERT_PAIR_INIT;
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	const struct cert_spec spec = {
		.name = "a", .key = CERT_ECDSA_P256, .from = 1, .until = until,
	};

	assert_int_equal(cert_issue(&spec, NULL, &p, &e), 0);
	put(t, path, p.cert.data);
	put(t, SERVER ".key", p.key.data);
	buf_puts(&text, "contexts: [{name: a, context: {user: b}}]\n"
	         "current-context: a\nusers:\n"
	         "- {name: other, user: {client-certificate-data: AAAA}}\n"
	         "- name: b\n  user:\n    client-certificate-data: ");
	base64_encode(&text, p.cert.data, p.cert.len, false);
	put(t, ADMIN, text.data);
}

static void a_valid_certificate_stays_with_its_key(void **)
{
	static const struct {
		int earlier, later;
		bool with_data, stays;
	} cases[] = {
		{ -9, 9, false, true }, { 9, -9, false, false },
		{ 5, 9, false, false }, { 5, 9, true, true },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		put_pair(&earlier, SERVER ".crt", NOW + cases[i].earlier);
		put_pair(&later, SERVER ".crt", NOW + cases[i].later);
		assert_int_equal(merge(cases[i].with_data), 0);
		assert_int_equal(stays(SERVER ".crt"), cases[i].stays);
		assert_int_equal(stays(SERVER ".key"), cases[i].stays);
		assert_int_equal(stays(ADMIN), cases[i].stays);
	}
}

static void another_version_or_ca_is_refused(void **)
{
	put(&earlier, API, POD("v1.33.4", "a"));
	put(&later, API, POD("v1.34.3", "a"));
	assert_int_equal(merge(false), -1);
	assert_int_equal(merge(true), 0);
	put(&later, API, POD("v1.33.5", "a"));
	put_pair(&earlier, KUBEADM_PKI "ca.crt", NOW + 9);
	put(&later, KUBEADM_PKI "ca.crt", "damaged");
	assert_int_equal(merge(false), 0);
	put_pair(&later, KUBEADM_PKI "ca.crt", NOW + 9);
	assert_int_equal(merge(false), -1);
}

static void the_daemon_keeps_its_credentials(void **)
{
	put(&earlier, "/etc/s3", "revoked");
	put(&later, "/etc/s3", "current");
	put(&later, LOCATION_CONFIG, "credentials_file: /etc/s3\n");
	assert_int_equal(merge(false), 0);
	assert_true(stays("/etc/s3") && stays(LOCATION_CONFIG));
}

static void differences_have_no_secrets(void **)
{
	put(&earlier, API, "");
	put(&later, API, "- --v=1\nimage: a:1\n- --token=SECRET\n- SECRET\n"
	    "value: SECRET\n\"value\": \"SECRET\"\n# password: SECRET\n"
	    "- {name: a, value: SECRET}\n- --token=\"SECRET\"\npassword: SECRET"
	    "\nKUBELET_ARGS=\"--a --token=SECRET\"\nPROXY=SECRET\n");
	assert_int_equal(node_merge_diff(later.list, earlier.list, &notes, &e),
	                 0);
	assert_int_equal(notes.count, 12);
	assert_non_null(strstr(notes.list[0], "- --v=1"));
	assert_non_null(strstr(notes.list[1], "image: a:1"));
	assert_string_equal(notes.list[10],
	                    "  - KUBELET_ARGS=\"--a --token[hidden]");
	for (size_t i = 0; i < notes.count; i++)
		assert_null(strstr(notes.list[i], "SECRET"));
}

static void only_readers_restart(void **)
{
	static const struct {
		const char *path;
		unsigned readers;
	} cases[] = {
		{ "/keys", NODE_COMPONENTS_API }, { API, NODE_COMPONENTS_API },
		{ DISTRO_MANIFESTS "etcd.yaml.bak", NODE_COMPONENTS_ETCD },
		{ NODE_INSPECT_KUBELET_CONFIG, NODE_COMPONENTS_KUBELET },
		{ DISTRO_MANIFESTS "etcd-backup.yaml", 0 }, { ADMIN, 0 },
	};

	put(&later, API, ENCRYPTS);
	for (size_t i = 0; i < COUNT(cases); i++)
		assert_int_equal(node_components_readers(&later, cases[i].path),
		                 cases[i].readers);
}

#define TEST(name) cmocka_unit_test_teardown(name, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(no_usable_key_is_removed),
		TEST(keys_that_need_other_files_are_reported),
		TEST(a_later_file_keeps_its_permissions),
		TEST(a_valid_certificate_stays_with_its_key),
		TEST(another_version_or_ca_is_refused),
		TEST(the_daemon_keeps_its_credentials),
		TEST(differences_have_no_secrets), TEST(only_readers_restart),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
