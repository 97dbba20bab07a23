/* status_page.h - the daemon's status as an HTML page, which has no scripts and
 * loads nothing. */
#pragma once

#include "snapshotd/monitor/metrics.h"

void status_page_print(const struct metrics *m, struct buf *b);
