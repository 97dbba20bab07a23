/* data_dir_layout.h - create and atomically publish the files of a member.
 *
 *	<data-dir>/member/snap/db
 *	<data-dir>/member/snap/<term>-<index>.snap
 *	<data-dir>/member/wal/<sequence>-<index>.wal     or in a --wal-dir
 *
 * A separate WAL directory means that two directories must be published.  The
 * data directory comes first, with the database under a name that etcd ignores.
 * The WAL directory follows, and the database is renamed last.  etcd cannot
 * start from any intermediate state, because it rejects a WAL and a Raft
 * snapshot without a database.  The next run cleans up after a killed one. */
#pragma once

#include "db/raft/initial_cluster.h"
#include "util/files/atomic_dir.h"

struct data_dir_layout {
	struct atomic_dir data, wal;
	bool apart;                     /* the WAL has its own directory */
	int member, snap, wal_dir;      /* directories */
	int db, wal_fd, snap_fd;        /* files */
	bool has_owner;
	uid_t uid;
	gid_t gid;
};
#define DATA_DIR_LAYOUT_INIT { \
	.data = ATOMIC_DIR_INIT, .wal = ATOMIC_DIR_INIT, \
	.member = -1, .snap = -1, .wal_dir = -1, .db = -1, .wal_fd = -1, \
	.snap_fd = -1 }

/* Create the temporary directories; `wal_dir` may be NULL. Set has_owner, uid
 * and gid first. On success, l->db is an empty file that is open for writing.
 * Call data_dir_layout_close() afterwards. */
int data_dir_layout_open(struct data_dir_layout *l, const char *data_dir,
                         const char *wal_dir, struct err *e) MUST_USE;
/* Write and sync the WAL and Raft snapshot of member `self`, then verify
 * them. */
int data_dir_layout_write_raft(struct data_dir_layout *l,
                               const struct initial_cluster *m,
                               const struct initial_cluster_one *self,
                               struct err *e) MUST_USE;
/* Sync the directories and rename them into place. l->db must already be
 * synced. */
int data_dir_layout_publish(struct data_dir_layout *l, struct err *e) MUST_USE;
void data_dir_layout_close(struct data_dir_layout *l);
