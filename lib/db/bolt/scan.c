/* scan.c - the streaming phase of a scan: meta pages and page summaries. */
#include "db/bolt/scan.h"

#include "db/bolt/scan_record.h"

enum { PROBES = 7 };                    /* page sizes to try if meta 0 is bad */

int scan_open(struct scan *s, const struct scan_owner *owner,
              uint64_t image_size, bool exact, const char *spill_dir,
              struct check_errors *f, struct err *e)
{
	*s = (struct scan)SCAN_INIT;
	s->owner = *owner;
	s->image_size = image_size;
	s->exact = exact;
	s->spill_dir = spill_dir;
	s->findings = f;
	s->head_want = META_BYTES;
	s->head = malloc(s->head_want);
	return s->head == NULL ? err_nomem(e) : 0;
}

/* ---- page records ---- */

static int add_chunk(struct scan *s, struct err *e)
{
	struct scan_record **chunks;

	chunks = realloc(s->chunks, (s->n_chunks + 1) * sizeof(*chunks));
	if (chunks == NULL)
		return err_nomem(e);
	s->chunks = chunks;
	chunks[s->n_chunks] = calloc(SCAN_CHUNK, sizeof(**chunks));
	if (chunks[s->n_chunks] == NULL)
		return err_nomem(e);
	s->n_chunks++;
	return 0;
}

static int record_new(struct scan *s, struct scan_record **out, struct err *e)
{
	if (s->n_records == UINT32_MAX - SCAN_FIRST_REF)
		return err_set(e, ERR_LIMIT, "too many pages");
	if (s->n_records == s->n_chunks * SCAN_CHUNK && add_chunk(s, e) < 0)
		return -1;
	*out = scan_record(s, s->n_records++);
	return 0;
}

/* ---- retained page contents ---- */

static int spill(struct scan *s, struct scan_record *r, const void *data,
                 size_t len, struct err *e)
{
	unsigned char head[4];

	/* The temporary file can outgrow the database only if stale free pages
	 * have overlapping overflow runs. Drop the content then; if the page
	 * turns out to be in use, the walk fails with ERR_LIMIT. */
	if (s->spilled + len > s->image_size)
		return 0;
	if (s->spill.fd < 0 && tempfile_open(&s->spill, s->spill_dir, e) < 0)
		return -1;
	bytes_put_le32(head, (uint32_t)len);
	if (tempfile_write(&s->spill, s->spilled, head, sizeof(head), e) < 0 ||
	    tempfile_write(&s->spill, s->spilled + sizeof(head), data, len,
	                   e) < 0)
		return -1;
	r->leaf.is_spilled = true;
	r->content.at = s->spilled;
	s->spilled += sizeof(head) + len;
	return 0;
}

static int keep(struct scan *s, struct scan_record *r, const void *data,
                size_t len, struct err *e)
{
	if (len > SCAN_KEPT_MAX - s->kept_bytes)
		return spill(s, r, data, len, e);
	r->content.memory = malloc(len);
	if (r->content.memory == NULL)
		return err_nomem(e);
	(void)memcpy(r->content.memory, data, len);
	s->kept_bytes += len;
	return 0;
}

int scan_read_spilled(const struct scan *s, const struct scan_record *r,
                      unsigned char **out, struct err *e)
{
	unsigned char head[4];

	if (tempfile_read(&s->spill, r->content.at, head, sizeof(head), e) < 0)
		return -1;
	*out = malloc(bytes_le32(head));
	if (*out == NULL)
		return err_nomem(e);
	return tempfile_read(&s->spill, r->content.at + sizeof(head), *out,
	                     bytes_le32(head), e);
}

/* Pack a branch's children in the format that scan_unpack_child() reads. */
static int keep_children(struct scan *s, struct scan_record *r,
                         const struct page *p, struct err *e)
{
	size_t size = 0;
	AUTO_FREE unsigned char *packed = NULL;
	unsigned char *out;

	for (unsigned i = 0; i < p->count; i++)
		size += SCAN_CHILD + page_child(p, i).key_len;
	packed = out = malloc(size);
	if (out == NULL)
		return err_nomem(e);
	for (unsigned i = 0; i < p->count; i++) {
		struct page_child c = page_child(p, i);

		bytes_put_le32(out, (uint32_t)c.page);
		bytes_put_le16(out + 4, (uint16_t)c.key_len);
		(void)memcpy(out + SCAN_CHILD, c.key, c.key_len);
		out += SCAN_CHILD + c.key_len;
	}
	return keep(s, r, packed, size, e);
}

