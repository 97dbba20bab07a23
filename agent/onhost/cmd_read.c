/* cmd_read.c - the "read" and "find" commands: read the host's files. */
#include "agent/onhost/commands.h"

#include "cluster/hosts/agent.h"
#include "util/base/str.h"
#include "util/files/dir_walk.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/pack/tarball.h"

enum { PIECE = 1 << 16 };

/* Make the host's root ours, so that absolute symbolic links resolve there. */
static int enter_host(int argc, char **argv, struct err *e)
{
	for (int i = 0; i < argc; i++) {
		if (!str_has_prefix(argv[i], AGENT_ROOT "/"))
			return err_set(e, ERR_USAGE, "'%s' is not a path on "
			               "the host", argv[i]);
		argv[i] += strlen(AGENT_ROOT);
	}
	if (chroot(AGENT_ROOT) < 0 || chdir("/") < 0)
		return err_sys(e, "cannot enter '%s'", AGENT_ROOT);
	return 0;
}

static int check_exists(const char *path, struct err *e)
{
	struct stat st;

	if (stat(path, &st) == 0)
		return 0;
	if (errno == ENOENT || errno == ENOTDIR)
		return err_set(e, ERR_MISSING, "'%s' does not exist", path);
	return err_sys(e, "cannot read '%s'", path);
}

static int print(const void *data, size_t len, struct err *e)
{
	if (fwrite(data, 1, len, stdout) != len)
		return err_sys(e, "cannot print the archive");
	return 0;
}

/* A file that grows, such as a change log, is cut at its earlier size. */
static int print_content(int fd, const char *path, uint64_t size, struct err *e)
{
	static const char padding[TARBALL_BLOCK];
	char piece[PIECE];

	for (uint64_t at = 0; at < size;) {
		ssize_t n = file_read_at(fd, piece, size - at < PIECE
		                         ? (size_t)(size - at) : PIECE, at);

		if (n < 0)
			return err_sys(e, "cannot read '%s'", path);
		if (n == 0)
			return err_set(e, ERR_SYS, "'%s' was truncated while "
			               "it was read", path);
		if (print(piece, (size_t)n, e) < 0)
			return -1;
		at += (uint64_t)n;
	}
	return print(padding, (TARBALL_BLOCK - size % TARBALL_BLOCK) %
	             TARBALL_BLOCK, e);
}

static int print_file(const char *path, const char *name, struct err *e)
{
	AUTO(buf_close) struct buf header = BUF_INIT(BUF_MAX_TEXT);
	struct tar_entry entry;
	struct stat st;
	AUTO_FD int fd = -1;

	if (file_open(path, &fd, e) < 0)
		return -1;
	if (fstat(fd, &st) < 0)
		return err_sys(e, "cannot read '%s'", path);
	entry = (struct tar_entry){
		.size = (uint64_t)st.st_size, .mode = st.st_mode & 07777,
		.mtime = st.st_mtime, .uid = st.st_uid, .gid = st.st_gid,
	};
	if (tarball_header(&header, name, &entry, e) < 0 ||
	    print(header.data, header.len, e) < 0)
		return -1;
	return print_content(fd, path, entry.size, e);
}

/* Files that are deleted from a directory meanwhile are left out. */
static int print_entry(const struct dir_walk_entry *t, void *arg, struct err *e)
{
	const char *top = arg;
	const char *name = t->path + (strrchr(top, '/') + 1 - top);

	if (!S_ISREG(t->st->st_mode) || print_file(t->path, name, e) == 0)
		return 0;
	return e->kind == ERR_MISSING && !t->top ? 0 : -1;
}

int cmd_read_run(int argc, char **argv, struct err *e)
{
	static const char end[TARBALL_END];

	if (argc != 1)
		return err_set(e, ERR_USAGE, "read requires one path");
	if (enter_host(argc, argv, e) < 0 || check_exists(argv[0], e) < 0 ||
	    dir_walk_all(argv[0], print_entry, argv[0], e) < 0 ||
	    print(end, sizeof(end), e) < 0)
		return -1;
	return fflush(stdout) == 0 ? 0 : err_sys(e, "cannot print the archive");
}

int cmd_read_find(int argc, char **argv, struct err *e)
{
	int found = -1;

	if (enter_host(argc, argv, e) < 0)
		return -1;
	for (int i = 0; found < 0 && i < argc; i++) {
		if (check_exists(argv[i], e) == 0)
			found = i;
		else if (e->kind != ERR_MISSING)
			return -1;
	}
	(void)printf("{\"index\": %d}\n", found);
	return 0;
}
