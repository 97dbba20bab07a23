/* rescue_doubt.c - finds the sources that cannot be trusted.
 *
 * The vote compares rows only.  It cannot see that a source has another Raft
 * history, or that a source which no other one overlaps is wrong. */
#include "backup/rescue/rescue_align.h"
#include "backup/rescue/rescue_run.h"

enum { FIRST_REVISION = 2 };

static void doubt(struct rescue *r, const struct rescue_source *s,
                  uint64_t from, const char *why)
{
	rescue_report_loss(r, RESCUE_DOUBT, from, REVISION_SET_END, "%s %s",
	                   s->name, why);
	if (r->doubt_from == 0 || from < r->doubt_from)
		r->doubt_from = from;
}

/* Find a source that had not reached the compaction revision of `s` at the same
 * or a later index.  A member is preferred. */
static const struct rescue_source *find_witness(const struct rescue *r,
                                                const struct rescue_source *s)
{
	const struct rescue_source *found = NULL;

	for (size_t i = 0; i < r->source_count; i++) {
		const struct rescue_source *w = r->sources[i];

		if (w->end == RESCUE_END_EXACT &&
		    !w->corrupt && w->kind != RESCUE_EMPTY &&
		    w->state.index >= s->own_index &&
		    w->state.revision < s->compacted &&
		    (found == NULL || rescue_is_member(w)))
			found = w;
	}
	return found;
}

static int discard(struct rescue *r, const struct rescue_source *s,
                   struct err *e)
{
	struct rescue_source next = *s;

	buf_printf(&r->report.warnings, "%s was not used, because its "
	           "compaction revision %" PRIu64 " is damaged\n", s->name,
	           s->compacted);
	next.has_state = false;
	next.end = RESCUE_END_UNKNOWN;
	next.compacted = next.finished = 0;
	next.rows.count = next.covered.count = 0;
	return rescue_revise(r, &next, e) != NULL ? 0 : -1;
}

int rescue_doubt_compactions(struct rescue *r, struct err *e)
{
	for (size_t i = 0; i < r->source_count; i++) {
		const struct rescue_source *s = r->sources[i];
		const struct rescue_source *w =
			s->has_state ? find_witness(r, s) : NULL;

		if (w == NULL)
			continue;
		/* With later rows, it may be the witness that is wrong. */
		if (!rescue_is_member(w) || s->own_revision > w->state.revision)
			doubt(r, s, w->state.revision + 1, "is compacted at a "
			      "revision that another source had not reached; "
			      "rescue them separately");
		else if (discard(r, s, e) < 0)
			return -1;
	}
	return 0;
}

static bool has_other_member(const struct rescue *r,
                             const struct rescue_source *s)
{
	for (size_t i = 0; i < r->source_count; i++)
		if (r->sources[i] != s && r->sources[i]->has_state &&
		    rescue_is_member(r->sources[i]))
			return true;
	return false;
}

/* A compaction can leave a source of another cluster no row to differ in. */
static bool may_be_foreign(const struct rescue *r,
                           const struct rescue_source *base)
{
	if ((base->identified && r->log_count > 0) || base->tally->related ||
	    base->is_origin || base->tally->continues_member || r->data.aligned)
		return false;
	return has_other_member(r, base) ||
	       (r->log_count > 0 && base->own_index > r->log->last_index);
}

/* A purged WAL has lost the record of a restore.  Without a member's database,
 * only a row from that WAL shows that `s` is the later one. */
static bool may_hide_restore(const struct rescue *r,
                             const struct rescue_source *s)
{
	const struct row_store_list *known = &r->data.known;
	uint64_t unused;

	if (r->log->count == 0 || r->from_start || has_other_member(r, s))
		return false;
	for (size_t i = known->count; i-- > 0;)
		if (rescue_align_entry(r->wal, &known->rows[i], &unused))
			return false;
	return true;
}

/* A restore resets the Raft index, but not the revision.  If no member could be
 * replayed, then the later revisions may be in the WAL alone. */
