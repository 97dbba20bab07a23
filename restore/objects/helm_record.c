/* helm_record.c - the Secrets or ConfigMaps with a Helm release's history. */
#include "restore/objects/helm_record.h"

#include "util/base/str.h"
#include "util/formats/json_edit.h"

bool helm_record_is(const struct resource_key *n)
{
	return (strcmp(n->resource, "secrets") == 0 ||
	        strcmp(n->resource, "configmaps") == 0) &&
	       str_has_prefix(n->name, HELM_RECORD_PREFIX);
}

struct record helm_record_at(const struct record *r, uint64_t revision,
                             char key[HELM_RECORD_KEY])
{
	const unsigned char *dot = memrchr(r->key, '.', r->key_len);

	(void)snprintf(key, HELM_RECORD_KEY, "%.*s.v%" PRIu64,
	               (int)(dot - r->key), (const char *)r->key, revision);
	return (struct record){
		.key = (const unsigned char *)key, .key_len = strlen(key),
		.value = r->value, .value_len = r->value_len,
	};
}

/* The existing record `r` may also be one that an earlier run has restored. */
static bool is_reinstalled(struct deleted_objects *m, const struct record *r,
                           const struct record *missing)
{
	AUTO(object_export_free) struct document old = DOCUMENT_INIT;
	AUTO_JSON struct json *now = NULL;
	struct err unused = ERR_INIT;   /* replaced_report() reports it */

	if (deleted_objects_read(m, deleted_objects_index(m, r), &old,
	                         &unused) < 0)
		return false;
	if (old.json == NULL ||
	    (old.at.create_revision > missing->create_revision &&
	     (uint64_t)old.at.create_revision > m->d.view.revision))
		return true;
	return live_objects_read(&m->now, r, &now, &unused) == 0 &&
	       now != NULL &&
	       !json_is_text(now, "metadata.uid",
	                     json_text_at(old.json, "metadata.uid")) &&
	       !json_edit_is_equal(json_member(now, "data"),
	                           json_member(old.json, "data"));
}

/* The nearest lower revision that exists decides. */
bool helm_record_is_obsolete(struct deleted_objects *m,
                             const struct document *one)
{
	uint64_t revision;

	if (!helm_record_is(&one->names))
		return false;
	revision = strtoull(strrchr(one->names.name, 'v') + 1, NULL, 10);
	for (uint64_t i = 1; i < revision && i < HELM_RECORD_SEARCH; i++) {
		char key[HELM_RECORD_KEY];
		const struct record r = helm_record_at(&one->at, revision - i,
		                                       key);
		struct resource_key n;

		if (resource_key_parse(&n, r.key, r.key_len) &&
		    live_objects_look(&m->now, &r, &n) == LIVE_OBJECTS_YES)
			return is_reinstalled(m, &r, &one->at);
	}
	return false;
}
