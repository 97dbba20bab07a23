/* recovery_latest.c - after quorum loss, choose between the backups and the
 * members' own data. */

#include "backup/catalog/timeline_select.h"
#include "backup/changelog/recovery_faults.h"
#include "restore/cluster/recovery_rescue.h"
#include "restore/conf/print_notice.h"

/* What the backups offer; all zeros if there is no usable snapshot. */
struct offer {
	struct pitr_plan plan;
	const struct timelines_item *newest;    /* snapshot of its timeline */
	const char *timeline;           /* NULL: the current one */
	uint64_t revision;              /* recorded, but maybe out of reach */
};

/* ---- the backups ---- */

static int find_offer(struct backup_set *s, struct offer *b, struct err *e)
{
	const struct catalog_entry *en;
	const struct timelines_one *timeline;

	if (s->unknown == 0 &&
	    catalog_newest(&s->snapshots, CATALOG_ELIGIBLE, NULL) == NULL)
		return 0;
	/* If only the change logs leave the timeline in doubt, the members may
	 * still have newer data than the backups. */
	if (pitr_plan(s, b->timeline, &b->plan, e) < 0) {
		struct err why = ERR_INIT;

		if (e->kind != ERR_REFUSED)
			return -1;
		if (backup_set_find(s, NULL, &en, &why) < 0) {
			/* The first refusal also covers the change logs. */
			if (why.kind != ERR_REFUSED)
				*e = why;
			return -1;
		}
		if (pitr_plan(s, en->name, &b->plan, e) < 0)
			return -1;
		b->timeline = en->name;
	}
	timeline = s->points.timelines.items[
		b->plan.base - s->snapshots.entries].timeline;
	b->newest = timeline->newest;
	b->revision = b->plan.revision;
	for (size_t i = 0; i < s->points.timelines.item_count; i++) {
		const struct timelines_item *it = &s->points.timelines.items[i];

		if (b->plan.incomplete.kind != ERR_NONE &&
		    it->timeline == timeline && it->last > b->revision &&
		    (it->is_log ||
		     s->snapshots.entries[i].verdict != VERDICT_DIVERGED))
			b->revision = it->last;
	}
	recovery_faults_report(&s->points, print_notice, NULL);
	return 0;
}

/* With --history, the user has rejected a member that restarted empty.  `e` is
 * the error of find_offer(). */
static int find_offer_before_loss(const struct recovery *r, struct offer *b,
                                  struct err *e)
{
	const struct timelines *all = &r->ref.set->points.timelines;
	const struct timelines_one *t = timeline_select_lost(all);

	if (t != NULL)
		t = timeline_select_before(all, t);
	if (e->kind != ERR_REFUSED || t == NULL || t->newest == NULL)
		return -1;
	b->timeline = t->newest->name;
	return find_offer(r->ref.set, b, e);
}

static void warn(const struct recovery *r, const struct err *why)
{
	reporter_warn(&r->session.events, "backups", "%s", ERR_BRIEF(why));
}

/* Open what the intact files reach or, if the change log does not fit, the
 * newest snapshot.  Returns 1 unless that is beyond revision `after`. */
static int open_remainder(struct recovery *r, const struct offer *b,
                          uint64_t after, struct err *e)
{
	struct backup_set *s = r->ref.set;
	const struct catalog_entry *en;
	struct err why = ERR_INIT;
	struct pitr_plan plan;

	if (pitr_plan(s, b->timeline, &plan, &why) < 0) {
		if (why.kind == ERR_MISSING)
			return 1;
		return err_copy(e, &why);
	}
	if (plan.chain != NULL && plan.revision > after) {
		const struct pitr target = {
			.revision = plan.revision, .timeline = plan.base->name,
		};

		if (recovery_source_open(r, target, e) == 0)
			return 0;
		if (e->kind != ERR_REFUSED && e->kind != ERR_CORRUPT)
			return -1;
		warn(r, e);
	}
	en = catalog_newest_on(&s->snapshots, &s->points.timelines,
	                       b->newest->timeline, CATALOG_ELIGIBLE);
	if (en == NULL || en->revision <= after)
		return 1;
	backup_set_file(s, en->store, en->name, &r->from);
	return recovery_source_open_file(r, e);
}

/* Open the backups, or return 1 for the members' data, which is at `revision`
 * (0: there is none) and is preferred to backups up to `beats`. */
