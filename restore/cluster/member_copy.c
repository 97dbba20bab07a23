/* member_copy.c - download a member's database and WAL. */
#include "restore/cluster/member_copy.h"

#include <sys/statvfs.h>

#include "cluster/backups/download.h"
#include "db/raft/wal.h"
#include "util/base/array.h"
#include "util/base/bytes.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/files/atomic_dir.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/files/tempfile.h"
#include "util/formats/protobuf.h"

enum {
	RESERVE_BYTES = 256 << 20,
	CHECK_BYTES = 16 << 20,         /* between two checks of the reserve */
	META_BYTES = 128 << 10,         /* both meta pages, at any page size */
	DATABASE_TRIES = 3,
};

int member_copy_check_space(uint64_t bytes, struct err *e)
{
	struct statvfs fs;

	if (statvfs(tempfile_dir(), &fs) < 0)
		return err_sys(e, "cannot use '%s'", tempfile_dir());
	if ((uint64_t)fs.f_bavail * fs.f_frsize >= bytes + RESERVE_BYTES)
		return 0;
	(void)err_set(e, ERR_REFUSED, "not enough disk space on this machine: "
	              "%s free in '%.200s', but %s needed",
	              SHOWN_BYTES((uint64_t)fs.f_bavail * fs.f_frsize),
	              tempfile_dir(), SHOWN_BYTES(bytes + RESERVE_BYTES));
	return err_hint(e, "set TMPDIR to a directory with more space");
}

/* ---- the directory ---- */

static int create_directory(const char *path, struct err *e)
{
	return mkdir(path, 0700) < 0 ? err_sys(e, "cannot create '%s'", path)
	                             : 0;
}

int member_copy_open(struct member_copy *c, const char *parent,
                     const char *name, struct err *e)
{
	(void)snprintf(c->path, sizeof(c->path), "%s/%s", parent, name);
	return create_directory(c->path, e);
}

int member_copy_add(struct member_copy *c, const char *name, int fd,
                    struct err *e)
{
	char target[40], path[PATH_MAX];

	if (ARRAY_RESERVE(c->files, c->count, c->capacity, e) < 0) {
		(void)close(fd);
		return -1;
	}
	c->files[c->count++] = fd;
	(void)snprintf(target, sizeof(target), "/proc/self/fd/%d", fd);
	(void)snprintf(path, sizeof(path), "%s/%s", c->path, name);
	return symlink(target, path) < 0
	       ? err_sys(e, "cannot create '%s'", path) : 0;
}

static void close_files(struct member_copy *c, size_t keep)
{
	while (c->count > keep)
		(void)close(c->files[--c->count]);
}

void member_copy_close(struct member_copy *c)
{
	close_files(c, 0);
	free(c->files);
}

/* ---- downloading one directory ---- */

struct transfer {
	struct member_copy *copy;
	struct fleet_host *host;
	struct progress *bar;
	const char *name;               /* of the local directory */
	char from[ETCD_PATHS_PATH + 16];
	size_t first;                   /* its first file in `copy` */
	int database;                   /* the copy of "db", or -1 */
	int fd;                         /* of the current file; -1: skip it */
	uint64_t at;                    /* in that file */
	uint64_t bytes, unchecked_bytes;
	bool changed, compared;         /* see compare_chunk() */
};

/* This leaves out preallocated segments and an unfinished defragmentation. */
static bool is_wanted(const char *name)
{
	return strcmp(name, "db") == 0 || str_has_suffix(name, ".snap.db") ||
	       str_has_suffix(name, ".snap") || str_has_suffix(name, ".wal") ||
	       str_has_suffix(name, ".wal.broken");
}

static int begin_file(void *arg, const struct tar_entry *file, struct err *e)
{
	struct transfer *t = arg;
	const char *name = strchr(file->name, '/');
	struct tempfile temporary = TEMPFILE_INIT;
	char link[TAR_ENTRY_NAME_MAX + 16];
	int rc;

	t->fd = -1;
	t->at = 0;
	if (name == NULL || strchr(++name, '/') != NULL || !is_wanted(name))
		return 0;
	if (member_copy_check_space(0, e) < 0)
		return -1;
	rc = tempfile_open(&temporary, tempfile_dir(), e);
	(void)snprintf(link, sizeof(link), "%s/%s", t->name, name);
	if (tempfile_keep(&temporary, rc, &t->fd, e) < 0 ||
	    member_copy_add(t->copy, link, t->fd, e) < 0)
		return -1;
	if (strcmp(name, "db") == 0)
		t->database = t->fd;
	if (ftruncate(t->fd, (off_t)file->size) < 0)
		return err_sys(e, "cannot write to '%s'", tempfile_dir());
	return 0;
}

static int write_chunk(void *arg, const void *data, size_t len, struct err *e)
{
	struct transfer *t = arg;

	progress_add(t->bar, len);
	t->at += len;
	if (t->fd < 0 || bytes_are_zero(data, len))
		return 0;
	if (file_write_at(t->fd, data, len, t->at - len) < 0)
		return err_sys(e, "cannot write to '%s'", tempfile_dir());
	t->bytes += len;
	t->unchecked_bytes += len;
	if (t->unchecked_bytes < CHECK_BYTES)
		return 0;
	t->unchecked_bytes = 0;
	return member_copy_check_space(0, e);
}

