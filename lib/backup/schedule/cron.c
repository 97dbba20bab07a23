/* cron.c - parse cron expressions and find the times at which they fire. */
#include "backup/schedule/cron.h"

#include "util/base/utf8.h"

#define BLANKS " \t\r\n"
#define DAY ((int64_t)86400)
#define TIME_MAX ((int64_t)253402300799)        /* the last second of 9999 */
/* A given date falls on a given weekday at least every 28 years, or 40 years
 * across 2100. */
enum { DAYS_MAX = 41 * 366 };

static const char *const month_names[] = {
	"jan", "feb", "mar", "apr", "may", "jun",
	"jul", "aug", "sep", "oct", "nov", "dec", NULL
};
static const char *const wday_names[] = {
	"sun", "mon", "tue", "wed", "thu", "fri", "sat", NULL
};

static const struct field {
	const char *name;
	unsigned lo, hi;
	const char *const *words;       /* words[0] means `lo` */
	const char *unit, *period;      /* for the hint about '@every' */
} fields[] = {
	{ "minute", 0, 59, NULL, "m", "an hour" },
	{ "hour", 0, 23, NULL, "h", "a day" },
	{ "day of month", 1, 31, NULL, NULL, NULL },
	{ "month", 1, 12, month_names, NULL, NULL },
	{ "day of week", 0, 7, wday_names, NULL, NULL },
};
enum { FIELDS = COUNT(fields) };

static const struct {
	const char *name, *text;
} nicknames[] = {
	{ "@hourly", "0 * * * *" },
	{ "@daily", "0 0 * * *" },
	{ "@midnight", "0 0 * * *" },
	{ "@weekly", "0 0 * * 0" },
	{ "@monthly", "0 0 1 * *" },
	{ "@yearly", "0 0 1 1 *" },
	{ "@annually", "0 0 1 1 *" },
};

/* ---- parsing ---- */

struct reader {
	const char *text, *p;           /* `p` stops at an error */
	const struct field *f;
};

static int column(const struct reader *r)
{
	return (int)(r->p - r->text) + 1;
}

static int read_number(struct reader *r, unsigned lo, unsigned hi,
                       unsigned *out, struct err *e)
{
	unsigned v = 0;
	int n = 0;

	for (; n < 4 && isdigit((unsigned char)r->p[n]); n++)
		v = v * 10 + (unsigned)(r->p[n] - '0');
	while (isdigit((unsigned char)r->p[n]))
		n++;
	if (n > 4 || v < lo || v > hi)
		return err_set(e, ERR_USAGE, "'%.*s' is not in %u-%u", n, r->p,
		               lo, hi);
	r->p += n;
	*out = v;
	return 0;
}

/* Return the index in `words` of the `n` letters at `p`, or -1. */
static int find_name(const char *const *words, const char *p, int n)
{
	for (int i = 0; n == 3 && words != NULL && words[i] != NULL; i++)
		if (strncasecmp(words[i], p, 3) == 0)
			return i;
	return -1;
}

static int refuse_char(const struct reader *r, struct err *e)
{
	return err_set(e, ERR_USAGE, "unexpected '%c'",
	               isprint((unsigned char)*r->p) ? *r->p : '?');
}

static int read_value(struct reader *r, unsigned *out, struct err *e)
{
	uint32_t c = 0;
	int n = 0, name;

	if (isdigit((unsigned char)*r->p))
		return read_number(r, r->f->lo, r->f->hi, out, e);
	while (isalpha((unsigned char)r->p[n]))
		n++;
	name = find_name(r->f->words, r->p, n);
	if (name >= 0) {
		r->p += n;
		*out = r->f->lo + (unsigned)name;
		return 0;
	}
	if (n > 0 && r->f->words != NULL)
		return err_set(e, ERR_USAGE, "unknown name '%.*s'",
		               n > 20 ? 20 : n, r->p);
	if (*r->p == '\0' || isspace((unsigned char)*r->p))
		return err_set(e, ERR_USAGE, "a value is missing");
	n = (int)utf8_decode(r->p, strlen(r->p), &c);
	if (n > 1 && !utf8_is_control(c))
		return err_set(e, ERR_USAGE, "unexpected '%.*s' (U+%04X)", n,
		               r->p, (unsigned)c);
	return refuse_char(r, e);
}

static bool is_star(char c)
{
	return c == '*' || c == '?';
}

/* Parse "*", "?", "a" or "a-b". Before a step, "a" means from a to the
 * maximum. */
static int read_range(struct reader *r, unsigned *a, unsigned *b, struct err *e)
{
	const char *start = r->p;

	*a = r->f->lo;
	*b = r->f->hi;
	if (is_star(*r->p)) {
		r->p++;
		return 0;
	}
	if (read_value(r, a, e) < 0)
		return -1;
	if (*r->p == '/') {
		if (r->f->words == wday_names && *a < 7)
			*b = 6;         /* 7 is Sunday again */
		return 0;
	}
	*b = *a;
	if (*r->p != '-')
		return 0;
	r->p++;
	if (read_value(r, b, e) < 0)
		return -1;
	if (r->f->words == wday_names && *b == 0 && *a > 0)
		*b = 7;
	if (*a <= *b)
		return 0;
	r->p = start;
	return err_set(e, ERR_USAGE, "the range ends before it starts");
}

