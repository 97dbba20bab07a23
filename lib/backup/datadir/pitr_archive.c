/* pitr_archive.c - copy a snapshot archive with a different database. */
#include "backup/datadir/pitr_archive.h"

#include <sys/stat.h>

#include "backup/archive/archive_in.h"
#include "util/files/file.h"
#include "util/files/outfile.h"
#include "util/files/tempfile.h"
#include "util/pack/tarball.h"

enum { PIECE = 64 << 10 };

static int add_header(struct outfile *out, const struct tar_entry *p,
                      struct err *e)
{
	struct buf head = BUF_INIT(BUF_MAX_TEXT);
	int rc = tarball_header(&head, tar_entry_name(p->role), p, e);

	if (rc == 0)
		rc = outfile_append(out, head.data, head.len, e);
	buf_close(&head);
	return rc;
}

static int add_padding(struct outfile *out, uint64_t size, struct err *e)
{
	uint64_t over = size % TARBALL_BLOCK;

	return outfile_zeros(out, over == 0 ? 0 : TARBALL_BLOCK - over, e);
}

static int add_database(struct outfile *out, const struct tar_entry *was,
                        int db, struct err *e)
{
	unsigned char piece[PIECE];
	struct tar_entry p = *was;
	struct stat st;

	if (fstat(db, &st) < 0)
		return err_sys(e, "cannot read the database");
	p.size = (uint64_t)st.st_size;
	if (add_header(out, &p, e) < 0)
		return -1;
	for (uint64_t at = 0; at < p.size; ) {
		ssize_t n = file_read_at(db, piece, sizeof(piece), at);

		if (n <= 0)
			return err_sys(e, "cannot read the database");
		if (outfile_append(out, piece, (size_t)n, e) < 0)
			return -1;
		at += (uint64_t)n;
	}
	return add_padding(out, p.size, e);
}

static int add_part(struct outfile *out, const struct tar_entry *p,
                    struct archive_in *a, struct err *e)
{
	const void *data;
	size_t len = 1;

	if (add_header(out, p, e) < 0)
		return -1;
	while (len > 0)
		if (archive_in_read(a, &data, &len, e) < 0 ||
		    outfile_append(out, data, len, e) < 0)
			return -1;
	return add_padding(out, p->size, e);
}

static int add_all(struct outfile *out, struct archive_in *a, int db,
                   struct err *e)
{
	const struct tar_entry *p;

	for (;;) {
		if (archive_in_next(a, &p, e) < 0)
			return -1;
		if (p == NULL)
			return outfile_zeros(out, TARBALL_END, e);
		if ((p->role == TAR_ENTRY_DATABASE &&
		     add_database(out, p, db, e) < 0) ||
		    ((p->role == TAR_ENTRY_CONFIG ||
		      p->role == TAR_ENTRY_STATE) &&
		     add_part(out, p, a, e) < 0))
			return -1;
	}
}

int pitr_archive_make(int base, int db, int *out_fd, struct err *e)
{
	struct archive_in *a = NULL;
	struct tempfile t = TEMPFILE_INIT;
	struct outfile out = OUTFILE_INIT;
	int rc = archive_in_open(&a, base, e);

	if (rc == 0)
		rc = tempfile_open(&t, tempfile_dir(), e);
	if (rc == 0)
		rc = outfile_open(&out, t.fd, 0, "archive", e);
	out.lazy = 1;
	if (rc == 0)
		rc = add_all(&out, a, db, e);
	if (rc == 0)
		rc = outfile_flush(&out, e);
	outfile_close(&out);
	archive_in_close(a);
	return tempfile_keep(&t, rc, out_fd, e);
}
