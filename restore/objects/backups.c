/* backups.c - open the recoverable states of one location. */
#include "restore/objects/backups.h"

#include <stdio.h>
#include <string.h>

#include "backup/catalog/timeline_select.h"
#include "backup/source/locator.h"
#include "restore/conf/print_notice.h"
#include "util/base/str.h"

/* The caller reports the revision that it finally selects. */
static void print_unless_revision(const char *line)
{
	if (!str_has_prefix(line, "revision "))
		print_notice(line);
}

static int open_state(struct backups *b, const char *path, struct pitr target,
                      struct database *d, struct err *e)
{
	const struct keyspace_options o = {
		.revision = target.revision, .filter = b->filter,
	};

	d->in.identity = b->identity;
	d->in.target = target;
	if (database_open(d, path, &o, print_unless_revision, e) < 0)
		return -1;
	return database_check(d, e);
}

int backups_list(struct backups *b, struct err *e)
{
	const struct timeline_select_request current = { .name = NULL };
	const struct backups_hosts *h = b->hosts;
	char name[STORE_NAME_MAX + 1];

	if (h == NULL &&
	    (locator_open_store(&b->store, b->latest, name, NULL, e) < 0 ||
	     catalog_read(&b->catalog, b->store, e) < 0))
		return -1;
	if (recovery_points_read(&b->points, h != NULL ? h->logs : b->store,
	                         h != NULL ? h->snapshots : &b->catalog,
	                         e) < 0 ||
	    (b->identity != NULL && age_key_read(&b->keys, b->identity, e) < 0))
		return -1;
	b->points.changes.own = &b->keys;
	return timeline_select(&b->points.timelines, &current, &b->timeline, e);
}

int backups_open_newest(struct backups *b, struct database *d, struct err *e)
{
	const struct backups_hosts *h = b->hosts;
	const struct pitr newest = { .at = NULL };
	const char *path = b->latest;

	if (h != NULL &&
	    h->download(h->arg, CATALOG_LATEST, &newest, &path, e) < 0)
		return -1;
	if (open_state(b, path, newest, d, e) < 0)
		return -1;
	return backups_list(b, e);
}

int backups_open(struct backups *b, const char *name, uint64_t revision,
                 struct database *d, struct err *e)
{
	const _Bool latest = strcmp(name, CATALOG_LATEST) == 0;
	const struct backups_hosts *h = b->hosts;
	const struct pitr none = { .at = NULL };
	struct pitr target = { .revision = revision };
	const char *label;

	database_close(d);
	/* A restore makes etcd use revisions a second time. */
	if (latest && b->timeline != NULL && b->points.timelines.count > 1)
		target.timeline = b->timeline->newest->name;
	if (h == NULL) {
		(void)snprintf(b->path, sizeof(b->path), "%.*s%s",
		               (int)(strlen(b->latest) -
		                     strlen(CATALOG_LATEST)), b->latest, name);
		return open_state(b, b->path, target, d, e);
	}
	if (h->download(h->arg, name, latest ? &target : &none, &label, e) < 0)
		return -1;
	return open_state(b, label, latest ? none : target, d, e);
}

_Bool backups_is_current(const struct backups *b,
                         const struct catalog_entry *en)
{
	const size_t i = (size_t)(en - b->points.snapshots->entries);

	if (b->timeline == NULL)
		return catalog_is_snapshot(en);
	return catalog_is_usable(en) &&
	       b->points.timelines.items[i].timeline == b->timeline;
}

void backups_close(struct backups *b)
{
	recovery_points_clear(&b->points);
	catalog_clear(&b->catalog);
	store_close(b->store);
	age_key_clear(&b->keys);
	b->store = NULL;
	b->timeline = NULL;
	if (b->hosts != NULL)
		b->hosts->disconnect(b->hosts->arg);
}
