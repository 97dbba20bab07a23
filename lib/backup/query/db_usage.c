/* db_usage.c - sums the rows of a streamed database by resource. */
#include "backup/query/db_usage.h"

#include "backup/archive/archive_in.h"
#include "db/etcd/etcd_maintenance.h"
#include "db/mvcc/db_check_leaf.h"
#include "db/mvcc/record.h"
#include "db/objects/resource_key.h"
#include "util/base/array.h"
#include "util/base/crc32c.h"
#include "util/base/digest.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/files/fd.h"

#define OTHER_KEYS "other keys"

/* Keys that would start a group beyond GROUPS_MAX count as OTHER_KEYS. */
enum { GROUPS_MAX = 2048, SLOTS = 2 * GROUPS_MAX };

struct counter {
	struct db_check check;
	const char *spill_dir;
	struct db_usage_part slots[SLOTS];      /* a hash table, by name */
	size_t groups;
	/* The slot of each row in check.rows.  Only the tree walk at the end
	 * shows which of them are in free pages. */
	uint16_t *slot_of;
	size_t rows, room;
};

static void name_group(const char *key, size_t len, char out[DB_USAGE_NAME])
{
	const char *slash = len > 1 ? memchr(key + 1, '/', len - 1) : NULL;
	struct resource_key object;

	if (resource_key_has_default_prefix(key, len) &&
	    resource_key_parse(&object, key, len))
		str_copy_upto(out, DB_USAGE_NAME, object.resource,
		              strlen(object.resource));
	else if (slash != NULL && key[0] != '\0')
		str_copy_upto(out, DB_USAGE_NAME, key,
		              (size_t)(slash + 1 - key));
	else
		(void)strcpy(out, OTHER_KEYS);
}

/* Return the slot that has this name, or the free one where it belongs. */
static uint16_t find_slot(const struct counter *n, const char *name)
{
	uint32_t at = crc32c_update(0, name, strlen(name)) % SLOTS;

	while (n->slots[at].name[0] != '\0' &&
	       strcmp(n->slots[at].name, name) != 0)
		at = (at + 1) % SLOTS;
	return (uint16_t)at;
}

static uint16_t slot_of_key(struct counter *n, const void *key, size_t len)
{
	char name[DB_USAGE_NAME];
	uint16_t slot;

	name_group(key, len, name);
	slot = find_slot(n, name);
	if (n->slots[slot].name[0] == '\0' && n->groups >= GROUPS_MAX)
		slot = find_slot(n, strcpy(name, OTHER_KEYS));
	if (n->slots[slot].name[0] == '\0') {
		(void)strcpy(n->slots[slot].name, name);
		n->groups++;
	}
	return slot;
}

static int note_row(struct counter *n, uint32_t row, const struct page_item *it,
                    struct err *e)
{
	const unsigned char *key;
	size_t len;
	uint16_t slot = record_key(it->value, it->value_len, &key, &len)
	                ? slot_of_key(n, key, len) : slot_of_key(n, "", 0);

	/* Pages of leases also add rows, which are never counted. */
	while (n->rows <= row) {
		if (ARRAY_RESERVE(n->slot_of, n->rows, n->room, e) < 0)
			return -1;
		n->slot_of[n->rows++] = slot;
	}
	return 0;
}

/* This and on_edge() pass the scan's calls on to the check. */
static int on_leaf(void *arg, const struct page *p, struct scan_leaf *sum,
                   struct err *e)
{
	struct counter *n = arg;

	if (db_check_leaf_take(&n->check, p, sum, e) < 0)
		return -1;
	if (sum->kind != DB_CHECK_LEAF_ROWS)
		return 0;
	for (unsigned i = 0; i < p->count; i++) {
		const struct page_item it = page_item(p, i);

		if (note_row(n, sum->tag + i, &it, e) < 0)
			return -1;
	}
	return 0;
}

static size_t on_edge(void *arg, const struct scan_leaf *sum, bool last,
                      unsigned char *key)
{
	struct counter *n = arg;

	return db_check_leaf_edge(&n->check, sum, last, key);
}

static int on_size(void *arg, uint64_t image_bytes, struct err *e)
{
	struct counter *n = arg;

	if (db_check_open(&n->check, image_bytes, true, n->spill_dir, e) < 0)
		return -1;
	n->check.scan.owner = (struct scan_owner){ on_leaf, on_edge, n };
	return 0;
}

static int on_data(void *arg, const void *data, size_t len, struct err *e)
{
	struct counter *n = arg;

	return db_check_feed(&n->check, data, len, e);
}

/* The check has marked the newest row of each key that still exists. */
static void sum_rows(struct counter *n)
{
	const struct row_index *rows = &n->check.rows;
	/* The few rows of an inline bucket do not pass through on_leaf(). */
	const uint16_t other = slot_of_key(n, "", 0);

	for (size_t r = 0; r < rows->n_runs; r++)
		for (uint32_t i = 0; i < rows->runs[r].count; i++) {
			const uint32_t at = rows->runs[r].first + i;
			const struct row *row = row_index_get(rows, at);
			struct db_usage_part *p =
				n->slots + (at < n->rows ? n->slot_of[at]
				                         : other);

			p->bytes += row->len;
			if (!row->newest)
				p->history_bytes += row->len;
		}
}

