/* node_needs.c - read the requirements of the kubelet and the static pods. */
#include "cluster/rebuild/node_needs.h"

#include "util/base/str.h"

static void add_path(struct node_needs *n, const struct node_tar *files,
                     const char *path)
{
	if (path[0] == '/' && !node_inspect_has(files, path))
		strvec_add(&n->paths, "%s", path);
}

static const char *setting(const struct launch *l, const char *flag,
                           const struct yaml *config, const char *key)
{
	const char *value = launch_flag(l, flag);

	return value != NULL ? value
	                     : config_text_in(yaml_root(config), key, "");
}

static int read_kubelet(struct node_needs *n, const struct node_tar *files,
                        struct err *e)
{
	AUTO(launch_clear) struct launch l = LAUNCH_INIT;
	AUTO_YAML struct yaml *config = NULL;
	const char *runtime;

	if (node_profile_yaml(&config, files, NODE_INSPECT_KUBELET_CONFIG,
	                      e) < 0)
		return -1;
	node_inspect_kubelet_flags(&l, files);
	runtime = setting(&l, "container-runtime-endpoint", config,
	                  "containerRuntimeEndpoint");
	(void)snprintf(n->runtime, sizeof(n->runtime), "%s%s",
	               runtime[0] == '/' ? "unix://" : "",
	               runtime[0] != '\0' ? runtime : KUBEADM_CONTAINERD);
	n->uses_systemd_cgroups =
		strcmp(setting(&l, "cgroup-driver", config, "cgroupDriver"),
		       "systemd") == 0;
	add_path(n, files, setting(&l, "resolv-conf", config, "resolvConf"));
	return launch_check(&l, e);
}

static void add_images(struct node_needs *n, const struct yaml_node *container)
{
	for (const struct yaml_node *c = container; c != NULL; c = c->next) {
		const char *image = config_text_in(c, "image", "");
		const char *tag = strstr(image, ":v1.");

		if (image[0] != '\0' && !strvec_has(&n->images, image))
			strvec_add(&n->images, "%s", image);
		if (strcmp(config_text_in(c, "name", ""),
		           "kube-apiserver") != 0)
			continue;
		STR_COPY(n->api_image, image);
		n->minor = tag != NULL ? strtoul(tag + 4, NULL, 10) : 0;
	}
}

/* The kubelet also ignores a file that it cannot parse. */
static void read_pod(struct node_needs *n, const struct node_tar *files,
                     const char *path)
{
	struct err ignored = ERR_INIT;
	AUTO_YAML struct yaml *manifest = NULL;
	const struct yaml_node *spec;

	if (node_profile_yaml(&manifest, files, path, &ignored) < 0)
		return;
	spec = yaml_get(yaml_root(manifest), "spec");
	add_images(n, yaml_first(spec, "initContainers"));
	add_images(n, yaml_first(spec, "containers"));
	for (const struct yaml_node *v = yaml_first(spec, "volumes"); v != NULL;
	     v = v->next) {
		const struct yaml_node *host = yaml_get(v, "hostPath");

		if (str_list_has("File Directory", " ",
		                 config_text_in(host, "type", "none")))
			add_path(n, files, config_text_in(host, "path", ""));
	}
}

int node_needs_read(struct node_needs *out, const struct node_tar *files,
                    struct err *e)
{
	for (size_t i = 0; i < files->count; i++)
		if (node_profile_manifest_name(files, &files->list[i]) != NULL)
			read_pod(out, files, files->list[i].path);
	if (read_kubelet(out, files, e) < 0 ||
	    strvec_check(&out->images, e) < 0)
		return -1;
	return strvec_check(&out->paths, e);
}

void node_needs_clear(struct node_needs *n)
{
	strvec_clear(&n->images);
	strvec_clear(&n->paths);
}
