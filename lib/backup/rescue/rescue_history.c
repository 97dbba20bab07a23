/* rescue_history.c - groups the inputs by history, before any are combined.
 *
 * A history is a set of inputs of which no two contradict each other.  An input
 * from before two histories separated belongs to both. */

#include "backup/archive/snapshot_file.h"
#include "backup/rescue/rescue_rows.h"
#include "backup/rescue/rescue_run.h"
#include "util/base/interrupt.h"
#include "util/base/shown.h"

/* ---- relations ---- */

static struct rescue_relation *relation_at(const struct rescue *r, size_t a,
                                           size_t b)
{
	return rescue_relation(r, &r->inputs[a], &r->inputs[b]);
}

static uint64_t revision_of(const struct rescue_input *in)
{
	return in->source != NULL ? in->source->state.revision : 0;
}

static bool continues_timeline(const struct rescue_input *earlier,
                               const struct rescue_input *later)
{
	return ((timeline_is_set(earlier->timeline) &&
	         timeline_is_same(earlier->timeline, later->timeline)) ||
	        (earlier->chain != 0 && earlier->chain == later->chain)) &&
	       revision_of(later) > revision_of(earlier);
}

/* What contradicts a backup also contradicts the rest of its timeline. */
static void inherit_conflicts(const struct rescue *r, size_t from, size_t to)
{
	for (size_t i = 0; i < r->input_count; i++) {
		struct rescue_relation *own = relation_at(r, to, i);

		if (i != to && rescue_is_open(own) &&
		    !continues_timeline(&r->inputs[from], &r->inputs[i]))
			own->conflict = relation_at(r, from, i)->conflict;
	}
}

static int spread_conflicts(const struct rescue *r, struct err *e)
{
	for (size_t a = 0; a < r->input_count; a++) {
		if (interrupt_check(e) < 0)
			return -1;
		for (size_t b = 0; b < r->input_count; b++)
			if (continues_timeline(&r->inputs[a], &r->inputs[b]))
				inherit_conflicts(r, a, b);
	}
	return 0;
}

/* ---- grouping ---- */

/* Members come first, and then the newest backups.  The remaining ranks only
 * keep the names from deciding a tie. */
static struct rescue_rank rank_input(const struct rescue_input *in)
{
	const struct rescue_source *s = in->source;

	return (struct rescue_rank){ {
		in->log != NULL, in->timeline.number, revision_of(in),
		in->log != NULL ? in->log->last_index : 0,
		in->log != NULL ? in->log->member_id : 0, in->cluster_id,
		s != NULL ? s->own_index : 0, s != NULL ? s->rows.count : 0,
	} };
}

static int by_priority(const void *x, const void *y)
{
	const struct rescue_input *a = *(const struct rescue_input *const *)x;
	const struct rescue_input *b = *(const struct rescue_input *const *)y;
	const int order = rescue_order(rank_input(b), rank_input(a));

	return order != 0 ? order : strcmp(a->name, b->name);
}

struct grouping {
	struct rescue *r;
	const struct rescue_input **order;      /* by priority */
	bool *placed, *chosen;          /* indexed like `order` */
};

/* Return an input of the current history that contradicts `in`, or NULL. */
static const struct rescue_input *find_opponent(const struct grouping *g,
                                                const struct rescue_input *in)
{
	for (size_t i = 0; i < g->r->input_count; i++)
		if (g->chosen[i] &&
		    rescue_relation(g->r, in, g->order[i])->conflict != NULL)
			return g->order[i];
	return NULL;
}

/* An input of another history is shared only if it is an older part of this. */
static bool may_share(const struct rescue *r, const struct rescue_input *in,
                      const struct rescue_input *first)
{
	if (in->log != NULL)
		return rescue_relation(r, in, first)->overlaps &&
		       !raft_log_is_newer(in->log, first->log);
	return in->source != NULL && first->source != NULL &&
	       revision_of(in) <= revision_of(first) &&
	       (continues_timeline(in, first) ||
	        rescue_rows_share_newest(in->source, first->source));
}

