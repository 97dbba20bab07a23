/* upgrade_path.h - the steps from the running Kubernetes version to the desired
 * one. Upgrades advance one minor version at a time. Downgrades are not
 * possible, because older servers may not understand the data in etcd. */
#pragma once

#include "cluster/config/version.h"
#include "util/base/strvec.h"

/* Return true if `to` has an older minor version than `from`. */
bool upgrade_path_lowers(const struct version *from, const struct version *to);
/* Return true if upgrading the kubelet from `from` to `to` restarts all
 * pods. */
bool upgrade_path_restart(const struct version *from, const struct version *to);
/* Append the version of each step, ending with `to`. Nothing is appended unless
 * the minor version increases. */
void upgrade_path_list(const struct version *from, const struct version *to,
                       struct strvec *out);
