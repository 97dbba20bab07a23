/* cmd_remove.c - the "clean" and "uninstall" commands: unmount and delete
 * directories. */
#include "agent/onhost/commands.h"

#include <mntent.h>
#include <sys/mount.h>

#include "agent/system/host_ns.h"
#include "cluster/hosts/host_paths.h"
#include "util/base/str.h"
#include "util/base/strvec.h"
#include "util/files/dir_walk.h"

/* Find the last mount under `directory`, which no other mount can hide; "" if
 * there is none. */
static int last_mount(const char *directory, char out[4096], struct err *e)
{
	FILE *f = setmntent("/proc/self/mounts", "re");
	size_t n = strlen(directory);
	struct mntent one;
	char line[8192];

	out[0] = '\0';
	if (f == NULL)
		return err_sys(e, "cannot read the mount table");
	while (getmntent_r(f, &one, line, sizeof(line)) != NULL)
		if (strncmp(one.mnt_dir, directory, n) == 0 &&
		    one.mnt_dir[n] == '/')
			(void)snprintf(out, 4096, "%s", one.mnt_dir);
	(void)endmntent(f);
	return 0;
}

static int unmount_all(const char *directory, struct err *e)
{
	char path[4096];

	while (last_mount(directory, path, e) == 0) {
		if (path[0] == '\0')
			return 0;
		if (umount2(path, MNT_DETACH | UMOUNT_NOFOLLOW) < 0)
			return err_sys(e, "cannot unmount '%s'", path);
	}
	return -1;
}

#define SPARE "--spare="

enum { SPARED_MAX = 4 };

struct keep {
	bool top;                       /* keep the top directory */
	const char *file;               /* a file to keep, or NULL */
	/* Directories to keep with their contents, and the paths at which the
	 * tree has them. */
	struct stat spared[SPARED_MAX];
	size_t spared_count;
	struct strvec found;
};

/* Return true if `path` is `file` or one of its ancestors. */
static bool leads_to(const char *path, const char *file)
{
	size_t n = strlen(path);

	return file != NULL && strncmp(file, path, n) == 0 &&
	       (file[n] == '/' || file[n] == '\0');
}

/* A link or a bind mount can give a directory another path, so compare the
 * inodes. */
static int find_spared(const struct dir_walk_entry *t, void *arg, struct err *e)
{
	struct keep *keep = arg;

	for (size_t i = 0; i < keep->spared_count; i++)
		if (t->st->st_dev == keep->spared[i].st_dev &&
		    t->st->st_ino == keep->spared[i].st_ino)
			strvec_add(&keep->found, "%s", t->path);
	return strvec_check(&keep->found, e);
}

static int add_spared(struct keep *keep, const char *path, struct err *e)
{
	if (keep->spared_count == SPARED_MAX)
		return err_set(e, ERR_USAGE, "too many directories to keep");
	if (stat(path, &keep->spared[keep->spared_count]) == 0)
		keep->spared_count++;
	else if (errno != ENOENT)
		return err_sys(e, "cannot access '%s'", path);
	return 0;
}

/* The walk follows no links, and the volumes of pods have been unmounted, so
 * this deletes nothing outside the directories that the caller named. */
static int remove_one(const struct dir_walk_entry *t, void *arg, struct err *e)
{
	const struct keep *keep = arg;

	if ((t->top && keep->top) || leads_to(t->path, keep->file))
		return 0;
	for (size_t i = 0; i < keep->found.count; i++)
		if (leads_to(t->path, keep->found.list[i]) ||
		    leads_to(keep->found.list[i], t->path))
			return 0;
	/* A dedicated disk is emptied but stays mounted. */
	if ((t->directory ? rmdir(t->path) : unlink(t->path)) == 0 ||
	    errno == ENOENT || (errno == EBUSY && t->top))
		return 0;
	return err_sys(e, "cannot remove '%s'", t->path);
}

/* Remove a directory. If `name` is a symbolic link, its target is only emptied,
 * so that the link keeps working. */
static int remove_dir(const char *name, struct keep keep, struct err *e)
{
	AUTO_FREE char *path = realpath(name, NULL);
	int rc;

	if (path == NULL)
		return errno == ENOENT ? 0
		       : err_sys(e, "cannot resolve '%s'", name);
	keep.top = strcmp(path, name) != 0;
	if (strchr(path + 1, '/') == NULL)
		rc = err_set(e, ERR_USAGE,
		             "refusing to remove the top-level directory '%s'",
		             path);
	else
		rc = unmount_all(path, e);
	if (rc == 0 && keep.spared_count > 0)
		rc = dir_walk(path, find_spared, &keep, e);
	if (rc == 0)
		rc = dir_walk(path, remove_one, &keep, e);
	strvec_clear(&keep.found);
	return rc;
}

int cmd_remove_run(int argc, char **argv, struct err *e)
{
	struct keep keep = { .file = NULL };
	AUTO_FREE char *file = NULL;
	/* The kubelet's mounts for pods are not visible from our container. */
	int rc = host_ns_enter(e), i = 0;

	if (rc == 0 && argc > 1 && strcmp(argv[0], "--keep") == 0) {
		keep.file = file = realpath(argv[1], NULL);
		if (file == NULL && errno != ENOENT)
			rc = err_sys(e, "cannot resolve '%s'", argv[1]);
		i = 2;
	}
	for (; rc == 0 && i < argc; i++)
		if (str_has_prefix(argv[i], SPARE))
			rc = add_spared(&keep, argv[i] + strlen(SPARE), e);
		else
			rc = remove_dir(argv[i], keep, e);
	return rc;
}

static bool is_own_command(void)
{
	char target[PATH_MAX] = "";

	return readlink(HOST_PATHS_COMMAND, target, sizeof(target) - 1) > 0 &&
	       str_has_prefix(target, HOST_PATHS_CURRENT "/");
}

/* These paths hold only Lifeboat's programs and their working files. */
int cmd_remove_uninstall(int, char **, struct err *e)
{
	const struct keep nothing = { .file = NULL };

	if (host_ns_enter(e) < 0 ||
	    (is_own_command() &&
	     host_ns_remove_tree(HOST_PATHS_COMMAND, e) < 0) ||
	    host_ns_remove_tree(HOST_PATHS_CURRENT, e) < 0 ||
	    remove_dir(HOST_PATHS_SERVICES, nothing, e) < 0 ||
	    remove_dir(HOST_PATHS_SCRATCH, nothing, e) < 0 ||
	    remove_dir(HOST_PATHS_BUNDLES, nothing, e) < 0)
		return -1;
	/* This fails if the directory has other files or is a mount point. */
	(void)rmdir(HOST_PATHS_HOME);
	return 0;
}
