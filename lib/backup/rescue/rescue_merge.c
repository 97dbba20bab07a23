/* rescue_merge.c - combines the rows of all sources.
 *
 * A row never changes, so any copy of it serves.  The danger is compaction: it
 * deletes a key's rows together with their tombstone, so an old row from a
 * source that was compacted earlier could bring a deleted key back.
 *
 * The merge therefore finds the lowest revision, the floor, from which every
 * row up to the newest compaction is available.  Above the floor, it uses the
 * rows of all sources.  Up to the floor, it uses only sources that were
 * compacted at the floor or later, because each of their rows is either current
 * or superseded by an available one.  The other sources can still confirm or
 * outvote those rows. */

#include "backup/rescue/rescue_run.h"
#include "backup/verify/zeroed_values.h"
#include "db/mvcc/fingerprint.h"
#include "util/base/interrupt.h"
#include "util/files/disk.h"

struct cursor {
	const struct rescue_source *source;
	size_t at;
	const struct row_store_row *row;        /* at the current revision */
	bool is_zeroed;                 /* that row has lost a disk block */
	bool below_floor;               /* it is used up to the floor too */
	struct cursor *voter;           /* the first one of the same origin */
	unsigned ballot;                /* of that origin; see cast() */
};

struct merge {
	struct cursor *cursors;
	size_t count;
	uint64_t floor;
	bool unfinished;                /* see is_compacted_cleanly() */
	bool has_deleted;               /* see was_deleted() */
	struct rescue_data *data;
};

/* ---- coverage ---- */

/* Remove the revisions from `from` up to `to` that `s` covers from `lost`. */
static int remove_covered(struct revision_set *lost,
                          const struct rescue_source *s, struct revision from,
                          struct revision to, struct err *e)
{
	for (size_t i = 0; i < s->covered.count; i++) {
		struct revision_set_range r = s->covered.ranges[i];

		if (revision_set_order(r.from, from) < 0)
			r.from = from;
		if (revision_set_order(r.to, to) > 0)
			r.to = to;
		if (revision_set_remove(lost, r.from, r.to, e) < 0)
			return -1;
	}
	return 0;
}

static uint64_t find_floor(const struct rescue_data *d)
{
	uint64_t floor = 0;

	for (size_t i = 0; i < d->lost.count; i++) {
		const struct revision_set_range *r = &d->lost.ranges[i];

		if (r->from.main <= d->compacted)
			floor = r->to.main - (r->to.sub == 0);
	}
	return floor < d->compacted ? floor : d->compacted;
}

/* An unfinished compaction has left superseded rows, and a lost page may hold
 * the rows that supersede them. */
static bool is_compacted_cleanly(const struct rescue_source *s)
{
	for (size_t i = 0; i < s->covered.count; i++)
		if (revision_set_order(s->covered.ranges[i].from,
		                       revision_set_at(s->finished + 1)) <= 0 &&
		    s->covered.ranges[i].to.main > s->compacted)
			return true;
	return s->finished == s->compacted;
}

/* Choose the sources for the rows up to the floor.  If none is safe, use those
 * with an unfinished compaction, which makes more of their losses harmful. */
static void choose_below_floor(struct merge *m)
{
	bool any = false;

	for (size_t i = 0; i < m->count; i++) {
		const struct rescue_source *s = m->cursors[i].source;

		m->cursors[i].below_floor = s->has_state &&
		                            s->compacted >= m->floor &&
		                            is_compacted_cleanly(s);
		any = any || m->cursors[i].below_floor;
	}
	for (size_t i = 0; !any && i < m->count; i++) {
		const struct rescue_source *s = m->cursors[i].source;

		any = s->has_state && s->compacted == m->data->compacted;
		m->cursors[i].below_floor = any;
		m->unfinished = any;
	}
}

static int find_lost(struct merge *m, struct err *e)
{
	const struct revision start = revision_set_at(0);
	const struct revision end = revision_set_at(REVISION_SET_END);
	struct rescue_data *d = m->data;

	if (revision_set_add(&d->lost, revision_set_at(2), end, e) < 0)
		return -1;
	for (size_t i = 0; i < m->count; i++) {
		const struct rescue_source *s = m->cursors[i].source;

		if (s->compacted > d->compacted)
			d->compacted = s->compacted;
		if (remove_covered(&d->lost, s,
		                   revision_set_at(s->compacted + 1), end,
		                   e) < 0)
			return -1;
	}
	m->floor = find_floor(d);
	choose_below_floor(m);
	/* Only rows that are used can make up for a loss. */
	if (revision_set_add(&d->lost, revision_set_at(2),
	                     revision_set_at(m->floor + 1), e) < 0)
		return -1;
	d->finished = m->floor;
	for (size_t i = 0; i < m->count; i++) {
		const struct rescue_source *s = m->cursors[i].source;

		if (!m->cursors[i].below_floor)
			continue;
		if (s->finished < d->finished)
			d->finished = s->finished;
		if (remove_covered(&d->lost, s, start,
		                   revision_set_at(m->floor + 1), e) < 0)
			return -1;
	}
	return 0;
}

