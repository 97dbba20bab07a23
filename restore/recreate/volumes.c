/* volumes.c - decide how undelete handles PersistentVolumes and their disks. */
#include "restore/recreate/volumes.h"

static bool deletes_disk(const struct json *volume)
{
	return json_is_text(volume, "spec.persistentVolumeReclaimPolicy",
	                    "Delete") &&
	       json_find(volume, "spec.claimRef") != NULL;
}

/* Absence only means deletion in a later state of the same cluster.  The UID of
 * kube-system identifies a cluster, because it cannot be deleted. */
static int is_later_state(struct deleted_objects *m,
                          const struct document *volume, bool *out,
                          struct err *e)
{
	const size_t at = deleted_objects_find(m, &volume->at,
	                                       "namespaces/kube-system");
	struct live_objects_details now;
	struct object_meta then;
	struct record r;

	*out = !deleted_objects_is_reversed(m);
	if (!*out || at == m->d.view.count)
		return 0;
	keyspace_get(&m->d.view, at, &r);
	if (live_objects_describe(&m->now, &r, &now, e) < 0 ||
	    object_export_meta(m->reader, &r, &then, e) < 0)
		return -1;
	*out = now.state == LIVE_OBJECTS_YES && strcmp(now.uid, then.uid) == 0;
	return 0;
}

/* The current state of a volume and of the claim that it was bound to. */
struct binding {
	struct live_objects_details volume, claim;
	bool in_use;                    /* the claim exists and names it */
	bool disk_deleted;
};

static int read_binding(struct deleted_objects *m,
                        const struct document *volume, struct binding *b,
                        struct err *e)
{
	const size_t at = deleted_objects_find(
		m, &volume->at, "persistentvolumeclaims/%s/%s",
		json_text_at(volume->json, "spec.claimRef.namespace"),
		json_text_at(volume->json, "spec.claimRef.name"));
	struct record claim = volume->at;

	/* A claim that the snapshot lacks counts as absent. */
	*b = (struct binding){ .claim.state = LIVE_OBJECTS_NO };
	if (live_objects_describe(&m->now, &volume->at, &b->volume, e) < 0 ||
	    deleted_objects_describe(m, at, &b->claim, e) < 0)
		return -1;
	b->in_use = strcmp(b->claim.bound_to, volume->names.name) == 0;
	if (at < m->d.view.count)
		keyspace_get(&m->d.view, at, &claim);
	/* A volume or claim that was requested by name is restored even if its
	 * disk seems to have been deleted. */
	if (!m->compared || deleted_objects_is_named(m, &volume->at) ||
	    deleted_objects_is_named(m, &claim) ||
	    !deletes_disk(volume->json) || b->volume.state != LIVE_OBJECTS_NO ||
	    b->in_use || live_objects_is_unknown(b->claim.state))
		return 0;
	return is_later_state(m, volume, &b->disk_deleted, e);
}

/* Will the disk be deleted with the claim, unless the operator steps in? */
static bool is_at_risk(const struct deleted_objects *m,
                       const struct document *volume, const struct binding *b)
{
	if (!m->compared || live_objects_is_unknown(b->volume.state))
		return deletes_disk(volume->json);
	return b->volume.deletes_disk;
}

int volumes_plan_volume(struct deleted_objects *m,
                        const struct document *volume, struct undelete_hints *t,
                        struct volumes_plan *out, struct err *e)
{
	const char *name = volume->names.name;
	struct binding b;
	bool alive;

	if (read_binding(m, volume, &b, e) < 0)
		return -1;
	*out = (struct volumes_plan){ .omit = b.disk_deleted };
	if (out->omit) {
		undelete_hints_deleted_disk(
			t, name,
			json_text_at(volume->json, "spec.claimRef.namespace"),
			json_text_at(volume->json, "spec.claimRef.name"));
		return 0;
	}
	if (is_at_risk(m, volume, &b))
		undelete_hints_volume(t, UNDELETE_HINTS_RETENTION, name);
	alive = b.in_use && b.claim.state == LIVE_OBJECTS_YES;
	if (alive && b.volume.state == LIVE_OBJECTS_TERMINATING) {
		undelete_hints_volume(t, UNDELETE_HINTS_IN_USE, name);
		out->omit = true;
		return 0;
	}
	out->keep_claim_uid = alive && json_is_text(
		volume->json, "spec.claimRef.uid", b.claim.uid);
	out->retain = deletes_disk(volume->json);
	if (out->retain)
		undelete_hints_volume(t, UNDELETE_HINTS_RESET_POLICY, name);
	return 0;
}

bool volumes_is_taken(const struct live_objects_details *volume,
                      const struct resource_key *claim)
{
	const char *holder = volume->bound_to;
	char own[sizeof(*claim)];

	(void)snprintf(own, sizeof(own), "%s/%s", claim->space, claim->name);
	return holder[0] != '\0' && strcmp(holder, own) != 0;
}

/* The volume is not in the manifest: it exists, or may exist. */
static void plan_rebind(const struct deleted_objects *m,
                        const struct document *claim,
                        const struct document *volume, const struct binding *b,
                        struct undelete_hints *t)
{
	const char *name = volume->names.name;

	if (volumes_is_taken(&b->volume, &claim->names)) {
		undelete_hints_volume_taken(t, name, b->volume.bound_to);
		return;
	}
	if (is_at_risk(m, volume, b))
		undelete_hints_volume(t, UNDELETE_HINTS_RETENTION, name);
	undelete_hints_volume(t, UNDELETE_HINTS_REBIND, name);
}

/* The volume is neither restored nor rebound, but its warnings still apply. */
static void plan_excluded(const struct deleted_objects *m,
                          const struct document *claim,
                          const struct document *volume,
                          const struct binding *b, struct undelete_hints *t)
{
	const char *name = volume->names.name;

	if (b->disk_deleted) {
		undelete_hints_deleted_disk(t, name, claim->names.space,
		                            claim->names.name);
		return;
	}
	if (!volumes_is_taken(&b->volume, &claim->names) &&
	    is_at_risk(m, volume, b))
		undelete_hints_volume(t, UNDELETE_HINTS_RETENTION, name);
	undelete_hints_volume(t, UNDELETE_HINTS_EXCLUDED, name);
}

int volumes_plan_claim(struct deleted_objects *m, const struct document *claim,
                       struct undelete_hints *t, bool *out_new_disk,
                       struct err *e)
{
	const size_t at = deleted_objects_find_volume(m, claim);
	AUTO(object_export_free) struct document volume = DOCUMENT_INIT;
	struct binding b;

	*out_new_disk = false;
	if (at == m->d.view.count)
		return 0;
	if (deleted_objects_read(m, at, &volume, e) < 0 ||
	    read_binding(m, &volume, &b, e) < 0)
		return err_wrap(e, "cannot check its volume");
	*out_new_disk = b.disk_deleted;
	if (m->ranks[at] == DELETED_OBJECTS_NOT)
		plan_rebind(m, claim, &volume, &b, t);
	else if (m->ranks[at] == DELETED_OBJECTS_EXCLUDED)
		plan_excluded(m, claim, &volume, &b, t);
	else if (!m->compared)
		undelete_hints_volume(t, UNDELETE_HINTS_REBIND,
		                      volume.names.name);
	return 0;
}
