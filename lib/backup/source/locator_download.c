/* locator_download.c - a store that consists of one downloaded file. */
#include "backup/source/locator_download.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "util/files/file.h"

enum { DOWNLOADS_MAX = 2 };

static struct download {
	struct store store;
	char label[STORE_NAME_MAX + 1];
	int fd;
} downloads[DOWNLOADS_MAX];
static size_t count;

static int stat_file(struct store *s, const char *name, struct store_item *out,
                     struct err *e)
{
	const struct download *d = (const struct download *)s;
	struct stat st;

	if (strcmp(name, d->label) != 0)
		return err_set(e, ERR_MISSING, "'%s' not found", name);
	if (fstat(d->fd, &st) < 0)
		return err_sys(e, "cannot stat '%s'", name);
	*out = (struct store_item){
		.type = STORE_FILE, .size = (uint64_t)st.st_size,
		.mtime = st.st_mtime,
	};
	(void)memcpy(out->name, d->label, sizeof(out->name));
	return 0;
}

static int list_file(struct store *s, struct store_list *out, struct err *e)
{
	struct store_item *item = store_list_add(out, e);

	if (item == NULL)
		return -1;
	return stat_file(s, ((const struct download *)s)->label, item, e);
}

/* The file is reopened, so that each reader has its own offset. */
static int open_file(struct store *s, const char *name, int *out_fd,
                     struct err *e)
{
	struct store_item item;
	char path[40];

	if (stat_file(s, name, &item, e) < 0)
		return -1;
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d",
	               ((const struct download *)s)->fd);
	return file_open(path, out_fd, e);
}

static int glance(struct store *s, const struct store_item *i, size_t end,
                  int *out_fd, struct err *e)
{
	(void)end;
	return open_file(s, i->name, out_fd, e);
}

/* The file is temporary, so a verification record would be of no use. */
static int discard_note(struct store *s, const char *name,
                        const struct buf *text, struct err *e)
{
	(void)s;
	(void)name;
	(void)text;
	(void)e;
	return 0;
}

static void close_store(struct store *s)
{
	(void)s;
}

static const struct store_ops ops = {
	.list = list_file, .stat = stat_file, .open = open_file,
	.glance = glance, .note = discard_note, .close = close_store,
};

const char *locator_download_add(const char *name, int fd)
{
	struct download *d;

	count -= count == DOWNLOADS_MAX;
	d = &downloads[count];
	*d = (struct download){ .store = { .ops = &ops }, .fd = fd };
	/* A name can be downloaded twice, at different points in time. */
	(void)snprintf(d->label, sizeof(d->label), "%.200s (%sfrom the hosts)",
	               name, count > 0 ? "also " : "");
	count++;
	return d->label;
}

struct store *locator_download_find(const char *label)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(downloads[i].label, label) == 0)
			return &downloads[i].store;
	return NULL;
}