/* ---- voting ---- */

static bool is_used(const struct merge *m, const struct cursor *c)
{
	return c->row != NULL && (c->below_floor || c->row->main > m->floor);
}

/* Return whether the source of `c` shows that the row that `holder` has at `at`
 * does not exist. */
static bool denies(const struct merge *m, const struct cursor *c,
                   const struct rescue_source *holder, struct revision at)
{
	const struct rescue_source *s = c->source;

	/* Up to the floor, an unused source may lack any row. */
	if (c->row != NULL || (!c->below_floor && at.main <= m->floor))
		return false;
	if (!revision_set_has(&s->covered, at))
		return s->end == RESCUE_END_EXACT && holder->has_state &&
		       rescue_has_index(holder) &&
		       at.main > s->state.revision &&
		       s->state.index >= holder->state.index;
	/* Releases differ in keeping a tombstone at the compaction revision. */
	return at.main > s->compacted ||
	       (!at.tombstone && s->compacted == holder->finished &&
	        holder->compacted == holder->finished);
}

/* Return whether the source of `c` shows that a compaction has deleted the row
 * at `at`. */
static bool was_deleted(const struct cursor *c, struct revision at)
{
	const struct rescue_source *s = c->source;

	return c->row == NULL && !at.tombstone && s->has_state &&
	       at.main <= s->compacted && !rescue_end_may_be_stale(s) &&
	       revision_set_has(&s->covered, at);
}

/* The WAL vouches only for the rows that it added to an unverified snapshot. */
static unsigned weight_at(const struct rescue_source *s, uint64_t revision)
{
	return !s->verified && revision <= s->own_revision ? RESCUE_UNCHECKED
	                                                   : s->weight;
}

static unsigned weight_of(const struct cursor *c)
{
	return c->is_zeroed ? RESCUE_SUSPECT
	                    : weight_at(c->source, c->row->main);
}

/* Return whether `other` has data where `row` has a block of zeros.  A single
 * bit may have flipped in either, so that is left to the vote.  Rows point into
 * the mapped file, so they have its alignment. */
static bool lacks_block(const struct row_store_row *row,
                        const struct row_store_row *other)
{
	int bits = 0;

	if (other == NULL || other == row || other->len != row->len)
		return false;
	for (size_t i = 0; i < row->len && bits < 2; i++)
		bits += __builtin_popcount(row->value[i] ^ other->value[i]);
	return bits > 1 &&
	       zeroed_values_is_copy(row->value, other->value, row->len,
	                             (uintptr_t)row->value, DISK_BLOCK);
}

/* Zeros count against a row only with evidence; see zeroed_values.h. */
static void find_zeroed(const struct merge *m)
{
	for (size_t i = 0; i < m->count; i++) {
		struct cursor *c = &m->cursors[i];

		c->is_zeroed = c->row != NULL && c->row->suspect;
		if (c->row == NULL || !c->row->has_zeros)
			continue;
		for (size_t k = 0; k < m->count; k++)
			if (lacks_block(c->row, m->cursors[k].row)) {
				c->is_zeroed = true;
				c->source->tally->has_lost_block = true;
			}
	}
}

static bool has_same_origin(const struct rescue_source *a,
                            const struct rescue_source *b)
{
	return a == b || a->parent == b ||
	       (a->origin != 0 && a->origin == b->origin &&
	        rescue_is_mere_copy(a) == rescue_is_mere_copy(b));
}

/* Each origin has one vote, with the weight of its best source. */
static void cast(const struct cursor *c, unsigned weight)
{
	if (weight > c->voter->ballot)
		c->voter->ballot = weight;
}

/* Return the weight of the votes that were cast, and clear them. */
static unsigned tally(const struct merge *m)
{
	unsigned sum = 0, copies = 0;

	for (size_t i = 0; i < m->count; i++) {
		struct cursor *c = &m->cursors[i];

		if (rescue_is_mere_copy(c->source))
			copies += c->ballot;
		else
			sum += c->ballot;
		c->ballot = 0;
	}
	return sum > copies ? sum : copies;
}

static bool confirms(const struct rescue_source *s,
                     const struct rescue_source *own)
{
	return s->verified ||
	       (s->origin != own->origin && s->origin > RESCUE_COPY &&
	        own->origin > RESCUE_COPY);
}

/* Members often have the same page layout, and can lose the same block.  Equal
 * zeros confirm each other only if they are aligned differently. */
