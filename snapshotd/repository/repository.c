/* repository.c - list and save snapshots in the snapshot directory. */
#include "snapshotd/repository/repository.h"

#include <err.h>
#include <fnmatch.h>

#include "backup/catalog/consistency_pending.h"
#include "backup/source/location.h"
#include "backup/store/local_store.h"
#include "backup/store/store_recent.h"
#include "snapshotd/conf/destinations.h"
#include "snapshotd/repository/node_backup.h"
#include "snapshotd/repository/timeline_stamp.h"
#include "util/base/clock.h"
#include "util/base/wait.h"

enum { RKE_ACTIVE_S = 2 * 86400 };      /* RKE's default is two snapshots a
                                         * day */

enum { REPORT_MS = 1000, ORPHAN_S = 86400 };

int repository_missing(const char *dir, struct err *e)
{
	(void)err_set(e, ERR_MISSING, "snapshot directory '%s' does not exist",
	              dir);
	if (strcmp(dir, LOCATION_DIR) == 0)
		return err_hint(e, "run this command on an etcd host; to keep "
		                "snapshots on this machine, create the "
		                "directory, or choose another one with --dir");
	return err_hint(e, "create it, or choose another one with --dir");
}

int repository_lock(struct lock *l, const char *dir, const char *name,
                    struct err *e)
{
	if (access(dir, F_OK) < 0 && errno == ENOENT)
		return repository_missing(dir, e);
	return lock_take(l, dir, name, e);
}

bool repository_has_daemon(const char *dir)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/." REPOSITORY_DAEMON ".lock",
	               dir);
	return lock_is_held(path);
}

static int open_dir(const struct settings *s, struct store **store,
                    struct err *e)
{
	if (local_store_open(store, s->dir, e) == 0)
		return 0;
	return e->kind == ERR_MISSING ? repository_missing(s->dir, e) : -1;
}

int repository_open(struct repository *r, const struct settings *s,
                    struct err *e)
{
	struct destination p;

	if (s->dest == NULL && open_dir(s, &r->store, e) < 0)
		return -1;
	if (s->dest != NULL &&
	    (destinations_find(s, s->dest, &p, e) < 0 ||
	     destination_open(&r->store, &p, NULL, &settings_stop, e) < 0))
		return -1;
	if (r->is_recent)
		store_recent_limit(r->store, s->changes_ms / 1000);
	if (catalog_read(&r->list, r->store, e) == 0)
		return 0;
	store_close(r->store);
	r->store = NULL;
	return -1;
}

/* An operator's workstation has no snapshot directory. */
int repository_read_local(struct repository *r, const struct settings *s,
                          struct err *e)
{
	AUTO_STORE struct store *dir = NULL;

