/* diagnosis_buckets.c - reads single buckets of a database that may be damaged
 * or in use. */
#include <sys/mman.h>

#include "db/bolt/live_bucket.h"
#include "db/bolt/salvage.h"
#include "db/mvcc/buckets.h"
#include "restore/doctor/diagnosis.h"
#include "util/base/bytes.h"
#include "util/files/fd.h"
#include "util/files/file.h"

struct bucket_search {
	const char *name;
	struct page_item item;          /* its key is NULL until it is found */
};

static bool has_key(const struct page_item *it, const char *key)
{
	return it != NULL && page_item_is(it, key);
}

/* diagnosis_files.c reports the damage. */
static int ignore_loss(void *, struct page_key, struct page_key, struct err *)
{
	return 0;
}

static int on_bucket(void *arg, const struct page *,
                     const struct page_item *it, struct err *)
{
	struct bucket_search *x = arg;

	if (has_key(it, x->name) && it->is_bucket)
		x->item = *it;
	return 0;
}

/* Free pages are not searched for a root, because they may list the addresses
 * of former members. */
static int visit(struct salvage *file, const char *bucket,
                 const struct salvage_visitor *v, struct err *e)
{
	struct bucket_search x = { .name = bucket };
	const struct salvage_visitor buckets = { on_bucket, ignore_loss, &x };

	for (unsigned i = 0; i < file->meta_count && x.item.key == NULL; i++)
		if (salvage_walk(file, file->metas[i].root, &buckets, e) < 0)
			return -1;
	if (x.item.key == NULL)
		return 0;
	return salvage_bucket(file, &x.item, v, e) < 0 ? -1 : 1;
}

int diagnosis_buckets_visit(const char *path, const char *bucket,
                            const struct salvage_visitor *v, struct err *e)
{
	struct salvage file = SALVAGE_INIT;
	AUTO_FD int fd = -1;
	struct stat st;
	void *map;
	int rc;

	if (file_open(path, &fd, e) < 0 || live_bucket_copy(&fd, bucket, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	if (fstat(fd, &st) < 0)
		return err_sys(e, "cannot map '%s'", path);
	if (st.st_size == 0)
		return 0;
	map = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_SHARED, fd, 0);
	if (map == MAP_FAILED)
		return err_sys(e, "cannot map '%s'", path);
	rc = salvage_open(&file, map, (size_t)st.st_size, e);
	if (rc == 0)
		rc = visit(&file, bucket, v, e);
	salvage_close(&file);
	(void)munmap(map, (size_t)st.st_size);
	return rc;
}

static int on_setting(void *arg, const struct page *,
                      const struct page_item *it, struct err *)
{
	struct diagnosis_member *m = arg;

	if (has_key(it, BUCKETS_INDEX) && it->value_len == 8)
		m->applied = bytes_be64(it->value);
	if (has_key(it, "storageVersion") || has_key(it, "clusterVersion"))
		m->minor_version = diagnosis_log_minor(it->value,
		                                       it->value_len);
	return 0;
}

/* The cluster version takes precedence, because it changes first. */
int diagnosis_buckets_position(struct diagnosis_member *m, const char *path,
                               struct err *e)
{
	const struct salvage_visitor v = { on_setting, ignore_loss, m };

	if (diagnosis_buckets_visit(path, "meta", &v, e) < 0)
		return -1;
	return diagnosis_buckets_visit(path, "cluster", &v, e) < 0 ? -1 : 0;
}