static bool may_share_damage(const struct cursor *a, const struct cursor *b)
{
	return a->row->has_zeros && b->row->has_zeros &&
	       (uintptr_t)a->row->value % DISK_BLOCK ==
	       (uintptr_t)b->row->value % DISK_BLOCK;
}

/* Return the weight of the sources that have the same row as `c`. */
static unsigned support(const struct merge *m, const struct cursor *c,
                        bool *out_confirmed)
{
	const struct rescue_source *own = c->source;

	cast(c, weight_of(c));
	*out_confirmed = own->verified;
	for (size_t i = 0; i < m->count; i++) {
		const struct cursor *other = &m->cursors[i];
		const struct rescue_source *s = other->source;
		/* Histories that have separated share their old rows too. */
		const bool both_used = is_used(m, c) && is_used(m, other);

		if (other == c || other->row == NULL)
			continue;
		if (!row_store_equal(c->row, other->row)) {
			own->tally->differed += both_used && !c->is_zeroed &&
			                        !other->is_zeroed;
			continue;
		}
		if (both_used) {
			own->tally->agreed++;
			own->tally->related |=
				s->identified || rescue_is_member(s);
		}
		if (c->is_zeroed && may_share_damage(c, other))
			continue;
		cast(other, weight_of(other));
		*out_confirmed |= confirms(s, own) &&
		                  !may_share_damage(c, other);
	}
	return tally(m);
}

/* Return the cursor whose row has the most support.  *out_margin is its lead
 * over any other row, and over the absence of a row. */
static const struct cursor *count_votes(const struct merge *m,
                                        struct row_store_row *out_row,
                                        int *out_margin, unsigned *out_against)
{
	const struct cursor *best = NULL;
	unsigned most = 0, second = RESCUE_SUSPECT;

	find_zeroed(m);
	for (size_t i = 0; i < m->count; i++) {
		const struct cursor *c = &m->cursors[i];
		bool confirmed;
		unsigned votes;

		if (c->row == NULL)
			continue;
		votes = support(m, c, &confirmed);
		if (best != NULL && !row_store_equal(c->row, best->row)) {
			const unsigned loser = votes < most ? votes : most;

			second = loser > second ? loser : second;
		} else if (best != NULL && confirmed) {
			out_row->confirmed = 1;
		}
		if (votes <= most)
			continue;
		best = c;
		most = votes;
		*out_row = *c->row;
		out_row->confirmed = confirmed;
	}
	for (size_t i = 0; best != NULL && i < m->count; i++)
		if (denies(m, &m->cursors[i], best->source,
		           row_store_revision(best->row)))
			cast(&m->cursors[i], weight_at(m->cursors[i].source,
			                               best->row->main));
	*out_against = tally(m);
	second = *out_against > second ? *out_against : second;
	*out_margin = (int)most - (int)second;
	return best;
}

/* Return whether only corrupt snapshots have `row`. */
static bool is_tainted(const struct merge *m, const struct row_store_row *row)
{
	for (size_t i = 0; i < m->count; i++) {
		const struct cursor *c = &m->cursors[i];

		if (c->row != NULL &&
		    (!c->source->corrupt || c->row->confirmed) &&
		    row_store_equal(c->row, row))
			return false;
	}
	return true;
}

static int vote(struct merge *m, struct revision at, struct err *e)
{
	struct rescue_data *d = m->data;
	struct row_store_row row = { .main = 0 };
	unsigned against;
	int margin;
	const struct cursor *best = count_votes(m, &row, &margin, &against);

	for (size_t i = 0; best != NULL && margin != 0 && i < m->count; i++) {
		const struct cursor *c = &m->cursors[i];

		if (c->row != NULL)
			c->source->tally->outvoted += !c->is_zeroed &&
				(margin < 0 || !row_store_equal(c->row, &row));
		else if (margin > 0)
			c->source->tally->outvoted +=
				denies(m, c, best->source, at);
	}
	row.suspect = 0;
	if (margin > 0 && is_tainted(m, &row) &&
	    row_store_append(&d->tainted, &row, e) < 0)
		return -1;
	if (margin > 0)
		return row_store_append(&d->known, &row, e);
	if (margin < 0)
		return 0;
	if (best != NULL && at.main <= m->floor &&
	    at.main > best->source->finished)
		m->unfinished = true;
	if (row_store_append(&d->rejected, &row, e) < 0)
		return -1;
	return revision_set_add(&d->lost, at, (struct revision){
		.main = at.main, .sub = at.sub + 1 }, e);
}

