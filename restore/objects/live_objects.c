/* live_objects.c - look up objects in a second snapshot or in kubectl
 * output. */
#include "restore/objects/live_objects.h"

#include <sys/mman.h>

#include "backup/datadir/database_open.h"
#include "backup/query/kube_minor.h"
#include "db/objects/json_peek.h"
#include "db/objects/object.h"
#include "restore/conf/print_notice.h"
#include "util/base/array.h"
#include "util/base/search.h"
#include "util/base/str.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/formats/json.h"
#include "util/formats/yaml.h"

/* ---- kinds ---- */

enum { KIND = 300, SCOPE = 600 };

/* Format a kind as "Boat.example.org". Built-in kinds omit the group: their
 * names are unique, and some have moved between groups. */
static void full_kind(const char *api_version, const char *kind, char *out)
{
	static const char own[] = ".k8s.io";
	size_t n = strcspn(api_version, "/");

	if (api_version[n] == '\0' || memchr(api_version, '.', n) == NULL ||
	    (n >= strlen(own) && memcmp(api_version + n - strlen(own), own,
	                                strlen(own)) == 0))
		n = 0;
	(void)snprintf(out, KIND, "%.100s%s%.*s", kind, n > 0 ? "." : "",
	               (int)(n < 180 ? n : 180), api_version);
}

static void kind_in(const char *kind, const char *space, char *out)
{
	(void)snprintf(out, SCOPE, "%s %s", kind, space);
}

/* ---- kubectl output ---- */

/* An object in JSON, or else in YAML. */
struct item {
	const struct json *json;
	const struct yaml_node *yaml;
};

/* Return the string at a path such as "metadata.name", or else `missing`. */
static const char *field(struct item i, const char *path, const char *missing)
{
	const char *text = json_text(json_find(i.json, path)), *word;
	const struct yaml_node *n = i.yaml;
	char key[64];
	size_t len;

	while (n != NULL && str_list_next(&path, ".", &word, &len)) {
		str_copy_upto(key, sizeof(key), word, len);
		n = yaml_get(n, key);
	}
	if (n != NULL && n->kind == YAML_SCALAR)
		text = n->text;
	return text != NULL ? text : missing;
}

static void describe_item(struct item i, struct live_objects_details *out)
{
	const char *space = field(i, "spec.claimRef.namespace", NULL);
	const char *claim = field(i, "spec.claimRef.name", NULL);
	const char *policy = field(i, "spec.persistentVolumeReclaimPolicy", "");

	STR_COPY(out->uid, field(i, "metadata.uid", ""));
	if (claim != NULL && space != NULL)
		(void)snprintf(out->bound_to, sizeof(out->bound_to), "%s/%s",
		               space, claim);
	else
		STR_COPY(out->bound_to, field(i, "spec.volumeName", ""));
	out->deletes_disk = strcmp(policy, "Delete") == 0;
}

static int keep(struct live_objects *p, const char *kind, const char *space,
                const char *name, struct item i, struct err *e)
{
	const char *deleted = field(i, "metadata.deletionTimestamp", NULL);
	struct live_objects_details d = { .state = LIVE_OBJECTS_YES };
	struct live_objects_object *o;

	if (ARRAY_RESERVE(p->list, p->count, p->capacity, e) < 0)
		return -1;
	o = &p->list[p->count++];
	*o = (struct live_objects_object){
		.kind = strdup(kind), .space = strdup(space),
		.name = strdup(name), .terminating = deleted != NULL,
	};
	if (o->kind == NULL || o->space == NULL || o->name == NULL)
		return err_nomem(e);
	if (strcmp(kind, "Namespace") != 0 &&
	    strcmp(kind, "PersistentVolume") != 0 &&
	    strcmp(kind, "PersistentVolumeClaim") != 0)
		return 0;
	describe_item(i, &d);
	o->deletes_disk = d.deletes_disk;
	o->uid = strdup(d.uid);
	o->bound_to = strdup(d.bound_to);
	return o->uid == NULL || o->bound_to == NULL ? err_nomem(e) : 0;
}

