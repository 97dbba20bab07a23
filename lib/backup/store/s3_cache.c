/* s3_cache.c - keep the metadata and the downloaded bytes of S3 objects. */
#include "backup/store/s3_cache.h"

#include <search.h>

#include "util/base/str.h"

/* Of an object that does not fit, only the ends are worth keeping. */
enum { LARGE_OBJECT_BYTES = 1 << 20 };

static size_t bytes_of(const struct s3_cache_object *o)
{
	return o->head.len + o->tail.len;
}

static void drop_bytes(struct s3_cache *c, struct s3_cache_object *o)
{
	if (bytes_of(o) == 0)
		return;
	TAILQ_REMOVE(&c->filled, o, filled);
	c->bytes -= bytes_of(o);
	free(o->head.data);
	free(o->tail.data);
	o->head.data = o->tail.data = NULL;
	o->head.len = o->tail.len = 0;
}

static int by_key(const void *a, const void *b)
{
	const struct s3_cache_object *x = a, *y = b;

	return strcmp(x->key, y->key);
}

void s3_cache_init(struct s3_cache *c)
{
	*c = (struct s3_cache){ .by_key = NULL };
	TAILQ_INIT(&c->all);
	TAILQ_INIT(&c->filled);
	TAILQ_INIT(&c->queue);
}

struct s3_cache_object *s3_cache_find(struct s3_cache *c, const char *key)
{
	const struct s3_cache_object wanted = { .key = key };
	struct s3_cache_object **found = tfind(&wanted, &c->by_key, by_key);

	return found == NULL ? NULL : *found;
}

void s3_cache_forget(struct s3_cache *c, const char *key)
{
	struct s3_cache_object *o = s3_cache_find(c, key);

	if (o == NULL)
		return;
	drop_bytes(c, o);
	s3_cache_expect(c, o, 0, 0);
	TAILQ_REMOVE(&c->all, o, all);
	(void)tdelete(o, &c->by_key, by_key);
	free(o);
}

void s3_cache_clear(struct s3_cache *c)
{
	while (!TAILQ_EMPTY(&c->all))
		s3_cache_forget(c, TAILQ_FIRST(&c->all)->key);
}

/* The strings follow the struct in the same allocation. */
static struct s3_cache_object *new_object(const struct s3_list_item *i)
{
	struct s3_cache_object *o =
		calloc(1, sizeof(*o) + strlen(i->key) + strlen(i->etag) +
		          strlen(i->version) + 3);
	char *text;

	if (o == NULL)
		return NULL;
	o->key = text = (char *)(o + 1);
	o->etag = text = stpcpy(text, i->key) + 1;
	o->version = text = stpcpy(text, i->etag) + 1;
	(void)stpcpy(text, i->version);
	o->size = i->size;
	return o;
}

struct s3_cache_object *s3_cache_update(struct s3_cache *c,
                                        const struct s3_list_item *i,
                                        struct err *e)
{
	struct s3_cache_object *o = s3_cache_find(c, i->key);

	if (o == NULL || o->size != i->size || i->etag[0] == '\0' ||
	    strcmp(o->etag, i->etag) != 0) {
		s3_cache_forget(c, i->key);
		o = new_object(i);
		if (o == NULL || tsearch(o, &c->by_key, by_key) == NULL) {
			free(o);
			(void)err_nomem(e);
			return NULL;
		}
		TAILQ_INSERT_TAIL(&c->all, o, all);
	}
	o->mtime = i->mtime_ms / 1000;
	o->unlisted = false;
	return o;
}

void s3_cache_begin_listing(struct s3_cache *c, const char *prefix)
{
	struct s3_cache_object *o;

	for (o = TAILQ_FIRST(&c->all); o != NULL; o = TAILQ_NEXT(o, all)) {
		const char *name = str_skip_prefix(o->key, prefix);

		o->unlisted = name != NULL && strchr(name, '/') == NULL;
	}
}

void s3_cache_end_listing(struct s3_cache *c)
{
	struct s3_cache_object *o, *next;

	for (o = TAILQ_FIRST(&c->all); o != NULL; o = next) {
		next = TAILQ_NEXT(o, all);
		if (o->unlisted)
			s3_cache_forget(c, o->key);
	}
}

static size_t room_for(const struct s3_cache_object *o)
{
	return o->size <= S3_CACHE_OBJECT_BYTES ? o->size : LARGE_OBJECT_BYTES;
}

bool s3_cache_is_expected(const struct s3_cache_object *o)
{
	return o->head.expected > 0 || o->tail.expected > 0;
}

void s3_cache_expect(struct s3_cache *c, struct s3_cache_object *o,
                     uint64_t head, uint64_t tail)
{
	if (s3_cache_is_expected(o))
		TAILQ_REMOVE(&c->queue, o, queue);
	if (head >= o->size || tail >= o->size - head) {
		head = o->size;
		tail = 0;
	}
	if (head + tail > room_for(o))
		head = tail = 0;
	o->head.expected = head;
	o->tail.expected = tail;
	if (!s3_cache_is_expected(o))
		return;
	TAILQ_INSERT_TAIL(&c->queue, o, queue);
	c->keeps_bytes = true;
}

bool s3_cache_lacks(const struct s3_cache_object *o, uint64_t *from,
                    uint64_t *to)
{
	if (*from < o->head.len)
		*from = o->head.len;
	if (*to > o->size - o->tail.len)
		*to = o->size - o->tail.len;
	return *from < *to;
}

static void copy_end(const struct s3_cache_end *end, uint64_t at, uint64_t from,
                     uint64_t to, char *out)
{
	const uint64_t first = from > at ? from : at;
	const uint64_t last = to < at + end->len ? to : at + end->len;

	if (first < last)
		(void)memcpy(out + (first - from), end->data + (first - at),
		             last - first);
}

void s3_cache_copy(struct s3_cache *c, struct s3_cache_object *o, uint64_t from,
                   uint64_t to, char *out)
{
	if (bytes_of(o) == 0)
		return;
	copy_end(&o->head, 0, from, to, out);
	copy_end(&o->tail, o->size - o->tail.len, from, to, out);
	TAILQ_REMOVE(&c->filled, o, filled);
	TAILQ_INSERT_TAIL(&c->filled, o, filled);
}

void s3_cache_keep(struct s3_cache *c, struct s3_cache_object *o, uint64_t at,
                   const char *data, size_t len)
{
	const bool at_head = at == o->head.len;
	struct s3_cache_end *end = at_head ? &o->head : &o->tail;
	char *all;

	if (!c->keeps_bytes || len == 0 || bytes_of(o) + len > room_for(o) ||
	    (!at_head && at + len != o->size - o->tail.len))
		return;
	/* Without memory, the bytes are downloaded again when they are read. */
	all = realloc(end->data, end->len + len);
	if (all == NULL)
		return;
	if (!at_head)
		(void)memmove(all + len, all, end->len);
	(void)memcpy(at_head ? all + end->len : all, data, len);
	if (bytes_of(o) > 0)
		TAILQ_REMOVE(&c->filled, o, filled);
	TAILQ_INSERT_TAIL(&c->filled, o, filled);
	end->data = all;
	end->len += len;
	c->bytes += len;
	while (c->bytes > S3_CACHE_BYTES)
		drop_bytes(c, TAILQ_FIRST(&c->filled));
}
