/* rescue_replay.c - applies the WAL to the known rows.
 *
 * Each pass starts from the known rows up to one revision, and applies the
 * entries after the one that wrote it.  Its rows are accepted only if it also
 * reproduces every known row in its way.  The passes are:
 *
 * 1. One for each lost range, from an anchor before it, or else from the
 *    compaction revision.
 * 2. One up to the index of the base, which finds or checks its revision.  A
 *    stale last page or root would otherwise go unnoticed.
 * 3. One from the base to the end of the WAL.
 * 4. One from the last known row, if the third pass did not reach it.
 *
 * A request that depends on a lost key or lease is guessed.  Reproducing later
 * rows does not confirm a guess: a rejected request can take the revision of
 * the real one, which then fails instead.  See check_guesses(). */

#include "backup/rescue/rescue_align.h"
#include "backup/rescue/rescue_run.h"
#include "util/base/interrupt.h"

/* An anchor may be a coincidence, so rows that no known row follows are
 * accepted only if the pass has reproduced this many before them. */
enum { EVIDENCE_MIN = 2 };
/* A pass runs for up to this many more revisions to confirm a guess. */
enum { OVERRUN_MAX = 4096 };
/* An anchor is preferably this many revisions before the target, so that the
 * replay can be checked against them. */
enum { DISTANCE = 4 };

struct replay {
	struct rescue *r;
	const struct rescue_source *base;
	struct rescue_data *d;
	size_t fed;                     /* known rows that start the store */
	bool base_unsure;               /* see rescue_rewind() */
};

struct pass {
	uint64_t from_revision, index, term;
	struct state_machine m;
	struct mem_bucket leases, alarms;
	struct revision_set lost;       /* up to `from_revision` */
	const char *undecided;
	bool guessed;                   /* at any revision */
	uint64_t unsure_from;           /* first unconfirmed guess, or 0 */
	/* The comparison with the known rows. */
	bool matches;
	size_t reproduced;
	struct revision checked_to;     /* after the last reproduced row */
};

static uint64_t last_known(const struct rescue_data *d)
{
	const struct row_store_list *known = &d->known;
	const uint64_t last =
		known->count > 0 ? known->rows[known->count - 1].main : 1;

	return last > d->compacted ? last : d->compacted;
}

static void doubt(struct rescue_data *d, uint64_t from, const char *why)
{
	if (d->doubt != NULL && d->doubt_from <= from)
		return;
	d->doubt = why;
	d->doubt_from = from;
}

/* Make the store hold exactly the known rows up to `revision`. */
static int rewind_to(struct replay *x, uint64_t revision, struct err *e)
{
	struct rescue_data *d = x->d;
	const size_t count =
		row_store_position(&d->known, revision_set_at(revision + 1));

	x->fed = x->fed < count ? x->fed : count;
	row_store_truncate(&d->store, x->fed);
	for (; x->fed < count; x->fed++)
		if (row_store_add(&d->store, &d->known.rows[x->fed], e) < 0)
			return -1;
	return 0;
}

/* ---- a pass ---- */

static int copy_earlier_losses(const struct rescue_data *d, struct pass *p,
                               struct err *e)
{
	const struct revision end = revision_set_at(p->from_revision + 1);

	for (size_t i = 0; i < d->lost.count; i++) {
		struct revision_set_range r = d->lost.ranges[i];

		if (r.from.main > p->from_revision)
			break;
		if (revision_set_order(r.to, end) > 0)
			r.to = end;
		if (revision_set_order(r.to, revision_set_at(d->floor + 1)) > 0)
			p->m.stale_before = r.to.main + (r.to.sub > 0);
		if (revision_set_add(&p->lost, r.from, r.to, e) < 0)
			return -1;
	}
	return 0;
}

/* Start after the entry p->index.  An anchor is a successful put, so no alarm
 * is active there. */
