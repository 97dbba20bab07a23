/* tarball.c - reads and writes tar and zip archives with libarchive. */
#include "util/pack/tarball.h"

#include <archive.h>
#include <archive_entry.h>

#include "util/files/file.h"

enum { IN_FIRST = 16 << 10, IN_SIZE = 256 << 10 };

struct tarball_zip {
	struct archive *a;
	tarball_put put;
	void *arg;
	struct err err;                 /* error from `put` */
	bool dead;                      /* being freed: discard output */
};

struct tarball_in {
	struct archive *a;
	tarball_pull pull;
	void *arg;
	struct err err;                 /* error from `pull` or reading `fd` */
	int fd;
	uint64_t at, size;              /* offset and size of `fd` */
	size_t chunk;                   /* read size; grows while sequential */
	bool zip;
	char what[TAR_ENTRY_NAME_MAX + 1];  /* the open member, for messages */
	uint64_t member_size, member_left;
	int64_t member_at;
	/* Of a sparse member: the zeros to return before the block `held`. */
	uint64_t hole_left;
	const void *held;
	size_t held_len;
	uint64_t holes_max, holes;      /* 0: this member must have none */
	char *data;
};

/* Prefer the error from our callback to libarchive's message. */
static int failed(struct archive *a, const struct err *own, enum err_kind kind,
                  const char *what, struct err *e)
{
	const char *text = archive_error_string(a);

	if (own->kind != ERR_NONE)
		return err_copy(e, own);
	if (archive_errno(a) == ENOMEM)
		kind = ERR_SYS;
	return err_set(e, kind, "%s: %s", what, text ? text : "unknown reason");
}

static struct archive_entry *entry_new(const char *name,
                                       const struct tar_entry *p)
{
	struct archive_entry *en = archive_entry_new();

	if (en == NULL)
		return NULL;
	archive_entry_set_pathname(en, name);
	archive_entry_set_filetype(en, S_ISDIR(p->mode) ? AE_IFDIR : AE_IFREG);
	archive_entry_set_perm(en, p->mode);
	archive_entry_set_size(en, (la_int64_t)p->size);
	archive_entry_set_mtime(en, p->mtime, 0);
	archive_entry_set_uid(en, p->uid);
	archive_entry_set_gid(en, p->gid);
	archive_entry_set_uname(en, p->uid == 0 ? "root" : "");
	archive_entry_set_gname(en, p->gid == 0 ? "root" : "");
	return en;
}

struct header {
	struct buf *b;
	bool done;
};

/* After the header, libarchive would pad the missing data with zeros. Reject
 * those writes. */
static la_ssize_t to_buf(struct archive *a, void *arg, const void *data,
                         size_t len)
{
	struct header *h = arg;

	if (h->done) {
		archive_set_error(a, ECANCELED, "only the header is wanted");
		return -1;
	}
	buf_append(h->b, data, len);
	return (la_ssize_t)len;
}

int tarball_header(struct buf *b, const char *name, const struct tar_entry *p,
                   struct err *e)
{
	return tarball_link_header(b, name, p, NULL, e);
}

int tarball_link_header(struct buf *b, const char *name,
                        const struct tar_entry *p, const char *target,
                        struct err *e)
{
	struct archive_entry *en = entry_new(name, p);
	struct archive *a = archive_write_new();
	struct header h = { .b = b };
	const struct err none = ERR_INIT;
	int rc = -1;

	if (a == NULL || en == NULL) {
		(void)err_nomem(e);
		goto out;
	}
	if (target != NULL) {
		archive_entry_set_filetype(en, AE_IFLNK);
		archive_entry_set_symlink(en, target);
	}
	/* A name that is not ASCII causes a warning, and is stored as it is. */
	if (archive_write_set_format_pax_restricted(a) != ARCHIVE_OK ||
	    archive_write_set_bytes_per_block(a, 0) != ARCHIVE_OK ||
	    archive_write_open(a, &h, NULL, to_buf, NULL) != ARCHIVE_OK ||
	    archive_write_header(a, en) < ARCHIVE_WARN)
		(void)failed(a, &none, ERR_SYS, "cannot create a tar header",
		             e);
	else
		rc = buf_check(b, e);
	h.done = true;
out:
	archive_entry_free(en);
	(void)archive_write_free(a);
	return rc;
}

static la_ssize_t to_put(struct archive *a, void *arg, const void *data,
                         size_t len)
{
	struct tarball_zip *z = arg;

	if (z->dead)
		return (la_ssize_t)len;
	if (z->put(z->arg, data, len, &z->err) < 0) {
		archive_set_error(a, EIO, "write failed");
		return -1;
	}
	return (la_ssize_t)len;
}

