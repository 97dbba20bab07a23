/* desired_kubeadm.c - convert RKE's containers to kubeadm components. */
#include "cluster/plan/desired_kubeadm.h"

#include "cluster/config/kubeadm.h"
#include "cluster/plan/etcd_paths.h"
#include "util/base/str.h"

#define API "kube-apiserver"
#define CONTROLLER "kube-controller-manager"
#define SCHEDULER "kube-scheduler"
#define PKI KUBEADM_PKI
#define CONF(name) KUBEADM_DIR name ".conf"

/* The flags that kubeadm sets by itself to name its files. */
static const struct {
	const char *component, *flag, *value;
} usual[] = {
	{ "etcd", "cert-file", PKI "etcd/server.crt" },
	{ "etcd", "key-file", PKI "etcd/server.key" },
	{ "etcd", "peer-cert-file", PKI "etcd/peer.crt" },
	{ "etcd", "peer-key-file", PKI "etcd/peer.key" },
	{ "etcd", "peer-trusted-ca-file", PKI "etcd/ca.crt" },
	{ "etcd", "trusted-ca-file", PKI "etcd/ca.crt" },
	{ API, "client-ca-file", PKI "ca.crt" },
	{ API, "etcd-cafile", PKI "etcd/ca.crt" },
	{ API, "etcd-certfile", PKI "apiserver-etcd-client.crt" },
	{ API, "etcd-keyfile", PKI "apiserver-etcd-client.key" },
	{ API, "kubelet-client-certificate",
	  PKI "apiserver-kubelet-client.crt" },
	{ API, "kubelet-client-key", PKI "apiserver-kubelet-client.key" },
	{ API, "proxy-client-cert-file", PKI "front-proxy-client.crt" },
	{ API, "proxy-client-key-file", PKI "front-proxy-client.key" },
	{ API, "requestheader-client-ca-file", PKI "front-proxy-ca.crt" },
	{ API, "service-account-key-file", PKI "sa.pub" },
	{ API, "service-account-signing-key-file", PKI "sa.key" },
	{ API, "tls-cert-file", PKI "apiserver.crt" },
	{ API, "tls-private-key-file", PKI "apiserver.key" },
	{ CONTROLLER, "authentication-kubeconfig", CONF("controller-manager") },
	{ CONTROLLER, "authorization-kubeconfig", CONF("controller-manager") },
	{ CONTROLLER, "client-ca-file", PKI "ca.crt" },
	{ CONTROLLER, "cluster-signing-cert-file", PKI "ca.crt" },
	{ CONTROLLER, "cluster-signing-key-file", PKI "ca.key" },
	{ CONTROLLER, "kubeconfig", CONF("controller-manager") },
	{ CONTROLLER, "requestheader-client-ca-file",
	  PKI "front-proxy-ca.crt" },
	{ CONTROLLER, "root-ca-file", PKI "ca.crt" },
	{ CONTROLLER, "service-account-private-key-file", PKI "sa.key" },
	{ SCHEDULER, "authentication-kubeconfig", CONF("scheduler") },
	{ SCHEDULER, "authorization-kubeconfig", CONF("scheduler") },
	{ SCHEDULER, "kubeconfig", CONF("scheduler") },
};
enum { USUAL = COUNT(usual) };

bool desired_kubeadm_is_usual(const char *component, const char *flag)
{
	char text[160];

	for (size_t i = 0; i < USUAL; i++) {
		(void)snprintf(text, sizeof(text), "--%s=%s", usual[i].flag,
		               usual[i].value);
		if (strcmp(usual[i].component, component) == 0 &&
		    strcmp(text, flag) == 0)
			return true;
	}
	return false;
}

/* The other flags that kubeadm 1.30 to KUBEADM_NEWEST writes. */
bool desired_kubeadm_adds(const char *component, const char *flag)
{
	static const char *const all[][2] = {
		{ "etcd", "experimental-initial-corrupt-check "
		  "experimental-watch-progress-notify-interval feature-gates "
		  "listen-metrics-urls snapshot-count "
		  "watch-progress-notify-interval" },
		{ API, "advertise-address allow-privileged "
		  "enable-bootstrap-token-auth kubelet-preferred-address-types "
		  "requestheader-extra-headers-prefix "
		  "requestheader-group-headers requestheader-username-headers "
		  "secure-port service-account-issuer" },
		{ CONTROLLER, "allocate-node-cidrs cluster-name controllers "
		  "leader-elect use-service-account-credentials" },
		{ SCHEDULER, "leader-elect" },
	};
	char name[160];

	str_copy_upto(name, sizeof(name), flag, strcspn(flag, "="));
	for (size_t i = 0; i < COUNT(all); i++)
		if (strcmp(all[i][0], component) == 0)
			return str_has_prefix(name, "--") &&
			       str_list_has(all[i][1], " ", name + 2);
	return false;
}

