/* loader.h - a program that runs with its own copy of the dynamic loader.
 *
 * On a host that lacks Lifeboat's libraries, a script starts it as
 * "LOADER --library-path DIRECTORIES PROGRAM ARGUMENT...".  EXECUTABLE_SELF is
 * then the loader, not the program. */
#pragma once

#include "util/base/strvec.h"

#define LOADER_OPTION "--library-path"

struct loader {
	const char *path, *libraries, *program;         /* point into `text` */
	char text[3 * PATH_MAX];
};

/* Return 1 and fill `out` if this process was started that way, or else 0. */
int loader_find(struct loader *out, struct err *e) MUST_USE;
/* Add the loader's command line that starts the program again with `argv`. */
void loader_command(const struct loader *l, const char *const *argv,
                    struct strvec *out);
/* Add the paths of the loader and of the libraries that it has loaded from its
 * own directories. */
void loader_list(const struct loader *l, struct strvec *out);
