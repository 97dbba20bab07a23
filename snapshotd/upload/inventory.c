/* inventory.c - plan the recovery of a store's newest state, and summarise
 * it. */
#include "snapshotd/upload/inventory.h"

#include "backup/catalog/lineage.h"
#include "backup/catalog/timeline_select.h"
#include "backup/changelog/recovery_path.h"
#include "backup/store/store_recent.h"

/* ---- the history ---- */

/* The history of `one` includes the timelines that it has replaced. */
static bool is_shown(const struct timelines *t, const struct timelines_one *one,
                     const struct timelines_one *other)
{
	return other == one ||
	       lineage_replaced(t, other, one) != TIMELINES_UNRELATED;
}

/* With `one`, the files of other clusters are left out. */
static void note_marks(struct inventory_history *out,
                       const struct recovery_points *m,
                       const struct timelines_one *one)
{
	const struct timelines *t = &m->timelines;
	int64_t later_ms = 0;

	out->snapshot_count = out->timeline_count = 0;
	for (size_t i = m->snapshots->count;
	     i-- > 0 && out->snapshot_count < INVENTORY_MARKS; ) {
		const struct catalog_entry *en = &m->snapshots->entries[i];
		const struct timelines_one *own = t->items[i].timeline;

		if ((en->ours || en->kind == CATALOG_DAMAGED) &&
		    (one == NULL || own == NULL || is_shown(t, one, own)))
			out->snapshots[out->snapshot_count++] =
				(struct inventory_mark){ en->taken,
				                         en->verdict };
	}
	for (size_t i = t->count;
	     i-- > 0 && out->timeline_count < INVENTORY_TIMELINES; ) {
		if (one != NULL && !is_shown(t, one, t->list[i]))
			continue;
		if (later_ms != 0)
			out->timelines_ms[out->timeline_count++] = later_ms;
		later_ms = t->list[i]->from_ms;
	}
}

void inventory_local_history(struct inventory_history *out,
                             const struct recovery_points *m)
{
	recovery_points_spans(m, &out->spans);
	note_marks(out, m, NULL);
}

/* A log that starts from no snapshot adds a window only through `path`. */
static void note_windows(struct recovery_points_spans *out,
                         const struct recovery_points *m,
                         const struct recovery_path *path)
{
	const struct changelog_index *l = &m->changes;

	for (size_t i = 0; i < l->count; i++)
		if (is_shown(&m->timelines, path->timeline,
		             recovery_points_timeline(m, &l->chains[i])))
			recovery_points_add_chain(m, &l->chains[i], NULL, out);
	if (path->count > 1 && path->base->taken * 1000 < path->point.time_ms)
		recovery_points_add(out, (struct recovery_points_span){
			path->base->taken * 1000, path->point.time_ms });
}

/* ---- the newest state ---- */

/* Return the name of a file on the timeline of `own`, or NULL. */
static const char *find_own(const struct timelines *t,
                            const struct catalog_entry *own)
{
	for (size_t i = t->item_count; i-- > 0; ) {
		const struct timelines_item *it = &t->items[i];

		if (it->cluster_id == own->cluster_id &&
		    timeline_is_same(it->id, own->timeline) &&
		    (timeline_is_set(it->id) || !strcmp(it->name, own->name)))
			return it->name;
	}
	return NULL;
}

static void note_path(struct inventory *out, const struct recovery_points *m,
                      const struct recovery_path *path)
{
	const struct catalog_entry *newest = catalog_newest_on(
		m->snapshots, &m->timelines, path->timeline, CATALOG_USABLE);

	if (newest == NULL)
		newest = path->base;
	out->is_recoverable = true;
	(void)strcpy(out->base, path->base->name);
	(void)err_brief(&path->incomplete, out->problem, INVENTORY_TEXT);
	out->revision = path->point.revision;
	out->snapshot_at = newest->taken;
	out->recipients = newest->recipients;
	out->until_ms = newest->taken * 1000;
	note_windows(&out->history.spans, m, path);
	/* A log may show that nothing has changed since the snapshot. */
	for (size_t i = 0; i < m->changes.count; i++) {
		const struct changelog_index_chain *c = &m->changes.chains[i];

		if (recovery_points_timeline(m, c) == path->timeline &&
		    c->last == out->revision && c->until_ms > out->until_ms)
			out->until_ms = c->until_ms;
	}
}

/* After a disaster, no node is left to name its timeline, so "latest" must
 * select it.  A loss of its data has its own alarm. */
static void check_latest(struct inventory *out, const struct timelines *t,
                         const struct timelines_one *own)
{
	const struct timeline_select_request latest = { .name = NULL };
	const struct timelines_one *one = NULL;
	struct err why = ERR_INIT;

	if (timeline_select(t, &latest, &one, &why) == 0)
		(void)err_set(&why, ERR_REFUSED, "'latest' selects another "
		              "timeline than this node's");
	if (one == own || timeline_select_lost(t) == own)
		return;
	if (out->other_cluster[0] != '\0')
		(void)strcpy(out->not_latest, out->other_cluster);
	else
		(void)snprintf(out->not_latest, sizeof(out->not_latest),
		               "%s; if another cluster wrote there, "
		               OTHER_CLUSTER_ADVICE, ERR_BRIEF(&why));
}

