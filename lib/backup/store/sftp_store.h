/* sftp_store.h - a store in a directory on an SFTP server.
 *
 * The layout is that of local_store.h: pins are files next to the snapshots,
 * and a file gets its final name only when it is complete. */
#pragma once

#include "backup/store/store.h"
#include "util/net/sftp.h"

struct sftp_store_options {
	struct sftp_options to;
	const char *path;               /* absolute, or relative to $HOME */
};

/* Connect and open the directory; ERR_MISSING if it does not exist. */
int sftp_store_open(struct store **out, const struct sftp_store_options *o,
                    struct err *e) MUST_USE;
