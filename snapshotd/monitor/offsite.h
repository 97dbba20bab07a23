/* offsite.h - sentences about the destinations, for every form of the
 * status. */
#pragma once

#include "snapshotd/monitor/metrics.h"

enum { OFFSITE_TEXT = 480 };

/* Say what the loss of all nodes would cost now.  Returns true if that promises
 * a restore, which it does only for a healthy daemon. */
bool offsite_summary(const struct metrics *m, bool is_healthy,
                     char out[OFFSITE_TEXT]);
/* Describe a destination that is not recoverable, as a predicate. */
const char *offsite_inability(const struct inventory *v);
/* Say what one destination can restore, or only what it has if it fails the
 * health check. */
const char *offsite_describe(const struct metrics_destination *d, int64_t now,
                             bool is_healthy, char out[OFFSITE_TEXT]);
/* Add what needs attention in a destination, whether or not it is healthy. */
void offsite_warnings(const struct metrics_destination *d, int64_t now,
                      struct strvec *out);
/* Format the one of those warnings that is about an inactive node. */
const char *offsite_node_warning(const struct inventory_node *n,
                                 char out[OFFSITE_TEXT]);
