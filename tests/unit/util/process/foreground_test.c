/* foreground_test.c - tests the limits of a program in the foreground. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/wait.h>
#include <cmocka.h>

#include "util/process/foreground.h"

static void check_fails(const char *script, unsigned timeout_ms,
                        const char *message)
{
	struct strvec argv = STRVEC_INIT, env = STRVEC_INIT;
	const struct foreground f = {
		.argv = &argv, .env = &env, .timeout_ms = timeout_ms,
	};
	struct buf out = BUF_INIT(100);
	struct err e = ERR_INIT;

	strvec_add(&argv, "sh");
	strvec_add(&argv, "-c");
	strvec_add(&argv, "%s", script);
	strvec_add(&env, "PATH=/usr/bin:/bin");
	assert_int_equal(foreground_run(&f, &out, &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_string_equal(ERR_TEXT(&e), message);
	/* No process is left. */
	assert_int_equal(waitpid(-1, NULL, WNOHANG), -1);
	assert_int_equal(errno, ECHILD);
	buf_close(&out);
	strvec_clear(&argv);
	strvec_clear(&env);
}

static void a_program_is_stopped_at_its_limits(void **)
{
	check_fails("exec sleep 600", 50, "did not exit within 50 ms");
	check_fails("exec sleep 600 >&-", 50, "did not exit within 50 ms");
	check_fails("exec yes", 600000, "printed more than 100 B");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_program_is_stopped_at_its_limits),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
