/* live_bucket.c - copies the pages of a bucket between two commits. */
#include "db/bolt/live_bucket.h"

#include "db/bolt/meta.h"
#include "db/bolt/page.h"
#include "util/base/bytes.h"
#include "util/files/file.h"
#include "util/files/memfile.h"

/* The head has both meta pages, for a page size of up to 64 KiB. */
enum { HEAD = (64 << 10) + META_BYTES, PAGES_MAX = 256, TRIES = 1000 };

struct copier { int from, to; struct meta meta; uint32_t budget; bool found; };

/* Copy the tree at page `id`, and that of its bucket `name` unless NULL. */
static bool copy_tree(struct copier *c, uint64_t id, const char *name)
{
	const uint64_t at = id * c->meta.page_size;
	AUTO_FREE unsigned char *data = NULL;
	unsigned char header[PAGE_HEADER];
	struct page p;
	bool ok;

	if (file_read_at(c->from, header, PAGE_HEADER, at) != PAGE_HEADER)
		return false;
	page_view(&p, header, PAGE_HEADER);
	if (p.overflow >= c->budget)
		return false;
	c->budget -= p.overflow + 1;
	p.size = ((size_t)p.overflow + 1) * c->meta.page_size;
	p.data = data = malloc(p.size);
	ok = data != NULL &&
	     file_read_at(c->from, data, p.size, at) == (ssize_t)p.size &&
	     p.id == id && page_check(&p, c->meta.pages) == PAGE_OK &&
	     file_write_at(c->to, data, p.size, at) == 0;
	for (unsigned i = 0; ok && p.flags == PAGE_BRANCH && i < p.count; i++)
		ok = copy_tree(c, page_child(&p, i).page, name);
	for (unsigned i = 0; ok && p.flags == PAGE_LEAF && i < p.count; i++) {
		const struct page_item it = page_item(&p, i);

		if (name == NULL || !page_item_is(&it, name))
			continue;
		c->found = true;
		if (it.value_len == PAGE_BUCKET_HEADER)         /* not inline */
			ok = copy_tree(c, bytes_le64(it.value), NULL);
	}
	return ok;
}

/* The pages of a transaction stay untouched until the next one has written its
 * meta page.  Return 1 if that may have happened, else 0 or -1. */
static int try_copy(int *fd, const char *name, struct err *e)
{
	AUTO(memfile_close) struct memfile copy = MEMFILE_INIT;
	unsigned char head[HEAD] = {}, later[HEAD] = {};
	struct copier c = { .from = *fd, .budget = PAGES_MAX };
	const ssize_t len = file_read_at(*fd, head, HEAD, 0);
	struct err ignored = ERR_INIT;
	struct meta first, second;
	struct stat st;
	bool ok = len > 0 && meta_parse(&first, head, HEAD, &ignored) == 0 &&
	          meta_find_second(&second, &first, head, HEAD);

	if (ok) {
		if (memfile_open(&copy, (char *)head, (size_t)len, e) < 0)
			return -1;
		c.to = copy.fd;
		c.meta = *meta_choose(&first, &second);
		ok = copy_tree(&c, c.meta.root, name) && c.found;
	}
	if (file_read_at(*fd, later, HEAD, 0) != len ||
	    memcmp(head, later, HEAD) != 0)
		return 1;
	if (ok && (fstat(*fd, &st) < 0 || ftruncate(c.to, st.st_size) < 0))
		return err_sys(e, "cannot copy the bucket '%s'", name);
	if (ok) {
		copy.fd = *fd;
		*fd = c.to;
	}
	return 0;
}

int live_bucket_copy(int *fd, const char *name, struct err *e)
{
	int rc = 1;

	for (int i = 0; i < TRIES && rc > 0; i++)
		rc = try_copy(fd, name, e);
	return rc <= 0 ? rc : err_set(e, ERR_BUSY, "the database changes too "
	                              "quickly to read the bucket '%s'", name);
}
