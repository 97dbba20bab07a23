/* share.c - a preloaded library that makes every file system behave like a
 * limited network share.
 *
 * It supports no rename flags, O_TMPFILE, preallocation, directory sync or file
 * modes, and the first writable mapping of a file fails. */
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static int refuse(int error)
{
	errno = error;
	return -1;
}

static int open_at(int dir, const char *path, int flags, mode_t mode)
{
	if ((flags & O_TMPFILE) == O_TMPFILE)
		return refuse(EOPNOTSUPP);
	return (int)syscall(SYS_openat, dir, path, flags, mode);
}

int open(const char *path, int flags, ...)
{
	mode_t mode = 0;
	va_list ap;

	va_start(ap, flags);
	if ((flags & (O_CREAT | O_TMPFILE)) != 0)
		mode = va_arg(ap, mode_t);
	va_end(ap);
	return open_at(AT_FDCWD, path, flags, mode);
}

int openat(int dir, const char *path, int flags, ...)
{
	mode_t mode = 0;
	va_list ap;

	va_start(ap, flags);
	if ((flags & (O_CREAT | O_TMPFILE)) != 0)
		mode = va_arg(ap, mode_t);
	va_end(ap);
	return open_at(dir, path, flags, mode);
}

int renameat2(int from_dir, const char *from, int to_dir, const char *to,
              unsigned flags)
{
	return flags != 0 ? refuse(EINVAL)
	                  : renameat(from_dir, from, to_dir, to);
}

int fallocate(int, int, off_t, off_t)
{
	return refuse(EOPNOTSUPP);
}

void *mmap(void *at, size_t len, int prot, int flags, int fd, off_t offset)
{
	static int tries;

	if ((flags & MAP_SHARED) != 0 && fd >= 0 && tries++ == 0) {
		errno = ENODEV;
		return MAP_FAILED;
	}
	return (void *)syscall(SYS_mmap, at, len, prot, flags, fd, offset);
}

int fsync(int fd)
{
	struct stat st;

	if (fstat(fd, &st) == 0 && S_ISDIR(st.st_mode))
		return refuse(EINVAL);
	return (int)syscall(SYS_fsync, fd);
}

int fchmod(int, mode_t)
{
	return refuse(EPERM);
}
