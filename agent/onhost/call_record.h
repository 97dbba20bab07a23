/* call_record.h - the registry of the programs that `serve` is running.
 *
 * A call has a record, which is a file that its processes keep locked, and a
 * scratch directory of the same name.  Its processes form a process group. */
#pragma once

#include "util/base/err.h"

struct call_record {
	int fd;                         /* child processes inherit it */
	char scratch_parent[80];        /* set by the caller */
	char path[96], scratch[176];    /* scratch is "" if the disk is full */
};
#define CALL_RECORD_INIT { .fd = -1 }

/* Register this process and make it the leader of a process group.  Call
 * call_record_close() even on failure. */
int call_record_open(struct call_record *r, const char *run_id,
                     bool exclusive, struct err *e) MUST_USE;
void call_record_close(struct call_record *r);

/* Create `path` and lock it until *out_fd is closed.  If `wait` is false and
 * the file is locked, fail with ERR_BUSY. */
int call_record_lock(const char *path, bool wait, int *out_fd,
                     struct err *e) MUST_USE;
/* Kill the exclusive calls of all other runs, and wait until they are gone. */
int call_record_kill_others(const char *run_id, struct err *e) MUST_USE;
/* Remove the records, leases and scratch directories that are not in use. */
int call_record_sweep(struct err *e) MUST_USE;
