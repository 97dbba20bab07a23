/* leaf_filter.c - removes entries from the leaves of a bucket in place. */
#include "db/bolt/leaf_filter.h"

#include "util/base/interrupt.h"

struct walk {
	const struct leaf_filter *filter;
	struct bulk_load *to;
	uint64_t position;              /* of the next entry */
	struct bulk_load_element *kept; /* the current leaf's entries */
	size_t n_kept;
};

int leaf_filter_check(const struct leaf_filter *f, const struct tree_bucket *b,
                      uint64_t entries, struct err *e)
{
	if (entries == f->count)
		return 0;
	return err_set(e, ERR_CORRUPT, "bucket '%s' has %" PRIu64 " entries, "
	               "expected %" PRIu64, b->name, entries, f->count);
}

static void select_entries(struct walk *w, const struct page *leaf)
{
	w->n_kept = 0;
	for (unsigned i = 0; i < leaf->count; i++)
		if (leaf_filter_keeps(w->filter, w->position++)) {
			const struct page_item it = page_item(leaf, i);

			w->kept[w->n_kept++] = bulk_load_element_of(&it);
		}
}

/* Call `visit` for each leaf that keeps an entry. */
static int walk(struct walk *w, struct tree *t, const struct tree_bucket *b,
                int (*visit)(struct walk *w, const struct page *leaf,
                             struct err *e),
                struct err *e)
{
	const struct page *leaf = NULL;
	struct tree_cursor c;
	int rc;

	w->kept = malloc(UINT16_MAX * sizeof(*w->kept));
	rc = w->kept == NULL ? err_nomem(e) : tree_first(&c, t, b, e);
	while (rc == 0 && (rc = tree_next_leaf(&c, &leaf, e)) == 0 &&
	       leaf != NULL) {
		select_entries(w, leaf);
		rc = interrupt_check(e);
		if (rc == 0 && w->n_kept > 0)
			rc = visit(w, leaf, e);
	}
	free(w->kept);
	return rc < 0 ? -1 : leaf_filter_check(w->filter, b, w->position, e);
}

static int link_leaf(struct walk *w, const struct page *leaf, struct err *e)
{
	return bulk_load_link(w->to, &w->kept[0], leaf->id, e);
}

int leaf_filter_link(const struct leaf_filter *f, struct tree *t,
                     const struct tree_bucket *b, struct bulk_load *d,
                     struct err *e)
{
	struct walk w = { .filter = f, .to = d };

	return walk(&w, t, b, link_leaf, e);
}

static int shrink_leaf(struct walk *w, const struct page *leaf, struct err *e)
{
	if (w->n_kept == leaf->count)
		return 0;
	return bulk_load_overwrite(w->to, leaf, w->kept, w->n_kept, e);
}

int leaf_filter_apply(const struct leaf_filter *f, struct tree *t,
                      const struct tree_bucket *b, struct bulk_load *d,
                      struct err *e)
{
	struct walk w = { .filter = f, .to = d };

	return walk(&w, t, b, shrink_leaf, e);
}