static int open_pass(struct replay *x, struct pass *p, struct err *e)
{
	const struct rescue_state *s = &x->d->state;

	p->m = (struct state_machine){
		.store = &x->d->store, .values = &x->r->values,
		.leases = &p->leases, .alarms = &p->alarms,
		.auth = &s->buckets[RESCUE_AUTH],
		.users = &s->buckets[RESCUE_USERS],
		.revision = p->from_revision, .lost = &p->lost,
		.compact_revision = s->compact_revision,
		.leases_unsure = p->index != s->index ||
		                 (s->damaged & 1u << RESCUE_LEASE) != 0,
	};
	if (p->index == s->index) {
		p->term = s->term;
		if (rescue_copy_bucket(&p->alarms, &s->buckets[RESCUE_ALARM],
		                       e) < 0)
			return -1;
	}
	if (rewind_to(x, p->from_revision, e) < 0 ||
	    copy_earlier_losses(x->d, p, e) < 0)
		return -1;
	return rescue_align_leases(x->r, s, p->index, &p->leases, e);
}

static void close_pass(struct pass *p)
{
	state_machine_close(&p->m);
	mem_bucket_close(&p->leases);
	mem_bucket_close(&p->alarms);
	revision_set_close(&p->lost);
}

static bool reproduces(const struct row_store_row *made,
                       const struct row_store_row *known)
{
	struct record a, b;

	if (!made->approximate || made->tombstone != known->tombstone)
		return row_store_equal(made, known);
	a = row_store_record(made);
	b = row_store_record(known);
	return page_key_cmp(a.key, a.key_len, b.key, b.key_len) == 0 &&
	       page_key_cmp(a.value, a.value_len, b.value, b.value_len) == 0;
}

static void compare_pass(const struct replay *x, struct pass *p)
{
	const struct rescue_data *d = x->d;
	const size_t end = row_store_position(
		&d->known, revision_set_at(p->m.revision + 1));
	size_t at = x->fed;

	for (size_t i = x->fed; i < d->store.list.count; i++) {
		const struct row_store_row *made = &d->store.list.rows[i];
		const struct revision rev = row_store_revision(made);

		if (revision_set_has(&d->lost, rev))
			continue;
		if (at == end || d->known.rows[at].main != rev.main ||
		    d->known.rows[at].sub != rev.sub ||
		    !reproduces(made, &d->known.rows[at++]))
			return;
		p->reproduced++;
		p->checked_to = (struct revision){
			.main = rev.main, .sub = rev.sub + 1 };
	}
	p->matches = at == end;
}

static bool guessed_lost_rows(const struct replay *x, const struct pass *p)
{
	return revision_set_overlaps(&x->d->lost,
	                             revision_set_at(p->m.guessed_from),
	                             revision_set_at(p->m.revision + 1));
}

/* Call this where the pass is known to have the right revision for its index.
 * That confirms the guesses so far, unless they are ambiguous; then only the
 * comparison with known rows can. */
static void check_guesses(const struct replay *x, struct pass *p)
{
	if (p->unsure_from == 0 && p->m.ambiguous && guessed_lost_rows(x, p))
		p->unsure_from = p->m.guessed_from;
	p->m.guessed_from = 0;
	p->m.ambiguous = false;
}

/* Return the first revision that depends on an unconfirmed guess, or 0. */
static uint64_t first_unsure(const struct replay *x, const struct pass *p)
{
	if (p->unsure_from != 0)
		return p->unsure_from;
	return p->m.ambiguous || guessed_lost_rows(x, p) ? p->m.guessed_from
	                                                 : 0;
}

static bool has_reached(const struct pass *p, uint64_t until)
{
	return p->m.revision >= until &&
	       (p->m.guessed_from == 0 ||
	        p->m.guessed_from + EVIDENCE_MIN > until ||
	        p->m.revision - until >= OVERRUN_MAX);
}

