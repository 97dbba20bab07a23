/* rescue_combine.c - brings the sources to one Raft index and merges them. */
#include "backup/rescue/rescue_match.h"
#include "backup/rescue/rescue_rows.h"
#include "backup/rescue/rescue_run.h"

static bool is_unrelated(const struct rescue_source *s)
{
	return s->tally->differed > 0 && s->tally->agreed == 0;
}

int rescue_combine_rows(struct rescue *r, struct err *e)
{
	rescue_close_data(&r->data);
	return rescue_merge(r->sources, r->source_count, &r->data, e);
}

/* Old rows in common show a later state of a member only if that member has not
 * been restored.  Otherwise, a row must be from its WAL. */
static int find_member(const struct rescue *r, const struct rescue_source *s,
                       struct err *e)
{
	for (size_t i = 0; !s->tally->continues_member && i < r->input_count;
	     i++) {
		const struct rescue_input *in = &r->inputs[i];
		const struct rescue_source *m = in->source;

		if (m == NULL || !rescue_is_member(m) || !m->has_state ||
		    m->own_index >= s->own_index ||
		    !rescue_rows_share_newest(m, s))
			continue;
		s->tally->continues_member = !timeline_is_seeded(
			(struct timeline_position){ m->state.revision,
			                            m->own_index });
		if (!s->tally->continues_member && in->log != NULL &&
		    rescue_match_wrote_any(rescue_wal_of(r, in), &s->rows,
		                           &s->tally->continues_member, e) < 0)
			return -1;
	}
	return 0;
}

/* A database of another cluster passes the earlier checks if it was put next to
 * a WAL of this one.  Sources of the same input cannot be separated. */
static void add_conflicts(struct rescue *r, const struct rescue_source *s)
{
	for (size_t i = 0; i < r->source_count; i++) {
		const struct rescue_source *other = r->sources[i];
		struct rescue_relation *pair = rescue_relation(
			r, &r->inputs[s->input], &r->inputs[other->input]);

		if (other == s || other->tally->differed == 0)
			continue;
		if (other->input != s->input)
			pair->conflict = "have no row in common";
		else
			rescue_report_loss(r, RESCUE_DOUBT, 2, REVISION_SET_END,
			                   "%s has no row in common with %s; "
			                   "rescue them separately", s->name,
			                   other->name);
	}
}

/* Databases and plain snapshots have no cluster ID, but their rows show whether
 * they share a history. */
static int check_related(struct rescue *r, struct err *e)
{
	if (r->source_count > 1 && rescue_combine_rows(r, e) < 0)
		return -1;
	for (size_t i = 0; i < r->source_count; i++) {
		const struct rescue_source *s = r->sources[i];

		if (is_unrelated(s) && s->tally->differed > 1)
			add_conflicts(r, s);
		if ((s->has_state && !s->tally->related &&
		     find_member(r, s, e) < 0) ||
		    rescue_end_check_wal(r, s, e) < 0)
			return -1;
	}
	return rescue_history_require_one(r, e);
}

/* Return whether the replay took an old database through the WAL of a later
 * one, with another result.  One damaged key is enough for that, so the result
 * is neither another history nor a second opinion. */
static bool went_astray(const struct rescue *r, const struct rescue_source *s)
{
	const struct rescue_input *in = &r->inputs[s->input];

	if (s->kind != RESCUE_DATABASE || in->log == NULL ||
	    s->own_index > in->log->last_index)
		return false;
	for (size_t i = 0; i < r->input_count; i++) {
		const struct rescue_source *later = r->inputs[i].source;

		if (later != NULL && later->own_index > in->log->last_index &&
		    later->own_index <= s->state.index &&
		    rescue_relation(r, in, &r->inputs[i])->is_disjoint &&
		    rescue_rows_compare(s, later) != NULL)
			return true;
	}
	return false;
}

/* A replay from a state that is ahead of its index accepts puts that etcd
 * rejected.  It must not outvote the rows that etcd wrote.  The replay of a
 * member is left to rescue_history_recheck(). */
static bool is_refuted(const struct rescue *r, const struct rescue_source *s)
{
	for (size_t i = 0; !rescue_has_own_replay(s) && i < r->source_count;
	     i++)
		if (rescue_rows_refute(s, r->sources[i]))
			return true;
	return false;
}

/* Make the replay `d` the next version of `s`, unless it is not exact, or
 * another source shows that it is wrong. */
static int keep_replay(struct rescue *r, const struct rescue_source *s,
                       struct rescue_data *d, struct err *e)
{
	struct rescue_source next = *s, *kept;
	bool is_stale;

	next.rows = d->known;
	next.state = d->state;
	next.derived = true;
	next.aligned = d->aligned;
	next.end = RESCUE_END_EXACT;
	if (d->state.index > r->log_committed)
		next.uncommitted = d->state.index - r->log_committed;
	if (s->kind == RESCUE_SNAPSHOT && d->aligned)
		next.weight = RESCUE_CHECKED;
	if (rescue_end_check_replay(r, s, &next, &is_stale, e) < 0)
		return -1;
	if (is_stale || d->lost.count > 0 || d->doubt != NULL ||
	    went_astray(r, &next) || (d->may_be_ahead && is_refuted(r, &next)))
		return 0;
	kept = rescue_revise(r, &next, e);
	if (kept == NULL)
		return -1;
	d->known = (struct row_store_list){ .rows = NULL };
	rescue_release_rows(r, s);
	return revision_set_add(&kept->covered, revision_set_at(0),
	                        revision_set_at(kept->state.revision + 1), e);
}

