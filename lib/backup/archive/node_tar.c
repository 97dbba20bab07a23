/* node_tar.c - reads, edits and writes node-files.tar. */
#include "backup/archive/node_tar.h"

#include "util/base/array.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/pack/tarball.h"

/* The year 2000, because tar warns about 1970. */
enum { MTIME = 946684800 };

/* ---- paths ---- */

static bool is_canonical(const char *path)
{
	if (path[0] != '/' || strlen(path) >= NODE_TAR_PATH)
		return false;
	for (size_t len; *path++ == '/'; path += len) {
		len = strcspn(path, "/");
		if (len <= 2 && strncmp(path, "..", len) == 0)
			return false;
	}
	return true;
}

static bool is_below(const char *path, const char *directory)
{
	const char *rest = str_skip_prefix(path, directory);

	return rest != NULL && rest[0] == '/';
}

const struct node_tar_file *node_tar_entry(const struct node_tar *t,
                                           const char *path)
{
	for (size_t i = 0; i < t->count; i++)
		if (strcmp(t->list[i].path, path) == 0)
			return &t->list[i];
	return NULL;
}

/* Append the components of `path` to `out`. */
static bool resolve(const struct node_tar *t, const char *path,
                    char out[NODE_TAR_PATH], int *links)
{
	if (path[0] == '/')
		out[0] = '\0';
	for (size_t len; *(path += strspn(path, "/")) != '\0'; path += len) {
		const struct node_tar_file *f;
		size_t end = strlen(out);

		len = strcspn(path, "/");
		if (len == 2 && strncmp(path, "..", 2) == 0 && end > 0)
			*strrchr(out, '/') = '\0';
		if (len <= 2 && strncmp(path, "..", len) == 0)
			continue;
		if (end + 1 + len >= NODE_TAR_PATH)
			return false;
		out[end] = '/';
		str_copy_upto(out + end + 1, len + 1, path, len);
		f = node_tar_entry(t, out);
		if (f == NULL || f->type != NODE_TAR_LINK)
			continue;
		out[end] = '\0';
		if (++*links > NODE_TAR_LINKS ||
		    !resolve(t, f->data.data, out, links))
			return false;
	}
	return true;
}

bool node_tar_resolve(const struct node_tar *t, const char *path,
                      char out[NODE_TAR_PATH])
{
	int links = 0;

	return path[0] == '/' && resolve(t, path, out, &links);
}

const struct node_tar_file *node_tar_find(const struct node_tar *t,
                                          const char *path)
{
	char real[NODE_TAR_PATH];

	return node_tar_resolve(t, path, real) ? node_tar_entry(t, real) : NULL;
}

/* ---- editing ---- */

static int refuse(const char *path, const char *problem, struct err *e)
{
	return err_set(e, ERR_REFUSED, "node file '%.200s' %s",
	               SHOWN_NAME(path), problem);
}

static const char *problem_of(const struct node_tar *t,
                              const struct node_tar_file *f)
{
	if (!is_canonical(f->path))
		return "has an invalid path";
	if (t->count == NODE_TAR_ENTRIES)
		return "exceeds the limit on the number of files";
	if (f->data.len > NODE_TAR_FILE_BYTES)
		return "is larger than 1 MiB";
	if (f->type == NODE_TAR_LINK &&
	    (f->data.len == 0 || f->data.len >= NODE_TAR_PATH))
		return "is a link with an invalid target";
	for (size_t i = 0; i < t->count; i++) {
		const struct node_tar_file *other = &t->list[i];

		if (strcmp(other->path, f->path) == 0)
			return "occurs twice";
		if (other->type != NODE_TAR_DIRECTORY &&
		    is_below(f->path, other->path))
			return "is below a link or a file";
		if (f->type != NODE_TAR_DIRECTORY &&
		    is_below(other->path, f->path))
			return "is not a directory, but has entries below it";
	}
	return NULL;
}

static void clear_file(struct node_tar_file *f)
{
	free(f->path);
	file_wipe(&f->data);
}

int node_tar_add(struct node_tar *t, const struct node_tar_file *f,
                 struct err *e)
{
	const char *problem = problem_of(t, f);
	struct node_tar_file own = *f, *more = NULL;

	if (problem != NULL)
		return refuse(f->path, problem, e);
	own.path = strdup(f->path);
	own.mode &= 0777;
	own.data = (struct buf)BUF_INIT(NODE_TAR_FILE_BYTES);
	buf_append(&own.data, f->data.data,
	           f->type == NODE_TAR_DIRECTORY ? 0 : f->data.len);
	if (own.path != NULL && !own.data.failed)
		more = array_grow(t->list, t->count, &t->room, sizeof(*more));
	if (more == NULL) {
		clear_file(&own);
		return err_nomem(e);
	}
	t->list = more;
	more[t->count++] = own;
	return 0;
}

