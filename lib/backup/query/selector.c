/* selector.c - select keys by kubectl-style arguments or by etcd key prefix. */
#include "backup/query/selector.h"

#include "db/objects/json_peek.h"
#include "db/objects/object.h"
#include "util/base/str.h"
#include "util/base/strvec.h"
#include "util/base/suggest.h"

/* ---- kinds ---- */

/* A custom resource may share one of these names. Without a group, the name
 * means the built-in resource. */
static const char *const own[] = {
	"pods", "services", "endpoints", "nodes", "namespaces", "events",
	"configmaps", "secrets", "serviceaccounts", "persistentvolumes",
	"persistentvolumeclaims", "deployments", "daemonsets", "statefulsets",
	"replicasets", "jobs", "cronjobs", "ingresses", "ingressclasses",
	"networkpolicies", "roles", "rolebindings", "clusterroles",
	"clusterrolebindings", "storageclasses", "horizontalpodautoscalers",
	"poddisruptionbudgets", "priorityclasses", "resourcequotas",
	"limitranges", "leases", "replicationcontrollers",
};

/* Reduce "boats.v1.example.org" to "boats.example.org". */
static void drop_version(char *word)
{
	char *version = strchr(word, '.');
	size_t n = version == NULL ? 0 : strcspn(version + 1, ".");

	if (n > 1 && version[1] == 'v' && version[2] >= '1' &&
	    version[2] <= '9' && version[1 + n] == '.')
		(void)memmove(version, version + 1 + n,
		              strlen(version + 1 + n) + 1);
}

/* Does the name belong to a built-in API group? The name of a custom resource
 * always includes its group. */
static bool is_builtin(const char *resource)
{
	const char *group = strchr(resource, '.');
	const size_t n = group == NULL ? 0 : strlen(group);

	return group == NULL || strchr(group + 1, '.') == NULL ||
	       (n > 7 && strcmp(group + n - 7, ".k8s.io") == 0);
}

static bool is_well_known(const char *word)
{
	for (size_t i = 0; i < COUNT(own); i++)
		if (resource_key_matches(word, own[i]))
			return true;
	return false;
}

static void add_kind(struct selector *p, const char *word, size_t len)
{
	struct selector_kind *k = &p->kinds[p->n_kinds];

	if (len == 0)
		return;
	if (p->n_kinds == SELECTOR_KINDS) {
		p->overflow = true;
		return;
	}
	p->n_kinds++;
	str_copy_upto(k->word, sizeof(k->word), word, len);
	drop_version(k->word);
	k->custom = !is_builtin(k->word);
	k->own = !k->custom &&
	         (strchr(k->word, '.') != NULL || is_well_known(k->word));
}

static int check_overflow(const struct selector *p, struct err *e)
{
	return !p->overflow ? 0
	       : err_set(e, ERR_LIMIT, "'%.100s' selects too many kinds; "
	                 "select fewer at a time", p->word);
}

static void add_kinds(struct selector *p)
{
	/* As in kubectl, "all" covers workloads but not configuration. */
	static const char *const all[] = {
		"pods", "replicationcontrollers", "services", "daemonsets",
		"deployments", "replicasets", "statefulsets",
		"horizontalpodautoscalers", "cronjobs", "jobs",
	};
	size_t n;

	for (const char *at = p->word; *at != '\0'; at += n + (at[n] == ',')) {
		n = strcspn(at, ",");
		if (n != 3 || strncmp(at, "all", n) != 0) {
			add_kind(p, at, n);
			continue;
		}
		for (size_t i = 0; i < COUNT(all); i++)
			add_kind(p, all[i], strlen(all[i]));
	}
}

/* ---- keys without a leading slash ---- */

const char *selector_key_prefix(const char *arg)
{
	const char *slash = strchr(arg, '/');

	if (str_has_prefix(arg, SELECTOR_KEY_MARK))
		return arg + strlen(SELECTOR_KEY_MARK);
	/* No object has a slash in its name. */
	if (slash == arg || (slash != NULL && strchr(slash + 1, '/') != NULL))
		return arg;
	return NULL;
}

