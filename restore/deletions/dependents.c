/* dependents.c - select the deleted objects that belong to selected ones. */
#include "restore/deletions/dependents.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "restore/deletions/burst.h"
#include "util/base/array.h"
#include "util/base/str.h"

static bool is_excluded(const struct deleted_objects *m, size_t i)
{
	return m->excluded != NULL && m->excluded[i];
}

/* ---- the objects of a CRD ---- */

/* These are indexes of keys. */
struct ownership_link { size_t object, owner; };

struct family {
	struct deleted_objects *m;
	bool *excluded;                 /* the new selection */
	struct tally spaces;            /* of the objects; "" is the cluster */
	struct ownership_link *links;
	size_t count, capacity;
};

const char *dependents_definition(const struct selector *pick)
{
	return pick->n_kinds == 1 && pick->space == NULL &&
	       resource_key_matches(pick->word, BURST_DEFINITIONS)
	       ? pick->name : NULL;
}

static int add_instances(struct family *f, struct err *e)
{
	const struct burst_scope scope = { .definition = f->m->pick.name };

	for (size_t i = 0; i < f->m->d.view.count; i++) {
		struct resource_key n;
		struct record r;

		keyspace_get(&f->m->d.view, i, &r);
		f->excluded[i] = is_excluded(f->m, i) ||
		                 !resource_key_parse(&n, r.key, r.key_len) ||
		                 !burst_is_in_scope(&scope, &n);
		if (!f->excluded[i] &&
		    strcmp(n.resource, scope.definition) == 0 &&
		    tally_add(&f->spaces, n.space, 0, e) < 0)
			return -1;
	}
	return 0;
}

static int add_links(struct family *f, size_t i, const struct json *object,
                     struct err *e)
{
	const struct json *all = json_find(object, "metadata.ownerReferences");

	for (size_t k = 0; k < json_count(all); k++) {
		if (ARRAY_RESERVE(f->links, f->count, f->capacity, e) < 0)
			return -1;
		f->links[f->count].object = i;
		if (deleted_objects_find_uid(
			f->m, json_text_at(json_item(all, k), "uid"),
			&f->links[f->count].owner, e) < 0)
			return -1;
		f->count += f->links[f->count].owner < f->m->d.view.count;
	}
	return 0;
}

/* A namespaced object can own only objects of its own namespace. */
static int read_owners(struct family *f, size_t i, struct err *e)
{
	struct document one = DOCUMENT_INIT;
	struct err unused = ERR_INIT;
	struct resource_key n;
	struct record r;
	int rc = 0;

	keyspace_get(&f->m->d.view, i, &r);
	if (!f->excluded[i] || is_excluded(f->m, i) ||
	    !resource_key_parse(&n, r.key, r.key_len) ||
	    deleted_objects_is_generated(&n) ||
	    deleted_objects_is_foreign(f->m, &r, &n) ||
	    (tally_find(&f->spaces, n.space) == NULL &&
	     tally_find(&f->spaces, "") == NULL))
		return 0;
	/* An unreadable object may be owned.  It is reported if it is
	 * missing. */
	if (object_export_read(f->m->reader, &r, &one, &unused) == 0)
		rc = add_links(f, i, one.json, e);
	else
		f->excluded[i] = false;
	object_export_free(&one);
	return rc;
}

static void add_owned(struct family *f)
{
	for (bool grew = true; grew; ) {
		grew = false;
		for (size_t i = 0; i < f->count; i++) {
			const struct ownership_link *l = &f->links[i];

			if (f->excluded[l->object] && !f->excluded[l->owner]) {
				f->excluded[l->object] = false;
				grew = true;
			}
		}
	}
}

static int select_family(struct deleted_objects *m, struct err *e)
{
	struct family f = {
		.m = m, .spaces = TALLY_INIT,
		.excluded = calloc(m->d.view.count + 1, sizeof(bool)),
	};
	int rc;

	if (f.excluded == NULL)
		return err_nomem(e);
	rc = add_instances(&f, e);
	for (size_t i = 0; rc == 0 && i < m->d.view.count; i++)
		rc = read_owners(&f, i, e);
	add_owned(&f);
	free(m->excluded);
	m->excluded = f.excluded;
	free(f.links);
	tally_clear(&f.spaces);
	return rc == 0 ? selector_parse(&m->pick, 0, NULL, NULL, e) : -1;
}

static bool has_selected(struct deleted_objects *m)
{
	for (size_t i = 0; i < m->d.view.count; i++) {
		struct resource_key n;
		struct record r;

		keyspace_get(&m->d.view, i, &r);
		if (deleted_objects_is_selected(m, &r, &n))
			return true;
	}
	return false;
}

