/* local_store.c - a store in a local or NFS directory. */
#include "backup/store/local_store.h"

#include "backup/store/segments.h"
#include "util/base/digest.h"
#include "util/base/str.h"
#include "util/files/atomic_file.h"
#include "util/files/dir_iter.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/files/fs_compat.h"

enum { PIN_SIZE = STORE_NAME_MAX + 8, CHUNK = 1 << 20 };

struct local_store {
	struct store s;                 /* base struct; must be first */
	int fd;
	char path[];
};

int local_store_fd(const struct store *s)
{
	return ((const struct local_store *)s)->fd;
}

bool local_store_is_pin(const char *name)
{
	return name[0] == '.' && str_has_suffix(name + 1, ".pin");
}

/* Hidden files, such as pins and locks, may be removed only if they are
 * leftover temporary files. */
static bool is_removable(const struct store_item *i)
{
	return i->type == STORE_FILE &&
	       (i->name[0] != '.' || atomic_file_is_leftover(i->name));
}

/* Build the name of the pin file. Returns false if it would be too long. */
static bool pin_name(const char *name, char out[PIN_SIZE])
{
	int n = snprintf(out, PIN_SIZE, ".%s.pin", name);

	return n <= STORE_NAME_MAX;
}

/* Treat the file as pinned if the check fails, so that it is never removed by
 * mistake. */
static bool is_pinned(int fd, const char *name)
{
	char pin[PIN_SIZE];
	struct stat st;

	return pin_name(name, pin) &&
	       (fstatat(fd, pin, &st, AT_SYMLINK_NOFOLLOW) == 0 ||
	        errno != ENOENT);
}

enum store_type local_store_type(mode_t mode)
{
	if (S_ISREG(mode))
		return STORE_FILE;
	if (S_ISDIR(mode))
		return STORE_DIR;
	return S_ISLNK(mode) ? STORE_LINK : STORE_SPECIAL;
}

static int stat_item(int fd, const char *name, struct store_item *out,
                     struct err *e)
{
	struct stat st;

	if (fstatat(fd, name, &st, AT_SYMLINK_NOFOLLOW) < 0) {
		if (errno == ENOENT)
			return err_set(e, ERR_MISSING, "'%s' does not exist",
			               name);
		return err_sys(e, "cannot stat '%s'", name);
	}
	STR_COPY(out->name, name);
	out->type = local_store_type(st.st_mode);
	out->size = (uint64_t)st.st_size;
	out->mtime = st.st_mtime;
	out->mtime_ns = (uint32_t)st.st_mtim.tv_nsec;
	out->pinned = is_pinned(fd, name);
	return 0;
}

static int item(struct store *s, const char *name, struct store_item *out,
                struct err *e)
{
	return stat_item(local_store_fd(s), name, out, e);
}

/* Add a directory entry to the list, unless it was just deleted. */
static int add(int dir, struct store_list *l, const char *name, struct err *e)
{
	struct store_item *p = store_list_add(l, e);

	if (p == NULL)
		return -1;
	if (stat_item(dir, name, p, e) == 0)
		return 0;
	l->count--;
	return e->kind == ERR_MISSING ? 0 : -1;
}

static int list_directory(int dir, struct store_list *out, struct err *e)
{
	struct dir_iter all;
	const char *name;
	int rc = 0;

	if (dir_iter_open(&all, dir, e) < 0)
		return err_wrap(e, "snapshot directory");
	while (rc == 0 && (name = dir_iter_next(&all)) != NULL)
		rc = add(dir, out, name, e);
	return dir_iter_close(&all, rc, e);
}

static int list(struct store *s, struct store_list *out, struct err *e)
{
	return list_directory(local_store_fd(s), out, e);
}

static int open_file(struct store *s, const char *name, int *out_fd,
                     struct err *e)
{
	int fd = openat(local_store_fd(s), name, O_RDONLY | O_NONBLOCK |
	                O_NOFOLLOW | O_NOCTTY | O_CLOEXEC);
	struct stat st;

	if (fd < 0 && errno == ENOENT)
		return err_set(e, ERR_MISSING, "'%s' does not exist", name);
	if (fd < 0 && errno != ELOOP && errno != ENXIO)
		return err_sys(e, "cannot open '%s'", name);
	if (fd < 0 || fstat(fd, &st) < 0 || !S_ISREG(st.st_mode)) {
		fd_close(&fd);
		return err_set(e, ERR_REFUSED, "'%s' is not a regular file",
		               name);
	}
	*out_fd = fd;
	return 0;
}

/* ---- segments ---- */

/* Symbolic links are refused, because the files that are listed here may be
 * deleted later. */
static int list_segments(struct store *s, const char *directory,
                         struct store_list *out, struct err *e)
{
	const int flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
	const char *inner = strchr(directory, '/') + 1;
	AUTO_FD int parent = openat(local_store_fd(s), SEGMENTS_DIR, flags);
	AUTO_FD int dir = -1;
	char name[STORE_NAME_MAX + 1];