/* A snapshot counts as an origin only together with a member that shows it. */
static bool is_stray_origin(const struct grouping *g,
                            const struct rescue_input *in)
{
	for (size_t i = 0; i < g->r->input_count; i++)
		if (g->chosen[i] &&
		    rescue_relation(g->r, in, g->order[i])->is_origin)
			return false;
	return rescue_is_origin(in) && in->log == NULL;
}

static void choose_history(const struct grouping *g, size_t first)
{
	const size_t count = g->r->input_count;

	(void)memset(g->chosen, 0, count * sizeof(*g->chosen));
	g->chosen[first] = true;
	for (size_t i = 0; i < count; i++)
		g->chosen[i] |= !g->placed[i] &&
		                find_opponent(g, g->order[i]) == NULL;
	for (size_t i = 0; i < count; i++)
		g->chosen[i] |= may_share(g->r, g->order[i], g->order[first]) &&
		                find_opponent(g, g->order[i]) == NULL;
	for (size_t i = 0; i < count; i++)
		g->chosen[i] &= i == first || !is_stray_origin(g, g->order[i]);
}

static void describe_input(const struct rescue_input *in,
                           struct rescue_history *h)
{
	const struct rescue_source *s = in->source;

	for (size_t i = 0; i < in->argument_count; i++)
		h->has_argument[in->argument + i] = true;
	/* The WAL of another history may have been replayed onto it. */
	if (s != NULL && s->kind != RESCUE_EMPTY)
		s = s->read;
	if (s != NULL && s->state.revision > h->revision)
		h->revision = s->state.revision;
	if (in->log != NULL && in->log->last_index > h->index)
		h->index = in->log->last_index;
	if (in->modified_ms > h->modified_ms)
		h->modified_ms = in->modified_ms;
	h->is_restored |= in->log != NULL && in->log->restored_index > 0;
	h->began_empty |= in->log != NULL && !in->log->may_be_restored &&
	                  raft_log_find(in->log, 1) != NULL;
	h->is_usable |= h->began_empty || (s != NULL && s->has_state);
}

/* Give the reason why `first` is not in the first history. */
static void explain(const struct grouping *g, size_t first,
                    struct rescue_history *h)
{
	const struct rescue_input *in = g->order[first];

	for (size_t i = 0; i < first && h->reason.len == 0; i++) {
		const char *why =
			rescue_relation(g->r, in, g->order[i])->conflict;

		if (why != NULL)
			buf_printf(&h->reason, "%s and %s %s",
			           g->order[i]->name, in->name, why);
	}
}

static int add_history(const struct grouping *g, size_t first, struct err *e)
{
	const struct rescue_options *o = g->r->options;
	struct rescue_report *report = &g->r->report;
	struct rescue_history *h = &report->histories[report->history_count++];

	h->reason.max = BUF_MAX_TEXT;
	h->has_argument = calloc(o->path_count + o->stored_count + 1,
	                         sizeof(*h->has_argument));
	if (h->has_argument == NULL)
		return err_nomem(e);
	choose_history(g, first);
	for (size_t i = 0; i < g->r->input_count; i++) {
		if (g->chosen[i])
			describe_input(g->order[i], h);
		g->placed[i] |= g->chosen[i];
	}
	h->is_separable = true;
	for (size_t i = 0; i < g->r->input_count; i++)
		if (!g->chosen[i] && h->has_argument[g->order[i]->argument])
			h->is_separable = false;
	explain(g, first, h);
	return buf_check(&h->reason, e);
}

static int list_histories(struct rescue *r, struct err *e)
{
	const size_t count = r->input_count;
	AUTO_FREE const struct rescue_input **order =
		calloc(count, sizeof(struct rescue_input *));
	AUTO_FREE bool *placed = calloc(count, sizeof(*placed));
	AUTO_FREE bool *chosen = calloc(count, sizeof(*chosen));
	const struct grouping g = { r, order, placed, chosen };

	r->report.histories = calloc(count, sizeof(*r->report.histories));
	if (order == NULL || placed == NULL || chosen == NULL ||
	    r->report.histories == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < count; i++)
		order[i] = &r->inputs[i];
	qsort(order, count, sizeof(struct rescue_input *), by_priority);
	for (size_t i = 0; i < count; i++)
		if (!placed[i] && add_history(&g, i, e) < 0)
			return -1;
	return 0;
}

