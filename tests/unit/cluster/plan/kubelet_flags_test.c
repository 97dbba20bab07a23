/* kubelet_flags_test.c - tests of adapting kubeadm-flags.env to kubelet
 * 1.35. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "cluster/plan/kubelet_flags.h"

#define FLAG "--pod-infra-container-image=registry.k8s.io/pause:3.10.1"

static void only_that_flag_is_removed(void **)
{
	static const char *const cases[][2] = {
		{ "A=\"" FLAG "\"\n", "A=\"\"\n" },
		{ "A=\"--a=1 " FLAG " --z=2\"\n", "A=\"--a=1 --z=2\"\n" },
		{ "A=\"--a=1 " FLAG "\"\n", "A=\"--a=1 \"\n" },
		{ "A=" FLAG, "A=" },
		{ "A=\"--a=1\"\n", "A=\"--a=1\"\n" },
	};
	struct buf text = BUF_INIT(BUF_MAX_TEXT);

	assert_false(kubelet_flags_drop_pause_image(&text));
	for (size_t i = 0; i < COUNT(cases); i++) {
		buf_puts(&text, cases[i][0]);
		assert_int_equal(kubelet_flags_drop_pause_image(&text),
		                 strstr(cases[i][0], FLAG) != NULL);
		assert_string_equal(text.data, cases[i][1]);
		assert_int_equal(text.len, strlen(cases[i][1]));
		buf_close(&text);
	}
}

static void older_kubelets_keep_it(void **)
{
	assert_true(kubelet_flags_rejects_pause_image("Kubernetes v1.35.0\n"));
	assert_false(kubelet_flags_rejects_pause_image("Kubernetes v1.34.9\n"));
	assert_false(kubelet_flags_rejects_pause_image(NULL));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_that_flag_is_removed),
		cmocka_unit_test(older_kubelets_keep_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
