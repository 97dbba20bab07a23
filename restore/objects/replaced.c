/* replaced.c - find objects that were recreated without their old data. */
#include "restore/objects/replaced.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "util/formats/json_edit.h"

static _Bool has_other_uid(const struct document *old, const char *uid)
{
	return uid[0] != '\0' && !json_is_text(old->json, "metadata.uid", uid);
}

/* ---- claims ---- */

static int describe_volume(struct deleted_objects *m,
                           const struct document *claim, const char **out,
                           struct err *e)
{
	const size_t at = deleted_objects_find_volume(m, claim);
	struct live_objects_details now = { .state = LIVE_OBJECTS_UNKNOWN };
	struct record r;

	if (at < m->d.view.count) {
		keyspace_get(&m->d.view, at, &r);
		if (live_objects_describe(&m->now, &r, &now, e) < 0)
			return -1;
	}
	if (live_objects_is_unknown(now.state))
		*out = "which may still exist";
	else if (now.state == LIVE_OBJECTS_NO)
		*out = "which has been deleted; its disk may still exist";
	else if (now.deletes_disk)
		*out = "which is about to be deleted, unless you set its "
		       "reclaim policy to Retain";
	else
		*out = "which still exists";
	return 0;
}

static int check_claim(struct deleted_objects *m, const struct document *old,
                       size_t *count, struct err *e)
{
	const char *volume = json_text_at(old->json, "spec.volumeName");
	char title[ESCAPE_MAX], shown[ESCAPE_MAX];
	struct live_objects_details now;
	const char *state;

	if (live_objects_describe(&m->now, &old->at, &now, e) < 0)
		return -1;
	if (volume[0] == '\0' || !has_other_uid(old, now.uid) ||
	    strcmp(now.bound_to, volume) == 0)
		return 0;
	if (describe_volume(m, old, &state, e) < 0)
		return -1;
	++*count;
	(void)fprintf(stderr, "warning: %s was recreated without its data, "
	              "which is on persistentvolumes/%s, %s\n"
	              "hint: to use that volume, stop the workloads, delete "
	              "the new claim, and run this command again; if it names "
	              "no snapshot, add --revision %" PRId64 "\n",
	              object_export_title(&old->at, title),
	              escape_name(volume, shown), state, old->at.mod_revision);
	return 0;
}

/* ---- Secrets and ConfigMaps ---- */

static _Bool is_same(const struct json *a, const struct json *b,
                     const char *field)
{
	a = json_member(a, field);
	b = json_member(b, field);
	return json_count(a) + json_count(b) == 0 || json_edit_is_equal(a, b);
}

static int check_data(struct deleted_objects *m, const struct document *old,
                      size_t *count, struct err *e)
{
	char title[ESCAPE_MAX];
	struct json *now;

	/* Each cluster issues its own tokens. */
	if (json_is_text(old->json, "type",
	                 "kubernetes.io/service-account-token"))
		return 0;
	if (live_objects_read(&m->now, &old->at, &now, e) < 0)
		return -1;
	if (has_other_uid(old, json_text_at(now, "metadata.uid")) &&
	    (!is_same(old->json, now, "data") ||
	     !is_same(old->json, now, "binaryData"))) {
		++*count;
		(void)fprintf(stderr, "warning: %s was recreated with other "
		              "contents; 'lifeboat get' with --revision %"
		              PRId64 " shows the old ones\n",
		              object_export_title(&old->at, title),
		              old->at.mod_revision);
	}
	json_free(now);
	return 0;
}

/* ---- all objects ---- */

static void check_object(struct deleted_objects *m, const struct record *r,
                         _Bool is_claim, size_t *count)
{
	struct document old = DOCUMENT_INIT;
	char title[ESCAPE_MAX], shown[ESCAPE_LINES_MAX];
	struct err why = ERR_INIT;
	int rc = object_export_read(m->reader, r, &old, &why);

	if (rc == 0)
		rc = is_claim ? check_claim(m, &old, count, &why)
		              : check_data(m, &old, count, &why);
	/* The object exists, so a restore of the others can go ahead. */
	if (rc < 0)
		(void)fprintf(stderr, "note: %s exists, but was not compared "
		              "with the backup: %s\n",
		              object_export_title(r, title),
		              escape_lines(why.text, shown));
	object_export_free(&old);
}

/* This needs no decryption key. */
static _Bool was_never_deleted(const struct deleted_objects *m,
                               const struct record *r)
{
	const struct keyspace *now = &m->now.d.view;
	struct record current;
	size_t at;

	if (m->now.source.look != NULL || m->now.is_list)
		return 0;
	at = keyspace_find(now, r->key, r->key_len);
	if (at == now->count)
		return 0;
	keyspace_get(now, at, &current);
	return current.create_revision == r->create_revision;
}

size_t replaced_report(struct deleted_objects *m)
{
	size_t count = 0;

	for (size_t i = 0; m->compared && i < m->d.view.count; i++) {
		struct resource_key n;
		struct record r;
		_Bool is_claim;

		keyspace_get(&m->d.view, i, &r);
		if (m->ranks[i] != DELETED_OBJECTS_NOT ||
		    !deleted_objects_is_selected(m, &r, &n))
			continue;
		is_claim = strcmp(n.resource, "persistentvolumeclaims") == 0;
		if ((is_claim || strcmp(n.resource, "secrets") == 0 ||
		     strcmp(n.resource, "configmaps") == 0) &&
		    !deleted_objects_is_generated(&n) &&
		    !was_never_deleted(m, &r) &&
		    live_objects_look(&m->now, &r, &n) == LIVE_OBJECTS_YES)
			check_object(m, &r, is_claim, &count);
	}
	return count;
}