static int fetch_directory(struct transfer *t, struct err *e)
{
	const struct download d = {
		.path = t->from, .begin = begin_file, .write = write_chunk,
		.arg = t,
	};

	t->database = -1;
	t->bytes = 0;
	if (download_run(t->host, &d, e) < 0 &&
	    (e->kind != ERR_MISSING || t->copy->count > t->first))
		return -1;
	return 0;
}

static int discard(struct transfer *t, struct err *e)
{
	char path[PATH_MAX];
	AUTO_FD int dir = -1;

	(void)snprintf(path, sizeof(path), "%s/%s", t->copy->path, t->name);
	if (file_open(path, &dir, e) < 0 || atomic_dir_empty(dir, e) < 0)
		return -1;
	close_files(t->copy, t->first);
	return 0;
}

/* ---- the database ---- */

/* Compare the start of the host's database with the copy, and then stop the
 * download. */
static int compare_chunk(void *arg, const void *data, size_t len, struct err *e)
{
	struct transfer *t = arg;
	const unsigned char *theirs = data;
	unsigned char own[4096];

	for (size_t n; len > 0 && t->at < META_BYTES; len -= n, theirs += n) {
		n = len < sizeof(own) ? len : sizeof(own);
		if (file_read_at(t->database, own, n, t->at) != (ssize_t)n ||
		    memcmp(own, theirs, n) != 0)
			t->changed = true;
		t->at += n;
	}
	t->compared = t->at >= META_BYTES;
	return t->compared ? err_set(e, ERR_LIMIT, "enough was read") : 0;
}

/* A running etcd rarely commits without quorum, but it can.  bbolt reuses a
 * page only after a commit, which rewrites a meta page.  The copy is therefore
 * consistent if the meta pages are still the same. */
static int fetch_database(struct transfer *t, struct err *e)
{
	char path[sizeof(t->from) + 4];
	const struct download d = {
		.path = path, .write = compare_chunk, .arg = t,
	};

	(void)snprintf(path, sizeof(path), "%s/db", t->from);
	for (int i = 0; i < DATABASE_TRIES; i++) {
		if (discard(t, e) < 0 || fetch_directory(t, e) < 0)
			return -1;
		t->at = 0;
		t->changed = t->compared = false;
		if (t->database >= 0 && download_run(t->host, &d, e) < 0 &&
		    !t->compared)
			return -1;
		if (!t->changed)
			return 0;
	}
	(void)err_set(e, ERR_BUSY, "'%.200s' keeps changing", path);
	return err_hint(e, "stop etcd on this host");
}

/* ---- the WAL ---- */

/* Each segment has the metadata among its first records.  Damage is left for
 * the rescue to report. */
static uint64_t read_cluster_id(int fd)
{
	AUTO(wal_in_close) struct wal_in w = WAL_IN_INIT;
	struct err ignored = ERR_INIT;
	struct wal_record r;
	bool found = false;
	uint64_t id = 0;

	wal_in_open(&w, fd, 0);
	for (int i = 0; i < 2 && wal_in_next(&w, &r, &found, &ignored) == 0 &&
	     found; i++)
		if (r.type == WAL_METADATA)
			id = protobuf_find(r.data, r.len,
			                   WAL_METADATA_CLUSTER).varint;
	return id;
}

static int fetch_wal(struct transfer *t, struct err *e)
{
	struct member_copy *c = t->copy;

	if (fetch_directory(t, e) < 0)
		return -1;
	for (size_t i = t->first; c->cluster_id == 0 && i < c->count; i++)
		c->cluster_id = read_cluster_id(c->files[i]);
	return 0;
}

/* ---- the member ---- */

/* A WAL without its last segments would pass for an intact one, so a directory
 * is kept only if it is complete. */
static int fetch_part(struct transfer *t,
                      int (*fetch)(struct transfer *, struct err *),
                      struct err *e)
{
	struct member_copy *c = t->copy;
	struct err why = ERR_INIT;
	char path[PATH_MAX];

	t->first = c->count;
	(void)snprintf(path, sizeof(path), "%s/%s", c->path, t->name);
	if (create_directory(path, e) < 0)
		return -1;
	if (fetch(t, e) == 0) {
		c->bytes += t->bytes;
		c->has_data = c->count > 0;
		return 0;
	}
	if (discard(t, &why) < 0)
		c->has_data = false;
	return -1;
}

int member_copy_fetch(struct member_copy *c, struct fleet_host *h,
                      const struct etcd_paths *from, struct progress *bar,
                      struct err *e)
{
	struct transfer snap = {
		.copy = c, .host = h, .bar = bar, .name = "snap",
	};
	struct transfer wal = snap;
	struct err why = ERR_INIT;
	int rc;

	wal.name = "wal";
	(void)snprintf(snap.from, sizeof(snap.from), "%s/member/snap",
	               from->data);
	if (from->wal[0] != '\0')
		STR_COPY(wal.from, from->wal);
	else
		(void)snprintf(wal.from, sizeof(wal.from), "%s/member/wal",
		               from->data);
	/* In this order, the database cannot be ahead of its WAL. */
	rc = fetch_part(&snap, fetch_database, e);
	if (rc < 0 && e->kind == ERR_STOPPED)
		return -1;
	if (fetch_part(&wal, fetch_wal, &why) == 0)
		return rc;
	return err_copy(e, &why);
}