void rescue_history_clear(struct rescue *r)
{
	for (size_t i = 0; i < r->report.history_count; i++) {
		free(r->report.histories[i].has_argument);
		buf_close(&r->report.histories[i].reason);
	}
	free(r->report.histories);
	r->report.histories = NULL;
	r->report.history_count = 0;
}

int rescue_history_require_one(struct rescue *r, struct err *e)
{
	bool has_conflict = false;

	for (size_t i = 0; i < r->input_count * r->input_count; i++)
		has_conflict |= r->relations[i].conflict != NULL;
	if (!has_conflict)
		return 0;
	if (spread_conflicts(r, e) < 0 || list_histories(r, e) < 0)
		return -1;
	return err_set(e, ERR_REFUSED, "the sources belong to %zu different "
	               "histories: %.600s", r->report.history_count,
	               r->report.histories[1].reason.data);
}

void rescue_history_describe(const struct rescue_history *h, struct buf *out)
{
	if (h->revision > 0)
		buf_printf(out, "revision %" PRIu64 "%s", h->revision,
		           h->index > 0 ? " or later" : "");
	else
		buf_puts(out, "unknown revision");
	if (h->modified_ms > 0)
		buf_printf(out, ", last modified %s",
		           SHOWN_TIME(h->modified_ms * 1000000));
	if (h->is_restored)
		buf_puts(out, ", begun by a restore");
}

/* ---- one history ---- */

static bool has_removed(const struct rescue_source *s, uint64_t member)
{
	return s != NULL && rescue_is_removed(&s->state, rescue_find_member(
		&s->state.buckets[RESCUE_REMOVED], member));
}

/* Say why a data directory is behind, if another one shows the reason. */
static void describe_outdated(struct rescue *r, const struct rescue_input *in)
{
	const struct raft_log *newest = rescue_wal_newest(r, in->log);

	for (size_t i = 0; i < r->input_count; i++) {
		const struct rescue_input *other = &r->inputs[i];

		if (other->log == newest && raft_log_is_newer(newest, in->log))
			rescue_describe(r, in->name, "older copy of the member "
			                "in %s", other->name);
		else if (newest == in->log &&
		         has_removed(other->source, in->log->member_id))
			rescue_describe(r, in->name, "former member; %s has "
			                "removed it, or was started with "
			                "--force-new-cluster", other->name);
		else
			continue;
		return;
	}
}

static bool is_ahead_of_log(const struct rescue_input *in)
{
	return in->source->own_index > in->log->last_index;
}

static int compare_pair(const struct rescue *r, const struct rescue_input *a,
                        const struct rescue_input *b, struct err *e)
{
	struct rescue_relation *pair = rescue_relation(r, a, b);

	if (rescue_is_open(pair))
		return rescue_compare(r, a, b, &pair->conflict, e);
	/* A WAL may have been cut off before the histories separated. */
	if (pair->overlaps && a->source != NULL && b->source != NULL &&
	    (is_ahead_of_log(a) || is_ahead_of_log(b)))
		pair->conflict = rescue_rows_compare(a->source, b->source);
	return 0;
}

