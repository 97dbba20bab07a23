/* desired_worker.c - the kubelet, kube-proxy and nginx-proxy. */
#include "cluster/certs/pki.h"
#include "cluster/config/cidr.h"
#include "cluster/config/engine_traits.h"
#include "cluster/config/kubeadm.h"
#include "cluster/config/service_settings.h"
#include "cluster/plan/desired_builder.h"
#include "util/base/embed.h"

/* Return true if the image's entrypoint gets the node name from the cloud
 * provider. The kubelet's in-tree AWS provider looks it up by itself. */
static bool is_named_by_cloud(const struct desired_builder *p, bool kubelet)
{
	const char *cloud = config_text(p->c, "cloud_provider.name");

	return p->node->host.unnamed ||
	       (config_bool(p->c, "cloud_provider."
	                    "useInstanceMetadataHostname") &&
	        (strcmp(cloud, "external-aws") == 0 ||
	         (strcmp(cloud, "aws") == 0 && !kubelet)));
}

static void set_kubelet(const struct desired_builder *p, struct strvec *flags)
{
	strvec_set(flags, "client-ca-file", DESIRED_SSL "kube-ca.pem");
	desired_builder_cloud(p, flags);
	strvec_set(flags, "cluster-dns", "%s", config_text(
	           p->c, "services.kubelet.cluster_dns_server"));
	strvec_set(flags, "cluster-domain", "%s", config_text(
	           p->c, "services.kubelet.cluster_domain"));
	strvec_set(flags, "fail-swap-on", "%s", config_bool(
	           p->c, "services.kubelet.fail_swap_on") ? "true" : "false");
	if (!is_named_by_cloud(p, true))
		strvec_set(flags, "hostname-override", "%s", p->node->name);
	strvec_set(flags, "kubeconfig", DESIRED_SSL "kubecfg-kube-node.yaml");
	strvec_set(flags, "pod-infra-container-image", "%s",
	           p->k->images[K8S_RELEASE_PAUSE]);
	strvec_set(flags, "root-dir", "%s/var/lib/kubelet",
	           config_prefix(p->c));
	if ((p->node->roles & CONFIG_CONTROL) != 0 &&
	    (p->node->roles & CONFIG_WORKER) == 0)
		strvec_set(flags, "register-with-taints",
		           "node-role.kubernetes.io/controlplane=true:"
		           "NoSchedule");
	if (strcmp(p->node->address, p->node->internal) != 0)
		strvec_set(flags, "node-ip", "%s", p->node->internal);
}

/* Since 1.24, the kubelet reaches Docker only through cri-dockerd, which the
 * image's entrypoint starts if RKE_KUBELET_CRIDOCKERD is set. */
static void set_cri(const struct desired_builder *p,
                    struct desired_container *d, struct strvec *flags)
{
	static const char *const more[][2] = {
		{ "cri_dockerd_stream_server_address",
		  "CRIDOCKERD_STREAM_SERVER_ADDRESS" },
		{ "cri_dockerd_stream_server_port",
		  "CRIDOCKERD_STREAM_SERVER_PORT" },
	};

	if (!desired_builder_since(p, 24) &&
	    !config_bool(p->c, "enable_cri_dockerd"))
		return;
	if (!desired_builder_since(p, 27))
		strvec_set(flags, "container-runtime", "remote");
	strvec_set(flags, "container-runtime-endpoint", "%s",
	           desired_builder_since(p, 24)
	                   ? "unix:///var/run/cri-dockerd.sock"
	                   : "/var/run/dockershim.sock");
	if (desired_builder_since(p, 24))
		desired_builder_bind_prefixed(p, d, "/var/lib/cri-dockerd",
		                              "/var/lib/cri-dockerd:z");
	strvec_add(&d->env, "RKE_KUBELET_CRIDOCKERD=true");
	/* Without this, pods get an address from only one IP family. */
	if (cidr_has_both(config_text(p->c, "services.kube-controller."
	                              "cluster_cidr")))
		strvec_add(&d->env, "RKE_KUBELET_CRIDOCKERD_DUALSTACK=true");
	for (int i = 0; i < 2; i++)
		if (config_text(p->c, more[i][0])[0] != '\0')
			strvec_add(&d->env, "%s=%s", more[i][1],
			           config_text(p->c, more[i][0]));
}

