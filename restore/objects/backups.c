/* backups.c - open the recoverable states of one location. */
#include "restore/objects/backups.h"

#include "backup/catalog/lineage.h"
#include "backup/catalog/timeline_select.h"
#include "backup/changelog/recovery_faults.h"
#include "backup/changelog/recovery_unusable.h"
#include "backup/datadir/database_open.h"
#include "restore/conf/print_notice.h"

static bool has_base(const struct backups *b, int64_t at_ms, uint64_t revision)
{
	const struct catalog *all = &b->set->snapshots;

	for (size_t i = 0; i < all->count; i++)
		if (backups_is_current(b, &all->entries[i]) &&
		    backup_set_is_base(&all->entries[i], at_ms, revision))
			return true;
	return false;
}

int backups_list(struct backups *b, struct err *e)
{
	const struct timeline_select_request r = { .name = b->timeline_name };
	struct backup_set *s = b->set;
	int rc;

	do {
		if (backup_set_index(s, b->identity, e) < 0)
			return -1;
		rc = timeline_select(&s->points.timelines, &r, &b->timeline, e);
	} while ((rc < 0 || !has_base(b, 0, 0)) &&
	         backup_set_deepen(s, rc < 0 ? e : NULL));
	s->is_held = true;
	return rc;
}

int backups_extend(struct backups *b, int64_t at_ms, uint64_t revision,
                   struct err *e)
{
	if (!backup_set_is_partial(b->set) || has_base(b, at_ms, revision))
		return 0;
	if (!b->set->announces)
		print_notice("searching older backups");
	b->set->is_held = false;
	(void)backup_set_deepen(b->set, NULL);
	return backups_list(b, e) < 0 ? -1 : 1;
}

int backups_reach(struct backups *b, int64_t at_ms, uint64_t revision,
                  struct err *e)
{
	int rc = 1;

	while (rc > 0)
		rc = backups_extend(b, at_ms, revision, e);
	return rc;
}

int backups_open_newest(struct backups *b, struct database *d, struct err *e)
{
	if (backups_open(b, NULL, 0, d, e) < 0)
		return -1;
	b->set->announces = false;      /* the search reports its own steps */
	return backups_list(b, e);
}

/* Return the timeline that etcd was on at `revision`; 0 is the newest. */
static const struct timelines_one *timeline_at(const struct backups *b,
                                               uint64_t revision)
{
	const struct timelines_one *one = b->timeline;

	while (one != NULL && revision != 0 &&
	       revision <= lineage_shared_until(one->parent, b->timeline) &&
	       revision < one->oldest->last && one->parent->newest != NULL)
		one = one->parent;
	return one;
}

int backups_open(struct backups *b, const char *name, uint64_t revision,
                 struct database *d, struct err *e)
{
	const struct backup_ref ref = backup_ref_in(b->set, name);
	const struct keyspace_options o = {
		.revision = revision, .filter = b->filter,
	};
	const struct catalog_entry *en;

	database_close(d);
	d->in.identity = b->identity;
	d->in.target.revision = revision;
	d->in.target.hides_revision = true;
	d->lends = d == b->newest;
	d->lender = d->lends ? NULL : b->newest;
	/* A restore makes etcd use revisions a second time. */
	if (name == NULL && b->timeline != NULL &&
	    b->set->points.timelines.count > 1)
		d->in.target.timeline = timeline_at(b, revision)->newest->name;
	if (database_open(d, &ref, &o, print_notice, e) == 0) {
		if (database_check(d, e) < 0)
			return -1;
		return etcd_prefix_restrict(b->prefix, &d->view, e);
	}
	/* The search chose this snapshot, so any way to its data will do. */
	en = name != NULL ? catalog_find(&b->set->snapshots, name) : NULL;
	if (en == NULL || !en->excluded || b->timeline == NULL)
		return -1;
	return backups_open(b, NULL, revision != 0 ? revision : en->revision, d,
	                    e);
}

bool backups_is_current(const struct backups *b, const struct catalog_entry *en)
{
	const size_t i = (size_t)(en - b->set->points.snapshots->entries);
	const struct timelines_one *one =
		b->set->points.timelines.items[i].timeline;

	if (b->timeline == NULL)
		return catalog_is_snapshot(en);
	return catalog_is_usable(en) && one != NULL &&
	       en->revision <= lineage_shared_until(one, b->timeline);
}

/* ---- the change log ---- */

/* Return the last revision of the chain that is part of the history, or 0. */
static uint64_t last_of(const struct backups *b,
                        const struct changelog_index_chain *c)
{
	uint64_t until = 0;

	if (b->timeline != NULL)
		until = lineage_shared_until(
			recovery_points_timeline(&b->set->points, c),
			b->timeline);
	return c->last < until ? c->last : until;
}

