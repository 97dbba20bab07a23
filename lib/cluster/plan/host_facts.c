/* host_facts.c - extract host facts from containers, Docker and the agent. */
#include "cluster/plan/host_facts.h"

void host_facts_by_containers(struct config_host *h, const struct observed *r)
{
	const struct observed_container *api =
		observed_find(r, "kube-apiserver");
	const struct observed_container *kubelet = observed_find(r, "kubelet");
	const char *runtime =
		observed_flag(kubelet, "--container-runtime-endpoint");
	const char *driver = observed_flag(kubelet, "--cgroup-driver");

	STR_COPY(h->runtime, runtime == NULL ? "" : runtime);
	/* A fallback until containerd reports its cgroup driver. */
	h->containerd_systemd = driver == NULL ||
	                        strcmp(driver, "systemd") == 0;
	h->admission =
		observed_flag(api, "--admission-control-config-file") != NULL;
	h->unnamed = kubelet != NULL &&
	             observed_flag(kubelet, "--hostname-override") == NULL;
	for (size_t i = 0; i < r->count; i++) {
		const char *file = r->list[i].hostname_file;
		const char *end = strstr(file, "/containers/");

		if (end != NULL)
			(void)snprintf(h->docker_root, sizeof(h->docker_root),
			               "%.*s", (int)(end - file), file);
	}
}

void host_facts_by_docker(struct config_host *h, const char *root,
                          const char *cgroup_driver, const char *architecture)
{
	h->docker_systemd = strcmp(cgroup_driver, "systemd") == 0;
	if (root[0] != '\0')
		STR_COPY(h->docker_root, root);
	h->arm64 = strcmp(architecture, "aarch64") == 0;
}

void host_facts_by_agent(struct config_host *h, const struct json *report)
{
	struct err ignored = ERR_INIT;

	(void)!json_opt_bool(report, "resolved", &h->resolved, &ignored);
	(void)!json_opt_bool(report, "containerd.systemd",
	                     &h->containerd_systemd, &ignored);
}
