#include "existing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/ends.h"
#include "files/file.h"
#include "formats/json.h"
#include "formats/yaml.h"
#include "kube_minor.h"
#include "objects/object.h"
#include "objects/skim.h"

/* ---- kinds ---- */

enum { KIND = 300, PLACE = 600 };

/* "Boat.example.org".  Kubernetes' own kinds go without their group: some moved
 * from one to another, and there are no two of a name. */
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
	(void)snprintf(out, PLACE, "%s %s", kind, space);
}

/* ---- what kubectl prints ---- */

struct item {
	const char *version, *kind, *space, *name, *deleted;
	const char *kubelet;            /* the version of a node's */
};

static int keep(struct existing *p, const char *kind, const char *space,
                const char *name, struct err *e)
{
	struct existing_object *o;

	if (p->count == p->room) {
		size_t room = p->room == 0 ? 256 : 2 * p->room;
		void *list = reallocarray(p->list, room, sizeof(*p->list));

		if (list == NULL)
			return err_nomem(e);
		p->list = list;
		p->room = room;
	}
	o = &p->list[p->count++];
	*o = (struct existing_object){
		strdup(kind), strdup(space), strdup(name),
	};
	return o->kind == NULL || o->space == NULL || o->name == NULL
	       ? err_nomem(e) : 0;
}

static void learn_minor(struct existing *p, const struct item *i)
{
	unsigned minor = 0;

	if (i->kubelet != NULL)
		minor = kube_minor_read(i->kubelet);
	else if (strcmp(i->kind, "APIService") == 0)
		minor = kube_minor_of_service(i->name);
	p->minor = minor > p->minor ? minor : p->minor;
}

static int add(struct existing *p, const struct item *i, struct err *e)
{
	const char *space = i->space == NULL ? "" : i->space;
	char kind[KIND], place[PLACE];

	/* kubectl 1.30 prints the empty lists of some kinds as objects. */
	if (i->kind != NULL && i->name == NULL && ends_with(i->kind, "List"))
		return 0;
	if (i->kind == NULL || i->name == NULL)
		return err_set(e, ERR_FORM, "an object in it has no kind or "
		               "name");
	full_kind(i->version == NULL ? "" : i->version, i->kind, kind);
	kind_in(kind, space, place);
	learn_minor(p, i);
	if (totals_add(&p->kinds, kind, 0, e) < 0 ||
	    totals_add(&p->places, place, 0, e) < 0)
		return -1;
	if (i->deleted == NULL)
		return keep(p, kind, space, i->name, e);
	return strcmp(kind, "Namespace") == 0
	       ? totals_add(&p->ending, i->name, 0, e) : 0;
}

static int add_json(struct existing *p, const struct json *j, struct err *e)
{
	return add(p, &(struct item){
		.version = json_text(json_member(j, "apiVersion")),
		.kind = json_text(json_member(j, "kind")),
		.space = json_text(json_find(j, "metadata.namespace")),
		.name = json_text(json_find(j, "metadata.name")),
		.deleted = json_text(json_find(j,
		                               "metadata.deletionTimestamp")),
		.kubelet = json_text(json_find(
			j, "status.nodeInfo.kubeletVersion")),
	}, e);
}

static int parse_one(struct existing *p, struct skim text, struct err *e)
{
	struct json *j = NULL;
	int rc = json_parse_kept(&j, text.at, (size_t)(text.end - text.at),
	                         BUF_MAX_STATE, e);

	if (rc == 0)
		rc = add_json(p, j, e);
	json_free(j);
	return rc;
}

static int cut_off(struct err *e)
{
	return err_set(e, ERR_FORM, "the list is cut off");
}

/* One object at a time: a large cluster has gigabytes of them. */
static int read_items(struct existing *p, struct skim items, struct err *e)
{
	struct skim_walk w = { .value = items };

	while (skim_next_item(&w))
		if (parse_one(p, skim_value(w.value), e) < 0)
			return -1;
	return skim_end(&w) == NULL ? cut_off(e) : 0;
}

static int read_json(struct existing *p, struct skim text, struct err *e)
{
	struct skim_walk w = { .value = text };
	_Bool list = 0;

	while (skim_next(&w)) {
		if (!skim_is(&w, "items"))
			continue;
		list = 1;
		if (read_items(p, w.value, e) < 0)
			return -1;
	}
	if (skim_end(&w) == NULL)
		return cut_off(e);
	return list ? 0 : parse_one(p, text, e);
}

