/* packed_dirs.c - recognise the files of data directories in an archive, and
 * unpack them. */
#include "backup/archive/packed_dirs.h"

#include <fnmatch.h>

#include "backup/archive/archive_in.h"
#include "backup/archive/manifest_parse.h"
#include "backup/archive/snapshot_file.h"
#include "db/etcd/disk_space.h"
#include "util/base/bytes.h"
#include "util/base/interrupt.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/files/temp_dir.h"
#include "util/files/tempfile.h"
#include "util/pack/tarball.h"

#define HEX4 "[0-9a-f][0-9a-f][0-9a-f][0-9a-f]"
#define HEX16 HEX4 HEX4 HEX4 HEX4

enum { LABEL_MAX = 100 };

/* Where an archive entry belongs. */
struct location {
	char dir[TAR_ENTRY_NAME_MAX + 1];       /* as named in the archive */
	const char *subdir;                     /* "snap", "wal" or "." */
	const char *file;
};

struct unpacker {
	struct packed_dirs *p;
	struct tarball_in *in;
	struct tar_entry entry;
	bool has_other_database;
};

/* ---- names ---- */

/* Remove the last component of `path` if it is `name`. */
static bool strip_component(char *path, const char *name)
{
	char *slash = strrchr(path, '/');

	if (strcmp(slash == NULL ? path : slash + 1, name) != 0)
		return false;
	*(slash == NULL ? path : slash) = '\0';
	return true;
}

static bool matches(const char *pattern, const char *name)
{
	return fnmatch(pattern, name, 0) == 0;
}

/* Return false if the entry is not one of etcd's files. */
static bool locate(const char *name, struct location *out)
{
	const char *slash = strrchr(name, '/');
	const char *file = slash == NULL ? name : slash + 1;

	str_copy_upto(out->dir, sizeof(out->dir), name,
	              slash == NULL ? 0 : (size_t)(slash - name));
	out->file = file;
	if (matches(HEX16 "-" HEX16 ".wal", file) ||
	    matches(HEX16 "-" HEX16 ".wal.broken", file)) {
		out->subdir = strip_component(out->dir, "wal") ? "wal" : ".";
		return true;
	}
	out->subdir = "snap";
	return (strcmp(file, "db") == 0 || matches(HEX16 ".snap.db", file) ||
	        matches(HEX16 "-" HEX16 ".snap", file)) &&
	       strip_component(out->dir, "snap");
}

/* Messages show the generated path, so it resembles the original. */
static void make_label(const char *name, char out[LABEL_MAX + 1])
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyz"
		"ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-";
	const size_t len = strlen(name);

	(void)strcpy(out, len > LABEL_MAX ? name + len - LABEL_MAX : name);
	for (char *c = out; *c != '\0'; c++)
		if (strchr(plain, *c) == NULL)
			*c = '_';
}

/* ---- directories ---- */

static int add_dir(struct packed_dirs *p, const char *name, bool is_wal_dir,
                   struct err *e)
{
	struct packed_dir *d = &p->list[p->count];
	char label[LABEL_MAX + 1], path[PATH_MAX + 2 * LABEL_MAX];

	if (p->count == PACKED_DIRS_MAX)
		return err_set(e, ERR_LIMIT, "the archive has more than %d "
		               "data directories", PACKED_DIRS_MAX);
	if (p->root_fd < 0)
		p->root_fd = temp_dir_create(tempfile_dir(),
		                             "lifeboat-unpacked.", p->root,
		                             sizeof(p->root), e);
	if (p->root_fd < 0)
		return err_hint(e, "set TMPDIR to an existing directory");
	make_label(name, label);
	(void)snprintf(path, sizeof(path), "%s/%zu-%s", p->root, ++p->count,
	               label);
	*d = (struct packed_dir){
		.path = strdup(path), .name = strdup(name),
		.is_wal_dir = is_wal_dir,
	};
	if (d->path == NULL || d->name == NULL)
		return err_nomem(e);
	if (mkdir(path, 0700) < 0)
		return err_sys(e, "cannot create '%s'", path);
	return 0;
}

