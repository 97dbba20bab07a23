/* s3_store.c - a store under a prefix in an S3 bucket. */
#include "backup/store/s3_store.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/store/remote_common.h"
#include "backup/store/s3_get.h"
#include "backup/store/s3_list.h"
#include "backup/store/s3_put.h"
#include "backup/store/s3_segments.h"

enum { PREFIX_MAX = 512, KEY_MAX = S3_SEGMENTS_KEY };

struct bucket {
	struct store s;                 /* base struct; must be first */
	struct s3 *s3;
	char prefix[PREFIX_MAX];        /* "" or "a/b/" */
	char *notes;                    /* as in the options */
	_Bool clean;                    /* abandoned uploads were aborted */
};

static const struct bucket *of(const struct store *s)
{
	return (const struct bucket *)s;
}

static void set_key(const struct store *s, const char *name, char out[KEY_MAX])
{
	(void)snprintf(out, KEY_MAX, "%s%s", of(s)->prefix, name);
}

static void set_pin(const struct store *s, const char *name, char out[KEY_MAX])
{
	(void)snprintf(out, KEY_MAX, "%s.%s.pin", of(s)->prefix, name);
}

static struct s3_segments segments(const struct store *s, const char *name)
{
	return (struct s3_segments){ of(s)->s3, of(s)->prefix, name };
}

/* If `e` says that the object `name` is missing, look for the file as a series
 * of smaller objects (s3_segments.h). Returns 1 if it exists in that form, and
 * 0 with `e` set otherwise. */
static int try_segments(const struct store *s, const char *name,
                        const struct tempfile *to, struct store_item *out,
                        struct err *e)
{
	const struct s3_segments p = segments(s, name);
	struct err why = ERR_INIT;

	if (e->kind != ERR_MISSING || name[0] == '.')
		return 0;
	if (s3_segments_get(&p, to, out, &why) == 0)
		return 1;
	if (why.kind != ERR_MISSING)
		*e = why;
	return 0;
}

/* ---- listing ---- */

struct list {
	size_t skip;                    /* the length of the prefix */
	struct store_list *out;
};

static int add_item(void *arg, const struct s3_list_item *i, struct err *e)
{
	const struct list *l = arg;
	struct store_item *p;

	if (strlen(i->key + l->skip) > STORE_NAME_MAX)
		return 0;
	p = store_list_add(l->out, e);
	if (p == NULL)
		return -1;
	p->type = STORE_FILE;
	p->size = i->size;
	p->mtime = i->mtime;
	(void)snprintf(p->name, sizeof(p->name), "%s", i->key + l->skip);
	return 0;
}

static int list(struct store *s, struct store_list *out, struct err *e)
{
	struct list l = { .skip = strlen(of(s)->prefix), .out = out };

	if (s3_list(of(s)->s3, of(s)->prefix, add_item, &l, e) < 0)
		return -1;
	s3_segments_name(out);
	remote_common_mark_pinned(out);
	return 0;
}

static int item(struct store *s, const char *name, struct store_item *out,
                struct err *e)
{
	char key[KEY_MAX];
	struct s3_get_head h, pin;
	struct err why = ERR_INIT;
	_Bool pinned;

	set_key(s, name, key);
	if (s3_get_head(of(s)->s3, key, &h, e) < 0)
		return try_segments(s, name, NULL, out, e) ? 0 : -1;
	set_pin(s, name, key);
	pinned = s3_get_head(of(s)->s3, key, &pin, &why) == 0;
	if (!pinned && why.kind != ERR_MISSING) {
		*e = why;
		return -1;
	}
	*out = (struct store_item){
		.type = STORE_FILE, .size = h.size, .mtime = h.mtime,
		.pinned = pinned,
	};
	(void)snprintf(out->name, sizeof(out->name), "%s", name);
	return 0;
}

/* ---- reading ---- */

/* Download a file, as one object or as segments (s3_segments.h). The uploader
 * may replace the segments with one object during the download, so check for
 * that object again afterwards. */
