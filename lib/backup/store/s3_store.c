/* s3_store.c - a store under a prefix in an S3 bucket. */
#include "backup/store/s3_store.h"

#include "backup/store/bucket_protocol.h"
#include "backup/store/remote_common.h"
#include "backup/store/s3_get.h"
#include "backup/store/s3_put.h"
#include "backup/store/segments.h"
#include "backup/store/store_check.h"
#include "util/base/clock.h"
#include "util/net/xml.h"

enum { PREFIX_MAX = 512, KEY_MAX = 1024, EXPIRY_WARNING_S = 30 * 86400 };

struct bucket {
	struct store s;                 /* base struct; must be first */
	struct s3_get get;
	char prefix[PREFIX_MAX];        /* "" or "a/b/" */
	char *notes;                    /* as for s3_store_open() */
	bool clean;                     /* abandoned uploads were aborted */
};

static const struct bucket *of(const struct store *s)
{
	return (const struct bucket *)s;
}

static const char *key_of(const struct store *s, const char *path,
                          char out[KEY_MAX])
{
	(void)snprintf(out, KEY_MAX, "%s%s", of(s)->prefix, path);
	return out;
}

static struct s3_get *reader(struct store *s)
{
	return &((struct bucket *)s)->get;
}

/* ---- listing ---- */

static int list_prefix(struct store *s, const char *directory,
                       struct store_list *out, struct err *e)
{
	char prefix[KEY_MAX];

	return s3_get_list(reader(s), key_of(s, directory, prefix), out, e);
}

static int item(struct store *s, const char *name, struct store_item *out,
                struct err *e)
{
	const struct s3_cache_object *o;
	struct err why = ERR_INIT;
	char key[KEY_MAX];

	o = s3_get_stat(reader(s), key_of(s, name, key), e);
	if (o == NULL)
		return -1;
	*out = (struct store_item){
		.type = STORE_FILE, .size = o->size, .mtime = o->mtime,
	};
	STR_COPY(out->name, name);
	if (name[0] == '.')             /* hidden files cannot be pinned */
		return 0;
	(void)snprintf(key, sizeof(key), "%s.%s.pin", of(s)->prefix, name);
	out->pinned = s3_get_stat(reader(s), key, &why) != NULL;
	if (out->pinned || why.kind == ERR_MISSING)
		return 0;
	return err_copy(e, &why);
}

/* ---- reading ---- */

static int read_next(struct store *s, const char *name, struct store_reader *r,
                     struct err *e)
{
	char key[KEY_MAX];

	return s3_get_next(reader(s), key_of(s, name, key), r, e);
}

static int open_file(struct store *s, const char *name, int *out_fd,
                     struct err *e)
{
	AUTO(tempfile_close) struct tempfile t = TEMPFILE_INIT;
	AUTO(store_reader_close) struct store_reader r = STORE_READER_INIT;

	if (tempfile_open(&t, tempfile_dir(), e) < 0)
		return -1;
	do {
		if (read_next(s, name, &r, e) < 0 ||
		    tempfile_write(&t, r.at - r.block.len, r.block.data,
		                   r.block.len, e) < 0)
			return -1;
	} while (r.at != r.size);
	return tempfile_keep(&t, 0, out_fd, e);
}

static int range(struct store *s, const char *path, uint64_t from, uint64_t to,
                 struct buf *out, struct err *e)
{
	char key[KEY_MAX];

	return s3_get_range(reader(s), key_of(s, path, key), from, to, out, e);
}

static void expect(struct store *s, const char *path, uint64_t head,
                   uint64_t tail)
{
	struct s3_cache_object *o;
	char key[KEY_MAX];

	o = s3_cache_find(&reader(s)->cache, key_of(s, path, key));
	if (o != NULL)
		s3_cache_expect(&reader(s)->cache, o, head, tail);
}

/* ---- writing and deleting ---- */

/* Build the key of an object that is about to be written or deleted. */
static void set_changed_key(struct store *s, const char *path,
                            char out[KEY_MAX])
{
	s3_get_await(reader(s), NULL);
	s3_cache_forget(&reader(s)->cache, key_of(s, path, out));
}

