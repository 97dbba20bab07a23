/* packed_dirs.h - unpack the etcd data directories in a tar or zip archive.
 *
 * Only databases, Raft snapshots and WAL segments are unpacked, to a private
 * directory in $TMPDIR.  Their paths are generated, and no links are created,
 * so an archive cannot write anywhere else. */
#pragma once

#include "util/base/err.h"

enum { PACKED_DIRS_MAX = 64 };

/* The strings belong to the `struct packed_dirs`. */
struct packed_dir {
	char *path;             /* contains "snap" and "wal", or WAL segments */
	char *wal_dir;          /* its separate WAL directory, or NULL */
	char *name;             /* of the directory in the archive */
	bool has_database;      /* "snap/db" exists */
	bool has_wal;
	bool is_wal_dir;
};

struct packed_dirs {
	struct packed_dir list[PACKED_DIRS_MAX];
	size_t count;
	/* The directories are all that the file has to offer.  Otherwise, read
	 * it as a snapshot too. */
	bool is_complete;
	int root_fd;
	char root[PATH_MAX];
};
#define PACKED_DIRS_INIT { .root_fd = -1 }

/* Unpack the directories in the regular file `fd`, which is borrowed.  There
 * are none in a file of another type, or in an archive that is unreadable
 * before its first directory.  Later damage gives ERR_CORRUPT, and a lack of
 * space ERR_SYS.  `identity` is an age identity file, or NULL.  Call
 * packed_dirs_close() even on failure. */
int packed_dirs_open(struct packed_dirs *p, int fd, const char *identity,
                     struct err *e) MUST_USE;
/* Remove the files.  Those that are open or mapped remain readable. */
void packed_dirs_close(struct packed_dirs *p);
