/* dir_walk.h - recursive directory traversal that by default does not follow
 * symbolic links or enter other file systems. */
#pragma once

#include "util/base/err.h"

struct dir_walk_entry {
	const char *path;
	const struct stat *st;
	bool directory;                 /* visited after its contents */
	bool top;                       /* the root of the traversal */
};

typedef int (*dir_walk_fn)(const struct dir_walk_entry *t, void *arg,
                           struct err *e);

/* Call `visit` for each entry until it returns non-zero. A missing directory is
 * treated as empty. */
int dir_walk(const char *directory, dir_walk_fn visit, void *arg,
             struct err *e) MUST_USE;
/* The same, but enter other file systems, and follow `directory` itself if it
 * is a symbolic link. */
int dir_walk_all(const char *directory, dir_walk_fn visit, void *arg,
                 struct err *e) MUST_USE;
