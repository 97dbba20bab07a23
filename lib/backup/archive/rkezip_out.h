/* rkezip_out.h - write a snapshot in RKE's format, so that RKE can restore it.
 *
 * `<name>.zip` contains `/backup/<name>` (the database) and
 * `/etc/kubernetes/<name>.rkestate` (the cluster state), deflated and with
 * leading slashes. RKE derives both paths from the file name, so the file must
 * never be renamed. The last entry is `manifest.json`, which RKE ignores and
 * which marks the zip as Lifeboat's. The format cannot store cluster.yml. */
#pragma once

#include "backup/archive/snapshot_writer.h"

#define RKEZIP_OUT_SUFFIX ".zip"
#define RKEZIP_OUT_DATABASE "/backup/"
#define RKEZIP_OUT_STATE "/etc/kubernetes/"
#define RKEZIP_OUT_STATE_SUFFIX ".rkestate"

/* Create a writer for the open temporary file `st`. `name` has no suffix. */
int rkezip_out_new(struct snapshot_writer **out, struct atomic_file *st,
                   const char *name, struct err *e) MUST_USE;