	if (s->dest == NULL)
		return 0;
	r->local = &r->originals;
	if (local_store_open(&dir, s->dir, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	return catalog_read(&r->originals, dir, e);
}

void repository_close(struct repository *r)
{
	catalog_clear(&r->originals);
	catalog_clear(&r->list);
	store_close(r->store);
	lock_drop(&r->lock);
	*r = (struct repository)REPOSITORY_INIT;
}

const char *repository_name(const struct settings *s)
{
	return s->dest != NULL ? s->dest : s->dir;
}

/* Describe for take_snapshot() the newest snapshot that Lifeboat took and that
 * is neither damaged nor diverged. */
static void describe_previous(const struct catalog *list,
                              struct take_previous *out)
{
	const struct catalog_entry *en =
		catalog_newest(list, CATALOG_USABLE, NULL);

	*out = (struct take_previous){};
	if (en == NULL)
		return;
	out->cluster_id = en->cluster_id;
	out->revision = en->revision;
	out->file_bytes = en->size;
	out->image_bytes = en->image_bytes;
}

/* Detect a verification record whose snapshot was deleted. A recent one may
 * have been copied here just before its snapshot. */
static bool is_orphan(const struct catalog *list,
                      const struct catalog_entry *en,
                      char snapshot[STORE_NAME_MAX + 1])
{
	const struct catalog_entry *file;

	if (!store_is_sidecar(en->name, snapshot) ||
	    clock_wall_ns() / CLOCK_NS - en->mtime < ORPHAN_S)
		return false;
	file = catalog_find(list, snapshot);
	return file == NULL || strcmp(file->name, snapshot) != 0;
}

/* The save lock covers only the temporary files of a snapshot and of its rows.
 * Another process may still be writing any other recent one. */
static bool is_abandoned(const struct catalog_entry *en)
{
	const char *name = en->name;

	if (en->kind != CATALOG_LEFTOVER)
		return false;
	return fnmatch(".lifeboat-+([0-9]).part", name, FNM_EXTMATCH) == 0 ||
	       fnmatch("..*.rows.part", name, 0) == 0 ||
	       clock_wall_ns() / CLOCK_NS - en->mtime >= ORPHAN_S;
}

/* The caller holds the save lock.  A temporary file is not yet a backup. */
static int clear_leftovers(struct store *store, const struct catalog *list,
                           struct err *e)
{
	char snapshot[STORE_NAME_MAX + 1];

	for (size_t i = 0; i < list->count; i++) {
		const struct catalog_entry *en = &list->entries[i];

		if (is_abandoned(en) && store_remove(store, en->name, e) < 0 &&
		    e->kind != ERR_MISSING)
			return -1;
		if (is_orphan(list, en, snapshot) &&
		    store_set_sidecar(store, snapshot, NULL, e) < 0)
			return -1;
	}
	return 0;
}

/* RKE's snapshot container deletes old files whose names begin with a
 * timestamp, including ours. */
static void warn_about_rke(const struct catalog *list, struct manifest *m)
{
	int64_t now = clock_wall_ns() / CLOCK_NS;

	for (size_t i = list->count; i-- > 0; ) {
		const struct catalog_entry *en = &list->entries[i];

		if (en->kind != CATALOG_RKE_ZIP || en->ours ||
		    now - en->taken > RKE_ACTIVE_S)
			continue;
		manifest_warn(m, "RKE still takes snapshots in this directory "
		              "('%s'), and also deletes Lifeboat's old ones; "
		              "stop its container etcd-rolling-snapshots",
		              en->name);
		return;
	}
}

/* The daemon and manual runs share the directory. A run may still hold the lock
 * when its snapshot is already listed. */
static int wait_for_lock(struct lock *l, const struct settings *s, bool report,
                         struct err *e)
{
	struct wait w = wait_begin(WAIT_SAVE_LOCK);
	struct wait silent = wait_begin_ms(REPORT_MS);

	while (lock_take(l, s->dir, REPOSITORY_SAVE, e) < 0) {
		if (e->kind != ERR_BUSY || settings_stop != 0 || !wait_more(&w))
			return -1;
		if (report && wait_left(&silent) == 0) {
			report = false;
			warnx("waiting: %s", ERR_TEXT(e));
		}
	}
	return 0;
}

struct history {
	const struct settings *s;
	const struct repository *repo;
	uint64_t cluster_id;
	struct timeline_stamp stamp;
};

/* Mark all existing snapshots of the cluster as taken before the restore. This
 * runs for the first snapshot after a restore, and the save lock serialises
 * hosts that share the directory, so every listed snapshot is older. Timestamps
 * cannot decide this, because clocks differ. */
static void note_restored(void *arg, struct manifest *m)
{
	const struct history *b = arg;
	AUTO(lock_drop) struct lock lock = LOCK_INIT;
	struct err e = ERR_INIT;
	int rc = sidecar_lock(&lock, b->s->dir, &settings_stop, &e);

	for (size_t i = 0; rc == 0 && i < b->repo->list.count; i++) {
		const struct catalog_entry *en = &b->repo->list.entries[i];

		if (en->cluster_id != b->cluster_id || en->restored)
			continue;
		consistency_pending_remove(b->s->dir, en->name);
		rc = sidecar_restored(b->repo->store, en->name, &e);
		if (rc < 0 && e.kind == ERR_MISSING)
			rc = 0;
	}
	if (rc < 0)
		manifest_warn(m, "retention will count snapshots from before "
		              "the restore together with new ones: %s",
		              ERR_TEXT(&e));
}

/* Give the snapshot its timeline. If that is a new one, mark the earlier
 * snapshots here: a restored etcd may already have passed its old revision, so
 * the revision check before the snapshot can miss the restore. */
static int stamp(void *arg, const struct take_facts *f, struct manifest *m,
                 struct err *e)
{
	struct history *b = arg;
	const struct catalog_entry *previous =
		catalog_newest(&b->repo->list, CATALOG_USABLE, NULL);

	if (timeline_stamp_apply(&b->stamp, f, m, e) < 0)
		return -1;
	if (previous != NULL && previous->cluster_id == m->cluster_id &&
	    timeline_precedes(previous->timeline, m->timeline))
		note_restored(b, m);
	return 0;
}

int repository_save(const struct settings *s, const struct take_options *how,
                    struct take_result *out, struct err *e)
{
	AUTO(repository_close) struct repository repo = REPOSITORY_INIT;
	struct history history = {
		.s = s, .repo = &repo,
		.stamp = { .dir = s->dir, .snapshots = &repo.list,
		           .accept_reset = how->accept_reset },
	};
	AUTO(memtar_clear) struct memtar node_files = MEMTAR_INIT;
	struct take_options o = *how;

	/* Open the directory first, for a clear error if it is missing. List it
	 * under the lock, because another run may just be finishing. */
	if (open_dir(s, &repo.store, e) < 0 ||
	    wait_for_lock(&repo.lock, s, o.progress != NULL, e) < 0 ||
	    catalog_read(&repo.list, repo.store, e) < 0)
		return -1;
	describe_previous(&repo.list, &o.previous);
	history.cluster_id = o.previous.cluster_id;
	o.restored = note_restored;
	o.stamp = stamp;
	o.history_arg = &history;
	o.timeline_revision = timeline_stamp_prepare(&history.stamp,
	                                             repo.store);
	if (o.format == TAKE_RKE_ZIP)
		warn_about_rke(&repo.list, &out->manifest);
	consistency_pending_clear(s->dir, &repo.list);
	o.node_files = &node_files.tar;
	if (clear_leftovers(repo.store, &repo.list, e) < 0 ||
	    node_backup_collect(s, &node_files, &out->manifest, e) < 0)
		return -1;
	return take_snapshot(&o, out, e);
}

int repository_record(const struct settings *s, struct store *store,
                      const char *name, const struct sidecar_finding *f,
                      struct err *e)
{
	AUTO(lock_drop) struct lock lock = LOCK_INIT;

	/* Remote destinations have no locks. */
	if (!store->remote && s->dest == NULL &&
	    sidecar_lock(&lock, s->dir, &settings_stop, e) < 0)
		return -1;
	return f != NULL ? sidecar_add(store, name, f, e)
	       : sidecar_clear_damage(store, name, e);
}
