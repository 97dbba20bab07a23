/* time_parse_test.c - parsing and formatting of times. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <cmocka.h>

#include "backup/datadir/time_parse.h"

#define BERLIN "CET-1CEST,M3.5.0,M10.5.0/3"
#define NOW "2026-12-24T14:32:33.250Z"

static void set_zone(const char *zone)
{
	assert_int_equal(setenv("TZ", zone, 1), 0);
	tzset();
}

static int64_t instant(const char *text)
{
	struct err e = ERR_INIT;
	int64_t ms = 0;

	assert_int_equal(time_parse(text, 0, &ms, &e), 0);
	return ms;
}

static void valid_times_survive_a_round_trip(void **state)
{
	static const char *const cases[][4] = {
		{ "UTC", NOW, "14:32", "2026-12-24 14:32:00.000Z" },
		{ "UTC", NOW, "14:32:33.25", "2026-12-24 14:32:33.250Z" },
		{ "UTC", NOW, "now", "2026-12-24 14:32:33.250Z" },
		{ "UTC", NOW, "10m", "2026-12-24 14:22:33.250Z" },
		{ "UTC", NOW, "1h30m ago", "2026-12-24 13:02:33.250Z" },
		{ "UTC", NOW, "10 minutes ago", "2026-12-24 14:22:33.250Z" },
		{ "UTC", NOW, "1 day ago", "2026-12-23 14:32:33.250Z" },
		{ "UTC", NOW, "30sec", "2026-12-24 14:32:03.250Z" },
		{ "UTC", NOW, "1798122753", "2026-12-24 14:32:33.000Z" },
		{ "UTC", NOW, "@1798122753.25", "2026-12-24 14:32:33.250Z" },
		{ BERLIN, NOW, "2026-12-24", "2026-12-24 00:00:00.000+01:00" },
		{ "UTC", NOW, "2026-12-24 15:32:33+01:00",
		  "2026-12-24 14:32:33.000Z" },
		{ "UTC", NOW, "00:10", "2026-12-24 00:10:00.000Z" },
		{ "UTC", NOW, "2026-12-24 14:32", "2026-12-24 14:32:00.000Z" },
		{ "UTC", NOW, "2026-12-24 14:32:33.250",
		  "2026-12-24 14:32:33.250Z" },
		{ "UTC", NOW, "2026-12-24T15:32:33+01:00",
		  "2026-12-24 14:32:33.000Z" },
		{ "UTC", NOW, "20261224T143233Z", "2026-12-24 14:32:33.000Z" },
		{ "UTC", NOW, "2024-02-29 10:00", "2024-02-29 10:00:00.000Z" },
		{ "UTC", "2027-01-01T00:01:00Z", "23:59",
		  "2026-12-31 23:59:00.000Z" },
		{ "NST3:30", NOW, "11:00", "2026-12-24 11:00:00.000-03:30" },
		{ "LINT-14", NOW, "04:00", "2026-12-25 04:00:00.000+14:00" },
		{ BERLIN, NOW, "2026-10-25T00:29:00Z",
		  "2026-10-25 02:29:00.000+02:00" },
		{ BERLIN, NOW, "2026-10-25 02:29+01:00",
		  "2026-10-25 02:29:00.000+01:00" },
		{ BERLIN, NOW, "2026-10-25 03:00",
		  "2026-10-25 03:00:00.000+01:00" },
		{ BERLIN, "2026-03-29T02:00:00Z", "23:00",
		  "2026-03-28 23:00:00.000+01:00" },
	};
	char text[TIME_PARSE_TEXT];
	struct err e = ERR_INIT;
	int64_t ms;

	(void)state;
	assert_int_equal(instant(NOW), INT64_C(1798122753250));
	for (size_t i = 0; i < COUNT(cases); i++) {
		set_zone(cases[i][0]);
		if (time_parse(cases[i][2], instant(cases[i][1]), &ms,
		               &e) < 0)
			fail_msg("%s", e.text);
		time_parse_format(ms, text);
		assert_string_equal(text, cases[i][3]);
		assert_int_equal(instant(text), ms);
	}
}

static void doubtful_times_are_refused(void **state)
{
	static const char *const cases[][4] = {
		{ "UTC", NOW, "", "invalid time" },
		{ "UTC", NOW, "noon", "invalid time" },
		{ "UTC", NOW, "14", "invalid time" },
		{ "UTC", NOW, "0", "invalid time" },
		{ "UTC", NOW, "-10m", "invalid time" },
		{ "UTC", NOW, "10 months ago", "invalid time" },
		{ "UTC", NOW, "minutes ago", "invalid time" },
		{ "UTC", NOW, "9999w", "invalid time" },
		{ "UTC", NOW, "20261224", "invalid time" },
		{ "UTC", NOW, "2026-12-24 14", "invalid time" },
		{ "UTC", NOW, "2026-02-30", "no day 30" },
		{ "UTC", NOW, "14:32 or so", "invalid time" },
		{ "UTC", NOW, "14:30.5", "invalid time" },
		{ "UTC", NOW, "2026-12-24 14:30:10.5.5Z", "invalid time" },
		{ "UTC", NOW, "14:33", "\"2026-12-23 14:33\"" },
		{ "UTC", NOW, "14:32:33.3", "in the future" },
		{ "UTC", NOW, "23:30", "in the future" },
		{ "UTC", "2026-12-24T23:59:00Z", "00:01", "in the future" },
		{ "UTC", NOW, "2026-02-31 10:00", "no day 31" },
		{ "UTC", NOW, "2026-02-29T10:00:00Z", "no day 29" },
		{ "UTC", NOW, "26-12-24 10:00", "four digits" },
		{ "UTC", NOW, "1970-01-01T00:00:00Z", "unset timestamp" },
		{ BERLIN, NOW, "1970-01-01 00:00", "unset timestamp" },
		{ BERLIN, NOW, "2026-03-29 02:30", "does not exist" },
		{ BERLIN, NOW, "2026-10-25 02:29",
		  "02:29:00.000+02:00\" or \"2026-10-25 02:29:00.000+01:00" },
		{ BERLIN, "2026-10-25T01:10:00Z", "02:29", "ambiguous" },
	};
	struct err e = ERR_INIT;
	int64_t ms;

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		set_zone(cases[i][0]);
		if (time_parse(cases[i][2], instant(cases[i][1]), &ms,
		               &e) == 0)
			fail_msg("'%s' was accepted", cases[i][2]);
		assert_int_equal(e.kind, ERR_USAGE);
		if (strstr(ERR_TEXT(&e), cases[i][3]) == NULL)
			fail_msg("'%s': %s", cases[i][2], e.text);
	}
}

static void a_range_may_end_in_the_future(void **state)
{
	static const char *const cases[][4] = {
		{ NOW, "1h", "10m", "2026-12-24T14:22:33.250Z" },
		{ NOW, "14:27", "14:37", "2026-12-24T14:37:00Z" },
		{ "2026-12-24T03:00:00Z", "02:00", "23:00",
		  "2026-12-24T23:00:00Z" },
		{ "2026-12-24T03:00:00Z", "22:00", "23:00",
		  "2026-12-23T23:00:00Z" },
		{ "2026-12-24T23:55:00Z", "23:50", "00:10",
		  "2026-12-25T00:10:00Z" },
		{ NOW, "1970-01-01T00:00:00Z", NOW, NOW },
	};
	struct err e = ERR_INIT;
	struct time_parse_range r;

	(void)state;
	set_zone("UTC");
	for (size_t i = 0; i < COUNT(cases); i++) {
		if (time_parse_range(cases[i][1], cases[i][2],
		                     instant(cases[i][0]), &r, &e) < 0)
			fail_msg("%s", e.text);
		assert_int_equal(r.until_ms, instant(cases[i][3]));
	}
	assert_int_equal(
		time_parse_range("14:00", "13:00", instant(NOW), &r, &e),
		-1);
	assert_non_null(strstr(ERR_TEXT(&e), "is before --since"));
	assert_int_equal(
		time_parse_range("14:33", NULL, instant(NOW), &r, &e),
		-1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(valid_times_survive_a_round_trip),
		cmocka_unit_test(doubtful_times_are_refused),
		cmocka_unit_test(a_range_may_end_in_the_future),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
