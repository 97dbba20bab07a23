/* changelog_format.h - the file format of a change log.
 *
 *	header     64 bytes
 *	key        only if encrypted: an age file of `key_len` bytes
 *	sections   a 48-byte header and a payload each, up to the end
 *
 * The payloads form one zstd stream that is flushed after each section, so the
 * previous version of an object is usually still in the window. The stream
 * contains records: a header of CHANGELOG_FORMAT_RECORD bytes, a key, a value.
 *
 * A section contains all revisions received since the previous one, and never a
 * partial revision. An empty section is a heartbeat. Readers ignore an
 * incomplete last section. Times are Unix milliseconds and never decrease
 * within a file, even if the clock does. Integers are little-endian.
 *
 *	header   "LBCHG1", u16 flags, u64 cluster ID, u64 chain ID, u64 revision
 *	         after which the file starts, i64 time, u32 key_len, u32 CRC32C
 *	         of that revision's rows (0: unknown), u32 series and u32
 *	         number of the timeline (0: none), u32 number of the earlier
 *	         timeline that it resumes (0: none), u32 header CRC32C
 *	section  "LBs1", u32 payload length, u32 payload CRC32C, u32 CRC32C
 *	         of the rows of the last revision, i64 time, u64 first and u64
 *	         last revision (first = last + 1: none), u32 uncompressed
 *	         length of the records, u32 header CRC32C
 *	record   u8 type, u8 key length, u16 zero, u32 milliseconds since the
 *	         previous section (or the file header), u32 value length
 *
 * A record's time is when the change was received. If that may be long after
 * it happened, a late marker precedes its section: an empty section with the
 * time of the section before it, whose revision CRC is that of the section
 * before it XOR (1 + N). The changes in the next section happened no earlier
 * than N milliseconds before the marker's time. Markers can be read without
 * the key, and readers that do not know them see a heartbeat. */
#pragma once

#include "backup/archive/name.h"
#include "backup/archive/timeline.h"
#include "db/mvcc/revision.h"
#include "util/base/err.h"

#define CHANGELOG_FORMAT_SUFFIX NAME_CHANGES

enum {
	CHANGELOG_FORMAT_HEAD = 64,
	CHANGELOG_FORMAT_SECTION = 48,
	CHANGELOG_FORMAT_RECORD = 12,
	CHANGELOG_FORMAT_LEASE = 8,     /* bytes of a lease's key and value */
	CHANGELOG_FORMAT_WINDOW = 23,   /* 8 MiB; readers need as much */
	/* A payload is held in memory. */
	CHANGELOG_FORMAT_PAYLOAD_MAX = 64 << 20,
	/* This is more than etcd accepts for one value. */
	CHANGELOG_FORMAT_VALUE_MAX = 64 << 20,
};

enum changelog_format_flag {
	CHANGELOG_FORMAT_ENCRYPTED = 1,
	CHANGELOG_FORMAT_SIGNED = 2,    /* see changelog_signature.h */
};

enum changelog_format_type {
	/* A row of etcd's `key` bucket, in etcd's own encoding. */
	CHANGELOG_FORMAT_ROW = 1,
	/* A lease: its ID and its granted TTL in seconds. */
	CHANGELOG_FORMAT_GRANT = 2,
};

struct changelog_format_head {
	uint16_t flags;
	uint64_t cluster_id, chain, after;
	int64_t time_ms;
	uint32_t key_len;
	uint32_t after_crc;             /* of the rows of `after`; 0: unknown */
	struct timeline_id timeline;
	uint32_t resumed;               /* see timelines_item */
	bool is_authenticated;          /* set by a reader, and not stored */
};

/* A position just after the file header or a complete section. */
struct changelog_format_position {
	uint64_t at;                    /* file offset */
	uint64_t last;                  /* the last revision so far */
	uint32_t last_crc;              /* CRC32C of its rows */
	int64_t time_ms;
	uint64_t unpacked;              /* uncompressed bytes so far */
	/* From late markers: the earliest time of the changes in the previous
	 * and in the next section, or 0 if they are not late. */
	int64_t late_before_ms, late_after_ms;
};

struct changelog_format_section {
	uint32_t len, crc;              /* of the payload */
	uint32_t revision_crc;          /* of the last revision's rows */
	int64_t time_ms;
	uint64_t first, last;           /* revisions */
	uint32_t records_len;           /* uncompressed */
};

struct changelog_format_record {
	enum changelog_format_type type;
	uint8_t key_len;
	uint32_t since_ms, value_len;
};

void changelog_format_put_head(const struct changelog_format_head *h,
                               unsigned char out[CHANGELOG_FORMAT_HEAD]);
/* Fails with ERR_FORM for another format or a newer version, and with
 * ERR_CORRUPT for a damaged header. */
int changelog_format_get_head(struct changelog_format_head *h,
                              const unsigned char in[CHANGELOG_FORMAT_HEAD],
                              struct err *e) MUST_USE;
void changelog_format_put_section(const struct changelog_format_section *s,
                                  unsigned char out[CHANGELOG_FORMAT_SECTION]);
/* Return false if `in` is not a valid section header. */
bool changelog_format_get_section(
	struct changelog_format_section *s,
	const unsigned char in[CHANGELOG_FORMAT_SECTION]);
/* Make `s`, an empty section, a late marker. */
void changelog_format_put_late(struct changelog_format_section *s,
                               int64_t earliest_ms);
/* Return the position of the first section. */
struct changelog_format_position
changelog_format_begin(const struct changelog_format_head *h);
/* Move past the section `s`, which begins at `p`. */
void changelog_format_advance(struct changelog_format_position *p,
                              const struct changelog_format_section *s);
void changelog_format_put_record(const struct changelog_format_record *r,
                                 unsigned char out[CHANGELOG_FORMAT_RECORD]);
/* Return false if `in` is not a valid record header. */
bool changelog_format_get_record(
	struct changelog_format_record *r,
	const unsigned char in[CHANGELOG_FORMAT_RECORD]);

/* Add a row to the CRC32C of a revision. Start with a `crc` of 0. */
uint32_t changelog_format_crc(uint32_t crc, const struct revision *r,
                              const void *value, size_t len);
