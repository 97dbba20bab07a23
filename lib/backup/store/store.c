/* store.c - the backend-independent part of a store. */
#include "backup/store/store.h"

#include "backup/store/segments.h"
#include "backup/store/store_recent.h"
#include "backup/store/store_sidecar.h"
#include "util/base/array.h"
#include "util/base/str.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/files/tempfile.h"

#define SUFFIX STORE_SIDECAR_SUFFIX

static int check(const char *name, struct err *e)
{
	if (name[0] == '\0' || strlen(name) > STORE_NAME_MAX ||
	    strchr(name, '/') != NULL || strcmp(name, ".") == 0 ||
	    strcmp(name, "..") == 0)
		return err_set(e, ERR_USAGE, "invalid file name '%s'", name);
	return 0;
}

static int check_writable(const struct store *s, const char *name,
                          struct err *e)
{
	if (s->read_only)
		return err_set(e, ERR_REFUSED, "cannot change '%s': the bucket "
		               "is read-only with --versions-at", name);
	return check(name, e);
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct store_item *)a)->name,
	              ((const struct store_item *)b)->name);
}

bool store_is_sidecar(const char *name, char of[STORE_NAME_MAX + 1])
{
	size_t stem = store_sidecar_stem(name);

	if (name[0] != '.' || !str_has_suffix(name + 1, SUFFIX))
		return false;
	if (stem == 0)
		stem = strlen(name) - strlen(SUFFIX);
	if (of != NULL)
		str_copy_upto(of, STORE_NAME_MAX + 1, name + 1, stem - 1);
	return true;
}

struct store_item *store_list_find(const struct store_list *l, const char *name)
{
	struct store_item key = { .size = 0 };

	str_copy_upto(key.name, sizeof(key.name), name, strlen(name));
	return l->count == 0 ? NULL
	       : bsearch(&key, l->items, l->count, sizeof(key), by_name);
}

/* A sidecar sorts before its replacements, of which the first is current. */
static void note_sidecars(struct store *s, const struct store_list *l)
{
	strvec_clear(&s->replacements);
	for (size_t i = 0; i < l->count; i++) {
		const struct store_item *r = &l->items[i];
		const size_t stem = store_sidecar_stem(r->name);
		char of[STORE_NAME_MAX + 1];
		struct store_item *found;

		if (r->type != STORE_FILE || !store_is_sidecar(r->name, of))
			continue;
		if (stem > 0) {
			strvec_add(&s->replacements, "%s", r->name);
			if (i > 0 && !strncmp(r[-1].name, r->name, stem + 1))
				continue;
		}
		found = store_list_find(l, of);
		if (found != NULL)
			found->sidecar_size = r->size;
	}
}

int store_list(struct store *s, struct store_list *out, struct err *e)
{
	struct store_list l = STORE_LIST_INIT;

	segments_forget(s);
	store_list_clear(&s->kept);
	do {
		l.count = 0;
		l.since = s->since;
		if (s->ops->list(s, &l, e) < 0) {
			store_list_clear(&l);
			return -1;
		}
	} while (!store_recent_filter(s, &l));
	segments_name(s, &l);
	ARRAY_SORT(l.items, l.count, by_name);
	note_sidecars(s, &l);
	s->is_listed = true;
	*out = s->kept = l;
	s->kept.items = s->is_partial ? calloc(l.room, sizeof(*l.items)) : NULL;
	if (s->kept.items != NULL)
		(void)memcpy(s->kept.items, l.items,
		             l.count * sizeof(*l.items));
	return 0;
}

int store_list_dirs(struct store *s, struct strvec *out, struct err *e)
{
	AUTO(store_list_clear) struct store_list l = { .has_prefixes = true };

	if (s->ops->list(s, &l, e) < 0)
		return -1;
	for (size_t i = 0; i < l.count; i++)
		if (l.items[i].type == STORE_DIR)
			strvec_add(out, "%s", l.items[i].name);
	return strvec_check(out, e);
}

