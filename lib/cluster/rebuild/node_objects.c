/* node_objects.c - label, delete and wait for Nodes. */
#include "cluster/rebuild/node_objects.h"

#include "cluster/config/kubeadm.h"
#include "cluster/kube/kube_api.h"
#include "cluster/rollout/component_health.h"
#include "cluster/unmanaged/url_list.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/formats/json_lookup.h"
#include "util/formats/jsonout.h"

#define LEASES "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
#define NOT_BALANCED "node.kubernetes.io/exclude-from-external-load-balancers"
#define CRI_SOCKET "kubeadm.alpha.kubernetes.io/cri-socket"

enum { PATH_BYTES = 400, EVENTS_SHOWN = 10, EVENTS_PAGE = 500 };

static int get(const struct session *s, const char *prefix, const char *name,
               struct json **out, struct err *e)
{
	char path[PATH_BYTES];

	(void)snprintf(path, sizeof(path), "%s%.253s", prefix, name);
	return kube_api_get(s, path, out, e);
}

/* ---- new nodes ---- */

/* Kubernetes' other keys describe the former host or its condition, and so do
 * those of storage drivers. */
static bool is_inherited(const char *key)
{
	return str_has_prefix(key, "node-role.kubernetes.io/") ||
	       strcmp(key, NOT_BALANCED) == 0 ||
	       (strstr(key, "kubernetes.io/") == NULL &&
	        strstr(key, "k8s.io/") == NULL && strstr(key, "csi") == NULL &&
	        strstr(key, "topology") == NULL);
}

bool node_objects_is_control_plane(const struct json *node)
{
	return json_member(json_find(node, "metadata.labels"),
	                   KUBEADM_CONTROL_PLANE) != NULL;
}

static void put_metadata(struct jsonout *o, const struct json *node,
                         const struct json *source)
{
	const struct json *labels = json_find(source, "metadata.labels"), *v;
	const char *key, *socket = json_text(json_member(
		json_find(source, "metadata.annotations"), CRI_SOCKET));
	void *it = NULL;

	jsonout_object(o, "metadata");
	jsonout_str(o, "resourceVersion",
	            json_text_at(node, "metadata.resourceVersion"));
	jsonout_object(o, "labels");
	if (source == NULL) {
		jsonout_str(o, KUBEADM_CONTROL_PLANE, "");
		jsonout_str(o, NOT_BALANCED, "");
	}
	while ((key = json_each(labels, &it, &v)) != NULL)
		if (is_inherited(key))
			jsonout_str(o, key, json_text_at(v, ""));
	jsonout_end(o);
	jsonout_object(o, "annotations");
	if (socket != NULL)
		jsonout_str(o, CRI_SOCKET, socket);
	jsonout_end(o);
	jsonout_end(o);
}

static void put_taint(struct jsonout *o, const struct json *taint)
{
	const struct json *value;
	const char *key;
	void *it = NULL;

	jsonout_object(o, NULL);
	while ((key = json_each(taint, &it, &value)) != NULL)
		jsonout_str(o, key, json_text(value));
	jsonout_end(o);
}

void node_objects_patch(const struct json *node, const struct json *source,
                        struct buf *out)
{
	const struct json *model =
		node_objects_is_control_plane(source) ? source : NULL;
	const struct json *own = json_find(node, "spec.taints");
	const struct json *more = json_find(model, "spec.taints");
	struct jsonout o = JSONOUT_INIT(out, 0);

	jsonout_object(&o, NULL);
	put_metadata(&o, node, model);
	jsonout_object(&o, "spec");
	jsonout_list(&o, "taints");
	for (size_t i = 0; i < json_count(own); i++)
		put_taint(&o, json_item(own, i));
	for (size_t i = 0; i < json_count(more); i++) {
		const char *key = json_text_at(json_item(more, i), "key");

		if (is_inherited(key) && !json_lookup_item(own, "key", key))
			put_taint(&o, json_item(more, i));
	}
	if (model == NULL &&
	    json_lookup_item(own, "key", KUBEADM_CONTROL_PLANE) == NULL)
		jsonout_raw(&o, NULL, "{\"key\":\"" KUBEADM_CONTROL_PLANE
		            "\",\"effect\":\"NoSchedule\"}");
	jsonout_end(&o);
	jsonout_end(&o);
	jsonout_end(&o);
}