bool selector_has_maybe_key(const struct selector *p, const struct record *r)
{
	const size_t len = p->maybe_key == NULL ? 0 : strlen(p->maybe_key);

	if (len == 0 || !record_has_prefix(r, p->maybe_key))
		return false;
	return r->key_len == len || r->key[len] == '/' ||
	       r->key[len - 1] == '/';
}

static int check_ambiguity(struct selector *p, const struct keyspace *v,
                           struct err *e)
{
	const char *key = p->maybe_key;
	struct resource_key n;
	struct record r;

	for (size_t i = 0; key != NULL && !p->has_keys && i < v->count; i++) {
		keyspace_get(v, i, &r);
		p->has_keys = selector_has_maybe_key(p, &r);
	}
	for (size_t i = 0; p->has_keys && i < v->count; i++) {
		keyspace_get(v, i, &r);
		p->has_objects |= !selector_has_maybe_key(p, &r) &&
		                  selector_has(p, &r, &n);
	}
	if (!p->has_keys || (p->accepts_keys && !p->has_objects))
		return 0;
	(void)err_set(e, ERR_USAGE, "'%.100s' can mean both Kubernetes objects "
	              "and etcd keys", key);
	return err_hint(e, "write '" SELECTOR_KEY_MARK "%s' for the keys, "
	                "or add -n NAMESPACE or -A for the objects", key);
}

/* ---- CustomResourceDefinitions ---- */

/* Is the word in a list such as ["wg","wdg"]? */
static bool lists(struct json_peek names, const char *key, const char *word)
{
	char quoted[210];
	struct json_peek list;
	const char *end;

	if (!json_peek_member(names, key, &list))
		return false;
	end = memchr(list.at, ']', (size_t)(list.end - list.at));
	(void)snprintf(quoted, sizeof(quoted), "\"%s\"", word);
	return end != NULL && memmem(list.at, (size_t)(end - list.at), quoted,
	                             strlen(quoted)) != NULL;
}

static bool is_called(struct json_peek names, const char *word)
{
	static const char *const keys[] = { "plural", "singular", "kind" };
	struct json_peek value;
	char text[200];

	for (size_t i = 0; i < COUNT(keys); i++) {
		if (!json_peek_member(names, keys[i], &value))
			continue;
		json_peek_text(value, text, sizeof(text));
		if (strcasecmp(text, word) == 0)
			return true;
	}
	return lists(names, "shortNames", word) ||
	       lists(names, "categories", word);
}

/* Add the CRD `r` if it matches a requested kind that is not built in, or
 * "all". */
static void learn_one(struct selector *p, const struct record *r,
                      const struct resource_key *n, size_t n_kinds)
{
	struct json_peek spec, names;

	if (!json_peek_member(json_peek_bytes(r->value, r->value_len), "spec",
	                      &spec) ||
	    !json_peek_member(spec, "names", &names))
		return;
	for (size_t i = 0; i < n_kinds; i++)
		if (!p->kinds[i].own && is_called(names, p->kinds[i].word)) {
			add_kind(p, n->name, strlen(n->name));
			return;
		}
	if (strcmp(p->word, "all") == 0 && lists(names, "categories", "all"))
		add_kind(p, n->name, strlen(n->name));
}

int selector_learn(struct selector *p, const struct keyspace *v,
                   void (*decrypt)(void *arg, struct record *r), void *arg,
                   struct err *e)
{
	static const char part[] = "/customresourcedefinitions/";
	const size_t n_kinds = p->n_kinds;
	struct record r;
	struct resource_key n;
	struct object o;

	for (size_t i = 0; n_kinds > 0 && i < v->count; i++) {
		keyspace_get(v, i, &r);
		if (memmem(r.key, r.key_len, part, strlen(part)) == NULL ||
		    !resource_key_parse(&n, r.key, r.key_len))
			continue;
		decrypt(arg, &r);
		object_read(&o, r.value, r.value_len);
		p->has_encrypted_crds |= o.form == OBJECT_ENCRYPTED;
		learn_one(p, &r, &n, n_kinds);
	}
	if (check_overflow(p, e) < 0)
		return -1;
	return check_ambiguity(p, v, e);
}

