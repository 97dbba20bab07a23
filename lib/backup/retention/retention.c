/* retention.c - apply retention rules to a list of snapshots. */
#include "backup/retention/retention.h"

#include "backup/catalog/recency.h"
#include "util/base/search.h"

/* A verified snapshot that the rules count. */
struct counted {
	int64_t time;
	const char *node;
	size_t round;           /* 0 is the newest */
	int64_t age;            /* with gaps capped; see retention.h */
	bool is_recent;
	char rule[64];          /* the rule that keeps it, or "" */
};

/* The counted snapshots, newest first, and the rules. */
struct series {
	struct counted *v;
	size_t n;
	const struct retention_rules *rules;
	unsigned at_least;
	int64_t age_s;          /* 0: no such rule */
	/* `step` is the most that one interval between snapshots adds to an
	 * age. */
	int64_t now, step;
	bool by_period;         /* an hourly to monthly rule is set */
};

bool retention_has_rules(const struct retention_rules *r)
{
#define X(type, field, key, option, dflt, help, name) r->field != 0 ||
	return RETENTION_RULES(X) 0;
#undef X
}

bool retention_is_same_node(const char *a, const char *b)
{
	return a == NULL || b == NULL || strcmp(a, b) == 0;
}

/* Clamp the time to 1970, since the manifest is untrusted. */
static int64_t taken(const struct retention_entry *r)
{
	return r->time > 0 ? r->time : 0;
}

static bool is_future(const struct retention_entry *r, int64_t now)
{
	return recency_is_future(taken(r), now);
}

static bool is_suspect(const struct retention_entry *r)
{
	return r->verdict == VERDICT_DIVERGED || r->verdict == VERDICT_DAMAGED;
}

static bool counts(const struct retention_entry *r, int64_t now)
{
	return !r->foreign && r->spared == NULL &&
	       r->verdict == VERDICT_VERIFIED && !is_future(r, now);
}

static int newest_first(const void *a, const void *b)
{
	const struct counted *x = a, *y = b;

	return (x->time < y->time) - (x->time > y->time);
}

static int64_t gap(const struct series *l, int64_t newer, int64_t older)
{
	if (newer <= older)
		return 0;
	return newer - older < l->step ? newer - older : l->step;
}

/* Return the index after the round whose newest snapshot is at `first`. That
 * snapshot may be far ahead of the others, if its clock was wrong. */
static size_t round_end(const struct series *l, size_t first)
{
	size_t second = first;  /* the first file with the time of `i` */

	for (size_t i = first; i < l->n; i++) {
		if (l->v[i].time != l->v[second].time)
			second = i;
		if (i > first &&
		    l->v[first + 1].time - l->v[i].time > RETENTION_ROUND_S)
			return second;
		for (size_t k = first; k < second; k++)
			if (retention_is_same_node(l->v[k].node, l->v[i].node))
				return second;
	}
	return l->n;
}

static int series_init(struct series *l, const struct retention_entry *v,
                       size_t n, const struct retention_rules *r, int64_t now,
                       struct err *e)
{
	int64_t newer = now, age = 0;

	*l = (struct series){
		.rules = r, .now = now,
		.age_s = r->age_ms / 1000 + (r->age_ms % 1000 > 0),
		.at_least = r->at_least > 0 ? (unsigned)r->at_least : 1,
	};
	l->step = l->age_s / l->at_least;
	l->v = calloc(n + 1, sizeof(*l->v));
	if (l->v == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < n; i++)
		if (counts(&v[i], now))
			l->v[l->n++] = (struct counted){
				.time = taken(&v[i]), .node = v[i].node,
			};
	qsort(l->v, l->n, sizeof(*l->v), newest_first);
	for (size_t i = 0, round = 0; i < l->n; round++)
		for (size_t end = round_end(l, i); i < end; i++)
			l->v[i].round = round;
	for (size_t i = 0; i < l->n; i++) {
		age += gap(l, newer, l->v[i].time);
		l->v[i].age = age;
		newer = l->v[i].time;
	}
	return 0;
}

static bool is_newer(const void *snapshot, const void *t)
{
	return ((const struct counted *)snapshot)->time > *(const int64_t *)t;
}

/* Count the verified snapshots that are newer than `t`. */
static size_t newer_than(const struct series *l, int64_t t)
{
	return search_lower_bound(l->v, l->n, sizeof(*l->v), &t, is_newer);
}

static size_t rounds_after(const struct series *l, int64_t t)
{
	size_t k = newer_than(l, t);

	return k == 0 ? 0 : l->v[k - 1].round + 1;
}

