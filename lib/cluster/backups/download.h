/* download.h - download a file or a directory from a host. */
#pragma once

#include "cluster/hosts/fleet.h"
#include "util/pack/tar_entry.h"

struct download {
	const char *path;               /* on the host */
	/* Set this to download a directory.  It is called before the chunks of
	 * each regular file, whose name starts with that of the directory. */
	int (*begin)(void *arg, const struct tar_entry *file, struct err *e);
	/* Receives each chunk. */
	int (*write)(void *arg, const void *data, size_t len, struct err *e);
	void *arg;
};

/* Download the whole file or directory, or fail with ERR_MISSING. A growing
 * file is read up to its current size. */
int download_run(struct fleet_host *h, const struct download *d,
                 struct err *e) MUST_USE;
