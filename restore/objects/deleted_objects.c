/* deleted_objects.c - find the objects of a snapshot that no longer exist. */
#include "restore/objects/deleted_objects.h"

#include "db/mvcc/fingerprint.h"
#include "db/objects/label_selector.h"
#include "db/objects/object.h"
#include "restore/objects/pod_spec.h"
#include "util/base/str.h"

/* ---- creation order ---- */

/* Other objects depend on these kinds. For example, a token Secret is deleted
 * again if its ServiceAccount does not exist.  A quota may have been lowered
 * below what the claims use.  A workload adopts the last three kinds, but would
 * create its own if they did not exist yet. */
static const char *const first[] = {
	"namespaces", "customresourcedefinitions.apiextensions.k8s.io",
	"priorityclasses", "storageclasses", "persistentvolumes",
	"serviceaccounts", "secrets", "configmaps", "clusterroles",
	"clusterrolebindings", "roles", "rolebindings", "limitranges",
	"persistentvolumeclaims", "resourcequotas", "networkpolicies",
	"services", "controllerrevisions", "replicasets", "pods",
};

/* These send requests to a server, which must be restored before them. */
static const char *const last[] = {
	"apiservices.apiregistration.k8s.io", "mutatingwebhookconfigurations",
	"validatingwebhookconfigurations", NULL,
};

#define FIRST COUNT(first)
static_assert(FIRST < DELETED_OBJECTS_CUSTOM, "each has its rank");

unsigned char deleted_objects_rank(const char *resource)
{
	unsigned char i = 0;

	if (str_is_one_of(resource, last))
		return DELETED_OBJECTS_LAST;
	while (i < FIRST && strcmp(first[i], resource) != 0)
		i++;
	/* An operator would likewise create the objects of its resource. */
	return i == FIRST && strchr(resource, '.') != NULL
	       ? DELETED_OBJECTS_CUSTOM : i;
}

/* ---- the view ---- */

bool deleted_objects_get(const struct deleted_objects *m, size_t i,
                         struct record *r, struct resource_key *n)
{
	keyspace_get(&m->d.view, i, r);
	return resource_key_parse(n, r->key, r->key_len);
}

int deleted_objects_read(const struct deleted_objects *m, size_t i,
                         struct document *out, struct err *e)
{
	struct record r;

	if (i == m->d.view.count)
		return 0;
	keyspace_get(&m->d.view, i, &r);
	return object_export_read(m->reader, &r, out, e);
}

int deleted_objects_describe(struct deleted_objects *m, size_t i,
                             struct live_objects_details *out, struct err *e)
{
	struct record r;

	if (i == m->d.view.count)
		return 0;
	keyspace_get(&m->d.view, i, &r);
	return live_objects_describe(&m->now, &r, out, e);
}

size_t deleted_objects_index(const struct deleted_objects *m,
                             const struct record *r)
{
	return keyspace_find(&m->d.view, r->key, r->key_len);
}

int deleted_objects_prepare_marks(struct deleted_objects *m, struct err *e)
{
	if (m->marks == NULL)
		m->marks = calloc(m->d.view.count + 1, 1);
	return m->marks != NULL ? 0 : err_nomem(e);
}

void deleted_objects_replace_view(struct deleted_objects *m,
                                  const struct keyspace *v)
{
	const uint64_t revision = m->d.view.revision;

	keyspace_close(&m->d.view);
	m->d.view = *v;
	m->d.view.revision = revision;
	free(m->excluded);
	free(m->uids);
	m->excluded = NULL;
	m->uids = NULL;
}

/* ---- selecting ---- */

bool deleted_objects_is_generated(const struct resource_key *n)
{
	static const char *const made[] = {
		"nodes", "events", "leases", "csinodes", "volumeattachments",
		"podmetrics", "ranges", "masterleases", "controllerrevisions",
		"certificatesigningrequests", "ipaddresses",
		"csistoragecapacities", "resourceslices", "leasecandidates",
		NULL,
	};
	static const char *const names[][2] = {
		{ "configmaps", "kube-root-ca.crt" },
		{ "configmaps", "extension-apiserver-authentication" },
		{ "servicecidrs", "kubernetes" },
	};

	if (str_is_one_of(n->resource, made))
		return true;
	for (size_t i = 0; i < COUNT(names); i++)
		if (strcmp(names[i][0], n->resource) == 0 &&
		    strcmp(names[i][1], n->name) == 0)
			return true;
	/* The API server's own Service. */
	return strcmp(n->space, "default") == 0 &&
	       strcmp(n->name, "kubernetes") == 0 &&
	       (strcmp(n->resource, "services") == 0 ||
	        strcmp(n->resource, "endpoints") == 0 ||
	        strcmp(n->resource, "endpointslices") == 0);
}

