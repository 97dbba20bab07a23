/* snapshot_writer.c - the format-independent part of writing a snapshot. */
#include "backup/archive/snapshot_writer.h"

#include <assert.h>

#include "util/base/crc32c.h"
#include "util/files/file.h"

enum { READ_SIZE = 256 << 10 };

int snapshot_writer_encrypt(struct snapshot_writer *s,
                            const struct age_keys *to, struct err *e)
{
	s->encrypted = malloc(sizeof(*s->encrypted));
	if (s->encrypted == NULL)
		return err_nomem(e);
	return encrypted_begin(s->encrypted, to, s->stage, e);
}

int snapshot_writer_put(void *sink, const void *data, size_t len, struct err *e)
{
	struct snapshot_writer *s = sink;

	s->crc = crc32c_update(s->crc, data, len);
	s->packed += len;
	if (s->encrypted != NULL)
		return age_file_put(&s->encrypted->file, data, len, e);
	return atomic_file_write(s->stage, data, len, e);
}

bool snapshot_writer_takes(const struct snapshot_writer *s,
                           enum tar_entry_role role)
{
	return s->ops->takes(role);
}

int snapshot_writer_begin(struct snapshot_writer *s, const struct tar_entry *p,
                          struct err *e)
{
	assert(!s->open && !s->finished && s->ops->takes(p->role));
	s->part = *p;
	s->left = p->size;
	s->open = true;
	return s->ops->begin(s, &s->part, e);
}

int snapshot_writer_write(struct snapshot_writer *s, const void *data,
                          size_t len, struct err *e)
{
	assert(s->open);
	if (len > s->left)
		return err_set(e, ERR_CORRUPT, "received more than the "
		               "announced %" PRIu64 " bytes", s->part.size);
	s->left -= len;
	s->raw += len;
	return s->ops->write(s, data, len, e);
}

int snapshot_writer_end(struct snapshot_writer *s, struct err *e)
{
	assert(s->open);
	if (s->left > 0)
		return err_set(e, ERR_CORRUPT, "%" PRIu64 " of the announced %"
		               PRIu64 " bytes are missing",
		               s->left, s->part.size);
	s->open = false;
	return s->ops->end(s, &s->part, e);
}

int snapshot_writer_whole(struct snapshot_writer *s, enum tar_entry_role role,
                          int64_t mtime, const void *data, size_t len,
                          struct err *e)
{
	struct tar_entry p = { .role = role, .size = len, .mode = 0600,
	                       .mtime = mtime };

	if (snapshot_writer_begin(s, &p, e) < 0 ||
	    snapshot_writer_write(s, data, len, e) < 0)
		return -1;
	return snapshot_writer_end(s, e);
}

int snapshot_writer_finish(struct snapshot_writer *s, const char *manifest,
                           size_t len, struct err *e)
{
	assert(!s->open && !s->finished);
	if (s->ops->finish(s, manifest, len, e) < 0 ||
	    (s->encrypted != NULL &&
	     encrypted_end(s->encrypted, manifest, len, e) < 0))
		return -1;
	s->finished = true;
	return 0;
}

int snapshot_writer_readback(struct snapshot_writer *s, struct err *e)
{
	AUTO_FREE char *data = NULL;
	uint64_t at = 0;
	uint32_t crc = 0;
	ssize_t n;

	assert(s->finished);
	if (s->encrypted != NULL)
		return encrypted_check(s->stage->fd, e);
	data = malloc(READ_SIZE);
	if (data == NULL)
		return err_nomem(e);
	while ((n = file_read_at(s->stage->fd, data, READ_SIZE, at)) > 0) {
		crc = crc32c_update(crc, data, (size_t)n);
		at += (uint64_t)n;
	}
	if (n < 0)
		return err_sys(e, "cannot read the file back");
	if (at != s->packed)
		return err_set(e, ERR_CORRUPT, "the file has %" PRIu64 " "
		               "bytes, but %" PRIu64 " were written", at,
		               s->packed);
	if (crc != s->crc)
		return err_set(e, ERR_CORRUPT, "the data read back differs "
		               "from what was written");
	return 0;
}

void snapshot_writer_free(struct snapshot_writer *s)
{
	if (s == NULL)
		return;
	if (s->encrypted != NULL)
		encrypted_close(s->encrypted);
	free(s->encrypted);
	s->ops->free(s);
}
