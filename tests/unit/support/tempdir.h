/* tempdir.h - a temporary directory for the files of a test program. */
#pragma once

#include <stdio.h>
#include <stdlib.h>

#include "tempname.h"

static char tempdir[64];

/* These two functions are cmocka fixtures. */
static inline int tempdir_make(void **)
{
	tempname(tempdir, sizeof(tempdir), "unit");
	return mkdtemp(tempdir) == NULL ? -1 : 0;
}

static inline int tempdir_remove(void **)
{
	char cmd[128];

	(void)snprintf(cmd, sizeof(cmd), "rm -rf %s", tempdir);
	return system(cmd);
}

/* The result is valid until the next call. */
static inline const char *tempdir_path(const char *name)
{
	static char out[128];

	(void)snprintf(out, sizeof(out), "%s/%s", tempdir, name);
	return out;
}
