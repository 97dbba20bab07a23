/* etcd_paths.h - an etcd member's identity and host directories, derived from
 * the arguments, environment and binds of its container. */
#pragma once

#include "cluster/plan/desired.h"
#include "util/base/strvec.h"

enum { ETCD_PATHS_PATH = 1024 };

struct etcd_paths {
	char name[256], peer_urls[1024];
	char data[ETCD_PATHS_PATH];     /* host paths */
	char wal[ETCD_PATHS_PATH];      /* "" if in the data directory */
};

/* Fails with ERR_REFUSED if a flag is missing or the data is not on the
 * host. */
int etcd_paths_read(struct etcd_paths *out, const struct strvec *args,
                    const struct strvec *env, const struct strvec *binds,
                    struct err *e) MUST_USE;
/* Describe the member that is planned for node number `node`. If the node has
 * none, only `data` is set, to the default directory. */
int etcd_paths_planned(struct etcd_paths *out, const struct config *c,
                       const struct k8s_release *k, size_t node,
                       struct err *e) MUST_USE;
