/* live_cluster.c - ask a running cluster which objects of a snapshot exist. */
#include "restore/apply/live_cluster.h"

#include "backup/query/kube_minor.h"
#include "cluster/unmanaged/profile.h"
#include "util/base/str.h"
#include "util/net/url.h"

/* ---- paths ---- */

void live_cluster_path(const char *api_version, const char *resource,
                       const char *space, const char *name,
                       char out[LIVE_CLUSTER_PATH])
{
	AUTO(buf_close) struct buf path = BUF_INIT(LIVE_CLUSTER_PATH - 1);
	char plural[200];

	str_copy_upto(plural, sizeof(plural), resource, strcspn(resource, "."));
	buf_puts(&path, strchr(api_version, '/') != NULL ? "/apis/" : "/api/");
	url_escape(&path, api_version, "/");
	buf_puts(&path, space[0] != '\0' ? "/namespaces/" : "");
	url_escape(&path, space, "");
	buf_puts(&path, "/");
	url_escape(&path, plural, "");
	buf_puts(&path, name[0] != '\0' ? "/" : "");
	url_escape(&path, name, ":");
	/* A truncated path could name another object. No server has this
	 * one. */
	(void)snprintf(out, LIVE_CLUSTER_PATH, "%s",
	               path.failed ? "/api/invalid" : path.data);
}

/* Remember a version in which the cluster serves the resource of `r`.  An
 * unreadable object is usually an encrypted Secret, and is looked for in the
 * core group.  If it is not found, the error is reported when it is
 * prepared. */
static void learn_version(struct live_cluster *c, const struct record *r)
{
	AUTO(custom_resource_clear) struct custom_resource custom = {};
	AUTO(object_export_free) struct document one = DOCUMENT_INIT;
	struct err unused = ERR_INIT;
	const char *version, *served;
	int rc = 0;

	if (object_export_read(c->m->reader, r, &one, &unused) < 0 ||
	    object_export_convert(c->m->reader, &one, &unused) < 0)
		return;
	if (custom_resource_is(&one.names))
		rc = custom_resource_load(&custom, c->m, &one, &unused);
	version = json_text_at(one.json, "apiVersion");
	served = custom_resource_version(&custom, version);
	if (served != NULL)
		strvec_set(&c->versions, one.names.resource, "%.*s/%s",
		           (int)strcspn(version, "/"), version, served);
	else if (rc == 0)
		strvec_set(&c->versions, one.names.resource, "%s", version);
}

void live_cluster_path_of(struct live_cluster *c, const struct record *r,
                          const struct resource_key *n,
                          char out[LIVE_CLUSTER_PATH])
{
	const char *version;

	if (strvec_get(&c->versions, n->resource) == NULL)
		learn_version(c, r);
	version = strvec_get(&c->versions, n->resource);
	live_cluster_path(version != NULL ? version : "v1", n->resource,
	                  n->space, n->name, out);
}

/* ---- lookups ---- */

int live_cluster_get(struct live_cluster *c, const char *path,
                     struct json **out, struct err *e)
{
	struct kube_client_call call = { .path = path, .out = out };

	*out = NULL;
	if (kube_client_send(&c->client, &call, e) < 0 && call.status != 404)
		return -1;
	return 0;
}

int live_cluster_send(struct live_cluster *c, struct kube_client_call *call,
                      const struct buf *body, struct err *e)
{
	int rc = buf_check(body, e);

	call->body = body->data;
	if (rc == 0)
		rc = kube_client_send(&c->client, call, e);
	call->path = call->body = NULL; /* the call may outlive them */
	return rc;
}

int live_cluster_patch(struct live_cluster *c, const char *path,
                       const struct buf *body, struct json **out,
                       int *out_status, struct err *e)
{
	char target[LIVE_CLUSTER_PATH + 64];
	struct kube_client_call call = {
		.method = "PATCH", .path = target, .out = out,
		.header = "Content-Type: application/merge-patch+json",
	};
	int rc;

	(void)snprintf(target, sizeof(target), "%s?fieldManager=%s", path,
	               c->manager);
	rc = live_cluster_send(c, &call, body, e);
	*out_status = call.status;
	return rc;
}

