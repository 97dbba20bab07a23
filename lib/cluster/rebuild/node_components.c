/* node_components.c - read the flags, images and probes of the static pods. */
#include "cluster/rebuild/node_components.h"

#include "db/distro/distro.h"
#include "util/base/str.h"
#include "util/base/wait.h"
#include "util/net/http.h"

/* The kubelet also runs a copy such as etcd.yaml.bak. */
unsigned node_components_defined_by(const char *path)
{
	const char *name = str_skip_prefix(path, DISTRO_MANIFESTS);

	for (size_t i = 0; name != NULL && node_inspect_pods[i] != NULL; i++) {
		const char *rest = str_skip_prefix(name, node_inspect_pods[i]);

		if (rest != NULL && rest[0] == '.')
			return 1U << i;
	}
	return strstr(path, "/kubelet") != NULL ? NODE_COMPONENTS_KUBELET : 0;
}

/* A configuration file may name other mounted files.  Several pods mount the
 * certificates, so those count only if a flag names them. */
static bool reads(const struct node_tar *files, const struct launch *l,
                  const char *path)
{
	char host[PATH_MAX], real[NODE_TAR_PATH];

	for (size_t i = 0; i < l->args.count; i++) {
		const char *value = strchr(l->args.list[i], '/');

		if (value != NULL && launch_host_path(l, value, host) &&
		    node_tar_resolve(files, host, real) &&
		    strcmp(real, path) == 0)
			return true;
	}
	if (node_tar_resolve(files, KUBEADM_PKI, real) &&
	    str_has_prefix(path, real))
		return false;
	for (size_t i = 0; i < l->mounts.count; i++)
		if (str_has_prefix(path, strchr(l->mounts.list[i], '=') + 1))
			return true;
	return false;
}

unsigned node_components_readers(const struct node_tar *files, const char *path)
{
	unsigned set = node_components_defined_by(path);

	for (size_t i = 0; node_inspect_pods[i] != NULL; i++) {
		AUTO(launch_clear) struct launch l = LAUNCH_INIT;
		struct err why = ERR_INIT;      /* such a pod does not run */

		if (node_inspect_pod(files, node_inspect_pods[i], &l,
		                     &why) == 1 && reads(files, &l, path))
			set |= 1U << i;
	}
	/* etcd reads its own certificates for each connection. */
	if (strstr(path, "/etcd/server.") || strstr(path, "/etcd/peer."))
		set &= ~(unsigned)NODE_COMPONENTS_ETCD;
	return set;
}

static const struct yaml_node *read_container(const struct node_tar *files,
                                              const char *pod,
                                              struct yaml **doc)
{
	struct err why = ERR_INIT;      /* node_inspect_missing() reports it */
	char path[NODE_TAR_PATH];

	(void)snprintf(path, sizeof(path), DISTRO_MANIFESTS "%s.yaml", pod);
	if (node_profile_yaml(doc, files, path, &why) < 0)
		return NULL;
	return yaml_first(yaml_get(yaml_root(*doc), "spec"), "containers");
}

struct version node_components_version(const struct node_tar *files,
                                       const char *pod)
{
	AUTO_YAML struct yaml *doc = NULL;
	const struct yaml_node *c = read_container(files, pod, &doc);
	struct version v;

	if (!version_of_image(config_text_in(c, "image", ""), &v))
		v = (struct version){ .text = "unknown" };
	return v;
}

/* Like the kubelet, send no credentials, and accept any certificate. */
static bool responds(const char *scheme, const char *address, const char *port,
                     const char *path)
{
	char host[CONFIG_URL_HOST], url[BUF_MAX_LINE];
	struct http_call c = { .url = url, .total_ms = wait_ms(WAIT_HEALTH) };
	const struct http_options o = { .any_server = true };
	struct err why = ERR_INIT;      /* the component's log has the reason */

	config_url_host(address, host);
	(void)snprintf(url, sizeof(url), "%s://%s:%s%s",
	               strcmp(scheme, "HTTPS") == 0 ? "https" : "http", host,
	               port, path);
	return http_once(&o, &c, NULL, &why) == 0 && c.status == 200;
}

static bool pod_works(const struct yaml_node *c, bool strict)
{
	static const char *const probes[] = {
		"readinessProbe", "startupProbe", "livenessProbe",
	};
	const struct yaml_node *get = NULL;
	const char *port;

	for (size_t i = 0; get == NULL && i < COUNT(probes); i++)
		get = yaml_get(yaml_get(c, probes[i]), "httpGet");
	if (get == NULL)
		return c != NULL && !strict;
	port = config_text_in(get, "port", "");
	for (const struct yaml_node *p = yaml_first(c, "ports"); p; p = p->next)
		if (strcmp(config_text_in(p, "name", ""), port) == 0)
			port = config_text_in(p, "containerPort", "");
	return responds(config_text_in(get, "scheme", ""),
	                config_text_in(get, "host", "127.0.0.1"), port,
	                config_text_in(get, "path", "/"));
}

static bool kubelet_works(const struct node_tar *files)
{
	struct err why = ERR_INIT;      /* the kubelet logs it */
	AUTO_YAML struct yaml *doc = NULL;
	const char *port, *host;

	if (node_profile_yaml(&doc, files, NODE_INSPECT_KUBELET_CONFIG,
	                      &why) < 0)
		return false;
	port = config_text_in(yaml_root(doc), "healthzPort", "10248");
	host = config_text_in(yaml_root(doc), "healthzBindAddress",
	                      "127.0.0.1");
	return strcmp(port, "0") == 0 || responds("", host, port, "/healthz");
}

const char *node_components_probe(const struct node_tar *files, bool strict)
{
	for (const char *const *pod = node_inspect_pods; *pod != NULL; pod++) {
		AUTO_YAML struct yaml *doc = NULL;

		if (!pod_works(read_container(files, *pod, &doc), strict))
			return *pod;
	}
	return kubelet_works(files) ? NULL : "kubelet";
}