/* Return the oldest revision that the chain recovers, or UINT64_MAX. */
static uint64_t base_of(const struct backups *b,
                        const struct changelog_index_chain *c)
{
	const struct recovery_points *m = &b->set->points;
	uint64_t earliest = UINT64_MAX;

	for (size_t i = 0; i < m->snapshots->count; i++) {
		const struct catalog_entry *en = &m->snapshots->entries[i];

		if (en->revision < earliest &&
		    recovery_points_is_base(m, en, c))
			earliest = en->revision;
	}
	return earliest <= last_of(b, c) ? earliest : UINT64_MAX;
}

static size_t file_with(const struct changelog_index *l,
                        const struct changelog_index_chain *c,
                        uint64_t revision)
{
	size_t k = c->first;

	while (k + 1 < c->first + c->count &&
	       l->files[k + 1].head.after < revision)
		k++;
	return k;
}

int backups_find_file(struct backups *b, uint64_t revision,
                      struct changelog_reader_input *out, struct err *e)
{
	const struct recovery_unusable_range range = {
		revision - 1, revision, 0, INT64_MAX,
	};
	struct recovery_points *m = &b->set->points;
	struct changelog_index *l = &m->changes;

	for (size_t i = 0; i < l->count; ) {
		const struct changelog_index_chain *c = &l->chains[i++];
		size_t k;
		int rc;

		if (revision <= c->after || revision > last_of(b, c))
			continue;
		rc = recovery_faults_check_log(m, c, range.after, revision,
		                               true, e);
		if (rc < 0)
			return -1;
		/* Damage splits a chain and renumbers all of them. */
		if (rc == RECOVERY_FAULTS_AGAIN) {
			recovery_faults_report(m, print_notice, NULL);
			i = 0;
			continue;
		}
		k = file_with(l, c, revision);
		return changelog_index_input(l, k, out, e) < 0 ? -1 : 1;
	}
	return recovery_unusable_check_range(m, timeline_at(b, revision),
	                                     range, e);
}

uint64_t backups_next_fork(const struct backups *b, uint64_t revision)
{
	const struct timelines_one *one = b->timeline;

	while (one != NULL &&
	       revision <= lineage_shared_until(one->parent, b->timeline))
		one = one->parent;
	return lineage_shared_until(one, b->timeline);
}

void backups_warn_of_fork(const struct backups *b, uint64_t revision)
{
	const struct timelines_one *one = timeline_at(b, revision);
	const uint64_t fork = lineage_shared_until(one, b->timeline);

	if (one != NULL && one->last > fork)
		notice_send(print_notice, "warning: a restore discarded the "
		            "changes after revision %" PRIu64 ", which may "
		            "include newer versions; --timeline %s selects "
		            "them", fork, SHOWN_TIMELINE(one->id));
}

/* A fork can lie within a file.  Its time is then at least the file's start. */
static int64_t end_ms(const struct changelog_index *l,
                      const struct changelog_index_chain *c, uint64_t last)
{
	return last == c->last ? c->until_ms
	                       : l->files[file_with(l, c, last)].head.time_ms;
}

struct backups_log_end backups_previous_log(const struct backups *b,
                                            uint64_t revision)
{
	const struct changelog_index *l = &b->set->points.changes;
	struct backups_log_end best = { .last = 0 };

	for (size_t i = 0; i < l->count; i++) {
		const struct changelog_index_chain *c = &l->chains[i];
		const uint64_t last = last_of(b, c);

		if (last < revision && last > best.last &&
		    base_of(b, c) != UINT64_MAX)
			best = (struct backups_log_end){
				last, end_ms(l, c, last), c->until_ms,
			};
	}
	return best;
}

uint64_t backups_earliest(const struct backups *b, uint64_t revision)
{
	const struct changelog_index *l = &b->set->points.changes;
	uint64_t earliest = UINT64_MAX;

	for (size_t i = 0; i < l->count; i++) {
		const struct changelog_index_chain *c = &l->chains[i];

		if (revision >= c->after && revision <= last_of(b, c) &&
		    base_of(b, c) < earliest)
			earliest = base_of(b, c);
	}
	return earliest;
}

/* ---- the states around a gap ---- */

struct backups_state backups_snapshot_before(const struct backups *b,
                                             uint64_t revision)
{
	const struct catalog *all = b->set->points.snapshots;
	struct backups_state best = { .name = NULL };

	for (size_t i = 0; i < all->count; i++) {
		const struct catalog_entry *en = &all->entries[i];

		if (en->revision < revision && en->revision > best.revision &&
		    backups_is_current(b, en))
			best = (struct backups_state){
				en->name, en->revision, en->taken * 1000,
			};
	}
	return best;
}

struct backups_state backups_state_before(const struct backups *b,
                                          uint64_t revision)
{
	const struct backups_state s = backups_snapshot_before(b, revision);
	const struct backups_log_end end = backups_previous_log(b, revision);

	if (s.revision > end.last)
		return s;
	return (struct backups_state){ NULL, end.last, end.until_ms };
}

int backups_open_state(struct backups *b, struct backups_state s,
                       struct database *d, struct err *e)
{
	return backups_open(b, s.name, s.name != NULL ? 0 : s.revision, d, e);
}