int store_list_again(struct store *s, struct store_list *out, struct err *e)
{
	if (s->kept.items == NULL)
		return store_list(s, out, e);
	*out = s->kept;
	s->kept.items = NULL;
	return 0;
}

struct store_item *store_list_add(struct store_list *l, struct err *e)
{
	struct store_item *p;

	if (l->count >= STORE_ITEMS_MAX) {
		(void)err_set(e, ERR_REFUSED, "more than %d files",
		              STORE_ITEMS_MAX);
		return NULL;
	}
	if (ARRAY_RESERVE(l->items, l->count, l->room, e) < 0)
		return NULL;
	p = &l->items[l->count++];
	(void)memset(p, 0, sizeof(*p));
	return p;
}

void store_list_clear(struct store_list *l)
{
	free(l->items);
	*l = (struct store_list)STORE_LIST_INIT;
}

/* Build the name of a file's verification record. Returns false for hidden
 * files and for names that are too long. */
static bool sidecar_name(const char *name, char out[STORE_NAME_MAX + 1])
{
	return name[0] != '.' && snprintf(out, STORE_NAME_MAX + 1, ".%s" SUFFIX,
	                                  name) <= STORE_NAME_MAX;
}

/* Return true if the failure `e` may mean that the file has its other form:
 * segments instead of a whole file, or the reverse. A merge can happen at any
 * time, so the whole file is always tried last. */
static bool may_have_other_form(const struct store *s, const char *name,
                                const struct err *e)
{
	return e->kind == ERR_MISSING && segments_are_possible(s, name);
}

static int stat_file(struct store *s, const char *name, struct store_item *out,
                     struct err *e)
{
	int rc;

	*out = (struct store_item){ .size = 0 };
	if (segments_are_known(s, name))
		segments_forget(s);
	rc = s->ops->stat(s, name, out, e);
	if (rc < 0 && may_have_other_form(s, name, e))
		rc = segments_stat(s, name, out, e);
	if (rc < 0 && may_have_other_form(s, name, e))
		rc = s->ops->stat(s, name, out, e);
	return rc;
}

int store_stat(struct store *s, const char *name, struct store_item *out,
               struct err *e)
{
	char sidecar[STORE_NAME_MAX + 1];
	struct err why = ERR_INIT;
	struct store_item i;

	if (check(name, e) < 0 || stat_file(s, name, out, e) < 0)
		return -1;
	if (!sidecar_name(name, sidecar))
		return 0;
	if (s->ops->stat(s, sidecar, &i, &why) == 0) {
		out->sidecar_size = i.type == STORE_FILE ? i.size : 0;
		return 0;
	}
	if (why.kind == ERR_MISSING)
		return 0;
	return err_copy(e, &why);
}

int store_open(struct store *s, const char *name, int *out_fd, struct err *e)
{
	int rc;

	if (check(name, e) < 0)
		return -1;
	rc = segments_are_known(s, name) ? segments_open(s, name, out_fd, e)
	                                 : s->ops->open(s, name, out_fd, e);
	if (rc < 0 && may_have_other_form(s, name, e))
		rc = segments_open(s, name, out_fd, e);
	if (rc < 0 && may_have_other_form(s, name, e))
		rc = s->ops->open(s, name, out_fd, e);
	return rc;
}

static int read_block(struct store *s, const char *name, struct store_reader *r,
                      bool in_pieces, struct err *e)
{
	r->in_pieces = in_pieces;
	return in_pieces ? segments_read(s, name, r, e)
	                 : s->ops->read(s, name, r, e);
}

int store_read(struct store *s, const char *name, struct store_reader *r,
               struct err *e)
{
	int rc;

