/* host.h - work as if on the host itself: with its files, its mounts and its
 * programs.  Our container has to see the host's processes. */
#ifndef ONHOST_HOST_H
#define ONHOST_HOST_H

#include <limits.h>

#include "base/buf.h"

/* From now on our own files are out of reach. */
int host_enter(struct err *e) MUST_USE;

/* Find a program as root would; false when there is none. */
_Bool host_find(const char *name, char out[PATH_MAX]);
/* Run a program to its end.  What it prints goes to `said`, unless that is
 * NULL; a failure has its last words. */
int host_call(const char *const *argv, struct buf *said,
              struct err *e) MUST_USE;
_Bool host_has(const char *path);
/* Make a folder, and those above it. */
int host_make_folder(const char *path, struct err *e) MUST_USE;
/* Give a file another name, or with `to` NULL remove it, so that it stays so
 * when the power fails; fine when there is none. */
int host_move(const char *from, const char *to, struct err *e) MUST_USE;

/* argv: a program of the host and its arguments, which takes our place. */
int host_run(int argc, char **argv, struct err *e) MUST_USE;

#endif
