/* salvage.c - walks bbolt trees past damaged pages. */
#include "db/bolt/salvage.h"

#include "util/base/bytes.h"

enum {
	DEPTH_MAX = 64,
	PAGE_SIZE_MAX = 256 << 10,      /* the largest that Linux uses */
};

/* ---- opening ---- */

static bool has_header(const struct salvage *s, size_t page_size, uint64_t id)
{
	struct page p;

	if (id < 2 || id > s->size / page_size ||
	    s->size - id * page_size < PAGE_HEADER)
		return false;
	page_view(&p, s->data + id * page_size, PAGE_HEADER);
	return p.id == id && (p.flags == PAGE_LEAF || p.flags == PAGE_BRANCH ||
	                      p.flags == PAGE_FREELIST);
}

static bool read_meta(struct salvage *s, size_t offset)
{
	struct meta *m = &s->metas[s->meta_count];
	struct err why = ERR_INIT;

	/* An invalid meta page is expected here, and shows in `meta_count`. */
	if (offset >= s->size ||
	    meta_parse(m, s->data + offset, s->size - offset, &why) < 0 ||
	    (offset != 0 && m->page_size != offset))
		return false;
	s->page_size = m->page_size;
	s->meta_count++;
	return true;
}

/* Each page starts with its own number, which matches only one page size. */
static void infer_page_size(struct salvage *s)
{
	uint64_t most = 0;

	for (size_t size = META_PAGE_MIN; size <= PAGE_SIZE_MAX; size *= 2) {
		uint64_t headers = 0;

		for (uint64_t id = 2; id <= s->size / size; id++)
			headers += has_header(s, size, id);
		if (headers > most) {
			most = headers;
			s->page_size = size;
		}
	}
}

int salvage_open(struct salvage *s, const void *data, size_t size,
                 struct err *e)
{
	*s = (struct salvage){ .data = data, .size = size };
	if (read_meta(s, 0))
		(void)read_meta(s, s->page_size);
	for (size_t at = META_PAGE_MIN;
	     s->meta_count == 0 && at <= PAGE_SIZE_MAX; at *= 2)
		(void)read_meta(s, at);
	if (s->meta_count == 0)
		infer_page_size(s);
	if (s->meta_count == 2 && s->metas[1].txid > s->metas[0].txid) {
		const struct meta older = s->metas[0];

		s->metas[0] = s->metas[1];
		s->metas[1] = older;
	}
	if (s->page_size > 0)
		s->pages = (size + s->page_size - 1) / s->page_size;
	s->visited = calloc(s->pages / 8 + 1, 1);
	return s->visited == NULL ? err_nomem(e) : 0;
}

void salvage_restart(struct salvage *s)
{
	(void)memset(s->visited, 0, s->pages / 8 + 1);
	s->has_misfit = false;
}

void salvage_close(struct salvage *s)
{
	free(s->visited);
	*s = (struct salvage)SALVAGE_INIT;
}

/* ---- pages ---- */

static bool is_visited(const struct salvage *s, uint64_t id)
{
	return (s->visited[id / 8] >> id % 8 & 1) != 0;
}

/* A value with a table of small numbers can resemble a page header.  In a real
 * leaf or branch, the first key also follows the elements directly. */
static bool is_reused(const struct salvage *s, uint64_t id)
{
	struct page p;

	if (!has_header(s, s->page_size, id) ||
	    s->size - id * s->page_size < PAGE_HEADER + PAGE_ELEMENT)
		return false;
	page_view(&p, s->data + id * s->page_size, PAGE_HEADER);
	if (p.count == 0 || p.flags == PAGE_FREELIST)
		return p.count > 0;
	return bytes_le32(p.data + PAGE_HEADER + (p.flags == PAGE_LEAF ? 4 : 0))
	       == (size_t)p.count * PAGE_ELEMENT;
}

/* Get page `id`.  Its overflow pages end early at the end of the file, or at a
 * page that has been reused. */
static bool read_page(const struct salvage *s, uint64_t id, struct page *out)
{
	uint64_t end = id + 1;

	if (id >= s->pages || !has_header(s, s->page_size, id) ||
	    is_visited(s, id))
		return false;
	page_view(out, s->data + id * s->page_size, 0);
	while (end <= id + out->overflow && end < s->pages &&
	       !is_visited(s, end) && !is_reused(s, end))
		end++;
	out->size = (end < s->pages ? end * s->page_size : s->size) -
	            id * s->page_size;
	return true;
}

/* bbolt stores the entries of a leaf without space between them, so a damaged
 * offset or length shows.  Return the number of leading entries that are inside
 * the page, and reduce its size to them. */
