/* crc32c.h - CRC-32 Castagnoli (RFC 3720, appendix B.4).
 *
 * etcd uses this checksum for its bucket hashes and WAL records. The CRC of a
 * concatenation can be derived from the CRCs of its parts, so parts can be
 * checksummed in arrival order and combined in a different order. */
#pragma once

#include "util/base/macro.h"

/* Update `crc` (initially 0) with `len` bytes. The check value for "123456789"
 * is e3069283. */
uint32_t crc32c_update(uint32_t crc, const void *data, size_t len);

/* Return the CRC of A followed by B, given the CRCs of A and B (each started at
 * 0) and the length of B in bytes. */
uint32_t crc32c_combine(uint32_t crc_a, uint32_t crc_b, uint64_t len_b);