int node_tar_put(struct node_tar *t, const char *path, unsigned mode,
                 const void *data, size_t len, struct err *e)
{
	char real[NODE_TAR_PATH];
	struct node_tar_file f = {
		.path = real, .mode = mode,
		.data = BUF_INIT(NODE_TAR_FILE_BYTES),
	};
	const struct node_tar_file *old;
	int rc = 0;

	if (!node_tar_resolve(t, path, real))
		return refuse(path, "has an invalid path or a link loop", e);
	old = node_tar_entry(t, real);
	if (old != NULL && old->type != NODE_TAR_FILE)
		return refuse(path, "is a directory", e);
	if (buf_collect(&f.data, data, len, e) < 0)
		return err_wrap(e, "node file '%.200s'", path);
	if (old == NULL) {
		rc = node_tar_add(t, &f, e);
		file_wipe(&f.data);
	} else {
		file_wipe(&t->list[old - t->list].data);
		t->list[old - t->list].data = f.data;
	}
	return rc;
}

void node_tar_remove(struct node_tar *t, const char *path)
{
	char parent[NODE_TAR_PATH], real[2 * NODE_TAR_PATH];
	const char *name = strrchr(path, '/');
	size_t kept = 0;

	if (name == NULL || strlen(path) >= NODE_TAR_PATH)
		return;
	str_copy_upto(parent, sizeof(parent), path, (size_t)(name - path) + 1);
	if (!node_tar_resolve(t, parent, real))
		return;
	str_copy_upto(real + strlen(real), NODE_TAR_PATH, name, strlen(name));
	for (size_t i = 0; i < t->count; i++) {
		if (strcmp(t->list[i].path, real) == 0 ||
		    is_below(t->list[i].path, real))
			clear_file(&t->list[i]);
		else
			t->list[kept++] = t->list[i];
	}
	t->count = kept;
}

int node_tar_copy(struct node_tar *out, const struct node_tar *from,
                  struct err *e)
{
	for (size_t i = 0; i < from->count; i++)
		if (node_tar_add(out, &from->list[i], e) < 0)
			return -1;
	return 0;
}

void node_tar_clear(struct node_tar *t)
{
	for (size_t i = 0; i < t->count; i++)
		clear_file(&t->list[i]);
	free(t->list);
	*t = (struct node_tar)NODE_TAR_INIT;
}

/* ---- the archive ---- */

static int parse_entry(void *arg, const struct tar_entry *entry,
                       const struct buf *data, struct err *e)
{
	char path[TAR_ENTRY_NAME_MAX + 2];
	struct node_tar_file f = {
		.path = path, .mode = entry->mode, .uid = entry->uid,
		.gid = entry->gid, .data = *data,
	};
	const struct node_tar_file *old;

	(void)snprintf(path, sizeof(path), "/%s", entry->name);
	if (S_ISDIR(entry->mode)) {
		f.type = NODE_TAR_DIRECTORY;
		if (str_has_suffix(path, "/"))
			path[strlen(path) - 1] = '\0';
		/* Earlier releases repeat a directory after a subdirectory. */
		old = node_tar_entry(arg, path);
		if (old != NULL && old->type == NODE_TAR_DIRECTORY)
			return 0;
	} else if (S_ISLNK(entry->mode)) {
		f.type = NODE_TAR_LINK;
	} else if (!S_ISREG(entry->mode)) {
		return refuse(path, "is a hard link or a special file", e);
	}
	return node_tar_add(arg, &f, e);
}

int node_tar_parse(struct node_tar *out, const void *data, size_t len,
                   struct err *e)
{
	if (memtar_each(data, len, parse_entry, out, e) == 0)
		return 0;
	node_tar_clear(out);
	return err_wrap(e, TAR_ENTRY_NAME_NODE_FILES);
}

int node_tar_write(const struct node_tar *t, struct memtar *out, struct err *e)
{
	for (size_t i = 0; i < t->count; i++) {
		const struct node_tar_file *f = &t->list[i];
		struct tar_entry entry = {
			.mode = f->mode, .uid = f->uid, .gid = f->gid,
			.mtime = MTIME,
		};
		int rc;

		if (f->type == NODE_TAR_DIRECTORY)
			entry.mode |= S_IFDIR;
		if (f->type == NODE_TAR_LINK)
			rc = tarball_link_header(&out->tar, f->path + 1, &entry,
			                         f->data.data, e);
		else
			rc = memtar_add(out, f->path + 1, &entry, f->data.data,
			                f->data.len, e);
		if (rc < 0)
			return -1;
	}
	return memtar_finish(out, e);
}