static int fetch(const struct store *s, const char *name,
                 const struct tempfile *to, struct err *e)
{
	struct err why = ERR_INIT;
	struct store_item ignored;
	struct s3_get_head h;
	char key[KEY_MAX];
	int rc;

	set_key(s, name, key);
	if (s3_get_all(of(s)->s3, key, to, e) == 0)
		return 0;
	if (e->kind != ERR_MISSING || name[0] == '.')
		return -1;
	rc = try_segments(s, name, to, &ignored, e) ? 0 : -1;
	if (s3_get_head(of(s)->s3, key, &h, &why) == 0)
		return s3_get_all(of(s)->s3, key, to, e);
	if (why.kind == ERR_MISSING)
		return rc;
	*e = why;
	return -1;
}

static int open_file(struct store *s, const char *name, int *out_fd,
                     struct err *e)
{
	struct tempfile t;
	int rc = tempfile_open(&t, tempfile_dir(), e);

	if (rc == 0)
		rc = fetch(s, name, &t, e);
	return tempfile_keep(&t, rc, out_fd, e);
}

static int read_next(struct store *s, const char *name, struct store_reader *r,
                     struct err *e)
{
	const struct s3_segments p = segments(s, name);
	struct err why = ERR_INIT;
	char key[KEY_MAX];

	if (r->at == 0)
		s3_segments_forget(r);
	if (r->segments != NULL)
		return s3_segments_next(&p, r, e);
	set_key(s, name, key);
	if (s3_get_next(of(s)->s3, key, r, e) == 0)
		return 0;
	if (e->kind != ERR_MISSING || r->at > 0)
		return -1;
	buf_clear(&r->block);
	if (s3_segments_next(&p, r, &why) == 0)
		return 0;
	if (why.kind != ERR_MISSING || r->block.len > 0)
		*e = why;
	return -1;
}

static int range(struct store *s, const char *name, uint64_t from, uint64_t to,
                 const struct tempfile *out, struct err *e)
{
	char key[KEY_MAX];

	set_key(s, name, key);
	return s3_get_range(of(s)->s3, key, from, to, out, e);
}

static int range_of_first(struct store *s, const char *name, uint64_t from,
                          uint64_t to, const struct tempfile *out,
                          struct err *e)
{
	const struct s3_segments p = segments(s, name);
	char key[KEY_MAX];

	s3_segments_first(&p, key);
	if (s3_get_range(of(s)->s3, key, from, to, out, e) == 0)
		return 0;
	return e->kind == ERR_MISSING ? range(s, name, from, to, out, e) : -1;
}

static int glance(struct store *s, const struct store_item *i, size_t end,
                  int *out_fd, struct err *e)
{
	return remote_common_open_ends(
		s, i, end, i->in_pieces ? range_of_first : range, out_fd, e);
}

/* ---- writing and deleting ---- */

static int put(struct store *s, const char *name, int fd, struct err *e)
{
	struct bucket *b = (struct bucket *)s;
	char key[KEY_MAX];

	if (!b->clean)
		s3_put_clean(b->s3, b->notes);
	b->clean = 1;
	set_key(s, name, key);
	return s3_put_file(b->s3, key, fd, b->notes, e);
}

static int append(struct store *s, const char *name,
                  const struct store_bytes *b, struct err *e)
{
	const struct s3_segments p = segments(s, name);

	return s3_segments_put(&p, b, e);
}

static int join(struct store *s, const char *name, int fd, _Bool tidy,
                struct err *e)
{
	const struct s3_segments p = segments(s, name);

	if (put(s, name, fd, e) < 0)
		return -1;
	/* The whole file is now stored and verified as one object. */
	return tidy ? s3_segments_remove(&p, e) : 0;
}

static int delete(const struct store *s, const char *key, struct err *e)
{
	struct s3_call c = { .method = "DELETE", .key = key };

	return s3_call(of(s)->s3, &c, e);
}

static int remove_file(struct store *s, const char *name, struct err *e)
{
	const struct s3_segments p = segments(s, name);
	char key[KEY_MAX];

	if (remote_common_check_remove(s, name, e) < 0 ||
	    s3_segments_remove(&p, e) < 0)
		return -1;
	set_key(s, name, key);
	return delete(s, key, e);
}

