/* pitr_archive.c - pack a replayed database for sending it to the hosts. */

#include "backup/archive/zstd_stream.h"
#include "backup/datadir/pitr_run.h"
#include "util/files/outfile.h"
#include "util/files/tempfile.h"
#include "util/pack/tarball.h"

/* Compressing once takes less CPU time than SSH needs for the plain data of one
 * host.  The operator's machine has nothing else to do in the meantime. */
enum { LEVEL = 1, WORKERS = 4, PIECE = 64 << 10 };

static const char zeros[TARBALL_END];

static int add_header(struct zstd_stream_out *z, enum tar_entry_role role,
                      uint64_t size, struct err *e)
{
	const struct tar_entry p = { .role = role, .size = size, .mode = 0600 };
	AUTO(buf_close) struct buf head = BUF_INIT(BUF_MAX_TEXT);

	if (tarball_header(&head, tar_entry_name(role), &p, e) < 0)
		return -1;
	return zstd_stream_out_write(z, head.data, head.len, e);
}

static int add_padding(struct zstd_stream_out *z, uint64_t size, struct err *e)
{
	return zstd_stream_out_write(z, zeros, -size % TARBALL_BLOCK, e);
}

static int add_database(struct zstd_stream_out *z, int db, struct err *e)
{
	const struct tempfile from = { .fd = db, .dir = -1 };
	unsigned char piece[PIECE];
	struct stat st;
	uint64_t size;

	if (fstat(db, &st) < 0)
		return err_sys(e, "cannot read the database");
	size = (uint64_t)st.st_size;
	if (add_header(z, TAR_ENTRY_DATABASE, size, e) < 0)
		return -1;
	for (uint64_t at = 0; at < size; at += PIECE) {
		const size_t n = size - at < PIECE ? size - at : PIECE;

		if (tempfile_read(&from, at, piece, n, e) < 0 ||
		    zstd_stream_out_write(z, piece, n, e) < 0)
			return -1;
	}
	return add_padding(z, size, e);
}

static int add_all(struct zstd_stream_out *z, const struct buf *state, int db,
                   struct err *e)
{
	if (add_database(z, db, e) < 0)
		return -1;
	if (state->len > 0 &&
	    (add_header(z, TAR_ENTRY_STATE, state->len, e) < 0 ||
	     zstd_stream_out_write(z, state->data, state->len, e) < 0 ||
	     add_padding(z, state->len, e) < 0))
		return -1;
	if (zstd_stream_out_write(z, zeros, TARBALL_END, e) < 0)
		return -1;
	return zstd_stream_out_cut(z, e);
}

static int append(void *out, const void *data, size_t len, struct err *e)
{
	return outfile_append(out, data, len, e);
}

int pitr_archive_make(const struct buf parts[TAR_ENTRY_OTHER], int db,
                      int *out_fd, struct err *e)
{
	struct zstd_stream_out *z = NULL;
	struct tempfile t = TEMPFILE_INIT;
	struct outfile out = OUTFILE_INIT;
	int rc = tempfile_open(&t, tempfile_dir(), e);

	if (rc == 0)
		rc = outfile_open(&out, t.fd, 0, "archive", e);
	out.lazy = true;
	if (rc == 0)
		rc = zstd_stream_out_new(&z, LEVEL, WORKERS, append, &out, e);
	if (rc == 0)
		rc = add_all(z, &parts[TAR_ENTRY_STATE], db, e);
	if (rc == 0)
		rc = outfile_flush(&out, e);
	zstd_stream_out_free(z);
	outfile_close(&out);
	return tempfile_keep(&t, rc, out_fd, e);
}
