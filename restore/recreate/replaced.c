/* replaced.c - find objects that were recreated without their old data. */
#include "restore/recreate/replaced.h"

#include "restore/deletions/undo_command.h"
#include "restore/objects/helm_record.h"
#include "restore/objects/records.h"
#include "restore/recreate/volumes.h"
#include "util/formats/json_edit.h"

static bool has_other_uid(const struct document *old, const char *uid)
{
	return uid[0] != '\0' && !json_is_text(old->json, "metadata.uid", uid);
}

/* The object's last write may be older than every backup, so the command names
 * the revision of the open state, unless the object changed after that. */
static int format_command(const struct deleted_objects *m, const char *verb,
                          const struct document *old,
                          char out[ESCAPE_LINES_MAX], struct err *e)
{
	AUTO(buf_close) struct buf command = BUF_INIT(ESCAPE_LINES_MAX - 1);
	uint64_t revision = m->d.view.revision;

	if ((uint64_t)old->at.mod_revision > revision)
		revision = (uint64_t)old->at.mod_revision;
	undo_command_object(m->query, verb, &old->names, revision, &command);
	if (buf_check(&command, e) < 0)
		return -1;
	(void)escape_lines(command.data, out);
	return 0;
}

static const char *describe_volume(const struct live_objects_details *volume)
{
	if (live_objects_is_unknown(volume->state))
		return "may still exist";
	if (volume->state == LIVE_OBJECTS_NO)
		return "has been deleted; its disk may still exist";
	return volume->deletes_disk ? "is about to be deleted" : "still exists";
}

static int check_claim(struct deleted_objects *m, const struct document *old,
                       struct undelete_hints *t, size_t *count, struct err *e)
{
	const char *name = json_text_at(old->json, "spec.volumeName");
	const char *created =
		json_text_at(old->json, "metadata.creationTimestamp");
	char command[ESCAPE_LINES_MAX];
	struct live_objects_details now, volume = {
		.state = LIVE_OBJECTS_UNKNOWN,
	};
	bool is_taken;

	if (live_objects_describe(&m->now, &old->at, &now, e) < 0)
		return -1;
	if (name[0] == '\0' || !has_other_uid(old, now.uid) ||
	    strcmp(now.bound_to, name) == 0)
		return 0;
	if (deleted_objects_describe(m, deleted_objects_find_volume(m, old),
	                             &volume, e) < 0 ||
	    format_command(m, "undelete", old, command, e) < 0)
		return -1;
	++*count;
	is_taken = volumes_is_taken(&volume, &old->names);
	/* The deleted claim may itself have been an empty replacement. */
	(void)fprintf(stderr, "warning: %s was recreated. The deleted claim, "
	              "created at %s, used another volume, "
	              "persistentvolumes/%s, which %s\n",
	              SHOWN_OBJECT(&old->at), SHOWN_NAME(created),
	              SHOWN_NAME(name), is_taken
	              ? "belongs to another claim" : describe_volume(&volume));
	if (!is_taken && volume.deletes_disk)
		undelete_hints_volume(t, UNDELETE_HINTS_RETENTION, name);
	if (is_taken || m->query->undo.salvage)
		return 0;               /* the command would not work */
	/* Only the live cluster shows what a deletion would affect. */
	if (m->query->undo.apply)
		undelete_hints_replace(t, &old->names, now.bound_to, command);
	else
		(void)fprintf(stderr, "hint: for the steps that return it to "
		              "that volume, run:\n  %s --apply\n", command);
	return 0;
}

static bool is_same(const struct json *a, const struct json *b,
                    const char *field)
{
	a = json_find(a, field);
	b = json_find(b, field);
	return json_count(a) + json_count(b) == 0 || json_edit_is_equal(a, b);
}

static int check_data(struct deleted_objects *m, const struct document *old,
                      size_t *count, struct err *e)
{
	const bool is_node = strcmp(old->names.resource, "nodes") == 0;
	const bool is_copy = m->query->undo.to_namespace != NULL;
	char command[ESCAPE_LINES_MAX];
	AUTO_JSON struct json *now = NULL;

	/* Each cluster issues its own tokens. */
	if (json_is_text(old->json, "type",
	                 "kubernetes.io/service-account-token"))
		return 0;
	if (format_command(m, "revert", old, command, e) < 0 ||
	    live_objects_read(&m->now, &old->at, &now, e) < 0)
		return -1;
	if (has_other_uid(old, json_text_at(now, "metadata.uid")) &&
	    (!is_same(old->json, now, is_node ? "metadata.labels" : "data") ||
	     !is_same(old->json, now,
	              is_node ? "spec.taints" : "binaryData"))) {
		++*count;
		(void)fprintf(stderr, "warning: %s %s with other %s\n",
		              SHOWN_OBJECT(&old->at),
		              is_copy ? "already exists" : "was recreated",
		              is_node ? "labels or taints" : "contents");
		if (!m->query->undo.salvage && !is_copy &&
		    !helm_record_is(&old->names))
			(void)fprintf(stderr, "hint: to review a return to the "
			              "old contents, run:\n  %s\n", command);
	}
	return 0;
}

static void check_object(struct deleted_objects *m, const struct record *r,
                         bool is_claim, struct undelete_hints *t,
                         size_t *count)
{
	AUTO(object_export_free) struct document old = DOCUMENT_INIT;
	struct err why = ERR_INIT;
	int rc = object_export_read(m->reader, r, &old, &why);

	if (rc == 0)
		rc = is_claim ? check_claim(m, &old, t, count, &why)
		              : check_data(m, &old, count, &why);
	/* The object exists, so a restore of the others can go ahead. */
	if (rc < 0)
		(void)fprintf(stderr, "note: %s exists, but was not compared "
		              "with the backup: %s\n", SHOWN_OBJECT(r),
		              SHOWN_LINES(ERR_TEXT(&why)));
}

/* This needs no decryption key. */
static bool was_never_deleted(const struct deleted_objects *m,
                              const struct record *r)
{
	struct record current;

	return m->now.source.look == NULL && !m->now.is_list &&
	       records_find(&m->now.d.view, r->key, r->key_len, &current) &&
	       current.create_revision == r->create_revision;
}

size_t replaced_report(struct deleted_objects *m, struct undelete_hints *t)
{
	size_t count = 0;

	for (size_t i = 0; m->compared && i < m->d.view.count; i++) {
		const struct record r = records_at(&m->d.view, i);
		struct resource_key n;
		bool is_claim;

		if (m->ranks[i] != DELETED_OBJECTS_NOT ||
		    !deleted_objects_is_selected(m, &r, &n))
			continue;
		is_claim = strcmp(n.resource, "persistentvolumeclaims") == 0;
		if ((is_claim || strcmp(n.resource, "secrets") == 0 ||
		     strcmp(n.resource, "configmaps") == 0 ||
		     strcmp(n.resource, "nodes") == 0) &&
		    (!deleted_objects_is_generated(&n) ||
		     deleted_objects_is_named(m, &r)) &&
		    !was_never_deleted(m, &r) &&
		    live_objects_look(&m->now, &r, &n) == LIVE_OBJECTS_YES)
			check_object(m, &r, is_claim, t, &count);
	}
	return count;
}