/* Apply the WAL to one source alone, and keep the result if it is exact. */
static int derive(struct rescue *r, const struct rescue_source *s,
                  struct err *e)
{
	AUTO(rescue_close_data) struct rescue_data d = RESCUE_DATA_INIT;

	if (rescue_merge(&s, 1, &d, e) < 0 || rescue_replay(r, s, &d, e) < 0)
		return -1;
	return keep_replay(r, s, &d, e);
}

/* A WAL that has not been purged yet needs no database. */
static int add_empty(struct rescue *r, const struct rescue_source *newest,
                     struct err *e)
{
	static const enum rescue_bucket copied[] = {
		RESCUE_CLUSTER, RESCUE_MEMBERS, RESCUE_REMOVED, RESCUE_META,
	};
	struct rescue_source *s;

	if (rescue_add_source(r, RESCUE_EMPTY, "the WAL", &s, e) < 0)
		return -1;
	s->weight = RESCUE_CHECKED;
	s->verified = s->identified = s->has_state = true;
	s->end = RESCUE_END_EXACT;
	s->state.revision = 1;
	for (size_t i = 0; newest != NULL && i < COUNT(copied); i++)
		if (rescue_copy_bucket(&s->state.buckets[copied[i]],
		                       &newest->state.buckets[copied[i]],
		                       e) < 0)
			return -1;
	return 0;
}

static int survey(struct rescue *r, struct err *e)
{
	const struct rescue_source *newest = NULL;

	for (size_t i = 0; i < r->source_count; i++) {
		const struct rescue_source *s = r->sources[i];

		if (s->has_state &&
		    (newest == NULL || s->state.index > newest->state.index))
			newest = s;
	}
	if (newest != NULL) {
		r->database_index = newest->state.index;
		if ((newest->state.damaged & 1u << RESCUE_MEMBERS) == 0 &&
		    rescue_copy_bucket(&r->members,
		                       &newest->state.buckets[RESCUE_MEMBERS],
		                       e) < 0)
			return -1;
	}
	return r->from_start ? add_empty(r, newest, e) : 0;
}

/* Return whether a member's database has exactly the rows of the WAL. */
static bool has_logged_member(const struct rescue *r)
{
	for (size_t i = 0; i < r->source_count; i++) {
		const struct rescue_source *s = r->sources[i];

		if (rescue_is_member(s) && s->derived && s->own_revision > 1 &&
		    s->tally->agreed > 0 && s->tally->outvoted == 0)
			return true;
	}
	return false;
}

/* Return whether a member has data that its WAL does not explain.  The cluster
 * may have been started from a copied database, or --force-new-cluster may have
 * discarded entries that the member had already applied.  Both add revisions;
 * without those, a member that differs from another one is merely damaged. */
static bool has_unlogged_rows(const struct rescue *r,
                              const struct rescue_source *empty)
{
	for (size_t i = 0; i < r->source_count; i++) {
		const struct rescue_source *s = r->sources[i];
		const bool is_ahead = s->state.revision >
		                      empty->state.revision;

		if (!rescue_is_member(s) || !s->has_own_log ||
		    s->tally->outvoted == 0)
			continue;
		if (is_ahead && r->log->has_discarded)
			return true;
		if (rescue_rows_compare(s, empty) != NULL &&
		    (is_ahead || !has_logged_member(r)))
			return true;
	}
	return is_unrelated(empty);
}

enum turn { TURN_WAL, TURN_STORED_END, TURN_INFERRED_END, TURN_COUNT };

/* A replay can show that the root page of a source in a later turn is stale. */
static enum turn turn_of(const struct rescue_source *s)
{
	if (s->kind == RESCUE_EMPTY)
		return TURN_WAL;
	return rescue_end_is_inferred(s) ? TURN_INFERRED_END : TURN_STORED_END;
}

static int derive_some(struct rescue *r, enum turn turn, struct err *e)
{
	for (size_t i = 0; r->source_count > 1 && i < r->source_count; i++) {
		const struct rescue_source *s = r->sources[i];

		if (s->has_state && s->state.damaged == 0 &&
		    turn_of(s) == turn && derive(r, s, e) < 0)
			return -1;
	}
	return 0;
}

/* Bring the sources to the same index, so that they can outvote each other. */
static int derive_all(struct rescue *r, struct err *e)
{
	rescue_close_data(&r->data);
	for (enum turn turn = 0; turn < TURN_COUNT; turn++)
		if (derive_some(r, turn, e) < 0)
			return -1;
	if (rescue_history_recheck(r, e) < 0 ||
	    rescue_doubt_compactions(r, e) < 0 || rescue_combine_rows(r, e) < 0)
		return -1;
	if (!r->from_start ||
	    !has_unlogged_rows(r, r->sources[r->source_count - 1]))
		return 0;
	rescue_drop_last_source(r);
	return rescue_combine_rows(r, e);
}

int rescue_combine(struct rescue *r, struct err *e)
{
	if (check_related(r, e) < 0 || survey(r, e) < 0)
		return -1;
	return derive_all(r, e);
}
