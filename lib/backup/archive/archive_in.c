/* archive_in.c - read the entries of a snapshot archive, or a raw database. */
#include "backup/archive/archive_in.h"

#include <sys/mman.h>

#include "backup/archive/archive_index.h"
#include "backup/archive/encrypted.h"
#include "backup/archive/read_ahead.h"
#include "backup/archive/rkezip_out.h"
#include "util/base/digest_thread.h"
#include "util/base/interrupt.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/pack/tarball.h"

enum {
	BLOCK = 256 << 10,
	PAGE = 4096,                    /* bbolt's smallest usual page */
	DRAIN_MAX = 1 << 20,            /* padding after the end of a tar */
};

struct archive_in {
	enum file_type form;
	int fd;
	uint64_t at, size;              /* read offset and file size */
	char *data;
	size_t head_len;                /* unread tar bytes in `data` */
	char *map;                      /* of a raw database, or NULL */
	struct zstd_stream_in *f;
	struct read_ahead *ahead;       /* decompresses `f` in a thread */
	struct tarball_in *t;
	struct tar_entry part;
	bool primed;                    /* `part` was read when opening */
	/* The first bytes of `part`, read to detect its type. */
	const void *peek;
	size_t peek_len;
	unsigned parts, seen;           /* entry count; bitmask of roles */
	bool has_own_layout;            /* the database has its usual name */
	size_t zeros;                   /* trailing zero bytes read so far */
};

enum file_type archive_in_form(const struct archive_in *a)
{
	return a->form;
}

/* Return the next block of the tar stream, decompressing it if necessary. */
static int read_tar_block(void *arg, const void **data, size_t *len,
                          struct err *e)
{
	struct archive_in *a = arg;
	size_t n = 0;

	if (a->head_len > 0) {
		*data = a->data;
		*len = a->head_len;
		a->head_len = 0;
	} else if (a->ahead != NULL) {
		if (read_ahead_next(a->ahead, data, len, e) < 0)
			return -1;
	} else if (a->f != NULL) {
		*data = a->data;
		if (zstd_stream_in_fill(a->f, a->data, BLOCK, len, e) < 0)
			return -1;
	} else {
		ssize_t got = file_read_at(a->fd, a->data, BLOCK, a->at);

		if (got < 0)
			return err_sys(e, "cannot read the archive");
		a->at += (uint64_t)got;
		*data = a->data;
		*len = (size_t)got;
	}
	/* Count trailing zeros, which form the tar end-of-archive marker. */
	for (const char *p = *data; n < *len && p[*len - 1 - n] == 0; )
		n++;
	a->zeros = n < *len ? n : a->zeros + n;
	return 0;
}

static int decompress(void *arg, void *to, size_t capacity, size_t *out_len,
                      struct err *e)
{
	return zstd_stream_in_fill(arg, to, capacity, out_len, e);
}

/* ---- a raw database ---- */

/* Return the next bytes from the mapping, or NULL to fall back to read(). The
 * pages are populated first, because an I/O error on access would kill the
 * process. */
static const void *map_block(struct archive_in *a, size_t len)
{
	if (a->map == NULL) {
		void *map = mmap(NULL, (size_t)a->size, PROT_READ, MAP_PRIVATE,
		                 a->fd, 0);

		if (map == MAP_FAILED)
			return NULL;
		a->map = map;
	}
	return madvise(a->map + a->at, len, MADV_POPULATE_READ) == 0
	       ? a->map + a->at : NULL;
}

static int read_raw(struct archive_in *a, const void **out_data,
                    size_t *out_len, struct err *e)
{
	const uint64_t left = a->size - a->at;
	const size_t len = left < BLOCK ? (size_t)left : BLOCK;
	const void *mapped = len == 0 ? NULL : map_block(a, len);

	if (mapped == NULL && len > 0) {
		const ssize_t n = file_read_at(a->fd, a->data, len, a->at);

		if (n < 0)
			return err_sys(e, "cannot read the database");
		if ((size_t)n != len)
			return err_set(e, ERR_CORRUPT, "the file was truncated "
			               "while being read");
	}
	a->at += len;
	*out_data = mapped == NULL ? a->data : mapped;
	*out_len = len;
	return 0;
}

