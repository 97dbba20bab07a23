/* sftp_io.h - reading and writing remote files over SFTP.
 *
 * Requests are pipelined to hide the round-trip time.  After a lost connection,
 * a transfer resumes at the first unanswered request. */
#pragma once

#include "util/net/sftp.h"

/* Read the range between the offsets `from` and `to`, and pass it to `take` in
 * chunks, which may arrive in any order, and more than once. */
int sftp_io_read(struct sftp *s, const char *path, uint64_t from,
                 uint64_t to,
                 int (*take)(void *arg, uint64_t at, const void *data,
                             size_t len, struct err *e),
                 void *arg, struct err *e) MUST_USE;
/* Upload the whole file `fd` to the new remote file `path`, and sync it. */
int sftp_io_write(struct sftp *s, const char *path, int fd,
                  struct err *e) MUST_USE;
/* Write `len` bytes at offset `at` of an existing remote file, and sync it. */
int sftp_io_append(struct sftp *s, const char *path, uint64_t at,
                   const void *data, size_t len, struct err *e) MUST_USE;
