/* dependents.c - select the deleted objects that belong to selected ones. */
#include "restore/objects/dependents.h"

#include <string.h>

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

static _Bool is_dependent(struct deleted_objects *m, const struct record *r,
                          const struct resource_key *n)
{
	struct document one = DOCUMENT_INIT;
	struct err unused = ERR_INIT;
	_Bool found;

	/* An unreadable object was not requested, and may be unrelated. */
	found = str_has_suffix(n->resource, "webhookconfigurations") &&
	        object_export_read(m->reader, r, &one, &unused) == 0 &&
	        is_served_from(one.json, m->pick.space);
	object_export_free(&one);
	return found;
}

static int add_if_dependent(struct deleted_objects *m, size_t i,
                            const struct record *r, struct err *e)
{
	struct resource_key n;

	/* deleted_objects_choose() has already counted a requested object. */
	if (selector_has(&m->pick, r, &n) ||
	    !resource_key_parse(&n, r->key, r->key_len) ||
	    !is_dependent(m, r, &n))
		return 0;
	if (live_objects_look(&m->now, r, &n) == LIVE_OBJECTS_UNKNOWN)
		return tally_add(&m->unknown, n.resource, 0, e);
	deleted_objects_add(m, i);
	return 0;
}

void dependents_add(struct deleted_objects *m)
{
	if (!m->compared || m->pick.space == NULL || m->pick.n_kinds > 0 ||
	    m->pick.prefix != NULL || m->labels != NULL)
		return;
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