/* Apply entries up to the index `last`, or until the revision `until`. */
static int run_pass(struct replay *x, struct pass *p, uint64_t last,
                    uint64_t until, struct err *e)
{
	const struct raft_log *log = x->r->log;

	if (open_pass(x, p, e) < 0)
		return -1;
	for (size_t at = raft_log_position(log, p->index + 1);
	     at < log->count && p->index < last && !has_reached(p, until);
	     at++) {
		const struct raft_log_entry *entry = &log->entries[at];

		/* An entry of an earlier term is from a deposed leader. */
		if (entry->index != p->index + 1 || entry->term < p->term)
			break;
		if (interrupt_check(e) < 0 ||
		    state_machine_apply(&p->m, entry->request, entry->len,
		                        &p->undecided, e) < 0)
			return -1;
		if (p->undecided != NULL)
			break;
		p->index = entry->index;
		p->term = entry->term;
		p->guessed = p->guessed || p->m.guessed_from != 0;
		if (p->m.guessed_from != 0 &&
		    rescue_align_is_anchor(x->r, x->d, p->m.revision, p->index))
			check_guesses(x, p);
	}
	compare_pass(x, p);
	return 0;
}

/* Add the rows that the last pass wrote before `end` to the known rows. */
static int adopt(struct replay *x, const struct pass *p, struct revision end,
                 struct err *e)
{
	struct rescue_data *d = x->d;
	const struct row_store_list *made = &d->store.list;
	const size_t made_end = row_store_position(made, end);
	const size_t old_count = d->known.count;
	size_t at = row_store_position(&d->known, end);

	while (d->known.count < old_count + made_end - at)
		if (row_store_append(&d->known, &made->rows[made_end - 1], e) <
		    0)
			return -1;
	if (made_end > at)
		(void)memmove(d->known.rows + made_end, d->known.rows + at,
		              (old_count - at) * sizeof(*made->rows));
	for (size_t i = made_end; i-- > x->fed;) {
		struct row_store_row row = made->rows[i];

		if (!revision_set_has(&d->lost, row_store_revision(&row))) {
			row = d->known.rows[--at];
			row.confirmed = 1;
		}
		d->known.rows[i] = row;
	}
	return revision_set_remove(
		&d->lost, revision_set_at(p->from_revision + 1), end, e);
}

static int adopt_all(struct replay *x, const struct pass *p, struct err *e)
{
	const uint64_t unsure = first_unsure(x, p);

	if (unsure != 0)
		doubt(x->d, unsure, "a replayed request depends on a lost key "
		      "or lease");
	x->d->state.revision = p->m.revision;
	return adopt(x, p, revision_set_at(p->m.revision + 1), e);
}

/* ---- the four kinds of passes ---- */

static int refill_from(struct replay *x, struct pass *p,
                       struct revision_set_range lost, struct err *e)
{
	uint64_t unsure;

	if (run_pass(x, p, UINT64_MAX, lost.to.main + EVIDENCE_MIN, e) < 0)
		return -1;
	if (!p->matches || revision_set_order(p->checked_to, lost.to) <= 0)
		return 0;
	unsure = first_unsure(x, p);
	return adopt(x, p, unsure != 0 && unsure <= p->checked_to.main
	             ? revision_set_at(unsure) : p->checked_to, e);
}

static int refill(struct replay *x, struct revision_set_range lost,
                  struct err *e)
{
	const uint64_t first = x->d->compacted + 1;
	const uint64_t before = lost.from.main > first ? lost.from.main : first;
	AUTO(close_pass) struct pass p = { .from_revision = x->d->compacted };
	AUTO(close_pass) struct pass nearest = { .index = 0 };

	if (lost.to.main < first)
		return 0;
	if (!rescue_align_anchor(x->r, x->d, before, UINT64_MAX, DISTANCE,
	                         &p.from_revision, &p.index) &&
	    !rescue_align_compaction(x->r, x->d, &p.index))
		return 0;
	if (refill_from(x, &p, lost, e) < 0)
		return -1;
	/* A wrong guess before the range need not affect the range itself. */
	if (p.matches || !p.guessed ||
	    !rescue_align_anchor(x->r, x->d, before, UINT64_MAX, 0,
	                         &nearest.from_revision, &nearest.index) ||
	    nearest.from_revision == p.from_revision)
		return 0;
	return refill_from(x, &nearest, lost, e);
}

