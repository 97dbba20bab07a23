/* status_chart.h - the recovery windows on the status page: one lane for the
 * snapshot directory and for each destination, on one time axis. */
#pragma once

#include "snapshotd/monitor/metrics.h"

/* The CSS of the chart, which uses the colours of the page. */
extern const char status_chart_style[];

void status_chart_print(const struct metrics *m, struct buf *b);