static bool is_lost_owner(struct live_cluster *c, const char *uid)
{
	struct deleted_objects *m = c->m;
	AUTO_JSON struct json *owner = NULL;
	struct err unused = ERR_INIT;   /* the owner's own lookup reports it */
	char path[LIVE_CLUSTER_PATH];
	struct resource_key n;
	struct record r;
	size_t at;

	if (deleted_objects_find_uid(m, uid, &at, &c->failure) < 0 ||
	    at == m->d.view.count || !deleted_objects_get(m, at, &r, &n) ||
	    (!custom_resource_is(&n) && selector_has(&m->pick, &r, &n)) ||
	    !deleted_objects_is_selected(m, &r, &n))
		return false;
	live_cluster_path_of(c, &r, &n, path);
	return live_cluster_get(c, path, &owner, &unused) == 0 && owner == NULL;
}

bool live_cluster_is_ending(struct live_cluster *c, const struct json *object)
{
	const struct json *all = json_find(object, "metadata.ownerReferences");

	if (json_find(object, "metadata.deletionTimestamp") != NULL)
		return true;
	for (size_t i = 0; i < json_count(all); i++)
		if (!is_lost_owner(c, json_text_at(json_item(all, i), "uid")))
			return false;
	return json_count(all) > 0;
}

static enum live_objects_state query(struct live_cluster *c, const char *path)
{
	enum live_objects_state state = LIVE_OBJECTS_UNKNOWN;
	struct err why = ERR_INIT;
	AUTO_JSON struct json *meta = NULL;
	struct kube_client_call call = {
		.path = path, .out = &meta,
		.header = "Accept: application/json;as=PartialObjectMetadata;"
		"g=meta.k8s.io;v=v1,application/json",
	};

	if (kube_client_send(&c->client, &call, &why) == 0) {
		state = live_cluster_is_ending(c, meta)
		        ? LIVE_OBJECTS_TERMINATING : LIVE_OBJECTS_YES;
		if (own_manager_remains(meta, OWN_MANAGER_UNDELETE))
			(void)!tally_add(&c->unfinished, path, 0, &c->failure);
	} else if (call.status == 404) {
		state = LIVE_OBJECTS_NO;
	} else if (call.status != 403) {
		(void)err_wrap(&why, "cannot read %.150s", path);
		c->failure = why;
	}
	return state;
}

static enum live_objects_state state_of(struct live_cluster *c,
                                        const char *path)
{
	const struct tally_one *known = tally_find(&c->states, path);
	enum live_objects_state state;

	if (known != NULL)
		return (enum live_objects_state)known->bytes;
	if (c->failure.kind != ERR_NONE)
		return LIVE_OBJECTS_UNKNOWN;
	state = query(c, path);
	(void)!tally_add(&c->states, path, state, &c->failure);
	return state;
}

/* ---- many lookups in one collection ---- */

enum { LOOKUPS_BEFORE_LIST = 16, LIST_LIMIT = 500 };

/* Returns false if the list is long or fails.  The objects are then read one by
 * one, which also reports any error. */
static bool list_names(struct live_cluster *c, const char *collection)
{
	char path[LIVE_CLUSTER_PATH + 300];
	struct err unused = ERR_INIT;
	AUTO_JSON struct json *list = NULL;
	struct kube_client_call call = {
		.path = path, .out = &list,
		.header = "Accept: application/json;"
		"as=PartialObjectMetadataList;g=meta.k8s.io;v=v1",
	};
	const struct json *items;
	bool complete;

	(void)snprintf(path, sizeof(path), "%s?limit=%d", collection,
	               LIST_LIMIT);
	complete = kube_client_send(&c->client, &call, &unused) == 0 &&
	           json_is_text(list, "kind", "PartialObjectMetadataList") &&
	           json_text_at(list, "metadata.continue")[0] == '\0';
	items = json_member(list, "items");
	for (size_t i = 0; complete && i < json_count(items); i++) {
		(void)snprintf(path, sizeof(path), "%s/%.280s", collection,
		               json_text_at(json_item(items, i),
		                            "metadata.name"));
		complete = tally_add(&c->listed, path, 0, &unused) == 0;
	}
	return complete;
}

