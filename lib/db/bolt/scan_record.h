/* scan_record.h - the per-page records shared by scan.c and scan_walk.c. */
#pragma once

#include "db/bolt/scan.h"
#include "util/base/bytes.h"

enum {
	SCAN_CHUNK = 4096,              /* records allocated together */
	/* Lower values in scan.refs are an enum page_fault. */
	SCAN_FIRST_REF = 32,
	SCAN_CHILD = 6,                 /* header size of a packed child */
};

struct scan_record {
	struct scan_leaf leaf;
	uint32_t overflow;
	union {                         /* a leaf's page, or packed children */
		unsigned char *memory;  /* NULL if not retained */
		uint64_t at;            /* offset of its length in the file */
	} content;
};

static inline struct scan_record *scan_record(const struct scan *s, uint32_t n)
{
	return &s->chunks[n / SCAN_CHUNK][n % SCAN_CHUNK];
}

/* Read the content of `r` from the temporary file.  The caller frees `*out`,
 * even on failure. */
int scan_read_spilled(const struct scan *s, const struct scan_record *r,
                      unsigned char **out, struct err *e) MUST_USE;

/* Unpack the next child of a branch: page ID, key length and key. */
static inline struct page_child scan_unpack_child(const unsigned char **at)
{
	struct page_child c = {
		.page = bytes_le32(*at),
		.key_len = bytes_le16(*at + 4),
		.key = *at + SCAN_CHILD,
	};

	*at += SCAN_CHILD + c.key_len;
	return c;
}
