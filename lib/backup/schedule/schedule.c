/* schedule.c - plan the next snapshot: slots, jitter, retries and catch-up. */
#include "backup/schedule/schedule.h"

#include <sys/param.h>

#include "backup/catalog/recency.h"
#include "util/base/clock.h"
#include "util/base/units.h"

#define DAY ((int64_t)86400)

/* A slot that is more overdue than this counts as missed. */
enum { LATE_S = 60 };

int schedule_every(struct schedule *s, int64_t interval_s, struct err *e)
{
	if (interval_s < 1 || interval_s > SCHEDULE_INTERVAL_MAX)
		return err_set(e, ERR_USAGE,
		               "the interval must be between 1s and 366d, but "
		               "is %llds",
		               (long long)interval_s);
	s->interval_s = interval_s;
	return 0;
}

/* "6h" and "every 6h" are not cron expressions, but the intent is clear. */
static void hint_every(const char *expr, struct err *e)
{
	const char *p = strncmp(expr, "every ", 6) == 0 ? expr + 6 : expr;
	int64_t ms;

	if (units_parse_ms(p, &ms, &(struct err)ERR_INIT) == 0)
		(void)err_hint(e, "write '@every %s'", p);
}

/* Return the duration in "@every 6h", or NULL for other expressions. */
static const char *after_every(const char *expr)
{
	const char *p = expr + strspn(expr, " \t");

	if (strncasecmp(p, "@every", 6) != 0 || (p[6] != ' ' && p[6] != '\t'))
		return NULL;
	return p + 6 + strspn(p + 6, " \t");
}

int schedule_cron(struct schedule *s, const char *expr, const char *zone,
                  struct err *e)
{
	const char *every = after_every(expr);
	int64_t ms;

	if (every != NULL) {
		if (units_parse_ms(every, &ms, e) < 0 ||
		    schedule_every(s, ms / 1000, e) < 0)
			return err_wrap(e, "cron expression '%.255s'", expr);
		return 0;
	}
	if (cron_parse(&s->cron, expr, zone, e) < 0) {
		hint_every(expr, e);
		return -1;
	}
	s->interval_s = 0;
	return 0;
}

/* FNV-1a with a final mix, so that each input bit affects all output bits. */
static uint64_t hash(uint64_t h, const char *text, size_t len)
{
	for (size_t i = 0; i < len; i++)
		h = (h ^ (unsigned char)text[i]) * UINT64_C(0x100000001b3);
	h ^= h >> 33;
	h *= UINT64_C(0xff51afd7ed558ccd);
	return h ^ h >> 33;
}

void schedule_spread(struct schedule *s, const char *node, int64_t spread_s)
{
	AUTO(buf_close) struct buf b = BUF_INIT(BUF_MAX_LINE);
	uint64_t h = hash(UINT64_C(0xcbf29ce484222325), node, strlen(node));

	schedule_print(s, &b);
	if (b.data != NULL)
		h = hash(h, b.data, b.len);
	s->phase = (uint32_t)(h >> 32);
	s->spread_s = MIN(MAX(spread_s, 0), SCHEDULE_INTERVAL_MAX);
}

void schedule_take_turn(struct schedule *s, unsigned turn, unsigned count,
                        int64_t spread_s)
{
	/* Round up, so that the delay is not a second short. */
	s->phase = (uint32_t)((((uint64_t)turn << 32) + count - 1) / count);
	s->spread_s = spread_s;
}

/* Format as "90s", "15m", "6h" or "3d", with the largest exact unit. */
static const char *format_duration(int64_t s, char out[24])
{
	static const struct {
		int64_t s;
		char unit;
	} units[] = { { DAY, 'd' }, { 3600, 'h' }, { 60, 'm' }, { 1, 's' } };
	int i = 0;

	while (s % units[i].s != 0)
		i++;
	if (s == 0)
		i = 3;
	(void)snprintf(out, 24, "%lld%c", (long long)(s / units[i].s),
	               units[i].unit);
	return out;
}

/* schedule_spread() hashes this text, so changing it moves every node's
 * snapshot time. */
void schedule_print(const struct schedule *s, struct buf *b)
{
	char t[24];

	if (s->interval_s > 0)
		buf_printf(b, "every %s", format_duration(s->interval_s, t));
	else
		buf_printf(b, "at '%s' in %s", s->cron.text, s->cron.zone);
}

static int next_slot(const struct schedule *s, int64_t after, int64_t *out,
                     struct err *e)
{
	if (s->interval_s == 0)
		return cron_next(&s->cron, MAX(after, 0), out, e);
	*out = (MAX(after, 0) / s->interval_s + 1) * s->interval_s;
	return 0;
}

/* Convert `t` to the current wall clock. Return 0 if that is not possible. */
static int64_t to_wall(const struct schedule_time *t,
                       const struct schedule_time *now)
{
	if (t->mono >= 0 && t->mono <= now->mono)
		return MAX(now->wall - (now->mono - t->mono), 1);
	if (t->wall <= 0 || recency_is_future(t->wall, now->wall))
		return 0;
	return MIN(t->wall, now->wall);
}

/* The inputs of the decision, all on the current wall clock. */
struct position {
	int64_t now, good, attempt;     /* 0: unknown */
	int64_t slot, gap;              /* next slot; time to the one after */
	int64_t at;                     /* the slot plus this node's jitter */
	/* The number of failed attempts for this slot. The special value
	 * retries + 2 marks a permanent error, which is not retried. */
	int round;
};

