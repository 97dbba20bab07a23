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
#include "util/base/clock.h"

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

static void valid_times_survive_a_round_trip(void **)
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
		{ "UTC", NOW, "now-1m", "2026-12-24 14:31:33.250Z" },
		{ "UTC", NOW, "2026-1-2 3:4", "2026-01-02 03:04:00.000Z" },
		{ "UTC", NOW, "2026-12-24t14:32:33z",
		  "2026-12-24 14:32:33.000Z" },
		{ "UTC", NOW, "Dec 25 10:00", "2025-12-25 10:00:00.000Z" },
		{ "UTC", NOW, "Feb 29 10:00", "2024-02-29 10:00:00.000Z" },
		{ "UTC", NOW, "Fri Jan  2 10:00:00 2026",
		  "2026-01-02 10:00:00.000Z" },
		{ "LINT-14", "2026-12-31T12:00:00Z", "Jan 01 01:00:00",
		  "2027-01-01 01:00:00.000+14:00" },
		{ BERLIN, NOW, "2026-10-25 02:29 CEST",
		  "2026-10-25 02:29:00.000+02:00" },
		{ BERLIN, NOW, "2026-10-25 02:29 CET",
		  "2026-10-25 02:29:00.000+01:00" },
		{ BERLIN, "2026-03-29T22:30:00Z", "yesterday 14:30",
		  "2026-03-29 14:30:00.000+02:00" },
	};
	char text[CLOCK_TEXT];
	struct err e = ERR_INIT;
	int64_t ms;

	assert_int_equal(instant(NOW), INT64_C(1798122753250));
	for (size_t i = 0; i < COUNT(cases); i++) {
		set_zone(cases[i][0]);
		if (time_parse(cases[i][2], instant(cases[i][1]), &ms,
		               &e) < 0)
			fail_msg("%s", e.text);
		clock_format_ms(ms, text);
		assert_string_equal(text, cases[i][3]);
		assert_int_equal(instant(text), ms);
	}
}

/* Each of these is 2026-12-24T08:39:27Z, with the given milliseconds. */
static void pasted_times_are_read(void **)
{
	static const struct {
		const char *zone, *text;
		int ms;
	} cases[] = {
		/* kubectl describe, JSON, events, and logs */
		{ "UTC", "Thu, 24 Dec 2026 09:39:27 +0100", 0 },
		{ BERLIN, "2026-12-24T08:39:27.123456Z", 123 },
		{ BERLIN, "5h53m6s", 250 },
		{ "UTC", "I1224 08:39:27.123456", 123 },
		{ BERLIN, "E1224 08:39:27.123456 UTC", 123 },
		/* journalctl */
		{ BERLIN, "Dec 24 09:39:27", 0 },
		{ BERLIN, "Dec 24 09:39:27.123456", 123 },
		{ "UTC", "2026-12-24T09:39:27+0100", 0 },
		{ "UTC", "2026-12-24T05:09:27.123456-03:30", 123 },
		{ BERLIN, "Thu 2026-12-24 09:39:27 CET", 0 },
		{ BERLIN, "Thu 2026-12-24 12:39:27 +04", 0 },
		{ BERLIN, "1798101567.123456", 123 },
		/* helm list, history and status */
		{ BERLIN, "2026-12-24 08:39:27.123456789 +0000 UTC", 123 },
		{ BERLIN, "2026-12-24 00:39:27.5 -0800 PST", 500 },
		{ BERLIN, "2026-12-24 14:24:27 +0545 +0545", 0 },
		{ BERLIN, "2026-12-24 05:39:27 -0300 -03", 0 },
		{ BERLIN, "Thu Dec 24 09:39:27 2026", 0 },
		/* Grafana */
		{ BERLIN, "1798101567123", 123 },
		{ BERLIN, "now-21186s", 250 },
		/* date */
		{ BERLIN, "Thu Dec 24 09:39:27 CET 2026", 0 },
		{ BERLIN, "Thu Dec 24 05:39:27 -03 2026", 0 },
		{ BERLIN, "Thu 24 Dec 08:39:27 GMT 2026", 0 },
		{ "JST-9", "Thu Dec 24 05:39:27 PM JST 2026", 0 },
		{ "PST8", "Thu 24 Dec 2026 12:39:27 AM PST", 0 },
		{ "UTC", "2026-12-24T09:39:27,123456789+01:00", 123 },
		/* people */
		{ BERLIN, "2026-12-24 08:39:27 UTC", 0 },
		{ BERLIN, "08:39:27 utc", 0 },
		{ "HST10", "08:39:27Z", 0 },
		{ "LINT-14", "today 08:39:27 UTC", 0 },
		{ "LINT-14", "Yesterday 22:39:27", 0 },
		{ "UTC", "December 24, 2026, 12:39:27\u202fPM +04:00", 0 },
		{ "UTC", " \t2026-12-24\u00a008:39:27Z\u00a0\r\n", 0 },
		{ "UTC", "2026-12-24 08:39:27Z,", 0 },
		{ "UTC", " 1798101567 ", 0 },
	};
	struct err e = ERR_INIT;
	int64_t ms;

	for (size_t i = 0; i < COUNT(cases); i++) {
		set_zone(cases[i].zone);
		if (time_parse(cases[i].text, instant(NOW), &ms, &e) < 0)
			fail_msg("%s", e.text);
		if (ms != INT64_C(1798101567000) + cases[i].ms)
			fail_msg("'%s' was misread", cases[i].text);
	}
}

