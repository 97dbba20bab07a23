/* accident.c - find a burst of deletions, and open the state before it. */
#include "restore/deletions/accident.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "restore/deletions/teardown.h"

/* ---- finding the burst ---- */

static void set_surroundings(struct accident *a)
{
	a->surroundings = burst_surroundings(&a->log, &a->scope, &a->burst);
}

static bool has_selected(const struct accident *a, const struct selector *pick)
{
	for (size_t i = 0; a->scope.space != NULL && i < a->log.count; i++) {
		const struct deletion *d = &a->log.list[i];
		const struct record r = {
			.key = (const unsigned char *)d->key,
			.key_len = strlen(d->key),
		};
		struct resource_key n;

		if (burst_has(&a->burst, d) && selector_has(pick, &r, &n))
			return true;
	}
	return false;
}

int accident_find(struct accident *a, const struct selector *pick,
                  struct err *e)
{
	struct burst *b = &a->burst;

	for (uint64_t before = UINT64_MAX; ; before = b->first) {
		if (burst_search(&a->log, &a->scope, before, b, e) < 0)
			return -1;
		if (b->first == 0)
			return 0;
		if (b->container.first != 0 || has_selected(a, pick))
			break;
	}
	set_surroundings(a);
	return 0;
}

int accident_find_at(struct accident *a, uint64_t revision, struct err *e)
{
	struct burst *b = &a->burst;

	for (uint64_t before = UINT64_MAX; before > revision; before = b->first)
		if (burst_search(&a->log, &a->scope, before, b, e) < 0)
			return -1;
	if (b->last < revision)
		*b = (struct burst){ .first = 0 };
	set_surroundings(a);
	return 0;
}

int accident_find_range(struct accident *a, uint64_t first, uint64_t last,
                        struct err *e)
{
	a->from_revision = first;
	if (burst_of_range(&a->log, &a->scope, first, last, &a->burst, e) < 0)
		return -1;
	set_surroundings(a);
	return 0;
}

/* ---- the state ---- */

/* The state precedes the surroundings too, because the objects may need a CRD
 * or a ClusterRole that was deleted before them. */
int accident_open(struct accident *a, struct deleted_objects *m, struct err *e)
{
	struct burst *b = &a->burst;
	const uint64_t earliest = backups_earliest(a->log.backups, b->first);
	uint64_t revision = a->surroundings.first - 1;

	if (earliest >= (b->container.first != 0 ? b->container.first
	                                         : b->last))
		return 0;
	if (revision < earliest)
		revision = earliest;
	if (backups_open(a->log.backups, NULL, revision, &m->d, e) < 0) {
		if (e->kind != ERR_REFUSED && e->kind != ERR_MISSING)
			return -1;
		*e = (struct err)ERR_INIT;      /* the caller tries snapshots */
		return 0;
	}
	if (earliest < b->first)
		return 1;
	(void)fprintf(stderr, "warning: the deletions began at revision %"
	              PRIu64 ", outside the recovery window; objects that were "
	              "deleted up to revision %" PRIu64 " are not restored\n",
	              b->first, earliest);
	b->first = earliest + 1;
	return 1;
}

static bool is_excluded(const struct accident *a, const struct record *r,
                        const struct resource_key *n)
{
	const bool in_scope = burst_is_in_scope(&a->scope, n);
	const struct deletion *all;
	const size_t count = deletion_log_find(&a->log, r, &all);

	if (burst_has_key(in_scope ? &a->burst : &a->surroundings, &a->log, r))
		return false;
	/* What refers to a deleted namespace is often cleaned up later. */
	if (!in_scope && a->burst.container.first != 0)
		return false;
	if (in_scope && a->from_revision != 0)
		return true;
	return count > 0 && all[count - 1].removed &&
	       all[count - 1].recreated == 0;
}

/* The view has only the last version of a workload that was deleted twice, and
 * none of a Helm hook.  Their other Pods must not come back as bare ones. */
static int is_orphan(const struct accident *a, struct deleted_objects *m,
                     const struct record *r, const struct resource_key *n,
                     bool *out, struct err *e)
{
	struct err unused = ERR_INIT;   /* it is reported when it is restored */
	struct object_meta meta;
	struct object o;
	size_t at;

	*out = false;
	if (!teardown_is_routine(n) || !burst_has_key(&a->burst, &a->log, r) ||
	    object_export_decrypt(m->reader, r, &o, &unused) < 0)
		return 0;
	object_meta(&o, &meta);
	if (meta.controller[0] == '\0')
		return 0;
	if (deleted_objects_find_uid(m, meta.controller, &at, e) < 0)
		return -1;
	*out = at == m->d.view.count;
	return 0;
}

