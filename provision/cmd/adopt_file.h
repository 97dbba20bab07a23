/* adopt_file.h - generate the cluster.yml for a kubeadm cluster. */
#pragma once

#include "provision/cmd/adopt_api.h"

/* Append a cluster.yml that preserves each component's flags, environment and
 * mounts. `user` is the SSH user. ERR_REFUSED if a cluster.yml cannot describe
 * the cluster. */
int adopt_file_print(const struct adopt_api *a, const char *user,
                     struct buf *out, struct err *e) MUST_USE;
