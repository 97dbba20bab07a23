/* read_back.c - download a copy block by block, and compare it. */
#include "snapshotd/upload/read_back.h"

#include "snapshotd/conf/settings.h"
#include "util/files/fd.h"
#include "util/files/file.h"

enum { CHUNK = 64 << 10 };

static int compare_block(int original, uint64_t at, const char *data,
                         size_t len, bool *same, struct err *e)
{
	char own[CHUNK];

	for (size_t done = 0; *same && done < len; done += CHUNK) {
		const size_t n = len - done < CHUNK ? len - done : CHUNK;
		const ssize_t got = file_read_at(original, own, n, at + done);

		if (got < 0)
			return err_sys(e, "cannot read the original");
		*same = (size_t)got == n && memcmp(own, data + done, n) == 0;
	}
	return settings_check_stop(e);
}

static int compare_remote(struct store *s, const char *name, int original,
                          bool *same, struct err *e)
{
	AUTO(store_reader_close) struct store_reader r = STORE_READER_INIT;
	int rc;

	while ((rc = store_read(s, name, &r, e)) == 0 && r.block.len > 0 &&
	       (rc = compare_block(original, r.at - r.block.len, r.block.data,
	                           r.block.len, same, e)) == 0 && *same)
		;
	if (rc == 0 || e->kind != ERR_CORRUPT)
		return rc;
	*same = false;                  /* by the store's own checksum */
	return 0;
}

int read_back_compare(struct store *s, const char *name, int original,
                      bool *out_same, struct err *e)
{
	char block[CHUNK];
	AUTO_FD int fd = -1;
	ssize_t n = 1;

	*out_same = true;
	if (s->ops->read != NULL)
		return compare_remote(s, name, original, out_same, e);
	if (store_open(s, name, &fd, e) < 0)
		return -1;
	for (uint64_t at = 0; *out_same && n > 0; at += (uint64_t)n) {
		n = file_read_at(fd, block, CHUNK, at);
		if (n < 0)
			return err_sys(e, "cannot read the copy");
		if (compare_block(original, at, block, (size_t)n, out_same,
		                  e) < 0)
			return -1;
	}
	return 0;
}
