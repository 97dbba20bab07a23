/* tempname.h - a mkdtemp() template for a directory in $TMPDIR or /tmp. */
#pragma once

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static inline void tempname(char *out, size_t size, const char *name)
{
	const char *tmp = getenv("TMPDIR");

	if (tmp == NULL || strlen(tmp) + strlen(name) + 10 > size)
		tmp = "/tmp";
	(void)snprintf(out, size, "%s/%s-XXXXXX", tmp, name);
}