/* Calico and other software store keys in the same etcd, and some look like
 * objects. */
bool deleted_objects_is_foreign(const struct deleted_objects *m,
                                const struct record *r,
                                const struct resource_key *n)
{
	struct object o;

	if (n->resource[0] == '\0')
		return true;
	if (resource_key_has_default_prefix(r->key, r->key_len))
		return false;
	/* An API server may use another prefix.  Any program may store JSON or
	 * CBOR, so those count only under a prefix that holds a cluster. */
	object_read(&o, r->value, r->value_len);
	if (o.form == OBJECT_JSON || o.form == OBJECT_CBOR)
		return deleted_objects_find(m, r, "namespaces/kube-system") ==
		       m->d.view.count;
	return o.form == OBJECT_OTHER;
}

bool deleted_objects_is_named(const struct deleted_objects *m,
                              const struct record *r)
{
	struct resource_key n;

	return m->pick.name != NULL && selector_has(&m->pick, r, &n);
}

/* An unreadable object may match, and is reported when it is printed. */
bool deleted_objects_is_selected(struct deleted_objects *m,
                                 const struct record *r,
                                 struct resource_key *n)
{
	AUTO(object_export_free) struct document one = DOCUMENT_INIT;
	struct err unused = ERR_INIT;
	bool matches = selector_has(&m->pick, r, n);
	const int mark = m->marks != NULL
	        ? m->marks[deleted_objects_index(m, r)] : 0;

	if (mark != DELETED_OBJECTS_MARK_NONE)
		return mark == DELETED_OBJECTS_MARK_DEPENDENT;
	if (matches && m->excluded != NULL)
		matches = !m->excluded[deleted_objects_index(m, r)];
	if (matches && m->labels != NULL &&
	    object_export_read(m->reader, r, &one, &unused) == 0)
		matches = label_selector_matches(
			m->labels, json_find(one.json, "metadata.labels"));
	return matches;
}

/* The Namespace is selected along with its contents, which cannot exist without
 * it. */
static bool is_wanted(struct deleted_objects *m, const struct record *r,
                      struct resource_key *n)
{
	const char *space = m->pick.space;

	if (deleted_objects_is_selected(m, r, n)) {
		const bool foreign = deleted_objects_is_foreign(m, r, n);

		m->picked++;
		m->foreign += foreign;
		return !foreign;
	}
	return space != NULL && strcmp(n->resource, "namespaces") == 0 &&
	       strcmp(n->name, space) == 0;
}

/* ---- dependencies ---- */

size_t deleted_objects_find(const struct deleted_objects *m,
                            const struct record *r, const char *fmt, ...)
{
	const char *key = (const char *)r->key;
	const size_t len = resource_key_prefix_len(key, r->key_len);
	char rest[701], name[1024];

	if (len == 0 || len > 256)
		return m->d.view.count;
	STR_FORMAT_ARGS(rest, fmt);
	(void)snprintf(name, sizeof(name), "%.*s/%s", (int)len, key, rest);
	return keyspace_find(&m->d.view, name, strlen(name));
}

size_t deleted_objects_find_volume(const struct deleted_objects *m,
                                   const struct document *claim)
{
	const char *name = json_text(json_find(claim->json, "spec.volumeName"));

	if (name == NULL)
		return m->d.view.count;
	return deleted_objects_find(m, &claim->at, "persistentvolumes/%s",
	                            name);
}

size_t deleted_objects_find_class(const struct deleted_objects *m,
                                  const struct document *one, size_t which)
{
	static const char *const all[DELETED_OBJECTS_CLASSES][2] = {
		{ "storageclasses", "storageClassName" },
		{ "priorityclasses", "priorityClassName" },
		{ "runtimeclasses", "runtimeClassName" },
		{ "ingressclasses", "ingressClassName" },
	};
	const struct json *spec = pod_spec_find(one->json);

	if (spec == NULL)
		spec = json_member(one->json, "spec");
	return deleted_objects_find(m, &one->at, "%s/%s", all[which][0],
	                            json_text_at(spec, all[which][1]));
}

size_t deleted_objects_find_definition(const struct deleted_objects *m,
                                       const struct record *r,
                                       const struct resource_key *n)
{
	return deleted_objects_find(m, r, "apiextensions.k8s.io/"
	                            "customresourcedefinitions/%s",
	                            n->resource);
}