static int add(struct live_objects *p, struct item i, struct err *e)
{
	const char *kubelet = field(i, "status.nodeInfo.kubeletVersion", NULL);
	const char *space = field(i, "metadata.namespace", "");
	const char *name = field(i, "metadata.name", NULL);
	const char *word = field(i, "kind", NULL);
	char kind[KIND], scope[SCOPE];
	unsigned minor = 0;

	/* kubectl 1.30 prints the empty lists of some kinds as objects. */
	if (word != NULL && name == NULL && str_has_suffix(word, "List"))
		return 0;
	if (word == NULL || name == NULL)
		return err_set(e, ERR_FORM, "an object has no kind or name");
	full_kind(field(i, "apiVersion", ""), word, kind);
	kind_in(kind, space, scope);
	if (kubelet != NULL)
		minor = kube_minor_read(kubelet);
	else if (strcmp(word, "APIService") == 0)
		minor = kube_minor_of_service(name);
	p->minor = minor > p->minor ? minor : p->minor;
	if (tally_add(&p->kinds, kind, 0, e) < 0 ||
	    tally_add(&p->scopes, scope, 0, e) < 0 ||
	    tally_add(&p->spaces, space, 0, e) < 0)
		return -1;
	return keep(p, kind, space, name, i, e);
}

/* Keep the text of the newest item if undelete needs more than its details. */
static int keep_text(struct live_objects *p, struct json_peek text,
                     struct err *e)
{
	struct live_objects_object *o = &p->list[p->count - 1];

	if (strcmp(o->kind, "Service") != 0 &&
	    strcmp(o->kind, "CustomResourceDefinition") != 0)
		return 0;
	o->text = strndup(text.at, (size_t)(text.end - text.at));
	return o->text == NULL ? err_nomem(e) : 0;
}

static int parse_one(struct live_objects *p, struct json_peek text,
                     struct err *e)
{
	const size_t count = p->count;
	AUTO_JSON struct json *j = NULL;

	if (json_parse_stored(&j, text.at, (size_t)(text.end - text.at),
	                      BUF_MAX_STATE, e) < 0 ||
	    add(p, (struct item){ .json = j }, e) < 0)
		return -1;
	return p->count > count ? keep_text(p, text, e) : 0;
}

static int fail_truncated(struct err *e)
{
	return err_set(e, ERR_FORM, "the list is truncated");
}

/* Parse one object at a time, because the list can be gigabytes long. */
static int read_items(struct live_objects *p, struct json_peek items,
                      struct err *e)
{
	struct json_peek_walk w = { .value = items };

	while (json_peek_next_item(&w))
		if (parse_one(p, json_peek_value(w.value), e) < 0)
			return -1;
	return json_peek_end(&w) == NULL ? fail_truncated(e) : 0;
}

/* Read the first JSON document of `text`, and advance past it. */
static int read_document(struct live_objects *p, struct json_peek *text,
                         struct err *e)
{
	struct json_peek_walk w = { .value = *text };
	const char *start = text->at;
	bool list = false;

	while (json_peek_next(&w)) {
		if (!json_peek_is(&w, "items"))
			continue;
		list = p->has_items = true;
		if (read_items(p, w.value, e) < 0)
			return -1;
	}
	if (json_peek_end(&w) == NULL)
		return fail_truncated(e);
	text->at = json_peek_end(&w);
	return list ? 0 : parse_one(p, (struct json_peek){start, text->at}, e);
}

/* The output of several kubectl runs may have been appended to one file. */
static int read_json(struct live_objects *p, struct json_peek text,
                     struct err *e)
{
	while (text.at < text.end)
		if (isspace((unsigned char)*text.at))
			text.at++;
		else if (*text.at != '{')
			return err_set(e, ERR_FORM, "unexpected text after the "
			               "JSON list");
		else if (read_document(p, &text, e) < 0)
			return -1;
	return 0;
}

/* Record the line of a YAML parser warning in column 1, which means a second
 * document or a repeated top-level key. In both cases the parser drops
 * objects. */
static void note_dropped(void *arg, unsigned line, unsigned column,
                         const char *)
{
	if (column == 1)
		*(unsigned *)arg = line;
}

static int read_yaml(struct live_objects *p, const char *path,
                     struct json_peek text, struct err *e)
{
	unsigned dropped = 0;
	const struct yaml_notes notes = { note_dropped, &dropped };
	const struct yaml_node *root, *items;
	const size_t len = (size_t)(text.end - text.at);
	AUTO_YAML struct yaml *c = NULL;

