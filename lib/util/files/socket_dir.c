/* socket_dir.c - creates socket directories and removes stale ones. */
#include "util/files/socket_dir.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "util/base/env.h"
#include "util/files/atomic_dir.h"

/* Stale directories are deleted if their name has this prefix, so it must be
 * unlikely to match a user's own directory. */
#define NAME "lifeboat-sockets."
#define TEMPLATE "/" NAME "XXXXXX"

enum { TRIES = 10 };

/* Use $TMPDIR only if it is short enough for a socket address, and has no
 * characters that ssh would interpret, such as ':' and '%'. */
static const char *find_parent(size_t size)
{
	const char *dir = env_get("TMPDIR");

	if (dir == NULL || dir[0] != '/' ||
	    strlen(dir) + sizeof(TEMPLATE) > size ||
	    strpbrk(dir, ":%$[]\\\"' \t\n") != NULL)
		return "/tmp";
	return dir;
}

/* Open and lock a directory that we own. Returns -1 if it is in use. */
static int lock_dir(const char *path)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	struct stat st;

	if (fd < 0)
		return -1;
	/* A link count of 0 means that another process has just removed it. */
	if (flock(fd, LOCK_EX | LOCK_NB) == 0 && fstat(fd, &st) == 0 &&
	    st.st_uid == geteuid() && st.st_nlink > 0)
		return fd;
	(void)close(fd);
	return -1;
}

/* The directory has our prefix and owner, and we hold its lock. */
static void remove_dir(int fd, const char *path)
{
	struct err ignored = ERR_INIT;

	(void)!atomic_dir_empty(fd, &ignored);
	(void)rmdir(path);
	(void)close(fd);
}

static void remove_leftovers(const char *parent)
{
	DIR *d = opendir(parent);
	const struct dirent *de;

	while (d != NULL && (de = readdir(d)) != NULL) {
		char path[PATH_MAX];
		int fd = -1;

		(void)snprintf(path, sizeof(path), "%s/%s", parent, de->d_name);
		if (strncmp(de->d_name, NAME, strlen(NAME)) == 0)
			fd = lock_dir(path);
		if (fd >= 0)
			remove_dir(fd, path);
	}
	if (d != NULL)
		(void)closedir(d);
}

int socket_dir_open(struct socket_dir *t, struct err *e)
{
	const char *parent = find_parent(sizeof(t->path));

	*t = (struct socket_dir)SOCKET_DIR_INIT;
	remove_leftovers(parent);
	/* A concurrent cleanup may lock the new directory before we do. */
	for (int i = 0; i < TRIES && t->fd < 0; i++) {
		(void)snprintf(t->path, sizeof(t->path), "%s" TEMPLATE, parent);
		if (mkdtemp(t->path) == NULL)
			return err_sys(e, "cannot create a temporary directory "
			               "in '%s'", parent);
		t->fd = lock_dir(t->path);
	}
	return t->fd >= 0 ? 0 : err_set(e, ERR_SYS, "cannot lock a temporary "
	                                "directory in '%s'", parent);
}

void socket_dir_close(struct socket_dir *t)
{
	if (t->fd >= 0)
		remove_dir(t->fd, t->path);
	*t = (struct socket_dir)SOCKET_DIR_INIT;
}