static unsigned trim_leaf(struct page *p)
{
	size_t end = PAGE_HEADER + (size_t)p->count * PAGE_ELEMENT;
	unsigned i;

	if (end > p->size)
		return 0;
	for (i = 0; i < p->count; i++) {
		const size_t at = PAGE_HEADER + (size_t)i * PAGE_ELEMENT;
		const uint64_t len = (uint64_t)bytes_le32(p->data + at + 8) +
		                     bytes_le32(p->data + at + 12);

		/* The fault may be in the length of the previous entry. */
		if (at + bytes_le32(p->data + at + 4) != end)
			return i > 0 ? i - 1 : 0;
		if (len > p->size - end)
			break;
		end += len;
	}
	p->size = end;
	return i;
}

/* Visit the first `readable` entries.  A key that is out of order is damaged
 * itself or follows a damaged one, so the visitor must validate each entry. */
static int visit_leaf(const struct salvage_visitor *v, const struct page *p,
                      unsigned readable, struct err *e)
{
	for (unsigned i = 0; i < readable; i++) {
		const struct page_item it = page_item(p, i);

		if (v->item(v->arg, p, it.key_len > 0 ? &it : NULL, e) < 0)
			return -1;
	}
	return readable < p->count ? v->item(v->arg, p, NULL, e) : 0;
}

/* ---- trees ---- */

static int report_lost(const struct salvage_visitor *v, struct page_key from,
                       struct page_key to, struct err *e)
{
	return v->lost != NULL ? v->lost(v->arg, from, to, e)
	                       : v->item(v->arg, NULL, NULL, e);
}

/* A stale page, left by a lost write, has other keys than its parent says. */
static bool fits(const struct page *p, unsigned count, struct page_key from,
                 struct page_key to)
{
	if (count == 0)
		return from.data == NULL && p->count == 0;
	return (from.data == NULL ||
	        page_key_order(page_key(p, 0), from) == 0) &&
	       (to.data == NULL ||
	        page_key_order(page_key(p, count - 1), to) < 0);
}

/* The keys of a branch directly follow its elements, so a damaged count shows.
 */
static bool is_intact_branch(const struct page *p)
{
	return page_check(p, UINT64_MAX) == PAGE_OK && p->count > 0 &&
	       page_child(p, 0).key ==
	               p->data + PAGE_HEADER + (size_t)p->count * PAGE_ELEMENT;
}

static int walk_page(struct salvage *s, const struct salvage_visitor *v,
                     uint64_t id, struct page_key from, struct page_key to,
                     unsigned depth, struct err *e)
{
	struct page p;
	unsigned count;

	if (depth == DEPTH_MAX || !read_page(s, id, &p) ||
	    (p.flags != PAGE_LEAF && !is_intact_branch(&p)))
		return report_lost(v, from, to, e);
	count = p.flags == PAGE_LEAF ? trim_leaf(&p) : p.count;
	if (!fits(&p, count, from, to)) {
		s->has_misfit |= count > 0;
		return report_lost(v, from, to, e);
	}
	for (uint64_t n = id; (n - id) * s->page_size < p.size; n++)
		s->visited[n / 8] |= (unsigned char)(1 << n % 8);
	if (p.flags == PAGE_LEAF)
		return visit_leaf(v, &p, count, e);
	for (unsigned i = 0; i < count; i++)
		if (walk_page(s, v, page_child(&p, i).page, page_key(&p, i),
		              i + 1 < count ? page_key(&p, i + 1) : to,
		              depth + 1, e) < 0)
			return -1;
	return 0;
}

int salvage_walk(struct salvage *s, uint64_t root,
                 const struct salvage_visitor *v, struct err *e)
{
	const struct page_key unbounded = { NULL, 0 };

	return walk_page(s, v, root, unbounded, unbounded, 0, e);
}

int salvage_bucket(struct salvage *s, const struct page_item *bucket,
                   const struct salvage_visitor *v, struct err *e)
{
	const struct page_key unbounded = { NULL, 0 };
	struct page p;

	if (bucket->value_len == PAGE_BUCKET_HEADER)
		return salvage_walk(s, bytes_le64(bucket->value), v, e);
	if (bucket->value_len < PAGE_BUCKET_HEADER + PAGE_HEADER)
		return report_lost(v, unbounded, unbounded, e);
	page_view(&p, bucket->value + PAGE_BUCKET_HEADER,
	          bucket->value_len - PAGE_BUCKET_HEADER);
	if (bytes_le64(bucket->value) != 0 || p.flags != PAGE_LEAF)
		return report_lost(v, unbounded, unbounded, e);
	return visit_leaf(v, &p, trim_leaf(&p), e);
}

int salvage_unreached(const struct salvage *s, uint64_t id,
                      const struct salvage_visitor *v, struct err *e)
{
	struct page p;

	if (!read_page(s, id, &p) || p.flags != PAGE_LEAF)
		return 0;
	return visit_leaf(v, &p, trim_leaf(&p), e);
}
