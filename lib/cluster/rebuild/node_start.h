/* node_start.h - check that a node can start on the host of this process.
 *
 * `doctor` and the preflights of the recovery commands share these checks.
 * They change nothing, and fail only with evidence, usually as ERR_REFUSED. */
#pragma once

#include "cluster/rebuild/node_profile.h"

/* `files` are the node's current files, or those that it is about to get.  The
 * host's "/" is at `root`. */
typedef int (*node_start_check)(const char *root, const struct node_tar *files,
                                struct err *e);
/* The kubelet with swap and cgroups, the API server's address and KMS plugins,
 * and the interface of a virtual IP; NULL-terminated. */
extern const node_start_check node_start_checks[];
/* The first of those. */
int node_start_kubelet(const char *root, const struct node_tar *files,
                       struct err *e) MUST_USE;

/* Check the listen addresses of the etcd that the file `source` defines. */
int node_start_etcd(const struct launch *etcd, const char *source,
                    struct err *e) MUST_USE;
/* Return the Kubernetes minor version that a program prints, or 0. */
unsigned long node_start_minor(const char *program, const char *option);
