/* service_settings.h - the settings of a service such as "kube-api".
 *
 * The top-level `services` applies to all nodes. The `services` of a node adds
 * flags, binds and variables for that node alone. */
#pragma once

#include "cluster/config/config.h"

/* Return the value of `key` for `node` alone, or the shared value if `node` is
 * NULL. Return NULL if it is unset. */
const struct yaml_node *service_settings_find(const struct config *c,
                                              const struct config_node *node,
                                              const char *service,
                                              const char *key);
/* Return the value that extra_args gives a kubelet flag on `node`, or "". If
 * `node` is NULL or does not set the flag, return the shared value. */
const char *service_settings_kubelet_flag(const struct config *c,
                                          const struct config_node *node,
                                          const char *flag);
/* Return true if extra_args or extra_args_array sets the flag on any node. */
bool service_settings_has_flag(const struct config *c, const char *service,
                               const char *flag);
