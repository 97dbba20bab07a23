/* accident_state.c - open the state before an accident, and select its part. */
#include "restore/deletions/accident_state.h"

#include "restore/deletions/teardown.h"
#include "restore/objects/records.h"
#include "util/base/str.h"

bool accident_state_is_neighbour(const struct accident_state *a,
                                 const struct accident *one)
{
	const struct accident *chosen = &a->search.choice.chosen;
	struct resource_key n;

	if (one == NULL || one->cause == ACCIDENT_NAMESPACE ||
	    one->start->is_inferred ||
	    one->last_ms < chosen->first_ms - ACCIDENTS_PAUSE_MS ||
	    one->first_ms > chosen->last_ms + ACCIDENTS_PAUSE_MS)
		return false;
	(void)deletion_facts_key(one->head, &n);
	return n.space[0] == '\0';
}

/* ---- the selection ---- */

static bool is_excluded(const struct accident_state *a, const struct record *r,
                        const struct resource_key *n)
{
	const struct accident_search *s = &a->search;
	const struct accident *chosen = &s->choice.chosen;
	const struct deletion *all, *own = deletion_log_chosen(&s->log, r);
	const size_t count = deletion_log_find(&s->log, r, &all);
	const struct deletion *last = count > 0 ? &all[count - 1] : NULL;
	const bool is_gone = last != NULL && last->recreated == 0;

	/* The user may have deleted it again to make a retry succeed. */
	if (own != NULL)
		return own->is_undone && is_gone && s->choice.ids != NULL &&
		       last->accident != NULL &&
		       last->accident->cause <= ACCIDENT_OWNER;
	/* A binding that was deleted later may have been revoked. */
	if (!accident_search_covers(s, n))
		return is_gone && s->definition == NULL &&
		       !accident_state_is_neighbour(a, last->accident);
	if (is_gone)
		return true;
	/* The backups may end before the subject has lost all its objects. */
	return !deleted_objects_is_generated(n) &&
	       (chosen->subject == NULL ||
	        (uint64_t)r->create_revision > chosen->last);
}

/* The view has only the last version of a workload that was deleted twice, and
 * none of a Helm hook.  Their other Pods must not come back as bare ones. */
static int exclude_orphan(struct deleted_objects *m, size_t i,
                          const struct record *r, struct err *e)
{
	struct err unused = ERR_INIT;   /* it is reported when it is restored */
	struct object_meta meta;
	size_t at;

	if (object_export_meta(m->reader, r, &meta, &unused) < 0 ||
	    meta.controller[0] == '\0')
		return 0;
	if (deleted_objects_find_uid(m, meta.controller, &at, e) < 0)
		return -1;
	m->excluded[i] = at == m->d.view.count;
	return 0;
}

/* A class that is missing for another reason, as in another cluster, is not
 * part of the accident. */
static bool is_deleted_class(const struct accident_state *a,
                             const struct deletion *d)
{
	struct resource_key n;

	if (d->recreated != 0 || !accident_state_is_neighbour(a, d->accident))
		return false;
	(void)deletion_facts_key(d, &n);
	return str_has_suffix(n.resource, "classes");
}

static void select_class(const struct accident_state *a,
                         struct deleted_objects *m, size_t at)
{
	for (size_t i = 0; i < m->d.view.count; i++) {
		AUTO(object_export_free) struct document one = DOCUMENT_INIT;
		struct err unused = ERR_INIT;   /* it is reported later */

		(void)deleted_objects_get(m, i, &one.at, &one.names);
		if (m->excluded[i] ||
		    deletion_log_chosen(&a->search.log, &one.at) == NULL ||
		    deleted_objects_read(m, i, &one, &unused) < 0)
			continue;
		for (size_t k = 0; k < DELETED_OBJECTS_CLASSES; k++)
			if (deleted_objects_find_class(m, &one, k) == at)
				m->marks[at] = DELETED_OBJECTS_MARK_DEPENDENT;
	}
}

/* Select the classes that the objects need, if they were deleted together. */
static void select_classes(const struct accident_state *a,
                           struct deleted_objects *m)
{
	const struct deletion_log *l = &a->search.log;

	for (const struct deletion *d = l->list; d < l->list + l->count; d++) {
		size_t at;

		if (!is_deleted_class(a, d))
			continue;
		at = keyspace_find(&m->d.view, d->key, d->key_len);
		if (at < m->d.view.count)
			select_class(a, m, at);
	}
}

static int select_chosen(struct accident_state *a, struct deleted_objects *m,
                         struct err *e)
{
	const bool is_whole = a->search.choice.ids != NULL &&
	                      m->pick.n_kinds == 0 && m->labels == NULL &&
	                      m->query->undo.to_namespace == NULL;

	m->excluded = calloc(m->d.view.count + 1, sizeof(*m->excluded));
	if (m->excluded == NULL)
		return err_nomem(e);
	if (is_whole && deleted_objects_prepare_marks(m, e) < 0)
		return -1;
	for (size_t i = 0; i < m->d.view.count; i++) {
		struct resource_key n;
		struct record r;

		(void)deleted_objects_get(m, i, &r, &n);
		m->excluded[i] = is_excluded(a, &r, &n);
		if (m->excluded[i] ||
		    deletion_log_chosen(&a->search.log, &r) == NULL)
			continue;
		if (teardown_is_routine(&n) && exclude_orphan(m, i, &r, e) < 0)
			return -1;
		/* -n does not select a release's ClusterRoles by itself. */
		if (is_whole && n.space[0] == '\0' &&
		    strcmp(n.resource, "namespaces") != 0)
			m->marks[i] = DELETED_OBJECTS_MARK_DEPENDENT;
	}
	if (is_whole)
		select_classes(a, m);
	return 0;
}

