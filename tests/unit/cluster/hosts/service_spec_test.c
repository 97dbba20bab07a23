/* service_spec_test.c - tests of services on hosts without Docker: their
 * stored definition, systemd unit and static pod. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "cluster/hosts/service_pod.h"
#include "cluster/hosts/service_unit.h"
#include "cluster/plan/drift.h"

static struct err e;
static struct buf text = BUF_INIT(BUF_MAX_TEXT);
static struct service_spec s;

static int clear(void **)
{
	buf_close(&text);
	service_spec_clear(&s);
	return 0;
}

static void begin(const char *name, const char *image, const char *program)
{
	s = (struct service_spec){
		.c = { .name = name, .host_network = true, .runs = true },
		.digest = "d1", .image_id = "i1",
	};
	STR_COPY(s.c.image, image);
	strvec_add(&s.c.entrypoint, "%s", program);
	s.kind = service_spec_kind_of(&s.c);
}

static void begin_daemon(void)
{
	begin("snapshots", DESIRED_OWN_IMAGE, "/usr/bin/lifeboat-snapshotd");
	strvec_add(&s.c.args, "run");
	strvec_add(&s.c.binds, "/srv/a:/opt/a:z");
	strvec_add(&s.c.binds, "/etc/kubernetes:/etc/kubernetes:ro,z");
	s.c.volumes_from = DESIRED_PROGRAMS;
	s.c.confined = true;
}

static void expect_line(const char *line)
{
	char whole[400];

	(void)snprintf(whole, sizeof(whole), "\n%s\n", line);
	if (strstr(text.data, whole) == NULL)
		fail_msg("no line '%s' in:\n%s", line, text.data);
}

/* ---- the definition ---- */

static enum drift_verdict verdict_of(const struct service_spec *stored,
                                     struct service_spec_status status,
                                     const char *digest)
{
	const struct desired d = { .list = { s.c }, .count = 1 };
	struct observed is = OBSERVED_INIT;
	struct drift drift = DRIFT_INIT;
	enum drift_verdict verdict;

	assert_int_equal(service_spec_observe(stored, status, &is, &e), 0);
	assert_int_equal(drift_compare(&d, &is, &drift, &e), 0);
	assert_string_equal(is.list[0].image_id, "i1");
	assert_string_equal(strvec_get(&is.list[0].labels, DESIRED_DIGEST),
	                    digest);
	verdict = drift.list[0].verdict;
	drift_clear(&drift);
	observed_clear(&is);
	return verdict;
}

static void a_stored_service_matches_its_plan(void **)
{
	struct service_spec_status status = { .running = true,
	                                      .enabled = true };
	struct service_spec stored;

	begin_daemon();
	s.c.low_priority = true;
	service_spec_print(&s, &text);
	assert_int_equal(service_spec_parse(&stored, s.c.name, &text, &e), 0);
	assert_true(stored.c.low_priority && stored.c.confined);
	assert_int_equal(verdict_of(&stored, status, "d1"), DRIFT_SAME);
	status.running = false;
	assert_int_equal(verdict_of(&stored, status, "d1"), DRIFT_STOPPED);
	status = (struct service_spec_status){ .running = true,
	                                       .edited = true };
	assert_int_equal(verdict_of(&stored, status, "edited"),
	                 DRIFT_DIFFERENT);
	service_spec_clear(&stored);
}

static void a_truncated_definition_is_rejected(void **)
{
	struct service_spec stored;

	begin_daemon();
	service_spec_print(&s, &text);
	text.len /= 2;
	assert_int_equal(service_spec_parse(&stored, "a", &text, &e), -1);
	assert_int_equal(e.kind, ERR_CORRUPT);
	service_spec_clear(&stored);
}

static void unsupported_settings_and_names_are_refused(void **)
{
	static const char *const names[] = {
		"", "..", "a/b", "a b", "a\nb", "a%n",
		"12345678901234567890123456789012",
	};

	for (size_t i = 0; i < COUNT(names); i++)
		assert_int_equal(service_spec_check_name(names[i], &e), -1);
	assert_int_equal(service_spec_check_name("lifeboat-drill.aB3", &e), 0);
	begin("balancer", "nginx:1", "nginx");
	assert_int_equal(service_spec_check(&s, &e), 0);
	strvec_add(&s.c.binds, "/a:/a");
	assert_int_equal(service_spec_check(&s, &e), -1);
	assert_string_equal(ERR_TEXT(&e), "balancer cannot run without Docker");
}

static void paths_are_resolved_through_mounts(void **)
{
	char path[PATH_MAX];

	begin_daemon();
	assert_int_equal(service_spec_host_path(&s, "/h", "/opt/a/x", path, &e),
	                 0);
	assert_string_equal(path, "/h/srv/a/x");
	assert_int_equal(service_spec_host_path(&s, "/h", "/opt/ab", path, &e),
	                 0);
	assert_string_equal(path,
	                    "/h" SERVICE_SPEC_DIR "/snapshots/root/opt/ab");
}

/* ---- units ---- */

