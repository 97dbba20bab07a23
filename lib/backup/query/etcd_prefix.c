/* etcd_prefix.c - find the clusters in an etcd, and select the keys of one. */
#include "backup/query/etcd_prefix.h"

#include "db/objects/resource_key.h"
#include "util/base/str.h"

#define MARKER "/namespaces/kube-system"
/* An OpenShift cluster has both prefixes, and is known by the first. */
#define OPENSHIFT_CORE "/kubernetes.io"
#define OPENSHIFT_OWN "/openshift.io"

/* Like the API server, accept a prefix with or without its outer slashes. */
void etcd_prefix_init(struct etcd_prefix *p, const char *option,
                      notice_fn notice)
{
	size_t len;

	*p = (struct etcd_prefix){ .notice = notice };
	if (option == NULL)
		return;
	option += strspn(option, "/");
	for (len = strlen(option); len > 0 && option[len - 1] == '/'; )
		len--;
	(void)snprintf(p->selected, sizeof(p->selected), "/%.*s", (int)len,
	               option);
}

static bool is_below(const struct record *r, const char *prefix)
{
	const size_t len = strlen(prefix);

	return r->key_len > len && r->key[len] == '/' &&
	       memcmp(r->key, prefix, len) == 0;
}

/* ---- finding the clusters ---- */

bool etcd_prefix_is_marker(const struct record *r)
{
	const size_t len = sizeof(MARKER) - 1;

	return r->key_len > len && r->key[0] == '/' &&
	       memcmp(r->key + r->key_len - len, MARKER, len) == 0;
}

static int scan_marker(struct etcd_prefix *p, const struct record *r,
                       struct err *e)
{
	const size_t len = r->key_len - strlen(MARKER);
	char prefix[ETCD_PREFIX_MAX];
	struct object_meta meta;
	struct object o;
	bool is_namespace;

	/* A custom resource or another program can have such a key too. */
	object_read(&o, r->value, r->value_len);
	if (r->value_len == 0 || o.form == OBJECT_ENCRYPTED)
		is_namespace =
			resource_key_prefix_len(r->key, r->key_len) == len;
	else
		is_namespace = strcmp(o.api_version, "v1") == 0 &&
		               strcmp(o.kind, "Namespace") == 0;
	if (!is_namespace)
		return 0;
	str_copy_upto(prefix, sizeof(prefix), r->key, len);
	object_meta(&o, &meta);
	if (meta.uid[0] != '\0')
		strvec_add(&p->uids, "%s %s", meta.uid, prefix);
	if (strvec_check(&p->uids, e) < 0)
		return -1;
	return tally_add(&p->known, prefix, 0, e);
}

int etcd_prefix_scan(struct etcd_prefix *p, const struct keyspace *v,
                     struct err *e)
{
	p->has_read_view = true;
	for (size_t i = 0; i < v->count; i++) {
		struct record r;

		keyspace_get(v, i, &r);
		if (etcd_prefix_is_marker(&r) && scan_marker(p, &r, e) < 0)
			return -1;
	}
	return 0;
}

/* Objects of API groups do not count, because an aggregated API server of the
 * same cluster stores them under its own prefix. */
int etcd_prefix_scan_row(struct etcd_prefix *p, const struct record *r,
                         struct err *e)
{
	char prefix[ETCD_PREFIX_MAX];
	struct resource_key n;
	struct object o;

	if (p == NULL)
		return 0;
	p->has_read_log = true;
	if (etcd_prefix_is_marker(r))
		return scan_marker(p, r, e);
	if (r->value_len < 3 || memcmp(r->value, "k8s", 3) != 0)
		return 0;
	str_copy_upto(prefix, sizeof(prefix), r->key,
	              resource_key_prefix_len(r->key, r->key_len));
	if (tally_find(&p->known, prefix) != NULL ||
	    is_below(r, OPENSHIFT_OWN) ||
	    !resource_key_has_known_layout(r->key, r->key_len) ||
	    !resource_key_parse(&n, r->key, r->key_len) ||
	    strchr(n.resource, '.') != NULL)
		return 0;
	object_read(&o, r->value, r->value_len);
	return o.form == OBJECT_OTHER ? 0 : tally_add(&p->known, prefix, 0, e);
}

/* ---- selecting one ---- */