static bool is_mapped(const struct archive_in *a, const char *data)
{
	return a->map != NULL && data >= a->map && data < a->map + a->size;
}

/* ---- archive entries ---- */

/* Is `name` a file directly in the absolute directory `dir`?  Some tools drop
 * the leading slash. */
static bool is_in(const char *name, const char *dir)
{
	const char *file = str_skip_prefix(name + (name[0] == '/'), dir + 1);

	return file != NULL && file[0] != '\0' && strchr(file, '/') == NULL &&
	       strcmp(file, "..") != 0;
}

static uint64_t max_of(enum tar_entry_role role)
{
	switch (role) {
	case TAR_ENTRY_DATABASE:
		return ARCHIVE_IN_DATABASE_MAX;
	case TAR_ENTRY_CONFIG:
		return BUF_MAX_CONFIG;
	case TAR_ENTRY_MANIFEST:
		return BUF_MAX_TEXT;
	default:
		return BUF_MAX_STATE;
	}
}

enum tar_entry_role archive_in_role(const char *name, bool zip)
{
	const char *slash = strrchr(name, '/');

	if (zip && is_in(name, RKEZIP_OUT_DATABASE))
		return TAR_ENTRY_DATABASE;
	if (zip && is_in(name, RKEZIP_OUT_STATE) &&
	    str_has_suffix(name, RKEZIP_OUT_STATE_SUFFIX))
		return TAR_ENTRY_STATE;
	return tar_entry_role(slash == NULL ? name : slash + 1);
}

/* Entries without a role have no limit. */
static int check_size(const struct tar_entry *p, struct err *e)
{
	if (p->role == TAR_ENTRY_OTHER || p->size <= max_of(p->role))
		return 0;
	return err_set(e, ERR_REFUSED, "member '%.200s' is larger than %" PRIu64
	               " bytes", p->name, max_of(p->role));
}

static int add_length(void *sum, const void *, size_t len, struct err *e)
{
	*(uint64_t *)sum += len;
	return interrupt_check(e);
}

/* Find the size of a compressed database. It is not stored, so the whole file
 * must be decompressed. */
static int count_bytes(int fd, uint64_t *out, struct err *e)
{
	AUTO_TARBALL struct tarball_in *t = NULL;
	struct tar_entry p;
	bool found;

	if (tarball_in_packed(&t, fd, e) < 0 ||
	    tarball_in_next(t, &p, &found, e) < 0)
		return -1;
	*out = 0;
	return tarball_in_copy(t, add_length, out, e);
}

/* Other programs also use the names backup/ and manifest.json. */
static bool is_name_decisive(const struct archive_in *a)
{
	const struct tar_entry *p = &a->part;

	if (p->role == TAR_ENTRY_MANIFEST)
		return a->has_own_layout;
	/* The size identifies a snapshot whose first pages are damaged. */
	if (p->role == TAR_ENTRY_DATABASE &&
	    archive_in_role(p->name, false) != p->role)
		return p->name[0] == '/' ||
		       (p->size > PAGE && p->size % PAGE == FILE_TYPE_DIGEST);
	return p->role != TAR_ENTRY_OTHER;
}

/* Anything that could be a damaged manifest is left to the parser. */
static bool is_foreign_json(const char *text, size_t len, uint64_t size)
{
	return len > 0 && (len == size || len >= TARBALL_BLOCK) &&
	       (text[0] == '{' || text[0] == '[') &&
	       memmem(text, len, "\"schema\"", 8) == NULL &&
	       memmem(text, len, "\"parts\"", 7) == NULL;
}

