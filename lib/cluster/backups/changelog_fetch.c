/* changelog_fetch.c - download files from a host's snapshot directory and
 * present them as a read-only store. */
#include "cluster/backups/changelog_fetch.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/backups/download.h"
#include "cluster/backups/snapshots.h"
#include "util/files/tempfile.h"

struct file {
	struct store_item item;
	struct tempfile copy;
};

struct host_files {
	struct store s;                 /* must be first, for casts */
	size_t count;
	struct file all[];
};

static int list(struct store *s, struct store_list *out, struct err *e)
{
	const struct host_files *f = (const struct host_files *)s;

	for (size_t i = 0; i < f->count; i++) {
		struct store_item *it = store_list_add(out, e);

		if (it == NULL)
			return -1;
		*it = f->all[i].item;
	}
	return 0;
}

static int open_file(struct store *s, const char *name, int *out_fd,
                     struct err *e)
{
	const struct host_files *f = (const struct host_files *)s;

	for (size_t i = 0; i < f->count; i++) {
		if (strcmp(f->all[i].item.name, name) != 0)
			continue;
		*out_fd = fcntl(f->all[i].copy.fd, F_DUPFD_CLOEXEC, 0);
		return *out_fd < 0 ? err_sys(e, "cannot open '%s'", name) : 0;
	}
	return err_set(e, ERR_MISSING, "'%s' not found", name);
}

static void release(struct store *s)
{
	struct host_files *f = (struct host_files *)s;

	for (size_t i = 0; i < f->count; i++)
		tempfile_close(&f->all[i].copy);
	free(f);
}

static int write_chunk(void *arg, const void *data, size_t len, struct err *e)
{
	struct file *f = arg;

	f->item.size += len;
	return tempfile_write(&f->copy, f->item.size - len, data, len, e);
}

static int fetch(struct fleet_host *h, const char *name, struct file *out,
                 struct err *e)
{
	char path[PATH_MAX];
	const struct download d = {
		.path = path, .write = write_chunk, .arg = out,
	};

	out->copy = (struct tempfile)TEMPFILE_INIT;
	if (name == NULL || strchr(name, '/') != NULL)
		return err_set(e, ERR_REMOTE,
		               "%s returned an invalid file name",
		               h->node->address);
	(void)snprintf(out->item.name, sizeof(out->item.name), "%s", name);
	(void)snprintf(path, sizeof(path), "%s/%s", snapshots_dir(h),
	               out->item.name);
	return tempfile_open(&out->copy, tempfile_dir(), e) < 0 ? -1
	       : download_run(h, &d, e);
}

int changelog_fetch_file(struct fleet_host *h, const char *name, int *out_fd,
                         struct err *e)
{
	struct file f = { .item.size = 0 };
	int rc = fetch(h, name, &f, e);

	return tempfile_keep(&f.copy, rc, out_fd, e);
}

int changelog_fetch_open(struct store **out, struct fleet_host *h,
                         const struct json *names, struct err *e)
{
	static const struct store_ops ops = {
		.list = list, .open = open_file, .close = release,
	};
	size_t n = json_count(names);
	struct host_files *f = calloc(1, sizeof(*f) + n * sizeof(f->all[0]));

	if (f == NULL)
		return err_nomem(e);
	f->s.ops = &ops;
	for (size_t i = 0; i < n; i++)
		if (fetch(h, json_text(json_item(names, i)),
		          &f->all[f->count++], e) < 0) {
			release(&f->s);
			return -1;
		}
	*out = &f->s;
	return 0;
}
