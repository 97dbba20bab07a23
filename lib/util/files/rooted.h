/* rooted.h - paths of a host whose file system is mounted below a prefix. */
#pragma once

#include "util/base/macro.h"

/* Write the path at which this process finds the host's absolute `path`.
 * Symbolic links are resolved as the host would resolve them, so an absolute
 * target stays below `root`.  If `root` is "" or "/", the result is `path`
 * itself.  After a link loop or an overlong path, the result is "", which
 * cannot be opened. */
void rooted_path(const char *root, const char *path, char out[PATH_MAX]);