/* Steps restart every hour or day. "*"/60 therefore fires once an hour, and a
 * longer step would not have the expected effect. */
static int read_step(struct reader *r, unsigned *step, struct err *e)
{
	unsigned max_step = r->f->hi + (r->f->unit != NULL);

	if (!isdigit((unsigned char)*r->p))
		return err_set(e, ERR_USAGE, "the step must be a number");
	if (read_number(r, 1, max_step, step, e) == 0)
		return 0;
	if (r->f->unit == NULL || *r->p == '0')
		return -1;
	return err_hint(e, "write 0 for once %s, or '@every %.*s%s' instead of "
	                "all fields", r->f->period,
	                (int)strspn(r->p, "0123456789"), r->p, r->f->unit);
}

static int read_item(struct reader *r, uint64_t *bits, struct err *e)
{
	unsigned a, b, step = 1;

	if (read_range(r, &a, &b, e) < 0)
		return -1;
	if (*r->p == '/') {
		r->p++;
		if (read_step(r, &step, e) < 0)
			return -1;
	}
	for (unsigned v = a; v <= b; v += step)
		*bits |= UINT64_C(1) << v;
	return 0;
}

static int read_field(struct reader *r, uint64_t *bits, struct err *e)
{
	for (*bits = 0;; r->p++) {
		if (read_item(r, bits, e) < 0)
			return -1;
		if (*r->p != ',')
			break;
	}
	if (*r->p != '\0' && !isspace((unsigned char)*r->p))
		return refuse_char(r, e);
	return 0;
}

/* Return the expression for a nickname such as "@daily", or NULL. */
static const char *expand(const char *text)
{
	for (size_t i = 0; i < COUNT(nicknames); i++)
		if (strcasecmp(text, nicknames[i].name) == 0)
			return nicknames[i].text;
	return NULL;
}

/* Reject an expression with more than five fields. The hint offers both
 * corrections: dropping a leading seconds field, or dropping the last
 * fields. */
static int refuse_seconds(const char *text, struct err *e)
{
	const char *second = NULL, *fifth = text, *end = text, *p = text;

	for (int i = 0; i <= FIELDS; i++) {
		fifth = end;
		p = end + strspn(end, BLANKS);
		end = p + strcspn(p, BLANKS);
		if (i == 1)
			second = p;
	}
	/* A word that is not a weekday is a command, as in a crontab. */
	if (!isdigit((unsigned char)*p) && !is_star(*p) &&
	    find_name(wday_names, p, (int)(end - p)) < 0)
		return 0;
	(void)err_set(e, ERR_USAGE,
	              "more than 5 fields: a seconds field is not supported");
	return err_hint(e, "write '%.*s', or '%.*s' if the minute comes first",
	                (int)(end - second), second, (int)(fifth - text), text);
}

/* `text` points into `all`, from whose start columns are counted. */
static int read_fields(struct cron *c, const char *all, const char *text,
                       struct err *e)
{
	struct reader r = { .text = all, .p = text };
	uint64_t bits[FIELDS];
	bool star[FIELDS];

	if (*text == '@' && (r.text = r.p = expand(text)) == NULL) {
		(void)err_set(e, ERR_USAGE, "unknown nickname");
		return err_hint(e, "use @hourly, @daily, @weekly, @monthly, "
		                "@yearly, '@every 6h', or five fields");
	}
	if (refuse_seconds(r.p, e) < 0)
		return -1;
	for (int i = 0; i < FIELDS; i++) {
		while (isspace((unsigned char)*r.p))
			r.p++;
		if (*r.p == '\0')
			return err_set(e, ERR_USAGE, "the %s field is missing: "
			               "found %d of 5 fields",
			               fields[i].name, i);
		r.f = &fields[i];
		star[i] = is_star(*r.p);
		if (read_field(&r, &bits[i], e) < 0)
			return err_wrap(e, "%s field, column %d", r.f->name,
			                column(&r));
	}
	while (isspace((unsigned char)*r.p))
		r.p++;
	if (*r.p != '\0')
		return err_set(e, ERR_USAGE,
		               "column %d: text after the fifth field",
		               column(&r));
	c->minute = bits[0];
	c->hour = (uint32_t)bits[1];
	c->mday = (uint32_t)bits[2];
	c->month = (uint32_t)bits[3];
	c->wday = (uint32_t)((bits[4] | bits[4] >> 7) & 0x7f);
	c->mday_star = star[2];
	c->wday_star = star[4];
	return 0;
}

/* ---- slots ---- */

static bool fires_on(const struct cron *c, int64_t day)
{
	time_t t = (time_t)(day * DAY);
	struct tm tm;
	bool m, w;

	if (gmtime_r(&t, &tm) == NULL || !(c->month >> (tm.tm_mon + 1) & 1))
		return false;
	m = c->mday >> tm.tm_mday & 1;
	w = c->wday >> tm.tm_wday & 1;
	return c->mday_star || c->wday_star ? m && w : m || w;
}

