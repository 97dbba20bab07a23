/* dependents.c - select the deleted objects that belong to selected ones. */
#include "restore/deletions/dependents.h"

#include "restore/deletions/deletion_facts.h"
#include "restore/objects/controller_owned.h"
#include "restore/objects/custom_resource.h"
#include "util/base/array.h"
#include "util/base/str.h"

static bool is_excluded(const struct deleted_objects *m, size_t i)
{
	return (m->excluded != NULL && m->excluded[i]) ||
	       (m->marks != NULL &&
	        m->marks[i] >= DELETED_OBJECTS_MARK_EXCLUDED);
}

/* ---- what some objects own, directly or indirectly ---- */

enum relation { UNRELATED, ROOT, DELETED_ROOT, OWNED };

struct ownership_link {
	size_t object, owner;           /* indexes of keys */
	bool is_recreated;              /* by its controller */
};

struct family {
	struct deleted_objects *m;
	/* The roots are the excluded objects instead of the selected ones. */
	bool excludes;
	unsigned char *relations;       /* for each key */
	/* The namespaces of the roots, with "" for the cluster.  `bytes` counts
	 * the custom resources. */
	struct tally spaces;
	struct ownership_link *links;
	size_t count, capacity;
	bool grew;                      /* an object was marked */
};

static void close_family(struct family *f)
{
	free(f->relations);
	free(f->links);
	tally_clear(&f->spaces);
}

static int mark(struct family *f, size_t i, struct err *e)
{
	if (deleted_objects_prepare_marks(f->m, e) < 0)
		return -1;
	f->m->marks[i] = f->excludes ? DELETED_OBJECTS_MARK_EXCLUDED
	                             : DELETED_OBJECTS_MARK_DEPENDENT;
	f->grew = true;
	return 0;
}

/* A cluster-scoped object cannot have a namespaced owner.  Crossplane and Rook
 * name the claim in spec.claimRef instead, and delete the object themselves. */
static size_t find_claim(const struct deleted_objects *m,
                         const struct document *one)
{
	const struct json *ref = json_find(one->json, "spec.claimRef");
	const char *group = json_text_at(ref, "apiVersion");
	struct resource_key n;
	struct record r;
	char key[600];

	if (ref == NULL || one->names.space[0] != '\0')
		return m->d.view.count;
	(void)snprintf(key, sizeof(key), "%.*s/%.*s/",
	               (int)resource_key_prefix_len(one->at.key,
	                                            one->at.key_len),
	               (const char *)one->at.key, (int)strcspn(group, "/"),
	               group);
	for (size_t i = keyspace_from(&m->d.view, key, strlen(key));
	     i < m->d.view.count && deleted_objects_get(m, i, &r, &n) &&
	     r.key_len > strlen(key) && memcmp(r.key, key, strlen(key)) == 0;
	     i++)
		if (json_is_text(ref, "name", n.name) &&
		    json_is_text(ref, "namespace", n.space) &&
		    resource_key_matches(json_text_at(ref, "kind"), n.resource))
			return i;
	return m->d.view.count;
}

static int add_links(struct family *f, size_t i, const struct document *one,
                     struct err *e)
{
	const struct json *all = json_find(one->json,
	                                   "metadata.ownerReferences");
	struct ownership_link link = {
		i, find_claim(f->m, one), controller_owned_is_recreated(one),
	};

	for (size_t k = 0; ; k++) {
		if (ARRAY_RESERVE(f->links, f->count, f->capacity, e) < 0)
			return -1;
		if (link.owner < f->m->d.view.count)
			f->links[f->count++] = link;
		if (k == json_count(all))
			return 0;
		if (deleted_objects_find_uid(
			f->m, json_text_at(json_item(all, k), "uid"),
			&link.owner, e) < 0)
			return -1;
	}
}

/* Decoding is slow, so it is limited to what the roots can own.  Volumes follow
 * their claims, and controllers recreate Pods. */
static int read_owners(struct family *f, size_t i, struct err *e)
{
	AUTO(object_export_free) struct document one = DOCUMENT_INIT;
	const struct tally_one *roots;
	struct err unused = ERR_INIT;
	struct resource_key n;
	struct record r;

	if (f->relations[i] == ROOT || is_excluded(f->m, i) ||
	    !deleted_objects_get(f->m, i, &r, &n) ||
	    deleted_objects_is_generated(&n) ||
	    strcmp(n.resource, "persistentvolumes") == 0 ||
	    (strcmp(n.resource, "pods") == 0 && !f->excludes))
		return 0;
	roots = tally_find(&f->spaces, n.space);
	if (roots == NULL && f->m->pick.space == NULL)
		roots = tally_find(&f->spaces, "");
	if ((roots == NULL &&
	     (n.space[0] != '\0' || !custom_resource_is(&n))) ||
	    deleted_objects_is_foreign(f->m, &r, &n))
		return 0;
	if (object_export_read(f->m->reader, &r, &one, &unused) == 0)
		return add_links(f, i, &one, e);
	/* An operator may need an unreadable object, which is reported if it is
	 * missing. */
	return !f->excludes && roots != NULL &&
	       roots->bytes > 0 ? mark(f, i, e) : 0;
}

