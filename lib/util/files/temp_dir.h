/* temp_dir.h - a private directory that lives as long as this process.
 *
 * The directory is locked while it is in use.  A run that was killed leaves it
 * behind, and the next one with the same parent and prefix removes it. */
#pragma once

#include "util/base/err.h"

/* A directory whose path is short enough for sockets. */
struct temp_dir {
	int fd;                         /* locked while in use */
	char path[72];                  /* leaves room for a socket name */
};
#define TEMP_DIR_INIT { .fd = -1 }

/* Create it in $TMPDIR, or in /tmp if that is unset or cannot be part of a
 * socket address for ssh.  Call temp_dir_close() afterwards. */
int temp_dir_open(struct temp_dir *t, struct err *e) MUST_USE;
/* Remove the directory and its contents. Safe on a TEMP_DIR_INIT value. */
void temp_dir_close(struct temp_dir *t);

/* Create PARENT/PREFIXxxxxxx with mode 0700, and return its descriptor, or -1.
 * `prefix` must be unlikely to match a user's own directory. */
int temp_dir_create(const char *parent, const char *prefix, char *out_path,
                    size_t size, struct err *e) MUST_USE;
/* Remove the directory and its contents, and close `fd`. */
void temp_dir_remove(int fd, const char *path);
