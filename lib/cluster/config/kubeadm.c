/* kubeadm.c - read and validate the kubeadm settings of a cluster.yml. */
#include "cluster/config/kubeadm.h"

#include "cluster/config/service_settings.h"
#include "cluster/config/version.h"

bool kubeadm_is_named(const struct config *c)
{
	return strcmp(config_text(c, "engine"), "kubeadm") == 0;
}

bool kubeadm_is_plain(const struct config *c)
{
	return strcmp(config_text(c, "kubeadm.defaults"), "kubeadm") == 0;
}

bool kubeadm_has_no_range(const struct config *c)
{
	return kubeadm_is_plain(c) &&
	       config_find(c, "services.kube-controller.cluster_cidr") == NULL;
}

const char *kubeadm_runtime(const struct config *c, const struct config_node *n)
{
	const char *word = config_text(c, "kubeadm.runtime");
	const char *flag = service_settings_kubelet_flag(
		c, n, "container-runtime-endpoint");

	if (flag[0] != '\0')
		return flag;
	if (strcmp(word, "docker") == 0)
		return KUBEADM_DOCKER;
	if (word[0] == '\0' && n->host.runtime[0] != '\0')
		return n->host.runtime;
	return KUBEADM_CONTAINERD;
}

bool kubeadm_is_docker(const char *runtime)
{
	return strstr(runtime, "cri-dockerd") != NULL;
}

void kubeadm_endpoint_host(const struct config *c, char out[CONFIG_URL_HOST])
{
	const char *text = config_text(c, "kubeadm.control_plane_endpoint");
	size_t bracket = text[0] == '[';

	(void)snprintf(out, CONFIG_URL_HOST, "%.*s",
	               (int)strcspn(text + bracket, bracket ? "]" : ":"),
	               text + bracket);
}

bool kubeadm_endpoint_url(const struct config *c, char out[KUBEADM_URL])
{
	const char *text = config_text(c, "kubeadm.control_plane_endpoint");

	(void)snprintf(out, KUBEADM_URL, "https://%.260s%s", text,
	               strchr(text, ':') == NULL ? ":6443" : "");
	return text[0] != '\0';
}

static void refuse(const struct config *c, struct diag *notes, const char *path,
                   const char *why)
{
	const struct yaml_node *at = config_find(c, path);

	diag_add(notes, DIAG_ERROR, at == NULL ? 0 : at->line,
	         at == NULL ? 0 : at->column, path, "%s", why);
}

/* systemd reads the flags from one variable and splits it at whitespace. */
static void check_kubelet_flags(const struct config *c,
                                const struct config_node *node,
                                struct diag *notes)
{
	static const char path[] = "services.kubelet.extra_args";
	const struct yaml_node *n = service_settings_find(c, node, "kubelet",
	                                                  "extra_args");

	for (n = n == NULL ? NULL : n->first; n != NULL; n = n->next)
		if (n->kind == YAML_SCALAR &&
		    strpbrk(n->text, " \t\n\"'\\") != NULL)
			diag_add(notes, DIAG_ERROR, n->line, n->column, path,
			         "kubeadm cannot pass whitespace, quotes or "
			         "backslashes in the value of '%.60s'", n->key);
}

void kubeadm_check(const struct config *c, struct diag *notes)
{
	static const char endpoint[] = "kubeadm.control_plane_endpoint";
	char host[CONFIG_URL_HOST];
	struct version v;

	if (!kubeadm_is_named(c))
		return;
	if (version_of(c, &v, NULL) && v.major == 1 && v.minor < KUBEADM_OLDEST)
		refuse(c, notes, "engine", "kubeadm requires Kubernetes 1.30 "
		       "or later: remove this key and upgrade first");
	if (config_prefix(c)[0] != '\0')
		refuse(c, notes, "prefix_path", "not supported with kubeadm, "
		       "which always uses /etc/kubernetes");
	if (config_find(c, "services.etcd.external_urls") != NULL)
		refuse(c, notes, "services.etcd.external_urls", "with kubeadm, "
		       "etcd must run on nodes listed in this file");
	if (config_cloud_names(c))
		refuse(c, notes, "cloud_provider.name",
		       "kubeadm needs fixed node names: set hostname_override "
		       "on each node and use an external cloud provider");
	check_kubelet_flags(c, NULL, notes);
	for (size_t i = 0; i < c->count; i++)
		check_kubelet_flags(c, &c->nodes[i], notes);
	kubeadm_endpoint_host(c, host);
	if (config_find(c, endpoint) != NULL && !config_is_host(host))
		refuse(c, notes, endpoint, "expected HOST:PORT");
}
