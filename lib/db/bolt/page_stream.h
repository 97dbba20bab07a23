/* page_stream.h - splits a stream of database bytes into pages.
 *
 * Bytes arrive in file order, in chunks of any size. Which pages are in use is
 * known only at the end, once the root has been seen. A free page may contain a
 * stale header whose overflow run covers live pages. Therefore every position
 * with a plausible header is delivered as a page, and runs may overlap. The
 * caller later keeps those that are reachable from the tree.
 *
 * Memory use is one page. While overflow runs are incomplete, it is all bytes
 * since the start of the first one, which is at most twice
 * PAGE_STREAM_RUN_MAX. */
#pragma once

#include "db/bolt/page.h"

enum {
	/* Maximum size of a page run. bbolt does not split a leaf with up to
	 * four entries, and etcd's documentation allows requests of 10 MiB. */
	PAGE_STREAM_RUN_MAX = 48 << 20,
	PAGE_STREAM_OPEN_MAX = 64,      /* maximum number of overlapping runs */
};

/* Called for each candidate page once its last byte has arrived. `fault` is
 * PAGE_OK, or the reason why the bytes are not a page; in that case only
 * p->id is set, to the position. Meta pages are not delivered. */
struct page_stream_owner {
	int (*page)(void *arg, const struct page *p, enum page_fault fault,
	            struct err *e);
	void *arg;
};

struct page_stream {
	struct page_stream_owner owner;
	uint64_t pages;                 /* total number of pages */
	size_t page_size;
	uint64_t next;                  /* position of the next full page */
	unsigned char *held;            /* bytes since position `first` */
	size_t held_len, held_cap;
	uint64_t first;
	unsigned n_open;
	struct { uint64_t first, last; } open[PAGE_STREAM_OPEN_MAX];
};
#define PAGE_STREAM_INIT { .held = NULL }

/* Start at page `first` of a file with `pages` pages. */
int page_stream_open(struct page_stream *w,
                     const struct page_stream_owner *owner, size_t page_size,
                     uint64_t first, uint64_t pages, struct err *e) MUST_USE;
/* Process the next `len` bytes. Fails if the callback fails or memory runs
 * out. */
int page_stream_feed(struct page_stream *w, const void *data, size_t len,
                     struct err *e) MUST_USE;
void page_stream_close(struct page_stream *w);
