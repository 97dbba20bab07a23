/* segments.c - find, read and delete the segments of a change log. */
#include "backup/store/segments.h"

#include "backup/store/store_recent.h"
#include "util/base/str.h"
#include "util/files/tempfile.h"

#define FIRST ".first"
#define LOG ".changes"

enum { DIGITS = 12, TAIL_SEGMENTS = 4 };
/* Readers scan the zeros of a gap, and a stray name could imply terabytes. */
enum { GAP_MAX = 64 * STORE_BYTES_MAX };

struct segment {
	uint64_t at, len;
};

struct segments {
	struct segments *next;
	uint64_t size, largest_gap;
	struct store_item unbroken;     /* the file up to the first gap */
	size_t count;
	struct segment list[];          /* sorted by offset, starting at 0 */
};

/* ---- names ---- */

bool segments_are_possible(const struct store *s, const char *name)
{
	return s->ops->list_segments != NULL && name[0] != '.' &&
	       str_has_suffix(name, LOG) &&
	       strlen(name) + strlen("." FIRST) <= STORE_NAME_MAX;
}

void segments_path(const char *name, uint64_t at, char out[SEGMENTS_PATH])
{
	if (at == 0)
		(void)snprintf(out, SEGMENTS_PATH, ".%s" FIRST, name);
	else
		(void)snprintf(out, SEGMENTS_PATH,
		               SEGMENTS_DIR "/%s/%0*" PRIu64, name, DIGITS, at);
}

/* Return the offset of an entry of .pieces/NAME, or 0 for a stray file. */
static uint64_t offset_of(const char *entry)
{
	if (strspn(entry, "0123456789") != DIGITS || entry[DIGITS] != '\0')
		return 0;
	return strtoull(entry, NULL, 10);
}

static int by_name_whole_first(const void *a, const void *b)
{
	const struct store_item *x = a, *y = b;
	int c = strcmp(x->name, y->name);

	return c != 0 ? c : x->in_pieces - y->in_pieces;
}

void segments_name(const struct store *s, struct store_list *l)
{
	size_t kept = 0;

	if (s->ops->list_segments == NULL || l->count == 0)
		return;
	for (size_t i = 0; i < l->count; i++) {
		struct store_item *it = &l->items[i];
		size_t len = strlen(it->name + 1);

		if (it->type != STORE_FILE || it->name[0] != '.' ||
		    !str_has_suffix(it->name + 1, LOG FIRST))
			continue;
		(void)memmove(it->name, it->name + 1, len);
		it->name[len - strlen(FIRST)] = '\0';
		it->in_pieces = true;
	}
	qsort(l->items, l->count, sizeof(*l->items), by_name_whole_first);
	for (size_t i = 0; i < l->count; i++) {
		const struct store_item *it = &l->items[i];

		if (it->type == STORE_DIR &&
		    strcmp(it->name, SEGMENTS_DIR) == 0)
			continue;
		if (kept == 0 || strcmp(l->items[kept - 1].name, it->name) != 0)
			l->items[kept++] = *it;
	}
	l->count = kept;
}

/* ---- listing ---- */

static void add(struct segments *f, uint64_t at, const struct store_item *i)
{
	f->list[f->count++] = (struct segment){ at, i->size };
	if (at > f->size + f->largest_gap)
		f->largest_gap = at - f->size;
	if (at + i->size > f->size)
		f->size = at + i->size;
	if (f->largest_gap > 0)
		return;
	f->unbroken.size = f->size;
	f->unbroken.mtime = i->mtime;
}

/* The caller frees the result, which is NULL on failure. */
static struct segments *list(struct store *s, const char *name, struct err *e)
{
	AUTO(store_list_clear) struct store_list later = STORE_LIST_INIT;
	char path[SEGMENTS_PATH];
	struct store_item first;
	struct segments *f;

	segments_path(name, 0, path);
	if (s->ops->stat(s, path, &first, e) < 0)
		return NULL;
	(void)snprintf(path, sizeof(path), SEGMENTS_DIR "/%s/", name);
	/* A file with only one segment has no directory. */
	if (s->ops->list_segments(s, path, &later, e) < 0 &&
	    e->kind != ERR_MISSING)
		return NULL;
	f = calloc(1, sizeof(*f) + (later.count + 1) * sizeof(f->list[0]));
	if (f == NULL) {
		(void)err_nomem(e);
		return NULL;
	}
	STR_COPY(f->unbroken.name, name);
	f->unbroken.type = STORE_FILE;
	f->unbroken.in_pieces = true;
	if (later.count > 1)
		qsort(later.items, later.count, sizeof(first),
		      by_name_whole_first);
	add(f, 0, &first);
	for (size_t i = 0; i < later.count; i++) {
		const uint64_t at = offset_of(later.items[i].name);

		if (at > 0)
			add(f, at, &later.items[i]);
	}
	return f;
}

