/* recovery_path.c - search for the files that reach a point in time. */
#include "backup/changelog/recovery_path.h"

#include "backup/catalog/timeline_select.h"
#include "backup/changelog/recovery_faults.h"
#include "backup/changelog/recovery_unusable.h"

/* ---- snapshots ---- */

/* Prefer a snapshot that is known to match the chain, then a verified one, then
 * the one with the fewest changes to replay. */
static bool is_better_base(const struct recovery_points *m,
                           const struct changelog_index_chain *c,
                           const struct catalog_entry *a,
                           const struct catalog_entry *b, uint64_t target)
{
	bool trusted = recovery_points_is_trusted(m, a->timeline, c);

	if (trusted != recovery_points_is_trusted(m, b->timeline, c))
		return trusted;
	if (a->verdict != b->verdict)
		return a->verdict == VERDICT_VERIFIED;
	if (a->revision != b->revision)
		return a->revision > b->revision;
	/* Of two copies, the later one is in the nearer store.  A change to
	 * etcd's users or roles raises only the Raft index. */
	return strcmp(a->name, b->name) == 0 ||
	       (a->revision < target && a->raft_index > b->raft_index);
}

static const struct catalog_entry *find_base(
	const struct recovery_points *m, const struct changelog_index_chain *c,
	uint64_t revision)
{
	const struct catalog_entry *best = NULL;

	for (size_t i = 0; i < m->snapshots->count; i++) {
		const struct catalog_entry *en = &m->snapshots->entries[i];

		if (recovery_points_is_base(m, en, c) &&
		    en->revision <= revision &&
		    (best == NULL || is_better_base(m, c, en, best, revision)))
			best = en;
	}
	return best;
}

/* The earliest snapshot is least likely to have compacted the revision. */
static const struct catalog_entry *find_containing(
	const struct recovery_points *m, const struct timelines_one *timeline,
	uint64_t revision)
{
	const struct catalog_entry *best = NULL;

	for (size_t i = 0; i < m->snapshots->count; i++) {
		const struct catalog_entry *en = &m->snapshots->entries[i];

		if (catalog_is_usable(en) && en->revision >= revision &&
		    m->timelines.items[i].timeline == timeline &&
		    (best == NULL || en->revision < best->revision))
			best = en;
	}
	return best;
}

static const struct catalog_entry *find_newest(
	const struct recovery_points *m, const struct timelines_one *timeline)
{
	const struct catalog_entry *en = catalog_newest_on(
		m->snapshots, &m->timelines, timeline, CATALOG_ELIGIBLE);

	if (en != NULL)
		return en;
	return catalog_newest_on(m->snapshots, &m->timelines, timeline,
	                         1U << VERDICT_UNPROVEN);
}

/* ---- chains ---- */

/* Find the chain that goes furthest back from the start of `c`.  The replay
 * needs a revision or a checksum in common to compare the two. */
static const struct changelog_index_chain *find_previous(
	const struct recovery_points *m, const struct changelog_index_chain *c)
{
	const struct changelog_index *l = &m->changes;
	const uint64_t common =
		c->after + (l->files[c->first].head.after_crc == 0);
	const struct changelog_index_chain *best = c;

	for (size_t i = 0; i < l->count; i++)
		if (recovery_points_timeline(m, &l->chains[i]) ==
		    recovery_points_timeline(m, c) &&
		    l->chains[i].last >= common &&
		    l->chains[i].after < best->after)
			best = &l->chains[i];
	return best != c ? best : NULL;
}

/* Go back from revision `last` of `c` to a snapshot, if there is a way. */
static bool trace(const struct recovery_points *m, uint64_t from,
                  const struct changelog_index_chain *c, uint64_t last,
                  struct recovery_path *p)
{
	for (p->count = 0; c != NULL && p->count < RECOVERY_PATH_PARTS;
	     c = find_previous(m, c)) {
		if (last > c->last)
			last = c->last;
		(void)memmove(p->parts + 1, p->parts,
		              p->count++ * sizeof(*p->parts));
		p->parts[0] = (struct recovery_path_part){ c, c->after, last };
		p->base = from == 0 ? find_base(m, c, last) : NULL;
		if (p->base != NULL)
			from = p->base->revision;
		if (from != 0 && from >= c->after) {
			p->parts[0].after = from;
			return from <= last;
		}
		if (last > c->after)
			last = c->after + 1;
	}
	return false;
}

