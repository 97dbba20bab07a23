/* volume_snapshots.c - reconnect deleted VolumeSnapshots to their data. */
#include "restore/recreate/volume_snapshots.h"

#include "util/base/str.h"
#include "util/formats/json_edit.h"

#define GROUP "snapshot.storage.k8s.io"
#define SNAPSHOTS "volumesnapshots." GROUP

static const char *handle_of(const struct json *content)
{
	const char *handle = json_text_at(content, "status.snapshotHandle");

	return handle[0] != '\0'
	       ? handle : json_text_at(content, "spec.source.snapshotHandle");
}

static bool are_bound(const struct document *snapshot,
                      const struct document *content)
{
	return snapshot->json != NULL && content->json != NULL &&
	       json_is_text(content->json, "spec.volumeSnapshotRef.uid",
	                    json_text_at(snapshot->json, "metadata.uid"));
}

/* `out->json` remains NULL unless the storage system has taken the snapshot. */
static int read_content(struct deleted_objects *m,
                        const struct document *snapshot, struct document *out,
                        struct err *e)
{
	const size_t at = deleted_objects_find(
		m, &snapshot->at, GROUP "/volumesnapshotcontents/%s",
		json_text_at(snapshot->json,
		             "status.boundVolumeSnapshotContentName"));

	if (deleted_objects_read(m, at, out, e) < 0)
		return err_wrap(e, "cannot read its VolumeSnapshotContent");
	if (!are_bound(snapshot, out) || handle_of(out->json)[0] == '\0')
		object_export_free(out);
	return 0;
}

static int is_snapshot_selected(struct deleted_objects *m,
                                const struct document *content, bool *out,
                                struct err *e)
{
	const struct json *ref = json_find(content->json,
	                                   "spec.volumeSnapshotRef");
	const size_t at = deleted_objects_find(
		m, &content->at, GROUP "/volumesnapshots/%s/%s",
		json_text_at(ref, "namespace"), json_text_at(ref, "name"));
	AUTO(object_export_free) struct document snapshot = DOCUMENT_INIT;

	if (deleted_objects_read(m, at, &snapshot, e) < 0)
		return -1;
	*out = are_bound(&snapshot, content) &&
	       m->ranks[at] < DELETED_OBJECTS_RANKS;
	return 0;
}

/* The policy may have been changed since the backup, to save the data. */
static int is_retained(struct deleted_objects *m,
                       const struct document *content, bool *out,
                       struct err *e)
{
	AUTO_JSON struct json *now = NULL;

	if (live_objects_read(&m->now, &content->at, &now, e) < 0)
		return err_wrap(e, "cannot read its VolumeSnapshotContent");
	*out = json_is_text(now != NULL ? now : content->json,
	                    "spec.deletionPolicy", "Retain");
	return 0;
}

static int set_key(struct deleted_objects *m, struct document *content,
                   unsigned attempt, struct err *e)
{
	const size_t len = content->at.key_len - strlen(content->names.name);
	struct strvec *keys = &m->new_keys;

	strvec_add(keys, "%.*srestored-%.64s-%u", (int)len,
	           (const char *)content->at.key,
	           json_text_at(content->json, "metadata.uid"), attempt);
	if (strvec_check(keys, e) < 0)
		return -1;
	content->at.key = (const unsigned char *)keys->list[keys->count - 1];
	content->at.key_len = strlen(keys->list[keys->count - 1]);
	(void)resource_key_parse(&content->names, content->at.key,
	                         content->at.key_len);
	return 0;
}

/* Give `content` the key of its import.  An interrupted run may have created
 * that; one that has been bound belongs to an earlier recovery. */
static int choose_key(struct deleted_objects *m, struct document *content,
                      bool *out_exists, struct err *e)
{
	bool is_bound = true;

	for (unsigned attempt = 1; is_bound; attempt++) {
		AUTO_JSON struct json *now = NULL;

		if (set_key(m, content, attempt, e) < 0 ||
		    live_objects_read(&m->now, &content->at, &now, e) < 0)
			return -1;
		*out_exists = now != NULL;
		is_bound = json_find(now, "spec.volumeSnapshotRef.uid") != NULL;
	}
	return 0;
}

static int add_content(struct deleted_objects *m, const struct record *r,
                       struct err *e)
{
	AUTO(object_export_free) struct document snapshot = DOCUMENT_INIT;
	AUTO(object_export_free) struct document content = DOCUMENT_INIT;
	struct err unused = ERR_INIT;   /* it is reported when it is printed */
	bool retained = false;
	int rc = 0;

	if (object_export_read(m->reader, r, &snapshot, &unused) == 0 &&
	    read_content(m, &snapshot, &content, &unused) == 0 &&
	    content.json != NULL)
		rc = is_retained(m, &content, &retained, e);
	if (retained && m->ranks[deleted_objects_index(m, &content.at)] !=
	    DELETED_OBJECTS_EXCLUDED) {
		m->ranks[deleted_objects_index(m, &content.at)] =
			DELETED_OBJECTS_CUSTOM;
		deleted_objects_add(m, deleted_objects_find_definition(
			m, &content.at, &content.names));
	}
	return rc;
}

