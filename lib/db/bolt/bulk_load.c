/* bulk_load.c - builds bbolt B+trees bottom-up from sorted entries. */
#include "db/bolt/bulk_load.h"

#include "db/bolt/check_errors.h"
#include "util/base/array.h"
#include "util/base/bytes.h"

enum { COUNT_MAX = 0xFFFE };            /* maximum elements per page */

int bulk_load_open(struct bulk_load *d, struct outfile *out, uint32_t page_size,
                   unsigned fill, uint64_t first, struct err *e)
{
	*d = (struct bulk_load){
		.out = out, .page_size = page_size, .next = first,
		.limit = page_size / 100 * fill + page_size % 100 * fill / 100,
	};
	if (first == 2 && out != NULL)
		return outfile_zeros(out, 2 * (uint64_t)page_size, e);
	return 0;
}

static uint64_t element_size(bool leaf, const struct bulk_load_element *el)
{
	return PAGE_ELEMENT + (uint64_t)el->key_len +
	       (leaf ? el->value_len : 0);
}

uint64_t bulk_load_size(bool leaf, const struct bulk_load_element *items,
                        size_t n)
{
	uint64_t size = PAGE_HEADER;

	for (size_t i = 0; i < n; i++)
		size += element_size(leaf, &items[i]);
	return size;
}

/* ---- one page ---- */

/* Encode an element whose key begins `pos` bytes after `b`. */
static void format_element(unsigned char *b, bool leaf, uint64_t pos,
                           const struct bulk_load_element *el)
{
	if (leaf) {
		bytes_put_le32(b, el->is_bucket);
		bytes_put_le32(b + 4, (uint32_t)pos);
		bytes_put_le32(b + 8, el->key_len);
		bytes_put_le32(b + 12, el->value_len);
	} else {
		bytes_put_le32(b, (uint32_t)pos);
		bytes_put_le32(b + 4, el->key_len);
		bytes_put_le64(b + 8, el->child);
	}
}

static int put_elements(struct bulk_load *d, bool leaf,
                        const struct bulk_load_element *items, size_t n,
                        struct err *e)
{
	unsigned char b[PAGE_ELEMENT];
	uint64_t at = n * PAGE_ELEMENT;

	for (size_t i = 0; i < n; i++) {
		format_element(b, leaf, at - i * PAGE_ELEMENT, &items[i]);
		if (outfile_append(d->out, b, sizeof(b), e) < 0)
			return -1;
		at += items[i].key_len + (leaf ? items[i].value_len : 0);
	}
	return 0;
}

static int put_data(struct bulk_load *d, bool leaf,
                    const struct bulk_load_element *items, size_t n,
                    struct err *e)
{
	for (size_t i = 0; i < n; i++) {
		const struct bulk_load_element *el = &items[i];

		/* The key and value are usually adjacent in their source
		 * page. */
		if (leaf && el->value == el->key + el->key_len) {
			if (outfile_append(d->out, el->key, (size_t)el->key_len
			                   + el->value_len, e) < 0)
				return -1;
			continue;
		}
		if (outfile_append(d->out, el->key, el->key_len, e) < 0)
			return -1;
		if (leaf && outfile_append(d->out, el->value, el->value_len,
		                           e) < 0)
			return -1;
	}
	return 0;
}

static void page_header(unsigned char *h, uint64_t id, bool leaf, size_t n,
                        uint64_t overflow)
{
	bytes_put_le64(h, id);
	bytes_put_le16(h + 8, leaf ? PAGE_LEAF : PAGE_BRANCH);
	bytes_put_le16(h + 10, (uint16_t)n);
	bytes_put_le32(h + 12, (uint32_t)overflow);
}

int bulk_load_page(struct bulk_load *d, bool leaf,
                   const struct bulk_load_element *items, size_t n,
                   uint64_t *out_page, struct err *e)
{
	uint64_t size = bulk_load_size(leaf, items, n);
	uint64_t pages = (size + d->page_size - 1) / d->page_size;
	unsigned char h[PAGE_HEADER];

	if (n > COUNT_MAX || size > UINT32_MAX)
		return err_set(e, ERR_LIMIT,
		               "the entries do not fit in one bbolt page");
	page_header(h, d->next, leaf, n, pages - 1);
	if (d->out != NULL &&
	    (outfile_append(d->out, h, sizeof(h), e) < 0 ||
	     put_elements(d, leaf, items, n, e) < 0 ||
	     put_data(d, leaf, items, n, e) < 0 ||
	     outfile_zeros(d->out, pages * d->page_size - size, e) < 0))
		return -1;
	*out_page = d->next;
	d->next += pages;
	return 0;
}

/* Encode a leaf into the zeroed memory at `p`. */
static void format_leaf(unsigned char *p, uint64_t id, uint64_t overflow,
                        const struct bulk_load_element *items, size_t n)
{
	size_t at = PAGE_HEADER + n * PAGE_ELEMENT;

	page_header(p, id, true, n, overflow);
	for (size_t i = 0; i < n; i++) {
		const struct bulk_load_element *el = &items[i];
		size_t head = PAGE_HEADER + i * PAGE_ELEMENT;

		format_element(p + head, true, at - head, el);
		(void)memcpy(p + at, el->key, el->key_len);
		at += el->key_len;
		if (el->value != NULL)
			(void)memcpy(p + at, el->value, el->value_len);
		at += el->value_len;
	}
}

