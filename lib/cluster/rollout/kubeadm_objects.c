/* kubeadm_objects.c - manage kubeadm's API objects: its configuration, the RBAC
 * rules for joining nodes, and kube-proxy. */
#include "cluster/rollout/kubeadm_objects.h"

#include "cluster/certs/pki.h"
#include "cluster/config/kubeadm.h"
#include "cluster/engine/component.h"
#include "cluster/engine/kubeadm_host.h"
#include "cluster/kube/kube_api.h"
#include "cluster/kube/system_pods.h"
#include "cluster/plan/kubeadm_config.h"
#include "cluster/rollout/component_health.h"
#include "util/base/base64.h"
#include "util/base/digest.h"
#include "util/base/wait.h"

#define RBAC "/apis/rbac.authorization.k8s.io/v1/"
#define CONFIG KUBE_API_SYSTEM "configmaps/kubeadm-config"
#define PROXY "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy"
/* `kubeadm join` learns the address and the CA of the API from this. */
#define CLUSTER_INFO "/api/v1/namespaces/kube-public/configmaps/cluster-info"
/* The annotation on CONFIG that holds the digest of kube-proxy's settings.
 * Another one, DESIRED_DIGEST, holds the digest of kubeadm's configuration. */
#define PROXY_DIGEST "lifeboat.proxy"
/* The value of PROXY_DIGEST once a rollback may have deleted any object. */
#define REMOVING "removing"

struct objects {
	struct rollout *r;
	struct fleet_host *host;      /* where kubeadm is run */
	struct json *kept;              /* CONFIG, or NULL */
	struct buf config;
	char digest[DIGEST_HEX + 1], proxy[DIGEST_HEX + 1];     /* or "" */
	bool new_proxy;                 /* there was no DaemonSet */
	bool early;                     /* do not wait for kube-proxy on new
	                                 * hosts, which cannot run pods yet */
};

static const char *annotation(const struct objects *j, const char *key)
{
	const char *text = json_text(json_member(json_find(
		j->kept, "metadata.annotations"), key));

	return text == NULL ? "" : text;
}

/* ---- desired state ---- */

/* The digest includes the CA, because kube-proxy reads it only at startup. */
static int digest_proxy(struct objects *j, const struct kubeadm_config *t,
                        struct err *e)
{
	const struct session *session = j->r->session;
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	char image[160];

	if (kubeadm_config_proxy(t, &text, e) < 0)
		return -1;
	if (text.len == 0)
		return 0;
	k8s_release_kubeadm_image(&session->k, &session->c, "kube-proxy",
	                          image);
	buf_printf(&text, "%s %s %s", image,
	           config_text(&session->c, "kubeadm.control_plane_endpoint"),
	           state_get(&session->state, PKI_CA)->cert.data);
	return digest_of_hex(text.data, text.len, j->proxy, e);
}

/* Render kubeadm's configuration from the plan of one control plane node. The
 * part that is stored in the cluster is the same for all of them. */
static int plan(struct objects *j, struct err *e)
{
	const struct session *session = j->r->session;
	AUTO(desired_clear) struct desired d = { .count = 0 };
	const struct kubeadm_config t = {
		.c = &session->c,
		.k = &session->k,
		.node = j->host->node,
		.d = &d,
		.shared = true,
	};
	const char *kept;

	if (desired_shared(&session->c, &session->k, j->host->number, &d,
	                   e) < 0 ||
	    kubeadm_config_print(&t, &j->config, e) < 0 ||
	    digest_proxy(j, &t, e) < 0)
		return -1;
	kept = strstr(j->config.data, "\n---\n");
	if (kept == NULL)
		return 0;
	return digest_of_hex(kept, strlen(kept), j->digest, e);
}

/* ---- applying ---- */

static int run(struct objects *j, const char *phase, const char *part,
               struct err *e)
{
	return kubeadm_host_phase(j->host, &j->config, phase, part, e);
}

/* Running pods pick up a new configuration only if their template changes. */
static int put_proxy(struct objects *j, struct err *e)
{
	const struct session *session = j->r->session;
	bool exists;
	char patch[200];

	reporter_change(&session->events, NULL, "kube-proxy", "applying");
	if (kube_api_has(session, PROXY, &exists, e) < 0)
		return -1;
	j->new_proxy = !exists;
	(void)snprintf(patch, sizeof(patch), "{\"spec\":{\"template\":{"
	               "\"metadata\":{\"annotations\":{\"" DESIRED_DIGEST
	               "\":\"%s\"}}}}}", j->proxy);
	if (run(j, "addon", "kube-proxy", e) < 0)
		return -1;
	if (j->new_proxy)
		return 0;
	j->r->proxy_changed = true;
	return kube_api_send(session, "PATCH", PROXY, patch, e);
}

/* Write the digests last, so that the next run repeats an interrupted
 * update. */
