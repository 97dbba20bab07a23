/* status_ssh.h - `lifeboat status --ssh`. */
#pragma once

#include "snapshotd/conf/settings.h"

/* Ask the daemon on each host, and report.  Returns the exit code. */
int status_ssh_run(const struct backup_flags *hosts, bool json);