int tarball_zip_new(struct tarball_zip **out, tarball_put put, void *arg,
                    struct err *e)
{
	struct tarball_zip *z = calloc(1, sizeof(*z));

	if (z == NULL || (z->a = archive_write_new()) == NULL) {
		free(z);
		return err_nomem(e);
	}
	z->put = put;
	z->arg = arg;
	if (archive_write_set_format_zip(z->a) != ARCHIVE_OK ||
	    archive_write_zip_set_compression_deflate(z->a) != ARCHIVE_OK ||
	    archive_write_set_bytes_per_block(z->a, 64 << 10) != ARCHIVE_OK ||
	    archive_write_set_bytes_in_last_block(z->a, 1) != ARCHIVE_OK ||
	    archive_write_open(z->a, z, NULL, to_put, NULL) != ARCHIVE_OK) {
		(void)failed(z->a, &z->err, ERR_SYS,
		             "cannot create the zip file", e);
		tarball_zip_free(z);
		return -1;
	}
	*out = z;
	return 0;
}

int tarball_zip_begin(struct tarball_zip *z, const char *name,
                      const struct tar_entry *p, struct err *e)
{
	struct archive_entry *en = entry_new(name, p);
	int rc;

	if (en == NULL)
		return err_nomem(e);
	rc = archive_write_header(z->a, en);
	archive_entry_free(en);
	return rc == ARCHIVE_OK ? 0 :
	       failed(z->a, &z->err, ERR_SYS, "cannot write the zip file", e);
}

int tarball_zip_write(struct tarball_zip *z, const void *data, size_t len,
                      struct err *e)
{
	la_ssize_t n = archive_write_data(z->a, data, len);

	return n == (la_ssize_t)len ? 0 :
	       failed(z->a, &z->err, ERR_SYS, "cannot write the zip file", e);
}

int tarball_zip_end(struct tarball_zip *z, struct err *e)
{
	return archive_write_finish_entry(z->a) == ARCHIVE_OK ? 0 :
	       failed(z->a, &z->err, ERR_SYS, "cannot write the zip file", e);
}

int tarball_zip_finish(struct tarball_zip *z, struct err *e)
{
	return archive_write_close(z->a) == ARCHIVE_OK ? 0 :
	       failed(z->a, &z->err, ERR_SYS, "cannot finish the zip file", e);
}

void tarball_zip_free(struct tarball_zip *z)
{
	if (z == NULL)
		return;
	/* Let libarchive finish the open entry, which it would otherwise leak,
	 * but discard the output. */
	z->dead = true;
	(void)archive_write_free(z->a);
	free(z);
}

static la_ssize_t from_pull(struct archive *a, void *arg, const void **data)
{
	struct tarball_in *t = arg;
	size_t len = 0;

	if (t->pull(t->arg, data, &len, &t->err) < 0) {
		archive_set_error(a, EIO, "read failed");
		return -1;
	}
	return (la_ssize_t)len;
}

static la_ssize_t from_fd(struct archive *a, void *arg, const void **data)
{
	struct tarball_in *t = arg;
	ssize_t n = file_read_at(t->fd, t->data, t->chunk, t->at);

	if (n < 0) {
		(void)err_sys(&t->err, "cannot read the archive");
		archive_set_error(a, EIO, "read failed");
		return -1;
	}
	t->at += (uint64_t)n;
	t->chunk = t->chunk * 2 < IN_SIZE ? t->chunk * 2 : IN_SIZE;
	*data = t->data;
	return n;
}

static la_int64_t skip_fd(struct archive *, void *arg, la_int64_t n)
{
	struct tarball_in *t = arg;
	uint64_t left = t->at < t->size ? t->size - t->at : 0;

	if (n < 0)
		return 0;
	if ((uint64_t)n > left)
		n = (la_int64_t)left;
	t->at += (uint64_t)n;
	t->chunk = IN_FIRST;
	return n;
}

static la_int64_t seek_fd(struct archive *a, void *arg, la_int64_t n,
                          int whence)
{
	struct tarball_in *t = arg;
	la_int64_t base = 0;

	if (whence != SEEK_SET)
		base = (la_int64_t)(whence == SEEK_CUR ? t->at : t->size);
	if (ckd_add(&n, base, n) || n < 0) {
		archive_set_error(a, EINVAL, "seek outside the file");
		return ARCHIVE_FATAL;
	}
	t->at = (uint64_t)n;
	t->chunk = IN_FIRST;
	return n;
}

static struct tarball_in *in_new(int fd)
{
	struct tarball_in *t = calloc(1, sizeof(*t));