void selector_warn_encrypted(const struct selector *p, notice_fn notice)
{
	bool needs_crds = strcmp(p->word, "all") == 0;

	for (size_t i = 0; i < p->n_kinds; i++)
		needs_crds |= !p->kinds[i].own && !p->kinds[i].custom &&
		              !resource_key_is_builtin(p->kinds[i].word);
	if (needs_crds && p->has_encrypted_crds)
		notice_send(notice, "warning: '%.200s' may omit custom "
		            "resources, because their definitions are "
		            "encrypted; specify them as PLURAL.GROUP", p->word);
}

/* ---- matching ---- */

int selector_parse(struct selector *p, int argc, char **argv, const char *space,
                   struct err *e)
{
	const char *slash;

	*p = (struct selector){ .space = space };
	if (argc == 0)
		return 0;
	p->prefix = selector_key_prefix(argv[0]);
	if (p->prefix != NULL && p->prefix[0] == '\0')
		return err_set(e, ERR_USAGE, "a key must follow '"
		               SELECTOR_KEY_MARK "'");
	if (p->prefix != NULL)
		return argc == 1 ? 0 : err_set(e, ERR_USAGE,
			"no further argument is allowed after a key");
	slash = strchr(argv[0], '/');
	(void)snprintf(p->word, sizeof(p->word), "%.*s",
	               (int)strcspn(argv[0], "/"), argv[0]);
	if (slash != NULL && argc > 1)
		return err_set(e, ERR_USAGE, "'%s' already includes a name; "
		               "unexpected argument '%s'", argv[0], argv[1]);
	if (argc > 2)
		return err_set(e, ERR_USAGE, "unexpected argument '%s'; give "
		               "only one kind and one name", argv[2]);
	if (slash != NULL && slash[1] != '\0')
		p->name = slash + 1;
	else if (argc > 1)
		p->name = argv[1];
	p->overflow = strcspn(argv[0], "/") >= sizeof(p->word);
	add_kinds(p);
	return check_overflow(p, e);
}

static bool kind_means(const struct selector_kind *k, const char *resource)
{
	return resource_key_matches(k->word, resource) &&
	       !(is_builtin(resource) ? k->custom : k->own);
}

static bool has_kind(const struct selector *p, const char *resource)
{
	for (size_t i = 0; i < p->n_kinds; i++)
		if (kind_means(&p->kinds[i], resource))
			return true;
	return false;
}

bool selector_has(const struct selector *p, const struct record *r,
                  struct resource_key *out)
{
	bool is_object = resource_key_parse(out, r->key, r->key_len);

	/* A deletion has no value that could show what the key was. */
	if (is_object && r->value_len > 0 && selector_is_plain_key(r)) {
		resource_key_clear(out);
		is_object = false;
	}
	if (p->prefix != NULL)
		return record_has_prefix(r, p->prefix);
	if ((p->word[0] == '\0' && p->space == NULL) ||
	    (p->accepts_keys && selector_has_maybe_key(p, r)))
		return true;
	return is_object &&
	       (p->word[0] == '\0' || has_kind(p, out->resource)) &&
	       (p->space == NULL || strcmp(p->space, out->space) == 0) &&
	       (p->name == NULL || strcmp(p->name, out->name) == 0);
}

bool selector_has_cluster_scoped(const struct selector *p,
                                 const struct resource_key *n)
{
	const bool is_namespace = strcmp(n->resource, "namespaces") == 0;

	if (p->prefix != NULL || p->space == NULL || n->resource[0] == '\0' ||
	    n->space[0] != '\0')
		return false;
	if (p->word[0] == '\0' ? !is_namespace : !has_kind(p, n->resource))
		return false;
	if (p->name != NULL)
		return strcmp(p->name, n->name) == 0;
	return !is_namespace || strcmp(p->space, n->name) == 0;
}

/* ---- unrecognized kinds ---- */

bool selector_is_recognized(const struct selector *p, const struct keyspace *v)
{
	struct record r;
	struct resource_key n;

	for (size_t i = 0; i < p->n_kinds; i++)
		if (p->kinds[i].own && is_well_known(p->kinds[i].word))
			return true;
	for (size_t i = 0; i < v->count; i++) {
		keyspace_get(v, i, &r);
		if (selector_has(p, &r, &n) || has_kind(p, n.resource))
			return true;
	}
	return false;
}