/* Does a list of its collection show that the object at `path` is missing? */
static bool is_unlisted(struct live_cluster *c, const char *path,
                        const char *name)
{
	char collection[LIVE_CLUSTER_PATH], item[LIVE_CLUSTER_PATH + 300];
	const struct tally_one *seen;
	struct err unused = ERR_INIT;   /* the list is only a shortcut */

	if (tally_find(&c->states, path) != NULL || c->failure.kind != ERR_NONE)
		return false;
	str_copy_upto(collection, sizeof(collection), path,
	              (size_t)(strrchr(path, '/') - path));
	seen = tally_find(&c->lookups, collection);
	if (tally_add(&c->lookups, collection,
	              seen != NULL && seen->count == LOOKUPS_BEFORE_LIST &&
	              list_names(c, collection), &unused) < 0)
		return false;
	(void)snprintf(item, sizeof(item), "%s/%.280s", collection, name);
	return tally_find(&c->lookups, collection)->bytes > 0 &&
	       tally_find(&c->listed, item) == NULL;
}

/* ---- the source of live_objects.h ---- */

static enum live_objects_state look(void *arg, const struct record *r,
                                    const struct resource_key *n)
{
	enum live_objects_state space = LIVE_OBJECTS_YES;
	struct live_cluster *c = arg;
	char path[LIVE_CLUSTER_PATH];

	/* Events are numerous, and are never restored. */
	if (strcmp(n->resource, "events") == 0)
		return LIVE_OBJECTS_NO;
	if (n->space[0] != '\0') {
		live_cluster_path("v1", "namespaces", "", n->space, path);
		space = state_of(c, path);
	}
	if (space == LIVE_OBJECTS_NO)
		return LIVE_OBJECTS_NO;
	if (space == LIVE_OBJECTS_TERMINATING)
		return LIVE_OBJECTS_SPACE_TERMINATING;
	live_cluster_path_of(c, r, n, path);
	return is_unlisted(c, path, n->name) ? LIVE_OBJECTS_NO
	                                     : state_of(c, path);
}

static int read_object(void *arg, const struct record *r, struct json **out,
                       struct err *e)
{
	char path[LIVE_CLUSTER_PATH];
	struct resource_key n;

	(void)resource_key_parse(&n, r->key, r->key_len);
	live_cluster_path_of(arg, r, &n, path);
	return live_cluster_get(arg, path, out, e);
}

void live_cluster_attach(struct live_cluster *c, struct deleted_objects *m)
{
	c->m = m;
	m->compared = true;
	m->now.source = (struct live_objects_source){ look, read_object, c };
	m->reader->minor = c->minor;
	m->reader->cluster = NULL;
}

int live_cluster_check(const struct live_cluster *c, struct err *e)
{
	if (c->failure.kind == ERR_NONE)
		return strvec_check(&c->versions, e);
	return err_copy(e, &c->failure);
}

void live_cluster_forget(struct live_cluster *c)
{
	tally_clear(&c->states);
	tally_clear(&c->unfinished);
	tally_clear(&c->lookups);
	tally_clear(&c->listed);
	strvec_clear(&c->versions);
}

/* ---- identity ---- */

static int read_uid(void *arg, char out[OBJECT_UID], struct err *e)
{
	struct live_cluster *c = arg;
	AUTO_JSON struct json *system = NULL;
	struct kube_client_call call = {
		.path = "/api/v1/namespaces/kube-system", .out = &system,
	};

	/* Without the permission, the user has to select the prefix. */
	if (kube_client_send(&c->client, &call, e) < 0 && call.status != 403)
		return err_wrap(e, "cannot read namespace kube-system");
	(void)snprintf(out, OBJECT_UID, "%s",
	               json_text_at(system, "metadata.uid"));
	return 0;
}

void live_cluster_select_prefix(struct live_cluster *c, struct etcd_prefix *p)
{
	p->read_live_uid = read_uid;
	p->arg = c;
}

enum match { MATCH_UNKNOWN, MATCH_SAME, MATCH_DIFFERENT };

