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

static _Bool is_dependent(struct deleted_objects *m, const struct record *r)
{
	const struct selector *pick = &m->pick;
	struct document one = DOCUMENT_INIT;
	struct err unused = ERR_INIT;
	struct resource_key n;
	_Bool webhook, dependent = 0;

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
	if (object_export_read(m->reader, r, &one, &unused) == 0)
		dependent = webhook ? is_served_from(one.json, pick->space)
		            : controller_owned_by_paused(m, r, &n, one.json);
	object_export_free(&one);
	return dependent;
}

void dependents_add(struct deleted_objects *m)
{
	for (size_t i = 0; i < m->d.view.count; i++) {
		struct record r;

		if (m->ranks[i] != DELETED_OBJECTS_NOT)
			continue;
		keyspace_get(&m->d.view, i, &r);
		if (is_dependent(m, &r))
			deleted_objects_add(m, i);
	}
}
