/* object_export.c - print objects as YAML documents for `kubectl apply`. */
#include "restore/objects/object_export.h"

#include "backup/query/kube_minor.h"
#include "backup/query/selector.h"
#include "db/objects/api_convert.h"
#include "db/objects/label_selector.h"
#include "restore/conf/print_notice.h"
#include "util/base/notice.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/formats/yamlout.h"

enum {
	LOSSY_MAX = 10,                 /* objects listed by name */
	YAML_BYTES = 1000,              /* the initial size of a document */
};

int object_export_open(struct object_export *d, const struct query_flags *s,
                       const char *version, struct err *e)
{
	if (kube_minor_wanted(version, &d->minor, e) < 0 ||
	    secret_keys_open(&d->keys, s, e) < 0)
		return -1;
	return proto_schema_open(&d->types, e);
}

void object_export_for(struct object_export *d, const struct keyspace *v)
{
	if (d->minor == 0)
		d->cluster = v;
}

int object_export_decrypt(struct object_export *d, const struct record *r,
                          struct object *out, struct err *e)
{
	struct record copy = *r;

	return secret_keys_decrypt(&d->keys, &copy, &d->plain, out, e);
}

int object_export_meta(struct object_export *d, const struct record *r,
                       struct object_meta *out, struct err *e)
{
	struct object o;
	const int rc = object_export_decrypt(d, r, &o, e);

	object_meta(&o, out);
	return rc;
}

int object_export_read(struct object_export *d, const struct record *r,
                       struct document *out, struct err *e)
{
	struct object_print print = {
		.types = &d->types, .secrets = d->secrets, .lost = &out->lost,
		.omits_managed_fields = d->omits_managed_fields,
	};
	struct object o;

	out->at = *r;
	(void)resource_key_parse(&out->names, r->key, r->key_len);
	if (object_export_decrypt(d, r, &o, e) < 0 ||
	    object_json_parse(&o, &print, &out->json, e) < 0)
		return -1;
	/* An incomplete list would hide fields that are dropped. */
	return buf_check(&out->lost, e);
}

void object_export_free(struct document *one)
{
	json_free(one->json);
	buf_close(&one->lost);
	*one = (struct document)DOCUMENT_INIT;
}

/* Is the field within a skipped part? `line` is like "metadata.x[0]: field
 * 3". */
static bool is_skipped(const char *line,
                       bool (*skip)(const char *owner, const char *key))
{
	char owner[128] = "", key[128];

	while (strchr(":\n", *line) == NULL) {
		str_copy_upto(key, sizeof(key), line, strcspn(line, ".[:\n"));
		if (skip(owner, key))
			return true;
		(void)memcpy(owner, key, sizeof(owner));
		line += strcspn(line, ".:\n");
		line += *line == '.';
	}
	return false;
}

const char *object_export_title(const struct record *r, char out[ESCAPE_MAX])
{
	char name[750], title[1024];
	struct resource_key n;

	(void)resource_key_parse(&n, r->key, r->key_len);
	selector_title(r, &n, name, sizeof(name));
	(void)snprintf(title, sizeof(title), "%s%s%s", name,
	               n.space[0] != '\0' ? " in namespace " : "", n.space);
	return escape_name(title, out);
}

void object_export_report_unknown(struct object_export *d,
                                  const struct document *one,
                                  bool (*skip)(const char *owner,
                                               const char *key))
{
	char line[512];
	bool first = true;
	size_t n;

	for (const char *at = one->lost.data; at != NULL && *at != '\0';
	     at += n + (at[n] == '\n')) {
		n = strcspn(at, "\n");
		if (skip != NULL && is_skipped(at, skip))
			continue;
		d->lossy += first;
		if (d->lossy > LOSSY_MAX)
			return;
		if (first)
			(void)fprintf(stderr, "warning: %s has unknown fields, "
			              "which are omitted:\n",
			              SHOWN_OBJECT(&one->at));
		str_copy_upto(line, sizeof(line), at, n);
		(void)fprintf(stderr, "  %s\n", SHOWN_NAME(line));
		first = false;
	}
}

int object_export_convert(struct object_export *d, struct document *one,
                          struct err *e)
{
	struct json *converted;

	if (d->cluster != NULL)
		d->minor = kube_minor_in(d->cluster, &d->types, &one->at);
	d->cluster = NULL;
	if (api_convert_object(one->json, d->minor, &converted, e) < 0)
		return -1;
	if (converted != NULL) {
		json_free(one->json);
		one->json = converted;
	}
	return 0;
}

void object_export_format(const struct object_export *d,
                          const struct json *object,
                          struct object_export_text *out)
{
	*out = (struct object_export_text){
		.yaml = BUF_INIT(BUF_MAX_RPC),
		.old = api_convert_is_old(object, d->minor),
	};
	(void)buf_reserve(&out->yaml, YAML_BYTES);
	yamlout_json(&out->yaml, object, NULL);
}

bool object_export_has_labels(struct object_export *d, const struct record *r,
                              const char *labels)
{
	AUTO(object_export_free) struct document one = DOCUMENT_INIT;
	struct err why = ERR_INIT;

	if (labels == NULL || selector_is_plain_key(r))
		return labels == NULL;
	if (object_export_read(d, r, &one, &why) == 0)
		return label_selector_matches(
			labels, json_find(one.json, "metadata.labels"));
	object_export_fail(d, r, &why);
	return false;
}

int object_export_write(struct object_export *d,
                        struct object_export_text *text, struct err *e)
{
	/* Several exports of one command share standard output. */
	static bool has_document;
	const int rc = buf_check(&text->yaml, e);

	if (rc == 0) {
		(void)fputs(has_document ? "---\n" : "", stdout);
		has_document = true;
		d->count++;
		(void)fputs(text->yaml.data, stdout);
		d->old += text->old;
	}
	file_wipe(&text->yaml);
	return rc;
}

void object_export_fail(struct object_export *d, const struct record *r,
                        const struct err *why)
{
	notice_send(print_notice, "warning: %s is omitted: %s",
	            SHOWN_OBJECT(r), ERR_TEXT(why));
	if (d->failed++ == 0)
		d->why = why->kind;
}

int object_export_check(const struct object_export *d, struct err *e)
{
	if (d->failed == 0)
		return 0;
	(void)err_set(e, d->why, "%zu of the objects could not be printed",
	              d->failed);
	secret_keys_hint(&d->keys, e);
	return -1;
}

void object_export_warn(const struct object_export *d)
{
	if (d->lossy > LOSSY_MAX)
		(void)fprintf(stderr,
		              "warning: %zu more objects have unknown fields\n",
		              d->lossy - LOSSY_MAX);
	if (d->old > 0)
		(void)fprintf(stderr, "%zu objects use the API versions of "
		              "this cluster's Kubernetes 1.%u; for a newer "
		              "cluster, pass --for-version, such as 1.34\n",
		              d->old, d->minor);
}

void object_export_close(struct object_export *d)
{
	proto_schema_close(&d->types);
	secret_keys_clear(&d->keys);
	file_wipe(&d->plain);
}