static int64_t age_at(const struct series *l, int64_t t)
{
	size_t k = newer_than(l, t);

	if (k == 0)
		return gap(l, l->now, t);
	return l->v[k - 1].age + gap(l, l->v[k - 1].time, t);
}

/* Format a duration such as "90s", "15m", "6h" or "7d" in the largest exact
 * unit. Days are used from 4 days up. */
static const char *span(int64_t s, char out[24])
{
	if (s >= 4 * 86400 && s % 86400 == 0)
		(void)snprintf(out, 24, "%lldd", (long long)(s / 86400));
	else if (s % 3600 == 0)
		(void)snprintf(out, 24, "%lldh", (long long)(s / 3600));
	else if (s % 60 == 0)
		(void)snprintf(out, 24, "%lldm", (long long)(s / 60));
	else
		(void)snprintf(out, 24, "%llds", (long long)s);
	return out;
}

/* Define one function per period, so that strftime() gets a literal format. */
#define NAME_COUNT(field, name)
#define NAME_SPAN(field, name)
#define NAME_PERIOD(field, name) \
	static size_t name_##field(const struct tm *tm, char *out, size_t max) \
	{ \
		return strftime(out, max, name, tm); \
	}
#define X(type, field, key, option, dflt, help, name) NAME_##type(field, name)
RETENTION_RULES(X)
#undef X

/* Do at least two clocks agree on the date of the round at `first`? */
static bool is_confirmed(const struct series *l, size_t first)
{
	return first + 1 < round_end(l, first) &&
	       l->v[first].time - l->v[first + 1].time <= RETENTION_ROUND_S &&
	       !retention_is_same_node(l->v[first].node, l->v[first + 1].node);
}

/* Keep the newest round in each of the last `many` periods. A single snapshot
 * may be misdated, so also keep the newest confirmed round. `period` formats
 * the name of the period that contains a time. */
static void keep_periods(struct series *l, uint64_t many,
                         size_t (*period)(const struct tm *tm, char *out,
                                          size_t max))
{
	char last[sizeof(l->v->rule)] = "", name[sizeof(l->v->rule)];
	size_t end = 0;
	bool has_confirmed = false;

	l->by_period |= many > 0;
	for (size_t i = 0; i < l->n; i++) {
		time_t t = (time_t)l->v[i].time;
		struct tm tm;

		if (gmtime_r(&t, &tm) == NULL ||
		    period(&tm, name, sizeof(name)) == 0)
			continue;
		if (strcmp(name, last) != 0) {
			if (many == 0)
				return;
			many--;
			(void)strcpy(last, name);
			end = round_end(l, i);
			has_confirmed = false;
		}
		if (!has_confirmed && is_confirmed(l, i)) {
			end = round_end(l, i);
			has_confirmed = true;
		}
		if (i < end)
			(void)strcpy(l->v[i].rule, name);
	}
}

/* Record the rule that keeps each verified snapshot. If several apply, report
 * the simplest, or the longest period. */
static void apply_rules(struct series *l)
{
	const struct retention_rules *r = l->rules;
	char t[24];

#define APPLY_COUNT(field)
#define APPLY_SPAN(field)
#define APPLY_PERIOD(field) keep_periods(l, r->field, name_##field);
#define X(type, field, key, option, dflt, help, name) APPLY_##type(field)
	RETENTION_RULES(X)
#undef X
	for (size_t i = 0; i < l->n; i++) {
		struct counted *s = &l->v[i];

		s->is_recent = true;
		if (s->round < l->at_least)
			(void)snprintf(s->rule, sizeof(s->rule),
			               "newest %u verified", l->at_least);
		else if (s->round < r->count)
			(void)snprintf(s->rule, sizeof(s->rule),
			               "one of the %" PRIu64 " newest",
			               r->count);
		else if (l->age_s > 0 && s->age <= l->age_s)
			(void)snprintf(s->rule, sizeof(s->rule),
			               "not older than %s", span(l->age_s, t));
		else
			s->is_recent = false;
	}
}

static void decide(struct retention_entry *r, bool keep, const char *reason)
{
	r->keep = keep;
	STR_COPY(r->reason, reason);
}

static void keep_in_doubt(struct retention_entry *r, const char *reason)
{
	decide(r, true, reason);
	r->is_doubtful = true;
}

/* Return the number of rounds that are kept regardless of their age. */
static uint64_t kept_rounds(const struct series *l)
{
	return l->rules->count > l->at_least ? l->rules->count : l->at_least;
}

/* Mark a snapshot for deletion, with a reason such as "older than 72h and
 * beyond the 6 newest". */
