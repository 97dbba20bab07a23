/* kube_manifests.c - split multi-document YAML into Kubernetes objects. */
#include "cluster/config/kube_manifests.h"

#include "cluster/config/config.h"
#include "cluster/config/yaml_json.h"
#include "db/objects/object.h"
#include "util/base/array.h"
#include "util/files/file.h"
#include "util/formats/yaml.h"
#include "util/formats/yamlout.h"

static int read_head(const struct yaml_node *root, const char *source,
                     struct kube_object *o, struct err *e)
{
	const struct yaml_node *meta = yaml_get(root, "metadata");
	const char *missing;

	STR_COPY(o->api, config_text_in(root, "apiVersion", ""));
	STR_COPY(o->kind, config_text_in(root, "kind", ""));
	STR_COPY(o->name, config_text_in(meta, "name", ""));
	STR_COPY(o->space, config_text_in(meta, "namespace", ""));
	if (o->api[0] == '\0')
		missing = "apiVersion";
	else if (o->kind[0] == '\0')
		missing = "kind";
	else if (o->name[0] == '\0')
		missing = "metadata.name";
	else
		return 0;
	return err_set(e, ERR_USAGE, "%s: %s is missing", source, missing);
}

/* Detect the output of `kubectl get -o yaml`. The API server rejects an object
 * with these fields. */
static bool was_exported(const struct yaml_node *root)
{
	const struct yaml_node *meta = yaml_get(root, "metadata");

	return yaml_get(meta, "uid") != NULL ||
	       yaml_get(meta, "resourceVersion") != NULL ||
	       yaml_get(meta, "managedFields") != NULL;
}

/* Print the object without the fields that the API server manages. */
static int print_written(const struct yaml_node *root, struct buf *out,
                         struct err *e)
{
	/* The object may be a Secret. */
	AUTO(file_wipe) struct buf all = BUF_INIT(BUF_MAX_RPC);
	AUTO_JSON struct json *j = NULL;

	yaml_json_print(root, &all);
	if (buf_check(&all, e) < 0 || json_parse_buf(&j, &all, e) < 0)
		return -1;
	yamlout_json(out, j, object_is_server_field);
	return buf_check(out, e);
}

/* Use the document as it is, unless the object is an item of a List or was
 * exported from a cluster. In those cases, generate the text. */
static int set_text(struct kube_manifests *m, const struct yaml_node *root,
                    struct kube_object *o, struct err *e)
{
	AUTO(file_wipe) struct buf own = BUF_INIT(BUF_MAX_CONFIG);

	if (o->text != NULL && !was_exported(root))
		return 0;
	if (print_written(root, &own, e) < 0)
		return -1;
	o->text = arena_text(&m->texts, own.data, own.len);
	o->len = own.len;
	return o->text == NULL ? err_nomem(e) : 0;
}

/* `text` is NULL for an item of a List. */
static int add_one(struct kube_manifests *m, const char *source,
                   const struct yaml_node *root, const char *text, size_t len,
                   struct err *e)
{
	struct kube_object *o;

	if (ARRAY_RESERVE(m->list, m->count, m->room, e) < 0)
		return -1;
	o = &m->list[m->count];
	*o = (struct kube_object){ .text = text, .len = len };
	if (read_head(root, source, o, e) < 0 || set_text(m, root, o, e) < 0)
		return -1;
	m->count++;
	return 0;
}

static int add_items(struct kube_manifests *m, const char *source,
                     const struct yaml_node *list, struct err *e)
{
	const struct yaml_node *n = yaml_first(list, "items");
	char name[340];

	for (unsigned number = 1; n != NULL; n = n->next, number++) {
		(void)snprintf(name, sizeof(name), "%s, item %u", source,
		               number);
		if (add_one(m, name, n, NULL, 0, e) < 0)
			return -1;
	}
	return 0;
}

static int add_document(struct kube_manifests *m, const char *source,
                        unsigned number, const char *text, size_t len,
                        struct err *e)
{
	const struct yaml_notes no_warnings = { .report = NULL };
	const struct yaml_node *root;
	AUTO_YAML struct yaml *c = NULL;
	char name[300];

	(void)snprintf(name, sizeof(name), "%.250s, document %u", source,
	               number);
	if (yaml_parse_loose(&c, name, text, len, &no_warnings, e) < 0)
		return -1;
	root = yaml_root(c);
	/* Skip documents that are empty or contain only comments. */
	if (root->first == NULL)
		return 0;
	if (strcmp(config_text_in(root, "kind", ""), "List") == 0)
		return add_items(m, name, root, e);
	return add_one(m, name, root, text, len, e);
}

/* Find the next "---" separator, which may be followed by a comment. */
static const char *find_end(const char *at)
{
	while (*at != '\0') {
		if (strncmp(at, "---", 3) == 0 &&
		    strchr(" \t\r\n", at[3]) != NULL)
			return at;
		at += strcspn(at, "\n");
		at += *at == '\n';
	}
	return at;
}

int kube_manifests_add(struct kube_manifests *m, const char *source,
                       const char *text, struct err *e)
{
	unsigned number = 1;

	while (*text != '\0') {
		const char *end = find_end(text);

		if (end > text &&
		    add_document(m, source, number++, text,
		                 (size_t)(end - text), e) < 0)
			return -1;
		text = end + strcspn(end, "\n");
		text += *text == '\n';
	}
	return 0;
}

void kube_manifests_id(const struct kube_object *o, char out[KUBE_MANIFESTS_ID])
{
	(void)snprintf(out, KUBE_MANIFESTS_ID, "%s %s %s %s", o->api, o->kind,
	               o->space[0] == '\0' ? "-" : o->space, o->name);
}

bool kube_manifests_parse_id(const char *line, struct kube_object *out)
{
	*out = (struct kube_object){ .text = NULL };
	if (sscanf(line, "%159s %79s %79s %253s", out->api, out->kind,
	           out->space, out->name) != 4)
		return false;
	if (strcmp(out->space, "-") == 0)
		out->space[0] = '\0';
	return true;
}

bool kube_manifests_has(const struct kube_manifests *m, const char *id)
{
	char one[KUBE_MANIFESTS_ID];

	for (size_t i = 0; i < m->count; i++) {
		kube_manifests_id(&m->list[i], one);
		if (strcmp(one, id) == 0)
			return true;
	}
	return false;
}

int kube_manifests_json(const struct kube_object *o, struct buf *out,
                        struct err *e)
{
	const struct yaml_notes no_warnings = { .report = NULL };
	AUTO_YAML struct yaml *c = NULL;

	if (yaml_parse_loose(&c, o->name, o->text, o->len, &no_warnings, e) < 0)
		return -1;
	yaml_json_print(yaml_root(c), out);
	return buf_check(out, e);
}

void kube_manifests_clear(struct kube_manifests *m)
{
	free(m->list);
	arena_clear(&m->texts);
	*m = (struct kube_manifests)KUBE_MANIFESTS_INIT;
}
