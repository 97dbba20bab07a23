/* desired_control.c - the API server, controller manager and scheduler. */

#include "cluster/certs/pki.h"
#include "cluster/config/engine_traits.h"
#include "cluster/plan/desired_builder.h"

/* List the local etcd member first, so that the API server prefers it. */
static void set_etcd(const struct desired_builder *p, struct strvec *flags)
{
	const struct yaml_node *urls = config_find(
		p->c, "services.etcd.external_urls");
	AUTO(strvec_clear) struct strvec all = STRVEC_INIT;

	for (const struct yaml_node *u = urls == NULL ? NULL : urls->first;
	     u != NULL; u = u->next)
		strvec_add(&all, "%s", u->text);
	if (urls == NULL && (p->node->roles & CONFIG_ETCD) != 0)
		strvec_add(&all, "https://%s:2379", p->node->internal);
	for (size_t i = 0; urls == NULL && i < p->c->count; i++) {
		const struct config_node *n = &p->c->nodes[i];

		if ((n->roles & CONFIG_ETCD) != 0 && n != p->node)
			strvec_add(&all, "https://%s:2379", n->internal);
	}
	strvec_set_list(flags, "etcd-servers", &all);
	if (urls == NULL && p->c->etcd_ca) {
		strvec_set(flags, "etcd-cafile", "%s",
		           desired_builder_etcd_ca(p->c));
		strvec_set(flags, "etcd-certfile",
		           DESIRED_SSL PKI_ETCD_CLIENT ".pem");
		strvec_set(flags, "etcd-keyfile",
		           DESIRED_SSL PKI_ETCD_CLIENT "-key.pem");
	}
	if (urls == NULL)
		return;
	strvec_set(flags, "etcd-prefix", "%s",
	           config_text(p->c, "services.etcd.path"));
	strvec_set(flags, "etcd-cafile", DESIRED_SSL "kube-etcd-client-ca.pem");
	strvec_set(flags, "etcd-certfile", DESIRED_SSL "kube-etcd-client.pem");
	strvec_set(flags, "etcd-keyfile",
	           DESIRED_SSL "kube-etcd-client-key.pem");
}

static void set_api(const struct desired_builder *p, struct strvec *flags)
{
	static const char *const pairs[][2] = {
		{ "client-ca-file", DESIRED_SSL "kube-ca.pem" },
		{ "etcd-cafile", DESIRED_SSL "kube-ca.pem" },
		{ "etcd-certfile", DESIRED_SSL "kube-node.pem" },
		{ "etcd-keyfile", DESIRED_SSL "kube-node-key.pem" },
		{ "etcd-prefix", "/registry" },
		{ "kubelet-client-certificate",
		  DESIRED_SSL "kube-apiserver.pem" },
		{ "kubelet-client-key", DESIRED_SSL "kube-apiserver-key.pem" },
		{ "proxy-client-cert-file",
		  DESIRED_SSL "kube-apiserver-proxy-client.pem" },
		{ "proxy-client-key-file",
		  DESIRED_SSL "kube-apiserver-proxy-client-key.pem" },
		{ "requestheader-allowed-names",
		  "kube-apiserver-proxy-client" },
		{ "requestheader-client-ca-file",
		  DESIRED_SSL "kube-apiserver-requestheader-ca.pem" },
		{ "service-account-key-file",
		  DESIRED_SSL "kube-service-account-token-key.pem" },
		{ "tls-cert-file", DESIRED_SSL "kube-apiserver.pem" },
		{ "tls-private-key-file",
		  DESIRED_SSL "kube-apiserver-key.pem" },
	};

	for (size_t i = 0; i < COUNT(pairs); i++)
		strvec_set(flags, pairs[i][0], "%s", pairs[i][1]);
	strvec_set(flags, "service-cluster-ip-range", "%s", config_text(
	           p->c, "services.kube-api.service_cluster_ip_range"));
	strvec_set(flags, "service-node-port-range", "%s", config_text(
	           p->c, "services.kube-api.service_node_port_range"));
	set_etcd(p, flags);
}

static bool is_on(const struct desired_builder *p, const char *key)
{
	char path[80];

	(void)snprintf(path, sizeof(path), "services.kube-api.%s", key);
	return config_bool(p->c, path);
}

