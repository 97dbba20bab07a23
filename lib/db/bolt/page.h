/* page.h - the header, elements and validation of a single bbolt page.
 *
 * A page with an overflow of k occupies a run of k+1 consecutive pages. A leaf
 * holds keys with values or buckets, and a branch holds keys with child page
 * IDs. Keys are sorted bytewise. All input is treated as untrusted. */
#pragma once

#include "util/base/err.h"

enum {
	PAGE_BRANCH = 0x01, PAGE_LEAF = 0x02, PAGE_META = 0x04,
	PAGE_FREELIST = 0x10,
	PAGE_HEADER = 16, PAGE_ELEMENT = 16,
	PAGE_KEY_MAX = 32768,           /* maximum key size in bbolt */
	PAGE_BUCKET_HEADER = 16,        /* root page and sequence */
};

/* Faults that can be detected within one page, with the text that follows "page
 * N" in messages. */
#define PAGE_FAULTS(X) \
	X(PAGE_OK, "is intact") \
	X(PAGE_WRONG_ID, "has the wrong page ID") \
	X(PAGE_WRONG_TYPE, "is neither a branch nor a leaf") \
	X(PAGE_PAST_END, "extends past the end of the file") \
	X(PAGE_TOO_LARGE, "exceeds the supported page size") \
	X(PAGE_CROWDED, "overlaps too many overflow pages") \
	X(PAGE_BOUNDS, "has an element out of bounds") \
	X(PAGE_NO_KEY, "has an empty or oversized key") \
	X(PAGE_ORDER, "has keys out of order") \
	X(PAGE_NO_CHILD, "is a branch without children") \
	X(PAGE_BAD_CHILD, "refers to a child outside the file") \
	X(PAGE_BAD_FLAGS, "has an element with unknown flags") \
	X(PAGE_BAD_LIST, "is not a valid freelist")

enum page_fault {
#define X(fault, text) fault,
	PAGE_FAULTS(X)
#undef X
};
/* Return the description of `fault`. */
const char *page_fault_text(enum page_fault fault);
/* Return whether `fault` is a limit of this program rather than damage. */
bool page_fault_is_limit(enum page_fault fault);

struct page {
	const unsigned char *data;
	size_t size;                    /* the whole run, header included */
	uint64_t id;
	uint32_t overflow;
	uint16_t flags, count;
};

struct page_item {                      /* an element of a leaf */
	const unsigned char *key, *value;
	uint32_t key_len, value_len;
	bool is_bucket;
};

struct page_child {                     /* an element of a branch */
	const unsigned char *key;
	uint32_t key_len;
	uint64_t page;
};

struct page_key {
	const unsigned char *data;
	size_t len;
};

/* Decode the header at `data`. `size` is the page's extent. Never fails. */
void page_view(struct page *p, const void *data, size_t size);
/* Validate the bounds, flags, keys and key order of a leaf or branch. Child IDs
 * must be in [2, pages). */
enum page_fault page_check(const struct page *p, uint64_t pages);
/* Decode and validate the leaf of an inline bucket.  The value must have room
 * for both headers. */
enum page_fault page_view_inline(struct page *p, const struct page_item *it);
/* Return element `i` of a page that has passed page_check(). */
struct page_item page_item(const struct page *p, unsigned i);
struct page_child page_child(const struct page *p, unsigned i);
/* Return the key of element `i` of a leaf or a branch. */
struct page_key page_key(const struct page *p, unsigned i);
/* Return the number of bytes in use, including the header. */
size_t page_used(const struct page *p);
/* Freelist pages: validate with page_list_check() before reading the number of
 * IDs or ID `i`. */
enum page_fault page_list_check(const struct page *p, uint64_t pages);
uint64_t page_list_count(const struct page *p);
uint64_t page_list_id(const struct page *p, uint64_t i);
/* Compare like memcmp. A key sorts before any longer key that it prefixes. */
int page_key_cmp(const void *a, size_t a_len, const void *b, size_t b_len);
int page_key_order(struct page_key a, struct page_key b);
/* Return whether the key of `it` is `name`. */
bool page_item_is(const struct page_item *it, const char *name);
