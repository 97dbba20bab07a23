/* socket_dir.h - a directory for sockets, which lives as long as this process.
 *
 * It is in $TMPDIR, or in /tmp if that is unset or cannot be part of a socket
 * address for ssh.  A run that was killed leaves its directory behind, and the
 * next one removes it. */
#pragma once

#include "util/base/err.h"

struct socket_dir {
	int fd;                         /* locked while in use */
	char path[72];                  /* leaves room for a socket name */
};
#define SOCKET_DIR_INIT { .fd = -1 }

/* Create a directory with mode 0700. Call socket_dir_close() afterwards. */
int socket_dir_open(struct socket_dir *t, struct err *e) MUST_USE;
/* Remove the directory and its contents. Safe on a SOCKET_DIR_INIT value. */
void socket_dir_close(struct socket_dir *t);
