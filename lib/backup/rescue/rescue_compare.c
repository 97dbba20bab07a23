/* rescue_compare.c - decides whether two inputs can belong to one history.
 *
 * A cluster ID does not identify a history.  A restore with the default token,
 * --force-new-cluster and a wiped member all keep it, and then reuse Raft
 * indexes and revisions.  Each test below looks for something that one history
 * cannot contain, and that damage to a file does not produce either. */
#include "backup/rescue/rescue_match.h"
#include "backup/rescue/rescue_rows.h"
#include "backup/rescue/rescue_run.h"

#define OTHER_POSITIONS "have revisions and Raft indexes that only a restore " \
	"explains"
#define OTHER_MEMBERS "have different members, as after --force-new-cluster"

/* Damage to the start of a WAL leaves its cluster ID unknown. */
static bool have_other_cluster_ids(const struct rescue_input *a,
                                   const struct rescue_input *b)
{
	return a->cluster_id != 0 && b->cluster_id != 0 &&
	       a->cluster_id != b->cluster_id;
}

/* ---- databases and snapshots ---- */

static struct timeline_position position_of(const struct rescue_source *s)
{
	return (struct timeline_position){ s->state.revision, s->state.index };
}

/* etcd never forgets that it has removed a member. */
static bool forgot_removal(const struct rescue_source *earlier,
                           const struct rescue_source *later)
{
	const struct mem_bucket *removed =
		&earlier->state.buckets[RESCUE_REMOVED];
	const struct mem_bucket *members =
		&later->state.buckets[RESCUE_MEMBERS];

	if (later->state.revision <= earlier->state.revision)
		return false;
	for (size_t i = 0; i < removed->n; i++)
		if (rescue_is_removed(&earlier->state, &removed->items[i]) &&
		    mem_bucket_find(members, removed->items[i].key,
		                    removed->items[i].key_len) != NULL)
			return true;
	return false;
}

static const char *compare_states(const struct rescue_source *a,
                                  const struct rescue_source *b)
{
	if (!rescue_end_is_evidence(a) || !rescue_end_is_evidence(b))
		return NULL;
	if (timeline_contradicts(position_of(a), position_of(b)))
		return OTHER_POSITIONS;
	if (forgot_removal(a, b) || forgot_removal(b, a))
		return OTHER_MEMBERS;
	return NULL;
}

/* Return whether `stored` has more revisions than the replay of `s` leaves room
 * for.  In a vote, `s` would deny them.  A stale page may hide rows of `s`
 * unless the WAL has confirmed its end. */
static bool outruns_replay(const struct rescue_source *stored,
                           const struct rescue_source *s)
{
	const struct timeline_position
		end = { s->state.revision, s->state.index - s->uncommitted },
		own = { stored->own_revision, stored->own_index };

	return rescue_has_own_replay(s) && rescue_end_is_logged(stored) &&
	       (s->aligned || s->kind == RESCUE_EMPTY) &&
	       own.revision > end.revision && timeline_contradicts(end, own);
}

const char *rescue_compare_replayed(const struct rescue_source *a,
                                    const struct rescue_source *b)
{
	const char *why = rescue_rows_compare(a, b);

	/* Two replays of one WAL also differ if one start is damaged. */
	if (a->derived && b->derived && !rescue_rows_refute(a, b) &&
	    !rescue_rows_refute(b, a))
		why = NULL;
	if (why == NULL && (outruns_replay(a, b) || outruns_replay(b, a)))
		return OTHER_POSITIONS;
	return why;
}

/* A WAL that begins with the cluster has every put, so it can stand in for a
 * database that is missing or damaged. */
static bool lacks_puts(const struct rescue_input *in,
                       const struct rescue_source *s)
{
	const struct raft_log *log = in->log;

	return log != NULL && !rescue_end_is_evidence(in->source) &&
	       rescue_end_is_logged(s) && !s->is_origin && s->own_index > 0 &&
	       !log->may_be_restored && !log->has_discarded &&
	       s->own_index <= log->commit_index &&
	       raft_log_is_whole(log, 1, s->own_index) &&
	       rescue_match_ends_elsewhere(s, log);
}

static uint64_t committed_in(const struct rescue_input *in)
{
	const uint64_t applied = rescue_end_is_evidence(in->source)
	                         ? in->source->own_index : 0;

	return in->log != NULL && in->log->known_index > applied
	       ? in->log->known_index : applied;
}

bool rescue_compare_outruns(const struct rescue_input *other,
                            const struct rescue_source *s)
{
	const struct rescue_source *later = other->source;

	return rescue_end_is_evidence(s) && rescue_end_is_evidence(later) &&
	       s->state.revision < later->state.revision &&
	       s->own_index <= committed_in(other) &&
	       timeline_contradicts(position_of(s), position_of(later)) &&
	       !forgot_removal(s, later) &&
	       rescue_rows_share_from(s, s->rows.count - 1, later);
}

