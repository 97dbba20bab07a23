/* dir_iter.c - a readdir() wrapper that reports read errors. */
#include "util/files/dir_iter.h"

#include <dirent.h>

int dir_iter_open(struct dir_iter *l, int dir, struct err *e)
{
	int fd = openat(dir, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	*l = (struct dir_iter){ .names = fd < 0 ? NULL : fdopendir(fd) };
	if (l->names != NULL)
		return 0;
	(void)err_sys(e, "cannot read a directory");
	if (fd >= 0)
		(void)close(fd);
	return -1;
}

const char *dir_iter_next(struct dir_iter *l)
{
	const struct dirent *n;

	do {
		errno = 0;
		n = readdir(l->names);
	} while (n != NULL && (strcmp(n->d_name, ".") == 0 ||
	                       strcmp(n->d_name, "..") == 0));
	if (n == NULL)
		l->error = errno;
	return n == NULL ? NULL : n->d_name;
}

int dir_iter_close(struct dir_iter *l, int rc, struct err *e)
{
	(void)closedir(l->names);
	errno = l->error;
	return rc < 0 || l->error == 0 ? rc
	       : err_sys(e, "cannot read all entries of a directory");
}