/* What is missing under an owner that was never deleted was not collected. */
static bool was_deleted(struct deleted_objects *m, size_t i)
{
	AUTO(object_export_free) struct document old = DOCUMENT_INIT;
	struct live_objects_details now;
	struct err unused = ERR_INIT;   /* if in doubt, its data is checked */

	return m->ranks[i] < DELETED_OBJECTS_RANKS ||
	       deleted_objects_read(m, i, &old, &unused) < 0 ||
	       live_objects_describe(&m->now, &old.at, &now, &unused) < 0 ||
	       (now.uid[0] != '\0' &&
	        !json_is_text(old.json, "metadata.uid", now.uid));
}

/* Returns 1 if another pass is needed. */
static int follow_links(struct family *f, struct err *e)
{
	int rc = 0;

	for (size_t i = 0; i < f->count; i++) {
		const struct ownership_link *l = &f->links[i];
		unsigned char *owner = &f->relations[l->owner];

		if (*owner == ROOT)
			*owner = f->excludes || was_deleted(f->m, l->owner)
			         ? DELETED_ROOT : UNRELATED;
		if (*owner == UNRELATED || f->relations[l->object] == OWNED)
			continue;
		if ((f->excludes || !l->is_recreated) &&
		    mark(f, l->object, e) < 0)
			return -1;
		f->relations[l->object] = OWNED;
		rc = 1;
	}
	return rc;
}

/* Did namespaced roots lead to an object that may own others anywhere? */
static bool reaches_cluster_scope(const struct family *f)
{
	struct resource_key n;
	struct record r;

	if (f->m->pick.space != NULL || tally_find(&f->spaces, "") != NULL)
		return false;
	for (size_t i = 0; i < f->m->d.view.count; i++)
		if (f->relations[i] == OWNED &&
		    deleted_objects_get(f->m, i, &r, &n) && n.space[0] == '\0')
			return true;
	return false;
}

static int find_owned(struct family *f, struct err *e)
{
	int rc;

	f->count = 0;
	for (size_t i = 0; i < f->m->d.view.count; i++)
		if (read_owners(f, i, e) < 0)
			return -1;
	while ((rc = follow_links(f, e)) > 0)
		;
	return rc;
}

/* Returns 1 if an object was marked. */
static int mark_owned(struct deleted_objects *m, bool excludes, struct err *e)
{
	AUTO(close_family) struct family f = {
		.m = m, .excludes = excludes,
		.relations = calloc(m->d.view.count + 1, 1),
	};

	if (f.relations == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < m->d.view.count; i++) {
		struct resource_key n;
		struct record r;

		(void)deleted_objects_get(m, i, &r, &n);
		if (excludes ? m->marks[i] != DELETED_OBJECTS_MARK_EXCLUDED
		             : m->ranks[i] >= DELETED_OBJECTS_RANKS &&
		               !deleted_objects_is_selected(m, &r, &n))
			continue;
		/* A CiliumNode would bring back the Node's old Pod CIDR. */
		if (!excludes && strcmp(n.resource, "nodes") == 0)
			continue;
		f.relations[i] = ROOT;
		if (tally_add(&f.spaces, n.space, custom_resource_is(&n),
		              e) < 0)
			return -1;
	}
	if (find_owned(&f, e) < 0)
		return -1;
	if (reaches_cluster_scope(&f) &&
	    (tally_add(&f.spaces, "", 1, e) < 0 || find_owned(&f, e) < 0))
		return -1;
	return f.grew;
}

/* ---- --exclude ---- */

/* A Namespace stands for its contents, and a CRD for its objects. */
static bool is_contained(const struct selector *p, const struct resource_key *n)
{
	return p->name != NULL &&
	       ((strcmp(p->name, n->space) == 0 &&
	         resource_key_matches(p->word, "namespaces")) ||
	        (strcmp(p->name, n->resource) == 0 &&
	         resource_key_matches(p->word, DELETION_FACTS_CRDS)));
}