static int put(struct store *s, const char *name, int fd, struct err *e)
{
	struct bucket *b = (struct bucket *)s;
	char key[KEY_MAX];

	if (!b->clean)
		s3_put_clean(b->get.s3, b->notes);
	b->clean = true;
	set_changed_key(s, name, key);
	return s3_put_file(b->get.s3, key, fd, b->notes, e);
}

static int change(struct store *s, const char *method, const char *path,
                  const void *body, size_t len, struct err *e)
{
	char key[KEY_MAX];

	set_changed_key(s, path, key);
	return s3_call(of(s)->get.s3, &(struct s3_call){
		.method = method, .key = key, .body = body, .body_len = len,
	}, e);
}

/* Replace a small object with `text`, or delete it if `text` is NULL. */
static int note(struct store *s, const char *path, const struct buf *text,
                struct err *e)
{
	if (text != NULL)
		return change(s, "PUT", path, text->data, text->len, e);
	/* Unlike AWS, some services report the deletion of a missing object. */
	if (change(s, "DELETE", path, NULL, 0, e) < 0 && e->kind != ERR_MISSING)
		return -1;
	return 0;
}

static int append(struct store *s, const char *name,
                  const struct store_bytes *b, struct err *e)
{
	char path[SEGMENTS_PATH];

	segments_path(name, b->at, path);
	return change(s, "PUT", path, b->data, b->len, e);
}

enum { BATCH = 1000 };                  /* the limit of DeleteObjects */

static void put_key(struct buf *out, const char *key)
{
	buf_puts(out, "<Object><Key>");
	for (; *key != '\0'; key++)
		if ((unsigned char)*key <= ' ' || strchr("<>&", *key) != NULL)
			buf_printf(out, "&#%d;", *key);
		else
			buf_append(out, key, 1);
	buf_puts(out, "</Key></Object>");
}

static void count_deleted(void *arg, const char *path, const char *)
{
	size_t *count = arg;

	*count += strcmp(path, "Deleted") == 0;
}

/* Return true if the server confirms every deletion. Some services lack this
 * request. The caller then deletes singly, which reports any real error. */
static bool delete_batch(struct store *s, char *const *paths, size_t n)
{
	AUTO(buf_close) struct buf body = BUF_INIT(S3_BODY_MAX);
	AUTO(buf_close) struct buf result = BUF_INIT(BUF_MAX_RPC);
	AUTO(strvec_clear) struct strvec query = STRVEC_INIT;
	struct s3_call c = {
		.method = "POST", .query = &query, .out = &result,
	};
	struct err why = ERR_INIT;
	char key[KEY_MAX];
	size_t deleted = 0;

	strvec_add(&query, "delete=");
	buf_puts(&body, "<Delete>");
	for (size_t i = 0; i < n; i++) {
		set_changed_key(s, paths[i], key);
		put_key(&body, key);
	}
	buf_puts(&body, "</Delete>");
	c.body = body.data;
	c.body_len = body.len;
	return !body.failed && s3_call(of(s)->get.s3, &c, &why) == 0 &&
	       xml_read(result.data, result.len, count_deleted, &deleted,
	                &why) == 0 &&
	       deleted == n;
}

/* It is not an error if a segment does not exist. */
static int remove_segments(struct store *s, const struct strvec *paths,
                           struct err *e)
{
	for (size_t i = 0; i < paths->count; i += BATCH) {
		size_t n = paths->count - i < BATCH ? paths->count - i : BATCH;

		if (n > 1 && s3_protocol_of(of(s)->get.s3)->deletes_batches &&
		    delete_batch(s, paths->list + i, n))
			continue;
		for (size_t k = i; k < i + n; k++)
			if (note(s, paths->list[k], NULL, e) < 0)
				return -1;
	}
	return 0;
}

