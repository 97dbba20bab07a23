/* member_copy.h - a local copy of an etcd member's database and WAL.
 *
 * The files contain Secrets and can be large, so they are anonymous temporary
 * files, which disappear however the process exits.  The directory of a copy
 * has only symbolic links to them.  Nothing is written on the host. */
#pragma once

#include "cluster/hosts/fleet.h"
#include "cluster/plan/etcd_paths.h"
#include "util/base/progress.h"

struct member_copy {
	char path[400];                 /* its directory */
	int *files;                     /* the targets of the links */
	size_t count, capacity;
	uint64_t bytes;                 /* without blocks of zeros */
	uint64_t cluster_id;            /* from the WAL; 0: unknown */
	bool has_data;                  /* a database or a WAL was copied */
};

/* Create the empty directory `parent`/`name` for a zeroed `c`.  The caller
 * removes `parent`, and calls member_copy_close() even on failure. */
int member_copy_open(struct member_copy *c, const char *parent,
                     const char *name, struct err *e) MUST_USE;
/* Add a file under a name in the directory.  This takes over `fd`, even on
 * failure. */
int member_copy_add(struct member_copy *c, const char *name, int fd,
                    struct err *e) MUST_USE;
/* Copy the member's directories to snap/ and wal/, if they exist.  etcd may be
 * running.  After a failure, each of the two is either complete or empty. */
int member_copy_fetch(struct member_copy *c, struct fleet_host *h,
                      const struct etcd_paths *from, struct progress *bar,
                      struct err *e) MUST_USE;
void member_copy_close(struct member_copy *c);

/* Fail with ERR_REFUSED unless the directory for temporary files has room for
 * `bytes` and a reserve.  This machine may itself be a cluster host. */
int member_copy_check_space(uint64_t bytes, struct err *e) MUST_USE;
