/* drain_pods_test.c - tests of which pods a drain evicts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "cluster/kube/drain_pods.h"
#include "tests/unit/support/tempdir.h"

#define POD(name, owner, more) \
	"{\"metadata\":{\"namespace\":\"n\",\"name\":\"" name "\"" owner "}" \
	more "}"
#define OWNER(kind) \
	",\"ownerReferences\":[{\"kind\":\"" kind "\",\"controller\":true}]"
#define LOCAL ",\"spec\":{\"volumes\":[{\"name\":\"v\",\"emptyDir\":{}}]}"
#define PHASE(text) ",\"status\":{\"phase\":\"" text "\"}"

static const struct {
	const char *pod;
	bool evicted;
	const char *kept;               /* with the default rules */
} cases[] = {
	{ POD("a", "", ""), true, "n/a without a controller (force)" },
	{ POD("a", OWNER("ReplicaSet"), ""), true, "" },
	{ POD("a", OWNER("ReplicaSet"), LOCAL), true,
	  "n/a with data in an emptyDir (delete_local_data)" },
	{ POD("a", "", LOCAL), true, "n/a without a controller (force); "
	  "n/a with data in an emptyDir (delete_local_data)" },
	{ POD("a", ",\"ownerReferences\":[{\"kind\":\"ReplicaSet\"}]", ""),
	  true,
	  "n/a without a controller (force)" },
	/* Static pods, in the current form and that before Kubernetes 1.17. */
	{ POD("a", OWNER("Node"), LOCAL), false, "" },
	{ POD("a", ",\"annotations\":{\"kubernetes.io/config.mirror\":\"1\"}",
	      LOCAL), false, "" },
	{ POD("a", OWNER("DaemonSet"), LOCAL), false, "" },
	{ POD("a", "", PHASE("Succeeded")), false, "" },
	{ POD("a", "", PHASE("Failed")), false, "" },
	{ POD("a", "", PHASE("Running")), true,
	  "n/a without a controller (force)" },
	{ POD("a", ",\"deletionTimestamp\":\"2024-01-01T00:00:00Z\"", ""), true,
	  "" },
};

static void read_rules(struct drain_pods_rules *r, const char *input)
{
	FILE *f = fopen(tempdir_path("cluster.yml"), "w");
	struct config c = CONFIG_INIT;
	struct diag n = DIAG_INIT;
	struct err e = ERR_INIT;

	assert_non_null(f);
	(void)fprintf(f, "upgrade_strategy: {drain: true%s}\n", input);
	(void)fclose(f);
	assert_int_equal(config_read(&c, tempdir_path("cluster.yml"), &n, &e),
	                 0);
	drain_pods_read(r, &c);
	diag_clear(&n);
	config_clear(&c);
}

static void expect_kept(const char *pods, const struct drain_pods_rules *r,
                        const char *want)
{
	struct buf kept = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;
	struct json *j = NULL;

	if (json_parse(&j, pods, strlen(pods), 1 << 16, &e) < 0)
		fail_msg("%s: %s", pods, e.text);
	drain_pods_kept(j, r, &kept);
	assert_string_equal(kept.data == NULL ? "" : kept.data, want);
	buf_close(&kept);
	json_free(j);
}

static void pods_are_evicted_or_kept(void **)
{
	struct drain_pods_rules r;

	read_rules(&r, "");
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct err e = ERR_INIT;
		struct json *j = NULL;
		char list[600];

		(void)snprintf(list, sizeof(list), "[%s]", cases[i].pod);
		expect_kept(list, &r, cases[i].kept);
		assert_int_equal(json_parse(&j, cases[i].pod,
		                            strlen(cases[i].pod), 4096, &e),
		                 0);
		assert_int_equal(drain_pods_evicts(j, &r), cases[i].evicted);
		/* An implicit drain leaves protected pods running. */
		r.spares = true;
		expect_kept(list, &r, "");
		if (cases[i].kept[0] != '\0')
			assert_false(drain_pods_evicts(j, &r));
		r.spares = false;
		json_free(j);
	}
}

static void rules_come_from_cluster_yml(void **)
{
	static const char all[] = "[" POD("a", "", "") ","
		POD("b", OWNER("Job"), LOCAL) "," POD("c", OWNER("DaemonSet"),
		                                      "") "]";
	struct drain_pods_rules r;

	read_rules(&r, "");
	assert_int_equal(r.grace_s, -1);
	assert_int_equal(r.timeout_s, 120);
	read_rules(&r, ", node_drain_input: {force: true, grace_period: 0, "
	           "timeout: 0}");
	assert_int_equal(r.grace_s, 0);
	assert_int_equal(r.timeout_s, 0);
	expect_kept(all, &r, "n/b with data in an emptyDir "
	            "(delete_local_data)");
	read_rules(&r, ", node_drain_input: {delete_local_data: true}");
	expect_kept(all, &r, "n/a without a controller (force)");
	read_rules(&r, ", node_drain_input: {force: true, delete_local_data: "
	           "true, ignore_daemonsets: false}");
	expect_kept(all, &r, "n/c of a DaemonSet (ignore_daemonsets)");
}

static void long_lists_are_abbreviated(void **)
{
	static const char all[] = "[" POD("a", "", "") "," POD("b", "", "") ","
		POD("c", "", "") "," POD("d", "", "") "," POD("e", "", "") ","
		POD("f", "", "") "]";
	struct drain_pods_rules r;

	read_rules(&r, "");
	expect_kept(all, &r, "n/a, n/b, n/c, n/d and 2 more without a "
	            "controller (force)");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(pods_are_evicted_or_kept),
		cmocka_unit_test(rules_come_from_cluster_yml),
		cmocka_unit_test(long_lists_are_abbreviated),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