void deleted_objects_add(struct deleted_objects *m, size_t at)
{
	struct record needed;
	struct resource_key n;

	if (at == m->d.view.count || m->ranks[at] != DELETED_OBJECTS_NOT)
		return;
	if (deleted_objects_get(m, at, &needed, &n) &&
	    live_objects_is_lost(live_objects_look(&m->now, &needed, &n)))
		m->ranks[at] = deleted_objects_rank(n.resource);
}

/* Select the PersistentVolume of the PVC `r`. If the PVC still exists
 * (`alive`), do so only if it is still bound to that volume. */
static void add_volume(struct deleted_objects *m, const struct record *r,
                       bool alive)
{
	AUTO(object_export_free) struct document claim = DOCUMENT_INIT;
	struct live_objects_details now;
	struct err unused = ERR_INIT;

	/* An unreadable claim is reported when it is printed.  If the current
	 * version is unreadable, so is the volume's binding, which is reported
	 * when the volume is printed. */
	if (object_export_read(m->reader, r, &claim, &unused) == 0 &&
	    (!alive || live_objects_describe(&m->now, r, &now, &unused) < 0 ||
	     json_is_text(claim.json, "spec.volumeName", now.bound_to)))
		deleted_objects_add(m, deleted_objects_find_volume(m, &claim));
}

static void add_needs(struct deleted_objects *m, size_t i)
{
	struct record r;
	struct resource_key n;

	(void)deleted_objects_get(m, i, &r, &n);
	if (m->pick.space == NULL && m->compared && n.space[0] != '\0')
		deleted_objects_add(m, deleted_objects_find(
			m, &r, "namespaces/%s", n.space));
	if (strcmp(n.resource, "persistentvolumeclaims") == 0)
		add_volume(m, &r, false);
	else if (strchr(n.resource, '.') != NULL)
		deleted_objects_add(m,
		                    deleted_objects_find_definition(m, &r, &n));
}

int deleted_objects_doubt(struct deleted_objects *m, size_t i, bool is_optional,
                          struct err *e)
{
	const struct keyspace *newest = &m->now.d.view;
	struct resource_key n;
	struct record r;

	(void)deleted_objects_get(m, i, &r, &n);
	if (newest->count > 0 && !deleted_objects_is_named(m, &r))
		is_optional = keyspace_find(newest, r.key,
		                            r.key_len) < newest->count;
	return tally_add(is_optional && !m->now.is_list ? &m->unchecked
	                                                : &m->unknown,
	                 n.resource, 0, e);
}

static int choose(struct deleted_objects *m, size_t i, struct err *e)
{
	const struct record r = records_at(&m->d.view, i);
	struct resource_key n;
	bool is_generated;

	if (m->marks != NULL && m->marks[i] >= DELETED_OBJECTS_MARK_EXCLUDED) {
		m->ranks[i] = DELETED_OBJECTS_EXCLUDED;
		m->picked += m->labels == NULL &&
		        selector_has(&m->pick, &r, &n);
		return 0;
	}
	if (!is_wanted(m, &r, &n))
		return 0;
	is_generated = deleted_objects_is_generated(&n) &&
	               !deleted_objects_is_named(m, &r) &&
	               (m->marks == NULL ||
	                m->marks[i] != DELETED_OBJECTS_MARK_DEPENDENT);
	switch (live_objects_look(&m->now, &r, &n)) {
	case LIVE_OBJECTS_YES:
		if (strcmp(n.resource, "persistentvolumeclaims") == 0)
			add_volume(m, &r, true);
		return 0;
	case LIVE_OBJECTS_UNKNOWN:
		return is_generated ? 0 : deleted_objects_doubt(m, i, false, e);
	case LIVE_OBJECTS_SPACE_UNKNOWN:
		return is_generated ? 0
		       : tally_add(&m->unlisted, n.space, 0, e);
	case LIVE_OBJECTS_NO:
	case LIVE_OBJECTS_TERMINATING:
	case LIVE_OBJECTS_SPACE_TERMINATING:
		m->ranks[i] = is_generated ? DELETED_OBJECTS_MADE
		        : deleted_objects_rank(n.resource);
	}
	return 0;
}

/* A Namespace that was deleted is worth restoring even if it was empty.  One
 * that is Terminating in the snapshot is empty because of its deletion. */