static const char *text_at(const struct yaml_node *map, const char *key)
{
	const struct yaml_node *n = map == NULL ? NULL : yaml_get(map, key);

	return n == NULL || n->kind != YAML_SCALAR ? NULL : n->text;
}

static int add_yaml(struct existing *p, const struct yaml_node *n,
                    struct err *e)
{
	const struct yaml_node *meta = yaml_get(n, "metadata");
	const struct yaml_node *status = yaml_get(n, "status");

	return add(p, &(struct item){
		.version = text_at(n, "apiVersion"),
		.kind = text_at(n, "kind"),
		.space = text_at(meta, "namespace"),
		.name = text_at(meta, "name"),
		.deleted = text_at(meta, "deletionTimestamp"),
		.kubelet = text_at(status == NULL ? NULL
		                   : yaml_get(status, "nodeInfo"),
		                   "kubeletVersion"),
	}, e);
}

static int read_yaml(struct existing *p, const char *path,
                     struct skim text, struct err *e)
{
	const struct yaml_notes nobody = { .tell = NULL };
	const struct yaml_node *root, *items;
	const size_t len = (size_t)(text.end - text.at);
	struct yaml *c = NULL;
	int rc;

	if (len > BUF_MAX_CONFIG) {
		(void)err_set(e, ERR_LIMIT, "this is too much YAML");
		return err_hint(e, "take 'kubectl get -o json'");
	}
	rc = yaml_parse_loose(&c, path, text.at, len, &nobody, e);
	if (rc < 0)
		return -1;
	root = yaml_root(c);
	items = yaml_get(root, "items");
	if (items == NULL)
		rc = add_yaml(p, root, e);
	else
		for (items = items->first; rc == 0 && items != NULL;
		     items = items->next)
			rc = add_yaml(p, items, e);
	yaml_free(c);
	return rc;
}

static int by_name(const void *a, const void *b)
{
	const struct existing_object *x = a, *y = b;

	return strcmp(x->name, y->name);
}

static int read_text(struct existing *p, const char *path, int fd,
                     struct err *e)
{
	struct stat st;
	char *map;
	int rc;

	if (fstat(fd, &st) < 0)
		return err_sys(e, "cannot read '%s'", path);
	if (!S_ISREG(st.st_mode) || st.st_size == 0)
		return err_set(e, ERR_FORM, "it is empty, or no file");
	map = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
	if (map == MAP_FAILED)
		return err_sys(e, "cannot map '%s'", path);
	rc = map[0] == '{'
	     ? read_json(p, skim_bytes(map, (size_t)st.st_size), e)
	     : read_yaml(p, path, skim_bytes(map, (size_t)st.st_size), e);
	(void)munmap(map, (size_t)st.st_size);
	return rc;
}

static int read_output(struct existing *p, const char *path, struct err *e)
{
	int fd, rc;

	if (file_open(path, &fd, e) < 0)
		return -1;
	rc = read_text(p, path, fd, e);
	(void)close(fd);
	if (rc == 0 && p->count > 0)
		qsort(p->list, p->count, sizeof(*p->list), by_name);
	p->is_list = 1;
	/* Each cluster has these, and lists them only to those who ask for all
	 * kinds. */
	p->some = totals_find(&p->kinds, "APIService") == NULL;
	if (rc == 0 && p->all_kinds && p->some)
		return err_set(e, ERR_REFUSED, "it has not all kinds: no "
		               "APIServices, which each cluster has");
	return rc;
}

/* ---- */

int existing_open(struct existing *p, const char *path, struct err *e)
{
	const struct view_options o = { .revision = 0 };
	struct err why = ERR_INIT;

	if (database_open(&p->d, path, &o, &why) == 0)
		return database_judge(&p->d, e);
	if (why.kind != ERR_FORM) {
		*e = why;
		return -1;
	}
	return read_output(p, path, e) == 0 ? 0
	       : err_wrap(e, "'%s' is no snapshot, and not what kubectl get "
	                  "prints", path);
}

/* Of what is encrypted the kind is not known, but for its key. */
static const char *guess_kind(const struct existing *p, const char *resource)
{
	for (size_t i = 0; i < p->kinds.count; i++)
		if (names_mean(p->kinds.list[i].name, resource))
			return p->kinds.list[i].name;
	return "";
}

