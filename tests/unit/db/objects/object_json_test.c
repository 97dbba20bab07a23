/* object_json_test.c - converts Kubernetes' own test objects of every kind from
 * protobuf, and compares the result with their JSON and YAML forms. They come
 * from k8s.io/api 0.32.3 (Apache License 2.0), in Debian's
 * golang-k8s-api-dev. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <archive.h>
#include <archive_entry.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "db/objects/object.h"
#include "util/formats/json.h"
#include "util/formats/protobuf.h"
#include "util/formats/yamlout.h"

static char *slurp(struct archive *a, const struct archive_entry *en,
                   size_t *out_len)
{
	size_t len = (size_t)archive_entry_size((struct archive_entry *)en);
	char *text = malloc(len + 1);

	assert_non_null(text);
	assert_int_equal(archive_read_data(a, text, len), len);
	text[len] = '\0';
	*out_len = len;
	return text;
}

struct upstream { json_t *json; char *yaml; };

static void compare(const struct proto_schema *t, const char *name,
                    const char *data, size_t len,
                    const struct upstream *upstream)
{
	struct buf lost = BUF_INIT(BUF_MAX_TEXT);
	struct object_print p = { .types = t, .secrets = true, .lost = &lost };
	struct buf text = BUF_INIT(BUF_MAX_RPC), yaml = BUF_INIT(BUF_MAX_RPC);
	struct err e = ERR_INIT;
	struct json *parsed = NULL;
	struct object o;
	json_t *j;

	object_read(&o, data, len);
	if (o.form != OBJECT_PROTOBUF)
		fail_msg("%s is none", name);
	if (object_json(&o, &p, &text, &e) < 0)
		fail_msg("%s: %s", name, e.text);
	assert_int_equal(lost.len, 0);
	j = json_loads(text.data, 0, NULL);
	assert_non_null(j);
	if (!json_equal(j, upstream->json))
		fail_msg("%s: %s, not %s", name, text.data,
		         json_dumps(upstream->json, 0));
	assert_int_equal(json_parse(&parsed, text.data, text.len, text.len,
	                            &e), 0);
	yamlout_json(&yaml, parsed, NULL);
	assert_string_equal(yaml.data, upstream->yaml);
	json_free(parsed);
	json_decref(j);
	buf_close(&text);
	buf_close(&yaml);
}

static void objects_are_printed_as_kubernetes_does(void **)
{
	struct archive *a = archive_read_new();
	struct archive_entry *en;
	struct proto_schema t = PROTO_SCHEMA_INIT;
	struct err e = ERR_INIT;
	struct upstream upstream = { .json = NULL };
	size_t seen = 0, len;

	assert_int_equal(proto_schema_open(&t, &e), 0);
	archive_read_support_filter_all(a);
	archive_read_support_format_tar(a);
	assert_int_equal(archive_read_open_filename(
		a, "tests/data/kubernetes-objects.tar.xz", 65536), 0);
	/* These two forms precede the protobuf of each object. */
	while (archive_read_next_header(a, &en) == ARCHIVE_OK) {
		const char *name = archive_entry_pathname(en);
		char *text = slurp(a, en, &len);

		if (strstr(name, ".json") != NULL) {
			json_decref(upstream.json);
			upstream.json = json_loadb(text, len, 0, NULL);
			assert_non_null(upstream.json);
		} else if (strstr(name, ".yaml") != NULL) {
			free(upstream.yaml);
			upstream.yaml = text;
			continue;
		} else {
			compare(&t, name, text, len, &upstream);
			seen++;
		}
		free(text);
	}
	assert_true(seen > 150);
	json_decref(upstream.json);
	free(upstream.yaml);
	archive_read_free(a);
	proto_schema_close(&t);
}

/* A Pod with this in its first container. */
static void check_lost(const struct proto_schema *t, const void *in, size_t len,
                       const char *want)
{
	struct buf lost = BUF_INIT(BUF_MAX_TEXT), text = BUF_INIT(BUF_MAX_TEXT);
	struct buf spec = BUF_INIT(100), pod = BUF_INIT(100);
	struct object_print p = { .types = t, .lost = &lost };
	struct object o = {
		.form = OBJECT_PROTOBUF, .api_version = "v1", .kind = "Pod",
	};
	struct err e = ERR_INIT;

	protobuf_put_bytes(&spec, 2, "", 0);
	protobuf_put_bytes(&spec, 2, in, len);
	protobuf_put_bytes(&pod, 2, spec.data, spec.len);
	o.data = (const unsigned char *)pod.data;
	o.len = pod.len;
	assert_int_equal(object_json(&o, &p, &text, &e), 0);
	assert_string_equal(lost.data == NULL ? "" : lost.data, want);
	buf_close(&lost);
	buf_close(&text);
	buf_close(&spec);
	buf_close(&pod);
}