/* Correct the role of an entry by its first bytes. */
static int detect_role(struct archive_in *a, struct err *e)
{
	struct tar_entry *p = &a->part;

	a->peek_len = 0;
	if (p->size > 0 && tarball_in_read(a->t, &a->peek, &a->peek_len, e) < 0)
		return -1;
	if (p->role == TAR_ENTRY_MANIFEST) {
		if (is_foreign_json(a->peek, a->peek_len, p->size))
			p->role = TAR_ENTRY_OTHER;
	} else if (!file_type_is_database(a->peek, a->peek_len)) {
		p->role = TAR_ENTRY_OTHER;
	} else if (p->role == TAR_ENTRY_OTHER) {
		p->role = TAR_ENTRY_DATABASE;
		if (a->form == FILE_TYPE_RKE_ZIP)
			a->form = FILE_TYPE_ZIP;
	}
	return 0;
}

static int refuse_duplicate(const struct tar_entry *p, struct err *e)
{
	(void)err_set(e, ERR_REFUSED, "the archive has more than one %s; the "
	              "second is '%.200s'", p->role == TAR_ENTRY_DATABASE
	              ? "database" : tar_entry_name(p->role), p->name);
	if (strstr(p->name, "member/snap/") != NULL)
		return err_hint(e, "'lifeboat rescue' combines the data "
		                "directories in an archive");
	return err_hint(e, "unpack it, and name the snapshot that you want");
}

/* Determine the role of the current entry and enforce the limits. */
static int check_entry(struct archive_in *a, struct err *e)
{
	struct tar_entry *p = &a->part;

	if (++a->parts > ARCHIVE_IN_PARTS)
		return err_set(e, ERR_REFUSED, "the archive has more than %d "
		               "members", ARCHIVE_IN_PARTS);
	p->role = archive_in_role(p->name, a->form == FILE_TYPE_RKE_ZIP);
	a->has_own_layout |= p->role == TAR_ENTRY_DATABASE &&
	                     (a->form != FILE_TYPE_RKE_ZIP ||
	                      p->name[0] == '/');
	/* etcd's own files are sparse. */
	if (p->role == TAR_ENTRY_DATABASE || p->role == TAR_ENTRY_OTHER)
		tarball_in_allow_holes(a->t, ARCHIVE_IN_DATABASE_MAX);
	if (!is_name_decisive(a) && detect_role(a, e) < 0)
		return -1;
	if (p->role != TAR_ENTRY_OTHER && (a->seen & 1U << p->role) != 0)
		return refuse_duplicate(p, e);
	a->seen |= 1U << p->role;
	if (p->size == TARBALL_SIZE_UNKNOWN)
		return 0;
	return check_size(p, e);
}

/* Read the next entry's header into `part`. */
static int advance(struct archive_in *a, bool *found, struct err *e)
{
	a->peek = NULL;
	if (tarball_in_next(a->t, &a->part, found, e) < 0)
		return -1;
	return *found ? check_entry(a, e) : 0;
}

/* ---- opening ---- */

static int start_packed(struct archive_in *a, struct err *e)
{
	if (tarball_in_packed(&a->t, a->fd, e) < 0 ||
	    advance(a, &a->primed, e) < 0)
		return -1;
	if (!a->primed || a->part.size != TARBALL_SIZE_UNKNOWN)
		return 0;
	if (a->part.role != TAR_ENTRY_DATABASE)
		return err_set(e, ERR_FORM, "the compressed file contains "
		               "neither an archive nor an etcd database");
	a->form = FILE_TYPE_DB_PACKED;
	return 0;
}

/* Start reading the tar archive in `a->f`. `a->t` remains NULL if the stream
 * contains something else. */
static int start_zstd(struct archive_in *a, struct err *e)
{
	if (zstd_stream_in_fill(a->f, a->data, TARBALL_BLOCK, &a->head_len,
	                        e) < 0)
		return -1;
	if (!file_type_is_tar(a->data, a->head_len))
		return 0;
	if (read_ahead_new(&a->ahead, decompress, a->f, e) < 0)
		return -1;
	return tarball_in_stream(&a->t, read_tar_block, a, e);
}