/* Use a CA-signed serving certificate instead of a self-signed one. */
static void set_serving(const struct desired_builder *p, struct strvec *flags)
{
	char name[STATE_NAME];

	if (!config_kubelet_certs(p->c, &p->c->hardening))
		return;
	pki_host_name("kube-kubelet", p->node, name);
	strvec_set(flags, "tls-cert-file", DESIRED_SSL "%s.pem", name);
	strvec_set(flags, "tls-private-key-file", DESIRED_SSL "%s-key.pem",
	           name);
}

static void bind_kubelet(const struct desired_builder *p,
                         struct desired_container *d)
{
	const char *root = p->node->host.docker_root;
	char docker[600], kubelet[512];

	desired_builder_bind(p, d, "/etc/cni:/etc/cni:rw,z");
	desired_builder_bind(p, d, "/opt/cni:/opt/cni:rw,z");
	desired_builder_bind_prefixed(p, d, "/var/lib/cni", "/var/lib/cni:z");
	desired_builder_bind(p, d, "/var/lib/calico:/var/lib/calico:z");
	desired_builder_bind(p, d, "/etc/resolv.conf:/etc/resolv.conf");
	desired_builder_bind(p, d, "/sys:/sys:rprivate");
	if (root[0] == '\0')
		root = "/var/lib/docker";
	(void)snprintf(docker, sizeof(docker), "%s:%s:rw,rslave,z", root, root);
	desired_builder_bind(p, d, docker);
	(void)snprintf(kubelet, sizeof(kubelet),
	               "%.200s/var/lib/kubelet:shared,z",
	               config_prefix(p->c));
	desired_builder_bind_prefixed(p, d, "/var/lib/kubelet", kubelet);
	desired_builder_bind(p, d,
	                     "/var/lib/rancher:/var/lib/rancher:shared,z");
	desired_builder_bind(p, d, "/var/run:/var/run:rw,rprivate");
	desired_builder_bind(p, d, "/run:/run:rprivate");
	desired_builder_bind_prefixed(p, d, "/etc/ceph", "/etc/ceph");
	desired_builder_bind(p, d, "/dev:/host/dev:rprivate");
	desired_builder_bind(p, d, "/var/log/containers:/var/log/containers:z");
	desired_builder_bind(p, d, "/var/log/pods:/var/log/pods:z");
	desired_builder_bind(p, d, "/usr:/host/usr:ro");
	desired_builder_bind(p, d, "/etc:/host/etc:ro");
	if (config_prefix(p->c)[0] != '\0')
		desired_builder_bind(p, d, "/var/lib/kubelet/volumeplugins:"
		                     "/var/lib/kubelet/volumeplugins:shared,z");
}

EMBED_FILE(groups_script, "share/hosts/groups.sh");

const char *desired_worker_groups(void)
{
	return strstr(groups_script, "\n\n") + 2;
}

/* Create the cgroups named in the kubelet's flags before it starts. */
static void add_groups(const struct desired_builder *p,
                       struct desired_container *d)
{
	const struct config_node *n = p->shared ? NULL : p->node;
	const char *const groups[] = {
		service_settings_kubelet_flag(p->c, n, "kube-reserved-cgroup"),
		service_settings_kubelet_flag(p->c, n,
		                              "system-reserved-cgroup"),
	};
	struct strvec all = STRVEC_INIT;