static void the_daemon_is_confined_and_can_yield(void **)
{
	begin_daemon();
	assert_int_equal(service_unit_print(&s, &text, &e), 0);
	expect_line("RootDirectory=" SERVICE_SPEC_DIR "/snapshots/root");
	expect_line("BindPaths=/srv/a:/opt/a");
	expect_line("BindReadOnlyPaths=/etc/kubernetes:/etc/kubernetes");
	/* This definition has no mounts for following the host's file. */
	expect_line("BindReadOnlyPaths=/run/systemd/notify -/etc/resolv.conf "
	            "-/etc/hosts");
	expect_line("RequiresMountsFor=/srv/a");
	expect_line("CapabilityBoundingSet=CAP_DAC_OVERRIDE");
	expect_line("Restart=always");
	expect_line("Slice=lifeboat.slice");
	buf_clear(&text);
	s.c.low_priority = true;
	assert_int_equal(service_unit_print(&s, &text, &e), 0);
	expect_line("Slice=-.slice\nCPUWeight=10");
}

static void arguments_stay_text_in_a_unit(void **)
{
	begin(DESIRED_NETWORK, DESIRED_OWN_IMAGE, "/usr/bin/lifeboat-onhost");
	strvec_add(&s.c.entrypoint, "host");
	strvec_add(&s.c.entrypoint, "/bin/sh");
	s.kind = service_spec_kind_of(&s.c);
	strvec_add(&s.c.args, "%s", "");
	strvec_add(&s.c.args, "%s", "a \"$HOME\" %h\\\nUser=x");
	assert_int_equal(service_unit_print(&s, &text, &e), 0);
	expect_line("ExecStart=\"/bin/sh\" \"\" "
	            "\"a \\x22$$HOME\\x22 %%h\\x5c\\x0aUser=x\"");
	assert_null(strstr(text.data, "RootDirectory"));
}

static void a_path_that_systemd_would_split_is_refused(void **)
{
	static const char *const binds[] = {
		"/a b:/c", "/a:/c\nUser=x", "/%h:/c", "a:/c", "/a", "/a:",
	};

	for (size_t i = 0; i < COUNT(binds); i++) {
		begin_daemon();
		strvec_add(&s.c.binds, "%s", binds[i]);
		assert_int_equal(service_unit_print(&s, &text, &e), -1);
		assert_int_equal(e.kind, ERR_REFUSED);
		(void)clear(NULL);
	}
}

static void a_temporary_service_has_no_network_or_restart(void **)
{
	begin("drill", "etcd:3", "/usr/local/bin/etcd");
	s.kind = SERVICE_SPEC_TEMPORARY;
	s.c.host_network = s.c.runs = false;
	s.c.volume = "/drill";
	assert_int_equal(service_unit_print(&s, &text, &e), 0);
	expect_line("PrivateNetwork=yes");
	expect_line("BindPaths=" SERVICE_SPEC_DIR
	            "/drill/volumes/drill:/drill");
	assert_null(strstr(text.data, "Restart="));
	assert_null(strstr(text.data, "[Install]"));
}

static void the_state_of_a_unit_is_parsed(void **)
{
	struct service_unit_state u;

	assert_int_equal(service_unit_parse_state(
		"MainPID=7\nNRestarts=2\nActiveState=active\n"
		"UnitFileState=enabled\n", &u, &e), 0);
	assert_true(u.is.running && u.enabled && !u.is.out_of_memory);
	assert_int_equal(u.pid, 7);
	assert_int_equal(u.is.restarts, 2);
	assert_int_equal(service_unit_parse_state(
		"Result=oom-kill\nExecMainCode=2\nExecMainStatus=9\n"
		"ActiveState=activating\nUnitFileState=enabled-runtime\n", &u,
		&e), 0);
	assert_true(!u.is.running && !u.enabled && u.is.out_of_memory);
	assert_int_equal(u.is.exit_code, 137);
	assert_int_equal(service_unit_parse_state("MainPID=0\n", &u, &e), -1);
	assert_int_equal(service_unit_parse_state(NULL, &u, &e), -1);
}

/* ---- pods ---- */

static void another_image_runs_as_a_static_pod(void **)
{
	struct json *j = NULL;
	const struct json *c;

	begin("nginx-proxy", "tools:1", "nginx-proxy");
	assert_int_equal(s.kind, SERVICE_SPEC_POD);
	strvec_add(&s.c.args, "\"$(A)\"");
	strvec_add(&s.c.env, "CP_HOSTS=a=1,b");
	assert_int_equal(service_pod_print(&s, &text, &e), 0);
	assert_int_equal(json_parse_buf(&j, &text, &e), 0);
	c = json_find(j, "spec.containers[0]");
	assert_true(json_is_text(j, "metadata.name", "lifeboat-nginx-proxy"));
	assert_true(json_is_text(c, "image", "tools:1"));
	assert_true(json_is_text(c, "command[0]", "nginx-proxy"));
	assert_true(json_is_text(c, "args[0]", "\"$$(A)\""));
	assert_true(json_is_text(c, "env[0].name", "CP_HOSTS"));
	assert_true(json_is_text(c, "env[0].value", "a=1,b"));
	json_free(j);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, clear)
	const struct CMUnitTest tests[] = {
		TEST(a_stored_service_matches_its_plan),
		TEST(a_truncated_definition_is_rejected),
		TEST(unsupported_settings_and_names_are_refused),
		TEST(paths_are_resolved_through_mounts),
		TEST(the_daemon_is_confined_and_can_yield),
		TEST(arguments_stay_text_in_a_unit),
		TEST(a_path_that_systemd_would_split_is_refused),
		TEST(a_temporary_service_has_no_network_or_restart),
		TEST(the_state_of_a_unit_is_parsed),
		TEST(another_image_runs_as_a_static_pod),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