void volume_snapshots_add(struct deleted_objects *m)
{
	for (size_t i = 0; i < m->d.view.count; i++) {
		struct err why = ERR_INIT;
		struct resource_key n;
		struct record r;

		if (m->ranks[i] != DELETED_OBJECTS_CUSTOM)
			continue;
		if (deleted_objects_get(m, i, &r, &n) &&
		    strcmp(n.resource, SNAPSHOTS) == 0 &&
		    add_content(m, &r, &why) < 0)
			object_export_fail(m->reader, &r, &why);
	}
}

/* These annotations make the CSI driver create or delete a snapshot. */
static bool is_of_old_binding(const char *owner, const char *key)
{
	return (strcmp(owner, "volumeSnapshotRef") == 0 &&
	        (strcmp(key, "uid") == 0 ||
	         strcmp(key, "resourceVersion") == 0)) ||
	       strcmp(key, "volumeHandle") == 0 ||
	       str_has_prefix(key, "snapshot.storage.kubernetes.io/"
	                      "volumesnapshot-being-");
}

/* With Retain, no mistake in the import can delete the data. */
static int edit_content(struct document *content, struct err *e)
{
	struct json *meta = json_edit_member(content->json, "metadata");
	struct json *spec = json_edit_member(content->json, "spec");

	if (json_edit_set_text(json_edit_member(spec, "source"),
	                       "snapshotHandle", handle_of(content->json),
	                       e) < 0 ||
	    json_edit_set_text(spec, "deletionPolicy", "Retain", e) < 0)
		return -1;
	json_edit_prune(content->json, "", is_of_old_binding);
	json_edit_remove(content->json, "status");
	json_edit_remove(meta, "finalizers");
	json_edit_remove(meta, "managedFields");
	return json_edit_set_text(meta, "name", content->names.name, e);
}

static int adapt_content(struct deleted_objects *m, struct document *content,
                         enum volume_snapshots_action *out, struct buf *notes,
                         struct err *e)
{
	bool retained, has_snapshot, exists = false;

	if (handle_of(content->json)[0] == '\0')
		return 0;
	if (is_retained(m, content, &retained, e) < 0 ||
	    is_snapshot_selected(m, content, &has_snapshot, e) < 0)
		return -1;
	*out = VOLUME_SNAPSHOTS_OMIT;
	if (!retained && !deleted_objects_is_named(m, &content->at)) {
		buf_puts(notes, "it is omitted, because its policy was Delete; "
		         "if the storage system still has the snapshot, select "
		         "it as TYPE/NAME\n");
		return 0;
	}
	if (retained && has_snapshot && choose_key(m, content, &exists, e) < 0)
		return -1;
	if (exists)
		return 0;
	*out = VOLUME_SNAPSHOTS_IMPORT;
	return edit_content(content, e);
}

static int import_from(struct deleted_objects *m, struct document *snapshot,
                       struct document *content, struct buf *notes,
                       struct err *e)
{
	struct json *source = json_edit_find(snapshot->json, "spec.source");
	bool exists;

	if (choose_key(m, content, &exists, e) < 0)
		return -1;
	buf_printf(notes, "it imports its old data, %s, through the new "
	           "VolumeSnapshotContent %s\n", handle_of(content->json),
	           content->names.name);
	json_edit_remove(source, "persistentVolumeClaimName");
	json_edit_remove(snapshot->json, "status");
	json_edit_remove(json_edit_member(snapshot->json, "metadata"),
	                 "finalizers");
	return json_edit_set_text(source, "volumeSnapshotContentName",
	                          content->names.name, e);
}

static int adapt_snapshot(struct deleted_objects *m, struct document *snapshot,
                          enum volume_snapshots_action *out, struct buf *notes,
                          struct err *e)
{
	AUTO(object_export_free) struct document content = DOCUMENT_INIT;
	bool retained = false;

	if (read_content(m, snapshot, &content, e) < 0)
		return -1;
	if (content.json == NULL)
		return 0;
	if (is_retained(m, &content, &retained, e) < 0)
		return -1;
	if (retained) {
		*out = VOLUME_SNAPSHOTS_IMPORT;
		return import_from(m, snapshot, &content, notes, e);
	}
	buf_printf(notes, "its data, %s, is not recovered, because its "
	           "deletion policy was Delete\n", handle_of(content.json));
	return 0;
}

int volume_snapshots_adapt(struct deleted_objects *m, struct document *one,
                           enum volume_snapshots_action *out, struct buf *notes,
                           struct err *e)
{
	*out = VOLUME_SNAPSHOTS_NONE;
	if (strcmp(one->names.resource, SNAPSHOTS) == 0)
		return adapt_snapshot(m, one, out, notes, e);
	if (strcmp(one->names.resource, VOLUME_SNAPSHOTS_CONTENTS) == 0)
		return adapt_content(m, one, out, notes, e);
	return 0;
}
