/* postcheck.c - check that the cluster still works after each migrated
 * component. */
#include "cluster/migrate/postcheck.h"

#include "cluster/engine/component.h"
#include "cluster/engine/runtime_switch.h"
#include "cluster/kube/kube_api.h"
#include "cluster/kube/nodes.h"
#include "cluster/members/quorum.h"
#include "cluster/rollout/images.h"
#include "cluster/rollout/rolling_update.h"
#include "util/base/wait.h"
#include "util/files/file.h"
#include "util/formats/json_lookup.h"
#include "util/formats/jsonout.h"

/* How long a probe pod tries to connect, before and after the kubelet is
 * replaced. */
enum { BEFORE_S = 2, AFTER_S = 60 };

/* ---- etcd and API servers ---- */

static int check_members(const struct postcheck *p, struct err *e)
{
	size_t all = fleet_count(&p->session->fleet, CONFIG_ETCD), healthy;
	struct wait w = wait_begin(WAIT_LEADER);

	while ((healthy = quorum_healthy(p->session, NULL)) < p->members)
		if (!wait_more(&w))
			return err_set(e, ERR_REMOTE, "only %zu of the %zu "
			               "etcd members are healthy", healthy,
			               all);
	return 0;
}

static int request(const struct postcheck *p, const struct fleet_host *h,
                   struct tunnel_http_call c, struct err *e)
{
	struct wait w = wait_begin(WAIT_API_LEADER);

	c.way = FLEET_API;
	while (tunnel_http_send(h, &p->session->id, &c, e) < 0)
		if (!wait_retry(&w, e))
			return -1;
	return 0;
}

static int check_token(const struct postcheck *p, const struct fleet_host *h,
                       struct err *e)
{
	AUTO(file_wipe) struct buf body = BUF_INIT(BUF_MAX_TEXT);
	AUTO_JSON struct json *response = NULL;
	bool accepted = false;

	buf_printf(&body, "{\"spec\":{\"token\":\"%s\"}}", p->token.data);
	if (request(p, h, (struct tunnel_http_call){
		.method = "POST", .body = &body, .out = &response,
		.path = "/apis/authentication.k8s.io/v1/tokenreviews",
	}, e) < 0 ||
	    json_opt_bool(response, "status.authenticated", &accepted, e) < 0)
		return -1;
	if (!accepted)
		return err_set(e, ERR_REMOTE, "%s: the API server rejects "
		               "existing service account tokens",
		               h->node->address);
	return 0;
}

/* Skip servers that were not ready before; they may be the next to be
 * replaced. */
static int check_api(const struct postcheck *p, const struct fleet_host *h,
                     struct err *e)
{
	const struct fleet *f = &p->session->fleet;

	for (size_t i = 0; i < f->count; i++)
		if (p->ready[i] &&
		    request(p, &f->hosts[i],
		        (struct tunnel_http_call){.path = "/readyz"}, e) < 0)
			return -1;
	if (p->token.len > 0 && check_token(p, h, e) < 0)
		return -1;
	return request(p, h, (struct tunnel_http_call){
		.path = "/api/v1/secrets?limit=50" }, e);
}

/* ---- the probe pod ---- */

static void print_pod(const struct postcheck *p, const struct fleet_host *h,
                      const char *name, unsigned seconds, bool by_name,
                      struct buf *out)
{
	struct jsonout o = JSONOUT_INIT(out, 0);

