/* node_report.h - whose node files a snapshot has, for `info` and `extract`. */
#pragma once

#include "backup/source/backup_ref.h"

/* Fill in what the manifest of an older or repacked snapshot does not say, from
 * its node-files.tar, which may be empty. */
int node_report_complete(struct catalog_node *n, const struct buf *tar,
                         struct err *e) MUST_USE;
/* Find the newest intact snapshot with the files of `node`, a name or address,
 * in the cluster that "latest" belongs to.  The user is told of the choice. */
int node_report_newest(struct backup_set *set, const char *node,
                       struct snapshot_file *out, struct err *e) MUST_USE;
