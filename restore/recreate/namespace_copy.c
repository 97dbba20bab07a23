/* namespace_copy.c - `undelete --to-namespace`. */
#include "restore/recreate/namespace_copy.h"

#include "db/mvcc/keyspace_sort.h"
#include "restore/objects/controller_owned.h"
#include "restore/objects/helm_record.h"
#include "restore/objects/pod_spec.h"
#include "restore/recreate/recreate.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/formats/json_edit.h"
#include "util/formats/json_lookup.h"

/* ---- what is not copied ---- */

/* Removing such a copy would delete the original's objects or data. */
static bool controls_original(const struct resource_key *n)
{
	static const char *const kinds[] = {
		"applications.argoproj.io", "applicationsets.argoproj.io",
		"helmreleases.helm.toolkit.fluxcd.io",
		"kustomizations.kustomize.toolkit.fluxcd.io",
		"helmcharts.helm.cattle.io",
		"volumesnapshots.snapshot.storage.k8s.io", NULL,
	};

	return helm_record_is(n) || str_is_one_of(n->resource, kinds);
}

struct owners {
	bool has_custom;
	bool has_named;                 /* by the user */
};

static int read_owners(struct deleted_objects *m, const struct json *object,
                       struct owners *out, struct err *e)
{
	const struct json *all = json_find(object, "metadata.ownerReferences");

	*out = (struct owners){ .has_custom = false };
	for (size_t i = 0; i < json_count(all); i++) {
		const struct json *ref = json_item(all, i);
		struct record r;
		size_t at;

		if (strchr(json_text_at(ref, "apiVersion"), '.') != NULL)
			out->has_custom = true;
		if (deleted_objects_find_uid(m, json_text_at(ref, "uid"), &at,
		                             e) < 0)
			return -1;
		if (at == m->d.view.count)
			continue;
		keyspace_get(&m->d.view, at, &r);
		out->has_named |= deleted_objects_is_named(m, &r);
	}
	return 0;
}

/* Return why the object is copied only by name, or NULL. */
static const char *find_risk(const struct deleted_objects *m,
                             struct document *one, const struct owners *owners)
{
	struct json *pod = pod_spec_find(one->json);

	if (str_list_has("endpoints endpointslices", " ",
	                 one->names.resource) &&
	    !controller_owned_is_system(m, one))
		return "would route requests to the original's addresses";
	if (strcmp(one->names.resource, "ingresses") == 0)
		return "could take the requests for the original's hosts";
	if (custom_resource_is(&one->names))
		return "could make its operator act on the original's data, "
		       "hosts or cloud resources";
	if (pod_spec_is_shared(pod))
		return "would share a volume or host port with the original";
	if (pod != NULL && owners->has_custom && !owners->has_named)
		return "was configured by an operator, and could write to the "
		       "original's data or backups";
	return NULL;
}

/* Decide about the i-th object of the rewritten view. */
static int review(struct deleted_objects *m, size_t i, const char *from,
                  struct err *e)
{
	AUTO(object_export_free) struct document one = DOCUMENT_INIT;
	AUTO(buf_close) struct buf notes = BUF_INIT(BUF_MAX_TEXT);
	struct err unused = ERR_INIT;   /* it is reported when it is printed */
	char host[300];
	struct owners owners;
	const char *risk;
	bool is_named;

	(void)!deleted_objects_read(m, i, &one, &unused);
	is_named = deleted_objects_is_named(m, &one.at);
	if (read_owners(m, one.json, &owners, e) < 0)
		return -1;
	risk = find_risk(m, &one, &owners);
	(void)snprintf(host, sizeof(host), ".%s.svc", from);
	if (controls_original(&one.names) && is_named)
		return err_set(e, ERR_REFUSED, "%.300s is never created as a "
		               "copy, because it would control the original",
		               SHOWN_OBJECT(&one.at));
	if (controls_original(&one.names))
		buf_puts(&notes, "not copied, because it would control the "
		         "original\n");
	else if (risk != NULL && is_named)
		buf_printf(&notes, "this copy %s\n", risk);
	else if (risk != NULL)
		buf_printf(&notes, "not copied, because it %s; to copy it "
		           "anyway, select it as TYPE/NAME\n", risk);
	else if (memmem(one.at.value, one.at.value_len, host,
	                strlen(host)) != NULL)
		buf_printf(&notes, "it still names a Service in %s\n", from);
	if (!controller_owned_is_recreated(&one) &&
	    (owners.has_named ||
	     deleted_objects_is_selected(m, &one.at, &one.names)))
		recreate_print_notes(&one.at, &notes);
	if (controls_original(&one.names) || (risk != NULL && !is_named))
		m->marks[i] = DELETED_OBJECTS_MARK_NOT_COPIED;
	return 0;
}

/* ---- what a copy loses ---- */

/* These labels and annotations assign an object to a deployment tool's
 * inventory, a disk, an address or a DNS name. */