/* Return the first minute of the day at or after `min` that fires, or -1. */
static int minute_of_day(const struct cron *c, int min)
{
	for (; min < 24 * 60; min++) {
		if (!(c->hour >> (min / 60) & 1))
			min += 59 - min % 60;
		else if (c->minute >> (min % 60) & 1)
			return min;
	}
	return -1;
}

static int next_in(const struct cron *c, const struct time_zone *z,
                   int64_t after, int64_t *out, struct err *e)
{
	int64_t wall, day, t;
	int min;

	if (after < 0 || after > TIME_MAX)
		return err_set(e, ERR_USAGE, "time is out of range: %lld",
		               (long long)after);
	/* Earlier wall-clock times have fired before `after`, because
	 * time_zone_to_unix() is monotonic. */
	wall = time_zone_wall(z, after);
	day = (wall >= 0 ? wall : wall - DAY + 1) / DAY;
	min = (int)((wall - day * DAY) / 60);
	for (int i = 0; i < DAYS_MAX; i++, day++, min = 0) {
		if (!fires_on(c, day))
			continue;
		for (; (min = minute_of_day(c, min)) >= 0; min++) {
			t = time_zone_to_unix(z, day * DAY + min * 60);
			if (t > after) {
				*out = t;
				return 0;
			}
		}
	}
	return err_set(e, ERR_USAGE, "the expression never fires");
}

static int last_in(const struct cron *c, const struct time_zone *z, int64_t at,
                   int64_t *out, struct err *e)
{
	int64_t lo = 0, hi = at, mid, t;

	if (next_in(c, z, lo, &t, e) < 0)
		return -1;
	if (t > at)
		return err_set(e, ERR_MISSING,
		               "the expression does not fire before that time");
	/* Invariant: the slot after `lo` is at or before `at`, and the slot
	 * after `hi` is later. */
	while (lo + 1 < hi) {
		mid = lo + (hi - lo) / 2;
		if (next_in(c, z, mid, &t, e) < 0)
			return -1;
		if (t <= at)
			lo = mid;
		else
			hi = mid;
	}
	return next_in(c, z, lo, out, e);
}

/* Copy the zone of "CRON_TZ=Europe/Rome 0 2 * * *" to `zone`, and return the
 * rest of the expression. */
static const char *read_zone(const char *text, char zone[CRON_TEXT_MAX + 1])
{
	const char *p = text + strspn(text, BLANKS);
	size_t len;

	if (strncmp(p, "CRON_TZ=", 8) != 0 && strncmp(p, "TZ=", 3) != 0)
		return p;
	p = strchr(p, '=') + 1;
	len = strcspn(p, BLANKS);
	(void)snprintf(zone, CRON_TEXT_MAX + 1, "%.*s", (int)len, p);
	return p + len + strspn(p + len, BLANKS);
}

int cron_parse(struct cron *c, const char *text, const char *zone,
               struct err *e)
{
	struct time_zone utc = TIME_ZONE_INIT;
	struct cron n = { .minute = 0 };
	char prefix[CRON_TEXT_MAX + 1] = "";
	const char *expr;
	int64_t t;

	if (strlen(text) > CRON_TEXT_MAX)
		return err_set(e, ERR_USAGE,
		               "the cron expression is longer than %d bytes",
		               CRON_TEXT_MAX);
	expr = read_zone(text, prefix);
	if (prefix[0] != '\0')
		zone = prefix;
	else if (zone == NULL || *zone == '\0')
		zone = "UTC";
	if (time_zone_check(zone, e) < 0)
		return -1;
	if (read_fields(&n, text, expr, e) < 0 ||
	    next_in(&n, &utc, 0, &t, e) < 0)
		return err_wrap(e, "cron expression '%s'", text);
	STR_COPY(n.text, expr);
	STR_COPY(n.zone, zone);
	*c = n;
	return 0;
}

int cron_next(const struct cron *c, int64_t after, int64_t *out, struct err *e)
{
	AUTO(time_zone_leave) struct time_zone z = TIME_ZONE_INIT;

	if (time_zone_enter(&z, c->zone, e) < 0)
		return -1;
	return next_in(c, &z, after, out, e);
}

int cron_longest_gap(const struct cron *c, int64_t from, int64_t until,
                     int64_t *out, struct err *e)
{
	AUTO(time_zone_leave) struct time_zone z = TIME_ZONE_INIT;
	struct err ignored = ERR_INIT;
	int64_t slot, next, longest = 0;

	if (time_zone_enter(&z, c->zone, e) < 0)
		return -1;
	if (last_in(c, &z, from, &slot, &ignored) < 0)
		slot = from;
	do {
		if (next_in(c, &z, slot, &next, e) < 0)
			return -1;
		if (next - slot > longest)
			longest = next - slot;
		slot = next;
	} while (slot < until);
	*out = longest;
	return 0;
}