int accident_select(struct accident *a, struct deleted_objects *m,
                    struct err *e)
{
	a->versions = (struct last_versions){
		.log = &a->log, .burst = a->burst,
		.until = a->surroundings.last,
	};
	if (last_versions_apply(&a->versions, m, e) < 0)
		return -1;
	m->excluded = calloc(m->d.view.count + 1, sizeof(*m->excluded));
	if (m->excluded == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < m->d.view.count; i++) {
		struct resource_key n;
		struct record r;

		keyspace_get(&m->d.view, i, &r);
		(void)resource_key_parse(&n, r.key, r.key_len);
		m->excluded[i] = is_excluded(a, &r, &n);
		if (!m->excluded[i] &&
		    is_orphan(a, m, &r, &n, &m->excluded[i], e) < 0)
			return -1;
	}
	return 0;
}

void accident_deselect(struct accident *a, struct deleted_objects *m)
{
	database_close(&m->d);
	free(m->excluded);
	free(m->uids);
	m->excluded = NULL;
	m->uids = NULL;
	last_versions_close(&a->versions);
	a->versions.log = NULL;
}

/* ---- newer versions elsewhere ---- */

/* Does `later` have the selected object `r` in a newer version? */
static bool is_outdated(struct deleted_objects *m, const struct record *r,
                        const struct keyspace *later, struct resource_key *n)
{
	const size_t at = keyspace_find(later, r->key, r->key_len);
	struct err unused = ERR_INIT;   /* an unreadable version is newer too */
	struct record newer;
	struct object o;

	if (at == later->count)
		return false;
	keyspace_get(later, at, &newer);
	if (newer.mod_revision <= r->mod_revision ||
	    !deleted_objects_is_selected(m, r, n) || teardown_is_routine(n))
		return false;
	if (object_export_decrypt(m->reader, &newer, &o, &unused) == 0 &&
	    teardown_has_begun(m->reader, &newer, n, &o))
		return false;
	return live_objects_is_lost(live_objects_look(&m->now, r, n));
}

static bool find_outdated(struct deleted_objects *m,
                          const struct keyspace *later, char title[ESCAPE_MAX])
{
	for (size_t i = 0; i < m->d.view.count; i++) {
		struct resource_key n;
		struct record r;

		keyspace_get(&m->d.view, i, &r);
		if (is_outdated(m, &r, later, &n)) {
			(void)object_export_title(&r, title);
			return true;
		}
	}
	return false;
}

static bool is_unlogged(const struct deletion_log *l, uint64_t revision)
{
	for (size_t i = 0; i < l->n_gaps; i++)
		if (revision > l->gaps[i].after && revision <= l->gaps[i].last)
			return true;
	return revision <= l->after;
}

static int check_snapshot(struct accident *a, struct deleted_objects *m,
                          const char *name, struct err *e)
{
	AUTO(database_close) struct database d = DATABASE_INIT;
	char title[ESCAPE_MAX], shown[ESCAPE_MAX];

	(void)fprintf(stderr, "searching snapshot %s\n",
	              escape_name(name, shown));
	if (backups_open(a->log.backups, name, 0, &d, e) < 0)
		return -1;
	if (find_outdated(m, &d.view, title)) {
		(void)err_set(e, ERR_REFUSED, "%.120s was deleted again where "
		              "the change log has a gap; snapshot %.100s has a "
		              "newer version", title, shown);
		(void)err_because(e, ERR_CAUSE_ABSENT, title);
		return err_fallback(e, "to use that snapshot, give its name as "
		                    "the first argument; for the older "
		                    "version, add --revision %" PRIu64,
		                    m->d.view.revision);
	}
	return 0;
}

int accident_check_snapshots(struct accident *a, struct deleted_objects *m,
                             struct err *e)
{
	const struct catalog *all = a->log.backups->set->points.snapshots;
	const uint64_t after = a->burst.last > m->d.view.revision
	                       ? a->burst.last : m->d.view.revision;

	for (size_t i = all->count; i-- > 0; ) {
		const struct catalog_entry *en = &all->entries[i];

		if (backups_is_current(a->log.backups, en) &&
		    en->revision > after && en->revision < a->log.newest &&
		    is_unlogged(&a->log, en->revision) &&
		    check_snapshot(a, m, en->name, e) < 0)
			return -1;
	}
	return 0;
}

int accident_check_live(const struct accident *a, struct deleted_objects *m,
                        struct err *e)
{
	char title[ESCAPE_MAX];

	if (a->log.backups == NULL || !find_outdated(m, &m->now.d.view, title))
		return 0;
	(void)err_set(e, ERR_REFUSED, "%.150s was recreated, and deleted again "
	              "after the newest backup; nothing was changed", title);
	(void)err_because(e, ERR_CAUSE_ABSENT, title);
	return err_fallback(e, "for its newer version, give 'latest' as the "
	                    "first argument; for the older one, use --revision "
	                    "%" PRIu64, m->d.view.revision);
}

void accident_close(struct accident *a)
{
	last_versions_close(&a->versions);
	deletion_log_close(&a->log);
}