static int pin(struct store *s, const char *name, bool on, struct err *e)
{
	char path[STORE_NAME_MAX + sizeof("..pin")];

	if (remote_common_check_pin(s, name, e) < 0)
		return -1;
	(void)snprintf(path, sizeof(path), ".%s.pin", name);
	if (!on)
		return note(s, path, NULL, e);
	if (change(s, "PUT", path, "", 0, e) == 0)
		return 0;
	return store_locked_size(s, path, e) >= 0 ? 0 : -1;
}

/* ---- checking access ---- */

/* Only an existing object shows whether reading is allowed: the response for a
 * missing one may depend on the permission to list. */
static int check_read(struct store *s, struct err *warning, struct err *e)
{
	AUTO(store_list_clear) struct store_list all = STORE_LIST_INIT;
	char key[KEY_MAX];
	struct s3_call c = { .method = "HEAD" };

	all.since = clock_wall_ns() / CLOCK_NS;
	if (remote_common_list(s, &all, e) < 0)
		return -1;
	c.key = key_of(s, all.count > 0 ? all.items[all.count - 1].name
	                                : STORE_CHECK_NAME, key);
	if (s3_call(of(s)->get.s3, &c, e) == 0 || e->kind == ERR_MISSING)
		return 0;
	if (all.count > 0 || e->cause != ERR_CAUSE_DENIED)
		return -1;
	(void)err_from(warning, e->kind, e, "cannot confirm read access before "
	               "the first upload");
	return 0;
}

static void check_expiry(const struct login *l, struct err *warning)
{
	char when[CLOCK_TEXT];

	if (l->keys.sas == NULL || l->expires == 0 ||
	    l->expires - clock_wall_ns() / CLOCK_NS > EXPIRY_WARNING_S)
		return;
	(void)err_set(warning, ERR_USAGE, "the SAS expires at %s; replace it "
	              "before then",
	              clock_format_local(l->expires * CLOCK_NS, when));
}

/* No object is created, because a locked bucket would keep it. */
static int check(struct store *s, struct store_check *c, struct err *e)
{
	char key[KEY_MAX];

	check_expiry(s3_login(of(s)->get.s3), &c->warning);
	if (check_read(s, &c->warning, e) < 0 ||
	    s3_put_check(of(s)->get.s3, key_of(s, STORE_CHECK_NAME, key),
	                 c->bytes, &c->warning, e) < 0)
		return -1;
	return c->deletes ? note(s, STORE_CHECK_NAME, NULL, e) : 0;
}

/* ---- opening ---- */

static void release(struct store *s)
{
	struct bucket *b = (struct bucket *)s;

	s3_get_await(&b->get, NULL);
	s3_cache_clear(&b->get.cache);
	s3_close(b->get.s3);
	free(b->notes);
	free(b);
}

static const struct store_ops ops = {
	.list = remote_common_list, .stat = item, .open = open_file,
	.read = read_next, .glance = remote_common_open_ends, .range = range,
	.expect = expect, .list_segments = list_prefix,
	.remove_segments = remove_segments,
	.put = put, .append = append, .appends_segments = true,
	.remove = remote_common_remove, .pin = pin, .note = note,
	.check = check, .close = release,
};

/* Normalise a prefix such as "a/b" or "/a/b/" to "a/b/". */
static int set_prefix(struct bucket *b, const char *directory, struct err *e)
{
	size_t n;

	directory += strspn(directory, "/");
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

int s3_store_open(struct store **out, const struct s3_options *o,
                  const char *directory, const char *notes,
                  int64_t versions_at_ms, struct err *e)
{
	struct bucket *b = calloc(1, sizeof(*b));

	if (b == NULL || (notes != NULL && !(b->notes = strdup(notes)))) {
		free(b);
		return err_nomem(e);
	}
	b->s = (struct store){
		.ops = &ops, .remote = true, .read_only = versions_at_ms != 0,
	};
	b->get.versions_at_ms = versions_at_ms;
	s3_cache_init(&b->get.cache);
	if (set_prefix(b, directory, e) < 0 || s3_open(&b->get.s3, o, e) < 0 ||
	    (versions_at_ms != 0 &&
	     s3_list_check_versioning(b->get.s3, e) < 0)) {
		release(&b->s);
		return -1;
	}
	*out = &b->s;
	return 0;
}