static int pin(struct store *s, const char *name, _Bool on, struct err *e)
{
	char key[KEY_MAX];
	struct s3_call c = { .method = "PUT", .key = key, .body = "" };

	if (remote_common_check_pin(s, name, e) < 0)
		return -1;
	set_pin(s, name, key);
	return on ? s3_call(of(s)->s3, &c, e) : delete(s, key, e);
}

static int note(struct store *s, const char *name, const struct buf *text,
                struct err *e)
{
	char key[KEY_MAX];
	struct s3_call c = { .method = "PUT", .key = key };

	set_key(s, name, key);
	if (text == NULL)
		return delete(s, key, e);
	c.body = text->data;
	c.body_len = text->len;
	return s3_call(of(s)->s3, &c, e);
}

/* ---- checking access ---- */

/* No object of this name is ever created. */
#define CHECK_NAME ".lifeboat-check"

/* Test read access on an existing object if there is one, because a request for
 * a missing object does not always need s3:GetObject. */
static int check_read(struct store *s, struct err *e)
{
	struct store_list all = STORE_LIST_INIT;
	const char *name = CHECK_NAME;
	struct s3_get_head h;
	char key[KEY_MAX];
	int rc = list(s, &all, e);

	for (size_t i = 0; i < all.count; i++)
		if (!all.items[i].in_pieces)
			name = all.items[i].name;
	set_key(s, name, key);
	store_list_clear(&all);
	if (rc == 0 && s3_get_head(of(s)->s3, key, &h, e) < 0 &&
	    e->kind != ERR_MISSING)
		rc = -1;
	return rc;
}

static int check_access(struct store *s, _Bool deletes, struct err *warning,
                        struct err *e)
{
	char key[KEY_MAX];

	set_key(s, CHECK_NAME, key);
	if (check_read(s, e) < 0 ||
	    s3_put_check(of(s)->s3, key, warning, e) < 0)
		return -1;
	if (deletes && delete(s, key, e) < 0 && e->kind != ERR_MISSING)
		return -1;
	return 0;
}

/* ---- opening ---- */

static void release(struct store *s)
{
	struct bucket *b = (struct bucket *)s;

	s3_close(b->s3);
	free(b->notes);
	free(b);
}

static const struct store_ops ops = {
	.list = list, .stat = item, .open = open_file, .glance = glance,
	.put = put, .append = append, .join = join, .remove = remove_file,
	.pin = pin, .note = note, .check_access = check_access,
	.read = read_next, .close = release,
};

/* Normalise a prefix such as "a/b" or "/a/b/" to "a/b/". */
static int set_prefix(struct bucket *b, const char *directory, struct err *e)
{
	size_t n;

	directory = directory == NULL ? "" : directory + strspn(directory, "/");
	n = strlen(directory);
	while (n > 0 && directory[n - 1] == '/')
		n--;
	if (n + 2 > sizeof(b->prefix))
		return err_set(e, ERR_USAGE,
		               "the S3 prefix is too long: '%.100s...'",
		               directory);
	(void)snprintf(b->prefix, sizeof(b->prefix), "%.*s%s", (int)n,
	               directory, n > 0 ? "/" : "");
	return 0;
}

int s3_store_open(struct store **out, const struct s3_store_options *o,
                  struct err *e)
{
	struct bucket *b = calloc(1, sizeof(*b));
	int rc;

	if (b == NULL)
		return err_nomem(e);
	b->s = (struct store){ .ops = &ops, .remote = 1 };
	b->notes = o->notes == NULL ? NULL : strdup(o->notes);
	rc = o->notes != NULL && b->notes == NULL ? err_nomem(e)
	     : set_prefix(b, o->directory, e);
	if (rc == 0)
		rc = s3_open(&b->s3, &o->s3, e);
	if (rc < 0) {
		release(&b->s);
		return -1;
	}
	*out = &b->s;
	return 0;
}
