/* lock.c - lock files that record their holder. */
#include "util/files/lock.h"

#include <sys/file.h>

#include "util/base/clock.h"
#include "util/files/fd.h"
#include "util/files/fs_compat.h"

enum { TEXT = 64 };                     /* "<pid> <time>\n" */

/* Parse the holder's PID and start time. The file may contain garbage. */
static bool read_holder(int fd, long *pid, char since[CLOCK_TEXT])
{
	char text[TEXT], *end, *line;
	ssize_t n = pread(fd, text, sizeof(text) - 1, 0);
	int64_t ns;
	struct err ignored;

	if (n <= 0)
		return false;
	text[n] = '\0';
	errno = 0;
	*pid = strtol(text, &end, 10);
	line = strchr(text, '\n');
	if (errno != 0 || *pid <= 0 || *pid > INT_MAX || *end != ' ' ||
	    line == NULL)
		return false;
	*line = '\0';
	if (clock_parse(end + 1, &ns, &ignored) < 0)
		return false;
	clock_format_local(ns, since);
	return true;
}

static int report_busy(int fd, const char *dir, struct err *e)
{
	char since[CLOCK_TEXT];
	long pid;

	/* The holder may not have written its PID yet. */
	if (!read_holder(fd, &pid, since))
		return err_set(e, ERR_BUSY, "'%s' is in use by another process",
		               dir);
	/* Lifeboat can only have PID 1 inside a container. */
	return err_set(e, ERR_BUSY, "'%s' is in use by process %ld%s since %s",
	               dir, pid, pid == 1 ? " of a container" : "", since);
}

/* Record the holder, for error messages only. Errors are ignored, because a
 * full disk must not stop the run that would free space. */
static void write_holder(int fd)
{
	char text[TEXT], now[CLOCK_TEXT];
	int len;

	clock_format_utc(clock_wall_ns(), now);
	len = snprintf(text, sizeof(text), "%ld %s\n", (long)getpid(), now);
	/* Truncate first, so that a concurrent reader never sees the previous
	 * holder. The file has no other content. */
	if (ftruncate(fd, 0) == 0 && pwrite(fd, text, (size_t)len, 0) != len)
		(void)!ftruncate(fd, 0);
}

/* Lock the fallback directory. Returns 0, or -1 with errno set. */
static int hold_dir(const char *dir, const char *name, int *out)
{
	char path[PATH_MAX];
	int n = snprintf(path, sizeof(path), "%s/.%s.host.lock", dir, name);

	if (n < 0 || (size_t)n >= sizeof(path)) {
		errno = ENAMETOOLONG;
		return -1;
	}
	if (mkdir(path, 0700) < 0 && errno != EEXIST)
		return -1;
	*out = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	return *out < 0 ? -1 : flock(*out, LOCK_EX | LOCK_NB);
}

static int hold(struct lock *l, const char *dir, const char *name)
{
	if (flock(l->fd, LOCK_EX | LOCK_NB) == 0)
		return 0;
	if (errno == ENOLCK || fs_compat_unsupported(errno))
		return hold_dir(dir, name, &l->directory);
	if (errno == EACCES)            /* CIFS reports a held lock this way */
		errno = EWOULDBLOCK;
	return -1;
}

int lock_take(struct lock *l, const char *dir, const char *name, struct err *e)
{
	struct lock got = LOCK_INIT;
	char path[PATH_MAX];
	struct stat st;
	int n, rc = -1;

	n = snprintf(path, sizeof(path), "%s/.%s.lock", dir, name);
	if (n < 0 || (size_t)n >= sizeof(path))
		return err_set(e, ERR_USAGE, "the path '%.200s...' is too long",
		               dir);
	/* O_NONBLOCK prevents a hang if the path is a FIFO. */
	got.fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW |
	              O_NONBLOCK, 0600);
	if (got.fd < 0)
		return err_sys(e, "cannot open '%s'", path);
	if (fstat(got.fd, &st) < 0)
		(void)err_sys(e, "cannot read '%s'", path);
	else if (!S_ISREG(st.st_mode))
		(void)err_set(e, ERR_REFUSED, "'%s' is not a regular file",
		              path);
	else if (hold(&got, dir, name) == 0)
		rc = 0;
	else if (errno == EWOULDBLOCK)
		(void)report_busy(got.fd, dir, e);
	else
		(void)err_sys(e, "cannot lock '%s'", path);
	if (rc < 0) {
		lock_forget(&got);
		return -1;
	}
	write_holder(got.fd);
	*l = got;
	return 0;
}

int lock_wait(struct lock *l, const char *dir, const char *name,
              enum wait_limit limit, const volatile sig_atomic_t *stop,
              struct err *e)
{
	struct wait w = wait_begin(limit);

	while (lock_take(l, dir, name, e) < 0)
		if (e->kind != ERR_BUSY || (stop != NULL && *stop != 0) ||
		    !wait_more_after(&w, e))
			return -1;
	return 0;
}

bool lock_is_held(const char *path)
{
	AUTO_FD int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	return fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) < 0 &&
	       errno == EWOULDBLOCK;
}

void lock_drop(struct lock *l)
{
	/* close() alone would not unlock while a child has inherited the
	 * descriptor. */
	if (l->directory >= 0)
		(void)flock(l->directory, LOCK_UN);
	else if (l->fd >= 0)
		(void)flock(l->fd, LOCK_UN);
	lock_forget(l);
}

void lock_forget(struct lock *l)
{
	fd_close(&l->directory);
	fd_close(&l->fd);
}
