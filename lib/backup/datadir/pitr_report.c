/* pitr_report.c - tell the operator what a recovery chose, or why it failed. */

#include "backup/archive/trust.h"
#include "backup/catalog/lineage.h"
#include "backup/changelog/recovery_faults.h"
#include "backup/changelog/recovery_unusable.h"
#include "backup/changelog/replay.h"
#include "backup/datadir/pitr_run.h"
#include "backup/query/change_summary.h"
#include "util/base/shown.h"

/* A restore's record shows how far its parent went. */
static void warn_of_missing_end(const struct pitr_run *j)
{
	const struct timelines *t = &j->set->points.timelines;
	const struct timelines_one *own = j->path.timeline;
	uint64_t end = 0;

	for (size_t i = 0; own != NULL && i < t->count; i++)
		if (t->list[i] != own &&
		    lineage_shared_until(own, t->list[i]) > end)
			end = lineage_shared_until(own, t->list[i]);
	if (end > j->path.point.revision)
		notice_send(j->notice, "warning: this timeline reached "
		            "revision %" PRIu64 ", but its backups here end at "
		            "%" PRIu64, end, j->path.point.revision);
}

void pitr_report_source(struct pitr_run *j)
{
	const struct recovery_path *p = &j->path;
	AUTO(buf_close) struct buf logs = BUF_INIT(BUF_MAX_LINE);
	char skipped[CATALOG_SKIPPED_MAX];

	recovery_faults_report(&j->set->points, j->notice, NULL);
	if (p->timeline != NULL && p->timeline->origin == TIMELINE_RESET)
		j->notice("warning: this timeline began when etcd restarted "
		          "empty, and lacks all earlier data");
	if (recovery_points_wants_newest(&j->request))
		warn_of_missing_end(j);
	if (!j->latest)
		return;
	backup_set_note_partial(j->set, BACKUP_SET_LIST_ALL);
	if (recovery_points_wants_newest(&j->request) &&
	    j->m->timeline == NULL &&
	    catalog_skipped(&j->set->snapshots, p->base, skipped))
		notice_send(j->notice, "warning: %s", skipped);
	for (size_t i = 0; i < p->count; i++)
		buf_printf(&logs, "%s%s",
		           i == 0 ? " and the change log of " : ", then of ",
		           p->parts[i].chain->node);
	if (j->set->announces || j->set->points.faults.count > 0)
		notice_send(j->notice, "using %s%s", j->base.label,
		            logs.len > 0 ? logs.data : "");
	/* No signature shows that later files have been removed. */
	if (j->set->announces && p->count == 0 && p->base->recipients.signer &&
	    recovery_points_wants_newest(&j->request))
		notice_send(j->notice, "revision %" PRIu64 " of %s",
		            p->base->revision,
		            SHOWN_TIME_MS(p->base->taken * 1000));
}

/* The change after the target is shown so that the operator can confirm the
 * target. Skip lease renewals and events, which do not help with that. On
 * failure the immediate next change is shown, which is still correct. */
static void skip_routine(struct pitr_run *j)
{
	struct recovery_path *p = &j->path;
	const struct changelog_index_chain *c =
		p->clock.chain != NULL ? p->clock.chain : recovery_path_end(p);
	struct err unused = ERR_INIT;

	if (c != NULL)
		(void)!change_summary_skip_routine(&j->set->points.changes, c,
		                                   &p->point, &unused);
}

static void report_choice(const struct pitr_run *j)
{
	const struct changelog_index_point *p = &j->path.point;
	char when[CLOCK_TEXT] = "", what[2048];
	char id[TIMELINE_TEXT] = "", following[sizeof(what) + 64] = "";
	struct change_summary c;

	if (p->time_ms != 0)
		clock_format_ms(p->time_ms, when);
	if (j->set->points.timelines.count > 1 && j->path.timeline != NULL)
		(void)timeline_format(j->path.timeline->id, id);
	if (p->next.main != 0) {
		change_summary_read(&c, &p->next, p->record.data,
		                    p->record.len);
		change_summary_text(&c, what, sizeof(what));
		(void)snprintf(following, sizeof(following), "; next: %s %s",
		               SHOWN_TIME_MS(p->next_ms), what);
	}
	notice_send(j->notice, "revision %" PRIu64 "%s%s%s%s%s", p->revision,
	            when[0] != '\0' ? " of " : "", when,
	            id[0] != '\0' ? " on timeline " : "", id, following);
}