static int start(struct archive_in *a, struct err *e)
{
	switch (a->form) {
	case FILE_TYPE_TAR_ZSTD:
		if (zstd_stream_in_new(&a->f, a->fd, 0, UINT64_MAX, e) < 0 ||
		    start_zstd(a, e) < 0)
			return -1;
		return a->t != NULL ? 0 : start_packed(a, e);
	case FILE_TYPE_TAR:
		return tarball_in_stream(&a->t, read_tar_block, a, e);
	case FILE_TYPE_TAR_GZIP:
	case FILE_TYPE_TAR_PACKED:
		return start_packed(a, e);
	case FILE_TYPE_RKE_ZIP:
		return tarball_in_zip(&a->t, a->fd, a->size, e);
	case FILE_TYPE_ENCRYPTED:
		return encrypted_require_identity("snapshot", e);
	default:
		return 0;
	}
}

static struct archive_in *in_new(int fd, uint64_t size, struct err *e)
{
	struct archive_in *a = calloc(1, sizeof(*a));

	if (a == NULL || (a->data = malloc(BLOCK)) == NULL) {
		free(a);
		(void)err_nomem(e);
		return NULL;
	}
	a->fd = fd;
	a->size = size;
	return a;
}

int archive_in_open(struct archive_in **out, int fd, struct err *e)
{
	struct archive_in *a;
	struct stat st;

	if (fstat(fd, &st) < 0)
		return err_sys(e, "cannot stat the file");
	if (!S_ISREG(st.st_mode))
		return err_set(e, ERR_REFUSED, "not a regular file");
	a = in_new(fd, (uint64_t)st.st_size, e);
	if (a == NULL)
		return -1;
	if (file_type_recognise(fd, &a->form, e) < 0 || start(a, e) < 0) {
		archive_in_close(a);
		return -1;
	}
	*out = a;
	return 0;
}

int archive_in_open_zstd(struct archive_in **out, zstd_stream_get get,
                         void *arg, struct err *e)
{
	struct archive_in *a = in_new(-1, 0, e);
	int rc;

	if (a == NULL)
		return -1;
	a->form = FILE_TYPE_TAR_ZSTD;
	rc = zstd_stream_in_from(&a->f, get, arg, e);
	if (rc == 0)
		rc = start_zstd(a, e);
	*out = rc == 0 && a->t != NULL ? a : NULL;
	if (*out == NULL)
		archive_in_close(a);
	return rc;
}

/* ---- reading ---- */

/* Read past the last entry to verify the end marker and the final checksums. */
static int drain(struct archive_in *a, struct err *e)
{
	const void *data;
	size_t len, sum = 0;

	if (a->form != FILE_TYPE_TAR_ZSTD && a->form != FILE_TYPE_TAR)
		return 0;
	do {
		if (read_tar_block(a, &data, &len, e) < 0)
			return -1;
		sum += len;
	} while (len > 0 && sum <= DRAIN_MAX);
	if (sum > DRAIN_MAX)
		return err_set(e, ERR_CORRUPT,
		               "unexpected data after the end of the archive");
	if (a->zeros < TARBALL_END)
		return err_set(e, ERR_CORRUPT, "the archive is truncated: the "
		               "end-of-archive marker is missing");
	return 0;
}

static int next_member(struct archive_in *a, const struct tar_entry **out,
                       struct err *e)
{
	bool found = a->primed;

	if (!a->primed && advance(a, &found, e) < 0)
		return -1;
	a->primed = false;
	if (found && a->part.size == TARBALL_SIZE_UNKNOWN &&
	    (count_bytes(a->fd, &a->part.size, e) < 0 ||
	     check_size(&a->part, e) < 0))
		return -1;
	if (!found && drain(a, e) < 0)
		return -1;
	if (!found && a->parts == 0)
		return err_set(e, ERR_CORRUPT, "the archive is empty");
	*out = found ? &a->part : NULL;
	return 0;
}