	if (len > BUF_MAX_CONFIG) {
		(void)err_set(e, ERR_LIMIT,
		              "the file is too large to parse as YAML");
		return err_hint(e, "use 'kubectl get -o json'");
	}
	if (yaml_parse_loose(&c, path, text.at, len, &notes, e) < 0)
		return -1;
	root = yaml_root(c);
	items = yaml_get(root, "items");
	p->has_items = items != NULL;
	if (dropped != 0)
		return err_set(e, ERR_FORM, "a second YAML document or list "
		               "starts near line %u; use 'kubectl get -o json' "
		               "to combine several lists", dropped);
	if (items == NULL)
		return add(p, (struct item){ .yaml = root }, e);
	for (items = items->first; items != NULL; items = items->next)
		if (add(p, (struct item){ .yaml = items }, e) < 0)
			return -1;
	return 0;
}

static int by_name(const void *a, const void *b)
{
	const struct live_objects_object *x = a, *y = b;

	return strcmp(x->name, y->name);
}

static int read_text(struct live_objects *p, const char *path, struct err *e)
{
	AUTO_FD int fd = -1;
	struct stat st;
	char *map;
	int rc;

	if (file_open(path, &fd, e) < 0)
		return -1;
	if (fstat(fd, &st) < 0)
		return err_sys(e, "cannot read '%s'", path);
	if (!S_ISREG(st.st_mode) || st.st_size == 0)
		return err_set(e, ERR_FORM,
		               "it is empty or not a regular file");
	map = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
	if (map == MAP_FAILED)
		return err_sys(e, "cannot map '%s'", path);
	rc = map[0] == '{'
	     ? read_json(p, json_peek_bytes(map, (size_t)st.st_size), e)
	     : read_yaml(p, path, json_peek_bytes(map, (size_t)st.st_size), e);
	(void)munmap(map, (size_t)st.st_size);
	return rc;
}

static int read_output(struct live_objects *p, const char *path, struct err *e)
{
	if (read_text(p, path, e) < 0)
		return -1;
	ARRAY_SORT(p->list, p->count, by_name);
	p->is_list = true;
	/* Every cluster has APIServices, so a list without them lacks some
	 * kinds. */
	p->some = tally_find(&p->kinds, "APIService") == NULL;
	if (p->all_kinds && p->some)
		return err_set(e, ERR_REFUSED,
		               "the list does not cover all kinds: it has no "
		               "APIServices, which every cluster has");
	return 0;
}

/* ---- lookup ---- */

int live_objects_open(struct live_objects *p, const struct backup_ref *ref,
                      struct err *e)
{
	const struct keyspace_options o = { .filter = p->filter };
	struct err why = ERR_INIT;

	if (database_open(&p->d, ref, &o, print_notice, &why) == 0)
		return database_check(&p->d, e);
	if (why.kind != ERR_FORM || ref->kind != BACKUP_FILE)
		return err_copy(e, &why);
	return read_output(p, ref->path, e) == 0 ? 0
	       : err_wrap(e, "'%s' is neither a snapshot nor the output of "
	                  "'kubectl get'", ref->text);
}

/* The kind of an encrypted object can only be derived from its key. */
static const char *guess_kind(const struct live_objects *p,
                              const char *resource)
{
	for (size_t i = 0; i < p->kinds.count; i++)
		if (resource_key_matches(p->kinds.list[i].name, resource))
			return p->kinds.list[i].name;
	return "";
}

static bool is_before(const void *object, const void *name)
{
	const struct live_objects_object *o = object;

	return strcmp(o->name, name) < 0;
}

static const struct live_objects_object *find_item(const struct live_objects *p,
                                                   const char *kind,
                                                   const char *space,
                                                   const char *name)
{
	size_t low = search_lower_bound(p->list, p->count, sizeof(*p->list),
	                                name, is_before);

	for (; low < p->count && strcmp(p->list[low].name, name) == 0; low++)
		if (strcmp(p->list[low].space, space) == 0 &&
		    strcmp(p->list[low].kind, kind) == 0)
			return &p->list[low];
	return NULL;
}

/* Would the list show a cluster-scoped object of this kind if it existed? */
static bool lists_kind(const struct live_objects *p, const char *kind)
{
	return p->has_items && tally_find(&p->kinds, kind) != NULL;
}