/* Set a flag from the key, or from RKE's default when the key is not given. */
static void set_from(const struct desired_builder *p, struct strvec *flags,
                     const char *flag, const char *key, const char *missing)
{
	const char *text;
	char path[80];

	(void)snprintf(path, sizeof(path),
	               "services.kube-api.audit_log.configuration.%s", key);
	text = config_text(p->c, path);
	strvec_set(flags, flag, "%s", text[0] != '\0' ? text : missing);
}

/* RKE enables audit logging by default in versions that have the fix for its
 * memory usage. */
static bool wants_audit(const struct desired_builder *p)
{
	const struct version *v = &p->k->version;

	if (config_find(p->c, "services.kube-api.audit_log") != NULL)
		return is_on(p, "audit_log.enabled");
	return v->minor > 17 || (v->minor == 17 && v->patch >= 4) ||
	       (v->minor == 16 && v->patch >= 8) ||
	       (v->minor == 15 && v->patch >= 11);
}

static void set_audit(const struct desired_builder *p,
                      struct desired_container *d, struct strvec *flags)
{
	if (!wants_audit(p))
		return;
	set_from(p, flags, "audit-log-path", "path",
	         "/var/log/kube-audit/audit-log.json");
	set_from(p, flags, "audit-log-maxage", "max_age", "30");
	set_from(p, flags, "audit-log-maxbackup", "max_backup", "10");
	set_from(p, flags, "audit-log-maxsize", "max_size", "100");
	set_from(p, flags, "audit-log-format", "format", "json");
	strvec_set(flags, "audit-policy-file",
	           "/etc/kubernetes/audit-policy.yaml");
	desired_builder_bind_prefixed(p, d, "/var/log/kube-audit",
	                              "/var/log/kube-audit:z");
}

/* Set the flags for the optional configuration files that have content. A
 * running API server keeps even an empty admission file, because changing its
 * flags would restart it. */
static void set_config_files(const struct desired_builder *p,
                             struct strvec *flags)
{
	const char *pods = config_text(p->c, "services.kube-api."
	                               "pod_security_configuration");
	const char *ttl = config_text(p->c,
	                              "authentication.webhook.cache_timeout");

	if (p->node->host.admission ||
	    is_on(p, "event_rate_limit.enabled") ||
	    strcmp(pods, "restricted") == 0 || config_find(
	    p->c, "services.kube-api.admission_configuration.plugins") != NULL)
		strvec_set(flags, "admission-control-config-file",
		           "/etc/kubernetes/admission.yaml");
	if (is_on(p, "secrets_encryption_config.enabled"))
		strvec_set(flags, "encryption-provider-config",
		           DESIRED_SSL "encryption.yaml");
	if (strstr(config_text(p->c, "authentication.strategy"),
	           "webhook") == NULL)
		return;
	strvec_set(flags, "authentication-token-webhook-config-file",
	           "/etc/kubernetes/kube-api-authn-webhook.yaml");
	strvec_set(flags, "authentication-token-webhook-cache-ttl", "%s",
	           ttl[0] != '\0' ? ttl : "5s");
}

static void add_plugin(const struct desired_builder *p, struct strvec *flags,
                       const char *key, const char *plugin)
{
	static const char flag[] = "enable-admission-plugins";
	const char *old = strvec_get(flags, flag);

	if (config_bool(p->c, key) && old != NULL)
		strvec_set(flags, flag, "%s,%s", old, plugin);
}

