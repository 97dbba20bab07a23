/* page_stream.c - reassembles pages and overflow runs from a byte stream. */
#include "db/bolt/page_stream.h"

int page_stream_open(struct page_stream *w,
                     const struct page_stream_owner *owner, size_t page_size,
                     uint64_t first, uint64_t pages, struct err *e)
{
	*w = (struct page_stream){
		.owner = *owner, .page_size = page_size, .pages = pages,
		.next = first, .first = first,
		.held = malloc(4 * page_size), .held_cap = 4 * page_size,
	};
	return w->held == NULL ? err_nomem(e) : 0;
}

void page_stream_close(struct page_stream *w)
{
	free(w->held);
	*w = (struct page_stream)PAGE_STREAM_INIT;
}

static int deliver_fault(struct page_stream *w, uint64_t id,
                         enum page_fault fault, struct err *e)
{
	struct page p = { .id = id };

	return w->owner.page(w->owner.arg, &p, fault, e);
}

static int deliver_page(struct page_stream *w, const unsigned char *data,
                        uint64_t first, uint64_t last, struct err *e)
{
	struct page p;

	page_view(&p, data, (size_t)(last - first + 1) * w->page_size);
	return w->owner.page(w->owner.arg, &p, PAGE_OK, e);
}

/* Check the header of the page at position `id`. If it starts a run of several
 * pages, record the run as open and set `*run`. */
static int begin(struct page_stream *w, const unsigned char *data, uint64_t id,
                 bool *run, struct err *e)
{
	struct page p;
	uint64_t pages;

	page_view(&p, data, w->page_size);
	pages = (uint64_t)p.overflow + 1;
	*run = false;
	if (p.id != id)
		return deliver_fault(w, id, PAGE_WRONG_ID, e);
	if (p.flags != PAGE_LEAF && p.flags != PAGE_BRANCH &&
	    p.flags != PAGE_FREELIST)
		return deliver_fault(w, id, PAGE_WRONG_TYPE, e);
	if (id + pages > w->pages)
		return deliver_fault(w, id, PAGE_PAST_END, e);
	if (pages == 1)
		return deliver_page(w, data, id, id, e);
	if (pages * w->page_size > PAGE_STREAM_RUN_MAX)
		return deliver_fault(w, id, PAGE_TOO_LARGE, e);
	if (w->n_open == PAGE_STREAM_OPEN_MAX)
		return deliver_fault(w, id, PAGE_CROWDED, e);
	w->open[w->n_open].first = id;
	w->open[w->n_open].last = id + pages - 1;
	w->n_open++;
	*run = true;
	return 0;
}

/* Deliver the open runs that end at position `id`. */
static int end_runs(struct page_stream *w, uint64_t id, struct err *e)
{
	unsigned kept = 0;
	int rc = 0;

	for (unsigned i = 0; i < w->n_open; i++) {
		uint64_t first = w->open[i].first;

		if (w->open[i].last != id)
			w->open[kept++] = w->open[i];
		else if (rc == 0)
			rc = deliver_page(w, w->held +
			                  (size_t)(first - w->first) *
			                  w->page_size, first, id, e);
	}
	w->n_open = kept;
	return rc;
}

/* Discard the buffered bytes that no open run needs. `open` is sorted by start
 * position. The memmove is deferred until it frees half of the buffer. */
static void trim_held(struct page_stream *w)
{
	uint64_t need = w->n_open > 0 ? w->open[0].first : w->next;
	size_t drop = (size_t)(need - w->first) * w->page_size;

	if (w->n_open > 0 && drop < w->held_len / 2)
		return;
	w->held_len -= drop;
	(void)memmove(w->held, w->held + drop, w->held_len);
	w->first = need;
}

static int hold(struct page_stream *w, const unsigned char *data, size_t len,
                struct err *e)
{
	if (w->held_len + len > w->held_cap) {
		size_t cap = w->held_cap * 2;
		unsigned char *p = realloc(w->held, cap);

		if (p == NULL)
			return err_nomem(e);
		w->held = p;
		w->held_cap = cap;
	}
	(void)memcpy(w->held + w->held_len, data, len);
	w->held_len += len;
	return 0;
}

/* While no bytes are buffered, process a complete page directly from the
 * caller's memory. The page is copied only if it has overflow pages. */
static int feed_direct(struct page_stream *w, const unsigned char *data,
                       struct err *e)
{
	bool run;

	if (begin(w, data, w->next, &run, e) < 0)
		return -1;
	w->next++;
	if (run)
		return hold(w, data, w->page_size, e);
	w->first = w->next;
	return 0;
}

static int feed_held(struct page_stream *w, const unsigned char *data,
                     size_t take, struct err *e)
{
	bool run;

	if (hold(w, data, take, e) < 0)
		return -1;
	if (w->held_len % w->page_size != 0)
		return 0;
	if (begin(w, w->held + w->held_len - w->page_size, w->next, &run,
	          e) < 0)
		return -1;
	w->next++;
	if (w->n_open > 0 && end_runs(w, w->next - 1, e) < 0)
		return -1;
	trim_held(w);
	return 0;
}

int page_stream_feed(struct page_stream *w, const void *data, size_t len,
                     struct err *e)
{
	const unsigned char *p = data;

	while (len > 0) {
		size_t take = w->page_size - w->held_len % w->page_size;

		if (w->next >= w->pages)
			return err_set(e, ERR_CORRUPT, "data continues after "
			               "the %llu pages of the database",
			               (unsigned long long)w->pages);
		if (w->held_len == 0 && len >= take) {
			if (feed_direct(w, p, e) < 0)
				return -1;
		} else {
			if (take > len)
				take = len;
			if (feed_held(w, p, take, e) < 0)
				return -1;
		}
		p += take;
		len -= take;
	}
	return 0;
}
