/* backups.c - open the recoverable states of one location. */
#include "restore/objects/backups.h"

#include "backup/catalog/timeline_select.h"
#include "restore/conf/print_notice.h"
#include "util/base/str.h"

/* The caller reports the revision that it finally selects. */
static void print_unless_revision(const char *line)
{
	if (!str_has_prefix(line, "revision "))
		print_notice(line);
}

int backups_list(struct backups *b, struct err *e)
{
	const struct timeline_select_request current = { .name = NULL };

	if (backup_set_index(b->set, b->identity, e) < 0)
		return -1;
	return timeline_select(&b->set->points.timelines, &current,
	                       &b->timeline, e);
}

int backups_open_newest(struct backups *b, struct database *d, struct err *e)
{
	if (backups_open(b, NULL, 0, d, e) < 0)
		return -1;
	b->set->announces = 0;          /* the search reports its own steps */
	return backups_list(b, e);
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
	/* A restore makes etcd use revisions a second time. */
	if (name == NULL && b->timeline != NULL &&
	    b->set->points.timelines.count > 1)
		d->in.target.timeline = b->timeline->newest->name;
	if (database_open(d, &ref, &o, print_unless_revision, e) == 0)
		return database_check(d, e);
	/* The search chose this snapshot, so any way to its data will do. */
	en = name != NULL ? catalog_find(&b->set->snapshots, name) : NULL;
	if (en == NULL || !en->excluded || b->timeline == NULL)
		return -1;
	return backups_open(b, NULL, revision != 0 ? revision : en->revision, d,
	                    e);
}

_Bool backups_is_current(const struct backups *b,
                         const struct catalog_entry *en)
{
	const size_t i = (size_t)(en - b->set->points.snapshots->entries);

	if (b->timeline == NULL)
		return catalog_is_snapshot(en);
	return catalog_is_usable(en) &&
	       b->set->points.timelines.items[i].timeline == b->timeline;
}