/* ---- other differences, by component ---- */

static void change_etcd(const struct desired_builder *p,
                        struct desired_container *d, struct strvec *flags)
{
	const char *listen = strvec_get(flags, "listen-client-urls");
	struct version v;

	desired_builder_members(p->c, "", flags);
	strvec_set(flags, "name", "%s", p->node->name);
	if (listen != NULL && strstr(listen, "//0.0.0.0:") == NULL)
		strvec_set(flags, "listen-client-urls",
		           "https://127.0.0.1:2379,%s", listen);
	/* Disable etcd's corruption check at startup. It makes the other
	 * members hash their data, which blocks their clients. */
	if (version_of_image(d->image, &v) && v.minor >= 6)
		strvec_set(flags, "feature-gates", "InitialCorruptCheck=false");
	else
		strvec_set(flags, "experimental-initial-corrupt-check",
		           "false");
	/* Keep RKE's mount path for the user's flags; see move_data(). */
	strvec_add(&d->binds, "/var/lib/etcd:/var/lib/rancher/etcd");
	strvec_add(&d->env, "ETCDCTL_CACERT=" PKI "etcd/ca.crt");
	strvec_add(&d->env, "ETCDCTL_CERT=" PKI "etcd/healthcheck-client.crt");
	strvec_add(&d->env, "ETCDCTL_KEY=" PKI "etcd/healthcheck-client.key");
	strvec_add(&d->files, PKI "etcd/ca.key");
}

static void change_api(const struct desired_builder *p,
                       struct desired_container *d, struct strvec *flags)
{
	/* Allow anonymous requests, which kubelet probes and joining nodes
	 * make. */
	strvec_drop(flags, "anonymous-auth");
	if (strvec_get(flags, "authorization-mode") == NULL)
		strvec_set(flags, "authorization-mode", "AlwaysAllow");
	if (strvec_get(flags, "kubelet-certificate-authority") != NULL)
		strvec_set(flags, "kubelet-certificate-authority",
		           PKI "ca.crt");
	/* The second name is the one in certificates that kubeadm issued. */
	strvec_set(flags, "requestheader-allowed-names",
	           "kube-apiserver-proxy-client,front-proxy-client");
	strvec_add(&d->files, CONF("admin"));
	if (p->c->ca != CONFIG_CA_NO_KEY)
		strvec_add(&d->files, PKI "front-proxy-ca.key");
}

/* RKE listens on all addresses by default, but kubeadm does not. */
static void change_address(struct strvec *flags)
{
	if (strvec_get(flags, "bind-address") == NULL)
		strvec_set(flags, "bind-address", "0.0.0.0");
}

static void change_controller(const struct desired_builder *p,
                              struct strvec *flags)
{
	change_address(flags);
	/* The controller manager rejects a file with several certificates. */
	if (p->c->ca == CONFIG_CA_CHAIN)
		strvec_set(flags, "cluster-signing-cert-file",
		           PKI "ca-signing.crt");
	if (p->c->ca == CONFIG_CA_NO_KEY) {
		strvec_set(flags, "cluster-signing-cert-file", "%s", "");
		strvec_set(flags, "cluster-signing-key-file", "%s", "");
	}
}

static void change_kubelet(const struct desired_builder *p,
                           struct desired_container *d, struct strvec *flags)
{
	static const char *const gone[] = {
		"client-ca-file", "kubeconfig", "pod-infra-container-image",
		"root-dir",
	};
	const struct config_host *host = &p->node->host;
	const char *runtime = kubeadm_runtime(p->c, p->node);
	bool systemd = kubeadm_is_docker(runtime) ? host->docker_systemd
	                                          : host->containerd_systemd;

	for (size_t i = 0; i < COUNT(gone); i++)
		strvec_drop(flags, gone[i]);
	strvec_set(flags, "hostname-override", "%s", p->node->name);
	strvec_set(flags, "container-runtime-endpoint", "%s", runtime);
	strvec_set(flags, "cgroup-driver", systemd ? "systemd" : "cgroupfs");
	/* Pods cannot reach systemd-resolved's stub on the host's loopback. */
	if (host->resolved &&
	    config_find(p->c, "kubeadm.kubelet_config.resolvConf") == NULL)
		strvec_set(flags, "resolv-conf",
		           "/run/systemd/resolve/resolv.conf");
	/* The kubelet must not rotate its certificate, which comes from the
	 * cluster state like all others. */
	strvec_set(flags, "rotate-certificates", "false");
	if (strvec_get(flags, "tls-cert-file") != NULL) {
		strvec_set(flags, "tls-cert-file", PKI "kubelet.crt");
		strvec_set(flags, "tls-private-key-file", PKI "kubelet.key");
	}
	if (kubeadm_is_plain(p->c)) {
		strvec_drop(flags, "register-with-taints");
		if (config_is_address(p->node->internal))
			strvec_set(flags, "node-ip", "%s", p->node->internal);
	}
	strvec_add(&d->files, CONF("kubelet"));
	strvec_add(&d->files, PKI "ca.crt");
	d->kind = DESIRED_SERVICE;
	d->image[0] = '\0';
}

