/* node_patch_test.c - tests of the patch for labels and taints. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "cluster/kube/node_patch.h"
#include "tests/unit/support/tempname.h"

static char path[64];

static int set_up(void **)
{
	int fd;

	tempname(path, sizeof(path), "node_patch");
	fd = mkstemp(path);
	return fd < 0 ? -1 : close(fd);
}

static int tear_down(void **)
{
	return unlink(path);
}

/* Check the patch for a worker that has the settings `own` in cluster.yml and
 * the Node object `is`. `want` is "" if no patch is expected. */
static void expect(const char *own, const char *is, const char *want)
{
	struct config c = CONFIG_INIT;
	struct diag n = DIAG_INIT;
	struct buf out = BUF_INIT(BUF_MAX_TEXT);
	struct json *node = NULL;
	struct err e = ERR_INIT;
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	(void)fprintf(f, "nodes:\n- address: 10.0.0.1\n  user: u\n"
	              "  role: [worker]\n%s", own);
	assert_int_equal(fclose(f), 0);
	if (config_read(&c, path, &n, &e) < 0 ||
	    json_parse(&node, is, strlen(is), BUF_MAX_TEXT, &e) < 0)
		fail_msg("%s", e.text);
	if (node_patch(&c, &c.nodes[0], ENGINE_RKE, node, &out))
		assert_string_equal(out.data, want);
	else
		assert_string_equal("", want);
	json_free(node);
	buf_close(&out);
	diag_clear(&n);
	config_clear(&c);
}

#define ROLE "\"node-role.kubernetes.io/worker\":\"true\""
#define ADDRESSES "\"rke.cattle.io/external-ip\":\"10.0.0.1\"," \
	"\"rke.cattle.io/internal-ip\":\"10.0.0.1\""
#define NODE(labels, notes, taints) "{\"metadata\":{\"labels\":{" ROLE labels \
	"},\"annotations\":{" ADDRESSES notes "}},\"spec\":{\"taints\":[" \
	taints "]}}"
#define PATCH(labels, notes, taints) "{\"metadata\":{\"labels\":{" labels \
	"},\"annotations\":{" notes "}},\"spec\":{\"taints\":[" taints "]}}"
#define TAINT(key) "{\"key\":\"" key "\",\"value\":\"yes\"," \
	"\"effect\":\"NoSchedule\"}"

static void missing_entries_are_added(void **)
{
	expect("", "{}", PATCH(ROLE, ADDRESSES, ""));
	expect("", NODE("", "", ""), "");
	expect("  labels: {disk: fast, zone: a}\n"
	       "  taints: [{key: gpu, value: yes, effect: NoSchedule}]\n",
	       NODE(",\"zone\":\"b\"", "", TAINT("other")),
	       PATCH("\"disk\":\"fast\",\"zone\":\"a\"",
	             "\"lifeboat.labels\":\"disk,zone\","
	             "\"lifeboat.taints\":\"gpu:NoSchedule\"",
	             TAINT("other") "," TAINT("gpu")));
}

static void dropped_entries_are_removed(void **)
{
	static const char before[] = NODE(
		",\"disk\":\"fast\",\"zone\":\"a\",\"mine\":\"1\"",
		",\"lifeboat.labels\":\"disk,zone\","
		"\"lifeboat.taints\":\"gpu:NoSchedule\"",
		TAINT("gpu") "," TAINT("mine"));

	expect("  labels: {disk: fast, zone: a}\n"
	       "  taints: [{key: gpu, value: yes, effect: NoSchedule}]\n",
	       before, "");
	expect("  labels: {zone: a}\n", before,
	       PATCH("\"disk\":null", "\"lifeboat.labels\":\"zone\","
	             "\"lifeboat.taints\":null", TAINT("mine")));
	expect("", before,
	       PATCH("\"disk\":null,\"zone\":null", "\"lifeboat.labels\":null,"
	             "\"lifeboat.taints\":null", TAINT("mine")));
}

static void a_taint_gets_its_new_value(void **)
{
	static const char before[] = NODE(
		"", ",\"lifeboat.taints\":\"gpu:NoSchedule\"",
		"{\"key\":\"gpu\",\"value\":\"no\",\"effect\":\"NoSchedule\"}");

	expect("  taints: [{key: gpu, value: yes, effect: NoSchedule}]\n",
	       before, PATCH("", "", TAINT("gpu")));
	expect("  taints: [{key: gpu, effect: NoSchedule}]\n", before, "");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(missing_entries_are_added),
		cmocka_unit_test(dropped_entries_are_removed),
		cmocka_unit_test(a_taint_gets_its_new_value),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
