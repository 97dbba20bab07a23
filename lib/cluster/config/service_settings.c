/* service_settings.c - look up the shared and per-node settings of a
 * service. */
#include "cluster/config/service_settings.h"

const struct yaml_node *service_settings_find(const struct config *c,
                                              const struct config_node *node,
                                              const char *service,
                                              const char *key)
{
	const struct yaml_node *all = node == NULL
	        ? config_find(c, "services") : yaml_get(node->at, "services");

	return yaml_get(yaml_get(all, service), key);
}

const char *service_settings_kubelet_flag(const struct config *c,
                                          const struct config_node *node,
                                          const char *flag)
{
	const char *shared = config_text_in(service_settings_find(
		c, NULL, "kubelet", "extra_args"), flag, "");

	return config_text_in(service_settings_find(
		c, node, "kubelet", "extra_args"), flag, shared);
}

static bool has_flag(const struct config *c, const struct config_node *node,
                     const char *service, const char *flag)
{
	return yaml_get(service_settings_find(c, node, service, "extra_args"),
	                flag) != NULL ||
	       yaml_get(service_settings_find(c, node, service,
	                                      "extra_args_array"),
	                flag) != NULL;
}

bool service_settings_has_flag(const struct config *c, const char *service,
                               const char *flag)
{
	for (size_t i = 0; i < c->count; i++)
		if (has_flag(c, &c->nodes[i], service, flag))
			return true;
	return has_flag(c, NULL, service, flag);
}