/* Within a timeline the newest state has the highest revision, regardless of
 * the nodes' clocks. */
static bool is_better(const struct recovery_path *a,
                      const struct recovery_path *b)
{
	if (a->point.revision != b->point.revision)
		return a->point.revision > b->point.revision;
	if (a->count != b->count)
		return a->count < b->count;
	return recovery_path_end(a) == a->clock.chain;
}

/* Choose the changes up to `revision`, or for 0 as far as possible. */
static void choose_parts(const struct recovery_points *m,
                         const struct recovery_points_request *w,
                         uint64_t revision, struct recovery_path *best)
{
	for (size_t i = 0; i < m->changes.count; i++) {
		const struct changelog_index_chain *c = &m->changes.chains[i];
		const uint64_t last = revision != 0 ? revision : c->last;
		struct recovery_path p = *best;

		p.point.revision = last;
		p.found = recovery_points_timeline(m, c) == p.timeline &&
		          (w->cluster_id == 0 ||
		           w->cluster_id == c->cluster_id) &&
		          c->after <= last && last <= c->last &&
		          trace(m, w->from, c, last, &p);
		if (p.found && (!best->found || is_better(&p, best)))
			*best = p;
	}
}

static int check_parts(struct recovery_points *m, const struct recovery_path *p,
                       struct err *e)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < p->count; i++)
		rc = recovery_faults_check_log(m, p->parts[i].chain,
		                               p->parts[i].after,
		                               p->parts[i].last, true, e);
	return rc;
}

/* ---- one attempt for each kind of request ---- */

static int try_newest(struct recovery_points *m,
                      const struct recovery_points_request *w,
                      struct recovery_path *p, struct err *e)
{
	const struct catalog_entry *newest =
		w->from == 0 ? find_newest(m, p->timeline) : NULL;

	choose_parts(m, w, 0, p);
	/* Snapshots may be newer than a change log that has stopped. */
	if (newest != NULL && newest->revision >= p->point.revision) {
		p->base = newest;
		p->point.revision = newest->revision;
		p->count = 0;
		p->found = true;
	}
	if (p->count > 0)
		p->point.time_ms = recovery_path_end(p)->until_ms;
	return w->skips_reading ? 0 : check_parts(m, p, e);
}

/* Without a change log, a later snapshot may still have the revision. */
static int reach(struct recovery_points *m,
                 const struct recovery_points_request *w, uint64_t revision,
                 struct recovery_path *p, struct err *e)
{
	choose_parts(m, w, revision, p);
	if (p->found)
		return check_parts(m, p, e);
	p->point.revision = revision;
	if (w->from == 0)
		p->base = find_containing(m, p->timeline, revision);
	p->found = p->base != NULL || revision <= w->from;
	return 0;
}

static int try_revision(struct recovery_points *m,
                        const struct recovery_points_request *w,
                        struct recovery_path *p, struct err *e)
{
	int rc = reach(m, w, w->revision, p, e);

	if (rc == 0 && p->count > 0 &&
	    changelog_index_find(&m->changes, recovery_path_end(p), INT64_MAX,
	                         w->revision, &p->point, e) < 0)
		return recovery_faults_exclude_log(m, e);
	/* Damage before the snapshot's revision can only hide the time. */
	if (p->point.revision != w->revision)
		p->point.time_ms = 0;
	p->point.revision = w->revision;
	return rc;
}

static int try_time(struct recovery_points *m,
                    const struct recovery_points_request *w,
                    struct recovery_path *p, struct err *e)
{
	const struct recovery_clock *c = &p->clock;
	int rc = recovery_clock_choose(m, p->timeline, w->at_ms, &p->clock, e);

