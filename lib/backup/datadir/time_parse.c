/* time_parse.c - parse the times that operators type and paste. */
#include "backup/datadir/time_parse.h"

#include "backup/datadir/time_scan.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/base/units.h"

#define GRAFANA_AGE TIME_PARSE_NOW "-"

enum {
	HOUR_S = 3600,
	DAY_S = 24 * HOUR_S,
	/* A time of day more than this far in the future means yesterday's. */
	AHEAD_MAX_S = 12 * HOUR_S,
	/* "00:01" typed at 23:59 is slightly ahead, not a day ago. */
	PAST_MIDNIGHT_S = HOUR_S,
};

static int invalid(const char *text, struct err *e)
{
	return err_set(e, ERR_USAGE, "invalid time '%.64s' (examples: 10m, "
	               "14:32, \"2026-12-24 14:32:10\", 2026-12-24T13:32:10Z)",
	               text);
}

static long utc_offset_s(time_t t)
{
	struct tm tm = {};

	(void)localtime_r(&t, &tm);
	return tm.tm_gmtoff;
}

/* A wall time is a reading of a clock, counted in seconds as if it were UTC.
 * Return the wall time of `ms` in the zone of `t`. */
static time_t wall_time(const struct time_scan *t, int64_t ms)
{
	const time_t s = (time_t)(ms / 1000);

	return s + (t->has_offset ? t->offset_s : utc_offset_s(s));
}

/* Does the local clock show `wall_s` at `instant`, and the zone of `t`? */
static bool is_shown_at(const struct time_scan *t, time_t wall_s,
                        time_t instant)
{
	struct tm tm;

	return localtime_r(&instant, &tm) != NULL &&
	       instant + tm.tm_gmtoff == wall_s &&
	       (t->zone[0] == '\0' || strcmp(t->zone, tm.tm_zone) == 0);
}

/* Around a DST change, a local time matches no instant, or two; mktime() would
 * guess.  Abbreviations are not unique, so only the local one is known. */
static int from_local(const struct time_scan *t, time_t wall_s, int64_t *out_ms,
                      struct err *e)
{
	const time_t first = wall_s - utc_offset_s(wall_s - DAY_S);
	const time_t second = wall_s - utc_offset_s(wall_s + DAY_S);
	const bool first_ok = is_shown_at(t, wall_s, first);
	const bool second_ok = is_shown_at(t, wall_s, second);

	if (!first_ok && !second_ok && t->zone[0] != '\0') {
		(void)err_set(e, ERR_USAGE, "invalid time '%.64s': %s is not "
		              "this host's time zone at that time", t->text,
		              t->zone);
		return err_hint(e, "replace %s with its UTC offset, as in "
		                "\"2026-12-24 14:32 +01:00\"", t->zone);
	}
	if (!first_ok && !second_ok) {
		(void)err_set(e, ERR_USAGE, "local time '%.64s' does not "
		              "exist: a daylight saving time change skips it",
		              t->text);
		return err_hint(e, "if it is from another time zone, append "
		                "the UTC offset, as in \"2026-12-24 "
		                "14:32+01:00\"");
	}
	if (first_ok && second_ok && first != second) {
		(void)err_set(e, ERR_USAGE, "local time '%.64s' is ambiguous: "
		              "a daylight saving time change repeats it",
		              t->text);
		return err_hint(e, "use \"%s\" or \"%s\"",
		                SHOWN_TIME_MS((int64_t)first * 1000 + t->ms),
		                SHOWN_TIME_MS((int64_t)second * 1000 + t->ms));
	}
	*out_ms = (int64_t)(first_ok ? first : second) * 1000 + t->ms;
	return 0;
}

static int from_wall_time(const struct time_scan *t, time_t wall_s,
                          int64_t *out_ms, struct err *e)
{
	if (t->has_offset) {
		*out_ms = (int64_t)(wall_s - t->offset_s) * 1000 + t->ms;
		return 0;
	}
	if (t->is_klog && t->zone[0] == '\0' && utc_offset_s(wall_s) != 0) {
		(void)err_set(e, ERR_USAGE, "time '%.64s' is ambiguous: "
		              "containers usually log in UTC, and the kubelet "
		              "in local time", t->text);
		return err_hint(e, "append UTC or the UTC offset, as in "
		                "\"%.64s UTC\"", t->text);
	}
	return from_local(t, wall_s, out_ms, e);
}

static time_t seconds_of_day(const struct tm *tm)
{
	return ((time_t)tm->tm_hour * 60 + tm->tm_min) * 60 + tm->tm_sec;
}

