/* mem_bucket.h - a sorted in-memory copy of a small bucket. */
#pragma once

#include "util/base/err.h"

enum { MEM_BUCKET_BYTES_MAX = 32 << 20 };  /* keys and values together */

struct mem_bucket_item {
	unsigned char *key, *value;     /* one allocation, key first */
	uint32_t key_len, value_len;
};

struct mem_bucket {
	struct mem_bucket_item *items;
	size_t n, cap, bytes;
};
#define MEM_BUCKET_INIT { .items = NULL }

/* Add a copy of an entry, replacing any entry with the same key. */
int mem_bucket_put(struct mem_bucket *s, const void *key, size_t key_len,
                   const void *value, size_t value_len, struct err *e) MUST_USE;
/* Remove an entry if it exists. */
void mem_bucket_delete(struct mem_bucket *s, const void *key, size_t key_len);
/* Returns NULL if the key does not exist. */
const struct mem_bucket_item *mem_bucket_find(const struct mem_bucket *s,
                                              const void *key, size_t key_len);
/* Put and find for keys that are strings. */
int mem_bucket_set(struct mem_bucket *s, const char *key, const void *value,
                   size_t value_len, struct err *e) MUST_USE;
const struct mem_bucket_item *mem_bucket_get(const struct mem_bucket *s,
                                             const char *key);
void mem_bucket_close(struct mem_bucket *s);