/* ---- pages ---- */

static int keep_freelist(struct scan *s, const struct page *p, struct err *e)
{
	unsigned char *copy;

	if (p->id != s->meta.freelist)
		return 0;
	if (page_list_check(p, s->meta.pages) != PAGE_OK) {
		s->refs[p->id] = PAGE_BAD_LIST;
		return 0;
	}
	copy = malloc(p->size);
	if (copy == NULL)
		return err_nomem(e);
	(void)memcpy(copy, p->data, p->size);
	page_view(&s->freelist, copy, p->size);
	return 0;
}

static int check_page(void *arg, const struct page *p, enum page_fault fault,
                      struct err *e)
{
	struct scan *s = arg;
	struct scan_record *r = NULL;

	if (fault == PAGE_OK && p->flags == PAGE_FREELIST)
		return keep_freelist(s, p, e);
	if (fault == PAGE_OK)
		fault = page_check(p, s->meta.pages);
	if (fault == PAGE_OK && p->flags == PAGE_BRANCH &&
	    p->size > SCAN_BRANCH_MAX)
		fault = PAGE_TOO_LARGE;
	if (fault != PAGE_OK) {
		s->refs[p->id] = (uint32_t)fault;
		return 0;
	}
	if (record_new(s, &r, e) < 0)
		return -1;
	s->refs[p->id] = s->n_records - 1 + SCAN_FIRST_REF;
	r->overflow = p->overflow;
	r->leaf.is_branch = p->flags == PAGE_BRANCH;
	r->leaf.count = p->count;
	if (r->leaf.is_branch)
		return keep_children(s, r, p, e);
	if (s->owner.leaf(s->owner.arg, p, &r->leaf, e) < 0)
		return -1;
	return r->leaf.keep ? keep(s, r, p->data, page_used(p), e) : 0;
}

/* ---- meta pages ---- */

static int want_head(struct scan *s, uint64_t want, struct err *e)
{
	unsigned char *p;

	if (want > s->image_size)
		return err_set(e, ERR_CORRUPT,
		               "%" PRIu64 " bytes is too small for a database",
		               s->image_size);
	p = realloc(s->head, (size_t)want);
	if (p == NULL)
		return err_nomem(e);
	s->head = p;
	s->head_want = (size_t)want;
	return 0;
}

static int check_size(const struct scan *s, struct err *e)
{
	uint64_t need = s->meta.pages * s->meta.page_size;

	if (s->image_size == need || (s->image_size > need && !s->exact))
		return 0;
	return err_set(e, ERR_CORRUPT, "%s: %" PRIu64 " bytes, but %" PRIu64
	               " pages of %" PRIu32 " bytes need %" PRIu64,
	               s->image_size < need ? "truncated" : "too long",
	               s->image_size, s->meta.pages, s->meta.page_size, need);
}

static int start(struct scan *s, struct err *e)
{
	const struct page_stream_owner owner = { .page = check_page, .arg = s };

	if (check_size(s, e) < 0)
		return -1;
	if (s->meta.pages > UINT32_MAX - SCAN_FIRST_REF)
		return err_set(e, ERR_LIMIT, "the database has too many "
		               "pages: %" PRIu64, s->meta.pages);
	/* A huge page count is harmless: it has just been checked against the
	 * announced size, and untouched calloc() memory costs nothing. */
	s->refs = calloc(s->meta.pages, sizeof(*s->refs));
	s->reached = calloc(s->meta.pages / 8 + 1, 1);
	if (s->refs == NULL || s->reached == NULL)
		return err_nomem(e);
	s->started = true;
	return page_stream_open(&s->window, &owner, s->meta.page_size, 2,
	                        s->meta.pages, e);
}

/* The requested prefix of the file has arrived. Either ask for more of it, or
 * choose the meta and start the page stream. */
