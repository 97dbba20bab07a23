/* log_walk.c - visit each row of a store's change logs once, oldest first. */
#include "restore/history/log_walk.h"

#include "backup/catalog/timeline_select.h"
#include "backup/changelog/changelog_scan.h"
#include "backup/changelog/recovery_clock.h"
#include "backup/changelog/recovery_faults.h"
#include "backup/changelog/recovery_unusable.h"
#include "util/base/interrupt.h"
#include "util/base/shown.h"

/* The change log of an idle etcd may be a minute behind.  An open-ended request
 * gets a warning only if the log ends earlier than this. */
enum { STALE_MS = 120000 };

static const char ends_earlier[] = "the change log ends earlier";
static const char starts_later[] = "the change log starts later";
static const char has_gap[] = "the change log has a gap";
static const char has_damage[] = "the change log is damaged";

__attribute__((format(printf, 2, 3)))
static void notify(const struct log_walk *w, const char *fmt, ...)
{
	char line[BUF_MAX_LINE];

	STR_FORMAT_ARGS(line, fmt);
	if (w->visitor->notice != NULL)
		w->visitor->notice(w->visitor->arg, line);
}

/* ---- the requested range ---- */

static bool in_period(const struct log_walk *w, int64_t from_ms,
                      int64_t until_ms)
{
	return until_ms >= w->range.since_ms && from_ms <= w->range.until_ms;
}

/* Does the range overlap the revisions from `after` + 1 to `last`? */
static bool in_revisions(const struct log_walk *w, uint64_t after,
                         uint64_t last)
{
	return last >= w->from && (w->to == 0 || after < w->to);
}

static bool has_chain(const struct log_walk *w,
                      const struct changelog_index_chain *c)
{
	return in_period(w, c->from_ms, c->until_ms) &&
	       in_revisions(w, c->after, c->last);
}

/* Check whether a change is certainly after the requested range. For a change
 * that was recorded late, only a time interval is known; it is listed if that
 * interval may overlap the range. */
static bool is_after_range(const struct log_walk *w,
                           const struct changelog_reader_item *it)
{
	return it->time_ms > w->range.until_ms &&
	       (it->earliest_ms == 0 || it->earliest_ms >= w->range.until_ms);
}

/* Format the part of a period that is within the requested range. */
static void format_period(const struct log_walk *w, int64_t from_ms,
                          int64_t until_ms, char from[CLOCK_TEXT],
                          char until[CLOCK_TEXT])
{
	const struct time_parse_range *r = &w->range;

	clock_format_ms(from_ms > r->since_ms ? from_ms : r->since_ms, from);
	clock_format_ms(until_ms < r->until_ms ? until_ms : r->until_ms, until);
}

void log_walk_period(const struct log_walk *w, char from[CLOCK_TEXT],
                     char until[CLOCK_TEXT])
{
	format_period(w, w->at.first_ms, w->at.handled_ms, from, until);
}

static void warn_revisions(const struct log_walk *w, uint64_t after,
                           uint64_t last, const char *reason)
{
	if (after < last && in_revisions(w, after, last))
		notify(w, "warning: revisions %" PRIu64 " to %" PRIu64 " are "
		       "unknown: %s", after < w->from ? w->from : after + 1,
		       w->to != 0 && w->to < last ? w->to : last, reason);
}

/* ---- rows ---- */

/* `previous_ms` is the time of the row before, or of the file's start. */
static int visit(struct log_walk *w, const struct changelog_reader_item *it,
                 int64_t previous_ms, struct err *e)
{
	struct log_walk_row *row = &w->at.row;

	row->item = it;
	row->in_range = it->time_ms >= w->range.since_ms &&
	                it->revision.main >= w->from;
	row->is_first = w->at.visited == 0 ||
	                it->revision.main > w->at.visited + 1;
	if (row->is_first) {
		row->known_after = it->revision.main - 1;
		row->known_since_ms = previous_ms;
	}
	w->at.visited = it->revision.main;
	if (interrupt_check(e) < 0)
		return -1;
	return w->visitor->row(w->visitor->arg, row, e);
}

/* A file may have grown since it was indexed, so stop at revision `last`.
 * `*reached` is the last revision that was read, reported or not requested. */
