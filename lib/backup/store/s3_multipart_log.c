/* s3_multipart_log.c - marker files for multipart uploads in progress. */
#include "backup/store/s3_multipart_log.h"

#include <sys/file.h>

#include "util/base/digest.h"
#include "util/base/str.h"
#include "util/files/dir_iter.h"
#include "util/files/fd.h"
#include "util/files/file.h"

#define PREFIX ".upload-"
#define SUFFIX ".lock"                     /* listings ignore this suffix */

static int write_marker(struct atomic_file *marker, const char *dir,
                        const struct s3_multipart_log *b, struct err *e)
{
	char hex[DIGEST_HEX + 1] = "", name[DIGEST_HEX + 32];
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);

	/* The key is last because it may contain newlines. */
	buf_printf(&text, "%s\n%s\n%s", b->store, b->upload, b->key);
	if (buf_check(&text, e) < 0 ||
	    digest_of_hex(text.data, text.len, hex, e) < 0)
		return -1;
	(void)snprintf(name, sizeof(name), PREFIX "%.32s" SUFFIX, hex);
	if (atomic_file_open(marker, dir, name, 0600, e) < 0)
		return -1;
	/* Lock before the rename, so that no other run finds it unlocked. */
	if (flock(marker->fd, LOCK_EX | LOCK_NB) < 0)
		return err_sys(e, "cannot lock '%s'", name);
	if (atomic_file_write(marker, text.data, text.len, e) < 0)
		return -1;
	return atomic_file_publish(marker, e);
}

void s3_multipart_log_open(struct atomic_file *marker, const char *dir,
                           const struct s3_multipart_log *b)
{
	struct err ignored = ERR_INIT;

	if (dir != NULL && write_marker(marker, dir, b, &ignored) < 0)
		s3_multipart_log_close(marker, true);
}

void s3_multipart_log_close(struct atomic_file *marker, bool finished)
{
	if (finished && marker->fd >= 0 && marker->part[0] == '\0')
		(void)unlinkat(marker->dirfd, marker->name, 0);
	atomic_file_close(marker);
}

/* Split a marker file into its three fields. */
static bool read_marker(int fd, char text[BUF_MAX_LINE + 1],
                        struct s3_multipart_log *out)
{
	ssize_t n = file_read_at(fd, text, BUF_MAX_LINE, 0);
	char *upload, *key;

	if (n <= 0)
		return false;
	text[n] = '\0';
	upload = strchr(text, '\n');
	key = upload == NULL ? NULL : strchr(upload + 1, '\n');
	if (key == NULL)
		return false;
	*upload++ = '\0';
	*key++ = '\0';
	*out = (struct s3_multipart_log){
		.store = text, .upload = upload, .key = key,
	};
	return key[0] != '\0' && upload[0] != '\0';
}

static void abort_if_stale(int dir, const char *name, const char *store,
                           s3_multipart_log_fn end, void *arg)
{
	char text[BUF_MAX_LINE + 1];
	struct s3_multipart_log b;
	AUTO_FD int fd = openat(dir, name, O_RDWR | O_NOFOLLOW | O_NONBLOCK |
	                        O_CLOEXEC);

	/* A running upload holds the lock, and an unfinished one has created
	 * no object. */
	if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0 &&
	    read_marker(fd, text, &b) && strcmp(b.store, store) == 0 &&
	    end(arg, &b))
		(void)unlinkat(dir, name, 0);
}

void s3_multipart_log_end(const char *dir, const char *store,
                          s3_multipart_log_fn end, void *arg)
{
	AUTO_FD int fd = dir == NULL ? -1 : open(dir, O_RDONLY | O_DIRECTORY |
	                                         O_CLOEXEC);
	struct dir_iter all;
	struct err ignored = ERR_INIT;
	const char *name;

	if (fd < 0 || dir_iter_open(&all, fd, &ignored) < 0)
		return;
	while ((name = dir_iter_next(&all)) != NULL)
		if (str_has_prefix(name, PREFIX) &&
		    str_has_suffix(name, SUFFIX))
			abort_if_stale(fd, name, store, end, arg);
	(void)!dir_iter_close(&all, 0, &ignored);
}
