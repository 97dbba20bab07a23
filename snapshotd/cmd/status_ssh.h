/* status_ssh.h - `lifeboat status --ssh`. */
#ifndef SNAPSHOTD_STATUS_SSH_H
#define SNAPSHOTD_STATUS_SSH_H

#include "snapshotd/conf/settings.h"

/* Ask the daemon on each host, and report.  Returns the exit code. */
int status_ssh_run(const struct backup_flags *hosts, bool json);

#endif
