/* sftp_store.c - a store in a directory on an SFTP server. */
#include "backup/store/sftp_store.h"

#include "backup/store/local_store.h"
#include "backup/store/remote_common.h"
#include "util/base/digest.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/net/sftp_io.h"

enum { DIR_MAX = 1024, PATH_SIZE = DIR_MAX + STORE_NAME_MAX + 64 };

struct sftp_store {
	struct store s;                 /* base struct; must be first */
	struct sftp *sftp;
	char path[DIR_MAX];
};

static const struct sftp_store *of(const struct store *s)
{
	return (const struct sftp_store *)s;
}

#define PATH_OF(s, name) path_of(s, name, (char[PATH_SIZE]){})
static const char *path_of(const struct store *s, const char *name,
                           char out[PATH_SIZE])
{
	(void)snprintf(out, PATH_SIZE, "%s/%s", of(s)->path, name);
	return out;
}

static void set_pin(const struct store *s, const char *name,
                    char out[PATH_SIZE])
{
	(void)snprintf(out, PATH_SIZE, "%s/.%s.pin", of(s)->path, name);
}

/* ---- listing ---- */

static void describe(const struct sftp_item *i, const char *name,
                     struct store_item *out)
{
	*out = (struct store_item){
		.type = local_store_type(i->mode),
		.size = i->size, .mtime = i->mtime,
	};
	STR_COPY(out->name, name);
}

static int add(void *arg, const struct sftp_item *i, struct err *e)
{
	struct store_item *p = store_list_add(arg, e);

	if (p == NULL)
		return -1;
	describe(i, i->name, p);
	return 0;
}

/* `directory` is "" or ends in a slash. */
static int list_directory(struct store *s, const char *directory,
                          struct store_list *out, struct err *e)
{
	char path[PATH_SIZE];
	const size_t count = out->count;
	struct sftp_item i;
	int rc;

	/* OpenSSH omits entries that it cannot stat, so a directory without
	 * search permission would appear to be empty. */
	(void)snprintf(path, sizeof(path), "%s/%s.", of(s)->path, directory);
	if (sftp_stat(of(s)->sftp, path, &i, e) < 0)
		return -1;
	path[strlen(path) - strlen("/.")] = '\0';
	do {
		out->count = count;
		rc = sftp_list(of(s)->sftp, path, add, out, e);
	} while (sftp_again(of(s)->sftp, rc, e));
	return rc;
}

static int item(struct store *s, const char *name, struct store_item *out,
                struct err *e)
{
	char path[PATH_SIZE];
	struct err why = ERR_INIT;
	struct sftp_item i;

	if (sftp_stat(of(s)->sftp, path_of(s, name, path), &i, e) < 0)
		return -1;
	describe(&i, name, out);
	set_pin(s, name, path);
	/* Treat the file as pinned if the check fails, to be safe. */
	out->pinned = sftp_stat(of(s)->sftp, path, &i, &why) == 0 ||
	              why.kind != ERR_MISSING;
	return 0;
}

/* ---- reading ---- */

static int write_chunk(void *arg, uint64_t at, const void *data, size_t len,
                       struct err *e)
{
	return tempfile_write(arg, at, data, len, e);
}

static int find_size(struct store *s, const char *name, uint64_t *out,
                     struct err *e)
{
	struct store_item i;

	if (item(s, name, &i, e) < 0)
		return -1;
	if (i.type != STORE_FILE)
		return err_set(e, ERR_REFUSED, "'%s' is not a regular file",
		               name);
	*out = i.size;
	return 0;
}

static int open_file(struct store *s, const char *name, int *out_fd,
                     struct err *e)
{
	AUTO(tempfile_close) struct tempfile t = TEMPFILE_INIT;
	uint64_t size = 0;

	if (find_size(s, name, &size, e) < 0 ||
	    tempfile_open(&t, tempfile_dir(), e) < 0 ||
	    sftp_io_read(of(s)->sftp, PATH_OF(s, name), 0, size,
	                 write_chunk, &t, e) < 0)
		return -1;
	return tempfile_keep(&t, 0, out_fd, e);
}

struct block {
	char *data;
	uint64_t at;                    /* its offset in the file */
};

static int copy_chunk(void *arg, uint64_t at, const void *data, size_t len,
                      struct err *)
{
	const struct block *b = arg;

	(void)memcpy(b->data + (at - b->at), data, len);
	return 0;
}

static int range(struct store *s, const char *name, uint64_t from, uint64_t to,
                 struct buf *out, struct err *e)
{
	struct block b = { .at = from };