/* Find the wall time at which the date of `t` starts in `tm_year`.  Returns
 * false if there is no such date. */
static bool find_day(const struct time_scan *t, int tm_year, time_t *out_s)
{
	struct tm tm = {
		.tm_year = tm_year, .tm_mon = t->tm.tm_mon,
		.tm_mday = t->tm.tm_mday,
	};

	*out_s = timegm(&tm);
	return tm.tm_mday == t->tm.tm_mday;
}

/* The same for the most recent year in which that date has begun. */
static bool find_recent_day(const struct time_scan *t, time_t wall_now,
                            time_t *out_s)
{
	struct tm now = {};

	(void)gmtime_r(&wall_now, &now);
	for (int year = now.tm_year; year >= 70; year--)
		if (find_day(t, year, out_s) && *out_s <= wall_now)
			return true;
	return false;
}

/* Choose the day that the user most likely means by a time of day such as
 * "14:32". The result may be in the future. Yesterday is not chosen if that
 * would be before `wall_since`. */
static time_t likely_day(const struct time_scan *t, time_t wall_now,
                         time_t wall_since)
{
	const time_t today = wall_now - wall_now % DAY_S;
	const time_t wall_s = today + seconds_of_day(&t->tm);

	if (t->date == TIME_SCAN_TODAY)
		return today;
	if (t->date == TIME_SCAN_YESTERDAY)
		return today - DAY_S;
	if (wall_s - wall_now > AHEAD_MAX_S && wall_s - DAY_S >= wall_since)
		return today - DAY_S;
	if (wall_s + DAY_S - wall_now <= PAST_MIDNIGHT_S)
		return today + DAY_S;
	return today;
}

static int from_fields(const struct time_scan *t, int64_t now_ms,
                       int64_t since_ms, int64_t *out_ms, struct err *e)
{
	const time_t wall_now = wall_time(t, now_ms);
	struct tm day = {};
	time_t day_s = 0;
	bool exists = true;

	if (t->date == TIME_SCAN_FULL_DATE && t->tm.tm_year < 70)
		return err_set(e, ERR_USAGE, "invalid time '%.64s': the year "
		               "must have four digits and not be before 1970",
		               t->text);
	if (t->date == TIME_SCAN_FULL_DATE)
		exists = find_day(t, t->tm.tm_year, &day_s);
	else if (t->date == TIME_SCAN_NO_YEAR)
		exists = find_recent_day(t, wall_now, &day_s);
	else
		day_s = likely_day(t, wall_now, wall_time(t, since_ms));
	if (!exists)
		return err_set(e, ERR_USAGE, "invalid time '%.64s': that month "
		               "has no day %d", t->text, t->tm.tm_mday);
	(void)gmtime_r(&day_s, &day);
	if (t->weekday >= 0 && t->weekday != day.tm_wday)
		return err_set(e, ERR_USAGE, "invalid time '%.64s': the "
		               "weekday does not match the date", t->text);
	return from_wall_time(t, day_s + seconds_of_day(&t->tm), out_ms, e);
}

static int report_future(const struct time_scan *t, int64_t ms, int64_t now_ms,
                         struct err *e)
{
	char earlier[CLOCK_TEXT];

	(void)err_set(e, ERR_USAGE, "'%.64s' is in the future: the time on "
	              "this host is %s", t->text, SHOWN_TIME_MS(now_ms));
	if (t->date != TIME_SCAN_NO_DATE)
		return err_hint(e, "check the time zone");
	clock_format_utc((wall_time(t, ms) - DAY_S) * CLOCK_NS, earlier);
	return err_hint(e, "check the time zone; for the previous occurrence, "
	                "give the date: \"%.10s %.64s\"", earlier, t->text);
}

/* Read "10m", "1h30m ago", "10 minutes ago" or "now-10m" as a duration. */
static bool read_age(const char *text, int64_t *out_ms)
{
	static const char *const units[] = {
		"second", "sec", "minute", "min", "hour", "day", "week",
	};
	struct err unused = ERR_INIT;
	char duration[64], *unit;
	size_t len;

	if (str_has_prefix(text, GRAFANA_AGE))
		text += strlen(GRAFANA_AGE);
	len = strlen(text);
	if (len > 4 && strcmp(text + len - 4, " ago") == 0)
		len -= 4;
	/* A number without a unit is not a duration, not even 0. */
	if (len == 0 || len >= sizeof(duration) || text[len - 1] < 'a')
		return false;
	(void)snprintf(duration, sizeof(duration), "%.*s", (int)len, text);
	unit = duration + strspn(duration, "0123456789.");
	for (size_t i = 0; i < COUNT(units); i++) {
		const char *word = unit + (unit[0] == ' ');
		const size_t n = strlen(units[i]);

		if (strncmp(word, units[i], n) == 0 &&
		    (word[n] == '\0' || strcmp(word + n, "s") == 0)) {
			unit[0] = units[i][0];
			unit[1] = '\0';
			break;
		}
	}
	return units_parse_ms(duration, out_ms, &unused) == 0;
}

