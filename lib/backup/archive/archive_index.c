/* archive_index.c - encode and validate the index at the end of an archive. */
#include "backup/archive/archive_index.h"

#include "util/base/bytes.h"
#include "util/files/file.h"

static const unsigned char head[24] = {
	0x5e, 0x2a, 0x4d, 0x18, ARCHIVE_INDEX_LEN - 8, 0, 0, 0,
	'L', 'I', 'F', 'E', 'B', 'O', 'A', 'T', ARCHIVE_INDEX_VERSION, 0, 0, 0,
};

enum { AT_VERSION = 16, AT_OFFSET = 24, AT_LENGTH = 32, AT_DIGEST = 40 };

void archive_index_encode(const struct archive_index *t,
                          unsigned char out[ARCHIVE_INDEX_LEN])
{
	(void)memcpy(out, head, sizeof(head));
	bytes_put_le64(out + AT_OFFSET, t->offset);
	bytes_put_le64(out + AT_LENGTH, t->length);
	(void)memcpy(out + AT_DIGEST, t->sha256, DIGEST_LEN);
}

static int read_at(int fd, void *data, size_t len, uint64_t at, struct err *e)
{
	ssize_t n = file_read_at(fd, data, len, at);

	if (n < 0)
		return err_sys(e, "cannot read the end of the archive");
	return (size_t)n == len ? 0
	       : err_set(e, ERR_CORRUPT,
	                 "the archive was truncated while being read");
}

static int check_frame(int fd, const struct archive_index *t, struct err *e)
{
	unsigned char md[DIGEST_LEN];
	AUTO_FREE void *frame = malloc((size_t)t->length);

	if (frame == NULL)
		return err_nomem(e);
	if (read_at(fd, frame, (size_t)t->length, t->offset, e) < 0 ||
	    digest_of(frame, (size_t)t->length, md, e) < 0)
		return -1;
	if (memcmp(md, t->sha256, DIGEST_LEN) != 0)
		return err_set(e, ERR_CORRUPT,
		               "the archive's manifest is damaged");
	return 0;
}

/* No other program ends an archive with a skippable frame of this exact length,
 * so such a frame without the magic string is a damaged index. */
static bool is_frame(const unsigned char b[ARCHIVE_INDEX_LEN])
{
	return (b[0] & 0xf0) == 0x50 && memcmp(b + 1, head + 1, 7) == 0;
}

uint64_t archive_index_reach(int fd, uint64_t size)
{
	unsigned char b[ARCHIVE_INDEX_LEN];
	struct err ignored = ERR_INIT;

	if (size <= ARCHIVE_INDEX_LEN ||
	    read_at(fd, b, sizeof(b), size - ARCHIVE_INDEX_LEN, &ignored) < 0 ||
	    memcmp(b, head, sizeof(head)) != 0 ||
	    bytes_le64(b + AT_LENGTH) > ARCHIVE_INDEX_FRAME_MAX)
		return 0;
	return bytes_le64(b + AT_LENGTH) + ARCHIVE_INDEX_LEN;
}

int archive_index_read(int fd, uint64_t size, struct archive_index *t,
                       struct err *e)
{
	unsigned char b[ARCHIVE_INDEX_LEN];
	struct archive_index r;

	if (size <= ARCHIVE_INDEX_LEN)
		return err_set(e, ERR_MISSING, "the archive has no index");
	if (read_at(fd, b, sizeof(b), size - ARCHIVE_INDEX_LEN, e) < 0)
		return -1;
	if (!is_frame(b))
		return err_set(e, ERR_MISSING, "the archive has no index");
	if (memcmp(b, head, AT_VERSION) != 0)
		return err_set(e, ERR_CORRUPT,
		               "the archive's index is damaged");
	if (memcmp(b, head, sizeof(head)) != 0)
		return err_set(e, ERR_MISSING,
		               "the archive's index has an unknown layout");
	r.offset = bytes_le64(b + AT_OFFSET);
	r.length = bytes_le64(b + AT_LENGTH);
	(void)memcpy(r.sha256, b + AT_DIGEST, DIGEST_LEN);
	if (r.length == 0 || r.length > ARCHIVE_INDEX_FRAME_MAX ||
	    r.length > size - ARCHIVE_INDEX_LEN ||
	    r.offset != size - ARCHIVE_INDEX_LEN - r.length)
		return err_set(e, ERR_CORRUPT,
		               "the archive's index does not match the file "
		               "size");
	if (check_frame(fd, &r, e) < 0)
		return -1;
	*t = r;
	return 0;
}
