/* terminating.c - wait until the deletion of the selected objects has
 * finished. */
#include "restore/apply/terminating.h"

#include "restore/deletions/dependents.h"
#include "restore/objects/controller_owned.h"
#include "restore/recreate/volume_snapshots.h"
#include "restore/recreate/volumes.h"
#include "util/base/interrupt.h"
#include "util/base/wait.h"
#include "util/formats/json_lookup.h"

/* Set *out if the object is restored. A volume that is at risk of being deleted
 * with its claim is added to `hints`. */
static int is_restored(struct deleted_objects *m, struct document *one,
                       struct undelete_hints *hints, bool *out, struct err *e)
{
	struct volumes_plan volume = { .omit = false };
	struct buf notes = BUF_INIT(BUF_MAX_TEXT);      /* the plan has them */
	enum volume_snapshots_action snapshot;
	enum controller_owned owned;
	bool new_disk;
	const int rc = volume_snapshots_adapt(m, one, &snapshot, &notes, e);

	buf_close(&notes);
	*out = snapshot == VOLUME_SNAPSHOTS_IMPORT;
	if (rc < 0 || snapshot != VOLUME_SNAPSHOTS_NONE)
		return rc;
	if (controller_owned_look(m, one, &owned, e) < 0)
		return -1;
	if (strcmp(one->names.resource, "persistentvolumeclaims") == 0 &&
	    volumes_plan_claim(m, one, hints, &new_disk, e) < 0)
		return -1;
	if (strcmp(one->names.resource, "persistentvolumes") == 0 &&
	    volumes_plan_volume(m, one, hints, &volume, e) < 0)
		return -1;
	*out = owned == CONTROLLER_OWNED_NOT && !volume.omit;
	return 0;
}

/* If the snapshot's i-th object has to wait, add the path to wait for. */
static int add_blocker(struct live_cluster *c, size_t i, struct tally *paths,
                       struct undelete_hints *hints, struct err *e)
{
	AUTO(object_export_free) struct document one = DOCUMENT_INIT;
	struct err unused = ERR_INIT;
	char path[LIVE_CLUSTER_PATH];
	enum live_objects_state state;
	struct resource_key n;
	bool restored = false;
	struct record r;

	(void)deleted_objects_get(c->m, i, &r, &n);
	state = live_objects_look(&c->m->now, &r, &n);
	if (state == LIVE_OBJECTS_NO)
		return 0;
	/* The same errors are reported when the plan is made. */
	if (object_export_read(c->m->reader, &r, &one, &unused) == 0)
		(void)!is_restored(c->m, &one, hints, &restored, &unused);
	if (!restored)
		return 0;
	if (state == LIVE_OBJECTS_SPACE_TERMINATING)
		live_cluster_path("v1", "namespaces", "", n.space, path);
	else
		live_cluster_path_of(c, &r, &n, path);
	return tally_add(paths, path, 0, e);
}

/* ---- live objects that are deleted together with a blocker ---- */

enum { OWNER_DEPTH = 6 };               /* references can form a cycle */

struct cascade {
	struct live_cluster *c;
	const struct tally *blockers;   /* paths */
	struct undelete_hints *hints;
};

static int find_owner(const struct cascade *x, const struct json *object,
                      unsigned depth, struct err *e);

/* Returns 1 if the owner that `ref` names is a blocker, or depends on one
 * through at most `depth` further owners. */
static int follow_owner(const struct cascade *x, const struct json *ref,
                        unsigned depth, struct err *e)
{
	struct deleted_objects *m = x->c->m;
	AUTO(object_export_free) struct document owner = DOCUMENT_INIT;
	char path[LIVE_CLUSTER_PATH];
	size_t at;

	if (deleted_objects_find_uid(m, json_text_at(ref, "uid"), &at, e) < 0)
		return -1;
	if (at == m->d.view.count)
		return 0;
	(void)deleted_objects_get(m, at, &owner.at, &owner.names);
	live_cluster_path_of(x->c, &owner.at, &owner.names, path);
	if (tally_find(x->blockers, path) != NULL)
		return 1;
	if (depth == 0)
		return 0;
	if (deleted_objects_read(m, at, &owner, e) < 0)
		return -1;
	return find_owner(x, owner.json, depth - 1, e);
}

/* Like follow_owner(), for all owners of the object. */
static int find_owner(const struct cascade *x, const struct json *object,
                      unsigned depth, struct err *e)
{
	const struct json *all = json_find(object, "metadata.ownerReferences");
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < json_count(all); i++)
		rc = follow_owner(x, json_item(all, i), depth, e);
	return rc;
}

static int advise_detaching(const struct cascade *x, const struct document *one,
                            struct err *e)
{
	AUTO_JSON struct json *live = NULL;
	int rc = live_objects_read(&x->c->m->now, &one->at, &live, e);
	const struct json *all = json_find(live, "metadata.ownerReferences");

	for (size_t i = json_count(all); rc >= 0 && i-- > 0; ) {
		const struct json *ref = json_item(all, i);

		rc = follow_owner(x, ref, 0, e);
		if (rc > 0)
			undelete_hints_detach(x->hints, &one->names, i,
			                      json_text_at(ref, "uid"));
	}
	return rc < 0 ? -1 : 0;
}

static int advise_keeping(const struct cascade *x, const struct document *one,
                          struct err *e)
{
	const bool is_claim = strcmp(one->names.resource,
	                             "persistentvolumeclaims") == 0;
	char space[LIVE_CLUSTER_PATH];
	bool unused;
	int rc = 1;

