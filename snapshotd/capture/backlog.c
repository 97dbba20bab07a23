/* backlog.c - estimate the size of the history that the change log lacks. */
#include "snapshotd/capture/backlog.h"

#include "snapshotd/repository/repository.h"
#include "util/base/bytes.h"
#include "util/files/fd.h"
#include "util/files/file.h"

enum {
	REQUEST_BYTES = 2 << 20,        /* above etcd's default limit */
	BASELINE_OFFSET = 64,           /* after the line of the lock holder */
};

/* A compaction can hide the growth of the database, so the average size of the
 * last logged revisions gives a second estimate. */
static uint64_t estimate_bytes(const struct backlog *b, uint64_t revisions)
{
	uint64_t logged = b->log->last - b->log->head.after;
	uint64_t bytes = b->in_use > b->baseline ? b->in_use - b->baseline : 0;
	uint64_t usual = logged > 0 ? b->log->unpacked / logged * revisions : 0;

	if (b->baseline == 0 && bytes > revisions * REQUEST_BYTES)
		bytes = revisions * REQUEST_BYTES;
	if (usual > b->in_use)
		usual = b->in_use;
	return bytes > usual ? bytes : usual;
}

bool backlog_is_small(const struct backlog *b)
{
	uint64_t revisions = b->revision - b->log->last;

	return revisions == 0 ||
	       (revisions <= BACKLOG_MAX_REVISIONS &&
	        estimate_bytes(b, revisions) <= BACKLOG_MAX_BYTES);
}

uint64_t backlog_load_baseline(int dir)
{
	unsigned char bytes[8];
	AUTO_FD int fd = openat(dir, "." REPOSITORY_CHANGES ".lock",
	                        O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0 || file_read_at(fd, bytes, sizeof(bytes),
	                           BASELINE_OFFSET) != sizeof(bytes))
		return 0;
	return bytes_le64(bytes);
}

void backlog_save_baseline(const struct lock *l, uint64_t in_use)
{
	unsigned char bytes[8];

	bytes_put_le64(bytes, in_use);
	(void)!file_write_at(l->fd, bytes, sizeof(bytes), BASELINE_OFFSET);
}