/* ---- timelines ---- */

static bool is_resumed(const struct rescue *r, struct timeline_id earlier,
                       struct timeline_id later)
{
	for (size_t i = 0; i < r->input_count; i++)
		if (timeline_is_same(r->inputs[i].timeline, later) &&
		    r->inputs[i].resumed == earlier.number)
			return true;
	return false;
}

/* The origin of a restore is the last state of one timeline, and the first of
 * the next. */
static bool is_abandoned(const struct rescue *r,
                         const struct rescue_input *earlier,
                         const struct rescue_input *later)
{
	return timeline_precedes(earlier->timeline, later->timeline) &&
	       !rescue_is_origin(earlier) &&
	       !is_resumed(r, earlier->timeline, later->timeline);
}

/* ---- WALs that do not overlap ---- */

/* Return the newest input that a chain of overlapping WALs leads to. */
static const struct rescue_input *find_head(const struct rescue *r,
                                            const struct rescue_input *in)
{
	for (size_t i = 0; i < r->input_count;)
		if (rescue_relation(r, in, &r->inputs[i])->overlaps &&
		    raft_log_is_newer(r->inputs[i].log, in->log)) {
			in = &r->inputs[i];
			i = 0;
		} else {
			i++;
		}
	return in;
}

/* Lost rows do not make the index of a database less certain. */
static bool ends_before_database(const struct rescue_input *in)
{
	return committed_in(in) > in->log->last_index ||
	       (in->log->damaged_end && in->source != NULL &&
	        in->source->own_index > in->log->last_index);
}

/* Return whether the WAL ends before its own database, or is damaged before its
 * first write.  Its end then says nothing about the member. */
static bool is_cut_off(const struct rescue_input *in)
{
	return ends_before_database(in) ||
	       (in->log->damaged_end &&
	        rescue_match_first_write(in->log) == NULL);
}

/* Return whether the WAL of `in` began with a restore that `later` may have
 * missed.  One that is cut off shows only the restore, which both can share. */
static bool shows_other_restore(const struct rescue_input *in,
                                const struct rescue_input *later)
{
	const uint64_t index = in->log->restored_index;

	return index > 0 && (!is_cut_off(in) || later->log == NULL ||
	                     later->log->restored_index != index);
}

/* Return whether the newest WALs of most members of `later` end before an entry
 * that it has committed. */
static bool outruns_quorum(const struct rescue *r,
                           const struct rescue_input *later)
{
	const struct mem_bucket *members = later->source != NULL
		? &later->source->state.buckets[RESCUE_MEMBERS] : NULL;
	const bool is_listed = members != NULL && members->n > 0;
	size_t given = 0, behind = 0;

	for (size_t i = 0; i < r->input_count; i++) {
		const struct raft_log *log = r->inputs[i].log;

		if (log == NULL || rescue_wal_newest(r, log) != log ||
		    (is_listed &&
		     rescue_find_member(members, log->member_id) == NULL))
			continue;
		given++;
		behind += log->last_index < committed_in(later) &&
		          !is_cut_off(&r->inputs[i]);
	}
	return 2 * behind > (is_listed ? members->n : given);
}

/* Until its first write, a restored etcd has no row that distinguishes its own
 * change logs from those of the history that the restore has abandoned. */
static bool continues_abandoned(const struct rescue *r,
                                const struct rescue_input *in,
                                const struct rescue_input *later)
{
	const struct raft_log *log;

	if (in->log == NULL || in->source == NULL || !in->source->has_state ||
	    later->source == NULL || later->source->kind != RESCUE_CHANGES ||
	    later->source->state.revision <= in->source->state.revision)
		return false;
	log = find_head(r, in)->log;
	return log->restored_index > 0 && log->faults == 0 &&
	       rescue_match_first_write(log) == NULL;
}

/* ---- the result ---- */

static const char *compare_directly(const struct rescue *r,
                                    const struct rescue_input *a,
                                    const struct rescue_input *b)
{
	const char *why = NULL;

	if (have_other_cluster_ids(a, b) && !rescue_is_origin(a) &&
	    !rescue_is_origin(b))
		return "have different cluster IDs";
	if (is_abandoned(r, a, b) || is_abandoned(r, b, a))
		return "belong to different timelines";
	if (a->source != NULL && b->source != NULL)
		why = rescue_rows_compare(a->source, b->source);
	if (why == NULL)
		why = compare_states(a->source, b->source);
	if (why == NULL &&
	    (lacks_puts(a, b->source) || lacks_puts(b, a->source)))
		why = "have different changes up to the same Raft index";
	if (why == NULL &&
	    (continues_abandoned(r, a, b) || continues_abandoned(r, b, a)))
		why = "differ in the changes after a restore";
	return why;
}

