/* s3_cache.h - what is known about the objects of a bucket, in memory.
 *
 * An entry has an object's metadata from the last listing or HEAD request, and
 * the bytes at both of its ends that were downloaded since it last changed. The
 * bytes of the least recently used objects are dropped to stay within a limit.
 * This module sends no requests. */
#pragma once

#include <sys/queue.h>

#include "backup/store/s3_list.h"
#include "util/base/digest.h"

enum { S3_CACHE_BYTES = 32 << 20, S3_CACHE_OBJECT_BYTES = 16 << 20 };

struct s3_cache_end {
	char *data;
	size_t len;
	uint64_t expected;              /* bytes that will be read */
};

struct s3_cache_object {
	const char *key, *etag, *version;
	uint64_t size;
	int64_t mtime;
	char sha256[DIGEST_HEX + 1];    /* from the metadata, or "" */
	char served[S3_LIST_ETAG];      /* the content's tag in a GET, or "" */
	struct s3_cache_end head, tail; /* they never overlap */
	const char *archived;           /* the error code for that, or NULL */
	bool unlisted;                  /* not yet seen in this listing */
	TAILQ_ENTRY(s3_cache_object) all, filled, queue;
};

TAILQ_HEAD(s3_cache_list, s3_cache_object);

struct s3_cache {
	void *by_key;                   /* for tsearch() */
	/* All objects; those with bytes, least recently used first; and those
	 * that will be read, in that order. */
	struct s3_cache_list all, filled, queue;
	size_t bytes;
	bool keeps_bytes;               /* set by s3_cache_expect() */
};

void s3_cache_init(struct s3_cache *c);
void s3_cache_clear(struct s3_cache *c);
/* Return the entry of `key`, or NULL. */
struct s3_cache_object *s3_cache_find(struct s3_cache *c, const char *key);
/* Record the current metadata of an object. Its entry is replaced unless the
 * ETag shows that it is unchanged. Returns NULL if memory runs out. */
struct s3_cache_object *s3_cache_update(struct s3_cache *c,
                                        const struct s3_list_item *i,
                                        struct err *e);
/* Free the entry of `key`, if there is one. */
void s3_cache_forget(struct s3_cache *c, const char *key);
/* Call these before and after a listing, to forget the objects directly under
 * `prefix` that were not updated in between. */
void s3_cache_begin_listing(struct s3_cache *c, const char *prefix);
void s3_cache_end_listing(struct s3_cache *c);

/* Move `o` to the end of the queue, or take it out if both counts are 0. */
void s3_cache_expect(struct s3_cache *c, struct s3_cache_object *o,
                     uint64_t head, uint64_t tail);
bool s3_cache_is_expected(const struct s3_cache_object *o);
/* Narrow a range to the part that is not cached. Returns false if that is
 * empty. */
bool s3_cache_lacks(const struct s3_cache_object *o, uint64_t *from,
                    uint64_t *to);
/* Copy the cached parts of a range to their positions in `out`. */
void s3_cache_copy(struct s3_cache *c, struct s3_cache_object *o, uint64_t from,
                   uint64_t to, char *out);
/* Offer bytes that the cache lacks. They are kept if they extend one end. */
void s3_cache_keep(struct s3_cache *c, struct s3_cache_object *o, uint64_t at,
                   const char *data, size_t len);
