/* time_parse.c - parse and format the times that operators type and read. */
#include "backup/datadir/time_parse.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "util/base/clock.h"
#include "util/base/units.h"

enum {
	HOUR_S = 3600,
	DAY_S = 24 * HOUR_S,
	/* A time of day more than this far in the future means yesterday's. */
	AHEAD_MAX_S = 12 * HOUR_S,
	/* "00:01" typed at 23:59 is slightly ahead, not a day ago. */
	PAST_MIDNIGHT_S = HOUR_S,
};

/* A time as it was typed. */
struct typed {
	const char *text;
	struct tm tm;
	int ms;
	bool has_date;
	const char *zone;               /* "Z", "+01:00", or "" for local */
};

/* Return the text after the optional fraction of a second. */
static const char *read_fraction(const char *s, int *ms)
{
	int unit = 100;

	if (s[0] != '.' || s[1] < '0' || s[1] > '9')
		return s;
	for (s++; *s >= '0' && *s <= '9'; s++, unit /= 10)
		*ms += (*s - '0') * unit;
	return s;
}

static bool read_fields(const char *text, struct typed *out)
{
	static const struct {
		const char *format;
		bool has_date, has_seconds;
	} forms[] = {
		{ "%Y-%m-%d %H:%M:%S", true, true }, { "%Y-%m-%dT%H:%M:%S",
		                                       true, true },
		{ "%Y-%m-%d %H:%M", true, false }, { "%Y-%m-%dT%H:%M", true,
		                                     false },
		{ "%Y-%m-%d", true, false }, { "%H:%M:%S", false, true },
		{ "%H:%M", false, false },
	};

	for (size_t i = 0; i < COUNT(forms); i++) {
		*out = (struct typed){
			.text = text, .has_date = forms[i].has_date,
		};
		out->zone = strptime(text, forms[i].format, &out->tm);
		if (out->zone == NULL)
			continue;
		/* A date alone takes no zone: the rest is a malformed time. */
		if (strchr(forms[i].format, 'H') == NULL)
			return out->zone[0] == '\0';
		if (forms[i].has_seconds)
			out->zone = read_fraction(out->zone, &out->ms);
		return out->has_date || out->zone[0] == '\0';
	}
	return false;
}

static int invalid(const char *text, struct err *e)
{
	return err_set(e, ERR_USAGE, "invalid time '%.64s' (examples: 10m, "
	               "14:32, \"2026-12-24 14:32:10\", 2026-12-24T13:32:10Z)",
	               text);
}

static long utc_offset_s(time_t t)
{
	struct tm tm = { 0 };

	(void)localtime_r(&t, &tm);
	return tm.tm_gmtoff;
}

/* `wall_s` is a reading of the local clock, counted as if it were UTC.  Around
 * a DST change it matches no instant, or two; mktime() would guess. */
static int from_local(const struct typed *t, time_t wall_s, int64_t *out_ms,
                      struct err *e)
{
	const time_t first = wall_s - utc_offset_s(wall_s - DAY_S);
	const time_t second = wall_s - utc_offset_s(wall_s + DAY_S);
	const bool first_ok = first + utc_offset_s(first) == wall_s;
	const bool second_ok = second + utc_offset_s(second) == wall_s;
	char one[TIME_PARSE_TEXT], other[TIME_PARSE_TEXT];

	if (!first_ok && !second_ok) {
		(void)err_set(e, ERR_USAGE, "local time '%.64s' does not "
		              "exist: a daylight saving time change skips it",
		              t->text);
		return err_hint(e, "if it is from another time zone, append "
		                "the UTC offset, as in \"2026-12-24 "
		                "14:32+01:00\"");
	}
	if (first_ok && second_ok && first != second) {
		time_parse_format((int64_t)first * 1000 + t->ms, one);
		time_parse_format((int64_t)second * 1000 + t->ms, other);
		(void)err_set(e, ERR_USAGE, "local time '%.64s' is ambiguous: "
		              "a daylight saving time change repeats it",
		              t->text);
		return err_hint(e, "use \"%s\" or \"%s\"", one, other);
	}
	*out_ms = (int64_t)(first_ok ? first : second) * 1000 + t->ms;
	return 0;
}

static int from_date(const struct typed *t, int64_t *out_ms, struct err *e)
{
	struct tm tm = t->tm;
	char utc[64];
	time_t wall_s;
	int64_t ns;

	if (tm.tm_year < 70)
		return err_set(e, ERR_USAGE, "invalid time '%.64s': the year "
		               "must have four digits and not be before 1970",
		               t->text);
	tm.tm_sec = 0;                  /* 23:59:60 must not move the day */
	wall_s = timegm(&tm) + t->tm.tm_sec;
	if (tm.tm_mday != t->tm.tm_mday)
		return err_set(e, ERR_USAGE, "invalid time '%.64s': that month "
		               "has no day %d", t->text, t->tm.tm_mday);
	if (t->zone[0] == '\0')
		return from_local(t, wall_s, out_ms, e);
	(void)snprintf(utc + strftime(utc, CLOCK_TEXT, "%FT%T", &t->tm),
	               sizeof(utc) - CLOCK_TEXT, "%.16s", t->zone);
	if (t->zone[0] == '.' || clock_parse(utc, &ns, e) < 0)
		return invalid(t->text, e);
	*out_ms = ns / CLOCK_MS + t->ms;
	return 0;
}