static struct packed_dir *find_dir(struct packed_dirs *p,
                                   const struct location *at, struct err *e)
{
	const bool is_wal_dir = strcmp(at->subdir, ".") == 0;

	for (size_t i = 0; i < p->count; i++)
		if (p->list[i].is_wal_dir == is_wal_dir &&
		    strcmp(p->list[i].name, at->dir) == 0)
			return &p->list[i];
	if (add_dir(p, at->dir, is_wal_dir, e) < 0)
		return NULL;
	return &p->list[p->count - 1];
}

/* A database does not name its member, so a separate WAL is assigned to it only
 * if the archive has nothing else. */
static int pair_wal(struct packed_dirs *p, struct err *e)
{
	struct packed_dir *data = &p->list[0], *wal = &p->list[1];

	if (p->count != 2 || data->has_wal == wal->has_wal ||
	    data->has_database == wal->has_database ||
	    data->has_database == data->has_wal ||
	    str_has_suffix(data->has_wal ? data->name : wal->name, "/member"))
		return 0;
	if (data->has_wal) {
		const struct packed_dir first = *data;

		*data = *wal;
		*wal = first;
	}
	if (asprintf(&data->wal_dir, "%s%s", wal->path,
	             wal->is_wal_dir ? "" : "/wal") < 0) {
		data->wal_dir = NULL;
		return err_nomem(e);
	}
	free(wal->path);
	free(wal->name);
	p->count = 1;
	return 0;
}

/* ---- files ---- */

/* etcd may run on the same disk. */
static int check_space(const struct unpacker *u, struct err *e)
{
	const struct disk_space_rule rule = {
		.bytes = disk_space_for_repair(0),
	};
	struct disk_space space;

	if (disk_space_read(&rule, u->p->root, &space, e) < 0)
		return -1;
	if (disk_space_fits(&space, u->entry.size))
		return 0;
	errno = ENOSPC;
	(void)err_sys(e, "cannot unpack '%.200s' to '%s'", u->entry.name,
	              tempfile_dir());
	return err_hint(e, "set TMPDIR to a directory with more space");
}

/* Most of a WAL segment is zeros, which are left as a hole. */
static int copy_data(struct unpacker *u, int fd, const char *path,
                     struct err *e)
{
	const void *data;
	uint64_t at = 0;
	size_t len;

	do {
		if (interrupt_check(e) < 0 ||
		    tarball_in_read(u->in, &data, &len, e) < 0)
			return -1;
		if (len > 0 && !bytes_are_zero(data, len) &&
		    file_write_at(fd, data, len, at) < 0)
			return err_sys(e, "cannot write '%s'", path);
		at += len;
	} while (len > 0);
	if (ftruncate(fd, (off_t)at) < 0)
		return err_sys(e, "cannot write '%s'", path);
	return 0;
}

/* As with tar, a later entry replaces an earlier one of the same name. */
static int unpack_file(struct unpacker *u, const struct location *at,
                       struct err *e)
{
	struct packed_dir *d = find_dir(u->p, at, e);
	char path[2 * PATH_MAX];
	int fd, rc;

	if (d == NULL)
		return -1;
	if (!S_ISREG(u->entry.mode))
		return err_set(e, ERR_CORRUPT, "archive entry '%.200s' is not "
		               "a regular file", u->entry.name);
	if (check_space(u, e) < 0)
		return -1;
	(void)snprintf(path, sizeof(path), "%s/%s", d->path, at->subdir);
	if (mkdir(path, 0700) < 0 && errno != EEXIST)
		return err_sys(e, "cannot create '%s'", path);
	(void)snprintf(path, sizeof(path), "%s/%s/%s", d->path, at->subdir,
	               at->file);
	fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0)
		return err_sys(e, "cannot create '%s'", path);
	rc = copy_data(u, fd, path, e);
	if (close(fd) < 0 && rc == 0)
		rc = err_sys(e, "cannot write '%s'", path);
	d->has_database |= strcmp(at->file, "db") == 0;
	d->has_wal |= strcmp(at->subdir, "snap") != 0;
	return rc;
}