	if (groups[0][0] == '\0' && groups[1][0] == '\0')
		return;
	strvec_add(&all, "/bin/sh");
	if (d->kind == DESIRED_SERVICE) {
		strvec_add(&all, DESIRED_GROUPS);
	} else {
		strvec_add(&all, "-c");
		strvec_add(&all, "%s", desired_worker_groups());
		strvec_add(&all, "sh");
	}
	for (int i = 0; i < 2; i++)
		if (groups[i][0] != '\0')
			strvec_add(&all, "%s", groups[i]);
	strvec_add(&all, "--");
	strvec_add_all(&all, &d->entrypoint);
	all.failed |= d->entrypoint.failed;
	strvec_clear(&d->entrypoint);
	d->entrypoint = all;
}

static void add_kubelet(const struct desired_builder *p)
{
	struct desired_container *d = desired_builder_kube(p, "kubelet");
	const char *dns = config_text(p->c, "dns.nodelocal.ip_address");
	struct strvec flags = STRVEC_INIT;

	d->host_pid = d->privileged = true;
	bind_kubelet(p, d);
	set_kubelet(p, &flags);
	set_serving(p, &flags);
	set_cri(p, d, &flags);
	desired_builder_flags(p, "kubelet", &flags);
	if (dns[0] != '\0')            /* NodeLocal DNSCache */
		strvec_set(&flags, "cluster-dns", "%s", dns);
	desired_builder_finish(p, d, "kubelet", &flags, &d->entrypoint);
	add_groups(p, d);
	(void)snprintf(d->health, sizeof(d->health),
	               "http://localhost:10248/healthz");
}

static void add_proxy(const struct desired_builder *p)
{
	struct desired_container *d = desired_builder_kube(p, "kube-proxy");
	struct strvec flags = STRVEC_INIT;

	d->host_pid = d->privileged = true;
	desired_builder_bind(p, d, "/run:/run");
	desired_builder_bind(p, d, "/lib/modules:/lib/modules:ro");
	strvec_set(&flags, "cluster-cidr", "%s", config_text(
	           p->c, "services.kube-controller.cluster_cidr"));
	if (!is_named_by_cloud(p, false))
		strvec_set(&flags, "hostname-override", "%s", p->node->name);
	strvec_set(&flags, "kubeconfig", DESIRED_SSL "kubecfg-kube-proxy.yaml");
	desired_builder_flags(p, "kube-proxy", &flags);
	/* The cloud provider's node name may differ from the one that
	 * kube-proxy looks up. */
	if (config_text(p->c, "cloud_provider.name")[0] != '\0')
		strvec_set(&flags, "bind-address", "%s", p->node->internal);
	desired_builder_finish(p, d, "kubeproxy", &flags, &d->entrypoint);
	(void)snprintf(d->health, sizeof(d->health),
	               "http://localhost:10256/healthz");
}

/* On a host without an API server nginx listens on its port, and forwards to
 * all API servers. */
static void add_nginx(const struct desired_builder *p)
{
	struct desired_container *d = desired_builder_add(p, "nginx-proxy",
	                                                  K8S_RELEASE_TOOLS);
	AUTO(strvec_clear) struct strvec hosts = STRVEC_INIT;

	for (size_t i = 0; i < p->c->count; i++)
		if ((p->c->nodes[i].roles & CONFIG_CONTROL) != 0)
			strvec_add(&hosts, "%s", p->c->nodes[i].internal);
	strvec_add(&d->entrypoint, "nginx-proxy");
	/* The list is an argument, too, so that a change of it replaces the
	 * container. */
	strvec_set_list(&d->args, "CP_HOSTS", &hosts);
	strvec_set_list(&d->env, "CP_HOSTS", &hosts);
}

void desired_worker(const struct desired_builder *p)
{
	const struct engine_traits *engine = engine_traits(p->k->engine);
	const bool has_endpoint =
		engine->uses_kubeadm_settings && kubeadm_is_plain(p->c) &&
		config_find(p->c, "kubeadm.control_plane_endpoint") != NULL;

	if ((p->node->roles & CONFIG_CONTROL) == 0 && !has_endpoint)
		add_nginx(p);
	add_kubelet(p);
	if (engine->runs_kube_proxy || config_bool(p->c, "kubeadm.kube_proxy"))
		add_proxy(p);
}