/* Resolve a time of day such as "14:32" to the day that the user most likely
 * means. The result may be in the future. Yesterday is not chosen if that would
 * be before `since_ms`. */
static int from_time_of_day(const struct typed *t, int64_t now_ms,
                            int64_t since_ms, int64_t *out_ms, struct err *e)
{
	const time_t now = (time_t)(now_ms / 1000);
	const time_t since = (time_t)(since_ms / 1000);
	const time_t wall_now = now + utc_offset_s(now);
	time_t wall_s = wall_now - wall_now % DAY_S + t->tm.tm_sec +
	                ((time_t)t->tm.tm_hour * 60 + t->tm.tm_min) * 60;

	if (wall_s - wall_now > AHEAD_MAX_S &&
	    wall_s - DAY_S >= since + utc_offset_s(since))
		wall_s -= DAY_S;
	else if (wall_s + DAY_S - wall_now <= PAST_MIDNIGHT_S)
		wall_s += DAY_S;
	return from_local(t, wall_s, out_ms, e);
}

/* Read "10m", "1h30m ago" or "10 minutes ago" as a duration. */
static bool read_age(const char *text, int64_t *out_ms)
{
	static const char *const units[] = {
		"second", "sec", "minute", "min", "hour", "day", "week",
	};
	struct err unused = ERR_INIT;
	char duration[64], *unit;
	size_t len = strlen(text);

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

/* Require ten digits, which covers the years 2001 to 2286, so that a revision
 * or a date without dashes is less likely to be taken for a Unix time. */
static bool read_unix_time(const char *text, int64_t *out_ms)
{
	int ms = 0;

	text += text[0] == '@';
	if (strspn(text, "0123456789") != 10 ||
	    *read_fraction(text + 10, &ms) != '\0')
		return false;
	*out_ms = strtoll(text, NULL, 10) * 1000 + ms;
	return true;
}

/* Parse any form.  `since_ms` is the start of the range that `text` ends, or
 * NULL if `text` must not be a time of day that is still ahead. */
static int parse(const char *text, int64_t now_ms, const int64_t *since_ms,
                 int64_t *out_ms, struct err *e)
{
	char now[TIME_PARSE_TEXT], earlier[TIME_PARSE_TEXT];
	struct typed t;
	int64_t ns, ms = 0;

	if (strcmp(text, TIME_PARSE_NOW) == 0 || read_age(text, &ms)) {
		if (ms > now_ms)
			return invalid(text, e);
		*out_ms = now_ms - ms;
		return 0;
	}
	if (read_unix_time(text, out_ms))
		return 0;
	if (!read_fields(text, &t)) {
		/* The compact form of RFC 3339, as in snapshot names. */
		if (clock_parse(text, &ns, e) < 0)
			return invalid(text, e);
		*out_ms = ns / CLOCK_MS;
		return 0;
	}
	if (t.has_date)
		return from_date(&t, out_ms, e);
	if (from_time_of_day(&t, now_ms, since_ms != NULL ? *since_ms : 0, &ms,
	                     e) < 0)
		return -1;
	if (ms > now_ms && since_ms == NULL) {
		time_parse_format(now_ms, now);
		time_parse_format(ms - DAY_S * INT64_C(1000), earlier);
		(void)err_set(e, ERR_USAGE, "'%.64s' is in the future: the "
		              "time on this host is %s", text, now);
		return err_hint(e, "check the time zone; for the previous "
		                "occurrence, give the date: \"%.10s %.64s\"",
		                earlier, text);
	}
	*out_ms = ms;
	return 0;
}

int time_parse(const char *text, int64_t now_ms, int64_t *out_ms,
               struct err *e)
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
	char start[TIME_PARSE_TEXT], end[TIME_PARSE_TEXT];

	if (since != NULL && parse(since, now_ms, NULL, &r.since_ms, e) < 0)
		return err_wrap(e, "--since");
	if (until != NULL &&
	    parse(until, now_ms, &r.since_ms, &r.until_ms, e) < 0)
		return err_wrap(e, "--until");
	if (r.until_ms < r.since_ms) {
		time_parse_format(r.since_ms, start);
		time_parse_format(r.until_ms, end);
		return err_set(e, ERR_USAGE, "--until (%s) is before --since "
		               "(%s)", end, start);
	}
	*out = r;
	return 0;
}

void time_parse_format(int64_t ms, char out[TIME_PARSE_TEXT])
{
	const time_t t = (time_t)(ms / 1000);
	struct tm tm = { 0 };
	char date[24] = "", zone[8] = "Z";
	unsigned minutes;

	(void)localtime_r(&t, &tm);
	(void)strftime(date, sizeof(date), "%Y-%m-%d %H:%M:%S", &tm);
	minutes = (unsigned)labs(tm.tm_gmtoff) / 60;
	if (minutes != 0)
		(void)snprintf(zone, sizeof(zone), "%c%02u:%02u",
		               tm.tm_gmtoff < 0 ? '-' : '+', minutes / 60 % 100,
		               minutes % 60);
	(void)snprintf(out, TIME_PARSE_TEXT, "%.20s.%03u%s", date,
	               (unsigned)(ms % 1000) % 1000, zone);
}
