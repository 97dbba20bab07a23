/* recovery_clock.c - compare the nodes' clocks. */
#include "backup/changelog/recovery_clock.h"

#include "backup/catalog/recency.h"
#include "backup/changelog/recovery_faults.h"

/* The tolerance.  A section is dated up to half a second after its changes. */
enum { BEFORE_MS = 1000, AFTER_MS = 1500, HINTS_MAX = 3 };

/* The revisions that etcd may have had at one time, according to one node. */
struct reading {
	uint64_t lowest, highest;
};

struct voter {
	struct recovery_clock clock;
	/* The part of its chain in which the clock was not set back. */
	struct changelog_index_chain run;
	int64_t distance_ms;            /* from that to the time */
	bool votes;
	struct reading reading;
	int lead;                       /* nodes that agree, less the others */
	bool is_behind_by_own_clock;
};

struct vote {
	struct recovery_points *m;
	int64_t at_ms;
	struct voter *voters;           /* usually one for each node */
	size_t count;
};

static bool has_time_twice(const struct vote *v, const struct voter *earlier,
                           const struct voter *later)
{
	/* A run that ends in the future is known to be wrong. */
	return earlier->clock.chain == later->clock.chain &&
	       earlier->distance_ms == 0 && later->distance_ms == 0 &&
	       !recency_is_future(earlier->run.until_ms / 1000,
	                          v->m->timelines.now_ms / 1000);
}

/* Represent each node by its run that is closest to the time.  A clock that
 * passed the time twice votes for both results.  Later runs come first. */
static void add_run(struct vote *v, struct voter one)
{
	const struct changelog_index_chain *c = &one.run;
	size_t i = 0;

	if (v->at_ms < c->from_ms)
		one.distance_ms = c->from_ms - v->at_ms;
	else if (v->at_ms > c->until_ms)
		one.distance_ms = v->at_ms - c->until_ms;
	while (i < v->count && strcmp(v->voters[i].run.node, c->node) != 0)
		i++;
	if (i == v->count || has_time_twice(v, &one, &v->voters[i]))
		v->voters[v->count++] = one;
	else if (one.distance_ms < v->voters[i].distance_ms)
		v->voters[i] = one;
}

/* Split the chain wherever a file begins before its predecessor. */
static int add_chain(struct vote *v, const struct changelog_index_chain *c,
                     struct err *e)
{
	struct voter one = { .clock.chain = c, .run = *c };
	size_t end = c->first + c->count;

	for (size_t i = end; i-- > c->first; ) {
		const struct changelog_index_file *f = &v->m->changes.files[i];
		int rc;

		if (i > c->first && f->head.time_ms >= f[-1].head.time_ms)
			continue;
		one.run.first = i;
		one.run.count = end - i;
		one.run.after = f->head.after;
		one.run.from_ms = f->head.time_ms;
		add_run(v, one);
		if (i == c->first)
			break;
		/* Only the previous file shows when its run ends. */
		one.run.first = i - 1;
		one.run.count = 1;
		one.run.last = f->head.after;
		rc = recovery_faults_check_log(v->m, &one.run, 0, UINT64_MAX,
		                               false, e);
		if (rc != 0)
			return rc;
		one.run.until_ms = f[-1].intact.end_ms;
		end = i;
	}
	return 0;
}

/* Damage would look like a pause in the changes, so check the files too. */
static int read_clock(struct recovery_points *m,
                      const struct changelog_index_chain *c, int64_t at_ms,
                      struct reading *out, struct err *e)
{
	struct changelog_index *l = &m->changes;
	struct changelog_reader_late late;
	uint64_t before[2], after[2];

	*out = (struct reading){ c->last, UINT64_MAX };
	if (at_ms - BEFORE_MS > c->until_ms)
		return 0;
	if (changelog_index_around(l, c, at_ms - BEFORE_MS, before, e) < 0 ||
	    changelog_index_around(l, c, at_ms + AFTER_MS, after, e) < 0 ||
	    changelog_index_late(l, c, at_ms, &late, e) < 0)
		return recovery_faults_exclude_log(m, e);
	out->lowest = at_ms - BEFORE_MS < c->from_ms ? 0 : before[0];
	if (at_ms + AFTER_MS <= c->until_ms)
		out->highest = late.last > after[0] ? late.last : after[0];
	return recovery_faults_check_log(m, c, before[0], after[0] + 1, false,
	                                 e);
}