static int exclude(struct deleted_objects *m, char *text, struct err *e)
{
	struct selector p;
	bool found = false;

	if (selector_parse(&p, 1, &text, NULL, e) < 0 ||
	    secret_keys_learn(&m->reader->keys, &p, &m->d.view, e) < 0)
		return -1;
	/* One matching kind would hide a misspelt one. */
	if (strchr(p.word, ',') != NULL)
		return err_set(e, ERR_USAGE, "--exclude '%.200s' has several "
		               "kinds; give one --exclude for each", text);
	for (size_t i = 0; i < m->d.view.count; i++) {
		const struct record r = records_at(&m->d.view, i);
		struct resource_key n;

		if ((!selector_has(&p, &r, &n) && !is_contained(&p, &n)) ||
		    (m->pick.space != NULL && n.space[0] != '\0' &&
		     strcmp(m->pick.space, n.space) != 0))
			continue;
		m->marks[i] = DELETED_OBJECTS_MARK_EXCLUDED;
		found = true;
	}
	if (found)
		return 0;
	if (!m->query->s.has_several_spaces &&
	    (p.name != NULL || !resource_key_is_builtin(p.word)))
		return undo_flags_fail_exclusion(text, strlen(text), e);
	notice_send(print_notice, "warning: --exclude %s matches nothing",
	            text);
	return 0;
}

int dependents_exclude(struct deleted_objects *m, struct err *e)
{
	const char *at = m->query->undo.exclude, *item;
	char text[BUF_MAX_LINE];
	size_t len;

	if (at == NULL)
		return 0;
	if (deleted_objects_prepare_marks(m, e) < 0)
		return -1;
	while (undo_flags_next_exclusion(&at, &item, &len)) {
		str_copy_upto(text, sizeof(text), item, len);
		if (len == 0)
			return undo_flags_fail_exclusion(item, len, e);
		if (exclude(m, text, e) < 0)
			return -1;
	}
	return mark_owned(m, true, e) < 0 ? -1 : 0;
}

/* ---- the objects of a CRD ---- */

const char *dependents_definition(const struct selector *pick)
{
	return pick->n_kinds == 1 && pick->space == NULL &&
	       resource_key_matches(pick->word, DELETION_FACTS_CRDS)
	       ? pick->name : NULL;
}

int dependents_widen(struct deleted_objects *m, struct err *e)
{
	if (dependents_definition(&m->pick) == NULL || m->labels != NULL)
		return 0;
	if (deleted_objects_prepare_marks(m, e) < 0)
		return -1;
	for (size_t i = 0; i < m->d.view.count; i++) {
		struct resource_key n;
		struct record r;

		if (deleted_objects_get(m, i, &r, &n) &&
		    is_contained(&m->pick, &n) && !is_excluded(m, i))
			m->marks[i] = DELETED_OBJECTS_MARK_DEPENDENT;
	}
	return 0;
}

/* ---- the objects that refer to a namespace ---- */

bool dependents_is_served_from(const struct json *object, const char *space)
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

	if (i == m->d.view.count || m->ranks[i] != DELETED_OBJECTS_NOT)
		return 0;
	keyspace_get(&m->d.view, i, &r);
	/* deleted_objects_choose() has already counted a requested object. */
	if (selector_has(&m->pick, &r, &n))
		return 0;
	if (is_excluded(m, i)) {
		if (deleted_objects_prepare_marks(m, e) < 0)
			return -1;
		m->marks[i] = DELETED_OBJECTS_MARK_SEPARATE;
		return 0;
	}
	if (live_objects_look(&m->now, &r, &n) == LIVE_OBJECTS_UNKNOWN)
		return deleted_objects_doubt(m, i, true, e);
	deleted_objects_add(m, i);
	return 0;
}

static int add_if_dependent(struct deleted_objects *m, size_t i,
                            const struct document *one, struct err *e)
{
	const char *space = m->pick.space;

	if (one->names.space[0] == '\0' &&
	    !dependents_is_served_from(one->json, space) &&
	    !has_subject_in(one->json, space))
		return 0;
	if (add_if_missing(m, i, e) < 0)
		return -1;
	if (is_excluded(m, i) ||
	    !json_is_text(one->json, "roleRef.kind", "ClusterRole"))
		return 0;
	return add_if_missing(m, deleted_objects_find(
		m, &one->at, "clusterroles/%.512s",
		json_text_at(one->json, "roleRef.name")), e);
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

int dependents_add(struct deleted_objects *m, struct err *e)
{
	const int rc = m->compared || m->query->undo.to_namespace != NULL
	               ? mark_owned(m, false, e) : 0;

	if (rc < 0 || (rc > 0 && deleted_objects_choose(m, e) < 0))
		return -1;
	if (!m->compared || m->pick.space == NULL || m->pick.n_kinds > 0 ||
	    m->pick.prefix != NULL || m->labels != NULL)
		return 0;
	for (size_t i = 0; i < m->d.view.count; i++) {
		AUTO(object_export_free) struct document one = DOCUMENT_INIT;
		struct err unused = ERR_INIT;   /* it may be unrelated */

		if (deleted_objects_get(m, i, &one.at, &one.names) &&
		    may_refer_to(&one.names, m->pick.space) &&
		    deleted_objects_read(m, i, &one, &unused) == 0 &&
		    add_if_dependent(m, i, &one, e) < 0)
			return -1;
	}
	return 0;
}
