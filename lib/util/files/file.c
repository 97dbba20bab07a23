/* file.c - helpers for reading and writing files. */
#include "util/files/file.h"

#include <sys/statvfs.h>

#include "util/files/fd.h"

enum { CHUNK = 64 << 10 };

static int read_all(int fd, const char *path, struct buf *text, struct err *e)
{
	for (;;) {
		size_t space = text->max - text->len;
		size_t want = space < CHUNK ? space : CHUNK;
		char *p = buf_reserve(text, want);
		char one;
		ssize_t n;

		if (p == NULL)
			return buf_check(text, e);
		n = space > 0 ? read(fd, p, want) : read(fd, &one, 1);
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return err_sys(e, "cannot read '%s'", path);
		if (n == 0)
			return 0;
		if (space == 0)
			return err_set(e, ERR_REFUSED, "'%s' is larger than "
			               "%zu bytes", path, text->max);
		text->len += (size_t)n;
		text->data[text->len] = '\0';
	}
}

int file_open(const char *path, int *out_fd, struct err *e)
{
	/* O_NONBLOCK prevents a hang if the path is a FIFO. */
	*out_fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	if (*out_fd >= 0)
		return 0;
	(void)err_sys(e, "cannot open '%s'", path);
	if (e->sys == ENOENT)
		(void)err_reclassify(e, ERR_MISSING);
	return err_about(e, path);
}

/* The caller closes `*out_fd`, even on failure. */
static int open_regular(const char *path, int *out_fd, struct stat *st,
                        struct err *e)
{
	if (file_open(path, out_fd, e) < 0)
		return -1;
	if (fstat(*out_fd, st) < 0)
		return err_sys(e, "cannot read '%s'", path);
	if (!S_ISREG(st->st_mode))
		return err_set(e, ERR_USAGE, "'%s' is not a regular file",
		               path);
	return 0;
}

int file_read(const char *path, struct buf *text, struct err *e)
{
	struct stat st;
	AUTO_FD int fd = -1;

	if (open_regular(path, &fd, &st, e) < 0)
		return -1;
	return read_all(fd, path, text, e);
}

/* With fsGroup, Kubernetes gives a Secret's files to root and the pod's group.
 * Root itself gains nothing from the group root, which has other members. */
static bool is_private(const struct stat *st)
{
	if ((st->st_mode & 077) == 0)
		return true;
	return (st->st_mode & 077) == S_IRGRP && st->st_uid == 0 &&
	       (st->st_gid != 0 || geteuid() != 0) &&
	       (st->st_gid == getegid() || group_member(st->st_gid));
}

int file_read_secret(const char *path, struct buf *text, struct err *e)
{
	struct statvfs fs;
	struct stat st;
	AUTO_FD int fd = -1;

	if (open_regular(path, &fd, &st, e) < 0)
		return -1;
	if (!is_private(&st)) {
		(void)err_set(e, ERR_USAGE, "'%s' is accessible by users other "
		              "than its owner", path);
		if (fstatvfs(fd, &fs) == 0 && (fs.f_flag & ST_RDONLY) != 0)
			return err_hint(e, "mount it with mode 0400; in "
			                "Kubernetes, set the volume's "
			                "defaultMode");
		return err_hint(e, "chmod 600 '%s'", path);
	}
	if (read_all(fd, path, text, e) < 0)
		return -1;
	while (text->len > 0 &&
	       (text->data[text->len - 1] == '\n' ||
	        text->data[text->len - 1] == '\r'))
		text->data[--text->len] = '\0';
	return 0;
}

bool file_has_text(const char *path, const struct buf *text)
{
	AUTO(file_wipe) struct buf own = BUF_INIT(BUF_MAX_TEXT);
	struct err ignored = ERR_INIT;  /* an unreadable file differs */

	return file_read(path, &own, &ignored) == 0 && own.len == text->len &&
	       (own.len == 0 || memcmp(own.data, text->data, own.len) == 0);
}

ssize_t file_read_at(int fd, void *out, size_t len, uint64_t at)
{
	size_t done = 0;

	while (done < len) {
		ssize_t n = pread(fd, (char *)out + done, len - done,
		                  (off_t)(at + done));

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return -1;
		if (n == 0)
			break;
		done += (size_t)n;
	}
	return (ssize_t)done;
}

int file_write_at(int fd, const void *data, size_t len, uint64_t at)
{
	for (const char *p = data; len > 0; ) {
		ssize_t n = pwrite(fd, p, len, (off_t)at);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return -1;
		p += n;
		at += (uint64_t)n;
		len -= (size_t)n;
	}
	return 0;
}

bool file_is_absent(const char *path)
{
	return access(path, F_OK) < 0 && (errno == ENOENT || errno == ENOTDIR);
}

bool file_is_same(const char *a, const char *b)
{
	struct stat x, y;

	return stat(a, &x) == 0 && stat(b, &y) == 0 && x.st_dev == y.st_dev &&
	       x.st_ino == y.st_ino;
}

void file_wipe(struct buf *b)
{
	if (b->data != NULL)
		explicit_bzero(b->data, b->cap);
	buf_close(b);
}
