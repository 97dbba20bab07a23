/* host_facts.h - collect the facts about a host that are not in cluster.yml. */
#pragma once

#include "cluster/config/config.h"
#include "cluster/plan/observed.h"
#include "util/formats/json.h"

/* Use the host's containers, if it has any. */
void host_facts_by_containers(struct config_host *h, const struct observed *r);
/* Use values of `docker info`, which are "" if unknown. */
void host_facts_by_docker(struct config_host *h, const char *root,
                          const char *cgroup_driver, const char *architecture);
/* Use the output of `lifeboat-onhost kubeadm look`, which may be NULL. */
void host_facts_by_agent(struct config_host *h, const struct json *report);