static int read_file(struct log_walk *w, struct changelog_scan *in,
                     uint64_t last, uint64_t *reached, struct err *e)
{
	struct changelog_reader_item it;
	int64_t previous_ms = in->head.time_ms;
	bool has_visited = false;

	warn_revisions(w, *reached, in->head.after, has_damage);
	for (;;) {
		if (changelog_scan_next(in, &it, e) < 0)
			return -1;
		if (it.type == CHANGELOG_FORMAT_GRANT)
			continue;
		/* The rows that the filter has skipped leave no gap. */
		if (has_visited)
			w->at.visited = in->reached - (it.type != 0);
		if (it.type == 0 || is_after_range(w, &it) ||
		    it.revision.main > last)
			break;
		has_visited = it.revision.main > w->at.handled;
		if (has_visited && visit(w, &it, previous_ms, e) < 0)
			return -1;
		previous_ms = it.time_ms;
	}
	if (it.type != 0)
		*reached = UINT64_MAX;  /* the requested range has ended */
	else if (in->reached > *reached)
		*reached = in->reached;
	return 0;
}

/* The reader treats a damaged section as the end of its file, and --follow
 * reads sections that report_damage() has not checked. Report missing rows. */
static int read_chain(struct log_walk *w, const struct changelog_index_chain *c,
                      struct err *e)
{
	struct changelog_index_point p = CHANGELOG_INDEX_POINT_INIT;
	struct changelog_index *l = &w->points.changes;
	const uint64_t last = w->to != 0 && w->to < c->last ? w->to : c->last;
	struct changelog_reader_input *files = NULL;
	AUTO(changelog_scan_close) struct changelog_scan scan = {
		.own = w->keys, .filter = w->filter,
		.filter_after = w->at.handled + 1, .filter_before = last + 1,
	};
	int rc = 0;
	uint64_t reached;
	size_t n = 0;

	/* Stop just before the range, which includes its first millisecond. */
	if (w->range.since_ms > c->from_ms &&
	    w->range.since_ms > w->at.handled_ms)
		rc = changelog_index_find(l, c, w->range.since_ms - 1,
		                          UINT64_MAX, &p, e);
	if (p.revision < w->at.handled)
		p.revision = w->at.handled;
	if (p.revision + 1 < w->from)
		p.revision = w->from - 1;
	if (rc == 0)
		rc = changelog_index_open(l, c, p.revision, last, &files, &n,
		                          e);
	w->at.row.chain = c;
	reached = p.revision > c->after ? p.revision : c->after;
	for (size_t i = 0; rc == 0 && i < n; i++) {
		rc = changelog_scan_open(&scan, files + i, n - i, e);
		if (rc == 0)
			rc = read_file(w, &scan, last, &reached, e);
	}
	if (rc == 0)
		warn_revisions(w, reached, last, has_damage);
	free(files);
	buf_close(&p.record);
	return rc;
}

/* ---- unknown periods ---- */

static void warn_period(const struct log_walk *w, int64_t from_ms,
                        int64_t until_ms, const char *reason)
{
	char from[CLOCK_TEXT], until[CLOCK_TEXT];

	if (from_ms > until_ms || until_ms <= w->range.since_ms ||
	    from_ms >= w->range.until_ms)
		return;
	format_period(w, from_ms, until_ms, from, until);
	notify(w, "warning: changes from %s to %s are unknown: %s", from, until,
	       reason);
}

static void check_start(struct log_walk *w,
                        const struct changelog_index_chain *c)
{
	w->at.first_ms = c->from_ms;
	w->at.first = c->after;
	if (w->range.since_ms != 0)
		warn_period(w, w->range.since_ms, c->from_ms, starts_later);
	/* Revision 1 is the empty database. */
	if (w->from != 0)
		warn_revisions(w, 1, c->after, starts_later);
}

/* The chain `c` (one node's consecutive change log files) starts after all
 * earlier chains ended. Warn of a gap, unless it continues at the same
 * revision, which means that nothing was written in between. */
static void check_gap(struct log_walk *w, const struct changelog_index_chain *c)
{
	if (recovery_points_timeline(&w->points, c) != w->at.timeline ||
	    (c->after != w->at.handled &&
	     in_revisions(w, w->at.handled, c->after)))
		warn_period(w, w->at.handled_ms, c->from_ms, has_gap);
	else if (in_period(w, w->at.handled_ms, c->from_ms) &&
	         in_revisions(w, w->at.handled, c->after))
		w->at.covered = true;
}

