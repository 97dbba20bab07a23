/* deletion_facts.c - read the owner, application and hooks of an object.
 *
 * Every version in the change log passes through here, so only the metadata is
 * read, and in place. */
#include "restore/deletions/deletion_facts.h"

#include "db/mvcc/fingerprint.h"
#include "db/objects/json_peek.h"
#include "db/objects/label_selector.h"
#include "restore/deletions/teardown.h"
#include "util/base/str.h"
#include "util/formats/protobuf.h"

enum tag {
	ARGO_ID, ARGO_LABEL, FLUX, FLUX_SPACE, HELM, HELM_SPACE, INSTANCE,
	HELM_HOOK, ARGO_HOOK, STATUS, TAGS
};

/* Labels and annotations. */
static const char *const tag_names[TAGS] = {
	[ARGO_ID] = "argocd.argoproj.io/tracking-id",
	[ARGO_LABEL] = "argocd.argoproj.io/instance",
	[FLUX] = "kustomize.toolkit.fluxcd.io/name",
	[FLUX_SPACE] = "kustomize.toolkit.fluxcd.io/namespace",
	[HELM] = "meta.helm.sh/release-name",
	[HELM_SPACE] = "meta.helm.sh/release-namespace",
	[INSTANCE] = "app.kubernetes.io/instance",
	[HELM_HOOK] = "helm.sh/hook",
	[ARGO_HOOK] = "argocd.argoproj.io/hook",
	[STATUS] = "status",
};

struct metadata {
	char tags[TAGS + 1][DELETION_FACTS_NAME];       /* the last is unused */
	char owner[OBJECT_UID], owner_kind[16];         /* of the last owner */
};

static uint64_t name_of(const char *scope, const char *name)
{
	return fingerprint_of(fingerprint_of(0, scope, strlen(scope)), name,
	                      strlen(name));
}

static uint64_t uid_of(const char *uid)
{
	return uid[0] != '\0' ? name_of("UID", uid) : 0;
}

static uint64_t application_of(enum tag tool, const char *space,
                               const char *name)
{
	return fingerprint_of(name_of(space, name), &tool, sizeof(tool));
}

static char *tag_of(struct metadata *m, const void *name, size_t len)
{
	size_t i = 0;

	while (i < TAGS && (strlen(tag_names[i]) != len ||
	                    memcmp(tag_names[i], name, len) != 0))
		i++;
	return m->tags[i];
}

static void copy_field(const struct protobuf_field *message, uint32_t number,
                       char *out, size_t size)
{
	const struct protobuf_field f =
		protobuf_find(message->data, message->len, number);

	if (f.type == PROTOBUF_BYTES && f.len > 0)
		str_copy_upto(out, size, f.data, f.len);
}

/* ObjectMeta fields: 11 is labels, 12 annotations, and 13 ownerReferences. */
static void read_protobuf(const struct object *o, struct metadata *m)
{
	const struct protobuf_field all = protobuf_find(o->data, o->len, 1);
	const unsigned char *at = all.data;
	struct protobuf_field f;

	while (all.len > 0 && protobuf_next(&f, &at, all.data + all.len)) {
		char name[64] = "";

		if (f.type != PROTOBUF_BYTES)
			continue;
		if (f.number == 11 || f.number == 12) {
			copy_field(&f, 1, name, sizeof(name));
			copy_field(&f, 2, tag_of(m, name, strlen(name)),
			           DELETION_FACTS_NAME);
		} else if (f.number == 13) {
			copy_field(&f, 1, m->owner_kind, sizeof(m->owner_kind));
			copy_field(&f, 4, m->owner, sizeof(m->owner));
		}
	}
}

static void read_json(const struct object *o, struct metadata *m)
{
	struct json_peek_walk all = { .name = NULL };
	struct json_peek text;

	if (!json_peek_member(json_peek_bytes(o->data, o->len), "metadata",
	                      &all.value))
		return;
	while (json_peek_next(&all)) {
		struct json_peek_walk w = { .value = all.value };
		const bool has_tags = json_peek_is(&all, "labels") ||
		                      json_peek_is(&all, "annotations");

		while (has_tags && json_peek_next(&w))
			json_peek_text(w.value, tag_of(m, w.name, w.name_len),
			               DELETION_FACTS_NAME);
		while (json_peek_is(&all, "ownerReferences") &&
		       json_peek_next_item(&w)) {
			if (json_peek_member(w.value, "uid", &text))
				json_peek_text(text, m->owner, OBJECT_UID);
			if (json_peek_member(w.value, "kind", &text))
				json_peek_text(text, m->owner_kind,
				               sizeof(m->owner_kind));
		}
	}
}

/* Argo CD writes "[NAMESPACE_]NAME:GROUP/KIND:...".  Before version 3, it used
 * the label INSTANCE, which many others set too. */
static const char *read_application(struct metadata *m,
                                    struct deletion_facts *out)
{
	static const enum tag order[] = {
		ARGO_ID, ARGO_LABEL, FLUX, HELM, INSTANCE,
	};

