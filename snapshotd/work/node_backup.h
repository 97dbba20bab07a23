/* node_backup.h - the node files: what a kubeadm or kubespray node needs, apart
 * from etcd's data, to be rebuilt.  They include the cluster's private keys. */
#ifndef SNAPSHOTD_NODE_BACKUP_H
#define SNAPSHOTD_NODE_BACKUP_H

#include "backup/store/store.h"
#include "snapshotd/conf/settings.h"
#include "util/pack/memtar.h"

/* Put the node files in `out`, as a tar whose names are relative to "/".  It
 * stays empty if the settings ask for none.  A file that cannot be saved is
 * only a warning in `m`, so that the snapshot is still taken. */
int node_backup_collect(const struct settings *s, struct memtar *out,
                        struct manifest *m, struct err *e) MUST_USE;
/* Return 1 if the snapshot `name` must not be copied to a destination, because
 * it has node files and is not encrypted; otherwise 0, or -1 on error. */
int node_backup_is_withheld(const struct settings *s, struct store *store,
                            const char *name, struct err *e) MUST_USE;

#endif
