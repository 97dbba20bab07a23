/* custom_resource.c - adapt a stored custom resource to its definition. */
#include "restore/objects/custom_resource.h"

#include "db/objects/api_convert.h"
#include "util/base/str.h"
#include "util/formats/json_edit.h"
#include "util/formats/json_lookup.h"

bool custom_resource_is(const struct resource_key *n)
{
	return strchr(n->resource, '.') != NULL &&
	       !str_has_suffix(n->resource, ".apiextensions.k8s.io") &&
	       !str_has_suffix(n->resource, ".apiregistration.k8s.io");
}

static bool keeps_unknown(const struct json *definition)
{
	static const char field[] = "spec.preserveUnknownFields";

	if (json_find(definition, field) != NULL)
		return json_lookup_flag(definition, field);
	return json_is_text(definition, "apiVersion",
	                    "apiextensions.k8s.io/v1beta1");
}

static int read_definition(struct custom_resource *c, struct deleted_objects *m,
                           size_t at, struct err *e)
{
	const struct record r = records_at(&m->d.view, at);
	AUTO(object_export_free) struct document old = DOCUMENT_INIT;

	if (live_objects_read(&m->now, &r, &c->definition, e) < 0)
		return -1;
	c->keeps_unknown = keeps_unknown(c->definition);
	if (c->definition != NULL)
		return 0;
	if (object_export_read(m->reader, &r, &old, e) < 0 ||
	    json_edit_copy(old.json, &c->definition, e) < 0)
		return -1;
	/* A restored definition is created as v1, which always prunes. Unless
	 * it is known to be missing, the stored one may still be in effect. */
	if (!m->compared || m->ranks[at] == DELETED_OBJECTS_NOT)
		c->keeps_unknown = keeps_unknown(c->definition);
	return 0;
}

int custom_resource_load(struct custom_resource *c, struct deleted_objects *m,
                         const struct document *one, struct err *e)
{
	struct json *current = NULL;
	size_t at;

	if (strcmp(c->resource, one->names.resource) == 0)
		return 0;
	custom_resource_clear(c);
	at = deleted_objects_find_definition(m, &one->at, &one->names);
	if (at < m->d.view.count &&
	    (read_definition(c, m, at, e) < 0 ||
	     api_convert_object(c->definition, 0, &current, e) < 0))
		return err_wrap(e, "cannot read its definition");
	if (current != NULL) {
		json_free(c->definition);
		c->definition = current;
	}
	STR_COPY(c->resource, one->names.resource);
	return 0;
}

void custom_resource_clear(struct custom_resource *c)
{
	json_free(c->definition);
	*c = (struct custom_resource){ .definition = NULL };
}

static const char *version_name(const char *api_version)
{
	const char *slash = strchr(api_version, '/');

	return slash == NULL ? "" : slash + 1;
}

/* Prefer the object's own version, and then the storage version. */
static const struct json *served_version(const struct custom_resource *c,
                                         const char *api_version)
{
	const struct json *all = json_find(c->definition, "spec.versions");
	const struct json *best = NULL;

	for (size_t i = 0; i < json_count(all); i++) {
		const struct json *v = json_item(all, i);

		if (!json_lookup_flag(v, "served"))
			continue;
		if (json_is_text(v, "name", version_name(api_version)))
			return v;
		if (best == NULL || json_lookup_flag(v, "storage"))
			best = v;
	}
	return best;
}

const char *custom_resource_version(const struct custom_resource *c,
                                    const char *api_version)
{
	return json_text(json_member(served_version(c, api_version), "name"));
}

/* Without a conversion webhook, the API server only changes apiVersion. */
static int convert(const struct custom_resource *c, struct json *object,
                   const char *to, struct buf *notes, struct err *e)
{
	const char *from = json_text_at(object, "apiVersion");
	char served[400];

	if (to != NULL && strcmp(to, version_name(from)) == 0)
		return 0;
	if (to == NULL || json_is_text(c->definition,
	                               "spec.conversion.strategy", "Webhook"))
		return err_set(e, ERR_REFUSED, "its version %.200s is no "
		               "longer served%s; serve that version again, or "
		               "export the object with 'lifeboat get' and "
		               "convert it", from, to == NULL ? ""
		               : ", and only a webhook can convert it");
	(void)snprintf(served, sizeof(served), "%.*s%s",
	               (int)(strlen(from) - strlen(version_name(from))), from,
	               to);
	buf_printf(notes, "converted from %s, which the cluster does not "
	           "serve, to %s\n", from, served);
	return json_edit_set_text(object, "apiVersion", served, e);
}

struct position {
	const struct json *schema;
	const char *path;               /* ".spec.a[0]", or "" at the root */
	bool keeps_unknown;
};

static void prune(struct json *value, struct position at, struct buf *notes);

static void prune_member(struct json *object, const char *key,
                         const struct position *at, struct buf *notes)
{
	static const char *const implicit[] = {
		"apiVersion", "kind", "metadata", NULL,
	};
	char path[400];
	struct position member = {
		.schema = json_member(json_member(at->schema, "properties"),
		                      key),
		.path = path,
	};

	if (str_is_one_of(key, implicit) &&
	    (at->path[0] == '\0' ||
	     json_lookup_flag(at->schema, "x-kubernetes-embedded-resource")))
		return;
	if (member.schema == NULL)
		member.schema = json_member(at->schema, "additionalProperties");
	(void)snprintf(path, sizeof(path), "%.290s.%.100s", at->path, key);
	if (member.schema != NULL) {
		prune(json_edit_member(object, key), member, notes);
	} else if (!at->keeps_unknown) {
		buf_printf(notes, "field %s is omitted, because the "
		           "definition no longer has it\n", path + 1);
		json_edit_remove(object, key);
	}
}

static void prune(struct json *value, struct position at, struct buf *notes)
{
	const struct json *unused;
	const char *next;
	void *it = NULL;

	if (json_count(at.schema) == 0)
		return;
	at.keeps_unknown |= json_lookup_flag(
		at.schema, "x-kubernetes-preserve-unknown-fields");
	for (size_t i = 0; json_item(value, i) != NULL; i++) {
		char path[400];

		(void)snprintf(path, sizeof(path), "%.350s[%zu]", at.path, i);
		prune(json_edit_item(value, i), (struct position){
			.schema = json_member(at.schema, "items"), .path = path,
			.keeps_unknown = at.keeps_unknown,
		}, notes);
	}
	next = json_each(value, &it, &unused);
	while (next != NULL) {
		const char *key = next;

		/* Advance first, because the member may be removed. */
		next = json_each(value, &it, &unused);
		prune_member(value, key, &at, notes);
	}
}

int custom_resource_adapt(const struct custom_resource *c, struct json *object,
                          struct buf *notes, struct err *e)
{
	const struct json *version =
		served_version(c, json_text_at(object, "apiVersion"));

	if (json_find(c->definition, "spec.versions") == NULL)
		return 0;
	if (convert(c, object, json_text(json_member(version, "name")), notes,
	            e) < 0)
		return -1;
	/* The API server ignores such a status in a new object. */
	if (json_find(version, "subresources.status") != NULL)
		json_edit_remove(object, "status");
	if (!c->keeps_unknown)
		prune(object, (struct position){
			.schema = json_find(version, "schema.openAPIV3Schema"),
			.path = "",
		}, notes);
	return 0;
}
