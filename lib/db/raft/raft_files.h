/* raft_files.h - the WAL segments or Raft snapshots in a directory.
 *
 * etcd names both by two hexadecimal numbers, as in
 * "0000000000000002-00000000000003e9.wal". */
#pragma once

#include "util/base/err.h"

struct raft_file {
	uint64_t sequence;              /* WAL sequence, or snapshot term */
	/* Raft index of a segment's first entry, or of the snapshot. */
	uint64_t index;
};

/* List the files with that suffix, oldest first; the caller frees *out.  A
 * directory that does not exist has none. */
int raft_files_list(const char *dir, const char *suffix, struct raft_file **out,
                    size_t *out_count, struct err *e) MUST_USE;
/* Return whether `dir` is a directory with WAL segments.  An error gives false;
 * it is reported when the path is read. */
bool raft_files_has_wal(const char *dir);
/* Open a listed file and pass it to `take`, whose errors get the path. */
int raft_files_read(const char *dir, const struct raft_file *file,
                    const char *suffix,
                    int (*take)(void *arg, int fd, struct err *e), void *arg,
                    struct err *e) MUST_USE;
/* Format the path of a listed file. */
int raft_files_path(const char *dir, const struct raft_file *file,
                    const char *suffix, char out[PATH_MAX], struct err *e)
	MUST_USE;
