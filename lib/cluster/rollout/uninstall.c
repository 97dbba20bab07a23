/* uninstall.c - remove a cluster's containers and files from a host. */
#include "cluster/rollout/uninstall.h"

#include "backup/source/location.h"
#include "cluster/config/kubeadm.h"
#include "cluster/config/network_plugin.h"
#include "cluster/engine/component.h"
#include "cluster/engine/kubeadm_host.h"
#include "cluster/hosts/agent.h"
#include "cluster/members/member.h"
#include "cluster/session/file_sync.h"
#include "cluster/session/ownership.h"
#include "util/base/embed.h"
#include "util/files/dir_swap.h"

EMBED_FILE(clean_network_script, "share/hosts/clean_network.sh");

/* ---- containers ---- */

int uninstall_look(struct fleet_host *h, struct uninstall_count *out,
                   struct err *e)
{
	AUTO(service_names_clear) struct service_names names = {};
	const struct json *look = NULL;
	int rc = kubeadm_host_look(h, &look, e) < 0 ? -1
	         : h->services->list(h, &names, e);

	out->own += json_count(json_member(look, "components")) +
	            names.managed.count;
	out->pods += names.pods.count;
	return rc;
}

/* Errors are ignored: if the pod network is already gone, containerd reports an
 * error but still removes the pods. */
static int remove_kubeadm_kubelet(struct fleet_host *h, struct err *e)
{
	AUTO(observed_clear) struct observed kubelet = OBSERVED_INIT;
	struct err ignored = ERR_INIT;
	const char *runtime;
	bool exists = false;

	if (component_is_kubeadms(h, "kubelet", &exists, e) < 0)
		return -1;
	if (!exists)
		return 0;
	if (component_read(h, "kubelet", &kubelet, e) < 0 ||
	    component_stop(h, "kubelet", 0, e) < 0)
		return -1;
	runtime = strvec_get(&kubelet.list[0].args,
	                     "--container-runtime-endpoint");
	if (runtime != NULL)
		(void)!kubeadm_host_call(h, "empty", runtime, NULL, NULL,
		                         &ignored);
	return component_remove(h, "kubelet", e);
}

/* Remove the kubelet first, or it would restart its pods. */
static int remove_containers(struct fleet_host *h, struct err *e)
{
	if (remove_kubeadm_kubelet(h, e) < 0 ||
	    h->services->remove(h, "kubelet", e) < 0 ||
	    component_remove_containers(h, false, e) < 0)
		return -1;
	return component_remove_containers(h, true, e);
}

/* ---- the network ---- */

/* A host without the Kubernetes image has never run it and needs no cleanup. */
static int clean_network(struct fleet_host *h, const struct uninstall *c,
                         struct err *e)
{
	const char *args[] = {
		"-c", clean_network_script, "sh",
		network_plugin_cidr(&c->session->c), NULL,
	};
	const struct agent o = {
		.image = c->session->k.images[K8S_RELEASE_KUBERNETES],
		.program = "/bin/sh", .args = args,
	};
	char id[IMAGE_STORE_ID];