/* ERR_REFUSED means that the Node does not exist yet, or has just changed. */
static int try_mark(const struct session *s, const char *name,
                    const struct json *source, struct err *e)
{
	AUTO(buf_close) struct buf patch = BUF_INIT(BUF_MAX_TEXT);
	AUTO_JSON struct json *node = NULL;
	char path[PATH_BYTES];

	(void)snprintf(path, sizeof(path), "/api/v1/nodes/%.253s", name);
	if (kube_api_get(s, path, &node, e) < 0)
		return -1;
	if (node == NULL) {
		(void)err_set(e, ERR_REFUSED, "the node %.100s has not "
		              "registered", name);
		return err_hint(e, "see 'journalctl -u kubelet' on its host");
	}
	if (node_objects_is_control_plane(node))
		return 0;
	node_objects_patch(node, source, &patch);
	if (buf_check(&patch, e) < 0 ||
	    kube_api_send(s, "PATCH", path, patch.data, e) < 0)
		return -1;
	reporter_change(&s->events, name, "node",
	                "labelled as a control plane node");
	return 0;
}

int node_objects_mark(const struct session *s, const char *name,
                      const char *source, struct err *e)
{
	struct wait w = wait_begin(WAIT_NODE_SEEN);
	AUTO_JSON struct json *model = NULL;
	int rc;

	if (get(s, "/api/v1/nodes/", source, &model, e) < 0)
		return -1;
	while ((rc = try_mark(s, name, model, e)) < 0 &&
	       e->kind == ERR_REFUSED && wait_more(&w))
		;
	return rc;
}

/* ---- former nodes ---- */

/* Revisions need no synchronised clocks. */
static bool is_renewed(const struct json *lease, uint64_t revision)
{
	return strtoull(json_text_at(lease, "metadata.resourceVersion"), NULL,
	                10) > revision;
}

int node_objects_is_lost(const struct session *s, const struct json *node,
                         const char *members, uint64_t revision, struct err *e)
{
	const char *name = json_text_at(node, "metadata.name");
	AUTO_JSON struct json *etcd = NULL, *lease = NULL;
	struct url_list_item m;
	bool is_listed = false;

	while (url_list_next(&members, &m))
		is_listed |= strcmp(m.name, name) == 0;
	if (node_objects_is_control_plane(node) &&
	    get(s, KUBE_API_SYSTEM "pods/etcd-", name, &etcd, e) < 0)
		return -1;
	if (!is_listed && !json_is_text(etcd, "spec.nodeName", name))
		return 0;
	if (get(s, LEASES "/", name, &lease, e) < 0)
		return -1;
	return !is_renewed(lease, revision);
}

/* These objects only describe a lost host, and the backups still have them. */
int node_objects_remove(const struct session *s, const char *name,
                        struct err *e)
{
	static const char *const pods[] = { "etcd", "kube-apiserver", NULL };
	char path[PATH_BYTES];

	reporter_change(&s->events, name, "node", "removing");
	if (nodes_remove(s, name, e) < 0)
		return -1;
	for (size_t i = 0; pods[i] != NULL; i++) {
		(void)snprintf(path, sizeof(path), KUBE_API_SYSTEM "pods/%s-"
		               "%.253s?gracePeriodSeconds=0", pods[i], name);
		if (kube_api_delete(s, path, NULL, e) < 0)
			return -1;
	}
	return 0;
}

/* ---- checks ---- */

static int list_silent(const struct session *s, const struct strvec *names,
                       uint64_t revision, struct strvec *out, struct err *e)
{
	AUTO_JSON struct json *all = NULL;

	strvec_clear(out);
	if (kube_api_list(s, LEASES, &all, e) < 0)
		return -1;
	for (size_t i = 0; i < names->count; i++)
		if (!is_renewed(json_lookup_item(json_find(all, "items"),
				"metadata.name", names->list[i]), revision))
			strvec_add(out, "%s", names->list[i]);
	return strvec_check(out, e);
}

