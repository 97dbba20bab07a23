/* disk_space.h - the space that Lifeboat leaves free on a disk.
 *
 * etcd exits when its disk is full, and the kubelet evicts pods long before.
 * Backups, which can wait, therefore leave a reserve for both.  A restore or a
 * defragmentation, which repairs etcd, leaves only what keeps etcd running. */
#pragma once

#include "util/base/err.h"

enum { DISK_SPACE_TEXT = 200 };

/* The strings are borrowed.  All zeros means that nothing is reserved. */
struct disk_space_rule {
	bool automatic;
	uint64_t bytes;                 /* the reserve, unless `automatic` */
	const char *host_root;          /* NULL: do not look for a kubelet */
	/* Of the local etcd.  If `data_dir` is NULL, "" or not visible, etcd
	 * may be on any local disk. */
	const char *data_dir, *wal_dir;
	uint64_t db_bytes;              /* of etcd's database; 0: unknown */
};

struct disk_space {
	uint64_t free_bytes, total_bytes, reserve_bytes;
	const char *purpose;            /* of the reserve: "for etcd" */
};

/* Measure the file system of `dir`, and apply the rule to it. */
int disk_space_read(const struct disk_space_rule *rule, const char *dir,
                    struct disk_space *out, struct err *e) MUST_USE;
/* Check that writing `bytes` to `dir` leaves the reserve free.  If it does not,
 * the error is ERR_REFUSED, and satisfies disk_space_was_short(). */
int disk_space_check(const struct disk_space_rule *rule, const char *dir,
                     uint64_t bytes, struct err *e) MUST_USE;
bool disk_space_was_short(const struct err *e);
bool disk_space_fits(const struct disk_space *s, uint64_t bytes);
/* Return whether snapshots of this size are refused or soon will be, and if so,
 * describe that in `out`. */
bool disk_space_warns(const struct disk_space *s, uint64_t snapshot_bytes,
                      char out[DISK_SPACE_TEXT]);
/* Return the free space that a repair needs to write a database of this size
 * next to a running etcd. */
uint64_t disk_space_for_repair(uint64_t db_bytes);