static void mark_expired(const struct series *l, struct retention_entry *r)
{
	char t[24], old[48] = "";

	if (l->age_s > 0)
		(void)snprintf(old, sizeof(old), "older than %s and ",
		               span(l->age_s, t));
	r->keep = false;
	(void)snprintf(r->reason, sizeof(r->reason), "%sbeyond the %" PRIu64
	               " newest%s", old, kept_rounds(l),
	               l->by_period ? ", not kept by a periodic rule" : "");
}

/* Keep an unverified snapshot while it may still be the best one available. */
static void plan_unverified(const struct series *l, struct retention_entry *r)
{
	int64_t t = taken(r), limit = l->age_s, age = age_at(l, t);
	const char *w = verdict_word(r->verdict);
	char b[24];

	/* Without an age rule, gaps are not capped: use calendar time. */
	if (is_suspect(r) && limit == 0) {
		limit = RETENTION_SUSPECT_S;
		age = t < l->now ? l->now - t : 0;
	}
	r->keep = true;
	if (rounds_after(l, t) < l->at_least) {
		(void)snprintf(r->reason, sizeof(r->reason), "%s, but fewer "
		               "than %u newer snapshots are verified",
		               w, l->at_least);
	} else if (limit > 0 && age <= limit) {
		(void)snprintf(r->reason, sizeof(r->reason),
		               "%s, not older than %s", w, span(limit, b));
	} else {
		r->keep = false;
		(void)snprintf(r->reason, sizeof(r->reason),
		               "%s%s%s, with %u newer verified", w,
		               limit > 0 ? ", older than " : "",
		               limit > 0 ? span(limit, b) : "", l->at_least);
	}
}

static void plan_entry(const struct series *l, struct retention_entry *r)
{
	const struct counted *c = &l->v[newer_than(l, taken(r))];

	r->is_recent = counts(r, l->now) && c->is_recent;
	r->ends_count = r->is_recent && c->round > 0 &&
	                c->round + 1 == kept_rounds(l);
	r->is_doubtful = false;
	r->report = !r->foreign && (is_suspect(r) || is_future(r, l->now));
	if (r->archived) {
		decide(r, true, "archived; a lifecycle rule must expire it");
	} else if (r->foreign) {
		decide(r, true, r->unreadable ? "could not be read"
		       : "not created by Lifeboat");
	} else if (r->pinned) {
		decide(r, true, "pinned");
	} else if (r->spared != NULL) {
		decide(r, true, r->spared);
	} else if (is_future(r, l->now)) {
		decide(r, true, "dated in the future");
		r->is_doubtful = retention_has_rules(l->rules);
	} else if (!retention_has_rules(l->rules)) {
		decide(r, true, "no retention rule is set");
	} else if (r->verdict != VERDICT_VERIFIED) {
		plan_unverified(l, r);
	} else if (c->rule[0] != '\0') {
		decide(r, true, c->rule);
	} else {
		mark_expired(l, r);
	}
}

static int plan_by_date(struct retention_entry *v, size_t n,
                        const struct retention_rules *r, int64_t now,
                        struct err *e)
{
	struct series l;

	if (series_init(&l, v, n, r, now, e) < 0)
		return -1;
	apply_rules(&l);
	for (size_t i = 0; i < n; i++)
		plan_entry(&l, &v[i]);
	free(l.v);
	return 0;
}

/* ---- snapshots from a slow clock ---- */

struct ranked {
	struct retention_entry *entry;
	bool is_kept;           /* by the rules alone */
	/* A snapshot with a lower revision but a later date, or NULL. */
	struct retention_entry *conflict;
};

static bool is_ranked(const struct retention_entry *r, int64_t now)
{
	return !r->foreign && r->revision != 0 && r->spared == NULL &&
	       !is_future(r, now) && !is_suspect(r);
}

static int by_revision(const void *a, const void *b)
{
	const struct retention_entry *x = ((const struct ranked *)a)->entry;
	const struct retention_entry *y = ((const struct ranked *)b)->entry;

	if (x->revision != y->revision)
		return x->revision < y->revision ? -1 : 1;
	return (x->time > y->time) - (x->time < y->time);
}

static void keep_disputed(struct retention_entry *r)
{
	if (!r->keep)
		keep_in_doubt(r, "its date and revision disagree with another "
		              "snapshot; check the clocks");
}

/* Revisions show the true order. `order` has room for `n` entries. */
static size_t rank(struct retention_entry *v, size_t n, int64_t now,
                   struct ranked *order)
{
	size_t count = 0;

