/* file_type.h - detect the type of a snapshot file from its content. */
#pragma once

#include "util/base/err.h"

/* Columns: type, and its description in messages and JSON. */
#define FORMS(X) \
	X(FILE_TYPE_UNKNOWN, "an unknown form") \
	X(FILE_TYPE_TAR_ZSTD, "a Lifeboat archive")     /* or repacked */ \
	X(FILE_TYPE_TAR_GZIP, "a gzipped tar archive") \
	X(FILE_TYPE_TAR_PACKED, "a compressed tar archive") \
	X(FILE_TYPE_TAR, "a tar archive") \
	X(FILE_TYPE_RKE_ZIP, "an RKE zip") \
	X(FILE_TYPE_ZIP, "a zip archive")               /* not RKE's */ \
	X(FILE_TYPE_DB, "a database with its digest") \
	X(FILE_TYPE_DB_BARE, "a database without a digest") \
	X(FILE_TYPE_DB_PACKED, "a compressed database") \
	X(FILE_TYPE_ENCRYPTED, "an encrypted archive")

enum file_type {
#define X(form, text) form,
	FORMS(X)
#undef X
};

enum { FILE_TYPE_DIGEST = 32 };         /* size of a database's checksum */

const char *file_type_text(enum file_type form);
/* Detect the type from the first bytes. Compressed data is not inspected: any
 * gzip file is FILE_TYPE_TAR_GZIP and any zip is FILE_TYPE_RKE_ZIP. Fails with
 * ERR_FORM if the file cannot contain a snapshot. */
int file_type_recognise(int fd, enum file_type *out, struct err *e) MUST_USE;
/* Return true if these bytes are the start of an etcd database. */
bool file_type_is_database(const void *data, size_t len);
bool file_type_is_tar(const void *data, size_t len);
/* Return true if a database of this size ends with etcd's 32-byte checksum. */
bool file_type_has_digest(uint64_t size);
/* Split `len` bytes at offset `done` of a stream that consists of `size` bytes
 * of database and a checksum. Returns the number of database bytes, and copies
 * the rest to `digest`. */
size_t file_type_split(uint64_t done, uint64_t size, const void *data,
                       size_t len, unsigned char digest[FILE_TYPE_DIGEST]);
/* Do the bytes start with the magic number of this compressed or encrypted
 * type? */
bool file_type_starts_as(const void *data, size_t len, enum file_type form);
