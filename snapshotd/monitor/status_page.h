/* status_page.h - the daemon's status as an HTML page, which has no scripts and
 * loads nothing. */
#ifndef SNAPSHOTD_STATUS_PAGE_H
#define SNAPSHOTD_STATUS_PAGE_H

#include "snapshotd/monitor/metrics.h"

void status_page_print(const struct metrics *m, struct buf *b);

#endif
