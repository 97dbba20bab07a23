/* object_store_test.c - tests of s3backupconfig and its overrides. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "cluster/config/object_store.h"
#include "cluster/config/schema.h"
#include "cluster/plan/s3_flags.h"

static void read_config(struct config *c, const char *text)
{
	struct err e = ERR_INIT;

	*c = (struct config)CONFIG_INIT;
	if (yaml_parse(&c->file, "x.yml", text, strlen(text), &e) < 0)
		fail_msg("%s", e.text);
}

#define S3 "services: {etcd: {backup_config: {s3backupconfig: " \
	"{bucket_name: b, region: eu, access_key: k, machine_role: yes}}}}"

static void options_override_the_file(void **)
{
	char other[] = "other", empty[] = "";
	const struct s3_flags f = { .bucket_name = other, .region = empty };
	struct object_store s;
	struct err e = ERR_INIT;
	struct config c;

	read_config(&c, S3);
	s = object_store_of(&c);
	assert_string_equal(s.bucket_name, "b");
	assert_string_equal(s.endpoint, "");
	assert_true(s.machine_role);
	assert_int_equal(s3_flags_apply(&f, &c, &e), 0);
	s = object_store_of(&c);
	assert_string_equal(s.bucket_name, "other");
	assert_string_equal(s.region, "eu");
	assert_string_equal(s.access_key, "k");
	assert_true(s.machine_role);
	config_clear(&c);
}

static void a_missing_bucket_is_rejected(void **)
{
	const struct s3_flags f = { .on = true };
	struct err e = ERR_INIT;
	struct config c;

	read_config(&c, "a: b");
	assert_int_equal(s3_flags_apply(&f, &c, &e), -1);
	assert_string_equal(ERR_TEXT(&e), "--s3 needs --bucket-name, or "
	                    "s3backupconfig in cluster.yml");
	config_clear(&c);
}

static void the_cluster_yml_may_have_each_key(void **)
{
	struct schema_key key;

#define X(name) assert_true(schema_find("s3", #name, &key)); \
	assert_int_equal(key.kind, SCHEMA_TEXT);
	OBJECT_STORE_TEXTS(X)
#undef X
#define X(name) assert_true(schema_find("s3", #name, &key)); \
	assert_int_equal(key.kind, SCHEMA_BOOL);
	OBJECT_STORE_SWITCHES(X)
#undef X
	assert_false(schema_find("s3", "", &key));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(options_override_the_file),
		cmocka_unit_test(a_missing_bucket_is_rejected),
		cmocka_unit_test(the_cluster_yml_may_have_each_key),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