static int read_position(const struct schedule *s,
                         const struct schedule_state *st,
                         struct position *v, struct err *e)
{
	int64_t served, next, tolerance;
	uint64_t spread;

	v->now = st->now.wall;
	v->good = to_wall(&st->good, &st->now);
	v->attempt = to_wall(&st->attempt, &st->now);
	served = MAX(v->good, v->attempt);
	if (served == 0)
		served = v->now;
	if (next_slot(s, served, &v->slot, e) < 0 ||
	    next_slot(s, v->slot, &next, e) < 0)
		return -1;
	/* If the clock is set back by a few seconds after a snapshot, the same
	 * slot must not run again. */
	tolerance = MIN((next - v->slot) / 10, 30);
	if (v->slot - served <= tolerance) {
		v->slot = next;
		if (next_slot(s, v->slot, &next, e) < 0)
			return -1;
	}
	v->gap = next - v->slot;
	spread = (uint64_t)MIN(s->spread_s, v->gap / 10);
	v->at = v->slot + (int64_t)(spread * s->phase >> 32);
	v->round = st->failures > 0 ? (st->failures - 1) % (s->retries + 1) + 1
	                            : 0;
	if (st->failures > 0 && st->final)
		v->round = s->retries + 2;
	return 0;
}

static int64_t backoff(const struct schedule *s, int k)
{
	int64_t t = s->retry_first_s;

	while (--k > 0 && t < s->retry_max_s)
		t *= 2;
	return MIN(t, s->retry_max_s);
}

static void plan_first(const struct position *v, struct schedule_plan *p)
{
	char t[CLOCK_TEXT];

	*p = (struct schedule_plan){ .reason = SCHEDULE_FIRST, .at = v->now };
	clock_format_utc(v->good * CLOCK_NS, t);
	if (v->good == 0)
		STR_COPY(p->why, "there is no snapshot yet");
	else
		(void)snprintf(p->why, sizeof(p->why),
		               "the last snapshot, from %s, is too old", t);
}

static void plan_retry(const struct schedule *s, const struct position *v,
                       struct schedule_plan *p)
{
	*p = (struct schedule_plan){ .reason = SCHEDULE_RETRY };
	p->at = v->attempt == 0 ? v->now : v->attempt + backoff(s, v->round);
	(void)snprintf(p->why, sizeof(p->why), "retry %d of %d", v->round,
	               s->retries);
}

static void plan_slot(const struct schedule *s, const struct position *v,
                      struct schedule_plan *p)
{
	char t[CLOCK_TEXT];

	*p = (struct schedule_plan){ .at = v->at, .slot = v->slot };
	clock_format_utc(v->slot * CLOCK_NS, t);
	if (v->round > s->retries + 1) {
		p->reason = SCHEDULE_RESUME;
		(void)snprintf(p->why, sizeof(p->why), "slot %s: the last "
		               "error is permanent, so there are no retries",
		               t);
	} else if (v->round > s->retries) {
		p->reason = SCHEDULE_RESUME;
		(void)snprintf(p->why, sizeof(p->why),
		               "slot %s after %d failed retries",
		               t, s->retries);
	} else if (v->now - v->at > MIN(v->gap / 10, LATE_S)) {
		p->reason = SCHEDULE_MISSED;
		(void)snprintf(p->why, sizeof(p->why),
		               "catching up on the missed slot %s", t);
	} else {
		p->reason = SCHEDULE_REGULAR;
		(void)snprintf(p->why, sizeof(p->why), "regular slot %s", t);
	}
}

/* Return 1 if the newest snapshot is older than one period, or else 0. */
static int is_stale(const struct schedule *s, const struct position *v,
                    struct err *e)
{
	int64_t slot = v->slot;

	if (v->good == 0)
		return 1;
	if (s->interval_s > 0)
		return v->now - v->good > s->interval_s;
	/* With cron, it is stale once two slots have passed. */
	if (slot <= v->now && next_slot(s, slot, &slot, e) < 0)
		return -1;
	return slot <= v->now;
}

int schedule_next(const struct schedule *s, const struct schedule_state *st,
                  struct schedule_plan *out, struct err *e)
{
	const bool fresh_start = st->good.mono < 0 && st->attempt.mono < 0;
	struct position v;
	int stale;

	if (read_position(s, st, &v, e) < 0 || (stale = is_stale(s, &v, e)) < 0)
		return -1;
	if (v.round >= 1 && v.round <= s->retries) {
		plan_retry(s, &v, out);
		if (v.at < out->at)
			plan_slot(s, &v, out);
	} else if (v.round == 0 && fresh_start && stale) {
		plan_first(&v, out);
	} else {
		plan_slot(s, &v, out);
	}
	out->wait_s = MAX(out->at - v.now, 0);
	return 0;
}

int schedule_allows_age(const struct schedule *s, int64_t now, int64_t *out,
                        struct err *e)
{
	int64_t gap = s->interval_s, age = 2 * s->interval_s;

	if (gap == 0) {
		if (cron_longest_gap(&s->cron, MAX(now, 0),
		                     MAX(now, 0) + 8 * DAY, &gap, e) < 0)
			return -1;
		age = gap;
	}
	*out = age + MIN(s->spread_s, gap / 10) +
	       MIN(MAX(gap / 10, 60), 3600);
	return 0;
}

const char *schedule_word(enum schedule_reason reason)
{
	static const char *const words[] = {
#define X(r, word) [r] = word,
		SCHEDULE_REASONS(X)
#undef X
	};

	return words[reason];
}