static bool precedes_restore(const struct rescue *r,
                             const struct rescue_source *base)
{
	bool replayed = false;

	if (base->origin != RESCUE_COPY)
		return false;
	for (size_t i = 0; i < r->source_count; i++) {
		const struct rescue_source *s = r->sources[i];

		if (!rescue_is_member(s) || !s->has_state)
			continue;
		if (s->state.index < base->own_index &&
		    s->state.revision > base->state.revision)
			return true;
		replayed = replayed || s->derived;
	}
	return !replayed && !base->tally->continues_member &&
	       r->log->last_index < base->own_index &&
	       (r->log->may_be_restored || may_hide_restore(r, base));
}

static bool is_in_own_log(const struct rescue *r, const struct rescue_source *s)
{
	for (size_t i = 0; s->origin != 0 && i < r->log_count; i++)
		if (r->logs[i].log.member_id == s->origin &&
		    r->logs[i].log.last_index >= s->own_index)
			return true;
	return false;
}

/* etcd 3.4 stores no term, so its database does not show whether it has applied
 * the uncommitted entries of the WAL, or those of a later leader.  A single
 * database that matches the WAL is taken to be the WAL's own. */
static bool may_have_other_entries(const struct rescue *r,
                                   const struct rescue_source *s)
{
	return s->has_state && s->own_index > r->log_committed &&
	       !rescue_stores_term(&s->state) &&
	       raft_log_position(r->log, r->log_committed + 1) <
	               r->log->count &&
	       !is_in_own_log(r, s) &&
	       (s->tally->differed > 0 || s->tally->outvoted > 0 ||
	        has_other_member(r, s));
}

/* Return the first revision that comes from a corrupt snapshot alone, and that
 * the WAL did not reproduce, or 0. */
static uint64_t first_tainted(const struct rescue_data *d)
{
	for (size_t i = 0; i < d->tainted.count; i++) {
		const struct row_store_row *row = &d->tainted.rows[i];
		const size_t at =
			row_store_position(&d->known, row_store_revision(row));

		if (at == d->known.count || !d->known.rows[at].confirmed)
			return row->main;
	}
	return 0;
}

/* A compaction leaves no row that one up to its revision supersedes.  Only the
 * sources with an earlier compaction still have their lists of rows. */
static bool supersedes_result(const struct rescue_data *d,
                              const struct rescue_source *s)
{
	for (size_t i = row_store_position(&s->rows,
	                                   revision_set_at(d->floor + 1));
	     i-- > 0;) {
		const struct record p = row_store_record(&s->rows.rows[i]);
		const struct row_store_row *last =
			row_store_find(&d->store, p.key, p.key_len);

		if (last != NULL && last->main < s->rows.rows[i].main)
			return true;
	}
	return false;
}

void rescue_doubt_result(struct rescue *r, const struct rescue_source *base)
{
	const uint64_t tainted = first_tainted(&r->data);

	if (r->assumed_origin != NULL)
		doubt(r, r->assumed_origin, FIRST_REVISION, "gives the exact "
		      "keys and values if the member was restored from it, "
		      "but no file confirms that");
	if (may_be_foreign(r, base))
		doubt(r, base, FIRST_REVISION, "has none of the members' "
		      "recent rows, and may belong to another cluster or "
		      "history; rescue it separately");
	if (precedes_restore(r, base))
		doubt(r, base, base->state.revision + 1, "has a higher Raft "
		      "index than a member that may have later revisions; "
		      "leave it out if the cluster was restored since");
	for (size_t i = 0; i < r->source_count; i++) {
		const struct rescue_source *s = r->sources[i];

		if (s->tally->has_deleted_row)
			doubt(r, s, FIRST_REVISION, "has keys that a source "
			      "with a later compaction lacks; rescue without "
			      "it, and compare the results");
		if (supersedes_result(&r->data, s))
			doubt(r, s, FIRST_REVISION, "has changes that a source "
			      "with a later compaction lacks; rescue them "
			      "separately, and compare the results");
		if (may_have_other_entries(r, s))
			doubt(r, s, FIRST_REVISION, "records no Raft term, so "
			      "it may contradict the uncommitted WAL entries; "
			      "add its WAL, or rescue it separately");
		if (s->corrupt && s->has_state && (tainted != 0 || s == base))
			doubt(r, s, tainted != 0 ? tainted : FIRST_REVISION,
			      "failed its integrity check, and no other source "
			      "confirms all of its data");
	}
}