static _Bool in_list(const struct existing *p, const char *kind,
                     const char *space, const char *name)
{
	size_t low = 0, high = p->count;

	while (low < high) {
		size_t mid = low + (high - low) / 2;

		if (strcmp(p->list[mid].name, name) < 0)
			low = mid + 1;
		else
			high = mid;
	}
	for (; low < p->count && strcmp(p->list[low].name, name) == 0; low++)
		if (strcmp(p->list[low].space, space) == 0 &&
		    strcmp(p->list[low].kind, kind) == 0)
			return 1;
	return 0;
}

/* May the list lack the object though it exists?  Nobody asked for its kind,
 * or the API server told of none, for want of rights.  Where the definition of
 * a custom resource is gone, there are none. */
static _Bool is_unsure(const struct existing *p, const char *kind,
                       const struct names *n)
{
	static const char definition[] = "CustomResourceDefinition";
	char place[PLACE];

	if (p->all_kinds)
		return 0;
	if (strchr(kind, '.') != NULL &&
	    totals_find(&p->kinds, definition) != NULL &&
	    !in_list(p, definition, "", n->resource))
		return 0;
	kind_in(kind, n->space, place);
	return totals_find(&p->kinds, kind) == NULL ||
	       (p->some && totals_find(&p->places, place) == NULL);
}

static enum existing_state look_in_list(const struct existing *p,
                                        const struct record *r,
                                        const struct names *n)
{
	char kind[KIND];
	struct object o;

	object_read(&o, r->value, r->value_len);
	full_kind(o.api_version, o.kind[0] != '\0' ? o.kind
	          : guess_kind(p, n->resource), kind);
	if (in_list(p, kind, n->space, n->name))
		return totals_find(&p->ending, n->space) == NULL ? EXISTING_YES
		       : EXISTING_NO;
	return is_unsure(p, kind, n) ? EXISTING_UNKNOWN : EXISTING_NO;
}

static _Bool is_ending(const struct record *r)
{
	struct object_meta meta;
	struct object o;

	object_read(&o, r->value, r->value_len);
	object_meta(&o, &meta);
	return meta.ending;
}

/* "/registry/namespaces/shop" in the same registry as the object. */
static _Bool space_is_ending(const struct view *v, const struct record *r,
                             const struct names *n)
{
	const char *key = (const char *)r->key;
	const char *slash = memchr(key + 1, '/', r->key_len - 1);
	char space[KIND + sizeof(n->space)];
	struct record found;
	size_t at;

	if (n->space[0] == '\0' || slash == NULL || slash - key > KIND / 2)
		return 0;
	(void)snprintf(space, sizeof(space), "%.*s/namespaces/%s",
	               (int)(slash - key), key, n->space);
	at = view_find(v, space, strlen(space));
	if (at == v->count)
		return 0;
	view_get(v, at, &found);
	return is_ending(&found);
}

static enum existing_state look_in_view(const struct view *v,
                                        const struct record *r,
                                        const struct names *n)
{
	const size_t at = view_find(v, r->key, r->key_len);
	struct record now;

	if (at == v->count)
		return EXISTING_NO;
	view_get(v, at, &now);
	return is_ending(&now) || space_is_ending(v, &now, n) ? EXISTING_NO
	       : EXISTING_YES;
}

enum existing_state existing_look(const struct existing *p,
                                  const struct record *r,
                                  const struct names *n)
{
	return p->is_list ? look_in_list(p, r, n)
	       : look_in_view(&p->d.view, r, n);
}

_Bool existing_ends(const struct existing *p, const struct record *r,
                    const struct names *n)
{
	return totals_find(&p->ending, n->name) != NULL ||
	       view_find(&p->d.view, r->key, r->key_len) < p->d.view.count;
}

void existing_close(struct existing *p)
{
	for (size_t i = 0; i < p->count; i++) {
		free(p->list[i].kind);
		free(p->list[i].space);
		free(p->list[i].name);
	}
	free(p->list);
	totals_clear(&p->kinds);
	totals_clear(&p->places);
	totals_clear(&p->ending);
	database_close(&p->d);
	*p = (struct existing)EXISTING_INIT;
}
