/* up_test.c - the final report of `cluster up`. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "provision/cmd/up.h"
#include "tests/unit/support/tempdir.h"

/* Call up_report(), and capture its standard output in `out`. */
static int report(const struct rollout *r, char out[1024], struct err *e)
{
	int kept = dup(1), rc;
	FILE *f;
	size_t n;

	(void)fflush(stdout);
	assert_non_null(freopen(tempdir_path("out"), "w", stdout));
	rc = up_report(r, e);
	(void)fflush(stdout);
	(void)dup2(kept, 1);
	(void)close(kept);
	f = fopen(tempdir_path("out"), "r");
	assert_non_null(f);
	n = fread(out, 1, 1023, f);
	out[n] = '\0';
	assert_int_equal(fclose(f), 0);
	return rc;
}

static void the_report_matches_the_outcome(void **)
{
	const struct config_node node = { .roles = CONFIG_ETCD };
	struct fleet_host hosts[2] = {
		{ .node = &node, .up = true }, { .node = &node, .up = true },
	};
	struct session session = { .fleet = { .hosts = hosts, .count = 2 } };
	struct rollout r = { .session = &session };
	struct err e = ERR_INIT;
	char out[1024];

	assert_int_equal(report(&r, out, &e), 0);
	assert_string_equal(out,
	                    "the cluster is up to date; nothing was changed\n");
	r.changed = 1;
	assert_int_equal(report(&r, out, &e), 0);
	assert_string_equal(out, "the cluster is up\n");
	session.events.json = true;
	assert_int_equal(report(&r, out, &e), 0);
	assert_non_null(strstr(out, "\"done\""));
	r.no_place = true;
	assert_int_equal(report(&r, out, &e), -1);
	assert_string_equal(ERR_TEXT(&e),
	                    "the cluster is running, but no node can "
	                    "start pods\nhint: run 'lifeboat cluster status' "
	                    "for details");
	/* An unreachable host lacks the changes. */
	hosts[1].up = false;
	assert_int_equal(report(&r, out, &e), -1);
	assert_string_equal(out, "");
	assert_int_equal(e.kind, ERR_REMOTE);
	assert_memory_equal(ERR_TEXT(&e), "1 of 2 hosts could not be reached",
	                    33);
}

static void a_missing_pod_network_gets_a_hint(void **)
{
	struct session session = { .file = "some/cluster.yml" };
	struct rollout r = { .session = &session, .wants_network = true };
	struct err e = ERR_INIT;
	char out[1024];

	assert_int_equal(
		yaml_parse(&session.c.file, "cluster.yml", "{}", 2, &e), 0);
	assert_int_equal(report(&r, out, &e), 0);
	yaml_free(session.c.file);
	assert_non_null(strstr(out, "\n  kubectl --kubeconfig "
	                       "some/kube_config_cluster.yml apply -f FILE\n"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_report_matches_the_outcome),
		cmocka_unit_test(a_missing_pod_network_gets_a_hint),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
