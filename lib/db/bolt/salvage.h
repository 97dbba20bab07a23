/* salvage.h - reads the intact pages of a damaged bbolt file.
 *
 * A branch key equals the first key of its child, so a page that is unreadable
 * or stale is an exact range of keys.  A walk reports these ranges and
 * continues.  No page is visited twice.  The file is untrusted, and is
 * never modified. */
#pragma once

#include "db/bolt/meta.h"
#include "db/bolt/page.h"

struct salvage {
	const unsigned char *data;      /* borrowed */
	size_t size;
	size_t page_size;               /* 0 if no page was recognised */
	uint64_t pages;                 /* the last one may be partial */
	struct meta metas[2];           /* the valid ones, newest first */
	unsigned meta_count;
	unsigned char *visited;         /* bitmap of pages */
	bool has_misfit;                /* a page has other keys than its parent
	                                 * says, so one of them is stale */
};
#define SALVAGE_INIT { .data = NULL }

struct salvage_visitor {
	/* Receives an entry of the leaf `p`, whose size is the number of bytes
	 * in use.  `it` is NULL if the entry is unreadable. */
	int (*item)(void *arg, const struct page *p, const struct page_item *it,
	            struct err *e);
	/* The entries from `from` up to, but excluding, `to` are lost.  A key's
	 * `data` is NULL if the range is unbounded on that side.  Without this
	 * function, `item` receives NULL as both `p` and `it`. */
	int (*lost)(void *arg, struct page_key from, struct page_key to,
	            struct err *e);
	void *arg;
};

/* Read the meta pages, or else infer the page size from the page headers.  Call
 * salvage_close() afterwards. */
int salvage_open(struct salvage *s, const void *data, size_t size,
                 struct err *e) MUST_USE;
/* Visit the tree at page `root` in key order. */
int salvage_walk(struct salvage *s, uint64_t root,
                 const struct salvage_visitor *v, struct err *e) MUST_USE;
/* Visit the bucket that an entry of the root bucket describes. */
int salvage_bucket(struct salvage *s, const struct page_item *bucket,
                   const struct salvage_visitor *v, struct err *e) MUST_USE;
/* Visit the entries of page `id` if it is a leaf that no walk has reached.  It
 * may be a free page, or an orphan below a lost branch. */
int salvage_unreached(const struct salvage *s, uint64_t id,
                      const struct salvage_visitor *v, struct err *e) MUST_USE;
/* Forget which pages were visited, so that they can be walked again. */
void salvage_restart(struct salvage *s);
void salvage_close(struct salvage *s);