static int by_falling_size(const void *a, const void *b)
{
	const struct db_usage_part *x = a, *y = b;

	if (x->bytes != y->bytes)
		return x->bytes < y->bytes ? 1 : -1;
	return strcmp(x->name, y->name);
}

static void summarize(struct counter *n, struct db_usage *out)
{
	struct db_usage_part *unused = &n->slots[find_slot(n, DB_USAGE_UNUSED)];

	*out = (struct db_usage){ .count = 0 };
	sum_rows(n);
	for (size_t i = 0; i < SLOTS; i++)
		out->live_bytes += n->slots[i].bytes -
		                   n->slots[i].history_bytes;
	(void)strcpy(unused->name, DB_USAGE_UNUSED);
	unused->bytes += n->check.sum.free_pages * n->check.sum.page_size;
	qsort(n->slots, SLOTS, sizeof(n->slots[0]), by_falling_size);
	for (size_t i = 0; i < DB_USAGE_LARGEST && n->slots[i].bytes > 0; i++) {
		struct db_usage_part *p = &out->largest[out->count++];

		*p = n->slots[i];
		STR_COPY(p->name, SHOWN_NAME(n->slots[i].name));
	}
}

static void counter_free(struct counter **n)
{
	if (*n == NULL)
		return;
	db_check_close(&(*n)->check);
	free((*n)->slot_of);
	free(*n);
}

static struct counter *counter_new(const char *spill_dir, struct err *e)
{
	struct counter *n = calloc(1, sizeof(*n));

	if (n == NULL) {
		(void)err_nomem(e);
		return NULL;
	}
	n->check = (struct db_check)DB_CHECK_INIT;
	n->spill_dir = spill_dir;
	return n;
}

static int counter_finish(struct counter *n, struct db_usage *out,
                          struct err *e)
{
	if (db_check_finish(&n->check, e) < 0 ||
	    check_errors_check(&n->check.findings, e) < 0)
		return -1;
	summarize(n, out);
	return 0;
}

int db_usage_read(struct db_usage *out, struct etcd_client *c, size_t endpoint,
                  const char *spill_dir, struct err *e)
{
	AUTO(counter_free) struct counter *n = counter_new(spill_dir, e);
	const struct snapshot_stream_sink sink = {
		.size = on_size, .data = on_data, .arg = n,
	};
	struct etcd_maintenance_snapshot got;

	if (n == NULL ||
	    etcd_maintenance_snapshot(c, endpoint, &sink, &got, e) < 0)
		return -1;
	return counter_finish(n, out, e);
}

/* Feed the archive's database, without its digest, to the counter. */
static int feed_archive(struct counter *n, struct archive_in *a,
                        const volatile sig_atomic_t *stop, struct err *e)
{
	const struct tar_entry *p;
	const void *data;
	uint64_t left;
	size_t len;

	do
		if (archive_in_next(a, &p, e) < 0)
			return -1;
	while (p != NULL && p->role != TAR_ENTRY_DATABASE);
	if (p == NULL || !file_type_has_digest(p->size))
		return err_set(e, ERR_FORM, "the file has no etcd snapshot");
	left = p->size - DIGEST_LEN;
	if (on_size(n, left, e) < 0)
		return -1;
	do {
		if (*stop != 0)
			return err_set(e, ERR_STOPPED, "stopped by a signal");
		if (archive_in_read(a, &data, &len, e) < 0)
			return -1;
		if (len > left)
			len = (size_t)left;
		if (on_data(n, data, len, e) < 0)
			return -1;
		left -= len;
	} while (len > 0 && left > 0);
	return 0;
}

int db_usage_read_file(struct db_usage *out, const char *path,
                       const char *spill_dir, const volatile sig_atomic_t *stop,
                       struct err *e)
{
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	AUTO_ARCHIVE struct archive_in *a = NULL;
	AUTO(counter_free) struct counter *n = NULL;

	if (fd < 0)
		return err_sys(e, "cannot open '%s'", path);
	n = counter_new(spill_dir, e);
	if (n == NULL || archive_in_open(&a, fd, e) < 0 ||
	    feed_archive(n, a, stop, e) < 0)
		return -1;
	return counter_finish(n, out, e);
}

const char *db_usage_format(const struct db_usage *u, char out[DB_USAGE_TEXT])
{
	size_t len = 0;

	(void)strcpy(out, "no keys");
	for (size_t i = 0; i < u->count && len < DB_USAGE_TEXT; i++) {
		const struct db_usage_part *p = &u->largest[i];
		const unsigned percent =
			(unsigned)(100 * p->history_bytes / p->bytes);
		char history[32] = "";

		if (percent > 0)
			(void)snprintf(history, sizeof(history),
			               " (%u%% history)", percent);
		len += (size_t)snprintf(out + len, DB_USAGE_TEXT - len,
		                        "%s%s %s%s", i > 0 ? ", " : "", p->name,
		                        SHOWN_BYTES(p->bytes), history);
	}
	return out;
}
