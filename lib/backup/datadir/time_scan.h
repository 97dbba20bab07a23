/* time_scan.h - split a typed or pasted time into its fields. */
#pragma once

#include "util/base/macro.h"

enum { TIME_SCAN_TEXT = 128 };

enum time_scan_date {
	TIME_SCAN_NO_DATE,
	TIME_SCAN_TODAY,
	TIME_SCAN_YESTERDAY,
	TIME_SCAN_NO_YEAR,
	TIME_SCAN_FULL_DATE,
};

struct time_scan {
	const char *text;
	struct tm tm;                   /* the day may not exist in its month */
	int ms;
	int weekday;                    /* 0 is Sunday; -1 if not given */
	enum time_scan_date date;
	bool is_klog;
	bool has_offset;                /* also set by UTC, GMT and Z */
	int offset_s;
	char zone[8];                   /* any other abbreviation, or "" */
};

/* Copy `text` without surrounding white space, and with no-break spaces
 * replaced by spaces.  Returns `out`, or `text` if that is too long. */
const char *time_scan_trim(const char *text, char out[TIME_SCAN_TEXT]);

/* Read the optional fraction of a second, and return the text after it. */
const char *time_scan_fraction(const char *text, int *out_ms);

/* Read trimmed text of this form, with a date, a time of day, or both:
 *
 *     [weekday] [date] [time [AM|PM] [offset] [abbreviation] [year]]
 *
 * Returns false if the text has another form.  `out` points to `text`. */
bool time_scan(const char *text, struct time_scan *out);
