/* atomic_dir.h - builds a directory and publishes it with a single rename.
 *
 * The directory is built under a lock in a staging directory named
 * ".<name>.lifeboat-part" next to the target. Nothing appears at the target
 * before atomic_dir_publish(). A staging directory left by a killed run is
 * recognised by its name and because it is not locked, and is removed by the
 * next run for the same target.
 *
 * An existing empty target is kept, because it may be a mount point or its
 * owner may have no write access elsewhere. In that case the staging directory
 * is created inside it, and its single entry is renamed into place. */
#pragma once

#include "util/base/err.h"

enum { ATOMIC_DIR_NAME_MAX = 200 };

struct atomic_dir {
	char path[PATH_MAX];            /* the target directory */
	char name[ATOMIC_DIR_NAME_MAX + 1];     /* its last component */
	char part[ATOMIC_DIR_NAME_MAX + 32];    /* staging directory name */
	int parent;                     /* contains the staging directory */
	int dir;                        /* the staging directory; build here */
	bool inside;                    /* the target existed and is `parent` */
	bool published;
	bool reclaiming;               /* in atomic_dir_reclaim() */
};
#define ATOMIC_DIR_INIT { .parent = -1, .dir = -1 }

/* Start building the directory `path`. Its parent must exist, and `path` must
 * be absent or empty (otherwise ERR_REFUSED). Fails with ERR_BUSY if another
 * run is building it. Call atomic_dir_close() afterwards. */
int atomic_dir_open(struct atomic_dir *s, const char *path, struct err *e)
	MUST_USE;
/* Publish the directory. The caller must have synced its files and
 * subdirectories. This syncs the staging directory, renames it, and syncs the
 * parent. */
int atomic_dir_publish(struct atomic_dir *s, struct err *e) MUST_USE;
/* Undo a publication: move the contents of `path` back into a staging
 * directory, which the next atomic_dir_open() removes. `path` itself is kept.
 * Fails with ERR_BUSY if another run is using it. */
int atomic_dir_reclaim(const char *path, struct err *e) MUST_USE;
/* Release `s`, and remove the staging directory unless it was published. */
void atomic_dir_close(struct atomic_dir *s);

/* Remove the contents of `dir`, to a limited depth, without following symbolic
 * links or entering other file systems. */
int atomic_dir_empty(int dir, struct err *e) MUST_USE;