	if (t == NULL)
		return NULL;
	t->a = archive_read_new();
	t->data = malloc(IN_SIZE);
	t->fd = fd;
	t->chunk = IN_FIRST;
	if (t->a == NULL || t->data == NULL) {
		tarball_in_free(t);
		return NULL;
	}
	return t;
}

static int invalid_archive(struct tarball_in *t, struct err *e)
{
	return failed(t->a, &t->err, ERR_CORRUPT,
	              t->zip ? "invalid or truncated zip file"
	                     : "invalid or truncated tar archive", e);
}

/* Open the configured reader, which reads the first bytes. */
static int in_open(struct tarball_in *t, archive_read_callback *read,
                   struct tarball_in **out, struct err *e)
{
	(void)archive_read_set_read_callback(t->a, read);
	(void)archive_read_set_callback_data(t->a, t);
	if (archive_read_open1(t->a) != ARCHIVE_OK) {
		(void)invalid_archive(t, e);
		tarball_in_free(t);
		return -1;
	}
	*out = t;
	return 0;
}

int tarball_in_stream(struct tarball_in **out, tarball_pull pull, void *arg,
                      struct err *e)
{
	struct tarball_in *t = in_new(-1);

	if (t == NULL)
		return err_nomem(e);
	t->pull = pull;
	t->arg = arg;
	(void)archive_read_support_format_tar(t->a);
	return in_open(t, from_pull, out, e);
}

int tarball_in_packed(struct tarball_in **out, int fd, struct err *e)
{
	struct tarball_in *t = in_new(fd);

	if (t == NULL)
		return err_nomem(e);
	(void)archive_read_support_filter_gzip(t->a);
	(void)archive_read_support_filter_bzip2(t->a);
	(void)archive_read_support_filter_xz(t->a);
	(void)archive_read_support_filter_lz4(t->a);
	(void)archive_read_support_filter_zstd(t->a);
	(void)archive_read_support_format_tar(t->a);
	(void)archive_read_support_format_raw(t->a);
	return in_open(t, from_fd, out, e);
}

int tarball_in_zip(struct tarball_in **out, int fd, uint64_t size,
                   struct err *e)
{
	struct tarball_in *t = in_new(fd);

	if (t == NULL)
		return err_nomem(e);
	t->size = size;
	t->zip = true;
	(void)archive_read_support_format_zip_seekable(t->a);
	(void)archive_read_set_skip_callback(t->a, skip_fd);
	(void)archive_read_set_seek_callback(t->a, seek_fd);
	return in_open(t, from_fd, out, e);
}

/* Validate an entry header and fill `out` from it. */
static int read_entry(struct tarball_in *t, struct archive_entry *en,
                      struct tar_entry *out, struct err *e)
{
	const char *name = archive_entry_pathname(en);

	if (name == NULL)
		name = archive_entry_pathname_utf8(en);
	if (name == NULL || name[0] == '\0' ||
	    strlen(name) > TAR_ENTRY_NAME_MAX)
		return err_set(e, ERR_REFUSED,
		               "an archive entry has no usable name");
	if (archive_entry_is_encrypted(en))
		return err_set(e, ERR_REFUSED,
		               "archive entry '%.200s' is encrypted",
		               name);
	out->size = TARBALL_SIZE_UNKNOWN;
	if (archive_format(t->a) == ARCHIVE_FORMAT_RAW)
		name = "";
	else if (!archive_entry_size_is_set(en) || archive_entry_size(en) < 0)
		return err_set(e, ERR_CORRUPT,
		               "archive entry '%.200s' has no size",
		               name);
	else
		out->size = (uint64_t)archive_entry_size(en);
	STR_COPY(out->name, name);
	out->role = TAR_ENTRY_OTHER;
	out->mode = archive_entry_perm(en);
	out->mtime = archive_entry_mtime(en);
	out->uid = (uid_t)archive_entry_uid(en);
	out->gid = (gid_t)archive_entry_gid(en);
	(void)memcpy(t->what, out->name, sizeof(t->what));
	t->member_size = t->member_left = out->size;
	t->member_at = 0;
	t->hole_left = t->holes_max = t->held_len = 0;
	return 0;
}

int tarball_in_next(struct tarball_in *t, struct tar_entry *out, bool *found,
                    struct err *e)
{
	struct archive_entry *en;
	int rc;

	do {
		rc = archive_read_next_header(t->a, &en);
		if (rc == ARCHIVE_EOF) {
			*found = false;
			return 0;
		}
		if (rc != ARCHIVE_OK && rc != ARCHIVE_WARN)
			return invalid_archive(t, e);
	} while (archive_entry_filetype(en) != AE_IFREG ||
	         archive_entry_hardlink(en) != NULL);
	if (read_entry(t, en, out, e) < 0)
		return -1;
	*found = true;
	return 0;
}

