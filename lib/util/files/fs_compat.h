/* fs_compat.h - file operations that also work on network file systems.
 *
 * NFS, CIFS and FUSE usually lack rename flags, unnamed files and
 * preallocation. Some also lack hard links, or fail a directory sync with
 * EINVAL. Each function documents its fallback and the guarantees that
 * remain. */
#pragma once

#include "util/base/err.h"

/* Return whether the errno value `error` means "operation not supported". */
bool fs_compat_unsupported(int error);

/* Sync the directory `dir`. `of` names one of its entries, for the error
 * message. Succeeds if the file system cannot sync directories, since there is
 * no alternative. */
int fs_compat_sync_dir(int dir, const char *of, struct err *e) MUST_USE;

/* Set the mode of `fd`, a file or directory that we own. On file systems
 * without modes this succeeds, and the mode from creation remains. */
int fs_compat_set_mode(int fd, mode_t mode, const char *of, struct err *e)
	MUST_USE;

/* Rename `from` to `to` atomically. Fails with ERR_REFUSED if `to` exists.
 *
 * Without RENAME_NOREPLACE, a hard link gives the same guarantee, but a crash
 * may leave both names. Without hard links, the name is first reserved with an
 * empty file. A crash may leave that file behind, so an empty target is
 * replaced. A directory can only replace an empty directory. */
int fs_compat_rename_new(int from_dir, const char *from, int to_dir,
                         const char *to, struct err *e) MUST_USE;