static void doubtful_times_are_refused(void **)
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
		{ BERLIN, NOW, "2026-12-24 09:39 CST", "replace CST with" },
		{ BERLIN, NOW, "2026-12-24 09:39 CEST", "replace CEST with" },
		{ "UTC", NOW, "09:39 CET", "replace CET with" },
		{ "UTC", NOW, "2026-12-24 09:39 +0100 UTC", "invalid time" },
		{ "UTC", NOW, "2026-12-24 09:39 +0100 +02", "invalid time" },
		{ "UTC", NOW, "2026-12-24 09:39 UTC+01", "invalid time" },
		{ "UTC", NOW, "2026-12-24 09:39 +100", "invalid time" },
		{ "UTC", NOW, "2026-12-24 09:39 +2400", "invalid time" },
		{ "UTC", NOW, "2026-12-24 09:39 2025", "invalid time" },
		{ "UTC", NOW, "2026-12-24 UTC", "invalid time" },
		{ "UTC", NOW, "Wed, 24 Dec 2026 09:39:27 +0100", "weekday" },
		{ "UTC", NOW, "Wed Dec 24 09:39:27", "weekday" },
		{ "UTC", NOW, "Wed 09:39", "invalid time" },
		{ "UTC", NOW, "Dec 09:39", "invalid time" },
		{ "UTC", NOW, "Dec 2026", "invalid time" },
		{ "UTC", NOW, "24 Dec 26 09:39", "invalid time" },
		{ "UTC", NOW, "Feb 30 09:39", "no day 30" },
		{ "UTC", NOW, "Dec 24 15:32:00", "in the future" },
		{ "UTC", NOW, "today 23:00", "in the future" },
		{ "LINT-14", NOW, "14:33 UTC", "\"2026-12-23 14:33 UTC\"" },
		{ "UTC", NOW, "yesterday", "invalid time" },
		{ "UTC", NOW, "13:00 AM", "invalid time" },
		{ "UTC", NOW, "01:00-02:00", "invalid time" },
		{ "UTC", NOW, "01/02/2026", "YYYY-MM-DD" },
		{ "UTC", NOW, "01.02.2026 09:39", "invalid time" },
		{ "UTC", NOW, "01-02-2026 09:39", "invalid time" },
		{ "UTC", NOW, "now-1M", "months (M)" },
		{ "UTC", NOW, "now-1d/d", "not supported" },
		{ "UTC", NOW, "now+1m", "invalid time" },
		{ "UTC", NOW, "179810156712", "invalid time" },
		{ "UTC", NOW, "@1798101567123", "invalid time" },
		{ BERLIN, NOW, "I1224 08:39:27.123456", "append UTC" },
		{ "UTC", NOW, "I1224 08:39:27.123456 2025", "invalid time" },
	};
	struct err e = ERR_INIT;
	int64_t ms;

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

static void a_range_may_end_in_the_future(void **)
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

static void expect_time(const char *text, int64_t want_ms)
{
	if (instant(text) != want_ms)
		fail_msg("'%s' is misread with TZ=%s", text, getenv("TZ"));
}

/* Print in one zone, and read in that zone and in another. */
static void check_formatters(int64_t ms, const char *zone, const char *other)
{
	char exact[CLOCK_TEXT], seconds[3][CLOCK_TEXT];

	set_zone(zone);
	clock_format_ms(ms, exact);
	clock_format_local(ms * CLOCK_MS, seconds[0]);
	clock_format_utc(ms * CLOCK_MS, seconds[1]);
	clock_format_compact(ms * CLOCK_MS, seconds[2]);
	for (int pass = 0; pass < 2; pass++) {
		expect_time(exact, ms);
		for (size_t i = 0; i < COUNT(seconds); i++)
			expect_time(seconds[i], ms - ms % 1000);
		set_zone(other);
	}
}

static void every_printed_time_is_read_back(void **)
{
	/* Each zone has its DST changes of 2026, if any. */
	static const char *const zones[][3] = {
		{ "UTC", NOW, NOW },
		{ "<+0545>-5:45", NOW, NOW },
		{ "LINT-14", NOW, NOW },
		{ BERLIN, "2026-03-29T01:00Z", "2026-10-25T01:00Z" },
		{ "GMT0BST,M3.5.0/1,M10.5.0", "2026-03-29T01:00Z",
		  "2026-10-25T01:00Z" },
		{ "NST3:30NDT,M3.2.0,M11.1.0", "2026-03-08T05:30Z",
		  "2026-11-01T04:30Z" },
		{ "<+1030>-10:30<+11>-11,M10.1.0,M4.1.0", "2026-04-04T15:00Z",
		  "2026-10-03T15:30Z" },
		{ "<+1245>-12:45<+1345>,M9.5.0/2:45,M4.1.0/3:45",
		  "2026-04-04T14:00Z", "2026-09-26T14:00Z" },
	};
	unsigned short seed[3] = { 1, 2, 3 };

	for (size_t i = 0; i < 200 * COUNT(zones); i++) {
		const char *const *zone = zones[i % COUNT(zones)];
		const char *other = zones[(size_t)nrand48(seed) %
		                          COUNT(zones)][0];
		const int64_t change_ms = instant(zone[1 + nrand48(seed) % 2]);
		/* Within two hours of a change, and within 34 years. */
		const int64_t near_ms = nrand48(seed) % 14400000 - 7200000;
		const int64_t far_ms = (nrand48(seed) - INT64_C(0x40000000)) *
		                       999;

		check_formatters(change_ms + near_ms, zone[0], other);
		check_formatters(change_ms + far_ms, zone[0], other);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(valid_times_survive_a_round_trip),
		cmocka_unit_test(pasted_times_are_read),
		cmocka_unit_test(doubtful_times_are_refused),
		cmocka_unit_test(a_range_may_end_in_the_future),
		cmocka_unit_test(every_printed_time_is_read_back),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
