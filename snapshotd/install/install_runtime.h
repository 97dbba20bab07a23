/* install_runtime.h - a private copy of a dynamically linked lifeboat, with its
 * loader and libraries, for a host that may lack them.
 *
 * Each build has its own directory below PREFIX/lib, so an upgrade changes no
 * file that a running daemon uses.  The script PREFIX/bin/lifeboat selects one.
 * `command` is always the path of that script. */
#ifndef SNAPSHOTD_INSTALL_RUNTIME_H
#define SNAPSHOTD_INSTALL_RUNTIME_H

#include "snapshotd/install/install_plan.h"
#include "util/base/loader.h"

/* Plan a copy of the running program, and append the script to `script`. */
int install_runtime_plan(struct install_plan *p, const struct loader *l,
                         const char *command, struct buf *script,
                         struct err *e) MUST_USE;
/* Is the file such a script? */
_Bool install_runtime_is_script(const char *command);
/* Is `path` part of a copy that `command` no longer starts? */
_Bool install_runtime_is_unused(const char *command, const char *path);
/* Remove those copies.  The service must not be running one of them. */
int install_runtime_prune(const char *command, struct err *e) MUST_USE;

#endif
