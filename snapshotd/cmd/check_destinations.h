/* check_destinations.h - test the access to each destination, and look for
 * another cluster's backups there. */
#ifndef SNAPSHOTD_CHECK_DESTINATIONS_H
#define SNAPSHOTD_CHECK_DESTINATIONS_H

#include "snapshotd/conf/settings.h"
#include "util/base/strvec.h"

struct check_destinations_result {
	int unavailable;                /* they could not be checked */
	int shared;                     /* with another cluster */
};

/* `cluster_id` is that of the running etcd, or 0.  Every failing destination is
 * reported; the last one is returned in `e`. */
int check_destinations_run(const struct settings *s, uint64_t cluster_id,
                           struct strvec *warnings,
                           struct check_destinations_result *out,
                           struct err *e) MUST_USE;

#endif
