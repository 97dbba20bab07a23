/* api.c - the fake API server, and the health endpoints of all components. */
#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "servers.h"

#define NODES "/api/v1/nodes"
#define PROXY "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy"

static bool has(const struct request *r, const char *part)
{
	return strstr(r->path, part) != NULL;
}

static int reply(struct request *r, const char *text)
{
	buf_puts(&r->response, text);
	return 200;
}

/* Return the host whose number follows `prefix` in the path. */
static struct host *host_after(const struct request *r, const char *prefix,
                               char first)
{
	return &world.hosts[strstr(r->path, prefix)[strlen(prefix)] - first];
}

/* ---- nodes and pods ---- */

/* A kubelet reports once, some time after it has become healthy.  Until then,
 * its Node still says that it is ready. */
static void print_status(struct host *h, struct buf *out)
{
	const struct process *kubelet = world_running(h, "kubelet");
	bool ready = kubelet != NULL;

	if (ready && kubelet->healthy_at_ms <= world_now_ms - REPORT_MS) {
		h->heartbeat_ms = kubelet->healthy_at_ms;
		ready = h->heartbeat_ms == 0 ||
		        (h->troubles & NODE_STAYS_UNREADY) == 0;
	}
	/* Only a controller manager notices that a kubelet is silent. */
	if (kubelet == NULL &&
	    world_count_healthy("kube-controller-manager") == 0)
		ready = true;
	buf_printf(out, "\"status\":{\"allocatable\":{\"cpu\":\"%s\"},"
	           "\"conditions\":[{\"type\":\"Ready\",\"status\":\"%s\","
	           "\"lastHeartbeatTime\":\"%" PRId64 "\"}]}",
	           h->troubles & CPU_RESERVED ? "600m" : "2",
	           ready ? "True" : "Unknown", h->heartbeat_ms);
}

/* Return the host whose kubelet has the Node name that `usual` would have. */
static struct host *host_of_node(struct host *usual)
{
	const char *name = world_text("node%d", world_number(usual) + 1);

	if (usual->roles != NULL)
		return usual;
	EACH(h, world.hosts) {
		const struct process *p = world_running(h, "kubelet");

		if (p != NULL && world_flag(p, "--hostname-override") == name)
			return h;
	}
	return usual;
}

/* A server may end a page before the limit. */
enum { FIRST_PAGE_NODES = 5 };

static int list_nodes(struct request *r)
{
	const bool is_rest = has(r, "&continue=a%2Bb");
	const char *separator = "";

	if ((r->host->troubles & API_LOADS_RBAC) != 0) {
		r->host->troubles &= ~(unsigned)API_LOADS_RBAC;
		return 403;
	}
	buf_puts(&r->response, "{\"items\":[");
	EACH(h, world.hosts) {
		const char *node = world_object(
			world_text(NODES "/node%d", world_number(h) + 1));

		if (node == NULL ||
		    (is_rest && world_number(h) < FIRST_PAGE_NODES))
			continue;
		if (!is_rest && world_number(h) >= FIRST_PAGE_NODES)
			return reply(r,
			             "],\"metadata\":{\"continue\":\"a+b\"}}");
		buf_printf(&r->response, "%s{", separator);
		print_status(host_of_node(h), &r->response);
		buf_printf(&r->response, ",%s", node + 1);
		separator = ",";
	}
	return reply(r, "]}");
}

static int serve_pods(struct request *r)
{
	struct host *h;

	if (has(r, "dryRun") && (r->host->troubles & API_DENIES_PODS) != 0)
		return 403;
	if (has(r, "/eviction")) {
		world_require_lock(r->path);
		h = host_after(r, "/pods/web-", '0');
		h->has_pod = false;
		if ((h->troubles & NAMESPACE_TERMINATES) == 0)
			return reply(r, "{}");
		(void)reply(r, "{\"message\":\"unable to create new content in "
		            "namespace shop because it is being terminated\"}");
		return 403;
	}
	if (has(r, "/pods/lifeboat-probe-")) {
		h = host_after(r, "/pods/lifeboat-probe-", '0');
		buf_printf(&r->response, "{\"status\":{\"containerStatuses\":"
		           "[{\"state\":{\"terminated\":{\"exitCode\":%d}}}]}}",
		           (h->troubles & KUBEADM_BREAKS_PODS) != 0 &&
		           world_by_kubeadm(h, "kubelet"));
		return 200;
	}
	if (has(r, "kube-proxy") && world_object(PROXY) != NULL)
		return reply(r, "{\"items\":[{}]}");
	h = has(r, "%3Dnode") ? host_after(r, "%3Dnode", '1') : NULL;
	if (h == NULL || !h->has_pod || has(r, "kube-proxy"))
		return reply(r, "{\"items\":[]}");
	buf_printf(&r->response, "{\"items\":[{\"metadata\":{\"namespace\":"
	           "\"shop\",\"name\":\"web-%d\",\"ownerReferences\":"
	           "[%s]}}]}", world_number(h),
	           h->troubles & POD_IS_UNMANAGED ? ""
	           : "{\"kind\":\"ReplicaSet\",\"controller\":true}");
	return 200;
}

/* ---- other objects ---- */