	if (engine_traits(h->engine)->is_native)
		return agent_shell(h, clean_network_script, args + 3, e);
	if (h->images->find(h, o.image, id, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	return agent_run(h, &o, NULL, e);
}

/* ---- directories ---- */

static void add_dirs(const struct uninstall *c, struct strvec *out)
{
	/* Keep net.d itself: containerd watches it and would miss a new one. */
	static const char *const others[] = {
		"/var/lib/kubelet", "/etc/cni/net.d/", "/var/lib/calico",
		"/run/calico", "/run/flannel", "/var/log/containers",
		"/var/log/pods",
	};
	const char *prefix = config_prefix(&c->session->c);

	strvec_add(out, "%s/var/lib/kubelet", prefix);
	strvec_add(out, "%s/var/lib/cni", prefix);
	for (size_t i = 0; i < COUNT(others); i++)
		strvec_add(out, "%s", others[i]);
	/* With kubeadm, the CNI plugins belong to a system package and are
	 * kept. */
	if (!engine_traits(c->session->k.engine)->is_native)
		strvec_add(out, "/opt/cni");
	if (c->keep_old_data)
		strvec_add(out, "--spare=%s/var/lib/etcd/" DIR_SWAP_AREA,
		           prefix);
	if (!c->keep_data)
		strvec_add(out, "%s/var/lib/etcd", prefix);
	if (c->purge)
		strvec_add(out, "/opt/rke");
}

/* Flags in cluster.yml may give etcd non-default directories. */
static int add_data(struct fleet_host *h, const struct uninstall *c,
                    struct strvec *out, struct err *e)
{
	struct member m;

	if (c->keep_data || (h->node->roles & CONFIG_ETCD) == 0)
		return 0;
	if (member_find(c->session, h, &m, e) < 0)
		return -1;
	if (c->keep_old_data)
		strvec_add(out, "--spare=%s/" DIR_SWAP_AREA, m.is.data);
	if (c->keep_old_data && m.is.wal[0] != '\0')
		strvec_add(out, "--spare=%s/" DIR_SWAP_AREA, m.is.wal);
	strvec_add(out, "%s/member", m.is.data);
	strvec_add(out, "%s/" DIR_SWAP_AREA, m.is.data);
	if (m.is.wal[0] != '\0')
		strvec_add(out, "%s", m.is.wal);
	return 0;
}

static void begin_dirs(const struct uninstall *c, struct strvec *out)
{
	if (c->keep_owner) {
		strvec_add(out, "--keep");
		strvec_add(out, "%s%s", config_prefix(&c->session->c),
		           engine_traits(c->session->k.engine)->uses_kubeadm_pki
		           ? KUBEADM_PKI "ca.crt" : OWNERSHIP_CA);
	}
	/* The snapshots may be stored on etcd's disk, below its directory. */
	if (!c->purge)
		strvec_add(out, "--spare=" LOCATION_DIR);
}

/* ---- images ---- */

/* Docker refuses to remove an image that a container uses. */
static int remove_images(struct fleet_host *h, const struct uninstall *c,
                         struct err *e)
{
	if (h->transport->unlock(h, e) < 0 ||
	    h->images->remove(h, DESIRED_PROBE_IMAGE, e) < 0)
		return -1;
	for (int i = 0; c->purge && i < K8S_RELEASE_IMAGES; i++)
		if (c->session->k.images[i][0] != '\0' &&
		    h->images->remove(h, c->session->k.images[i], e) < 0 &&
		    e->kind != ERR_REFUSED)
			return -1;
	return h->images->remove(h, DESIRED_OWN_IMAGE, e);
}

/* ---- cleaning a node ---- */

static void report(const struct fleet_host *h, const struct uninstall *c)
{
	reporter_change(&c->session->events, h->node->address, "all",
	                "removing");
}

/* Check whether the host belongs to this cluster. A host without a CA must have
 * no cluster containers. */
static int check(struct fleet_host *h, const struct uninstall *c,
                 bool *out_ours, struct err *e)
{
	struct uninstall_count n = { .own = 0 };

	if (agent_bundle_send(h, &c->session->own, e) < 0 ||
	    ownership_verify(c->session, h, out_ours, e) < 0)
		return -1;
	if (*out_ours || uninstall_look(h, &n, e) < 0)
		return *out_ours ? 0 : -1;
	if (n.own + n.pods == 0)
		return 0;
	(void)err_set(e, ERR_REFUSED, "%s has containers of an unknown "
	              "cluster: " OWNERSHIP_CA " is missing", h->node->address);
	return err_hint(e, "if the host belongs to this cluster, run 'lifeboat "
	                "cluster up' to restore that file");
}

int uninstall_check(struct fleet_host *h, void *arg, struct err *e)
{
	bool ours;

	return check(h, arg, &ours, e);
}

/* Report files that are kept because the host has no CA to identify their
 * owner. */
static void warn_if_data_remains(struct fleet_host *h,
                                 const struct uninstall *c)
{
	static const char *const files[] = {
		AGENT_ROOT "/var/lib/etcd/member",
		AGENT_ROOT "/opt/rke/etcd-snapshots",
	};
	struct err e = ERR_INIT;
	int found = -1;

	if (h->transport->find(h, NULL, files, c->purge ? 2 : 1, &found,
	                       &e) < 0)
		reporter_warn(&c->session->events, h->node->address,
		              "cannot check "
		              "whether etcd data remains: %s",
		              ERR_TEXT(&e));
	else if (found >= 0)
		reporter_warn(&c->session->events, h->node->address,
		              "%s was kept because its cluster is unknown",
		              files[found] + strlen(AGENT_ROOT));
}

/* The host trusts this cluster's CA. Its etcd data is also in the remaining
 * members or in a final snapshot, unless the operator gave --purge. */
static int wipe_host(struct fleet_host *h, const struct uninstall *c,
                     struct err *e)
{
	AUTO(strvec_clear) struct strvec directories = STRVEC_INIT;

	begin_dirs(c, &directories);
	if (add_data(h, c, &directories, e) < 0)
		return -1;
	add_dirs(c, &directories);
	/* This directory goes last, because its CA certificate identifies the
	 * owner of all the others. */
	strvec_add(&directories, "%s/etc/kubernetes",
	           config_prefix(&c->session->c));
	if (remove_containers(h, e) < 0 || clean_network(h, c, e) < 0)
		return -1;
	return agent_clean(h, &directories, e);
}

int uninstall_host(struct fleet_host *h, void *arg, struct err *e)
{
	const struct uninstall *c = arg;
	bool ours = false;

	if (check(h, c, &ours, e) < 0)
		return -1;
	report(h, c);
	if (!ours)
		warn_if_data_remains(h, c);
	else if (wipe_host(h, c, e) < 0)
		return -1;
	return remove_images(h, c, e);
}

/* ---- the load balancer ---- */

/* Check that nginx.conf, if it exists, forwards to one of our nodes. */
static int check_balancer(struct fleet_host *h, const struct uninstall *c,
                          struct err *e)
{
	AUTO(buf_close) struct buf conf = BUF_INIT(BUF_MAX_TEXT);
	const struct config *all = &c->session->c;
	char server[CONFIG_URL_HOST + 16], host[CONFIG_URL_HOST];

	if (file_sync_read_host(h, config_prefix(all),
	                        DESIRED_BALANCER_FILES "/nginx.conf", &conf,
	                        e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	for (size_t i = 0; conf.data != NULL && i < all->count; i++) {
		config_url_host(all->nodes[i].internal, host);
		(void)snprintf(server, sizeof(server), " %s:", host);
		if (strstr(conf.data, server) != NULL)
			return 0;
	}
	return err_set(e, ERR_REFUSED, "the load balancer on %s was not "
	               "removed: it forwards to another cluster",
	               h->node->address);
}

/* The files are generated from cluster.yml, and forward to this cluster. */
int uninstall_balancer(struct fleet_host *h, void *arg, struct err *e)
{
	const struct uninstall *c = arg;
	AUTO(strvec_clear) struct strvec directories = STRVEC_INIT;

	if (agent_bundle_send(h, &c->session->own, e) < 0 ||
	    check_balancer(h, c, e) < 0)
		return -1;
	strvec_add(&directories, "%s" DESIRED_BALANCER_FILES,
	           config_prefix(&c->session->c));
	report(h, c);
	if (h->services->remove(h, DESIRED_BALANCER, e) < 0 ||
	    agent_clean(h, &directories, e) < 0)
		return -1;
	/* Without Docker, the host need not have a container runtime. */
	return h->transport == &transport_docker ? remove_images(h, c, e)
	       : h->images->remove(h, DESIRED_OWN_IMAGE, e);
}
