/* observed_test.c - tests of parsing `docker inspect` output. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "cluster/plan/observed.h"
#include "cluster/plan/observed_pod.h"
#include "util/base/buf.h"

static int parse(struct observed *r, const char *text, struct err *e)
{
	return observed_read(r, text, strlen(text), e);
}

static void container_fields_are_read(void **)
{
	static const char text[] =
		"[{\"Name\": \"/etcd\", \"Image\": \"sha256:1\", \"State\": "
		"{\"Status\": \"running\", \"Pid\": 7}, \"Config\": "
		"{\"Image\": \"etcd:v3\", \"Hostname\": \"m1\", \"User\": "
		"\"1:2\", \"Entrypoint\": null, \"Cmd\": [\"etcd\", "
		"\"--name=a\"], \"Env\": [\"A=b\"], \"Labels\": {\"l\": "
		"\"v\"}}, \"HostConfig\": {\"Binds\": [\"/a:/b\"], "
		"\"VolumesFrom\": [\"s\"], \"NetworkMode\": \"host\", "
		"\"PidMode\": \"\", \"Privileged\": true, \"RestartPolicy\": "
		"{\"Name\": \"always\"}}}]";
	struct observed r = OBSERVED_INIT;
	struct err e = ERR_INIT;
	const struct observed_container *c;

	assert_int_equal(parse(&r, text, &e), 0);
	/* A single container from the Engine API, with most fields missing. */
	assert_int_equal(parse(&r, "{\"Name\": \"/x\", \"Config\": {}}", &e),
	                 0);
	assert_int_equal(r.count, 2);
	c = observed_find(&r, "etcd");
	assert_non_null(c);
	assert_string_equal(c->image, "etcd:v3");
	assert_string_equal(c->image_id, "sha256:1");
	assert_string_equal(c->hostname, "m1");
	assert_string_equal(c->user, "1:2");
	assert_string_equal(c->network, "host");
	assert_string_equal(c->pid, "");
	assert_string_equal(c->restart, "always");
	assert_string_equal(c->state, "running");
	assert_true(c->privileged);
	assert_int_equal(c->entrypoint.count, 0);
	assert_string_equal(c->args.list[1], "--name=a");
	assert_string_equal(c->env.list[0], "A=b");
	assert_string_equal(c->binds.list[0], "/a:/b");
	assert_string_equal(c->volumes_from.list[0], "s");
	assert_string_equal(c->labels.list[0], "l=v");
	c = observed_find(&r, "x");
	assert_string_equal(c->image, "");
	assert_false(c->privileged);
	assert_null(observed_find(&r, "y"));
	observed_clear(&r);
}

/* RKE's containers have their flags in either list. */
static void flags_are_found_in_both_lists(void **)
{
	char *entry[] = { "kubelet", "--a=1", "--b=2", "--ab=3" };
	char *more[] = { "--b=4", "--c" };
	const struct observed_container c = {
		.entrypoint = { .list = entry, .count = 4 },
		.args = { .list = more, .count = 2 },
	};

	assert_string_equal(observed_flag(&c, "--a"), "1");
	assert_string_equal(observed_flag(&c, "--b"), "4");
	assert_string_equal(observed_flag(&c, "--ab"), "3");
	assert_null(observed_flag(&c, "--c"));
	assert_null(observed_flag(&c, "a"));
	assert_null(observed_flag(NULL, "--a"));
}

static void errors_name_the_bad_field(void **)
{
	static const struct { const char *text, *error; } bad[] = {
		{ "", "the input is empty: Docker returned no data" },
		{ "[", "invalid JSON: line 1 column 1: ']' expected" },
		{ "{}", "not a list of containers in 'docker inspect' format" },
		{ "[1]", "container 1: 'Name' is missing" },
		{ "[{\"Name\": \"bridge\"}]",
		  "container 1: 'Config' is missing" },
		{ "[{\"Name\": 5, \"Config\": {}}]",
		  "container 1: 'Name': expected a string, found an integer" },
		{ "[{\"Name\": \"a\", \"Config\": {\"Env\": [\"A=b\", 1]}}]",
		  "container 1: 'Config.Env[1]' is not a string" },
		{ "[{\"Name\": \"a\", \"Config\": {\"Cmd\": \"x\"}}]",
		  "container 1: 'Config.Cmd': expected a list, found a "
		  "string" },
		{ "[{\"Name\": \"/a\", \"Config\": {}}, {\"Name\": \"/a\", "
		  "\"Config\": {}}]", "container 2: duplicate container 'a': "
		  "the input must come from one host" },
	};

	for (size_t i = 0; i < COUNT(bad); i++) {
		struct observed r = OBSERVED_INIT;
		struct err e = ERR_INIT;

		assert_int_equal(parse(&r, bad[i].text, &e), -1);
		assert_int_equal(e.kind, ERR_CORRUPT);
		assert_string_equal(ERR_TEXT(&e), bad[i].error);
		observed_clear(&r);
	}
}

