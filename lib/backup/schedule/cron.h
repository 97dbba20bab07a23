/* cron.h - cron expressions with time zones.
 *
 * An expression has five fields: minute, hour, day of month, month and day of
 * week. Each field is a list of numbers, ranges and steps: "0,30", "8-18", or
 * "*" or "8-18" followed by "/2". "5/15" starts at 5, and "?" means "*". Months
 * and weekdays can be given as three-letter English names; 0 and 7 are both
 * Sunday, and "fri-sun" is a valid range. The nicknames @hourly, @daily (or
 * @midnight), @weekly, @monthly and @yearly (or @annually) replace all five
 * fields. The prefix "CRON_TZ=Europe/Rome " or "TZ=..." sets the zone. As in
 * Vixie cron, a day must match only one of the two day fields if neither begins
 * with "*", and otherwise both.
 *
 * A slot is the first instant at which the zone's wall clock reaches the
 * scheduled minute. A time that daylight saving skips therefore fires right
 * after the jump, and merges with a regular slot at that instant. A time that
 * occurs twice fires only the first time. Use UTC for evenly spaced slots.
 *
 * These functions change TZ temporarily (time_zone.h), and are not
 * thread-safe. */
#pragma once

#include "backup/schedule/time_zone.h"
#include "util/base/err.h"

enum { CRON_TEXT_MAX = 255 };

struct cron {
	uint64_t minute;                /* bit i is set if value i matches */
	uint32_t hour, mday, month, wday;
	bool mday_star, wday_star;      /* the field begins with "*" */
	char text[CRON_TEXT_MAX + 1];   /* the expression without its zone */
	char zone[TIME_ZONE_NAME_MAX + 1];
};

/* Parse `text` in the IANA zone `zone` (NULL or "" for UTC), unless the text
 * names its own zone. Errors are ERR_USAGE, and give the field and the 1-based
 * column. An expression that never fires, such as February 31, is an error. */
int cron_parse(struct cron *c, const char *text, const char *zone,
               struct err *e) MUST_USE;
/* Find the first slot strictly after `after`, in Unix seconds. Fails for times
 * before 1970 or after 9999, and if the zone file no longer exists. */
int cron_next(const struct cron *c, int64_t after, int64_t *out,
              struct err *e) MUST_USE;
/* Find the longest interval between consecutive slots, in seconds. The search
 * runs from the last slot at or before `from` (or from `from` if there is none)
 * to the first slot at or after `until`. */
int cron_longest_gap(const struct cron *c, int64_t from, int64_t until,
                     int64_t *out, struct err *e) MUST_USE;
