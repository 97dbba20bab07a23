/* status_destination.h - `lifeboat status --destination`. */
#ifndef SNAPSHOTD_STATUS_DESTINATION_H
#define SNAPSHOTD_STATUS_DESTINATION_H

#include "snapshotd/conf/settings.h"

/* Read and report the backups in s->dest.  Returns the exit code. */
int status_destination_run(const struct settings *s);

#endif