	buf_clear(&r->block);
	if (r->at > 0 && r->at == r->size)
		return 0;
	if (check(name, e) < 0)
		return -1;
	if (r->at > 0)
		return read_block(s, name, r, r->in_pieces, e);
	rc = read_block(s, name, r, segments_are_known(s, name), e);
	if (rc < 0 && may_have_other_form(s, name, e))
		rc = read_block(s, name, r, true, e);
	if (rc < 0 && may_have_other_form(s, name, e))
		rc = read_block(s, name, r, false, e);
	return rc;
}

void store_reader_close(struct store_reader *r)
{
	buf_close(&r->block);
	digest_clear(&r->digest);
}

int store_open_ends(struct store *s, const struct store_item *i, size_t end,
                    int *out_fd, struct err *e)
{
	if (i->in_pieces && segments_are_possible(s, i->name)) {
		struct store_item first = { .size = i->size };
		char path[SEGMENTS_PATH];

		segments_path(i->name, 0, path);
		str_copy_upto(first.name, sizeof(first.name), path,
		              strlen(path));
		if (store_open_ends(s, &first, end, out_fd, e) == 0)
			return 0;
		if (e->kind != ERR_MISSING)
			return -1;
	}
	/* Without a way to fetch only the ends, open the whole file. */
	if (s->ops->glance == NULL)
		return store_open(s, i->name, out_fd, e);
	return check(i->name, e) < 0 ? -1
	       : s->ops->glance(s, i, end, out_fd, e);
}

int store_read_tail(struct store *s, const struct store_item *i,
                    struct store_reader *r, struct err *e)
{
	buf_clear(&r->block);
	if (!s->remote || s->ops->range == NULL)
		return 0;
	if (i->in_pieces) {
		/* If the segments were merged, the whole file is read. */
		if (segments_read_tail(s, i->name, r, e) < 0 &&
		    e->kind != ERR_MISSING)
			return -1;
		return 0;
	}
	if (i->size <= STORE_TAIL_BYTES)
		return 0;
	r->at = r->size = i->size;
	return s->ops->range(s, i->name, i->size - STORE_TAIL_BYTES, i->size,
	                     &r->block, e);
}

void store_expect(struct store *s, const struct store_item *i, uint64_t head,
                  uint64_t tail)
{
	char path[SEGMENTS_PATH];

	if (s->ops->expect == NULL)
		return;
	segments_path(i->name, 0, path);
	if (i->in_pieces)
		s->ops->expect(s, path, head, 0);
	else
		s->ops->expect(s, i->name, head, tail);
	if (i->sidecar_size > 0 && sidecar_name(i->name, path))
		s->ops->expect(s, path, STORE_WHOLE, 0);
}

int64_t store_locked_size(struct store *s, const char *path,
                          const struct err *why)
{
	struct err ignored = ERR_INIT;  /* the caller reports `why` */
	struct store_item i;

	if (!store_uses_segments(s) || why->kind == ERR_STOPPED ||
	    why->cause == ERR_CAUSE_UNAVAILABLE ||
	    s->ops->stat(s, path, &i, &ignored) < 0)
		return -1;
	return (int64_t)i.size;
}

int store_put(struct store *s, const char *name, int fd, struct err *e)
{
	if (check_writable(s, name, e) < 0)
		return -1;
	return s->ops->put(s, name, fd, e);
}

/* Create a growing file atomically, so that it never appears without the header
 * that identifies it. */
static int begin(struct store *s, const char *name, const struct store_bytes *b,
                 struct err *e)
{
	AUTO(tempfile_close) struct tempfile t = TEMPFILE_INIT;

	if (tempfile_open(&t, NULL, e) < 0 ||
	    tempfile_write(&t, 0, b->data, b->len, e) < 0)
		return -1;
	return s->ops->put(s, name, t.fd, e);
}

int store_append(struct store *s, const char *name, const struct store_bytes *b,
                 struct err *e)
{
	char path[SEGMENTS_PATH];

