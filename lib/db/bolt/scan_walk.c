/* scan_walk.c - the final phase of a scan: tree walks and page accounting. */
#include "db/bolt/scan.h"

#include "db/bolt/scan_record.h"

enum { DEPTH_MAX = 64 };                /* 10 levels already hold a petabyte */

struct walk {
	struct scan *s;
	const char *bucket;
	const struct scan_visitor *visitor;
};

struct position {                       /* a page's position in its tree */
	uint64_t page;
	unsigned depth;
	const struct page_key *low, *high;      /* NULL if unbounded */
};

static bool mark(struct scan *s, uint64_t page)
{
	unsigned char bit = (unsigned char)(1u << (page & 7));

	if ((s->reached[page >> 3] & bit) != 0)
		return false;
	s->reached[page >> 3] |= bit;
	return true;
}

static bool reached(const struct scan *s, uint64_t page)
{
	return (s->reached[page >> 3] >> (page & 7) & 1) != 0;
}

static int limit_error(const struct walk *w, uint64_t page, const char *why,
                       struct err *e)
{
	return err_set(e, ERR_LIMIT, "not checked: page %" PRIu64 " of bucket "
	               "'%s' %s", page, w->bucket, why);
}

/* Find the record of a page. *out is NULL if the page is invalid. */
static int look_up(const struct walk *w, uint64_t page,
                   const struct scan_record **out, struct err *e)
{
	uint32_t ref = w->s->refs[page];
	enum page_fault fault = ref == PAGE_OK ? PAGE_WRONG_TYPE
	                                       : (enum page_fault)ref;

	*out = NULL;
	if (ref >= SCAN_FIRST_REF)
		*out = scan_record(w->s, ref - SCAN_FIRST_REF);
	else if (page_fault_is_limit(fault))
		return limit_error(w, page, page_fault_text(fault), e);
	else
		check_errors_add(w->s->findings,
		                 "page %" PRIu64 " of bucket '%s' "
		                 "%s",
		                 page, w->bucket, page_fault_text(fault));
	return 0;
}

static bool mark_run(const struct walk *w, uint64_t page, uint32_t overflow)
{
	for (uint64_t p = page; p <= page + overflow; p++)
		if (!mark(w->s, p)) {
			check_errors_add(w->s->findings, "page %" PRIu64
			                 " of bucket '%s' is referenced "
			                 "more than once", p, w->bucket);
			return false;
		}
	return true;
}

static void check_edges(const struct walk *w, const struct position *at,
                        struct page_key first, struct page_key last)
{
	if (at->low != NULL && page_key_order(first, *at->low) < 0)
		check_errors_add(w->s->findings, "page %" PRIu64 " of bucket "
		                 "'%s': key '%s' sorts before its parent's key "
		                 "for the page", at->page, w->bucket,
		                 SHOWN_DB_KEY(first.data, first.len));
	if (at->high != NULL && page_key_order(last, *at->high) >= 0)
		check_errors_add(w->s->findings, "page %" PRIu64
		                 " of bucket '%s': key '%s' belongs to a later "
		                 "page", at->page, w->bucket,
		                 SHOWN_DB_KEY(last.data, last.len));
}

static int visit_leaf(const struct walk *w, const struct position *at,
                      const struct scan_record *r, const struct page *content,
                      struct err *e)
{
	const struct scan_owner *o = &w->s->owner;
	unsigned char a[SCAN_EDGE], b[SCAN_EDGE];
	struct page_key first = { .data = a }, last = { .data = b };

	if (r->leaf.count > 0 && content != NULL) {
		first = page_key(content, 0);
		last = page_key(content, content->count - 1u);
	} else if (r->leaf.count > 0) {
		first.len = o->edge(o->arg, &r->leaf, false, a);
		last.len = o->edge(o->arg, &r->leaf, true, b);
	}
	if (first.len > 0)
		check_edges(w, at, first, last);
	return w->visitor->leaf(w->visitor->arg, at->page, &r->leaf, content,
	                        e);
}

static int walk_page(const struct walk *w, const struct position *at,
                     struct err *e);

static int walk_branch(const struct walk *w, const struct position *at,
                       const struct scan_record *r, const unsigned char *packed,
                       struct err *e)
{
	struct page_child next = scan_unpack_child(&packed);
	struct page_key to = { next.key, next.key_len };

