/* object_test.c - tests reading the metadata of a stored object. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "db/objects/object.h"

#define POD "{\"apiVersion\":\"v1\",\"kind\":\"Pod\","

static void assert_controller(const char *value, size_t len, const char *uid)
{
	struct object_meta meta;
	struct object o;

	object_read(&o, (const unsigned char *)value, len);
	object_meta(&o, &meta);
	assert_string_equal(meta.controller, uid);
}

static void controller_is_found_in_json(void **)
{
	static const char owned[] = POD "\"metadata\":{\"ownerReferences\":["
		"{\"controller\":true,\"uid\":\"a\"},"
		"{\"controller\":false,\"uid\":\"b\"},{\"uid\":\"c\"}]}}";
	static const char bare[] = POD "\"metadata\":{\"uid\":\"a\"}}";

	assert_controller(owned, sizeof(owned) - 1, "a");
	assert_controller(bare, sizeof(bare) - 1, "");
}

static void controller_is_found_in_protobuf(void **)
{
	static const char owned[] = "k8s\0\x0a\x09\x0a\x02v1\x12\x03Pod"
		"\x12\x10\x0a\x0e"
		"\x6a\x05\x22\x01x\x30\x01" "\x6a\x05\x22\x01y\x30\x00";

	assert_controller(owned, sizeof(owned) - 1, "x");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(controller_is_found_in_json),
		cmocka_unit_test(controller_is_found_in_protobuf),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