/* ---- the state ---- */

/* A state from before a gap lacks the versions that were written in it. */
static int check_gaps(const struct deletion_log *l, const struct accident *b,
                      struct err *e)
{
	for (size_t g = 0; g < l->changes.n_gaps; g++) {
		const struct backups_log_gap *gap = &l->changes.gaps[g];

		for (size_t i = 0; gap->after >= b->first && i < l->count; i++)
			if (l->list[i].is_chosen &&
			    l->list[i].accident != NULL &&
			    l->list[i].accident->first > gap->last)
				return err_set(e, ERR_REFUSED, "the change log "
				               "has a gap between these "
				               "deletions; undo them one after "
				               "the other, as --list shows");
	}
	return 0;
}

/* The state precedes the neighbours too, because the objects may need a CRD or
 * a ClusterRole that was deleted before them. */
static int open_logged(struct accident_state *a, struct deleted_objects *m,
                       struct err *e)
{
	struct deletion_log *l = &a->search.log;
	struct accident *b = &a->search.choice.chosen, wide = *b;
	const uint64_t earliest = backups_earliest(l->backups, b->first);

	for (size_t i = 0; i < l->count; i++)
		if (accident_state_is_neighbour(a, l->list[i].accident))
			accidents_include(&wide, &l->list[i]);
	if (earliest >= (b->subject != NULL ? b->subject->first : b->last))
		return 0;
	if (check_gaps(l, b, e) < 0)
		return -1;
	if (backups_open(l->backups, NULL, wide.first > earliest
	                 ? wide.first - 1 : earliest, &m->d, e) < 0) {
		if (e->kind != ERR_REFUSED && e->kind != ERR_MISSING)
			return -1;
		*e = (struct err)ERR_INIT;      /* the caller tries snapshots */
		return 0;
	}
	if (earliest >= b->first) {
		(void)fprintf(stderr, "warning: the deletions began at "
		              "revision %" PRIu64 ", outside the recovery "
		              "window; objects that were deleted up to "
		              "revision %" PRIu64 " are not restored\n",
		              b->first, earliest);
		b->first = earliest + 1;
	}
	return last_versions_apply(m, l, b->first, wide.last, &a->versions,
	                           e) < 0 ? -1 : 1;
}

int accident_state_open(struct accident_state *a, struct deleted_objects *m,
                        struct err *e)
{
	const struct accident *chosen = &a->search.choice.chosen;
	struct backups *b = a->search.log.backups;
	int rc = 1;

	if (chosen->first == 0)
		return 0;
	if (chosen->start == NULL || !chosen->start->is_inferred)
		rc = open_logged(a, m, e);
	else if (backups_open_state(b, backups_state_before(b, chosen->first),
	                            &m->d, e) < 0)
		return -1;
	return rc > 0 && select_chosen(a, m, e) < 0 ? -1 : rc;
}

void accident_state_discard(struct accident_state *a, struct deleted_objects *m)
{
	database_close(&m->d);
	free(m->excluded);
	free(m->marks);
	free(m->uids);
	m->excluded = NULL;
	m->marks = NULL;
	m->uids = NULL;
	spill_arena_close(&a->versions);
	a->search.choice.chosen = (struct accident){ .first = 0 };
}

/* ---- deletions after the newest backup ---- */

static bool is_unrecorded(const struct accident_state *a,
                          struct deleted_objects *m, const struct record *r)
{
	const struct accident_choice *c = &a->search.choice;
	char name[DELETION_FACTS_NAME];
	struct deletion_facts facts;
	struct resource_key n;
	struct record old = *r;
	bool is_newer;

	(void)records_find(&m->d.view, r->key, r->key_len, &old);
	is_newer = old.mod_revision < r->mod_revision &&
	           deleted_objects_is_selected(m, &old, &n);
	if (!is_newer && (c->ids != c->text || c->chosen.first == 0 ||
	                  c->chosen.subject != NULL ||
	                  !selector_has(&m->pick, r, &n)))
		return false;
	if (teardown_is_routine(&n) ||
	    deletion_facts_read(m->reader, r, &n, m->labels, &facts, name) ||
	    (!is_newer &&
	     (facts.owner != 0 || facts.is_hook || facts.lacks_labels)))
		return false;
	return live_objects_is_lost(live_objects_look(&m->now, r, &n));
}

int accident_state_check_live(const struct accident_state *a,
                              struct deleted_objects *m, struct err *e)
{
	const struct keyspace *newest = &m->now.d.view;

	for (size_t i = 0; i < newest->count; i++) {
		const struct record r = records_at(newest, i);

		if (!is_unrecorded(a, m, &r))
			continue;
		(void)err_set(e, ERR_REFUSED, "%.150s was deleted after the "
		              "newest backup; nothing was changed",
		              SHOWN_OBJECT(&r));
		(void)err_because(e, ERR_CAUSE_ABSENT, SHOWN_OBJECT(&r));
		(void)err_hint(e, "to restore it, " ACCIDENT_STATE_HINT);
		return err_fallback(e, "for the state before the earlier "
		                    "deletion, use --revision %" PRIu64,
		                    m->d.view.revision);
	}
	return 0;
}

void accident_state_close(struct accident_state *a)
{
	spill_arena_close(&a->versions);
	accident_search_close(&a->search);
}