void selector_note_kind(struct selector *p, const char *resource)
{
	for (size_t i = 0; i < p->n_kinds; i++)
		if (!p->kinds[i].seen && kind_means(&p->kinds[i], resource))
			p->kinds[i].seen = true;
}

int selector_check_kinds(const struct selector *p, bool strict,
                         notice_fn notice, struct err *e)
{
	const size_t n_own = COUNT(own);

	for (size_t i = 0; !p->has_keys && i < p->n_kinds; i++) {
		const struct selector_kind *k = &p->kinds[i];

		if (k->seen || (k->own && is_well_known(k->word)))
			continue;
		if (strict && suggest_word(k->word, own, n_own) != NULL) {
			(void)err_set(e, ERR_MISSING, "unrecognized kind '%s'",
			              k->word);
			suggest_hint(e, k->word, own, n_own);
			return -1;
		}
		notice_send(notice, "warning: no entry has the kind '%s'; "
		            "check the spelling, and use the plural name for "
		            "a custom resource", k->word);
	}
	return 0;
}

/* ---- names ---- */

bool selector_is_plain_key(const struct record *r)
{
	struct object o;

	if (resource_key_has_default_prefix(r->key, r->key_len))
		return false;
	object_read(&o, r->value, r->value_len);
	return o.form == OBJECT_OTHER;
}

void selector_title(const struct record *r, const struct resource_key *n,
                    char *out, size_t size)
{
	if (n->resource[0] == '\0')
		(void)snprintf(out, size, "%.*s", (int)r->key_len,
		               (const char *)r->key);
	else
		(void)snprintf(out, size, "%s/%s", n->resource, n->name);
}

void selector_json(struct jsonout *o, const struct record *r,
                   const struct resource_key *n)
{
	jsonout_text(o, "key", r->key, r->key_len);
	jsonout_str(o, "resource", n->resource);
	jsonout_str(o, "namespace", n->space);
	jsonout_str(o, "name", n->name);
}

/* ---- suggestions ---- */

enum { WORDS_MAX = 4000 };

/* A lack of memory only costs a suggestion. */
static void add_word(struct strvec *w, const char *word)
{
	if (w->count < WORDS_MAX &&
	    (w->count == 0 || strcmp(w->list[w->count - 1], word) != 0))
		strvec_add(w, "%s", word);
}

/* Collect the names of the requested kind, or else all kinds. Returns true for
 * names. */
static bool collect_candidates(const struct selector *p,
                               const struct keyspace *v, struct strvec *w)
{
	struct selector kind = *p;
	struct resource_key n;
	struct record r;

	kind.name = NULL;
	for (size_t i = 0; p->name != NULL && i < v->count; i++) {
		keyspace_get(v, i, &r);
		if (selector_has(&kind, &r, &n))
			add_word(w, n.name);
	}
	if (w->count > 0)
		return true;
	for (size_t i = 0; i < v->count; i++) {
		keyspace_get(v, i, &r);
		if (resource_key_parse(&n, r.key, r.key_len))
			add_word(w, n.resource);
	}
	return false;
}

int selector_none(const struct selector *p, const struct keyspace *v,
                  const char *file, struct err *e)
{
	AUTO(strvec_clear) struct strvec w = STRVEC_INIT;
	const char *what = p->word[0] != '\0' ? p->word : "objects";
	bool names;

	(void)err_set(e, ERR_MISSING, "'%s' has no %.200s%s%.200s%s%.100s%s",
	              file, p->prefix != NULL ? p->prefix : what,
	              p->name != NULL ? "/" : "",
	              p->name != NULL ? p->name : "",
	              p->space != NULL ? " in namespace '" : "",
	              p->space != NULL ? p->space : "",
	              p->space != NULL ? "'" : "");
	names = p->prefix == NULL && collect_candidates(p, v, &w);
	suggest_hint(e, names ? p->name : p->word,
	             (const char *const *)w.list, w.count);
	return -1;
}