/* An error has too little room for the prefixes of a large etcd. */
static void list_known(const struct etcd_prefix *p)
{
	for (size_t i = 0; i < p->known.count; i++)
		notice_send(p->notice, "found the etcd prefix %s",
		            p->known.list[i].name);
}

/* A cluster that was copied to a second prefix has the same UID in both. */
static const char *find_only(const struct etcd_prefix *p, const char *uid)
{
	const char *found = NULL;

	for (size_t i = 0; i < p->uids.count; i++) {
		const char *rest = str_skip_prefix(p->uids.list[i], uid);

		if (rest == NULL || *rest++ != ' ')
			continue;
		if (found != NULL && strcmp(found, rest) != 0)
			return NULL;
		found = rest;
	}
	return found;
}

bool etcd_prefix_is_ambiguous(const struct etcd_prefix *p)
{
	return p != NULL && p->selected[0] == '\0' && p->known.count > 1;
}

int etcd_prefix_select(struct etcd_prefix *p, struct err *e)
{
	char uid[OBJECT_UID] = "";
	const char *found;

	if (!etcd_prefix_is_ambiguous(p) ||
	    (p->read_live_uid != NULL && !p->has_read_view))
		return 0;
	if (p->read_live_uid != NULL && p->read_live_uid(p->arg, uid, e) < 0)
		return -1;
	found = find_only(p, uid);
	if (found != NULL) {
		STR_COPY(p->selected, found);
		p->has_matched = true;
		notice_send(p->notice, "using --etcd-prefix %s, which matches "
		            "the live cluster", found);
		return 0;
	}
	list_known(p);
	(void)err_set(e, ERR_USAGE, "the backups contain %zu Kubernetes "
	              "clusters%s", p->known.count, p->read_live_uid == NULL
	              ? "" : ", and the UID of namespace kube-system does not "
	              "identify one of them as the live cluster");
	return err_hint(e, "select one with --etcd-prefix; use the same value "
	                "as its API server");
}

/* The layout of a key also shows a nested prefix that is not known yet. */
static bool has_longer_prefix(const struct etcd_prefix *p,
                              const struct record *r)
{
	const size_t len = strlen(p->selected);

	for (size_t i = 0; i < p->known.count; i++)
		if (strlen(p->known.list[i].name) > len &&
		    is_below(r, p->known.list[i].name))
			return true;
	return resource_key_prefix_len(r->key, r->key_len) > len;
}

bool etcd_prefix_has(struct etcd_prefix *p, const struct record *r)
{
	if (p == NULL || p->selected[0] == '\0')
		return !etcd_prefix_is_ambiguous(p);
	if (!is_below(r, p->selected))
		return strcmp(p->selected, OPENSHIFT_CORE) == 0 &&
		       is_below(r, OPENSHIFT_OWN);
	if (has_longer_prefix(p, r))
		return false;
	p->has_matched = true;
	return true;
}

int etcd_prefix_restrict(struct etcd_prefix *p, struct keyspace *v,
                         struct err *e)
{
	size_t kept = 0;

	if (p == NULL)
		return 0;
	if (etcd_prefix_scan(p, v, e) < 0 || etcd_prefix_select(p, e) < 0)
		return -1;
	if (p->selected[0] == '\0')
		return 0;
	for (size_t i = 0; i < v->count; i++) {
		struct record r;

		keyspace_get(v, i, &r);
		if (etcd_prefix_has(p, &r))
			v->items[kept++] = v->items[i];
	}
	v->count = kept;
	return 0;
}

/* A misspelt prefix must not read as "no differences" or "no deletions". */
int etcd_prefix_check_found(const struct etcd_prefix *p, int rc, struct err *e)
{
	if (p->selected[0] == '\0' || p->has_matched)
		return rc;
	if (p->has_read_view && (rc == 0 || e->kind == ERR_MISSING)) {
		list_known(p);
		return err_set(e, ERR_MISSING, "no matching key has the etcd "
		               "prefix '%s'", p->selected);
	}
	if (p->has_read_log && rc == 0)
		notice_send(p->notice, "warning: no change that was read has "
		            "the etcd prefix '%s'", p->selected);
	return rc;
}

void etcd_prefix_clear(struct etcd_prefix *p)
{
	tally_clear(&p->known);
	strvec_clear(&p->uids);
}
