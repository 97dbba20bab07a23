/* fs_compat.c - fallbacks for calls that network file systems lack. */
#include "util/files/fs_compat.h"

struct move {
	int from_dir, to_dir;
	const char *from, *to;
};

bool fs_compat_unsupported(int error)
{
	return error == EINVAL || error == ENOSYS || error == EOPNOTSUPP;
}

int fs_compat_sync_dir(int dir, const char *of, struct err *e)
{
	if (fsync(dir) == 0 || fs_compat_unsupported(errno))
		return 0;
	return err_sys(e, "cannot sync the directory of '%s'", of);
}

int fs_compat_set_mode(int fd, mode_t mode, const char *of, struct err *e)
{
	if (fchmod(fd, mode) == 0 || errno == EPERM ||
	    fs_compat_unsupported(errno))
		return 0;
	return err_sys(e, "cannot set the mode of '%s'", of);
}

static int exists(const struct move *m, struct err *e)
{
	return err_set(e, ERR_REFUSED, "'%s' already exists", m->to);
}

static int failed(const struct move *m, struct err *e)
{
	return err_sys(e, "cannot publish '%s'", m->to);
}

/* A directory can replace only an empty directory. */
static int by_rename(const struct move *m, struct err *e)
{
	if (renameat(m->from_dir, m->from, m->to_dir, m->to) == 0)
		return 0;
	return errno == ENOTEMPTY || errno == EEXIST ? exists(m, e)
	                                             : failed(m, e);
}

/* Return whether the target is an empty file, which is safe to replace. */
static bool is_empty(const struct move *m)
{
	struct stat st;

	return fstatat(m->to_dir, m->to, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
	       S_ISREG(st.st_mode) && st.st_size == 0;
}

static int by_reservation(const struct move *m, struct err *e)
{
	int fd = openat(m->to_dir, m->to, O_WRONLY | O_CREAT | O_EXCL |
	                O_NOFOLLOW | O_CLOEXEC, 0600);

	if (fd < 0 && errno != EEXIST)
		return failed(m, e);
	if (fd < 0 && !is_empty(m))
		return exists(m, e);
	if (fd >= 0)
		(void)close(fd);
	if (renameat(m->from_dir, m->from, m->to_dir, m->to) == 0)
		return 0;
	(void)failed(m, e);
	/* A server may have renamed the file although it reported an error. */
	if (is_empty(m))
		(void)unlinkat(m->to_dir, m->to, 0);
	return -1;
}

/* NFS may create the link, lose the reply, and fail the retry with EEXIST. */
static bool is_linked(const struct move *m)
{
	struct stat a, b;

	return fstatat(m->from_dir, m->from, &a, AT_SYMLINK_NOFOLLOW) == 0 &&
	       fstatat(m->to_dir, m->to, &b, AT_SYMLINK_NOFOLLOW) == 0 &&
	       a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

static int by_link(const struct move *m, struct err *e)
{
	if (linkat(m->from_dir, m->from, m->to_dir, m->to, 0) < 0) {
		if (fs_compat_unsupported(errno) || errno == EPERM ||
		    errno == EMLINK)
			return by_reservation(m, e);
		if (errno != EEXIST)
			return failed(m, e);
		if (!is_linked(m))
			return exists(m, e);
	}
	/* The file now also has its new name. */
	(void)unlinkat(m->from_dir, m->from, 0);
	return 0;
}

int fs_compat_rename_new(int from_dir, const char *from, int to_dir,
                         const char *to, struct err *e)
{
	const struct move m = {
		.from_dir = from_dir, .from = from, .to_dir = to_dir, .to = to,
	};
	struct stat st;

	if (renameat2(from_dir, from, to_dir, to, RENAME_NOREPLACE) == 0)
		return 0;
	if (errno == EEXIST)
		return exists(&m, e);
	if (!fs_compat_unsupported(errno))
		return failed(&m, e);
	if (fstatat(from_dir, from, &st, AT_SYMLINK_NOFOLLOW) < 0)
		return failed(&m, e);
	return S_ISDIR(st.st_mode) ? by_rename(&m, e) : by_link(&m, e);
}
