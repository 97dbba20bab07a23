/* config_host.h - find out what a node's host has, and no cluster.yml says. */
#ifndef PLAN_CONFIG_HOST_H
#define PLAN_CONFIG_HOST_H

#include "config/config.h"
#include "formats/json.h"
#include "plan/running.h"

/* By its containers, as far as there are any. */
void config_host_by_containers(struct config_host *h, const struct running *r);
/* By what `docker info` says. */
void config_host_by_docker(struct config_host *h, const struct json *info);
/* By what `lifeboat-onhost kubeadm look` says; NULL says nothing. */
void config_host_by_look(struct config_host *h, const struct json *look);

#endif
