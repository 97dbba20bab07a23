/* atomic_dir.c - builds a directory under a staging name and publishes it. */
#include "util/files/atomic_dir.h"

#include <sys/file.h>

#include "util/files/dir_iter.h"
#include "util/files/fd.h"
#include "util/files/fs_compat.h"

enum { DEPTH = 8 };

/* ---- recursive removal ---- */

static int open_dir(int at, const char *name)
{
	return openat(at, name,
	              O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

static int remove_all(int dir, unsigned depth, dev_t dev, struct err *e);

static int remove_one(int dir, const char *name, unsigned depth, dev_t dev,
                      struct err *e)
{
	struct stat st;
	AUTO_FD int fd = -1;

	if (unlinkat(dir, name, 0) == 0 || errno == ENOENT)
		return 0;
	if (errno != EISDIR && errno != EPERM)
		return err_sys(e, "cannot remove '%s'", name);
	fd = open_dir(dir, name);
	if (fd < 0)
		return err_sys(e, "cannot open directory '%s'", name);
	if (fstat(fd, &st) < 0 || st.st_dev != dev || depth == DEPTH)
		return err_set(e, ERR_REFUSED, "refusing to remove '%s': it "
		               "does not look like a leftover of a restore",
		               name);
	if (remove_all(fd, depth + 1, dev, e) < 0)
		return -1;
	if (unlinkat(dir, name, AT_REMOVEDIR) < 0)
		return err_sys(e, "cannot remove directory '%s'", name);
	return 0;
}

static int remove_all(int dir, unsigned depth, dev_t dev, struct err *e)
{
	struct dir_iter all;
	const char *name;
	int rc = 0;

	if (dir_iter_open(&all, dir, e) < 0)
		return -1;
	while (rc == 0 && (name = dir_iter_next(&all)) != NULL)
		rc = remove_one(dir, name, depth, dev, e);
	return dir_iter_close(&all, rc, e);
}

/* This follows no links and enters no other file system. */
int atomic_dir_empty(int dir, struct err *e)
{
	struct stat st;

	if (fstat(dir, &st) < 0)
		return err_sys(e, "cannot stat a directory");
	return remove_all(dir, 0, st.st_dev, e);
}

/* ---- the final name ---- */

/* Only the staging directory and lost+found may be present. */
static int check_empty(const struct atomic_dir *s, int dir, struct err *e)
{
	struct dir_iter all;
	const char *name;
	int rc = 0;

	if (dir_iter_open(&all, dir, e) < 0)
		return err_wrap(e, "'%s'", s->path);
	while (rc == 0 && (name = dir_iter_next(&all)) != NULL)
		if (!s->inside || (strcmp(name, s->part) != 0 &&
		                   strcmp(name, "lost+found") != 0))
			rc = err_set(e, ERR_REFUSED, "'%s' is not empty",
			             s->path);
	return dir_iter_close(&all, rc, e);
}

/* Resolve symbolic links in the path, once and for all later steps. */
static int resolve(struct atomic_dir *s, const char *path, bool *exists,
                   struct err *e)
{
	char copy[PATH_MAX], parent[PATH_MAX], *slash;
	const char *dir = ".";
	size_t n = strlen(path);

	if (n == 0 || n >= sizeof(copy))
		return err_set(e, ERR_USAGE, "invalid directory name '%.100s'",
		               path);
	*exists = realpath(path, s->path) != NULL;
	if (*exists)
		return 0;
	if (errno != ENOENT)
		return err_sys(e, "cannot access '%s'", path);
	(void)memcpy(copy, path, n + 1);
	while (n > 1 && copy[n - 1] == '/')
		copy[--n] = '\0';
	slash = strrchr(copy, '/');
	if (slash != NULL) {
		*slash = '\0';
		dir = slash == copy ? "/" : copy;
	}
	if (realpath(dir, parent) == NULL) {
		if (errno == ENOENT)
			return err_set(e, ERR_MISSING,
			               "directory '%s' does not exist", copy);
		return err_sys(e, "cannot access the parent directory of '%s'",
		               path);
	}
	if ((size_t)snprintf(s->path, sizeof(s->path), "%s%s%s", parent,
	                     strcmp(parent, "/") == 0 ? "" : "/",
	                     slash == NULL ? copy : slash + 1) >=
	    sizeof(s->path))
		return err_set(e, ERR_USAGE, "path too long: '%.100s'", path);
	return 0;
}

static int busy(const struct atomic_dir *s, struct err *e)
{
	return err_set(e, ERR_BUSY, "another restore to '%s' is running",
	               s->path);
}

static int lock(const struct atomic_dir *s, int dir, struct err *e)
{
	if (flock(dir, LOCK_EX | LOCK_NB) == 0)
		return 0;
	if (errno == EWOULDBLOCK)
		return busy(s, e);
	return err_sys(e, "cannot lock the directory for '%s'", s->path);
}

/* The target directory already exists, so stage inside it. */
static int open_inside(struct atomic_dir *s, struct err *e)
{
	s->inside = true;
	s->parent = open(s->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (s->parent < 0)
		return err_sys(e, "cannot open directory '%s'", s->path);
	if (!s->reclaiming && check_empty(s, s->parent, e) < 0)
		return -1;
	return lock(s, s->parent, e);
}

static int open_parent(struct atomic_dir *s, bool exists, struct err *e)
{
	char parent[PATH_MAX];
	const char *name = strrchr(s->path, '/') + 1;

	if (name[0] == '\0' || strcmp(name, ".") == 0 ||
	    strcmp(name, "..") == 0 || strlen(name) > ATOMIC_DIR_NAME_MAX)
		return err_set(e, ERR_USAGE,
		               "cannot create a directory named '%.100s'",
		               s->path);
	STR_COPY(s->name, name);
	(void)snprintf(s->part, sizeof(s->part), ".%s.lifeboat-part", name);
	if (exists)
		return open_inside(s, e);
	(void)snprintf(parent, sizeof(parent), "%.*s",
	               (int)(name - s->path), s->path);
	s->parent = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (s->parent < 0)
		return err_sys(e, "cannot open directory '%s'", parent);
	return 0;
}

/* ---- the staging directory ---- */

static int lock_part(struct atomic_dir *s, struct err *e)
{
	struct stat opened, named;

	s->dir = open_dir(s->parent, s->part);
	if (s->dir < 0)
		return err_sys(e, "cannot open directory '%s'", s->part);
	if (lock(s, s->dir, e) < 0) {
		fd_close(&s->dir);
		return -1;
	}
	/* Another run may have published or removed it before we locked it. */
	if (fstat(s->dir, &opened) == 0 &&
	    fstatat(s->parent, s->part, &named, AT_SYMLINK_NOFOLLOW) == 0 &&
	    opened.st_ino == named.st_ino && opened.st_dev == named.st_dev)
		return 0;
	fd_close(&s->dir);
	return busy(s, e);
}

/* A run that was killed before the target existed left its staging directory
 * next to the target. Removal is best effort, because it may be in use or
 * inaccessible. */
static void drop_outer_part(const struct atomic_dir *s)
{
	struct atomic_dir outer = *s;
	struct err ignored;

	outer.parent = openat(s->parent, "..",
	                      O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (outer.parent < 0)
		return;
	if (faccessat(outer.parent, outer.part, F_OK, 0) == 0 &&
	    lock_part(&outer, &ignored) == 0) {
		if (atomic_dir_empty(outer.dir, &ignored) == 0)
			(void)unlinkat(outer.parent, outer.part, AT_REMOVEDIR);
		(void)close(outer.dir);
	}
	(void)close(outer.parent);
}

int atomic_dir_open(struct atomic_dir *s, const char *path, struct err *e)
{
	bool exists;

	if (resolve(s, path, &exists, e) < 0 || open_parent(s, exists, e) < 0)
		return -1;
	if (s->inside)
		drop_outer_part(s);
	if (mkdirat(s->parent, s->part, 0700) < 0 && errno != EEXIST)
		return err_sys(e, "cannot create a directory %s '%s'",
		               s->inside ? "in" : "next to", s->path);
	if (lock_part(s, e) < 0)
		return -1;
	/* The lock shows that the run that staged these files has exited. */
	if (atomic_dir_empty(s->dir, e) < 0)
		return err_wrap(e, "cannot clean up an earlier attempt at '%s'",
		                s->path);
	return fs_compat_set_mode(s->dir, 0700, s->part, e);
}

/* Get the name of the single entry in the staging directory. */
static int only_entry(const struct atomic_dir *s, char *out, size_t size,
                      struct err *e)
{
	struct dir_iter all;
	const char *name;
	unsigned n = 0;

	if (dir_iter_open(&all, s->dir, e) < 0)
		return -1;
	while ((name = dir_iter_next(&all)) != NULL)
		if (n++ == 0)
			(void)snprintf(out, size, "%s", name);
	if (dir_iter_close(&all, 0, e) < 0)
		return -1;
	return n == 1 ? 0 : err_set(e, ERR_REFUSED, "only one entry can be "
	                            "published in the existing directory '%s'",
	                            s->path);
}

static int publish_inside(struct atomic_dir *s, struct err *e)
{
	char name[NAME_MAX + 1];

	if (only_entry(s, name, sizeof(name), e) < 0)
		return -1;
	if (fs_compat_rename_new(s->dir, name, s->parent, name, e) < 0)
		return err_wrap(e, "'%s'", s->path);
	s->published = true;
	(void)unlinkat(s->parent, s->part, AT_REMOVEDIR);
	return 0;
}

static int publish_sibling(struct atomic_dir *s, struct err *e)
{
	/* This replaces a directory created meanwhile only if it is empty. */
	if (renameat(s->parent, s->part, s->parent, s->name) < 0) {
		if (errno == ENOTEMPTY || errno == EEXIST)
			return err_set(e, ERR_REFUSED, "'%s' is not empty",
			               s->path);
		return err_sys(e, "cannot publish '%s'", s->path);
	}
	s->published = true;
	return 0;
}

int atomic_dir_publish(struct atomic_dir *s, struct err *e)
{
	if (fs_compat_sync_dir(s->dir, s->part, e) < 0 ||
	    (s->inside ? publish_inside(s, e) : publish_sibling(s, e)) < 0)
		return -1;
	return fs_compat_sync_dir(s->parent, s->path, e);
}

/* Move the contents of the target, `s->parent`, into the staging directory.
 * They are deleted later, so the caller must know that they are from an
 * unfinished restore. */
static int reclaim(struct atomic_dir *s, struct err *e)
{
	struct dir_iter all;
	const char *name;
	int rc = 0;

	if (mkdirat(s->parent, s->part, 0700) < 0 && errno != EEXIST)
		return err_sys(e, "cannot create a directory in '%s'", s->path);
	if (lock_part(s, e) < 0 || atomic_dir_empty(s->dir, e) < 0)
		return -1;
	if (dir_iter_open(&all, s->parent, e) < 0)
		return -1;
	while (rc == 0 && (name = dir_iter_next(&all)) != NULL)
		if (strcmp(name, s->part) != 0 &&
		    strcmp(name, "lost+found") != 0 &&
		    renameat(s->parent, name, s->dir, name) < 0)
			rc = err_sys(e, "cannot move '%s/%s' away", s->path,
			             name);
	return dir_iter_close(&all, rc, e);
}

int atomic_dir_reclaim(const char *path, struct err *e)
{
	AUTO(atomic_dir_close) struct atomic_dir s = ATOMIC_DIR_INIT;
	bool exists;

	s.reclaiming = true;
	/* Keep the staging directory for the next atomic_dir_open() to
	 * remove. */
	s.published = true;
	if (resolve(&s, path, &exists, e) < 0 || open_parent(&s, exists, e) < 0)
		return -1;
	if (!exists)
		return err_set(e, ERR_MISSING, "'%s' does not exist", path);
	return reclaim(&s, e);
}

void atomic_dir_close(struct atomic_dir *s)
{
	struct err ignored;

	/* Nothing has used files that were never published. */
	if (s->dir >= 0 && !s->published &&
	    atomic_dir_empty(s->dir, &ignored) == 0)
		(void)unlinkat(s->parent, s->part, AT_REMOVEDIR);
	fd_close(&s->dir);
	fd_close(&s->parent);
	*s = (struct atomic_dir)ATOMIC_DIR_INIT;
}
