/* etcd_config.h - the daemon's connection to etcd, for the commands that do not
 * load all of snapshotd.yml. */
#pragma once

#include "db/etcd/etcd_flags.h"

enum { ETCD_CONFIG_SETTINGS = 6 };

struct etcd_config {
	struct buf texts[ETCD_CONFIG_SETTINGS];
	bool has_host_root;             /* it does not use this host's etcd */
};

/* Fill the fields of `f` that the command line does not set from snapshotd.yml,
 * if that exists.  `path` is NULL for the default file.  `c` starts zeroed, and
 * `f` borrows from it.  Call etcd_config_close() even on failure. */
int etcd_config_apply(struct etcd_config *c, const char *path,
                      const struct cli *cli, struct etcd_flags *f,
                      struct err *e) MUST_USE;
void etcd_config_close(struct etcd_config *c);
