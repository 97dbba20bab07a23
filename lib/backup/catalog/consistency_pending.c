/* consistency_pending.c - read and write the .rows file of a snapshot. */
#include "backup/catalog/consistency_pending.h"

#include "util/base/digest.h"
#include "util/base/str.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"

#define SUFFIX ".rows"
#define MAGIC "lifeboat rows 1"

enum { BATCH = 4096, PATH_SIZE = 4096 };

/* The file contains this header, the rows in revision order, and the SHA-256 of
 * both. */
struct head {
	char magic[16];
	uint64_t row_size, count;
	struct consistency_pending p;
};

static int path_of(const char *dir, const char *name, char out[PATH_SIZE],
                   struct err *e)
{
	if (strlen(name) + strlen(SUFFIX) + 1 > ATOMIC_FILE_NAME_MAX ||
	    snprintf(out, PATH_SIZE, "%s/.%s" SUFFIX, dir, name) >= PATH_SIZE)
		return err_set(e, ERR_REFUSED, "the snapshot name is too long");
	return 0;
}

bool consistency_pending_is(const char *name)
{
	return name[0] == '.' && str_has_suffix(name + 1, SUFFIX);
}

/* Return the snapshot that a .rows file belongs to, or NULL. */
static const struct catalog_entry *find_snapshot(const struct catalog *list,
                                                 const char *name)
{
	size_t len = strlen(name) - 1 - strlen(SUFFIX);

	for (size_t i = 0; i < list->count; i++)
		if (str_equals(list->entries[i].name, name + 1, len))
			return &list->entries[i];
	return NULL;
}

size_t consistency_pending_count(const struct catalog *list)
{
	size_t n = 0;

	for (size_t i = 0; i < list->count; i++)
		n += consistency_pending_is(list->entries[i].name) &&
		     find_snapshot(list, list->entries[i].name) != NULL;
	return n;
}

void consistency_pending_remove(const char *dir, const char *name)
{
	char path[PATH_SIZE];
	struct err ignored = ERR_INIT;

	if (path_of(dir, name, path, &ignored) == 0)
		(void)unlink(path);
}

void consistency_pending_clear(const char *dir, const struct catalog *list)
{
	char path[PATH_SIZE];

	for (size_t i = 0; i < list->count; i++) {
		const char *name = list->entries[i].name;

		if (consistency_pending_is(name) &&
		    find_snapshot(list, name) == NULL &&
		    snprintf(path, sizeof(path), "%s/%s", dir, name) <
		            PATH_SIZE)
			(void)unlink(path);
	}
}

static int put(struct atomic_file *to, struct digest *d, const void *data,
               size_t len, struct err *e)
{
	digest_update(d, data, len);
	return atomic_file_write(to, data, len, e);
}

static int put_rows(struct atomic_file *to, struct digest *d,
                    const struct row_index *rows, struct err *e)
{
	AUTO_FREE struct row *batch = calloc(BATCH, sizeof(*batch));
	size_t n = 0;

	if (batch == NULL)
		return err_nomem(e);
	for (size_t k = 0; k < rows->n_runs; k++)
		for (uint32_t i = 0; i < rows->runs[k].count; i++) {
			batch[n] = *row_index_get(rows,
			                          rows->runs[k].first + i);
			n = (n + 1) % BATCH;
			if (n == 0 &&
			    put(to, d, batch, BATCH * sizeof(*batch), e) < 0)
				return -1;
		}
	return n == 0 ? 0 : put(to, d, batch, n * sizeof(*batch), e);
}

int consistency_pending_write(const char *dir, const char *name,
                              const struct consistency_pending *p,
                              const struct row_index *rows, struct err *e)
{
	struct head h = { .magic = MAGIC, .row_size = sizeof(struct row),
	                  .p = *p };
	AUTO(atomic_file_close) struct atomic_file file = ATOMIC_FILE_INIT;
	AUTO(digest_clear) struct digest d = DIGEST_INIT;
	unsigned char sum[DIGEST_LEN];
	char path[PATH_SIZE];

	for (size_t k = 0; k < rows->n_runs; k++)
		h.count += rows->runs[k].count;
	if (path_of(dir, name, path, e) < 0 ||
	    atomic_file_open_path(&file, path, 0600, e) < 0 ||
	    digest_init(&d, e) < 0 || put(&file, &d, &h, sizeof(h), e) < 0 ||
	    put_rows(&file, &d, rows, e) < 0 || digest_final(&d, sum, e) < 0 ||
	    atomic_file_write(&file, sum, sizeof(sum), e) < 0)
		return -1;
	return atomic_file_publish(&file, e);
}

struct in {
	int fd;
	uint64_t at;
	struct digest digest;
	struct row batch[BATCH];
};

static int get(struct in *i, void *to, size_t len, struct err *e)
{
	const ssize_t n = file_read_at(i->fd, to, len, i->at);

	if (n < 0)
		return err_sys(e, "cannot read the file");
	if ((size_t)n < len)
		return err_set(e, ERR_CORRUPT, "the file is truncated");
	i->at += len;
	digest_update(&i->digest, to, len);
	return 0;
}

static int get_rows(struct in *i, uint64_t count, struct row_index *out,
                    struct err *e)
{
	const struct row_index_run all = { .count = (uint32_t)count };

	for (uint64_t left = count; left > 0; ) {
		size_t n = left < BATCH ? (size_t)left : BATCH;

		if (get(i, i->batch, n * sizeof(i->batch[0]), e) < 0)
			return -1;
		for (size_t k = 0; k < n; k++)
			if (row_index_add(out, &i->batch[k], e) < 0)
				return -1;
		left -= n;
	}
	if (row_index_map(out, e) < 0)
		return -1;
	return count > 0 ? row_index_append_run(out, &all, e) : 0;
}

static int check_end(struct in *i, struct err *e)
{
	unsigned char actual[DIGEST_LEN], want[DIGEST_LEN];

	if (digest_final(&i->digest, actual, e) < 0)
		return -1;
	if (file_read_at(i->fd, want, DIGEST_LEN, i->at) != DIGEST_LEN ||
	    memcmp(actual, want, sizeof(actual)) != 0)
		return err_set(e, ERR_CORRUPT, "checksum mismatch");
	return 0;
}

static int read_all(struct in *i, struct consistency_pending *out,
                    struct row_index *rows, struct err *e)
{
	struct head h;

	if (digest_init(&i->digest, e) < 0 || get(i, &h, sizeof(h), e) < 0)
		return -1;
	if (memcmp(h.magic, MAGIC, sizeof(h.magic)) != 0 ||
	    h.row_size != sizeof(struct row) || h.count > UINT32_MAX)
		return err_set(e, ERR_CORRUPT, "unsupported file version");
	if (rows != NULL && (get_rows(i, h.count, rows, e) < 0 ||
	                     check_end(i, e) < 0))
		return -1;
	*out = h.p;
	return 0;
}

int consistency_pending_read(const char *dir, const char *name,
                             struct consistency_pending *out,
                             struct row_index *rows, struct err *e)
{
	AUTO_FREE struct in *i = calloc(1, sizeof(*i));
	char path[PATH_SIZE];
	int rc;

	if (i == NULL)
		return err_nomem(e);
	if ((rows != NULL && row_index_open(rows, dir, e) < 0) ||
	    path_of(dir, name, path, e) < 0 || file_open(path, &i->fd, e) < 0)
		return -1;
	rc = read_all(i, out, rows, e);
	(void)close(i->fd);
	digest_clear(&i->digest);
	return rc < 0 ? err_wrap(e, "'%s'", path) : 0;
}