/* Require 10 digits for seconds and 13 for milliseconds, which covers the years
 * 2001 to 2286, so that a revision or a date without dashes is less likely to
 * be taken for a Unix time. */
static bool read_unix_time(const char *text, int64_t *out_ms)
{
	int ms;

	if (strspn(text, "0123456789") == 13 && text[13] == '\0') {
		*out_ms = strtoll(text, NULL, 10);
		return true;
	}
	text += text[0] == '@';
	if (strspn(text, "0123456789") != 10 ||
	    *time_scan_fraction(text + 10, &ms) != '\0')
		return false;
	*out_ms = strtoll(text, NULL, 10) * 1000 + ms;
	return true;
}

static int report_unknown_form(const char *text, struct err *e)
{
	const char *digits_end = text + strspn(text, "0123456789");

	(void)invalid(text, e);
	if (str_has_prefix(text, TIME_PARSE_NOW))
		return err_hint(e, "after 'now-', the units are s, m "
		                "(minutes), h, d and w; months (M), years and "
		                "rounding (/d) are not supported");
	if (digits_end > text && *digits_end == '/')
		return err_hint(e, "the order of day and month is ambiguous; "
		                "write the date as YYYY-MM-DD");
	return -1;
}

/* Parse any form.  `since_ms` is the start of the range that `typed` ends, or
 * NULL if `typed` must not be a time without a year that is still ahead. */
static int parse(const char *typed, int64_t now_ms, const int64_t *since_ms,
                 int64_t *out_ms, struct err *e)
{
	char trimmed[TIME_SCAN_TEXT];
	const char *text = time_scan_trim(typed, trimmed);
	struct time_scan t;
	int64_t ns, ms = 0;

	if (strcmp(text, TIME_PARSE_NOW) == 0 || read_age(text, &ms)) {
		if (ms > now_ms)
			return invalid(text, e);
		*out_ms = now_ms - ms;
		return 0;
	}
	if (read_unix_time(text, out_ms))
		return 0;
	if (!time_scan(text, &t)) {
		/* The compact form of RFC 3339, as in snapshot names. */
		if (clock_parse(text, &ns, e) < 0)
			return report_unknown_form(text, e);
		*out_ms = ns / CLOCK_MS;
		return 0;
	}
	if (from_fields(&t, now_ms, since_ms != NULL ? *since_ms : 0, &ms,
	                e) < 0)
		return -1;
	if (ms > now_ms && since_ms == NULL && t.date != TIME_SCAN_FULL_DATE)
		return report_future(&t, ms, now_ms, e);
	*out_ms = ms;
	return 0;
}

int time_parse(const char *text, int64_t now_ms, int64_t *out_ms, struct err *e)
{
	int64_t ms = 0;

	if (parse(text, now_ms, NULL, &ms, e) < 0)
		return -1;
	if (ms < INT64_C(1000) * 365 * DAY_S) {
		(void)err_set(e, ERR_USAGE, "invalid time '%.64s': 1970 is "
		              "usually the result of an unset timestamp", text);
		return err_hint(e, "'lifeboat snapshot list' shows the "
		                "recovery window");
	}
	*out_ms = ms;
	return 0;
}

int time_parse_range(const char *since, const char *until, int64_t now_ms,
                     struct time_parse_range *out, struct err *e)
{
	struct time_parse_range r = { .until_ms = INT64_MAX };

	if (since != NULL && parse(since, now_ms, NULL, &r.since_ms, e) < 0)
		return err_wrap(e, "--since");
	if (until != NULL &&
	    parse(until, now_ms, &r.since_ms, &r.until_ms, e) < 0)
		return err_wrap(e, "--until");
	if (r.until_ms < r.since_ms)
		return err_set(e, ERR_USAGE, "--until (%s) is before --since "
		               "(%s)", SHOWN_TIME_MS(r.until_ms),
		               SHOWN_TIME_MS(r.since_ms));
	*out = r;
	return 0;
}
