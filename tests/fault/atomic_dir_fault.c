/* atomic_dir_fault.c - a directory is published completely or not at all,
 * whether or not an empty one exists, and also on network file systems. */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "torture.h"
#include "util/files/atomic_dir.h"
#include "util/files/fs_compat.h"
#include "util/files/outfile.h"

#define TEXT "the directory's content"

static int put(int dir, struct err *e)
{
	struct outfile out = OUTFILE_INIT;
	int fd = openat(dir, "f", O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int rc;

	if (fd < 0)
		return err_sys(e, "cannot create 'f'");
	rc = outfile_open(&out, fd, 0, "f", e);
	if (rc == 0)
		rc = outfile_append(&out, TEXT, strlen(TEXT), e);
	if (rc == 0)
		rc = outfile_sync(&out, e);
	outfile_close(&out);
	(void)close(fd);
	return rc;
}

/* As in an etcd data directory, one subdirectory contains everything. */
static int put_deep(int dir, struct err *e)
{
	int rc = -1, sub;

	if (mkdirat(dir, "sub", 0700) < 0)
		return err_sys(e, "cannot create 'sub'");
	sub = openat(dir, "sub", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (sub < 0)
		return err_sys(e, "cannot open 'sub'");
	if (put(sub, e) == 0)
		rc = fs_compat_sync_dir(sub, "f", e);
	(void)close(sub);
	return rc;
}

/* It is not an error if the previous run has already published the
 * directory. */
static int make_with(int (*fill)(int, struct err *), const char *dir,
                     struct err *e)
{
	struct atomic_dir s = ATOMIC_DIR_INIT;
	char path[512];
	int rc;

	(void)snprintf(path, sizeof(path), "%s/d", dir);
	rc = atomic_dir_open(&s, path, e);
	if (rc < 0 && e->kind == ERR_REFUSED)
		rc = 0;
	else if (rc == 0 && (rc = fill(s.dir, e)) == 0)
		rc = atomic_dir_publish(&s, e);
	atomic_dir_close(&s);
	return rc;
}

static int make(const char *dir, struct err *e)
{
	return make_with(put, dir, e);
}

static int make_deep(const char *dir, struct err *e)
{
	return make_with(put_deep, dir, e);
}

static int empty_dir(const char *dir)
{
	char path[512];

	(void)snprintf(path, sizeof(path), "%s/d", dir);
	return mkdir(path, 0750);
}

static const char *check_dir(const char *dir, const struct torture_case *c)
{
	if (torture_holds(dir, "d/f", TEXT) ||
	    torture_holds(dir, "d/sub/f", TEXT))
		return NULL;
	if (!torture_holds(dir, "d/f", NULL) ||
	    !torture_holds(dir, "d/sub/f", NULL))
		return "an incomplete directory has the final name";
	return c->rc == 0 ? "the directory is missing after a success" : NULL;
}

static const char *same_dir(const char *dir, const struct torture_case *c)
{
	char path[512];
	struct stat st;

	(void)snprintf(path, sizeof(path), "%s/d", dir);
	if (stat(path, &st) < 0 || (st.st_mode & 07777) != 0750)
		return "the directory was replaced";
	return check_dir(dir, c);
}

/* These calls may fail while the code checks for leftovers to remove. */
#define MAY_IGNORE "openat open flock malloc"

static const struct torture all[] = {
	{ .name = "atomic_dir", .run = make, .check = check_dir },
	{ .name = "atomic_dir: on a share", .run = make, .check = check_dir,
	  .disk = TORTURE_SHARE },
	{ .name = "atomic_dir: empty directory", .prepare = empty_dir,
	  .run = make, .check = same_dir, .may_ignore = MAY_IGNORE },
	{ .name = "atomic_dir: empty directory on a share",
	  .prepare = empty_dir, .run = make, .check = same_dir,
	  .may_ignore = MAY_IGNORE, .disk = TORTURE_SHARE },
	{ .name = "atomic_dir: empty directory without links",
	  .prepare = empty_dir, .run = make_deep, .check = same_dir,
	  .may_ignore = MAY_IGNORE, .disk = TORTURE_POOR_SHARE },
};

int main(int argc, char **argv)
{
	return torture_main(argc, argv, all, COUNT(all));
}