static int refill_all(struct replay *x, struct err *e)
{
	const struct revision_set *lost = &x->d->lost;
	struct revision done = revision_set_at(0);

	for (size_t i = 0; i < lost->count;) {
		const struct revision_set_range range = lost->ranges[i];

		if (range.to.main == REVISION_SET_END ||
		    revision_set_order(range.to, done) <= 0) {
			i++;
			continue;
		}
		if (refill(x, range, e) < 0)
			return -1;
		done = range.to;
		/* A pass may also fill the ranges around its own. */
		while (i > 0 && (i > lost->count ||
		       revision_set_order(lost->ranges[i - 1].to, done) > 0))
			i--;
	}
	return 0;
}

static int align_base(struct replay *x, struct err *e)
{
	const struct rescue_source *base = x->base;
	struct rescue_data *d = x->d;
	AUTO(close_pass) struct pass p = { .index = 0 };

	if (!rescue_has_end(base))
		d->state.revision = last_known(d);
	if (!rescue_align_anchor(x->r, d, d->state.revision + 1, d->state.index,
	                         DISTANCE, &p.from_revision, &p.index))
		return 0;
	if (run_pass(x, &p, d->state.index, UINT64_MAX, e) < 0)
		return -1;
	if (p.index != d->state.index) {
		/* Fewer entries cannot give more revisions. */
		if (p.matches && !p.guessed && p.reproduced >= EVIDENCE_MIN &&
		    p.m.revision > d->state.revision && rescue_has_end(base))
			doubt(d, d->state.revision + 1, "the WAL shows that "
			      "the database has lost its last rows");
		return 0;
	}
	if (p.matches && rescue_has_end(base) &&
	    p.m.revision == d->state.revision) {
		check_guesses(x, &p);
	} else if (p.guessed && p.lost.count == 0 &&
	           base->end == RESCUE_END_EXACT) {
		/* The pass misjudged a lease, and the database is right. */
		return 0;
	} else if (!p.matches || p.reproduced < EVIDENCE_MIN) {
		doubt(d, p.from_revision + 1, "the last rows of the database "
		      "do not match its WAL");
		return 0;
	}
	d->aligned = true;
	return adopt_all(x, &p, e);
}

static void swap_buckets(struct mem_bucket *a, struct mem_bucket *b)
{
	const struct mem_bucket kept = *a;

	*a = *b;
	*b = kept;
}

static int finish_with(struct replay *x, struct pass *p, struct err *e)
{
	struct rescue_state *s = &x->d->state;

	s->index = p->index;
	s->term = p->term;
	s->compact_revision = p->m.compact_revision;
	swap_buckets(&s->buckets[RESCUE_LEASE], &p->leases);
	swap_buckets(&s->buckets[RESCUE_ALARM], &p->alarms);
	x->d->undecided = p->undecided;
	x->d->beyond_log = false;
	if (p->m.stale_before > 0 && p->m.revision > last_known(x->d))
		doubt(x->d, last_known(x->d) + 1, "the WAL was replayed onto "
		      "keys that may be stale");
	return adopt_all(x, p, e);
}

static uint64_t lease_at(const struct replay *x, size_t position)
{
	const struct row_store_row *row = &x->d->store.list.rows[position];

	return (uint64_t)row_store_record(row).lease;
}

/* The grant of a lease that `base` has is either a repetition, or `base` is
 * ahead of its index, and etcd rejected the puts before it.  The second needs
 * all revisions up to the grant to be such puts. */
static int check_grant(struct replay *x, uint64_t lease, uint64_t grant,
                       struct err *e)
{
	struct rescue_data *d = x->d;
	AUTO(close_pass) struct pass p = {
		.from_revision = d->state.revision, .index = d->state.index,
	};
	const int rc = run_pass(x, &p, grant, UINT64_MAX, e);
	uint64_t last = p.from_revision;

