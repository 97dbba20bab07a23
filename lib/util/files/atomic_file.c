/* atomic_file.c - writes a file under a temporary name and renames it. */
#include "util/files/atomic_file.h"

#include "util/base/str.h"
#include "util/files/fd.h"
#include "util/files/fs_compat.h"

/* Start write-back after this many bytes, so that the final fsync is short and
 * dirty pages do not fill the page cache. */
enum { FLUSH_BYTES = 8 << 20 };

int atomic_file_open(struct atomic_file *s, const char *dir, const char *name,
                     mode_t mode, struct err *e)
{
	return atomic_file_open_in(s, -1, dir, name, mode, e);
}

int atomic_file_open_in(struct atomic_file *s, int dirfd, const char *dir,
                        const char *name, mode_t mode, struct err *e)
{
	size_t n = strlen(name);

	if (n > ATOMIC_FILE_NAME_MAX)
		return err_set(e, ERR_USAGE, "file name too long: '%s'", name);
	if (n == 0 || strchr(name, '/') != NULL)
		return err_set(e, ERR_USAGE, "invalid file name '%s'", name);
	STR_COPY(s->name, name);
	(void)snprintf(s->part, sizeof(s->part), ".%s.part", name);
	s->dirfd = dirfd >= 0 ? fcntl(dirfd, F_DUPFD_CLOEXEC, 0)
	                      : open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (s->dirfd < 0)
		return err_sys(e, "cannot open directory '%s'", dir);
	/* The temporary file of a killed run may be a hard link to a file that
	 * it published (see fs_compat_rename_new), so unlink it instead of
	 * overwriting it. */
	(void)unlinkat(s->dirfd, s->part, 0);
	s->fd = openat(s->dirfd, s->part,
	               O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC,
	               mode);
	if (s->fd < 0)
		return err_sys(e, "cannot create '%s/%s'", dir, s->part);
	return 0;
}

int atomic_file_write(struct atomic_file *s, const void *data, size_t len,
                      struct err *e)
{
	uint64_t before = s->size / FLUSH_BYTES;

	for (const char *p = data; len > 0; ) {
		ssize_t n = write(s->fd, p, len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return err_sys(e, "cannot write '%s'", s->name);
		p += n;
		len -= (size_t)n;
		s->size += (uint64_t)n;
	}
	/* This is only a hint. Any error is reported again by fsync. */
	if (s->size / FLUSH_BYTES > before)
		(void)sync_file_range(s->fd, (off_t)(before * FLUSH_BYTES),
		                      FLUSH_BYTES, SYNC_FILE_RANGE_WRITE);
	return 0;
}

int atomic_file_sync(struct atomic_file *s, struct err *e)
{
	if (fsync(s->fd) < 0)
		return err_sys(e, "cannot sync '%s'", s->name);
	return 0;
}

int atomic_file_open_path(struct atomic_file *s, const char *path, mode_t mode,
                          struct err *e)
{
	const char *slash = strrchr(path, '/');
	char dir[4096] = ".";

	if (slash != NULL)
		(void)snprintf(dir, sizeof(dir), "%.*s",
		               (int)(slash == path ? 1 : slash - path), path);
	return atomic_file_open(s, dir, slash == NULL ? path : slash + 1, mode,
	                        e);
}

/* Both publish functions depend on this order for durability: sync the data,
 * rename, then sync the directory. */
int atomic_file_publish(struct atomic_file *s, struct err *e)
{
	if (atomic_file_sync(s, e) < 0)
		return -1;
	/* The old file is replaced only by a complete and synced one. */
	if (renameat(s->dirfd, s->part, s->dirfd, s->name) < 0)
		return err_sys(e, "cannot publish '%s'", s->name);
	s->part[0] = '\0';
	return fs_compat_sync_dir(s->dirfd, s->name, e);
}

int atomic_file_publish_as(struct atomic_file *s, const char *name,
                           struct err *e)
{
	if (strlen(name) > ATOMIC_FILE_NAME_MAX || name[0] == '\0' ||
	    strchr(name, '/') != NULL)
		return err_set(e, ERR_USAGE, "invalid file name '%s'", name);
	if (atomic_file_sync(s, e) < 0 ||
	    fs_compat_rename_new(s->dirfd, s->part, s->dirfd, name, e) < 0)
		return -1;
	s->part[0] = '\0';
	return fs_compat_sync_dir(s->dirfd, name, e);
}

/* Only the temporary file that this writer created is removed. */
void atomic_file_close(struct atomic_file *s)
{
	if (s->fd >= 0 && s->part[0] != '\0')
		(void)unlinkat(s->dirfd, s->part, 0);
	fd_close(&s->fd);
	fd_close(&s->dirfd);
	*s = (struct atomic_file)ATOMIC_FILE_INIT;
}

int atomic_file_save(const char *path, const struct buf *text, mode_t mode,
                     bool replace, struct err *e)
{
	AUTO(atomic_file_close) struct atomic_file s = ATOMIC_FILE_INIT;

	if (atomic_file_open_path(&s, path, mode, e) < 0 ||
	    atomic_file_write(&s, text->data, text->len, e) < 0)
		return -1;
	return replace ? atomic_file_publish(&s, e)
	       : atomic_file_publish_as(&s, s.name, e);
}

bool atomic_file_is_leftover(const char *name)
{
	return name[0] == '.' && str_has_suffix(name + 1, ".part");
}
