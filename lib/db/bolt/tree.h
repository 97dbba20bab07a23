/* tree.h - random access to a bbolt file: buckets, cursors and key lookup.
 *
 * The file is mapped read-only and treated as untrusted. Each page is validated
 * on first access, and its position in the tree on every access. No walk visits
 * more pages than the file has. Damage is reported as ERR_CORRUPT, naming the
 * page and bucket. Only the accessed pages are checked; for a full check, see
 * db_check.h and scan.h.
 *
 * The file must be complete when it is opened. tree_unchanged() detects whether
 * another program has modified it since. If another program truncates it, this
 * process dies of SIGBUS, which cli_main() explains. See also live_bucket.h.
 *
 * Keys and values point into the mapping and are valid until tree_close(). */
#pragma once

#include "db/bolt/meta.h"
#include "db/bolt/page.h"
#include "util/base/err.h"

enum { TREE_DEPTH_MAX = 64, TREE_NAME_MAX = 96 };

struct tree {
	int fd;                         /* borrowed */
	struct stat st;                 /* at the time of opening */
	unsigned char *map;
	size_t map_len;
	struct meta meta;
	unsigned char *checked;         /* bitmap of validated pages */
};
#define TREE_INIT { .fd = -1 }

struct tree_bucket {
	char name[TREE_NAME_MAX];       /* for messages */
	uint64_t root, sequence;        /* `root` is 0 for an inline bucket */
	struct page inlined;
};

struct tree_step { struct page page; unsigned at; };

struct tree_cursor {
	struct tree *tree;
	struct tree_bucket bucket;
	struct tree_step path[TREE_DEPTH_MAX];
	unsigned depth;                 /* steps in use; 0: at the end */
	uint64_t visits;
	const unsigned char *last;      /* the last key returned */
	size_t last_len;
};

/* Map `fd`, which the caller owns and must keep open. Bytes after the last
 * page, such as a snapshot hash or free space, are ignored. */
int tree_open(struct tree *t, int fd, struct err *e) MUST_USE;
/* Fail with ERR_REFUSED if the file was modified since tree_open(). */
int tree_unchanged(const struct tree *t, struct err *e) MUST_USE;
void tree_close(struct tree *t);

/* Get the root bucket, whose entries are the top-level buckets. */
void tree_top(const struct tree *t, struct tree_bucket *out);
/* Open the bucket that an entry of the root bucket describes. */
int tree_bucket_of(const struct tree *t, const struct page_item *item,
                   struct tree_bucket *out, struct err *e) MUST_USE;
/* Open the bucket `name`. Fails with ERR_MISSING if it does not exist. */
int tree_bucket(struct tree *t, const char *name, struct tree_bucket *out,
                struct err *e) MUST_USE;

/* Position the cursor before the first key, or before the first key that is
 * greater than or equal to `key`. */
int tree_first(struct tree_cursor *c, struct tree *t,
               const struct tree_bucket *b, struct err *e) MUST_USE;
int tree_seek(struct tree_cursor *c, struct tree *t,
              const struct tree_bucket *b, const void *key, size_t len,
              struct err *e) MUST_USE;
/* Get the next entry. *found is false at the end. */
int tree_next(struct tree_cursor *c, struct page_item *out, bool *found,
              struct err *e) MUST_USE;
/* Get the next leaf that has entries, and skip those.  *out is NULL at the end,
 * and otherwise valid until the cursor moves. */
int tree_next_leaf(struct tree_cursor *c, const struct page **out,
                   struct err *e) MUST_USE;
/* Look up `key`. *found is false if it does not exist. */
int tree_get(struct tree *t, const struct tree_bucket *b, const void *key,
             size_t len, struct page_item *out, bool *found,
             struct err *e) MUST_USE;
/* Get the last entry. *found is false if the bucket is empty. */
int tree_last(struct tree *t, const struct tree_bucket *b,
              struct page_item *out, bool *found, struct err *e) MUST_USE;
/* Get the path to the last key. path[0] is the root, and depth is at least
 * 1. */
int tree_right_edge(struct tree_cursor *c, struct tree *t,
                    const struct tree_bucket *b, struct err *e) MUST_USE;
