/* target.h - takes from a profile the options that the user has left out.
 *
 * The first of these that names a cluster or its backups is the target:
 *
 *	1. an option or an argument
 *	2. --profile, or $LIFEBOAT_PROFILE
 *	3. $LIFEBOAT_CONFIG or $ETCDCTL_ENDPOINTS, a cluster.yml in the current
 *	   directory, or this host's snapshotd.yml, snapshots or etcd
 *	4. the default profile
 *
 * A profile of 2 also completes the options of 1.  The commands handle 1 and 3
 * themselves. */
#pragma once

#include "util/cli/cli_extension.h"

extern const struct cli_extension target_extension;