	for (size_t i = 0; i < n; i++)
		if (is_ranked(&v[i], now))
			order[count++] = (struct ranked){
				.entry = &v[i], .is_kept = v[i].keep,
			};
	qsort(order, count, sizeof(*order), by_revision);
	return count;
}

/* The conflicting snapshot is kept too, because the next plan needs it to reach
 * the same result. */
static void keep_misdated(struct ranked *order, size_t count, int64_t now)
{
	struct retention_entry *latest = NULL;
	bool next_is_kept = true;

	for (size_t i = 0; i < count; i++) {
		struct retention_entry *r = order[i].entry;

		if (latest == NULL || taken(r) >= taken(latest))
			latest = r;
		else if (is_future(latest, taken(r)))
			order[i].conflict = latest;
	}
	while (count-- > 0) {
		if (order[count].conflict == NULL) {
			if (counts(order[count].entry, now))
				next_is_kept = order[count].is_kept;
		} else if (next_is_kept) {
			keep_disputed(order[count].entry);
			keep_disputed(order[count].conflict);
		}
	}
}

/* A clock that is slow by less than the interval contradicts no revision. Its
 * snapshot was stored long after its date, but before the next one was taken.
 * Give such entries the time at which they were stored. */
static void redate(struct ranked *order, size_t count, int64_t now)
{
	for (int64_t next = now; count-- > 0; ) {
		struct retention_entry *r = order[count].entry;
		const int64_t date = taken(r);

		if (recency_is_future(r->stored, date) &&
		    !recency_is_future(r->stored, next))
			r->time = r->stored;
		next = date;
	}
}

/* A late upload looks like a slow clock, so keep what either date keeps. */
static int allow_for_clocks(struct retention_entry *v, size_t n,
                            const struct retention_rules *r, int64_t now,
                            struct err *e)
{
	AUTO_FREE struct retention_entry *other = calloc(n + 1, sizeof(*other));
	AUTO_FREE struct ranked *order = calloc(n + 1, sizeof(*order));

	if (other == NULL || order == NULL)
		return err_nomem(e);
	keep_misdated(order, rank(v, n, now, order), now);
	for (size_t i = 0; i < n; i++)
		other[i] = v[i];
	redate(order, rank(other, n, now, order), now);
	if (plan_by_date(other, n, r, now, e) < 0)
		return -1;
	for (size_t i = 0; i < n; i++)
		if (other[i].keep && !v[i].keep)
			keep_in_doubt(&v[i], "not expired by the times of the "
			              "uploads");
	return 0;
}

/* ---- snapshots whose comparison was deferred ---- */

static int expire_deferred(struct retention_entry *v, size_t n,
                           const struct retention_rules *r, int64_t now,
                           struct err *e)
{
	bool has_verified = false, has_deferred = false;
	AUTO_FREE struct retention_entry *other = NULL;

	for (size_t i = 0; i < n; i++) {
		has_verified |= counts(&v[i], now);
		has_deferred |= v[i].is_deferred;
	}
	if (!has_verified || !has_deferred)
		return 0;
	other = calloc(n + 1, sizeof(*other));
	if (other == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < n; i++) {
		other[i] = v[i];
		if (v[i].is_deferred)
			other[i].verdict = VERDICT_VERIFIED;
	}
	if (plan_by_date(other, n, r, now, e) < 0 ||
	    allow_for_clocks(other, n, r, now, e) < 0)
		return -1;
	for (size_t i = 0; i < n; i++)
		if (v[i].is_deferred && v[i].keep && !other[i].keep)
			decide(&v[i], false, other[i].reason);
	return 0;
}

int retention_plan(struct retention_entry *v, size_t n,
                   const struct retention_rules *r, int64_t now,
                   struct retention_sum *out, struct err *e)
{
	struct retention_sum sum = { .kept = 0 };

	if (r->age_ms < 0)
		return err_set(e, ERR_USAGE,
		               "the retention age is negative: %" PRId64 " ms",
		               r->age_ms);
	if (now < 0)
		return err_set(e, ERR_USAGE,
		               "the system clock is set before 1970");
	if (plan_by_date(v, n, r, now, e) < 0 ||
	    allow_for_clocks(v, n, r, now, e) < 0 ||
	    expire_deferred(v, n, r, now, e) < 0)
		return -1;
	for (size_t i = 0; i < n; i++) {
		sum.reported += v[i].report;
		if (v[i].keep) {
			sum.kept++;
			sum.kept_bytes += v[i].size;
		} else {
			sum.deleted++;
			sum.deleted_bytes += v[i].size;
		}
	}
	*out = sum;
	return 0;
}