int rescue_history_check(struct rescue *r, struct err *e)
{
	const size_t count = r->input_count;

	for (size_t a = 0; a < count; a++)
		for (size_t b = 0; b < a; b++)
			rescue_compare_logs(&r->inputs[a], &r->inputs[b],
			                    relation_at(r, a, b));
	for (size_t a = 0; a < count; a++)
		for (size_t b = 0; b < a; b++)
			if (interrupt_check(e) < 0 ||
			    compare_pair(r, &r->inputs[a], &r->inputs[b],
			                 e) < 0)
				return -1;
	if (rescue_history_require_one(r, e) < 0)
		return -1;
	for (size_t i = 0; i < count; i++) {
		if (r->inputs[i].cluster_id != 0 &&
		    !rescue_is_origin(&r->inputs[i]))
			r->report.cluster_id = r->inputs[i].cluster_id;
		if (r->inputs[i].log != NULL)
			describe_outdated(r, &r->inputs[i]);
	}
	return 0;
}

/* Return whether the requests that were replayed onto `in` gave a peer other
 * rows, which are those of `s`.  The database of `in` is then damaged. */
static bool is_overruled(const struct rescue *r, const struct rescue_input *in,
                         const struct rescue_source *s)
{
	for (size_t i = 0; in->source->derived && i < r->input_count; i++) {
		const struct rescue_source *peer = r->inputs[i].source;

		if (peer != NULL && peer->derived &&
		    rescue_relation(r, in, &r->inputs[i])->overlaps &&
		    peer->state.index == in->source->state.index &&
		    rescue_rows_compare(in->source, peer) != NULL &&
		    rescue_rows_share_newest(peer, s))
			return true;
	}
	return false;
}

/* The rows that were replayed onto an origin are those of the WAL's member. */
static const struct rescue_input *find_writer(const struct rescue *r,
                                              const struct rescue_input *in,
                                              const struct rescue_input *other)
{
	if (rescue_is_origin(in) && in->source->derived &&
	    r->log_input != NULL && r->log_input != other &&
	    rescue_is_open(rescue_relation(r, r->log_input, other)))
		return r->log_input;
	return in;
}

/* The source `s` has the rows of `a`. */
static void recheck_pair(const struct rescue *r, const struct rescue_input *a,
                         const struct rescue_source *s,
                         const struct rescue_input *b)
{
	const char *why;

	if (s == NULL || a == b || b->source == NULL ||
	    !rescue_is_open(rescue_relation(r, a, b)))
		return;
	why = rescue_compare_replayed(s, b->source);
	if (why == NULL || is_overruled(r, a, b->source) ||
	    is_overruled(r, b, s))
		return;
	a = find_writer(r, a, b);
	rescue_relation(r, a, find_writer(r, b, a))->conflict = why;
}

/* The rows that were replayed from the start stand for a database that is
 * missing, or too damaged for a replay.  They would outvote another history. */
static void recheck_from_start(const struct rescue *r, struct rescue_input *in)
{
	const struct rescue_source *empty = r->sources[r->source_count - 1];

	if (in->source == NULL || !in->source->has_state)
		in->source = empty;
	else if (!in->source->derived &&
	         rescue_rows_compare(in->source, empty) == NULL)
		for (size_t i = 0; i < r->input_count; i++)
			recheck_pair(r, in, empty, &r->inputs[i]);
}

int rescue_history_recheck(struct rescue *r, struct err *e)
{
	for (size_t i = 0; r->from_start && i < r->input_count; i++)
		if (r->inputs[i].log != NULL &&
		    raft_log_find(&rescue_wal_of(r, &r->inputs[i])->log,
		                  1) != NULL)
			recheck_from_start(r, &r->inputs[i]);
	for (size_t a = 0; a < r->input_count; a++)
		for (size_t b = 0; b < a; b++)
			recheck_pair(r, &r->inputs[a], r->inputs[a].source,
			             &r->inputs[b]);
	return rescue_history_require_one(r, e);
}

/* ---- rescuing each history on its own ---- */

/* Some conflicts show only once a WAL is replayed, and a rescue replays only
 * one.  Each history therefore gets a rescue of its own, whose conflicts are
 * added to those of the whole. */

/* The arguments of one history, and its inputs in the order of their reading.
 */
struct part {
	struct rescue_options options;
	char **paths;
	struct snapshot_file *stored;
	const struct rescue_input **inputs;
	size_t input_count;
};

