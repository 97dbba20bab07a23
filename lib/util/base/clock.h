/* clock.h - wall and monotonic clocks, and RFC 3339 timestamps. */
#pragma once

#include "util/base/err.h"

#define CLOCK_NS INT64_C(1000000000)    /* nanoseconds in a second */
#define CLOCK_MS INT64_C(1000000)       /* nanoseconds in a millisecond */
enum { CLOCK_TEXT = 32 };               /* buffer size for a timestamp */

/* Nanoseconds since the Unix epoch. Jumps when the system clock is set. */
int64_t clock_wall_ns(void);
/* Milliseconds since an arbitrary origin. Never jumps. */
int64_t clock_monotonic_ms(void);
/* Sleep for `ms` milliseconds, or until a signal arrives. */
void clock_pause(unsigned ms);

/* "2026-11-23T05:06:07Z", for JSON, log events and stored formats */
void clock_format_utc(int64_t wall_ns, char out[CLOCK_TEXT]);
/* "20261123T050607Z", which has no colons and sorts chronologically */
void clock_format_compact(int64_t wall_ns, char out[CLOCK_TEXT]);
/* "2026-11-23 06:06:07+01:00", for people: local time with its UTC offset, or
 * with "Z" if that is zero. Returns `out`. */
const char *clock_format_local(int64_t wall_ns, char out[CLOCK_TEXT]);
/* "2026-11-23 06:06:07.812+01:00", for a point in the change log. A rounded
 * time would select another revision, or miss the recovery window. */
const char *clock_format_ms(int64_t wall_ms, char out[CLOCK_TEXT]);
/* Parse RFC 3339, with any offset and fraction, or the compact form. The range
 * is 1970 to April 2262, the limit of 64-bit nanoseconds. Fails with ERR_USAGE
 * and quotes the input. */
int clock_parse(const char *text, int64_t *out_wall_ns, struct err *e) MUST_USE;
