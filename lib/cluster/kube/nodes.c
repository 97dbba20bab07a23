/* nodes.c - read, create and update the cluster's Node objects. */
#include "cluster/kube/nodes.h"

#include "cluster/config/cidr.h"
#include "cluster/config/service_settings.h"
#include "cluster/kube/kube_api.h"
#include "cluster/kube/node_patch.h"
#include "cluster/plan/desired.h"
#include "util/formats/json_lookup.h"
#include "util/formats/jsonout.h"

/* ---- reading ---- */

static void read_one(struct nodes_one *out, const struct json *j)
{
	const struct json *all = json_find(j, "status.conditions");
	const struct json *address = json_lookup_item(
		json_find(j, "status.addresses"), "type", "InternalIP");

	out->json = j;
	STR_COPY(out->name, json_text_at(j, "metadata.name"));
	STR_COPY(out->pods, json_text_at(j, "spec.podCIDR"));
	STR_COPY(out->version,
	         json_text_at(j, "status.nodeInfo.kubeletVersion"));
	STR_COPY(out->address, json_text_at(address, "address"));
	out->closed = json_lookup_flag(j, "spec.unschedulable");
	STR_COPY(out->why, "the kubelet has not reported its status");
	for (size_t i = 0; i < json_count(all); i++) {
		const struct json *c = json_item(all, i);
		const char *type = json_text_at(c, "type");
		bool holds = json_is_text(c, "status", "True");

		if (strstr(type, "Pressure") != NULL && holds)
			(void)snprintf(out->pressure, sizeof(out->pressure),
			               "%.31s", type);
		if (strcmp(type, "Ready") != 0)
			continue;
		out->ready = holds;
		out->seen = !json_is_text(c, "status", "Unknown");
		STR_COPY(out->why, json_text_at(c, "message"));
		STR_COPY(out->heartbeat, json_text_at(c, "lastHeartbeatTime"));
	}
}

/* Check whether the Node object `j` has the node's internal address. */
static bool has_address(const struct json *j, const struct config_node *node)
{
	const struct json *all = json_find(j, "status.addresses");

	for (size_t i = 0; i < json_count(all); i++) {
		const struct json *a = json_item(all, i);

		if (json_is_text(a, "type", "InternalIP") &&
		    json_is_text(a, "address", node->internal))
			return true;
	}
	return false;
}

/* Match by name first, because the old object of a renamed node has the same
 * address. */
static void match_config_nodes(struct nodes *n, const struct config *c)
{
	for (size_t i = 0; i < n->count; i++)
		for (size_t k = 0; k < c->count && n->list[i].of == NULL; k++)
			if (strcmp(n->list[i].name, c->nodes[k].name) == 0)
				n->list[i].of = &c->nodes[k];
	for (size_t k = 0; config_cloud_names(c) && k < c->count; k++) {
		bool found = nodes_of(n, &c->nodes[k]) != NULL;

		for (size_t i = 0; i < n->count && !found; i++) {
			found = n->list[i].of == NULL &&
			        has_address(n->list[i].json, &c->nodes[k]);
			if (found)
				n->list[i].of = &c->nodes[k];
		}
	}
}

int nodes_take(struct nodes *out, struct json *response, const struct config *c,
               struct err *e)
{
	const struct json *items = json_member(response, "items");

	nodes_clear(out);
	out->json = response;
	out->list = calloc(json_count(items) + 1, sizeof(*out->list));
	if (out->list == NULL)
		return err_nomem(e);
	while (out->count < json_count(items)) {
		read_one(&out->list[out->count], json_item(items, out->count));
		out->count++;
	}
	match_config_nodes(out, c);
	return 0;
}

int nodes_read(struct nodes *out, const struct session *session, struct err *e)
{
	struct json *response = NULL;

	if (kube_api_list(session, "/api/v1/nodes", &response, e) < 0)
		return -1;
	return nodes_take(out, response, &session->c, e);
}

void nodes_clear(struct nodes *n)
{
	free(n->list);
	json_free(n->json);
	*n = (struct nodes)NODES_INIT;
}

