/* archive_source.h - read a remote or encrypted archive in order, without a
 * temporary file. */
#pragma once

#include "backup/archive/snapshot_file.h"

struct archive_source;

/* Is the file in a store from which it can be streamed? Do not use that store
 * until the source is closed or read to its end: a thread may be using it. */
bool archive_source_is_remote(const struct snapshot_file *f);
/* Open `f`, with the arguments and errors of snapshot_file_open(). *out is
 * NULL unless the file is remote or encrypted, and compressed with zstd; use
 * snapshot_file_open() for the others. */
int archive_source_open(struct archive_source **out,
                        const struct snapshot_file *f, const char *identity,
                        struct err *e) MUST_USE;
/* Return the next plaintext, valid until the next call; length 0 at the end.
 * Damage may be detected as late as that. `source` is the archive_source. Any
 * one thread at a time may call this. */
int archive_source_read(void *source, const void **out_data, size_t *out_len,
                        struct err *e) MUST_USE;
/* Free `s`, which may be NULL. */
void archive_source_close(struct archive_source *s);