/* Without -n, nothing else selects the Namespaces that the objects need. */
static void include_namespaces(struct deleted_objects *m)
{
	for (size_t i = 0; i < m->d.view.count; i++) {
		struct resource_key n;
		char rest[sizeof(n.space) + 16];
		struct record r;
		size_t at;

		keyspace_get(&m->d.view, i, &r);
		if (m->excluded[i] ||
		    !resource_key_parse(&n, r.key, r.key_len) ||
		    n.space[0] == '\0')
			continue;
		(void)snprintf(rest, sizeof(rest), "namespaces/%s", n.space);
		at = deleted_objects_find(m, &r, rest);
		if (at < m->d.view.count)
			m->excluded[at] = false;
	}
}

int dependents_widen(struct deleted_objects *m, struct err *e)
{
	if (dependents_definition(&m->pick) != NULL && m->labels == NULL &&
	    has_selected(m) && select_family(m, e) < 0)
		return -1;
	if (m->excluded != NULL && m->pick.space == NULL)
		include_namespaces(m);
	return 0;
}

/* ---- the objects that refer to a namespace ---- */

static bool is_served_from(const struct json *object, const char *space)
{
	const struct json *all = json_find(object, "webhooks");

	for (size_t i = 0; i < json_count(all); i++)
		if (json_is_text(json_item(all, i),
		                 "clientConfig.service.namespace", space))
			return true;
	return json_is_text(object, "spec.service.namespace", space);
}

/* A ServiceAccount can also be named as a user, or through its group. */
static bool has_subject_in(const struct json *binding, const char *space)
{
	const struct json *all = json_find(binding, "subjects");
	char user[320], group[320];

	(void)snprintf(user, sizeof(user), "system:serviceaccount:%s:", space);
	(void)snprintf(group, sizeof(group), "system:serviceaccounts:%s",
	               space);
	for (size_t i = 0; i < json_count(all); i++) {
		const struct json *subject = json_item(all, i);

		if (json_is_text(subject, "namespace", space) ||
		    json_is_text(subject, "name", group) ||
		    str_has_prefix(json_text_at(subject, "name"), user))
			return true;
	}
	return false;
}

static int add_if_missing(struct deleted_objects *m, size_t i, struct err *e)
{
	struct resource_key n;
	struct record r;

	if (i == m->d.view.count || m->ranks[i] != DELETED_OBJECTS_NOT ||
	    is_excluded(m, i))
		return 0;
	keyspace_get(&m->d.view, i, &r);
	/* deleted_objects_choose() has already counted a requested object. */
	if (selector_has(&m->pick, &r, &n))
		return 0;
	if (live_objects_look(&m->now, &r, &n) == LIVE_OBJECTS_UNKNOWN)
		return tally_add(&m->unknown, n.resource, 0, e);
	deleted_objects_add(m, i);
	return 0;
}

static int add_if_dependent(struct deleted_objects *m, size_t i,
                            const struct document *one, struct err *e)
{
	const char *space = m->pick.space;
	char role[600];

	if (one->names.space[0] == '\0' && !is_served_from(one->json, space) &&
	    !has_subject_in(one->json, space))
		return 0;
	if (add_if_missing(m, i, e) < 0)
		return -1;
	if (!json_is_text(one->json, "roleRef.kind", "ClusterRole"))
		return 0;
	(void)snprintf(role, sizeof(role), "clusterroles/%.512s",
	               json_text_at(one->json, "roleRef.name"));
	return add_if_missing(m, deleted_objects_find(m, &one->at, role), e);
}

static bool may_refer_to(const struct resource_key *n, const char *space)
{
	if (strcmp(n->resource, "rolebindings") == 0)
		return strcmp(n->space, space) == 0;
	return n->space[0] == '\0' &&
	       (str_has_suffix(n->resource, "webhookconfigurations") ||
	        strcmp(n->resource, "clusterrolebindings") == 0 ||
	        strcmp(n->resource, "apiservices.apiregistration.k8s.io") == 0);
}

void dependents_add(struct deleted_objects *m)
{
	if (!m->compared || m->pick.space == NULL || m->pick.n_kinds > 0 ||
	    m->pick.prefix != NULL || m->labels != NULL)
		return;
	for (size_t i = 0; i < m->d.view.count; i++) {
		struct document one = DOCUMENT_INIT;
		struct err why = ERR_INIT, unused = ERR_INIT;
		struct resource_key n;
		struct record r;

		keyspace_get(&m->d.view, i, &r);
		if (is_excluded(m, i) ||
		    !resource_key_parse(&n, r.key, r.key_len) ||
		    !may_refer_to(&n, m->pick.space))
			continue;
		/* An unreadable object may be unrelated. */
		if (object_export_read(m->reader, &r, &one, &unused) == 0 &&
		    add_if_dependent(m, i, &one, &why) < 0)
			object_export_fail(m->reader, &r, &why);
		object_export_free(&one);
	}
}