int log_walk_check_end(struct log_walk *w, bool is_empty, struct err *e)
{
	const int64_t now_ms = clock_wall_ns() / CLOCK_MS;
	const bool was_stale = w->at.is_stale;
	struct recovery_unusable_range range = {
		.after = w->from > 0 ? w->from - 1 : 0,
		.last = w->to != 0 ? w->to : UINT64_MAX,
		.from_ms = w->range.since_ms, .until_ms = w->range.until_ms,
	};

	w->at.is_stale = now_ms - w->at.handled_ms > STALE_MS;
	if (w->to != 0)
		warn_revisions(w, w->at.handled, w->to, ends_earlier);
	else if (w->range.until_ms != INT64_MAX)
		warn_period(w, w->at.handled_ms, w->range.until_ms,
		            ends_earlier);
	else if (is_empty || (w->at.is_stale && !was_stale))
		warn_period(w, w->at.handled_ms, now_ms, ends_earlier);
	/* The readable logs may merely be uploaded a little later. */
	if (w->follows && !w->at.is_stale)
		range.last = w->at.handled;
	return recovery_unusable_check_range(&w->points, w->only, range, e);
}

int log_walk_check_covered(const struct log_walk *w, struct err *e)
{
	if (w->at.covered)
		return 0;
	(void)err_set(e, ERR_MISSING, "the change log does not cover the "
	              "requested period");
	return err_hint(e, "it starts at %s (after revision %" PRIu64 ") and "
	                "ends at %s (revision %" PRIu64 ")",
	                SHOWN_TIME_MS(w->at.first_ms), w->at.first,
	                SHOWN_TIME_MS(w->at.handled_ms), w->at.handled);
}

/* ---- chain by chain ---- */

static void announce_timeline(const struct log_walk *w,
                              const struct timelines_one *timeline)
{
	char text[TIMELINE_SELECT_TEXT];

	if (w->points.timelines.count < 2 ||
	    !in_period(w, timeline->from_ms, timeline->until_ms))
		return;
	notify(w, "--- %s", timeline_select_describe(timeline, text));
}

/* Several nodes may have recorded the same revisions of a timeline. */
static int add_chain(struct log_walk *w, const struct changelog_index_chain *c,
                     struct err *e)
{
	struct log_walk_position *at = &w->at;
	const struct timelines_one *timeline =
		recovery_points_timeline(&w->points, c);
	const bool overlaps = timeline == at->timeline &&
	                      (c->from_ms < at->handled_ms ||
	                       c->after < at->handled);

	if (at->handled_ms == 0)
		check_start(w, c);
	else if (!overlaps)
		check_gap(w, c);
	else if (in_period(w, c->from_ms, at->handled_ms))
		warn_revisions(w, at->handled, c->after, has_gap);
	if (timeline != at->timeline) {
		announce_timeline(w, timeline);
		at->visited = 0;
	}
	if (!overlaps)
		at->handled = c->after;
	at->timeline = timeline;
	at->chain_id = w->points.changes.files[c->first].head.chain;
	if (has_chain(w, c)) {
		at->covered = true;
		if (c->last > at->handled && read_chain(w, c, e) < 0)
			return -1;
	}
	if (c->last > at->handled)
		at->handled = c->last;
	if (c->until_ms > at->handled_ms)
		at->handled_ms = c->until_ms;
	return 0;
}

static int add_timeline(struct log_walk *w,
                        const struct timelines_one *timeline, struct err *e)
{
	const struct changelog_index *l = &w->points.changes;

	for (size_t i = 0; i < l->count; i++)
		if (recovery_points_timeline(&w->points, &l->chains[i]) ==
		            timeline &&
		    add_chain(w, &l->chains[i], e) < 0)
			return -1;
	return 0;
}

static int fail_no_log(const struct log_walk *w, struct err *e)
{
	if (changelog_index_check_skipped(&w->points.changes, e) < 0)
		return -1;
	if (w->points.changes.count > 0) {
		(void)err_set(e, ERR_MISSING,
		              "'%s' has no change log for timeline %s",
		              w->set->label, w->timeline);
		return backup_set_miss(w->set, e);
	}
	(void)err_set(e, ERR_MISSING, "'%s' has no change log", w->set->label);
	if (w->set->unknown > 0)
		return backup_set_miss(w->set, e);
	return err_hint(e, "'lifeboat daemon run' records one next to its "
	                "snapshots");
}