	live_cluster_path("v1", "namespaces", "", one->names.space, space);
	if (tally_find(x->blockers, space) == NULL)
		rc = find_owner(x, one->json, is_claim ? OWNER_DEPTH : 0, e);
	if (rc <= 0)
		return rc;
	if (advise_detaching(x, one, e) < 0)
		return -1;
	return is_claim ? volumes_plan_claim(x->c->m, one, x->hints, &unused, e)
	                : 0;
}

/* add_blocker() has covered the objects that are restored. */
static void find_dependents(const struct cascade *x)
{
	struct deleted_objects *m = x->c->m;
	struct err why = ERR_INIT;
	size_t unknown = 0;

	for (size_t i = 0; i < m->d.view.count; i++) {
		AUTO(object_export_free) struct document one = DOCUMENT_INIT;

		if ((m->ranks[i] != DELETED_OBJECTS_NOT &&
		     (m->marks == NULL ||
		      m->marks[i] != DELETED_OBJECTS_MARK_EXCLUDED)) ||
		    !deleted_objects_get(m, i, &one.at, &one.names) ||
		    deleted_objects_is_generated(&one.names) ||
		    deleted_objects_is_foreign(m, &one.at, &one.names))
			continue;
		unknown += deleted_objects_read(m, i, &one, &why) < 0 ||
		           advise_keeping(x, &one, &why) < 0;
	}
	if (unknown > 0)
		(void)fprintf(stderr, "warning: cannot check whether %zu "
		              "objects depend on a Terminating one: %s\n",
		              unknown, SHOWN_LINES(ERR_TEXT(&why)));
}

/* ---- waiting ---- */

static int find_blockers(struct live_cluster *c, struct tally *paths,
                         struct err *e)
{
	struct deleted_objects *m = c->m;
	AUTO(undelete_hints_close) struct undelete_hints hints = {};

	undelete_hints_init(&hints);
	if (deleted_objects_choose(m, e) < 0 || dependents_add(m, e) < 0)
		return -1;
	for (size_t i = 0; i < m->d.view.count; i++)
		if (m->ranks[i] < DELETED_OBJECTS_RANKS &&
		    add_blocker(c, i, paths, &hints, e) < 0)
			return -1;
	if (paths->count > 0)
		find_dependents(&(struct cascade){ c, paths, &hints });
	if (live_cluster_check(c, e) < 0)
		return -1;
	/* These warnings cannot wait; the others follow with the plan. */
	for (size_t i = 0; i < UNDELETE_HINTS_LISTS; i++)
		if (i != UNDELETE_HINTS_RETENTION && i != UNDELETE_HINTS_DETACH)
			buf_clear(&hints.lists[i]);
	return paths->count > 0 ? undelete_hints_print(&hints, m, e) : 0;
}

/* A Namespace reports what blocks its deletion, such as an APIService that does
 * not respond. */
static void describe_delay(const struct json *object, char out[ESCAPE_MAX])
{
	const struct json *cause = json_lookup_item(
		json_find(object, "status.conditions"), "status", "True");

	(void)escape_name(json_is_text(object, "kind", "Namespace")
	                  ? json_text_at(cause, "message") : "", out);
	if (json_find(object, "metadata.deletionTimestamp") == NULL)
		(void)escape_name("its owner is gone, so the garbage collector "
		                  "deletes it; to keep it, remove its "
		                  "ownerReferences", out);
}

/* Set `title` to "Namespace shop" if the object is Terminating, or else to "".
 * One that has already been recreated is not. */
static int poll_object(struct live_cluster *c, const char *path,
                       char title[ESCAPE_MAX], char cause[ESCAPE_MAX],
                       struct err *e)
{
	AUTO_JSON struct json *now = NULL;
	char text[400];

	if (live_cluster_get(c, path, &now, e) < 0)
		return -1;
	(void)snprintf(text, sizeof(text), "%.60s %.300s",
	               json_text_at(now, "kind"),
	               json_text_at(now, "metadata.name"));
	(void)escape_name(live_cluster_is_ending(c, now) ? text : "", title);
	describe_delay(now, cause);
	return interrupt_check(e);
}

static int wait_for(struct live_cluster *c, const char *path, struct wait *w,
                    struct err *e)
{
	char title[ESCAPE_MAX], cause[ESCAPE_MAX], last[ESCAPE_MAX] = "";

	for (bool first = true; ; first = false) {
		if (poll_object(c, path, title, cause, e) < 0)
			return -1;
		if (title[0] == '\0')
			return 0;
		if (first)
			(void)fprintf(stderr, "waiting for %s to finish "
			              "terminating\n", title);
		if (cause[0] != '\0' && strcmp(cause, last) != 0)
			(void)fprintf(stderr, "  %s\n", cause);
		(void)memcpy(last, cause, sizeof(last));
		if (!wait_more(w))
			break;
	}
	(void)err_set(e, ERR_REMOTE, "%.200s is still Terminating; nothing was "
	              "changed", title);
	return err_hint(e, "'kubectl describe' shows the finalizers that block "
	                "its deletion. Removing them deletes all that it owns, "
	                "including disks, so first run any commands above, and "
	                "look for dependents that are newer than the backup");
}

int terminating_wait(struct live_cluster *c, struct err *e)
{
	struct wait w = wait_begin(WAIT_TERMINATING);

	/* Volumes and other objects may change during the wait, so choose
	 * again afterwards. */
	for (;;) {
		AUTO(tally_clear) struct tally paths = TALLY_INIT;

		live_cluster_forget(c);
		if (find_blockers(c, &paths, e) < 0)
			return -1;
		if (paths.count == 0)
			return 0;
		for (size_t i = 0; i < paths.count; i++)
			if (wait_for(c, paths.list[i].name, &w, e) < 0)
				return -1;
	}
}
