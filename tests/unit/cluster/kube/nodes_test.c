/* nodes_test.c - tests of matching Node objects to cluster.yml. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "cluster/kube/nodes.h"
#include "tests/unit/support/tempname.h"

#define NODE(name, ip) "{\"metadata\":{\"name\":\"" name "\"}," \
	"\"status\":{\"addresses\":[{\"type\":\"Hostname\"," \
	"\"address\":\"h\"},{\"type\":\"InternalIP\"," \
	"\"address\":\"" ip "\"}]}}"

static char path[64];

static int set_up(void **)
{
	int fd;

	tempname(path, sizeof(path), "nodes");
	fd = mkstemp(path);
	return fd < 0 ? -1 : close(fd);
}

static int tear_down(void **)
{
	return unlink(path);
}

/* Check which objects in `items` are matched to the nodes m1 and m2. */
static void expect(const char *cloud, const char *items, const char *m1,
                   const char *m2)
{
	const char *const want[] = { m1, m2 };
	struct config c = CONFIG_INIT;
	struct diag notes = DIAG_INIT;
	struct nodes n = NODES_INIT;
	struct json *answer = NULL;
	struct err e = ERR_INIT;
	char text[2000];
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	(void)fprintf(f, "nodes:\n- {address: 10.0.0.1, hostname_override: m1, "
	              "user: u, role: [etcd]}\n- {address: 10.0.0.2, "
	              "hostname_override: m2, user: u, role: [worker]}\n"
	              "cloud_provider: {%s}\n", cloud);
	assert_int_equal(fclose(f), 0);
	(void)snprintf(text, sizeof(text), "{\"items\":[%s]}", items);
	if (config_read(&c, path, &notes, &e) < 0 ||
	    json_parse(&answer, text, strlen(text), sizeof(text), &e) < 0 ||
	    nodes_take(&n, answer, &c, &e) < 0)
		fail_msg("%s", e.text);
	for (int i = 0; i < 2; i++) {
		const struct nodes_one *one = nodes_of(&n, &c.nodes[i]);

		assert_string_equal(one == NULL ? "" : one->name, want[i]);
	}
	nodes_clear(&n);
	diag_clear(&notes);
	config_clear(&c);
}

static void nodes_match_by_name(void **)
{
	expect("", NODE("m2", "10.0.0.2") "," NODE("m1", "10.0.0.9"), "m1",
	       "m2");
	/* A renamed node is a different node. */
	expect("", NODE("old", "10.0.0.1"), "", "");
}

/* Otherwise `up` would remove all of them. */
static void cloud_nodes_match_by_address(void **)
{
	expect("name: aws", NODE("ip-2", "10.0.0.2") "," NODE("x", "10.0.0.3")
	       "," NODE("ip-1", "10.0.0.1"), "ip-1", "ip-2");
	expect("name: aws", NODE("ip-1", "10.0.0.1") "," NODE("m1", "10.0.0.1"),
	       "m1", "");
}

/* Kubelets report every pressure condition, whether true or false. */
static void disk_pressure_is_detected(void **)
{
	static const char text[] = "{\"items\":[{\"status\":{\"conditions\":["
		"{\"type\":\"MemoryPressure\",\"status\":\"False\"},"
		"{\"type\":\"DiskPressure\",\"status\":\"True\"},"
		"{\"type\":\"PIDPressure\",\"status\":\"False\"},"
		"{\"type\":\"Ready\",\"status\":\"True\"}]}}]}";
	struct config c = CONFIG_INIT;
	struct nodes n = NODES_INIT;
	struct json *answer = NULL;
	struct err e = ERR_INIT;

	assert_int_equal(yaml_parse(&c.file, "cluster.yml", "{}", 2, &e), 0);
	assert_int_equal(json_parse(&answer, text, strlen(text), sizeof(text),
	                            &e), 0);
	assert_int_equal(nodes_take(&n, answer, &c, &e), 0);
	assert_true(n.list[0].ready);
	assert_string_equal(n.list[0].pressure, "DiskPressure");
	nodes_clear(&n);
	config_clear(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(disk_pressure_is_detected),
		cmocka_unit_test(nodes_match_by_name),
		cmocka_unit_test(cloud_nodes_match_by_address),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
