/* state_nodes_test.c - tests of the node list in the state file. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "cluster/certs/state_nodes.h"
#include "tests/unit/support/tempdir.h"

static void read_list(struct state_nodes *s, const char *text)
{
	struct json *j = NULL;
	struct err e = ERR_INIT;

	assert_int_equal(json_parse(&j, text, strlen(text), 4096, &e), 0);
	assert_int_equal(state_nodes_read(s, j, &e), 0);
	json_free(j);
}

/* Add the nodes of this cluster.yml. Return true if the list changed. */
static bool update(struct state_nodes *s, const char *nodes)
{
	FILE *f = fopen(tempdir_path("cluster.yml"), "w");
	struct config c = CONFIG_INIT;
	struct diag n = DIAG_INIT;
	struct err e = ERR_INIT;
	bool changed = false;

	assert_non_null(f);
	(void)fprintf(f, "nodes:\n%s", nodes);
	(void)fclose(f);
	assert_int_equal(config_read(&c, tempdir_path("cluster.yml"), &n, &e),
	                 0);
	assert_int_equal(state_nodes_update(s, &c, &changed, &e), 0);
	diag_clear(&n);
	config_clear(&c);
	return changed;
}

#define CP "- {address: 10.0.0.11, role: [etcd, controlplane], " \
	"hostname_override: M1}\n"

static void a_removed_node_is_remembered(void **)
{
	struct state_nodes s = STATE_NODES_INIT;
	const struct state_node *n;

	assert_true(update(&s, CP "- {address: 10.0.0.14, port: 2222, "
	                   "user: u, role: [worker]}\n"));
	assert_false(update(&s, CP));
	assert_int_equal(s.count, 2);
	n = state_nodes_find(&s, "10.0.0.14");
	assert_non_null(n);
	assert_string_equal(n->port, "2222");
	assert_string_equal(n->user, "u");
	assert_int_equal(n->roles, CONFIG_WORKER);
	/* The same name with a different address. */
	assert_true(update(&s, "- {address: 10.0.0.12, role: [etcd], "
	                   "hostname_override: m1}\n"));
	assert_int_equal(s.count, 2);
	assert_string_equal(state_nodes_find(&s, "m1")->address, "10.0.0.12");
	assert_false(s.known);
	state_nodes_clear(&s);
}

static void nodes_survive_a_round_trip(void **)
{
	struct state_nodes s = STATE_NODES_INIT, again = STATE_NODES_INIT;
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 0);
	struct err e = ERR_INIT;
	struct json *j = NULL;

	assert_true(update(&s, CP));
	jsonout_object(&o, NULL);
	state_nodes_print(&s, &o);
	jsonout_end(&o);
	assert_int_equal(json_parse(&j, text.data, text.len, 4096, &e), 0);
	assert_int_equal(state_nodes_read(&again, json_member(j, "nodes"), &e),
	                 0);
	assert_true(again.known);
	assert_int_equal(again.count, 1);
	assert_int_equal(again.list[0].roles, CONFIG_ETCD | CONFIG_CONTROL);
	assert_false(update(&again, CP));
	json_free(j);
	buf_close(&text);
	state_nodes_clear(&s);
	state_nodes_clear(&again);
}

/* RKE's state includes its defaults, which do not count as a change. */
static void rke_nodes_are_read(void **)
{
	struct state_nodes s = STATE_NODES_INIT;

	read_list(&s, "[{\"address\":\"10.0.0.11\",\"port\":\"22\","
	          "\"internalAddress\":\"\",\"role\":[\"controlplane\","
	          "\"etcd\"],\"hostnameOverride\":\"M1\",\"user\":\"rke\"},"
	          "{\"role\":null}]");
	assert_int_equal(s.count, 1);
	assert_string_equal(s.list[0].internal, "10.0.0.11");
	assert_false(update(&s, CP));
	assert_string_equal(s.list[0].user, "rke");
	state_nodes_clear(&s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_removed_node_is_remembered),
		cmocka_unit_test(nodes_survive_a_round_trip),
		cmocka_unit_test(rke_nodes_are_read),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
