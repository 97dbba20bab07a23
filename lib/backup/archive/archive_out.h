/* archive_out.h - write a Lifeboat archive, <name>.tar.zst.
 *
 * The archive is one tar stream split into zstd frames: the database;
 * cluster.yml and cluster.state, if present; and manifest.json with the
 * end-of-archive marker. The index (archive_index.h) follows. Stock `tar --zstd
 * -xf` and `zstd -t` can read it. Entries must be written in this order. The
 * manifest is last because its values are known only at the end of the
 * stream. */
#pragma once

#include "backup/archive/snapshot_writer.h"

#define ARCHIVE_OUT_SUFFIX ".tar.zst"

/* Create a writer for the open temporary file `st`. See zstd_stream.h for
 * `level`; `workers` is 0 or 1. */
int archive_out_new(struct snapshot_writer **out, struct atomic_file *st,
                    int level, unsigned workers, struct err *e) MUST_USE;
