/* plan_inspect_files_test.c - matching the files of --running to nodes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <cmocka.h>

#include "provision/cmd/plan_inspect_files.h"
#include "tests/unit/support/tempdir.h"

static struct config_node nodes[] = {
	{ .address = "10.0.0.1", .internal = "10.0.0.1", .name = "m1" },
	{ .address = "10.0.0.2", .internal = "10.1.0.2", .name = "w1" },
};
static const struct config config = { .nodes = nodes, .count = 2 };

/* Write `docker inspect` output with one container. */
static void write_file(const char *name, const char *container,
                       const char *argument)
{
	FILE *f = fopen(tempdir_path(name), "w");

	assert_non_null(f);
	assert_true(fprintf(f, "[{\"Name\": \"/%s\", \"Config\": {\"Cmd\": "
	                    "[\"%s\"]}}]", container, argument) > 0);
	assert_int_equal(fclose(f), 0);
}

/* Check the file assigned to each of the two nodes; "" means none. */
static void expect(const char *list, const char *first, const char *second)
{
	const char *const want[] = { first, second };
	struct plan_host *hosts = NULL;
	struct err e = ERR_INIT;

	if (plan_inspect_files_read(list, &config, &hosts, &e) < 0)
		fail_msg("%s", e.text);
	for (int i = 0; i < 2; i++)
		assert_string_equal(hosts[i].file == NULL ? ""
		                    : strrchr(hosts[i].file, '/') + 1, want[i]);
	plan_inspect_files_clear(hosts, &config);
}

static void expect_error(const char *list, enum err_kind kind, const char *text)
{
	struct plan_host *hosts = NULL;
	struct err e = ERR_INIT;

	assert_int_equal(plan_inspect_files_read(list, &config, &hosts, &e),
	                 -1);
	assert_int_equal(e.kind, kind);
	if (strstr(ERR_TEXT(&e), text) == NULL)
		fail_msg("'%s' instead of '%s'", e.text, text);
	plan_inspect_files_clear(hosts, &config);
}

static void a_file_identifies_its_node(void **)
{
	char list[300];

	write_file("a.json", "kubelet", "--hostname-override=W1");
	write_file("b.json", "etcd",
	           "--initial-advertise-peer-urls=https://10.0.0.1:2380");
	write_file("c.json", "other", "x");
	(void)snprintf(list, sizeof(list), "%s/a.json,%s/b.json", tempdir,
	               tempdir);
	expect(list, "b.json", "a.json");
	/* An explicit address takes precedence. */
	(void)snprintf(list, sizeof(list), "10.0.0.1=%s/a.json", tempdir);
	expect(list, "a.json", "");
	(void)snprintf(list, sizeof(list), "%s/c.json", tempdir);
	expect_error(list, ERR_USAGE, "cannot determine which node '");
	(void)snprintf(list, sizeof(list), "%s/a.json,w1=%s/c.json", tempdir,
	               tempdir);
	expect_error(list, ERR_USAGE, "both describe the node 10.0.0.2");
}

static void all_json_files_of_a_dir_are_read(void **)
{
	assert_int_equal(mkdir(tempdir_path("empty"), 0700), 0);
	expect_error(tempdir_path("empty"), ERR_MISSING,
	             "contains no .json files");
	assert_int_equal(mkdir(tempdir_path("all"), 0700), 0);
	write_file("all/1.json", "kubelet", "--node-ip=10.1.0.2");
	write_file("all/2.json", "kube-apiserver",
	           "--advertise-address=10.0.0.1");
	write_file("all/readme", "kubelet", "--node-ip=10.1.0.2");
	expect(tempdir_path("all"), "2.json", "1.json");
	expect_error(",", ERR_USAGE, "--running requires a file");
}

static void the_first_host_with_a_component_is_used(void **)
{
	struct observed_container parts[K8S_RELEASE_PARTS];
	struct plan_host *hosts = NULL;
	struct err e = ERR_INIT;
	char list[300];

	write_file("m.json", "kubelet", "--hostname-override=m1");
	write_file("w.json", "kubelet", "--hostname-override=w1");
	(void)snprintf(list, sizeof(list), "%s/w.json,%s/m.json", tempdir,
	               tempdir);
	assert_int_equal(plan_inspect_files_read(list, &config, &hosts, &e), 0);
	assert_int_equal(plan_inspect_files_parts(hosts, &config, parts), 1);
	assert_string_equal(parts[0].args.list[0], "--hostname-override=m1");
	plan_inspect_files_clear(hosts, &config);
	assert_int_equal(plan_inspect_files_parts(NULL, &config, parts), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_file_identifies_its_node),
		cmocka_unit_test(all_json_files_of_a_dir_are_read),
		cmocka_unit_test(the_first_host_with_a_component_is_used),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
