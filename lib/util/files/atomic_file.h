/* atomic_file.h - atomic and durable file creation and replacement.
 *
 * Readers of the final name see the old file or the complete new one, even
 * after a power loss. The caller must ensure, with a lock, that each name has
 * only one writer. Before publishing, it may read the data back through `fd`
 * and reject it. */
#pragma once

#include "util/base/buf.h"
#include "util/base/err.h"

enum { ATOMIC_FILE_NAME_MAX = 240 };    /* bytes in a final name */

struct atomic_file {
	int dirfd, fd;
	uint64_t size;                  /* bytes written so far */
	char name[ATOMIC_FILE_NAME_MAX + 1], part[ATOMIC_FILE_NAME_MAX + 8];
};
#define ATOMIC_FILE_INIT { .dirfd = -1, .fd = -1 }

/* Start writing `name` in the existing directory `dir`. `s` must be
 * ATOMIC_FILE_INIT. Call atomic_file_close() afterwards, even on failure. A
 * crash leaves at most one ".<name>.part", which the next run for that name
 * replaces. */
int atomic_file_open(struct atomic_file *s, const char *dir, const char *name,
                     mode_t mode, struct err *e) MUST_USE;
/* Like atomic_file_open(), but use `dirfd` unless it is -1. The path `dir` may
 * lead elsewhere by now, for example after an unmount. */
int atomic_file_open_in(struct atomic_file *s, int dirfd, const char *dir,
                        const char *name, mode_t mode, struct err *e) MUST_USE;
/* Like atomic_file_open(), for a path of the form "dir/name" or "name". */
int atomic_file_open_path(struct atomic_file *s, const char *path, mode_t mode,
                          struct err *e) MUST_USE;
/* Append `len` bytes. After a failure, only atomic_file_close() is allowed. */
int atomic_file_write(struct atomic_file *s, const void *data, size_t len,
                      struct err *e) MUST_USE;
/* Sync the temporary file, so that it can be read back and verified before
 * atomic_file_publish(). */
int atomic_file_sync(struct atomic_file *s, struct err *e) MUST_USE;
/* Make the file durable under its final name. On failure the old file remains.
 * If only the directory sync failed, a crash may leave either file,
 * complete. */
int atomic_file_publish(struct atomic_file *s, struct err *e) MUST_USE;
/* Publish under a different name, for names that depend on the content. Fails
 * with ERR_REFUSED if the name exists, as far as the file system can detect
 * that (see fs_compat_rename_new). */
int atomic_file_publish_as(struct atomic_file *s, const char *name,
                           struct err *e) MUST_USE;
/* Release `s` and remove an unpublished file. Safe on ATOMIC_FILE_INIT. */
void atomic_file_close(struct atomic_file *s);

/* Write `text` to `path` atomically. Fails with ERR_REFUSED if `path` exists
 * and `replace` is false. */
int atomic_file_save(const char *path, const struct buf *text, mode_t mode,
                     bool replace, struct err *e) MUST_USE;
/* Return whether `name` is the temporary file of an interrupted write. */
bool atomic_file_is_leftover(const char *name);