int node_objects_await_leases(const struct session *s,
                              const struct strvec *names, uint64_t revision,
                              struct err *e)
{
	struct wait w = wait_begin(WAIT_NODE_SEEN);
	AUTO(strvec_clear) struct strvec silent = STRVEC_INIT;
	int rc = list_silent(s, names, revision, &silent, e);

	for (size_t i = 0; i < silent.count; i++)
		reporter_change(&s->events, silent.list[i], "kubelet",
		                "waiting for its lease");
	while (rc == 0 && silent.count > 0 && wait_more(&w))
		rc = list_silent(s, names, revision, &silent, e);
	for (size_t i = 0; rc == 0 && i < silent.count; i++)
		reporter_warn(&s->events, silent.list[i], "the kubelet has not "
		              "renewed its lease");
	if (rc == 0 && silent.count > 0)
		rc = err_set(e, ERR_REMOTE, "%zu of %zu nodes, including "
		             "%.64s, have not renewed their leases",
		             silent.count, names->count, silent.list[0]);
	return rc;
}

int node_objects_check_api(const struct session *s, struct fleet_host *h,
                           struct err *e)
{
	AUTO(file_wipe) struct buf secret = BUF_INIT(BUF_MAX_RPC);
	struct tunnel_http_call c = {
		.way = FLEET_API, .path = "/api/v1/secrets?limit=1",
		.text = &secret,
	};

	if (component_health_wait_for(h, &s->id, "kube-apiserver", e) < 0)
		return -1;
	if (tunnel_http_send(h, &s->id, &c, e) < 0)
		return err_wrap(e, "cannot read a Secret");
	return 0;
}

struct unready {
	const struct session *s;
	uint64_t revision;
	const struct strvec *nodes;
	size_t events;
};

/* The events of a DaemonSet do not name the node that lacks its Pod. */
static int warn_of_event(void *arg, const struct json *event, struct err *)
{
	const char *kind = json_text_at(event, "involvedObject.kind");
	const char *reason = json_text_at(event, "reason");
	struct unready *u = arg;

	if (!is_renewed(event, u->revision) ||
	    (!str_has_prefix(reason, "Failed") &&
	     strcmp(reason, "BackOff") != 0))
		return 0;
	if ((strcmp(kind, "DaemonSet") == 0 ||
	     strvec_has(u->nodes, json_text_at(event, "source.host"))) &&
	    u->events++ < EVENTS_SHOWN)
		reporter_warn(&u->s->events, "event", "%s %s/%s: %s: %.600s",
		              kind, json_text_at(event, "metadata.namespace"),
		              json_text_at(event, "involvedObject.name"),
		              reason, json_text_at(event, "message"));
	return 0;
}

int node_objects_warn_unready(const struct session *s, uint64_t revision,
                              struct err *e)
{
	AUTO(nodes_clear) struct nodes all = NODES_INIT;
	AUTO(strvec_clear) struct strvec names = STRVEC_INIT;
	struct unready u = { .s = s, .revision = revision, .nodes = &names };
	struct err why = ERR_INIT;

	if (nodes_read(&all, s, e) < 0)
		return -1;
	for (size_t i = 0; i < all.count; i++) {
		if (all.list[i].ready || all.list[i].of == NULL)
			continue;
		reporter_warn(&s->events, all.list[i].name, "the node is not "
		              "Ready yet: %s", all.list[i].why);
		strvec_add(&names, "%s", all.list[i].name);
	}
	if (names.count == 0)
		return strvec_check(&names, e);
	if (kube_api_each(s, "/api/v1/events", EVENTS_PAGE, warn_of_event, &u,
	                  &why) < 0)
		reporter_warn(&s->events, "events", "cannot read them: %s",
		              ERR_BRIEF(&why));
	reporter_warn(&s->events, "nodes", "a new node becomes Ready when "
	              "its network plugin has started; %s'kubectl get events "
	              "-A --field-selector type=Warning' shows later failures; "
	              "if no DaemonSet installs the plugin, install its files "
	              "in /etc/cni and /opt/cni",
	              u.events > 0 ? "fix the failures above first; " : "");
	return strvec_check(&names, e);
}
