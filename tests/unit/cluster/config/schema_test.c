/* schema_test.c - tests of key lookup in the cluster.yml schema. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "cluster/config/schema.h"
#include "util/base/macro.h"

static void keys_have_their_types(void **)
{
	static const struct {
		const char *map, *key;
		enum schema_kind kind;
		const char *to;
	} t[] = {
		{ "cluster", "nodes", SCHEMA_MAPS, "node" },
		{ "cluster", "services", SCHEMA_MAP, "services" },
		{ "cluster", "cri_dockerd_stream_server_port", SCHEMA_TEXT,
		  "" },
		{ "node", "role", SCHEMA_TEXTS, "" },
		{ "node", "labels", SCHEMA_PAIRS, "" },
		{ "services", "kube-api", SCHEMA_MAP, "kube_api" },
		{ "etcd", "uid", SCHEMA_NUMBER, "" },
		{ "etcd", "snapshot", SCHEMA_BOOL, "" },
		{ "encryption", "custom_config", SCHEMA_ANY, "" },
		{ "vsphere", "virtual_center", SCHEMA_NAMED, "vsphere_center" },
	};
	struct schema_key k;

	for (size_t i = 0; i < COUNT(t); i++) {
		assert_true(schema_find(t[i].map, t[i].key, &k));
		assert_int_equal(k.kind, t[i].kind);
		assert_string_equal(k.map, t[i].to);
	}
	assert_false(schema_find("cluster", "node", &k));
	assert_false(schema_find("cluster", "", &k));
	assert_false(schema_find("cluster", "nodes[]", &k));
	assert_false(schema_find("none", "nodes", &k));
}

static void misspelt_keys_get_a_suggestion(void **)
{
	char near[64] = "";

	assert_true(schema_nearest("services", "kube_api", near));
	assert_string_equal(near, "kube-api");
	assert_true(schema_nearest("backup", "s3_backup_config", near));
	assert_string_equal(near, "s3backupconfig");
	assert_true(schema_nearest("drain", "ignore_daemon_sets", near));
	assert_string_equal(near, "ignore_daemonsets");
	assert_false(schema_nearest("cluster", "provider", near));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(keys_have_their_types),
		cmocka_unit_test(misspelt_keys_get_a_suggestion),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
