/* archive_out.c - the snapshot writer for .tar.zst archives. */
#include "backup/archive/archive_out.h"

#include "backup/archive/archive_index.h"
#include "backup/archive/zstd_stream.h"
#include "util/base/buf.h"
#include "util/pack/tarball.h"

struct archive_out {
	struct snapshot_writer s;       /* base struct; must be first */
	struct zstd_stream_out *f;
	struct digest frame;            /* of the manifest's frame */
	bool in_manifest;               /* set while that frame is written */
};

static const char zeros[TARBALL_END];

static bool accepts_role(enum tar_entry_role role)
{
	return role != TAR_ENTRY_MANIFEST && role != TAR_ENTRY_OTHER;
}

static int write_out(void *arg, const void *data, size_t len, struct err *e)
{
	struct archive_out *a = arg;

	if (a->in_manifest)
		digest_update(&a->frame, data, len);
	return snapshot_writer_put(&a->s, data, len, e);
}

static int begin(struct snapshot_writer *s, const struct tar_entry *p,
                 struct err *e)
{
	struct archive_out *a = (struct archive_out *)s;
	AUTO(buf_close) struct buf b = BUF_INIT(BUF_MAX_LINE);

	if (tarball_header(&b, tar_entry_name(p->role), p, e) < 0)
		return -1;
	return zstd_stream_out_write(a->f, b.data, b.len, e);
}

static int add(struct snapshot_writer *s, const void *data, size_t len,
               struct err *e)
{
	return zstd_stream_out_write(((struct archive_out *)s)->f, data, len,
	                             e);
}

static int end(struct snapshot_writer *s, const struct tar_entry *p,
               struct err *e)
{
	struct archive_out *a = (struct archive_out *)s;
	size_t pad = (size_t)(-p->size % TARBALL_BLOCK);

	if (zstd_stream_out_write(a->f, zeros, pad, e) < 0)
		return -1;
	return p->role == TAR_ENTRY_DATABASE ? zstd_stream_out_cut(a->f, e) : 0;
}

static int finish(struct snapshot_writer *s, const char *text, size_t len,
                  struct err *e)
{
	struct archive_out *a = (struct archive_out *)s;
	const struct tar_entry p = {
		.role = TAR_ENTRY_MANIFEST, .size = len, .mode = 0600,
		.mtime = time(NULL),
	};
	unsigned char index[ARCHIVE_INDEX_LEN];
	struct archive_index t;

	if (zstd_stream_out_cut(a->f, e) < 0 || digest_init(&a->frame, e) < 0)
		return -1;
	t.offset = s->packed;
	a->in_manifest = true;
	if (begin(s, &p, e) < 0 || add(s, text, len, e) < 0 ||
	    end(s, &p, e) < 0 || add(s, zeros, TARBALL_END, e) < 0 ||
	    zstd_stream_out_cut(a->f, e) < 0)
		return -1;
	a->in_manifest = false;
	t.length = s->packed - t.offset;
	if (digest_final(&a->frame, t.sha256, e) < 0)
		return -1;
	archive_index_encode(&t, index);
	return write_out(a, index, sizeof(index), e);
}

static void release(struct snapshot_writer *s)
{
	struct archive_out *a = (struct archive_out *)s;

	zstd_stream_out_free(a->f);
	digest_clear(&a->frame);
	free(a);
}

static const struct snapshot_writer_ops ops = {
	.takes = accepts_role, .begin = begin, .write = add, .end = end,
	.finish = finish, .free = release,
};

int archive_out_new(struct snapshot_writer **out, struct atomic_file *st,
                    int level, unsigned workers, struct err *e)
{
	struct archive_out *a = calloc(1, sizeof(*a));

	if (a == NULL)
		return err_nomem(e);
	a->s = (struct snapshot_writer){ .ops = &ops, .stage = st };
	if (zstd_stream_out_new(&a->f, level, workers, write_out, a, e) < 0) {
		snapshot_writer_free(&a->s);
		return -1;
	}
	*out = &a->s;
	return 0;
}