static int admit(struct vote *v, struct voter *one, struct err *e)
{
	struct changelog_index *l = &v->m->changes;
	const struct changelog_index_chain *run = &one->run;
	struct recovery_clock *c = &one->clock;

	one->votes = true;
	if (one->distance_ms == 0 &&
	    (changelog_index_around(l, run, v->at_ms, c->around, e) < 0 ||
	     changelog_index_late(l, run, v->at_ms, &c->late, e) < 0))
		return recovery_faults_exclude_log(v->m, e);
	if (v->count == 1)
		return 0;
	return read_clock(v->m, run, v->at_ms, &one->reading, e);
}

static bool overlap(struct reading a, struct reading b)
{
	return a.lowest <= b.highest && b.lowest <= a.highest;
}

/* Set *out to 1 if `b` confirms the clock of `a`, to -1 if it contradicts it,
 * or to 0.  If its log does not cover the time, the closest time that both
 * cover is compared as well. */
static int compare(struct vote *v, const struct voter *a, const struct voter *b,
                   int *out, struct err *e)
{
	const struct changelog_index_chain *x = &a->run;
	const struct changelog_index_chain *y = &b->run;
	const int64_t at_ms = v->at_ms < y->from_ms ? y->from_ms + BEFORE_MS
	                                            : y->until_ms - AFTER_MS;
	struct reading own, other;
	int rc;

	*out = overlap(a->reading, b->reading) ? 1 : -1;
	if (*out < 0 || b->distance_ms == 0)
		return 0;
	*out = 0;
	if (at_ms < x->from_ms || at_ms > x->until_ms)
		return 0;
	rc = read_clock(v->m, x, at_ms, &own, e);
	if (rc == 0)
		rc = read_clock(v->m, y, at_ms, &other, e);
	if (rc == 0)
		*out = overlap(own, other) ? 1 : -1;
	return rc;
}

/* If `b` was still watching when `a` stopped, that revision shows how their
 * clocks differ.  The clock of `a` can then date the last change of `b`. */
static int compare_stops(struct vote *v, struct voter *a, const struct voter *b,
                         struct err *e)
{
	const struct recovery_clock *x = &a->clock, *y = &b->clock;
	const int64_t margin_ms = v->at_ms - x->late.earliest_ms;
	struct reading before;
	int rc;

	if (x->late.last == 0 || y->late.last == 0 ||
	    y->around[0] <= x->around[0])
		return 0;
	rc = read_clock(v->m, &b->run, y->late.earliest_ms - margin_ms, &before,
	                e);
	a->is_behind_by_own_clock |= before.highest < x->around[0];
	return rc;
}

static int count_votes(struct vote *v, struct voter *one, struct err *e)
{
	one->lead = 1;
	for (size_t i = 0; i < v->count; i++) {
		const struct voter *other = &v->voters[i];
		int opinion, rc;

		if (other == one || !other->votes)
			continue;
		rc = compare(v, one, other, &opinion, e);
		if (rc == 0)
			rc = compare_stops(v, one, other, e);
		if (rc != 0)
			return rc;
		one->lead += opinion;
		if (opinion < 0)
			one->clock.outvoted = other->clock.chain->node;
	}
	return 0;
}

/* This is smallest for the median of the clocks in the majority. */
static uint64_t deviation(const struct vote *v, const struct voter *one)
{
	const uint64_t own = one->clock.around[0];
	uint64_t sum = 0;

	for (size_t i = 0; i < v->count; i++) {
		const uint64_t other = v->voters[i].clock.around[0];

		if (v->voters[i].lead > 0)
			sum += own > other ? own - other : other - own;
	}
	return sum;
}

/* Return whether most clocks put a later revision before that time. */
static bool is_behind(const struct vote *v, const struct voter *one)
{
	size_t all = 0, ahead = one->is_behind_by_own_clock;

	for (size_t i = 0; i < v->count; i++) {
		if (v->voters[i].lead <= 0)
			continue;
		all++;
		ahead += v->voters[i].clock.around[0] > one->clock.around[0];
	}
	return 2 * ahead > all;
}

