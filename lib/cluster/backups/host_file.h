/* host_file.h - copy a file of a host's snapshot directory to TMPDIR. */
#ifndef BACKUPS_HOST_FILE_H
#define BACKUPS_HOST_FILE_H

#include "cluster/hosts/fleet.h"
#include "util/files/tempfile.h"

struct host_file {
	struct fleet_host *h;
	const char *directory, *name;
	uint64_t size;                  /* for the progress bar */
};

/* Download the file in one agent call, or fail with ERR_MISSING.  A change log
 * that is stored as segments (segments.h) takes two more calls, and has zeros
 * in place of missing segments.  Close `to` even on failure. */
int host_file_fetch(const struct host_file *f, struct tempfile *to,
                    struct err *e) MUST_USE;

#endif