int bulk_load_overwrite(struct bulk_load *d, const struct page *old,
                        const struct bulk_load_element *items, size_t n,
                        struct err *e)
{
	uint64_t size = bulk_load_size(true, items, n);
	size_t pages = (size_t)((size + d->page_size - 1) / d->page_size);
	AUTO_FREE unsigned char *p = NULL;

	/* Entries that overlap in the old page need more space than it has. */
	if (size > old->size)
		return err_set(e, ERR_CORRUPT, "page %" PRIu64 " has "
		               "overlapping entries", old->id);
	p = calloc(pages, d->page_size);
	if (p == NULL)
		return err_nomem(e);
	format_leaf(p, old->id, pages - 1, items, n);
	return outfile_put_at(d->out, old->id * d->page_size, p,
	                      pages * d->page_size, e);
}

/* ---- building a tree bottom-up ---- */

static int level_add(struct bulk_load *d, unsigned at,
                     const struct bulk_load_element *el, struct err *e);

/* Write the first `n` elements of a level as a page. */
static int level_flush(struct bulk_load *d, unsigned at, size_t n,
                       struct err *e)
{
	struct bulk_load_level *l = &d->levels[at];
	struct bulk_load_element up = { .key = l->items[0].key,
	                                .key_len = l->items[0].key_len };

	if (bulk_load_page(d, at == 0, l->items, n, &up.child, e) < 0)
		return -1;
	l->n -= n;
	(void)memmove(l->items, l->items + n, l->n * sizeof(*l->items));
	l->size = bulk_load_size(at == 0, l->items, l->n);
	return level_add(d, at + 1, &up, e);
}

static bool is_full(const struct bulk_load *d, unsigned at,
                    const struct bulk_load_element *el)
{
	const struct bulk_load_level *l = &d->levels[at];
	uint64_t size = l->size + element_size(at == 0, el);

	if (l->n == 0 || (size <= d->limit && l->n < COUNT_MAX))
		return false;
	/* Put at least two entries in a leaf, using overflow pages, unless
	 * together they exceed BULK_LOAD_RUN_MAX. */
	if (at == 0)
		return l->n > 1 || size > BULK_LOAD_RUN_MAX;
	return l->n > 2;
}

static int level_add(struct bulk_load *d, unsigned at,
                     const struct bulk_load_element *el, struct err *e)
{
	struct bulk_load_level *l;

	if (at == BULK_LOAD_LEVELS)
		return err_set(e, ERR_LIMIT, "the tree is more than %d "
		               "levels high", BULK_LOAD_LEVELS);
	l = &d->levels[at];
	for (; d->height <= at; d->height++) {
		d->levels[d->height].n = 0;
		d->levels[d->height].size = PAGE_HEADER;
	}
	/* bbolt panics if it ever has to merge the only child of a branch. So
	 * hold back the last element of a full branch, in case only one more
	 * element follows. */
	if (is_full(d, at, el) &&
	    level_flush(d, at, at == 0 ? l->n : l->n - 1, e) < 0)
		return -1;
	if (ARRAY_RESERVE(l->items, l->n, l->cap, e) < 0)
		return -1;
	l->items[l->n++] = *el;
	l->size += element_size(at == 0, el);
	return 0;
}

/* Write the pending pages and return the root. A top branch with a single child
 * is not written; that child becomes the root. */
static int tree_end(struct bulk_load *d, uint64_t *out_root, struct err *e)
{
	const struct bulk_load_level *l;

	if (d->height == 0)
		return bulk_load_page(d, true, NULL, 0, out_root, e);
	/* Flushing may increase the height, so re-read it in each iteration. */
	for (unsigned at = 0; at + 1 < d->height; at++)
		if (level_flush(d, at, d->levels[at].n, e) < 0)
			return -1;
	l = &d->levels[d->height - 1];
	if (d->height > 1 && l->n == 1) {
		*out_root = l->items[0].child;
		return 0;
	}
	return bulk_load_page(d, d->height == 1, l->items, l->n, out_root, e);
}

static int put(struct bulk_load *d, const struct bulk_load_element *el,
               struct err *e)
{
	const struct bulk_load_level *l = &d->levels[0];
	const struct bulk_load_element *last;

	if (d->height > 0 && l->n > 0) {
		last = &l->items[l->n - 1];
		if (page_key_cmp(last->key, last->key_len, el->key,
		                 el->key_len) >= 0)
			return err_set(e, ERR_CORRUPT, "key '%s' is out of "
			               "order",
			               SHOWN_DB_KEY(el->key, el->key_len));
	}
	return level_add(d, 0, el, e);
}

/* ---- buckets ---- */

