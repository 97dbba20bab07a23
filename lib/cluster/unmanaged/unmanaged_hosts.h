/* unmanaged_hosts.h - turn the value of --ssh into the nodes of a cluster. */
#pragma once

#include "cluster/config/config.h"

/* Parse "[USER@]HOST[:PORT],...", or fail with ERR_USAGE.  Every node has the
 * etcd role until its host is surveyed.  Free `out` with config_clear(). */
int unmanaged_hosts_parse(struct config *out, const char *list,
                          struct err *e) MUST_USE;
