/* status_json.h - the daemon's status as JSON, for /healthz.json. */
#pragma once

#include "snapshotd/monitor/health.h"

/* Append one object; return the HTTP status, 200 or 503. */
unsigned status_json_print(const struct metrics *m, struct buf *b);
/* Add the fields that describe a destination to the current object. */
void status_json_destination(const struct metrics_destination *d,
                             const struct health *h, int64_t now,
                             struct jsonout *o);
