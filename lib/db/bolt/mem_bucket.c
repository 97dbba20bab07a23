/* mem_bucket.c - a sorted in-memory array of keys and values. */
#include "db/bolt/mem_bucket.h"

#include "db/bolt/page.h"
#include "util/base/array.h"
#include "util/base/search.h"

static bool is_before(const void *item, const void *key)
{
	const struct mem_bucket_item *it = item;
	const struct page_key *k = key;

	return page_key_cmp(it->key, it->key_len, k->data, k->len) < 0;
}

/* Return the index of `key`, or the index at which to insert it. */
static size_t search(const struct mem_bucket *s, const void *key, size_t len)
{
	return search_lower_bound(s->items, s->n, sizeof(*s->items),
	                          &(struct page_key){ key, len }, is_before);
}

int mem_bucket_put(struct mem_bucket *s, const void *key, size_t key_len,
                   const void *value, size_t value_len, struct err *e)
{
	struct mem_bucket_item it = { .key_len = (uint32_t)key_len,
	                              .value_len = (uint32_t)value_len };
	size_t at;

	if (key_len == 0 || key_len > PAGE_KEY_MAX ||
	    value_len > MEM_BUCKET_BYTES_MAX ||
	    s->bytes + key_len + value_len > MEM_BUCKET_BYTES_MAX)
		return err_set(e, ERR_LIMIT,
		               "a metadata bucket is larger than %d bytes",
		               MEM_BUCKET_BYTES_MAX);
	if (ARRAY_RESERVE(s->items, s->n, s->cap, e) < 0)
		return -1;
	it.key = malloc(key_len + value_len);
	if (it.key == NULL)
		return err_nomem(e);
	it.value = it.key + key_len;
	(void)memcpy(it.key, key, key_len);
	if (value_len > 0)
		(void)memcpy(it.value, value, value_len);
	mem_bucket_delete(s, key, key_len);
	at = search(s, key, key_len);
	(void)memmove(s->items + at + 1, s->items + at,
	              (s->n - at) * sizeof(it));
	s->items[at] = it;
	s->n++;
	s->bytes += key_len + value_len;
	return 0;
}

void mem_bucket_delete(struct mem_bucket *s, const void *key, size_t key_len)
{
	size_t at = search(s, key, key_len);

	if (mem_bucket_find(s, key, key_len) == NULL)
		return;
	s->bytes -= s->items[at].key_len + s->items[at].value_len;
	free(s->items[at].key);
	s->n--;
	(void)memmove(s->items + at, s->items + at + 1,
	              (s->n - at) * sizeof(*s->items));
}

const struct mem_bucket_item *mem_bucket_find(const struct mem_bucket *s,
                                              const void *key, size_t key_len)
{
	size_t at = search(s, key, key_len);

	if (at == s->n ||
	    page_key_cmp(s->items[at].key, s->items[at].key_len, key,
	                 key_len) != 0)
		return NULL;
	return &s->items[at];
}

int mem_bucket_set(struct mem_bucket *s, const char *key, const void *value,
                   size_t value_len, struct err *e)
{
	return mem_bucket_put(s, key, strlen(key), value, value_len, e);
}

const struct mem_bucket_item *mem_bucket_get(const struct mem_bucket *s,
                                             const char *key)
{
	return mem_bucket_find(s, key, strlen(key));
}

void mem_bucket_close(struct mem_bucket *s)
{
	for (size_t i = 0; i < s->n; i++)
		free(s->items[i].key);
	free(s->items);
	*s = (struct mem_bucket)MEM_BUCKET_INIT;
}