/* Custom resources cannot outlive their definition. */
static bool definition_is_lost(const struct live_objects *p, const char *kind,
                               const struct resource_key *n)
{
	static const char definition[] = "CustomResourceDefinition";
	const struct live_objects_object *o;

	if (strchr(kind, '.') == NULL || !lists_kind(p, definition))
		return false;
	o = find_item(p, definition, "", n->resource);
	return o == NULL || o->terminating;
}

/* Every live namespace has at least a ServiceAccount.  If the list has nothing
 * in a namespace that is not known to be deleted, it was made with -n. */
static bool space_is_unlisted(const struct live_objects *p, const char *space)
{
	const struct live_objects_object *o;

	if (space[0] == '\0' || tally_find(&p->spaces, space) != NULL)
		return false;
	o = find_item(p, "Namespace", "", space);
	if (o != NULL)
		return !o->terminating;
	return !p->all_kinds && !lists_kind(p, "Namespace");
}

/* The list lacks the object.  That only means a deletion if the list covers
 * its namespace and kind: kubectl may not have been asked, or not allowed. */
static enum live_objects_state explain_absence(const struct live_objects *p,
                                               const char *kind,
                                               const struct resource_key *n)
{
	char scope[SCOPE];

	if (definition_is_lost(p, kind, n))
		return LIVE_OBJECTS_NO;
	if (space_is_unlisted(p, n->space))
		return LIVE_OBJECTS_SPACE_UNKNOWN;
	if (p->all_kinds && p->has_items)
		return LIVE_OBJECTS_NO;
	kind_in(kind, n->space, scope);
	if (!lists_kind(p, kind) ||
	    (p->some && tally_find(&p->scopes, scope) == NULL))
		return LIVE_OBJECTS_UNKNOWN;
	return LIVE_OBJECTS_NO;
}

/* *out is the listed object, or NULL. */
static enum live_objects_state state_in_list(
	struct live_objects *p, const struct record *r,
	const struct resource_key *n, const struct live_objects_object **out)
{
	const struct live_objects_object *space;
	struct err unused = ERR_INIT;
	char kind[KIND];
	struct object o;

	/* Ignore a decryption error here. If the object has to be restored, the
	 * error is reported when it is printed. */
	(void)!object_export_decrypt(p->reader, r, &o, &unused);
	full_kind(o.api_version, o.kind[0] != '\0' ? o.kind
	          : guess_kind(p, n->resource), kind);
	*out = find_item(p, kind, n->space, n->name);
	if (*out == NULL)
		return explain_absence(p, kind, n);
	space = find_item(p, "Namespace", "", n->space);
	if (space != NULL && space->terminating)
		return LIVE_OBJECTS_SPACE_TERMINATING;
	return (*out)->terminating ? LIVE_OBJECTS_TERMINATING
	                           : LIVE_OBJECTS_YES;
}

static bool is_terminating(struct live_objects *p, const struct record *r,
                           const char *resource)
{
	struct err unused = ERR_INIT;
	struct object_meta meta;

	/* An object that cannot be decrypted counts as not terminating. Secrets
	 * get no warning about that: most clusters encrypt them, and they
	 * rarely have finalizers. */
	if (object_export_meta(p->reader, r, &meta, &unused) < 0 &&
	    strcmp(resource, "secrets") != 0)
		p->undecrypted = true;
	return meta.ending;
}

/* Look up "/registry/namespaces/NAME" under the same prefix as the object. */
static bool space_is_terminating(struct live_objects *p,
                                 const struct record *r,
                                 const struct resource_key *n)
{
	const char *key = (const char *)r->key;
	const size_t len = resource_key_prefix_len(key, r->key_len);
	char space[KIND + sizeof(n->space)];
	struct record found;

	if (n->space[0] == '\0' || len == 0 || len > KIND / 2)
		return false;
	(void)snprintf(space, sizeof(space), "%.*s/namespaces/%s", (int)len,
	               key, n->space);
	return records_find(&p->d.view, space, strlen(space), &found) &&
	       is_terminating(p, &found, "namespaces");
}

enum live_objects_state live_objects_look(struct live_objects *p,
                                          const struct record *r,
                                          const struct resource_key *n)
{
	const struct live_objects_object *listed;
	struct record now;

	if (p->source.look != NULL)
		return p->source.look(p->source.arg, r, n);
	if (p->is_list)
		return state_in_list(p, r, n, &listed);
	if (!records_find(&p->d.view, r->key, r->key_len, &now))
		return LIVE_OBJECTS_NO;
	if (space_is_terminating(p, r, n))
		return LIVE_OBJECTS_SPACE_TERMINATING;
	return is_terminating(p, &now, n->resource) ? LIVE_OBJECTS_TERMINATING
	       : LIVE_OBJECTS_YES;
}

