/* status_chart.h - the recovery windows on the status page: one lane for the
 * snapshot directory and for each destination, on one time axis. */
#ifndef SNAPSHOTD_STATUS_CHART_H
#define SNAPSHOTD_STATUS_CHART_H

#include "snapshotd/monitor/metrics.h"

/* The CSS of the chart, which uses the colours of the page. */
extern const char status_chart_style[];

void status_chart_print(const struct metrics *m, struct buf *b);

#endif