static void change_proxy(struct desired_container *d, struct strvec *flags)
{
	strvec_drop(flags, "kubeconfig");
	strvec_drop(flags, "hostname-override");
	strvec_drop(flags, "bind-address");
	d->kind = DESIRED_DAEMON_SET;
}

/* ---- conversion ---- */

/* Discard the Docker settings, except for the audit log directory. */
static void reset(struct desired_container *d)
{
	bool audit = strvec_has(&d->binds, "/var/log/kube-audit:"
	                        "/var/log/kube-audit");

	strvec_clear(&d->entrypoint);
	strvec_clear(&d->args);
	strvec_clear(&d->env);
	strvec_clear(&d->binds);
	if (audit)
		strvec_add(&d->binds,
		           "/var/log/kube-audit:/var/log/kube-audit");
	strvec_add(&d->args, "%s", d->name);
	d->volumes_from = NULL;
	d->kind = DESIRED_POD;
}

void desired_kubeadm_begin(const struct desired_builder *p,
                           struct desired_container *d, struct strvec *flags)
{
	const char *cloud = strvec_get(flags, "cloud-provider");

	if (cloud != NULL && cloud[0] == '\0')
		strvec_drop(flags, "cloud-provider");
	if (kubeadm_has_no_range(p->c))
		strvec_drop(flags, "cluster-cidr");
	reset(d);
	d->known_kubeadm = p->k->version.minor <= KUBEADM_NEWEST;
	for (size_t i = 0; i < USUAL; i++)
		if (strcmp(usual[i].component, d->name) == 0)
			strvec_set(flags, usual[i].flag, "%s", usual[i].value);
	if (strcmp(d->name, "etcd") != 0)
		k8s_release_kubeadm_image(p->k, p->c, d->name, d->image);
	if (strcmp(d->name, "etcd") == 0)
		change_etcd(p, d, flags);
	else if (strcmp(d->name, API) == 0)
		change_api(p, d, flags);
	else if (strcmp(d->name, CONTROLLER) == 0)
		change_controller(p, flags);
	else if (strcmp(d->name, SCHEDULER) == 0)
		change_address(flags);
	else if (strcmp(d->name, "kubelet") == 0)
		change_kubelet(p, d, flags);
	else
		change_proxy(d, flags);
}

/* Under kubeadm, etcd's directories have the same paths as on the host. */
static void move_data(struct desired_container *d)
{
	struct err ignored = ERR_INIT;
	struct strvec others = STRVEC_INIT;
	struct etcd_paths paths;

	if (etcd_paths_read(&paths, &d->args, &d->env, &d->binds, &ignored) < 0)
		/* Code that needs these paths reports the error. */
		return;
	strvec_set(&d->args, "--data-dir", "%s", paths.data);
	strvec_add(&others, "%s:%s", paths.data, paths.data);
	if (paths.wal[0] != '\0') {
		strvec_set(&d->args, "--wal-dir", "%s", paths.wal);
		strvec_add(&others, "%s:%s", paths.wal, paths.wal);
	}
	for (size_t i = 1; i < d->binds.count; i++)
		if (!strvec_has(&others, d->binds.list[i]))
			strvec_add(&others, "%s", d->binds.list[i]);
	others.failed |= d->binds.failed;
	strvec_clear(&d->binds);
	d->binds = others;
}

/* Return true if a flag names a file in KUBEADM_DIR that kubeadm does not
 * mount. */
static bool needs_config_dir(const struct desired_container *d)
{
	for (size_t i = 0; i < d->args.count; i++)
		if (strstr(d->args.list[i], KUBEADM_DIR) != NULL &&
		    !desired_kubeadm_is_usual(d->name, d->args.list[i]))
			return true;
	return false;
}

void desired_kubeadm_end(struct desired_container *d)
{
	if (strcmp(d->name, "etcd") == 0)
		move_data(d);
	if (d->kind != DESIRED_POD)
		strvec_clear(&d->binds);
	else if (needs_config_dir(d))
		strvec_add(&d->binds, "/etc/kubernetes:/etc/kubernetes:ro");
}