int archive_in_next(struct archive_in *a, const struct tar_entry **out,
                    struct err *e)
{
	struct stat st;

	if (a->t != NULL)
		return next_member(a, out, e);
	if (a->parts++ > 0) {
		*out = NULL;
		return 0;
	}
	if (fstat(a->fd, &st) < 0)
		return err_sys(e, "cannot stat the file");
	a->part = (struct tar_entry){
		.role = TAR_ENTRY_DATABASE, .name = TAR_ENTRY_NAME_DATABASE,
		.size = a->size, .mode = st.st_mode & 07777,
		.mtime = st.st_mtime,
	};
	*out = &a->part;
	return 0;
}

void archive_in_hash(struct archive_in *a, struct digest_thread *h,
                     const void *data, size_t len)
{
	if (a->ahead != NULL && !h->running)
		read_ahead_hash(a->ahead, &h->digest, data, len);
	else
		digest_thread_update(h, data, len, is_mapped(a, data));
}

void archive_in_hash_wait(struct archive_in *a)
{
	if (a->ahead != NULL)
		read_ahead_hash_wait(a->ahead);
}

unsigned archive_in_threads(const struct archive_in *a)
{
	return a->ahead != NULL ? 2 : 1;
}

int archive_in_read(struct archive_in *a, const void **out_data,
                    size_t *out_len, struct err *e)
{
	if (a->peek != NULL) {
		*out_data = a->peek;
		*out_len = a->peek_len;
		a->peek = NULL;
		return 0;
	}
	return a->t != NULL ? tarball_in_read(a->t, out_data, out_len, e)
	                    : read_raw(a, out_data, out_len, e);
}

int archive_in_slurp(struct archive_in *a, struct buf *b, struct err *e)
{
	const void *data;
	size_t len;

	do {
		if (archive_in_read(a, &data, &len, e) < 0)
			return -1;
		buf_append(b, data, len);
		if (buf_check(b, e) < 0)
			return err_wrap(e, "member '%.200s'", a->part.name);
	} while (len > 0);
	return 0;
}

void archive_in_close(struct archive_in *a)
{
	if (a == NULL)
		return;
	tarball_in_free(a->t);
	read_ahead_free(a->ahead);
	zstd_stream_in_free(a->f);
	if (a->map != NULL)
		(void)munmap(a->map, (size_t)a->size);
	free(a->data);
	free(a);
}

int archive_in_manifest_fast(int fd, struct buf *b, struct err *e)
{
	AUTO_ARCHIVE struct archive_in *a = NULL;
	const struct tar_entry *p;
	struct archive_index t;
	struct stat st;
	struct err other = ERR_INIT;
	enum file_type form;

	if (fstat(fd, &st) < 0)
		return err_sys(e, "cannot look at the file");
	if (archive_index_read(fd, (uint64_t)st.st_size, &t, e) < 0) {
		if (e->kind != ERR_MISSING ||
		    file_type_recognise(fd, &form, &other) < 0 ||
		    form != FILE_TYPE_ENCRYPTED)
			return -1;
		return encrypted_manifest(fd, b, e);
	}
	a = in_new(fd, (uint64_t)st.st_size, e);
	if (a == NULL)
		return -1;
	a->form = FILE_TYPE_TAR_ZSTD;
	a->has_own_layout = true;
	if (zstd_stream_in_new(&a->f, fd, t.offset, t.length, e) < 0 ||
	    tarball_in_stream(&a->t, read_tar_block, a, e) < 0)
		return -1;
	do
		if (archive_in_next(a, &p, e) < 0)
			return -1;
	while (p != NULL && p->role != TAR_ENTRY_MANIFEST);
	if (p == NULL)
		return err_set(e, ERR_MISSING, "the archive has no manifest");
	return archive_in_slurp(a, b, e);
}
