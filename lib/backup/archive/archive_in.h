/* archive_in.h - read a snapshot file of any supported type.
 *
 * The file type (file_type.h) and the entry that holds the database are
 * detected from the content. Supported are Lifeboat archives, other tar or zip
 * files that contain a database, and raw databases, with or without compression
 * and a trailing checksum. Archive entries ("parts") are returned in file order
 * and their data in blocks. Directories, links and devices are skipped.
 *
 * The input is untrusted. Duplicate roles, more than ARCHIVE_IN_PARTS entries
 * and oversized entries give ERR_REFUSED. Damage and truncation give
 * ERR_CORRUPT. A file that is neither an archive nor a database gives ERR_FORM.
 * Nothing is extracted, so entry names are never used as paths. */
#pragma once

#include "backup/archive/file_type.h"
#include "backup/archive/zstd_stream.h"
#include "util/base/buf.h"
#include "util/base/err.h"
#include "util/pack/tar_entry.h"

enum { ARCHIVE_IN_PARTS = 1 << 16 };
/* The maximum database size. The limits for other files are in buf.h. */
#define ARCHIVE_IN_DATABASE_MAX (UINT64_C(128) << 30)

struct archive_in;
struct digest_thread;

/* Return the role for the name of an archive entry, or TAR_ENTRY_OTHER if the
 * content must decide. In a zip, RKE's two absolute names are recognised. */
enum tar_entry_role archive_in_role(const char *name, bool zip);
/* Start reading the regular file `fd`, which is borrowed. On success, call
 * archive_in_close(). */
int archive_in_open(struct archive_in **out, int fd, struct err *e) MUST_USE;
/* Like archive_in_open(), for a zstd stream that `get` returns. `get` is called
 * in another thread. *out is NULL if the content is not a tar archive. */
int archive_in_open_zstd(struct archive_in **out, zstd_stream_get get,
                         void *arg, struct err *e) MUST_USE;
/* Return the file type. For a zip, it is final only after the database entry
 * has been reached. */
enum file_type archive_in_form(const struct archive_in *a);
/* Return the next archive entry, valid until the next call, and skip any unread
 * data. *out is NULL after the last entry, once the end of the file has been
 * verified. */
int archive_in_next(struct archive_in *a, const struct tar_entry **out,
                    struct err *e) MUST_USE;
/* Return the next block of the entry, valid until the next call on `a`. The
 * length is 0 after exactly part->size bytes. */
int archive_in_read(struct archive_in *a, const void **out_data,
                    size_t *out_len, struct err *e) MUST_USE;
/* Like digest_thread_update() for bytes from archive_in_read(). If `h` has no
 * thread, the decompressing thread shares the work. Call archive_in_hash_wait()
 * before finishing or closing `h`, also after an error. */
void archive_in_hash(struct archive_in *a, struct digest_thread *h,
                     const void *data, size_t len);
void archive_in_hash_wait(struct archive_in *a);
/* Return the number of threads that reading occupies, with the caller's. */
unsigned archive_in_threads(const struct archive_in *a);
/* Append all of the part's data to `b`. */
int archive_in_slurp(struct archive_in *a, struct buf *b,
                     struct err *e) MUST_USE;
void archive_in_close(struct archive_in *a);
#define AUTO_ARCHIVE AUTO(archive_in_close_at)
static inline void archive_in_close_at(struct archive_in **a)
{
	archive_in_close(*a);
}

/* Append the manifest to `b`, using the index at the end of `fd` so that no
 * other entry is read. Fails with ERR_MISSING if there is no index. */
int archive_in_manifest_fast(int fd, struct buf *b, struct err *e) MUST_USE;
