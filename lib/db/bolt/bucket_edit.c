/* bucket_edit.c - copy-on-write edits and full rewrites of a bbolt file. */
#include "db/bolt/bucket_edit.h"

#include "util/base/bytes.h"

/* Appending a key changes the last page at each level of the tree. This is the
 * result for one level: either one replacement page, or the old page (or its
 * left half) followed by a new one. */
struct edge {
	struct bulk_load_element up[2];
	size_t n;
};

struct editor {
	const struct bucket_edit *p;
	struct tree *t;
	struct bulk_load *d;
	bool rewrite;
};

/* ---- appending a row ---- */

/* Copy the last leaf with the row added. If that leaf is full, keep it and add
 * a new leaf that holds only the row. */
static int edge_leaf(struct editor *ed, const struct page *p, struct edge *out,
                     struct err *e)
{
	size_t n = p->count;
	AUTO_FREE struct bulk_load_element *items =
		malloc((n + 1) * sizeof(*items));

	if (items == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < n; i++) {
		struct page_item it = page_item(p, (unsigned)i);

		items[i] = bulk_load_element_of(&it);
	}
	items[n] = (struct bulk_load_element){
		.key = ed->p->key, .key_len = (uint32_t)ed->p->key_len,
		.value = ed->p->value, .value_len = (uint32_t)ed->p->value_len,
	};
	out->up[0] = items[0];
	out->up[1] = items[n];
	out->n = bulk_load_size(true, items, n + 1) > ed->d->page_size ? 2 : 1;
	if (out->n == 1)
		return bulk_load_page(ed->d, true, items, n + 1,
		                      &out->up[0].child, e);
	out->up[0].child = p->id;
	return bulk_load_page(ed->d, true, items + n, 1, &out->up[1].child, e);
}

/* Copy the branch with its last child replaced by `below`. A full branch is
 * split in half, because bbolt requires at least two children per branch. */
static int edge_branch(struct editor *ed, const struct page *p,
                       const struct edge *below, struct edge *out,
                       struct err *e)
{
	size_t n = p->count - 1u, total = n + below->n, left = total;
	AUTO_FREE struct bulk_load_element *items =
		malloc(total * sizeof(*items));

	if (items == NULL)
		return err_nomem(e);
	for (size_t i = 0; i <= n; i++) {
		struct page_child c = page_child(p, (unsigned)i);

		items[i] = (struct bulk_load_element){ .key = c.key,
			.key_len = c.key_len, .child = c.page };
	}
	items[n].child = below->up[0].child;
	if (below->n == 2)
		items[n + 1] = below->up[1];
	if (total >= 4 &&
	    bulk_load_size(false, items, total) > ed->d->page_size)
		left = total / 2;
	out->n = left == total ? 1 : 2;
	out->up[0] = items[0];
	if (bulk_load_page(ed->d, false, items, left, &out->up[0].child, e) < 0)
		return -1;
	if (out->n == 1)
		return 0;
	out->up[1] = items[left];
	return bulk_load_page(ed->d, false, items + left, total - left,
	                      &out->up[1].child, e);
}

static int check_key_order(const struct bucket_edit *p, const struct page *leaf,
                           struct err *e)
{
	struct page_item last = page_item(leaf, leaf->count - 1u);

	if (page_key_cmp(last.key, last.key_len, p->key, p->key_len) < 0)
		return 0;
	return err_set(e, ERR_CORRUPT, "cannot append to bucket '%s': the new "
	               "key does not sort after its last key", p->append_to);
}

/* Copy the last page of each level of the tree, adding the new entry. */
static int append_to_tree(struct editor *ed, const struct tree_cursor *c,
                          uint64_t *out_root, struct err *e)
{
	struct edge now, up;
	unsigned at = c->depth - 1;

	if (edge_leaf(ed, &c->path[at].page, &now, e) < 0)
		return -1;
	while (at-- > 0) {
		if (edge_branch(ed, &c->path[at].page, &now, &up, e) < 0)
			return -1;
		now = up;
	}
	if (now.n == 1) {
		*out_root = now.up[0].child;
		return 0;
	}
	/* The root was split, so add a new root above it. */
	return bulk_load_page(ed->d, false, now.up, 2, out_root, e);
}

static int copy_bucket(struct editor *ed, const struct page_item *name,
                       const struct tree_bucket *b, bool with_row,
                       struct err *e)
{
	const struct bucket_edit *p = ed->p;
	const struct leaf_filter *f = with_row ? p->filter : NULL;
	struct tree_cursor c;
	struct page_item it;
	uint64_t n = 0;
	bool found;

	if (bulk_load_bucket(ed->d, name->key, name->key_len, b->sequence, e) <
	            0 ||
	    tree_first(&c, ed->t, b, e) < 0)
		return -1;
	for (;;) {
		if (tree_next(&c, &it, &found, e) < 0)
			return -1;
		if (!found)
			break;
		if (it.is_bucket)
			return err_set(e, ERR_CORRUPT,
			               "bucket '%s' contains nested buckets",
			               b->name);
		if (f != NULL && !leaf_filter_keeps(f, n++))
			continue;
		if (bulk_load_put(ed->d, it.key, it.key_len, it.value,
		                  it.value_len, e) < 0)
			return err_wrap(e, "bucket '%s'", b->name);
	}
	if (f != NULL && leaf_filter_check(f, b, n, e) < 0)
		return -1;
	if (with_row && bulk_load_put(ed->d, p->key, p->key_len, p->value,
	                              p->value_len, e) < 0)
		return err_wrap(e, "bucket '%s'", b->name);
	return bulk_load_bucket_end(ed->d, e);
}

