/* kube_proxy_config.h - convert kube-proxy's flags to its configuration file,
 * which is all that it reads under kubeadm. */
#ifndef PLAN_KUBE_PROXY_CONFIG_H
#define PLAN_KUBE_PROXY_CONFIG_H

#include "cluster/plan/desired.h"
#include "util/formats/jsonout.h"

/* Write a KubeProxyConfiguration for the flags of `d`. Keys in
 * kubeadm.proxy_config take precedence. An unknown flag causes ERR_USAGE. */
int kube_proxy_config_put(const struct config *c,
                          const struct desired_container *d,
                          struct jsonout *o, struct err *e) MUST_USE;

#endif