static int open_backups(struct recovery *r, const struct offer *b,
                        uint64_t revision, uint64_t beats, struct err *e)
{
	int rc;

	if (revision > 0 && b->revision <= beats &&
	    (b->newest == NULL || b->newest->last < revision))
		return 1;
	rc = recovery_source_open(r, r->target, e);
	if (rc == 0 || e->kind == ERR_STOPPED || b->newest == NULL)
		return rc;
	if (b->revision > revision && !r->accept_loss) {
		if (revision == 0)
			return -1;
		(void)err_wrap(e, "a backup has newer writes than the members");
		/* An earlier revision would also discard the members' data. */
		return err_fallback(e, "pass --accept-loss to restore the "
		                    "cluster without them");
	}
	warn(r, e);
	rc = b->revision > revision ? open_remainder(r, b, revision, e) : 1;
	return rc > 0 && revision == 0 ? -1 : rc;
}

/* ---- the members ---- */

/* Choose between a member that responds and the backups. */
static int fetch_served(struct recovery *r, const struct offer *b,
                        struct err *e)
{
	const struct fleet_host *h = recovery_survivor(r);
	const uint64_t served = h != NULL ? r->of[h->number].served : 0;
	const int rc = open_backups(r, b, served, served, e);
	char what[300];

	if (rc <= 0)
		return rc;
	if (b->newest == NULL)
		(void)snprintf(what, sizeof(what), "revision %" PRIu64 "; "
		               "there is no verified snapshot", served);
	else
		(void)snprintf(what, sizeof(what), "revision %" PRIu64 "; the "
		               "newest snapshot, '%.200s', is at revision %"
		               PRIu64, served, b->newest->name,
		               b->newest->last);
	reporter_change(&r->session.events, h->node->address, "live etcd data",
	                what);
	r->own_data = true;
	return recovery_survivor_fetch(r, h, e);
}

static void report_source(const struct recovery *r, uint64_t rescued,
                          const struct offer *b)
{
	char note[80] = "no verified snapshot exists";
	char text[200] = "the backups; no later revision was rescued";

	if (b->revision > 0)
		(void)snprintf(note, sizeof(note), "the backups end at "
		               "revision %" PRIu64, b->revision);
	if (r->own_data)
		(void)snprintf(text, sizeof(text), "the members' databases and "
		               "WALs, at revision %" PRIu64 "; %s", rescued,
		               note);
	reporter_change(&r->session.events, NULL, "source:", text);
}

/* Choose between the rescued data and the backups.  The user needs to know the
 * source before accepting a loss. */
static int fetch_rescued(struct recovery *r, struct recovery_rescue *x,
                         const struct offer *b, struct err *e)
{
	int rc = 1;

	/* The backups may have the history that the user has rejected. */
	if (r->history == NULL)
		rc = open_backups(r, b, recovery_rescue_revision(x),
		                  recovery_rescue_beats(x), e);
	r->own_data = rc > 0;
	r->compared_files = true;
	if (rc < 0)
		return -1;
	report_source(r, recovery_rescue_revision(x), b);
	if (recovery_loss_check(x, r->own_data, e) < 0)
		return -1;
	return r->own_data ? recovery_rescue_open(x, &r->file, e) : 0;
}

/* Let the backups fill the gaps in the members' files. */
static int fill_gaps(struct recovery *r, struct recovery_rescue *x,
                     const struct offer *b, struct err *e)
{
	if (b->newest == NULL || !recovery_rescue_has_gaps(x) ||
	    recovery_rescue_add_backups(x, &b->plan, e) == 0)
		return 0;
	/* With the decryption key, nothing may have to be lost. */
	if (e->kind == ERR_STOPPED ||
	    (e->kind == ERR_REFUSED && !r->accept_loss))
		return -1;
	reporter_warn(&r->session.events, "backups", "cannot combine them with "
	              "the members' files: %s", ERR_TEXT(e));
	return 0;
}

/* The files are read before any member is started, because etcd truncates a
 * damaged WAL. */
int recovery_latest(struct recovery *r, struct err *e)
{
	struct recovery_rescue *x = NULL;
	struct offer b = { .newest = NULL };
	int rc = -1;

	if (find_offer(r->ref.set, &b, e) < 0 &&
	    (r->history == NULL || find_offer_before_loss(r, &b, e) < 0))
		return -1;
	if (r->command == RECOVERY_REBUILD)
		return fetch_served(r, &b, e);
	recovery_survivor_note(r);
	if (recovery_rescue_new(&x, r, b.revision, b.newest != NULL
	                        ? b.newest->cluster_id : 0, e) < 0 ||
	    fill_gaps(r, x, &b, e) < 0)
		goto out;
	recovery_loss_report(x);
	if (recovery_rescue_revision(x) > 0)
		rc = fetch_rescued(r, x, &b, e);
	else if (r->history != NULL)
		(void)err_set(e, ERR_CORRUPT, "--history: no data can be "
		              "rescued from the files of '%.200s'", r->history);
	else if (recovery_loss_check(x, false, e) == 0)
		rc = fetch_served(r, &b, e);
out:
	recovery_rescue_free(x);
	return rc;
}