static int put(struct objects *j, struct err *e)
{
	bool proxy = strcmp(annotation(j, PROXY_DIGEST), j->proxy) != 0;
	bool incomplete = annotation(j, DESIRED_DIGEST)[0] == '\0' ||
	                  strcmp(annotation(j, PROXY_DIGEST), REMOVING) == 0;
	char patch[300];

	if (!proxy && strcmp(annotation(j, DESIRED_DIGEST), j->digest) == 0)
		return 0;
	j->r->changed++;
	reporter_change(&j->r->session->events, NULL, "kubeadm-config",
	                "applying");
	if (run(j, "upload-config", "all", e) < 0 ||
	    (incomplete &&
	     run(j, "bootstrap-token", "--skip-token-print", e) < 0) ||
	    (proxy && j->proxy[0] != '\0' && put_proxy(j, e) < 0))
		return -1;
	(void)snprintf(patch, sizeof(patch), "{\"metadata\":{\"annotations\":{"
	               "\"" DESIRED_DIGEST "\":\"%s\",\"" PROXY_DIGEST "\":"
	               "\"%s\"}}}", j->digest, j->proxy);
	return kube_api_send(j->r->session, "PATCH", CONFIG, patch, e);
}

/* ---- replacing the kube-proxy container with a pod ---- */

static int wait_pod(const struct session *session, const struct fleet_host *h,
                    struct err *e)
{
	struct wait w = wait_begin(WAIT_COMPONENT);
	char path[500];

	(void)snprintf(path, sizeof(path), KUBE_API_SYSTEM "pods?"
	               "resourceVersion=0&labelSelector=k8s-app%%3Dkube-proxy&"
	               "fieldSelector=status.phase%%3DRunning,"
	               "spec.nodeName%%3D%s", h->node->name);
	do {
		AUTO_JSON struct json *all = NULL;

		if (kube_api_get(session, path, &all, e) < 0)
			return -1;
		if (json_count(json_member(all, "items")) > 0)
			return 0;
	} while (wait_more(&w));
	return err_set(e, ERR_REMOTE, "%s: the kube-proxy pod did not start",
	               h->node->address);
}

/* Stop RKE's kube-proxy container once the kube-proxy pod runs. Both briefly
 * write the same rules; the pod waits until its ports are free. */
static int switch_proxy(struct fleet_host *h, void *arg, struct err *e)
{
	const struct desired_container pod = {
		.name = "kube-proxy", .kind = DESIRED_DAEMON_SET,
		.health = "http://localhost:10256/healthz",
	};
	struct objects *j = arg;
	struct err ignored = ERR_INIT;
	bool old = false;

	if (component_runs(h, pod.name, &old, e) < 0)
		return -1;
	if (old) {
		(void)__atomic_add_fetch(&j->r->changed, 1, __ATOMIC_RELAXED);
		reporter_change(&j->r->session->events, h->node->address,
		                pod.name, "handing over");
		if (wait_pod(j->r->session, h, e) < 0 ||
		    component_stop(h, pod.name, 1, e) < 0)
			return -1;
	}
	if ((!old && (!j->new_proxy || j->early)) ||
	    component_health_wait(h, NULL, &pod, e) == 0)
		return 0;
	if (old)
		(void)!component_start(h, pod.name, &ignored);
	return err_hint(e, "see 'kubectl -n kube-system logs "
	                "daemonset/kube-proxy'");
}

/* ---- removing ---- */

static int remove_all(const struct objects *j, struct err *e)
{
#define ROLE(space, name) RBAC "namespaces/" space "/rolebindings/" name, \
	RBAC "namespaces/" space "/roles/" name
#define BINDING(name) RBAC "clusterrolebindings/kubeadm:" name
	static const char *const all[] = {
		PROXY, KUBE_API_SYSTEM "configmaps/kube-proxy",
		KUBE_API_SYSTEM "serviceaccounts/kube-proxy",
		BINDING("node-proxier"),
		ROLE("kube-system", "kube-proxy"),
		ROLE("kube-system", "kubeadm:kubelet-config"),
		ROLE("kube-system", "kubeadm:nodes-kubeadm-config"),
		ROLE("kube-public", "kubeadm:bootstrap-signer-clusterinfo"),
		BINDING("cluster-admins"), BINDING("get-nodes"),
		BINDING("kubelet-bootstrap"),
		BINDING("node-autoapprove-bootstrap"),
		BINDING("node-autoapprove-certificate-rotation"),
		RBAC "clusterroles/kubeadm:get-nodes", CLUSTER_INFO,
		KUBE_API_SYSTEM "configmaps/kubelet-config", CONFIG,
	};
#undef ROLE
#undef BINDING

	reporter_change(&j->r->session->events, NULL, "kubeadm-config",
	                "removing");
	/* Invalidate the digest first, so that a migration recreates the
	 * objects if this run is interrupted. */
	if (kube_api_send(j->r->session, "PATCH", CONFIG, "{\"metadata\":{"
	                  "\"annotations\":{\"" PROXY_DIGEST "\":\"" REMOVING
	                  "\"}}}", e) < 0)
		return -1;
	/* The migration created these objects, and RKE does not use them. */
	for (size_t i = 0; i < COUNT(all); i++)
		if (kube_api_delete(j->r->session, all[i], &j->r->changed, e) <
		    0)
			return -1;
	return 0;
}