static void warn_uncertain(const struct pitr_run *j)
{
	const struct changelog_reader_late *late = &j->path.clock.late;

	if (j->path.clock.outvoted != NULL)
		notice_send(j->notice, "warning: the clock of %s disagreed "
		            "with most nodes at that time; using the clock of "
		            "%s", j->path.clock.outvoted,
		            j->path.clock.chain->node);
	if (late->last > j->path.point.revision) {
		notice_send(j->notice, "warning: the result may lack changes "
		            "from before the requested time: revisions %"
		            PRIu64 " to %" PRIu64 " were recorded late, and "
		            "happened between %s and %s",
		            j->path.point.revision + 1, late->last,
		            SHOWN_TIME_MS(late->earliest_ms),
		            SHOWN_TIME_MS(late->latest_ms));
		j->notice("hint: list them with 'lifeboat log', then select "
		          "one with --revision");
	}
	if (j->m->is_for_etcd && j->has_auth && j->path.count > 0)
		j->notice("warning: etcd's users, roles and passwords are "
		          "those of the snapshot, because the change log does "
		          "not record them");
	if (j->unknown_leases > 0)
		notice_send(j->notice, "warning: the TTL of %zu lease%s was "
		            "not recorded, and is set to %d s",
		            j->unknown_leases,
		            j->unknown_leases == 1 ? "" : "s", REPLAY_TTL);
}

void pitr_report_result(struct pitr_run *j)
{
	if (!j->m->hides_revision) {
		skip_routine(j);
		report_choice(j);
	}
	warn_uncertain(j);
}

/* ---- failures ---- */

static int set_missed(const struct recovery_points_request *w,
                      const char *where, struct err *e)
{
	char asked[CLOCK_TEXT] = "the latest state";

	if (w->revision != 0)
		(void)snprintf(asked, sizeof(asked), "revision %" PRIu64,
		               w->revision);
	else if (w->at_ms != 0)
		clock_format_ms(w->at_ms, asked);
	return err_set(e, ERR_MISSING, "'%.290s': %s is outside the recovery "
	               "window", where, asked);
}

/* Snapshots are kept for longer than the change log. */
static void name_snapshot(const struct pitr_run *j, struct err *e)
{
	const struct recovery_points *m = &j->set->points;
	const struct timelines_one *own = j->path.timeline;
	const struct catalog_entry *best = NULL;

	if (own == NULL || j->request.at_ms > own->until_ms ||
	    j->set->unknown > 0)
		return;
	for (size_t i = 0; i < m->snapshots->count; i++) {
		const struct catalog_entry *en = &m->snapshots->entries[i];

		if (catalog_is_usable(en) &&
		    en->taken * 1000 <= j->request.at_ms &&
		    en->revision <= lineage_shared_until(
			    m->timelines.items[i].timeline, own) &&
		    (best == NULL || en->taken > best->taken))
			best = en;
	}
	if (best == NULL)
		return;
	(void)err_hint(e, "the last snapshot before that time is %s, of %s",
	               SHOWN_NAME(best->name),
	               SHOWN_TIME_MS(best->taken * 1000));
}

static int fail_outside(const struct pitr_run *j, struct err *e)
{
	const char *path = j->ref->text;
	const struct changelog_index *l = &j->set->points.changes;

	if (j->request.revision != 0 && l->count == 0)
		(void)err_set(e, ERR_REFUSED,
		              "'%s': revision %" PRIu64 " is newer than the "
		              "snapshot, which is at revision %" PRIu64, path,
		              j->request.revision, j->from);
	else
		(void)set_missed(&j->request, path, e);
	name_snapshot(j, e);
	if (l->count == 0)
		return err_hint(e, "no change log is stored with the snapshot; "
		                "'lifeboat daemon run' records one");
	for (size_t i = 0, shown = 0; i < l->count && shown < 3; i++) {
		const struct changelog_index_chain *c = &l->chains[i];

		if (j->path.timeline != NULL &&
		    j->path.timeline !=
		    recovery_points_timeline(&j->set->points, c))
			continue;
		shown++;
		(void)err_hint(e, "the change log of %s covers %s (revision %"
		               PRIu64 ") to %s (revision %" PRIu64 ")", c->node,
		               SHOWN_TIME_MS(c->from_ms), c->after,
		               SHOWN_TIME_MS(c->until_ms), c->last);
	}
	if (j->set->points.timelines.count > 1)
		(void)err_hint(e, "'lifeboat snapshot list' shows the other "
		               "timelines");
	return -1;
}

