/* kubelet_test.c - starting the kubelet, with fakes for the host. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "agent/node/kubelet.h"
#include "agent/system/host_ns.h"

static unsigned version_calls, restarts;

/* Only systemctl works, and the kubelet is stopped. */
int host_ns_call(const char *const *argv, struct buf *, struct err *e)
{
	version_calls += strcmp(argv[1], "--version") == 0;
	restarts += strcmp(argv[1], "restart") == 0;
	if (strcmp(argv[0], "systemctl") != 0 ||
	    strcmp(argv[1], "is-active") == 0)
		return err_set(e, ERR_REMOTE, "%s failed", argv[0]);
	return 0;
}

bool host_ns_has(const char *path)
{
	return strstr(path, "kubeadm-flags.env") != NULL;
}

int host_ns_make_dir(const char *path, struct err *e)
{
	return err_set(e, ERR_REFUSED, "unexpected directory %s", path);
}

int host_ns_move(const char *from, const char *, struct err *e)
{
	return err_set(e, ERR_REFUSED, "unexpected move of %s", from);
}

int host_ns_copy(const char *from, const char *, struct err *e)
{
	return err_set(e, ERR_REFUSED, "unexpected copy of %s", from);
}

int __wrap_file_read(const char *path, struct buf *out, struct err *e);
int __wrap_file_read(const char *, struct buf *out, struct err *e)
{
	buf_puts(out, "KUBELET_KUBEADM_ARGS=\"--pod-infra-container-image=p "
	         "--container-runtime-endpoint=unix:///test.sock\"\n");
	return buf_check(out, e);
}

static void it_starts_even_if_its_version_is_unknown(void **)
{
	struct err e = ERR_INIT;

	assert_int_equal(kubelet_start(&e), 0);
	assert_int_equal(version_calls, 1);
	assert_int_equal(restarts, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_starts_even_if_its_version_is_unknown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