static void plan(struct inventory *out, struct recovery_points *m,
                 const struct inventory_options *o)
{
	struct recovery_points_request request = { .skips_reading = true };
	struct recovery_path path = RECOVERY_PATH_INIT;
	const struct timelines_one *last;
	struct err why = ERR_INIT;

	if (o->own != NULL)
		request.timeline = find_own(&m->timelines, o->own);
	(void)strcpy(out->problem, "it has no usable snapshot");
	if (m->timelines.count == 0) {
		note_marks(&out->history, m, NULL);
		return;
	}
	if (o->own != NULL && request.timeline == NULL)
		(void)strcpy(out->problem, "it has no backup of this node's "
		             "timeline");
	else if (recovery_path_find(m, &request, &path, &why) < 0)
		(void)err_brief(&why, out->problem, INVENTORY_TEXT);
	else if (path.found)
		note_path(out, m, &path);
	/* The logs that a restore needs must prove to be readable each time. */
	if (out->is_recoverable && o->links != NULL)
		changelog_links_keep_heads(o->links, &m->changes, path.base);
	note_marks(&out->history, m, path.timeline);
	last = m->timelines.list[m->timelines.count - 1];
	if (path.timeline != NULL) {
		inventory_nodes_read(out, m, path.timeline, o);
		(void)other_cluster_find(&m->timelines, path.timeline,
		                         out->other_cluster);
		check_latest(out, &m->timelines, path.timeline);
	} else if (last->newest != NULL) {
		(void)other_cluster_find(&m->timelines, last,
		                         out->other_cluster);
	}
	recovery_path_clear(&path);
}

/* A file that cannot be read now is not known to be lost. */
static int check_readable(const struct inventory *v,
                          const struct recovery_points *m, struct err *e)
{
	if (v->is_recoverable && v->problem[0] == '\0' &&
	    v->not_latest[0] == '\0')
		return 0;
	if (m->changes.unreadable.kind != ERR_NONE &&
	    m->changes.unreadable.sys != STORE_ARCHIVED)
		return err_copy(e, &m->changes.unreadable);
	for (size_t i = 0; i < m->snapshots->count; i++) {
		const struct catalog_entry *en = &m->snapshots->entries[i];

		if (catalog_is_unknown(en) &&
		    !(en->archived && v->is_recoverable))
			return err_set(e, ERR_REMOTE, "'%.200s' is unreadable: "
			               "%s", en->name, en->note);
	}
	return 0;
}

static int read_once(struct inventory *out, struct store *store,
                     const struct catalog *list,
                     const struct inventory_options *o, struct err *e)
{
	struct recovery_points m = RECOVERY_POINTS_INIT;
	struct err why = ERR_INIT;
	int rc;

	if (o->links != NULL) {
		m.changes.known = o->links->heads;
		m.changes.n_known = o->links->head_count;
	}
	rc = recovery_points_read(&m, store, list, e);
	(void)memset(out, 0, sizeof(*out));
	out->is_partial = store->is_partial;
	if (rc == 0)
		rc = changelog_links_check(&m.changes, o->links, e);
	if (rc == 0) {
		unsigned_files_count(&out->foreign, list, &m.changes);
		plan(out, &m, o);
		rc = check_readable(out, &m, e);
	}
	if (rc < 0 && out->not_latest[0] != '\0')
		(void)err_wrap(e, "'latest' may be ambiguous");
	if (rc == 0 && drill_receipts_read(&out->drills, store, &why) < 0)
		(void)err_brief(&why, out->drills_error, INVENTORY_TEXT);
	recovery_points_clear(&m);
	return rc;
}

/* Older files may connect what seems to be another cluster. */
int inventory_read(struct inventory *out, struct store *store,
                   struct catalog *list, const struct inventory_options *o,
                   struct err *e)
{
	while (read_once(out, store, list, o, e) == 0) {
		struct catalog known = *list;

		if (out->other_cluster[0] == '\0' || !store_recent_widen(store))
			return 0;
		if (catalog_read_copies(list, store, &known, e) < 0)
			return -1;
		catalog_clear(&known);
	}
	return -1;
}

void inventory_extend(struct inventory *v, const char *node, uint64_t revision,
                      int64_t until_ms)
{
	const struct inventory_node *own = inventory_nodes_find(v, node);
	struct recovery_points_span added = { v->until_ms, until_ms };
	struct recovery_points_spans *s = &v->history.spans;

	if (revision < v->revision || until_ms <= v->until_ms)
		return;
	/* A snapshot can arrive before the changes that lead to it. */
	if (own != NULL && s->count > 0 &&
	    s->list[s->count - 1].until_ms >= own->until_ms &&
	    s->list[s->count - 1].until_ms < added.from_ms)
		added.from_ms = s->list[s->count - 1].until_ms;
	recovery_points_add(s, added);
	v->revision = revision;
	v->until_ms = until_ms;
}