int log_walk_run(struct log_walk *w, const struct log_walk_visitor *v,
                 struct err *e)
{
	const struct timelines *all = &w->points.timelines;

	w->visitor = v;
	w->at = (struct log_walk_position){ .timeline = NULL };
	for (size_t i = 0; i < all->count; i++)
		if ((w->only == NULL || w->only == all->list[i]) &&
		    add_timeline(w, all->list[i], e) < 0)
			return -1;
	return w->at.timeline != NULL ? 0 : fail_no_log(w, e);
}

/* ---- opening ---- */

static int check_chain(struct log_walk *w,
                       const struct changelog_index_chain *c, struct err *e)
{
	struct changelog_index *l = &w->points.changes;
	uint64_t from[2], to[2];

	if (!has_chain(w, c))
		return 0;
	if (changelog_index_around(l, c, w->range.since_ms - 1, from, e) < 0 ||
	    changelog_index_around(l, c, w->range.until_ms, to, e) < 0)
		return recovery_faults_exclude_log(&w->points, e);
	if (from[0] + 1 < w->from)
		from[0] = w->from - 1;
	if (w->to != 0 && w->to < to[1])
		to[1] = w->to;
	return recovery_faults_check_log(&w->points, c, from[0], to[1], true,
	                                 e);
}

/* Find damaged change log files before the walk, so that another node's files
 * can supply the missing changes. Damage splits a chain (changelog_index.h) in
 * two and renumbers all chains. */
static int report_damage(struct log_walk *w, struct err *e)
{
	const struct changelog_index *l = &w->points.changes;
	struct err why = ERR_INIT;

	for (size_t i = 0; i < l->count; ) {
		const int rc = check_chain(w, &l->chains[i], e);

		if (rc < 0)
			return -1;
		i = rc == RECOVERY_FAULTS_AGAIN ? 0 : i + 1;
	}
	if (l->count == 0)
		return fail_no_log(w, e);
	if (l->unreadable.kind != ERR_NONE)
		notify(w, "warning: %s", ERR_TEXT(&l->unreadable));
	if (l->invalid.kind != ERR_NONE)
		notify(w, "warning: %s", ERR_TEXT(&l->invalid));
	for (size_t i = 0; i < l->count; i++)
		if (l->chains[i].from_ms <= w->range.until_ms &&
		    changelog_index_check_end(l, &l->chains[i], &why) < 0)
			notify(w, "warning: %s", ERR_TEXT(&why));
	return 0;
}

/* Each revision is read from one node only, so a wrong clock would move changes
 * into or out of the period.  Leave out the node that the others outvote. */
static int check_clocks(struct log_walk *w, const struct timelines_one *one,
                        int64_t at_ms, struct err *e)
{
	struct changelog_index *l = &w->points.changes;
	struct recovery_clock clock;
	size_t kept = 0;
	int rc;

	if (at_ms == 0 || at_ms == INT64_MAX)
		return 0;
	do
		rc = recovery_clock_choose(&w->points, one, at_ms, &clock, e);
	while (rc == RECOVERY_FAULTS_AGAIN);
	if (rc < 0 && e->kind != ERR_REFUSED)
		return -1;
	if (rc < 0)
		notify(w, "warning: the nodes' clocks disagree, so changes may "
		       "be missing from this period; use --from-revision");
	if (rc < 0 || clock.outvoted == NULL)
		return 0;
	notify(w, "warning: the clock of %s disagrees with the other nodes, so "
	       "its change log is not used", clock.outvoted);
	for (size_t i = 0; i < l->count; i++)
		if (recovery_points_timeline(&w->points,
		                             &l->chains[i]) != one ||
		    strcmp(l->chains[i].node, clock.outvoted) != 0)
			l->chains[kept++] = l->chains[i];
	l->count = kept;
	return 0;
}

static int read_index(struct log_walk *w, struct err *e)
{
	w->points = (struct recovery_points)RECOVERY_POINTS_INIT;
	if (backup_set_read_points(w->set, &w->points, e) < 0)
		return -1;
	w->points.changes.own = w->keys;
	return 0;
}

