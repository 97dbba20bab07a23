/* rescue_origin.c - finds the snapshot from which a member was restored.
 *
 * A restore starts a new WAL, which never has the restored data.  The snapshot
 * that was restored is the state before that WAL's first request, although it
 * has the Raft index, the members and often the cluster ID of the old cluster.
 * A restore may also have raised the revision, which the WAL does not record.
 */
#include "backup/rescue/rescue_match.h"
#include "backup/rescue/rescue_rows.h"
#include "backup/rescue/rescue_run.h"
#include "db/mvcc/request.h"
#include "util/base/interrupt.h"

enum {
	BUMPS_MAX = 8,                  /* that are tried */
	MATCHES_MAX = 16,               /* rows that are compared */
};

/* A replay of the WAL on a snapshot that may be its origin. */
struct trial {
	const struct rescue_source *snapshot;
	const struct raft_log *log;
	struct row_store store;         /* has the snapshot's rows */
	/* The bumps that the requests suggest, beginning with 0. */
	uint64_t bumps[BUMPS_MAX];
	size_t bump_count;
	const struct rescue_source *member; /* to compare with, or NULL */
	/* The results of the last replay. */
	uint64_t writes;
	size_t matches, mismatches;
	bool has_damaged_row;           /* which counts as neither */
};

/* ---- replaying ---- */

/* A client that expects a key at a later revision than the one that the replay
 * gave it may have read it from an etcd whose revision was raised. */
static void note_bump(struct trial *t, const struct raft_log_entry *entry)
{
	const struct protobuf_field body = rescue_body(entry);
	const struct row_store_row *row;
	struct protobuf_field key;
	uint64_t expected;

	if (t->bump_count == BUMPS_MAX ||
	    !request_guard(&body, &key, &expected))
		return;
	row = row_store_find(&t->store, key.data, key.len);
	if (row != NULL && row->main > t->snapshot->state.revision &&
	    expected > row->main && expected < INT64_MAX / 2)
		t->bumps[t->bump_count++] = expected - row->main;
}

/* Compare the new rows from the position `from` on with the member's. */
static void compare_rows(struct trial *t, size_t from)
{
	const struct row_store_list *own = &t->member->rows;

	for (size_t i = from; i < t->store.list.count; i++) {
		const struct row_store_row *row = &t->store.list.rows[i];
		const size_t at =
			row_store_position(own, row_store_revision(row));

		if (at == own->count || own->rows[at].main != row->main ||
		    own->rows[at].sub != row->sub || own->rows[at].has_zeros)
			continue;
		if (row_store_equal(&own->rows[at], row))
			t->matches++;
		else if (!t->has_damaged_row && own->rows[at].len == row->len &&
		         rescue_looks_damaged(own->rows[at].value, row->value,
		                              row->len))
			t->has_damaged_row = true;
		else
			t->mismatches++;
	}
}

static int replay(struct trial *t, uint64_t bump, struct err *e)
{
	const struct rescue_state *s = &t->snapshot->state;
	AUTO(spill_arena_close) struct spill_arena values = SPILL_ARENA_INIT;
	AUTO(mem_bucket_close) struct mem_bucket leases = MEM_BUCKET_INIT;
	AUTO(mem_bucket_close) struct mem_bucket alarms = MEM_BUCKET_INIT;
	AUTO(state_machine_close) struct state_machine m = {
		.store = &t->store, .values = &values, .leases = &leases,
		.alarms = &alarms, .auth = &s->buckets[RESCUE_AUTH],
		.users = &s->buckets[RESCUE_USERS],
		.revision = s->revision + bump,
	};
	const char *undecided = NULL;
	int rc = rescue_copy_bucket(&leases, &s->buckets[RESCUE_LEASE], e);

	for (size_t i = 0; rc == 0 && undecided == NULL && i < t->log->count &&
	     t->matches + t->mismatches < MATCHES_MAX; i++) {
		const struct raft_log_entry *entry = &t->log->entries[i];
		const size_t count = t->store.list.count;

		if (bump == 0)
			note_bump(t, entry);
		if (interrupt_check(e) < 0 ||
		    state_machine_apply(&m, entry->request, entry->len,
		                        &undecided, e) < 0)
			rc = -1;
		else if (t->member != NULL)
			compare_rows(t, count);
	}
	t->writes = m.revision - s->revision - bump;
	row_store_truncate(&t->store, t->snapshot->rows.count);
	return rc;
}

/* With any other bump than the real one, guarded transactions fail.  A member
 * can confirm only a restore without a bump: with one, an earlier snapshot and
 * a larger bump would give the same revisions. */
