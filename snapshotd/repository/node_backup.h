/* node_backup.h - the node files: what a kubeadm or kubespray node needs, apart
 * from etcd's data, to be rebuilt.  They include the cluster's private keys. */
#pragma once

#include "backup/catalog/catalog.h"
#include "cluster/plan/node_collect.h"
#include "snapshotd/conf/settings.h"

/* Read the host's files, snapshotd.yml and the files that it names.  The
 * daemon's secrets are included only if snapshots are encrypted.  `out` stays
 * empty if the settings ask for no node files; clear it in any case. */
int node_backup_read(const struct settings *s, struct node_collect *out,
                     struct err *e) MUST_USE;
/* Put those files in `out`, and describe them in `m`.  A file that cannot be
 * saved is only recorded there, so that the snapshot is still taken. */
int node_backup_collect(const struct settings *s, struct memtar *out,
                        struct manifest *m, struct err *e) MUST_USE;
/* Return the newest intact snapshot that `node` took, or NULL.  Other nodes may
 * share the directory.  Extra snapshots do not count: few are copied. */
const struct catalog_entry *node_backup_newest(const struct catalog *list,
                                               const char *node);
/* While this node's newest snapshot has the current files, record them if they
 * work (node_working.h).  `*started_ns` avoids repeating that between starts of
 * the components; set it to -1 for new files or a new snapshot. */
int node_backup_confirm(const struct settings *s, int64_t *started_ns,
                        struct err *e) MUST_USE;
/* Return 1 if the snapshot `name` must not be copied to a destination, because
 * it has node files and is not encrypted; otherwise 0, or -1 on error. */
int node_backup_is_withheld(const struct settings *s, struct store *store,
                            const char *name, struct err *e) MUST_USE;