const struct nodes_one *nodes_of(const struct nodes *n,
                                 const struct config_node *node)
{
	for (size_t i = 0; i < n->count; i++)
		if (n->list[i].of == node)
			return &n->list[i];
	return NULL;
}

int nodes_remove(const struct session *session, const char *name, struct err *e)
{
	char path[300];

	(void)snprintf(path, sizeof(path), "/api/v1/nodes/%.253s", name);
	return kube_api_delete(session, path, NULL, e);
}

/* ---- waiting ---- */

static bool has_reached(const struct nodes_one *n, enum nodes_state to)
{
	if (to == NODES_RANGED)
		return n->pods[0] != '\0';
	return to == NODES_SEEN ? n->seen : n->ready;
}

/* Check whether the kubelet has reported since `old` was read. Until then,
 * the node's conditions date from before the restore or restart. */
static bool has_reported(const struct nodes_one *n, const struct nodes_one *old)
{
	return old == NULL || strcmp(old->heartbeat, n->heartbeat) != 0;
}

bool nodes_is_ready_since(const struct nodes *now, const struct nodes_one *old)
{
	const struct nodes_one *n = nodes_of(now, old->of);

	return n != NULL && n->ready && has_reported(n, old);
}

static int check(const struct nodes *n, const struct fleet *f,
                 enum nodes_state to, const struct nodes *before,
                 struct err *e)
{
	for (size_t i = 0; i < f->count; i++) {
		const char *name = f->c->nodes[i].name;
		const struct nodes_one *one = nodes_of(n, &f->c->nodes[i]);

		if (!f->hosts[i].up || f->hosts[i].err.kind != ERR_NONE)
			continue;
		if (one == NULL)
			return err_set(e, ERR_REMOTE, "node '%s' has not "
			               "joined the cluster", name);
		if (before != NULL &&
		    !has_reported(one, nodes_of(before, one->of)))
			return err_set(e, ERR_REMOTE, "node '%s' is not "
			               "ready: the kubelet has not reported "
			               "its status", name);
		if (!has_reached(one, to))
			return err_set(e, ERR_REMOTE, "node '%s' is not "
			               "ready: %.200s", name,
			               to == NODES_RANGED ?
			               "it has no pod CIDR yet" : one->why);
	}
	return 0;
}

int nodes_wait(struct nodes *out, const struct session *session,
               enum nodes_state state, const struct nodes *before,
               enum wait_limit limit, struct err *e)
{
	struct wait w = wait_begin(limit);

	while (nodes_read(out, session, e) < 0 ||
	       check(out, &session->fleet, state, before, e) < 0)
		if (!wait_retry(&w, e))
			return -1;
	return 0;
}

/* ---- creating Node objects ---- */

static bool must_register(const struct config *c)
{
	static const char *const flags[] = {
		"node-labels", "register-with-taints", "register-node",
		"provider-id", "cloud-provider",
	};

	for (size_t i = 0; i < COUNT(flags); i++)
		if (service_settings_has_flag(c, "kubelet", flags[i]))
			return true;
	return config_find(c, "cloud_provider.name") != NULL &&
	       config_text(c, "cloud_provider.name")[0] != '\0';
}

/* Check whether the controller manager assigns each node a /24 of the pod CIDR.
 * It starts doing so only after ten seconds, so we assign the subnets of a new
 * cluster's nodes ourselves; it then sees them as taken. */
static bool has_default_subnets(const struct strvec *flags)
{
	const char *pods = strvec_get(flags, "--cluster-cidr");
	const char *parts = strvec_get(flags, "--allocate-node-cidrs");

	return pods != NULL && strpbrk(pods, ":,") == NULL && parts != NULL &&
	       strcmp(parts, "true") == 0 &&
	       strvec_get(flags, "--node-cidr-mask-size") == NULL &&
	       strvec_get(flags, "--node-cidr-mask-size-ipv4") == NULL;
}