static int run_trial(struct trial *t, uint64_t *out_bump, struct err *e)
{
	const struct row_store_list *rows = &t->snapshot->rows;
	uint64_t most = 0;
	int rc = row_store_open(&t->store, e);

	for (size_t i = 0; rc == 0 && i < rows->count; i++)
		rc = row_store_add(&t->store, &rows->rows[i], e);
	t->bump_count = 1;
	for (size_t i = 0; rc == 0 && i < t->bump_count &&
	     (i == 0 || t->member == NULL); i++) {
		rc = replay(t, t->bumps[i], e);
		if (t->writes > most) {
			most = t->writes;
			*out_bump = t->bumps[i];
		}
	}
	row_store_close(&t->store);
	return rc;
}

/* ---- the snapshot ---- */

/* Return whether `x` has a state to compare with the snapshot `s`.  A database
 * that has lost all later rows, and those that `log` wrote, shows no more than
 * a missing one. */
static bool is_comparable(const struct rescue_source *x,
                          const struct rescue_source *s,
                          const struct raft_log *log)
{
	return x != NULL && x->has_state &&
	       (!rescue_is_member(x) || rescue_has_end(x) ||
	        x->own_revision > s->state.revision ||
	        rescue_match_ends_in(x, log));
}

/* This cheap test spares most snapshots a replay. */
static bool may_continue(const struct rescue_source *member,
                         const struct rescue_source *s,
                         const struct raft_log *log)
{
	return is_comparable(member, s, log) &&
	       member->state.revision > s->state.revision &&
	       member->state.revision - s->state.revision <= log->count &&
	       rescue_rows_compare(s, member) == NULL;
}

/* Find the first backup that ends with a row from the member's WAL. */
static const struct rescue_source *find_within(const struct rescue *r,
                                               const struct trial *t)
{
	const struct rescue_source *found = NULL;

	for (size_t i = 0; i < r->source_count; i++) {
		const struct rescue_source *x = r->sources[i];

		if (may_continue(x, t->snapshot, t->log) &&
		    (found == NULL ||
		     x->state.revision < found->state.revision) &&
		    rescue_match_ends_in(x, t->log))
			found = x;
	}
	return found;
}

/* Choose the rows to compare with: the member's own, or else those of the first
 * backup that has a row from its WAL.  A member without a state may need a
 * backup from after the end of that WAL. */
static int find_later(const struct rescue *r, struct trial *t,
                      const struct rescue_input *member, struct err *e)
{
	const struct rescue_source *own = member->source;

	t->member = may_continue(own, t->snapshot, t->log) ? own
	                                                   : find_within(r, t);
	if (t->member != NULL || is_comparable(own, t->snapshot, t->log))
		return 0;
	for (size_t i = 0; i < r->source_count; i++) {
		const struct rescue_source *x = r->sources[i];
		bool has_row;

		if (!x->has_state || x->own_index <= t->log->last_index ||
		    x->state.revision <= t->snapshot->state.revision ||
		    (t->member != NULL &&
		     x->state.revision >= t->member->state.revision))
			continue;
		if (rescue_match_wrote_any(member->wal, &x->rows, &has_row,
		                           e) < 0)
			return -1;
		if (has_row)
			t->member = x;
	}
	return 0;
}

static bool is_only_state(const struct rescue *r, const struct rescue_source *s,
                          const struct raft_log *log)
{
	for (size_t i = 0; i < r->source_count; i++)
		if (r->sources[i] != s && is_comparable(r->sources[i], s, log))
			return false;
	return true;
}

static bool is_newest(const struct rescue *r, const struct raft_log *log)
{
	for (size_t i = 0; i < r->input_count; i++)
		if (r->inputs[i].log != NULL &&
		    raft_log_is_newer(r->inputs[i].log, log))
			return false;
	return true;
}

static bool has_change_log(const struct rescue *r)
{
	for (size_t i = 0; i < r->source_count; i++)
		if (r->sources[i]->kind == RESCUE_CHANGES)
			return true;
	return false;
}

/* Find out whether `s` is taken as the origin although no row confirms it.
 * rescue_doubt_result() reports either choice.
 *
 * A row from the WAL suggests that `s` is from after the restore, although a
 * client may have repeated a write.  If `s` is the only backup, it was given as
 * the origin. */
static int may_assume(const struct rescue *r, const struct rescue_source *s,
                      struct rescue_log *wal, bool *out, struct err *e)
{
	const bool may_be_later =
		rescue_is_member(s) ||
		(s->own_index > wal->log.last_index && has_change_log(r));
	bool has_row = false;

