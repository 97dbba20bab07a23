/* temp_dir.c - creates locked temporary directories and removes stale ones. */
#include "util/files/temp_dir.h"

#include <dirent.h>
#include <sys/file.h>

#include "util/base/env.h"
#include "util/files/atomic_dir.h"

#define SOCKETS "lifeboat-sockets."

enum { TRIES = 10 };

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
void temp_dir_remove(int fd, const char *path)
{
	struct err ignored = ERR_INIT;

	(void)!atomic_dir_empty(fd, &ignored);
	(void)rmdir(path);
	(void)close(fd);
}

static void remove_leftovers(const char *parent, const char *prefix)
{
	DIR *d = opendir(parent);
	const struct dirent *de;

	while (d != NULL && (de = readdir(d)) != NULL) {
		char path[PATH_MAX];
		int fd = -1;

		(void)snprintf(path, sizeof(path), "%s/%s", parent, de->d_name);
		if (strncmp(de->d_name, prefix, strlen(prefix)) == 0)
			fd = lock_dir(path);
		if (fd >= 0)
			temp_dir_remove(fd, path);
	}
	if (d != NULL)
		(void)closedir(d);
}

int temp_dir_create(const char *parent, const char *prefix, char *out_path,
                    size_t size, struct err *e)
{
	remove_leftovers(parent, prefix);
	/* A concurrent cleanup may lock the new directory before we do. */
	for (int i = 0; i < TRIES; i++) {
		int fd;

		(void)snprintf(out_path, size, "%s/%sXXXXXX", parent, prefix);
		if (mkdtemp(out_path) == NULL)
			return err_sys(e, "cannot create a temporary directory "
			               "in '%s'", parent);
		fd = lock_dir(out_path);
		if (fd >= 0)
			return fd;
	}
	return err_set(e, ERR_SYS, "cannot lock a temporary directory in '%s'",
	               parent);
}

/* Use $TMPDIR only if it is short enough for a socket address, and has no
 * characters that ssh would interpret, such as ':' and '%'. */
static const char *find_parent(size_t size)
{
	const char *dir = env_get("TMPDIR");

	if (dir == NULL || dir[0] != '/' ||
	    strlen(dir) + sizeof("/" SOCKETS "XXXXXX") > size ||
	    strpbrk(dir, ":%$[]\\\"' \t\n") != NULL)
		return "/tmp";
	return dir;
}

int temp_dir_open(struct temp_dir *t, struct err *e)
{
	t->fd = temp_dir_create(find_parent(sizeof(t->path)), SOCKETS, t->path,
	                        sizeof(t->path), e);
	return t->fd >= 0 ? 0 : -1;
}

void temp_dir_close(struct temp_dir *t)
{
	if (t->fd >= 0)
		temp_dir_remove(t->fd, t->path);
	*t = (struct temp_dir)TEMP_DIR_INIT;
}