	buf_clear(out);
	b.data = buf_reserve(out, to - from);
	if (b.data == NULL)
		return err_nomem(e);
	if (from < to && sftp_io_read(of(s)->sftp, PATH_OF(s, name), from,
	                              to, copy_chunk, &b, e) < 0)
		return -1;
	out->len = to - from;
	out->data[out->len] = '\0';
	return 0;
}

static int read_next(struct store *s, const char *name, struct store_reader *r,
                     struct err *e)
{
	size_t len;

	if (r->at == 0 && find_size(s, name, &r->size, e) < 0)
		return -1;
	len = r->size - r->at < r->block.max ? r->size - r->at : r->block.max;
	if (range(s, name, r->at, r->at + len, &r->block, e) < 0)
		return -1;
	r->at += len;
	return 0;
}

/* ---- writing ---- */

struct comparison {
	int fd;                         /* the local original */
	const char *name;
	bool differs;
};

static int compare_chunk(void *arg, uint64_t at, const void *data, size_t len,
                         struct err *e)
{
	struct comparison *t = arg;
	char own[4096];

	for (size_t done = 0; done < len && !t->differs; ) {
		size_t want = len - done < sizeof(own) ? len - done
		              : sizeof(own);
		ssize_t n = file_read_at(t->fd, own, want, at + done);

		if (n < 0)
			return err_sys(e, "cannot read '%s'", t->name);
		t->differs = (size_t)n < want ||
		             memcmp(own, (const char *)data + done, want) != 0;
		done += want;
	}
	return 0;
}

/* Compare a remote file with `fd` by reading it back; SFTP has no checksums. */
static int compare(const struct store *s, const char *path, const char *name,
                   int fd, bool *same, struct err *e)
{
	struct comparison t = { .fd = fd, .name = name };
	struct sftp_item i;
	struct stat st;

	if (fstat(fd, &st) < 0)
		return err_sys(e, "cannot read '%s'", name);
	if (sftp_stat(of(s)->sftp, path, &i, e) < 0)
		return -1;
	t.differs = i.size != (uint64_t)st.st_size;
	if (!t.differs &&
	    sftp_io_read(of(s)->sftp, path, 0, i.size, compare_chunk, &t,
	                 e) < 0)
		return -1;
	*same = !t.differs;
	return 0;
}

/* Return 1 if an identical file exists, 0 if none has that name, or -1. */
static int find_same(const struct store *s, const char *name, int fd,
                     struct err *e)
{
	bool same = false;