/* `out` is left unchanged unless the nodes' subnets can be derived from it. */
static int find_pod_cidr(const struct session *session, char out[64],
                         struct err *e)
{
	const struct fleet *f = &session->fleet;
	const struct desired_container *c = NULL;
	AUTO(desired_clear) struct desired d = { .count = 0 };
	size_t first = 0;

	while (first + 1 < f->count &&
	       (f->hosts[first].node->roles & CONFIG_CONTROL) == 0)
		first++;
	if (desired_node(&session->c, &session->k, first, &d, e) < 0)
		return -1;
	c = desired_find(&d, "kube-controller-manager");
	if (c != NULL && has_default_subnets(&c->entrypoint))
		(void)snprintf(out, 64, "%s",
		               strvec_get(&c->entrypoint, "--cluster-cidr"));
	return 0;
}

static void write_pod_cidr(const char *pods, unsigned number, struct jsonout *o)
{
	char address[64], part[80];

	if (!cidr_address(pods, number << 8, address) ||
	    !cidr_contains(pods, address))
		return;
	(void)snprintf(part, sizeof(part), "%s/24", address);
	jsonout_object(o, "spec");
	jsonout_str(o, "podCIDR", part);
	jsonout_list(o, "podCIDRs");
	jsonout_str(o, NULL, part);
	jsonout_end(o);
	jsonout_end(o);
}

static int create_node(const struct session *session, const char *pods,
                       size_t number, size_t *out_changed, struct err *e)
{
	const char *name = session->c.nodes[number].name;
	AUTO(buf_close) struct buf body = BUF_INIT(BUF_MAX_LINE);
	struct jsonout o = JSONOUT_INIT(&body, 0);

	jsonout_object(&o, NULL);
	jsonout_str(&o, "apiVersion", "v1");
	jsonout_str(&o, "kind", "Node");
	jsonout_object(&o, "metadata");
	jsonout_str(&o, "name", name);
	jsonout_end(&o);
	write_pod_cidr(pods, (unsigned)number, &o);
	/* A kubelet cannot add its resources to a node that has none. */
	jsonout_raw(&o, "status", "{\"capacity\":{\"pods\":\"0\"},"
	            "\"allocatable\":{\"pods\":\"0\"}}");
	jsonout_end(&o);
	if (buf_check(&body, e) < 0)
		return -1;
	return kube_api_put(session, "/api/v1/nodes", name, body.data,
	                    out_changed, e);
}

int nodes_create(const struct session *session, size_t *out_changed,
                 bool *out_all, struct err *e)
{
	AUTO(nodes_clear) struct nodes now = NODES_INIT;
	char pods[64] = "";

	*out_all = !must_register(&session->c);
	if (!*out_all)
		return 0;
	if (nodes_read(&now, session, e) < 0 ||
	    (now.count == 0 && find_pod_cidr(session, pods, e) < 0))
		return -1;
	for (size_t i = 0; i < session->fleet.count; i++)
		if (session->fleet.hosts[i].up &&
		    nodes_of(&now, &session->c.nodes[i]) == NULL &&
		    create_node(session, pods, i, out_changed, e) < 0)
			return -1;
	return 0;
}

/* ---- labels, annotations and taints ---- */

int nodes_mark(const struct session *session, size_t *out_changed,
               struct err *e)
{
	AUTO(nodes_clear) struct nodes all = NODES_INIT;
	char path[300];

	if (nodes_read(&all, session, e) < 0)
		return -1;
	for (size_t i = 0; i < session->fleet.count; i++) {
		const struct config_node *node = &session->c.nodes[i];
		const struct nodes_one *n = nodes_of(&all, node);
		AUTO(buf_close) struct buf patch = BUF_INIT(BUF_MAX_TEXT);

		if (n == NULL ||
		    !node_patch(&session->c, node, session->k.engine, n->json,
		                &patch))
			continue;
		(void)snprintf(path, sizeof(path), "/api/v1/nodes/%s", n->name);
		if (buf_check(&patch, e) < 0 ||
		    kube_api_send(session, "PATCH", path, patch.data, e) < 0)
			return -1;
		++*out_changed;
	}
	return 0;
}