	if (rc != 0 || c->chain == NULL)
		return rc;
	/* Also check the next revision: its time shows that nothing else
	 * happened before the target. */
	rc = recovery_faults_check_log(m, c->chain, c->around[0],
	                               c->around[1] + 1, true, e);
	if (rc != 0 || w->from > c->around[1])
		return rc;
	if (changelog_index_find(&m->changes, c->chain, w->at_ms, c->around[1],
	                         &p->point, e) < 0)
		return recovery_faults_exclude_log(m, e);
	if (p->point.revision < c->around[0]) {
		p->point.revision = c->around[0];
		p->point.time_ms = 0;
	}
	rc = reach(m, w, p->point.revision, p, e);
	if (p->base != NULL &&
	    p->base->hash_compact_revision > (int64_t)p->point.revision)
		p->found = false;
	return rc;
}

/* ---- the search ---- */

/* Warn of the faults that the listing found, which no attempt runs into. */
static void note_listed(struct recovery_points *m,
                        const struct recovery_path *p)
{
	const struct changelog_index *l = &m->changes;
	const uint64_t from = p->base != NULL ? p->base->revision : 0;
	struct err why = ERR_INIT;

	for (size_t i = 0; i < l->count; i++)
		if (recovery_points_timeline(m, &l->chains[i]) == p->timeline &&
		    l->chains[i].last >= from &&
		    changelog_index_check_end(l, &l->chains[i], &why) < 0)
			recovery_faults_note(m, &why);
	if (l->invalid.kind != ERR_NONE)
		recovery_faults_note(m, &l->invalid);
	if (l->unreadable.kind != ERR_NONE &&
	    !changelog_index_is_archived(&l->unreadable, from))
		recovery_faults_note(m, &l->unreadable);
}

int recovery_path_find(struct recovery_points *m,
                       const struct recovery_points_request *w,
                       struct recovery_path *path, struct err *e)
{
	const bool newest = recovery_points_wants_newest(w);
	/* The newest state after a given snapshot is on a timeline that has
	 * the snapshot's revision. */
	const struct timeline_select_request r = {
		.name = w->timeline, .at_ms = w->at_ms,
		.revision = newest ? w->from : w->revision,
		.cluster_id = w->cluster_id,
	};
	const struct timelines_one *timeline;
	int rc;

	if (timeline_select(&m->timelines, &r, &timeline, e) < 0)
		return -1;
	do {
		recovery_path_clear(path);
		path->timeline = timeline;
		if (newest)
			rc = try_newest(m, w, path, e);
		else if (w->revision != 0)
			rc = try_revision(m, w, path, e);
		else
			rc = try_time(m, w, path, e);
	} while (rc == RECOVERY_FAULTS_AGAIN);
	if (rc == 0 && (newest || !path->found))
		note_listed(m, path);
	if (rc == 0 && newest && path->found && timeline != NULL)
		(void)!recovery_unusable_check_newest(
			m, timeline, path->point.revision, w->from != 0,
			&path->incomplete);
	return rc;
}

int recovery_path_open(struct recovery_points *m,
                       const struct recovery_path *path,
                       struct changelog_reader_input **out, size_t *out_n,
                       struct err *e)
{
	struct changelog_index *l = &m->changes;

	*out_n = 0;
	*out = calloc(l->n_files + 1, sizeof(**out));
	if (*out == NULL)
		return err_nomem(e);
	for (size_t k = 0; k < path->count; k++) {
		const struct recovery_path_part *p = &path->parts[k];
		const struct changelog_index_chain *c = p->chain;

		for (size_t i = c->first; i < c->first + c->count; i++)
			if (changelog_index_needs(l, c, i, p->after, p->last) &&
			    changelog_index_input(l, i, *out + (*out_n)++,
			                          e) < 0)
				return -1;
	}
	return 0;
}

const struct changelog_index_chain *
recovery_path_end(const struct recovery_path *path)
{
	return path->count > 0 ? path->parts[path->count - 1].chain : NULL;
}

void recovery_path_clear(struct recovery_path *path)
{
	buf_close(&path->point.record);
	*path = (struct recovery_path)RECOVERY_PATH_INIT;
}
