/* validate_removed_features.c - the flags and features that Kubernetes has
 * removed. */
#include "cluster/config/validate_parts.h"

#include "cluster/config/service_settings.h"
#include "cluster/config/version.h"
#include "util/base/str.h"

struct removed {
	unsigned since;                 /* Kubernetes minor version */
	const char *of, *names;         /* a service, or NULL for all */
};

/* Derived from the binaries of 1.20 to 1.34, except 1.26 to 1.28. Flags that
 * are in 1.25 but not in 1.29 are dated from the release notes, as are
 * those after 1.34. */
static const struct removed flags[] = {
	{ 21, "kubelet", "enable-cadvisor-json-endpoints" },
	{ 22, "kubelet", "chaos-chance redirect-container-streaming" },
	{ 22, "scheduler", "algorithm-provider hard-pod-affinity-symmetric-"
	  "weight scheduler-name" },
	{ 23, "kubelet", "experimental-bootstrap-kubeconfig "
	  "seccomp-profile-root" },
	{ 23, "scheduler", "policy-config-file policy-configmap "
	  "policy-configmap-namespace use-legacy-policy-config" },
	{ 24, NULL, "experimental-logging-sanitization" },
	{ 24, "kubelet", "cni-bin-dir cni-cache-dir cni-conf-dir docker "
	  "docker-endpoint docker-env-metadata-whitelist docker-only "
	  "docker-root docker-tls docker-tls-ca docker-tls-cert "
	  "docker-tls-key dynamic-config-dir experimental-check-node-"
	  "capabilities-before-mount image-pull-progress-deadline "
	  "network-plugin network-plugin-mtu non-masquerade-cidr" },
	{ 24, "kube-controller", "address deployment-controller-sync-period "
	  "port" },
	{ 24, "scheduler", "address port" },
	{ 25, "kubelet", "experimental-kernel-memcg-notification" },
	{ 26, NULL, "add-dir-header alsologtostderr log-backtrace-at log-dir "
	  "log-file log-file-max-size logtostderr one-output skip-headers "
	  "skip-log-headers stderrthreshold" },
	{ 27, "kubelet", "container-runtime master-service-namespace" },
	{ 27, "kube-api", "master-service-namespace" },
	{ 27, "kube-controller", "enable-taint-manager pod-eviction-timeout" },
	{ 28, "scheduler", "lock-object-name lock-object-namespace" },
	{ 30, "kubelet", "azure-container-registry-config" },
	{ 31, "kubelet", "iptables-drop-bit iptables-masquerade-bit "
	  "keep-terminated-pod-volumes" },
	{ 31, "kube-controller", "volume-host-allow-local-loopback "
	  "volume-host-cidr-denylist" },
	{ 31, "kubeproxy", "proxy-port-range" },
	{ 33, "kube-api", "cloud-config cloud-provider" },
	{ 34, "kubelet", "cloud-config" },
	{ 35, "kubelet", "pod-infra-container-image" },
	{ 37, "kubelet", "application-metrics-count-limit boot-id-file "
	  "container-hints containerd containerd-namespace enable-load-reader "
	  "event-storage-age-limit event-storage-event-limit "
	  "global-housekeeping-interval log-cadvisor-usage machine-id-file "
	  "storage-driver-buffer-duration storage-driver-db "
	  "storage-driver-host storage-driver-password storage-driver-secure "
	  "storage-driver-table storage-driver-user" },
	{ 37, "kube-controller", "concurrent-service-syncs" },
};

/* In-tree cloud providers that became external controllers. */
static const struct removed clouds[] = {
	{ 26, NULL, "openstack" }, { 27, NULL, "aws" },
	{ 29, NULL, "azure gce vsphere" },
};

/* Return the minor version that removed `name`, or 0. */
static unsigned find(const struct removed *all, size_t count, const char *of,
                     const char *name)
{
	for (size_t i = 0; i < count; i++)
		if ((all[i].of == NULL || strcmp(all[i].of, of) == 0) &&
		    str_list_has(all[i].names, " ", name))
			return all[i].since;
	return 0;
}

/* `node` is NULL for the shared settings. */
static void check_flags(const struct config *c, const struct config_node *node,
                        unsigned minor, const char *service, const char *key,
                        struct diag *notes)
{
	const struct yaml_node *n = service_settings_find(c, node, service,
	                                                  key);
	char path[200];

	for (n = n == NULL ? NULL : n->first; n != NULL; n = n->next) {
		unsigned since = n->key == NULL ? 0
		        : find(flags, COUNT(flags), service, n->key);

		if (since == 0 || minor < since)
			continue;
		(void)snprintf(path, sizeof(path), "services.%s.%s.%.80s",
		               service, key, n->key);
		diag_add(notes, DIAG_ERROR, n->line, n->column, path,
		         "this flag was removed in Kubernetes 1.%u", since);
	}
}

static void check_service(const struct config *c, unsigned minor,
                          const char *service, struct diag *notes)
{
	for (size_t i = 0; i <= c->count; i++) {
		const struct config_node *node = i == 0 ? NULL
		                                        : &c->nodes[i - 1];

		check_flags(c, node, minor, service, "extra_args", notes);
		check_flags(c, node, minor, service, "extra_args_array", notes);
	}
}

static void check_cloud(const struct config *c, unsigned minor,
                        struct diag *notes)
{
	static const char key[] = "cloud_provider.name";
	const struct yaml_node *n = config_find(c, key);
	unsigned since = n == NULL ||
	        n->text == NULL ? 0 : find(clouds, COUNT(clouds), "", n->text);

	if (since != 0 && minor >= since)
		diag_add(notes, DIAG_WARNING, n->line, n->column, key,
		         "this in-tree provider was removed in Kubernetes "
		         "1.%u: set 'external' and install its cloud "
		         "controller manager",
		         since);
}

void validate_removed_features(const struct config *c, struct diag *notes)
{
	static const char *const services[] = {
		"kube-api", "kube-controller", "scheduler", "kubelet",
		"kubeproxy",
	};
	static const char policies[] = "services.kube-api.pod_security_policy";
	struct version v;

	if (!version_of(c, &v, NULL) || v.major != 1)
		return;
	for (size_t i = 0; i < COUNT(services); i++)
		check_service(c, v.minor, services[i], notes);
	check_cloud(c, v.minor, notes);
	if (v.minor >= 25 && config_bool(c, policies)) {
		const struct yaml_node *n = config_find(c, policies);

		diag_add(notes, DIAG_ERROR, n->line, n->column, policies,
		         "PodSecurityPolicy was removed in Kubernetes 1.25");
	}
}