int tarball_in_next_any(struct tarball_in *t, struct tar_entry *out,
                        const char **out_target, bool *found, struct err *e)
{
	struct archive_entry *en;
	int rc = archive_read_next_header(t->a, &en);

	*found = rc != ARCHIVE_EOF;
	if (!*found)
		return 0;
	if (rc != ARCHIVE_OK && rc != ARCHIVE_WARN)
		return invalid_archive(t, e);
	if (read_entry(t, en, out, e) < 0)
		return -1;
	if (archive_entry_hardlink(en) == NULL)
		out->mode |= archive_entry_filetype(en);
	*out_target = S_ISLNK(out->mode) ? archive_entry_symlink(en) : NULL;
	return 0;
}

static int damaged(struct tarball_in *t, struct err *e)
{
	char what[256];

	(void)snprintf(what, sizeof(what), "archive entry '%.200s' is damaged",
	               t->what);
	return failed(t->a, &t->err, ERR_CORRUPT, what, e);
}

void tarball_in_allow_holes(struct tarball_in *t, uint64_t max_bytes)
{
	t->holes_max = max_bytes;
}

static int note_hole(struct tarball_in *t, la_int64_t end, struct err *e)
{
	if (t->holes_max == 0 || end < t->member_at ||
	    (uint64_t)(end - t->member_at) > t->holes_max - t->holes) {
		(void)err_set(e, ERR_REFUSED, "archive entry '%.200s' is a "
		              "sparse file", t->what);
		return err_hint(e, "create the archive without --sparse");
	}
	t->hole_left = (uint64_t)(end - t->member_at);
	t->holes += t->hole_left;
	return 0;
}

/* Read the next block into `held`, and note the hole before it. */
static int read_block(struct tarball_in *t, struct err *e)
{
	la_int64_t at = 0;
	int rc;

	do
		rc = archive_read_data_block(t->a, &t->held, &t->held_len, &at);
	while (rc == ARCHIVE_OK && t->held_len == 0 && at == t->member_at);
	if (rc != ARCHIVE_OK && rc != ARCHIVE_EOF)
		return damaged(t, e);
	if (rc == ARCHIVE_OK)
		return at == t->member_at ? 0 : note_hole(t, at, e);
	t->held_len = 0;
	if (t->member_left == 0 || t->member_size == TARBALL_SIZE_UNKNOWN)
		return 0;
	if (!t->zip && t->holes_max > 0 && (uint64_t)at == t->member_size)
		return note_hole(t, at, e);
	return err_set(e, ERR_CORRUPT, "archive entry '%.200s' is missing %"
	               PRIu64 " bytes", t->what, t->member_left);
}

int tarball_in_read(struct tarball_in *t, const void **out_data,
                    size_t *out_len, struct err *e)
{
	static const char zeros[IN_FIRST];
	size_t len;

	if (t->hole_left == 0 && t->held_len == 0 && read_block(t, e) < 0)
		return -1;
	if (t->hole_left > 0) {
		len = t->hole_left < IN_FIRST ? (size_t)t->hole_left : IN_FIRST;
		t->hole_left -= len;
		*out_data = zeros;
	} else {
		len = t->held_len;
		t->held_len = 0;
		*out_data = t->held;
	}
	if (len > t->member_left)
		return err_set(e, ERR_CORRUPT, "archive entry '%.200s' is "
		               "longer than its declared size", t->what);
	t->member_left -= len;
	t->member_at += (int64_t)len;
	*out_len = len;
	return 0;
}

int tarball_in_copy(struct tarball_in *t, tarball_put put, void *to,
                    struct err *e)
{
	const void *data = NULL;
	size_t len = 0;
	int rc = 0;

	while (rc == 0 && (rc = tarball_in_read(t, &data, &len, e)) == 0 &&
	       len > 0)
		rc = put(to, data, len, e);
	return rc;
}

void tarball_in_free(struct tarball_in *t)
{
	if (t == NULL)
		return;
	(void)archive_read_free(t->a);
	free(t->data);
	free(t);
}

int tarball_read_one(tarball_pull pull, void *from, tarball_put put, void *to,
                     bool *found, struct err *e)
{
	AUTO_TARBALL struct tarball_in *t = NULL;
	struct tar_entry entry;

	if (tarball_in_stream(&t, pull, from, e) < 0 ||
	    tarball_in_next(t, &entry, found, e) < 0)
		return -1;
	return *found ? tarball_in_copy(t, put, to, e) : 0;
}
