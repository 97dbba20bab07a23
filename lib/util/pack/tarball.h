/* tarball.h - tar and zip archives; the only module that uses libarchive.
 *
 * To write a tar, call tarball_header() for each member, then write its data
 * and the padding to 512 bytes yourself, so that bulk data is not copied. To
 * write a zip, use tarball_zip_*. To read either, use tarball_in_*, which
 * yields members in file order and data without copying. Names are not
 * validated here. */
#pragma once

#include "util/base/buf.h"
#include "util/base/err.h"
#include "util/pack/tar_entry.h"

enum { TARBALL_BLOCK = 512, TARBALL_END = 1024 };  /* tar: padding, end mark */
#define TARBALL_SIZE_UNKNOWN UINT64_MAX  /* the member's size is unknown */

struct tarball_zip;
struct tarball_in;

typedef int (*tarball_put)(void *arg, const void *data, size_t len,
                           struct err *e);
/* Return the next bytes of a stream, or a length of 0 at its end. */
typedef int (*tarball_pull)(void *arg, const void **out_data, size_t *out_len,
                            struct err *e);

/* Append the header (or headers) of member `name`, which is a directory if the
 * mode has S_IFDIR. */
int tarball_header(struct buf *b, const char *name, const struct tar_entry *p,
                   struct err *e) MUST_USE;
/* Like tarball_header(), for a symbolic link unless `target` is NULL. */
int tarball_link_header(struct buf *b, const char *name,
                        const struct tar_entry *p, const char *target,
                        struct err *e) MUST_USE;

/* Create a zip file with deflated members. Names are stored verbatim. */
int tarball_zip_new(struct tarball_zip **out, tarball_put put, void *arg,
                    struct err *e) MUST_USE;
int tarball_zip_begin(struct tarball_zip *z, const char *name,
                      const struct tar_entry *p, struct err *e) MUST_USE;
int tarball_zip_write(struct tarball_zip *z, const void *data, size_t len,
                      struct err *e) MUST_USE;
int tarball_zip_end(struct tarball_zip *z, struct err *e) MUST_USE;
/* Write the central directory. */
int tarball_zip_finish(struct tarball_zip *z, struct err *e) MUST_USE;
/* Free the writer. Nothing more is written to an unfinished archive. */
void tarball_zip_free(struct tarball_zip *z);

/* Read a plain tar stream. */
int tarball_in_stream(struct tarball_in **out, tarball_pull pull, void *arg,
                      struct err *e) MUST_USE;
/* Read a tar compressed with gzip, bzip2, xz, lz4 or zstd from `fd`, which the
 * caller still owns. Content that is not a tar is returned as one unnamed
 * member. */
int tarball_in_packed(struct tarball_in **out, int fd, struct err *e) MUST_USE;
/* Read a zip file from `fd`, which the caller still owns. */
int tarball_in_zip(struct tarball_in **out, int fd, uint64_t size,
                   struct err *e) MUST_USE;
/* Advance to the next regular file and get its name, size (TARBALL_SIZE_UNKNOWN
 * for an unnamed member), mode and mtime. *found is false at the end. */
int tarball_in_next(struct tarball_in *t, struct tar_entry *out, bool *found,
                    struct err *e) MUST_USE;
/* Like tarball_in_next(), but skip nothing. The mode includes the file type,
 * except for a hard link. *out_target is NULL or the target of a symbolic link,
 * and is valid until the next call. */
int tarball_in_next_any(struct tarball_in *t, struct tar_entry *out,
                        const char **out_target, bool *found,
                        struct err *e) MUST_USE;
/* Read the holes of the current member as zeros instead of refusing it, until
 * those of all members add up to `max_bytes`, which must not change. */
void tarball_in_allow_holes(struct tarball_in *t, uint64_t max_bytes);
/* Return the next bytes of the current member, valid until the next call, or a
 * length of 0 at its end. */
int tarball_in_read(struct tarball_in *t, const void **out_data,
                    size_t *out_len, struct err *e) MUST_USE;
/* Pass the rest of the current member to `put`. */
int tarball_in_copy(struct tarball_in *t, tarball_put put, void *to,
                    struct err *e) MUST_USE;
void tarball_in_free(struct tarball_in *t);
/* Free a reader at the end of its scope; see AUTO(). */
#define AUTO_TARBALL AUTO(tarball_in_free_at)
static inline void tarball_in_free_at(struct tarball_in **t)
{
	tarball_in_free(*t);
}

/* Pass the content of the first regular file of a plain tar stream to `put`.
 * *found is false if there is none. */
int tarball_read_one(tarball_pull pull, void *from, tarball_put put, void *to,
                     bool *found, struct err *e) MUST_USE;
