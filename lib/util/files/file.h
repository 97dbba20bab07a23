/* file.h - reading whole files, and positional reads and writes. */
#pragma once

#include "util/base/buf.h"

/* Open `path` for reading, without blocking on a pipe or device. Fails with
 * ERR_MISSING if it does not exist. */
int file_open(const char *path, int *out_fd, struct err *e) MUST_USE;
/* Append the contents of a regular file, up to text->max bytes. Never blocks on
 * a pipe or device. Fails with ERR_MISSING if the file does not exist. */
int file_read(const char *path, struct buf *text, struct err *e) MUST_USE;
/* Like file_read(), but strip trailing newlines, and fail if group or others
 * have access.  A file of root may be readable by a group of this process. */
int file_read_secret(const char *path, struct buf *text,
                     struct err *e) MUST_USE;
/* Is the file readable, with exactly this content of at most BUF_MAX_TEXT
 * bytes? */
bool file_has_text(const char *path, const struct buf *text);
/* Read `len` bytes at offset `at`, or fewer at the end of the file. Returns -1
 * and sets errno on failure. */
ssize_t file_read_at(int fd, void *out, size_t len, uint64_t at) MUST_USE;
/* Write `len` bytes at offset `at`. Returns -1 and sets errno on failure. */
int file_write_at(int fd, const void *data, size_t len, uint64_t at) MUST_USE;
/* Is `path` known not to exist?  If the check itself fails, the file counts as
 * present, so that opening it reports the cause. */
bool file_is_absent(const char *path);
/* Do both paths lead to one file or directory?  False if either fails. */
bool file_is_same(const char *a, const char *b);
/* Wipe the contents of `b`, then close it. */
void file_wipe(struct buf *b);