/* A range without a start must at least be listed from before its end. */
static bool is_listed(const struct log_walk *w)
{
	const struct catalog *all = w->points.snapshots;
	const struct time_parse_range *r = &w->range;
	const int64_t at_ms = r->since_ms != 0 ? r->since_ms : r->until_ms;
	uint64_t revision = w->to;

	if (w->from != 0)
		revision = w->from > 1 ? w->from - 1 : 1;
	for (size_t i = 0; w->points.changes.count > 0 && i < all->count; i++)
		if (backup_set_is_base(&all->entries[i], at_ms, revision) &&
		    (w->only == NULL ||
		     w->only == w->points.timelines.items[i].timeline))
			return true;
	return false;
}

static int list_range(struct log_walk *w, struct err *e)
{
	const struct timeline_select_request r = { .name = w->timeline };
	int rc = 0;

	do {
		log_walk_close(w);
		if (read_index(w, e) < 0)
			return -1;
		if (r.name != NULL)
			rc = timeline_select(&w->points.timelines, &r, &w->only,
			                     e);
	} while ((rc < 0 || !is_listed(w)) &&
	         backup_set_deepen(w->set, rc < 0 ? e : NULL));
	w->set->is_held = true;
	if (w->points.changes.count == 0)
		return fail_no_log(w, e);
	if (w->range.since_ms == 0 && w->from == 0)
		backup_set_note_partial(w->set, "--since includes them");
	return rc < 0 ? backup_set_miss(w->set, e) : 0;
}

static int by_begin(const void *a, const void *b)
{
	const struct changelog_index_chain *x = a, *y = b;

	return (x->from_ms > y->from_ms) - (x->from_ms < y->from_ms);
}

static void sort_chains(struct changelog_index *l)
{
	qsort(l->chains, l->count, sizeof(*l->chains), by_begin);
}

int log_walk_open(struct log_walk *w, const struct log_walk_visitor *v,
                  struct err *e)
{
	w->visitor = v;
	if (list_range(w, e) < 0 || report_damage(w, e) < 0)
		return -1;
	for (size_t i = 0; i < w->points.timelines.count; i++) {
		const struct timelines_one *one = w->points.timelines.list[i];

		if (check_clocks(w, one, w->range.since_ms, e) < 0 ||
		    check_clocks(w, one, w->range.until_ms, e) < 0)
			return -1;
	}
	sort_chains(&w->points.changes);
	return 0;
}

void log_walk_close(struct log_walk *w)
{
	recovery_points_clear(&w->points);
}

/* ---- following ---- */

/* A chain of another timeline takes over if etcd was restored. */
static bool continues(const struct log_walk *w,
                      const struct changelog_index_chain *c)
{
	const struct log_walk_position *at = &w->at;

	if (recovery_points_timeline(&w->points, c) == at->timeline)
		return c->last > at->handled || c->until_ms > at->handled_ms;
	return c->until_ms > at->handled_ms &&
	       (c->from_ms >= at->handled_ms || at->timeline == NULL ||
	        at->timeline->abandoned);
}

/* Exclude the new files that cannot be decrypted. */
static int check_keys(struct log_walk *w, struct err *e)
{
	const struct changelog_index *l = &w->points.changes;
	const uint64_t handled = w->at.handled;

	for (size_t i = 0; i < l->count; ) {
		const struct changelog_index_chain *c = &l->chains[i];
		int rc = 0;

		if (c->last > handled &&
		    c->until_ms + STALE_MS > w->at.handled_ms)
			rc = recovery_faults_check_keys(&w->points, c, handled,
			                                c->last, e);
		if (rc < 0)
			return -1;
		i = rc == RECOVERY_FAULTS_AGAIN ? 0 : i + 1;
	}
	return 0;
}

int log_walk_resume(struct log_walk *w, struct err *e)
{
	struct changelog_index *l = &w->points.changes;

	log_walk_close(w);
	w->at.timeline = NULL;
	backup_set_forget(w->set);
	if (read_index(w, e) < 0)
		return -1;
	if (l->count == 0)
		return fail_no_log(w, e);
	if (check_keys(w, e) < 0)
		return -1;
	sort_chains(l);
	for (size_t i = 0; i < l->count; i++)
		if (l->files[l->chains[i].first].head.chain == w->at.chain_id)
			w->at.timeline = recovery_points_timeline(
				&w->points, &l->chains[i]);
	for (size_t i = 0; i < l->count; i++)
		if (continues(w, &l->chains[i]) &&
		    add_chain(w, &l->chains[i], e) < 0)
			return -1;
	return log_walk_check_end(w, false, e);
}