/* Apply a JSON merge patch (RFC 7386). */
static void merge(json_t *to, json_t *patch)
{
	const char *key;
	json_t *value;

	json_object_foreach(patch, key, value) {
		if (json_is_null(value)) {
			(void)json_object_del(to, key);
		} else if (json_is_object(value)) {
			if (json_object_get(to, key) == NULL)
				(void)json_object_set_new(to, key,
				                          json_object());
			merge(json_object_get(to, key), value);
		} else {
			(void)json_object_set(to, key, value);
		}
	}
}

static int store(struct request *r, const char *path, const char *old)
{
	json_t *object = json_loads(old, 0, NULL);
	json_t *patch = json_loads(r->body.data, 0, NULL);
	char *text;

	merge(object, patch);
	(void)json_object_del(object, "status");
	text = json_dumps(object, JSON_COMPACT | JSON_SORT_KEYS);
	world_put_object(path, text);
	free(text);
	json_decref(patch);
	json_decref(object);
	return reply(r, "{}");
}

static int create(struct request *r, const char *collection)
{
	const char *name = strstr(r->body.data, "\"name\":\"") + 8;
	const char *path = world_text("%s/%.*s", collection,
	                              (int)strcspn(name, "\""), name);

	if (world_object(path) != NULL)
		return 409;
	return store(r, path, strcmp(collection, NODES) != 0 ? "{}"
	             : "{\"spec\":{\"podCIDR\":\"10.42.9.0/24\"}}");
}

static int serve_object(struct request *r)
{
	const char *path = world_keep(r->path, strcspn(r->path, "?"));
	const char *old = world_object(path);

	if (strcmp(r->method, "GET") == 0)
		return old == NULL ? 404 : reply(r, old);
	world_require_lock(r->path);
	if (strcmp(r->method, "POST") == 0)
		return create(r, path);
	if (old == NULL)
		return 404;
	if (strcmp(r->method, "DELETE") != 0)
		return store(r, path, old);
	world_put_object(path, NULL);
	return reply(r, "{}");
}

static int list_daemon_sets(struct request *r)
{
	const char *separator = "";

	buf_puts(&r->response, "{\"items\":[");
	EACH(o, world.objects)
		if (o->path != NULL && strstr(o->path, "/daemonsets/") != 0) {
			buf_printf(&r->response, "%s%s", separator, o->json);
			separator = ",";
		}
	return reply(r, "]}");
}

static int serve_kubernetes(struct request *r)
{
	unsigned troubles = world_by_kubeadm(r->host, "kube-apiserver")
	                    ? r->host->troubles : 0;
	const char *last = strrchr(r->path, '/');

	if (has(r, "/healthz/ping"))
		return reply(r, "ok");
	if (world_live_etcd() == NULL)
		return 500;
	if (has(r, "/healthz") || has(r, "/readyz"))
		return reply(r, "ok");
	if (has(r, NODES "?limit="))
		return list_nodes(r);
	if (has(r, "/pods/") || strncmp(last, "/pods?", 6) == 0 ||
	    strcmp(last, "/pods") == 0)
		return serve_pods(r);
	if (strncmp(last, "/daemonsets", strlen("/daemonsets")) == 0)
		return list_daemon_sets(r);
	if (world.proxy != NULL && strcmp(r->path, PROXY) == 0 &&
	    strcmp(r->method, "GET") == 0)
		return reply(r, world.proxy);
	if (strcmp(last, "/token") == 0)
		return r->host->troubles & API_DENIES_TOKENS ? 403
		       : reply(r, "{\"status\":{\"token\":\"token\"}}");
	if (strcmp(last, "/tokenreviews") == 0)
		return reply(r, troubles & KUBEADM_REJECTS_TOKENS ? "{}"
		             : "{\"status\":{\"authenticated\":true}}");
	if (has(r, "/secrets?"))
		return troubles & KUBEADM_CANNOT_READ_SECRETS
		       ? 500 : reply(r, "{\"items\":[]}");
	return serve_object(r);
}

/* ---- all components ---- */

static int serve_etcd(struct request *r)
{
	const struct etcd *c = world_etcd_of(r->host);

	if (has(r, "/health") && (!world_has_quorum(c) ||
	                          !world_votes(c, world_number(r->host))))
		return 503;
	return reply(r, "{}");
}

int api_serve(struct request *r, enum fleet_tunnel tunnel)
{
	static const char *const components[FLEET_TUNNELS] = {
		[FLEET_ETCD] = "etcd", [FLEET_ETCD_PEER] = "etcd",
		[FLEET_API] = "kube-apiserver",
		[FLEET_CONTROLLER] = "kube-controller-manager",
		[FLEET_CONTROLLER_TLS] = "kube-controller-manager",
		[FLEET_SCHEDULER] = "kube-scheduler",
		[FLEET_SCHEDULER_TLS] = "kube-scheduler",
		[FLEET_KUBELET] = "kubelet", [FLEET_PROXY] = "kube-proxy",
	};

	if (tunnel == FLEET_PROXY && world_object(PROXY) != NULL)
		return reply(r, "ok");
	if (!world_is_healthy(r->host, components[tunnel]))
		return 0;
	if (tunnel == FLEET_API)
		return serve_kubernetes(r);
	return tunnel == FLEET_ETCD ? serve_etcd(r) : reply(r, "ok");
}