/* Compare the UID of a Namespace in the snapshot and in the cluster. */
static int compare_namespace(struct live_cluster *c, const char *name,
                             enum match *out, struct err *e)
{
	struct live_objects_details now;
	struct object_meta then;
	struct resource_key n;
	struct record r;

	*out = MATCH_UNKNOWN;
	for (size_t i = 0; i < c->m->d.view.count; i++) {
		if (!deleted_objects_get(c->m, i, &r, &n) ||
		    strcmp(n.resource, "namespaces") != 0 ||
		    strcmp(n.name, name) != 0)
			continue;
		if (object_export_meta(c->m->reader, &r, &then, e) < 0) {
			secret_keys_hint(&c->m->reader->keys, e);
			return err_wrap(e, "cannot read namespace %s", name);
		}
		if (live_objects_describe(&c->m->now, &r, &now, e) < 0)
			return -1;
		if (now.uid[0] != '\0' && then.uid[0] != '\0')
			*out = strcmp(now.uid, then.uid) == 0 ? MATCH_SAME
			       : MATCH_DIFFERENT;
		break;
	}
	return live_cluster_check(c, e);
}

/* kube-system cannot be deleted, so its UID identifies a cluster. A user who
 * cannot read it may still be able to read the selected namespace. */
int live_cluster_check_identity(struct live_cluster *c, struct err *e)
{
	const char *space = c->m->pick.space;
	enum match system, selected = MATCH_UNKNOWN;

	if (compare_namespace(c, "kube-system", &system, e) < 0)
		return -1;
	if (system == MATCH_UNKNOWN && space != NULL &&
	    compare_namespace(c, space, &selected, e) < 0)
		return -1;
	if (system == MATCH_SAME || selected == MATCH_SAME)
		return 0;
	if (system == MATCH_DIFFERENT)
		(void)err_set(e, ERR_REFUSED, "the backup is of another "
		              "cluster than %.100s: the UIDs of namespace "
		              "kube-system differ", c->client.server);
	else
		(void)err_set(e, ERR_REFUSED, "cannot check that the backup is "
		              "of the cluster at %.100s: that needs namespace "
		              "kube-system in the backup, and the RBAC "
		              "permission to get it", c->client.server);
	if (system != MATCH_DIFFERENT)
		(void)err_hint(e, LIVE_CLUSTER_RBAC_HINT);
	if (c->m->reader->prefix->known.count > 1)
		(void)err_hint(e, "several clusters share this etcd; check the "
		               "value of --etcd-prefix first");
	if (profile_choice.used != NULL)
		(void)err_hint(e, "check 'kubeconfig' and 'context' in %.300s",
		               profile_choice.used->path);
	return err_hint(e, "select another --kubeconfig or --context, or add "
	                "--other-cluster to restore into this cluster anyway");
}

/* ---- connecting ---- */

int live_cluster_open(struct live_cluster *c, const char *kubeconfig,
                      const char *context, struct err *e)
{
	const struct profile *p = profile_choice.used;
	AUTO_JSON struct json *version = NULL;

	c->manager = OWN_MANAGER_UNDELETE;
	if (kube_client_open(&c->client, kubeconfig, context, e) < 0)
		return -1;
	if (p != NULL && p->api_server != NULL && kubeconfig != NULL &&
	    kubeconfig == p->kubeconfig &&
	    kube_client_set_server(&c->client, p->api_server, e) < 0)
		return -1;
	if (c->client.node_file != NULL)
		(void)fprintf(stderr, "lifeboat: using the kubeconfig %s\n",
		              c->client.node_file);
	if (c->client.insecure)
		(void)fprintf(stderr, "warning: the kubeconfig sets "
		              "insecure-skip-tls-verify, so credentials and "
		              "Secrets are sent to %s without verifying its "
		              "certificate\n", c->client.server);
	if (live_cluster_get(c, "/version", &version, e) < 0)
		return err_wrap(e, "cannot use the cluster of the kubeconfig");
	c->minor = kube_minor_read(json_text_at(version, "gitVersion"));
	return 0;
}

void live_cluster_close(struct live_cluster *c)
{
	live_cluster_forget(c);
	kube_client_close(&c->client);
}
