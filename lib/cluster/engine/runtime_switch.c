/* runtime_switch.c - move a node's pods between Docker and containerd. */
#include "cluster/engine/runtime_switch.h"

#include "cluster/config/kubeadm.h"
#include "cluster/config/service_settings.h"
#include "cluster/engine/component.h"
#include "cluster/engine/kubeadm_host.h"

const char *runtime_switch_of(struct engine_cluster cluster,
                              const struct config_node *n)
{
	const char *flag = service_settings_kubelet_flag(
		cluster.c, n, "container-runtime-endpoint");

	if (engine_traits(cluster.k->engine)->uses_kubeadm_settings)
		return kubeadm_runtime(cluster.c, n);
	return flag[0] != '\0' ? flag : KUBEADM_DOCKER;
}

bool runtime_switch_changes(struct engine_cluster cluster,
                            const struct fleet_host *h)
{
	const char *current = h->node->host.runtime;

	return h->engine == ENGINE_KUBEADM && current[0] != '\0' &&
	       kubeadm_is_docker(current) !=
	               kubeadm_is_docker(runtime_switch_of(cluster, h->node));
}

/* Remove the pods from the runtime `old` while no kubelet runs. A failure is
 * only a warning, so that the node is not left without a kubelet. */
static void leave(const struct engine_change *c, const char *old)
{
	struct fleet_host *h = c->h;
	struct err why = ERR_INIT;

	if (strcmp(c->want->name, "kubelet") != 0 ||
	    !runtime_switch_changes(c->cluster, h))
		return;
	reporter_change(c->cluster.events, h->node->address, "pods",
	                kubeadm_is_docker(old) ? "leaving Docker"
	                : "leaving containerd");
	/* The volumes stay, and the kubelet recreates the containers. */
	if ((kubeadm_is_docker(old) ? component_remove_containers(h, true, &why)
	     : kubeadm_host_call(h, "empty", old, NULL, NULL, &why)) < 0)
		reporter_warn(c->cluster.events, h->node->address,
		              "old pods may remain on the host: %s",
		              ERR_TEXT(&why));
}

int runtime_switch_stop_old(const struct engine_change *c, struct err *e)
{
	if (component_stop(c->h, c->want->name, c->grace_s, e) < 0)
		return -1;
	leave(c, c->h->node->host.runtime);
	return 0;
}

void runtime_switch_undo(const struct engine_change *c)
{
	leave(c, runtime_switch_of(c->cluster, c->h->node));
}