	if (at->low != NULL)
		check_edges(w, at, to, to);
	for (unsigned i = 0; i < r->leaf.count; i++) {
		const struct page_key from = to;
		struct position below = {
			next.page, at->depth + 1, &from, at->high,
		};

		if (i + 1u < r->leaf.count) {
			next = scan_unpack_child(&packed);
			to = (struct page_key){ next.key, next.key_len };
			below.high = &to;
		}
		if (walk_page(w, &below, e) < 0)
			return -1;
	}
	return 0;
}

static int walk_content(const struct walk *w, const struct position *at,
                        const struct scan_record *r, struct err *e)
{
	AUTO_FREE unsigned char *copy = NULL;
	const unsigned char *data;
	struct page content;

	if (r->leaf.is_spilled && scan_read_spilled(w->s, r, &copy, e) < 0)
		return -1;
	data = r->leaf.is_spilled ? copy : r->content.memory;
	if (data == NULL)
		return limit_error(w, at->page,
		                   "was dropped because too many pages overlap",
		                   e);
	if (r->leaf.is_branch)
		return walk_branch(w, at, r, data, e);
	page_view(&content, data, 0);
	return visit_leaf(w, at, r, &content, e);
}

static int walk_page(const struct walk *w, const struct position *at,
                     struct err *e)
{
	const struct scan_record *r;

	if (look_up(w, at->page, &r, e) < 0)
		return -1;
	if (r == NULL || !mark_run(w, at->page, r->overflow))
		return 0;
	if (!r->leaf.is_branch && !r->leaf.keep)
		return visit_leaf(w, at, r, NULL, e);
	if (r->leaf.is_branch && at->depth == DEPTH_MAX) {
		check_errors_add(
			w->s->findings,
			"page %" PRIu64 " of bucket '%s' is more than %d "
			"levels deep",
			at->page, w->bucket, DEPTH_MAX);
		return 0;
	}
	return walk_content(w, at, r, e);
}

int scan_walk(struct scan *s, uint64_t root, const char *bucket,
              const struct scan_visitor *v, struct err *e)
{
	const struct walk w = { .s = s, .bucket = bucket, .visitor = v };

	if (root < 2 || root >= s->meta.pages) {
		check_errors_add(s->findings,
		                 "bucket '%s' has root page %" PRIu64 ", which "
		                 "is outside the file",
		                 bucket, root);
		return 0;
	}
	return walk_page(&w, &(struct position){ .page = root }, e);
}

static int account_list(struct scan *s, struct err *e)
{
	AUTO_FREE unsigned char *free_map = calloc(s->meta.pages / 8 + 1, 1);
	uint64_t n = page_list_count(&s->freelist);

	if (free_map == NULL)
		return err_nomem(e);
	for (uint64_t i = 0; i < n; i++) {
		uint64_t id = page_list_id(&s->freelist, i);

		if (reached(s, id))
			check_errors_add(
				s->findings,
				"page %" PRIu64 " is both in use and on the "
				"freelist",
				id);
		free_map[id >> 3] |= (unsigned char)(1u << (id & 7));
	}
	for (uint64_t id = 2; id < s->meta.pages; id++)
		if (!reached(s, id) && (free_map[id >> 3] >> (id & 7) & 1) == 0)
			check_errors_add(s->findings, "page %" PRIu64
			                 " is neither in use nor free", id);
	return 0;
}

/* Return the reason why the freelist page was not retained, if known. */
static enum page_fault list_fault(const struct scan *s)
{
	uint64_t page = s->meta.freelist;

	return page < s->meta.pages && s->refs[page] < SCAN_FIRST_REF
	               ? (enum page_fault)s->refs[page] : PAGE_OK;
}

int scan_walk_account(struct scan *s, uint64_t *free_pages, struct err *e)
{
	const struct walk w = { .s = s, .bucket = "(freelist)" };
	uint64_t used = 2;

	if (s->meta.freelist != META_NO_FREELIST) {
		enum page_fault fault = list_fault(s);

		if (page_fault_is_limit(fault))
			return limit_error(&w, s->meta.freelist,
			                   page_fault_text(fault), e);
		if (s->freelist.data == NULL)
			check_errors_add(s->findings, "page %" PRIu64 " %s",
			                 s->meta.freelist,
			                 page_fault_text(PAGE_BAD_LIST));
		else if (mark_run(&w, s->meta.freelist, s->freelist.overflow) &&
		         account_list(s, e) < 0)
			return -1;
	}
	for (uint64_t id = 2; id < s->meta.pages; id++)
		used += reached(s, id);
	*free_pages = s->meta.pages - used;
	return 0;
}
