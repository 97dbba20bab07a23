/* other_cluster.h - find another cluster's backups in a destination. */
#pragma once

#include "backup/catalog/catalog.h"
#include "snapshotd/conf/settings.h"

enum { OTHER_CLUSTER_TEXT = 320 };
/* The daemons of both clusters give this advice, so it must delete nothing. */
#define OTHER_CLUSTER_ADVICE \
	"change the destination's URL to a new, empty prefix on all nodes of " \
	"this cluster, and reload their daemons"

/* Describe a cluster other than that of `one` and return true, if there is
 * one. */
bool other_cluster_find(const struct timelines *t,
                        const struct timelines_one *one,
                        char out[OTHER_CLUSTER_TEXT]);
/* List `store`, and return 1 with a description if it has another cluster.
 * This node's cluster is that of the snapshot directory, or else that with
 * `cluster_id`.  If neither is known, any two clusters are reported. */
int other_cluster_read(const struct settings *s, struct store *store,
                       uint64_t cluster_id, char out[OTHER_CLUSTER_TEXT],
                       struct err *e) MUST_USE;
