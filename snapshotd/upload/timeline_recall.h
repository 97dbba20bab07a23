/* timeline_recall.h - rebuild a node's timeline record from its copies.
 *
 * A job with an empty snapshot directory would otherwise begin a new series of
 * timelines on every run, and a loss of data could only be guessed. */
#pragma once

#include "snapshotd/conf/settings.h"

/* Write the record if the directory has none, every destination is readable,
 * and the newest copy of `node` has the cluster ID of the running etcd.  Fails
 * only if the directory is unusable. */
int timeline_recall_run(const struct settings *s, const char *node,
                        struct err *e) MUST_USE;