static void reports_non_empty_unknown_fields(void **)
{
	struct proto_schema t = PROTO_SCHEMA_INIT;
	struct err e = ERR_INIT;

	assert_int_equal(proto_schema_open(&t, &e), 0);
	/* Field 99 as a number, a string and a message; 12 is lifecycle. */
	check_lost(&t, "\x98\x06\x05", 3, "spec.containers[1]: field 99\n");
	check_lost(&t, "\x9a\x06\x01x", 4, "spec.containers[1]: field 99\n");
	check_lost(&t, "\x62\x03\x98\x06\x05", 5,
	           "spec.containers[1].lifecycle: field 99\n");
	check_lost(&t, "\x98\x06\x00", 3, "");
	check_lost(&t, "\x9a\x06\x00", 3, "");
	check_lost(&t, "\x9a\x06\x04\x08\x00\x12\x00", 7, "");
	check_lost(&t, "\x9a\x06\x04\x08\x00\x10\x01", 7,
	           "spec.containers[1]: field 99\n");
	proto_schema_close(&t);
}

static void hides_the_values_of_secrets_stored_as_json(void **)
{
	static const char stored[] =
		"{\"apiVersion\":\"v1\",\"kind\":\"Secret\",\"metadata\":{"
		"\"name\":\"a\",\"finalizers\":[\"x\"],\"annotations\":{"
		"\"kubectl.kubernetes.io/last-applied-configuration\":\"abc\"}"
		"},\"data\":{\"p\":\"c2VzYW1lIQ==\"},"
		"\"stringData\":{\"q\":\"open\"},\"immutable\":true}";
	static const char hidden[] =
		"{\"apiVersion\":\"v1\",\"kind\":\"Secret\",\"metadata\":{"
		"\"name\":\"a\",\"finalizers\":[\"x\"],\"annotations\":{"
		"\"kubectl.kubernetes.io/last-applied-configuration\":"
		"\"(3 bytes)\"}},\"data\":{\"p\":\"(7 bytes)\"},"
		"\"stringData\":{\"q\":\"(4 bytes)\"},\"immutable\":true}";
	struct object o;

	object_read(&o, stored, strlen(stored));
	for (int shown = 0; shown < 2; shown++) {
		struct object_print p = { .secrets = shown };
		struct buf text = BUF_INIT(BUF_MAX_TEXT);
		struct err e = ERR_INIT;
		struct json *j = NULL;

		assert_int_equal(object_json_parse(&o, &p, &j, &e), 0);
		json_print(j, &text, false);
		assert_string_equal(text.data, shown ? stored : hidden);
		json_free(j);
		buf_close(&text);
	}
}

static void omits_only_the_objects_own_managed_fields(void **)
{
	static const char stored[] =
		"{\"apiVersion\":\"v1\",\"kind\":\"Boat\",\"spec\":{"
		"\"managedFields\":[1]},\"metadata\":{\"managedFields\": [{"
		"\"k:{\\\"a\\\":\\\"]\\\"}\":{}}] ,\"name\":\"a\"}}";
	struct object_print p = { .omits_managed_fields = true };
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;
	struct json *j = NULL;
	struct object o;

	for (size_t len = 40; len < strlen(stored); len++) {
		object_read(&o, stored, len);
		assert_int_equal(object_json_parse(&o, &p, &j, &e), -1);
	}
	object_read(&o, stored, strlen(stored));
	assert_int_equal(object_json_parse(&o, &p, &j, &e), 0);
	json_print(j, &text, false);
	assert_string_equal(text.data,
		"{\"apiVersion\":\"v1\",\"kind\":\"Boat\",\"spec\":{"
		"\"managedFields\":[1]},\"metadata\":{\"managedFields\":[],"
		"\"name\":\"a\"}}");
	json_free(j);
	buf_close(&text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(objects_are_printed_as_kubernetes_does),
		cmocka_unit_test(
			reports_non_empty_unknown_fields),
		cmocka_unit_test(hides_the_values_of_secrets_stored_as_json),
		cmocka_unit_test(omits_only_the_objects_own_managed_fields),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