/* Return whether the source of `x` is a state of the same cluster as `in`. */
static bool is_state_of(const struct rescue *r, const struct rescue_input *x,
                        const struct rescue_input *in)
{
	return x == in || rescue_relation(r, x, in)->overlaps ||
	       (x->log == NULL && in->log != NULL &&
	        rescue_match_ends_in(x->source, in->log) &&
	        compare_directly(r, x, in) == NULL);
}

/* Set `*out` if `x` has a row that `wal` wrote, and after it one of `later`.  A
 * cluster that was restored from `later` has them in the opposite order. */
static int links(const struct rescue *r, const struct rescue_input *x,
                 struct rescue_log *wal, const struct rescue_input *later,
                 bool *out, struct err *e)
{
	const struct row_store_list *rows = &x->source->rows;
	size_t at = 0;

	if (is_state_of(r, x, later))
		return rescue_match_wrote_any(wal, rows, out, e);
	/* Each search reads all rows, and there may be many snapshots. */
	if (!rescue_is_member(x->source) ||
	    compare_directly(r, x, later) != NULL)
		return 0;
	if (rescue_match_find_written(wal, rows, &at, e) < 0)
		return -1;
	if (at == rows->count)
		return 0;
	at++;
	*out = later->source != NULL &&
	       rescue_rows_share_from(x->source, at, later->source);
	/* A request has no revision, and another history may repeat it.  It
	 * counts only if the WAL cannot add anything to `x`. */
	if (*out || later->log == NULL ||
	    committed_in(x) < later->log->last_index ||
	    committed_in(x) < committed_in(later))
		return 0;
	if (rescue_match_find_written(later->wal, rows, &at, e) < 0)
		return -1;
	*out = at < rows->count;
	return 0;
}

/* A WAL that ends before `later` begins is that of a lagging member or an old
 * copy, or else a restore began it.  Only in the first two cases can `later`
 * have rows that it wrote. */
static int missed_restore(const struct rescue *r, const struct rescue_input *in,
                          const struct rescue_input *later, bool *out,
                          struct err *e)
{
	const struct rescue_input *head;
	bool has_row = false;

	*out = false;
	if (in->log == NULL)
		return 0;
	head = find_head(r, in);
	if (head == later || rescue_relation(r, head, later)->overlaps ||
	    rescue_relation(r, head, later)->is_forced ||
	    committed_in(later) <= head->log->last_index ||
	    ends_before_database(head) ||
	    (!shows_other_restore(head, later) &&
	     (later->log == NULL || head->log->count == 0 ||
	      !outruns_quorum(r, later))))
		return 0;
	for (size_t i = 0; !has_row && i < r->input_count; i++) {
		const struct rescue_input *x = &r->inputs[i];

		if (x->source != NULL &&
		    committed_in(x) > head->log->last_index &&
		    links(r, x, head->wal, later, &has_row, e) < 0)
			return -1;
	}
	*out = !has_row;
	return 0;
}

/* A member stops when it is removed, so its WAL cannot begin after that. */
static bool outlives_removal(const struct raft_log *own,
                             const struct raft_log *other)
{
	const uint64_t removal = raft_roles_removal(other, own->member_id);

	return removal <= other->known_index && own->count > 0 &&
	       own->entries[0].index > removal;
}

static bool ends_before(const struct raft_log *a, const struct raft_log *b)
{
	return b->count > 0 && a->last_index < b->entries[0].index;
}

void rescue_compare_logs(const struct rescue_input *a,
                         const struct rescue_input *b,
                         struct rescue_relation *out)
{
	enum raft_log_relation relation;

	if (a->log == NULL || b->log == NULL || have_other_cluster_ids(a, b))
		return;
	relation = raft_log_compare(a->log, b->log);
	out->overlaps = relation == RAFT_LOG_OVERLAPPING;
	out->is_forced = relation == RAFT_LOG_FORCED;
	out->is_disjoint = ends_before(a->log, b->log) ||
	                   ends_before(b->log, a->log);
	if (relation == RAFT_LOG_CONFLICTING)
		out->conflict = "have different Raft entries, as after a "
		                "restore or --force-new-cluster";
	if (relation == RAFT_LOG_APART && (outlives_removal(a->log, b->log) ||
	                                   outlives_removal(b->log, a->log)))
		out->conflict = OTHER_MEMBERS;
}

int rescue_compare(const struct rescue *r, const struct rescue_input *a,
                   const struct rescue_input *b, const char **out,
                   struct err *e)
{
	bool missed = false;

	*out = compare_directly(r, a, b);
	if (*out != NULL)
		return 0;
	if (missed_restore(r, a, b, &missed, e) < 0 ||
	    (!missed && missed_restore(r, b, a, &missed, e) < 0))
		return -1;
	if (missed)
		*out = "have Raft logs that do not continue each other, as "
		       "after a restore";
	return 0;
}
