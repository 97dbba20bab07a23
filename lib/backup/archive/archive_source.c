/* archive_source.c - download and decrypt an archive as it is read. */
#include "backup/archive/archive_source.h"

#include "backup/archive/file_type.h"
#include "backup/archive/read_ahead.h"
#include "util/age/age_file.h"
#include "util/base/interrupt.h"
#include "util/files/fd.h"
#include "util/files/file.h"

enum { LOCAL_BLOCK = 256 << 10 };

struct archive_source {
	struct store *store;
	char name[STORE_NAME_MAX + 1];
	int fd;                         /* -1 if the file is remote */
	struct store_reader file;       /* a local file uses it as a buffer */
	size_t taken;                   /* bytes of file.block */
	bool encrypted;
	struct age_file age;
	const void *first;              /* plaintext that was not yet used */
	size_t first_len;
	struct read_ahead *ahead;       /* downloads and decrypts; or NULL */
};

static int read_local(struct archive_source *s, struct err *e)
{
	struct buf *block = &s->file.block;
	void *to;
	ssize_t n;

	buf_clear(block);
	to = buf_reserve(block, LOCAL_BLOCK);
	if (to == NULL)
		return err_nomem(e);
	n = file_read_at(s->fd, to, LOCAL_BLOCK, s->file.at);
	if (n < 0)
		return err_sys(e, "cannot read the archive");
	block->len = (size_t)n;
	s->file.at += (uint64_t)n;
	return 0;
}

/* Read the next block if the current one is used up. */
static int refill(struct archive_source *s, struct err *e)
{
	if (s->taken < s->file.block.len)
		return 0;
	s->taken = 0;
	if (interrupt_check(e) < 0)
		return -1;
	return s->fd >= 0 ? read_local(s, e)
	                  : store_read(s->store, s->name, &s->file, e);
}

static int read_ciphertext(void *arg, void *to, size_t size, size_t *out_len,
                           struct err *e)
{
	struct archive_source *s = arg;
	size_t n;

	if (refill(s, e) < 0)
		return -1;
	n = s->file.block.len - s->taken;
	*out_len = n < size ? n : size;
	if (*out_len > 0)
		(void)memcpy(to, s->file.block.data + s->taken, *out_len);
	s->taken += *out_len;
	return 0;
}

static int read_plaintext(struct archive_source *s, const void **out_data,
                          size_t *out_len, struct err *e)
{
	const unsigned char *data = NULL;

	if (s->encrypted) {
		if (age_file_next(&s->age, &data, out_len, e) < 0)
			return -1;
		*out_data = data;
		return 0;
	}
	if (refill(s, e) < 0)
		return -1;
	*out_data = s->file.block.data;
	*out_len = s->taken = s->file.block.len;
	return 0;
}

static int copy_plaintext(void *source, void *to, size_t room, size_t *out_len,
                          struct err *e)
{
	struct archive_source *s = source;

	for (*out_len = 0; *out_len < room; ) {
		size_t n = room - *out_len;

		if (s->first_len == 0 &&
		    read_plaintext(s, &s->first, &s->first_len, e) < 0)
			return -1;
		if (s->first_len == 0)
			break;
		if (n > s->first_len)
			n = s->first_len;
		(void)memcpy((char *)to + *out_len, s->first, n);
		s->first = (const char *)s->first + n;
		s->first_len -= n;
		*out_len += n;
	}
	return 0;
}

int archive_source_read(void *source, const void **out_data, size_t *out_len,
                        struct err *e)
{
	struct archive_source *s = source;

	if (s->ahead != NULL)
		return read_ahead_next(s->ahead, out_data, out_len, e);
	if (s->first_len > 0) {
		*out_data = s->first;
		*out_len = s->first_len;
		s->first_len = 0;
		return 0;
	}
	return read_plaintext(s, out_data, out_len, e);
}

bool archive_source_is_remote(const struct snapshot_file *f)
{
	return f->store != NULL && f->store->ops->read != NULL;
}

static int start_decrypting(struct archive_source *s,
                            const struct snapshot_file *f, const char *identity,
                            struct err *e)
{
	AUTO(age_key_clear) struct age_keys own = AGE_KEYS_INIT;

	s->encrypted = true;
	if (snapshot_file_keys(f, identity, &own, e) < 0)
		return -1;
	return age_file_read_from(&s->age, &own, read_ciphertext, s, e);
}

/* Returns 1 if the file is open, and 0 if streaming has no benefit. */
static int open_file(struct archive_source *s, const struct snapshot_file *f,
                     const char *identity, struct err *e)
{
	if (f->store != NULL && f->store->path == NULL) {
		s->store = f->store;
		(void)memcpy(s->name, f->name, sizeof(s->name));
		return s->store->ops->read != NULL;
	}
	if (identity == NULL)
		return 0;
	return snapshot_file_open(f, NULL, &s->fd, e) < 0 ? -1 : 1;
}

/* Returns 1 if the file can be streamed. */
static int start(struct archive_source *s, const struct snapshot_file *f,
                 const char *identity, struct err *e)
{
	const struct buf *block = &s->file.block;
	int rc = open_file(s, f, identity, e);

	if (rc != 1)
		return rc;
	/* snapshot_file_open() explains why a file is unreadable or missing. */
	if (refill(s, e) < 0)
		return s->fd >= 0 || e->kind == ERR_MISSING ? 0 : -1;
	if (identity != NULL &&
	    file_type_starts_as(block->data, block->len, FILE_TYPE_ENCRYPTED))
		rc = start_decrypting(s, f, identity, e);
	else if (s->fd >= 0 || snapshot_file_needs_signature(f, e) != 0)
		return 0;
	if (rc < 0 || read_plaintext(s, &s->first, &s->first_len, e) < 0) {
		(void)err_about(e, f->label);
		return err_wrap(e, "'%s'", f->label);
	}
	return file_type_starts_as(s->first, s->first_len, FILE_TYPE_TAR_ZSTD);
}

int archive_source_open(struct archive_source **out,
                        const struct snapshot_file *f, const char *identity,
                        struct err *e)
{
	struct archive_source *s = malloc(sizeof(*s));
	int rc;

	if (s == NULL)
		return err_nomem(e);
	*s = (struct archive_source){
		.fd = -1, .file = STORE_READER_INIT, .age = AGE_FILE_INIT,
	};
	rc = start(s, f, identity, e);
	/* Decompression continues while the next block is requested. */
	if (rc == 1 && s->file.at < s->file.size &&
	    read_ahead_new(&s->ahead, copy_plaintext, s, e) < 0)
		rc = -1;
	*out = rc == 1 ? s : NULL;
	if (rc != 1)
		archive_source_close(s);
	return rc < 0 ? -1 : 0;
}

void archive_source_close(struct archive_source *s)
{
	if (s == NULL)
		return;
	read_ahead_free(s->ahead);
	age_file_close(&s->age);
	store_reader_close(&s->file);
	fd_close(&s->fd);
	free(s);
}
