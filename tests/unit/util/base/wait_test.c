/* wait_test.c - tests deadlines, the timeout factor, retries and reports. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "util/base/wait.h"
#include "util/net/http_errors.h"

static void factor_scales_all_timeouts(void **)
{
	for (int i = 0; i < WAIT_COUNT; i++) {
		unsigned usual = wait_ms((enum wait_limit)i);

		assert_true(usual >= 1000);
		wait_set_factor(3);
		assert_int_equal(wait_ms((enum wait_limit)i), usual * 3);
		wait_set_factor(0);
		assert_int_equal(wait_ms((enum wait_limit)i), usual);
	}
}

static void maximum_factor_does_not_overflow(void **)
{
	wait_set_factor(1U << 30);
	assert_int_equal(wait_ms(WAIT_LEARNER) / 100, 1800000);
	wait_set_factor(1);
}

static void option_overrides_the_file(void **)
{
	unsigned usual = wait_ms(WAIT_TCP);

	wait_set_factor(0);
	wait_set_default_factor(4);
	assert_int_equal(wait_ms(WAIT_TCP), usual * 4);
	wait_set_default_factor(0);
	assert_int_equal(wait_ms(WAIT_TCP), usual * 4);
	wait_set_factor(2);
	assert_int_equal(wait_ms(WAIT_TCP), usual * 2);
	wait_set_default_factor(1);
	wait_set_factor(1);
}

static void stops_at_the_deadline(void **)
{
	struct wait w = wait_begin_ms(50);
	int tries = 0;

	while (wait_more(&w))
		tries++;
	assert_in_range(tries, 1, 4);
	assert_int_equal(wait_left(&w), 0);
	assert_false(wait_more(&w));
	w = wait_begin_ms(0);
	assert_false(wait_more(&w));
}

static void records_an_expired_timeout(void **)
{
	struct wait w = wait_begin(WAIT_LEADER);

	assert_false(wait_timed_out());
	assert_in_range(wait_left(&w), 1, wait_ms(WAIT_LEADER));
	w.until_ms = 0;
	assert_false(wait_more(&w));
	assert_true(wait_timed_out());
}

static void permanent_errors_are_not_retried(void **)
{
	struct http_errors tls = { .where = "https://a", .detail = "" };
	struct wait w = wait_begin(WAIT_LEADER);
	struct err e = ERR_INIT;

	tls.verify = 10;                /* the certificate has expired */
	assert_int_equal(http_errors_explain(&tls, &e), -1);
	(void)err_wrap(&e, "m1");
	assert_int_equal(e.kind, ERR_REMOTE);
	assert_false(wait_retry(&w, &e));
	assert_true(wait_more_after(&w, &e));
	tls.verify = 9;                 /* it is not valid yet */
	assert_int_equal(http_errors_explain(&tls, &e), -1);
	assert_true(wait_retry(&w, &e));
	(void)err_set(&e, ERR_REFUSED, "permission denied");
	assert_false(wait_retry(&w, &e));
	(void)err_set(&e, ERR_STOPPED, "stopped");
	assert_false(wait_more_after(&w, &e));
}

static char reported[200];

static void keep_report(const char *line)
{
	STR_COPY(reported, line);
}

static void a_long_wait_reports_its_subject_and_error(void **)
{
	struct wait w = wait_begin(WAIT_LEADER);
	struct err e = ERR_INIT;

	wait_set_reporter(keep_report);
	(void)err_set(&e, ERR_REMOTE, "no leader");
	(void)err_hint(&e, "start a member");
	assert_true(wait_retry(&w, &e));
	assert_string_equal(reported, "");
	/* The silence before the wait counts too. */
	w.since_ms -= 1000;
	assert_true(wait_retry(&w, &e));
	assert_non_null(strstr(reported, "waiting for etcd to have a leader"));
	assert_string_equal(strchr(reported, ')'), "): no leader");
	reported[0] = '\0';
	wait_report("another host", w.since_ms);
	assert_string_equal(reported, "");
	wait_set_reporter(NULL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(factor_scales_all_timeouts),
		cmocka_unit_test(maximum_factor_does_not_overflow),
		cmocka_unit_test(option_overrides_the_file),
		cmocka_unit_test(stops_at_the_deadline),
		cmocka_unit_test(records_an_expired_timeout),
		cmocka_unit_test(permanent_errors_are_not_retried),
		cmocka_unit_test(a_long_wait_reports_its_subject_and_error),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
