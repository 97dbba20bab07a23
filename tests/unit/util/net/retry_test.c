/* retry_test.c - tests the retry policy with a simulated clock. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "util/base/wait.h"
#include "util/net/retry.h"

static int64_t now_ms = 1000000;
static unsigned attempts;
static char report[300];

int64_t __wrap_clock_monotonic_ms(void);
void __wrap_clock_pause(unsigned ms);

int64_t __wrap_clock_monotonic_ms(void)
{
	return now_ms;
}

void __wrap_clock_pause(unsigned ms)
{
	now_ms += ms;
}

static void keep_report(const char *line)
{
	STR_COPY(report, line);
}

/* Fail until the policy gives up.  Return when the last attempt began. */
static int64_t exhaust(struct retry *r, int64_t attempt_ms, int64_t after_ms)
{
	const int64_t start_ms = now_ms;
	struct err e = ERR_INIT;

	attempts = 0;
	do {
		attempts++;
		now_ms += attempt_ms;
		r->after_ms = after_ms;
	} while (retry_again(r, err_set(&e, ERR_REMOTE, "busy"), &e));
	return now_ms - attempt_ms - start_ms;
}

static void waits_only_for_a_store_that_has_responded(void **)
{
	static const struct {
		bool has_responded;
		int64_t attempt_ms, after_ms, min_ms, max_ms;
		unsigned max_attempts;
	} t[] = {
		{ false, 0, 0, 1000, 3000, 6 },
		{ false, 10000, 0, 10000, 11000, 2 },
		{ true, 0, 0, 60000, 64000, 45 },
		{ true, 45000, 0, 105000, 140000, 4 },
		{ true, 0, 25000, 75000, 75000, 4 },
		{ true, 0, 120000, 120000, 120000, 2 },
		{ true, 0, 86400000, 0, 0, 1 },
	};

	for (size_t i = 0; i < COUNT(t); i++) {
		struct retry r = { .has_responded = t[i].has_responded };

		assert_in_range(exhaust(&r, t[i].attempt_ms, t[i].after_ms),
		                t[i].min_ms, t[i].max_ms);
		assert_in_range(attempts, 1, t[i].max_attempts);
	}
}

static void waits_once_for_each_outage_and_says_so(void **)
{
	struct retry r = { .name = "nas", .has_responded = true };
	struct err e = ERR_INIT;

	wait_set_reporter(keep_report);
	assert_true(exhaust(&r, 0, 0) > 60000);
	assert_non_null(strstr(report, "still waiting for nas"));
	assert_non_null(strstr(report, ": busy"));
	assert_int_equal(exhaust(&r, 0, 0), 0);
	assert_int_equal(retry_silence_ms(&r, 0), 60000);
	assert_false(retry_again(&r, 0, &e));
	assert_int_equal(retry_silence_ms(&r, 0), 20000);
	assert_int_equal(retry_silence_ms(&r, 1800000), 600000);
	assert_int_equal(retry_silence_ms(&(struct retry){ .failures = 1 }, 0),
	                 60000);
	wait_set_factor(3);
	assert_true(exhaust(&r, 0, 0) > 180000);
	wait_set_factor(0);
}

static void a_refusal_or_a_signal_ends_the_wait(void **)
{
	sig_atomic_t stop = 0;
	struct retry r = { .stop = &stop, .has_responded = true };
	struct err e = ERR_INIT;

	assert_false(retry_again(&r, err_set(&e, ERR_REFUSED, "denied"), &e));
	stop = 1;
	assert_false(retry_again(&r, err_set(&e, ERR_REMOTE, "busy"), &e));
	assert_int_equal(e.kind, ERR_STOPPED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(waits_only_for_a_store_that_has_responded),
		cmocka_unit_test(waits_once_for_each_outage_and_says_so),
		cmocka_unit_test(a_refusal_or_a_signal_ends_the_wait),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