/* The new entry gets a leaf of its own. */
static int filter_and_append(struct editor *ed, const struct page_item *name,
                             const struct tree_bucket *b, struct err *e)
{
	const struct bucket_edit *p = ed->p;
	struct bulk_load *d = ed->d;

	if (bulk_load_bucket(d, name->key, name->key_len, b->sequence, e) < 0 ||
	    leaf_filter_link(p->filter, ed->t, b, d, e) < 0 ||
	    bulk_load_put(d, p->key, p->key_len, p->value, p->value_len,
	                  e) < 0 ||
	    bulk_load_bucket_end(d, e) < 0)
		return -1;
	return leaf_filter_apply(p->filter, ed->t, b, d, e);
}

static int append_row(struct editor *ed, const struct page_item *name,
                      const struct tree_bucket *b, struct err *e)
{
	unsigned char v[PAGE_BUCKET_HEADER];
	struct tree_cursor c;
	uint64_t root;

	if (tree_right_edge(&c, ed->t, b, e) < 0)
		return -1;
	/* An inline bucket or an empty leaf is cheap to copy. */
	if (b->root == 0 || c.path[c.depth - 1].page.count == 0)
		return copy_bucket(ed, name, b, true, e);
	if (check_key_order(ed->p, &c.path[c.depth - 1].page, e) < 0)
		return -1;
	if (ed->p->filter != NULL)
		return filter_and_append(ed, name, b, e);
	if (append_to_tree(ed, &c, &root, e) < 0)
		return -1;
	bytes_put_le64(v, root);
	bytes_put_le64(v + 8, b->sequence);
	return bulk_load_adopt(ed->d, name->key, name->key_len, v, sizeof(v),
	                       e);
}

/* ---- all buckets ---- */

static bool is_replaced(const struct bucket_edit *p, const struct page_item *it)
{
	for (size_t i = 0; i < p->n_replace; i++)
		if (page_item_is(it, p->replace[i].name))
			return true;
	return false;
}

static int write_bucket(struct editor *ed, const struct bucket_edit_bucket *r,
                        struct err *e)
{
	if (bulk_load_bucket(ed->d, r->name, strlen(r->name), 0, e) < 0)
		return -1;
	for (size_t i = 0; i < r->content->n; i++) {
		const struct mem_bucket_item *it = &r->content->items[i];

		if (bulk_load_put(ed->d, it->key, it->key_len, it->value,
		                  it->value_len, e) < 0)
			return err_wrap(e, "bucket '%s'", r->name);
	}
	return bulk_load_bucket_end(ed->d, e);
}

static int old_bucket(struct editor *ed, const struct page_item *it,
                      struct err *e)
{
	const char *row = ed->p->append_to;
	struct tree_bucket b;
	bool with_row = row != NULL && page_item_is(it, row);

	if (is_replaced(ed->p, it))
		return 0;
	if (tree_bucket_of(ed->t, it, &b, e) < 0)
		return -1;
	if (ed->rewrite)
		return copy_bucket(ed, it, &b, with_row, e);
	if (with_row)
		return append_row(ed, it, &b, e);
	return bulk_load_adopt(ed->d, it->key, it->key_len, it->value,
	                       it->value_len, e);
}

static int apply(struct editor *ed, struct meta *out_meta, struct err *e)
{
	struct tree_bucket top;
	struct tree_cursor c;
	struct page_item it;
	bool found;

	tree_top(ed->t, &top);
	if (tree_first(&c, ed->t, &top, e) < 0)
		return -1;
	do
		if (tree_next(&c, &it, &found, e) < 0 ||
		    (found && old_bucket(ed, &it, e) < 0))
			return -1;
	while (found);
	for (size_t i = 0; i < ed->p->n_replace; i++)
		if (write_bucket(ed, &ed->p->replace[i], e) < 0)
			return -1;
	return bulk_load_finish(ed->d, ed->t->meta.txid, ed->t->meta.sequence,
	                        out_meta, e);
}

int bucket_edit_in_place(const struct bucket_edit *p, struct tree *t,
                         struct outfile *out, struct meta *out_meta,
                         struct err *e)
{
	AUTO(bulk_load_close) struct bulk_load d = BULK_LOAD_INIT;
	struct editor ed = { .p = p, .t = t, .d = &d };

	if (bulk_load_open(&d, out, t->meta.page_size, 100, t->meta.pages,
	                   e) < 0)
		return -1;
	return apply(&ed, out_meta, e);
}

/* Replace a page size that no real machine uses with 4096. */
static uint32_t page_size_for(const struct tree *t)
{
	return t->meta.page_size < 4096 || t->meta.page_size > 65536
	               ? 4096 : t->meta.page_size;
}

int bucket_edit_rewrite(const struct bucket_edit *p, struct tree *t,
                        unsigned fill, struct outfile *out,
                        struct meta *out_meta, struct err *e)
{
	AUTO(bulk_load_close) struct bulk_load d = BULK_LOAD_INIT;
	struct editor ed = { .p = p, .t = t, .d = &d, .rewrite = true };

	if (bulk_load_open(&d, out, page_size_for(t), fill, 2, e) < 0)
		return -1;
	return apply(&ed, out_meta, e);
}