static int read_entry(struct unpacker *u, struct err *e)
{
	struct location at;
	const void *data;
	size_t len;

	tarball_in_allow_holes(u->in, ARCHIVE_IN_DATABASE_MAX);
	if (locate(u->entry.name, &at))
		return unpack_file(u, &at, e);
	if (!S_ISREG(u->entry.mode) || u->entry.size == 0)
		return 0;
	if (tarball_in_read(u->in, &data, &len, e) < 0)
		return -1;
	u->has_other_database |= file_type_is_database(data, len);
	return 0;
}

/* ---- the archive ---- */

static int read_entries(struct unpacker *u, struct err *e)
{
	const char *target;
	bool found;

	for (unsigned n = 0; n <= ARCHIVE_IN_PARTS; n++) {
		if (interrupt_check(e) < 0 ||
		    tarball_in_next_any(u->in, &u->entry, &target, &found,
		                        e) < 0)
			return -1;
		/* An unknown size means that the content is not a tar. */
		if (!found || u->entry.size == TARBALL_SIZE_UNKNOWN)
			return 0;
		if (read_entry(u, e) < 0)
			return -1;
	}
	return err_set(e, ERR_REFUSED, "the archive has more than %d members",
	               ARCHIVE_IN_PARTS);
}

static int unpack(struct unpacker *u, int fd, struct err *e)
{
	enum file_type form;
	struct stat st;
	int rc;

	if (file_type_recognise(fd, &form, e) < 0)
		return -1;
	if (form == FILE_TYPE_DB || form == FILE_TYPE_DB_BARE ||
	    form == FILE_TYPE_ENCRYPTED)
		return 0;
	if (fstat(fd, &st) < 0)
		return err_sys(e, "cannot stat the archive");
	if (form == FILE_TYPE_RKE_ZIP)
		rc = tarball_in_zip(&u->in, fd, (uint64_t)st.st_size, e);
	else
		rc = tarball_in_packed(&u->in, fd, e);
	if (rc == 0)
		rc = read_entries(u, e);
	tarball_in_free(u->in);
	return rc;
}

/* This saves a pass over Lifeboat's own archives. */
static bool has_manifest(int fd)
{
	AUTO(manifest_clear) struct manifest m = MANIFEST_INIT;
	struct err ignored = ERR_INIT;  /* the entries are then read */

	return manifest_parse_fast(&m, fd, &ignored) == 0;
}

int packed_dirs_open(struct packed_dirs *p, int fd, const char *identity,
                     struct err *e)
{
	struct unpacker u = { .p = p };
	struct err why = ERR_INIT;
	int rc;

	if (has_manifest(fd))
		return 0;
	fd = fcntl(fd, F_DUPFD_CLOEXEC, 0);
	if (fd < 0)
		return err_sys(e, "cannot open the archive");
	rc = snapshot_file_decrypt(&fd, identity, &why);
	if (rc == 0)
		rc = unpack(&u, fd, &why);
	(void)close(fd);
	/* The reader of snapshots reports the damage, or salvages the file. */
	if (rc < 0 && p->count == 0 &&
	    (why.kind == ERR_CORRUPT || why.kind == ERR_FORM))
		return 0;
	if (rc < 0) {
		*e = why;
		if (e->kind == ERR_CORRUPT)
			(void)err_hint(e, "unpack as much as possible, and "
			               "give the directories to 'lifeboat "
			               "rescue'");
		return -1;
	}
	p->is_complete = p->count > 0 && !u.has_other_database;
	for (size_t i = 0; i < p->count; i++)
		p->is_complete |= p->list[i].has_database;
	return pair_wal(p, e);
}

void packed_dirs_close(struct packed_dirs *p)
{
	for (size_t i = 0; i < p->count; i++) {
		free(p->list[i].path);
		free(p->list[i].wal_dir);
		free(p->list[i].name);
	}
	if (p->root_fd >= 0)
		temp_dir_remove(p->root_fd, p->root);
	*p = (struct packed_dirs)PACKED_DIRS_INIT;
}