	for (size_t i = 0; i < COUNT(order); i++) {
		const enum tag tag = order[i];
		char *name = m->tags[tag];

		if (name[0] == '\0')
			continue;
		name[strcspn(name, ":")] = '\0';
		if (strchr(name, '_') != NULL)
			name += strcspn(name, "_") + 1;
		out->is_tracked = tag < HELM;
		out->application = tag == FLUX || tag == HELM
		                   ? application_of(tag, m->tags[tag + 1], name)
		                   : application_of(ARGO_ID, "", name);
		return name;
	}
	return "";
}

/* An upgrade prunes old revisions of a release, but never the deployed one. */
static void read_release(const struct resource_key *n, struct metadata *m,
                         struct deletion_facts *out)
{
	const char *name = n->name + strlen(HELM_RECORD_PREFIX);
	const char *end = strrchr(name, '.');

	str_copy_upto(m->tags[HELM], DELETION_FACTS_NAME, name,
	              end != NULL ? (size_t)(end - name) : 0);
	STR_COPY(m->tags[HELM_SPACE], n->space);
	out->is_routine = strcmp(m->tags[STATUS], "deployed") != 0;
}

bool deletion_facts_read(struct object_export *reader, const struct record *r,
                         const struct resource_key *n, const char *labels,
                         struct deletion_facts *out,
                         char name[DELETION_FACTS_NAME])
{
	AUTO(object_export_free) struct document one = DOCUMENT_INIT;
	struct err unused = ERR_INIT;   /* it is reported when it is restored */
	struct object_meta meta = { .created = 0 };
	struct metadata m = { .owner = "" };
	struct object o;

	if (object_export_decrypt(reader, r, &o, &unused) == 0)
		object_meta(&o, &meta);
	if (o.form == OBJECT_PROTOBUF)
		read_protobuf(&o, &m);
	else if (o.form == OBJECT_JSON)
		read_json(&o, &m);
	*out = (struct deletion_facts){
		.created = (uint64_t)r->create_revision,
		.uid = uid_of(meta.uid),
		.owner = uid_of(meta.controller[0] != '\0' ? meta.controller
		                                           : m.owner),
		.is_routine = strcmp(m.owner_kind, "Pod") == 0 ||
		              strcmp(m.owner_kind, "Job") == 0,
		.is_hook = m.tags[HELM_HOOK][0] != '\0' ||
		           m.tags[ARGO_HOOK][0] != '\0',
		.is_volume = strcmp(n->resource, "persistentvolumes") == 0,
	};
	if (helm_record_is(n)) {
		read_release(n, &m, out);
		meta.ending |= str_has_prefix(m.tags[STATUS], "uninstall");
	}
	(void)snprintf(name, DELETION_FACTS_NAME, "%.255s",
	               read_application(&m, out));
	if ((labels == NULL && !out->is_volume) ||
	    object_export_read(reader, r, &one, &unused) < 0)
		return meta.ending;
	if (out->is_volume)
		out->owner = uid_of(json_text_at(one.json,
		                                 "spec.claimRef.uid"));
	out->lacks_labels = labels != NULL && !label_selector_matches(
		labels, json_find(one.json, "metadata.labels"));
	return meta.ending;
}

struct record deletion_facts_key(const struct deletion *d,
                                 struct resource_key *n)
{
	(void)resource_key_parse(n, d->key, d->key_len);
	return (struct record){
		.key = (const unsigned char *)d->key, .key_len = d->key_len,
	};
}

static uint64_t defined_application(const struct resource_key *n)
{
	const char *kind = n->resource;

	if (strcmp(kind, "applications.argoproj.io") == 0)
		return application_of(ARGO_ID, "", n->name);
	if (strcmp(kind, "kustomizations.kustomize.toolkit.fluxcd.io") == 0)
		return application_of(FLUX, n->space, n->name);
	if (strcmp(kind, "helmreleases.helm.toolkit.fluxcd.io") == 0)
		return application_of(HELM, n->space, n->name);
	return 0;
}

void deletion_facts_complete(struct deletion *d, bool has_begun)
{
	struct resource_key n;

	(void)deletion_facts_key(d, &n);
	d->space = name_of("Namespace", n.space);
	d->kind = name_of("Kind", n.resource);
	d->is_pod = strcmp(n.resource, "pods") == 0;
	d->is_job = strcmp(n.resource, "jobs") == 0;
	d->defines = defined_application(&n);
	if (d->defines != 0) {
		d->cause = ACCIDENT_APPLICATION;
	} else if (strcmp(n.resource, "namespaces") == 0) {
		d->cause = ACCIDENT_NAMESPACE;
		d->defines = name_of("Namespace", n.name);
	} else if (strcmp(n.resource, DELETION_FACTS_CRDS) == 0) {
		d->cause = ACCIDENT_CRD;
		d->defines = name_of("Kind", n.name);
	} else if (strcmp(n.resource, "nodes") == 0) {
		d->space = d->kind;     /* an autoscaler may remove them */
	} else if (!helm_record_is(&n) || d->facts.application == 0) {
		d->facts.is_routine |= teardown_is_routine(&n);
	} else if (has_begun) {
		d->cause = ACCIDENT_RELEASE;
		d->defines = d->facts.application;
	}
	d->facts.is_routine &= d->defines == 0;
}
