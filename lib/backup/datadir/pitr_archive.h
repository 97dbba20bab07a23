/* pitr_archive.h - pack a replayed database for sending it to the hosts. */
#pragma once

#include "util/base/buf.h"
#include "util/pack/tar_entry.h"

/* Write an anonymous .tar.zst file with the database `db`, which is borrowed,
 * and the cluster state in `parts`, the entries of the base snapshot by role.
 * It has no manifest, because the snapshot's describes another database. */
int pitr_archive_make(const struct buf parts[TAR_ENTRY_OTHER], int db,
                      int *out_fd, struct err *e) MUST_USE;
