/* ownership.c - determine which cluster a host belongs to. */
#include "cluster/session/ownership.h"

#include "cluster/engine/kubeadm_host.h"
#include "cluster/hosts/agent.h"
#include "cluster/session/file_sync.h"

int ownership_kubeadm(struct fleet_host *h, const char **out, struct err *e)
{
	/* Kubelet containers, like our helper, mount the host's /etc at
	 * /host/etc. */
	static const char *const files[] = {
		AGENT_ROOT "/etc/kubernetes/manifests/etcd.yaml",
		AGENT_ROOT "/etc/kubernetes/manifests/kube-apiserver.yaml",
		AGENT_ROOT "/etc/kubernetes/kubelet.conf",
	};
	bool kubelet = false;
	int found = -1;

	/* If a kubelet container exists, kubelet.conf alone is not evidence:
	 * kubeadm may have left it behind. */
	if (h->services->has(h, "kubelet", &kubelet, e) < 0 ||
	    h->transport->find(h, kubelet ? "kubelet" : NULL, files,
	                       kubelet ? 2 : 3, &found, e) < 0)
		return -1;
	*out = found < 0 ? NULL : files[found] + strlen(AGENT_ROOT);
	return 0;
}

static int check_kubeadm(const struct session *session, struct fleet_host *h,
                         struct err *e)
{
	const char *file = NULL;

	if (!engine_traits(session->state.engine)->has_static_pods &&
	    ownership_kubeadm(h, &file, e) < 0)
		return -1;
	if (file == NULL)
		return 0;
	(void)err_set(e, ERR_REFUSED, "%s is managed by kubeadm (found %s); "
	              "nothing was changed", h->node->address, file);
	return err_hint(e, "remove the host from cluster.yml or, if kubeadm no "
	                "longer runs anything there, move that file away; to "
	                "manage a whole kubeadm cluster, use 'lifeboat cluster "
	                "adopt'");
}

static int check_ca(const struct session *session, struct fleet_host *h,
                    const struct buf *host_ca, struct err *e)
{
	const struct cert_pair *state_ca = state_get(&session->state, PKI_CA);

	if (state_ca != NULL && cert_share_key(host_ca, &state_ca->cert))
		return 0;
	(void)err_set(e, ERR_REFUSED,
	              "%s belongs to another cluster: it trusts a different CA",
	              h->node->address);
	return err_hint(e, "check its address in cluster.yml and that the "
	                "state file belongs to this cluster; to free the host, "
	                "run 'lifeboat cluster remove' with the other "
	                "cluster's files");
}

/* Read the CA that the host's components trust. Fails with ERR_MISSING if it
 * has no components, unless `include_leftover` is set and kubeadm left a CA
 * behind. */
static int read_ca(struct fleet_host *h, bool include_leftover,
                   struct buf *out, struct err *e)
{
	const struct json *look = NULL;
	const char *text;
	bool kubelet = false;

	if (kubeadm_host_look(h, &look, e) < 0 ||
	    (look != NULL && h->services->has(h, "kubelet", &kubelet, e) < 0))
		return -1;
	text = json_text(json_member(look, "authority"));
	if (text != NULL && (include_leftover ||
	                     json_count(json_member(look, "components")) > 0)) {
		buf_puts(out, text);
		return buf_check(out, e);
	}
	return look != NULL && !kubelet
	       ? err_set(e, ERR_MISSING, "the host has no cluster components")
	       : file_sync_read(h, OWNERSHIP_CA, out, e);
}

/* A host without containers trusts no CA yet and may join any cluster. */
int ownership_look(const struct session *session, struct fleet_host *h,
                   struct err *e)
{
	AUTO(buf_close) struct buf host_ca = BUF_INIT(BUF_MAX_TEXT);

	if (read_ca(h, false, &host_ca, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	return check_ca(session, h, &host_ca, e);
}

static int check(struct fleet_host *h, void *arg, struct err *e)
{
	return check_kubeadm(arg, h, e) < 0 ? -1 : ownership_look(arg, h, e);
}

static int send_image(struct fleet_host *h, void *arg, struct err *e)
{
	bool kubelet = false;

	if (h->services->has(h, "kubelet", &kubelet, e) < 0)
		return -1;
	return kubelet ? 0 : agent_bundle_send(h, arg, e);
}

int ownership_check(struct session *session, struct err *e)
{
	struct fleet *f = &session->fleet;
	size_t failed;

	if (session->state.count == 0)
		return 0;
	failed = fleet_each(f, ~0U, send_image, &session->own);
	failed += fleet_each(f, ~0U, check, session);
	for (size_t i = 0; failed > 0 && i < f->count; i++)
		if (f->hosts[i].up && f->hosts[i].err.kind == ERR_REFUSED)
			return err_copy(e, &f->hosts[i].err);
	return failed == 0 ? 0 : fleet_failure(f, ~0U, e);
}

int ownership_verify(const struct session *session, struct fleet_host *h,
                     bool *out_ours, struct err *e)
{
	AUTO(buf_close) struct buf host_ca = BUF_INIT(BUF_MAX_TEXT);
	int rc;

	if (check_kubeadm(session, h, e) < 0)
		return -1;
	rc = read_ca(h, true, &host_ca, e);
	if (rc < 0 && e->kind == ERR_MISSING)
		rc = file_sync_read_host(h, config_prefix(&session->c),
		                         OWNERSHIP_CA, &host_ca, e);
	if (rc < 0 && e->kind != ERR_MISSING)
		return -1;
	*out_ours = rc == 0;
	return *out_ours ? check_ca(session, h, &host_ca, e) : 0;
}