static bool is_picked_namespace(struct deleted_objects *m, size_t i)
{
	struct err unused = ERR_INIT;   /* the selection then stays empty */
	struct object_meta meta;
	struct record r;

	if (m->pick.space == NULL || m->pick.word[0] != '\0' ||
	    m->labels != NULL || m->pick.prefix != NULL ||
	    m->ranks[i] != deleted_objects_rank("namespaces"))
		return false;
	keyspace_get(&m->d.view, i, &r);
	return object_export_meta(m->reader, &r, &meta, &unused) == 0 &&
	       !meta.ending;
}

static void forget_choice(struct deleted_objects *m)
{
	free(m->ranks);
	m->picked = m->foreign = 0;
	tally_clear(&m->unknown);
	tally_clear(&m->unchecked);
	tally_clear(&m->unlisted);
}

int deleted_objects_choose(struct deleted_objects *m, struct err *e)
{
	const size_t count = m->d.view.count;

	forget_choice(m);
	m->ranks = malloc(count + 1);
	if (m->ranks == NULL)
		return err_nomem(e);
	(void)memset(m->ranks, DELETED_OBJECTS_NOT, count + 1);
	for (size_t i = 0; i < count; i++)
		if (choose(m, i, e) < 0)
			return -1;
	for (size_t i = 0; m->picked == 0 && i < count; i++)
		m->picked += is_picked_namespace(m, i);
	for (size_t i = 0; i < count; i++)
		if (m->ranks[i] < DELETED_OBJECTS_RANKS)
			add_needs(m, i);
	return 0;
}

bool deleted_objects_is_reversed(const struct deleted_objects *m)
{
	return m->compared && !m->now.is_list && m->now.source.look == NULL &&
	       m->now.d.view.revision < m->d.view.revision;
}

/* ---- owners ---- */

static bool is_back(struct deleted_objects *m, size_t i)
{
	struct resource_key n;
	struct record r;

	return m->ranks[i] != DELETED_OBJECTS_NOT ||
	       (deleted_objects_get(m, i, &r, &n) &&
	        !live_objects_is_lost(live_objects_look(&m->now, &r, &n)));
}

static int by_fingerprint(const void *a, const void *b)
{
	const struct deleted_objects_uid *x = a, *y = b;

	return (x->fingerprint > y->fingerprint) -
	       (x->fingerprint < y->fingerprint);
}

/* The index does not record which objects exist, because finding that out can
 * cost a request for each. */
static int index_uids(struct deleted_objects *m, struct err *e)
{
	struct err unused = ERR_INIT;
	struct object_meta meta;
	struct record r;

	if (fingerprint_seed(&m->seed, e) < 0)
		return -1;
	m->uids = calloc(m->d.view.count + 1, sizeof(*m->uids));
	if (m->uids == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < m->d.view.count; i++) {
		keyspace_get(&m->d.view, i, &r);
		/* An owner that cannot be decrypted cannot be printed either,
		 * so the objects that it owns are restored themselves. */
		if (object_export_meta(m->reader, &r, &meta, &unused) == 0 &&
		    meta.uid[0] != '\0')
			m->uids[i] = (struct deleted_objects_uid){
				fingerprint_of(m->seed, meta.uid,
				               strlen(meta.uid)), i,
			};
	}
	qsort(m->uids, m->d.view.count, sizeof(*m->uids), by_fingerprint);
	return 0;
}

int deleted_objects_find_uid(struct deleted_objects *m, const char *uid,
                             size_t *out, struct err *e)
{
	struct deleted_objects_uid key = { .index = 0 };
	const struct deleted_objects_uid *found;

	if (m->uids == NULL && index_uids(m, e) < 0)
		return -1;
	key.fingerprint = fingerprint_of(m->seed, uid, strlen(uid));
	found = bsearch(&key, m->uids, m->d.view.count, sizeof(key),
	                by_fingerprint);
	*out = found != NULL ? found->index : m->d.view.count;
	return 0;
}

int deleted_objects_returns(struct deleted_objects *m, const char *uid,
                            bool *out, struct err *e)
{
	size_t at;

	if (deleted_objects_find_uid(m, uid, &at, e) < 0)
		return -1;
	*out = at < m->d.view.count && is_back(m, at);
	return 0;
}

void deleted_objects_close(struct deleted_objects *m)
{
	forget_choice(m);
	free(m->uids);
	free(m->excluded);
	free(m->marks);
	arena_clear(&m->rewritten);
	strvec_clear(&m->new_keys);
	live_objects_close(&m->now);
	database_close(&m->d);
	*m = (struct deleted_objects)DELETED_OBJECTS_INIT;
}