/* Would a change log that cannot be read have led to the target? */
static int check_unreadable(const struct pitr_run *j, struct err *e)
{
	const struct recovery_path *p = &j->path;
	struct recovery_unusable_range r = {
		j->latest ? 0 : j->from, UINT64_MAX, 0, INT64_MAX,
	};

	if (p->point.revision != 0)
		r.last = p->point.revision;
	else if (j->request.at_ms != 0)
		r.from_ms = r.until_ms = j->request.at_ms;
	return recovery_unusable_check_range(&j->set->points, p->timeline, r,
	                                     e);
}

int pitr_report_unreachable(struct pitr_run *j, struct err *e)
{
	struct recovery_points_faults *faults = &j->set->points.faults;
	const struct timelines_one *timeline = j->path.timeline;

	if (j->latest && faults->snapshot.kind != ERR_NONE) {
		*e = faults->snapshot;
		/* One message is enough for a wrong or missing key. */
		if (e->kind == ERR_REFUSED)
			faults->reported = faults->count;
		return -1;
	}
	if (j->latest && (timeline == NULL || timeline->newest == NULL))
		return err_set(e, ERR_MISSING, "'%s': the selected timeline "
		               "has no usable snapshot", j->ref->text);
	if (check_unreadable(j, e) < 0)
		return -1;
	if (j->latest)
		j->from = timeline->newest->last;
	(void)fail_outside(j, e);
	return backup_set_miss(j->set, e);
}

static bool follows(const char *name, const struct changelog_index_chain *c)
{
	struct name n;

	return name_parse_changelog(name, &n) && strcmp(n.node, c->node) == 0 &&
	       n.revision > c->last;
}

/* A chain has ended if its node has begun a later file. */
static bool may_grow(const struct changelog_index *l,
                     const struct changelog_index_chain *c)
{
	for (size_t i = 0; i < l->n_skipped; i++)
		if (follows(l->skipped[i].name, c))
			return false;
	for (size_t i = 0; i < l->count; i++)
		if (l->chains[i].from_ms > c->from_ms &&
		    follows(l->files[l->chains[i].first].name, c))
			return false;
	return !c->damaged;
}

/* Nodes upload in turn, so an intact log that ends this recently may be about
 * to overtake the unusable one. */
static void hint_at_repetition(const struct pitr_run *j, struct err *e)
{
	enum { RECENT_MS = 60000 };
	const struct changelog_index_chain *c = recovery_path_end(&j->path);

	if (c != NULL && may_grow(&j->set->points.changes, c) &&
	    j->set->points.timelines.now_ms - c->until_ms < RECENT_MS)
		(void)err_hint(e, "if %s is still recording changes, repeat "
		               "the command", c->node);
}

int pitr_report_incomplete(const struct pitr_run *j, struct err *e)
{
	const struct recovery_path *p = &j->path;
	const bool several = j->set->points.timelines.count > 1;
	char id[TIMELINE_TEXT], after[48] = "";

	*e = p->incomplete;
	recovery_faults_doubt_loss(&j->set->points, j->set->unknown, e);
	if (!err_is_loss(e))
		(void)snprintf(after, sizeof(after), " (after revision %" PRIu64
		               ")", p->point.revision);
	/* ERR_MISSING would mean that there are no backups. */
	(void)err_from(e, e->kind == ERR_MISSING ? ERR_REFUSED : e->kind, e,
	               "cannot recover the newest state%s", after);
	(void)err_fallback(e, "to %s state, use --revision %" PRIu64 "%s%s%s",
	                   p->incomplete.sys == TRUST_UNSIGNED
	                   ? "recover the last signed" : "accept an earlier",
	                   p->point.revision,
	                   several ? " --timeline " : "",
	                   several ? timeline_format(p->timeline->id, id) : "",
	                   j->m->at != NULL ? " instead of --at" : "");
	if (err_is_loss(e))
		hint_at_repetition(j, e);
	return -1;
}