/* If no node was watching, the one that stopped last knows the most.  A fast
 * clock must not make another one look like it. */
static bool is_better(const struct vote *v, const struct voter *a,
                      const struct voter *b)
{
	const struct changelog_reader_late *x = &a->clock.late;
	const struct changelog_reader_late *y = &b->clock.late;

	if (x->last != 0 && y->last != 0)
		return is_behind(v, a) != is_behind(v, b)
		       ? is_behind(v, b) : x->earliest_ms > y->earliest_ms;
	if (x->last != 0 || y->last != 0)
		return x->last == 0;
	return deviation(v, a) < deviation(v, b);
}

/* A node that was not watching etcd at the time agrees with everyone, and can
 * give a majority to two clocks that contradict each other. */
static const struct voter *find_winner(const struct vote *v)
{
	const struct voter *best = NULL;

	for (size_t i = 0; i < v->count; i++) {
		const struct voter *one = &v->voters[i];

		if (one->lead > 0 && (best == NULL || is_better(v, one, best)))
			best = one;
	}
	for (size_t i = 0; best != NULL && i < v->count; i++)
		if (v->voters[i].lead > 0 && &v->voters[i] != best &&
		    !overlap(best->reading, v->voters[i].reading))
			return NULL;
	return best;
}

/* Without `all`, only the nodes whose logs cover the time take part. */
static int hold_vote(struct vote *v, bool all, struct err *e)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < v->count; i++)
		if (all || v->voters[i].distance_ms == 0)
			rc = admit(v, &v->voters[i], e);
	for (size_t i = 0; rc == 0 && i < v->count; i++)
		if (v->voters[i].distance_ms == 0)
			rc = count_votes(v, &v->voters[i], e);
	return rc;
}

static int refuse(const struct vote *v, struct err *e)
{
	(void)err_set(e, ERR_REFUSED, "the nodes' clocks disagree, and no "
	              "majority confirms a revision for the requested time");
	(void)err_hint(e, "find the change with 'lifeboat log', and select it "
	               "with --revision");
	for (size_t i = 0, shown = 0; i < v->count && shown < HINTS_MAX; i++) {
		const struct recovery_clock *c = &v->voters[i].clock;

		if (v->voters[i].distance_ms != 0)
			continue;
		(void)err_hint(e, "by the clock of %s, etcd was at revision %"
		               PRIu64, c->chain->node, c->around[0]);
		shown++;
	}
	return -1;
}

static int decide(struct vote *v, struct recovery_clock *out, struct err *e)
{
	const struct voter *winner;
	size_t covering = 0;
	int rc;

	for (size_t i = 0; i < v->count; i++)
		covering += v->voters[i].distance_ms == 0;
	if (covering == 0)
		return 0;
	/* The other logs can cast doubt on a single clock.  They break no tie,
	 * because a clock may have jumped since they were written. */
	rc = hold_vote(v, covering == 1, e);
	if (rc != 0)
		return rc;
	winner = find_winner(v);
	if (winner == NULL)
		return refuse(v, e);
	*out = winner->clock;
	/* A slow clock's log ends before the time, yet has later revisions. */
	for (size_t i = 0; i < v->count; i++) {
		const struct changelog_index_chain *c = &v->voters[i].run;

		if (c->until_ms < v->at_ms - BEFORE_MS &&
		    c->last > winner->reading.highest)
			out->outvoted = c->node;
	}
	return 0;
}

int recovery_clock_choose(struct recovery_points *m,
                          const struct timelines_one *timeline, int64_t at_ms,
                          struct recovery_clock *out, struct err *e)
{
	const struct changelog_index *l = &m->changes;
	AUTO_FREE struct voter *all = calloc(l->n_files + 1, sizeof(*all));
	struct vote v = { .m = m, .at_ms = at_ms, .voters = all };
	int rc = 0;

	if (all == NULL)
		return err_nomem(e);
	*out = (struct recovery_clock){ .chain = NULL };
	for (size_t i = 0; rc == 0 && i < l->count; i++)
		if (recovery_points_timeline(m, &l->chains[i]) == timeline)
			rc = add_chain(&v, &l->chains[i], e);
	return rc != 0 ? rc : decide(&v, out, e);
}
