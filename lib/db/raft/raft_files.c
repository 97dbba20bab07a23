/* raft_files.c - lists and sorts .wal and .snap files. */
#include "db/raft/raft_files.h"

#include "util/base/array.h"
#include "util/files/dir_iter.h"
#include "util/files/fd.h"
#include "util/files/file.h"

#define HEX "0123456789abcdef"

enum { DIGITS = 16 };

struct files {
	struct raft_file *list;
	size_t count, capacity;
};

static bool parse(const char *name, const char *suffix, struct raft_file *out)
{
	const char *second;

	if (strspn(name, HEX) != DIGITS || name[DIGITS] != '-')
		return false;
	second = name + DIGITS + 1;
	if (strspn(second, HEX) != DIGITS ||
	    strcmp(second + DIGITS, suffix) != 0)
		return false;
	out->sequence = strtoull(name, NULL, 16);
	out->index = strtoull(second, NULL, 16);
	return true;
}

static int by_age(const void *a, const void *b)
{
	const struct raft_file *x = a, *y = b;

	if (x->sequence != y->sequence)
		return x->sequence > y->sequence ? 1 : -1;
	return (x->index > y->index) - (x->index < y->index);
}

static int collect(struct files *f, int dir, const char *suffix, struct err *e)
{
	struct dir_iter l;
	const char *name;

	if (dir_iter_open(&l, dir, e) < 0)
		return -1;
	while ((name = dir_iter_next(&l)) != NULL) {
		struct raft_file one;

		if (!parse(name, suffix, &one))
			continue;
		if (ARRAY_RESERVE(f->list, f->count, f->capacity, e) < 0)
			return dir_iter_close(&l, -1, e);
		f->list[f->count++] = one;
	}
	return dir_iter_close(&l, 0, e);
}

int raft_files_list(const char *dir, const char *suffix, struct raft_file **out,
                    size_t *out_count, struct err *e)
{
	struct files f = { .list = NULL };
	AUTO_FD int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0 && errno != ENOENT)
		return err_sys(e, "cannot open '%s'", dir);
	if (fd >= 0 && collect(&f, fd, suffix, e) < 0) {
		free(f.list);
		return err_wrap(e, "'%s'", dir);
	}
	ARRAY_SORT(f.list, f.count, by_age);
	*out = f.list;
	*out_count = f.count;
	return 0;
}

bool raft_files_has_wal(const char *dir)
{
	struct err ignored = ERR_INIT;
	AUTO_FREE struct raft_file *list = NULL;
	size_t count = 0;

	return raft_files_list(dir, ".wal", &list, &count, &ignored) == 0 &&
	       count > 0;
}

int raft_files_path(const char *dir, const struct raft_file *file,
                    const char *suffix, char out[PATH_MAX], struct err *e)
{
	if (snprintf(out, PATH_MAX, "%s/%016" PRIx64 "-%016" PRIx64 "%s", dir,
	             file->sequence, file->index, suffix) >= PATH_MAX)
		return err_set(e, ERR_LIMIT, "the WAL path is too long");
	return 0;
}

int raft_files_read(const char *dir, const struct raft_file *file,
                    const char *suffix,
                    int (*take)(void *arg, int fd, struct err *e), void *arg,
                    struct err *e)
{
	char path[PATH_MAX];
	AUTO_FD int fd = -1;

	if (raft_files_path(dir, file, suffix, path, e) < 0 ||
	    file_open(path, &fd, e) < 0)
		return -1;
	return take(arg, fd, e) == 0 ? 0 : err_wrap(e, "'%s'", path);
}
