/* unmanaged_restart.h - decide whether the whole control plane can be restarted
 * from the hosts of --ssh.  Nothing here contacts a host. */
#pragma once

#include "cluster/unmanaged/unmanaged_check.h"
#include "cluster/unmanaged/url_list.h"

/* Check that etcd and the control plane can start at the Unix time `now`. */
int unmanaged_restart_check(const struct unmanaged_check *u, int64_t now,
                            struct err *e) MUST_USE;
/* Check whether API servers on other hosts could use this etcd. */
bool unmanaged_restart_has_remote_clients(const struct unmanaged_check *u);
/* Check that the API server with this advertised address is not missing. */
int unmanaged_restart_covers_api(const struct unmanaged_check *u,
                                 const char *address, struct err *e) MUST_USE;
/* Check that quorum survives a restart of the working member on `host`.  `runs`
 * returns 1, 0 or -1 for each item of `members`, which is "NAME=URL,...". */
typedef int (*unmanaged_restart_probe)(void *arg, const struct url_list_item *m,
                                       struct err *e);
int unmanaged_restart_check_quorum(const char *host, const char *members,
                                   unmanaged_restart_probe runs, void *arg,
                                   struct err *e) MUST_USE;