static int read_head(struct scan *s, struct err *e)
{
	struct meta m0, m1;
	struct err why0, why1;
	bool ok0 = meta_parse(&m0, s->head, s->head_len, &why0) == 0, ok1;
	uint64_t probe = ((uint64_t)META_PAGE_MIN << (PROBES - 1)) + META_BYTES;
	size_t size;

	if (ok0 && s->head_len < 2 * (size_t)m0.page_size)
		return want_head(s, 2 * (uint64_t)m0.page_size, e);
	if (!ok0 && s->head_len < probe && s->head_len < s->image_size)
		return want_head(s, probe < s->image_size ? probe
		                                          : s->image_size, e);
	if (!ok0 &&
	    !meta_find_second(&m1, NULL, s->head,
	                      s->head_len < probe ? s->head_len : probe))
		return err_set(e, ERR_CORRUPT, "page 0: %.400s: not a bbolt "
		               "database: neither meta page is valid",
		               why0.text);
	size = ok0 ? m0.page_size : m1.page_size;
	ok1 = meta_parse(&m1, s->head + size, META_BYTES, &why1) == 0;
	if (!ok0 || !ok1)
		s->torn_meta = ok0 ? 1 : 0;
	if (s->torn_meta >= 0 && s->exact)
		check_errors_add(s->findings, "page %d: %s", s->torn_meta,
		                 ok0 ? why1.text : why0.text);
	if (ok0 && ok1 && m0.page_size != m1.page_size)
		check_errors_add(s->findings, "page 1: page size %" PRIu32 " "
		                 "differs from that of page 0", m1.page_size);
	s->meta = *meta_choose(ok0 ? &m0 : NULL, ok1 ? &m1 : NULL);
	return start(s, e);
}

/* Feed the bytes that belong to data pages, skipping the meta pages and any
 * free space after the last page. */
static int feed_pages(struct scan *s, uint64_t offset,
                      const unsigned char *data, size_t len, struct err *e)
{
	uint64_t first = 2 * (uint64_t)s->meta.page_size;
	uint64_t end = s->meta.pages * s->meta.page_size;

	if (offset < first) {
		uint64_t skip = first - offset;

		if (skip >= len)
			return 0;
		data += skip;
		len -= (size_t)skip;
		offset = first;
	}
	if (offset >= end)
		return 0;
	if (len > end - offset)
		len = (size_t)(end - offset);
	return page_stream_feed(&s->window, data, len, e);
}

int scan_feed(struct scan *s, const void *data, size_t len, struct err *e)
{
	const unsigned char *p = data;

	if (len > s->image_size - s->seen)
		return err_set(e, ERR_CORRUPT, "received more than the "
		               "announced %" PRIu64 " bytes", s->image_size);
	while (!s->started && len > 0) {
		size_t take = s->head_want - s->head_len;

		if (take > len)
			take = len;
		(void)memcpy(s->head + s->head_len, p, take);
		s->head_len += take;
		s->seen += take;
		p += take;
		len -= take;
		if (s->head_len < s->head_want)
			return 0;
		if (read_head(s, e) < 0)
			return -1;
		if (s->started && feed_pages(s, 0, s->head, s->head_len, e) < 0)
			return -1;
	}
	if (len > 0 && feed_pages(s, s->seen, p, len, e) < 0)
		return -1;
	s->seen += len;
	return 0;
}

int scan_end(struct scan *s, struct err *e)
{
	if (s->seen < s->image_size || !s->started)
		return err_set(e, ERR_CORRUPT,
		               "truncated: %" PRIu64 " of %" PRIu64 " bytes",
		               s->seen, s->image_size);
	page_stream_close(&s->window);
	return 0;
}

void scan_release(struct scan *s)
{
	for (uint32_t i = 0; i < s->n_records; i++)
		if (!scan_record(s, i)->leaf.is_spilled)
			free(scan_record(s, i)->content.memory);
	for (uint32_t i = 0; i < s->n_chunks; i++)
		free(s->chunks[i]);
	free(s->chunks);
	free(s->refs);
	free(s->reached);
	free(s->head);
	free((void *)(uintptr_t)s->freelist.data);
	tempfile_close(&s->spill);
	page_stream_close(&s->window);
	s->n_records = s->n_chunks = 0;
	s->chunks = NULL;
	s->refs = NULL;
	s->reached = s->head = NULL;
	s->freelist.data = NULL;
}

void scan_close(struct scan *s)
{
	scan_release(s);
	*s = (struct scan)SCAN_INIT;
}