	for (size_t i = x->fed; rc == 0 && i < d->store.list.count; i++)
		last += d->store.list.rows[i].main == last + 1 &&
		        lease_at(x, i) == lease;
	if (last > p.from_revision && last == p.m.revision)
		doubt(d, p.from_revision + 1, "a replayed put has a lease that "
		      "may not have existed yet");
	return rc;
}

static int check_first_write(struct replay *x, struct err *e)
{
	struct rescue_data *d = x->d;
	AUTO(close_pass) struct pass p = {
		.from_revision = d->state.revision, .index = d->state.index,
	};
	uint64_t lease = 0, grant = 0;
	const int rc = run_pass(x, &p, UINT64_MAX, p.from_revision + 1, e);

	for (size_t i = x->fed;
	     rc == 0 && grant <= p.index && i < d->store.list.count; i++) {
		lease = lease_at(x, i);
		grant = rescue_rewind_open_grant(x->r, x->base, lease);
	}
	return grant > p.index ? check_grant(x, lease, grant, e) : rc;
}

static int replay_tail(struct replay *x, struct err *e)
{
	struct rescue_data *d = x->d;
	AUTO(close_pass) struct pass p = {
		.from_revision = d->state.revision, .index = d->state.index,
	};

	if (!d->aligned && !rescue_has_end(x->base)) {
		doubt(d, d->state.revision + 1, "the last pages of the "
		      "database are lost, and no WAL reaches back to them");
		return 0;
	}
	if (!d->aligned && !rescue_has_index(x->base))
		doubt(d, d->state.revision + 1, "no WAL confirms the last "
		      "revision of the newest database");
	if (x->base_unsure)
		doubt(d, d->state.revision + 1, "a replayed request depends on "
		      "a lease or alarm that a discarded WAL entry may have "
		      "changed");
	if (d->may_be_ahead && last_known(d) <= d->state.revision &&
	    check_first_write(x, e) < 0)
		return -1;
	if (run_pass(x, &p, UINT64_MAX, UINT64_MAX, e) < 0)
		return -1;
	if (p.matches)
		return finish_with(x, &p, e);
	doubt(d, p.from_revision + 1, "the WAL contradicts the rows of another "
	      "source");
	return 0;
}

static int bridge(struct replay *x, struct err *e)
{
	struct rescue_data *d = x->d;
	const uint64_t last = last_known(d);
	AUTO(close_pass) struct pass p = { .index = 0 };

	if (last <= d->state.revision)
		return 0;
	d->state.revision = last;
	d->skipped = d->beyond_log = true;
	if (!rescue_align_anchor(x->r, d, last + 1, UINT64_MAX, DISTANCE,
	                         &p.from_revision, &p.index))
		return 0;
	if (run_pass(x, &p, UINT64_MAX, UINT64_MAX, e) < 0)
		return -1;
	if (p.matches && p.reproduced >= EVIDENCE_MIN &&
	    p.m.revision >= last && p.index > d->state.index)
		return finish_with(x, &p, e);
	return 0;
}

int rescue_replay(struct rescue *r, const struct rescue_source *base,
                  struct rescue_data *d, struct err *e)
{
	struct replay x = { .r = r, .base = base, .d = d };

	if (row_store_open(&d->store, e) < 0 ||
	    rescue_copy_state(&d->state, &base->state, e) < 0 ||
	    rescue_rewind(r, &base->state, d, &x.base_unsure, e) < 0 ||
	    refill_all(&x, e) < 0 || align_base(&x, e) < 0 ||
	    replay_tail(&x, e) < 0 || bridge(&x, e) < 0 ||
	    rewind_to(&x, d->state.revision, e) < 0)
		return -1;
	for (size_t i = 0; i < d->rejected.count; i++)
		if (d->rejected.rows[i].main > d->state.revision)
			doubt(d, d->state.revision + 1, "the sources disagree "
			      "on whether later revisions exist");
	return revision_set_remove(&d->lost,
	                           revision_set_at(d->state.revision + 1),
	                           revision_set_at(REVISION_SET_END), e);
}
