/* tempfile.c - unnamed temporary files, with a fallback for O_TMPFILE. */
#include "util/files/tempfile.h"

#include <sys/mman.h>
#include <sys/random.h>

#include "util/base/env.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/files/fs_compat.h"

const char *tempfile_dir(void)
{
	const char *dir = env_get("TMPDIR");

	return dir == NULL ? TEMPFILE_DEFAULT : dir;
}

static int open_named(struct tempfile *t, const char *dir, struct err *e)
{
	uint64_t random;

	if (getrandom(&random, sizeof(random), 0) != sizeof(random))
		return err_sys(e, "cannot get random bytes");
	(void)snprintf(t->name, sizeof(t->name), ".temporary-%016" PRIx64
	               ".part", random);
	t->dir = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (t->dir >= 0)
		t->fd = openat(t->dir, t->name, O_RDWR | O_CREAT | O_EXCL |
		               O_NOFOLLOW | O_CLOEXEC, 0600);
	if (t->fd < 0)
		return err_sys(e, "cannot create a temporary file in '%s'",
		               dir);
	/* O_EXCL ensures that the file is our own. */
	if (unlinkat(t->dir, t->name, 0) == 0)
		fd_close(&t->dir);
	return 0;
}

int tempfile_open(struct tempfile *t, const char *dir, struct err *e)
{
	*t = (struct tempfile)TEMPFILE_INIT;
	if (dir == NULL) {
		t->fd = memfd_create("temporary", MFD_CLOEXEC);
		return t->fd >= 0 ? 0
		       : err_sys(e, "cannot create an in-memory file");
	}
	t->fd = open(dir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	if (t->fd >= 0)
		return 0;
	/* Kernels without O_TMPFILE try to open the directory for writing. */
	if (fs_compat_unsupported(errno) || errno == EISDIR)
		return open_named(t, dir, e);
	return err_sys(e, "cannot create a temporary file in '%s'", dir);
}

int tempfile_write(const struct tempfile *t, uint64_t at, const void *data,
                   size_t len, struct err *e)
{
	return file_write_at(t->fd, data, len, at) == 0 ? 0
	       : err_sys(e, "cannot write a temporary file");
}

int tempfile_read(const struct tempfile *t, uint64_t at, void *data,
                  size_t len, struct err *e)
{
	ssize_t n = file_read_at(t->fd, data, len, at);

	if (n < 0)
		return err_sys(e, "cannot read a temporary file");
	return (size_t)n == len ? 0
	       : err_set(e, ERR_SYS, "a temporary file was truncated");
}

void tempfile_close(struct tempfile *t)
{
	const bool is_named = t->fd >= 0 && t->dir >= 0;

	fd_close(&t->fd);
	if (is_named)
		(void)unlinkat(t->dir, t->name, 0);
	fd_close(&t->dir);
	*t = (struct tempfile)TEMPFILE_INIT;
}

int tempfile_keep(struct tempfile *t, int rc, int *out_fd, struct err *e)
{
	int fd = rc < 0 ? -1 : fcntl(t->fd, F_DUPFD_CLOEXEC, 0);

	if (rc == 0 && fd < 0)
		rc = err_sys(e, "cannot keep a temporary file");
	if (rc == 0)
		*out_fd = fd;
	tempfile_close(t);
	return rc;
}