static void oversized_input_is_rejected(void **)
{
	struct buf b = BUF_INIT(OBSERVED_TEXT_MAX);
	struct observed r = OBSERVED_INIT;
	struct err e = ERR_INIT;

	buf_puts(&b, "[{\"Name\": \"a\", \"Config\": {\"Cmd\": [\"\"");
	for (int i = 0; i < OBSERVED_WORDS_MAX; i++)
		buf_puts(&b, ",\"\"");
	buf_puts(&b, "]}}]");
	assert_int_equal(observed_read(&r, b.data, b.len, &e), -1);
	assert_int_equal(e.kind, ERR_LIMIT);
	assert_string_equal(ERR_TEXT(&e),
	                    "container 1: 'Config.Cmd' has more than "
	                    "4096 strings or 1048576 bytes");
	observed_clear(&r);

	buf_clear(&b);
	buf_puts(&b, "[");
	for (int i = 0; i <= OBSERVED_MAX; i++)
		buf_printf(&b, "%s{\"Name\": \"%d\", \"Config\": {}}",
		           i > 0 ? "," : "", i);
	buf_puts(&b, "]");
	assert_int_equal(observed_read(&r, b.data, b.len, &e), -1);
	assert_int_equal(e.kind, ERR_LIMIT);
	observed_clear(&r);
	buf_close(&b);
}

static void a_static_pod_is_read_from_its_description(void **)
{
	static const char pod[] =
		"metadata: {annotations: {lifeboat.files: 0f}}\n"
		"spec:\n"
		"  volumes: [{name: data, hostPath: {path: /a}}]\n"
		"  containers:\n"
		"  - {image: 'etcd:3', command: [etcd], args: [--name=a],\n"
		"     env: [{name: A, value: b}],\n"
		"     securityContext: {runAsUser: 1, runAsGroup: 2},\n"
		"     volumeMounts: [{name: data, mountPath: /b}]}\n";
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 0);
	struct observed r = OBSERVED_INIT;
	struct err e = ERR_INIT;
	struct yaml *y = NULL;
	struct json *j = NULL;
	const struct observed_container *c;

	assert_int_equal(yaml_parse(&y, "pod", pod, strlen(pod), &e), 0);
	observed_pod_put(&o, "etcd", yaml_root(y), true);
	assert_int_equal(json_parse(&j, text.data, text.len, text.max, &e), 0);
	assert_int_equal(observed_add(&r, j, ENGINE_KUBEADM, &e), 0);
	c = observed_find(&r, "etcd");
	assert_non_null(c);
	assert_int_equal(c->engine, ENGINE_KUBEADM);
	assert_string_equal(c->state, "running");
	assert_string_equal(c->image, "etcd:3");
	assert_string_equal(c->user, "1:2");
	assert_string_equal(c->restart, "");
	assert_string_equal(strvec_get(&c->args, "--name"), "a");
	assert_string_equal(strvec_get(&c->env, "A"), "b");
	assert_string_equal(strvec_get(&c->labels, "lifeboat.files"), "0f");
	assert_true(strvec_has(&c->binds, "/a:/b"));
	observed_clear(&r);
	json_free(j);
	yaml_free(y);
	buf_close(&text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(container_fields_are_read),
		cmocka_unit_test(flags_are_found_in_both_lists),
		cmocka_unit_test(a_static_pod_is_read_from_its_description),
		cmocka_unit_test(errors_name_the_bad_field),
		cmocka_unit_test(oversized_input_is_rejected),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