/* Point the cursors at the rows of the next revision, if there is one. */
static bool advance(struct merge *m, struct revision *out)
{
	const struct row_store_row *first = NULL;

	for (size_t i = 0; i < m->count; i++) {
		struct cursor *c = &m->cursors[i];

		c->at += c->row != NULL;
		c->row = NULL;
		if (c->at < c->source->rows.count)
			c->row = &c->source->rows.rows[c->at];
		if (c->row != NULL &&
		    (first == NULL ||
		     revision_set_order(row_store_revision(c->row), *out) <
		             0)) {
			first = c->row;
			*out = row_store_revision(first);
		}
	}
	for (size_t i = 0; i < m->count; i++) {
		struct cursor *c = &m->cursors[i];

		if (c->row != NULL &&
		    revision_set_order(row_store_revision(c->row), *out) != 0)
			c->row = NULL;
	}
	return first != NULL;
}

static int merge_rows(struct merge *m, struct err *e)
{
	struct revision at;

	while (advance(m, &at)) {
		bool any_used = false;

		for (size_t i = 0; i < m->count; i++) {
			any_used = any_used || is_used(m, &m->cursors[i]);
			m->has_deleted |= was_deleted(&m->cursors[i], at);
		}
		if (interrupt_check(e) < 0 || (any_used && vote(m, at, e) < 0))
			return -1;
	}
	return 0;
}

/* ---- rows that survive the compaction ---- */

/* Point the cursors at the rows of an earlier revision, that of `row`. */
static void retreat(const struct merge *m, const struct row_store_row *row)
{
	for (size_t i = 0; i < m->count; i++) {
		struct cursor *c = &m->cursors[i];
		const struct row_store_row *rows = c->source->rows.rows;
		int order = -1;

		while (c->at > 0 && (order = revision_set_order(
			row_store_revision(&rows[c->at - 1]),
			row_store_revision(row))) > 0)
			c->at--;
		c->row = order == 0 ? &rows[c->at - 1] : NULL;
	}
}

/* The row stays in any case, because the other source may be the wrong one. */
static void check_survivor(const struct merge *m,
                           const struct row_store_row *row)
{
	uint64_t compacted = 0;
	unsigned votes;

	retreat(m, row);
	find_zeroed(m);
	for (size_t i = 0; i < m->count; i++) {
		const struct cursor *c = &m->cursors[i];

		if (c->row == NULL || !row_store_equal(c->row, row))
			continue;
		cast(c, weight_of(c));
		if (c->source->compacted > compacted)
			compacted = c->source->compacted;
	}
	votes = tally(m);
	for (size_t i = 0; i < m->count; i++) {
		const struct cursor *c = &m->cursors[i];

		if (c->source->compacted > compacted &&
		    was_deleted(c, row_store_revision(row)))
			cast(c, weight_at(c->source, row->main));
	}
	if (tally(m) < votes)
		return;
	for (size_t i = 0; i < m->count; i++)
		m->cursors[i].source->tally->has_deleted_row |=
			m->cursors[i].row != NULL;
}

/* A compaction deletes only superseded rows.  A damaged key or a stale page in
 * a source that was compacted earlier gives a row that nothing supersedes. */
static int check_survivors(const struct merge *m, struct err *e)
{
	const struct row_store_list *known = &m->data->known;
	const size_t end = row_store_position(
		known, revision_set_at(m->data->compacted + 1));
	AUTO(fingerprint_set_close) struct fingerprint_set keys =
		FINGERPRINT_SET_INIT;
	uint64_t seed = 0;

	if (fingerprint_seed(&seed, e) < 0 ||
	    fingerprint_set_open(&keys, end, e) < 0)
		return -1;
	for (size_t i = end; i-- > 0;) {
		const struct record r = row_store_record(&known->rows[i]);

		if (r.key_len > 0 && fingerprint_set_add(
			&keys, fingerprint_of(seed, r.key, r.key_len)))
			check_survivor(m, &known->rows[i]);
		if (interrupt_check(e) < 0)
			return -1;
	}
	return 0;
}

int rescue_merge(const struct rescue_source *const *sources, size_t count,
                 struct rescue_data *d, struct err *e)
{
	AUTO_FREE struct cursor *cursors = calloc(count + 1, sizeof(*cursors));
	struct merge m = { .cursors = cursors, .count = count, .data = d };

	if (cursors == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < count; i++) {
		size_t first = 0;

		while (!has_same_origin(sources[i], sources[first]))
			first++;
		m.cursors[i].source = sources[i];
		m.cursors[i].voter = &m.cursors[first];
		*sources[i]->tally = (struct rescue_tally){
			.continues_member = sources[i]->tally->continues_member,
		};
	}
	if (find_lost(&m, e) < 0 || merge_rows(&m, e) < 0)
		return -1;
	d->floor = m.unfinished ? 0 : m.floor;
	/* The row that supersedes another may be among the lost ones. */
	if (!m.has_deleted ||
	    revision_set_overlaps(&d->lost, revision_set_at(m.floor + 1),
	                          revision_set_at(d->compacted + 1)))
		return 0;
	return check_survivors(&m, e);
}