static struct segments *find_known(const struct store *s, const char *name)
{
	struct segments *f = s->segments;

	while (f != NULL && strcmp(f->unbroken.name, name) != 0)
		f = f->next;
	return f;
}

bool segments_are_known(const struct store *s, const char *name)
{
	return find_known(s, name) != NULL;
}

void segments_forget(struct store *s)
{
	while (s->segments != NULL) {
		struct segments *f = s->segments;

		s->segments = f->next;
		free(f);
	}
}

/* Segments are deleted only after the finished file is stored. A list of them
 * is therefore complete if that file is still absent afterwards. */
static int check_not_merged(struct store *s, const char *name, struct err *e)
{
	struct err why = ERR_INIT;
	struct store_item whole;

	if (s->ops->stat(s, name, &whole, &why) == 0)
		return err_set(e, ERR_MISSING, "the segments of '%s' were "
		               "merged while they were being read", name);
	if (why.kind == ERR_MISSING)
		return 0;
	return err_copy(e, &why);
}

static const struct segments *find(struct store *s, const char *name,
                                   struct err *e)
{
	struct segments *f = find_known(s, name);

	if (f != NULL)
		return f;
	f = list(s, name, e);
	if (f == NULL || check_not_merged(s, name, e) < 0) {
		free(f);
		return NULL;
	}
	f->next = s->segments;
	s->segments = f;
	return f;
}

int segments_stat(struct store *s, const char *name, struct store_item *out,
                  struct err *e)
{
	AUTO_FREE struct segments *f = list(s, name, e);

	if (f == NULL)
		return -1;
	*out = f->unbroken;
	return 0;
}

/* ---- content ---- */

static bool overlaps(const struct segment *one, const struct store_reader *r)
{
	return one->len > 0 && one->at < r->at + r->block.len &&
	       one->at + one->len > r->at;
}

/* Copy the part of a segment that is within the block at r->at. */
static int copy_overlap(struct store *s, const char *name,
                        const struct segment *one, struct store_reader *r,
                        struct err *e)
{
	const uint64_t from = one->at > r->at ? one->at : r->at;
	const uint64_t end = r->at + r->block.len;
	const uint64_t to = one->at + one->len < end ? one->at + one->len : end;
	AUTO(buf_close) struct buf data = BUF_INIT(STORE_READ_MAX);
	char path[SEGMENTS_PATH];

	segments_path(name, one->at, path);
	if (s->ops->range(s, path, from - one->at, to - one->at, &data, e) < 0)
		return -1;
	(void)memcpy(r->block.data + (from - r->at), data.data, to - from);
	return 0;
}

static int read_block(struct store *s, const struct segments *f,
                      struct store_reader *r, struct err *e)
{
	const uint64_t left = r->size - r->at;
	const size_t len = left < r->block.max ? left : r->block.max;
	char path[SEGMENTS_PATH];

	buf_clear(&r->block);
	if (buf_reserve(&r->block, len) == NULL)
		return err_nomem(e);
	(void)memset(r->block.data, 0, len + 1);
	r->block.len = len;
	for (size_t i = 0; s->ops->expect != NULL && i < f->count; i++) {
		segments_path(f->unbroken.name, f->list[i].at, path);
		if (overlaps(&f->list[i], r))
			s->ops->expect(s, path, STORE_WHOLE, 0);
	}
	for (size_t i = 0; i < f->count; i++)
		if (overlaps(&f->list[i], r) &&
		    copy_overlap(s, f->unbroken.name, &f->list[i], r, e) < 0) {
			segments_forget(s);
			buf_clear(&r->block);
			return -1;
		}
	r->at += len;
	return 0;
}

int segments_read(struct store *s, const char *name, struct store_reader *r,
                  struct err *e)
{
	const struct segments *f = find(s, name, e);

	if (f == NULL)
		return -1;
	if (f->largest_gap > GAP_MAX)
		return err_set(e, ERR_CORRUPT, "'%s' is damaged: the segments "
		               "after byte %" PRIu64 " are missing", name,
		               f->unbroken.size);
	if (r->at == 0)
		r->size = f->size;
	return read_block(s, f, r, e);
}

int segments_read_tail(struct store *s, const char *name,
                       struct store_reader *r, struct err *e)
{
	const struct segments *f = find(s, name, e);

	if (f == NULL)
		return -1;
	if (f->largest_gap > 0 || f->count <= TAIL_SEGMENTS)
		return 0;
	r->size = f->size;
	r->at = f->list[f->count - TAIL_SEGMENTS].at;
	if (r->size - r->at > r->block.max)
		r->at = r->size - r->block.max;
	return read_block(s, f, r, e);
}

