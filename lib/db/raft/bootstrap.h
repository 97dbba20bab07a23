/* bootstrap.h - the WAL and Raft snapshot for a new cluster's data directory.
 *
 * As with `etcdutl snapshot restore`, they describe a cluster that was formed
 * by one configuration change per member, all committed in term 1, and that
 * then took a snapshot. They are identical for all members except for the
 * member ID in the WAL. */
#pragma once

#include "db/raft/initial_cluster.h"

enum { BOOTSTRAP_TERM = 1, BOOTSTRAP_MAX = 1 << 20 };

/* Return the Raft index of the snapshot, which is the number of members. */
uint64_t bootstrap_index(const struct initial_cluster *m);
/* Append the first WAL segment of member `self`. */
int bootstrap_wal(const struct initial_cluster *m,
                  const struct initial_cluster_one *self, struct buf *b,
                  struct err *e) MUST_USE;
/* Append the snapshot file. */
int bootstrap_snap(const struct initial_cluster *m, struct buf *b,
                   struct err *e) MUST_USE;
/* Read both files back, and fail with ERR_CORRUPT unless they match `m`. */
int bootstrap_verify(const struct initial_cluster *m,
                     const struct initial_cluster_one *self, int wal_fd,
                     int snap_fd, struct err *e) MUST_USE;