static bool is_original_mark(const char *owner, const char *key)
{
	static const char *const parts[] = {
		"argocd.argoproj.io/", ".toolkit.fluxcd.io/",
		"objectset.rio.cattle.io/", "applyset.kubernetes.io/",
		"/owning-inventory", "/last-applied-configuration",
		"pv.kubernetes.io/", "/selected-node", "/storage-provisioner",
		"external-dns.", "/load-balancer-source-ranges",
		"kubernetes.io/metadata.name",
	};

	for (size_t i = 0; i < COUNT(parts); i++)
		if (strstr(key, parts[i]) != NULL)
			return strcmp(owner, "labels") == 0 ||
			       strcmp(owner, "annotations") == 0;
	return false;
}

static bool is_volume_source(const char *owner, const char *key)
{
	return strcmp(owner, "spec") == 0 &&
	       str_list_has("volumeName selector dataSource dataSourceRef", " ",
	                    key);
}

static bool is_address(const char *owner, const char *key)
{
	return strcmp(owner, "selector") != 0 &&
	       (str_has_prefix(key, "loadBalancer") ||
	        str_list_has("clusterIPs nodePort healthCheckNodePort "
	                     "externalIPs externalTrafficPolicy "
	                     "allocateLoadBalancerNodePorts", " ", key));
}

/* Each provider has other annotations for the address of a load balancer, so
 * the copy gets none. */
static int detach_service(struct json *service, struct err *e)
{
	struct json *spec = json_edit_member(service, "spec");

	json_edit_remove(service, "status");
	json_edit_remove(json_edit_member(service, "metadata"), "finalizers");
	json_edit_prune(spec, "spec", is_address);
	if (!json_is_text(spec, "clusterIP", "None"))
		json_edit_remove(spec, "clusterIP");
	if (spec == NULL || json_is_text(spec, "type", "ExternalName"))
		return 0;
	return json_edit_set_text(spec, "type", "ClusterIP", e);
}

/* Change the namespace in a member of the form PREFIX NAMESPACE[:NAME]. */
static int move(const struct deleted_objects *m, struct json *object,
                const char *key, const char *prefix, struct err *e)
{
	const char *rest = str_skip_prefix(
		json_text_at(json_member(object, key), ""), prefix);
	char text[600];

	if (rest != NULL)
		rest = str_skip_prefix(rest, m->pick.space);
	if (rest == NULL || (rest[0] != '\0' && rest[0] != ':'))
		return 0;
	(void)snprintf(text, sizeof(text), "%s%s%s", prefix,
	               m->query->undo.to_namespace, rest);
	return json_edit_set_text(object, key, text, e);
}

static int detach(const struct deleted_objects *m, struct document *one,
                  struct err *e)
{
	struct json *meta = json_edit_member(one->json, "metadata"), *s;
	struct json *subjects = json_edit_member(one->json, "subjects");

	json_edit_prune(meta, "metadata", is_original_mark);
	if (strcmp(one->names.resource, "persistentvolumeclaims") == 0)
		json_edit_prune(one->json, "", is_volume_source);
	json_edit_prune(json_edit_find(one->json, "spec.volumeClaimTemplates"),
	                "", is_volume_source);
	/* A Crossplane claim is bound to its resources as a PVC is. */
	json_edit_remove(json_edit_member(one->json, "spec"), "resourceRef");
	for (size_t i = 0; (s = json_edit_item(subjects, i)) != NULL; i++)
		if (move(m, s, "namespace", "", e) < 0 ||
		    move(m, s, "name", "system:serviceaccount:", e) < 0 ||
		    move(m, s, "name", "system:serviceaccounts:", e) < 0)
			return -1;
	if (move(m, json_edit_member(meta, "annotations"),
	         "meta.helm.sh/release-namespace", "", e) < 0 ||
	    (strcmp(one->names.resource, "services") == 0 &&
	     detach_service(one->json, e) < 0))
		return -1;
	return json_edit_set_text(meta, one->names.space[0] != '\0'
	                          ? "namespace" : "name",
	                          m->query->undo.to_namespace, e);
}

/* ---- the view ---- */

/* An unreadable object keeps its value, and is reported when it is printed. */
static int rewrite_item(struct deleted_objects *m, size_t i, struct err *e)
{
	AUTO(object_export_free) struct document one = DOCUMENT_INIT;
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_RPC);
	AUTO(file_wipe) struct buf row = BUF_INIT(BUF_MAX_RPC);
	struct err unused = ERR_INIT;
	struct record *r = &one.at;
	char key[2048];
	size_t name_len;

	if (deleted_objects_read(m, i, &one, &unused) == 0) {
		if (m->ranks[i] < DELETED_OBJECTS_RANKS)
			object_export_report_unknown(m->reader, &one,
			                             object_is_server_field);
		if (detach(m, &one, e) < 0)
			return -1;
		json_print(one.json, &text, false);
		r->value = (const unsigned char *)text.data;
		r->value_len = text.len;
	}
	name_len = one.names.space[0] != '\0' ? strlen(one.names.name) + 1 : 0;
	(void)snprintf(key, sizeof(key), "%.*s%s%.*s",
	               (int)(r->key_len - name_len - strlen(m->pick.space)),
	               (const char *)r->key, m->query->undo.to_namespace,
	               (int)name_len,
	               (const char *)r->key + r->key_len - name_len);
	r->key = (const unsigned char *)key;
	r->key_len = strlen(key);
	record_format(r, &row);
	if (buf_check(&text, e) < 0 || buf_check(&row, e) < 0)
		return -1;
	m->d.view.items[i] = (struct keyspace_item){
		.record = (void *)arena_text(&m->rewritten, row.data, row.len),
		.len = (uint32_t)row.len,
	};
	return m->d.view.items[i].record != NULL ? 0 : err_nomem(e);
}