int segments_open(struct store *s, const char *name, int *out_fd, struct err *e)
{
	AUTO(store_reader_close) struct store_reader r = STORE_READER_INIT;
	AUTO(tempfile_close) struct tempfile t = TEMPFILE_INIT;

	if (segments_read(s, name, &r, e) < 0 ||
	    tempfile_open(&t, r.at < r.size ? tempfile_dir() : NULL, e) < 0)
		return -1;
	while (tempfile_write(&t, r.at - r.block.len, r.block.data, r.block.len,
	                      e) == 0) {
		if (r.at == r.size)
			return tempfile_keep(&t, 0, out_fd, e);
		if (segments_read(s, name, &r, e) < 0)
			break;
	}
	return -1;
}

/* ---- orphans ---- */

/* Fails with ERR_MISSING if there is no segment after the first. */
static int find_last(struct store *s, const char *name, struct segment *out,
                     struct err *e)
{
	AUTO(store_list_clear) struct store_list all = STORE_LIST_INIT;
	char path[SEGMENTS_PATH];

	*out = (struct segment){ .at = 0 };
	(void)snprintf(path, sizeof(path), SEGMENTS_DIR "/%s/", name);
	if (segments_are_possible(s, name) &&
	    s->ops->list_segments(s, path, &all, e) < 0)
		return -1;
	for (size_t i = 0; i < all.count; i++) {
		const uint64_t at = offset_of(all.items[i].name);

		if (at > out->at)
			*out = (struct segment){ at, all.items[i].size };
	}
	if (out->at == 0)
		return err_set(e, ERR_MISSING, "'%s' has no segments", name);
	return 0;
}

/* Returns 1 for an orphan.  The file may also be newer than the listing.  One
 * that is older than all other change logs is what a prune has left. */
static int is_orphan(struct store *s, const struct store_list *files,
                     const char *name, struct err *e)
{
	struct store_item item;
	const char *oldest = NULL;
	struct segment last;

	if (store_list_find(files, name) != NULL || store_recent_omits(s, name))
		return 0;
	for (size_t i = 0; oldest == NULL && i < files->count; i++)
		if (str_has_suffix(files->items[i].name, LOG))
			oldest = files->items[i].name;
	if (!segments_are_possible(s, name) ||
	    (oldest != NULL && strcmp(name, oldest) < 0) ||
	    store_stat(s, name, &item, e) == 0)
		return 0;
	if (e->kind == ERR_MISSING && find_last(s, name, &last, e) == 0)
		return 1;
	return e->kind == ERR_MISSING ? 0 : -1;
}

int segments_find_orphans(struct store *s, const struct store_list *files,
                          struct store_list *out, struct err *e)
{
	struct err why = ERR_INIT;
	size_t count = 0;
	int rc = 0;

	out->since = s->is_partial ? s->since : 0;
	if (s->ops->list_segments != NULL &&
	    s->ops->list_segments(s, SEGMENTS_DIR "/", out, &why) < 0 &&
	    why.kind != ERR_MISSING)
		rc = -1;
	for (size_t i = 0; rc >= 0 && i < out->count; i++) {
		rc = is_orphan(s, files, out->items[i].name, &why);
		if (rc > 0)
			out->items[count++] = out->items[i];
	}
	out->count = count;
	if (rc >= 0)
		return 0;
	return err_copy(e, &why);
}

int segments_open_last(struct store *s, const char *name, int *out_fd,
                       struct err *e)
{
	AUTO(buf_close) struct buf data = BUF_INIT(STORE_READ_MAX);
	AUTO(tempfile_close) struct tempfile t = TEMPFILE_INIT;
	char path[SEGMENTS_PATH];
	struct segment last;

	if (find_last(s, name, &last, e) < 0)
		return -1;
	segments_path(name, last.at, path);
	if (s->ops->range(s, path, 0, last.len, &data, e) < 0 ||
	    tempfile_open(&t, NULL, e) < 0 ||
	    tempfile_write(&t, 0, data.data, data.len, e) < 0)
		return -1;
	return tempfile_keep(&t, 0, out_fd, e);
}

/* ---- deleting ---- */

static int remove_some(struct store *s, const struct segments *f, size_t from,
                       size_t to, struct err *e)
{
	AUTO(strvec_clear) struct strvec paths = STRVEC_INIT;
	char path[SEGMENTS_PATH];

	while (to > from) {
		segments_path(f->unbroken.name, f->list[--to].at, path);
		strvec_add(&paths, "%s", path);
	}
	if (strvec_check(&paths, e) < 0)
		return -1;
	return s->ops->remove_segments(s, &paths, e);
}

/* Delete the first segment last, so that a later run can find any leftovers. */
int segments_remove(struct store *s, const char *name, struct err *e)
{
	AUTO_FREE struct segments *f = NULL;

	if (!segments_are_possible(s, name))
		return 0;
	segments_forget(s);
	f = list(s, name, e);
	if (f == NULL)
		return e->kind == ERR_MISSING ? 0 : -1;
	if (remove_some(s, f, 1, f->count, e) < 0 ||
	    remove_some(s, f, 0, 1, e) < 0)
		return -1;
	return 1;
}