static void add_api(const struct desired_builder *p)
{
	struct desired_container *d = desired_builder_kube(p, "kube-apiserver");
	struct strvec flags = STRVEC_INIT;

	set_api(p, &flags);
	/* Kubernetes 1.33 removed the API server's cloud provider flags. */
	if (!desired_builder_since(p, 33))
		desired_builder_cloud(p, &flags);
	set_config_files(p, &flags);
	desired_builder_flags(p, "kube-apiserver", &flags);
	if (strcmp(config_text(p->c, "authorization.mode"), "rbac") == 0)
		strvec_set(&flags, "authorization-mode", "Node,RBAC");
	if (config_is_address(p->node->internal))
		strvec_set(&flags, "advertise-address", "%s",
		           p->node->internal);
	add_plugin(p, &flags, "services.kube-api.always_pull_images",
	           "AlwaysPullImages");
	add_plugin(p, &flags, "services.kube-api.pod_security_policy",
	           "PodSecurityPolicy");
	if (is_on(p, "pod_security_policy"))
		strvec_set(&flags, "runtime-config",
		           "policy/v1beta1/podsecuritypolicy=true");
	add_plugin(p, &flags, "services.kube-api.event_rate_limit.enabled",
	           "EventRateLimit");
	set_audit(p, d, &flags);
	if (config_kubelet_certs(p->c, &p->c->hardening))
		strvec_set(&flags, "kubelet-certificate-authority",
		           DESIRED_SSL "kube-ca.pem");
	desired_builder_finish(p, d, "kube-api", &flags, &d->entrypoint);
	(void)snprintf(d->health, sizeof(d->health),
	               "https://localhost:6443/%s",
	               engine_traits(p->k->engine)->api_health_path);
}

/* Since 1.22, the scheduler and controller manager also use the kubeconfig to
 * authenticate and authorize their clients. */
static void set_kubeconfig(const struct desired_builder *p,
                           struct strvec *flags, const char *file)
{
	strvec_set(flags, "kubeconfig", "%s", file);
	if (!desired_builder_since(p, 22))
		return;
	strvec_set(flags, "authentication-kubeconfig", "%s", file);
	strvec_set(flags, "authorization-kubeconfig", "%s", file);
}

/* Listen only on loopback if the cluster is hardened. Old versions also have an
 * insecure port, which the flag `address` binds. */
static void set_loopback(const struct desired_builder *p, struct strvec *flags)
{
	if (!p->c->hardening.loopback)
		return;
	strvec_set(flags, "bind-address", "127.0.0.1");
	if (strvec_get(flags, "address") != NULL)
		strvec_set(flags, "address", "127.0.0.1");
}

static void add_controller(const struct desired_builder *p)
{
	struct desired_container *d = desired_builder_kube(
		p, "kube-controller-manager");
	struct strvec flags = STRVEC_INIT;

	desired_builder_cloud(p, &flags);
	strvec_set(&flags, "cluster-cidr", "%s", config_text(
	           p->c, "services.kube-controller.cluster_cidr"));
	strvec_set(&flags, "service-cluster-ip-range", "%s", config_text(
	           p->c, "services.kube-controller.service_cluster_ip_range"));
	strvec_set(&flags, "root-ca-file", DESIRED_SSL "kube-ca.pem");
	strvec_set(&flags, "service-account-private-key-file",
	           DESIRED_SSL "kube-service-account-token-key.pem");
	desired_builder_flags(p, "kube-controller-manager", &flags);
	set_loopback(p, &flags);
	set_kubeconfig(p, &flags,
	               DESIRED_SSL "kubecfg-kube-controller-manager.yaml");
	if (strcmp(config_text(p->c, "authorization.mode"), "rbac") == 0)
		strvec_add(&d->args, "--use-service-account-credentials=true");
	desired_builder_finish(p, d, "kube-controller", &flags, &d->entrypoint);
	(void)snprintf(d->health, sizeof(d->health), "%s/healthz",
	               desired_builder_since(p, 22) ? "https://localhost:10257"
	               : "http://localhost:10252");
}

static void add_scheduler(const struct desired_builder *p)
{
	struct desired_container *d = desired_builder_kube(p, "kube-scheduler");
	struct strvec flags = STRVEC_INIT;

	desired_builder_flags(p, "kube-scheduler", &flags);
	set_loopback(p, &flags);
	set_kubeconfig(p, &flags, DESIRED_SSL "kubecfg-kube-scheduler.yaml");
	desired_builder_finish(p, d, "scheduler", &flags, &d->entrypoint);
	(void)snprintf(d->health, sizeof(d->health), "%s/healthz",
	               desired_builder_since(p, 23) ? "https://localhost:10259"
	               : "http://localhost:10251");
}

void desired_control(const struct desired_builder *p)
{
	add_api(p);
	add_controller(p);
	add_scheduler(p);
}