	if (compare(s, PATH_OF(s, name), name, fd, &same, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	return same ? 1 : err_set(e, ERR_REFUSED,
	                          "'%s' already contains a different '%s'",
	                          of(s)->path, name);
}

/* A server that crashes can lose the writes that it has confirmed. */
static int write_checked(const struct store *s, const char *part,
                         const char *name, int fd, struct err *e)
{
	bool same = false;

	if (sftp_io_write(of(s)->sftp, part, fd, e) < 0 ||
	    compare(s, part, name, fd, &same, e) < 0)
		return -1;
	if (!same)
		return err_set(e, ERR_CORRUPT, "the data read back from '%s' "
		               "differs from what was written", of(s)->path);
	return 0;
}

static int write_part(const struct store *s, const char *part, const char *name,
                      int fd, struct err *e)
{
	if (write_checked(s, part, name, fd, e) < 0)
		return -1;
	return sftp_rename(of(s)->sftp, part, PATH_OF(s, name), e);
}

/* Choose a random temporary name, since other nodes may upload the same
 * file. */
static int set_part(const struct store *s, const char *name,
                    char out[PATH_SIZE], struct err *e)
{
	uint32_t nonce;

	if (digest_random(&nonce, sizeof(nonce), e) < 0)
		return -1;
	(void)snprintf(out, PATH_SIZE, "%s/.%.200s.%08" PRIx32 ".part",
	               of(s)->path, name, nonce);
	return 0;
}

static int put(struct store *s, const char *name, int fd, struct err *e)
{
	int rc = find_same(s, name, fd, e);
	const unsigned reconnects = of(s)->sftp->reconnects;
	struct err why = ERR_INIT;
	char part[PATH_SIZE];

	if (rc != 0)
		return rc < 0 ? -1 : 0;
	if (set_part(s, name, part, e) < 0)
		return -1;
	rc = write_part(s, part, name, fd, e);
	/* Some servers cannot continue a file, and a crash can lose its end. */
	if (rc < 0 && of(s)->sftp->reconnects != reconnects &&
	    e->kind != ERR_STOPPED && sftp_remove(of(s)->sftp, part, &why) == 0)
		rc = write_part(s, part, name, fd, e);
	if (rc == 0)
		sftp_sync(of(s)->sftp, of(s)->path);
	else    /* Only the temporary file of this call is removed. */
		(void)!sftp_remove(of(s)->sftp, part, &why);
	if (rc == 0 || e->kind != ERR_REFUSED)
		return rc;
	/* Another node may have uploaded the file in the meantime. */
	rc = find_same(s, name, fd, &why) == 1 ? 0 : -1;
	if (rc < 0 && why.kind == ERR_REFUSED)
		*e = why;
	return rc;
}

static int append(struct store *s, const char *name,
                  const struct store_bytes *b, struct err *e)
{
	return sftp_io_append(of(s)->sftp, PATH_OF(s, name), b->at,
	                      b->data, b->len, e);
}

/* Create an empty file unless it exists. */
static int make_pin(const struct store *s, const char *path, struct err *e)
{
	struct sftp_item i;
	AUTO_FD int fd = -1;

	if (sftp_stat(of(s)->sftp, path, &i, e) == 0)
		return 0;
	if (e->kind != ERR_MISSING || file_open("/dev/null", &fd, e) < 0)
		return -1;
	return sftp_io_write(of(s)->sftp, path, fd, e);
}

static int pin(struct store *s, const char *name, bool on, struct err *e)
{
	char path[PATH_SIZE];
	int rc;

	if (remote_common_check_pin(s, name, e) < 0)
		return -1;
	set_pin(s, name, path);
	rc = on ? make_pin(s, path, e) : sftp_remove(of(s)->sftp, path, e);
	if (rc == 0)
		sftp_sync(of(s)->sftp, of(s)->path);
	return rc;
}

static int replace(const struct store *s, const char *name,
                   const struct buf *text, const char *path, struct err *e)
{
	AUTO(tempfile_close) struct tempfile t = TEMPFILE_INIT;
	struct err ignored = ERR_INIT;
	char part[PATH_SIZE];

	if (set_part(s, name, part, e) < 0)
		return -1;
	if (tempfile_open(&t, NULL, e) < 0 ||
	    tempfile_write(&t, 0, text->data, text->len, e) < 0 ||
	    write_checked(s, part, name, t.fd, e) < 0 ||
	    sftp_replace(of(s)->sftp, part, path, e) < 0) {
		(void)!sftp_remove(of(s)->sftp, part, &ignored);
		/* The snapshot itself is not damaged. */
		return e->kind == ERR_CORRUPT ? err_reclassify(e, ERR_REMOTE)
		                              : -1;
	}
	return 0;
}

static int note(struct store *s, const char *name, const struct buf *text,
                struct err *e)
{
	char path[PATH_SIZE];

	(void)path_of(s, name, path);
	if ((text == NULL ? sftp_remove(of(s)->sftp, path, e)
	                  : replace(s, name, text, path, e)) < 0)
		return -1;
	sftp_sync(of(s)->sftp, of(s)->path);
	return 0;
}

static int remove_segments(struct store *s, const struct strvec *paths,
                           struct err *e)
{
	for (size_t i = 0; i < paths->count; i++)
		if (sftp_remove(of(s)->sftp, PATH_OF(s, paths->list[i]), e) < 0)
			return -1;
	return 0;
}

/* ---- opening ---- */

static void release(struct store *s)
{
	struct sftp_store *f = (struct sftp_store *)s;

	sftp_close(f->sftp);
	free(f);
}

static const struct store_ops ops = {
	.list = remote_common_list, .stat = item, .open = open_file,
	.glance = remote_common_open_ends, .range = range,
	.list_segments = list_directory, .remove_segments = remove_segments,
	.put = put, .append = append, .remove = remote_common_remove,
	.pin = pin, .note = note, .read = read_next, .close = release,
};

int sftp_store_open(struct store **out, const struct sftp_options *to,
                    const char *path, struct err *e)
{
	struct sftp_store *f;
	struct sftp_item i;

	if (strlen(path) >= sizeof(f->path))
		return err_set(e, ERR_USAGE, "the directory name is too long: "
		               "'%.100s...'", path);
	f = calloc(1, sizeof(*f));
	if (f == NULL)
		return err_nomem(e);
	f->s = (struct store){ .ops = &ops, .remote = true };
	STR_COPY(f->path, path);
	if (sftp_open(&f->sftp, to, e) < 0 ||
	    sftp_stat(f->sftp, f->path, &i, e) < 0) {
		release(&f->s);
		return -1;
	}
	*out = &f->s;
	return 0;
}
