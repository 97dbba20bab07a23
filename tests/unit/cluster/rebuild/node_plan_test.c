/* node_plan_test.c - which node an empty host becomes, and at which address. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "cluster/rebuild/endpoint.h"
#include "cluster/rebuild/node_objects.h"
#include "cluster/rebuild/node_plan.h"

#define AT(address) "{\"address\": \"" address "\", \"prefix\": 24}"
#define HOST(name, addresses) \
	parse("{\"hostname\": \"" name "\", \"addresses\": [" addresses "]}")
#define NODE(n) { .is = { .name = "m" #n, .address = "10.0.0." #n, .peer = { \
	.url = "https://10.0.0." #n ":2380", .host = "10.0.0." #n } } }

static struct node_plan_source m1 = NODE(1), m2 = NODE(2), m3 = NODE(3);
static struct node_plan plans[4];
static struct json *parsed[16];
static size_t parsed_count;
static struct err e;

static const struct json *parse(const char *text)
{
	assert_int_equal(json_parse(&parsed[parsed_count], text, strlen(text),
	                            BUF_MAX_TEXT, &e), 0);
	return parsed[parsed_count++];
}

static int clear(void **)
{
	while (parsed_count > 0)
		json_free(parsed[--parsed_count]);
	return 0;
}

static int plan(const char *addresses, const struct json *const *hosts)
{
	const struct node_plan_source *const sources[] = { &m1, &m2, &m3 };
	size_t n = 0;

	for (; hosts[n] != NULL; n++)
		plans[n] = (struct node_plan){ .host = "h", .facts = hosts[n] };
	node_plan_match(plans, n, sources, 3);
	return node_plan_identify(plans, n, addresses, &e);
}
#define PLAN(addresses, ...) \
	plan(addresses, (const struct json *[]){ __VA_ARGS__, NULL })

static void matches_by_name_then_address_then_order(void **)
{
	assert_int_equal(PLAN(NULL, HOST("a", AT("10.0.0.9")),
	                      HOST("b", AT("10.0.0.2")),
	                      HOST("m3", AT("10.0.0.1")),
	                      HOST("c", AT("10.0.0.3"))), 0);
	assert_ptr_equal(plans[0].from, &m1);
	assert_ptr_equal(plans[1].from, &m2);
	assert_ptr_equal(plans[2].from, &m3);
	assert_string_equal(plans[1].name, "b");
	assert_string_equal(plans[2].peer_url, "https://10.0.0.1:2380");
	assert_false(plans[0].is_copy);
	assert_true(plans[3].is_copy);
}

static void never_guesses_an_address(void **)
{
	const struct json *two = HOST("a", AT("10.1.0.1") "," AT("10.2.0.1"));

	assert_int_equal(PLAN(NULL, two), -1);
	assert_non_null(strstr(ERR_TEXT(&e), "--advertise-addresses"));
	assert_int_equal(PLAN("10.2.0.1", two), 0);
	assert_string_equal(plans[0].address, "10.2.0.1");
	assert_int_equal(PLAN("10.2.0.1,10.3.0.1", two), -1);
	assert_int_equal(PLAN(NULL, HOST("a", AT("10.1.0.1") "," AT("10.0.0.7")
	                                 "," AT("fd00::1"))), 0);
	assert_string_equal(plans[0].address, "10.0.0.7");
	assert_int_equal(PLAN(NULL, HOST("a", AT("fd00::1"))), -1);
}

static void a_resumed_setup_ignores_the_virtual_ip(void **)
{
	assert_int_equal(PLAN(NULL, parse(
		"{\"hostname\": \"a\", \"record\": {\"address\": \"10.0.0.7\"},"
		"\"addresses\": [" AT("10.0.0.100") "," AT("10.0.0.7") "]}")),
		0);
	assert_string_equal(plans[0].address, "10.0.0.7");
}

static void names_must_be_usable_and_distinct(void **)
{
	assert_int_equal(PLAN(NULL, HOST("localhost", AT("10.0.0.1"))), -1);
	assert_int_equal(PLAN(NULL, HOST("a: b", AT("10.0.0.1"))), -1);
	assert_int_equal(PLAN(NULL, HOST("a", AT("10.0.0.1")),
	                      HOST("a", AT("10.0.0.2"))), -1);
	m1.is.overrides_hostname = true;
	assert_int_equal(PLAN(NULL, HOST("localhost", AT("10.0.0.1"))), 0);
	m1.is.overrides_hostname = false;
	assert_string_equal(plans[0].name, "m1");
}

static void parses_an_endpoint(void **)
{
	static const char *const cases[][2] = {
		{ "api", "https://api:6443" }, { "a.b:443", "https://a.b:443" },
		{ "https://10.0.0.1:1", "https://10.0.0.1:1" },
		{ "fd00::1", "https://[fd00::1]:6443" },
		{ "[fd00::1]:7", "https://[fd00::1]:7" },
		{ "" }, { "a:0" }, { "a:65536" }, { "a:1x" }, { "a,b" },
		{ "http://a" }, { "a'" },
	};
	struct url_list_item url;

	for (size_t i = 0; i < COUNT(cases); i++) {
		assert_int_equal(endpoint_parse(&url, cases[i][0], "6443", &e),
		                 cases[i][1] != NULL ? 0 : -1);
		if (cases[i][1] != NULL)
			assert_string_equal(url.url, cases[i][1]);
	}
}

static void a_new_node_inherits_roles_but_no_conditions(void **)
{
	const struct json *node = parse(
		"{\"spec\": {\"taints\": [{\"key\": \"own\"}]}}");
	const struct json *source = parse(
		"{\"metadata\": {\"labels\": {\"" KUBEADM_CONTROL_PLANE "\": "
		"\"\", \"kubernetes.io/hostname\": \"m1\", \"team\": \"a\"}},"
		"\"spec\": {\"taints\": "
		"[{\"key\": \"node.kubernetes.io/unreachable\"}]}}");
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	const struct json *patch;

	node_objects_patch(node, source, &text);
	patch = parse(text.data);
	assert_true(node_objects_is_control_plane(patch));
	assert_int_equal(json_count(json_find(patch, "metadata.labels")), 2);
	assert_int_equal(json_count(json_find(patch, "spec.taints")), 1);
	buf_clear(&text);
	node_objects_patch(node, NULL, &text);
	assert_true(json_is_text(parse(text.data), "spec.taints[1].key",
	                         KUBEADM_CONTROL_PLANE));
	buf_close(&text);
}

#define TEST(name) cmocka_unit_test_teardown(name, clear)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(matches_by_name_then_address_then_order),
		TEST(never_guesses_an_address),
		TEST(a_resumed_setup_ignores_the_virtual_ip),
		TEST(names_must_be_usable_and_distinct),
		TEST(parses_an_endpoint),
		TEST(a_new_node_inherits_roles_but_no_conditions),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