	if (parent >= 0) {
		str_copy_upto(name, sizeof(name), inner, strcspn(inner, "/"));
		dir = openat(parent, name[0] != '\0' ? name : ".", flags);
	}
	if (dir >= 0)
		return list_directory(dir, out, e);
	if (errno == ENOENT)
		return 0;
	return err_sys(e, "cannot open directory '%s'", directory);
}

static int range(struct store *s, const char *path, uint64_t from, uint64_t to,
                 struct buf *out, struct err *e)
{
	AUTO_FD int fd = -1;
	ssize_t n;

	buf_clear(out);
	if (buf_reserve(out, to - from) == NULL)
		return err_nomem(e);
	if (open_file(s, path, &fd, e) < 0)
		return -1;
	n = file_read_at(fd, out->data, to - from, from);
	out->len = n == (ssize_t)(to - from) ? (size_t)n : 0;
	out->data[out->len] = '\0';
	if (n < 0)
		return err_sys(e, "cannot read '%s'", path);
	if ((uint64_t)n < to - from)
		return err_set(e, ERR_SYS, "'%s' was truncated while it was "
		               "being read", path);
	return 0;
}

static int remove_segments(struct store *s, const struct strvec *paths,
                           struct err *e)
{
	char directory[SEGMENTS_PATH] = "";

	for (size_t i = 0; i < paths->count; i++) {
		const char *path = paths->list[i], *end = strrchr(path, '/');

		if (unlinkat(local_store_fd(s), path, 0) < 0 && errno != ENOENT)
			return err_sys(e, "cannot remove '%s'", path);
		if (end != NULL)
			str_copy_upto(directory, sizeof(directory), path,
			              (size_t)(end - path));
	}
	/* This fails, as it should, if the directory has other files. */
	if (directory[0] != '\0')
		(void)unlinkat(local_store_fd(s), directory, AT_REMOVEDIR);
	return fs_compat_sync_dir(local_store_fd(s), s->path, e);
}

/* ---- writing ---- */

static int digest_fd(int fd, const char *name, struct atomic_file *copy,
                     unsigned char out[DIGEST_LEN], struct err *e)
{
	AUTO(digest_clear) struct digest d = DIGEST_INIT;
	AUTO_FREE char *chunk = malloc(CHUNK);
	ssize_t n;

	if (chunk == NULL)
		return err_nomem(e);
	if (digest_init(&d, e) < 0)
		return -1;
	for (uint64_t at = 0; (n = file_read_at(fd, chunk, CHUNK, at)) > 0;
	     at += (uint64_t)n) {
		digest_update(&d, chunk, (size_t)n);
		if (copy != NULL &&
		    atomic_file_write(copy, chunk, (size_t)n, e) < 0)
			return -1;
	}
	if (n < 0)
		return err_sys(e, "cannot read '%s'", name);
	return digest_final(&d, out, e);
}

/* Succeed if the existing file has the digest `md`. */
static int compare(struct store *s, const char *name,
                   const unsigned char md[DIGEST_LEN], struct err *e)
{
	unsigned char own[DIGEST_LEN];
	AUTO_FD int fd = -1;

	if (open_file(s, name, &fd, e) < 0 ||
	    digest_fd(fd, name, NULL, own, e) < 0)
		return -1;
	if (memcmp(own, md, sizeof(own)) == 0)
		return 0;
	return err_set(e, ERR_REFUSED, "'%s' already contains a different '%s'",
	               s->path, name);
}

static int put(struct store *s, const char *name, int fd, struct err *e)
{
	const struct local_store *f = (const struct local_store *)s;
	unsigned char md[DIGEST_LEN] = {}, copied[DIGEST_LEN];
	AUTO(atomic_file_close) struct atomic_file copy = ATOMIC_FILE_INIT;

	if (atomic_file_open_in(&copy, f->fd, f->path, name, 0600, e) < 0 ||
	    digest_fd(fd, name, &copy, md, e) < 0 ||
	    atomic_file_sync(&copy, e) < 0 ||
	    digest_fd(copy.fd, name, NULL, copied, e) < 0)
		return -1;
	if (memcmp(md, copied, sizeof(md)) != 0)
		return err_set(e, ERR_CORRUPT, "the data read back from '%s' "
		               "differs from what was written", f->path);
	if (atomic_file_publish_as(&copy, name, e) < 0)
		return e->kind == ERR_REFUSED ? compare(s, name, md, e) : -1;
	return 0;
}