int bulk_load_bucket(struct bulk_load *d, const void *name, size_t len,
                     uint64_t sequence, struct err *e)
{
	if (d->bucket != NULL)
		return err_set(e, ERR_SYS, "nested buckets are not supported");
	d->bucket = name;
	d->bucket_len = len;
	d->sequence = sequence;
	d->height = 0;
	return 0;
}

int bulk_load_put(struct bulk_load *d, const void *key, size_t key_len,
                  const void *value, size_t value_len, struct err *e)
{
	const struct bulk_load_element el = {
		.key = key, .key_len = (uint32_t)key_len,
		.value = value, .value_len = (uint32_t)value_len,
	};

	if (key_len == 0 || key_len > PAGE_KEY_MAX || value_len > INT32_MAX)
		return err_set(e, ERR_CORRUPT, "an entry is too large");
	return put(d, &el, e);
}

int bulk_load_link(struct bulk_load *d, const struct bulk_load_element *first,
                   uint64_t page, struct err *e)
{
	const struct bulk_load_element el = {
		.key = first->key, .key_len = first->key_len, .child = page,
	};

	return level_add(d, 1, &el, e);
}

/* Store the bucket inline, in the value of its root bucket entry. */
static int put_inline(struct bulk_load *d, struct err *e)
{
	const struct bulk_load_level *l = &d->levels[0];
	size_t n = d->height == 0 ? 0 : l->n;
	size_t size = n == 0 ? PAGE_HEADER : (size_t)l->size;
	AUTO_FREE unsigned char *v = calloc(1, PAGE_BUCKET_HEADER + size);

	if (v == NULL)
		return err_nomem(e);
	bytes_put_le64(v + 8, d->sequence);
	format_leaf(v + PAGE_BUCKET_HEADER, 0, 0, l->items, n);
	return mem_bucket_put(&d->top, d->bucket, d->bucket_len, v,
	                      PAGE_BUCKET_HEADER + size, e);
}

int bulk_load_bucket_end(struct bulk_load *d, struct err *e)
{
	unsigned char v[PAGE_BUCKET_HEADER];
	uint64_t root;
	int rc;

	if (d->height == 0 ||
	    (d->height == 1 && d->levels[0].size <= d->page_size / 4)) {
		rc = put_inline(d, e);
	} else {
		if (tree_end(d, &root, e) < 0)
			return -1;
		bytes_put_le64(v, root);
		bytes_put_le64(v + 8, d->sequence);
		rc = mem_bucket_put(&d->top, d->bucket, d->bucket_len, v,
		                    sizeof(v), e);
	}
	d->bucket = NULL;
	d->height = 0;
	return rc;
}

int bulk_load_copy(struct bulk_load *d, const char *name,
                   const struct mem_bucket *entries, struct err *e)
{
	if (bulk_load_bucket(d, name, strlen(name), 0, e) < 0)
		return -1;
	for (size_t i = 0; i < entries->n; i++) {
		const struct mem_bucket_item *it = &entries->items[i];

		if (bulk_load_put(d, it->key, it->key_len, it->value,
		                  it->value_len, e) < 0)
			return -1;
	}
	return bulk_load_bucket_end(d, e);
}

int bulk_load_adopt(struct bulk_load *d, const void *name, size_t len,
                    const void *header, size_t header_len, struct err *e)
{
	return mem_bucket_put(&d->top, name, len, header, header_len, e);
}

static int write_metas(struct bulk_load *d, const struct meta *m, struct err *e)
{
	AUTO_FREE unsigned char *b = calloc(2, d->page_size);
	struct meta older = *m;

	if (b == NULL)
		return err_nomem(e);
	/* As in bbolt, the parity of the txid selects the meta page. */
	older.txid--;
	meta_format(m->txid % 2 == 0 ? m : &older, 0, b);
	meta_format(m->txid % 2 == 0 ? &older : m, 1, b + d->page_size);
	return outfile_put_at(d->out, 0, b, 2 * d->page_size, e);
}

int bulk_load_finish(struct bulk_load *d, uint64_t txid, uint64_t sequence,
                     struct meta *out_meta, struct err *e)
{
	struct meta m = {
		.page_size = (uint32_t)d->page_size, .sequence = sequence,
		/* Add 2 so that both meta pages supersede the old ones. */
		.freelist = META_NO_FREELIST, .txid = txid + 2,
	};

	d->height = 0;
	for (size_t i = 0; i < d->top.n; i++) {
		const struct mem_bucket_item *it = &d->top.items[i];
		const struct bulk_load_element el = {
			.key = it->key, .key_len = it->key_len,
			.value = it->value, .value_len = it->value_len,
			.is_bucket = true,
		};

		if (put(d, &el, e) < 0)
			return -1;
	}
	if (tree_end(d, &m.root, e) < 0)
		return -1;
	m.pages = d->next;
	if (d->out != NULL && write_metas(d, &m, e) < 0)
		return -1;
	*out_meta = m;
	return 0;
}

void bulk_load_close(struct bulk_load *d)
{
	for (unsigned i = 0; i < BULK_LOAD_LEVELS; i++)
		free(d->levels[i].items);
	mem_bucket_close(&d->top);
	*d = (struct bulk_load)BULK_LOAD_INIT;
}