static int open_part(struct part *p, const struct rescue *r,
                     const struct rescue_history *h, struct err *e)
{
	const struct rescue_options *all = r->options;
	struct rescue_options *o = &p->options;

	p->paths = calloc(all->path_count + 1, sizeof(*p->paths));
	p->stored = calloc(all->stored_count + 1, sizeof(*p->stored));
	p->inputs = calloc(r->input_count, sizeof(struct rescue_input *));
	if (p->paths == NULL || p->stored == NULL || p->inputs == NULL)
		return err_nomem(e);
	*o = (struct rescue_options){
		.paths = p->paths, .stored = p->stored,
		.identity = all->identity, .relative_to = all->relative_to,
		.is_authenticated = all->is_authenticated,
	};
	for (size_t i = 0; i < all->path_count; i++)
		if (h->has_argument[i])
			p->paths[o->path_count++] = all->paths[i];
	for (size_t i = 0; i < all->stored_count; i++)
		if (h->has_argument[all->path_count + i])
			p->stored[o->stored_count++] = all->stored[i];
	for (size_t i = 0; i < r->input_count; i++)
		if (h->has_argument[r->inputs[i].argument])
			p->inputs[p->input_count++] = &r->inputs[i];
	return 0;
}

static void close_part(struct part *p)
{
	free(p->paths);
	free(p->stored);
	free(p->inputs);
}

/* This spares the members of one cluster a second replay. */
static bool may_have_conflict(const struct rescue *r, const struct part *p)
{
	for (size_t a = 0; a < p->input_count; a++)
		for (size_t b = 0; p->inputs[a]->log != NULL &&
		     b < p->input_count; b++)
			if (a != b && rescue_is_open(rescue_relation(
				r, p->inputs[a], p->inputs[b])))
				return true;
	return false;
}

/* Return whether any conflict of `own`, the rescue of `p`, was new to `r`. */
static bool copy_conflicts(const struct rescue *r, const struct part *p,
                           const struct rescue *own)
{
	bool is_new = false;

	for (size_t a = 0; a < p->input_count; a++)
		for (size_t b = 0; b < a; b++) {
			const char *why = rescue_relation(
				own, &own->inputs[a],
				&own->inputs[b])->conflict;
			struct rescue_relation *pair =
				rescue_relation(r, p->inputs[a], p->inputs[b]);

			if (why != NULL && pair->conflict == NULL) {
				pair->conflict = why;
				is_new = true;
			}
		}
	return is_new;
}

/* Any other failure, such as a full disk, must not hide the list of histories.
 * The command of that history reports it. */
static int try_part(const struct rescue *r, const struct part *p,
                    bool *out_changed, struct err *e)
{
	struct err why = ERR_INIT;
	struct rescue *own;

	/* Fewer WAL directories may be paired differently. */
	if (rescue_begin(&own, &p->options, &why) < 0 && own != NULL &&
	    own->report.history_count > 1 && own->input_count == p->input_count)
		*out_changed |= copy_conflicts(r, p, own);
	rescue_free(own);
	if (why.kind != ERR_STOPPED)
		return 0;
	return err_copy(e, &why);
}

static int try_histories(const struct rescue *r, bool *out_changed,
                         struct err *e)
{
	*out_changed = false;
	for (size_t i = 0; i < r->report.history_count; i++) {
		const struct rescue_history *h = &r->report.histories[i];
		AUTO(close_part) struct part p = { .input_count = 0 };

		if (open_part(&p, r, h, e) < 0 ||
		    (h->is_separable && may_have_conflict(r, &p) &&
		     try_part(r, &p, out_changed, e) < 0))
			return -1;
	}
	return 0;
}

int rescue_history_split(struct rescue *r, struct err *e)
{
	bool changed;
	int rc = 0;

	while (try_histories(r, &changed, e) == 0) {
		if (!changed)
			return rc;
		rescue_history_clear(r);
		rc = rescue_history_require_one(r, e);
		if (e->kind != ERR_REFUSED)
			break;
	}
	return -1;
}
