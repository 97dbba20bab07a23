/* wal.h - writes a segment of etcd's write-ahead log and reads any segment.
 *
 * A segment is a sequence of frames, each with a length, a record and padding
 * to 8 bytes. A record has a type, a checksum and data. The checksum is a
 * rolling CRC32C over the data of all records (see etcd's wal package). */
#pragma once

#include "util/base/buf.h"
#include "util/base/err.h"

enum {
	WAL_METADATA = 1, WAL_ENTRY = 2, WAL_STATE = 3, WAL_CRC = 4,
	WAL_SNAPSHOT = 5,
	WAL_SEGMENT = 64 * 1000 * 1000, /* preallocated size of a segment */
	WAL_RECORD_MAX = 32 << 20,      /* largest record that we read */
	WAL_NAME_LEN = 37,
};

/* Field numbers in the data of each record type. */
enum { WAL_METADATA_MEMBER = 1, WAL_METADATA_CLUSTER = 2 };
enum { WAL_ENTRY_TYPE = 1, WAL_ENTRY_TERM, WAL_ENTRY_INDEX, WAL_ENTRY_DATA };
enum { WAL_STATE_COMMIT = 3 };
enum { WAL_SNAPSHOT_INDEX = 1, WAL_SNAPSHOT_TERM = 2 };

/* ---- writing ---- */

struct wal_out {
	struct buf *b;                  /* frames go here; borrowed */
	struct buf scratch;
	uint32_t crc;
};

/* Start a segment. `crc` is the last checksum of the previous segment, or 0 for
 * the first. */
void wal_begin(struct wal_out *w, struct buf *b, uint32_t crc);
/* Append a record. Errors are recorded in the buffer. */
void wal_put(struct wal_out *w, unsigned type, const void *data, size_t len);
void wal_end(struct wal_out *w);
/* Format a name such as "0000000000000000-0000000000000000.wal" from the
 * sequence number and first index. */
void wal_name(uint64_t sequence, uint64_t index, char out[WAL_NAME_LEN + 1]);

/* ---- reading ---- */

struct wal_record {
	unsigned type;
	uint32_t crc;
	const unsigned char *data;      /* valid until the next call */
	size_t len;
	uint64_t offset, data_offset;   /* of its frame, and of `data` */
};
/* Return an integer field of the record's message, or 0 if it is absent. */
uint64_t wal_number(const struct wal_record *r, uint32_t field);

struct wal_in {
	int fd;                         /* borrowed */
	uint64_t at;
	uint32_t crc;
	bool seeded;                    /* a crc record was seen */
	bool is_cut;                    /* a short file ends inside a record */
	unsigned false_starts;          /* failed attempts of wal_in_resume() */
	unsigned char *frame;
	size_t cap;
};
#define WAL_IN_INIT { .fd = -1 }

/* Start reading the segment `fd`. It must begin with `crc`, the last checksum
 * of the previous segment; 0 accepts any value. Call wal_in_close()
 * afterwards. */
void wal_in_open(struct wal_in *w, int fd, uint32_t crc);
/* Read the next record and verify its checksum. *found is false at a zero
 * length field or the end of the file. Fails with ERR_CORRUPT, naming the
 * offset. */
int wal_in_next(struct wal_in *w, struct wal_record *out, bool *found,
                struct err *e) MUST_USE;

/* What follows the position at which wal_in_next() failed or found the end. */
enum wal_rest {
	WAL_REST_EMPTY,                 /* nothing, or only zeros */
	WAL_REST_TORN,                  /* a truncated last record */
	WAL_REST_RECORDS,               /* damage, then valid records */
	WAL_REST_DAMAGED,               /* damage, and no valid record */
};
/* Search the rest of the segment.  With WAL_REST_RECORDS, wal_in_next()
 * continues after the damage.  The first intact record there is skipped: it
 * only supplies the checksum that the next one is verified against. */
int wal_in_resume(struct wal_in *w, enum wal_rest *out, struct err *e) MUST_USE;
void wal_in_close(struct wal_in *w);

/* Call `visit` for each intact record of the segment `fd`, and with NULL where
 * records are lost.  A torn last record is not a loss: it was never synced, so
 * never acknowledged. */
typedef int (*wal_record_fn)(void *arg, const struct wal_record *r,
                             struct err *e);
int wal_each_intact(int fd, wal_record_fn visit, void *arg,
                    struct err *e) MUST_USE;