	if (check_writable(s, name, e) < 0)
		return -1;
	segments_forget(s);
	if (b->at == 0 && !store_uses_segments(s))
		return begin(s, name, b, e);
	if (s->ops->append(s, name, b, e) == 0)
		return 0;
	segments_path(name, b->at, path);
	return store_locked_size(s, path, e) == (int64_t)b->len ? 0 : -1;
}

bool store_uses_segments(const struct store *s)
{
	return s->ops->appends_segments;
}

int store_join(struct store *s, const char *name, int fd, bool tidy,
               struct err *e)
{
	if (store_put(s, name, fd, e) < 0)
		return -1;
	/* The whole file is now stored and verified as one object. */
	return tidy && segments_remove(s, name, e) < 0 ? -1 : 0;
}

/* Segments that an interrupted run leaves are listed as the file again, so the
 * next run removes them. */
static int remove_both_forms(struct store *s, const char *name, struct err *e)
{
	const int rc = s->ops->remove(s, name, e);
	struct err why = ERR_INIT;
	int found;

	if (rc < 0 && e->kind != ERR_MISSING)
		return -1;
	found = segments_remove(s, name, &why);
	if (found >= 0)
		return found ? 0 : rc;
	return err_copy(e, &why);
}

/* The caller decides what is expendable. Each backend also checks the pin, and
 * the record is removed only after the file that it describes. */
int store_remove(struct store *s, const char *name, struct err *e)
{
	char sidecar[STORE_NAME_MAX + 1];

	if (check_writable(s, name, e) < 0 || remove_both_forms(s, name, e) < 0)
		return -1;
	if (!sidecar_name(name, sidecar))
		return 0;
	return store_sidecar_remove(s, sidecar, e);
}

int store_pin(struct store *s, const char *name, struct err *e)
{
	if (check_writable(s, name, e) < 0)
		return -1;
	return s->ops->pin(s, name, true, e);
}

int store_unpin(struct store *s, const char *name, struct err *e)
{
	if (check_writable(s, name, e) < 0)
		return -1;
	return s->ops->pin(s, name, false, e);
}

static int check_sidecar(const char *name, char sidecar[STORE_NAME_MAX + 1],
                         struct err *e)
{
	if (!sidecar_name(name, sidecar))
		return err_set(e, ERR_USAGE,
		               "'%s' cannot have a verification record", name);
	return 0;
}

int store_get_sidecar(struct store *s, const char *name, struct buf *out,
                      struct err *e)
{
	char sidecar[STORE_NAME_MAX + 1], chunk[4096];
	uint64_t at = 0;
	ssize_t n;
	AUTO_FD int fd = -1;

	if (check(name, e) < 0 || check_sidecar(name, sidecar, e) < 0 ||
	    store_sidecar_find(s, sidecar, !s->is_listed ||
	                       store_recent_omits(s, name), e) < 0 ||
	    s->ops->open(s, sidecar, &fd, e) < 0)
		return -1;
	while ((n = file_read_at(fd, chunk, sizeof(chunk), at)) > 0 &&
	       !out->failed) {
		buf_append(out, chunk, (size_t)n);
		at += (uint64_t)n;
	}
	if (n < 0)
		return err_sys(e, "cannot read '%s'", sidecar);
	if (n == 0 && at == 0 && store_sidecar_stem(sidecar) > 0)
		return err_set(e, ERR_MISSING, "'%s' has no record", name);
	return buf_check(out, e);
}

int store_set_sidecar(struct store *s, const char *name, const struct buf *text,
                      struct err *e)
{
	char sidecar[STORE_NAME_MAX + 1];

	if (check_writable(s, name, e) < 0 ||
	    check_sidecar(name, sidecar, e) < 0)
		return -1;
	return store_sidecar_write(s, sidecar, text, e);
}

void store_close(struct store *s)
{
	if (s == NULL)
		return;
	segments_forget(s);
	strvec_clear(&s->replacements);
	strvec_clear(&s->omitted);
	store_list_clear(&s->kept);
	s->ops->close(s);
}