static int read_stored(struct live_objects *p, size_t at, struct json **out,
                       struct err *e)
{
	const struct record now = records_at(&p->d.view, at);
	AUTO(object_export_free) struct document one = DOCUMENT_INIT;

	if (object_export_read(p->reader, &now, &one, e) < 0)
		return err_wrap(e, "'%s'", p->d.in.path);
	*out = one.json;
	one.json = NULL;
	return 0;
}

/* Read an existing object from the cluster or the snapshot. */
static int read_current(struct live_objects *p, const struct record *r,
                        struct json **out, struct err *e)
{
	if (p->source.read != NULL)
		return p->source.read(p->source.arg, r, out, e);
	return read_stored(p, keyspace_find(&p->d.view, r->key, r->key_len),
	                   out, e);
}

int live_objects_describe(struct live_objects *p, const struct record *r,
                          struct live_objects_details *out, struct err *e)
{
	const struct live_objects_object *o;
	AUTO_JSON struct json *now = NULL;
	struct resource_key n;

	*out = (struct live_objects_details){ .state = LIVE_OBJECTS_NO };
	if (!resource_key_parse(&n, r->key, r->key_len))
		return 0;
	if (p->source.look != NULL || !p->is_list) {
		out->state = live_objects_look(p, r, &n);
		if (out->state != LIVE_OBJECTS_NO &&
		    !live_objects_is_unknown(out->state) &&
		    read_current(p, r, &now, e) < 0)
			return -1;
		describe_item((struct item){ .json = now }, out);
		return 0;
	}
	out->state = state_in_list(p, r, &n, &o);
	if (o == NULL || o->uid == NULL)
		return 0;
	STR_COPY(out->uid, o->uid);
	STR_COPY(out->bound_to, o->bound_to);
	out->deletes_disk = o->deletes_disk;
	return 0;
}

static int parse_listed(const struct live_objects_object *o, struct json **out,
                        struct err *e)
{
	return json_parse_stored(out, o->text, strlen(o->text), BUF_MAX_STATE,
	                         e);
}

int live_objects_read(struct live_objects *p, const struct record *r,
                      struct json **out, struct err *e)
{
	const struct live_objects_object *o;
	struct resource_key n;

	*out = NULL;
	if (!resource_key_parse(&n, r->key, r->key_len) ||
	    live_objects_look(p, r, &n) != LIVE_OBJECTS_YES)
		return 0;
	if (p->source.look != NULL || !p->is_list)
		return read_current(p, r, out, e);
	(void)state_in_list(p, r, &n, &o);
	return o == NULL || o->text == NULL ? 0 : parse_listed(o, out, e);
}

void live_objects_each_service(struct live_objects *p,
                               void (*visit)(void *arg, const struct json *j),
                               void *arg)
{
	struct err unused = ERR_INIT;
	struct resource_key n;
	struct record r;

	if (p->source.look != NULL)
		return;
	for (size_t i = 0; i < p->count; i++) {
		AUTO_JSON struct json *j = NULL;

		if (p->list[i].text != NULL &&
		    strcmp(p->list[i].kind, "Service") == 0 &&
		    parse_listed(&p->list[i], &j, &unused) == 0)
			visit(arg, j);
	}
	for (size_t i = 0; i < p->d.view.count; i++) {
		AUTO_JSON struct json *j = NULL;

		keyspace_get(&p->d.view, i, &r);
		if (resource_key_parse(&n, r.key, r.key_len) &&
		    strcmp(n.resource, "services") == 0 &&
		    read_stored(p, i, &j, &unused) == 0)
			visit(arg, j);
	}
}

void live_objects_close(struct live_objects *p)
{
	for (size_t i = 0; i < p->count; i++) {
		free(p->list[i].kind);
		free(p->list[i].space);
		free(p->list[i].name);
		free(p->list[i].uid);
		free(p->list[i].bound_to);
		free(p->list[i].text);
	}
	free(p->list);
	tally_clear(&p->kinds);
	tally_clear(&p->scopes);
	tally_clear(&p->spaces);
	database_close(&p->d);
	*p = (struct live_objects)LIVE_OBJECTS_INIT;
}
