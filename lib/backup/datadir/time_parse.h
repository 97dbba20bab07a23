/* time_parse.h - parse the times that operators type and paste. */
#pragma once

#include "util/base/err.h"

#define TIME_PARSE_NOW "now"

/* Parse a point in time into milliseconds since 1970; the result is positive.
 * docs/reference/timelines.md lists the forms.  A time without a zone is local.
 * A time of day is today's, or yesterday's if today's is more than 12 hours
 * ahead.  A date without a year is the most recent such date.
 *
 * ERR_USAGE for a time without a year that is still ahead, an impossible date,
 * a wrong weekday, a zone abbreviation that is not the local one, a local time
 * that a DST change skips or repeats, and the year 1970. */
int time_parse(const char *text, int64_t now_ms, int64_t *out_ms,
               struct err *e) MUST_USE;

struct time_parse_range { int64_t since_ms, until_ms; };

/* Parse --since and --until.  NULL leaves that end open: 0 or INT64_MAX.
 * Unlike a point in time, a range may start in 1970 and end at a time of day
 * that is still ahead.  ERR_USAGE if it ends before it starts. */
int time_parse_range(const char *since, const char *until, int64_t now_ms,
                     struct time_parse_range *out, struct err *e)
	MUST_USE;