static const char *space_of(const struct resource_key *n)
{
	return strcmp(n->resource, "namespaces") == 0 ? n->name : n->space;
}

/* The cluster-scoped objects stay for the checks of versions and classes, and
 * kube-system for that of the cluster's identity. */
static int rewrite_view(struct deleted_objects *m, struct keyspace *out,
                        struct err *e)
{
	if (keyspace_create(out, m->d.view.count + 1, e) < 0)
		return -1;
	for (size_t i = 0; i < m->d.view.count; i++) {
		struct resource_key n;
		struct record r;

		(void)deleted_objects_get(m, i, &r, &n);
		if ((space_of(&n)[0] == '\0' || etcd_prefix_is_marker(&r)) &&
		    strcmp(n.resource, "persistentvolumes") != 0 &&
		    keyspace_append(out, &m->d.view.items[i], e) < 0)
			return -1;
		if (strcmp(space_of(&n), m->pick.space) != 0 ||
		    (n.space[0] != '\0' && m->excluded != NULL &&
		     m->excluded[i]))
			continue;
		if (rewrite_item(m, i, e) < 0 ||
		    keyspace_append(out, &m->d.view.items[i], e) < 0)
			return -1;
	}
	keyspace_sort(out->items, out->count);
	return 0;
}

int namespace_copy_rewrite(struct deleted_objects *m, struct err *e)
{
	const char *from = m->pick.space, *to = m->query->undo.to_namespace;
	struct keyspace view = KEYSPACE_INIT;

	if (to == NULL)
		return 0;
	/* A second snapshot may have been recognised only now. */
	if (namespace_copy_check(m, e) < 0)
		return -1;
	m->compared = false;
	keyspace_close(&m->now.d.view);
	if (deleted_objects_choose(m, e) < 0 ||
	    (m->picked > 0 && rewrite_view(m, &view, e) < 0)) {
		keyspace_close(&view);
		return -1;
	}
	if (m->picked == 0)
		return 0;
	deleted_objects_replace_view(m, &view);
	m->pick.space = to;
	if (deleted_objects_prepare_marks(m, e) < 0)
		return -1;
	for (size_t i = 0; i < view.count; i++) {
		struct resource_key n;
		struct record r;

		(void)deleted_objects_get(m, i, &r, &n);
		if (strcmp(space_of(&n), to) != 0)
			m->marks[i] = DELETED_OBJECTS_MARK_NOT_COPIED;
		else if (review(m, i, from, e) < 0)
			return -1;
	}
	print_notice("note: the copy gets empty volumes, only ClusterIP "
	             "Services, and no cluster-scoped objects");
	print_notice("warning: the copy has the original's credentials and "
	             "settings, so its Pods can write to the same databases");
	return 0;
}

int namespace_copy_check(const struct deleted_objects *m, struct err *e)
{
	const char *to = m->query->undo.to_namespace;

	if (to == NULL)
		return 0;
	if (m->pick.space == NULL || m->query->s.has_several_spaces ||
	    m->pick.prefix != NULL || m->query->given > 1)
		return err_set(e, ERR_USAGE, "--to-namespace needs one -n "
		               "NAMESPACE, and no second snapshot or etcd key");
	if (to[0] == '\0' || strlen(to) > 63 ||
	    to[strspn(to, "abcdefghijklmnopqrstuvwxyz0123456789-")] != '\0' ||
	    strcmp(to, m->pick.space) == 0 || strcmp(to, "kube-system") == 0)
		return err_set(e, ERR_USAGE, "--to-namespace needs a valid "
		               "name other than the source and kube-system");
	return 0;
}

const char *namespace_copy_starts(struct json *object, bool is_custom)
{
	if (is_custom)
		return "whatever its operator runs";
	if (pod_spec_find(object) == NULL ||
	    json_is_text(object, "kind", "PodTemplate") ||
	    json_lookup_flag(object, "spec.suspend") ||
	    json_lookup_number(object, "spec.replicas", 1) == 0)
		return NULL;
	return json_is_text(object, "kind", "CronJob") ? "Jobs on its schedule"
	                                               : "Pods";
}
