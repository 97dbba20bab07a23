/* meta.h - the two meta pages at the start of a bbolt file.
 *
 * The format is bbolt file version 2, little endian. A meta page holds the root
 * page of the root bucket and the page count. The valid meta page with the
 * higher transaction ID is the active one. */
#pragma once

#include "util/base/err.h"

enum {
	META_BYTES = 80,                /* size of the page header and meta */
	META_PAGE_MIN = 1024,           /* page sizes that bbolt can use */
	META_PAGE_MAX = 16 << 20,
};
#define META_NO_FREELIST UINT64_MAX     /* the freelist is not persisted */

struct meta {
	uint32_t page_size;
	uint64_t root;                  /* root page of the root bucket */
	uint64_t sequence;
	uint64_t freelist;              /* page ID, or META_NO_FREELIST */
	uint64_t pages;                 /* the high-water mark, in pages */
	uint64_t txid;
};

/* Parse a meta page of at least META_BYTES. Fails with ERR_CORRUPT if the
 * magic, version or checksum is wrong, or a field is out of range. */
int meta_parse(struct meta *m, const void *page, size_t len,
               struct err *e) MUST_USE;
/* Find meta 1 in the first `len` bytes of a database. If meta 0 is damaged, the
 * page size is unknown: pass NULL for `first` to try each possible one. */
bool meta_find_second(struct meta *out, const struct meta *first,
                      const unsigned char *head, size_t len);
/* Serialise `m` as page `id` into the META_BYTES at `page`. */
void meta_format(const struct meta *m, uint64_t id, void *page);
/* Return the active meta. Pass NULL for one that is invalid. */
const struct meta *meta_choose(const struct meta *a, const struct meta *b);
