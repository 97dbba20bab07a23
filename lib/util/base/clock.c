/* clock.c - clock access, and formatting and parsing of timestamps. */
#include "util/base/clock.h"

int64_t clock_wall_ns(void)
{
	struct timespec t;

	(void)clock_gettime(CLOCK_REALTIME, &t);
	return (int64_t)t.tv_sec * CLOCK_NS + t.tv_nsec;
}

int64_t clock_monotonic_ms(void)
{
	struct timespec t;

	(void)clock_gettime(CLOCK_MONOTONIC, &t);
	return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

void clock_pause(unsigned ms)
{
	const struct timespec t = {
		.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000L,
	};

	(void)nanosleep(&t, NULL);
}

static void format(int64_t wall_ns, bool compact, char *out)
{
	time_t s = (time_t)(wall_ns / CLOCK_NS);
	struct tm tm;
	size_t n = 0;

	if (wall_ns >= 0 && gmtime_r(&s, &tm) != NULL)
		n = strftime(out, CLOCK_TEXT, compact ? "%Y%m%dT%H%M%SZ"
		             : "%Y-%m-%dT%H:%M:%SZ", &tm);
	out[n] = '\0';
}

void clock_format_utc(int64_t wall_ns, char out[CLOCK_TEXT])
{
	format(wall_ns, false, out);
}

void clock_format_compact(int64_t wall_ns, char out[CLOCK_TEXT])
{
	format(wall_ns, true, out);
}

static const char *format_local(time_t s, const char *fraction,
                                char out[CLOCK_TEXT])
{
	struct tm tm = {};
	char date[24] = "", zone[8] = "Z";
	unsigned minutes;

	if (localtime_r(&s, &tm) != NULL)
		(void)strftime(date, sizeof(date), "%Y-%m-%d %H:%M:%S", &tm);
	minutes = (unsigned)(labs(tm.tm_gmtoff) / 60);
	if (minutes != 0)
		(void)snprintf(zone, sizeof(zone), "%c%02u:%02u",
		               tm.tm_gmtoff < 0 ? '-' : '+', minutes / 60 % 100,
		               minutes % 60);
	(void)snprintf(out, CLOCK_TEXT, "%.20s%.4s%.6s", date, fraction, zone);
	return out;
}

const char *clock_format_local(int64_t wall_ns, char out[CLOCK_TEXT])
{
	return format_local((time_t)(wall_ns / CLOCK_NS), "", out);
}

const char *clock_format_ms(int64_t wall_ms, char out[CLOCK_TEXT])
{
	char fraction[8];

	(void)snprintf(fraction, sizeof(fraction), ".%03u",
	               (unsigned)(wall_ms % 1000) % 1000);
	return format_local((time_t)(wall_ms / 1000), fraction, out);
}

/* Parse exactly `n` decimal digits. Returns false if there are fewer. */
static bool digits(const char **at, int n, int *out)
{
	*out = 0;
	for (; n > 0; n--, (*at)++) {
		if (**at < '0' || **at > '9')
			return false;
		*out = *out * 10 + (**at - '0');
	}
	return true;
}

static bool literal(const char **at, char c, bool compact)
{
	if (compact)
		return true;
	if (**at != c)
		return false;
	(*at)++;
	return true;
}

static bool fraction(const char **at, int64_t *ns)
{
	int64_t unit = CLOCK_NS / 10;

	*ns = 0;
	if (**at != '.')
		return true;
	(*at)++;
	if (**at < '0' || **at > '9')
		return false;
	for (; **at >= '0' && **at <= '9'; (*at)++, unit /= 10)
		*ns += (**at - '0') * unit;
	return true;
}

static bool offset(const char **at, int *minutes)
{
	int sign = **at == '-' ? -1 : 1, h, m;

	*minutes = 0;
	if (**at == 'Z' || **at == 'z') {
		(*at)++;
		return true;
	}
	if (**at != '+' && **at != '-')
		return false;
	(*at)++;
	if (!digits(at, 2, &h) || !literal(at, ':', false) ||
	    !digits(at, 2, &m) || h > 23 || m > 59)
		return false;
	*minutes = sign * (h * 60 + m);
	return true;
}

static bool in_range(const struct tm *tm)
{
	static const int days[] = {
		31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31,
	};
	int y = tm->tm_year + 1900;
	int leap = (y % 4 == 0 && y % 100 != 0) || y % 400 == 0;

	return y >= 1970 && tm->tm_mon >= 0 && tm->tm_mon < 12 &&
	       tm->tm_mday >= 1 &&
	       tm->tm_mday <= days[tm->tm_mon] + (tm->tm_mon == 1 && leap) &&
	       tm->tm_hour < 24 && tm->tm_min < 60 && tm->tm_sec <= 60;
}

static bool read_time(const char *at, int64_t *out)
{
	bool compact = strlen(at) >= 9 && (at[8] == 'T' || at[8] == 't');
	struct tm tm = {};
	int64_t ns, s, sum;
	int minutes;

	if (!digits(&at, 4, &tm.tm_year) || !literal(&at, '-', compact) ||
	    !digits(&at, 2, &tm.tm_mon) || !literal(&at, '-', compact) ||
	    !digits(&at, 2, &tm.tm_mday) || (*at != 'T' && *at != 't'))
		return false;
	at++;
	if (!digits(&at, 2, &tm.tm_hour) || !literal(&at, ':', compact) ||
	    !digits(&at, 2, &tm.tm_min) || !literal(&at, ':', compact) ||
	    !digits(&at, 2, &tm.tm_sec) || !fraction(&at, &ns) ||
	    !offset(&at, &minutes) || *at != '\0')
		return false;
	tm.tm_year -= 1900;
	tm.tm_mon -= 1;
	if (!in_range(&tm))
		return false;
	s = (int64_t)timegm(&tm) - minutes * INT64_C(60);
	if (s < 0 || ckd_mul(&sum, s, CLOCK_NS) || ckd_add(&sum, sum, ns))
		return false;
	*out = sum;
	return true;
}

int clock_parse(const char *text, int64_t *out_wall_ns, struct err *e)
{
	if (!read_time(text, out_wall_ns))
		return err_set(e, ERR_USAGE, "invalid time '%.64s' (example: "
		               "2026-11-23T05:06:07Z)", text);
	return 0;
}