	jsonout_object(&o, NULL);
	jsonout_object(&o, "metadata");
	jsonout_str(&o, "name", name);
	jsonout_end(&o);
	jsonout_object(&o, "spec");
	jsonout_str(&o, "nodeName", h->node->name);
	jsonout_str(&o, "restartPolicy", "Never");
	jsonout_bool(&o, "automountServiceAccountToken", false);
	jsonout_raw(&o, "tolerations", "[{\"operator\":\"Exists\"}]");
	jsonout_raw(&o, "dnsConfig", "{\"options\":[{\"name\":\"timeout\","
	            "\"value\":\"1\"}]}");
	jsonout_list(&o, "containers");
	jsonout_object(&o, NULL);
	jsonout_str(&o, "name", "probe");
	jsonout_str(&o, "image", DESIRED_PROBE_IMAGE);
	jsonout_str(&o, "imagePullPolicy", "Never");
	jsonout_list(&o, "command");
	jsonout_str(&o, NULL, "/usr/bin/lifeboat-probe");
	jsonout_fmt(&o, NULL, "%u", seconds);
	if (by_name)
		jsonout_fmt(&o, NULL, "kubernetes.default.svc.%s.", config_text(
			&p->session->c, "services.kubelet.cluster_domain"));
	while (o.depth > 0)
		jsonout_end(&o);
}

/* Return the probe's exit code, or -1 and a reason in `why` if it has not
 * exited. */
static int read_exit_code(const struct json *pod, char why[300])
{
	const struct json *state = json_find(pod, "status.containerStatuses[0]."
	                                     "state");
	const char *text = json_text(json_find(state, "waiting.reason"));

	if (text == NULL)
		text = json_text(json_find(pod, "status.message"));
	(void)snprintf(why, 300, "%s",
	               text == NULL ? "no status reported" : text);
	return (int)json_lookup_number(state, "terminated.exitCode", -1);
}

struct attempt {
	unsigned seconds;
	bool by_name;
	enum wait_limit limit;
	enum postcheck_pod result;        /* output */
	char why[300];
};

/* Only Lifeboat's own probe, which has no data, is deleted. */
static int run_pod(const struct postcheck *p, const struct fleet_host *h,
                   struct attempt *a, struct err *e)
{
	AUTO(buf_close) struct buf body = BUF_INIT(BUF_MAX_TEXT);
	struct wait w = wait_begin(a->limit);
	char name[40], path[100], delete[130];
	int code = -1;

	(void)snprintf(name, sizeof(name), "lifeboat-probe-%zu", h->number);
	(void)snprintf(path, sizeof(path), KUBE_API_SYSTEM "pods/%s", name);
	(void)snprintf(delete, sizeof(delete), "%s?gracePeriodSeconds=0", path);
	print_pod(p, h, name, a->seconds, a->by_name, &body);
	if (buf_check(&body, e) < 0 ||
	    kube_api_delete(p->session, delete, NULL, e) < 0 ||
	    kube_api_send(p->session, "POST", KUBE_API_SYSTEM "pods", body.data,
	                  e) < 0)
		return -1;
	while (code < 0 && wait_more(&w)) {
		AUTO_JSON struct json *pod = NULL;

		if (kube_api_get(p->session, path, &pod, e) < 0)
			return -1;
		code = read_exit_code(pod, a->why);
	}
	if (code < 0)
		a->result = POSTCHECK_NOTHING;
	else if (code == 0 && a->by_name)
		a->result = POSTCHECK_NAME;
	else if (code == 0 || code == err_exit_code(ERR_MISSING))
		a->result = POSTCHECK_ADDRESS;
	else
		a->result = POSTCHECK_STARTS;
	return kube_api_delete(p->session, delete, NULL, e);
}

static int send_image(const struct postcheck *p, struct fleet_host *h,
                      const char *runtime, struct err *e)
{
	struct images im = { .events = &p->session->events };
	AUTO(strvec_clear) struct strvec own = STRVEC_INIT;
	bool sent = false;

	strvec_add(&own, DESIRED_PROBE_IMAGE);
	return images_for_pods(h, &im, runtime, &own, NULL, &sent, e);
}

static const char *const fails[] = {
	[POSTCHECK_NOTHING] = "does not start",
	[POSTCHECK_STARTS] = "cannot reach the API server",
	[POSTCHECK_ADDRESS] = "cannot reach the API server by its DNS name",
};

