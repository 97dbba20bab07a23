/* tree.c - validating cursors over a memory-mapped bbolt file. */
#include "db/bolt/tree.h"

#include <sys/mman.h>

#include "db/bolt/check_errors.h"
#include "util/base/bytes.h"

/* ---- opening ---- */

static int read_metas(struct tree *t, struct err *e)
{
	struct meta m0, m1;
	bool ok0 = meta_parse(&m0, t->map, t->map_len, e) == 0;
	bool ok1 = meta_find_second(&m1, ok0 ? &m0 : NULL, t->map, t->map_len);
	const struct meta *m = meta_choose(ok0 ? &m0 : NULL, ok1 ? &m1 : NULL);

	if (m == NULL)
		return err_wrap(e, "not a bbolt database");
	t->meta = *m;
	if (t->meta.pages * t->meta.page_size > t->map_len)
		return err_set(e, ERR_CORRUPT,
		               "truncated: %zu bytes, but %" PRIu64 " pages of "
		               "%" PRIu32 " bytes need %" PRIu64,
		               t->map_len, t->meta.pages, t->meta.page_size,
		               t->meta.pages * t->meta.page_size);
	return 0;
}

int tree_open(struct tree *t, int fd, struct err *e)
{
	void *map;

	*t = (struct tree)TREE_INIT;
	if (fstat(fd, &t->st) < 0)
		return err_sys(e, "cannot stat the database");
	if (!S_ISREG(t->st.st_mode))
		return err_set(e, ERR_REFUSED, "not a regular file");
	if (t->st.st_size < META_BYTES)
		return err_set(e, ERR_CORRUPT,
		               "%jd bytes is too small for a database",
		               (intmax_t)t->st.st_size);
	/* Some network file systems allow only private mappings. */
	map = mmap(NULL, (size_t)t->st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
	if (map == MAP_FAILED)
		return err_sys(e, "cannot map the database");
	t->fd = fd;
	t->map = map;
	t->map_len = (size_t)t->st.st_size;
	if (read_metas(t, e) < 0) {
		tree_close(t);
		return -1;
	}
	t->checked = calloc(t->meta.pages / 8 + 1, 1);
	if (t->checked == NULL) {
		tree_close(t);
		return err_nomem(e);
	}
	return 0;
}

int tree_unchanged(const struct tree *t, struct err *e)
{
	struct stat now;

	if (fstat(t->fd, &now) < 0)
		return err_sys(e, "cannot stat the database");
	if (now.st_size != t->st.st_size ||
	    now.st_mtim.tv_sec != t->st.st_mtim.tv_sec ||
	    now.st_mtim.tv_nsec != t->st.st_mtim.tv_nsec)
		return err_set(e, ERR_REFUSED,
		               "the database was modified while it was being "
		               "read");
	return 0;
}

void tree_close(struct tree *t)
{
	if (t->map != NULL)
		(void)munmap(t->map, t->map_len);
	free(t->checked);
	*t = (struct tree)TREE_INIT;
}

/* ---- pages ---- */

static int bad_page(uint64_t id, const struct tree_bucket *b,
                    enum page_fault fault, struct err *e)
{
	return err_set(e, ERR_CORRUPT, "page %" PRIu64 " of bucket '%s' %s",
	               id, b->name, page_fault_text(fault));
}

static int get_page(struct tree *t, const struct tree_bucket *b, uint64_t id,
                    struct page *out, struct err *e)
{
	size_t ps = t->meta.page_size;
	unsigned char bit = (unsigned char)(1u << (id & 7));
	enum page_fault fault;

	if (id < 2 || id >= t->meta.pages)
		return bad_page(id, b, PAGE_PAST_END, e);
	page_view(out, t->map + id * ps, ps);
	if (out->overflow >= t->meta.pages - id)
		return bad_page(id, b, PAGE_PAST_END, e);
	out->size = ((size_t)out->overflow + 1) * ps;
	if ((t->checked[id >> 3] & bit) != 0)
		return 0;
	if (out->id != id)
		return bad_page(id, b, PAGE_WRONG_ID, e);
	fault = page_check(out, t->meta.pages);
	if (fault != PAGE_OK)
		return bad_page(id, b, fault, e);
	t->checked[id >> 3] |= bit;
	return 0;
}

/* ---- buckets ---- */

void tree_top(const struct tree *t, struct tree_bucket *out)
{
	*out = (struct tree_bucket){ .name = "(top)", .root = t->meta.root,
	                             .sequence = t->meta.sequence };
}

static int open_inline(const struct page_item *it, struct tree_bucket *b,
                       struct err *e)
{
	enum page_fault fault;

	if (it->value_len < PAGE_BUCKET_HEADER + PAGE_HEADER)
		return err_set(e, ERR_CORRUPT, "bucket '%s' is truncated",
		               b->name);
	fault = page_view_inline(&b->inlined, it);
	if (fault != PAGE_OK)
		return err_set(e, ERR_CORRUPT, "inline bucket '%s' %s",
		               b->name, page_fault_text(fault));
	return 0;
}

int tree_bucket_of(const struct tree *t, const struct page_item *it,
                   struct tree_bucket *out, struct err *e)
{
	struct tree_bucket b = { .root = 0 };

	STR_COPY(b.name, SHOWN_DB_KEY(it->key, it->key_len));
	if (!it->is_bucket || it->value_len < PAGE_BUCKET_HEADER)
		return err_set(e, ERR_CORRUPT,
		               "top-level key '%s' is not a bucket",
		               b.name);
	b.root = bytes_le64(it->value);
	b.sequence = bytes_le64(it->value + 8);
	if (b.root == 0 && open_inline(it, &b, e) < 0)
		return -1;
	if (b.root != 0 && (b.root < 2 || b.root >= t->meta.pages))
		return bad_page(b.root, &b, PAGE_PAST_END, e);
	*out = b;
	return 0;
}

int tree_bucket(struct tree *t, const char *name, struct tree_bucket *out,
                struct err *e)
{
	struct tree_bucket top;
	struct page_item it;
	bool found;

	tree_top(t, &top);
	if (tree_get(t, &top, name, strlen(name), &it, &found, e) < 0)
		return -1;
	if (!found)
		return err_set(e, ERR_MISSING, "bucket '%s' does not exist",
		               name);
	return tree_bucket_of(t, &it, out, e);
}

/* ---- cursors ---- */

struct target {
	const void *key;                /* NULL for the first or last key */
	size_t len;
	bool last;
};

static int visit(struct tree_cursor *c, uint64_t id, struct err *e)
{
	struct tree_step *s;

	if (c->depth == TREE_DEPTH_MAX)
		return err_set(e, ERR_CORRUPT, "page %" PRIu64 " of bucket "
		               "'%s' is more than %d levels deep", id,
		               c->bucket.name, TREE_DEPTH_MAX);
	/* More visits than pages means that the tree contains a cycle. */
	if (++c->visits > c->tree->meta.pages)
		return err_set(e, ERR_CORRUPT, "page %" PRIu64 " of bucket "
		               "'%s' is referenced more than once",
		               id, c->bucket.name);
	s = &c->path[c->depth];
	if (get_page(c->tree, &c->bucket, id, &s->page, e) < 0)
		return -1;
	s->at = 0;
	c->depth++;
	return 0;
}

/* Count the elements whose keys are less than the target, or with `equal`, less
 * than or equal to it. */
static unsigned count_below(const struct page *p, const struct target *g,
                            bool equal)
{
	unsigned low = 0, high = p->count;

	while (low < high) {
		unsigned mid = low + (high - low) / 2;
		const struct page_key k = page_key(p, mid);
		const int c = page_key_cmp(k.data, k.len, g->key, g->len);

		if (c < 0 || (equal && c == 0))
			low = mid + 1;
		else
			high = mid;
	}
	return low;
}

/* A child's first key must not sort before its key in the parent. */
static int check_first_key(const struct tree_cursor *c, struct err *e)
{
	const struct tree_step *up = &c->path[c->depth - 2];
	const struct page *p = &c->path[c->depth - 1].page;
	struct page_key key;

	if (p->count == 0)
		return 0;
	key = page_key(p, 0);
	if (page_key_order(key, page_key(&up->page, up->at)) >= 0)
		return 0;
	return err_set(e, ERR_CORRUPT, "page %" PRIu64 " of bucket '%s': key "
	               "'%s' sorts before its parent's key for the page", p->id,
	               c->bucket.name,
	               SHOWN_DB_KEY(key.data, key.len));
}

/* Descend from the last page of the path to a leaf. */
static int descend(struct tree_cursor *c, const struct target *g, struct err *e)
{
	for (;;) {
		struct tree_step *s = &c->path[c->depth - 1];
		unsigned n = 0;

		if (g->key != NULL)
			n = count_below(&s->page, g,
			                s->page.flags == PAGE_BRANCH);
		if (s->page.flags == PAGE_LEAF) {
			s->at = n;
			if (g->last && s->page.count > 0)
				s->at = s->page.count - 1u;
			return 0;
		}
		s->at = n == 0 ? 0 : n - 1;
		if (g->last)
			s->at = s->page.count - 1u;
		if (visit(c, page_child(&s->page, s->at).page, e) < 0 ||
		    check_first_key(c, e) < 0)
			return -1;
	}
}

static int start(struct tree_cursor *c, struct tree *t,
                 const struct tree_bucket *b, const struct target *g,
                 struct err *e)
{
	c->tree = t;
	c->bucket = *b;
	c->depth = 0;
	c->visits = 0;
	c->last = NULL;
	c->last_len = 0;
	if (b->root == 0) {
		c->path[0] = (struct tree_step){ .page = b->inlined };
		c->depth = 1;
	} else if (visit(c, b->root, e) < 0) {
		return -1;
	}
	return descend(c, g, e);
}

int tree_first(struct tree_cursor *c, struct tree *t,
               const struct tree_bucket *b, struct err *e)
{
	const struct target g = { .key = NULL };

	return start(c, t, b, &g, e);
}

int tree_seek(struct tree_cursor *c, struct tree *t,
              const struct tree_bucket *b, const void *key, size_t len,
              struct err *e)
{
	const struct target g = { .key = key, .len = len };

	return start(c, t, b, &g, e);
}

int tree_right_edge(struct tree_cursor *c, struct tree *t,
                    const struct tree_bucket *b, struct err *e)
{
	const struct target g = { .last = true };

	return start(c, t, b, &g, e);
}

/* Pop exhausted pages and move to the next leaf, or to the end. */
static int climb(struct tree_cursor *c, struct err *e)
{
	const struct target g = { .key = NULL };

	while (c->depth > 0) {
		struct tree_step *s = &c->path[c->depth - 1];

		if (s->page.flags == PAGE_LEAF) {
			if (s->at < s->page.count)
				return 0;
		} else if (++s->at < s->page.count) {
			if (visit(c, page_child(&s->page, s->at).page, e) < 0 ||
			    check_first_key(c, e) < 0 || descend(c, &g, e) < 0)
				return -1;
			continue;
		}
		c->depth--;
	}
	return 0;
}

int tree_next(struct tree_cursor *c, struct page_item *out, bool *found,
              struct err *e)
{
	struct tree_step *s;
	struct page_item it;

	if (climb(c, e) < 0)
		return -1;
	*found = c->depth > 0;
	if (c->depth == 0)
		return 0;
	s = &c->path[c->depth - 1];
	it = page_item(&s->page, s->at);
	/* page_check() has already verified the order within a page. */
	if (s->at == 0 && c->last != NULL &&
	    page_key_cmp(c->last, c->last_len, it.key, it.key_len) >= 0)
		return err_set(e, ERR_CORRUPT, "page %" PRIu64 " of bucket '%s'"
		               ": key '%s' is out of order", s->page.id,
		               c->bucket.name,
		               SHOWN_DB_KEY(it.key, it.key_len));
	s->at++;
	c->last = it.key;
	c->last_len = it.key_len;
	*out = it;
	return 0;
}

int tree_next_leaf(struct tree_cursor *c, const struct page **out,
                   struct err *e)
{
	struct tree_step *s;

	*out = NULL;
	if (climb(c, e) < 0)
		return -1;
	if (c->depth == 0)
		return 0;
	s = &c->path[c->depth - 1];
	s->at = s->page.count;
	*out = &s->page;
	return 0;
}

int tree_get(struct tree *t, const struct tree_bucket *b, const void *key,
             size_t len, struct page_item *out, bool *found, struct err *e)
{
	struct tree_cursor c;
	struct page_item it;
	bool any;

	if (tree_seek(&c, t, b, key, len, e) < 0 ||
	    tree_next(&c, &it, &any, e) < 0)
		return -1;
	*found = any && page_key_cmp(it.key, it.key_len, key, len) == 0;
	if (*found)
		*out = it;
	return 0;
}

int tree_last(struct tree *t, const struct tree_bucket *b,
              struct page_item *out, bool *found, struct err *e)
{
	struct tree_cursor c;
	const struct tree_step *s;

	if (tree_right_edge(&c, t, b, e) < 0)
		return -1;
	s = &c.path[c.depth - 1];
	*found = s->page.count > 0;
	if (*found)
		*out = page_item(&s->page, s->at);
	return 0;
}
