/* temp_dir.h - a private directory that lives as long as this process.
 *
 * The directory is locked while it is in use.  A run that was killed leaves it
 * behind, and the next one with the same parent and prefix removes it. */
#pragma once

#include "util/base/err.h"

/* Create PARENT/PREFIXxxxxxx with mode 0700, and return its descriptor, or -1.
 * `prefix` must be unlikely to match a user's own directory. */
int temp_dir_create(const char *parent, const char *prefix, char *out_path,
                    size_t size, struct err *e) MUST_USE;
/* Remove the directory and its contents, and close `fd`. */
void temp_dir_remove(int fd, const char *path);