/* ---- the rollout step ---- */

/* Prefer a node that also runs etcd, because its plan has all components. */
static struct fleet_host *find_control_plane(struct fleet *f)
{
	struct fleet_host *h = NULL;

	while ((h = fleet_next(f, CONFIG_CONTROL, h)) != NULL)
		if ((h->node->roles & CONFIG_ETCD) != 0)
			return h;
	return fleet_next(f, CONFIG_CONTROL, NULL);
}

/* Copy `kubeconfig` to `out`, replacing the rest of the line after `key`. */
static void set_value(const char *kubeconfig, const char *key,
                      const char *value, struct buf *out)
{
	const char *old = value == NULL ? NULL : strstr(kubeconfig, key);

	if (old == NULL) {
		buf_puts(out, kubeconfig);
		return;
	}
	old += strlen(key);
	buf_printf(out, "%.*s%s%s", (int)(old - kubeconfig), kubeconfig, value,
	           old + strcspn(old, "\n"));
}

static int render(const struct session *session, const char *old,
                  struct buf *out, struct err *e)
{
	const struct cert_pair *ca = state_get(&session->state, PKI_CA);
	AUTO(buf_close) struct buf encoded = BUF_INIT(BUF_MAX_TEXT);
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	char url[KUBEADM_URL];

	if (ca != NULL)
		base64_encode(&encoded, ca->cert.data, ca->cert.len, false);
	set_value(old, " server: ",
	          kubeadm_endpoint_url(&session->c, url) ? url : NULL, &text);
	if (buf_check(&encoded, e) < 0 || buf_check(&text, e) < 0)
		return -1;
	set_value(text.data, " certificate-authority-data: ", encoded.data,
	          out);
	return buf_check(out, e);
}

/* Update kube-public/cluster-info, if it exists, with the current CA and with
 * kubeadm.control_plane_endpoint. kubeadm copies the address from a control
 * plane node's admin.conf, which has the loopback address. */
static int cluster_info_rollout(struct rollout *r, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO_JSON struct json *map = NULL;
	const char *old;

	if (kube_api_get(r->session, CLUSTER_INFO, &map, e) < 0)
		return -1;
	old = json_text_at(map, "data.kubeconfig");
	if (old[0] == '\0')
		return 0;
	if (render(r->session, old, &text, e) < 0)
		return -1;
	if (strcmp(old, text.data) == 0)
		return 0;
	r->changed++;
	reporter_change(&r->session->events, NULL, "cluster-info", "applying");
	/* The controller manager signs it again for each bootstrap token. */
	return kube_api_set_data(r->session, CLUSTER_INFO, "kubeconfig",
	                         text.data, e);
}

int kubeadm_objects_rollout(struct rollout *r, bool early, struct err *e)
{
	struct session *session = r->session;
	struct objects j = {
		.r = r,
		.host = find_control_plane(&session->fleet),
		.early = early,
		.config = BUF_INIT(BUF_MAX_TEXT),
	};
	int rc = kube_api_get(session, CONFIG, &j.kept, e);

	/* Under RKE, remove kubeadm's objects. They are left after a rollback,
	 * or after a restore of a snapshot from when kubeadm ran the
	 * cluster. */
	if (rc == 0 && session->k.engine == ENGINE_RKE && j.kept != NULL &&
	    (session->state.engine == ENGINE_KUBEADM ||
	     annotation(&j, DESIRED_DIGEST)[0] != '\0'))
		rc = remove_all(&j, e);
	if (rc == 0 && session->k.engine == ENGINE_KUBEADM) {
		if (plan(&j, e) < 0 || put(&j, e) < 0 ||
		    cluster_info_rollout(r, e) < 0)
			rc = -1;
		else if (j.proxy[0] != '\0')
			rc = fleet_all(&session->fleet, ~0U, switch_proxy, &j,
			               e);
	}
	json_free(j.kept);
	buf_close(&j.config);
	return rc;
}

/* A node that is down stalls the rollout, and may be one that is not in
 * cluster.yml.  A stall is therefore only a warning. */
int kubeadm_objects_wait_proxy(const struct rollout *r, struct err *e)
{
	const struct session *session = r->session;
	bool done = false;

	if (!r->proxy_changed ||
	    fleet_count(&session->fleet, ~0U) < session->fleet.count)
		return 0;
	reporter_change(&session->events, NULL, "kube-proxy",
	                "waiting for the new pods");
	if (system_pods_wait_rollout(session, PROXY, &done, e) < 0)
		return -1;
	if (!done)
		reporter_warn(&session->events, "kube-proxy", "the rollout has "
		              "stalled; see 'kubectl -n kube-system get pods "
		              "-l k8s-app=kube-proxy -o wide'");
	return 0;
}
