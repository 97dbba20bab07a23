/* changelog_reader.h - read a change log.
 *
 * The file may still be growing, or be truncated at any byte; an incomplete
 * last section is ignored. Reading also stops at a damaged section, because
 * later ones cannot be decompressed without it. Memory use depends on the
 * largest section, not on the file size. */
#pragma once

#include "backup/changelog/changelog_format.h"
#include "util/age/age_key.h"

struct changelog_reader;
struct store_window;

/* A local file, or a remote one that is downloaded as it is read. */
struct changelog_reader_input {
	int fd;                         /* used if `window` is NULL */
	struct store_window *window;
	const char *name;               /* in its store, or NULL */
	uint64_t unpacked;              /* as in its extent; 0: unknown */
	/* Fail unless a known signer has written it (trust.h), under `name`. */
	bool needs_signature;
};
#define CHANGELOG_READER_FD(n) ((struct changelog_reader_input){ .fd = (n) })

/* The usable part of a file. */
struct changelog_reader_extent {
	struct changelog_format_head head;
	uint64_t last;                  /* last revision; head.after if empty */
	uint32_t last_crc;              /* of its rows; 0: unknown */
	int64_t end_ms;                 /* time of the last complete section */
	/* Revisions after `last` happened after this time.  It is earlier than
	 * `end_ms` if the file ends with changes that were received late. */
	int64_t complete_ms;
	uint64_t unpacked;              /* uncompressed size of the records */
	uint64_t size;                  /* bytes up to the last complete
	                                 * section */
	uint64_t rest;                  /* truncated or damaged bytes after
	                                 * it */
	/* The `rest` bytes are damage, not an interrupted or ongoing write. */
	bool damaged;
};

struct changelog_reader_item {
	enum changelog_format_type type;  /* 0: the end */
	int64_t time_ms;                /* when it was received */
	/* If it was received late: it happened between this time and `time_ms`.
	 * Otherwise 0. */
	int64_t earliest_ms;
	/* A row of the bucket `key`; the value is valid until the next call. */
	struct revision revision;
	const unsigned char *value;
	size_t len;
	int64_t lease, ttl_s;           /* a lease */
	/* The first revision of the item's section. A lease is recorded in the
	 * first section that uses it, or in a later one. */
	uint64_t section_first;
};

int changelog_reader_read_head(struct changelog_reader_input in,
                               struct changelog_format_head *out,
                               struct err *e) MUST_USE;
/* Find the extent from the headers and the last payload. Needs no key. */
int changelog_reader_measure(struct changelog_reader_input in,
                             struct changelog_reader_extent *out,
                             struct err *e) MUST_USE;

/* Find where a file of `size` bytes ends from its header and its last `len`
 * bytes; `unpacked` is then 0. Returns false if these bytes are too few, or do
 * not end with an intact section. Needs no key. */
bool changelog_reader_measure_tail(const struct changelog_format_head *head,
                                   const void *tail, size_t len, uint64_t size,
                                   struct changelog_reader_extent *out);

/* Find the extent by verifying every section. Needs no key. */
int changelog_reader_check(struct changelog_reader_input in,
                           struct changelog_reader_extent *out,
                           struct err *e) MUST_USE;
/* Narrow the last revision received by `time_ms` down to the range out[0] to
 * out[1]. Reads only the headers. */
int changelog_reader_around(struct changelog_reader_input in, int64_t time_ms,
                            uint64_t out[2], struct err *e) MUST_USE;

/* Changes that were received after a point in time, but may precede it. */
struct changelog_reader_late {
	uint64_t last;                  /* their last revision; 0: none */
	int64_t earliest_ms, latest_ms; /* they happened in this period */
	bool done;                      /* later files cannot add any */
};

/* Add this file's changes that were received after `time_ms`, but may precede
 * it, to `out`, which starts with all zeros. Reads only the headers. */
int changelog_reader_late(struct changelog_reader_input in, int64_t time_ms,
                          struct changelog_reader_late *out, struct err *e)
	MUST_USE;

/* Create a reader. The file is borrowed, and `own` has the decryption keys or
 * is NULL. On success, call changelog_reader_free(). */
int changelog_reader_open(struct changelog_reader **out,
                          struct changelog_reader_input in,
                          const struct age_keys *own, struct err *e) MUST_USE;
const struct changelog_format_head *changelog_reader_head(
	const struct changelog_reader *c);
/* Return the next row or lease. Revisions increase by one and are never
 * partial. Fails with ERR_CORRUPT if a complete section violates this. */
int changelog_reader_next(struct changelog_reader *c,
                          struct changelog_reader_item *out, struct err *e)
	MUST_USE;
void changelog_reader_free(struct changelog_reader *c);
