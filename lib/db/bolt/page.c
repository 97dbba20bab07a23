/* page.c - decodes and validates bbolt branch, leaf and freelist pages. */
#include "db/bolt/page.h"

#include "util/base/bytes.h"

enum { LEAF_IS_BUCKET = 0x01 };

const char *page_fault_text(enum page_fault fault)
{
	static const char *const texts[] = {
#define X(name, text) [name] = text,
		PAGE_FAULTS(X)
#undef X
	};

	return texts[fault];
}

bool page_fault_is_limit(enum page_fault fault)
{
	return fault == PAGE_TOO_LARGE || fault == PAGE_CROWDED;
}

int page_key_cmp(const void *a, size_t a_len, const void *b, size_t b_len)
{
	size_t n = a_len < b_len ? a_len : b_len;
	int c = n == 0 ? 0 : memcmp(a, b, n);

	if (c != 0)
		return c;
	return (a_len > b_len) - (a_len < b_len);
}

int page_key_order(struct page_key a, struct page_key b)
{
	return page_key_cmp(a.data, a.len, b.data, b.len);
}

bool page_item_is(const struct page_item *it, const char *name)
{
	return page_key_cmp(it->key, it->key_len, name, strlen(name)) == 0;
}

void page_view(struct page *p, const void *data, size_t size)
{
	const unsigned char *d = data;

	p->data = d;
	p->size = size;
	p->id = bytes_le64(d);
	p->flags = bytes_le16(d + 8);
	p->count = bytes_le16(d + 10);
	p->overflow = bytes_le32(d + 12);
}

static const unsigned char *element(const struct page *p, unsigned i)
{
	return p->data + PAGE_HEADER + (size_t)i * PAGE_ELEMENT;
}

struct page_item page_item(const struct page *p, unsigned i)
{
	const unsigned char *el = element(p, i);
	struct page_item it;

	it.is_bucket = (bytes_le32(el) & LEAF_IS_BUCKET) != 0;
	it.key = el + bytes_le32(el + 4);
	it.key_len = bytes_le32(el + 8);
	it.value = it.key + it.key_len;
	it.value_len = bytes_le32(el + 12);
	return it;
}

struct page_child page_child(const struct page *p, unsigned i)
{
	const unsigned char *el = element(p, i);

	return (struct page_child){
		.key = el + bytes_le32(el), .key_len = bytes_le32(el + 4),
		.page = bytes_le64(el + 8),
	};
}

struct page_key page_key(const struct page *p, unsigned i)
{
	const unsigned char *el = element(p, i);
	/* A leaf's element starts with its flags. */
	const unsigned char *pos = p->flags == PAGE_LEAF ? el + 4 : el;

	return (struct page_key){ el + bytes_le32(pos), bytes_le32(pos + 4) };
}

/* Check that the `len` bytes at offset `pos` from element `i` are inside the
 * page and after the element array. */
static bool inside(const struct page *p, unsigned i, uint64_t pos, uint64_t len)
{
	uint64_t at = PAGE_HEADER + (uint64_t)i * PAGE_ELEMENT + pos;

	return at >= PAGE_HEADER + (uint64_t)p->count * PAGE_ELEMENT &&
	       at + len <= p->size;
}

enum page_fault page_check(const struct page *p, uint64_t pages)
{
	const bool is_leaf = p->flags == PAGE_LEAF;
	struct page_key last = { .data = NULL };

	if (PAGE_HEADER + (size_t)p->count * PAGE_ELEMENT > p->size)
		return PAGE_BOUNDS;
	if (!is_leaf && p->flags != PAGE_BRANCH)
		return PAGE_WRONG_TYPE;
	if (!is_leaf && p->count == 0)
		return PAGE_NO_CHILD;
	for (unsigned i = 0; i < p->count; i++) {
		const unsigned char *el = element(p, i);
		const unsigned char *field = is_leaf ? el + 4 : el;
		const uint32_t pos = bytes_le32(field);
		const uint64_t key_len = bytes_le32(field + 4);
		const uint64_t value_len = is_leaf ? bytes_le32(el + 12) : 0;
		const uint64_t child = bytes_le64(el + 8);

		if (is_leaf && bytes_le32(el) > LEAF_IS_BUCKET)
			return PAGE_BAD_FLAGS;
		if (!inside(p, i, pos, key_len + value_len))
			return PAGE_BOUNDS;
		if (key_len == 0 || key_len > PAGE_KEY_MAX)
			return PAGE_NO_KEY;
		if (!is_leaf && (child < 2 || child >= pages))
			return PAGE_BAD_CHILD;
		if (i > 0 &&
		    page_key_cmp(last.data, last.len, el + pos, key_len) >= 0)
			return PAGE_ORDER;
		last = (struct page_key){ el + pos, key_len };
	}
	return PAGE_OK;
}

enum page_fault page_view_inline(struct page *p, const struct page_item *it)
{
	page_view(p, it->value + PAGE_BUCKET_HEADER,
	          it->value_len - PAGE_BUCKET_HEADER);
	if (p->flags != PAGE_LEAF || p->overflow != 0)
		return PAGE_WRONG_TYPE;
	return page_check(p, 0);
}

size_t page_used(const struct page *p)
{
	size_t used = PAGE_HEADER + (size_t)p->count * PAGE_ELEMENT;

	for (unsigned i = 0; i < p->count; i++) {
		const struct page_key key = page_key(p, i);
		const unsigned char *end = key.data + key.len;

		if (p->flags == PAGE_LEAF)
			end += page_item(p, i).value_len;
		if ((size_t)(end - p->data) > used)
			used = (size_t)(end - p->data);
	}
	return used;
}

/* A count that does not fit in 16 bits is stored as the first id. */
static const unsigned char *list_ids(const struct page *p)
{
	return p->data + PAGE_HEADER + (p->count == 0xFFFF ? 8 : 0);
}

uint64_t page_list_count(const struct page *p)
{
	return p->count == 0xFFFF ? bytes_le64(p->data + PAGE_HEADER)
	                          : p->count;
}

uint64_t page_list_id(const struct page *p, uint64_t i)
{
	return bytes_le64(list_ids(p) + i * 8);
}

enum page_fault page_list_check(const struct page *p, uint64_t pages)
{
	const uint64_t count = page_list_count(p);
	uint64_t last = 1;

	if (p->flags != PAGE_FREELIST)
		return PAGE_WRONG_TYPE;
	if (count > (p->size - (size_t)(list_ids(p) - p->data)) / 8)
		return PAGE_BOUNDS;
	for (uint64_t i = 0; i < count; i++) {
		uint64_t id = page_list_id(p, i);

		if (id <= last || id >= pages)
			return PAGE_BAD_LIST;
		last = id;
	}
	return PAGE_OK;
}