	*out = rescue_is_member(s) ||
	       (is_only_state(r, s, &wal->log) && is_newest(r, &wal->log));
	if (*out && may_be_later &&
	    rescue_match_wrote_any(wal, &s->rows, &has_row, e) < 0)
		return -1;
	*out &= !has_row;
	return 0;
}

/* A database from before the restore may have been put back into the member's
 * directory.  Its index and its compaction then have nothing to do with that
 * WAL. */
static bool may_be_put_back(const struct rescue_source *s,
                            const struct raft_log *log)
{
	const struct timeline_position at = { s->state.revision, s->own_index };
	const struct raft_log_entry *first = rescue_match_first_write(log);
	const size_t end = raft_log_position(log, s->own_index + 1);

	return rescue_is_member(s) && rescue_has_index(s) && first != NULL &&
	       s->own_index >= first->index &&
	       ((s->own_index > log->last_index && !log->damaged_end) ||
	        !timeline_is_seeded(at)) &&
	       revision_set_covers(&s->covered, revision_set_at(2),
	                           revision_set_at(s->state.revision + 1)) &&
	       rescue_match_compaction(log, s->compacted, 0, end) == UINT64_MAX;
}

/* A source that ends with a row from the WAL is from after the restore. */
static bool is_candidate(const struct rescue *r, const struct rescue_source *s,
                         const struct rescue_input *member)
{
	const struct raft_log *log = member->log;

	return log != NULL && log->restored_index > 0 && rescue_has_end(s) &&
	       (s->kind == RESCUE_SNAPSHOT ||
	        (member == &r->inputs[s->input] && may_be_put_back(s, log))) &&
	       !rescue_match_ends_in(s, log);
}

/* Revise `origin` into the restored cluster before its first request. */
static int adopt(struct rescue *r, const struct rescue_source *origin,
                 const struct rescue_input *member, uint64_t bump,
                 struct err *e)
{
	const uint64_t end = origin->state.revision + 1;
	struct rescue_source *s = rescue_revise(r, origin, e);

	if (s == NULL)
		return -1;
	s->is_origin = true;
	s->state.index = s->own_index = member->log->restored_index;
	s->state.term = RAFT_LOG_INITIAL_TERM;
	s->state.revision += bump;
	mem_bucket_close(&s->state.buckets[RESCUE_MEMBERS]);
	mem_bucket_close(&s->state.buckets[RESCUE_REMOVED]);
	rescue_describe(r, s->name, "used as the snapshot from which %s was "
	                "restored", member->name);
	return revision_set_add(&s->covered, revision_set_at(end),
	                        revision_set_at(end + bump), e);
}

/* Set `is_origin` in their relation if `member` was restored from `s`. */
static int try_member(struct rescue *r, const struct rescue_source *s,
                      const struct rescue_input *member, uint64_t *out_bump,
                      struct err *e)
{
	const struct raft_log *log = member->log;
	struct trial t = { .snapshot = s, .log = log, .store = ROW_STORE_INIT };
	bool is_possible = true;

	if (!is_candidate(r, s, member))
		return 0;
	if (s->kind == RESCUE_SNAPSHOT && find_later(r, &t, member, e) < 0)
		return -1;
	if (t.member == NULL &&
	    may_assume(r, s, member->wal, &is_possible, e) < 0)
		return -1;
	if (!is_possible)
		return 0;
	if (run_trial(&t, out_bump, e) < 0)
		return -1;
	if (t.member == NULL)
		r->assumed_origin = s;
	else if (t.matches == 0 || t.mismatches > 0)
		return 0;
	else if (t.member != member->source)
		t.member->tally->continues_member = true;
	rescue_relation(r, &r->inputs[s->input], member)->is_origin = true;
	return 0;
}

/* Several restores may have used the same snapshot. */
static int try_members(struct rescue *r, const struct rescue_source *s,
                       struct err *e)
{
	const struct rescue_input *first = NULL;
	uint64_t first_bump = 0;

	for (size_t i = 0; i < r->input_count; i++) {
		const struct rescue_input *member = &r->inputs[i];
		uint64_t bump = 0;

		if (try_member(r, s, member, &bump, e) < 0)
			return -1;
		if (first == NULL &&
		    rescue_relation(r, &r->inputs[s->input],
		                    member)->is_origin) {
			first = member;
			first_bump = bump;
		}
	}
	return first == NULL ? 0 : adopt(r, s, first, first_bump, e);
}

int rescue_origin(struct rescue *r, struct err *e)
{
	for (size_t i = 0; i < r->source_count; i++)
		if (try_members(r, r->sources[i], e) < 0)
			return -1;
	return 0;
}
