/* memfile.h - passes data, such as a secret, to code that only accepts a file.
 *
 * The file exists only in memory and disappears when this process exits. */
#pragma once

#include "util/base/err.h"

struct memfile {
	int fd;
	char path[48];                  /* also readable by our other
	                                 * processes */
};
#define MEMFILE_INIT { .fd = -1 }

/* Call memfile_close() afterwards, even on failure. */
int memfile_open(struct memfile *m, const char *text, size_t len,
                 struct err *e) MUST_USE;
void memfile_close(struct memfile *m);
