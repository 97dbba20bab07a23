/* install_profile_test.c - tests for creating and updating a profile. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "cluster/certs/cert.h"
#include "cluster/unmanaged/profile_hosts.h"
#include "snapshotd/install/install_profile.h"
#include "tests/unit/support/tempdir.h"
#include "util/files/atomic_file.h"
#include "util/formats/jsonout.h"

static struct cert_pair cas[2] = { CERT_PAIR_INIT, CERT_PAIR_INIT };
static char hashes[2][CERT_PEM_HASH];
static struct err e;

static void write_file(const char *path, const char *text)
{
	AUTO(buf_close) struct buf b = BUF_INIT(BUF_MAX_TEXT);

	buf_puts(&b, text);
	assert_int_equal(atomic_file_save(path, &b, 0600, true, &e), 0);
}

static int set_up(void **state)
{
	const struct cert_spec spec = {
		.name = "ca", .authority = true, .key = CERT_ECDSA_P256,
		.from = 1, .until = 2000000000,
	};

	if (tempdir_make(state) < 0 || chdir(tempdir) < 0 || clearenv() != 0 ||
	    setenv("HOME", tempdir, 1) < 0 || setenv("KUBECONFIG", "k", 1) < 0)
		return -1;
	for (size_t i = 0; i < COUNT(cas); i++) {
		cert_pair_clear(&cas[i]);
		assert_int_equal(cert_issue(&spec, NULL, &cas[i], &e), 0);
		assert_true(cert_pem_key_hash(cas[i].cert.data, cas[i].cert.len,
		                              hashes[i]));
		write_file(i == 0 ? "a.crt" : "b.crt", cas[i].cert.data);
	}
	write_file("k", "current-context: b\nusers: [{name: u, user: {}}]\n"
		"contexts:\n- {name: b, context: {cluster: b, user: u}}\n"
		"- {name: a, context: {cluster: a, user: u}}\nclusters:\n"
		"- {name: a, cluster: {server: 'https://a', "
		"certificate-authority: a.crt}}\n"
		"- {name: b, cluster: {server: 'https://b', "
		"certificate-authority: b.crt}}\n");
	profile_choice = (struct profile_choice){ .is_enabled = true };
	return 0;
}

static void install(const char *hosts, size_t ca, const char *key)
{
	char ssh[64], key_file[64];
	struct cli cli = { .n_words = 0 };
	struct install_input in = INSTALL_INPUT_INIT;
	const struct install_flags f = {
		.settings.cli = &cli, .ssh = ssh, .key_file = key_file,
	};

	STR_COPY(ssh, hosts);
	STR_COPY(key_file, key);
	write_file(key, "a key");
	strvec_set(&in.request.destination, "url", "s3://backups/prod/");
	strvec_set(&in.request.destination, "endpoint", "minio:9000");
	strvec_set(&in.request.destination, "machine_role", "true");
	buf_printf(&in.request.signers, "ed25519:%s", key);
	install_profile_save(&in, &f, hashes[ca]);
	install_input_clear(&in);
}

static void expect_hosts(const char *name, const char *hosts)
{
	AUTO(profile_clear) struct profile p;

	assert_int_equal(profile_read(&p, name, &e), 0);
	assert_string_equal(p.hosts, hosts);
}

static void each_cluster_gets_a_profile_with_its_own_context(void **)
{
	AUTO(profile_clear) struct profile a, b;
	char usual[PROFILE_NAME];

	install("a1,a2", 0, "a.key");
	install("b1", 1, "b.key");
	assert_int_equal(profile_read(&a, "prod", &e), 0);
	assert_int_equal(profile_read(&b, "prod-2", &e), 0);
	assert_string_equal(a.context, "a");
	assert_string_equal(b.context, "b");
	assert_string_equal(a.kubeconfig, tempdir_path("k"));
	assert_string_equal(a.identity, tempdir_path("a.key"));
	assert_string_equal(profile_destination(&a)->endpoint, "minio:9000");
	assert_false(profile_destination(&a)->machine_role);
	assert_int_equal(profile_default(usual, &e), 0);
	assert_string_equal(usual, "prod");
}

static void another_installation_keeps_hosts_and_keys(void **)
{
	AUTO(profile_clear) struct profile p;

	install("a1,a2", 0, "old.key");
	install("a2", 0, "new.key");
	assert_int_equal(profile_read(&p, "prod", &e), 0);
	assert_string_equal(p.hosts, "a1,a2");
	assert_non_null(strstr(p.identity, "/old.key,/"));
	assert_string_equal(p.signers, "ed25519:new.key");
	assert_int_equal(p.destinations.count, 1);
	install("a2,a3", 0, "new.key");
	expect_hosts("prod", "a2,a3");
}

static void nothing_is_written_if_profiles_are_off(void **)
{
	profile_choice.is_enabled = false;
	install("a1", 0, "a.key");
	assert_int_equal(access(".config", F_OK), -1);
}

static struct json *survey(const char *role, size_t ca)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 0);
	struct json *out;

	jsonout_object(&o, NULL);
	jsonout_raw(&o, role, "{}");
	jsonout_str(&o, "clusterCa", cas[ca].cert.data);
	jsonout_raw(&o, "record", "{\"oldEndpoint\": \"https://a\", "
	            "\"endpoint\": \"https://new\"}");
	jsonout_end(&o);
	assert_int_equal(json_parse_buf(&out, &text, &e), 0);
	return out;
}

static void new_hosts_reach_only_the_profile_with_their_ca(void **)
{
	struct json *surveys[] = { survey("etcd", 1), survey("kubelet", 1) };
	struct session s = { .c.count = COUNT(surveys) };
	const struct unmanaged u = { .session = &s, .check.surveys = surveys };
	AUTO(profile_clear) struct profile a, b;

	install("a1", 0, "a.key");
	install("b1", 1, "b.key");
	assert_int_equal(profile_read(&a, "prod", &e), 0);
	profile_choice.used = &a;
	profile_hosts_update(&u, "root@new1,worker");
	expect_hosts("prod", "a1");
	assert_int_equal(profile_read(&b, "prod-2", &e), 0);
	assert_string_equal(b.hosts, "root@new1");
	assert_string_equal(b.api_server, "https://new");
	profile_choice.used = NULL;
	json_free(surveys[0]);
	json_free(surveys[1]);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tempdir_remove)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(each_cluster_gets_a_profile_with_its_own_context),
		TEST(another_installation_keeps_hosts_and_keys),
		TEST(nothing_is_written_if_profiles_are_off),
		TEST(new_hosts_reach_only_the_profile_with_their_ca),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
