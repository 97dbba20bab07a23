/* sftp_store.h - a store in a directory on an SFTP server.
 *
 * The layout is that of local_store.h: pins are files next to the snapshots,
 * and a file gets its final name only when it is complete. */
#pragma once

#include "backup/store/store.h"
#include "util/net/sftp.h"

/* Connect and open the directory `path`, which is absolute or relative to
 * $HOME.  Fails with ERR_MISSING if it does not exist. */
int sftp_store_open(struct store **out, const struct sftp_options *to,
                    const char *path, struct err *e) MUST_USE;
