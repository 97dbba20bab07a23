/* archive_index.h - the index that locates the manifest of an archive.
 *
 * The index is the last ARCHIVE_INDEX_LEN bytes of the file. It is a skippable
 * zstd frame, which other readers ignore. It contains the magic 0x184D2A5E and
 * the payload length (4 bytes each), "LIFEBOAT", the layout version, 4 zero
 * bytes, the offset and length of the manifest frame (8 bytes each), and the
 * SHA-256 of that frame. Integers are little-endian. */
#pragma once

#include "util/base/digest.h"
#include "util/base/err.h"

enum {
	ARCHIVE_INDEX_LEN = 72,
	ARCHIVE_INDEX_VERSION = 1,
	ARCHIVE_INDEX_FRAME_MAX = 4 << 20, /* maximum manifest frame size */
};

struct archive_index {
	uint64_t offset, length;
	unsigned char sha256[DIGEST_LEN];
};

void archive_index_encode(const struct archive_index *t,
                          unsigned char out[ARCHIVE_INDEX_LEN]);
/* Read the index of a file of `size` bytes, and verify its bounds and the
 * checksum of the manifest frame. Fails with ERR_MISSING if there is no index,
 * as in a repacked archive, and with ERR_CORRUPT if the index or the frame is
 * damaged. */
int archive_index_read(int fd, uint64_t size, struct archive_index *t,
                       struct err *e) MUST_USE;
/* Return how many trailing bytes archive_index_read() needs, or 0 if the file
 * has no index. */
uint64_t archive_index_reach(int fd, uint64_t size);