static int append(struct store *s, const char *name,
                  const struct store_bytes *b, struct err *e)
{
	AUTO_FD int fd = openat(local_store_fd(s), name, O_WRONLY | O_NONBLOCK |
	                        O_NOFOLLOW | O_NOCTTY | O_CLOEXEC);
	struct stat st;

	if (fd < 0)
		return errno != ENOENT ? err_sys(e, "cannot open '%s'", name)
		       : err_set(e, ERR_MISSING, "'%s' does not exist", name);
	if (fstat(fd, &st) < 0)
		return err_sys(e, "cannot stat '%s'", name);
	if (!S_ISREG(st.st_mode) || (uint64_t)st.st_size < b->at)
		return err_set(e, ERR_MISSING, "'%s' is truncated", name);
	if (file_write_at(fd, b->data, b->len, b->at) < 0)
		return err_sys(e, "cannot write '%s'", name);
	return fdatasync(fd) < 0 ? err_sys(e, "cannot sync '%s'", name) : 0;
}

/* ---- removing and pinning ---- */

static int remove_file(struct store *s, const char *name, struct err *e)
{
	struct store_item i;

	if (stat_item(local_store_fd(s), name, &i, e) < 0)
		return -1;
	if (!is_removable(&i))
		return err_set(e, ERR_REFUSED,
		               "cannot remove '%s': not a snapshot", name);
	if (i.pinned)
		return err_set(e, ERR_REFUSED, "'%s' is pinned", name);
	if (unlinkat(local_store_fd(s), name, 0) < 0 && errno != ENOENT)
		return err_sys(e, "cannot remove '%s'", name);
	return fs_compat_sync_dir(local_store_fd(s), name, e);
}

static int create_pin(int fd, const char *pin, const char *name, struct err *e)
{
	struct store_item i;
	AUTO_FD int p = -1;

	if (stat_item(fd, name, &i, e) < 0)
		return -1;
	if (i.type != STORE_FILE || name[0] == '.')
		return err_set(e, ERR_REFUSED, "'%s' is not a snapshot", name);
	p = openat(fd, pin, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (p < 0)
		return err_sys(e, "cannot pin '%s'", name);
	if (fsync(p) < 0)
		return err_sys(e, "cannot sync the pin of '%s'", name);
	return 0;
}

static int set_pin(struct store *s, const char *name, bool on, struct err *e)
{
	char pin[PIN_SIZE];
	int fd = local_store_fd(s);

	if (!pin_name(name, pin))
		return err_set(e, ERR_USAGE, "the name '%s' is too long to be "
		               "pinned", name);
	if (on && create_pin(fd, pin, name, e) < 0)
		return -1;
	if (!on && unlinkat(fd, pin, 0) < 0) {
		struct store_item i;

		if (errno != ENOENT)
			return err_sys(e, "cannot unpin '%s'", name);
		/* Unpinning twice is allowed, but the snapshot must exist. */
		if (stat_item(fd, name, &i, e) < 0)
			return -1;
	}
	return fs_compat_sync_dir(fd, name, e);
}

/* ---- verification records ---- */

static int remove_sidecar(struct store *s, const char *name, struct err *e)
{
	if (unlinkat(local_store_fd(s), name, 0) == 0)
		return fs_compat_sync_dir(local_store_fd(s), name, e);
	return errno == ENOENT ? 0 : err_sys(e, "cannot remove '%s'", name);
}

static int note(struct store *s, const char *name, const struct buf *text,
                struct err *e)
{
	enum { SIDECAR_MODE = 0644 };   /* the directory restricts access */
	AUTO(atomic_file_close) struct atomic_file new = ATOMIC_FILE_INIT;

	if (text == NULL)
		return remove_sidecar(s, name, e);
	if (atomic_file_open_in(&new, local_store_fd(s), s->path, name,
	                        SIDECAR_MODE, e) < 0 ||
	    fs_compat_set_mode(new.fd, SIDECAR_MODE, name, e) < 0 ||
	    atomic_file_write(&new, text->data, text->len, e) < 0)
		return -1;
	return atomic_file_publish(&new, e);
}

static void release(struct store *s)
{
	(void)close(local_store_fd(s));
	free(s);
}

static const struct store_ops ops = {
	.list = list, .stat = item, .open = open_file, .range = range,
	.list_segments = list_segments, .remove_segments = remove_segments,
	.put = put, .append = append, .remove = remove_file, .pin = set_pin,
	.note = note, .close = release,
};

int local_store_open(struct store **out, const char *path, struct err *e)
{
	const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct local_store *f;

	if (fd < 0 && errno == ENOENT) {
		(void)err_set(e, ERR_MISSING, "snapshot directory '%s' does "
		              "not exist", path);
		e->sys = ENOENT;
		return -1;
	}
	if (fd < 0)
		return err_sys(e, "cannot open directory '%s'", path);
	f = calloc(1, sizeof(*f) + strlen(path) + 1);
	if (f == NULL) {
		(void)close(fd);
		return err_nomem(e);
	}
	f->s = (struct store){ .ops = &ops, .path = strcpy(f->path, path) };
	f->fd = fd;
	*out = &f->s;
	return 0;
}
