/* container_spec_test.c - tests of the request that creates a container. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "cluster/docker/container_spec.h"

static void check(const struct container_spec *s, const char *want)
{
	struct buf out = BUF_INIT(BUF_MAX_TEXT);

	container_spec_print(s, &out);
	assert_string_equal(out.data, want);
	buf_close(&out);
}

/* An empty Entrypoint would make Docker drop the image's entrypoint. */
static void unset_fields_use_image_defaults(void **)
{
	static const char *const none[] = { NULL };
	const struct container_spec s = {
		.image = "a:1", .entrypoint = none, .user = "", .group = "",
	};

	check(&s, "{\"Image\":\"a:1\",\"Cmd\":[],\"Env\":[],\"Labels\":{},"
	      "\"HostConfig\":{\"Binds\":[],\"Privileged\":false,"
	      "\"RestartPolicy\":{\"Name\":\"\"}}}");
}

static void every_field_is_sent(void **)
{
	static const char *const program[] = { "/bin/x", "go", NULL };
	static const char *const args[] = { "--a=\"1\"", NULL };
	static const char *const env[] = { "A=1", "B=2", NULL };
	static const char *const binds[] = { "/:/host", NULL };
	const struct container_spec s = {
		.image = "a:1", .user = "1:2", .entrypoint = program,
		.args = args, .env = env, .binds = binds, .volume = "/data",
		.volumes_from = "b", .network = "container:c", .group = "d",
		.log_driver = "none", .cpu_shares = 128, .host_pid = true,
		.privileged = true, .removes_itself = true, .has_stdin = true,
		.labels = { { "l", "m" }, { "n", "o" } },
	};

	check(&s, "{\"Image\":\"a:1\",\"Entrypoint\":[\"/bin/x\",\"go\"],"
	      "\"Cmd\":[\"--a=\\\"1\\\"\"],\"Env\":[\"A=1\",\"B=2\"],"
	      "\"User\":\"1:2\",\"OpenStdin\":true,\"StdinOnce\":true,"
	      "\"Volumes\":{\"/data\":{}},\"Labels\":{\"l\":\"m\",\"n\":\"o\"},"
	      "\"HostConfig\":{\"Binds\":[\"/:/host\"],"
	      "\"NetworkMode\":\"container:c\",\"PidMode\":\"host\","
	      "\"Privileged\":true,\"CgroupParent\":\"d\",\"CpuShares\":128,"
	      "\"RestartPolicy\":{\"Name\":\"\"},\"AutoRemove\":true,"
	      "\"VolumesFrom\":[\"b\"],\"LogConfig\":{\"Type\":\"none\"}}}");
}

/* RKE and earlier Lifeboat releases find containers by these labels. */
static void planned_container_matches_rke(void **)
{
	struct desired_container c = {
		.name = "etcd", .image = "e:1", .host_network = true,
		.runs = true,
	};
	struct container_spec s;

	strvec_add(&c.entrypoint, "/etcd");
	strvec_add(&c.binds, "/a:/b:z");
	s = container_spec_planned(&c, "0f", "");
	check(&s, "{\"Image\":\"e:1\",\"Entrypoint\":[\"/etcd\"],\"Cmd\":[],"
	      "\"Env\":[],\"Labels\":{"
	      "\"io.rancher.rke.container.name\":\"etcd\","
	      "\"lifeboat.files\":\"0f\"},\"HostConfig\":{"
	      "\"Binds\":[\"/a:/b:z\"],\"NetworkMode\":\"host\","
	      "\"Privileged\":false,\"RestartPolicy\":{\"Name\":\"always\"}}}");
	strvec_clear(&c.entrypoint);
	strvec_clear(&c.binds);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(unset_fields_use_image_defaults),
		cmocka_unit_test(every_field_is_sent),
		cmocka_unit_test(planned_container_matches_rke),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