/* Draining the only worker may leave DNS with no node to run on. */
static bool drains_dns(const struct session *session,
                       const struct fleet_host *h)
{
	return (h->node->roles & CONFIG_WORKER) != 0 &&
	       config_count(&session->c, CONFIG_WORKER) == 1 &&
	       rolling_update_drains(session, h, NULL);
}

struct round {
	struct postcheck *p;
	const struct nodes *all;
};

/* Run the baseline probe pod on a node. A migrated node is skipped unless it is
 * still cordoned, which means that an earlier run was killed before it checked
 * the new kubelet. */
static int probe_node(struct fleet_host *h, void *arg, struct err *e)
{
	const struct round *r = arg;
	const struct nodes_one *n = nodes_of(r->all, h->node);
	struct postcheck *p = r->p;
	struct attempt a = {
		.seconds = BEFORE_S, .limit = WAIT_PROBE,
		.by_name = p->has_dns && !drains_dns(p->session, h),
	};
	struct engine_cluster cluster = session_for_engine(p->session);
	bool runs = false, by_kubeadm = false;

	if (component_runs(h, "kubelet", &runs, e) < 0 ||
	    component_is_kubeadms(h, "kubelet", &by_kubeadm, e) < 0)
		return -1;
	if (!runs && !by_kubeadm)
		reporter_warn(&p->session->events, h->node->address,
		              "the kubelet is "
		              "not running, so no probe pod checks its "
		              "replacement");
	if (!runs || (by_kubeadm && (n == NULL || !n->closed)))
		return 0;
	if (agent_bundle_send(h, &p->image, e) < 0 ||
	    send_image(p, h, h->node->host.runtime, e) < 0 ||
	    (runtime_switch_changes(cluster, h) &&
	     send_image(p, h, runtime_switch_of(cluster, h->node), e) < 0) ||
	    run_pod(p, h, &a, e) < 0)
		return -1;
	p->pods[h->number] = by_kubeadm ? POSTCHECK_NOTHING : a.result;
	if (a.result < (a.by_name ? POSTCHECK_NAME : POSTCHECK_ADDRESS))
		reporter_warn(&p->session->events, h->node->address,
		              "a new pod on this node %s%s", fails[a.result],
		              by_kubeadm ? " with the kubeadm kubelet that an "
		                         "earlier run started"
		                       : " even before the migration, so that "
		                         "check is skipped");
	return 0;
}

int postcheck_baseline(struct postcheck *p, struct err *e)
{
	AUTO(nodes_clear) struct nodes all = NODES_INIT;
	struct round r = { .p = p, .all = &all };

	if (p->token.len == 0)
		return 0;
	p->pods = calloc(p->session->fleet.count + 1, sizeof(*p->pods));
	if (p->pods == NULL)
		return err_nomem(e);
	if (agent_bundle_find_probe(&p->image, e) < 0 ||
	    kube_api_has(p->session, KUBE_API_SYSTEM "services/kube-dns",
	                 &p->has_dns, e) < 0 ||
	    nodes_read(&all, p->session, e) < 0)
		return -1;
	return fleet_all(&p->session->fleet, ~0U, probe_node, &r, e);
}

static int check_kubelet(struct postcheck *p, const struct fleet_host *h,
                         struct err *e)
{
	enum postcheck_pod before = p->pods == NULL ? POSTCHECK_NOTHING
	                            : p->pods[h->number];
	struct attempt a = {
		.seconds = before > POSTCHECK_STARTS ? AFTER_S : 0,
		.by_name = before == POSTCHECK_NAME, .limit = WAIT_NODE,
	};

	if (before == POSTCHECK_NOTHING)
		return 0;
	p->pods[h->number] = POSTCHECK_NOTHING;  /* check only once */
	if (run_pod(p, h, &a, e) < 0)
		return -1;
	p->started[h->number] = a.result >= before;
	if (a.result >= before)
		return 0;
	return err_set(e, ERR_REMOTE, "%s: a new pod %s%s%s",
	               h->node->address, fails[a.result],
	               a.result == POSTCHECK_NOTHING ? ": " : "",
	               a.result == POSTCHECK_NOTHING ? a.why : "");
}

