/* rescue_end.c - decides how far the end of each source can be trusted.
 *
 * The salvage gives each source an `end`, and a replay without a loss makes it
 * exact.  This file lowers it, for one of two reasons:
 *
 * - A stale root.  No parent checks the root page of the rows, so an old one
 *   looks intact.  Only another source can show that later rows are missing.
 * - The WAL may not continue the source from its index, because the source is
 *   an export, or nothing shows that both have the same history. */
#include "backup/rescue/rescue_align.h"
#include "backup/rescue/rescue_rows.h"
#include "backup/rescue/rescue_run.h"

/* An export is compacted at its last revision, but has the Raft index of the
 * snapshot that its change log was applied to. */
static bool may_be_export(const struct rescue_source *s)
{
	return s->kind == RESCUE_SNAPSHOT && !s->verified && !s->is_origin &&
	       s->compacted > 0 && s->compacted >= s->own_revision;
}

bool rescue_end_is_evidence(const struct rescue_source *s)
{
	return s != NULL && s->end == RESCUE_END_EXACT && !s->corrupt &&
	       s->compacted <= s->own_revision &&
	       !rescue_rows_follow_gap(s, s->own_revision);
}

bool rescue_end_is_logged(const struct rescue_source *s)
{
	return rescue_end_is_evidence(s) && !may_be_export(s);
}

/* A database that ends before its compaction is taken to be at that revision.
 * Its last changes were deletions, or else a stale page hides the later rows.
 */
bool rescue_end_is_inferred(const struct rescue_source *s)
{
	return rescue_is_member(s) && s->own_revision < s->compacted;
}

bool rescue_end_may_be_stale(const struct rescue_source *s)
{
	return s->has_stale_page || s->own_revision < s->compacted;
}

/* Its tree may lack any row, and have rows that the compaction deleted. */
static int mark_stale(struct rescue *r, const struct rescue_source *s,
                      struct err *e)
{
	struct rescue_source next = *s;

	buf_printf(&r->report.warnings, "%s has a stale page, which hides its "
	           "newest rows\n", s->name);
	buf_printf(&r->report.outvoted, "%s\n", s->name);
	next.end = rescue_has_index(s) ? RESCUE_END_AT_LEAST
	                               : RESCUE_END_UNKNOWN;
	next.finished = next.covered.count = 0;
	return rescue_revise(r, &next, e) != NULL ? 0 : -1;
}

/* If the member has a WAL, the WALs are compared instead. */
int rescue_end_check_roots(struct rescue *r, struct err *e)
{
	for (size_t a = 0; a < r->input_count; a++)
		for (size_t b = 0; b < r->input_count; b++) {
			const struct rescue_source *s = r->inputs[a].source;

			if (s != NULL && rescue_is_member(s) &&
			    !s->has_own_log && s->has_stale_page &&
			    rescue_compare_outruns(&r->inputs[b], s) &&
			    mark_stale(r, s, e) < 0)
				return -1;
		}
	return 0;
}

/* Return whether `w` has a row after the end of `s`, from an entry that `s` has
 * applied.  Rows that were replayed onto a member do not count: if it has lost
 * a key, it accepts requests that etcd rejected. */
static bool has_hidden_row(const struct rescue *r,
                           const struct rescue_source *w,
                           const struct rescue_source *s)
{
	const struct revision from = revision_set_at(s->state.revision + 1);

	for (size_t i = row_store_position(&w->rows, from); i < w->rows.count;
	     i++) {
		const struct row_store_row *row = &w->rows.rows[i];
		uint64_t index = 0;

		if (rescue_is_member(w) && row->main > w->own_revision)
			break;
		if (rescue_align_entry(r->wal, row, &index))
			return index <= s->own_index;
	}
	return false;
}

int rescue_end_check_replay(struct rescue *r, const struct rescue_source *s,
                            const struct rescue_source *next, bool *out_stale,
                            struct err *e)
{
	/* Without its own WAL, an end may be unconfirmed because the database
	 * is from another history.  Only its compaction then casts a doubt. */
	const bool is_doubtful =
		rescue_end_is_inferred(s) || (s->has_own_log && !next->aligned);

	*out_stale = false;
	if (!rescue_has_end(s) || !is_doubtful)
		return 0;
	for (size_t i = 0; !*out_stale && i < r->source_count; i++) {
		const struct rescue_source *w = r->sources[i];
		const bool is_ahead = rescue_has_own_replay(w) &&
		                      w->state.index <= next->state.index &&
		                      w->state.revision > next->state.revision;

		*out_stale = (is_ahead || rescue_rows_refute(next, w)) &&
		             has_hidden_row(r, w, s);
	}
	return *out_stale ? mark_stale(r, s, e) : 0;
}

/* Another history has entries with the same indexes, so a WAL that the database
 * did not come with must reproduce its last rows. */
static bool has_foreign_log(const struct rescue *r,
                            const struct rescue_source *s)
{
	const struct rescue_input *in = &r->inputs[s->input];
	const struct rescue_input *chosen = r->log_input;

	return s->kind == RESCUE_DATABASE && s->has_state && chosen != NULL &&
	       raft_log_find(r->log, s->own_index + 1) != NULL &&
	       chosen != in && !rescue_relation(r, in, chosen)->overlaps &&
	       s->state.revision > 1 && s->own_index != r->log->restored_index;
}

/* A snapshot needs rows in common with another source. */
static bool is_unlinked_snapshot(const struct rescue *r,
                                 const struct rescue_source *s)
{
	const bool has_next = raft_log_find(r->log, s->state.index + 1) != NULL;
	const bool is_behind =
		s->identified ? has_next : s->state.index < r->log->last_index;

	return (has_next && may_be_export(s)) ||
	       (s->kind == RESCUE_SNAPSHOT && !s->is_origin && is_behind &&
	        (s->tally->agreed == 0 || s->tally->differed > 0));
}

int rescue_end_check_wal(struct rescue *r, const struct rescue_source *s,
                         struct err *e)
{
	struct rescue_source next = *s;

	if (!has_foreign_log(r, s) && !is_unlinked_snapshot(r, s))
		return 0;
	next.end = rescue_has_end(s) ? RESCUE_END_PRESUMED : RESCUE_END_UNKNOWN;
	return rescue_revise(r, &next, e) != NULL ? 0 : -1;
}
