/* tar_from_files.c - generates a tar stream from local files. */
#include "util/pack/tar_from_files.h"

#include "util/base/str.h"
#include "util/files/fd.h"
#include "util/pack/tarball.h"

static int open_next(struct tar_from_files *t, struct err *e)
{
	struct tar_entry p = { .mode = t->mode };
	struct stat st;

	fd_close(&t->fd);
	t->fd = open(*t->paths, O_RDONLY | O_CLOEXEC);
	if (t->fd < 0 || fstat(t->fd, &st) < 0)
		return err_sys(e, "cannot open '%s'", *t->paths);
	if (str_has_suffix(*t->names, "/"))
		p.mode = S_IFDIR | S_ISVTX | 0777;
	t->left = p.size = (uint64_t)st.st_size;
	t->padding = (TARBALL_BLOCK - p.size % TARBALL_BLOCK) % TARBALL_BLOCK;
	if (t->bar != NULL)
		progress_expect(t->bar, t->left);
	t->head.len = t->at = 0;
	t->paths++;
	if (*t->paths == NULL)
		t->padding += TARBALL_END;
	return tarball_header(&t->head, *t->names++, &p, e);
}

static int read_file(struct tar_from_files *t, void *to, size_t cap,
                     size_t *out_len, struct err *e)
{
	ssize_t n;

	do {
		n = read(t->fd, to, cap < t->left ? cap : (size_t)t->left);
	} while (n < 0 && errno == EINTR);
	if (n < 0)
		return err_sys(e, "cannot read a file to upload");
	if (n == 0)
		return err_set(e, ERR_SYS,
		               "a file was truncated during its upload");
	if (t->bar != NULL)
		progress_add(t->bar, (uint64_t)n);
	t->left -= (uint64_t)n;
	*out_len = (size_t)n;
	return 0;
}

int tar_from_files_read(void *arg, void *to, size_t cap, size_t *out_len,
                        struct err *e)
{
	struct tar_from_files *t = arg;
	size_t n;

	if (t->at == t->head.len && t->left == 0 && t->padding == 0 &&
	    *t->paths != NULL && open_next(t, e) < 0)
		return -1;
	n = t->head.len - t->at;
	if (n > 0) {
		n = n < cap ? n : cap;
		(void)memcpy(to, t->head.data + t->at, n);
		t->at += n;
	} else if (t->left > 0) {
		return read_file(t, to, cap, out_len, e);
	} else {
		n = t->padding < cap ? t->padding : cap;
		(void)memset(to, 0, n);
		t->padding -= n;
	}
	*out_len = n;
	return 0;
}

void tar_from_files_close(struct tar_from_files *t)
{
	fd_close(&t->fd);
	buf_close(&t->head);
}
