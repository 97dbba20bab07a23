/* dependents.c - select the deleted objects that belong to selected ones. */
#include "restore/objects/dependents.h"

#include <string.h>

#include "restore/objects/controller_owned.h"
#include "util/base/str.h"

static _Bool is_served_from(const struct json *configuration, const char *space)
{
	const struct json *all = json_find(configuration, "webhooks");

	for (size_t i = 0; i < json_count(all); i++)
		if (json_is_text(json_item(all, i),
		                 "clientConfig.service.namespace", space))
			return 1;
	return 0;
}

static int is_dependent(struct deleted_objects *m, const struct record *r,
                        _Bool *out, struct err *e)
{
	const struct selector *pick = &m->pick;
	struct document one = DOCUMENT_INIT;
	struct err unused = ERR_INIT;
	struct resource_key n;
	_Bool webhook, readable;
	int rc = 0;

	*out = 0;
	if (!resource_key_parse(&n, r->key, r->key_len))
		return 0;
	webhook = str_has_suffix(n.resource, "webhookconfigurations") &&
	          m->compared && pick->space != NULL && pick->n_kinds == 0 &&
	          pick->prefix == NULL;
	if (!webhook && (strcmp(n.resource, "replicasets") != 0 ||
	                 (pick->space != NULL &&
	                  strcmp(pick->space, n.space) != 0)))
		return 0;
	/* An unreadable object was not requested, and may be unrelated. */
	readable = object_export_read(m->reader, r, &one, &unused) == 0;
	if (readable && webhook)
		*out = is_served_from(one.json, pick->space);
	else if (readable)
		rc = controller_owned_by_paused(m, r, &n, one.json, out, e);
	object_export_free(&one);
	return rc;
}

static int add_if_dependent(struct deleted_objects *m, size_t i,
                            const struct record *r, struct err *e)
{
	struct resource_key n;
	_Bool dependent;

	if (is_dependent(m, r, &dependent, e) < 0)
		return -1;
	/* deleted_objects_choose() has already counted a requested object. */
	if (!dependent || selector_has(&m->pick, r, &n))
		return 0;
	(void)resource_key_parse(&n, r->key, r->key_len);
	if (live_objects_look(&m->now, r, &n) == LIVE_OBJECTS_UNKNOWN)
		return tally_add(&m->unknown, n.resource, 0, e);
	deleted_objects_add(m, i);
	return 0;
}

void dependents_add(struct deleted_objects *m)
{
	for (size_t i = 0; i < m->d.view.count; i++) {
		struct err why = ERR_INIT;
		struct record r;

		if (m->ranks[i] != DELETED_OBJECTS_NOT)
			continue;
		keyspace_get(&m->d.view, i, &r);
		if (add_if_dependent(m, i, &r, &why) < 0)
			object_export_fail(m->reader, &r, &why);
	}
}