/* Check whether the new kubelet has started a pod, and run a probe pod if it
 * has not. During a rollback no probe has run yet, and the probe image may be
 * gone. */
static bool has_pod(const struct fleet_host *h, void *arg)
{
	struct attempt a = { .limit = WAIT_HEALTH };
	struct err ignored = ERR_INIT;
	const struct postcheck *p = arg;

	return p->started[h->number] || (run_pod(p, h, &a, &ignored) == 0 &&
	                                 a.result >= POSTCHECK_STARTS);
}

/* ---- dispatch and setup ---- */

static int check_component(struct fleet_host *h, const char *name, void *arg,
                           struct err *e)
{
	if (strcmp(name, "etcd") == 0)
		return check_members(arg, e);
	if (strcmp(name, "kube-apiserver") == 0)
		return check_api(arg, h, e);
	if (strcmp(name, "kubelet") == 0)
		return check_kubelet(arg, h, e);
	return 0;
}

static int note_ready(struct fleet_host *h, void *arg, struct err *e)
{
	struct tunnel_http_call c = { .way = FLEET_API, .path = "/readyz" };
	struct postcheck *p = arg;

	p->ready[h->number] = tunnel_http_send(h, &p->session->id, &c, e) == 0;
	if (!p->ready[h->number])
		reporter_warn(&p->session->events, h->node->address,
		              "the API server "
		              "is not ready, so it is not checked while the "
		              "others are replaced: %s",
		              ERR_TEXT(e));
	return 0;
}

static int request_token(struct postcheck *p, const struct fleet_host *h,
                         struct err *e)
{
	AUTO(buf_close) struct buf body = BUF_INIT(BUF_MAX_LINE);
	AUTO_JSON struct json *response = NULL;
	const char *token;

	buf_puts(&body, "{\"spec\":{\"expirationSeconds\":86400}}");
	if (request(p, h, (struct tunnel_http_call){
		.method = "POST", .body = &body, .out = &response,
		.path = KUBE_API_SYSTEM "serviceaccounts/default/token",
	}, e) < 0)
		return -1;
	token = json_text(json_find(response, "status.token"));
	if (token == NULL || token[0] == '\0')
		return err_set(e, ERR_REMOTE, "%s: the API server returned no "
		               "token", h->node->address);
	buf_puts(&p->token, token);
	return buf_check(&p->token, e);
}

int postcheck_open(struct postcheck *p, struct session *session, bool rollback,
                   struct deploy_check *out, struct err *e)
{
	bool asked = false;

	p->session = session;
	p->members = quorum_healthy(session, NULL);
	*out = (struct deploy_check){
		.run = check_component, .has_pod = has_pod, .arg = p,
	};
	(void)fleet_each(&session->fleet, CONFIG_CONTROL, note_ready, p);
	/* Request the token from the last ready API server, which is the last
	 * to be migrated. */
	for (size_t i = session->fleet.count; i-- > 0;) {
		if (!p->ready[i])
			continue;
		asked = true;
		if (request_token(p, &session->fleet.hosts[i], e) == 0)
			return 0;
		if (e->kind == ERR_STOPPED)
			return -1;
	}
	if (asked && !rollback) {
		(void)err_wrap(e, "cannot request a service account token for "
		               "the migration checks");
		return err_hint(e, "check the service account kube-system/"
		                "default, then run 'up' again");
	}
	reporter_warn(&session->events, "checks",
	              "skipping the service account token "
	              "check%s: %.300s",
	              rollback ? "" : " and the probe pods",
	              asked ? ERR_TEXT(e) : "no API server is ready");
	return 0;
}

void postcheck_clear(struct postcheck *p)
{
	file_wipe(&p->token);
	agent_bundle_clear(&p->image);
	free(p->pods);
	p->pods = NULL;
}
