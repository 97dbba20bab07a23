/* default_addons.c - fill in the templates of the built-in addons. */
#include "cluster/plan/default_addons.h"

#include "cluster/config/network_plugin.h"
#include "cluster/plan/network_manifest.h"
#include "util/base/embed.h"

EMBED_FILE(builtin_dns, "share/kubernetes/coredns.yml");
EMBED_FILE(builtin_metrics, "share/kubernetes/metrics-server.yml");
EMBED_FILE(builtin_flannel, "share/kubernetes/flannel.yml");

const struct default_addons default_addons_all[DEFAULT_ADDONS_COUNT] = {
	[DEFAULT_ADDONS_DNS] = {
		.name = "DNS",
		.text = builtin_dns,
		.image = K8S_RELEASE_COREDNS,
		.provider = "dns.provider",
		.id = "v1 Service kube-system kube-dns",
		.path = "/api/v1/namespaces/kube-system/services/kube-dns",
	},
	[DEFAULT_ADDONS_METRICS] = {
		.name = "metrics",
		.text = builtin_metrics,
		.image = K8S_RELEASE_METRICS,
		.provider = "monitoring.provider",
		.id = "apiregistration.k8s.io/v1 APIService - "
		      "v1beta1.metrics.k8s.io",
		.path = "/apis/apiregistration.k8s.io/v1/apiservices/"
			"v1beta1.metrics.k8s.io",
	},
	[DEFAULT_ADDONS_FLANNEL] = {
		.name = "flannel",
		.text = builtin_flannel,
		.image = K8S_RELEASE_FLANNEL,
		.network = "flannel",
		.id = "apps/v1 DaemonSet kube-system kube-flannel",
		.path = "/apis/apps/v1/namespaces/kube-system/daemonsets/"
			"kube-flannel",
	},
};

static void write_interface(const struct config *c, struct buf *out)
{
	const char *name = config_text(c, "network.options.flannel_iface");

	if (name[0] == '\0')
		name = config_text(c, "network.flannel_network_provider.iface");
	if (name[0] != '\0')
		buf_printf(out, ", \"--iface=%s\"", name);
}

static void write_upstream(const struct config *c, struct buf *out)
{
	const struct yaml_node *n = config_first(c, "dns.upstreamnameservers");

	if (n == NULL)
		buf_puts(out, "/etc/resolv.conf");
	for (; n != NULL; n = n->next)
		buf_printf(out, "%s%s", n->text, n->next != NULL ? " " : "");
}

/* The `ready` plugin waits until the Services are loaded.  CoreDNS has had it
 * since 1.5. */
static bool has_ready_plugin(const char *image)
{
	struct version v;

	return !version_of_image(image, &v) || v.major > 1 || v.minor >= 5;
}

static void write_word(const char *word, size_t len, const struct config *c,
                       const struct k8s_release *k, const char *image,
                       struct buf *out)
{
	if (strncmp(word, "IMAGE", len) == 0)
		buf_puts(out, image);
	else if (strncmp(word, "CNI_IMAGE", len) == 0)
		buf_puts(out, k->images[K8S_RELEASE_FLANNEL_CNI]);
	else if (strncmp(word, "PODS", len) == 0)
		buf_puts(out, config_text(c, "services.kube-controller."
		                          "cluster_cidr"));
	else if (strncmp(word, "BACKEND", len) == 0)
		network_manifest_backend(c, "flannel", out);
	else if (strncmp(word, "INTERFACE", len) == 0)
		write_interface(c, out);
	else if (strncmp(word, "DOMAIN", len) == 0)
		buf_puts(out, config_text(
		         c, "services.kubelet.cluster_domain"));
	else if (strncmp(word, "ADDRESS", len) == 0)
		buf_puts(out, config_text(
		         c, "services.kubelet.cluster_dns_server"));
	else if (strncmp(word, "UPSTREAM", len) == 0)
		write_upstream(c, out);
	else if (strncmp(word, "READY_PLUGIN", len) == 0)
		buf_puts(out, has_ready_plugin(image) ? "\n        ready" : "");
	else if (strncmp(word, "READY_PROBE", len) == 0)
		buf_puts(out, has_ready_plugin(image)
		         ? "{path: /ready, port: 8181}"
		         : "{path: /health, port: 8080}");
}

static bool is_wanted(const struct default_addons *b, const struct config *c)
{
	const struct network_plugin *n = network_plugin_of(c);

	if (b->network == NULL)
		return strcmp(config_text(c, b->provider), "none") != 0;
	if (config_find(c, "network.manifest") != NULL)
		return false;
	/* If cluster.yml names no plugin, the pod network addon still counts as
	 * wanted. Omitting it would delete the objects that an earlier run
	 * applied. */
	return n == NULL || strcmp(n->name, b->network) == 0;
}

int default_addons_print(const struct default_addons *b, const struct config *c,
                         const struct k8s_release *k, struct buf *out,
                         struct err *e)
{
	const char *image = k->images[b->image];
	const char *at = b->text, *word;

	if (!is_wanted(b, c) || image[0] == '\0')
		return 0;
	/* The first line is a comment about the file itself. */
	at = strchr(at, '\n') + 1;
	while ((word = strchr(at, '@')) != NULL) {
		const char *end = strchr(word + 1, '@');

		buf_append(out, at, (size_t)(word - at));
		write_word(word + 1, (size_t)(end - word - 1), c, k, image,
		           out);
		at = end + 1;
	}
	buf_puts(out, at);
	return buf_check(out, e);
}
